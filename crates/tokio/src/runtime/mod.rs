//! Runs a tokio runtime only inside a call, until none of its tasks can go on.
//!
//! Must not know Raft.

mod blocking;
mod panics;
#[cfg_attr(not(tokio_unstable), path = "no_flag.rs")]
mod unstable;

use crate::random::Source;
use blocking::BlockingTasks;
use seaworthy_node::watchdog::{self, Errand};
use sim_core::DeathKind;
use std::panic::resume_unwind;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::task::{Context, Waker};
use std::thread;
use std::time::Duration;
use tokio::runtime::{Builder, Handle};
use tokio::time::{Instant, advance};
use unstable::EventLoop;

/// The most polls of tasks for one event. More mean that the tasks never wait.
const POLLS_MAX: u32 = 200_000;

/// A closure is put off for at most this many polls of one event.
const PUT_OFF_POLLS_MAX: u32 = 1_000;

const RUNS: &str = "a runtime runs only before its shutdown";

/// Why no node can run in a build without tokio's flag.
pub(crate) const NO_FLAG: &str = "\
this program was built without `--cfg tokio_unstable`, so tokio takes no seed and no run would repeat
put `rustflags = [\"--cfg\", \"tokio_unstable\"]` under `[build]` in .cargo/config.toml, and run Cargo in \
that package's directory
if RUSTFLAGS, CARGO_ENCODED_RUSTFLAGS or the `rustflags` of a `[target]` table is set, Cargo ignores that \
line: add the flag there too";

/// What the runtime calls each time that a task yields or ends, and after the closures of `spawn_blocking`.
/// Its argument says whether such a closure has been put off.
type AfterPoll = Arc<dyn Fn(bool) + Send + Sync>;

pub(crate) struct Runtime {
    /// `None` after the shutdown.
    tokio: Option<EventLoop>,
    /// What tokio's clock showed at the start.
    origin: Instant,
    polls: Arc<AtomicU32>,
    after_poll: AfterPoll,
    blocking: Arc<BlockingTasks>,
    random: Source,
}

impl Runtime {
    pub(crate) fn new(seed: u64, after_poll: AfterPoll) -> Self {
        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true);
        let random = Source::new(seed);
        let blocking = BlockingTasks::attach(&mut builder, seed, random.clone());

        let polls = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&polls);
        let spawned = Arc::clone(&blocking);
        let hook = Arc::clone(&after_poll);
        let tokio = unstable::build(builder, seed, move || {
            watchdog::check_host_calls();
            let polls = counter.fetch_add(1, Ordering::Relaxed);
            // A task that yields until the closure has ended is never idle.
            let is_put_off = spawned.is_put_off() && polls < PUT_OFF_POLLS_MAX;
            if !is_put_off {
                spawned.finish();
            }
            hook(is_put_off);
            if polls == POLLS_MAX {
                DeathKind::Hang.raise(format!(
                    "endless or busy loop: the node's tasks ran {POLLS_MAX} times without waiting for time, \
                     a message or the disk"
                ));
            }
        });

        blocking.hold_clock(tokio.handle());
        let context = tokio.handle().enter();
        let origin = Instant::now();
        drop(context);
        Self { tokio: Some(tokio), origin, polls, after_poll, blocking, random }
    }

    /// Lets time pass until `now`, and then calls `feed`, which may spawn and wake tasks. Runs the tasks
    /// until they are idle, and repeats that as long as `feed` returns true. Returns the time until tokio
    /// must look at its timers again.
    ///
    /// # Panics
    ///
    /// With the message and the location of a task that panics.
    pub(crate) fn run(&mut self, now: Duration, feed: impl FnMut() -> bool + Send) -> Option<Duration> {
        let random = self.random.clone();
        let blocking = Arc::clone(&self.blocking);
        // tokio replaces the panic of a task with one of its own.
        let run = || random.during(|| sim_core::catch_first(|| self.run_until_idle(now, feed)));

        // A thread cannot drive two runtimes, and the caller may be an async test.
        let result = if Handle::try_current().is_ok() {
            let errand = Errand::current();
            let run = || {
                let _inside = errand.begin();
                run()
            };
            let _waiting = Errand::wait();
            thread::scope(|scope| scope.spawn(run).join().expect("the thread catches its panics"))
        } else {
            run()
        };

        let in_closure = blocking.take_panic();
        result.unwrap_or_else(|report| {
            // The task has only passed that panic on.
            let cause = in_closure.filter(|first| report.message.contains(&format!("{:?}", first.message)));
            resume_unwind(Box::new(panics::repeatable(cause.unwrap_or(report))))
        })
    }

    fn run_until_idle(&mut self, now: Duration, mut feed: impl FnMut() -> bool) -> Option<Duration> {
        self.polls.store(0, Ordering::Relaxed);
        self.enter(|| {
            // It sets the clock at its first poll, and then only yields.
            let jump = pin!(advance(now.saturating_sub(self.origin.elapsed())));
            _ = jump.poll(&mut Context::from_waker(Waker::noop()));
        });

        // The timers come first, because they were due before the event.
        self.run_tasks();
        self.enter(&mut feed);
        loop {
            let sleep = self.run_tasks();
            if !self.enter(&mut feed) {
                return sleep;
            }
        }
    }

    /// Runs all tasks and closures that can go on, and returns the time until the next timer.
    fn run_tasks(&mut self) -> Option<Duration> {
        let tokio = self.tokio.as_mut().expect(RUNS);
        loop {
            let sleep = tokio.next_sleep();
            if sleep == Some(Duration::ZERO) {
                tokio.tick(usize::MAX);
            } else if self.blocking.finish() {
                (self.after_poll)(false);
            } else {
                return sleep;
            }
        }
    }

    fn enter<T>(&self, body: impl FnOnce() -> T) -> T {
        let _context = self.tokio.as_ref().expect(RUNS).handle().enter();
        body()
    }

    /// Drops `owner` and all tasks, as a crash does. Their destructors still find the runtime, and their
    /// panics are ignored.
    pub(crate) fn shut_down(&mut self, owner: impl Sized) {
        let Some(tokio) = self.tokio.take() else { return };
        self.blocking.close();
        self.random.during(|| {
            let _ = sim_core::catch_panic(|| {
                let _context = tokio.handle().enter();
                drop(owner);
            });
            // An ordinary drop would panic inside an async test.
            let _ = sim_core::catch_panic(|| tokio.shutdown_background());
        });
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        self.shut_down(());
    }
}
