//! The timers of a process that send signals: `alarm`, `setitimer` and `timer_create`.
//!
//! A timer of processor time never fires, because computing takes no time. So a profiler takes no samples.

use super::{Clock, MICROSECOND, SECOND};
use crate::abi::{SignalEvent, TimerSetting};
use crate::call::{Result, fail_if, int, word};
use crate::calls::system_calls;
use crate::signals::{Cause, Signal, Target};
use crate::{Current, Kernel, TaskId};
use sim_core::small_map::SmallMap;
use syscalls::Errno;

/// The most timers of a process.
const TIMERS_MAX: usize = 4_096;

/// A timer of `setitimer`, or one of `timer_create`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum TimerId {
    Interval(i32),
    Created(i32),
}

impl TimerId {
    /// Returns the unit of the fractions in its settings.
    const fn unit(self) -> u64 {
        match self {
            Self::Interval(_) => MICROSECOND,
            Self::Created(_) => 1,
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Timer {
    clock: Clock,
    /// What it sends, and to whom.
    notice: Option<(Target, Signal, Cause)>,
    due: Option<u64>,
    period: u64,
    /// The further expiries that its last delivered signal has stood for.
    overruns: i32,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Timers(SmallMap<TimerId, Timer>);

impl Timers {
    /// Notes that the process has got a signal, which may be that of a timer.
    pub(crate) fn note_delivery(&mut self, cause: Cause) {
        if let Cause::Timer { timer, overruns, .. } = cause
            && let Some(timer) = self.0.get_mut(&TimerId::Created(timer))
        {
            timer.overruns = overruns;
        }
    }

    /// Removes the timers that do not outlast an `execve`.
    pub(crate) fn remove_created(&mut self) {
        self.0.retain(|id, _| matches!(id, TimerId::Interval(_)));
    }
}

impl Timer {
    fn fires_at(&self) -> Option<u64> {
        if self.clock == Clock::Processor { None } else { self.due }
    }

    /// Returns its period, and the time until it fires.
    fn setting(&self, now: u64, unit: u64) -> TimerSetting {
        let left = self.due.map_or(0, |due| due.saturating_sub(now).max(unit));
        TimerSetting::from_nanos(self.period, left, unit)
    }
}

impl Kernel {
    /// Returns the next expiry that adds a signal. The others are counted before the next turn, so a period
    /// of a nanosecond does not keep an idle machine busy.
    pub(crate) fn next_signal_timer(&self) -> Option<u64> {
        self.processes
            .values()
            .flat_map(|process| process.timers.0.values())
            .filter(|timer| {
                timer.notice.is_some_and(|(to, signal, cause)| self.would_queue(to, signal, cause))
            })
            .filter_map(Timer::fires_at)
            .min()
    }

    pub(crate) fn fire_signal_timers(&mut self) {
        let now = self.now;
        let mut notices = Vec::new();
        for timer in self.processes.values_mut().flat_map(|process| process.timers.0.values_mut()) {
            let Some(late) = timer.fires_at().and_then(|due| now.checked_sub(due)) else { continue };
            timer.due = late.checked_rem(timer.period).map(|rest| (now - rest).saturating_add(timer.period));
            let mut notice = timer.notice;
            if let Some((_, _, Cause::Timer { overruns, .. })) = &mut notice {
                *overruns = late.checked_div(timer.period).unwrap_or(0).try_into().unwrap_or(i32::MAX);
            }
            notices.extend(notice);
        }

        for (target, signal, cause) in notices {
            let changes = self.scheduler.changes;
            let is_new = self.would_queue(target, signal, cause);
            self.send_signal(target, signal, cause);
            if !is_new {
                // An overrun ends no wait, so it must not repeat the calls that wait.
                self.scheduler.changes = changes;
            }
        }
    }
}

system_calls! {
    |this|
    alarm(seconds: Unsigned) => this.set_alarm(seconds.into());
    setitimer(which: Int, new: In<TimerSetting>, old: Out<TimerSetting>) => {
        let id = this.interval_timer(which)?;
        this.set_timer(id, new, old, false)
    };
    getitimer(which: Int, setting: Out<TimerSetting>) => {
        let id = this.interval_timer(which)?;
        this.get_timer(id, setting)
    };

    timer_create(clock: Int, event: In<SignalEvent>, result: Address) =>
        this.create_timer(clock, event, result);
    timer_settime(timer: Int, flags: Flags, new: In<TimerSetting>, old: Out<TimerSetting>) =>
        this.set_timer(TimerId::Created(timer), new, old, flags & libc::TIMER_ABSTIME != 0);
    timer_gettime(timer: Int, setting: Out<TimerSetting>) => this.get_timer(TimerId::Created(timer), setting);
    timer_getoverrun(timer: Int) => Ok(word(this.timer(TimerId::Created(timer))?.overruns));
    timer_delete(timer: Int) => {
        this.process().timers.0.remove(&TimerId::Created(timer)).ok_or(Errno::EINVAL)?;
        Ok(0)
    };
}

impl Current<'_> {
    fn timer(&mut self, id: TimerId) -> Result<&mut Timer> {
        Ok(self.process().timers.0.get_mut(&id).ok_or(Errno::EINVAL)?)
    }

    /// Returns a timer of `setitimer`, which exists from its first use.
    fn interval_timer(&mut self, which: i32) -> Result<TimerId> {
        let clock = match which {
            libc::ITIMER_REAL => Clock::Monotonic,
            libc::ITIMER_VIRTUAL | libc::ITIMER_PROF => Clock::Processor,
            _ => return Err(Errno::EINVAL.into()),
        };
        let notice = Some((Target::Process(self.process), Signal::ALARM, Cause::Kernel));

        let id = TimerId::Interval(which);
        self.process().timers.0.get_or_insert(id, Timer { clock, notice, due: None, period: 0, overruns: 0 });
        Ok(id)
    }

    fn set_alarm(&mut self, seconds: u64) -> Result {
        let now = self.kernel.now;
        let id = self.interval_timer(libc::ITIMER_REAL)?;
        let timer = self.timer(id)?;

        let left =
            timer.due.map_or(0, |due| (due.saturating_sub(now).saturating_add(SECOND / 2) / SECOND).max(1));
        timer.due = (seconds > 0).then_some(now.saturating_add(seconds * SECOND));
        timer.period = 0;
        Ok(int(left).cast_unsigned().into())
    }

    fn get_timer(&mut self, id: TimerId, address: u64) -> Result {
        let now = self.kernel.now;
        let setting = self.timer(id)?.setting(now, id.unit());
        self.offer(address, setting)?;
        Ok(0)
    }

    /// Returns when a timer expires. As on Linux, a span ends when the monotonic clock overflows, or before.
    pub(crate) fn expiry(&self, clock: Clock, time: u64, is_absolute: bool) -> u64 {
        let last = i64::MAX.cast_unsigned();
        if is_absolute {
            self.monotonic_time(clock, time.min(last))
        } else {
            self.kernel.now.saturating_add(time).min(self.monotonic_time(Clock::Monotonic, last))
        }
    }

    /// Replaces the setting of a timer. `new` and `old` may be the same address.
    fn set_timer(&mut self, id: TimerId, new: u64, old: u64, is_absolute: bool) -> Result {
        let setting: TimerSetting = self.read(new)?;
        let period = setting.period.to_nanos(id.unit())?;
        let time = setting.expiry.to_nanos(id.unit())?;
        self.get_timer(id, old)?;

        let clock = self.timer(id)?.clock;
        let due = self.expiry(clock, time, is_absolute);
        let timer = self.timer(id)?;
        timer.due = (time > 0).then_some(due);
        timer.period = period;
        timer.overruns = 0;
        Ok(0)
    }

    fn create_timer(&mut self, clock: i32, event: u64, result: u64) -> Result {
        let clock = Clock::from_id(clock)?;
        let timers = &self.process().timers.0;
        fail_if(timers.len() >= TIMERS_MAX, Errno::EAGAIN)?;
        let number = (0..).find(|number| !timers.contains_key(&TimerId::Created(*number))).unwrap_or(0);

        let notice = self.read_notice(event, number)?;
        self.write::<i32>(result, number)?;
        self.process()
            .timers
            .0
            .insert(TimerId::Created(number), Timer { clock, notice, due: None, period: 0, overruns: 0 });
        Ok(0)
    }

    /// Reads a `sigevent`, which may be null.
    fn read_notice(&mut self, address: u64, timer: i32) -> Result<Option<(Target, Signal, Cause)>> {
        let process = Target::Process(self.process);
        if address == 0 {
            let value = timer.cast_unsigned().into();
            return Ok(Some((process, Signal::ALARM, Cause::Timer { timer, value, overruns: 0 })));
        }

        let SignalEvent { value, signal, kind, thread, .. } = self.read(address)?;
        let target = match kind {
            libc::SIGEV_NONE => return Ok(None),
            libc::SIGEV_SIGNAL => process,
            libc::SIGEV_THREAD_ID => Target::Thread(TaskId(thread)),
            _ => return Err(Errno::EINVAL.into()),
        };
        Ok(Some((target, Signal::new(signal)?, Cause::Timer { timer, value, overruns: 0 })))
    }
}
