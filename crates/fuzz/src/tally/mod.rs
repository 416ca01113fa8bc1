//! Statistics of many runs. If a campaign never crashed a node during a write, it has not tested that.
//!
//! Owns the sums and their text. The sums do not depend on the number of threads.

#[cfg(test)]
mod tests;

use crate::trials::Trial;
use seaworthy_checker::oracles::Judge;
use seaworthy_outcome::{
    Activity, DISK_FAULTS, Estimate, Outcome, RunWarningKind, Situations, StepEffects, WarningSum, add_counts,
};
use seaworthy_record::record::Recognition;
use seaworthy_record::violation::Property;
use serde::{Deserialize, Serialize};
use sim_core::Digest;
use std::collections::BTreeMap;

/// Keeps what is recognised in all runs: they can have different parts.
fn keep_common(all: &mut Option<Recognition>, next: Option<&Recognition>) {
    if let Some(next) = next {
        all.get_or_insert_with(|| next.clone()).recognised.retain(|what| next.recognised.contains(what));
    }
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// Sums over runs.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tally {
    /// The number of runs.
    pub runs: u64,
    /// The number of events of all runs together.
    pub events: u64,
    /// Runs that committed an entry.
    pub committed: u64,
    /// Runs with more than one election.
    pub elected_again: u64,
    /// Runs in which a node installed a snapshot.
    pub installed_snapshot: u64,
    /// Runs that committed a configuration change.
    pub changed_members: u64,
    /// Runs in which a crash lost data that was written but not durable.
    pub lost_unsynced: u64,
    /// Runs in which a node crashed at a storage operation.
    pub crashed_at_operation: u64,
    /// Runs in which each disk fault had an effect, by the verb of its step.
    pub disk_faults: BTreeMap<String, u64>,
    /// Runs in which a thread or a goroutine stalled.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub stalled: u64,
    /// Runs with client operations.
    pub used_clients: u64,
    /// The number of client operations.
    pub client_calls: u64,
    /// The number of client operations that were answered.
    pub client_answers: u64,
    /// How often each property was checked before any waiver, by name. For linearizability: the number of
    /// operations. For convergence: the number of runs.
    pub judged: BTreeMap<String, u64>,
    /// The warnings of the runs.
    #[serde(rename = "caveats", default, skip_serializing_if = "WarningSum::is_empty")]
    pub warnings: WarningSum,
    /// Which of its steps did something in any run. Older results lack it.
    #[serde(default, skip_serializing_if = "StepEffects::is_empty")]
    pub step_effects: StepEffects,
    /// For whole programs: what was recognised in them, and which properties are not checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recognition: Option<Recognition>,
    /// In how many runs each situation occurred.
    #[serde(default, skip_serializing_if = "Situations::is_empty")]
    pub situations: Situations,
    /// For servers: their faults and calls. Older results lack it.
    #[serde(default, skip_serializing_if = "Activity::is_empty")]
    pub activity: Activity,
    /// A hash of the digests of all runs, in order.
    #[serde(with = "hexadecimal")]
    pub digest: u64,
}

/// No real sum is larger than this.
const SUM_MAX: u64 = 1 << 60;

mod hexadecimal {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde hands over a reference")]
    pub(super) fn serialize<S: Serializer>(value: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{value:016x}"))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let text = String::deserialize(deserializer)?;
        u64::from_str_radix(&text, 16).map_err(|_| D::Error::custom("expected 16 hexadecimal digits"))
    }
}

/// Adds to a sum by name. The first run creates all names; after it, a count of 0 changes nothing.
fn add_to(sums: &mut BTreeMap<String, u64>, name: &str, count: u64, is_first: bool) {
    if is_first {
        *sums.entry(name.to_string()).or_default() += count;
    } else if count > 0 {
        match sums.get_mut(name) {
            Some(sum) => *sum += count,
            None => {
                sums.insert(name.to_string(), count);
            }
        }
    }
}

