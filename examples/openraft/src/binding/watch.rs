//! A watch channel that wakes its receivers in the order in which they began to wait.
//!
//! tokio's picks that order at random as soon as any crate in the build enables its feature `rt` or `macros`.

use openraft::rt::watch::{RecvError, SendError};
use openraft::rt::{self, OptionalSend, OptionalSync};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard};
use std::task::{Poll, Waker};

pub(crate) struct Watch;

pub(crate) struct Sender<T>(Arc<Channel<T>>);

pub(crate) struct Receiver<T> {
    channel: Arc<Channel<T>>,
    seen: usize,
}

struct Channel<T> {
    value: RwLock<T>,
    version: AtomicUsize,
    senders: AtomicUsize,
    waiting: Mutex<Vec<Waker>>,
}

impl<T> Channel<T> {
    fn read(&self) -> RwLockReadGuard<'_, T> {
        self.value.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn waiting(&self) -> MutexGuard<'_, Vec<Waker>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wake_all(&self) {
        for waker in self.waiting().drain(..) {
            waker.wake();
        }
    }
}

impl rt::Watch for Watch {
    type Sender<T: OptionalSend + OptionalSync> = Sender<T>;
    type Receiver<T: OptionalSend + OptionalSync> = Receiver<T>;
    type Ref<'a, T: OptionalSend + 'a> = RwLockReadGuard<'a, T>;

    fn channel<T: OptionalSend + OptionalSync>(value: T) -> (Sender<T>, Receiver<T>) {
        let channel = Arc::new(Channel {
            value: value.into(),
            version: 0.into(),
            senders: 1.into(),
            waiting: Mutex::default(),
        });
        (Sender(Arc::clone(&channel)), Receiver { channel, seen: 0 })
    }
}

impl<T: OptionalSend + OptionalSync> rt::WatchSender<Watch, T> for Sender<T> {
    fn send(&self, value: T) -> Result<(), SendError<T>> {
        if Arc::strong_count(&self.0) == self.0.senders.load(Relaxed) {
            return Err(SendError(value));
        }
        self.send_if_modified(|current| {
            *current = value;
            true
        });
        Ok(())
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        let is_modified =
            modify(&mut self.0.value.try_write().expect("no task borrows a value while it changes"));
        if is_modified {
            self.0.version.fetch_add(1, Relaxed);
            self.0.wake_all();
        }
        is_modified
    }

    fn borrow_watched(&self) -> RwLockReadGuard<'_, T> {
        self.0.read()
    }

    fn subscribe(&self) -> Receiver<T> {
        Receiver { channel: Arc::clone(&self.0), seen: self.0.version.load(Relaxed) }
    }
}

impl<T: OptionalSend + OptionalSync> rt::WatchReceiver<Watch, T> for Receiver<T> {
    fn changed(&mut self) -> impl Future<Output = Result<(), RecvError>> + Send {
        std::future::poll_fn(|context| {
            let version = self.channel.version.load(Relaxed);
            if std::mem::replace(&mut self.seen, version) != version {
                return Poll::Ready(Ok(()));
            }
            if self.channel.senders.load(Relaxed) == 0 {
                return Poll::Ready(Err(RecvError(())));
            }
            // `Waker::will_wake` also compares the addresses of tables, which depend on the build.
            let mut waiting = self.channel.waiting();
            if waiting.iter().all(|waker| waker.data() != context.waker().data()) {
                waiting.push(context.waker().clone());
            }
            Poll::Pending
        })
    }

    fn borrow_watched(&self) -> RwLockReadGuard<'_, T> {
        self.channel.read()
    }

    fn borrow_and_update(&mut self) -> RwLockReadGuard<'_, T> {
        self.seen = self.channel.version.load(Relaxed);
        self.channel.read()
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        self.0.senders.fetch_add(1, Relaxed);
        Self(Arc::clone(&self.0))
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        if self.0.senders.fetch_sub(1, Relaxed) == 1 {
            self.0.wake_all();
        }
    }
}

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Self { channel: Arc::clone(&self.channel), seen: self.seen }
    }
}
