//! Passes the turn between the owner and a stub, which share one core.
//!
//! The side that waits first yields the core, which costs half as much as a sleep and a wake-up. It sleeps on
//! a futex if the turn does not come back soon.
//!
//! On a busy core, a yield can give milliseconds to another process. If such losses outweigh the guest's own
//! time, both sides sleep at once for as many turns as it takes to make up for them. Only speed depends on
//! all this.

#![expect(clippy::disallowed_types, reason = "the real clock decides only how we wait")]

use crate::control::ControlArea;
use core::cell::Cell;
use core::sync::atomic::Ordering;
use core::time::Duration;
use libc::pid_t;
use std::time::Instant;

/// The values of the first word of an area, and the bit with which the side that waits asks for a wake-up.
const STUB_TURN: u32 = 0;
pub(crate) const OWNER_TURN: u32 = 1;
pub(crate) const OTHER_SLEEPS: u32 = 2;

/// How often a side yields before it sleeps.
const YIELDS: u32 = 3;

/// A turn that takes this long may have been lost to another process.
const SLOW: Duration = Duration::from_micros(300);

/// The most turns in a row without a yield. Each microsecond that was lost gives one.
const REST_MAX: u32 = 1 << 16;

thread_local! {
    /// The turns that this thread still takes without a yield.
    static REST: Cell<u32> = const { Cell::new(0) };
}

/// Returns how often both sides should yield in the next turn.
pub(crate) fn yields(share_core: bool) -> u32 {
    let rest = REST.replace(REST.get().saturating_sub(1));
    if share_core && rest == 0 { YIELDS } else { 0 }
}

/// Gives the turn to the stub.
pub(crate) fn pass(area: &mut ControlArea) {
    if area.turn().swap(STUB_TURN, Ordering::AcqRel) & OTHER_SLEEPS != 0 {
        // SAFETY: the word is mapped, and a wake-up changes no memory.
        unsafe { libc::syscall(libc::SYS_futex, area.turn().as_ptr(), libc::FUTEX_WAKE, 1) };
    }
}

fn has_turn(area: &ControlArea) -> bool {
    area.turn().load(Ordering::Acquire) & OWNER_TURN != 0
}

/// Sleeps until the turn comes back, a signal arrives or `time_limit` passes. Returns whether it has.
pub(crate) fn sleep(area: &ControlArea, time_limit: Duration) -> bool {
    let asleep = STUB_TURN | OTHER_SLEEPS;
    let _ = area.turn().compare_exchange(STUB_TURN, asleep, Ordering::AcqRel, Ordering::Acquire);
    if has_turn(area) {
        return true;
    }

    let limit = libc::timespec {
        tv_sec: time_limit.as_secs().cast_signed(),
        tv_nsec: time_limit.subsec_nanos().into(),
    };
    // SAFETY: Linux only reads the word and the limit, which both outlast the call.
    unsafe { libc::syscall(libc::SYS_futex, area.turn().as_ptr(), libc::FUTEX_WAIT, asleep, &limit) };
    has_turn(area)
}

/// Yields to one process, and notices when another one gets the core instead.
#[derive(Debug, Default)]
pub(crate) struct Yielding {
    /// The processor time of the process after its last slow turn.
    used: Duration,
}

impl Yielding {
    /// Yields until the turn comes back, but at most `count` times.
    pub(crate) fn wait(&mut self, area: &ControlArea, process: pid_t, count: u32) {
        if count == 0 {
            return;
        }

        let start = Instant::now();
        for _ in 0..count {
            if has_turn(area) {
                break;
            }
            std::thread::yield_now();
        }

        let took = start.elapsed();
        if took >= SLOW {
            self.note_slow_turn(process, took);
        }
    }

    fn note_slow_turn(&mut self, process: pid_t, took: Duration) {
        let used = processor_time(process).unwrap_or(self.used);
        let lost = took.saturating_sub(used.saturating_sub(self.used));
        self.used = used;

        if lost >= SLOW {
            let turns = u32::try_from(lost.as_micros()).unwrap_or(REST_MAX);
            REST.set(turns.min(REST_MAX));
        }
    }
}

fn processor_time(process: pid_t) -> Option<Duration> {
    let mut clock = 0;
    // SAFETY: the call writes one integer.
    if unsafe { libc::clock_getcpuclockid(process, &raw mut clock) } != 0 {
        return None;
    }

    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: Linux writes one `timespec`.
    if unsafe { libc::clock_gettime(clock, &raw mut time) } != 0 {
        return None;
    }
    Some(Duration::new(time.tv_sec.cast_unsigned(), u32::try_from(time.tv_nsec).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn yields_stop_after_a_turn_that_another_process_has_taken_and_then_begin_again() {
        // No such process exists, so it has used none of the time.
        Yielding::default().note_slow_turn(pid_t::MAX >> 4, Duration::from_millis(2));

        let counts = Vec::from_iter((0..=2_000).map(|_| yields(true)));
        assert_eq!(counts.iter().position(|count| *count > 0), Some(2_000));
    }

    #[test]
    fn yields_go_on_after_a_turn_that_the_guest_has_used() {
        // This process has computed for longer since its start.
        Yielding::default().note_slow_turn(std::process::id().cast_signed(), SLOW);
        assert_eq!(yields(true), YIELDS);
    }
}