/// The most situations that the text names as never reached.
const NAMED_MAX: usize = 6;

fn what_is_left(
    Estimate { reached, once, twice, unseen, runs_per_new, never_reached, .. }: &Estimate,
) -> Vec<String> {
    let row = |name: &str, value: String| format!("    {name:<30}{value}");
    let mut lines = vec![
        "  kinds of state, such as a leader that installs a snapshot".to_string(),
        row("reached", format!("{reached} ({once} in only one run, {twice} in two)")),
        row("not reached, estimated", format!("{unseen} or more")),
    ];
    lines.extend(runs_per_new.map(|runs| row("runs to reach one more", format!("about {runs}"))));
    if !never_reached.is_empty() {
        lines.push("  never reached (some may be impossible)".to_string());
    }
    lines.extend(never_reached.iter().take(NAMED_MAX).map(|one| format!("    {one}")));
    if never_reached.len() > NAMED_MAX {
        lines.push(format!("    and {} more; --format json lists all", never_reached.len() - NAMED_MAX));
    }
    lines
}

impl Tally {
    /// Adds the next run. `is_live` says whether its scenario ends with a liveness check.
    pub fn add(&mut self, outcome: &Outcome, is_live: bool) {
        self.add_with(outcome, is_live, &WarningSum::of(outcome));
        if let Some(server) = &outcome.run_stats.server {
            self.activity.merge(&server.activity);
        }
    }

    /// Does the same for the run of a trial.
    pub fn add_trial(&mut self, outcome: &Outcome, is_live: bool, trial: &Trial) {
        self.add_with(outcome, is_live, &WarningSum::of(outcome).in_trial(&trial.to_string()));
        if let Some(server) = &outcome.run_stats.server {
            self.activity.merge(&server.activity.clone().into_calm());
        }
    }

    fn add_with(&mut self, outcome: &Outcome, is_live: bool, warnings: &WarningSum) {
        let run_stats = &outcome.run_stats;
        let one = u64::from;
        let is_first = self.runs == 0;

        self.runs += 1;
        self.events += outcome.stats.events;
        self.committed += one(run_stats.committed > 0);
        self.elected_again += one(run_stats.elections > 1);
        self.installed_snapshot += one(run_stats.installed > 0);
        self.changed_members += one(run_stats.changes > 0);
        self.lost_unsynced += one(outcome.stats.unsynced_lost > 0);
        self.crashed_at_operation += one(run_stats.operation_crashes > 0);
        for (name, count) in DISK_FAULTS.into_iter().zip(run_stats.disk_faults) {
            add_to(&mut self.disk_faults, name, one(count > 0), is_first);
        }
        self.stalled += one(run_stats.stalls > 0);
        keep_common(&mut self.recognition, outcome.recognition.as_ref());
        self.used_clients += one(run_stats.calls > 0);
        self.client_calls += run_stats.calls;
        self.client_answers += run_stats.answers;
        self.warnings.merge(warnings);
        self.step_effects.add(outcome);
        self.situations.add(&run_stats.situations);

        let counts = Judge::SAFETY.into_iter().zip(run_stats.judged);
        let lives = is_live && outcome.excused().is_none() && !outcome.is_waived(Property::Convergence);
        let ends =
            [(Property::Linearizability, run_stats.operations_judged), (Property::Convergence, one(lives))];
        for (property, count) in
            counts.chain(ends).chain(Property::SERVICE.into_iter().zip(outcome.service_checks))
        {
            add_to(&mut self.judged, property.name(), count, is_first);
        }
        if self.is_seen_inside() {
            add_to(&mut self.judged, Property::Conformance.name(), run_stats.steps_judged, is_first);
        } else {
            for (property, count) in Property::OUTSIDE.into_iter().zip(outcome.outside_checks) {
                add_to(&mut self.judged, property.name(), count, is_first);
            }
        }

        let mut digest = Digest::new();
        // This digest serves only to check determinism, so it covers the system calls of a native server too.
        digest.pair(self.digest, outcome.digest ^ outcome.system_calls.strict_hash());
        self.digest = digest.value();
    }

