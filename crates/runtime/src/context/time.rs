//! Virtual time: the clock, sleeps and timeouts. A point in time is the duration since the runtime started.

use crate::context::{Shared, lock, with_current};
use core::fmt;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

#[derive(Default)]
pub(crate) struct Clock {
    pub(crate) now: Duration,
    /// By deadline and ticket.
    sleepers: BTreeMap<(Duration, u64), Waker>,
    last_ticket: u64,
}

impl Clock {
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.sleepers.first_key_value().map(|((deadline, _), _)| *deadline)
    }

    /// Moves the clock forward, and removes the first sleeper that is due.
    pub(crate) fn next_due(&mut self, time: Duration) -> Option<Waker> {
        self.now = self.now.max(time);
        Some(self.sleepers.first_entry().filter(|first| first.key().0 <= self.now)?.remove())
    }
}

/// Returns the virtual time. It stands still while tasks run.
///
/// # Panics
///
/// Outside a runtime, as do [`sleep`], [`sleep_until`], [`timeout`] and [`timeout_at`].
#[must_use]
pub fn now() -> Duration {
    with_current(|shared| lock(&shared.clock).now)
}

/// Waits for a duration, counted from this call.
pub fn sleep(duration: Duration) -> Sleep {
    sleep_until(now().saturating_add(duration))
}

/// Waits until [`now`] reaches the deadline. If it has already, the task continues without yielding.
pub fn sleep_until(deadline: Duration) -> Sleep {
    Sleep { deadline, ticket: None, shared: with_current(Arc::clone) }
}

/// The future of [`sleep`] and [`sleep_until`]. Dropping it removes its deadline.
#[must_use = "a sleep does nothing until it is awaited"]
pub struct Sleep {
    deadline: Duration,
    /// Orders equal deadlines. `None` until the sleep first waits.
    ticket: Option<u64>,
    shared: Arc<Shared>,
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let Self { deadline, ticket, shared } = self.get_mut();
        let mut clock = lock(&shared.clock);
        if *deadline <= clock.now {
            return Poll::Ready(());
        }
        let ticket = *ticket.get_or_insert_with(|| {
            clock.last_ticket += 1;
            clock.last_ticket
        });
        clock.sleepers.insert((*deadline, ticket), context.waker().clone());
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket {
            lock(&self.shared.clock).sleepers.remove(&(self.deadline, ticket));
        }
    }
}

impl fmt::Debug for Sleep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sleep").field("deadline", &self.deadline).finish_non_exhaustive()
    }
}

/// Waits for a future for at most a duration, counted from this call.
pub fn timeout<F: Future>(duration: Duration, future: F) -> Timeout<F> {
    Timeout { future: Box::pin(future), limit: sleep(duration) }
}

/// Waits for a future until a deadline.
pub fn timeout_at<F: Future>(deadline: Duration, future: F) -> Timeout<F> {
    Timeout { future: Box::pin(future), limit: sleep_until(deadline) }
}

/// The future of [`timeout`] and [`timeout_at`]. A result that is ready wins over a deadline that has passed.
#[derive(Debug)]
#[must_use = "a timeout does nothing until it is awaited"]
pub struct Timeout<F> {
    future: Pin<Box<F>>,
    limit: Sleep,
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, Elapsed>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match self.future.as_mut().poll(context) {
            Poll::Ready(value) => Poll::Ready(Ok(value)),
            Poll::Pending => Pin::new(&mut self.limit).poll(context).map(|()| Err(Elapsed)),
        }
    }
}

/// The error of a [`Timeout`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Elapsed;

impl fmt::Display for Elapsed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the deadline has passed")
    }
}

impl core::error::Error for Elapsed {}
