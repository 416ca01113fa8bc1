//! Descriptors that only say that something has happened: `eventfd`, `timerfd` and `signalfd`.
//!
//! A timer and a signal come without a call on their descriptor. So an epoll [looks for
//! them](Current::notice_timers_and_signals) before it answers.

use super::buffers::{Buffers, Source};
use super::{DescriptionId, Events, READABLE, Resource, WRITABLE, events_if};
use crate::Current;
use crate::abi::{Plain, SignalHead, SignalRecord, TimerSetting, bytes_of};
use crate::call::{Result, fail_if, int, size, word};
use crate::calls::system_calls;
use crate::signals::{Cause, Signal};
use crate::time::Clock;
use std::collections::{BTreeMap, BTreeSet};
use syscalls::Errno;

/// The greatest value of an `eventfd`.
const COUNT_MAX: u64 = u64::MAX - 1;

#[derive(Clone, Copy, Debug)]
struct Counter {
    value: u64,
    /// Whether a read takes only 1.
    is_semaphore: bool,
}

#[derive(Clone, Copy, Debug)]
struct Timer {
    clock: Clock,
    /// The first expiry that the program has not read.
    due: Option<u64>,
    period: u64,
}

impl Timer {
    /// Returns the number of expiries that the program has not read.
    fn expiries(&self, now: u64) -> u64 {
        let late = self.due.and_then(|due| now.checked_sub(due));
        late.map_or(0, |late| late.checked_div(self.period).unwrap_or(0) + 1)
    }

    /// Returns the first expiry that is still to come.
    fn next(&self, now: u64) -> Option<u64> {
        let next = self.due?.saturating_add(self.expiries(now).saturating_mul(self.period));
        (next > now).then_some(next)
    }
}

#[derive(Clone, Debug, Default)]
struct SignalReaders {
    /// The signals that each reads.
    sets: BTreeMap<DescriptionId, u64>,
    /// Each bit of those sets, with its reader.
    by_bit: BTreeSet<(u64, DescriptionId)>,
    /// The pending signals that the epolls know of.
    noticed: u64,
}

impl SignalReaders {
    fn insert(&mut self, id: DescriptionId, set: u64) {
        self.remove(id);
        self.sets.insert(id, set);
        self.by_bit.extend(bits(set).map(|bit| (bit, id)));
    }

    fn remove(&mut self, id: DescriptionId) {
        for bit in bits(self.sets.remove(&id).unwrap_or(0)) {
            self.by_bit.remove(&(bit, id));
        }
    }

    /// Returns the readers of the signals that have become pending since the last call.
    fn notice(&mut self, pending: u64) -> impl Iterator<Item = DescriptionId> {
        let new = pending & !core::mem::replace(&mut self.noticed, pending);
        let by_bit = &self.by_bit;
        let readers = move |bit| by_bit.range((bit, DescriptionId(0))..(bit + 1, DescriptionId(0)));
        bits(new).flat_map(readers).map(|(_, id)| *id)
    }
}

/// Returns the positions of the bits of a set.
fn bits(mut set: u64) -> impl Iterator<Item = u64> {
    core::iter::from_fn(move || {
        let lowest = set.trailing_zeros();
        set &= set.checked_sub(1)?;
        Some(lowest.into())
    })
}

#[derive(Clone, Debug, Default)]
pub(super) struct Notifiers {
    counters: BTreeMap<DescriptionId, Counter>,
    timers: BTreeMap<DescriptionId, Timer>,
    /// The expiry of each timer, until the epolls know that it has come.
    unnoticed: BTreeSet<(u64, DescriptionId)>,
    signal_readers: SignalReaders,
}

system_calls! {
    |this|
    eventfd(value: Int) => this.open_counter(value, 0);
    eventfd2(value: Int, flags: Flags) => this.open_counter(value, flags);
    timerfd_create(clock: Int, flags: Flags) => this.open_timer(clock, flags);
    timerfd_settime(descriptor: Descriptor, flags: Flags, new: In<TimerSetting>, old: Out<TimerSetting>) =>
        this.arm_timer(descriptor, flags, new, old);
    timerfd_gettime(descriptor: Descriptor, setting: Out<TimerSetting>) => {
        let id = this.find_description(descriptor)?;
        this.write_timer_setting(id, setting)
    };
    signalfd(descriptor: Descriptor, mask: Address, mask_size: Size) =>
        this.open_signal_reader(descriptor, mask, 0);
    signalfd4(descriptor: Descriptor, mask: Address, mask_size: Size, flags: Flags) =>
        this.open_signal_reader(descriptor, mask, flags);
}

