//! Tracks the seeds that the running test uses, to decide what `SEAWORTHY_SEED` replaces and whether it can
//! replay a cluster.

use super::replay::{RunNumber, Source};
use super::{RunningTest, edit, environment};
use core::panic::Location;
use std::sync::{Arc, Weak};

/// A cluster that the test has started.
pub(super) struct StartedCluster {
    at: &'static Location<'static>,
    seed: u64,
    alive: Weak<()>,
}

/// Notes the seed of a case of proptest. The seeds of its clusters follow from that one.
#[cfg(feature = "strategy")]
pub(crate) fn note_drawn(seed: u64) {
    RunningTest::with(|test| test.drawn_seed.set(Some(seed)));
    super::replay::begin_case();
}

fn drawn() -> Option<u64> {
    RunningTest::with(|test| test.drawn_seed.get())
}

fn with_clusters<T>(action: impl FnOnce(&mut Vec<StartedCluster>) -> T) -> T {
    RunningTest::with(|test| edit(&test.clusters, action))
}

/// Returns whether proptest has drawn the seed of the running case.
pub(super) fn is_drawn() -> bool {
    drawn().is_some()
}

/// Counts a new run with this seed.
pub(crate) fn count_run(seed: u64) -> RunNumber {
    RunNumber::next(drawn().unwrap_or(seed))
}

/// Returns the seed that replaces those of the test's clusters.
#[track_caller]
pub(super) fn replacement() -> Option<u64> {
    // The variable is read in any case, so that an invalid one is reported.
    let seed = environment::seed()?;
    if drawn().is_none() { Some(seed) } else { None }
}

/// Counts a cluster as alive until it is dropped.
pub(super) struct Registration {
    seed: u64,
    pub(super) number: RunNumber,
    _alive: Arc<()>,
}

impl Registration {
    pub(super) fn new(at: &'static Location<'static>, seed: u64) -> Self {
        let alive = Arc::new(());
        with_clusters(|started| {
            started.retain(|other| other.at != at || other.alive.strong_count() > 0);
            started.push(StartedCluster { at, seed, alive: Arc::downgrade(&alive) });
        });
        Self { seed, number: count_run(seed), _alive: alive }
    }

    /// Returns what replays the cluster.
    /// The variable would give its seed to the other clusters of the test too.
    pub(super) fn source(&self) -> Source {
        let is_only_seed = with_clusters(|started| started.iter().all(|other| other.seed == self.seed));
        match drawn() {
            Some(seed) => Source::Seed(seed),
            None if is_only_seed => Source::Seed(self.seed),
            None => Source::WholeTest(self.seed),
        }
    }
}
