//! Counts the runs of a campaign for its progress, also those of chunks that are not finished.

use crate::Plan;
use crate::results::CampaignResults;
use std::sync::{Mutex, MutexGuard};

/// Passes the numbers of runs and of new failures to a callback, from any thread.
pub(super) struct RunCounter<'a>(Mutex<Counts<'a>>);

/// How far a search has come.
#[derive(Clone, Copy, Default)]
pub struct Count {
    /// The number of runs.
    pub runs: u64,
    /// The number of trials.
    pub trials: u64,
    /// How many of both have a new failure.
    pub failed: u64,
}

impl Count {
    pub(super) fn of(results: &CampaignResults, plan: &Plan<'_>) -> Self {
        Self { runs: results.runs(), trials: results.trials(), failed: plan.count_new(results.failed()) }
    }
}

struct Counts<'a> {
    /// The runs in the results.
    total: Count,
    /// The runs that were counted before their chunks have joined the results.
    early: Count,
    on_progress: &'a mut (dyn FnMut(Count) + Send),
}

impl<'a> RunCounter<'a> {
    pub(super) fn new(total: Count, on_progress: &'a mut (dyn FnMut(Count) + Send)) -> Self {
        Self(Mutex::new(Counts { total, early: Count::default(), on_progress }))
    }

    /// Counts a run whose chunk is in progress.
    pub(super) fn add_run(&self, has_failed: bool) {
        let mut counts = self.counts();
        counts.early.runs += 1;
        counts.early.failed += u64::from(has_failed);
        counts.show();
    }

    /// Counts a trial whose chunk is in progress.
    pub(super) fn add_trial(&self, has_failed: bool) {
        let mut counts = self.counts();
        counts.early.trials += 1;
        counts.early.failed += u64::from(has_failed);
        counts.show();
    }

    /// Sets the total of the results, which a chunk with the `added` runs has just joined.
    pub(super) fn add_chunk(&self, added: Count, total: Count) {
        let mut counts = self.counts();
        counts.early.runs = counts.early.runs.saturating_sub(added.runs);
        counts.early.trials = counts.early.trials.saturating_sub(added.trials);
        counts.early.failed = counts.early.failed.saturating_sub(added.failed);
        counts.total = total;
        counts.show();
    }

    fn counts(&self) -> MutexGuard<'_, Counts<'a>> {
        self.0.lock().expect("no thread panics with this lock")
    }
}

impl Counts<'_> {
    fn show(&mut self) {
        (self.on_progress)(Count {
            runs: self.total.runs + self.early.runs,
            trials: self.total.trials + self.early.trials,
            failed: self.total.failed + self.early.failed,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_counts_at_once_and_not_again_with_its_chunk() {
        let mut shown = Vec::new();
        let mut show = |Count { runs, trials, failed }| shown.push((runs, trials, failed));
        let counter = RunCounter::new(Count { runs: 4, trials: 0, failed: 0 }, &mut show);

        counter.add_run(true);
        counter.add_run(false);
        counter.add_trial(true);
        counter.add_chunk(Count { runs: 2, trials: 1, failed: 2 }, Count { runs: 6, trials: 1, failed: 2 });
        assert_eq!(shown, [(5, 0, 1), (6, 0, 1), (6, 1, 2), (6, 1, 2)]);
    }
}
