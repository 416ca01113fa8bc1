//! Starts threads and processes.
//!
//! A child of `fork` gets a copy of the real process. One of `vfork` or `posix_spawn` uses the memory of its
//! parent until it executes a program.

use crate::abi::{CloneArguments, Plain};
use crate::call::{Incomplete, OnSignal, Result, fail_if, int, size, word};
use crate::calls::system_calls;
use crate::time::Timers;
use crate::{Current, Process, TaskId, Thread};
use seaworthy_trap::GUEST_END;
use syscalls::Errno;

/// The most threads of a machine, and the most processes. Each process is a real one.
const THREADS_MAX: usize = 4_096;
const PROCESSES_MAX: usize = 256;

/// The flags of every thread.
const THREAD: i32 =
    libc::CLONE_THREAD | libc::CLONE_VM | libc::CLONE_SIGHAND | libc::CLONE_FILES | libc::CLONE_FS;

/// The flags that a thread or a process may have besides.
const OPTIONS: i32 = libc::CLONE_SETTLS
    | libc::CLONE_PARENT_SETTID
    | libc::CLONE_CHILD_SETTID
    | libc::CLONE_CHILD_CLEARTID
    | libc::CLONE_SYSVSEM
    | libc::CLONE_DETACHED
    | libc::CSIGNAL;

/// The flags that only a process may have.
const PROCESS_OPTIONS: i32 = libc::CLONE_VM | libc::CLONE_VFORK | libc::CLONE_PIDFD;

/// The flags that give a child a namespace of its own.
const NAMESPACES: i32 = libc::CLONE_NEWNS
    | libc::CLONE_NEWCGROUP
    | libc::CLONE_NEWUTS
    | libc::CLONE_NEWIPC
    | libc::CLONE_NEWUSER
    | libc::CLONE_NEWPID
    | libc::CLONE_NEWNET;

/// The flag of `clone3` for a namespace of clocks. In `clone`, that bit is a part of the signal.
const NEW_CLOCKS: u64 = 0x80;

/// The flag of `clone3` with which a child forgets its handlers.
const CLEAR_HANDLERS: u64 = 1 << 32;

/// The flag of `clone3` that moves a child into a cgroup.
const INTO_CGROUP: u64 = 1 << 33;

/// The arguments of any call that starts a task.
#[derive(Clone, Copy, Default)]
struct CloneRequest {
    flags: u64,
    /// The top of its stack, or 0 for that of its parent.
    stack: u64,
    /// Where the parent and the child get its id.
    parent_id: u64,
    child_id: u64,
    /// Where the parent gets a descriptor for it.
    descriptor: u64,
    storage: u64,
}

impl CloneRequest {
    const fn has(&self, flag: i32) -> bool {
        int(self.flags) & flag != 0
    }
}

system_calls! {
    |this|
    fork() => this.clone_task(CloneRequest::default());
    vfork() => {
        let flags = word(libc::CLONE_VM | libc::CLONE_VFORK);
        this.clone_task(CloneRequest { flags, ..CloneRequest::default() })
    };
    clone(flags: Flags, stack: Address, parent_id: Address, child_id: Address, storage: Address) => {
        let flags = flags.cast_unsigned().into();
        this.clone_task(CloneRequest { flags, stack, parent_id, child_id, descriptor: parent_id, storage })
    };
    clone3(arguments: In<CloneArguments>, length: Size) => this.clone_with_arguments(arguments, length);
}

