//! Answers the system calls of Linux programs, so that a seed decides all that they do. It must not know
//! Raft, servers or the runner.
//!
//! # The model
//!
//! A [`Kernel`] is all that one machine has in memory: processes, threads, descriptors and signals. It is
//! plain data in the simulator. Only the memory of a program is real, in a process of `seaworthy-trap`, and a
//! clone of the kernel copies that too. The disk and the network are those of `seaworthy-linux`, which it
//! reaches through its [`World`].
//!
//! One thread runs at a time, until its next system call. There the seed decides which thread goes on. A call
//! that must wait is tried again when something has changed. For example, a thread reads an empty pipe and
//! waits. Another thread writes to the pipe, which is a change, and the read then succeeds.
//!
//! Computing, printing and the startup of a program take no time, and any other call takes a microsecond. An
//! unsupported system call fails and is [reported](Report::Refused). A limit, or a loop that no thread ends,
//! is a death of the kind [`Unsupported`](DeathKind::Unsupported): no verdict.
//!
//! This file has the state of a machine. Most modules below own a part of that state, and have the rows and
//! the handlers of its system calls.
//!
//! | module | job |
//! |---|---|
//! | `scheduler` | which thread runs, how time passes, and what ends a loop without calls |
//! | `busy_waits` | what a run has learnt about such loops |
//! | `setup`, `world` | what a machine starts with; what it needs from the simulation |
//! | `boot` | what survives a kill but not a power loss: process ids and the monotonic clock |
//! | `calls` | the table of system calls, the types of their arguments, the dispatch and the log |
//! | `call` | the result of a call, how it waits, and how it reads and writes memory |
//! | `abi` | the structures of Linux |
//! | `tasks` | threads, processes, `execve`, futexes, priorities and further commands |
//! | `signals`, `time` | signals and their frames; clocks, sleeps and timers |
//! | `memory` | address spaces, the loader, the vDSO, and the probes for coverage |
//! | `image` | the files that programs map into their memory |
//! | `descriptors` | the table of descriptors, pipes, polling and sockets |
//! | `files` | paths: the simulated disk, real folders that are only read, `/proc` and `/dev` |
//! | `library`, `inventory` | reads the real machine; stored files in its place |
//! | `root` | an unpacked image in place of the real system |
//! | `processor`, `identity` | what `cpuid`, `uname` and the like say |
//! | [`binary`] | reads ELF files, source lines and stacks |
//! | `stalls` | stacks, and threads that stall |
//! | `tracing` | what gdb sees, and its breakpoints and steps |
//!
//! # To add a system call
//!
//! 1. Add a row to the `system_calls!` of its module, with the types of `calls/arguments.rs`. If a row marks
//!    the call as unsupported, remove that row. Name a new module after `include` in its parent.
//!
//!    ```text
//!    clock_gettime(clock: Int, time: Out<Time>) => this.get_time(clock, time);
//!    ```
//! 2. Write its handler as a method of `Current`. Declare its structures in `abi/`, and move them with `read`
//!    and `write`. If the call can wait, follow the rule at the top of `call.rs`.
//! 3. Add a case to `tests/programs/`, which compares it with Linux. With `SEAWORTHY_CALLS=1`, a test that
//!    fails shows its [log of calls](World::log_call). `tests/it/extremes.rs` finds the new row by itself,
//!    and makes the call with extreme arguments.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod abi;
pub mod binary;
mod boot;
mod busy_waits;
mod call;
mod calls;
mod descriptors;
mod files;
mod identity;
mod image;
mod inventory;
mod library;
mod memory;
mod processor;
mod root;
mod scheduler;
mod setup;
mod signals;
mod stalls;
mod tasks;
mod time;
mod tracing;
mod world;

pub use boot::Boot;
pub use busy_waits::BusyWaits;
pub use calls::signatures::Signature;
pub use files::ASSERTION_VARIABLES;
pub use image::Image;
pub use inventory::{Inventory, RealKind, RealStatus};
pub use library::Library;
pub use root::Root;
pub use setup::{Mount, Setup};
pub use tasks::CommandResult;
pub use world::{CallRecord, Report, Stream, World};

use call::{Attempt, Incomplete, Wait};
use calls::{Table, system_calls};
use descriptors::Descriptors;
use files::Files;
use identity::{Account, Limits};
use memory::{SpaceId, Spaces};
use scheduler::{BusyWait, Scheduler, Startup};
use seaworthy_trap::{Context, SharedClock};
use signals::{End, ProcessSignals, Signal, ThreadSignals};
use sim_core::program::Death;
use sim_core::small_map::SmallMap;
use sim_core::{DeathKind, RandomStream};
use stalls::{AllBreakpoints, ThreadStall};
use std::sync::Arc;
use tasks::{Command, Controls, FutexWait, Futexes, Priorities};
use time::Timers;

system_calls! {
    include descriptors, files, identity, memory, signals, tasks, time;
}

