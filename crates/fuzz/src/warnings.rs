//! What went wrong in runs that passed: waivers, what was broken after them, nodes that never started again,
//! and notes.
//!
//! Owns the sums and the sentences for one run and for many. No sum depends on the order of the runs.

use core::cmp::Reverse;
use seaworthy_checker::record::Cause;
use seaworthy_checker::violation::{Property, RuleId, Violation};
use seaworthy_runner::Outcome;
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Says why a run went on after a violation.
fn excuse(causes: impl Iterator<Item = Cause> + Clone) -> &'static str {
    if causes.clone().any(|cause| cause == Cause::CheckOnly) && !causes.into_iter().any(Cause::is_fault) {
        "in a run with `check_only`"
    } else {
        "after a fault that Raft need not survive"
    }
}

/// Returns whether one of the causes of a run has waived a property. A recovery waives none.
fn has_waived(outcome: &Outcome, because: &str) -> bool {
    outcome.voided.iter().any(|(_, why)| why == because)
}

/// The most properties or causes that a sentence names.
const NAMED_MAX: usize = 3;

/// A number of runs, and the lowest of their seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Runs {
    /// The number of runs.
    pub runs: u64,
    /// The seed of one of them.
    pub seed: Seed,
}

fn add_runs(sum: &mut Option<Runs>, next: Option<Runs>) {
    *sum = match (*sum, next) {
        (Some(one), Some(other)) => {
            Some(Runs { runs: one.runs.saturating_add(other.runs), seed: Seed(one.seed.0.min(other.seed.0)) })
        }
        (one, other) => one.or(other),
    };
}

fn add_counts<K: Ord + Copy>(sums: &mut BTreeMap<K, u64>, next: impl IntoIterator<Item = (K, u64)>) {
    for (key, count) in next {
        let sum = sums.entry(key).or_default();
        *sum = sum.saturating_add(count);
    }
}

/// The warnings about several runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Warnings {
    /// The runs with a waiver.
    pub with_waiver: Option<Runs>,
    /// In how many runs each cause waived a property.
    pub causes: BTreeMap<Cause, u64>,
    /// In how many runs each property was waived.
    pub waived: BTreeMap<Property, u64>,
    /// The runs that broke a waived property.
    pub with_breach: Option<Runs>,
    /// In how many runs each property was broken after its waiver.
    pub broken: BTreeMap<Property, u64>,
    /// The runs that lost a committed entry.
    pub lost_entry: Option<Runs>,
    /// Those of them that lost a write which a client had been told is done.
    pub lost_write: Option<Runs>,
    /// The runs in which a node refused its disk and never started again.
    pub node_stayed_down: Option<Runs>,
    /// In how many runs each rule gave a note.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub notes: BTreeMap<RuleId, u64>,
}

/// Returns the names of a few properties, or of the first ones and the number of the rest.
#[must_use]
pub fn some_names(properties: impl IntoIterator<Item = Property>) -> String {
    // These two matter most to users.
    let is_minor = |property| !matches!(property, Property::Durability | Property::Linearizability);
    let sorted: BTreeSet<_> = properties.into_iter().map(|property| (is_minor(property), property)).collect();
    first_of(&sorted.into_iter().map(|(_, property)| property.name()).collect::<Vec<_>>())
}

fn first_of(names: &[&str]) -> String {
    match names.len() {
        0..=NAMED_MAX => names.join(", "),
        count => format!("{} and {} more", names[..NAMED_MAX - 1].join(", "), count + 1 - NAMED_MAX),
    }
}

fn in_runs(runs: u64) -> String {
    if runs == 1 { "1 run".to_string() } else { format!("{runs} runs") }
}

const fn loss(was_acknowledged: bool) -> &'static str {
    if was_acknowledged { "an acknowledged write was lost" } else { "a committed entry was lost" }
}

