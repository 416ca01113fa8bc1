//! How much time the work of one goroutine takes, and when its loop has lasted too long.
//!
//! Work is in the units of the [budget](crate::engine::budget), and times are in nanoseconds.
//!
//! A goroutine that computes pauses for 2 ms after each 2 million units. One that polls pauses for longer the
//! longer it has waited: after 32 ms, for 1 to 2 ms. A loop has lasted too long after 30 s without news, or
//! after 5 s without contact if it holds a lock or has passed the limit for computations.
//!
//! A loop makes *contact* when it uses a clock, a mutex, `Gosched` or a system call, tries a channel
//! operation, or loads or swaps an atomic. No time passes in a computation that holds a mutex without
//! contact, so it ends at the work limit. So does code that cannot be interrupted, such as a recursion.

use super::watch::Purpose;

/// The work after which a goroutine is first probed. Each further probe comes after twice as much.
const FIRST_PROBE: u64 = 100_000;
/// The work between two pauses of a computation. A unit takes a nanosecond, as on a fast processor.
const SLICE: u64 = 2_000_000;
/// The work between two pauses of a goroutine that has passed the limit for computations.
const SHORT_SLICE: u64 = 30_000;

/// A goroutine that polls pauses for at most its wait so far divided by this.
const WAIT_PER_PAUSE: u64 = 16;
/// The bounds of that longest pause. The pause itself is drawn from its upper half.
const PAUSE_MIN: u64 = 50_000;
const PAUSE_MAX: u64 = 8_000_000;

/// How long a goroutine that has blocked is expected to poll again.
const MEMORY: u64 = 1_000_000_000;
/// How long a loop may go on without contact, if it holds a lock or changes something.
const WITHOUT_CONTACT_MAX: u64 = 5_000_000_000;
/// How long a loop may go on in a program that has no input, no timer and no look at the clock.
const WITHOUT_NEWS_MAX: u64 = 30_000_000_000;

/// What is known of a goroutine that has not blocked for some time.
#[derive(Clone, Default)]
pub(super) struct Pace {
    /// Its work since it last blocked or polled.
    work: Work,
    /// Whether its last pause was in a loop that changes nothing.
    polls: bool,
    is_over_limit: bool,
    paused_at: u64,
    /// The length of its current pause.
    pause: Option<u64>,
    /// The time that it has paused for: in all, since its last contact, and since the last news.
    waited: u64,
    without_contact: u64,
    without_news: u64,
}

/// An amount of work, and what it was at the last event of each kind.
#[derive(Clone, Default)]
struct Work {
    done: u64,
    at_contact: u64,
    at_pause: u64,
    at_probe: u64,
    at_catch: u64,
    at_preempt: u64,
    /// Whether the last probe has found a loop that only counts down, far below zero.
    underflows: bool,
}

impl Pace {
    pub(super) const fn add(&mut self, units: u64, has_contact: bool) {
        self.work.done = self.work.done.saturating_add(units);
        if has_contact {
            self.work.at_contact = self.work.done;
            self.without_contact = 0;
        }
    }

    pub(super) const fn note_news(&mut self) {
        self.without_news = 0;
    }

    pub(super) const fn note_underflow(&mut self) {
        self.work.underflows = true;
    }

    pub(super) const fn underflows(&self) -> bool {
        self.work.underflows
    }

    pub(super) const fn is_computing(&self) -> bool {
        self.pause.is_some() && !self.polls && !self.is_over_limit
    }

    pub(super) const fn is_slowed(&self) -> bool {
        self.pause.is_some() && self.is_over_limit
    }

    /// Returns the watch that is due.
    pub(super) fn next_watch(&mut self, holds_lock: bool) -> Option<Purpose> {
        let work = &mut self.work;
        let slice = if self.is_over_limit { SHORT_SLICE } else { SLICE };
        // No other goroutine can end such a loop without a data race, and a pause would keep them waiting.
        let is_secluded = holds_lock && work.done - work.at_contact > SLICE / 2;

        if self.pause.is_some() {
            None
        } else if work.done >= FIRST_PROBE && work.done / 2 >= work.at_probe {
            work.at_probe = work.done;
            work.underflows = false;
            Some(Purpose::Probe)
        } else if work.done - work.at_preempt >= slice && !is_secluded {
            work.at_preempt = work.done;
            Some(Purpose::Preempt)
        } else if self.polls && work.done / 2 >= work.at_catch {
            work.at_catch = work.done;
            Some(Purpose::Catch)
        } else {
            None
        }
    }

    /// Begins a pause, and returns its length. `limit` is the work of the longest computation.
    pub(super) fn begin_pause(&mut self, polls: bool, now: u64, limit: u64, random: u64) -> u64 {
        if polls {
            self.work = Work::default();
        }
        self.polls = polls;
        self.is_over_limit = self.work.done > limit;

        let length = if polls || self.is_over_limit {
            // Nodes that looked at the same instants would time out together too often.
            let longest = (self.waited / WAIT_PER_PAUSE).clamp(PAUSE_MIN, PAUSE_MAX);
            longest - random % (longest / 2)
        } else {
            (self.work.done - self.work.at_pause).min(SLICE)
        };

        self.work.at_pause = self.work.done;
        self.paused_at = now;
        self.pause = Some(length);
        length
    }

    pub(super) fn end_pause(&mut self, now: u64) {
        // A jump of the clock, or a pause of the whole node, is not the fault of the loop.
        let passed = now.saturating_sub(self.paused_at).min(self.pause.take().unwrap_or_default());
        self.waited += passed;
        self.without_contact += passed;
        self.without_news += passed;
    }

    pub(super) const fn is_overdue(&self, holds_lock: bool) -> bool {
        self.without_news > WITHOUT_NEWS_MAX
            || self.without_contact > WITHOUT_CONTACT_MAX && (holds_lock || self.is_over_limit)
    }

    /// Notes that time has passed. Returns false if there is nothing left to know of the goroutine.
    pub(super) fn advance(&mut self, now: u64) -> bool {
        if self.pause.is_some() {
            return true;
        }

        self.without_contact = 0;
        if self.polls {
            self.work = Work::default();
        }
        (self.polls || self.is_over_limit) && now.saturating_sub(self.paused_at) < MEMORY
    }
}
