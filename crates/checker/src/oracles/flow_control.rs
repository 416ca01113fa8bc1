//! **Resend limit** and **in-flight limit**: a leader does not flood a follower, whatever faults there are.
//!
//! - A leader goes back to entries or snapshot chunks that it has sent only for a reason: the follower has
//!   rejected a message or answered a chunk, the host has asked for it, or nothing was sent for the longest
//!   election timeout. Three repeats per term need no reason.
//! - A leader sends no entries while as many messages or bytes are unacknowledged as its options allow.
//! - No message is larger than they allow.
//!
//! Source: `Progress` and `Inflights` in etcd-io/raft.
//!
//! A response counts from the moment it is sent, even if it never arrives, so every doubt favours the leader.
//! Only the leader of the latest term that a follower has been sent, or has answered in, is checked.

use super::Violations;
use crate::cluster_state::ClusterState;
use seaworthy_record::raft::{MessageLimits, SendLimits};
use seaworthy_record::record::MessageFacts;
use seaworthy_record::violation::{Data, Facts, Limit, Property};
use sim_core::{MessageId, ProcessId, Span, Stamp, VirtualTime};
use std::collections::VecDeque;

/// How often in a term a leader may repeat data to a follower without a reason.
const FREE_REPEATS: u64 = 3;

/// The bytes of a message, and of each entry in it, that count as framing and not as commands.
const FRAMING: (u64, u64) = (64, 32);

/// Returns the limit that a message of `size` bytes exceeds, and its value.
#[inline]
fn excess(limits: MessageLimits, facts: &MessageFacts, size: u32) -> Option<(Limit, u64)> {
    match *facts {
        MessageFacts::AppendEntries { entries, .. } if entries > limits.entries => {
            Some((Limit::EntriesPerAppend, limits.entries.into()))
        }
        MessageFacts::AppendEntries { entries: entries @ 2.., .. }
            if command_bytes(size, entries) > limits.bytes =>
        {
            Some((Limit::BytesPerAppend, limits.bytes))
        }
        MessageFacts::InstallSnapshot { bytes, .. } if bytes > limits.chunk => {
            Some((Limit::SnapshotChunk, limits.chunk.into()))
        }
        _ => None,
    }
}

/// Returns how many bytes of a message are commands, at least.
fn command_bytes(size: u32, entries: u32) -> u64 {
    u64::from(size).saturating_sub(FRAMING.0 + FRAMING.1 * u64::from(entries))
}

/// The oracle for [`Property::ResendLimit`] and [`Property::InFlightLimit`].
/// Without limits it checks nothing.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct FlowControl {
    /// By leader. `None` for one that is not checked.
    limits: Vec<Option<SendLimits>>,
    /// By follower.
    streams: Vec<Stream>,
}

/// What one follower is sent in one term.
#[derive(Clone, Debug, Default, Hash)]
struct Stream {
    term: u64,
    /// The index of the leader's configuration. With another one the follower may have left and joined again.
    configuration: u64,
    acknowledged: u64,
    /// The last index of the latest message with entries.
    entries_end: u64,
    /// The index of the latest snapshot, and the end of its latest chunk.
    chunk_end: (u64, u64),
    sent_at: VirtualTime,
    repeats: u64,
    reasons: u64,
    /// The last index and the bytes of each message since the leader last went back.
    in_flight: VecDeque<(u64, u64)>,
    bytes: u64,
}

impl FlowControl {
    /// Sets the limits of each node. What was sent and answered before still counts.
    pub(super) fn set_limits(&mut self, mut limits: Vec<Option<SendLimits>>) {
        if limits.iter().all(Option::is_none) {
            limits.clear();
        }
        self.streams.resize(limits.len(), Stream::default());
        self.limits = limits;
    }

    pub(super) fn allow_repeat(&mut self, follower: ProcessId) {
        if let Some(stream) = self.streams.get_mut(follower.index()) {
            stream.reasons += 1;
        }
    }

    #[inline]
    fn stream(&mut self, follower: ProcessId, term: u64) -> Option<&mut Stream> {
        let stream = self.streams.get_mut(follower.index())?;
        if stream.term < term {
            stream.begin(term);
        }
        (stream.term == term).then_some(stream)
    }

    #[inline]
    pub(super) fn observe(
        &mut self,
        stamp: Stamp,
        id: &MessageId,
        facts: &MessageFacts,
        size: u32,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        match *facts {
            MessageFacts::AppendEntries { entries: 1.., .. } | MessageFacts::InstallSnapshot { .. }
                if !self.limits.is_empty() =>
            {
                self.check(stamp, id, facts, size, cluster, violations);
            }

            MessageFacts::AppendEntriesAccepted { term, match_index } => {
                if let Some(stream) = self.stream(id.from, term) {
                    stream.acknowledged = stream.acknowledged.max(match_index);
                }
            }
            MessageFacts::AppendEntriesRefused { term, .. }
            | MessageFacts::InstallSnapshotResponse { term, .. } => {
                if let Some(stream) = self.stream(id.from, term) {
                    stream.reasons += 1;
                    if let MessageFacts::InstallSnapshotResponse { index, installed: true, .. } = *facts {
                        stream.acknowledged = stream.acknowledged.max(index);
                    }
                }
            }
            // It may be a rejection, or acknowledge everything.
            MessageFacts::Other { .. } | MessageFacts::Tcp(_) => {
                if let Some(stream) = self.streams.get_mut(id.from.index()) {
                    stream.reasons += 1;
                    stream.forget_in_flight();
                }
            }
            _ => {}
        }
    }

