//! Runs the closures of `spawn_blocking` in a fixed order, and never at the same time as a task.
//!
//! tokio gets one thread for them, which ends when it has no work. A new thread waits until the task that has
//! caused it yields, and the runtime then waits until that thread ends.

use crate::lock;
use crate::random::Source;
use sim_core::{DeathKind, PanicReport};
use std::panic::resume_unwind;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;
use tokio::runtime::Builder;

/// The real time after which a closure is taken to wait for a task, which cannot run meanwhile.
const PATIENCE: Duration = Duration::from_secs(10);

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
}

impl BlockingTasks {
    /// Takes control of the threads of the runtime that `builder` builds.
    pub(super) fn attach(builder: &mut Builder, random: Source) -> Arc<Self> {
        let tasks = Arc::new(Self::default());
        builder.max_blocking_threads(1).thread_keep_alive(Duration::ZERO);

        // tokio asks for the name inside `spawn_blocking`, before it starts the thread.
        let spawning = Arc::clone(&tasks);
        builder.thread_name_fn(move || {
            spawning.enter(Phase::Waiting);
            "blocking tasks of a node".into()
        });

        let starting = Arc::clone(&tasks);
        builder.on_thread_start(move || {
            random.install();
            sim_core::mute_panics(true);
            drop(starting.changed.wait_while(lock(&starting.phase), |phase| *phase == Phase::Waiting));
        });

        let stopping = Arc::clone(&tasks);
        builder.on_thread_stop(move || {
            stopping.enter(sim_core::take_last_panic().map_or(Phase::NoThread, Phase::Panicked));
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
        let is_running = |phase: &mut Phase| *phase == Phase::Running;
        let waited = self.changed.wait_timeout_while(lock(&self.phase), PATIENCE, is_running);
        let (mut phase, _) = waited.unwrap_or_else(PoisonError::into_inner);
        let result = core::mem::take(&mut *phase);
        drop(phase);

        match result {
            Phase::Panicked(report) => resume_unwind(Box::new(report)),
            Phase::Running => DeathKind::Unsupported.raise(format!(
                "a closure of `spawn_blocking` has not returned after {PATIENCE:?}: it must not wait for a \
                 task, because no task runs meanwhile"
            )),
            Phase::NoThread | Phase::Waiting | Phase::Closed => {}
        }
    }

    /// Lets a thread that still waits end.
    pub(super) fn close(&self) {
        self.enter(Phase::Closed);
    }
}
