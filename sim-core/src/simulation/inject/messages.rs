//! Faults that affect pending messages: drop, hold, deliver, duplicate and shuffle.

use crate::order;
use crate::queue::Key;
use crate::simulation::Simulation;
use crate::simulation::world::{Condition, SLAB, Scheduled, Stage, TAG, World};
use crate::{DropReason, MessageId, Observer, Process, ProcessId, Record, VirtualTime};

/// Returns a filter for messages; `None` matches everything.
pub(crate) fn matching(
    from: Option<ProcessId>,
    to: Option<ProcessId>,
    kind: Option<u8>,
) -> impl Fn(&MessageId) -> bool {
    move |id| {
        from.is_none_or(|from| from == id.from)
            && to.is_none_or(|to| to == id.to)
            && kind.is_none_or(|kind| kind == id.kind)
    }
}

/// Returns the age of a message: the number of records when it was put on its link.
pub(crate) fn age<P: Process>(slab: &[Scheduled<P>], slot: u32) -> u64 {
    let Scheduled::Message { since, .. } = &slab[slot as usize] else {
        unreachable!("only messages have an age")
    };
    *since
}

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Drops the messages that a process has queued, but not sent yet.
    pub(crate) fn drop_unsent(&mut self, process: ProcessId) {
        let unsent = self.world.network.unsent(process, self.world.now);
        if !unsent.is_empty() {
            let is_unsent = |id: &MessageId| unsent.contains(id) || unsent.contains(&id.original());
            self.drop_pending(DropReason::SenderDown, &[Stage::InFlight], is_unsent);
        }
    }

    /// Drops the pending messages that match.
    pub(super) fn drop_pending(
        &mut self,
        reason: DropReason,
        stages: &[Stage],
        matches: impl Fn(&MessageId) -> bool,
    ) {
        self.world.network.dequeue(&matches);
        let taken = self.find_messages(stages, matches);
        for &(id, slot) in &taken {
            let link = self.world.network.link_mut(id.from, id.to);
            match link.waiting.iter().position(|waiting| *waiting == slot) {
                Some(position) => {
                    link.waiting.remove(position);
                    self.world.take(slot);
                }
                // The queue still has its key.
                None => self.world.slab[slot as usize] = Scheduled::Cancelled,
            }
            self.world.drop_message(&mut self.observer, id, reason);
        }

        let mut links: Vec<_> = taken.into_iter().map(|(id, _)| (id.from, id.to)).collect();
        links.dedup();
        self.recompute_last_due(&links);
    }

    /// Updates the last arrival on `fifo` links after messages in flight were removed from them, so that
    /// later messages do not wait for the removed ones.
    pub(crate) fn recompute_last_due(&mut self, links: &[(ProcessId, ProcessId)]) {
        let is_fifo = |link: &&(ProcessId, ProcessId)| self.world.network.link(link.0, link.1).quality.fifo;
        let links: Vec<(ProcessId, ProcessId)> = links.iter().filter(is_fifo).copied().collect();
        if links.is_empty() {
            return;
        }

        for (from, to) in &links {
            self.world.network.link_mut(*from, *to).last_due = VirtualTime::ZERO;
        }

        let World { queue, slab, network, .. } = &mut self.world;
        for key in queue.keys().filter(|key| key.what() & TAG == SLAB) {
            if let Scheduled::Message { id, stage: Stage::InFlight, since, .. } = &slab[key.what() as usize]
                && links.binary_search(&(id.from, id.to)).is_ok()
            {
                let link = network.link_mut(id.from, id.to);
                if *since >= link.stream {
                    link.last_due = link.last_due.max(key.due());
                }
            }
        }
    }

    /// Returns the pending messages that match, with their places in the slab, sorted by ID: the order of the
    /// slab is arbitrary.
    pub(crate) fn find_messages(
        &self,
        stages: &[Stage],
        matches: impl Fn(&MessageId) -> bool,
    ) -> Vec<(MessageId, u32)> {
        let mut found = Vec::new();
        for (pending, slot) in self.world.slab.iter().zip(0..u32::MAX) {
            if let Scheduled::Message { id, stage, .. } = pending
                && matches(id)
                && stages.contains(stage)
            {
                found.push((*id, slot));
            }
        }
        order::sort_by_key(&mut found, |item| *item);
        found
    }

    /// Removes messages in flight, and returns them oldest first.
    pub(crate) fn take_in_flight(
        &mut self,
        found: Vec<(MessageId, u32)>,
    ) -> Vec<(u64, MessageId, P::Message, Condition)> {
        let mut taken = Vec::new();
        for (_, slot) in found {
            // The queue still has its key.
            let pending = core::mem::replace(&mut self.world.slab[slot as usize], Scheduled::Cancelled);
            let Scheduled::Message { id, message, since, condition, .. } = pending else {
                unreachable!("only messages were asked for")
            };
            taken.push((since, id, message, condition));
        }
        order::sort_by_key(&mut taken, |(since, id, ..)| (*since, *id));
        taken
    }

    pub(super) fn hold(&mut self, from: ProcessId, to: ProcessId, capture: bool) {
        self.world.network.link_mut(from, to).held = true;
        if capture {
            self.capture(from, to, |_| true);
        }
    }

    pub(super) fn hold_pending(&mut self, matches: impl Fn(&MessageId) -> bool) {
        let found = self.find_messages(&[Stage::InFlight], &matches);
        let links = order::sorted_set(found.iter().map(|(id, _)| (id.from, id.to)));
        for (from, to) in links {
            self.capture(from, to, &matches);
        }
    }

    /// Holds the matching messages that are in flight on a link.
    fn capture(&mut self, from: ProcessId, to: ProcessId, matches: impl Fn(&MessageId) -> bool) {
        let is_captured = |id: &MessageId| id.from == from && id.to == to && matches(id);
        self.world.network.dequeue(is_captured);
        let found = self.find_messages(&[Stage::InFlight], is_captured);
        for (since, id, message, condition) in self.take_in_flight(found) {
            self.world.hold_message(&mut self.observer, id, message, condition, Some(since));
        }
        // They may be older than the messages that were already held.
        let World { slab, network, .. } = &mut self.world;
        let waiting = network.link_mut(from, to).waiting.make_contiguous();
        order::sort_by_key(waiting, |slot| age(slab, *slot));
        self.recompute_last_due(&[(from, to)]);
    }

    pub(super) fn release(&mut self, from: ProcessId, to: ProcessId) {
        let link = self.world.network.link_mut(from, to);
        link.held = false;
        for slot in core::mem::take(&mut link.waiting) {
            let (id, message, condition) = self.world.take_message(slot);
            self.world.emit(&mut self.observer, Record::Released { id });
            match condition {
                Condition::Undecided => self.world.transmit(&mut self.observer, id, message),
                Condition::Intact | Condition::Corrupt => {
                    self.world.resume_captured(&mut self.observer, id, message, condition);
                }
            }
        }
    }

    pub(super) fn find_held(&self, from: ProcessId, to: ProcessId, kind: Option<u8>) -> Option<usize> {
        self.held_on(from, to).position(|id| kind.is_none_or(|kind| kind == id.kind))
    }

    pub(super) fn deliver_one(&mut self, from: ProcessId, to: ProcessId, kind: Option<u8>) {
        let position = self.find_held(from, to, kind).expect("`check` found such a message");
        self.deliver_at(from, to, position);
    }

    /// Returns the position of a message in the queue of its held link.
    pub(super) fn find_held_id(&self, id: &MessageId) -> Option<usize> {
        self.held_on(id.from, id.to).position(|other| other == *id)
    }

    pub(super) fn deliver_this(&mut self, id: MessageId, copy: bool) {
        let position = self.find_held_id(&id).expect("`check` found the message");
        if !copy {
            return self.deliver_at(id.from, id.to, position);
        }
        let slot = self.world.network.link(id.from, id.to).waiting[position];
        let Scheduled::Message { message, .. } = &self.world.slab[slot as usize] else {
            unreachable!("only messages are held")
        };
        let message = message.clone();
        let Some(id) = self.world.network.next_copy(id) else { return };
        self.world.stats.duplicated += 1;
        self.world.emit(&mut self.observer, Record::Duplicated { id });
        let tie = self.world.message_tie(&id);
        self.world.deliver_now(id, message, tie);
    }

    fn deliver_at(&mut self, from: ProcessId, to: ProcessId, position: usize) {
        let slot = self.world.network.link_mut(from, to).waiting.remove(position);
        let slot = slot.expect("the position was just found");
        let (id, message, _) = self.world.take_message(slot);
        self.world.emit(&mut self.observer, Record::Released { id });
        let tie = self.world.message_tie(&id);
        self.world.deliver_now(id, message, tie);
    }

    /// Delivers the held messages that match, oldest first and before any other event that is due now.
    pub(super) fn deliver_all(&mut self, matches: impl Fn(&MessageId) -> bool) {
        let mut held = self.find_messages(&[Stage::Held], matches);
        order::sort_by_key(&mut held, |(id, slot)| (age(&self.world.slab, *slot), *id));
        let slots = order::sorted_set(held.iter().map(|(_, slot)| *slot));
        let links = order::sorted_set(held.iter().map(|(id, _)| (id.from, id.to)));
        for (from, to) in links {
            self.world.network.link_mut(from, to).waiting.retain(|slot| !slots.contains(slot));
        }
        for (tie, (id, slot)) in (0..).zip(held) {
            let (_, message, _) = self.world.take_message(slot);
            self.world.emit(&mut self.observer, Record::Released { id });
            self.world.deliver_now(id, message, tie);
        }
    }

    pub(super) fn duplicate_pending(&mut self, matches: impl Fn(&MessageId) -> bool) {
        let pending = self.find_messages(&[Stage::InFlight, Stage::Held], |_| true);
        // Forget the copy counters of messages that are no longer pending.
        let names = order::sorted_set(pending.iter().map(|(id, _)| id.original()));
        self.world.network.copies.retain(|id, _| names.contains(id));

        for (id, slot) in pending.into_iter().filter(|(id, _)| matches(id)) {
            let Some(id) = self.world.network.next_copy(id) else { continue };
            let Scheduled::Message { message, stage, condition, .. } = &self.world.slab[slot as usize] else {
                unreachable!("only messages were asked for")
            };
            let message = message.clone();
            let stage = *stage;
            let condition = *condition;

            self.world.stats.duplicated += 1;
            self.world.emit(&mut self.observer, Record::Duplicated { id });
            if stage == Stage::InFlight {
                self.world.reschedule(id, message, condition);
            } else {
                self.world.hold_message(&mut self.observer, id, message, condition, None);
            }
        }
    }

    pub(super) fn shuffle(&mut self, matches: impl Fn(&MessageId) -> bool) {
        let network = &self.world.network;
        let is_loose = |id: &MessageId| matches(id) && !network.link(id.from, id.to).quality.fifo;
        let in_flight = order::sorted_set(
            self.find_messages(&[Stage::InFlight], is_loose).into_iter().map(|(_, slot)| slot),
        );
        let held =
            order::sorted_set(self.find_messages(&[Stage::Held], is_loose).into_iter().map(|(_, slot)| slot));

        let mut arrivals: Vec<Key> = self
            .world
            .queue
            .keys()
            .filter(|key| key.what() & TAG == SLAB && in_flight.contains(&key.what()))
            .collect();
        order::sort_by_key(&mut arrivals, |item| *item);
        self.permute(&arrivals.iter().map(|key| key.what()).collect::<Vec<_>>());

        for (from, to) in self.world.network.held() {
            let waiting = self.world.network.link(from, to).waiting.iter().copied();
            let slots: Vec<u32> = waiting.filter(|slot| held.contains(slot)).collect();
            // A position in the queue determines the age of the message there: the first is the oldest.
            let ages: Vec<u64> = slots.iter().map(|slot| age(&self.world.slab, *slot)).collect();
            self.permute(&slots);
            for (slot, age) in slots.into_iter().zip(ages) {
                if let Scheduled::Message { since, .. } = &mut self.world.slab[slot as usize] {
                    *since = age;
                }
            }
        }
    }

    /// Exchanges messages at random. Each message has its own draw, so one message more or less does not
    /// change the order of the others.
    fn permute(&mut self, slots: &[u32]) {
        let World { slab, chance, now, .. } = &mut self.world;
        let mut drawn: Vec<(u64, MessageId, u32)> = Vec::with_capacity(slots.len());
        for slot in slots {
            let Scheduled::Message { id, .. } = &slab[*slot as usize] else {
                unreachable!("only messages were asked for")
            };
            drawn.push((chance.shuffle(id, *now), *id, *slot));
        }
        order::sort_by_key(&mut drawn, |item| *item);
        let taken: Vec<Scheduled<P>> = drawn
            .into_iter()
            .map(|(_, _, from)| core::mem::replace(&mut slab[from as usize], Scheduled::Vacant))
            .collect();
        for (slot, message) in slots.iter().zip(taken) {
            slab[*slot as usize] = message;
        }
    }
}
