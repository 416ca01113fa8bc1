//! Lets a thread that only polls wake less often, if the [setup](crate::Setup::poll_interval) asks for that.
//!
//! Such a thread waits for short times, and between those it only uses futexes, clocks and polls without a
//! result. For example, the monitor thread of Go sleeps for 20 µs whenever a goroutine runs. Linux may always
//! end a timeout late, so a correct program does not depend on the difference.

use crate::{Current, Thread};
use syscalls::Sysno;

/// How many short timeouts in a row are not lengthened.
const EXACT_TIMEOUTS: u32 = 8;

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
        }
    }
}

impl Current<'_> {
    /// Returns the span for which this thread waits, if it asks for `span`.
    pub(super) fn lengthen(&mut self, span: u64) -> u64 {
        let interval = self.kernel.setup.poll_interval.nanos();
        if span >= interval {
            return span;
        }

        let thread = self.thread();
        thread.short_timeouts = thread.short_timeouts.saturating_add(1);
        if thread.short_timeouts > EXACT_TIMEOUTS { interval } else { span }
    }
}
