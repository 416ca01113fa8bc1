//! The rules of a queue: no message is lost, invented, duplicated or delivered out of order.
//!
//! An acknowledgement *removes* a message. If the client has none, a dequeue does. A call with an unknown
//! outcome may take effect at any later time, so each such dequeue may have taken any one message.
//!
//! A cumulative acknowledgement also *covers* each message that may be earlier in the queue. It removes one
//! that a consumer has seen. It can have removed an unseen one only if an unanswered dequeue has taken that.
//!
//! Not asserted: that a dequeue finds a waiting message; the order of redeliveries; that only one consumer
//! holds a message. Of a value that is enqueued several times, only one copy must arrive, and any number may.
//!
//! Cost: O(n) at worst for each call, and O(n²) once for the order.

use super::OpenCall;
use crate::oracles::Check;
use seaworthy_record::record::wording::change;
use seaworthy_record::record::{Answer, Bytes, Recognition};
use seaworthy_record::violation::{Facts, RefusedWrite, Sighting};
use sim_core::Stamp;
use sim_core::small_map::SmallMap;

/// A call to the queue. An index is that of a message.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) enum QueueCall {
    Enqueue(usize),
    Dequeue { is_final: bool },
    Acknowledge(usize),
}

/// A call that has succeeded.
#[derive(Clone, Debug, Hash)]
struct Success {
    call: Sighting,
    /// The record of its answer.
    ended: u64,
}

/// What cumulative acknowledgements may have removed. The fields are numbers of records.
#[derive(Clone, Copy, Debug, Default, Hash)]
struct Cover {
    /// An enqueue that began before this record may be earlier in the queue.
    enqueues: u64,
    /// A dequeue that began before this record may have taken such a message.
    dequeues: u64,
}

impl Cover {
    const fn includes(self, message: &Message) -> bool {
        message.began < self.enqueues || (message.is_ambiguous && self.enqueues > 0)
    }
}

#[derive(Clone, Debug, Default, Hash)]
struct Message {
    text: String,
    /// The number of its enqueues that were not refused.
    copies: u32,
    /// Whether the queue may rightly have had it more than once.
    is_ambiguous: bool,
    /// The first record of its last enqueue.
    began: u64,
    refused: Option<RefusedWrite>,
    confirmed: Option<Success>,
    /// Its deliveries, in the order of their answers.
    deliveries: Vec<Success>,
    /// The number of calls after which it need not come again.
    releases: u32,
    /// Its cumulative acknowledgements that were not refused, each with its first record.
    covers: Vec<(u64, Cover)>,
    removed: Option<Success>,
}

impl Message {
    const fn is_missing(&self, cover: Cover) -> bool {
        let is_removed = self.releases > 0 || (cover.includes(self) && !self.deliveries.is_empty());
        self.confirmed.is_some() && !is_removed
    }

    /// Returns what an acknowledgement of its last delivery covers. A redelivered message keeps its position.
    fn cover(&self) -> Cover {
        let delivered = self.deliveries.last().map_or(0, |last| last.ended);
        let stored = match self.confirmed.iter().chain(self.deliveries.first()).map(|it| it.ended).min() {
            Some(first) if !self.is_ambiguous => first.min(delivered),
            _ => delivered,
        };
        Cover { enqueues: stored, dequeues: delivered }
    }

    fn check_origin(&self) -> Check {
        match self.deliveries.last() {
            Some(last) if self.copies == 0 => {
                Err(Facts::MessageInvented { delivery: last.call.clone(), refused: self.refused.clone() }
                    .into())
            }
            _ => Ok(()),
        }
    }
}

/// What clients know about the queue.
#[derive(Clone, Debug, Default, Hash)]
pub(in crate::oracles) struct Queue {
    acknowledges: bool,
    is_cumulative: bool,
    is_ordered: bool,
    redelivers: bool,
    messages: Vec<Message>,
    indexes: SmallMap<Bytes, usize>,
    /// The indexes of the delivered messages, in the order of their first deliveries.
    delivered: Vec<usize>,
    /// The first records of the dequeues that are open or have an unknown outcome, in ascending order.
    unanswered: Vec<u64>,
    last_empty: Option<Sighting>,
}

