//! The signals that wait for a thread or a process.
//!
//! Two equal standard signals count as one, and real-time signals queue. Each timer has a place of its own:
//! the C library gives one signal to all timers that start threads.

use super::{Cause, Signal};

/// The most signals that may wait. Linux has a larger limit.
pub(super) const PENDING_MAX: usize = 1_024;

const FIRST_REAL_TIME: Signal = Signal(32);

/// The signals in the order of their delivery: by number, and then by age.
#[derive(Clone, Debug, Default)]
pub(super) struct Pending(Vec<(Signal, Cause)>);

impl Pending {
    pub(super) fn signals(&self) -> impl Iterator<Item = Signal> {
        self.0.iter().map(|(signal, _)| *signal)
    }

    pub(super) fn set(&self) -> u64 {
        self.signals().fold(0, |set, signal| set | signal.bit())
    }

    pub(super) const fn is_overfull(&self) -> bool {
        self.0.len() > PENDING_MAX
    }

    /// Returns the index of the signal with which a new one would count as one.
    pub(super) fn find_equal(&self, signal: Signal, cause: Cause) -> Option<usize> {
        let is_equal = |other: Cause| match cause {
            Cause::Timer { timer, .. } => matches!(other, Cause::Timer { timer: its, .. } if its == timer),
            _ => signal < FIRST_REAL_TIME,
        };
        self.0.iter().position(|&(other, its_cause)| other == signal && is_equal(its_cause))
    }

    /// Adds a signal, unless it counts as one with another. That of a timer then counts as an overrun.
    pub(super) fn add(&mut self, signal: Signal, cause: Cause) {
        let Some(index) = self.find_equal(signal, cause) else {
            return self.0.insert(self.0.partition_point(|(other, _)| *other <= signal), (signal, cause));
        };
        if let Cause::Timer { overruns, .. } = &mut self.0[index].1
            && let Cause::Timer { overruns: added, .. } = cause
        {
            *overruns = overruns.saturating_add(added).saturating_add(1);
        }
    }

    /// Removes and returns the first signal of a set.
    pub(super) fn take(&mut self, set: u64) -> Option<(Signal, Cause)> {
        let index = self.signals().position(|signal| set & signal.bit() != 0)?;
        Some(self.0.remove(index))
    }

    /// Adds a signal as the oldest with its number.
    pub(super) fn put_back(&mut self, signal: Signal, cause: Cause) {
        self.0.insert(self.0.partition_point(|(other, _)| *other < signal), (signal, cause));
    }

    pub(super) fn discard(&mut self, signal: Signal) {
        self.0.retain(|(other, _)| *other != signal);
    }
}
