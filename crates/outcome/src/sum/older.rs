//! The parts of [`Caveats`] that released programs and files know under other names.
//!
//! They have no logic of their own: each converts to the sum and back.

use super::{Case, Caveats, KindSum, Runs};
use crate::caveat::CaveatKind;
use crate::idle::IdleStep;
use crate::outcome::Outcome;
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, RuleId};
use seaworthy_scenario::{Scenario, Seed};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The waivers of several runs, what went wrong after them, and the notes: a part of [`Caveats`].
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

impl From<&Caveats> for Warnings {
    fn from(sum: &Caveats) -> Self {
        let lost_write = sum.seeded_runs(CaveatKind::LostWrite);
        let losses = sum.example(CaveatKind::LostWrite).into_iter().chain(sum.example(CaveatKind::LostEntry));
        let runs = sum.runs(CaveatKind::LostWrite).saturating_add(sum.runs(CaveatKind::LostEntry));
        let lost_entry = losses.min().map(|example| Runs { runs, seed: example.seed });

        Self {
            with_waiver: sum.seeded_runs(CaveatKind::Waiver),
            causes: sum.causes().clone(),
            waived: sum.properties(CaveatKind::Waiver).clone(),
            with_breach: sum.seeded_runs(CaveatKind::Breach),
            broken: sum.properties(CaveatKind::Breach).clone(),
            lost_entry,
            lost_write,
            node_stayed_down: sum.seeded_runs(CaveatKind::NodeStayedDown),
            notes: sum.0.get(&CaveatKind::Note).map(|notes| notes.rules.clone()).unwrap_or_default(),
        }
    }
}

impl From<&Warnings> for Caveats {
    fn from(old: &Warnings) -> Self {
        let of = |runs: Option<Runs>| KindSum {
            runs: runs.map_or(0, |it| it.runs),
            seed: runs.map(|it| it.seed),
            ..KindSum::default()
        };
        let writes = of(old.lost_write);
        let mut entries = of(old.lost_entry);
        entries.runs = entries.runs.saturating_sub(writes.runs);

        let waivers =
            KindSum { properties: old.waived.clone(), causes: old.causes.clone(), ..of(old.with_waiver) };
        // It is unknown which notes shared a run.
        let notes = KindSum {
            runs: old.notes.values().copied().max().unwrap_or(0),
            rules: old.notes.clone(),
            ..of(None)
        };
        let kinds = [
            (CaveatKind::LostWrite, writes),
            (CaveatKind::LostEntry, entries),
            (CaveatKind::Waiver, waivers),
            (CaveatKind::Breach, KindSum { properties: old.broken.clone(), ..of(old.with_breach) }),
            (CaveatKind::NodeStayedDown, of(old.node_stayed_down)),
            (CaveatKind::Note, notes),
        ];
        Self(kinds.into_iter().filter(|(_, sum)| sum.runs > 0).collect())
    }
}

impl Caveats {
    /// Returns the sum of runs of which only the number is known, and perhaps a seed.
    #[doc(hidden)]
    #[must_use]
    pub fn of_count(kind: CaveatKind, runs: u64, seed: Option<Seed>) -> Self {
        let mut sum = Self::default();
        if runs > 0 {
            sum.0.insert(kind, KindSum { runs, seed, ..KindSum::default() });
        }
        sum
    }
}

impl Warnings {
    /// Returns the warnings about one run as sentences, the worst first. They may contain text of a node.
    #[must_use]
    pub fn of_run(outcome: &Outcome) -> Vec<String> {
        let mut lines = outcome.caveat_lines(None);
        lines.retain(|line| line.kind.is_warning() && line.kind != CaveatKind::IdleStep);
        lines.iter().map(ToString::to_string).collect()
    }

    /// Returns whether there is no serious warning and no note.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the sums of one run.
    #[must_use]
    pub fn of(outcome: &Outcome) -> Self {
        Self::from(&Caveats::of(outcome))
    }

    /// Adds a run.
    pub fn add(&mut self, outcome: &Outcome) {
        self.merge(&Self::of(outcome));
    }

    /// Adds other runs.
    pub fn merge(&mut self, next: &Self) {
        let mut sum = Caveats::from(&*self);
        sum.merge(&next.into());
        *self = Self::from(&sum);
    }

    /// Returns the runs that the worst warning is about.
    #[must_use]
    pub fn worst(&self) -> Option<Runs> {
        Caveats::from(self).worst().map(|(_, runs)| runs)
    }

    /// Returns whether something went wrong, and not only a property was waived.
    #[must_use]
    pub fn is_urgent(&self) -> bool {
        Caveats::from(self).is_urgent()
    }

    /// Returns the worst warning in a few words.
    #[must_use]
    pub fn brief(&self) -> Option<String> {
        Caveats::from(self).brief()
    }

    /// Returns the number of kinds of note in words, unless there is none.
    #[must_use]
    pub fn brief_notes(&self) -> Option<String> {
        Caveats::from(self).brief_notes()
    }

    /// Returns the warnings as sentences, the worst first, and then the notes in one sentence.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        // None of these sentences has the total.
        Caveats::from(self).lines(None, 1).iter().map(ToString::to_string).collect()
    }
}

/// The idle steps of many runs of one scenario: a part of [`Caveats`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct IdleSteps(Vec<IdleRuns>);

/// The runs in which one step was idle, with the lowest of their seeds and the reason in that run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct IdleRuns {
    idle: IdleStep,
    runs: u64,
    seed: Seed,
}

impl From<&Caveats> for IdleSteps {
    fn from(sum: &Caveats) -> Self {
        let cases = sum.0.get(&CaveatKind::IdleStep).into_iter().flat_map(|idle| &idle.cases);
        let old =
            |case: &Case| Some(IdleRuns { idle: case.caveat.idle_step()?, runs: case.runs, seed: case.seed });
        Self(cases.filter_map(old).collect())
    }
}

impl From<&IdleSteps> for Caveats {
    fn from(old: &IdleSteps) -> Self {
        // It is unknown which steps shared a run.
        let runs = old.0.iter().map(|step| step.runs).max().unwrap_or(0);
        let seed = old.0.iter().map(|step| step.seed).min_by_key(|seed| seed.0);

        let mut sum = Self::of_count(CaveatKind::IdleStep, runs, seed);
        if let Some(steps) = sum.0.get_mut(&CaveatKind::IdleStep) {
            for IdleRuns { idle, runs, seed } in old.0.iter().cloned() {
                steps.add_case(&Case { caveat: idle.into(), runs, seed, trial: None });
            }
        }
        sum
    }
}

impl IdleSteps {
    /// Adds a run.
    pub fn add(&mut self, outcome: &Outcome) {
        self.merge(&Self::from(&Caveats::of(outcome)));
    }

    /// Adds other runs.
    pub fn merge(&mut self, other: &Self) {
        let mut sum = Caveats::from(&*self);
        sum.merge(&other.into());
        *self = Self::from(&sum);
    }

    /// Returns the steps.
    pub fn steps(&self) -> impl Iterator<Item = &IdleStep> {
        self.0.iter().map(|runs| &runs.idle)
    }

    /// Returns whether every step did something in every run.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the sentences of [`IdleStep::lines`], each with its share of `total` runs.
    #[must_use]
    pub fn lines(&self, scenario: &Scenario, total: u64) -> Vec<String> {
        Caveats::from(self).lines(Some(scenario), total).iter().map(ToString::to_string).collect()
    }
}
