//! The warnings of many runs.
//!
//! A sum depends neither on the order of its runs nor on how they were grouped. Its size does not grow with
//! their number.

mod example;
mod lines;
mod parts;
mod steps;
#[cfg(test)]
mod tests;

pub use example::ExampleRun;
pub use parts::{IdleRuns, KindCounts};
pub use steps::{AlwaysIdle, StepEffects};

use crate::outcome::Outcome;
use crate::stats::add_few_counts;
use crate::warning::{RunWarning, RunWarningKind, ServerWarning, WarningFacts, WarningKind};
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, RuleId};
use seaworthy_scenario::{Drill, Seed};
use serde::{Deserialize, Serialize};
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;

/// The most cases of one kind, or of one kind of server warning. Those of steps are bounded by the scenario.
const CASES_MAX: usize = 12;

/// The warnings of many runs: for each kind, the number of runs and an example.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct WarningSum(SmallMap<RunWarningKind, KindSum>);

/// The runs with a warning of one kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct KindSum {
    runs: u64,
    /// The seed of their best example. Older results lack it for some kinds.
    seed: Option<Seed>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trial: Option<String>,
    /// In how many runs it concerned each property.
    #[serde(skip_serializing_if = "SmallMap::is_empty")]
    properties: SmallMap<Property, u64>,
    /// In how many runs each cause waived a property.
    #[serde(skip_serializing_if = "SmallMap::is_empty")]
    causes: SmallMap<Cause, u64>,
    /// In how many runs each rule gave a note.
    #[serde(skip_serializing_if = "SmallMap::is_empty")]
    rules: SmallMap<RuleId, u64>,
    /// The cases with the lowest keys, in their order. Such a case is never dropped, so its count is exact.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    cases: Vec<Case>,
    /// Whether there were more cases than [`CASES_MAX`].
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    has_more: bool,
}

/// The runs whose warnings have one key, with their best example and the warning of that run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    #[serde(rename = "caveat")]
    warning: RunWarning,
    runs: u64,
    seed: Seed,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    trial: Option<String>,
}

impl Case {
    fn example(&self) -> ExampleRun<'_> {
        ExampleRun { trial: self.trial.as_deref(), seed: self.seed }
    }
}

/// What tells two warnings of one kind apart.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Key<'a> {
    server: Option<&'a ServerWarning>,
    /// The indexes in the path of the step, so that `steps[10]` comes after `steps[9]`.
    indexes: Vec<usize>,
    step: Option<&'a str>,
    drill: Option<usize>,
    node: Option<ProcessId>,
    text: &'a str,
    /// The cause of a waiver, and its reason without the numbers of nodes and times.
    waiver: Option<(Cause, String)>,
}

impl<'a> Key<'a> {
    /// Returns the key of a warning, or `None` if its kind is only counted: it differs in almost every run.
    fn of(warning: &'a RunWarning) -> Option<Self> {
        if let Some(server) = &warning.server {
            return Some(Self { server: Some(server), ..Self::default() });
        }

        let step = warning.step.as_deref();
        let indexes = step.iter().flat_map(|it| it.split(['[', ']'])).filter_map(|part| part.parse().ok());
        let key = Self { indexes: indexes.collect(), step, ..Self::default() };

        match &warning.facts {
            WarningFacts::LostWrite { .. }
            | WarningFacts::LostEntry { .. }
            | WarningFacts::Breach { .. }
            | WarningFacts::NodeStayedDown { .. }
            | WarningFacts::Note { .. } => None,
            WarningFacts::Waiver { cause, because } => {
                let reason = because.replace(|letter: char| letter.is_ascii_digit(), "");
                Some(Self { waiver: Some((*cause, reason)), ..key })
            }
            WarningFacts::IdleStep { .. }
            | WarningFacts::NoCalls
            | WarningFacts::NoCallServed
            | WarningFacts::NoCallChecked
            | WarningFacts::LocalReads
            | WarningFacts::Stopped
            | WarningFacts::OpaqueEntries => Some(key),
            WarningFacts::ChecksRestarted { because: text, .. }
            | WarningFacts::LivenessSkipped { why: text }
            | WarningFacts::HealedInstead { what: text }
            | WarningFacts::Undecided { what: text }
            | WarningFacts::SkippedRequest { what: text }
            | WarningFacts::ServerProblem { what: text }
            | WarningFacts::ExcusedExit { what: text }
            | WarningFacts::WrittenBack { path: text }
            | WarningFacts::UnsupportedCall { call: text }
            | WarningFacts::UnusedOption { what: text }
            | WarningFacts::RulesOff { because: text }
            | WarningFacts::NotChecked { because: text } => Some(Self { text, ..key }),
            WarningFacts::SkippedDrill { drill, why } => {
                let drill = Drill::EACH.iter().position(|other| other == drill);
                Some(Self { drill, text: why, ..key })
            }
            WarningFacts::MissedStall { node, point: text } | WarningFacts::OpenCall { node, call: text } => {
                Some(Self { node: Some(*node), text, ..key })
            }
        }
    }
}

