//! The way of a message from its sender into the event queue: loss, latency, duplication and holding.

use crate::bits::{lower, upper};
use crate::chance::{Block, Domain};
use crate::latency::between;
use crate::network::Fate;
use crate::queue::Key;
use crate::simulation::world::{Condition, DynObserver, SLAB, Scheduled, Stage, World};
use crate::{DropReason, Label, LinkQuality, MessageId, Process, ProcessId, Record, Span, VirtualTime};

/// Fills a vacant entry. An assignment would first check what it must drop, and copy the event once more.
#[inline(always)]
fn fill<P: Process>(vacant: &mut Scheduled<P>, event: Scheduled<P>) {
    core::mem::forget(core::mem::replace(vacant, event));
}

/// Where a link puts a message.
struct Route {
    slot: u32,
    stage: Stage,
    condition: Condition,
}

impl<P: Process> World<P> {
    /// Sends a message.
    #[inline(always)]
    pub(crate) fn send(
        &mut self,
        observer: DynObserver<'_, P>,
        from: ProcessId,
        to: ProcessId,
        message: P::Message,
    ) {
        assert!(to.0 < self.count, "process {from} sends to process {to}, but there are only {}", self.count);
        assert!(to != from, "process {from} sends to itself");
        if self.halted.is_some() {
            return;
        }

        let label = P::label(&message);
        let id = self.next_message_id(from, to, label);
        self.send_as(observer, id, label.bytes, message);
    }

    /// Numbers a message, and finds the process that it reaches.
    #[inline(always)]
    pub(crate) fn next_message_id(&mut self, from: ProcessId, to: ProcessId, label: Label) -> MessageId {
        assert!(usize::from(label.kind) < P::KINDS.len(), "message kind {} has no name", label.kind);
        let to =
            if self.network.redirects.is_empty() { to } else { self.network.receiver(from, to, label.kind) };
        let ordinal = self.network.ordinal(from, to, label.kind, label.epoch);
        MessageId { from, to, kind: label.kind, copy: 0, ordinal, epoch: label.epoch }
    }

    /// Sends a message that has its ID.
    #[inline(always)]
    pub(crate) fn send_as(
        &mut self,
        observer: DynObserver<'_, P>,
        id: MessageId,
        bytes: u32,
        message: P::Message,
    ) {
        // Drawn first, so that the processor computes it while it hashes the record.
        let block = self.chance.message(Domain::Message, &id);
        self.stats.sent(&id, bytes);
        self.emit_sent(observer, id, P::facts(&message), bytes);

        if !self.network.may_send(id.from) {
            return self.drop_message(observer, id, DropReason::Ordered);
        }
        if let Some(Route { slot, stage, condition }) = self.route(observer, id, &message, block) {
            fill(
                &mut self.slab[slot as usize],
                Scheduled::Message { id, message, stage, since: self.records, condition },
            );
        }
    }

    /// Puts a message on its link, which drops, holds or schedules it.
    pub(crate) fn transmit(&mut self, observer: DynObserver<'_, P>, id: MessageId, message: P::Message) {
        let block = self.chance.message(Domain::Message, &id);
        if let Some(Route { slot, stage, condition }) = self.route(observer, id, &message, block) {
            fill(
                &mut self.slab[slot as usize],
                Scheduled::Message { id, message, stage, since: self.records, condition },
            );
        }
    }

    /// Decides what a link does with a message. Unless it is dropped, the caller must put it into the slab:
    /// messages can be large, and each call that took one would copy it.
    #[inline(always)]
    fn route(
        &mut self,
        observer: DynObserver<'_, P>,
        id: MessageId,
        message: &P::Message,
        block: Block,
    ) -> Option<Route> {
        let link = self.network.link(id.from, id.to);
        if !link.open {
            self.drop_message(observer, id, DropReason::Cut);
            return None;
        }
        if link.held {
            let slot = self.hold_slot(observer, id);
            return Some(Route { slot, stage: Stage::Held, condition: Condition::Undecided });
        }

        let LinkQuality { fifo, corrupt, duplicate, reorder, bandwidth, .. } = link.quality;
        let drawn = link.quality.latency.sample(block.0);
        let lost = link.quality.loss.happens(upper(block.1));
        let pins = &mut self.network.pins;
        let fate = if pins.is_empty() { None } else { pins.apply(&id, P::carries_data(message)) };
        let mut extra = Span::ZERO;
        let mut condition = Condition::Intact;
        if (u64::from(duplicate.ppm() | reorder.ppm() | corrupt.ppm()) | bandwidth.bytes()) != 0
            && fate.is_none()
        {
            (extra, condition) = self.apply_rare_faults(observer, id, message);
        }

        let latency = match fate {
            Some(Fate::Latency(latency)) => latency,
            None if !lost => drawn.plus(extra),
            Some(Fate::Drop) | None => {
                self.drop_message(observer, id, fate.map_or(DropReason::Loss, |_| DropReason::Ordered));
                return None;
            }
        };

        let due = self.arrival(&id, latency, fifo);
        let slot = self.allocate();
        self.queue.push(Key::new(due, lower(block.1), SLAB | slot));
        Some(Route { slot, stage: Stage::InFlight, condition })
    }

