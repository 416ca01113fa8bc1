//! Keeps the times at which messages between nodes were last lost or late.

use seaworthy_record::record::Record;
use sim_core::small_map::SmallMap;
use sim_core::{DropReason, Interest, MessageId, ProcessId, RecordKind, Span, VirtualTime};
use std::collections::BTreeMap;

/// The lost and the late messages of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disruptions {
    /// The number of nodes. The other processes are clients.
    nodes: u16,
    /// The messages on their way, each with the time at which it was sent.
    sent: BTreeMap<MessageId, VirtualTime>,
    /// The time of the last loss, by sender and receiver. A node that has crashed is both.
    losses: SmallMap<(ProcessId, ProcessId), VirtualTime>,
    /// By receiver: the delay and the arrival of each message that was slower than all later ones.
    slowest: SmallMap<ProcessId, Vec<(Span, VirtualTime)>>,
}

impl Disruptions {
    pub(super) const INTEREST: Interest = Interest::of(&[
        RecordKind::Sent,
        RecordKind::Duplicated,
        RecordKind::Delivered,
        RecordKind::Dropped,
        RecordKind::Crashed,
        RecordKind::Panicked,
    ]);

    pub(crate) fn new(nodes: u16) -> Self {
        Self { nodes, ..Self::default() }
    }

    #[inline(never)]
    pub(super) fn observe(&mut self, now: VirtualTime, record: &Record) {
        match *record {
            Record::Sent { id, .. } | Record::Duplicated { id } if id.from.0.max(id.to.0) < self.nodes => {
                self.sent.insert(id, now);
            }
            Record::Delivered { id, .. } => {
                let Some(sent) = self.sent.remove(&id) else { return };
                // A message whose copy has arrived can no longer be lost or late.
                self.sent.remove(&id.original());

                let delay = now.since(sent);
                let slowest = self.slowest.get_or_default(id.to);
                slowest.truncate(slowest.partition_point(|(earlier, _)| *earlier > delay));
                slowest.push((delay, now));
            }
            Record::Dropped { id, reason } => {
                // No node waits for a copy, or for a segment to a closed socket.
                let is_awaited = id.copy == 0 && reason != DropReason::NoSocket;
                if self.sent.remove(&id).is_some() && is_awaited {
                    self.losses.insert((id.from, id.to), now);
                }
            }
            // It loses the requests that it has not answered.
            Record::Crashed { process, .. } | Record::Panicked { process, .. } => {
                self.losses.insert((process, process), now);
            }
            _ => {}
        }
    }

    /// Returns the time of the last crash of one of `nodes`, or of the last loss between them.
    pub(crate) fn last_loss(&self, nodes: &[ProcessId]) -> Option<VirtualTime> {
        let among = self.losses.iter().filter(|((from, to), _)| nodes.contains(from) && nodes.contains(to));
        among.map(|(_, at)| *at).max()
    }

    /// Returns the arrival of the last message to a node that took longer than `limit`.
    pub(crate) fn last_late_arrival(&self, node: ProcessId, limit: Span) -> Option<VirtualTime> {
        let late = self.slowest.get(&node)?.iter().rev().find(|(delay, _)| *delay > limit);
        late.map(|(_, arrival)| *arrival)
    }

    /// Returns whether a message that is on its way until `arrival` takes longer than `limit`.
    pub(crate) fn will_be_late(&self, id: &MessageId, arrival: VirtualTime, limit: Span) -> bool {
        self.sent.get(id).is_some_and(|sent| arrival.since(*sent) > limit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_record::record::MessageFacts;

    const FACTS: MessageFacts = MessageFacts::TimeoutNow { term: 1 };

    const fn at(millis: u64) -> VirtualTime {
        VirtualTime::ZERO.after(Span::from_millis(millis))
    }

    fn send(disruptions: &mut Disruptions, millis: u64, from: u16, to: u16) -> MessageId {
        let id = MessageId {
            from: ProcessId(from),
            to: ProcessId(to),
            kind: 0,
            copy: 0,
            ordinal: 0,
            epoch: millis,
        };
        disruptions.observe(at(millis), &Record::Sent { id, facts: FACTS, bytes: 0 });
        id
    }

    #[test]
    fn only_losses_and_crashes_among_the_given_nodes_count() {
        let mut disruptions = Disruptions::new(3);
        let crash =
            Record::Crashed { process: ProcessId(2), writes_lost: 0, synced_lost: 0, operation: None };
        for (millis, (from, to), reason) in
            [(1, (0, 1), DropReason::Cut), (2, (0, 2), DropReason::Down), (3, (0, 1), DropReason::NoSocket)]
        {
            let id = send(&mut disruptions, millis, from, to);
            disruptions.observe(at(millis), &Record::Dropped { id, reason });
        }

        let id = MessageId { copy: 1, ..send(&mut disruptions, 4, 0, 1) };
        disruptions.observe(at(4), &Record::Duplicated { id });
        disruptions.observe(at(4), &Record::Dropped { id, reason: DropReason::Loss });
        disruptions.observe(at(5), &crash);

        let last = |nodes: [u16; 2]| disruptions.last_loss(&nodes.map(ProcessId));
        assert_eq!([last([0, 1]), last([0, 2]), last([1, 1])], [Some(at(1)), Some(at(5)), None]);
    }

    #[test]
    fn a_message_that_its_copy_overtakes_is_not_lost() {
        let mut disruptions = Disruptions::new(2);
        let id = send(&mut disruptions, 0, 0, 1);
        let copy = MessageId { copy: 1, ..id };
        disruptions.observe(at(0), &Record::Duplicated { id: copy });
        disruptions.observe(at(1), &Record::Delivered { id: copy, facts: FACTS });
        disruptions.observe(at(2), &Record::Dropped { id, reason: DropReason::Overtaken });
        assert_eq!(disruptions.last_loss(&[ProcessId(0), ProcessId(1)]), None);
    }

    #[test]
    fn a_late_message_counts_when_it_arrives_unless_it_is_for_a_client() {
        let mut disruptions = Disruptions::new(3);
        for (sent, arrival, to) in [(0, 20, 1), (30, 80, 1), (90, 100, 1), (110, 111, 1), (120, 900, 3)] {
            let id = send(&mut disruptions, sent, 0, to);
            disruptions.observe(at(arrival), &Record::Delivered { id, facts: FACTS });
        }
        let last = |limit| disruptions.last_late_arrival(ProcessId(1), Span::from_millis(limit));
        assert_eq!([5, 10, 30, 50].map(last), [Some(at(100)), Some(at(80)), Some(at(80)), None]);
        assert_eq!([2, 3].map(|to| disruptions.last_late_arrival(ProcessId(to), Span::ZERO)), [None, None]);

        let id = send(&mut disruptions, 1_000, 0, 1);
        let is_late = |arrival| disruptions.will_be_late(&id, at(arrival), Span::from_millis(10));
        assert_eq!([1_010, 1_011].map(is_late), [false, true]);
    }
}
