//! Spawns tasks, wakes them, and hands over their results.

use crate::context::{Shared, lock, with_current};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};

type BoxedFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// A task that can run.
pub(crate) enum Ready {
    Spawned(BoxedFuture),
    Woken { slot: usize },
}

pub(crate) struct Task {
    future: BoxedFuture,
    signal: Arc<Signal>,
    waker: Waker,
}

/// What a waker holds. It does not own the task, so wakers in channels form no cycle.
struct Signal {
    slot: usize,
    /// False while the task is in the queue, and after its end.
    waits: AtomicBool,
    shared: Arc<Shared>,
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.waits.swap(false, Relaxed) {
            lock(&self.shared.ready).push_back(Ready::Woken { slot: self.slot });
        }
    }
}

impl Task {
    pub(crate) fn new(future: BoxedFuture, slot: usize, shared: Arc<Shared>) -> Self {
        let signal = Arc::new(Signal { slot, waits: AtomicBool::new(false), shared });
        Self { future, waker: Arc::clone(&signal).into(), signal }
    }

    pub(crate) fn poll(&mut self) -> Poll<()> {
        self.signal.waits.store(true, Relaxed);
        self.future.as_mut().poll(&mut Context::from_waker(&self.waker))
    }
}

impl Drop for Task {
    /// Makes sure that no waker of this task wakes the next one in its slot.
    fn drop(&mut self) {
        let Signal { slot: own, waits, shared } = &*self.signal;
        if !waits.swap(false, Relaxed) {
            lock(&shared.ready).retain(|ready| !matches!(ready, Ready::Woken { slot } if slot == own));
        }
    }
}

/// The result of a task, as a future. If the handle is dropped, the task keeps running.
#[derive(Debug)]
pub struct JoinHandle<T>(Arc<Mutex<Outcome<T>>>);

#[derive(Debug)]
struct Outcome<T> {
    value: Option<T>,
    joiner: Option<Waker>,
}

impl<T> JoinHandle<T> {
    /// Takes the result if the task has finished. Returns it only once.
    pub fn try_join(&mut self) -> Option<T> {
        lock(&self.0).value.take()
    }
}

impl<T> Future for JoinHandle<T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let mut outcome = lock(&self.0);
        outcome.joiner = Some(context.waker().clone());
        outcome.value.take().map_or(Poll::Pending, Poll::Ready)
    }
}

/// Starts a task on the current runtime. It first runs after the tasks that are ready now.
///
/// # Panics
///
/// Outside a runtime.
pub fn spawn<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    with_current(|shared| spawn_on(shared, future))
}

pub(crate) fn spawn_on<T: Send + 'static>(
    shared: &Shared,
    future: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    let outcome = Arc::new(Mutex::new(Outcome { value: None, joiner: None }));
    let handle = JoinHandle(Arc::clone(&outcome));
    // An async block that awaits an unboxed future holds it twice.
    let future = Box::pin(future);
    lock(&shared.ready).push_back(Ready::Spawned(Box::pin(async move {
        let finished = Outcome { value: Some(future.await), joiner: None };
        let before = core::mem::replace(&mut *lock(&outcome), finished);
        if let Some(joiner) = before.joiner {
            joiner.wake();
        }
    })));
    handle
}
