//! Limits the real memory and the processes of the clusters that are kept for later runs.
//!
//! The start that was used least recently goes first. One that a run is using stays, even above the limits:
//! the run shares most of its memory, and the next run of that job probably needs it too.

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

/// The starts that an engine keeps for the runs of all threads. No cluster forms or ends under its lock.
pub struct KeptStarts {
    limit: Footprint,
    /// The one that was used last comes last.
    all: Mutex<Vec<Arc<dyn Kept>>>,
}

impl KeptStarts {
    /// The most starts that are kept.
    pub const COUNT_MAX: usize = 8;

    /// Creates an empty store, whose starts may take this much together.
    #[must_use]
    pub const fn new(limit: Footprint) -> Self {
        Self { limit, all: Mutex::new(Vec::new()) }
    }

    fn all(&self) -> MutexGuard<'_, Vec<Arc<dyn Kept>>> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the start that `is_equal` to `new`, or else adds `new`. It is in use while the result lives.
    pub(crate) fn find_or_add<T: Kept>(&self, new: T, is_equal: fn(&T, &T) -> bool) -> Arc<T> {
        let mut all = self.all();
        let is_it = |kept: &dyn Any| kept.downcast_ref().is_some_and(|kept| is_equal(kept, &new));
        let start = match all.iter().position(|kept| is_it(&**kept)) {
            Some(index) => all.remove(index),
            None => Arc::new(new),
        };
        all.push(start.clone());
        drop(all);

        self.trim();
        (start as Arc<dyn Any + Send + Sync>).downcast().expect("it has the type of `new`")
    }

    /// Lets no further run find a start.
    pub(crate) fn remove(&self, start: &dyn Kept) {
        self.all().retain(|kept| !core::ptr::addr_eq(Arc::as_ptr(kept), start));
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
        for start in &*all {
            sum += start.footprint();
        }

        let fits = sum.bytes <= self.limit.bytes && sum.processes <= self.limit.processes;
        if fits && all.len() <= Self::COUNT_MAX {
            return None;
        }
        let unused = all.iter().position(|start| Arc::strong_count(start) == 1)?;
        Some(all.remove(unused))
    }
}
