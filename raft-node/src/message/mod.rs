//! The messages between nodes: the calls of Raft (figures 2 and 13) and its extensions (thesis §3.10, §6.4,
//! §9.6), and their responses, as one-way messages.

mod kind;
mod round;
mod text;

pub use kind::MessageKind;
pub(crate) use round::FlaggedRound;
pub use round::{NO_ROUND, STUCK, SUCCESSION, WITHOUT_QUORUM};

use std::sync::Arc;

use crate::entry::Entries;
use crate::payload::Payload;
use crate::storage::SnapshotMeta;
use crate::types::{LogIndex, ReadId, Term};

/// A message from one node to another. An invalid message never makes a node panic.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A candidate requests a vote (Raft §5.2).
    RequestVote {
        /// The candidate's term.
        term: Term,
        /// The index of the candidate's last entry.
        last_log_index: LogIndex,
        /// The term of the candidate's last entry.
        last_log_term: Term,
        /// Whether the leader told the candidate to campaign. Then voters do not protect that leader (thesis
        /// §4.2.3).
        forced: bool,
        /// The candidate's [`crate::Options::priority`].
        priority: i64,
    },
    /// The response to [`Message::RequestVote`].
    RequestVoteResponse {
        /// The voter's term. If it is later, the candidate's term is over.
        term: Term,
        /// Whether the candidate has the voter's vote in this term.
        granted: bool,
    },
    /// A leader replicates entries, or sends a heartbeat without entries (Raft §5.3).
    AppendEntries {
        /// The leader's term.
        term: Term,
        /// The index before the first of `entries`.
        prev_log_index: LogIndex,
        /// The term of the leader's entry at `prev_log_index`; zero at index zero.
        prev_log_term: Term,
        /// The entries after `prev_log_index`.
        entries: Entries,
        /// The leader's commit index. It may be beyond the entries of this message.
        leader_commit: LogIndex,
        /// The leader's current round. A round starts with each heartbeat, read, configuration and retry. A
        /// response to a round from before a member joined is from an earlier member with the same id. The
        /// highest bit is [`WITHOUT_QUORUM`].
        round: u64,
    },
    /// The response to [`Message::AppendEntries`].
    AppendEntriesResponse {
        /// The follower's term.
        term: Term,
        /// The round of the request: the follower still followed this leader after that round began.
        /// [`NO_ROUND`] if the request was of an earlier term.
        round: u64,
        /// Whether the follower supports a lease: it votes for no other node within the shortest election
        /// timeout after hearing from a leader, not even after a restart. False with [`NO_ROUND`].
        holds: bool,
        /// Whether the logs matched.
        result: AppendResult,
    },
    /// A node asks whether it would get a vote, before it starts an election (thesis §9.6). Changes nothing
    /// at the receiver.
    PreVote {
        /// The term in which the sender would campaign: the one after its own. The receiver does not adopt
        /// it.
        term: Term,
        /// The index of the sender's last entry.
        last_log_index: LogIndex,
        /// The term of the sender's last entry.
        last_log_term: Term,
        /// The sender's [`crate::Options::priority`].
        priority: i64,
    },
    /// The response to [`Message::PreVote`].
    PreVoteResponse {
        /// If granted, the term of the request, which the receiver does not adopt. If refused, the sender's
        /// own term, which a receiver that lags behind adopts: otherwise the two could refuse each other
        /// forever (openraft #1796).
        term: Term,
        /// Whether the sender would grant its vote.
        granted: bool,
    },
    /// A leader sends a chunk of a snapshot to a follower that needs entries which the leader has compacted
    /// (Raft §7).
    InstallSnapshot {
        /// The leader's term.
        term: Term,
        /// As in [`Message::AppendEntries`].
        round: u64,
        /// The snapshot.
        meta: Arc<SnapshotMeta>,
        /// The position of the chunk in the snapshot's data, in bytes.
        offset: u64,
        /// The size of the snapshot's data in bytes.
        total: u64,
        /// The chunk.
        chunk: Payload,
    },
    /// The response to [`Message::InstallSnapshot`].
    InstallSnapshotResponse {
        /// The follower's term.
        term: Term,
        /// As in [`Message::AppendEntriesResponse`].
        round: u64,
        /// The index of the snapshot.
        index: LogIndex,
        /// How many bytes the follower has, from the start. The leader continues there.
        received: u64,
        /// Whether the follower needs no more: everything up to `index` is durable there.
        done: bool,
    },
    /// A leader tells a follower that has its whole log to campaign at once (thesis §3.10).
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
    /// A follower asks the leader for a read index (thesis §6.4).
    ReadIndex {
        /// The follower's term.
        term: Term,
        /// The read.
        id: ReadId,
    },
    /// The response to [`Message::ReadIndex`].
    ReadIndexResponse {
        /// The sender's term.
        term: Term,
        /// The read.
        id: ReadId,
        /// The read may be served once everything up to this index is applied; none if the sender refuses it.
        index: Option<LogIndex>,
    },
    /// A follower forwards a command to the leader.
    Forward {
        /// The follower's term. A leader of another term drops the command.
        term: Term,
        /// The command.
        payload: Payload,
    },
}

