//! Clocks and sleeps. All times are nanoseconds on the monotonic clock of the machine.
//!
//! A timeout ends 50 to 100 µs late, as on Linux, and the seed decides how late. The clocks of processor time
//! show the time since the start of the first program, so they never stand still.

mod pollers;
mod timers;

pub(crate) use timers::Timers;

use crate::Current;
use crate::abi::{Plain, ProcessTimes, Time, TimeZone, TimerSetting, Usage};
use crate::call::{Event, Incomplete, OnSignal, Result, Wait, fail_if};
use crate::calls::system_calls;
use syscalls::Errno;

pub(crate) const MICROSECOND: u64 = 1_000;
pub(crate) const MILLISECOND: u64 = 1_000_000;
pub(crate) const SECOND: u64 = 1_000_000_000;

/// The wall time at which every run's day begins: 1 January 2026.
pub(crate) const FIRST_DAY: u64 = 1_767_225_600 * SECOND;

/// The unit of `times`.
pub(crate) const TICK: u64 = 10 * MILLISECOND;

/// The least that a timeout ends late. The most is twice that.
const SLACK: u64 = 50 * MICROSECOND;

/// How often the pause doubles when a thread keeps yielding.
const YIELD_DOUBLINGS_MAX: u32 = 10;

/// A clock of Linux.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clock {
    Monotonic,
    Wall,
    /// The processor time of a process or a thread.
    Processor,
}

impl Clock {
    pub(crate) fn from_id(id: i32) -> Result<Self> {
        match id {
            libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => Ok(Self::Wall),
            libc::CLOCK_MONOTONIC | libc::CLOCK_MONOTONIC_RAW | libc::CLOCK_MONOTONIC_COARSE => {
                Ok(Self::Monotonic)
            }
            libc::CLOCK_BOOTTIME => Ok(Self::Monotonic),
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID | ..0 => Ok(Self::Processor),
            _ => Err(Errno::EINVAL.into()),
        }
    }
}

impl Time {
    /// Returns a `timespec`, or with the unit of a microsecond a `timeval`.
    pub(crate) const fn from_nanos(nanos: u64, unit: u64) -> Self {
        Self { seconds: (nanos / SECOND).cast_signed(), fraction: (nanos % SECOND / unit).cast_signed() }
    }

    /// Does the opposite. A time beyond 584 years becomes the last one.
    pub(crate) fn to_nanos(self, unit: u64) -> Result {
        let fraction = self.fraction.cast_unsigned();
        fail_if(self.seconds < 0 || fraction >= SECOND / unit, Errno::EINVAL)?;
        Ok(self.seconds.cast_unsigned().saturating_mul(SECOND).saturating_add(fraction * unit))
    }
}

impl TimerSetting {
    pub(crate) const fn from_nanos(period: u64, expiry: u64, unit: u64) -> Self {
        Self { period: Time::from_nanos(period, unit), expiry: Time::from_nanos(expiry, unit) }
    }
}

system_calls! {
    include timers;
    |this|
    clock_gettime(clock: Int, time: Out<Time>) => this.get_time(clock, time);
    clock_getres(clock: Int, resolution: Out<Time>) => {
        Clock::from_id(clock)?;
        this.offer(resolution, Time { seconds: 0, fraction: 1 })?;
        Ok(0)
    };
    gettimeofday(time: Out<Time>, zone: Out<TimeZone>) => this.get_time_of_day(time, zone);
    time(result: Address) => {
        let seconds = this.wall_time() / SECOND;
        this.offer::<u64>(result, seconds)?;
        Ok(seconds)
    };
    times(result: Out<ProcessTimes>) => {
        let user = this.read_clock(Clock::Processor) / TICK;
        this.offer(result, ProcessTimes { user, ..ProcessTimes::ZERO })?;
        Ok(this.kernel.now / TICK)
    };
    getrusage(who: Int, usage: Out<Usage>) => {
        this.write_usage(usage)?;
        Ok(0)
    };

    nanosleep(time: In<Time>, remaining: Address) => this.sleep(None, time, remaining);
    clock_nanosleep(clock: Int, flags: Flags, time: In<Time>, remaining: Address) => {
        let clock = Clock::from_id(clock)?;
        let is_absolute = flags & libc::TIMER_ABSTIME != 0;
        this.sleep(is_absolute.then_some(clock), time, remaining)
    };
    sched_yield() => this.yield_turn();
}

