//! The time in which a node could have acted, and the duties whose deadlines count only that time.

use sim_core::{ClockChange, Span, VirtualTime, WriteId};

/// A reading of a node's [`Clock`], in nanoseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Reading(u64);

impl Reading {
    pub(crate) const fn since(self, earlier: Self) -> Span {
        Span::from_nanos(self.0.saturating_sub(earlier.0))
    }

    pub(crate) const fn after(self, span: Span) -> Self {
        Self(self.0.saturating_add(span.nanos()))
    }
}

/// Counts the time since a node's start, except while the node is paused, waits for a write, has a stalled
/// thread or has its timers held. Any design may do nothing then.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clock {
    /// The reading at `runs_from`.
    counted: u64,
    /// Since when it runs. That is in the future while the node may not know yet that a write has ended.
    runs_from: VirtualTime,
    /// The number of reasons to stand still.
    obstacles: u32,
    /// The first write since the start. Those of a killed process may still end.
    first_write: Option<WriteId>,
    is_paused: bool,
    is_held: bool,
    /// The longest time from the end of a write until the node learns of it.
    notice: Span,
    /// Whether the node's own clock may be slow. It runs at least half as fast as true time.
    may_be_slow: bool,
    /// Whether a fault has ever changed the node's own clock.
    pub(crate) is_changed: bool,
}

impl Clock {
    /// Returns the clock after a restart. Faults of the machine and held timers outlast it.
    pub(crate) fn restarted(&self, at: VirtualTime) -> Self {
        let Self { is_held, notice, may_be_slow, is_changed, .. } = *self;
        let obstacles = u32::from(is_held);
        Self { runs_from: at, obstacles, is_held, notice, may_be_slow, is_changed, ..Self::default() }
    }

    #[inline(always)]
    pub(crate) fn read(&self, at: VirtualTime) -> Reading {
        let passed = if self.obstacles == 0 { at.nanos().saturating_sub(self.runs_from.nanos()) } else { 0 };
        Reading(self.counted.saturating_add(passed >> u32::from(self.may_be_slow)))
    }

    /// Returns whether the node could already act before this instant, so that nothing waits in a queue.
    #[inline]
    pub(crate) fn is_idle(&self, at: VirtualTime) -> bool {
        self.obstacles == 0 && self.runs_from < at
    }

    #[inline]
    pub(crate) fn stop(&mut self, at: VirtualTime) {
        self.counted = self.read(at).0;
        self.obstacles += 1;
    }

    #[inline]
    pub(crate) fn resume(&mut self, from: VirtualTime) {
        if self.obstacles > 0 {
            self.obstacles -= 1;
            self.runs_from = self.runs_from.max(from);
        }
    }

    #[inline]
    pub(crate) fn begin_write(&mut self, at: VirtualTime, write: WriteId) {
        self.first_write.get_or_insert(write);
        self.stop(at);
    }

    #[inline]
    pub(crate) fn end_write(&mut self, at: VirtualTime, write: WriteId) {
        if self.first_write.is_some_and(|first| first <= write) {
            self.resume(at.after(self.notice));
        }
    }

    pub(crate) fn set_paused(&mut self, at: VirtualTime, is_paused: bool) {
        if core::mem::replace(&mut self.is_paused, is_paused) != is_paused {
            self.toggle(at, is_paused);
        }
    }

    pub(crate) fn set_held(&mut self, at: VirtualTime, is_held: bool) {
        if core::mem::replace(&mut self.is_held, is_held) != is_held {
            self.toggle(at, is_held);
        }
    }

    fn toggle(&mut self, at: VirtualTime, stops: bool) {
        if stops { self.stop(at) } else { self.resume(at) }
    }

    pub(crate) fn allow_notice(&mut self, notice: Span) {
        self.notice = self.notice.max(notice);
    }

    /// Follows a fault of the node's own clock.
    pub(crate) fn change(&mut self, at: VirtualTime, change: ClockChange) {
        self.stop(at);
        let goes_back = match change {
            ClockChange::Drift { ppm } => {
                self.may_be_slow |= ppm < 0;
                false
            }
            ClockChange::Wander { .. } => {
                self.may_be_slow = true;
                false
            }
            ClockChange::Ahead { .. } => false,
            ClockChange::Back { .. } => true,
            ClockChange::Right => self.is_changed,
        };
        self.is_changed |= change != ClockChange::Right;

        // A node that reads its clock may now wait for any time.
        if !goes_back {
            self.resume(at);
        }
    }
}

/// The messages that have reminded a node of a duty which it has not done.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Duty {
    pub(crate) reminders: u32,
    first: Reading,
    last: Reading,
}

impl Duty {
    /// How many reminders a node may ignore, however much time passes.
    const IGNORED_MAX: u32 = 4;

    /// Counts a reminder, unless it comes within `spacing` of the last one: a transport may lose a whole
    /// burst. Returns the time since the first reminder if the duty is overdue.
    #[inline]
    pub(crate) fn remind(&mut self, now: Reading, spacing: Span, deadline: Span) -> Option<Span> {
        if self.reminders == 0 {
            self.first = now;
        } else if now.since(self.last) <= spacing {
            return None;
        }
        self.reminders += 1;
        self.last = now;

        let waited = now.since(self.first);
        (self.reminders > Self::IGNORED_MAX && waited >= deadline).then_some(waited)
    }

    #[inline]
    pub(crate) const fn discharge(&mut self) {
        self.reminders = 0;
    }
}

/// How often in a row a node has missed an occasion. It may miss any single one.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Misses(u32);

impl Misses {
    pub(crate) const LIMIT: u32 = 3;

    /// Counts a miss. Returns whether the node has reached the limit.
    pub(crate) const fn add(&mut self) -> bool {
        self.0 += 1;
        self.0 >= Self::LIMIT
    }

    pub(crate) const fn clear(&mut self) {
        self.0 = 0;
    }
}
