//! Matches received messages with sent ones.
//!
//! A file may number its messages. Otherwise a received message matches the last unreceived message with the
//! same facts on the same link. Messages with equal facts are interchangeable.

use crate::record::MessageFacts;
use sim_core::{MessageId, ProcessId};
use std::collections::{BTreeMap, VecDeque};

/// A link, a kind of message and a term.
type Stream = (ProcessId, ProcessId, u8, u64);

/// The messages that were sent and may be received.
#[derive(Clone, Debug, Default)]
pub struct MessageMatcher {
    /// The number of messages so far.
    counts: BTreeMap<Stream, u32>,
    /// The last messages without a number that were not received.
    open: BTreeMap<Stream, VecDeque<(MessageId, MessageFacts)>>,
    /// The last messages with a number.
    numbered: BTreeMap<u64, SentMessage>,
    /// Their numbers in the order in which they were sent.
    order: VecDeque<u64>,
    has_forgotten: bool,
}

#[derive(Clone, Debug)]
struct SentMessage {
    id: MessageId,
    facts: MessageFacts,
    received: u8,
}

/// A received message.
pub struct Received {
    /// The id of the message that was sent.
    pub id: MessageId,
    /// Whether the message was received before.
    pub is_copy: bool,
}

impl MessageMatcher {
    /// The maximum number of unreceived messages of a link, kind and term. Older ones are most likely lost.
    const OPEN_MAX: usize = 1_024;
    /// The maximum number of messages with a number. Older ones are not recognized any more.
    const NUMBERED_MAX: usize = 1 << 18;
    /// The number of streams above which those of old terms are forgotten.
    const STREAMS_MAX: usize = 1 << 16;
    /// The number of terms whose streams are always remembered.
    const TERMS: u64 = 100;

    /// Returns an id that no message has yet.
    fn name(&mut self, from: ProcessId, to: ProcessId, facts: &MessageFacts) -> MessageId {
        let kind = facts.kind();
        let epoch = facts.term();
        if self.counts.len() > Self::STREAMS_MAX && !self.counts.contains_key(&(from, to, kind, epoch)) {
            self.counts.retain(|(.., term), _| *term + Self::TERMS > epoch);
            self.open.retain(|(.., term), _| *term + Self::TERMS > epoch);
        }
        let count = self.counts.entry((from, to, kind, epoch)).or_insert(0);
        let ordinal = *count;
        *count = count.saturating_add(1);
        MessageId { from, to, kind, copy: 0, ordinal, epoch }
    }

    /// Adds a sent message.
    pub fn send(
        &mut self,
        from: ProcessId,
        to: ProcessId,
        number: Option<u64>,
        facts: &MessageFacts,
    ) -> Result<MessageId, String> {
        if let Some(number) = number
            && self.numbered.contains_key(&number)
        {
            return Err(format!("`id`: message {number} was sent before, expected a number of its own"));
        }

        let id = self.name(from, to, facts);
        match number {
            Some(number) => {
                self.numbered.insert(number, SentMessage { id, facts: *facts, received: 0 });
                self.order.push_back(number);
                if self.order.len() > Self::NUMBERED_MAX
                    && let Some(oldest) = self.order.pop_front()
                {
                    self.numbered.remove(&oldest);
                    self.has_forgotten = true;
                }
            }
            None => {
                let open = self.open.entry((from, to, id.kind, id.epoch)).or_default();
                if open.len() == Self::OPEN_MAX {
                    open.pop_front();
                }
                open.push_back((id, *facts));
            }
        }
        Ok(id)
    }

    /// Finds the sent message. A message without a number that was never sent gets its own id.
    pub fn receive(
        &mut self,
        from: ProcessId,
        to: ProcessId,
        number: Option<u64>,
        facts: &MessageFacts,
    ) -> Result<Received, String> {
        let Some(number) = number else {
            let open = self.open.get_mut(&(from, to, facts.kind(), facts.term()));
            let known = open.and_then(|open| {
                let index = open.iter().rposition(|(_, sent)| sent == facts)?;
                open.remove(index)
            });
            let id = known.map_or_else(|| self.name(from, to, facts), |(id, _)| id);
            return Ok(Received { id, is_copy: false });
        };

        let Some(sent) = self.numbered.get_mut(&number) else {
            if self.has_forgotten {
                return Ok(Received { id: self.name(from, to, facts), is_copy: false });
            }
            return Err(format!("`id`: message {number} is received before it is sent"));
        };
        if (sent.id.from, sent.id.to) != (from, to) || sent.facts != *facts {
            return Err(format!("`id`: message {number} was sent over another link, or with other words"));
        }

        let copy = sent.received;
        sent.received = copy.saturating_add(1);
        Ok(Received { id: MessageId { copy, ..sent.id }, is_copy: copy > 0 })
    }
}