impl Queue {
    /// Takes the declarations of the client.
    pub(in crate::oracles) fn declare(&mut self, client: &Recognition) {
        self.acknowledges = client.has(Recognition::QUEUE_ACKNOWLEDGES);
        self.is_cumulative = client.has(Recognition::QUEUE_CUMULATIVE);
        self.is_ordered = client.has(Recognition::QUEUE_ORDERED);
        self.redelivers = client.has(Recognition::QUEUE_REDELIVERS);
    }

    fn index_of(&mut self, value: &Bytes) -> usize {
        let index = *self.indexes.get_or_insert(value.clone(), self.messages.len());
        if index == self.messages.len() {
            let text = change(&Bytes::default(), Some(value), false);
            self.messages.push(Message { text, ..Message::default() });
        }
        index
    }

    pub(super) fn enqueue(&mut self, stamp: Stamp, value: &Bytes) -> QueueCall {
        let index = self.index_of(value);
        let message = &mut self.messages[index];
        message.copies += 1;
        message.is_ambiguous |= message.copies > 1;
        message.began = stamp.number;
        QueueCall::Enqueue(index)
    }

    pub(super) fn dequeue(&mut self, stamp: Stamp, is_final: bool) -> QueueCall {
        self.unanswered.push(stamp.number);
        QueueCall::Dequeue { is_final }
    }

    pub(super) fn acknowledge(&mut self, stamp: Stamp, value: &Bytes) -> QueueCall {
        let index = self.index_of(value);
        let message = &mut self.messages[index];
        message.releases += 1;
        if self.is_cumulative {
            message.covers.push((stamp.number, message.cover()));
        }
        QueueCall::Acknowledge(index)
    }

    /// Checks the answer to a call.
    pub(super) fn end(&mut self, stamp: Stamp, open: &OpenCall, kind: QueueCall, answer: &Answer) -> Check {
        if matches!(answer, Answer::Unknown) {
            return Ok(());
        }
        if let Ok(position) = self.unanswered.binary_search(&open.record) {
            self.unanswered.remove(position);
        }

        let index = match (kind, answer) {
            (QueueCall::Enqueue(index) | QueueCall::Acknowledge(index), _) => index,
            (_, Answer::Message(Some(value))) => self.index_of(value),
            (_, Answer::Message(None)) => {
                self.last_empty = Some(open.sighting(stamp.at, 0));
                return Ok(());
            }
            _ => return Ok(()),
        };
        let message = &mut self.messages[index];
        let call = Sighting { content: Some(message.text.clone()), ..open.sighting(stamp.at, 0) };
        let success = Success { call, ended: stamp.number };

        match (kind, answer) {
            (QueueCall::Enqueue(_), Answer::Refused) => {
                message.copies -= 1;
                message.refused = Some(open.refused(false));
                return message.check_origin();
            }
            (QueueCall::Enqueue(_), _) => message.confirmed = Some(success),
            (QueueCall::Acknowledge(_), Answer::Refused) => {
                message.releases -= 1;
                message.covers.retain(|(began, _)| *began != open.record);
            }
            (QueueCall::Acknowledge(_), _) => {
                message.removed.get_or_insert(success);
            }
            (QueueCall::Dequeue { is_final }, _) => return self.deliver(index, success, is_final),
        }
        Ok(())
    }

    fn deliver(&mut self, index: usize, delivery: Success, is_final: bool) -> Check {
        let message = &mut self.messages[index];
        if message.deliveries.is_empty() {
            self.delivered.push(index);
        }
        message.deliveries.push(delivery.clone());
        message.releases += u32::from(is_final || !self.acknowledges);
        message.check_origin()?;

        match &message.removed {
            _ if self.redelivers || message.is_ambiguous => {}
            // A dequeue that overlaps the acknowledgement may have come first.
            Some(removal) if !self.acknowledges || removal.ended < delivery.call.record => {
                let removal = removal.call.clone();
                return Err(Facts::MessageDuplicated { removal, delivery: delivery.call }.into());
            }
            None if !self.acknowledges => message.removed = Some(delivery),
            _ => {}
        }
        Ok(())
    }

