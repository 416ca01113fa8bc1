//! Makes a sum from what a results file keeps of runs, where that is less than their warnings.

use super::{Case, KindSum, WarningSum};
use crate::idle::IdleStep;
use crate::warning::RunWarningKind;
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, RuleId};
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};
use sim_core::small_map::SmallMap;

/// The runs with a warning of one kind, without the warnings themselves.
#[derive(Clone, Debug, Default)]
pub struct KindCounts {
    /// The number of runs.
    pub runs: u64,
    /// The seed of one of them.
    pub seed: Option<Seed>,
    /// In how many runs the warning concerned each property.
    pub properties: SmallMap<Property, u64>,
    /// In how many runs each cause waived a property.
    pub causes: SmallMap<Cause, u64>,
    /// In how many runs each rule gave a note.
    pub rules: SmallMap<RuleId, u64>,
}

/// The runs in which one step was idle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdleRuns {
    /// The step, with its reason in the run of `seed`.
    pub idle: IdleStep,
    /// The number of runs.
    pub runs: u64,
    /// The lowest of their seeds.
    pub seed: Seed,
}

impl WarningSum {
    /// Returns the sum of runs of which only counts are known.
    #[must_use]
    pub fn of_counts(kind: RunWarningKind, counts: KindCounts) -> Self {
        let KindCounts { runs, seed, properties, causes, rules } = counts;
        let mut sum = Self::default();
        if runs > 0 {
            sum.0.insert(kind, KindSum { runs, seed, properties, causes, rules, ..KindSum::default() });
        }
        sum
    }

    /// Returns the sum of runs of which only the idle steps are known.
    #[must_use]
    pub fn of_idle_steps(steps: &[IdleRuns]) -> Self {
        // It is unknown which steps shared a run.
        let runs = steps.iter().map(|step| step.runs).max().unwrap_or(0);
        let seed = steps.iter().map(|step| step.seed).min_by_key(|seed| seed.0);

        let mut sum =
            Self::of_counts(RunWarningKind::IdleStep, KindCounts { runs, seed, ..KindCounts::default() });
        if let Some(idle_steps) = sum.0.get_mut(&RunWarningKind::IdleStep) {
            for IdleRuns { idle, runs, seed } in steps.iter().cloned() {
                idle_steps.add_case(&Case { warning: idle.into(), runs, seed, trial: None });
            }
        }
        sum
    }

    /// Returns the idle steps, in the order of the scenario.
    #[must_use]
    pub fn idle_steps(&self) -> Vec<IdleRuns> {
        let cases = self.0.get(&RunWarningKind::IdleStep).into_iter().flat_map(|idle| &idle.cases);
        let runs = |case: &Case| {
            Some(IdleRuns { idle: case.warning.idle_step()?, runs: case.runs, seed: case.seed })
        };
        cases.filter_map(runs).collect()
    }
}