impl KindSum {
    fn example(&self) -> Option<ExampleRun<'_>> {
        Some(ExampleRun { trial: self.trial.as_deref(), seed: self.seed? })
    }

    /// Returns false if cases were dropped, or come from older results, which have only the number of runs.
    fn is_covered_by_cases(&self) -> bool {
        let covered = self.cases.iter().fold(0_u64, |covered, case| covered.saturating_add(case.runs));
        !self.has_more && covered >= self.runs
    }

    /// Adds a warning to the sum of the one run that has it.
    fn include(&mut self, warning: &RunWarning, seed: Seed) {
        self.runs = 1;
        self.seed = Some(seed);
        self.properties.extend(warning.properties.iter().map(|property| (*property, 1)));
        match &warning.facts {
            WarningFacts::Waiver { cause, .. } => self.causes.extend([(*cause, 1)]),
            WarningFacts::Note { violation } => self.rules.extend(violation.rule_id().map(|rule| (rule, 1))),
            _ => {}
        }

        if let Some(Err(index)) = self.find(warning) {
            self.insert(index, Case { warning: warning.clone(), runs: 1, seed, trial: None });
        }
    }

    /// Returns the index of the case of a warning, or where it belongs. `None` if its kind has no cases.
    fn find(&self, warning: &RunWarning) -> Option<Result<usize, usize>> {
        let key = Some(Key::of(warning)?);
        Some(self.cases.binary_search_by(|case| Key::of(&case.warning).cmp(&key)))
    }

    fn insert(&mut self, index: usize, case: Case) {
        let is_bounded = case.warning.step.is_some();
        let warning = case.warning.warning_kind();
        self.cases.insert(index, case);

        // Many warnings of one kind must not push out those of another.
        let first = self.cases.partition_point(|case| case.warning.warning_kind() < warning);
        let end = self.cases.partition_point(|case| case.warning.warning_kind() <= warning);
        if !is_bounded && end - first > CASES_MAX {
            self.cases.drain(first + CASES_MAX..end);
            self.has_more = true;
        }
    }

    fn add_case(&mut self, next: &Case) {
        match self.find(&next.warning) {
            Some(Ok(index)) => {
                let case = &mut self.cases[index];
                let runs = case.runs.saturating_add(next.runs);
                if next.example() < case.example() {
                    case.clone_from(next);
                }
                case.runs = runs;
            }
            Some(Err(index)) => self.insert(index, next.clone()),
            None => {}
        }
    }

    fn merge(&mut self, next: &Self) {
        let Self { runs, seed, trial, properties, causes, rules, cases, has_more } = next;

        self.runs = self.runs.saturating_add(*runs);
        if next.example().is_some_and(|next| self.example().is_none_or(|own| next < own)) {
            self.seed = *seed;
            self.trial.clone_from(trial);
        }
        add_few_counts(&mut self.properties, properties);
        add_few_counts(&mut self.causes, causes);
        add_few_counts(&mut self.rules, rules);

        self.has_more |= has_more;
        for case in cases {
            self.add_case(case);
        }
    }
}

