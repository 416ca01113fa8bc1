//! Finds the place of a crash in a stripped file, which has only an address to tell it from other crashes.
//!
//! The stack at a death may hide that place in two ways. It leaves out code without names if it has frames
//! of the program's own code. And a handler may have caught the signal, so that the process ends in that
//! handler: Go's does so for a crash in a library in C.

use super::stack::{Position, Stack};
use super::{FRAMES_MAX, position};
use crate::Current;
use crate::signals::End;
use sim_core::program::Frame;

impl Stack {
    fn with_stripped_callee(self) -> Vec<Frame> {
        self.stripped_callee.into_iter().chain(self.frames).take(FRAMES_MAX).collect()
    }
}

impl Current<'_> {
    /// Returns the frames that explain why the process of this thread ends, innermost first.
    pub(crate) fn stack_at_end(&self, end: End) -> Vec<Frame> {
        let Some(thread) = self.kernel.threads.get(&self.thread) else { return Vec::new() };
        let stack = self.kernel.stack_of(thread, position(thread), FRAMES_MAX);
        let is_killed = matches!(end, End::Killed(_));

        let has_name = stack
            .stripped_callee
            .as_ref()
            .or_else(|| stack.frames.first())
            .is_some_and(|frame| !frame.is_stripped());
        if !has_name && let Some(registers) = thread.signals.crash_behind(end) {
            let frames = self.kernel.stack_at(thread, registers, Position::Instruction, FRAMES_MAX);
            let frames = frames.with_stripped_callee();
            if frames.first().is_some_and(|frame| is_killed || frame.is_stripped()) {
                return frames;
            }
        }
        if is_killed { stack.with_stripped_callee() } else { stack.frames }
    }
}
