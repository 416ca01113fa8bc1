//! Predicts the trials of a chunk, so that other threads can make them before their turn.
//!
//! A copy of the planner goes on as if each trial passed, showed nothing new and had an average cost. That
//! predicts the rest of the current group, the discovery runs and the overlaps, as far as the budget reaches.
//! A later group of faults depends on the exact results before it, so its trials only use up budget here.

use super::{Ending, NextTrial, TrialContext, TrialPlanner};

/// How many trials the forecast looks ahead. The records of each wait in memory until its turn.
const AHEAD_MAX: usize = 24;

/// The trials that the random runs of a chunk usually pay for. It gives the first estimate of their cost.
const TRIALS_USUAL: u64 = 24;

impl TrialPlanner {
    /// Returns the trials that will probably follow the [next](Self::next) one, in order. `made` is the
    /// number of trials that it has learned from.
    #[must_use]
    pub fn forecast(&self, context: &TrialContext<'_>, made: u64) -> Vec<NextTrial> {
        let first_estimate = self.budget() / TRIALS_USUAL;
        let cost = self.learned.trial_cost().saturating_add(first_estimate) / made.saturating_add(1);

        let mut future = self.clone();
        let mut trials = Vec::new();
        for _ in 0..AHEAD_MAX {
            future.count(cost, Ending::Passed);
            let Some(next) = future.next(context) else { break };
            if future.planned.last().is_some_and(|it| it.point.is_none() || self.planned.contains(it)) {
                trials.push(next);
            }
        }
        trials
    }
}
