//! Answers gdb's questions about a process that stands still, and keeps what gdb wants it to do next.
//!
//! Every write is refused, because the run must stay the one that was recorded.

use gdbstub::common::{Signal, Tid};
use gdbstub::target::ext::auxv::{Auxv, AuxvOps};
use gdbstub::target::ext::base::BaseOps;
use gdbstub::target::ext::base::multithread::{
    MultiThreadBase, MultiThreadResume, MultiThreadResumeOps, MultiThreadSchedulerLocking,
    MultiThreadSchedulerLockingOps, MultiThreadSingleStep, MultiThreadSingleStepOps,
};
use gdbstub::target::ext::breakpoints::{Breakpoints, BreakpointsOps, SwBreakpoint, SwBreakpointOps};
use gdbstub::target::ext::monitor_cmd::{ConsoleOutput, MonitorCmd, MonitorCmdOps};
use gdbstub::target::ext::thread_extra_info::{ThreadExtraInfo, ThreadExtraInfoOps};
use gdbstub::target::{Target, TargetError, TargetResult};
use gdbstub_arch::x86::X86_64_SSE;
use gdbstub_arch::x86::reg::X86_64CoreRegs;
use seaworthy_record::text::{escaped, time};
use sim_core::Stamp;
use sim_core::program::tracing::{Orders, StoppedProgram, StoppedThread};
use std::convert::Infallible;

/// A single step that gdb waits for.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) thread: i32,
    /// The address of its instruction.
    pub(super) address: u64,
}

/// How gdb has let the process go on.
#[derive(Default)]
pub(super) struct Resumption {
    pub(super) step: Option<Step>,
    /// The threads that it has named.
    threads: Vec<Tid>,
    /// Whether it wants the others to stand still. That would change the run, so they only pass its
    /// breakpoints.
    is_exclusive: bool,
}

/// The process as gdb sees it.
pub(super) struct Process {
    pub(super) stopped: StoppedProgram,
    pub(super) resumption: Resumption,
    /// The last record of the last whole event.
    pub(super) last: Stamp,
    introduction: String,
    breakpoints: Vec<u64>,
}

pub(super) fn thread_id(thread: i32) -> Tid {
    usize::try_from(thread).ok().and_then(Tid::new).expect("the id of a thread is positive")
}

/// Copies as many bytes as fit, and returns their number.
fn fill(room: &mut [u8], bytes: &[u8]) -> usize {
    let count = room.len().min(bytes.len());
    room[..count].copy_from_slice(&bytes[..count]);
    count
}

impl Process {
    pub(super) fn new(stopped: StoppedProgram, introduction: String, last: Stamp) -> Self {
        Self { stopped, resumption: Resumption::default(), last, introduction, breakpoints: Vec::new() }
    }

    /// Returns how far a thread may run.
    pub(super) fn orders(&self, thread: i32) -> Orders {
        let Resumption { step, threads, is_exclusive } = &self.resumption;
        if *is_exclusive && !threads.contains(&thread_id(thread)) {
            return Orders::default();
        }
        Orders { breakpoints: self.breakpoints.clone(), is_step: step.is_some_and(|it| it.thread == thread) }
    }

    fn thread(&self, id: Tid) -> Option<&StoppedThread> {
        self.stopped.threads.iter().find(|thread| thread_id(thread.id) == id)
    }
}

impl Target for Process {
    type Arch = X86_64_SSE;
    type Error = Infallible;

    fn base_ops(&mut self) -> BaseOps<'_, Self::Arch, Self::Error> {
        BaseOps::MultiThread(self)
    }

    fn support_breakpoints(&mut self) -> Option<BreakpointsOps<'_, Self>> {
        Some(self)
    }

    fn support_auxv(&mut self) -> Option<AuxvOps<'_, Self>> {
        Some(self)
    }

    fn support_monitor_cmd(&mut self) -> Option<MonitorCmdOps<'_, Self>> {
        Some(self)
    }
}

impl MultiThreadBase for Process {
    fn read_registers(&mut self, registers: &mut X86_64CoreRegs, id: Tid) -> TargetResult<(), Self> {
        let thread = self.thread(id).ok_or(TargetError::NonFatal)?;
        registers.regs = thread.general;
        registers.rip = thread.address;
        registers.eflags = u32::try_from(thread.flags).unwrap_or_default();

        for (register, bytes) in registers.xmm.iter_mut().zip(thread.xmm.as_chunks().0) {
            *register = u128::from_le_bytes(*bytes);
        }
        for (register, bytes) in registers.st.iter_mut().zip(thread.x87.chunks(16)) {
            fill(register, bytes);
        }
        Ok(())
    }

