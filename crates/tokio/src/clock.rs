//! Turns the readings of a node's clock into the time of its runtime, and keeps the node's next wake-up.
//!
//! The time is that of Linux's monotonic clock in the native engine: it drifts and jumps ahead with the
//! node's clock, and goes on from its last reading when that clock jumps back.

use seaworthy_node::{LocalTime, TimeoutRange};
use std::time::Duration;

/// A node without an earlier timer wakes up after this time. No run is so long that this matters.
const SLEEP_MAX: Duration = Duration::from_secs(24 * 60 * 60);

pub(crate) struct Clock {
    reading: LocalTime,
    /// The time since the start of the runtime.
    now: Duration,
    /// When the node's timer fires, if it is set.
    wake_up: Option<Duration>,
}

impl Clock {
    pub(crate) const fn new(reading: LocalTime) -> Self {
        Self { reading, now: Duration::ZERO, wake_up: None }
    }

    /// Returns the time of an event.
    pub(crate) fn read(&mut self, reading: LocalTime) -> Duration {
        self.now += Duration::from_nanos(reading.0.saturating_sub(self.reading.0));
        self.reading = reading;
        self.now
    }

    /// Returns the time of a wake-up.
    pub(crate) fn wake_up(&mut self, reading: LocalTime) -> Duration {
        // The timer shows that its time has passed, even if the clock has jumped back.
        self.now = self.read(reading).max(self.wake_up.take().unwrap_or_default());
        self.now
    }

    /// Plans to wake up after `sleep`. Returns the delay for the node's timer, unless that is set already.
    pub(crate) fn plan(&mut self, sleep: Option<Duration>) -> Option<TimeoutRange> {
        let sleep = sleep?.min(SLEEP_MAX);
        let due = self.now + sleep;
        let delay = u64::try_from(sleep.as_nanos()).expect("a day fits");
        (self.wake_up.replace(due) != Some(due)).then_some(TimeoutRange { min_ns: delay, max_ns: delay })
    }
}
