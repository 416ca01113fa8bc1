//! Runs the closures of `spawn_blocking` in their order, and never at the same time as a task.
//!
//! tokio gets one thread for them, which ends when it has no work. The seed decides when a new thread begins:
//! when the task that has caused it yields, or only when all tasks are idle. The runtime then waits until
//! that thread ends.
//!
//! A further thread sleeps in a closure of ours. While any closure is unfinished, tokio does not advance its
//! paused clock by itself, and names its next timer instead.

use crate::lock;
use crate::random::Source;
use seaworthy_node::watchdog::{self, Errand, Inside, Scope, Thread};
use sim_core::{DeathKind, PanicReport, RandomStream};
use std::cell::Cell;
use std::panic::resume_unwind;
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;
use tokio::runtime::{Builder, Handle};

/// The name of the thread that holds the clock.
const HOLDER: &str = "clock of a node";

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
    /// A thread waits for the current task to yield.
    Waiting,
    /// A thread waits for all tasks to be idle.
    PutOff,
    Running,
    /// The simulator has ended a closure, for example because it calls the host without end.
    Raised(PanicReport),
    /// The node has crashed.
    Closed,
}

/// The thread that holds the clock.
struct Holder {
    /// Gets a message when its closure has begun.
    begun: Option<Receiver<()>>,
    /// Ends its closure when it is dropped.
    _release: SyncSender<()>,
}

#[derive(Default)]
pub(super) struct BlockingTasks {
    phase: Mutex<Phase>,
    changed: Condvar,
    /// The event in which the thread was started.
    errand: Mutex<Option<Errand>>,
    thread: Mutex<Option<Thread>>,
    holder: Mutex<Option<Holder>>,
    /// The last panic in a closure. tokio does not say whether the closure has caught it.
    panic: Mutex<Option<PanicReport>>,
}

impl BlockingTasks {
    /// Takes control of the threads of the runtime that `builder` builds.
    pub(super) fn attach(builder: &mut Builder, seed: u64, random: Source) -> Arc<Self> {
        let tasks = Arc::new(Self::default());
        builder.max_blocking_threads(2).thread_keep_alive(Duration::ZERO);

        // tokio asks for the name inside `spawn_blocking`, before it starts the thread.
        let spawning = Arc::clone(&tasks);
        let draws = Mutex::new(RandomStream::new(seed, "closures", 0));
        builder.thread_name_fn(move || {
            if lock(&spawning.holder).is_none() {
                return HOLDER.into();
            }
            *lock(&spawning.errand) = Some(Errand::current().without_limit_on_sleep());
            spawning.enter(if lock(&draws).coin() { Phase::PutOff } else { Phase::Waiting });
            "blocking tasks of a node".into()
        });

        let starting = Arc::clone(&tasks);
        builder.on_thread_start(move || {
            if !is_holder() {
                random.install();
                starting.begin_thread();
            }
        });
        let stopping = Arc::clone(&tasks);
        builder.on_thread_stop(move || {
            if !is_holder() {
                stopping.end_thread();
            }
        });
        tasks
    }

    /// Starts the thread that holds the clock. It must be the first one.
    pub(super) fn hold_clock(&self, runtime: &Handle) {
        let (begin, begun) = mpsc::sync_channel(1);
        let (release, released) = mpsc::sync_channel(0);
        runtime.spawn_blocking(move || {
            _ = begin.send(());
            _ = released.recv();
        });
        *lock(&self.holder) = Some(Holder { begun: Some(begun), _release: release });
    }

    fn begin_thread(&self) {
        sim_core::mute_panics(true);
        let waits = |phase: &mut Phase| matches!(phase, Phase::Waiting | Phase::PutOff);
        drop(self.changed.wait_while(lock(&self.phase), waits));
        *lock(&self.thread) = Some(Thread::current());
        WATCH.set(lock(&self.errand).take().as_ref().map(Errand::begin));
    }

    fn end_thread(&self) {
        if let Some(report) = sim_core::take_last_panic() {
            *lock(&self.panic) = Some(report);
        }
        let raised = sim_core::catch_panic(watchdog::check_host_calls).err();
        WATCH.take();
        self.enter(raised.map_or(Phase::NoThread, Phase::Raised));
    }

    fn enter(&self, next: Phase) {
        let mut phase = lock(&self.phase);
        if *phase != Phase::Closed {
            *phase = next;
        }
        self.changed.notify_all();
    }

    /// Returns whether closures wait until all tasks are idle.
    pub(super) fn is_put_off(&self) -> bool {
        *lock(&self.phase) == Phase::PutOff
    }

    /// Takes the last panic in a closure.
    pub(super) fn take_panic(&self) -> Option<PanicReport> {
        lock(&self.panic).take()
    }

    /// Runs the closures that wait, and returns whether there were any.
    ///
    /// # Panics
    ///
    /// To end the run without a verdict, if one of them does not return.
    pub(super) fn finish(&self) -> bool {
        if !matches!(*lock(&self.phase), Phase::Waiting | Phase::PutOff) {
            return false;
        }

        // The new thread would otherwise take the closure that holds the clock.
        let begun = lock(&self.holder).as_mut().and_then(|holder| holder.begun.take());
        if let Some(begun) = begun {
            let _waiting = Errand::wait();
            _ = begun.recv();
        }

        self.enter(Phase::Running);
        match self.await_thread() {
            Phase::Raised(report) => resume_unwind(Box::new(report)),
            Phase::Running => DeathKind::Unsupported.raise(format!(
                "a closure of `spawn_blocking` has not returned after {PATIENCE:?}: it must not wait for a \
                 task, because no task runs meanwhile"
            )),
            Phase::NoThread | Phase::Waiting | Phase::PutOff | Phase::Closed => true,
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

    /// Lets the threads end.
    pub(super) fn close(&self) {
        self.enter(Phase::Closed);
        lock(&self.holder).take();
    }
}

#[expect(clippy::disallowed_methods, reason = "the name is our own, and the same in each run")]
fn is_holder() -> bool {
    std::thread::current().name() == Some(HOLDER)
}
