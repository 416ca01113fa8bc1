//! Stacks, and threads that stall.
//!
//! A thread can stall before and after a system call, and before a source line that has a breakpoint. Each
//! time it gets there, it visits the [`Stalls`](sim_core::program::Stalls) of its machine, which decide. A
//! stall at a line can expose a data race, since threads otherwise switch only at calls. While no stall is to
//! come, no stack is read, and only the heads of busy waits have breakpoints.
//!
//! The disk decides on a stall at a file site: it refuses the call, which the thread makes again afterwards.

mod breakpoints;
mod code;
mod crashes;
mod stack;

pub(crate) use breakpoints::{AllBreakpoints, INT3};

use crate::busy_waits::CodePosition;
use crate::call::Result;
use crate::calls::Call;
use crate::world::Report;
use crate::{Current, Kernel, State};
use code::Code;
use seaworthy_trap::{Registers, SharedClock, Stop};
use sim_core::program::{Frame, Site, Stall, StallKind, Thread};
use stack::{Position, Stack};
use syscalls::Sysno;

/// The most frames of a thread or a death.
const FRAMES_MAX: usize = 32;

/// The `paused_until` of a thread that waits for its release. No timer is set for it.
pub(crate) const UNTIL_RELEASED: u64 = u64::MAX;

/// The stall of a thread. The scheduler only knows its `paused_until`.
#[derive(Clone, Debug, Default)]
pub(crate) struct ThreadStall {
    current: Option<Stall>,
    /// The breakpoint at which it has stalled, and which it must now pass without a further visit.
    visited: Option<u64>,
    /// The frames of its system call, if they were read before the call.
    frames_of_call: Option<Vec<Frame>>,
}

/// What a thread does after it has stopped.
pub(crate) enum AfterStop {
    /// It has passed a breakpoint, and runs on.
    Continues,
    /// It stalls at a breakpoint.
    Stalls,
    /// It has come to a call or a fault.
    Stops(Stop),
}

/// Returns whether a thread can stall at a call. A thread that polls makes the others all the time.
const fn is_site(call: Sysno) -> bool {
    use Sysno::{clock_gettime, gettimeofday, rt_sigreturn, sched_yield, time};
    !matches!(call, clock_gettime | gettimeofday | time | sched_yield | rt_sigreturn)
}

fn position(thread: &crate::Thread) -> Position {
    match (&thread.stall.current, thread.state) {
        (Some(stall), _) if stall.site.call == Site::LINE => Position::Line,
        (None, State::Computes) => Position::Instruction,
        (Some(_), _) | (None, State::Calls | State::Waits(_)) => Position::Call,
    }
}

impl Kernel {
    /// Returns all threads, oldest first, each with its frames in the program's code. Those of Go are the
    /// threads of Linux, so a goroutine that waits without one is missing.
    #[must_use]
    pub fn threads(&self) -> Vec<Thread> {
        let threads = self.threads.values().map(|thread| {
            let stack = self.stack_of(thread, position(thread), FRAMES_MAX);
            let waits_in = match (thread.state, Call::of(&thread.context.registers)) {
                (State::Computes, _) | (_, None) => "",
                (State::Waits(_), Some(call)) if call.number == Sysno::futex && stack.takes_lock => "Lock",
                (State::Calls | State::Waits(_), Some(call)) => call.number.name(),
            };
            Thread { waits_in: waits_in.into(), frames: stack.frames, holds_lock: false }
        });
        threads.collect()
    }

    /// Lets all stalled threads go on in the next run. Returns whether there are any.
    pub fn end_stalls(&mut self) -> bool {
        let mut are_any = false;
        for thread in self.threads.values_mut() {
            if let Some(stall) = &mut thread.stall.current {
                stall.kind = StallKind::Plain;
                thread.paused_until = 0;
                are_any = true;
            }
        }
        self.rouse_all();
        are_any
    }

    /// Returns whether a thread waits for its release. Others may then spin for any time.
    pub(crate) fn holds_thread(&self) -> bool {
        self.threads.values().any(|thread| thread.paused_until == UNTIL_RELEASED)
    }