impl Current<'_> {
    pub(crate) const fn wall_time(&self) -> u64 {
        self.kernel.now.saturating_add(self.kernel.wall_offset)
    }

    pub(crate) const fn uptime_seconds(&self) -> u64 {
        self.kernel.now / SECOND
    }

    fn read_clock(&self, clock: Clock) -> u64 {
        match clock {
            Clock::Monotonic => self.kernel.now,
            Clock::Wall => self.wall_time(),
            Clock::Processor => self.kernel.now - self.kernel.started_at,
        }
    }

    /// Returns the monotonic time at which a clock shows a time, or has shown it.
    pub(crate) fn monotonic_time(&self, clock: Clock, time: u64) -> u64 {
        self.kernel.now.saturating_add(time).saturating_sub(self.read_clock(clock))
    }

    pub(crate) fn read_timespec(&mut self, address: u64) -> Result {
        self.read::<Time>(address)?.to_nanos(1)
    }

    /// Returns the [deadline](Self::deadline) of a call that waits at most for a span, or without one for
    /// ever.
    pub(crate) fn timeout(&mut self, span: Option<u64>) -> Option<u64> {
        let is_repeated = self.thread().attempt.is_repeated;
        let span = if is_repeated { span } else { self.lengthen(span) };
        let time = match span {
            Some(span) if span > 0 && !is_repeated => {
                let slack = self.kernel.random.between(SLACK, 2 * SLACK);
                Some(self.kernel.now.saturating_add(span).saturating_add(slack))
            }
            Some(_) => Some(self.kernel.now),
            None => None,
        };
        self.deadline(time)
    }

    /// Does the same for a span in milliseconds. A negative one never ends.
    pub(crate) fn timeout_in_millis(&mut self, millis: i32) -> Option<u64> {
        self.timeout(u64::try_from(millis).ok().map(|millis| millis * MILLISECOND))
    }

    /// Does the same for the `timespec` at an address, which may be null. It is a time on `clock`, or else a
    /// span.
    pub(crate) fn timeout_at(&mut self, address: u64, clock: Option<Clock>) -> Result<Option<u64>> {
        if address == 0 || self.thread().attempt.is_repeated {
            return Ok(self.timeout(None));
        }
        let time = self.read_timespec(address)?;
        let start = clock.map_or(0, |clock| self.read_clock(clock));
        Ok(self.timeout(Some(time.saturating_sub(start))))
    }

    fn get_time(&mut self, id: i32, address: u64) -> Result {
        let time = self.read_clock(Clock::from_id(id)?);
        self.write(address, Time::from_nanos(time, 1))?;
        Ok(0)
    }

    fn get_time_of_day(&mut self, time: u64, zone: u64) -> Result {
        self.offer(time, Time::from_nanos(self.wall_time(), MICROSECOND))?;
        self.offer(zone, TimeZone::ZERO)?;
        Ok(0)
    }

    /// Writes a `rusage` that has only the processor time.
    pub(crate) fn write_usage(&mut self, address: u64) -> Result<()> {
        let user_time = Time::from_nanos(self.read_clock(Clock::Processor), MICROSECOND);
        self.write(address, Usage { user_time, ..Usage::ZERO })
    }

    fn sleep(&mut self, clock: Option<Clock>, request: u64, remaining: u64) -> Result {
        fail_if(request == 0, Errno::EFAULT)?;
        let until = self.timeout_at(request, clock)?;
        if self.is_due(until) {
            return Ok(0);
        }

        if clock.is_none() && self.has_signal() {
            // A sleep may end late, but never has more time left than it has asked for.
            let left = until.map_or(0, |until| until - self.kernel.now).min(self.read_timespec(request)?);
            self.offer(remaining, Time::from_nanos(left, 1))?;
        }
        Err(Incomplete::Waits(Wait { event: Event::Wake, until, on_signal: OnSignal::Fails }))
    }

    /// Lets a thread pause for a moment, and longer each time that it has done nothing else since.
    fn yield_turn(&mut self) -> Result {
        let now = self.kernel.now;
        let thread = self.thread();
        thread.paused_until = now + (MICROSECOND << thread.idle_rounds.min(YIELD_DOUBLINGS_MAX));
        thread.idle_rounds = (thread.idle_rounds + 1).min(YIELD_DOUBLINGS_MAX);
        Ok(0)
    }
}