    /// Adds the runs that follow these.
    pub fn merge(&mut self, next: &Self) {
        let Self {
            runs,
            events,
            committed,
            elected_again,
            installed_snapshot,
            changed_members,
            lost_unsynced,
            crashed_at_operation,
            disk_faults,
            stalled,
            used_clients,
            client_calls,
            client_answers,
            judged,
            warnings,
            step_effects,
            recognition,
            situations,
            activity,
            digest,
        } = next;

        self.warnings.merge(warnings);
        self.step_effects.merge(step_effects);
        keep_common(&mut self.recognition, recognition.as_ref());
        self.situations.add(situations);
        self.activity.merge(activity);

        for (sum, next) in [
            (&mut self.runs, runs),
            (&mut self.events, events),
            (&mut self.committed, committed),
            (&mut self.elected_again, elected_again),
            (&mut self.installed_snapshot, installed_snapshot),
            (&mut self.changed_members, changed_members),
            (&mut self.lost_unsynced, lost_unsynced),
            (&mut self.crashed_at_operation, crashed_at_operation),
            (&mut self.stalled, stalled),
            (&mut self.used_clients, used_clients),
            (&mut self.client_calls, client_calls),
            (&mut self.client_answers, client_answers),
        ] {
            *sum = sum.saturating_add(*next);
        }
        add_counts(&mut self.disk_faults, disk_faults);
        add_counts(&mut self.judged, judged);

        let mut both = Digest::new();
        both.pair(self.digest, *digest);
        self.digest = both.value();
    }

    /// Returns whether the numbers are possible. Sums that pass cannot overflow when more runs are added.
    #[must_use]
    pub fn is_plausible(&self) -> bool {
        let of_runs = [
            self.committed,
            self.elected_again,
            self.installed_snapshot,
            self.changed_members,
            self.lost_unsynced,
            self.crashed_at_operation,
            self.stalled,
            self.used_clients,
        ];
        let mut sums = vec![self.runs, self.events, self.client_calls, self.client_answers];
        sums.extend(self.judged.values());
        let of_runs = of_runs.iter().chain(self.disk_faults.values());
        of_runs.into_iter().all(|count| *count <= self.runs)
            && self.warnings.is_plausible(self.runs)
            && self.activity.is_plausible(self.runs)
            && sums.into_iter().all(|sum| sum <= SUM_MAX)
    }

    /// Returns an estimate of what more runs would reach. Results of early versions have none.
    #[must_use]
    pub fn estimate(&self) -> Option<Estimate> {
        (!self.situations.is_empty() && self.is_seen_inside()).then(|| self.situations.estimate(self.runs))
    }

    /// Returns why a property is not checked in a whole program, if it is not.
    #[must_use]
    pub fn why_unchecked(&self, property: Property) -> Option<&str> {
        let mut unchecked = self.recognition.iter().flat_map(|it| &it.unchecked);
        unchecked.find(|(properties, _)| properties.contains(&property)).map(|(_, why)| why.as_str())
    }

    /// Returns the properties that had nothing to check in any run, and were neither waived nor left out for
    /// a program.
    pub fn never_checked(&self) -> impl Iterator<Item = Property> {
        let is_unchecked = |property: &Property| self.judged.get(property.name()) == Some(&0);
        Property::ALL.iter().copied().filter(is_unchecked).filter(|property| {
            !self.warnings.properties(RunWarningKind::Waiver).contains_key(property)
                && self.why_unchecked(*property).is_none()
        })
    }

