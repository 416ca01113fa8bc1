//! The faults and calls of one run or of many, and the lines about them.

use super::assertions::AssertionCounts;
use super::faults::Kind;
use crate::stats::add_counts;
use seaworthy_record::text::escaped;
use serde::{Deserialize, Serialize};
use sim_core::order::retain_values;
use sim_core::small_map::SmallSet;
use std::collections::{BTreeMap, BTreeSet};

/// A report warns if fewer than this percentage of the calls were answered.
const ANSWERED_PERCENT_MIN: u64 = 50;

/// It also warns about an operation with this many calls and no answer.
const UNANSWERED_MIN: u64 = 20;

/// A search does not pass if those calls come from this many runs.
const UNTESTED_RUNS_MIN: u64 = 8;

fn feature_of_fault(name: &str) -> String {
    format!("the fault `{name}`")
}

/// What server runs did. A sum does not depend on the order of its runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Activity {
    /// The number of runs.
    pub runs: u64,
    /// The number of runs with each kind of fault that has occurred.
    pub faults: BTreeMap<String, u64>,
    /// For each role, the number of runs in which each kind of fault has hit one of its nodes.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub faults_by_role: BTreeMap<String, BTreeMap<String, u64>>,
    /// The calls of the scenario's clients that have ended, by operation.
    pub calls: BTreeMap<String, CallCounts>,
    /// The same for watches, administrative operations and reads of a replica's state.
    pub administration: BTreeMap<String, CallCounts>,
    /// The operations that the client lacks, although they could apply to it.
    pub not_offered: Vec<String>,
    /// The number of runs with each number of nodes.
    pub sizes: BTreeMap<u16, u64>,
    /// The number of runs with each number of voters. It is 0 for a declared size that no run has had.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub voter_counts: BTreeMap<u16, u64>,
    /// The number of runs that have set each setting, such as `sync=off`.
    pub settings: BTreeMap<String, u64>,
    /// The server's own assertions.
    #[serde(skip_serializing_if = "AssertionCounts::is_empty")]
    pub assertions: AssertionCounts,
    /// The number of runs in which the cluster had to serve with some voters down.
    #[serde(skip_serializing_if = "is_zero")]
    pub quorum_checks: u64,
}

/// The calls of one operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CallCounts {
    /// The number of runs that have called it.
    pub runs: u64,
    /// How many of those runs were trials, or called it only before their first fault.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub calm_runs: u64,
    /// The number of calls.
    pub called: u64,
    /// How many of them the server has served.
    pub answered: u64,
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl CallCounts {
    const fn add(&mut self, next: Self) {
        self.runs = self.runs.saturating_add(next.runs);
        self.calm_runs = self.calm_runs.saturating_add(next.calm_runs);
        self.called = self.called.saturating_add(next.called);
        self.answered = self.answered.saturating_add(next.answered);
    }

    /// Returns the share of the calls that were answered, rounded down.
    fn percent(self) -> Option<u64> {
        self.answered.saturating_mul(100).checked_div(self.called)
    }
}

/// Returns "Get 40 of 52, Put 38 of 47" for the operations that were called.
fn answered(operations: &BTreeMap<String, CallCounts>) -> String {
    let called = operations.iter().filter(|(_, counts)| counts.called > 0);
    let parts = called.map(|(name, counts)| format!("{name} {} of {}", counts.answered, counts.called));
    Vec::from_iter(parts).join(", ")
}

/// Returns the line about the faults of a role. It also names those that no run had.
fn role_line(role: &str, faults: &BTreeMap<String, u64>) -> String {
    let names = Kind::OF_ROLES.map(Kind::name_for_role);
    let counts = names.map(|name| format!("{name} {}", faults.get(name).copied().unwrap_or(0)));
    escaped(&format!("runs with faults of the role {role}: {}", counts.join(", ")))
}

