//! Ends threads and processes, and lets a parent learn how its child has ended.

use crate::Report;
use crate::abi::{Plain, SignalInfo};
use crate::call::{Incomplete, OnSignal, Result, fail_if};
use crate::signals::{Cause, End, Signal, Target};
use crate::{Current, TaskId};
use sim_core::DeathKind;
use sim_core::program::Death;
use sim_core::program::tracing::ThreadEvent;
use syscalls::Errno;

impl End {
    /// Returns the status of `wait4`.
    fn status(self) -> i32 {
        match self {
            Self::Exited(status) => i32::from(status) << 8,
            Self::Killed(signal) => signal.number(),
        }
    }

    /// Returns the status that a shell reports.
    pub(crate) fn shell_status(self) -> u8 {
        match self {
            Self::Exited(status) => status,
            Self::Killed(signal) => u8::try_from(128 + signal.number()).expect("Linux has 64 signals"),
        }
    }

    /// Returns what it means for a program. Its message has no address, so equal deaths compare equal.
    fn death(self) -> (DeathKind, String) {
        match self {
            Self::Exited(status) => (DeathKind::Exit, format!("the program exited with status {status}")),
            Self::Killed(signal) => {
                let kind = match signal.number() {
                    // A server may leave SIGTERM to its default action.
                    libc::SIGTERM => DeathKind::Exit,
                    libc::SIGABRT => DeathKind::Panic,
                    _ => DeathKind::Fatal,
                };
                (kind, format!("the program was ended by {signal}"))
            }
        }
    }
}

