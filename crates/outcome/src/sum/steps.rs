//! Finds the steps that do nothing in every run, which fail their scenario.

use crate::idle::IdleStep;
use crate::outcome::Outcome;
use seaworthy_record::text::literal;
use seaworthy_scenario::Scenario;
use serde::{Deserialize, Serialize};
use sim_core::order::set_of;
use std::collections::BTreeSet;

/// The most steps that a headline names.
const NAMED_MAX: usize = 3;

/// What the steps of a written scenario have done in many runs.
///
/// The warnings do not show that. A step in a branch has no warning in a run that takes another branch, and
/// a step has one if a node takes only some of its requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StepEffects {
    /// The paths of the steps that have done something in any run.
    effective: BTreeSet<String>,
    /// The other steps that have run, each with its first reason.
    idle: Vec<IdleStep>,
}

impl StepEffects {
    /// Returns the sum of one run.
    #[must_use]
    pub fn of(outcome: &Outcome) -> Self {
        let mut sum = Self::default();
        sum.add(outcome);
        sum
    }

    /// Adds the next run.
    pub fn add(&mut self, outcome: &Outcome) {
        self.extend(&outcome.effective_steps, &outcome.idle_steps());
    }

    /// Adds the runs that follow these.
    pub fn merge(&mut self, next: &Self) {
        self.extend(&next.effective, &next.idle);
    }

    fn extend(&mut self, effective: &BTreeSet<String>, idle: &[IdleStep]) {
        let new = Vec::from_iter(effective.difference(&self.effective).cloned());
        self.effective.extend(new);

        let known = set_of(self.idle.iter().map(|idle| idle.step.as_str()));
        let new = Vec::from_iter(idle.iter().filter(|idle| !known.contains(idle.step.as_str())).cloned());
        self.idle.extend(new);
        self.idle.retain(|idle| !self.effective.contains(&idle.step));
    }

    /// Adds a run of which only the idle steps are known. Any other step may have done something in it.
    pub fn add_only_idle<'a>(&mut self, steps: impl Iterator<Item = &'a IdleStep>) {
        let paths = set_of(steps.map(|idle| idle.step.as_str()));
        let others = self.idle.extract_if(.., |idle| !paths.contains(idle.step.as_str()));
        self.effective.extend(others.map(|idle| idle.step));
    }

    /// Returns whether no step was tracked, as in drawn scenarios and in older results.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.effective.is_empty() && self.idle.is_empty()
    }

    /// Returns the steps that have done nothing in any of the `runs`, unless the scenario allows that.
    #[must_use]
    pub fn always_idle(&self, scenario: &Scenario, runs: u64) -> Option<AlwaysIdle> {
        AlwaysIdle::new(self.idle.clone(), scenario, Some(runs))
    }
}

/// The steps of a scenario that have done nothing in any run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AlwaysIdle {
    /// The steps, at least one, in the order of the file.
    pub steps: Vec<IdleStep>,
    /// The number of runs. `None` if the text of the scenario shows that no run can differ.
    pub runs: Option<u64>,
}

impl AlwaysIdle {
    fn new(mut steps: Vec<IdleStep>, scenario: &Scenario, runs: Option<u64>) -> Option<Self> {
        steps.retain(|step| !step.is_listed(scenario));
        IdleStep::sort_and_dedup(&mut steps);
        (!steps.is_empty()).then_some(Self { steps, runs })
    }

    /// Returns those that the text of a scenario shows.
    #[must_use]
    pub fn written(scenario: &Scenario) -> Option<Self> {
        Self::new(IdleStep::written(scenario), scenario, None)
    }

    /// Adds a run. Returns `None` if each of the steps has done something now.
    #[must_use]
    pub fn after(mut self, outcome: &Outcome) -> Option<Self> {
        self.steps.retain(|idle| !outcome.effective_steps.contains(&idle.step));
        self.runs = self.runs.map(|runs| runs + 1);
        (!self.steps.is_empty()).then_some(self)
    }

    /// Returns the failure in a few words.
    #[must_use]
    pub fn headline(&self) -> String {
        let steps = match self.steps.len() {
            count if count > NAMED_MAX => format!("{count} steps"),
            _ => Vec::from_iter(self.steps.iter().map(|idle| idle.step.as_str())).join(", "),
        };
        match self.runs {
            Some(runs) => format!("{steps} did nothing in each of {runs} runs"),
            None => format!("{steps} would do nothing with any seed"),
        }
    }

    /// Returns the sentence that says how to make the scenario pass.
    #[must_use]
    pub fn advice(&self) -> String {
        let verbs = Vec::from_iter(set_of(self.steps.iter().map(|idle| literal(&idle.verb)))).join(", ");
        format!("correct the scenario, or if this is intended, add \"may_do_nothing\": [{verbs}]")
    }

    /// Returns the reasons of the first steps, and then the advice. They may contain text of the user.
    #[must_use]
    pub fn details(&self, scenario: &Scenario) -> Vec<String> {
        let mut lines = IdleStep::lines(&self.steps, scenario);
        lines.push(self.advice());
        lines
    }
}
