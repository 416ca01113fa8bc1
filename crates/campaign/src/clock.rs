//! When a search ends: the wall clock, and requests to stop.

#![expect(clippy::disallowed_types, reason = "a campaign may be bounded by wall time; no run ever sees it")]

use crate::parallel::Unwanted;
use core::time::Duration;
use seaworthy_fuzz::run_seed;
use seaworthy_outcome::Outcome;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Unavailable, Watcher, Watching};
use seaworthy_scenario::Scenario;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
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
    pub fn watch_all(&self) -> Watching {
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

/// Shrinking gets at most one of this many parts of the time limit.
const SHRINKING_PARTS: u32 = 3;

/// The time that is kept for shrinking one kind of failure. It pays for a whole shrink at 4 s a run.
const SHRINKING_TIME: Duration = Duration::from_secs(600);

/// An abandoned run is named if it has taken this long, or half of the time limit.
const LONG_RUN: Duration = Duration::from_secs(10);

/// An abandoned run may be a livelock if it has taken this many times as long as the longest run that passed.
/// The runs of a correct server differ less, even with other sizes and faults.
const OVERLONG_FACTOR: u32 = 5;

/// The wall-clock time of a campaign.
#[derive(Clone, Copy, Debug)]
pub struct TimeLimit {
    /// The time after which no chunk begins.
    pub time: Duration,
    /// What may still go on then.
    pub overtime: Overtime,
}

/// The work that a time limit does not interrupt, besides the replay of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overtime {
    /// The chunks in progress get five more seconds, so that stored results have few gaps.
    Grace,
    /// The first run ignores the time limit, so that a test never passes without a run.
    FirstRun,
}

/// Says when to end a campaign.
pub(crate) struct Clock {
    watch: Watch,
    stop: StopFlag,
    limit: Option<TimeLimit>,
    /// Whether a run has ended.
    has_run: AtomicBool,
    /// The time of the longest run that has passed.
    longest_pass: Mutex<Option<Duration>>,
    /// The number of failures that must be shrunk within that limit.
    shrinks: AtomicU32,
    /// When a signal was first noticed.
    signal: OnceLock<Duration>,
    /// Set once the results of further runs would be dropped.
    is_done: AtomicBool,
    /// The number of positions among the pending chunks up to the last one that has begun.
    begun: Mutex<u64>,
}

impl Clock {
    pub(crate) const fn new(watch: Watch, stop: StopFlag, limit: Option<TimeLimit>) -> Self {
        Self {
            watch,
            stop,
            limit,
            has_run: AtomicBool::new(false),
            longest_pass: Mutex::new(None),
            shrinks: AtomicU32::new(0),
            signal: OnceLock::new(),
            is_done: AtomicBool::new(false),
            begun: Mutex::new(0),
        }
    }

    /// Keeps a part of the time limit for shrinking one more failure.
    pub(crate) fn reserve_shrink(&self) {
        self.shrinks.fetch_add(1, Ordering::Relaxed);
    }

    /// Notes that a run has ended.
    pub(crate) fn note_run(&self) {
        self.has_run.store(true, Ordering::Relaxed);
    }

    /// Notes the time that a run has taken, if it has passed.
    pub(crate) fn note_duration(&self, outcome: &Outcome, took: Duration) {
        if outcome.verdict.as_expected() {
            let mut longest = self.longest_pass.lock().expect("no thread panics with this lock");
            *longest = Some(took).max(*longest);
        }
    }

    /// Returns whether an abandoned run has taken far longer than all that have passed. A short one proves
    /// nothing, because a busy machine delays it as much.
    pub(crate) fn is_overlong(&self, took: Duration) -> bool {
        let longest = *self.longest_pass.lock().expect("no thread panics with this lock");
        took >= GRACE && longest.is_some_and(|longest| took > longest * OVERLONG_FACTOR)
    }

    /// Returns when the runs in progress must end, if a time limit applies to them.
    fn end(&self) -> Option<Duration> {
        let TimeLimit { time, overtime } = self.limit?;
        let shrinks = self.shrinks.load(Ordering::Relaxed);
        if shrinks > 0 {
            return Some(time - (SHRINKING_TIME * shrinks).min(time / SHRINKING_PARTS));
        }

        match overtime {
            Overtime::Grace => Some(time + GRACE),
            Overtime::FirstRun => self.has_run.load(Ordering::Relaxed).then_some(time),
        }
    }

