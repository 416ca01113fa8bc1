//! Counts the runs of a campaign for its progress, also those of chunks that are not finished.

use std::sync::{Mutex, MutexGuard};

/// Passes the numbers of runs and of new failures to a callback, from any thread.
pub(super) struct RunCounter<'a>(Mutex<Counts<'a>>);

struct Counts<'a> {
    /// The runs in the results.
    runs: u64,
    failed: u64,
    /// The runs that were counted before their chunks have joined the results.
    early: u64,
    on_progress: &'a mut (dyn FnMut(u64, u64) + Send),
}

impl<'a> RunCounter<'a> {
    pub(super) fn new(runs: u64, failed: u64, on_progress: &'a mut (dyn FnMut(u64, u64) + Send)) -> Self {
        Self(Mutex::new(Counts { runs, failed, early: 0, on_progress }))
    }

    /// Counts a run whose chunk is in progress.
    pub(super) fn add_run(&self) {
        let mut counts = self.counts();
        counts.early += 1;
        counts.show();
    }

    /// Sets the totals of the results, which a chunk with `added` runs has just joined.
    pub(super) fn add_chunk(&self, added: u64, runs: u64, failed: u64) {
        let mut counts = self.counts();
        counts.early = counts.early.saturating_sub(added);
        counts.runs = runs;
        counts.failed = failed;
        counts.show();
    }

    fn counts(&self) -> MutexGuard<'_, Counts<'a>> {
        self.0.lock().expect("no thread panics with this lock")
    }
}

impl Counts<'_> {
    fn show(&mut self) {
        (self.on_progress)(self.runs + self.early, self.failed);
    }
}