impl WarningSum {
    /// Returns the sum of one run.
    #[must_use]
    pub fn of(outcome: &Outcome) -> Self {
        Self::of_run(&outcome.caveats, Seed(outcome.seed))
    }

    fn of_run(warnings: &[RunWarning], seed: Seed) -> Self {
        let mut sum = Self::default();
        for warning in warnings {
            sum.0.get_or_default(warning.kind()).include(warning, seed);
        }
        sum
    }

    /// Marks the sum of one run as that of a trial, whose seed alone gives another run.
    #[must_use]
    pub fn in_trial(mut self, trial: &str) -> Self {
        for sum in self.0.values_mut() {
            sum.trial = Some(trial.to_string());
            for case in &mut sum.cases {
                case.trial = Some(trial.to_string());
            }
        }
        self
    }

    /// Adds a run.
    pub fn add(&mut self, outcome: &Outcome) {
        self.merge(&Self::of(outcome));
    }

    /// Adds other runs.
    pub fn merge(&mut self, next: &Self) {
        for (kind, sum) in &next.0 {
            self.0.get_or_default(*kind).merge(sum);
        }
    }

    /// Returns whether no run has a warning.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the kinds that occurred, in their order.
    pub fn kinds(&self) -> impl Iterator<Item = RunWarningKind> {
        self.0.keys().copied()
    }

    /// Returns the number of runs with a warning of this kind.
    #[must_use]
    pub fn runs(&self, kind: RunWarningKind) -> u64 {
        self.0.get(&kind).map_or(0, |sum| sum.runs)
    }

    /// Returns the best example of the runs with a warning of this kind.
    #[must_use]
    pub fn example(&self, kind: RunWarningKind) -> Option<ExampleRun<'_>> {
        self.0.get(&kind)?.example()
    }

    /// Returns the properties that warnings of this kind concern, each with its number of runs.
    #[must_use]
    pub fn properties(&self, kind: RunWarningKind) -> &SmallMap<Property, u64> {
        static NONE: SmallMap<Property, u64> = SmallMap::new();
        self.0.get(&kind).map_or(&NONE, |sum| &sum.properties)
    }

    /// Returns the causes of waivers, each with its number of runs.
    #[must_use]
    pub fn causes(&self) -> &SmallMap<Cause, u64> {
        static NONE: SmallMap<Cause, u64> = SmallMap::new();
        self.0.get(&RunWarningKind::Waiver).map_or(&NONE, |sum| &sum.causes)
    }

    /// Returns the worst kind of impact after a waiver.
    #[must_use]
    pub fn worst(&self) -> Option<RunWarningKind> {
        let impacts = [RunWarningKind::LostWrite, RunWarningKind::LostEntry, RunWarningKind::Breach];
        impacts.into_iter().find(|kind| self.0.contains_key(kind))
    }

    /// Returns whether even a quiet report shows the warnings.
    #[must_use]
    pub fn is_urgent(&self) -> bool {
        self.kinds().any(RunWarningKind::is_urgent) || self.suspicions().next().is_some()
    }

    /// Returns the warnings that may show a fault of a server, each with its best example.
    pub fn suspicions(&self) -> impl Iterator<Item = (&RunWarning, ExampleRun<'_>)> {
        let cases = self.0.values().flat_map(|sum| &sum.cases);
        let suspicious =
            cases.filter(|case| case.warning.warning_kind().is_some_and(WarningKind::is_suspicious));
        suspicious.map(|case| (&case.warning, case.example()))
    }

    /// Returns whether the numbers and the examples can be true of `runs` runs.
    #[must_use]
    pub fn is_plausible(&self, runs: u64) -> bool {
        self.0.iter().all(|(kind, sum)| {
            let fits = |case: &Case| case.warning.kind() == *kind && case.runs <= sum.runs;
            let mut examples = sum.cases.iter().map(Case::example).chain(sum.example());
            (1..=runs).contains(&sum.runs)
                && sum.cases.iter().all(fits)
                && examples.all(ExampleRun::is_plausible)
        })
    }
}
