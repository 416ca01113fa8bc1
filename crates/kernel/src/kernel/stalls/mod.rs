//! Stacks, and threads that stall.

use super::call::Result;
use super::{Current, Kernel};
use seaworthy_program::{Frame, Thread};
use syscalls::Sysno;

/// The stall of a thread. The scheduler only knows its `paused_until`.
#[derive(Clone, Debug, Default)]
pub(super) struct ThreadStall {}

impl Kernel {
    /// Returns the threads with the program's own code on their stacks, oldest first.
    #[must_use]
    pub fn threads(&self) -> Vec<Thread> {
        Vec::new()
    }

    /// Lets all stalled threads go on in the next run. Returns whether there are any.
    pub fn end_stalls(&mut self) -> bool {
        false
    }
}

impl Current<'_> {
    /// Returns the program's own frames on the stack of this thread, innermost first.
    pub(super) fn stack(&mut self) -> Vec<Frame> {
        Vec::new()
    }

    /// Ends the stall of a thread that takes a turn. Returns false if it ends in a kill.
    pub(super) fn end_stall(&mut self) -> bool {
        true
    }

    /// Sets the breakpoints at which the thread may stall.
    pub(super) fn before_compute(&mut self) -> Result<()> {
        Ok(())
    }

    /// Lets the thread stall before the call in its registers.
    pub(super) fn before_call(&mut self) {}

    /// Lets the thread stall after a call that has returned.
    pub(super) fn after_call(&mut self, _: Sysno) {}

    /// Acts on a SIGTRAP. Returns false if it is not from one of our breakpoints.
    pub(super) fn on_breakpoint(&mut self) -> Result<bool> {
        Ok(false)
    }
}
