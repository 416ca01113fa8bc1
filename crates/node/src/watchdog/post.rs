//! What a thread shows to the watchdog: the call that it is in, and how to replay its run.

use super::probe;
use super::runaway::{ReplayLine, Runaway};
use core::cell::Cell;
use core::num::NonZeroU64;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// What a report says about the runs of a thread.
#[derive(Clone, Default)]
pub struct Context {
    pub(super) replay: Option<ReplayLine>,
    pub(super) seed: Option<u64>,
    pub(super) shrinking: Option<Arc<str>>,
}

/// Gives the thread its earlier context back when it is dropped.
#[must_use = "the context ends with this value"]
pub struct Scope(Context);

impl Context {
    /// Returns the context of this thread, so that another thread can [install](Self::install) it.
    #[must_use]
    pub fn current() -> Self {
        OWN.try_with(|own| own.post.context().clone()).unwrap_or_default()
    }

    /// Makes this the context of the thread.
    pub fn install(self) -> Scope {
        Scope(self.replace())
    }

    /// Says which command replays the following runs. Another thread calls `line`.
    pub fn replay_with(line: impl Fn(&Runaway) -> String + Send + Sync + 'static) -> Scope {
        Self { replay: Some(Arc::new(line)), ..Self::default() }.install()
    }

    /// Names the seed of the following runs, unless they already follow from another one.
    pub fn with_seed(seed: u64) -> Scope {
        let current = Self::current();
        Self { seed: current.seed.or(Some(seed)), ..current }.install()
    }

    /// Says that the following runs are variants of a run with this failure.
    pub fn shrinking(failure: &str) -> Scope {
        Self { shrinking: Some(failure.into()), ..Self::current() }.install()
    }

    fn replace(self) -> Self {
        OWN.try_with(|own| core::mem::replace(&mut *own.post.context(), self)).unwrap_or_default()
    }
}

impl Drop for Scope {
    fn drop(&mut self) {
        core::mem::take(&mut self.0).replace();
    }
}

/// The part of a thread's state that the watchdog reads.
pub(super) struct Post {
    /// Tells the thread from all others. It is not 0.
    pub(super) number: u32,
    word: AtomicU64,
    context: Mutex<Context>,
}

impl Post {
    /// Returns the current call, with a serial number in the upper bits.
    pub(super) fn word(&self) -> Option<NonZeroU64> {
        NonZeroU64::new(self.word.load(Ordering::Relaxed))
    }

    pub(super) fn context(&self) -> MutexGuard<'_, Context> {
        self.context.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct Own {
    post: Arc<Post>,
    /// The number of its watched calls.
    calls: Cell<u64>,
}

static THREADS: AtomicU32 = AtomicU32::new(0);

thread_local! {
    static OWN: Own = {
        let number = THREADS.fetch_add(1, Ordering::Relaxed).wrapping_add(1).max(1);
        let post = Post { number, word: AtomicU64::new(0), context: Mutex::default() };
        Own { post: Arc::new(post), calls: Cell::new(0) }
    };
}

/// Shows the 41 bits of this thread's call, or that it is in none. Calls `enlist` before its first call.
#[inline]
pub(super) fn show(call: Option<u64>, enlist: fn(Arc<Post>)) {
    // The variable is gone if the destructor of another one drops a node.
    let _ = OWN.try_with(|Own { post, calls }| {
        let Some(call) = call else {
            probe::mark(0);
            return post.word.store(0, Ordering::Relaxed);
        };

        let serial = calls.replace(calls.get() + 1);
        if serial == 0 {
            enlist(Arc::clone(post));
        }
        post.word.store(1 << 63 | serial << 41 | call, Ordering::Relaxed);
        probe::mark(post.number);
    });
}