    /// Checks a message with entries or with a chunk.
    fn check(
        &mut self,
        stamp: Stamp,
        id: &MessageId,
        facts: &MessageFacts,
        size: u32,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        let MessageId { from, to, .. } = *id;
        let Some(leader) = cluster.node(from) else {
            return;
        };
        let Some(limits) = self.limits.get(from.index()).copied().flatten() else {
            return;
        };

        if let Some((limit, max)) = limits.message.and_then(|most| excess(most, facts, size)) {
            violations.add(Property::InFlightLimit, stamp, from, || Facts::MessageTooLarge {
                to,
                limit,
                max,
            });
        }

        if limits.overdue == Span::ZERO {
            return violations.count_check(Property::InFlightLimit);
        }

        let Some(stream) = self.stream(to, facts.term()) else { return };
        if stream.configuration != leader.members_index {
            stream.configuration = leader.members_index;
            stream.entries_end = 0;
            stream.chunk_end = (0, 0);
            stream.forget_in_flight();
        }

        let (is_repeat, data) = match *facts {
            MessageFacts::AppendEntries { prev_index, entries, .. } => {
                let is_repeat = prev_index < stream.entries_end;
                if is_repeat {
                    stream.forget_in_flight();
                }
                let excess = |(limit, max)| Err(Facts::TooMuchInFlight { to, limit, max }.into());
                let check = stream.excess(limits).map_or(Ok(()), excess);
                violations.record_check(Property::InFlightLimit, stamp, from, check);

                let bytes = command_bytes(size, entries);
                stream.entries_end = prev_index.saturating_add(entries.into());
                stream.in_flight.push_back((stream.entries_end, bytes));
                stream.bytes += bytes;
                (is_repeat, Data::Entries)
            }
            MessageFacts::InstallSnapshot { index, offset, bytes, .. } => {
                let is_repeat = index == stream.chunk_end.0 && offset < stream.chunk_end.1;
                stream.chunk_end = (index, offset.saturating_add(bytes.into()));
                stream.entries_end = 0;
                stream.forget_in_flight();
                (is_repeat, Data::Chunk)
            }
            _ => return,
        };

        stream.repeats += u64::from(is_repeat && stamp.at.since(stream.sent_at) < limits.overdue);
        stream.sent_at = stamp.at;
        violations.count_check(Property::ResendLimit);
        if stream.repeats > stream.reasons + FREE_REPEATS {
            let count = stream.repeats - stream.reasons;
            violations.add(Property::ResendLimit, stamp, from, || Facts::ResentWithoutReason {
                to,
                data,
                count,
            });
        }
    }
}

impl Stream {
    #[cold]
    fn begin(&mut self, term: u64) {
        self.forget_in_flight();
        *self = Self { term, in_flight: core::mem::take(&mut self.in_flight), ..Self::default() };
    }

    fn forget_in_flight(&mut self) {
        self.in_flight.clear();
        self.bytes = 0;
    }