/// All system calls that we answer.
static TABLE: Table = Table::new(&CALLS);

/// The id of a thread. A process has that of its first thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct TaskId(i32);

impl TaskId {
    /// The process that adopts orphans. It never runs.
    const INIT: Self = Self(1);

    /// The bound of all ids, which Linux calls `pid_max`.
    const END: Self = Self(1 << 22);

    const fn word(self) -> u64 {
        self.0.cast_unsigned() as u64
    }
}

/// What a thread does in its next turn.
#[derive(Clone, Copy, Debug)]
enum State {
    /// It runs its code.
    Computes,
    /// It makes the call that its registers describe.
    Calls,
    /// It makes that call again, once this wait is over.
    Waits(Wait),
}

#[derive(Clone, Debug)]
struct Thread {
    process: TaskId,
    name: Vec<u8>,
    context: Context,
    state: State,
    attempt: Attempt,
    signals: ThreadSignals,
    /// It takes no turn before this time, because it yields, spins or stalls.
    paused_until: u64,
    /// The time until which it is parked, which is its key among the sleepers.
    parked_until: Option<u64>,
    /// How often it has yielded or spun since it last did anything else.
    idle_rounds: u32,
    /// The loop in which it has paused, unless that is a cycle.
    busy_wait: Option<BusyWait>,
    /// How many short timeouts it has asked for since it last did more than wait.
    short_timeouts: u32,
    /// The number of timeouts of zero in a row, without work or a wait between them.
    spins: u32,
    /// How often it has printed since its last other call.
    prints: u32,
    /// The startup of its program, until that is over.
    startup: Option<Startup>,
    stall: ThreadStall,
    futex: Option<FutexWait>,
    /// The futex that is cleared at its end, or 0.
    exit_futex: u64,
    /// The head of the list of its robust mutexes, or 0.
    robust_list: u64,
    priorities: Priorities,
}

impl Thread {
    fn first(id: TaskId, setup: &Setup) -> Self {
        let mut thread = Self::new(id, Vec::new(), Context::default(), ThreadSignals::default());
        if setup.has_one_core {
            thread.priorities.cores = 1;
        }
        thread
    }

    fn new(process: TaskId, name: Vec<u8>, context: Context, signals: ThreadSignals) -> Self {
        Self {
            process,
            name,
            context,
            state: State::Computes,
            attempt: Attempt::default(),
            signals,
            paused_until: 0,
            parked_until: None,
            idle_rounds: 0,
            busy_wait: None,
            short_timeouts: 0,
            spins: 0,
            prints: 0,
            startup: None,
            stall: ThreadStall::default(),
            futex: None,
            exit_futex: 0,
            robust_list: 0,
            priorities: Priorities::default(),
        }
    }
}

#[derive(Clone, Debug)]
struct Process {
    parent: TaskId,
    group: TaskId,
    session: TaskId,
    space: SpaceId,
    /// The path of its program, and the arguments and the environment with which that has started.
    program: Vec<u8>,
    arguments: Vec<Vec<u8>>,
    environment: Vec<Vec<u8>>,
    /// The auxiliary vector of that program.
    auxiliary: Vec<u8>,
    started_at: u64,
    signals: ProcessSignals,
    timers: Timers,
    account: Account,
    limits: Limits,
    controls: Controls,
    /// Whether it becomes the parent of the orphans among its descendants.
    adopts_orphans: bool,
    /// What it gets when its parent ends.
    orphan_signal: Option<Signal>,
    /// Whether the thread that has made it with `vfork` still waits.
    holds_parent: bool,
    /// The number of the [command](Kernel::add_command) to which it belongs.
    command: Option<u64>,
    /// How it has ended. It stays until its parent has asked.
    end: Option<End>,
}

impl Process {
    fn first(id: TaskId, started_at: u64) -> Self {
        Self {
            parent: TaskId::INIT,
            group: id,
            session: id,
            space: SpaceId::NONE,
            program: Vec::new(),
            arguments: Vec::new(),
            environment: Vec::new(),
            auxiliary: Vec::new(),
            started_at,
            signals: ProcessSignals::default(),
            timers: Timers::default(),
            account: Account::ROOT,
            limits: Limits::default(),
            controls: Controls::default(),
            adopts_orphans: false,
            orphan_signal: None,
            holds_parent: false,
            command: None,
            end: None,
        }
    }
}

/// All that a thread can change without a system call.
#[derive(Debug)]
struct Snapshot {
    spaces: Spaces,
    context: Context,
    clock: SharedClock,
}

/// What a machine learns each time that it runs.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    /// Its time in nanoseconds, which never goes back. The monotonic clock of programs has another origin.
    pub now: u64,
    /// What its wall clock adds to that, apart from the date.
    pub wall_offset: u64,
    /// The source of all its randomness in this step. Earlier steps have no influence on what it draws.
    pub random: u64,
}