impl Current<'_> {
    const fn notifiers(&mut self) -> &mut Notifiers {
        &mut self.kernel.descriptors.notifiers
    }

    fn open_notifier(&mut self, resource: Resource, flags: i32) -> Result<DescriptionId> {
        fail_if(flags & !(libc::O_CLOEXEC | libc::O_NONBLOCK) != 0, Errno::EINVAL)?;
        Ok(self.kernel.descriptors.open(resource, libc::O_RDWR | flags & libc::O_NONBLOCK))
    }

    pub(super) fn close_notifier(&mut self, id: DescriptionId) {
        self.notifiers().counters.remove(&id);
        self.notifiers().signal_readers.remove(id);
        if let Some(timer) = self.notifiers().timers.remove(&id) {
            self.forget_expiry(id, timer.due);
        }
    }

    /// Tells the epolls of the timers that have expired, and of the signals that have come.
    pub(super) fn notice_timers_and_signals(&mut self) {
        let now = self.kernel.now;
        let pending = self.pending_signals();
        let mut ready = Vec::new();

        while let Some(&(due, id)) = self.notifiers().unnoticed.first()
            && due <= now
        {
            self.notifiers().unnoticed.remove(&(due, id));
            ready.push(id);
        }
        ready.extend(self.notifiers().signal_readers.notice(pending));

        for id in ready {
            self.kernel.tell_watchers(id, READABLE);
        }
    }

    fn counter(&mut self, id: DescriptionId) -> Result<&mut Counter> {
        Ok(self.notifiers().counters.get_mut(&id).ok_or(Errno::EINVAL)?)
    }

    fn open_counter(&mut self, value: i32, flags: i32) -> Result {
        let id = self.open_notifier(Resource::Counter, flags & !libc::EFD_SEMAPHORE)?;
        let is_semaphore = flags & libc::EFD_SEMAPHORE != 0;
        self.notifiers().counters.insert(id, Counter { value: value.cast_unsigned().into(), is_semaphore });
        self.install(id, flags)
    }

    pub(super) fn counter_readiness(&mut self, id: DescriptionId) -> Events {
        let value = self.notifiers().counters[&id].value;
        events_if(&[(value > 0, READABLE), (value < COUNT_MAX, WRITABLE)])
    }

    pub(super) fn read_counter(&mut self, id: DescriptionId, buffers: &Buffers) -> Result {
        fail_if(buffers.length() < 8, Errno::EINVAL)?;
        let counter = self.counter(id)?;
        fail_if(counter.value == 0, Errno::EAGAIN)?;

        let taken = if counter.is_semaphore { 1 } else { counter.value };
        counter.value -= taken;
        self.kernel.wake(id, WRITABLE);
        self.scatter(buffers, &taken.to_le_bytes())
    }

    pub(super) fn write_counter(&mut self, id: DescriptionId, source: Source<'_>) -> Result {
        let bytes = self.fetch(source, 8)?.try_into().or(Err(Errno::EINVAL))?;
        let added = u64::from_le_bytes(bytes);
        fail_if(added > COUNT_MAX, Errno::EINVAL)?;

        let counter = self.counter(id)?;
        fail_if(added > COUNT_MAX - counter.value, Errno::EAGAIN)?;
        counter.value += added;
        self.kernel.wake(id, READABLE);
        Ok(8)
    }

    /// Adds 1 to an `eventfd`, unless it is full.
    pub(crate) fn signal_eventfd(&mut self, descriptor: i32) -> Result<()> {
        let id = self.find_description(descriptor)?;
        let counter = self.counter(id)?;
        counter.value = COUNT_MAX.min(counter.value + 1);
        self.kernel.wake(id, READABLE);
        Ok(())
    }

    fn timer_of(&mut self, id: DescriptionId) -> Result<&mut Timer> {
        Ok(self.notifiers().timers.get_mut(&id).ok_or(Errno::EINVAL)?)
    }

    fn open_timer(&mut self, clock: i32, flags: i32) -> Result {
        let clocks = [libc::CLOCK_REALTIME, libc::CLOCK_MONOTONIC, libc::CLOCK_BOOTTIME];
        fail_if(!clocks.contains(&clock), Errno::EINVAL)?;
        let timer = Timer { clock: Clock::from_id(clock)?, due: None, period: 0 };

        let id = self.open_notifier(Resource::Timer, flags)?;
        self.notifiers().timers.insert(id, timer);
        self.install(id, flags)
    }

    fn arm_timer(&mut self, descriptor: i32, flags: i32, new: u64, old: u64) -> Result {
        fail_if(flags & !(libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET) != 0, Errno::EINVAL)?;
        let setting: TimerSetting = self.read(new)?;
        let period = setting.period.to_nanos(1)?;
        let time = setting.expiry.to_nanos(1)?;
        let id = self.find_description(descriptor)?;
        let clock = self.timer_of(id)?.clock;
        if old != 0 {
            self.write_timer_setting(id, old)?;
        }

        let due = self.expiry(clock, time, flags & libc::TFD_TIMER_ABSTIME != 0);
        self.timer_of(id)?.period = period;
        self.set_expiry(id, (time > 0).then_some(due))?;
        Ok(0)
    }

    fn set_expiry(&mut self, id: DescriptionId, due: Option<u64>) -> Result<()> {
        let timer = self.timer_of(id)?;
        let old = core::mem::replace(&mut timer.due, due);

        self.forget_expiry(id, old);
        if let Some(due) = due {
            self.notifiers().unnoticed.insert((due, id));
            self.kernel.note_change_at(due);
        }
        Ok(())
    }

    /// Keeps the machine from waking at the former expiry of a timer, unless another one has it too.
    fn forget_expiry(&mut self, id: DescriptionId, due: Option<u64>) {
        let Some(time) = due else { return };
        let unnoticed = &mut self.notifiers().unnoticed;
        unnoticed.remove(&(time, id));
        if unnoticed.range((time, DescriptionId(0))..).next().is_none_or(|(next, _)| *next != time) {
            self.kernel.forget_change_at(time);
        }
    }

    fn write_timer_setting(&mut self, id: DescriptionId, address: u64) -> Result {
        let now = self.kernel.now;
        let timer = *self.timer_of(id)?;
        let left = timer.next(now).map_or(0, |next| next - now);
        self.write(address, TimerSetting::from_nanos(timer.period, left, 1))?;
        Ok(0)
    }

    pub(super) fn timer_readiness(&mut self, id: DescriptionId) -> Events {
        let now = self.kernel.now;
        events_if(&[(self.notifiers().timers[&id].expiries(now) > 0, READABLE)])
    }

    pub(super) fn read_timer(&mut self, id: DescriptionId, buffers: &Buffers) -> Result {
        fail_if(buffers.length() < 8, Errno::EINVAL)?;
        let now = self.kernel.now;
        let timer = *self.timer_of(id)?;
        let expiries = timer.expiries(now);
        fail_if(expiries == 0, Errno::EAGAIN)?;

        self.set_expiry(id, timer.next(now))?;
        self.scatter(buffers, &expiries.to_le_bytes())
    }

    fn signals_read_by(&mut self, id: DescriptionId) -> Result {
        Ok(*self.notifiers().signal_readers.sets.get(&id).ok_or(Errno::EINVAL)?)
    }

    /// Opens a `signalfd`, or changes the set of the one that `descriptor` names.
    fn open_signal_reader(&mut self, descriptor: i32, address: u64, flags: i32) -> Result {
        let set: u64 = self.read(address)?;
        let unreadable = 1 << (libc::SIGKILL - 1) | 1 << (libc::SIGSTOP - 1);
        let set = set & !unreadable;

        if descriptor == -1 {
            let id = self.open_notifier(Resource::Signals, flags)?;
            self.notifiers().signal_readers.insert(id, set);
            return self.install(id, flags);
        }
        let id = self.find_description(descriptor)?;
        self.signals_read_by(id)?;
        self.notifiers().signal_readers.insert(id, set);
        // A signal that is already pending is an edge for the new set.
        self.notifiers().signal_readers.noticed &= !set;
        self.kernel.note_change();
        Ok(word(descriptor))
    }

    pub(super) fn signals_readiness(&mut self, id: DescriptionId) -> Events {
        let set = self.notifiers().signal_readers.sets[&id];
        events_if(&[(self.pending_signals() & set != 0, READABLE)])
    }

    pub(super) fn read_signals(&mut self, id: DescriptionId, buffers: &Buffers) -> Result {
        let count = buffers.length() / SignalRecord::SIZE as u64;
        fail_if(count == 0, Errno::EINVAL)?;
        let set = self.signals_read_by(id)?;

        let signals = core::iter::from_fn(|| self.take_signal(set)).take(size(count));
        let bytes = bytes_of(&Vec::from_iter(signals.map(|(signal, cause)| signal_record(signal, cause))));
        fail_if(bytes.is_empty(), Errno::EAGAIN)?;

        let pending = self.pending_signals();
        self.notifiers().signal_readers.noticed &= pending;
        self.scatter(buffers, &bytes)
    }
}

/// Returns what a `signalfd` says about a signal.
fn signal_record(signal: Signal, cause: Cause) -> SignalRecord {
    let SignalHead { signal, code, process, user, value, .. } = cause.info(signal).head;
    let record = SignalRecord { signal, code, ..SignalRecord::ZERO };
    match cause {
        Cause::Timer { timer, overruns, .. } => {
            SignalRecord { timer, overruns, value: int(value), pointer: value, ..record }
        }
        Cause::Child { .. } => SignalRecord { process, user, status: int(value), ..record },
        Cause::Kernel | Cause::Sent { .. } | Cause::Fault { .. } => {
            SignalRecord { process, user, value: int(value), pointer: value, ..record }
        }
    }
}
