//! Changing the seed in the middle of a run, to try another continuation of the same past.

use crate::latency::between;
use crate::order;
use crate::simulation::Simulation;
use crate::simulation::world::{SLAB, Scheduled, Stage, TAG, World};
use crate::{MessageId, Observer, Process, Span, VirtualTime};
use std::collections::BTreeMap;

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Gives all messages in flight a new latency, unless they may be pinned, share a `fifo` link with one
    /// that is, or are on a link with a limited bandwidth.
    pub(crate) fn reschedule_messages(&mut self) {
        let network = &self.world.network;
        let arrivals = self.world.fifo_arrivals();
        let pinned = arrivals.keys().filter(|id| network.pins.may_cover(id));
        let fixed = order::sorted_set(pinned.map(|id| (id.from, id.to)));
        let is_free = |id: &MessageId| {
            !network.pins.may_cover(id)
                && !fixed.contains(&(id.from, id.to))
                && network.link(id.from, id.to).quality.bandwidth.is_unlimited()
        };

        let free = self.find_messages(&[Stage::InFlight], is_free);
        let mut in_flight = self.take_in_flight(free);
        // Age does not give the order on a `fifo` link: a duplicate is as old as its original, and arrives
        // first.
        order::sort_by_key(&mut in_flight, |(_, id, ..)| arrivals.get(id));

        let mut links: Vec<_> = in_flight.iter().map(|(_, id, ..)| (id.from, id.to)).collect();
        order::sort_by_key(&mut links, |item| *item);
        links.dedup();
        self.recompute_last_due(&links);

        for (since, id, message, condition) in in_flight {
            let slot = self.world.reschedule(id, message, condition);
            // The message keeps its age.
            if let Scheduled::Message { since: rescheduled, .. } = &mut self.world.slab[slot as usize] {
                *rescheduled = since;
            }
        }
    }
}

impl<P: Process> World<P> {
    /// Returns when each message in flight on a `fifo` link arrives.
    fn fifo_arrivals(&self) -> BTreeMap<MessageId, VirtualTime> {
        let mut arrivals = BTreeMap::new();
        for key in self.queue.keys().filter(|key| key.what() & TAG == SLAB) {
            if let Scheduled::Message { id, stage: Stage::InFlight, .. } = &self.slab[key.what() as usize]
                && self.network.link(id.from, id.to).quality.fifo
            {
                arrivals.insert(*id, key.due());
            }
        }
        arrivals
    }

    /// Replaces the delay of an armed timer by another one from the range that it was drawn from.
    pub(crate) fn redraw_timer(&mut self, index: usize) {
        let (process, timer) = Self::timer_at(index);
        let slot = &self.timers[index];
        let (min, max) = slot.range;
        // A timer that is due but has not fired is held or was delayed by a pause. It fires as soon as it
        // can.
        if !slot.armed || min >= max || slot.deadline <= self.now {
            return;
        }

        let remaining = self.clocks.remaining(process, timer.0, slot.deadline, self.now);
        let passed = slot.delay.nanos().saturating_sub(remaining.nanos());
        if passed >= max.nanos() {
            return;
        }

        let draw = self.chance.redrawn(process, timer, self.now);
        let delay = between(min.max(Span::from_nanos(passed)), max, draw);
        self.timers[index].delay = delay;
        let due = self.clocks.arm(process, timer.0, self.now, Span::from_nanos(delay.nanos() - passed));
        self.arm(process, timer, due);
    }
}