/// How a follower answered an AppendEntries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum AppendResult {
    /// The follower's log matches the leader's up to `match_index`.
    Accepted {
        /// The last index that the request covered, which can be lower than the follower's last index. The
        /// answer to a heartbeat names less if the follower's disk has less.
        match_index: LogIndex,
    },
    /// The follower's log differs at `prev_log_index`, or the request was of an earlier term.
    Rejected {
        /// The `prev_log_index` of the request, by which the leader recognizes a stale rejection.
        prev_log_index: LogIndex,
        /// Where the leader should try next.
        conflict: Conflict,
    },
}

/// Where a follower's log stops matching. With it, one rejection skips a whole term (Raft §5.3, end).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Conflict {
    /// The term of the follower's entry at the rejected index; none if its log is shorter.
    pub term: Option<Term>,
    /// The first index of that term in the follower's log; without a term, the index after its last entry.
    pub index: LogIndex,
}

impl Message {
    /// Returns the sender's term; the one after it for a PreVote, and for a PreVoteResponse that grants.
    #[inline]
    #[must_use]
    pub const fn term(&self) -> Term {
        match self {
            Self::RequestVote { term, .. }
            | Self::RequestVoteResponse { term, .. }
            | Self::AppendEntries { term, .. }
            | Self::AppendEntriesResponse { term, .. }
            | Self::PreVote { term, .. }
            | Self::PreVoteResponse { term, .. }
            | Self::InstallSnapshot { term, .. }
            | Self::InstallSnapshotResponse { term, .. }
            | Self::TimeoutNow { term }
            | Self::ReadIndex { term, .. }
            | Self::ReadIndexResponse { term, .. }
            | Self::Forward { term, .. } => *term,
        }
    }

    /// Returns the kind of the message.
    #[inline]
    #[must_use]
    pub const fn kind(&self) -> MessageKind {
        match self {
            Self::RequestVote { .. } => MessageKind::RequestVote,
            Self::RequestVoteResponse { .. } => MessageKind::RequestVoteResponse,
            Self::AppendEntries { .. } => MessageKind::AppendEntries,
            Self::AppendEntriesResponse { .. } => MessageKind::AppendEntriesResponse,
            Self::PreVote { .. } => MessageKind::PreVote,
            Self::PreVoteResponse { .. } => MessageKind::PreVoteResponse,
            Self::InstallSnapshot { .. } => MessageKind::InstallSnapshot,
            Self::InstallSnapshotResponse { .. } => MessageKind::InstallSnapshotResponse,
            Self::TimeoutNow { .. } => MessageKind::TimeoutNow,
            Self::ReadIndex { .. } => MessageKind::ReadIndex,
            Self::ReadIndexResponse { .. } => MessageKind::ReadIndexResponse,
            Self::Forward { .. } => MessageKind::Forward,
        }
    }

    /// Returns whether a receiver in an earlier term adopts the message's term. The term of a pre-vote has
    /// not started yet (thesis §9.6).
    pub(crate) const fn is_of_its_term(&self) -> bool {
        !matches!(self, Self::PreVote { .. } | Self::PreVoteResponse { granted: true, .. })
    }

    /// Estimates the encoded size in bytes: 1 for the kind, 8 for a number, 1 for a flag, 4 for a count, and
    /// the content. Saturates.
    #[inline]
    #[must_use]
    pub fn bytes(&self) -> u32 {
        if let Self::AppendEntries { entries, .. } = self {
            sum(&[45, crate::entry::bytes(entries.as_slice())])
        } else if let Self::AppendEntriesResponse { result, .. } = self {
            match result {
                AppendResult::Accepted { .. } => 27,
                AppendResult::Rejected { .. } => 44,
            }
        } else {
            self.other_bytes()
        }
    }

    fn other_bytes(&self) -> u32 {
        match self {
            Self::RequestVote { .. } => 34,
            Self::RequestVoteResponse { .. } | Self::PreVoteResponse { .. } => 10,
            Self::AppendEntries { .. } | Self::AppendEntriesResponse { .. } => {
                unreachable!("`bytes` handles these")
            }
            Self::PreVote { .. } => 33,
            Self::InstallSnapshot { meta, chunk, .. } => {
                sum(&[53, meta.membership.encoded_len(), chunk.len()])
            }
            Self::InstallSnapshotResponse { .. } => 34,
            Self::TimeoutNow { .. } => 9,
            Self::ReadIndex { .. } => 17,
            Self::ReadIndexResponse { .. } => 26,
            Self::Forward { payload, .. } => sum(&[13, payload.len()]),
        }
    }
}