/// A running machine. Its clone continues exactly like it.
#[derive(Clone, Debug)]
pub struct Kernel {
    setup: Arc<Setup>,
    /// The monotonic clock. It can be a little ahead of that of the simulation.
    now: u64,
    /// What the wall clock adds to it.
    wall_offset: u64,
    /// The time at which the first program has started.
    started_at: u64,
    boot: Boot,
    random: RandomStream,
    scheduler: Scheduler,
    threads: SmallMap<TaskId, Thread>,
    processes: SmallMap<TaskId, Process>,
    /// The process of the first program. The kernel ends with it.
    first: TaskId,
    commands: SmallMap<u64, Command>,
    /// Whether a command was ever added. Other machines skip the work for them.
    has_had_commands: bool,
    spaces: Spaces,
    descriptors: Descriptors,
    files: Files,
    futexes: Futexes,
    breakpoints: AllBreakpoints,
    /// Room for the bytes of a structure. It is empty between calls, and only saves allocations.
    buffer: Vec<u8>,
    /// How the machine has ended.
    death: Option<Death>,
    /// How its first program has ended, if that is the reason.
    end: Option<End>,
}

impl Kernel {
    /// Checks that the real machine can run programs at all.
    ///
    /// # Errors
    ///
    /// If it lacks or forbids something. The message has the cause, and further lines have the remedy.
    pub fn check_host() -> Result<(), Death> {
        processor::check()?;
        seaworthy_trap::Process::new().map(drop).map_err(|error| unsupported(error.to_string()))
    }

    /// Loads the first program. It begins with the first [run](Self::run), which may be in the same step.
    /// `last` is the [boot](Self::current_boot) of the last kernel on this machine, if there was one.
    ///
    /// # Errors
    ///
    /// If the program cannot be loaded, or the real machine cannot run any. That is no verdict.
    pub fn boot(
        setup: Arc<Setup>,
        last: Option<Boot>,
        step: Step,
        world: &mut dyn World,
    ) -> Result<Self, Death> {
        processor::check()?;

        let mut boot = Boot::begin(last, step, world);
        boot.last_task.0 += 1;
        let first = boot.last_task;
        let now = boot.uptime_at(step.now);

        // The first run may have the same `step.random`, so this stream has a name of its own.
        let mut random = RandomStream::new(step.random, "boot", 0);
        let thread = Thread::first(first, &setup);
        let mut kernel = Self {
            setup,
            now,
            started_at: now,
            wall_offset: boot.wall_offset(step),
            boot,
            scheduler: Scheduler::new(first, &mut random),
            random,
            threads: SmallMap::from([(first, thread)]),
            processes: SmallMap::from([(first, Process::first(first, now))]),
            first,
            commands: SmallMap::new(),
            has_had_commands: false,
            spaces: Spaces::default(),
            descriptors: Descriptors::default(),
            files: Files::default(),
            futexes: Futexes::default(),
            breakpoints: AllBreakpoints::default(),
            buffer: Vec::new(),
            death: None,
            end: None,
        };

        let started = kernel.current(first, world).start_first_program();
        match started {
            Ok(()) => Ok(kernel),
            Err(Incomplete::Unsupported(why)) => Err(unsupported(why)),
            Err(other) => Err(unsupported(format!("`{}` cannot start: {other}", kernel.setup.command[0]))),
        }
    }

    /// Returns the status of the first program, if the machine has ended because that has exited.
    #[must_use]
    pub const fn exit_status(&self) -> Option<u8> {
        if let Some(End::Exited(status)) = self.end { Some(status) } else { None }
    }

    /// Returns the same as a shell reports it: after a signal, that is 128 plus its number.
    #[must_use]
    pub fn shell_status(&self) -> Option<u8> {
        self.end.map(End::shell_status)
    }

    fn current<'a>(&'a mut self, thread: TaskId, world: &'a mut dyn World) -> Current<'a> {
        let process = self.threads[&thread].process;
        Current { kernel: self, world, thread, process }
    }
}

/// Returns a death that leaves the run without a verdict.
const fn unsupported(message: String) -> Death {
    Death { kind: DeathKind::Unsupported, message, stack: Vec::new() }
}

/// The kernel at work for one thread.
struct Current<'a> {
    kernel: &'a mut Kernel,
    world: &'a mut dyn World,
    thread: TaskId,
    process: TaskId,
}

impl Current<'_> {
    fn thread(&mut self) -> &mut Thread {
        self.kernel.threads.get_mut(&self.thread).expect("the current thread exists")
    }

    fn process(&mut self) -> &mut Process {
        self.kernel.processes.get_mut(&self.process).expect("the current process exists")
    }

    /// Ends the machine, with the stack of this thread. The first death counts.
    fn die(&mut self, kind: DeathKind, message: String) {
        if self.kernel.death.is_none() {
            let stack = self.stack();
            self.kernel.death = Some(Death { kind, message, stack });
        }
    }
}
