//! The state that a runtime shares with its tasks, and how a task finds it.

pub(crate) mod task;
pub(crate) mod time;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use std::cell::Cell;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use task::Ready;
use time::Clock;

/// One thread uses this at a time. It has locks because wakers must be `Sync`.
pub(crate) struct Shared {
    pub(crate) ready: Mutex<VecDeque<Ready>>,
    pub(crate) clock: Mutex<Clock>,
    rng: Mutex<ChaCha8Rng>,
}

impl Shared {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            ready: Mutex::default(),
            clock: Mutex::default(),
            rng: Mutex::new(ChaCha8Rng::seed_from_u64(seed)),
        }
    }

    pub(crate) fn next_ready(&self) -> Option<Ready> {
        lock(&self.ready).pop_front()
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

thread_local! {
    static CURRENT: Cell<Option<Arc<Shared>>> = const { Cell::new(None) };
}

/// Makes a runtime the current one of this thread, and restores the previous one when it is dropped.
pub(crate) struct EnterGuard(Option<Arc<Shared>>);

impl EnterGuard {
    pub(crate) fn new(shared: &Arc<Shared>) -> Self {
        Self(CURRENT.replace(Some(Arc::clone(shared))))
    }
}

impl Drop for EnterGuard {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

/// Calls a function with the current runtime. The function must not run code of a task.
pub(crate) fn with_current<T>(act: impl FnOnce(&Arc<Shared>) -> T) -> T {
    let shared =
        CURRENT.take().expect("no runtime is running: call this in a task or in `Runtime::block_on`");
    let result = act(&shared);
    CURRENT.set(Some(shared));
    result
}

/// Returns the next number of the sequence that the runtime's seed decides.
///
/// # Panics
///
/// Outside a runtime.
#[must_use]
pub fn random() -> u64 {
    with_current(|shared| lock(&shared.rng).next_u64())
}
