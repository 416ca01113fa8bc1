//! Runs a tokio runtime only inside a call, until none of its tasks can go on.
//!
//! Must not know Raft.

mod blocking;

use crate::clock::Elapsed;
use crate::random::Source;
use blocking::BlockingTasks;
use seaworthy_node::watchdog::{self, Errand};
use sim_core::DeathKind;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::Duration;
use tokio::runtime::{Builder, Handle};
use tokio::sync::Notify;
use tokio::time::{Instant, advance, sleep_until};

/// The most polls of tasks for one event. More mean that the tasks never wait.
const POLLS_MAX: u32 = 200_000;

/// Why no node can run in a build without tokio's flag.
pub(crate) const NO_FLAG: &str = "\
this program was built without `--cfg tokio_unstable`, so tokio takes no seed and no run would repeat
put `rustflags = [\"--cfg\", \"tokio_unstable\"]` under `[build]` in .cargo/config.toml, and run Cargo in \
that package's directory
if RUSTFLAGS, CARGO_ENCODED_RUSTFLAGS or the `rustflags` of a `[target]` table is set, Cargo ignores that \
line: add the flag there too";

pub(crate) struct Runtime {
    /// `None` after the shutdown.
    tokio: Option<tokio::runtime::Runtime>,
    /// What tokio's clock showed at the start.
    origin: Instant,
    /// Is notified when no task can go on.
    idle: Arc<Notify>,
    polls: Arc<AtomicU32>,
    blocking: Arc<BlockingTasks>,
    random: Source,
}

impl Runtime {
    /// Creates a runtime that calls `after_poll` each time that a task yields or ends.
    pub(crate) fn new(seed: u64, after_poll: impl Fn() + Send + Sync + 'static) -> Self {
        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true);
        let random = Source::new(seed);
        let blocking = BlockingTasks::attach(&mut builder, random.clone());

        let idle = Arc::new(Notify::new());
        let parked = Arc::clone(&idle);
        builder.on_thread_park(move || parked.notify_waiters());

        let polls = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&polls);
        let spawned = Arc::clone(&blocking);
        set_unstable_options(&mut builder, seed, move || {
            watchdog::check_host_calls();
            spawned.finish();
            after_poll();
            if counter.fetch_add(1, Ordering::Relaxed) == POLLS_MAX {
                DeathKind::Hang.raise(format!(
                    "endless or busy loop: the node's tasks ran {POLLS_MAX} times without waiting for time, \
                     a message or the disk"
                ));
            }
        });

        let tokio = builder.build().expect("a runtime without I/O needs nothing from the system");
        let context = tokio.enter();
        let origin = Instant::now();
        drop(context);
        Self { tokio: Some(tokio), origin, idle, polls, blocking, random }
    }

    /// Lets time pass, and then calls `feed`, which may spawn and wake tasks. Runs the tasks until they are
    /// idle, and repeats that as long as `feed` returns true.
    ///
    /// # Panics
    ///
    /// With the message and the location of a task that panics.
    pub(crate) fn run(&self, elapsed: Elapsed, mut feed: impl FnMut() -> bool + Send) {
        let tokio = self.tokio.as_ref().expect("a runtime runs only before its shutdown");
        self.polls.store(0, Ordering::Relaxed);
        let steps = async {
            self.pass_time(elapsed).await;
            feed();
            loop {
                self.idle.notified().await;
                if !feed() {
                    break;
                }
            }
        };

        // tokio replaces the panic of a task with one of its own.
        let run = || self.random.during(|| sim_core::catch_first(|| tokio.block_on(steps)));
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
        if let Err(report) = result {
            resume_unwind(Box::new(report));
        }
    }

    async fn pass_time(&self, Elapsed { awake, now }: Elapsed) {
        // While all tasks sleep, tokio advances its clock from timer to timer. It does so by whole
        // milliseconds, so it must begin at one.
        let last_tick = whole_millis(awake);
        let before = self.origin.elapsed();
        if last_tick > before {
            if before != whole_millis(before) {
                self.jump_to(whole_millis(before) + Duration::from_millis(1)).await;
            }
            sleep_until(self.origin + last_tick).await;
        }

        if now > self.origin.elapsed() {
            // The tasks of the last tick must read its time.
            if last_tick > before {
                self.idle.notified().await;
            }
            self.jump_to(now).await;
        }
    }

    async fn jump_to(&self, time: Duration) {
        advance(time.saturating_sub(self.origin.elapsed())).await;
    }

    /// Drops `owner` and all tasks, as a crash does. Their destructors still find the runtime, and their
    /// panics are ignored.
    pub(crate) fn shut_down(&mut self, owner: impl Sized) {
        let Some(tokio) = self.tokio.take() else { return };
        self.blocking.close();
        self.random.during(|| {
            let _ = sim_core::catch_panic(|| {
                let _context = tokio.enter();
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

fn whole_millis(time: Duration) -> Duration {
    Duration::new(time.as_secs(), time.subsec_millis() * 1_000_000)
}

#[cfg(tokio_unstable)]
fn set_unstable_options(builder: &mut Builder, seed: u64, after_poll: impl Fn() + Send + Sync + 'static) {
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
    builder.unhandled_panic(tokio::runtime::UnhandledPanic::ShutdownRuntime);
    builder.on_after_task_poll(move |_| after_poll());
}

#[cfg(not(tokio_unstable))]
fn set_unstable_options(_: &mut Builder, _: u64, _: impl Fn() + Send + Sync + 'static) {
    DeathKind::Unsupported.raise(NO_FLAG.into());
}