impl Current<'_> {
    /// Returns the result of a call that is made again. Only the parent of a `vfork` does that.
    fn resume_vfork(&mut self) -> Option<Result> {
        let child = self.thread().attempt.progress;
        (child != 0).then(|| self.await_release(TaskId(int(child))))
    }

    fn clone_task(&mut self, request: CloneRequest) -> Result {
        if let Some(result) = self.resume_vfork() {
            return result;
        }

        fail_if(request.has(libc::CLONE_SETTLS) && request.storage >= GUEST_END, Errno::EPERM)?;
        self.check_task_limits()?;

        let id = TaskId(self.kernel.boot.last_task.0 + 1);
        if id >= TaskId::END {
            return Err(self.refuse("clone after the last process id", Errno::EAGAIN));
        }
        let process = match int(request.flags) & !OPTIONS {
            THREAD => self.process,
            kind if kind & !PROCESS_OPTIONS == 0 => self.add_process(id, request)?,
            kind if kind & NAMESPACES != 0 => {
                return Err(self.refuse("clone with a new namespace", Errno::EPERM));
            }
            kind => return Err(self.refuse(&format!("clone with the flags {kind:#x}"), Errno::EINVAL)),
        };
        self.kernel.boot.last_task = id;
        self.add_thread(id, process, request);

        if request.has(libc::CLONE_VFORK) {
            self.thread().attempt.progress = id.word();
            return self.await_release(id);
        }
        Ok(id.word())
    }

    fn clone_with_arguments(&mut self, address: u64, length: u64) -> Result {
        // The child may have overwritten the arguments by now.
        if let Some(result) = self.resume_vfork() {
            return result;
        }

        fail_if(size(length) < CloneArguments::SIZE, Errno::EINVAL)?;
        let CloneArguments { flags, child_id, parent_id, stack, stack_size, storage, descriptor, .. } =
            self.read(address)?;
        if flags & NEW_CLOCKS != 0 {
            return Err(self.refuse("clone with a new namespace", Errno::EPERM));
        }
        if flags & INTO_CGROUP != 0 {
            return Err(self.refuse("clone3(CLONE_INTO_CGROUP)", Errno::EINVAL));
        }
        let stack = stack.wrapping_add(stack_size);
        self.clone_task(CloneRequest { flags, stack, parent_id, child_id, descriptor, storage })
    }

    fn check_task_limits(&self) -> Result<()> {
        let counts = [
            (self.kernel.threads.len(), THREADS_MAX, "threads"),
            (self.kernel.processes.len(), PROCESSES_MAX, "processes"),
        ];
        match counts.into_iter().find(|(count, limit, _)| count >= limit) {
            Some((_, limit, what)) => Err(Incomplete::lacks(format_args!("needs more than {limit} {what}"))),
            None => Ok(()),
        }
    }

    fn add_process(&mut self, id: TaskId, request: CloneRequest) -> Result<TaskId> {
        if request.has(libc::CLONE_PIDFD) {
            // Neither step may fail after the child exists.
            let number = self.free_descriptor()?;
            self.write::<i32>(request.descriptor, number)?;
        }

        let space = if request.has(libc::CLONE_VM) { self.process().space } else { self.fork_space()? };
        let parent_space = self.process().space;
        self.kernel.breakpoints.pass_on(parent_space, space);

        let parent_id = self.process;
        let started_at = self.kernel.now;
        let parent = self.process();
        let mut child = Process {
            parent: parent_id,
            space,
            signals: parent.signals.for_child(),
            timers: Timers::default(),
            started_at,
            adopts_orphans: false,
            orphan_signal: None,
            holds_parent: request.has(libc::CLONE_VFORK),
            ..parent.clone()
        };
        if request.flags & CLEAR_HANDLERS != 0 {
            child.signals.forget_handlers();
        }

        self.kernel.processes.insert(id, child);
        self.pass_on_descriptors(id);
        self.pass_on_files(id)?;
        if request.has(libc::CLONE_PIDFD) {
            self.open_process(id, 0)?;
        }
        Ok(id)
    }

    fn add_thread(&mut self, id: TaskId, process: TaskId, request: CloneRequest) {
        let parent = self.thread();
        let signals = parent.signals.for_child(process == id);
        let mut thread = Thread::new(process, parent.name.clone(), parent.context.clone(), signals);
        thread.priorities = parent.priorities;
        if request.has(libc::CLONE_VM) {
            thread.priorities.core_address = 0;
        }

        thread.context.registers.rax = 0;
        if request.stack != 0 {
            thread.context.registers.rsp = request.stack;
        }
        if request.has(libc::CLONE_SETTLS) {
            thread.context.fs_base = request.storage;
        }
        if request.has(libc::CLONE_CHILD_CLEARTID) {
            thread.exit_futex = request.child_id;
        }
        self.kernel.threads.insert(id, thread);
        self.kernel.rouse(id);

        // Linux ignores a bad address here.
        if request.has(libc::CLONE_PARENT_SETTID) {
            let _ = self.write::<i32>(request.parent_id, id.0);
        }
        if request.has(libc::CLONE_CHILD_SETTID) {
            let _ = self.kernel.current(id, self.world).write::<i32>(request.child_id, id.0);
        }
    }

    /// Waits until the child of a `vfork` has executed a program or ended.
    fn await_release(&self, child: TaskId) -> Result {
        if self.kernel.processes.get(&child).is_some_and(|child| child.holds_parent) {
            return Err(self.wait_for_change(None, OnSignal::Continues));
        }
        Ok(child.word())
    }
}
