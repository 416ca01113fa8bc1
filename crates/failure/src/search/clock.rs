//! When a search ends: the wall clock, and requests to stop.

#![expect(clippy::disallowed_types, reason = "a campaign may be bounded by wall time; no run ever sees it")]

use core::time::Duration;
use seaworthy_fuzz::run_seed;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Unavailable, Watcher, Watching};
use seaworthy_scenario::Scenario;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

/// A stopwatch for progress and `--time`. A run never sees wall time.
#[derive(Clone, Copy)]
pub struct Watch(std::time::Instant);

impl Watch {
    /// Starts to measure.
    pub fn start() -> Self {
        Self(std::time::Instant::now())
    }

    /// Returns the time since the start.
    pub fn elapsed(&self) -> Duration {
        self.0.elapsed()
    }

    /// Returns a new seed for a campaign without `--seed`. It is printed, and determines every run.
    pub fn new_seed() -> u64 {
        let now = std::time::SystemTime::now()
            .duration_since(std::time::SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        run_seed(u64::from(std::process::id()), u64::try_from(now.as_nanos()).unwrap_or(now.as_secs()))
    }
}

/// Whether the user has asked a search to end early.
#[derive(Clone, Debug, Default)]
pub struct StopFlag(pub Arc<AtomicBool>);

impl StopFlag {
    /// Returns whether the user has asked to stop.
    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// Abandons the runs of a native server once the user asks to stop. Other nodes are fast enough to let a
    /// report repeat their runs.
    pub fn watch(&self, scenario: &Scenario) -> Option<Watching> {
        abilities(scenario).may_diverge.then(|| self.watch_all())
    }

    /// Does the same for every server.
    pub(super) fn watch_all(&self) -> Watching {
        let stop = self.clone();
        Watcher::abandon_when(move || stop.is_set())
    }

    /// Returns the result of a run, or `None` if the run or its silent node was given up after the request.
    pub fn unless_abandoned<T>(&self, result: Result<T, Unavailable>) -> Result<Option<T>, Unavailable> {
        result.map(Some).or_else(|error| if self.is_set() { Ok(None) } else { Err(error) })
    }
}

/// How long the chunks in progress may take after a signal or the time limit. Service managers wait for ten
/// seconds or more before they kill.
const GRACE: Duration = Duration::from_secs(5);

/// Says when to end a campaign.
pub(super) struct Clock {
    watch: Watch,
    stop: StopFlag,
    /// The time limit.
    bound: Option<Duration>,
    /// When a signal was first noticed.
    signal: OnceLock<Duration>,
    /// Set once the results of further runs would be dropped.
    is_done: AtomicBool,
    /// The number of positions among the pending chunks up to the last one that has begun.
    begun: Mutex<u64>,
}

impl Clock {
    pub(super) const fn new(watch: Watch, stop: StopFlag, bound: Option<Duration>) -> Self {
        Self {
            watch,
            stop,
            bound,
            signal: OnceLock::new(),
            is_done: AtomicBool::new(false),
            begun: Mutex::new(0),
        }
    }

    /// Ends the chunks in progress, whose results are no longer needed.
    pub(super) fn finish(&self) {
        self.is_done.store(true, Ordering::Relaxed);
    }

    /// Returns whether the chunk at `position` may begin. It must if a later one has: results after a gap are
    /// never read.
    pub(super) fn may_begin(&self, position: u64) -> bool {
        let mut begun = self.begun.lock().expect("no thread panics with this lock");
        if !self.stop.is_set() && self.bound.is_none_or(|bound| self.watch.elapsed() < bound) {
            *begun = (position + 1).max(*begun);
        }
        position < *begun
    }

    /// Returns whether the runs in progress are of no use, even if they have a new failure.
    pub(super) fn is_over(&self) -> bool {
        self.stop.is_set() || self.is_done.load(Ordering::Relaxed)
    }

    /// Returns whether the runs of a server are abandoned. That is never undone.
    pub(super) fn abandons_runs(&self) -> bool {
        self.is_over() || self.is_urgent()
    }

    /// Abandons the runs of a server on this thread once `is_due` holds.
    pub(super) fn abandon_when(self: &Arc<Self>, is_due: fn(&Self) -> bool) -> Watching {
        let clock = Arc::clone(self);
        Watcher::abandon_when(move || is_due(&clock))
    }

    /// Returns whether the chunks in progress must end now.
    pub(super) fn is_urgent(&self) -> bool {
        // A chunk of a slow node takes minutes.
        let is_overdue = self.bound.is_some_and(|bound| self.watch.elapsed() >= bound + GRACE);
        if is_overdue || self.is_done.load(Ordering::Relaxed) {
            return true;
        }
        self.stop.is_set() && {
            let now = self.watch.elapsed();
            now >= *self.signal.get_or_init(|| now) + GRACE
        }
    }
}
