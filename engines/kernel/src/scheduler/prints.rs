//! Lets a thread print in the middle of its turn, so that a user can add a print to a run that fails.
//!
//! A print is a `write` or `writev` to the machine's standard output or error. It takes no time and draws
//! nothing, and its thread neither stalls nor gives way to another. A thread that does nothing else may be
//! waiting for something, so it pauses after each round of [`ROUND`] prints.
//!
//! A write to `/dev/assertions` counts as a print too.

use crate::call::{Incomplete, Result, int};
use crate::calls::Call;
use crate::{Current, State, Thread};
use syscalls::Sysno;

/// The number of prints between two pauses.
const ROUND: u32 = 1_024;

/// The first pause in nanoseconds, and how it grows. It grows slowly, because a long dump is no wait:
/// 100,000 prints take 0.1 s.
const PAUSE: u64 = 100_000;
const ROUNDS_PER_DOUBLING: u32 = 16;
const DOUBLINGS_MAX: u32 = 12;

/// The most rounds. They last 30 s, like the pauses of a thread that spins.
const ROUNDS_MAX: u32 = 250;

impl Thread {
    /// Ends a series of prints, unless the call only reads a clock, as a logger does for each line.
    pub(super) const fn end_prints(&mut self, call: Sysno) {
        if !matches!(call, Sysno::clock_gettime | Sysno::gettimeofday | Sysno::time) {
            self.prints = 0;
        }
    }
}

impl Current<'_> {
    /// Returns whether the call in the registers of the thread is a print.
    pub(super) fn is_print(&mut self) -> bool {
        let registers = self.thread().context.registers;
        let writes = Call::of(&registers).is_some_and(|it| matches!(it.number, Sysno::write | Sysno::writev));
        writes && self.is_log(int(registers.rdi))
    }

    /// Makes that call. Returns whether it ends a round, so that the thread pauses.
    pub(super) fn print_within_turn(&mut self) -> Result<bool> {
        self.make_call(|this, _, result| {
            let thread = this.thread();
            thread.state = State::Computes;
            thread.context.registers.rax = result.expect("a print never waits");
        })?;

        let now = self.kernel.now;
        let thread = self.thread();
        thread.prints += 1;
        if !thread.prints.is_multiple_of(ROUND) {
            return Ok(false);
        }

        let is_excused = self.kernel.holds_thread();
        let thread = self.thread();
        if is_excused {
            thread.prints = thread.prints.min(ROUND * ROUNDS_PER_DOUBLING * DOUBLINGS_MAX);
        }
        let rounds = thread.prints / ROUND;
        if rounds > ROUNDS_MAX {
            let why = "a thread spins in a loop that only prints, and no other thread ends it";
            return Err(Incomplete::Unsupported(why.into()));
        }
        thread.paused_until = now + (PAUSE << (rounds / ROUNDS_PER_DOUBLING).min(DOUBLINGS_MAX));
        Ok(true)
    }
}