    /// Returns whether it is too late to begin a chunk.
    fn is_time_up(&self) -> bool {
        self.limit.zip(self.end()).is_some_and(|(limit, end)| self.watch.elapsed() >= limit.time.min(end))
    }

    /// Returns whether a signal or the time limit has ended a run that took suspiciously long.
    pub(crate) fn has_cut_long_run(&self, took: Duration) -> bool {
        let is_long = took >= LONG_RUN || self.limit.is_some_and(|limit| took > limit.time / 2);
        is_long && !self.is_done.load(Ordering::Relaxed)
    }

    /// Ends the chunks in progress, whose results are no longer needed.
    pub(crate) fn finish(&self) {
        self.is_done.store(true, Ordering::Relaxed);
    }

    /// Returns whether the chunk at `position` may begin. It must if a later one has: results after a gap are
    /// never read.
    pub(crate) fn may_begin(&self, position: u64) -> bool {
        let mut begun = self.begun.lock().expect("no thread panics with this lock");
        if !self.stop.is_set() && !self.is_time_up() {
            *begun = (position + 1).max(*begun);
        }
        position < *begun
    }

    /// Returns whether the runs in progress are of no use, even if they have a new failure.
    pub(crate) fn is_over(&self) -> bool {
        self.stop.is_set() || self.is_done.load(Ordering::Relaxed)
    }

    /// Returns whether the runs of a server or a child process are abandoned. That is never undone.
    pub(crate) fn abandons_runs(&self) -> bool {
        self.is_over() || self.is_urgent()
    }

    /// Abandons those runs on this thread once `is_due` holds.
    pub(crate) fn abandon_when(self: &Arc<Self>, is_due: fn(&Self) -> bool) -> Watching {
        let clock = Arc::clone(self);
        Watcher::abandon_when(move || is_due(&clock))
    }

    /// Does the same, and also abandons them once they are `unwanted`.
    pub(crate) fn abandon_if_unwanted(
        self: &Arc<Self>,
        unwanted: &Unwanted,
        is_due: fn(&Self) -> bool,
    ) -> Watching {
        let clock = Arc::clone(self);
        let unwanted = unwanted.clone();
        Watcher::abandon_when(move || unwanted.is_set() || is_due(&clock))
    }

    /// Returns whether the chunks in progress must end now.
    pub(crate) fn is_urgent(&self) -> bool {
        // A chunk of a slow node takes minutes.
        let is_overdue = self.end().is_some_and(|end| self.watch.elapsed() >= end);
        if is_overdue || self.is_done.load(Ordering::Relaxed) {
            return true;
        }
        self.stop.is_set() && {
            let now = self.watch.elapsed();
            now >= *self.signal.get_or_init(|| now) + GRACE
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Clock, Duration, Overtime, StopFlag, TimeLimit, Watch};

    fn clock_with(seconds: u64, overtime: Overtime) -> Clock {
        let limit = TimeLimit { time: Duration::from_secs(seconds), overtime };
        Clock::new(Watch::start(), StopFlag::default(), Some(limit))
    }

    #[test]
    fn without_time_a_search_begins_only_if_it_must_make_its_first_run() {
        assert!(!clock_with(0, Overtime::Grace).may_begin(0));

        let clock = clock_with(0, Overtime::FirstRun);
        assert!(clock.may_begin(0) && !clock.abandons_runs());
        clock.note_run();
        assert!(!clock.may_begin(1) && clock.abandons_runs() && !clock.is_over());
    }

    #[test]
    fn each_failure_takes_time_from_the_search_up_to_a_third() {
        let clock = clock_with(4_500, Overtime::Grace);
        for seconds in [4_505, 3_900, 3_300, 3_000, 3_000] {
            assert_eq!(clock.end(), Some(Duration::from_secs(seconds)));
            clock.reserve_shrink();
        }
    }

    #[test]
    fn a_long_run_is_named_without_a_time_limit_unless_the_search_is_done() {
        let clock = Clock::new(Watch::start(), StopFlag::default(), None);
        let is_named = |seconds| clock.has_cut_long_run(Duration::from_secs(seconds));
        assert!(is_named(10) && !is_named(9));
        clock.finish();
        assert!(!is_named(10));
    }
}
