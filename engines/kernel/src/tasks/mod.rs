//! Starts and ends threads and processes. This file has the calls that only read or set their state.
//!
//! The machine ends when its first process does, as a container does. So a server must not make itself a
//! daemon.

mod clone;
mod commands;
mod control;
mod exec;
mod exit;
mod futex;
mod priorities;
mod robust;

pub(crate) use commands::Command;
pub use commands::CommandResult;
pub(crate) use control::{Controls, NAME_SIZE};
pub(crate) use futex::{FutexWait, Futexes};
pub(crate) use priorities::Priorities;

use crate::call::{Result, fail_if};
use crate::calls::system_calls;
use crate::signals::End;
use crate::{Current, Process, TaskId};
use syscalls::Errno;

const ARCH_SET_GS: i32 = 0x1001;
const ARCH_SET_FS: i32 = 0x1002;
const ARCH_GET_FS: i32 = 0x1003;

system_calls! {
    include clone, control, futex, priorities;
    |this|
    execve(path: Text, arguments: Texts, environment: Address) => this.execute(path, arguments, environment);
    exit(status: Int) => Err(this.end_thread(status.to_le_bytes()[0]));
    exit_group(status: Int) => Err(this.end_process(End::Exited(status.to_le_bytes()[0])));
    wait4(process: Int, status: Address, options: Flags, usage: Address) =>
        this.wait_for_status(process, status, options, usage);
    waitid(kind: Int, id: Int, info: Out<SignalHead>, options: Flags, usage: Address) =>
        this.wait_for_info(kind, id, info, options, usage);

    getpid() => Ok(this.process.word());
    gettid() => Ok(this.thread.word());
    getppid() => Ok(this.process().parent.word());
    getpgrp() => Ok(this.process().group.word());
    getpgid(process: Int) => Ok(this.process_or_own(process)?.group.word());
    getsid(process: Int) => Ok(this.process_or_own(process)?.session.word());
    setpgid(process: Int, group: Int) => this.set_group(process, group);
    setsid() => this.begin_session();

    set_tid_address(address: Address) => {
        this.thread().exit_futex = address;
        Ok(this.thread.word())
    };
    arch_prctl(code: Flags, address: Address) => this.thread_storage(code, address);
    set_robust_list(address: Address, length: Size) => {
        this.thread().robust_list = address;
        Ok(0)
    };
    // Only one thread runs at a time, so every barrier holds. The command 0 asks which there are.
    membarrier(command: Int, flags: Flags, core: Int) => Ok(if command == 0 { 0x1ff } else { 0 });
}

impl Current<'_> {
    /// Returns the process with an id, or for 0 this one.
    pub(crate) fn process_or_own(&mut self, id: i32) -> Result<&mut Process> {
        let id = if id == 0 { self.process } else { TaskId(id) };
        Ok(self.kernel.processes.get_mut(&id).ok_or(Errno::ESRCH)?)
    }

    /// Returns the processes that an id means in `kill` and `wait4`: one, a group, or with -1 all.
    pub(crate) fn select_processes(&mut self, id: i32) -> Vec<TaskId> {
        let own_group = self.process().group;
        let is_selected = |process_id: TaskId, process: &Process| match id {
            -1 => true,
            0 => process.group == own_group,
            1.. => process_id.0 == id,
            _ => process.group.0 == id.wrapping_neg(),
        };
        self.kernel.processes.iter().filter(|(id, it)| is_selected(**id, it)).map(|(id, _)| *id).collect()
    }

    fn set_group(&mut self, id: i32, group: i32) -> Result {
        fail_if(group < 0, Errno::EINVAL)?;
        let id = if id == 0 { self.process } else { TaskId(id) };
        let group = if group == 0 { id } else { TaskId(group) };

        let process = self.process_or_own(id.0)?;
        fail_if(process.session == id, Errno::EPERM)?;
        process.group = group;
        Ok(0)
    }

    fn begin_session(&mut self) -> Result {
        let id = self.process;
        let process = self.process();
        fail_if(process.group == id, Errno::EPERM)?;
        process.group = id;
        process.session = id;
        Ok(id.word())
    }

    fn thread_storage(&mut self, code: i32, address: u64) -> Result {
        match code {
            ARCH_SET_FS => {
                fail_if(address >= seaworthy_trap::GUEST_END, Errno::EPERM)?;
                self.thread().context.fs_base = address;
                Ok(0)
            }
            ARCH_GET_FS => {
                let base = self.thread().context.fs_base;
                self.write::<u64>(address, base)?;
                Ok(0)
            }
            ARCH_SET_GS => Err(self.refuse("arch_prctl(ARCH_SET_GS)", Errno::EINVAL)),
            // The C library asks for features that this processor lacks.
            _ => Err(Errno::EINVAL.into()),
        }
    }
}
