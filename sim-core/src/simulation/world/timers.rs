//! Timers of processes: their delays, deadlines and keys in the event queue.
//!
//! A process has a fixed set of timers. Setting one replaces its deadline, and it fires once. Its delay is
//! drawn from a range, unless a pin fixes it, and is measured by the clock of the process.

use crate::latency::between;
use crate::ordinals::Ordinals;
use crate::queue::Key;
use crate::simulation::world::{DynObserver, TIMER, World};
use crate::{Process, ProcessId, Record, Span, TimerId, VirtualTime};
use std::collections::VecDeque;

#[derive(Clone, Debug, Default)]
pub(crate) struct Timer {
    pub(crate) armed: bool,
    /// Whether it is held back ([`TimerControl::hold`](crate::TimerControl::hold)).
    pub(crate) held: bool,
    /// Whether it fires without a record ([`Effects::set_quiet_timer`](crate::Effects::set_quiet_timer)).
    pub(crate) is_quiet: bool,
    pub(crate) deadline: VirtualTime,
    /// Its key in the queue. The key may be earlier than the deadline: restarting a timer does not touch the
    /// queue, and the key is moved when it comes up. So restarting a timer at every heartbeat is cheap.
    pub(crate) queued: Option<Key>,
    pub(crate) delay: Span,
    /// The range that its delay was drawn from.
    pub(crate) range: (Span, Span),
    /// Whether its delay was pinned.
    pub(crate) is_pinned: bool,
    pub(crate) ordinals: Ordinals,
    pub(crate) pins: VecDeque<Span>,
}

impl<P: Process> World<P> {
    #[inline]
    pub(crate) fn timer_index(process: ProcessId, timer: TimerId) -> usize {
        assert!(usize::from(timer.0) < P::TIMERS.len(), "timer {} has no name", timer.0);
        process.index() * P::TIMERS.len() + usize::from(timer.0)
    }

    /// Returns the process and the timer at an index. This is the inverse of [`Self::timer_index`].
    #[inline]
    pub(crate) fn timer_at(index: usize) -> (ProcessId, TimerId) {
        let timers = P::TIMERS.len();
        let process = u16::try_from(index / timers).expect("timers belong to processes");
        let timer = u8::try_from(index % timers).expect("a process has at most 256 timers");
        (ProcessId(process), TimerId(timer))
    }

    /// Returns all timers of a process.
    pub(crate) fn timers_of(&mut self, process: ProcessId) -> &mut [Timer] {
        let timers = P::TIMERS.len();
        &mut self.timers[process.index() * timers..][..timers]
    }

    /// Arms a timer with a random delay, or with the next pinned delay.
    pub(crate) fn set_random_timer(
        &mut self,
        observer: DynObserver<'_, P>,
        process: ProcessId,
        timer: TimerId,
        min: Span,
        max: Span,
        epoch: u64,
    ) {
        let index = Self::timer_index(process, timer);
        if self.halted.is_some() {
            return;
        }

        let slot = &mut self.timers[index];
        let ordinal = slot.ordinals.take(epoch);
        slot.is_quiet = false;
        slot.is_pinned = !slot.pins.is_empty();
        (slot.range, slot.delay) = match slot.pins.pop_front() {
            // A reseed must not draw a pinned delay again, so its range has one value.
            Some(pinned) => ((pinned, pinned), pinned),
            None if min >= max => ((min, min), min),
            None => ((min, max), between(min, max, self.chance.timer(process, timer, epoch, ordinal).0)),
        };

        let due = self.clocks.arm(process, timer.0, self.now, slot.delay);
        self.emit(observer, Record::TimerSet { process, timer, due });
        self.arm(process, timer, due);
    }

    /// Arms a timer with a fixed delay, and records neither that nor its end.
    pub(crate) fn set_quiet_timer(&mut self, process: ProcessId, timer: TimerId, delay: Span) {
        if self.halted.is_some() {
            return;
        }

        let slot = &mut self.timers[Self::timer_index(process, timer)];
        slot.is_quiet = true;
        slot.is_pinned = false;
        slot.range = (delay, delay);
        slot.delay = delay;
        self.rearm_timer(process, timer);
    }

    /// Arms a timer with its previous delay.
    #[inline(always)]
    pub(crate) fn rearm_timer(&mut self, process: ProcessId, timer: TimerId) {
        let delay = self.timers[Self::timer_index(process, timer)].delay;
        let due = self.clocks.arm(process, timer.0, self.now, delay);
        self.arm(process, timer, due);
    }

    #[inline]
    pub(crate) fn arm(&mut self, process: ProcessId, timer: TimerId, deadline: VirtualTime) {
        let index = Self::timer_index(process, timer);
        let slot = &mut self.timers[index];
        slot.armed = true;
        slot.deadline = deadline;
        if slot.queued.is_none_or(|key| key.due() > deadline) {
            self.enqueue_timer(index);
        }
    }

    pub(crate) fn is_armed(&self, process: ProcessId, timer: TimerId) -> bool {
        self.timers[Self::timer_index(process, timer)].armed
    }

    /// Adds the key of an armed timer to the queue.
    pub(crate) fn enqueue_timer(&mut self, index: usize) {
        let (process, _) = Self::timer_at(index);
        let what = TIMER | u32::try_from(index).expect("processes times timers fit in 30 bits");
        let due = self.timers[index].deadline;
        let key = Key::new(due, self.chance.tie(process, what, due), what);
        self.timers[index].queued = Some(key);
        self.queue.push(key);
    }
}