impl Current<'_> {
    /// Ends this thread, and its process if it is the last one.
    pub(super) fn end_thread(&mut self, status: u8) -> Incomplete {
        if !self
            .kernel
            .threads
            .iter()
            .any(|(id, thread)| *id != self.thread && thread.process == self.process)
        {
            return self.end_process(End::Exited(status));
        }

        if let Err(gap) = self.abandon_mutexes() {
            return gap;
        }
        // `pthread_join` waits on this futex. Linux ignores an address that it cannot write.
        let futex = self.thread().exit_futex;
        if futex != 0 && self.write::<i32>(futex, 0).is_ok() {
            self.wake_one(futex);
        }
        self.kernel.threads.remove(&self.thread);
        Incomplete::Leaves
    }

    fn death_by(&self, end: End) -> Death {
        let (kind, message) = end.death();
        Death { kind, message, stack: self.stack_at_end(end) }
    }

    /// Ends this process with all its threads. The caller must return the result at once.
    pub(crate) fn end_process(&mut self, end: End) -> Incomplete {
        self.tell_tracer(match end {
            End::Exited(status) => ThreadEvent::Exit(status),
            End::Killed(signal) => ThreadEvent::Signal(signal.number()),
        });

        let id = self.process;
        if id == self.kernel.first {
            if self.kernel.death.is_none() {
                self.kernel.end = Some(end);
                self.kernel.death = Some(self.death_by(end));
            }
        } else if self.process().command.is_some() {
            if let Some(command) = self.command() {
                command.note_end(id, end);
            }
        } else if end.status() != 0 && self.kernel.death.is_none() {
            let death = self.death_by(end);
            let has_exited = matches!(end, End::Exited(_));
            self.world.report(Report::ChildFailed { death, shell_status: end.shell_status(), has_exited });
        }

        // Robust mutexes are in the memory of the process, so they come before it leaves its address space.
        let abandoned = self.abandon_all_mutexes();
        self.close_all_descriptors();
        self.end_files();
        let left = self.leave_space();
        self.kernel.threads.retain(|_, thread| thread.process != id);
        self.kernel.forget_ended_waiters();

        self.orphan_children();
        self.tell_parent(end);
        abandoned.and(left).err().unwrap_or(Incomplete::Leaves)
    }

    /// Returns the nearest ancestor that adopts orphans.
    fn reaper(&mut self) -> TaskId {
        let mut id = self.process().parent;
        while let Some(ancestor) = self.kernel.processes.get(&id).filter(|it| !it.adopts_orphans) {
            id = ancestor.parent;
        }
        id
    }

    fn orphan_children(&mut self) {
        let reaper = self.reaper();
        let mut orphans = Vec::new();
        for (id, child) in self.kernel.processes.iter_mut().filter(|(_, child)| child.parent == self.process)
        {
            child.parent = reaper;
            orphans.push((*id, child.end, child.orphan_signal));
        }

        for (child, end, signal) in orphans {
            if let Some(end) = end {
                self.announce_end(child, end);
            } else if let Some(signal) = signal {
                self.kernel.send_signal(Target::Process(child), signal, Cause::Kernel);
            }
        }
    }

    fn tell_parent(&mut self, end: End) {
        let process = self.process();
        process.end = Some(end);
        process.holds_parent = false;
        process.timers = Default::default();
        self.wake_process_descriptors();
        self.announce_end(self.process, end);
    }

    fn announce_end(&mut self, child: TaskId, end: End) {
        let parent = self.kernel.processes[&child].parent;
        // On Linux, `init` would collect its children. Ours never runs.
        if self.kernel.processes.get(&parent).is_none_or(|parent| parent.signals.abandons_children()) {
            self.kernel.processes.remove(&child);
        }
        self.kernel.send_signal(Target::Process(parent), Signal::CHILD, Cause::Child { child, end });
        self.kernel.note_change();
    }

    /// Waits for one of the children that `id` selects. Returns `None` if the call must not wait.
    fn wait_for_child(&mut self, id: i32, options: i32) -> Result<Option<(TaskId, End)>> {
        let mut children = self.select_processes(id);
        children.retain(|child| self.kernel.processes[child].parent == self.process);
        fail_if(children.is_empty(), Errno::ECHILD)?;

        let ended = children.into_iter().find_map(|child| Some((child, self.kernel.processes[&child].end?)));
        match ended {
            Some((child, _)) if options & libc::WNOWAIT == 0 => drop(self.kernel.processes.remove(&child)),
            None if options & libc::WNOHANG == 0 => {
                return Err(self.wait_for_change(None, OnSignal::Restarts));
            }
            _ => {}
        }
        Ok(ended)
    }

    pub(super) fn wait_for_status(&mut self, id: i32, status: u64, options: i32, usage: u64) -> Result {
        let Some((child, end)) = self.wait_for_child(id, options)? else { return Ok(0) };
        if status != 0 {
            self.write::<i32>(status, end.status())?;
        }
        if usage != 0 {
            self.write_usage(usage)?;
        }
        Ok(child.word())
    }

    pub(super) fn wait_for_info(
        &mut self,
        kind: i32,
        id: i32,
        info: u64,
        options: i32,
        usage: u64,
    ) -> Result {
        let selector = match kind.cast_unsigned() {
            libc::P_ALL => -1,
            libc::P_PID if id > 0 => id,
            libc::P_PGID if id >= 0 => -id,
            libc::P_PIDFD if id >= 0 => self.named_process(id)?.0,
            _ => return Err(Errno::EINVAL.into()),
        };
        fail_if(options & libc::WEXITED == 0, Errno::EINVAL)?;

        let is_impatient =
            kind.cast_unsigned() == libc::P_PIDFD && self.entry(id)?.flags & libc::O_NONBLOCK != 0;
        let found =
            self.wait_for_child(selector, if is_impatient { options | libc::WNOHANG } else { options })?;
        fail_if(found.is_none() && options & libc::WNOHANG == 0, Errno::EAGAIN)?;
        if found.is_some() && usage != 0 {
            self.write_usage(usage)?;
        }
        let answer =
            found.map_or(SignalInfo::ZERO, |(child, end)| Cause::Child { child, end }.info(Signal::CHILD));
        self.offer(info, answer.head)?;
        Ok(0)
    }
}
