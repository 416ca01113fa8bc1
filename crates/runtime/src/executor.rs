//! Owns the tasks and runs them.

use crate::context::task::{JoinHandle, Ready, Task, spawn_on};
use crate::context::{EnterGuard, Shared, lock};
use core::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

/// A set of tasks with a virtual clock and a random sequence.
pub struct Runtime {
    shared: Arc<Shared>,
    slots: Vec<Option<Task>>,
    free_slots: Vec<usize>,
}

impl Runtime {
    /// The number of polls at one point in time after which the runtime reports a livelock.
    pub const POLLS_MAX: u32 = 1_000_000;

    /// Returns an empty runtime at time zero. The seed decides what [`random`](crate::random) returns.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self { shared: Arc::new(Shared::new(seed)), slots: Vec::new(), free_slots: Vec::new() }
    }

    /// Adds a task. It does not run yet.
    pub fn spawn<T: Send + 'static>(
        &self,
        future: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        spawn_on(&self.shared, future)
    }

    /// Returns the virtual time.
    #[must_use]
    pub fn now(&self) -> Duration {
        lock(&self.shared.clock).now
    }

    /// Returns the earliest time that a task waits for. It is always later than [`Runtime::now`].
    #[must_use]
    pub fn next_deadline(&self) -> Option<Duration> {
        lock(&self.shared.clock).next_deadline()
    }

    /// Sets the clock, and wakes the tasks whose deadline has come. They do not run yet. A time in the past
    /// is ignored.
    pub fn advance_to(&mut self, time: Duration) {
        for waker in core::iter::from_fn(|| lock(&self.shared.clock).next_due(time)) {
            waker.wake();
        }
    }

    /// Runs tasks until all of them wait. The time stands still.
    ///
    /// # Panics
    ///
    /// If a task panics: it is dropped, and others can run again. Also after [`Runtime::POLLS_MAX`] polls.
    pub fn run_until_idle(&mut self) {
        let _entered = EnterGuard::new(&self.shared);
        let mut polls = 0;
        while self.poll_next() {
            count(&mut polls);
        }
    }

    /// Runs a future and all tasks until it is ready. When all wait, the clock jumps to the next deadline.
    ///
    /// # Panics
    ///
    /// As [`Runtime::run_until_idle`] does, and if all wait and there is no deadline.
    pub fn block_on<T>(&mut self, future: impl Future<Output = T>) -> T {
        let _entered = EnterGuard::new(&self.shared);
        let woken = Arc::new(Flag(AtomicBool::new(true)));
        let waker = Waker::from(Arc::clone(&woken));
        let mut future = pin!(future);

        let mut polls = 0;
        loop {
            if woken.0.swap(false, Relaxed)
                && let Poll::Ready(value) = future.as_mut().poll(&mut Context::from_waker(&waker))
            {
                return value;
            }

            if self.poll_next() || woken.0.load(Relaxed) {
                count(&mut polls);
            } else {
                self.advance_to(
                    self.next_deadline().expect("deadlock: all tasks wait, and none has a deadline"),
                );
                polls = 0;
            }
        }
    }

    /// Polls the first task that is ready. Returns whether there was one.
    fn poll_next(&mut self) -> bool {
        let (slot, mut task) = match self.shared.next_ready() {
            None => return false,
            Some(Ready::Woken { slot }) => {
                (slot, self.slots[slot].take().expect("a task that ends leaves the queue"))
            }
            Some(Ready::Spawned(future)) => {
                let slot = self.free_slots.pop().unwrap_or_else(|| {
                    self.slots.push(None);
                    self.slots.len() - 1
                });
                (slot, Task::new(future, slot, Arc::clone(&self.shared)))
            }
        };

        match task.poll() {
            Poll::Pending => self.slots[slot] = Some(task),
            Poll::Ready(()) => self.free_slots.push(slot),
        }
        true
    }
}

fn count(polls: &mut u32) {
    *polls += 1;
    assert!(
        *polls < Runtime::POLLS_MAX,
        "livelock: tasks were polled {polls} times while the time stood still"
    );
}

/// The waker of the future in [`Runtime::block_on`].
struct Flag(AtomicBool);

impl Wake for Flag {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Relaxed);
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        // A destructor in a task may read the time or spawn another task.
        let _entered = EnterGuard::new(&self.shared);
        for task in self.slots.drain(..).chain([None]) {
            drop(task);
            while self.shared.next_ready().is_some() {}
        }
    }
}

impl fmt::Debug for Runtime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Runtime").field("now", &self.now()).finish_non_exhaustive()
    }
}