impl Activity {
    /// Returns whether it counts no runs. That is the case for nodes other than servers, and for older
    /// results.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.runs == 0
    }

    /// Returns the same runs, counted as calm. A trial has too few faults to test an operation.
    #[must_use]
    pub fn into_calm(mut self) -> Self {
        for counts in self.calls.values_mut().chain(self.administration.values_mut()) {
            counts.calm_runs = counts.runs;
        }
        self
    }

    /// Adds other runs.
    pub fn merge(&mut self, next: &Self) {
        let Self {
            runs,
            faults,
            faults_by_role,
            calls,
            administration,
            not_offered,
            sizes,
            voter_counts,
            settings,
            assertions,
            quorum_checks,
        } = next;

        self.runs = self.runs.saturating_add(*runs);
        self.quorum_checks = self.quorum_checks.saturating_add(*quorum_checks);
        add_counts(&mut self.faults, faults);
        add_counts(&mut self.sizes, sizes);
        add_counts(&mut self.voter_counts, voter_counts);
        add_counts(&mut self.settings, settings);
        for (role, faults) in faults_by_role {
            add_counts(self.faults_by_role.entry(role.clone()).or_default(), faults);
        }
        self.assertions.merge(assertions);
        for (sums, next) in [(&mut self.calls, calls), (&mut self.administration, administration)] {
            for (name, counts) in next {
                sums.entry(name.clone()).or_default().add(*counts);
            }
        }
        // All runs have the same client.
        if self.not_offered.is_empty() {
            self.not_offered.clone_from(not_offered);
        }
    }

    /// Returns whether the numbers can be true of at most `runs` runs.
    #[must_use]
    pub fn is_plausible(&self, runs: u64) -> bool {
        let mut counts = self.faults.values().chain(self.sizes.values()).chain(self.settings.values());
        self.runs <= runs
            && self.quorum_checks <= self.runs
            && self.voter_counts.values().all(|count| *count <= self.runs)
            && self.assertions.is_plausible(self.runs)
            && self.faults_by_role.values().flat_map(BTreeMap::values).all(|count| *count <= self.runs)
            && counts.all(|count| *count <= self.runs)
            && self.operations().all(|(_, it)| it.runs <= self.runs && it.calm_runs <= it.runs)
            && self.operations().all(|(_, it)| it.answered <= it.called)
    }

    fn operations(&self) -> impl Iterator<Item = (&String, &CallCounts)> {
        self.calls.iter().chain(&self.administration)
    }

    fn all_calls(&self) -> CallCounts {
        let mut all = CallCounts::default();
        for counts in self.calls.values() {
            all.add(*counts);
        }
        all
    }

    /// Returns every kind of fault with the number of runs that had it, which may be 0.
    #[must_use]
    pub fn all_faults(&self) -> Vec<(&str, u64)> {
        let known = Vec::from_iter(Kind::ALL.iter().map(|kind| kind.name()));
        // Results of a later version may have further kinds.
        let others = self.faults.keys().map(String::as_str).filter(|name| !known.contains(name));
        let names = known.iter().copied().chain(others);
        names.map(|name| (name, self.faults.get(name).copied().unwrap_or(0))).collect()
    }

    /// Returns all that can set runs apart, each as a phrase with the number of runs that have it.
    #[must_use]
    pub fn features(&self) -> BTreeMap<String, u64> {
        let mut features = BTreeMap::new();
        features.extend(self.faults.iter().map(|(name, runs)| (feature_of_fault(name), *runs)));
        features.extend(self.operations().map(|(name, counts)| (format!("a call of `{name}`"), counts.runs)));
        features.extend(self.settings.iter().map(|(name, runs)| (format!("the setting `{name}`"), *runs)));
        features.extend(self.sizes.iter().map(|(size, runs)| (format!("a cluster of {size}"), *runs)));
        retain_values(&mut features, &|runs| *runs > 0);
        features
    }

    /// Returns whether the [features](Self::features) of a run show that no disk has lost or changed data.
    #[must_use]
    pub fn shows_intact_disks(features: &BTreeSet<String>) -> bool {
        let losses = [Kind::LostWrite, Kind::TornWrite, Kind::LyingSync, Kind::DamagedFile, Kind::LostFile];
        // Older results have no features.
        !features.is_empty() && !losses.iter().any(|kind| features.contains(&feature_of_fault(kind.name())))
    }

    /// Returns a warning if so few calls were answered that the checks had little to see.
    #[must_use]
    pub fn warning(&self) -> Option<String> {
        self.warning_about_all().or_else(|| self.warning_about_operations(0))
    }

    /// Returns a warning that names the cluster sizes which a search has not tested. They are those that the
    /// server declares, unless the search has `chosen` its own.
    #[must_use]
    pub fn warning_about_sizes(&self, chosen: Option<&[u16]>) -> Option<String> {
        let mut missed = match chosen {
            Some(sizes) => SmallSet::from_iter(sizes.iter()),
            None => SmallSet::from_iter(self.voter_counts.keys()),
        };
        missed.retain(|size| self.voter_counts.get(*size).is_none_or(|runs| *runs == 0));

        let sizes = Vec::from_iter(missed.into_iter().map(u16::to_string)).join(", ");
        (!sizes.is_empty())
            .then(|| format!("warning: these cluster sizes never ran to the end: {sizes}; make more runs"))
    }

    /// Returns a warning if an operation has failed throughout many runs, so that it is untested.
    /// A few runs may all have given their calls too little time.
    #[must_use]
    pub fn warning_about_untested(&self) -> Option<String> {
        self.warning_about_operations(UNTESTED_RUNS_MIN)
    }

    fn warning_about_operations(&self, runs_min: u64) -> Option<String> {
        let is_failing =
            |it: &CallCounts| it.answered == 0 && it.called >= UNANSWERED_MIN && it.runs >= runs_min;
        let failing = self.operations().filter(|(_, counts)| is_failing(counts));
        let names = escaped(&Vec::from_iter(failing.map(|(name, _)| name.as_str())).join(", "));
        (!names.is_empty())
            .then(|| format!("warning: no call of {names} was answered: check the client's errors"))
    }

    fn warning_about_all(&self) -> Option<String> {
        let percent = self.all_calls().percent().filter(|percent| *percent < ANSWERED_PERCENT_MIN)?;
        Some(format!(
            "warning: only {percent}% of the calls were answered, so the checks saw little: check the \
             client's errors and `election_timeout`"
        ))
    }

    /// Returns how many calls of the scenario's clients were answered, unless there was none.
    #[must_use]
    pub fn calls_in_words(&self) -> Option<String> {
        let all = self.all_calls();
        let percent = all.percent()?;
        Some(escaped(&format!("{} of {} ({percent}%): {}", all.answered, all.called, answered(&self.calls))))
    }

    /// Returns printable lines about what ran and what did not, without [the warning](Self::warning).
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        if self.is_empty() {
            return Vec::new();
        }

        let uncalled = self.operations().filter(|(_, counts)| counts.called == 0);
        let uncalled = SmallSet::from_iter(uncalled.map(|(name, _)| name.as_str()));
        let calm = self.operations().filter(|(_, counts)| counts.runs > 0 && counts.calm_runs == counts.runs);
        let mut calm = SmallSet::from_iter(calm.map(|(name, _)| name.as_str()));
        if self.faults.is_empty() {
            // The line about the faults says it all.
            calm.clear();
        }
        let (met, missed): (Vec<_>, Vec<_>) = self.all_faults().into_iter().partition(|(_, runs)| *runs > 0);
        let met = Vec::from_iter(met.iter().map(|(name, runs)| format!("{name} {runs}")));

        let sizes = Vec::from_iter(self.sizes.keys().map(u16::to_string));

        let lists = [
            ("calls answered", self.calls_in_words().unwrap_or_default()),
            ("other operations answered", answered(&self.administration)),
            ("offered, but never called", Vec::from_iter(uncalled).join(", ")),
            ("never called under faults, trials aside", Vec::from_iter(calm).join(", ")),
            ("not offered by the client", self.not_offered.join(", ")),
            ("cluster sizes", sizes.join(", ")),
            ("runs with each fault", met.join(", ")),
            ("faults in no run", Vec::from_iter(missed.iter().map(|(name, _)| *name)).join(", ")),
            ("runs that had to serve with a bare quorum", format!("{} of {}", self.quorum_checks, self.runs)),
        ];
        let lists = lists.into_iter().filter(|(_, list)| !list.is_empty());
        lists
            .map(|(label, list)| escaped(&format!("{label}: {list}")))
            .chain(self.faults_by_role.iter().map(|(role, faults)| role_line(role, faults)))
            .chain(self.assertions.lines())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operation_that_never_works_gets_a_warning_although_most_calls_do() {
        let warning = |called, answered| {
            let get = CallCounts { runs: 1, calm_runs: 0, called: 99, answered: 99 };
            let calls = [("Get".into(), get), ("Range".into(), CallCounts { called, answered, ..get })];
            Activity { calls: calls.into(), ..Activity::default() }.warning()
        };
        assert!(warning(20, 0).unwrap().contains("no call of Range was answered"));
        assert_eq!((warning(20, 1), warning(3, 0)), (None, None));
    }

    #[test]
    fn an_operation_is_untested_only_after_it_has_failed_in_several_runs() {
        for (runs, answered, is_untested) in [(7, 0, false), (8, 0, true), (8, 1, false)] {
            let join = CallCounts { runs, calm_runs: 0, called: 20, answered };
            let activity = Activity { administration: [("join".into(), join)].into(), ..Activity::default() };
            assert_eq!(activity.warning_about_untested().is_some(), is_untested);
        }
    }

    #[test]
    fn a_trial_does_not_hide_that_no_run_called_an_operation_under_faults() {
        let run = |name: &str| Activity {
            runs: 1,
            faults: [("kill".into(), 1)].into(),
            calls: [(name.into(), CallCounts { runs: 1, calm_runs: 0, called: 9, answered: 9 })].into(),
            ..Activity::default()
        };
        let mut sum = run("Get");
        sum.merge(&run("Get").into_calm());
        sum.merge(&run("Lease").into_calm());
        assert_eq!(sum.lines()[1], "never called under faults, trials aside: Lease");

        sum.merge(&run("Lease"));
        assert!(sum.lines()[1].starts_with("runs with each fault"));
    }
}