    fn write_registers(&mut self, _: &X86_64CoreRegs, _: Tid) -> TargetResult<(), Self> {
        Err(TargetError::NonFatal)
    }

    fn read_addrs(&mut self, address: u64, bytes: &mut [u8], _: Tid) -> TargetResult<usize, Self> {
        match (self.stopped.memory)(address, bytes) {
            0 => Err(TargetError::NonFatal),
            count => Ok(count),
        }
    }

    fn write_addrs(&mut self, _: u64, _: &[u8], _: Tid) -> TargetResult<(), Self> {
        Err(TargetError::NonFatal)
    }

    fn list_active_threads(&mut self, add: &mut dyn FnMut(Tid)) -> Result<(), Infallible> {
        for thread in &self.stopped.threads {
            add(thread_id(thread.id));
        }
        Ok(())
    }

    fn support_resume(&mut self) -> Option<MultiThreadResumeOps<'_, Self>> {
        Some(self)
    }

    fn support_thread_extra_info(&mut self) -> Option<ThreadExtraInfoOps<'_, Self>> {
        Some(self)
    }
}

impl ThreadExtraInfo for Process {
    fn thread_extra_info(&self, id: Tid, room: &mut [u8]) -> Result<usize, Infallible> {
        Ok(self.thread(id).map_or(0, |thread| fill(room, escaped(&thread.description).as_bytes())))
    }
}

impl MultiThreadResume for Process {
    fn resume(&mut self) -> Result<(), Infallible> {
        Ok(())
    }

    fn clear_resume_actions(&mut self) -> Result<(), Infallible> {
        self.resumption = Resumption::default();
        Ok(())
    }

    fn set_resume_action_continue(&mut self, id: Tid, _: Option<Signal>) -> Result<(), Infallible> {
        self.resumption.threads.push(id);
        Ok(())
    }

    fn support_single_step(&mut self) -> Option<MultiThreadSingleStepOps<'_, Self>> {
        Some(self)
    }

    fn support_scheduler_locking(&mut self) -> Option<MultiThreadSchedulerLockingOps<'_, Self>> {
        Some(self)
    }
}

impl MultiThreadSingleStep for Process {
    fn set_resume_action_step(&mut self, id: Tid, _: Option<Signal>) -> Result<(), Infallible> {
        self.resumption.step = self.thread(id).map(|it| Step { thread: it.id, address: it.address });
        self.resumption.threads.push(id);
        Ok(())
    }
}

impl MultiThreadSchedulerLocking for Process {
    fn set_resume_action_scheduler_lock(&mut self) -> Result<(), Infallible> {
        self.resumption.is_exclusive = true;
        Ok(())
    }
}

impl Breakpoints for Process {
    fn support_sw_breakpoint(&mut self) -> Option<SwBreakpointOps<'_, Self>> {
        Some(self)
    }
}

impl SwBreakpoint for Process {
    fn add_sw_breakpoint(&mut self, address: u64, _: usize) -> TargetResult<bool, Self> {
        let is_code = self.stopped.code.iter().any(|range| range.contains(&address));
        if is_code {
            self.breakpoints.push(address);
        }
        Ok(is_code)
    }

    fn remove_sw_breakpoint(&mut self, address: u64, _: usize) -> TargetResult<bool, Self> {
        self.breakpoints.retain(|other| *other != address);
        Ok(true)
    }
}

impl Auxv for Process {
    fn get_auxv(&self, offset: u64, length: usize, room: &mut [u8]) -> TargetResult<usize, Self> {
        let rest = usize::try_from(offset).ok().and_then(|offset| self.stopped.auxiliary.get(offset..));
        Ok(fill(room, rest.unwrap_or_default()).min(length))
    }
}

impl MonitorCmd for Process {
    fn handle_monitor_cmd(&mut self, command: &[u8], mut out: ConsoleOutput<'_>) -> Result<(), Infallible> {
        let Stamp { number, at } = self.last;
        let at = time(at.nanos());
        let answer = match command {
            b"where" => {
                format!("{} The last event ended with record #{number}, at {at}.\n", self.introduction)
            }
            _ => "`monitor where` shows the process and the position in the run.\n".into(),
        };
        out.write_raw(answer.as_bytes());
        Ok(())
    }
}
