//! Shows the machine to the [tracer](sim_core::program::tracing) of its world.
//!
//! The breakpoints and steps of a tracer lie below those of stalls and busy waits. The rest of the kernel
//! gets the same stops with and without them, so they take no time and no draw.

use crate::call::Result;
use crate::calls::Call;
use crate::memory::{Contents, Region};
use crate::scheduler::is_single_step;
use crate::{Current, Kernel, Process, State, TaskId, Thread};
use seaworthy_trap::{Registers, SharedClock, Stop};
use sim_core::program::tracing::{
    ProgramId, RunningProgram, SharedTracer, StoppedProgram, StoppedThread, ThreadEvent, ThreadPosition,
    Traceable,
};
use std::path::PathBuf;
use std::sync::PoisonError;
use syscalls::Sysno;

impl Current<'_> {
    /// Runs the thread up to its next stop that the tracer has not asked for.
    pub(crate) fn resume_traced(&mut self, tracer: &SharedTracer, clock: &mut SharedClock) -> Result<Stop> {
        let registers = &mut self.thread().context.registers;
        let is_own_step = registers.flags & Registers::SINGLE_STEP != 0;
        registers.flags &= !Registers::SINGLE_STEP;

        let mut has_stopped = false;
        loop {
            let at = self.thread_position();
            let mut orders = tracer.lock().unwrap_or_else(PoisonError::into_inner).orders(self.kernel, at);
            orders
                .breakpoints
                .retain(|address| self.space().regions.at(*address).is_some_and(Region::is_fixed_code));
            if is_own_step || orders.is_step {
                self.thread().context.registers.flags |= Registers::SINGLE_STEP;
            }

            let stop = self.run_to_stop(&orders.breakpoints, clock)?;
            let previous = self.thread().context.registers.rip.wrapping_sub(1);
            let is_int3 = matches!(stop, Stop::Signal { number: libc::SIGTRAP, code: libc::SI_KERNEL, .. });

            if is_int3 && orders.breakpoints.contains(&previous) {
                self.thread().context.registers.rip = previous;
                self.tell_tracer(ThreadEvent::Breakpoint);
                has_stopped = true;
            } else if orders.is_step && is_single_step(stop) {
                self.tell_tracer(ThreadEvent::Step);
                if is_own_step {
                    return Ok(stop);
                }
                has_stopped = true;
            } else if stop == Stop::Tick && has_stopped && !is_own_step {
                // The stops have taken this time, and must not make a short loop look like a busy wait.
                has_stopped = false;
            } else {
                return Ok(stop);
            }
        }
    }

    /// Tells the tracer, if there is one, what has happened to this thread.
    pub(crate) fn tell_tracer(&mut self, event: ThreadEvent) {
        if let Some(tracer) = self.world.tracer() {
            let at = self.thread_position();
            tracer.lock().unwrap_or_else(PoisonError::into_inner).on_event(self.kernel, at, event);
        }
    }

    fn thread_position(&self) -> ThreadPosition {
        let thread = self.kernel.threads.get(&self.thread);
        ThreadPosition {
            program: program_id(self.process, &self.kernel.processes[&self.process]),
            thread: self.thread.0,
            address: thread.map_or(0, |thread| thread.context.registers.rip),
        }
    }
}

const fn program_id(id: TaskId, process: &Process) -> ProgramId {
    ProgramId { process: id.0, generation: process.space.number() }
}

/// Returns the call in which a thread waits.
fn awaited_call(thread: &Thread) -> Option<Sysno> {
    match thread.state {
        State::Waits(_) => Call::of(&thread.context.registers).map(|call| call.number),
        State::Computes | State::Calls => None,
    }
}

fn stopped_thread(id: TaskId, thread: &Thread) -> StoppedThread {
    let name = String::from_utf8_lossy(&thread.name);
    let description = match awaited_call(thread) {
        Some(call) => format!("{name}, waits in {}", call.name()),
        None => name.into_owned(),
    };

    let Registers { rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, rip, flags, .. } = thread.context.registers;
    let Registers { r8, r9, r10, r11, r12, r13, r14, r15, .. } = thread.context.registers;
    StoppedThread {
        id: id.0,
        description,
        general: [rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8, r9, r10, r11, r12, r13, r14, r15],
        address: rip,
        flags,
        xmm: thread.context.vectors.xmm().into(),
        x87: thread.context.vectors.x87().into(),
    }
}

impl Kernel {
    fn threads_in(&self, process: TaskId) -> impl Iterator<Item = (&TaskId, &Thread)> {
        self.threads.iter().filter(move |(_, thread)| thread.process == process)
    }

    /// Returns the real folders that may have the libraries of a process with these `mapped` files.
    fn library_folders(&self, mapped: &[&PathBuf]) -> Vec<PathBuf> {
        let mut folders = Vec::from_iter(mapped.iter().filter_map(|real| real.parent().map(PathBuf::from)));
        // A program that has just begun has not mapped its libraries yet. A mount is a folder or a file.
        for mount in &self.setup.mounts {
            folders.extend(mount.real.ancestors().take(2).map(PathBuf::from));
        }
        folders.extend(self.setup.root.iter().flat_map(|root| root.folders_for_gdb()));
        folders.dedup();
        folders
    }

    fn running_program(&self, id: TaskId, process: &Process) -> RunningProgram {
        let name = process.program.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        let mut calls = self.threads_in(id).filter_map(|(_, thread)| awaited_call(thread));
        RunningProgram {
            id: program_id(id, process),
            name: String::from_utf8_lossy(name).into_owned(),
            threads: self.threads_in(id).map(|(id, _)| id.0).collect(),
            waits_for_child: calls.any(|call| matches!(call, Sysno::wait4 | Sysno::waitid)),
        }
    }
}

impl Traceable for Kernel {
    fn programs(&self) -> Vec<RunningProgram> {
        let all = self.processes.iter().map(|(id, process)| self.running_program(*id, process));
        all.filter(|program| !program.threads.is_empty()).collect()
    }

    fn show(&self, id: ProgramId, look: &mut dyn FnMut(StoppedProgram)) {
        let task = TaskId(id.process);
        let Some(process) = self.processes.get(&task).filter(|it| program_id(task, it) == id) else { return };
        let Some(space) = self.spaces.get(process.space) else { return };

        let mut file = None;
        let mut mapped = Vec::new();
        for region in space.regions.iter() {
            let Contents::File { path, image, .. } = &region.contents else { continue };
            if **path == *process.program {
                file.clone_from(&image.real_path);
            }
            mapped.extend(&image.real_path);
        }

        let stored = self.setup.library.stored.as_ref();
        let copies = stored.map(|stored| stored.copies_by_name(&mapped)).unwrap_or_default();
        let folders = if stored.is_some() { Vec::new() } else { self.library_folders(&mapped) };
        let image =
            if stored.is_some() { None } else { self.setup.root.as_ref().map(|root| root.real.clone()) };

        let threads = self.threads_in(task).map(|(id, thread)| stopped_thread(*id, thread)).collect();
        let code = space.regions.iter().filter(|it| it.is_fixed_code()).map(|it| it.range.clone()).collect();
        let auxiliary = process.auxiliary.clone();
        let replaced = self.breakpoints.replaced_bytes(process.space);
        space.lend_memory(replaced, |memory| {
            look(StoppedProgram { file, folders, image, copies, code, auxiliary, threads, memory })
        });
    }
}