    /// Returns what all cumulative acknowledgements cover together.
    fn cover(&self) -> Cover {
        let all = self.messages.iter().flat_map(|message| &message.covers);
        all.fold(Cover::default(), |most, (_, one)| Cover {
            enqueues: most.enqueues.max(one.enqueues),
            dequeues: most.dequeues.max(one.dequeues),
        })
    }

    /// Returns the confirmed messages that have yet to come, each with whether it may rightly be gone.
    fn awaited(&self) -> impl Iterator<Item = (&Message, bool)> {
        let cover = self.cover();
        let has_takers = self.takers() > 0;
        let missing = self.messages.iter().filter(move |message| message.is_missing(cover));
        missing.map(move |message| (message, has_takers && cover.includes(message)))
    }

    /// Returns the number of unanswered dequeues whose messages a cumulative acknowledgement may cover.
    fn takers(&self) -> usize {
        let cover = self.cover();
        self.unanswered.partition_point(|began| *began < cover.dequeues)
    }

    /// Returns the number of confirmed messages that have yet to come, and how many may rightly be gone.
    pub(in crate::oracles) fn missing(&self) -> (u64, u64) {
        let covered = self.awaited().filter(|(_, may_be_gone)| *may_be_gone).count();
        let excused = if self.acknowledges { covered.min(self.takers()) } else { self.unanswered.len() };
        (self.awaited().count() as u64, excused as u64)
    }

    /// Returns whether an acknowledgement of this message would remove an earlier one that must still come.
    pub(in crate::oracles) fn would_cover_missing(&self, value: &Bytes) -> bool {
        let Some(began) = self.indexes.get(value).map(|index| self.messages[*index].began) else {
            return false;
        };
        let is_earlier = |message: &Message| message.confirmed.as_ref().is_some_and(|it| it.ended < began);
        self.is_cumulative && self.awaited().any(|(message, may_be_gone)| !may_be_gone && is_earlier(message))
    }

    /// Returns the loss of a drained queue. It prefers a message that no consumer has seen.
    pub(super) fn loss(&self) -> Option<Facts> {
        let (count, excused) = self.missing();
        if count <= excused {
            return None;
        }

        let (message, _) =
            self.awaited().min_by_key(|(message, may_be_gone)| (*may_be_gone, message.deliveries.len()))?;
        let enqueue = message.confirmed.as_ref()?.call.clone();
        let delivery = message.deliveries.last().map(|last| Box::new(last.call.clone()));
        Some(Facts::MessageLost { enqueue, delivery, read: self.last_empty.clone()?, count, excused })
    }

    /// Returns the first delivery by which more messages are overtaken than unanswered dequeues can hold.
    ///
    /// A message is overtaken if one that was enqueued after its confirmation has been delivered before any
    /// of its own deliveries began. One that never comes is left to the rule about loss.
    pub(super) fn disorder(&self) -> Option<Facts> {
        if !self.is_ordered {
            return None;
        }

        let mut is_overtaken = vec![false; self.messages.len()];
        let mut overtaken = 0;
        for (position, index) in self.delivered.iter().enumerate() {
            let newer = &self.messages[*index];
            let first = &newer.deliveries[0];
            for other in &self.delivered[position + 1..] {
                let older = &self.messages[*other];
                let Some(confirmed) = older.confirmed.as_ref().filter(|it| it.ended < newer.began) else {
                    continue;
                };
                let may_be_first = older.deliveries.iter().any(|own| own.call.record < first.ended);
                if may_be_first || is_overtaken[*other] || newer.is_ambiguous || older.is_ambiguous {
                    continue;
                }

                is_overtaken[*other] = true;
                overtaken += 1;
                if overtaken > self.unanswered.partition_point(|began| *began < first.ended) {
                    let mut enqueues = vec![confirmed.call.clone()];
                    enqueues.extend(newer.confirmed.as_ref().map(|own| own.call.clone()));
                    let second = older.deliveries[0].call.clone();
                    return Some(Facts::MessagesReordered { enqueues, first: first.call.clone(), second });
                }
            }
        }
        None
    }

    /// Lets each message so far be lost or come again, as after a recovery of the whole cluster.
    pub(super) fn forget(&mut self) {
        for message in &mut self.messages {
            message.confirmed = None;
            message.is_ambiguous = true;
        }
    }
}
