//! Runs the closures of `spawn_blocking` in a fixed order, and never at the same time as a task.
//!
//! tokio gets one thread for them, which ends when it has no work. A new thread waits until the task that has
//! caused it yields, and the runtime then waits until that thread ends.

use crate::lock;
use crate::random::Source;
use seaworthy_node::watchdog::{self, Errand, Inside, Scope, Thread};
use sim_core::{DeathKind, PanicReport};
use std::cell::Cell;
use std::panic::resume_unwind;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;
use tokio::runtime::Builder;

/// The real time after which a sleeping closure is taken to wait for a task, which cannot run meanwhile. The
/// watchdog limits one that computes.
const PATIENCE: Duration = Duration::from_secs(10);

thread_local! {
    /// Shows the closures of this thread to the watchdog.
    static WATCH: Cell<Option<(Option<Inside>, Scope)>> = const { Cell::new(None) };
}

#[derive(Default, PartialEq)]
enum Phase {
    #[default]
    NoThread,
    Waiting,
    Running,
    Panicked(PanicReport),
    /// The node has crashed.
    Closed,
}

#[derive(Default)]
pub(super) struct BlockingTasks {
    phase: Mutex<Phase>,
    changed: Condvar,
    /// The event in which the thread was started.
    errand: Mutex<Option<Errand>>,
    thread: Mutex<Option<Thread>>,
}

impl BlockingTasks {
    /// Takes control of the threads of the runtime that `builder` builds.
    pub(super) fn attach(builder: &mut Builder, random: Source) -> Arc<Self> {
        let tasks = Arc::new(Self::default());
        builder.max_blocking_threads(1).thread_keep_alive(Duration::ZERO);

        // tokio asks for the name inside `spawn_blocking`, before it starts the thread.
        let spawning = Arc::clone(&tasks);
        builder.thread_name_fn(move || {
            *lock(&spawning.errand) = Some(Errand::current().without_limit_on_sleep());
            spawning.enter(Phase::Waiting);
            "blocking tasks of a node".into()
        });

        let starting = Arc::clone(&tasks);
        builder.on_thread_start(move || {
            random.install();
            sim_core::mute_panics(true);
            drop(starting.changed.wait_while(lock(&starting.phase), |phase| *phase == Phase::Waiting));
            *lock(&starting.thread) = Some(Thread::current());
            WATCH.set(lock(&starting.errand).take().as_ref().map(Errand::begin));
        });

        let stopping = Arc::clone(&tasks);
        builder.on_thread_stop(move || {
            let panic =
                sim_core::catch_panic(watchdog::check_host_calls).err().or_else(sim_core::take_last_panic);
            WATCH.take();
            stopping.enter(panic.map_or(Phase::NoThread, Phase::Panicked));
        });
        tasks
    }

    fn enter(&self, next: Phase) {
        let mut phase = lock(&self.phase);
        if *phase != Phase::Closed {
            *phase = next;
        }
        self.changed.notify_all();
    }

    /// Runs the closures that wait.
    ///
    /// # Panics
    ///
    /// If one of them panics or does not return.
    pub(super) fn finish(&self) {
        if *lock(&self.phase) != Phase::Waiting {
            return;
        }

        self.enter(Phase::Running);
        match self.await_thread() {
            Phase::Panicked(report) => resume_unwind(Box::new(report)),
            Phase::Running => DeathKind::Unsupported.raise(format!(
                "a closure of `spawn_blocking` has not returned after {PATIENCE:?}: it must not wait for a \
                 task, because no task runs meanwhile"
            )),
            Phase::NoThread | Phase::Waiting | Phase::Closed => {}
        }
    }

    /// Waits until the thread ends or sleeps for too long, and takes its phase.
    fn await_thread(&self) -> Phase {
        let _waiting = Errand::wait();
        let is_running = |phase: &mut Phase| *phase == Phase::Running;
        loop {
            let waited = self.changed.wait_timeout_while(lock(&self.phase), PATIENCE, is_running);
            let (mut phase, _) = waited.unwrap_or_else(PoisonError::into_inner);
            if *phase != Phase::Running || !lock(&self.thread).as_ref().is_some_and(Thread::is_busy) {
                return core::mem::take(&mut *phase);
            }
        }
    }

    /// Lets a thread that still waits end.
    pub(super) fn close(&self) {
        self.enter(Phase::Closed);
    }
}