    fn stack_of(&self, thread: &crate::Thread, position: Position, frames_max: usize) -> Stack {
        self.stack_at(thread, &thread.context.registers, position, frames_max)
    }

    /// Reads the stack that a thread had with these registers.
    fn stack_at(
        &self,
        thread: &crate::Thread,
        registers: &Registers,
        position: Position,
        frames_max: usize,
    ) -> Stack {
        let space = self.processes.get(&thread.process).and_then(|process| self.spaces.get(process.space));
        space.map(|it| Stack::read(it, registers, position, frames_max)).unwrap_or_default()
    }
}

impl Current<'_> {
    /// Returns the program's own frames on the stack of this thread, innermost first.
    pub(crate) fn stack(&self) -> Vec<Frame> {
        self.innermost_frames(FRAMES_MAX)
    }

    /// Returns the first of those frames. It reads no further.
    pub(crate) fn innermost_frame(&self) -> Option<Frame> {
        self.innermost_frames(1).pop()
    }

    fn innermost_frames(&self, count: usize) -> Vec<Frame> {
        let Some(thread) = self.kernel.threads.get(&self.thread) else { return Vec::new() };
        self.kernel.stack_of(thread, position(thread), count).frames
    }

    fn frames_of_site(&self, position: Position) -> Vec<Frame> {
        self.kernel.stack_of(&self.kernel.threads[&self.thread], position, Site::FRAMES_MAX).frames
    }

    fn begin_stall(&mut self, stall: Stall) {
        self.thread().paused_until = stall.end(self.kernel.now).unwrap_or(UNTIL_RELEASED);
        self.thread().stall.current = Some(stall.clone());
        self.world.report(Report::Stalled(stall));
    }

    /// Ends the stall of a thread that takes a turn. Returns false if it ends in a kill.
    pub(crate) fn end_stall(&mut self) -> bool {
        let Some(stall) = self.thread().stall.current.take() else { return true };
        let kills = stall.kind == StallKind::Kill;
        self.world.report(if kills { Report::Killed } else { Report::Continued(stall.site) });
        !kills
    }

    /// Lets the thread stall before the call in its registers.
    pub(crate) fn before_call(&mut self) {
        self.thread().stall.frames_of_call = None;
        if let Some(call) = Call::of(&self.thread().context.registers) {
            self.visit_call(call.number, false);
        }
    }

    /// Lets the thread stall in a call that has come to a file site. It then makes that call again.
    pub(crate) fn stall_before_operation(&mut self, call: Sysno) {
        let attempt = &mut self.thread().attempt;
        // A repeated call would wait for a sync that it has not begun.
        attempt.is_repeated = false;
        attempt.has_stalled = true;

        let site =
            Site { call: call.name().into(), is_after: false, frames: self.frames_of_site(Position::Call) };
        let stall = self.world.stalls().begin_at_file(&site).expect("the disk has found a stall that is due");
        self.begin_stall(stall);
    }

    /// Lets the thread stall after a call that has returned.
    pub(crate) fn after_call(&mut self, call: Sysno) {
        if matches!(call, Sysno::mmap | Sysno::munmap | Sysno::mprotect | Sysno::mremap) {
            self.kernel.breakpoints.note_mapping();
        }
        self.visit_call(call, true);
    }

    fn visit_call(&mut self, call: Sysno, is_after: bool) {
        if !self.world.stalls().can_stall_at(call.name(), is_after)
            || !is_site(call)
            || self.process().command.is_some()
            || self.world.has_stopped()
        {
            return;
        }

        let known = self.thread().stall.frames_of_call.take();
        let frames = known.unwrap_or_else(|| self.frames_of_site(Position::Call));
        let site = Site { call: call.name().into(), is_after, frames };
        if !site.frames.is_empty()
            && let Some(stall) = self.world.stalls().visit(site.key(), &site)
        {
            self.begin_stall(stall);
        }
        self.thread().stall.frames_of_call = Some(site.frames);
    }

    /// Sets the breakpoints at which the thread may stall.
    pub(crate) fn before_compute(&mut self) -> Result<()> {
        // After the handler of a signal, the thread comes to the line again.
        let thread = self.thread();
        thread.stall.visited.take_if(|address| *address != thread.context.registers.rip);
        self.update_breakpoints()
    }

    /// Sets the breakpoints that stalls and busy waits need, and removes all others.
    pub(crate) fn update_breakpoints(&mut self) -> Result<()> {
        let space = self.process().space;
        let heads = self.world.busy_waits().map(|waits| waits.heads()).unwrap_or_default();
        self.kernel.breakpoints.update(&mut self.kernel.spaces, space, self.world.stalls(), heads)
    }

    /// Returns where an instruction is in its file, if that is a real one.
    pub(crate) fn code_position(&mut self, address: u64) -> Option<CodePosition> {
        Code::of(self.space().regions.at(address)?)?.position_of(address)
    }

    /// Returns the address of our breakpoint, if that has stopped the thread.
    fn breakpoint_at(&mut self, stop: Stop) -> Option<u64> {
        if !matches!(stop, Stop::Signal { number: libc::SIGTRAP, code: libc::SI_KERNEL, .. }) {
            return None;
        }
        let address = self.thread().context.registers.rip.wrapping_sub(1);
        self.replaced_byte(address).and(Some(address))
    }

    /// Returns the head of the known busy wait at which the thread has stopped, if it has.
    pub(crate) fn head_at(&mut self, stop: Stop) -> Option<u64> {
        let address = self.breakpoint_at(stop)?;
        let space = self.process().space;
        self.kernel.breakpoints.of(space)?.is_head(address).then_some(address)
    }

    /// Lets the thread stall or go on, if it has stopped at one of our breakpoints.
    pub(crate) fn on_stop(&mut self, stop: Stop, clock: &mut SharedClock) -> Result<AfterStop> {
        let Some(address) = self.breakpoint_at(stop) else { return Ok(AfterStop::Stops(stop)) };

        self.kernel.now = clock.now;
        self.thread().context.registers.rip = address;
        if self.thread().stall.visited.take() != Some(address)
            && let Some(stall) = self.visit_line(address)?
        {
            self.thread().stall.visited = Some(address);
            self.begin_stall(stall);
            return Ok(AfterStop::Stalls);
        }
        self.pass_breakpoint(address, clock)
    }

    /// Returns the byte that our breakpoint at an address has replaced, if there is one.
    pub(crate) fn replaced_byte(&mut self, address: u64) -> Option<u8> {
        let space = self.process().space;
        self.kernel.breakpoints.of(space)?.replaced(address)
    }

    fn visit_line(&mut self, address: u64) -> Result<Option<Stall>> {
        let space = self.process().space;
        let breakpoints = self.kernel.breakpoints.of(space).expect("the thread is at a breakpoint");
        if !breakpoints.is_watched(address) {
            return Ok(None);
        }
        let is_drawn = breakpoints.visit(self.kernel.spaces.get_mut(space), address)?;
        if self.process().command.is_some() {
            return Ok(None);
        }

        let site =
            Site { call: Site::LINE.into(), is_after: false, frames: self.frames_of_site(Position::Line) };
        Ok(if site.frames.is_empty() { None } else { self.world.stalls().visit_line(&site, is_drawn) })
    }

    /// Executes the instruction that a breakpoint has replaced, unless the visit has removed that.
    fn pass_breakpoint(&mut self, address: u64, clock: &mut SharedClock) -> Result<AfterStop> {
        let Some(original) = self.replaced_byte(address) else { return Ok(AfterStop::Continues) };

        self.space().patch(address, &[original])?;
        let after = loop {
            self.thread().context.registers.flags |= Registers::SINGLE_STEP;
            match self.resume(clock)? {
                Stop::Tick if self.thread().context.registers.rip == address => {}
                Stop::Tick | Stop::Signal { number: libc::SIGTRAP, code: libc::TRAP_TRACE, .. } => {
                    break AfterStop::Continues;
                }
                stop => break AfterStop::Stops(stop),
            }
        };
        self.space().patch(address, &[INT3])?;
        Ok(after)
    }
}
