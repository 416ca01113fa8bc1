//! Finds routine messages: heartbeats, retransmissions, and the responses to them.
//!
//! The fate of a heartbeat is known only later, so this reads all records before the first row is drawn.

use seaworthy_record::record::{MessageFacts, Record};
use sim_core::small_map::SmallMap;
use sim_core::{MessageId, ProcessId, Stamp};
use std::collections::{BTreeMap, VecDeque};

/// The fate of a routine message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// It was lost.
    Lost,
    /// It arrived, but no response came back.
    Unanswered,
    /// It, or its response, was in flight when the records ended.
    UnderWay,
    Answered,
}

/// Whether a record is news, or belongs to a routine message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Novelty {
    /// Not routine, or no message.
    New,
    /// A heartbeat is sent.
    Heartbeat(Fate),
    /// The same entries are sent to the same node again.
    Resend(Fate),
    /// A routine message or its response is on its way.
    Routine,
}

/// A routine message in flight, or its response.
#[derive(Clone, Copy)]
struct TrackedMessage {
    /// The index of the record that sends it.
    sent: usize,
    /// Whether it is the original. The loss of a response or of a duplicate is not its loss.
    original: bool,
}

/// The sender and receiver of a message.
type Link = (ProcessId, ProcessId);

#[derive(Default)]
struct MessageTracker {
    novelties: Vec<Novelty>,
    under_way: BTreeMap<MessageId, TrackedMessage>,
    /// The last append on each link: where it starts, how many entries, and its term.
    last: SmallMap<Link, (u64, u32, u64)>,
    /// Messages that arrived on each link and have no response yet; for routine messages, the index where
    /// they were sent.
    unanswered: SmallMap<Link, VecDeque<Option<usize>>>,
    /// The link of the current delivery.
    handling: Option<Link>,
}

/// Returns the novelty of every record, in order.
pub(crate) fn read(lines: &[(Stamp, Record)]) -> Vec<Novelty> {
    let mut reader =
        MessageTracker { novelties: vec![Novelty::New; lines.len()], ..MessageTracker::default() };
    for (index, (_, record)) in lines.iter().enumerate() {
        reader.record(index, record);
    }
    for trail in core::mem::take(&mut reader.under_way).into_values() {
        if let Novelty::Heartbeat(Fate::Unanswered) | Novelty::Resend(Fate::Unanswered) =
            reader.novelties[trail.sent]
        {
            reader.decide(trail.sent, Fate::UnderWay);
        }
    }
    reader.novelties
}

impl MessageTracker {
    fn record(&mut self, index: usize, record: &Record) {
        match record {
            Record::Sent { id, facts, .. } => self.sent(index, *id, facts),
            Record::Delivered { id, facts } => self.delivered(index, *id, facts),
            Record::Dropped { id, .. } => {
                if let Some(trail) = self.under_way.remove(id) {
                    self.novelties[index] = Novelty::Routine;
                    if trail.original {
                        self.decide(trail.sent, Fate::Lost);
                    }
                }
            }
            Record::Duplicated { id } => {
                if let Some(trail) = self.under_way.get(&MessageId { copy: 0, ..*id }).copied() {
                    self.novelties[index] = Novelty::Routine;
                    self.under_way.insert(*id, TrackedMessage { original: false, ..trail });
                }
            }
            Record::Held { id } | Record::Released { id } if self.under_way.contains_key(id) => {
                self.novelties[index] = Novelty::Routine;
            }

            Record::Crashed { process, .. } | Record::Booted { process, .. } => {
                self.handling = None;
                let of = (*process, ProcessId(0))..=(*process, ProcessId(u16::MAX));
                for (_, waiting) in self.unanswered.range_mut(of) {
                    waiting.clear();
                }
            }
            Record::TimerFired { .. } | Record::WriteDurable { .. } | Record::WriteFailed { .. } => {
                self.handling = None;
            }
            _ => {}
        }
    }

    fn sent(&mut self, index: usize, id: MessageId, facts: &MessageFacts) {
        match *facts {
            MessageFacts::AppendEntries { term, prev_index, entries, .. } => {
                let begins = (prev_index, entries, term);
                let before = self.last.insert((id.from, id.to), begins);
                if entries == 0 {
                    self.novelties[index] = Novelty::Heartbeat(Fate::Unanswered);
                } else if before == Some(begins) {
                    self.novelties[index] = Novelty::Resend(Fate::Unanswered);
                } else {
                    return;
                }
                self.under_way.insert(id, TrackedMessage { sent: index, original: true });
            }

            MessageFacts::AppendEntriesAccepted { .. } | MessageFacts::AppendEntriesRefused { .. } => {
                let link = (id.from, id.to);
                let Some(waiting) = self.unanswered.get_mut(&link) else { return };
                // An immediate response is to the latest message; a later one waited for the disk.
                let answered =
                    if self.handling == Some(link) { waiting.pop_back() } else { waiting.pop_front() };
                if let Some(Some(sent)) = answered {
                    self.novelties[index] = Novelty::Routine;
                    self.under_way.insert(id, TrackedMessage { sent, original: false });
                }
            }
            _ => {}
        }
    }

    fn delivered(&mut self, index: usize, id: MessageId, facts: &MessageFacts) {
        let trail = self.under_way.remove(&id);
        if trail.is_some() {
            self.novelties[index] = Novelty::Routine;
        }
        self.handling = Some((id.to, id.from));
        match facts {
            MessageFacts::AppendEntries { .. } => {
                let waiting = self.unanswered.get_or_default((id.to, id.from));
                waiting.push_back(trail.map(|trail| trail.sent));
            }
            MessageFacts::AppendEntriesAccepted { .. } | MessageFacts::AppendEntriesRefused { .. } => {
                if let Some(trail) = trail {
                    self.decide(trail.sent, Fate::Answered);
                }
            }
            _ => {}
        }
    }

    fn decide(&mut self, sent: usize, became: Fate) {
        match &mut self.novelties[sent] {
            Novelty::Heartbeat(fate) | Novelty::Resend(fate) => *fate = became,
            Novelty::New | Novelty::Routine => {
                unreachable!("only the sending of a routine message is remembered")
            }
        }
    }
}