    /// Applies the properties that few links have: a bandwidth, duplication, reordering and corruption.
    /// Returns the additional latency.
    #[inline(never)]
    fn apply_rare_faults(
        &mut self,
        observer: DynObserver<'_, P>,
        id: MessageId,
        message: &P::Message,
    ) -> (Span, Condition) {
        let quality = self.network.link(id.from, id.to).quality;
        let mut extra = Span::ZERO;
        let mut condition = Condition::Intact;

        if !quality.bandwidth.is_unlimited() {
            extra = self.network.enqueue(id, P::label(message).bytes.into(), self.now);
        }

        if quality.duplicate.ppm() | quality.reorder.ppm() != 0 {
            let Block(coins, delay) = self.chance.message(Domain::MessageFault, &id);
            if id.copy == 0 && quality.duplicate.happens(upper(coins)) {
                let copy = MessageId { copy: 1, ..id };
                self.emit(observer, Record::Duplicated { id: copy });
                self.stats.duplicated += 1;
                self.transmit(observer, copy, message.clone());
            }
            if quality.reorder.happens(lower(coins)) {
                extra = extra.plus(between(Span::ZERO, quality.reorder_by, delay));
            }
        }

        if quality.corrupt.ppm() != 0 {
            let coin = self.chance.message(Domain::Corruption, &id).0;
            if quality.corrupt.happens(upper(coin)) {
                condition = Condition::Corrupt;
            }
        }
        (extra, condition)
    }

    /// Holds a message back, behind all others on its link. `since` is given for a message that was already
    /// in flight, so that it keeps its age.
    pub(crate) fn hold_message(
        &mut self,
        observer: DynObserver<'_, P>,
        id: MessageId,
        message: P::Message,
        condition: Condition,
        since: Option<u64>,
    ) {
        let slot = self.hold_slot(observer, id);
        let since = since.unwrap_or(self.records);
        let stage = Stage::Held;
        self.slab[slot as usize] = Scheduled::Message { id, message, stage, since, condition };
    }

    /// Records that a message is held, and returns its slot in the slab, which the caller must fill.
    fn hold_slot(&mut self, observer: DynObserver<'_, P>, id: MessageId) -> u32 {
        self.emit(observer, Record::Held { id });
        let slot = self.allocate();
        self.network.link_mut(id.from, id.to).waiting.push_back(slot);
        slot
    }

    /// Returns when a message arrives that enters its link now.
    #[inline(always)]
    fn arrival(&mut self, id: &MessageId, latency: Span, fifo: bool) -> VirtualTime {
        let now = self.now;
        let link = self.network.link_mut(id.from, id.to);
        let mut due = now.max(link.clogged_until).after(latency);
        if fifo {
            due = due.max(link.last_due.after(Span::from_nanos(1)));
            link.last_due = due;
        }
        due
    }

    fn schedule_at(
        &mut self,
        due: VirtualTime,
        id: MessageId,
        message: P::Message,
        condition: Condition,
        tie: u32,
    ) -> u32 {
        let since = self.records;
        let stage = Stage::InFlight;
        let slot = self.allocate();
        self.slab[slot as usize] = Scheduled::Message { id, message, stage, since, condition };
        self.queue.push(Key::new(due, tie, SLAB | slot));
        slot
    }

    /// Returns the tie-break of a message.
    pub(crate) fn message_tie(&self, id: &MessageId) -> u32 {
        lower(self.chance.message(Domain::Message, id).1)
    }

    /// Delivers a held message now, whatever the state of its link is.
    pub(crate) fn deliver_now(&mut self, id: MessageId, message: P::Message, tie: u32) {
        self.schedule_at(self.now, id, message, Condition::Intact, tie);
    }

    /// Releases a message captured in flight. It gets a new latency, but nothing else is decided again.
    pub(crate) fn resume_captured(
        &mut self,
        observer: DynObserver<'_, P>,
        id: MessageId,
        message: P::Message,
        condition: Condition,
    ) {
        if self.network.link(id.from, id.to).open {
            self.reschedule(id, message, condition);
        } else {
            self.drop_message(observer, id, DropReason::Cut);
        }
    }

    /// Schedules a message that needs only a new latency, even if its link is cut. Returns its slab slot.
    pub(crate) fn reschedule(&mut self, id: MessageId, message: P::Message, condition: Condition) -> u32 {
        let quality = self.network.link(id.from, id.to).quality;
        let block = self.chance.message(Domain::Message, &id);
        let latency = quality.latency.sample(block.0).plus(self.network.queue_delay(id, self.now));
        let due = self.arrival(&id, latency, quality.fifo);
        self.schedule_at(due, id, message, condition, lower(block.1))
    }

    /// Returns whether a message with this [position](Process::position) may be delivered. Drops it if not.
    #[inline(never)]
    pub(crate) fn passes(&mut self, observer: DynObserver<'_, P>, id: MessageId, position: u64) -> bool {
        let link = self.network.link_mut(id.from, id.to);
        let is_next = position > link.delivered;
        if is_next {
            link.delivered = position;
        } else {
            self.drop_message(observer, id, DropReason::Overtaken);
        }
        is_next
    }

    pub(crate) fn drop_message(&mut self, observer: DynObserver<'_, P>, id: MessageId, reason: DropReason) {
        self.stats.dropped += 1;
        // A copy may go missing. An original that a copy has overtaken counts as lost, to be safe.
        if id.copy == 0 {
            self.network.note_loss(id.from, id.to);
            self.lose_segment(id);
        }
        self.emit(observer, Record::Dropped { id, reason });
    }
}