#[inline]
fn sum(lengths: &[usize]) -> u32 {
    let sum = lengths.iter().fold(0_usize, |sum, len| sum.saturating_add(*len));
    u32::try_from(sum).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{AppendResult, Conflict, Message, MessageKind};
    use crate::entry::{Entries, Entry};
    use crate::membership::Configuration;
    use crate::payload::Payload;
    use crate::storage::SnapshotMeta;
    use crate::types::{LogIndex, ReadId, Term};

    fn append(entries: Vec<Entry>) -> Message {
        Message::AppendEntries {
            term: Term(3),
            prev_log_index: LogIndex(4),
            prev_log_term: Term(2),
            entries: Entries::from(entries),
            leader_commit: LogIndex(4),
            round: 7,
        }
    }

    fn install(chunk: &[u8]) -> Message {
        let membership = Arc::new(Configuration::default());
        let meta = Arc::new(SnapshotMeta { index: LogIndex(4), term: Term(2), membership });
        let chunk = Payload::new(chunk);
        Message::InstallSnapshot { term: Term(3), round: 7, meta, offset: 2, total: 9, chunk }
    }

    fn one_of_each() -> [Message; 15] {
        let term = Term(3);
        let id = ReadId(8);
        let last_log_index = LogIndex(4);
        let last_log_term = Term(2);
        let conflict = Conflict { term: Some(Term(1)), index: LogIndex(2) };
        let rejected = AppendResult::Rejected { prev_log_index: LogIndex(4), conflict };
        let accepted = AppendResult::Accepted { match_index: LogIndex(5) };
        let answer = |result| Message::AppendEntriesResponse { term, round: 7, holds: false, result };
        let received =
            |done| Message::InstallSnapshotResponse { term, round: 7, index: LogIndex(4), received: 5, done };
        [
            Message::RequestVote { term, last_log_index, last_log_term, forced: true, priority: 0 },
            Message::RequestVoteResponse { term, granted: true },
            append(vec![Entry::command(term, Payload::from("x=1"))]),
            answer(accepted),
            Message::PreVote { term, last_log_index, last_log_term, priority: -2 },
            Message::PreVoteResponse { term, granted: false },
            install(b"abc"),
            received(false),
            Message::TimeoutNow { term },
            Message::ReadIndex { term, id },
            Message::ReadIndexResponse { term, id, index: Some(LogIndex(4)) },
            Message::Forward { term, payload: Payload::from("x=1") },
            answer(rejected),
            received(true),
            Message::ReadIndexResponse { term, id, index: None },
        ]
    }

    #[test]
    fn a_message_is_at_most_72_bytes() {
        assert!(size_of::<Message>() <= 72, "{}", size_of::<Message>());
    }

    #[test]
    fn messages_are_formatted_as_one_line() {
        assert_eq!(
            one_of_each().map(|message| message.to_string()),
            [
                "RequestVote t3 last 4/2 forced",
                "RequestVoteResponse t3 granted",
                "AppendEntries t3 prev 4/2 +1 commit 4",
                "AppendEntriesResponse t3 match 5",
                "PreVote t3 last 4/2 priority -2",
                "PreVoteResponse t3 refused",
                "InstallSnapshot t3 snapshot 4/2 bytes 2+3/9",
                "InstallSnapshotResponse t3 snapshot 4 received 5",
                "TimeoutNow t3",
                "ReadIndex t3 read 8",
                "ReadIndexResponse t3 read 8 at 4",
                "Forward t3 \"x=1\"",
                "AppendEntriesResponse t3 rejected prev 4 conflict 2/1",
                "InstallSnapshotResponse t3 snapshot 4 done",
                "ReadIndexResponse t3 read 8 refused",
            ]
        );
        let too_short = Conflict { term: None, index: LogIndex(2) };
        assert_eq!(too_short.to_string(), "2/-");
    }

    #[test]
    fn a_message_has_a_kind_and_a_term() {
        let kinds = one_of_each().map(|message| message.kind());
        assert_eq!(kinds[..12], MessageKind::ALL);
        assert!(one_of_each().iter().all(|message| message.term() == Term(3)));
        for (number, kind) in (0..).zip(MessageKind::ALL) {
            assert_eq!(kind as u8, number);
        }
    }

    #[test]
    fn the_size_of_a_message_includes_its_content() {
        let entry = Entry::command(Term(3), Payload::new(&[7; 5000]));
        let empty = append(vec![]).bytes();
        assert_eq!(append(vec![entry.clone(); 3]).bytes(), empty + 3 * entry.bytes());
        assert_eq!(install(&[1; 300]).bytes(), install(&[]).bytes() + 300);
    }
}
