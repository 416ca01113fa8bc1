//! The variables that the engine shares with `overlay/clock.go`.

use crate::engine::memory::{word, write};
use crate::engine::symbols::Layout;

/// The fields of `simShared`, in order.
#[derive(Clone, Copy)]
pub(in crate::engine) enum Field {
    /// Set at each use of a clock, a mutex, an atomic, a channel, `Gosched` or a system call.
    Contact,
    /// Set when the program reads a clock or has a timer.
    UsesTime,
    /// Whether the engine compares rounds of a loop. `Gosched` and `select` then leave no trace.
    IsProbed,
    /// The time by which timers fire.
    Now,
    /// How far readings have put the monotonic clock ahead of that.
    Lead,
    /// How long the interrupted goroutine pauses.
    Pause,
    /// Whether the next step ends that pause.
    WakesEarly,
    /// The size of the last large allocation.
    Request,
}

impl Field {
    fn address(self, layout: &Layout) -> u64 {
        layout.shared + 8 * self as u64
    }

    pub(in crate::engine) fn get(self, layout: &Layout, memory: &[u8]) -> u64 {
        word(memory, self.address(layout)).unwrap_or_default()
    }

    pub(super) fn set(self, layout: &Layout, memory: &mut [u8], value: u64) {
        write(memory, self.address(layout), &value.to_le_bytes());
    }

    /// Returns a flag, and clears it.
    pub(super) fn take(self, layout: &Layout, memory: &mut [u8]) -> bool {
        let is_set = self.get(layout, memory) != 0;
        self.set(layout, memory, 0);
        is_set
    }
}
