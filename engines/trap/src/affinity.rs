//! Keeps a process on the core of the thread that takes turns with it.
//!
//! The two never need two cores. Linux still gives each its own if one is idle, and every turn then wakes a
//! sleeping core. So the thread is bound to its core, except for the first turns of each period, in which
//! Linux can move it away from a busy one. Only speed depends on this, so it ignores errors.
//!
//! `seaworthy-process` uses the same functions for a node in a child process, so this module exists on every
//! processor.

use core::cell::Cell;
use libc::{cpu_set_t, pid_t};
use std::sync::OnceLock;

/// The turns of one period: about a quarter of a second.
const PERIOD: u32 = 16_384;

/// The number of turns for which the thread is free.
const FREE: u32 = 16;

/// Names the calling thread.
const THIS_THREAD: pid_t = 0;

/// A set of cores, with a bit for each.
type Cores = [usize; size_of::<cpu_set_t>() / size_of::<usize>()];
const WORD_BITS: usize = usize::BITS as usize;

thread_local! {
    /// The core that this thread is bound to.
    static BOUND: Cell<Option<usize>> = const { Cell::new(None) };
    static TURNS: Cell<u32> = const { Cell::new(0) };
}

/// Returns the cores that the user allows, as with `taskset`. The first call precedes all binding.
fn allowed() -> Option<&'static Cores> {
    static ALLOWED: OnceLock<Option<Cores>> = OnceLock::new();
    ALLOWED.get_or_init(|| cores_of(THIS_THREAD)).as_ref()
}

fn cores_of(task: pid_t) -> Option<Cores> {
    let mut cores = Cores::default();
    // SAFETY: Linux writes at most the size of the set.
    let result = unsafe { libc::sched_getaffinity(task, size_of::<Cores>(), (&raw mut cores).cast()) };
    (result == 0).then_some(cores)
}

/// Returns whether the user allows more than one core.
pub fn has_several_cores() -> bool {
    allowed().is_some_and(|cores| cores.iter().map(|word| word.count_ones()).sum::<u32>() > 1)
}

/// Returns whether a thread or a process may run on exactly the cores that the user allows.
pub fn is_free(task: pid_t) -> bool {
    cores_of(task).as_ref() == allowed()
}

/// Returns the core on which the calling thread runs.
pub fn current_core() -> Option<usize> {
    // SAFETY: the call has no arguments.
    usize::try_from(unsafe { libc::sched_getcpu() }).ok()
}

/// Binds a thread or a process to a core, or with `None` frees it.
pub fn bind(task: pid_t, core: Option<usize>) {
    let Some(mut cores) = allowed().copied() else { return };
    if let Some(core) = core {
        cores =
            core::array::from_fn(|word| if word == core / WORD_BITS { 1 << (core % WORD_BITS) } else { 0 });
    }
    // SAFETY: Linux only reads the set, and gets its size.
    unsafe { libc::sched_setaffinity(task, size_of::<Cores>(), (&raw const cores).cast()) };
}

/// Does the same for the calling thread.
pub fn bind_thread(core: Option<usize>) {
    if BOUND.replace(core) != core {
        bind(THIS_THREAD, core);
    }
}

/// Frees the calling thread. Threads and processes that it starts would inherit its core.
pub fn release_thread() {
    bind_thread(None);
}

/// The core of one process.
#[derive(Debug, Default)]
pub struct Affinity(Option<usize>);

impl Affinity {
    /// Puts the calling thread and the process on the same core.
    pub fn before_turn(&mut self, process: pid_t) {
        let turns = (TURNS.get() + 1) % PERIOD;
        TURNS.set(turns);
        if turns < FREE {
            return release_thread();
        }

        if BOUND.get().is_none() {
            bind_thread(current_core());
        }
        if self.0 != BOUND.get() {
            self.0 = BOUND.get();
            bind(process, self.0);
        }
    }

    /// Returns whether the calling thread is bound to the core of the process.
    #[must_use]
    pub fn shares_core(&self) -> bool {
        self.0.is_some() && self.0 == BOUND.get()
    }
}
