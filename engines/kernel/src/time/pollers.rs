//! Lets a thread that only polls wake less often, if the [setup](crate::Setup::poll_interval) asks for that.
//!
//! Such a thread waits for short times, and between those it only uses futexes, clocks and polls without a
//! result. For example, the monitor thread of Go sleeps for 20 µs whenever a goroutine runs. Linux may always
//! end a timeout late, so a correct program does not depend on the difference.
//!
//! A thread that *spins* polls with a timeout of zero, and never waits. That would take seconds of real time
//! for each simulated one, so it is made to wait in any setup.

use crate::{Current, Thread};
use syscalls::Sysno;

/// How many short timeouts in a row are not lengthened.
const EXACT_TIMEOUTS: u32 = 8;

/// The same for timeouts of zero. A busy runtime polls like that between its tasks, but not for long.
const EXACT_SPINS: u32 = 64;

/// The least time for which a thread that spins then waits.
const SPIN_INTERVAL: u64 = 1_000_000;

impl Thread {
    /// Takes note of a call that has returned.
    pub(crate) const fn note_work(&mut self, call: Sysno, result: Option<u64>) {
        use Sysno::*;
        let only_waits = match call {
            nanosleep | clock_nanosleep | futex | sched_yield | clock_gettime | gettimeofday | time => true,
            epoll_wait | epoll_pwait | epoll_pwait2 | poll | ppoll | select | pselect6 => {
                matches!(result, Some(0))
            }
            _ => false,
        };
        if !only_waits {
            self.short_timeouts = 0;
            self.spins = 0;
        }
    }
}

impl Current<'_> {
    /// Returns the span for which this thread waits, if it asks for `span`. `None` never ends.
    pub(super) fn lengthen(&mut self, span: Option<u64>) -> Option<u64> {
        let interval = self.kernel.setup.poll_interval.nanos();
        let thread = self.thread();
        if span == Some(0) {
            thread.spins = thread.spins.saturating_add(1);
            return Some(if thread.spins > EXACT_SPINS { interval.max(SPIN_INTERVAL) } else { 0 });
        }

        thread.spins = 0;
        if span? >= interval {
            return span;
        }
        thread.short_timeouts = thread.short_timeouts.saturating_add(1);
        if thread.short_timeouts > EXACT_TIMEOUTS { Some(interval) } else { span }
    }
}