impl Warnings {
    /// Returns the warnings about one run as sentences, the worst first. They may contain text of a node.
    #[must_use]
    pub fn of_run(outcome: &Outcome) -> Vec<String> {
        let mut lines = Vec::new();
        let excuse = excuse(outcome.causes.iter().map(|(cause, _)| *cause));
        if let Some(lost) = outcome.lost_entry {
            lines.push(format!(
                "warning: {}, {excuse} (entries from index {} on are gone)",
                loss(lost.was_acknowledged),
                lost.index
            ));
        }

        // With `check_only`, the first broken rule is the cause of the loss.
        let names_rule = outcome.lost_entry.is_none()
            || outcome.causes.iter().any(|(cause, _)| *cause == Cause::CheckOnly);
        if let Some(first) = outcome.tolerated.first().filter(|_| names_rule) {
            lines.push(format!("warning: {} was broken, {excuse}: {}", first.property, first.headline()));
        }

        for (_, because) in &outcome.causes {
            // A property can be violated before it is waived.
            let is_violated =
                |property: &Property| outcome.violations.iter().any(|found| found.property == *property);
            let waived =
                outcome.voided.iter().filter(|(property, why)| why == because && !is_violated(property));
            let names = some_names(waived.map(|(property, _)| *property));
            if !names.is_empty() {
                lines.push(format!("waived, because {because}: {names}"));
            } else if !has_waived(outcome, because) {
                lines.push(format!("the checks started again, because {because}"));
            }
        }

        if outcome.tolerated.len() > usize::from(names_rule) {
            lines.push(format!(
                "broken after that: {}",
                some_names(outcome.tolerated.iter().map(|found| found.property))
            ));
        }
        lines.extend(
            outcome.refusals.iter().map(|(node, error)| format!("node {node} never started again: {error}")),
        );
        lines
    }

    /// Returns whether there is no warning and no note.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the sums of one run.
    #[must_use]
    pub fn of(outcome: &Outcome) -> Self {
        let mut sums = Self::default();
        sums.add(outcome);
        sums
    }

    /// Adds a run.
    pub fn add(&mut self, outcome: &Outcome) {
        let run = |counts: bool| counts.then_some(Runs { runs: 1, seed: Seed(outcome.seed) });
        let waiving = outcome.causes.iter().filter(|(_, because)| has_waived(outcome, because));
        let causes: BTreeMap<Cause, u64> = waiving.map(|(cause, _)| (*cause, 1)).collect();
        self.merge(&Self {
            with_waiver: run(!outcome.voided.is_empty()),
            causes,
            waived: outcome.voided.iter().map(|(property, _)| (*property, 1)).collect(),
            with_breach: run(!outcome.tolerated.is_empty()),
            broken: outcome.tolerated.iter().map(|found| (found.property, 1)).collect(),
            lost_entry: run(outcome.lost_entry.is_some()),
            lost_write: run(outcome.lost_entry.is_some_and(|lost| lost.was_acknowledged)),
            node_stayed_down: run(!outcome.refusals.is_empty()),
            notes: outcome.notes.iter().filter_map(Violation::rule_id).map(|rule| (rule, 1)).collect(),
        });
    }

    /// Adds other runs.
    pub fn merge(&mut self, next: &Self) {
        let Self {
            with_waiver,
            causes,
            waived,
            with_breach,
            broken,
            lost_entry,
            lost_write,
            node_stayed_down,
            notes,
        } = next;

        add_runs(&mut self.with_waiver, *with_waiver);
        add_runs(&mut self.with_breach, *with_breach);
        add_runs(&mut self.lost_entry, *lost_entry);
        add_runs(&mut self.lost_write, *lost_write);
        add_runs(&mut self.node_stayed_down, *node_stayed_down);

        add_counts(&mut self.causes, causes.clone());
        add_counts(&mut self.waived, waived.clone());
        add_counts(&mut self.broken, broken.clone());
        add_counts(&mut self.notes, notes.clone());
    }

