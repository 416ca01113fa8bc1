//! Runs a thread up to its next stop, or for one instruction. Each such step costs a handover.

use crate::Current;
use crate::call::Result;
use iced_x86::{Decoder, DecoderOptions, Instruction, Register};
use seaworthy_trap::{Context, Process, Registers, SharedClock, Stop};
use sim_core::Span;

/// The most bytes of an instruction.
const INSTRUCTION_MAX: usize = 15;

/// The most bytes of an operand in memory.
pub(super) const OPERAND_MAX: usize = 32;

impl Current<'_> {
    /// Returns whether a computation of this many ticks has used up its time.
    pub(super) fn is_too_long(&self, ticks: u64) -> bool {
        Span::from_millis(ticks * Process::TICK_MILLIS) > self.kernel.setup.computation_max
    }

    /// Runs the thread up to its next stop of any kind.
    pub(crate) fn resume(&mut self, clock: &mut SharedClock) -> Result<Stop> {
        match self.world.tracer() {
            Some(tracer) => self.resume_traced(&tracer, clock),
            None => self.run_to_stop(&[], clock),
        }
    }

    /// Runs the thread with exactly these breakpoints of a tracer. A copy of its memory may have others.
    pub(crate) fn run_to_stop(&mut self, breakpoints: &[u64], clock: &mut SharedClock) -> Result<Stop> {
        let kernel = &mut *self.kernel;
        let thread = kernel.threads.get_mut(&self.thread).expect("the current thread exists");
        let space = kernel.spaces.get_mut(kernel.processes[&self.process].space);
        space.real()?.set_breakpoints(breakpoints)?;
        space.run(&mut thread.context, clock)
    }

    /// Executes one instruction. Returns the stop if it is a call, a fault or a breakpoint.
    pub(super) fn step(&mut self, clock: &mut SharedClock) -> Result<Option<Stop>> {
        let before = self.thread().context.registers;
        loop {
            self.thread().context.registers.flags |= Registers::SINGLE_STEP;
            match self.resume(clock)? {
                // The tick has come before the instruction.
                Stop::Tick if self.thread().context.registers == before => {}
                stop if stop == Stop::Tick || is_single_step(stop) => return Ok(None),
                stop => return Ok(Some(stop)),
            }
        }
    }

    /// Returns the next instruction of the thread, also if one of our breakpoints hides it.
    pub(super) fn next_instruction(&mut self) -> Instruction {
        let address = self.thread().context.registers.rip;
        let mut code = [0; INSTRUCTION_MAX];
        self.space().read(address, &mut code);
        code[0] = self.replaced_byte(address).unwrap_or(code[0]);
        Decoder::with_ip(64, &code, address, DecoderOptions::NONE).decode()
    }
}

/// Returns what a register adds to an address. The decoder cuts an address of 32 bits to its size.
pub(super) const fn value(context: &Context, register: Register) -> Option<u64> {
    use Register::*;
    let registers = &context.registers;
    Some(match register {
        RAX | EAX => registers.rax,
        RBX | EBX => registers.rbx,
        RCX | ECX => registers.rcx,
        RDX | EDX => registers.rdx,
        RSI | ESI => registers.rsi,
        RDI | EDI => registers.rdi,
        RBP | EBP => registers.rbp,
        RSP | ESP => registers.rsp,
        R8 | R8D => registers.r8,
        R9 | R9D => registers.r9,
        R10 | R10D => registers.r10,
        R11 | R11D => registers.r11,
        R12 | R12D => registers.r12,
        R13 | R13D => registers.r13,
        R14 | R14D => registers.r14,
        R15 | R15D => registers.r15,
        FS => context.fs_base,
        CS | DS | ES | GS | SS => 0,
        // The other instructions only load, and the next state has what they have loaded.
        _ => return Option::None,
    })
}

pub(crate) const fn is_single_step(stop: Stop) -> bool {
    matches!(stop, Stop::Signal { number: libc::SIGTRAP, code: libc::TRAP_TRACE, .. })
}
