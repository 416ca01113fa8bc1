//! The state of a machine, and the thread for which it works.
//!
//! Each child module owns a part of that state, and adds its system calls to [`Current`].

mod call;
mod descriptors;
mod files;
mod identity;
mod memory;
mod processor;
mod scheduler;
mod signals;
mod stalls;
mod tasks;
mod time;

use crate::setup::Setup;
use crate::world::World;
use call::Incomplete;
use descriptors::Descriptors;
use files::Files;
use memory::Spaces;
use scheduler::Scheduler;
use seaworthy_program::{Death, DeathKind};
use sim_core::RandomStream;
use stalls::AllBreakpoints;
use std::collections::BTreeMap;
use std::sync::Arc;
use tasks::{Process, Thread};

/// The id of a thread. A process has that of its first thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct TaskId(i32);

impl TaskId {
    /// The process that adopts orphans. It never runs.
    const INIT: Self = Self(1);

    /// The first program. The machine ends with it.
    const FIRST: Self = Self(100);

    const fn word(self) -> u64 {
        self.0.cast_unsigned() as u64
    }
}

/// What a machine learns each time that it runs.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    /// Its monotonic clock, in nanoseconds. It never goes back.
    pub now: u64,
    /// What its wall clock adds to that, apart from the date.
    pub wall_offset: u64,
    /// The source of all its randomness in this step. Earlier steps have no influence on what it draws.
    pub random: u64,
}

/// A running machine. Its clone continues exactly like it, if it [can be copied](Self::can_copy).
#[derive(Clone, Debug)]
pub struct Kernel {
    setup: Arc<Setup>,
    /// The monotonic clock. It can be a little ahead of that of the simulation.
    now: u64,
    booted_at: u64,
    /// What the wall clock adds to it.
    wall_offset: u64,
    random: RandomStream,
    scheduler: Scheduler,
    threads: BTreeMap<TaskId, Thread>,
    processes: BTreeMap<TaskId, Process>,
    last_id: TaskId,
    spaces: Spaces,
    descriptors: Descriptors,
    files: Files,
    breakpoints: AllBreakpoints,
    /// How the machine has ended.
    death: Option<Death>,
    exit_status: Option<u8>,
}

impl Kernel {
    /// Loads the first program. It begins with the first [run](Self::run), which may be in the same step.
    ///
    /// # Errors
    ///
    /// If the program cannot be loaded, or the real machine cannot run any. That is no verdict.
    pub fn boot(setup: Arc<Setup>, step: Step, world: &mut dyn World) -> Result<Self, Death> {
        processor::check().map_err(unsupported)?;

        let mut random = RandomStream::new(step.random, "boot", 0);
        let mut kernel = Self {
            setup,
            now: step.now,
            booted_at: step.now,
            wall_offset: time::FIRST_DAY + step.wall_offset,
            scheduler: Scheduler::new(&mut random),
            random,
            threads: BTreeMap::from([(TaskId::FIRST, Thread::first())]),
            processes: BTreeMap::from([(TaskId::FIRST, Process::first())]),
            last_id: TaskId::FIRST,
            spaces: Spaces::default(),
            descriptors: Descriptors::default(),
            files: Files::default(),
            breakpoints: AllBreakpoints::default(),
            death: None,
            exit_status: None,
        };

        let started = kernel.current(TaskId::FIRST, world).start_first_program();
        match started {
            Ok(()) => Ok(kernel),
            Err(Incomplete::Unsupported(why)) => Err(unsupported(why)),
            Err(other) => Err(unsupported(format!("`{}` cannot start: {other}", kernel.setup.command[0]))),
        }
    }

    /// Returns whether a clone has its own memory. It does unless a program has shared memory without a file.
    /// Otherwise the clone ends without a verdict.
    #[must_use]
    pub fn can_copy(&self) -> bool {
        self.spaces.can_copy()
    }

    /// Returns the status of the first program, if the machine has ended because that has exited.
    #[must_use]
    pub const fn exit_status(&self) -> Option<u8> {
        self.exit_status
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