    /// Drops what is acknowledged. Returns the limit that the rest has reached, and its value.
    #[inline]
    fn excess(&mut self, limits: SendLimits) -> Option<(Limit, u64)> {
        while let Some((_, bytes)) = self.in_flight.front().filter(|(last, _)| *last <= self.acknowledged) {
            self.bytes -= bytes;
            self.in_flight.pop_front();
        }
        if self.in_flight.len() as u64 >= limits.messages {
            Some((Limit::Messages, limits.messages))
        } else if self.bytes >= limits.bytes {
            Some((Limit::Bytes, limits.bytes))
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{ClusterState, FlowControl, MessageFacts, MessageLimits, Property, SendLimits, Violations};
    use crate::oracles::testing::{accepted, heartbeat};
    use sim_core::{MessageId, ProcessId, Span, Stamp, VirtualTime};

    const LIMITS: SendLimits = SendLimits {
        messages: 3,
        bytes: 10_000,
        overdue: Span::from_millis(300),
        message: Some(MessageLimits { entries: 4, bytes: 100, chunk: 10 }),
    };
    const REJECTED: MessageFacts =
        MessageFacts::AppendEntriesRefused { term: 1, prev_index: 1, conflict_index: 1, conflict_term: None };

    const fn entry(index: u64) -> MessageFacts {
        MessageFacts::AppendEntries { term: 1, prev_index: index - 1, prev_term: 1, entries: 1, commit: 0 }
    }

    const fn chunk(offset: u64) -> MessageFacts {
        MessageFacts::InstallSnapshot { term: 1, index: 9, offset, bytes: 10, done: false }
    }

    /// Returns what these messages between leader 0 and follower 1 break, if each has `size` bytes and they
    /// are `gap` ms apart.
    fn broken(messages: &[MessageFacts], size: u32, gap: u64) -> Vec<Property> {
        let mut oracle = FlowControl::default();
        let mut violations = Violations::default();
        for (number, facts) in (0..).zip(messages) {
            // As when another node restarts with other options.
            oracle.set_limits(vec![Some(LIMITS); 2]);
            let from = u16::from(facts.kind() % 2 == 1 || matches!(facts, MessageFacts::Other { .. }));
            let id = MessageId {
                from: ProcessId(from),
                to: ProcessId(1 - from),
                kind: facts.kind(),
                copy: 0,
                ordinal: 0,
                epoch: 1,
            };
            let stamp = Stamp { number, at: VirtualTime::ZERO.after(Span::from_millis(gap * number)) };
            oracle.observe(stamp, &id, facts, size, &ClusterState::new(2), &mut violations);
        }
        violations.violations().iter().map(|violation| violation.property).collect()
    }

    #[test]
    fn the_fourth_repeat_without_a_reason_is_a_violation() {
        for message in [entry(1), chunk(0)] {
            assert_eq!(broken(&[message; 4], 100, 50), []);
            assert_eq!(broken(&[message; 5], 100, 50), [Property::ResendLimit]);
        }
        assert_eq!(broken(&[0, 10, 20, 30, 40, 50].map(chunk), 100, 50), []);
        assert_eq!(broken(&[heartbeat(1, 0); 50], 100, 50), []);
    }

    #[test]
    fn a_rejection_or_a_timeout_is_a_reason_for_one_repeat() {
        assert_eq!(broken(&[entry(1), REJECTED].repeat(50), 100, 1), []);
        assert_eq!(broken(&[entry(1), entry(1), REJECTED].repeat(5), 100, 1), [Property::ResendLimit]);
        assert_eq!(broken(&[entry(1), accepted(1, 0)].repeat(5), 100, 1), [Property::ResendLimit]);
        assert_eq!(broken(&[entry(1); 50], 100, 300), []);
        assert_eq!(broken(&[entry(1); 50], 100, 299), [Property::ResendLimit]);
    }

    #[test]
    fn a_full_window_takes_a_message_only_after_an_acknowledgement_of_this_term() {
        let after = |more: &[MessageFacts]| broken(&[&[1, 2, 3].map(entry), more].concat(), 100, 1);
        assert_eq!(after(&[heartbeat(1, 0)]), []);
        assert_eq!(after(&[entry(4)]), [Property::InFlightLimit]);
        assert_eq!(after(&[accepted(1, 1), entry(4)]), []);
        assert_eq!(after(&[accepted(1, 1), entry(4), entry(5)]), [Property::InFlightLimit]);
        assert_eq!(after(&[accepted(0, 3), entry(4)]), [Property::InFlightLimit]);
        assert_eq!(after(&[REJECTED, entry(1), entry(2), entry(3)]), []);
    }

    #[test]
    fn a_message_of_the_followers_own_kind_may_be_any_answer() {
        let own = MessageFacts::other("Progress", 0);
        assert_eq!(broken(&[entry(1), own].repeat(50), 100, 1), []);
        assert_eq!(broken(&[entry(1), entry(2), entry(3), own, entry(4)], 100, 1), []);
    }

    #[test]
    fn one_message_always_fits_and_framing_does_not_count() {
        assert_eq!(broken(&[entry(1)], 1 << 20, 1), []);
        assert_eq!(broken(&[entry(1), entry(2)], 10_095, 1), []);
        assert_eq!(broken(&[entry(1), entry(2)], 10_096, 1), [Property::InFlightLimit]);
    }

    #[test]
    fn a_message_may_reach_its_limits_and_only_a_single_command_may_exceed_them() {
        let append = |entries| MessageFacts::AppendEntries {
            term: 1,
            prev_index: 0,
            prev_term: 0,
            entries,
            commit: 0,
        };
        let large_chunk =
            MessageFacts::InstallSnapshot { term: 1, index: 9, offset: 0, bytes: 11, done: false };
        for (fits, exceeds) in [
            ((append(4), 0), (append(5), 0)),
            ((append(2), 228), (append(2), 229)),
            ((chunk(0), 0), (large_chunk, 0)),
        ] {
            assert_eq!(broken(&[fits.0], fits.1, 1), []);
            assert_eq!(broken(&[exceeds.0], exceeds.1, 1), [Property::InFlightLimit]);
        }
        assert_eq!(broken(&[append(1)], 5_000, 1), []);
    }
}
