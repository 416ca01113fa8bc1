//! openraft's `AsyncRuntime` on `seaworthy-runtime`. Knows nothing of the simulator.

mod channels;
pub(crate) mod watch;

use futures_util::FutureExt;
use futures_util::future::NeverError;
use openraft::rt;
use rt::OptionalSend;
use seaworthy_runtime::{self as runtime, Elapsed, JoinHandle, Runtime, Sleep, Timeout};
use std::convert::Infallible;
use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::time::Duration;

#[derive(Debug)]
pub(crate) struct Deterministic(Runtime);

impl rt::AsyncRuntime for Deterministic {
    // A panic crashes the whole node, so no task sees it.
    type JoinError = Infallible;
    type JoinHandle<T: OptionalSend + 'static> = NeverError<JoinHandle<T>>;
    type Sleep = Sleep;
    type Instant = Instant;
    type TimeoutError = Elapsed;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = Timeout<T>;
    type ThreadLocalRng = SeededRng;
    type Mpsc = channels::Channels;
    type Oneshot = channels::Channels;
    type Watch = watch::Watch;
    type Mutex<T: OptionalSend + 'static> = channels::Tokio<tokio::sync::Mutex<T>>;

    fn new(_threads: usize) -> Self {
        Self(Runtime::new(0))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        self.0.block_on(future)
    }

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        runtime::spawn(future).never_error()
    }

    fn spawn_blocking<F, T>(work: F) -> impl Future<Output = std::io::Result<T>> + Send
    where
        F: FnOnce() -> T + Send + 'static,
        T: Send + 'static,
    {
        runtime::spawn(async { Ok(work()) })
    }

    fn sleep(duration: Duration) -> Sleep {
        runtime::sleep(duration)
    }

    fn sleep_until(deadline: Instant) -> Sleep {
        runtime::sleep_until(deadline - Instant::START)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Timeout<F> {
        runtime::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Instant, future: F) -> Timeout<F> {
        runtime::timeout_at(deadline - Instant::START, future)
    }

    fn is_panic(error: &Infallible) -> bool {
        match *error {}
    }

    fn thread_rng() -> SeededRng {
        SeededRng
    }
}

pub(crate) struct SeededRng;

impl rand_core::TryRng for SeededRng {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok(runtime::random() as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(runtime::random())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        bytes.fill_with(|| runtime::random() as u8);
        Ok(())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Instant(Duration);

impl Instant {
    /// The runtime's time zero. openraft computes instants before it.
    const START: Self = Self(Duration::from_secs(1 << 40));
}

impl rt::Instant for Instant {
    fn now() -> Self {
        Self::START + runtime::now()
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0 - duration)
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        self.0 += duration;
    }
}

impl SubAssign<Duration> for Instant {
    fn sub_assign(&mut self, duration: Duration) {
        self.0 -= duration;
    }
}