    /// Returns the runs that the worst warning is about.
    #[must_use]
    pub fn worst(&self) -> Option<Runs> {
        self.lost_write.or(self.lost_entry).or(self.with_breach)
    }

    /// Returns whether something went wrong, and not only a property was waived. Then even a quiet report has
    /// the warnings.
    #[must_use]
    pub fn is_urgent(&self) -> bool {
        self.worst().or(self.node_stayed_down).is_some()
    }

    /// Returns the worst warning in a few words.
    #[must_use]
    pub fn brief(&self) -> Option<String> {
        let count = self.waived.len();
        let waiver = if count == 1 {
            "1 property is waived".to_string()
        } else {
            format!("{count} properties are waived")
        };
        let loss = self.lost_entry.map(|_| format!("warning: {}", loss(self.lost_write.is_some())));
        let breach = self.with_breach.map(|_| "warning: a waived property was broken".to_string());
        let stop = self.node_stayed_down.map(|_| "a node never started again".to_string());
        let parts: Vec<String> = [loss.or(breach).or_else(|| self.with_waiver.map(|_| waiver)), stop]
            .into_iter()
            .flatten()
            .collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// Returns the number of kinds of note in words, unless there is none.
    #[must_use]
    pub fn brief_notes(&self) -> Option<String> {
        let count = self.notes.len();
        (count > 0).then(|| format!("{count} note{}", if count == 1 { "" } else { "s" }))
    }

    /// Returns the warnings as sentences, the worst first, and then the notes in one sentence.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(Runs { runs, seed }) = self.worst() {
            let what = if self.lost_entry.is_some() {
                loss(self.lost_write.is_some())
            } else {
                "a waived property was broken"
            };
            let entries = self.lost_entry.filter(|all| all.runs > runs);
            let rest =
                entries.map(|all| format!("; {} lost a committed entry", all.runs)).unwrap_or_default();
            let excuse = excuse(self.causes.keys().copied());
            lines.push(format!("warning: {what}, {excuse} ({}, such as seed {seed}{rest})", in_runs(runs)));
        }

        if let Some(Runs { runs, .. }) = self.with_waiver {
            let mut causes = Vec::from_iter(&self.causes);
            if causes.len() > NAMED_MAX {
                causes.sort_by_key(|(_, runs)| Reverse(**runs));
            }
            let causes = first_of(&causes.iter().map(|(cause, _)| cause.phrase()).collect::<Vec<_>>());
            let names = some_names(self.waived.keys().copied());
            lines.push(format!("waived in {}, because of {causes}: {names}", in_runs(runs)));
        }
        if let Some(Runs { runs, .. }) = self.with_breach {
            lines.push(format!(
                "broken after that in {}: {}",
                in_runs(runs),
                some_names(self.broken.keys().copied())
            ));
        }

        if let Some(Runs { runs, seed }) = self.node_stayed_down {
            lines.push(format!(
                "a node with a damaged disk never started again in {}, such as seed {seed}",
                in_runs(runs)
            ));
        }

        let mut notes = Vec::from_iter(&self.notes);
        notes.sort_by_key(|(_, runs)| Reverse(**runs));
        let notes: Vec<String> =
            notes.iter().map(|(rule, runs)| format!("{rule} in {}", in_runs(**runs))).collect();
        if !notes.is_empty() {
            lines.push(format!("notes (legal, and failures only with --strict): {}", notes.join(", ")));
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_many_causes_the_most_frequent_are_named() {
        let causes =
            [(Cause::WipedDisk, 1), (Cause::LyingFsync, 5), (Cause::OldBackup, 9), (Cause::Leases, 2)];
        let warnings = Warnings {
            with_waiver: Some(Runs { runs: 17, seed: Seed(1) }),
            causes: causes.into(),
            waived: [(Property::Durability, 17)].into(),
            ..Warnings::default()
        };
        let line =
            "waived in 17 runs, because of a restored backup, an fsync that lied and 2 more: durability";
        assert_eq!(warnings.lines(), [line]);
    }
}
