//! Limits the real memory and the processes of the clusters that are kept for later runs.
//!
//! A start that has long been unused goes first. Otherwise the one that was used last goes: the starts of a
//! campaign take turns, so that one is needed latest. A start that a run is using stays, even above the
//! limits, because the run shares most of its memory.

use core::any::Any;
use core::ops::AddAssign;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// What programs take of the real machine. That machine decides it, so no run may depend on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Footprint {
    /// The bytes of memory that they have written.
    pub bytes: u64,
    /// The number of their processes.
    pub processes: u64,
}

impl AddAssign for Footprint {
    fn add_assign(&mut self, other: Self) {
        self.bytes += other.bytes;
        self.processes += other.processes;
    }
}

/// The copies of one start.
pub(crate) trait Kept: Any + Send + Sync {
    fn footprint(&self) -> Footprint;
}

/// The runs without a start after which it has missed its turn, even if each run was replayed.
const IDLE_RUNS_MAX: u32 = 24;

struct Entry {
    start: Arc<dyn Kept>,
    /// The number of runs that have asked for other starts since its last use.
    idle_runs: u32,
}

impl Entry {
    fn is_unused(&self) -> bool {
        Arc::strong_count(&self.start) == 1
    }
}

/// The starts that an engine keeps for the runs of all threads. No cluster bootstraps or ends under its lock.
pub struct KeptStarts {
    limit: Footprint,
    /// The one that was used last comes last.
    all: Mutex<Vec<Entry>>,
}

impl KeptStarts {
    /// The most starts that are kept.
    pub const COUNT_MAX: usize = 8;

    /// Creates an empty store, whose starts may take this much together.
    #[must_use]
    pub const fn new(limit: Footprint) -> Self {
        Self { limit, all: Mutex::new(Vec::new()) }
    }

    fn all(&self) -> MutexGuard<'_, Vec<Entry>> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the start that `is_equal` to `new`, or else adds `new`. It is in use while the result lives.
    pub(crate) fn find_or_add<T: Kept>(&self, new: T, is_equal: fn(&T, &T) -> bool) -> Arc<T> {
        let mut all = self.all();
        let is_it = |kept: &dyn Any| kept.downcast_ref().is_some_and(|kept| is_equal(kept, &new));
        let start = match all.iter().position(|kept| is_it(&*kept.start)) {
            Some(index) => all.remove(index).start,
            None => Arc::new(new),
        };
        for other in all.iter_mut() {
            other.idle_runs = other.idle_runs.saturating_add(1);
        }
        all.push(Entry { start: start.clone(), idle_runs: 0 });
        drop(all);

        self.trim();
        (start as Arc<dyn Any + Send + Sync>).downcast().expect("it has the type of `new`")
    }

    /// Lets no further run find a start.
    pub(crate) fn remove(&self, start: &dyn Kept) {
        self.all().retain(|kept| !core::ptr::addr_eq(Arc::as_ptr(&kept.start), start));
    }

    /// Ends starts that no run uses, until the others are within the limits.
    pub(crate) fn trim(&self) {
        while let Some(start) = self.take_excess() {
            drop(start);
        }
    }

    fn take_excess(&self) -> Option<Arc<dyn Kept>> {
        let mut all = self.all();
        let mut sum = Footprint::default();
        for kept in &*all {
            sum += kept.start.footprint();
        }

        let fits = sum.bytes <= self.limit.bytes && sum.processes <= self.limit.processes;
        if fits && all.len() <= Self::COUNT_MAX {
            return None;
        }

        let oldest = all.iter().position(Entry::is_unused)?;
        let is_stale = all.len() > Self::COUNT_MAX || all[oldest].idle_runs > IDLE_RUNS_MAX;
        let index = if is_stale { oldest } else { all.iter().rposition(Entry::is_unused)? };
        Some(all.remove(index).start)
    }
}
