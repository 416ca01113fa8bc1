//! Counts how the calls of a run's clients have ended.

use crate::task::Job;
use seaworthy_node::operations::Counted;
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_outcome::{Activity, CallCounts, RunWarning, WarningKind};
use seaworthy_record::text::escaped;
use sim_core::small_map::SmallMap;

/// How often an operation must fail, without any success, to get its own warning.
const FAILURES_MIN: u64 = 10;

/// How the calls of one operation have ended.
#[derive(Clone, Debug, Default)]
struct Tally {
    successes: u64,
    failures: u64,
    last_error: String,
    /// Whether each of them ended before the first fault.
    is_calm: bool,
}

impl Tally {
    fn count(&mut self, error: Option<&str>) {
        match error {
            Some(error) => {
                self.failures += 1;
                self.last_error = last_error(error);
            }
            None => self.successes += 1,
        }
    }

    fn counts(&self) -> CallCounts {
        let called = self.successes + self.failures;
        CallCounts { runs: 1, calm_runs: self.is_calm.into(), called, answered: self.successes }
    }
}

/// The calls of a run, by the name of their operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tallies {
    /// Those of the scenario's clients.
    clients: SmallMap<String, Tally>,
    /// Their watches, the admin client's administrative operations, and its reads of a replica's state.
    others: SmallMap<String, Tally>,
}

impl Tallies {
    /// Counts a call of one of the scenario's clients. It `is_calm` if the run has had no fault so far.
    pub(crate) fn count(&mut self, job: &Job, error: Option<&str>, is_calm: bool) {
        let tally = self.clients.get_or_default(job.name().into());
        tally.count(error);
        tally.is_calm = is_calm;
    }

    /// Counts a call by the admin client, unless it only probes the cluster or reads it back.
    pub(crate) fn count_admin_call(&mut self, job: &Job, error: Option<&str>) {
        if matches!(job, Job::Administer { .. } | Job::State) {
            self.others.get_or_default(job.name().into()).count(error);
        }
    }

    /// Counts a watch at its first event, or else at its end.
    pub(crate) fn count_watch(&mut self, operation: ClientOperation, error: Option<&str>) {
        self.others.get_or_default(operation.name().into()).count(error);
    }

    /// Returns whether a call of this operation has ended.
    pub(crate) fn has(&self, operation: ClientOperation) -> bool {
        self.clients.contains_key(operation.name())
    }

    /// Describes the operations that have never succeeded.
    pub(crate) fn warnings(&self) -> Vec<RunWarning> {
        let has_success = self.clients.values().any(|tally| tally.successes > 0);
        let mut warnings = Vec::new();
        for (name, Tally { successes, failures, last_error, .. }) in &self.clients {
            if !has_success || (*successes == 0 && *failures >= FAILURES_MIN) {
                warnings.push(unserved(&format!("no call of the client's `{name}` succeeded"), last_error));
            }
        }
        warnings
    }

    /// Returns the counts of all operations that the client offers, and the names of those that it lacks.
    pub(crate) fn activity(&self, offer: &ServerOffer) -> Activity {
        let mut activity = Activity { not_offered: not_offered(offer), ..Activity::default() };
        for operation in &offer.operations {
            let counts = match operation.row().counted {
                Counted::AsCall => &mut activity.calls,
                Counted::AsAdministration => &mut activity.administration,
                Counted::Never => continue,
            };
            counts.insert(operation.name().into(), CallCounts::default());
        }
        activity
            .administration
            .extend(offer.administration.iter().map(|it| (it.clone(), CallCounts::default())));

        activity.calls.extend(self.clients.iter().map(|(name, tally)| (name.clone(), tally.counts())));
        activity
            .administration
            .extend(self.others.iter().map(|(name, tally)| (name.clone(), tally.counts())));
        activity
    }
}

fn not_offered(offer: &ServerOffer) -> Vec<String> {
    let changes = [ServerOffer::JOIN, ServerOffer::REMOVE];
    let others = [
        ("Administer", offer.administration.iter().any(|name| !changes.contains(&name.as_str()))),
        ("Join", offer.administers(ServerOffer::JOIN)),
        ("Remove", offer.administers(ServerOffer::REMOVE)),
        ("Deduplicates", offer.deduplicates || !offer.stores_values()),
        ("ValueMax", offer.value_max > 0 || !offer.stores_values()),
    ];
    let missing = others.into_iter().filter(|(_, is_offered)| !is_offered).map(|(name, _)| name);
    let operations = offer.missing_operations().into_iter().map(ClientOperation::name);
    operations.chain(missing).map(String::from).collect()
}

/// Returns the warning about something that no call tested.
pub(crate) fn unserved(what: &str, detail: &str) -> RunWarning {
    RunWarning::of_server(WarningKind::UnservedOperation, None, what).with_detail(detail)
}

/// Returns the end of a warning.
pub(crate) fn last_error(error: &str) -> String {
    if error.is_empty() { String::new() } else { format!("; the last error: {}", escaped(error)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{call, put};
    use seaworthy_record::record::Action;

    #[test]
    fn an_operation_without_a_success_gets_a_warning_after_ten_failures_or_if_nothing_succeeds() {
        for (failed_puts, puts, gets, warnings) in [(9, 0, 1, 0), (10, 0, 1, 1), (10, 1, 1, 0), (1, 0, 0, 1)]
        {
            let mut tallies = Tallies::default();
            for (count, action, error) in
                [(failed_puts, put("a"), Some("no")), (puts, put("a"), None), (gets, Action::Get, None)]
            {
                for _ in 0..count {
                    tallies.count(&Job::Key(call(0, action.clone())), error, false);
                }
            }
            assert_eq!(tallies.warnings().len(), warnings);
        }
    }
}
