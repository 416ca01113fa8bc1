//! The frame on the stack with which a handler is entered and left.
//!
//! It has the layout of Linux, and a handler can change the general registers and the mask in it. The vector
//! registers stay in the kernel, because their layout depends on the real processor. The frame shows zeros.

use super::{Cause, End, Signal};
use crate::Current;
use crate::abi::{Action, Plain, SavedContext, SignalFrame, SignalInfo, StackSetting};
use crate::call::{Incomplete, Result, fail_if, word};
use seaworthy_trap::Registers;
use syscalls::Errno;

/// The offsets in a frame of its `ucontext_t`, its `siginfo_t`, and the space for the vector registers.
const CONTEXT: usize = u64::SIZE;
const INFO: usize = SavedContext::SIZE;
const VECTORS: usize = INFO + SignalInfo::SIZE;

/// The bytes below the top of a stack that a function may use.
const RED_ZONE: u64 = 128;

/// The flags that a program can set, and the one among them that a handler begins without.
const USER_FLAGS: u64 = 0xcd5;
const DIRECTION_FLAG: u64 = 0x400;

/// The most frames of a thread whose vector registers are kept. A handler that jumps out leaves its frame.
const FRAMES_MAX: usize = 64;

const STACK_SIZE_MIN: u64 = 2_048;

/// The stack of `sigaltstack`. It has the size 0 if there is none.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SignalStack {
    start: u64,
    size: u64,
}

impl SignalStack {
    const fn contains(self, top: u64) -> bool {
        top > self.start && top - self.start <= self.size
    }

    /// Returns its `stack_t` for a thread whose stack has this top.
    const fn setting(self, top: u64) -> StackSetting {
        let flags = match self.size {
            0 => libc::SS_DISABLE,
            _ if self.contains(top) => libc::SS_ONSTACK,
            _ => 0,
        };
        StackSetting { start: self.start, flags, size: self.size, ..StackSetting::ZERO }
    }
}

impl Current<'_> {
    pub(super) fn enter_handler(&mut self, signal: Signal, cause: Cause, action: Action) -> Result<()> {
        let thread = self.thread();
        let registers = thread.context.registers;
        let stack = thread.signals.stack;
        let switches = action.has(libc::SA_ONSTACK) && stack.size > 0 && !stack.contains(registers.rsp);
        let top = if switches {
            stack.start.wrapping_add(stack.size)
        } else {
            registers.rsp.wrapping_sub(RED_ZONE)
        };

        // A function begins 8 bytes below a multiple of 16.
        let frame = (top.wrapping_sub(SignalFrame::SIZE as u64) & !15).wrapping_sub(8);
        let address_of = |offset: usize| frame.wrapping_add(offset as u64);

        let context = SavedContext {
            return_address: action.restorer,
            stack: stack.setting(registers.rsp),
            registers: registers.to_words(),
            fault_address: if let Cause::Fault { address, .. } = cause { address } else { 0 },
            vector_pointer: address_of(VECTORS),
            mask: thread.signals.saved_mask.take().unwrap_or(thread.signals.mask),
            ..SavedContext::ZERO
        };
        self.write(frame, SignalFrame { context, info: cause.info(signal), ..SignalFrame::ZERO })?;

        let thread = self.thread();
        if signal.is_crash() && !thread.signals.handles_crash() {
            thread.signals.crash = Some(Box::new((signal, registers)));
        }
        let own = if action.has(libc::SA_NODEFER) { 0 } else { signal.bit() };
        thread.signals.mask |= (action.mask | own) & !Signal::UNBLOCKABLE;
        if thread.signals.interrupted.len() >= FRAMES_MAX {
            thread.signals.interrupted.pop_last();
        }
        thread.signals.interrupted.insert(frame, core::mem::take(&mut thread.context.vectors));

        thread.context.registers = Registers {
            rip: action.handler,
            rsp: frame,
            rdi: word(signal.0),
            rsi: address_of(INFO),
            rdx: address_of(CONTEXT),
            rax: 0,
            flags: registers.flags & !DIRECTION_FLAG,
            ..registers
        };
        Ok(())
    }

    /// Returns from a handler: `rt_sigreturn`.
    pub(super) fn leave_handler(&mut self) -> Incomplete {
        // The return from the handler has removed the first word.
        let frame = self.thread().context.registers.rsp.wrapping_sub(8);
        let Ok(saved) = self.read::<SavedContext>(frame) else {
            return self.end_at_bad_frame();
        };
        let thread = self.thread();
        let Some(vectors) = thread.signals.interrupted.remove(&frame) else {
            return Incomplete::lacks(format_args!(
                "returns through a signal frame that has moved, or has {FRAMES_MAX} later ones"
            ));
        };

        let mut registers = Registers::from_words(saved.registers);
        registers.flags = registers.flags & USER_FLAGS | thread.context.registers.flags & !USER_FLAGS;
        thread.context.registers = registers;
        thread.context.vectors = vectors;
        thread.signals.mask = saved.mask & !Signal::UNBLOCKABLE;
        if !thread.signals.handles_crash() {
            thread.signals.crash = None;
        }
        Incomplete::Leaves
    }

    /// Ends a process whose frame cannot be written or read. If its real process is gone, that is our fault.
    pub(super) fn end_at_bad_frame(&mut self) -> Incomplete {
        match self.space().real().and_then(|real| Ok(real.check()?)) {
            Ok(()) => self.end_process(End::Killed(Signal::SEGMENTATION_FAULT)),
            Err(gap) => gap,
        }
    }

    /// Sets or reads the stack for handlers: `sigaltstack`.
    pub(super) fn set_signal_stack(&mut self, new: u64, old: u64) -> Result {
        let top = self.thread().context.registers.rsp;
        let before = self.thread().signals.stack;

        if new != 0 {
            let StackSetting { start, flags, size, .. } = self.read(new)?;
            fail_if(before.contains(top), Errno::EPERM)?;
            let disables = flags == libc::SS_DISABLE;
            fail_if(!disables && flags & !libc::SS_ONSTACK != 0, Errno::EINVAL)?;
            fail_if(!disables && size < STACK_SIZE_MIN, Errno::ENOMEM)?;
            self.thread().signals.stack =
                if disables { SignalStack::default() } else { SignalStack { start, size } };
        }
        self.offer(old, before.setting(top))?;
        Ok(0)
    }
}