    /// Returns what a run can do, each with the number of runs that did it.
    #[must_use]
    pub fn reached(&self) -> Vec<(String, u64)> {
        if self.activity.runs == self.runs && !self.activity.is_empty() {
            let faults = self.activity.all_faults().into_iter();
            return faults.map(|(name, runs)| (format!("met the fault `{name}`"), runs)).collect();
        }

        let stalled = self.recognition.as_ref().map(|_| (self.stall_label(), self.stalled));
        let actions = self.actions().chain(stalled).map(|(what, runs)| (what.to_string(), runs));
        let faults = DISK_FAULTS.iter().filter_map(|name| self.disk_faults.get_key_value(*name));
        actions.chain(faults.map(|(name, runs)| (format!("met the disk fault {name}"), *runs))).collect()
    }

    /// Returns lines about what the runs of a server did and did not do.
    #[must_use]
    pub fn activity_lines(&self) -> Vec<String> {
        let mut lines = self.activity.lines();
        if !lines.is_empty() && self.activity.runs < self.runs {
            let older = self.runs - self.activity.runs;
            lines.push(format!("these counts leave out {older} of the runs, whose results are older"));
        }
        lines
    }

    /// Returns the row of the stalls. A server may be in any language.
    fn stall_label(&self) -> &'static str {
        if self.is_seen_inside() { "stalled a goroutine" } else { "stalled a thread" }
    }

    /// Returns whether the records of the runs show their Raft, and not only their clients.
    fn is_seen_inside(&self) -> bool {
        !self.recognition.as_ref().is_some_and(Recognition::is_opaque)
    }

    fn actions(&self) -> impl Iterator<Item = (&'static str, u64)> {
        let of_raft = [
            ("committed something", self.committed),
            ("held several elections", self.elected_again),
            ("installed a snapshot", self.installed_snapshot),
            ("changed the configuration", self.changed_members),
        ];
        let others = [
            ("lost unsynced data", self.lost_unsynced),
            ("crashed at a storage operation", self.crashed_at_operation),
            ("used clients", self.used_clients),
        ];

        let mut actions = if self.is_seen_inside() { of_raft.to_vec() } else { Vec::new() };
        actions.extend(others);
        actions.into_iter()
    }

    /// Returns the statistics as text.
    #[must_use]
    pub fn text(&self) -> String {
        let share = |count: u64| {
            let permille = count.saturating_mul(1_000).checked_div(self.runs).unwrap_or(0);
            format!("{count} ({}.{}%)", permille / 10, permille % 10)
        };

        let others = [
            ("client operations", format!("{} called, {} answered", self.client_calls, self.client_answers)),
            ("skipped the liveness check", share(self.warnings.runs(RunWarningKind::LivenessSkipped))),
            ("skipped a service check", share(self.warnings.runs(RunWarningKind::SkippedDrill))),
        ];
        let rows = self.actions().map(|(name, runs)| (name, share(runs))).chain(others);
        let mut lines: Vec<String> = rows.map(|(name, value)| format!("  {name:<32}{value}")).collect();
        if self.recognition.is_some() {
            lines.push(format!("  {:<32}{}", self.stall_label(), share(self.stalled)));
        }

        lines.push("  disk faults".to_string());
        let faults = DISK_FAULTS.iter().filter_map(|name| self.disk_faults.get_key_value(*name));
        lines.extend(faults.map(|(name, count)| format!("    {name:<30}{}", share(*count))));

        lines.push("  checks".to_string());
        let checked = Property::ALL.iter().filter(|property| self.why_unchecked(**property).is_none());
        let judged = checked.filter_map(|property| self.judged.get_key_value(property.name()));
        lines.extend(judged.map(|(name, count)| format!("    {name:<30}{count}")));

        let waived = self.warnings.properties(RunWarningKind::Waiver);
        if !waived.is_empty() {
            lines.push("  waived in runs, and then broken".to_string());
        }
        for (property, runs) in waived {
            let broken = self.warnings.properties(RunWarningKind::Breach).get(property).unwrap_or(&0);
            lines.push(format!("    {:<30}{runs}, {broken}", property.name()));
        }

        lines.extend(self.estimate().iter().flat_map(what_is_left));
        lines.push(format!("  {:<32}{:016x}", "digest of all runs", self.digest));
        lines.join("\n")
    }
}
