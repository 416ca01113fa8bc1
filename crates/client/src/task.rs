//! The task that is being polled: its time limit, its identifier and its revision.

use crate::Result;
use crate::events::Events;
use crate::protocol::Request;
use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

/// The time that a task without a limit has left. `Duration::MAX` would overflow in other libraries.
const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);

thread_local! {
    static CURRENT: RefCell<Option<Rc<Task>>> = const { RefCell::new(None) };
}

pub(crate) struct Task {
    events: Arc<Events>,
    limit: Duration,
    deadline: Cell<Option<Instant>>,
    revision: Cell<Option<u64>>,
    write_id: String,
}

impl Task {
    /// Runs a future as the task of a request.
    pub(crate) async fn run<T>(events: Arc<Events>, request: &Request, future: impl Future<Output = T>) -> T {
        let task = Rc::new(Self {
            events,
            limit: Duration::from_millis(request.timeout_ms),
            deadline: Cell::new(None),
            revision: Cell::new(None),
            write_id: request.id.clone().unwrap_or_default(),
        });
        task.restart_limit();

        let mut future = pin!(future);
        poll_fn(|context| {
            CURRENT.set(Some(Rc::clone(&task)));
            let poll = future.as_mut().poll(context);
            CURRENT.set(None);
            poll
        })
        .await
    }

    #[track_caller]
    pub(crate) fn current() -> Rc<Self> {
        let task = CURRENT.with_borrow(Clone::clone);
        task.expect("only an operation may call this function, and not from a task or thread that it spawns")
    }

    pub(crate) fn restart_limit(&self) {
        self.deadline.set(Instant::now().checked_add(self.limit));
    }

    pub(crate) fn remove_limit(&self) {
        self.deadline.set(None);
    }

    /// Lets the task be polled again at this time or earlier.
    pub(crate) fn wake_by(&self, time: Instant) {
        self.events.wake_by(time);
    }

    pub(crate) fn revision(&self) -> Option<u64> {
        self.revision.get()
    }
}

/// Runs a future, and drops it at the deadline of the current task.
pub(crate) async fn within_limit<T>(future: impl Future<Output = Result<T>>) -> Result<T> {
    let task = Task::current();
    let mut future = pin!(future);
    poll_fn(|context| {
        // The future goes first: a late result is better than none, and a poll may move the deadline.
        let poll = future.as_mut().poll(context);
        if let (Poll::Pending, Some(deadline)) = (&poll, task.deadline.get()) {
            time_left()?;
            task.events.wake_by(deadline);
        }
        poll
    })
    .await
}

/// Returns the time that the current operation has left, or an error if there is none. A watch has a year.
///
/// Only a blocking call needs it: an async one is cancelled.
///
/// # Panics
/// Outside an operation, and in a task or thread that an operation has spawned.
#[track_caller]
pub fn time_left() -> io::Result<Duration> {
    let deadline = Task::current().deadline.get();
    let left = deadline.map_or(YEAR, |deadline| deadline.saturating_duration_since(Instant::now()));
    if left.is_zero() { Err(io::ErrorKind::TimedOut.into()) } else { Ok(left) }
}

/// Returns the identifier of the current write, if the client [deduplicates](crate::Client::deduplicates).
///
/// # Panics
/// Outside an operation, and in a task or thread that an operation has spawned.
#[track_caller]
#[must_use]
pub fn write_id() -> String {
    Task::current().write_id.clone()
}

/// Reports the revision of the whole store that the current operation on a key has made or read.
///
/// The simulator checks that revisions never go back, and that each write has a new one.
///
/// # Panics
/// Outside an operation, and in a task or thread that an operation has spawned.
#[track_caller]
pub fn revision(revision: u64) {
    Task::current().revision.set(Some(revision));
}
