//! What an engine offers: instances of a compiled program that run one step at a time.

use crate::DeathKind;
use crate::program::{Frame, Stall, Stalls, Thread};

/// A compiled program.
pub trait Module: Send + Sync {
    /// Returns an instance whose initialisers have run. It is a function of `variant`, which decides the
    /// randomness and the time that they see. The first step of an instance has a later time than they do.
    ///
    /// # Errors
    ///
    /// If the program dies in an initialiser.
    fn start(&self, variant: u8) -> Result<Box<dyn Instance>, Death>;

    /// Like [`Module::start`], but the initialisers see the name and address of `node`, not those of node 0.
    ///
    /// # Errors
    ///
    /// If the program dies in an initialiser.
    fn start_on(&self, _node: usize, variant: u8) -> Result<Box<dyn Instance>, Death> {
        self.start(variant)
    }
}

impl dyn Module {
    /// The number of variants that [`Module::start`] is usually asked for.
    pub const VARIANTS: u8 = 8;
}

/// A running program. All that it does is a function of its node, its variant and its steps.
pub trait Instance: Send {
    /// Runs all threads until none can run, and adds what they do to `outputs`, in order. Each thread that
    /// reaches a stall point [visits](Stalls::visit) `stalls`. Returns the time of the program's next timer,
    /// if it has one. A thread that polls or computes for long pauses, and has a timer too.
    ///
    /// # Errors
    ///
    /// If the program dies. `outputs` has what it did until then, and the instance must not be used again.
    fn step(
        &mut self,
        input: Input<'_>,
        stalls: &mut Stalls,
        outputs: &mut Vec<Output>,
    ) -> Result<Option<u64>, Death>;

    /// Returns a copy that continues exactly like this instance.
    fn copy(&self) -> Box<dyn Instance>;

    /// Returns the threads with the program's own code on their stacks, oldest first. This changes nothing.
    fn threads(&self) -> Vec<Thread>;

    /// Returns whether a thread has passed the work limit, and runs much slower than on a real machine.
    fn is_slowed(&self) -> bool {
        false
    }
}

/// What a program gets in one step.
#[derive(Clone, Copy, Debug)]
pub struct Input<'a> {
    /// Its clock, in nanoseconds. It never goes back. Its timers go by this time.
    pub now: u64,
    /// What its wall clock adds to that, in nanoseconds.
    pub wall_offset: u64,
    /// The source of all its randomness in this step. Earlier steps have no influence on what it draws.
    pub random: u64,
    /// The frames for it, one after the other. There are none if only a timer is due.
    pub frames: &'a [u8],
}

/// Something that a program did in a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// It sent a frame to the simulator.
    Frame(Vec<u8>),
    /// It printed a line, here without its end.
    Line(String),
    /// It printed too much, so the engine has shortened the last line or drops the next ones.
    LogCut,
    /// The next frame comes from a call in this line, if its own code has made the call.
    At(Option<Frame>),
    /// These calls in its own code, innermost first, cause the next message, write or applied entry.
    Origin(Vec<Frame>),
    /// A thread stalled. It waits until a frame names its `id`.
    Stalled {
        /// The number of the stall, which is unique in this instance.
        id: u32,
        /// Where and how long.
        stall: Stall,
    },
}

/// The end of a program: a panic, an exit, an endless loop or runaway memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Death {
    /// How the program ended.
    pub kind: DeathKind,
    /// What happened, in one line without addresses.
    pub message: String,
    /// The program's own frames of the thread that was running, innermost first.
    pub stack: Vec<Frame>,
}

impl Death {
    /// What ends the message of a death whose cause is a real file that has changed or is gone.
    pub const HOST_CHANGED: &str = "; the host has changed during this command";

    /// The message of a program that is in an endless loop.
    pub const ENDLESS_LOOP: &str = "endless or busy loop: the program keeps running and never waits";

    /// The beginning of the message of a program that has used up its memory.
    pub const OUT_OF_MEMORY: &str = "out of memory";
}
