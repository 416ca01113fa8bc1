//! The facts about a message that records and the digest contain.

use super::KindName;
use serde::{Deserialize, Serialize};
use sim_core::tcp::SegmentKind;
use sim_core::{Digest, Encode, ProcessId};

/// The facts about a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageFacts {
    /// A candidate asks for a vote.
    RequestVote {
        /// The sender's term.
        term: u64,
        /// Index of the last entry in its log.
        last_index: u64,
        /// Term of that entry.
        last_term: u64,
        /// Whether the leader asked the candidate to campaign (leadership transfer). Then nodes answer even
        /// if they hear from a leader.
        #[serde(default, skip_serializing_if = "core::ops::Not::not")]
        transfer: bool,
    },
    /// The response to RequestVote.
    RequestVoteResponse {
        /// The sender's term.
        term: u64,
        /// Whether the sender votes for the candidate.
        granted: bool,
    },
    /// A leader sends entries, or none as a heartbeat.
    AppendEntries {
        /// The sender's term.
        term: u64,
        /// Index of the entry before the first one sent.
        prev_index: u64,
        /// Term of that entry.
        prev_term: u64,
        /// The number of entries.
        entries: u32,
        /// The leader's commit index.
        commit: u64,
    },
    /// A follower accepts the entries: its durable log equals the leader's up to `match_index`.
    AppendEntriesAccepted {
        /// The sender's term.
        term: u64,
        /// The last index that the sender confirms.
        match_index: u64,
    },
    /// A follower refuses the entries.
    AppendEntriesRefused {
        /// The sender's term.
        term: u64,
        /// The `prev_index` that was refused.
        prev_index: u64,
        /// The index from which the sender asks to continue.
        conflict_index: u64,
        /// The term of the sender's entry at `prev_index`, if there is one.
        conflict_term: Option<u64>,
    },
    /// A node asks whether it would get a vote, without raising its term (thesis §9.6).
    PreVote {
        /// The term in which the sender would campaign: one above its own.
        term: u64,
        /// Index of the last entry in its log.
        last_index: u64,
        /// Term of that entry.
        last_term: u64,
    },
    /// The response to PreVote. It binds no node.
    PreVoteResponse {
        /// The requested term if the sender would vote, otherwise its own term.
        term: u64,
        /// Whether the sender would vote for the candidate.
        granted: bool,
    },
    /// A leader sends a chunk of a snapshot to a follower whose next entry it has compacted (Raft §7).
    InstallSnapshot {
        /// The sender's term.
        term: u64,
        /// The last index that the snapshot covers.
        index: u64,
        /// The offset of the chunk in the snapshot, in bytes.
        offset: u64,
        /// The length of the chunk, in bytes.
        bytes: u32,
        /// Whether this is the last chunk.
        done: bool,
    },
    /// A follower reports how much of the snapshot it has. If it is installed, the follower's durable state
    /// equals the leader's up to `index`.
    InstallSnapshotResponse {
        /// The sender's term.
        term: u64,
        /// The last index of the snapshot. If it is installed, the last index of the sender's durable state.
        index: u64,
        /// The number of bytes that the sender has.
        received: u64,
        /// Whether the sender has the whole snapshot, or does not need it.
        installed: bool,
    },
    /// A leader tells a follower to start an election at once (leadership transfer, thesis §3.10).
    TimeoutNow {
        /// The sender's term.
        term: u64,
    },
    /// A follower asks the leader for the index that a read must see (thesis §6.4).
    ReadIndex {
        /// The sender's term.
        term: u64,
        /// The sender's name for the read.
        read: u64,
    },
    /// The response to ReadIndex.
    ReadIndexResponse {
        /// The sender's term.
        term: u64,
        /// The requesting node's name for the read.
        read: u64,
        /// The index that the read must see; `None` if the leader refuses.
        index: Option<u64>,
    },
    /// A node forwards a client's command to the leader.
    Forward {
        /// The sender's term.
        term: u64,
        /// The length of the command, in bytes.
        bytes: u32,
    },
    /// A client sends a request to a node.
    ClientRequest {
        /// The number of the client's request. A retry has the same number.
        number: u64,
        /// Whether the request is a read that bypasses the log.
        read: bool,
    },
    /// A node answers a client.
    ClientReply {
        /// The number of the client's request.
        number: u64,
        /// The answer.
        reply: Reply,
    },
    /// A message of a kind that only its implementation knows. See [`MessageFacts::other`].
    Other {
        /// The name of the kind, for views.
        kind: KindName,
        /// The sender's term; 0 if the message has none.
        term: u64,
    },
    /// A segment of TCP that begins no reported call. Its kind of message is `Other`.
    Tcp(SegmentKind),
}

/// A node's answer to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    /// The command was done at this log index, or the state at this index was read.
    Done(u64),
    /// The node does not lead. The leader may be this one.
    NotLeader(Option<ProcessId>),
    /// The node is busy: try again later.
    Unavailable,
    /// The client's session is over.
    SessionExpired,
}

/// The names of the message kinds, in the order of [`MessageFacts::kind`].
pub const MESSAGE_KINDS: &[&str] = &[
    "RequestVote",
    "RequestVoteResponse",
    "AppendEntries",
    "AppendEntriesResponse",
    "PreVote",
    "PreVoteResponse",
    "InstallSnapshot",
    "InstallSnapshotResponse",
    "TimeoutNow",
    "ReadIndex",
    "ReadIndexResponse",
    "Forward",
    "ClientRequest",
    "ClientReply",
    "Other",
];

/// The number of kinds in [`MESSAGE_KINDS`] before `Other`.
pub const STANDARD_KINDS: usize = 14;

impl MessageFacts {
    /// Describes a message of the node's own kind.
    /// Views show its name, and no check reads it. `term` is 0 if it has none.
    #[inline]
    #[must_use]
    pub fn other(kind: &str, term: u64) -> Self {
        Self::Other { kind: KindName::new(kind), term }
    }

    /// Returns the kind, an index into [`MESSAGE_KINDS`].
    #[inline]
    #[must_use]
    pub const fn kind(&self) -> u8 {
        match self {
            Self::RequestVote { .. } => 0,
            Self::RequestVoteResponse { .. } => 1,
            Self::AppendEntries { .. } => 2,
            Self::AppendEntriesAccepted { .. } | Self::AppendEntriesRefused { .. } => 3,
            Self::PreVote { .. } => 4,
            Self::PreVoteResponse { .. } => 5,
            Self::InstallSnapshot { .. } => 6,
            Self::InstallSnapshotResponse { .. } => 7,
            Self::TimeoutNow { .. } => 8,
            Self::ReadIndex { .. } => 9,
            Self::ReadIndexResponse { .. } => 10,
            Self::Forward { .. } => 11,
            Self::ClientRequest { .. } => 12,
            Self::ClientReply { .. } => 13,
            Self::Other { .. } | Self::Tcp(_) => 14,
        }
    }

    /// Returns the term in the message, or 0 if it has none.
    #[inline]
    #[must_use]
    pub const fn term(&self) -> u64 {
        match *self {
            Self::RequestVote { term, .. }
            | Self::RequestVoteResponse { term, .. }
            | Self::AppendEntries { term, .. }
            | Self::AppendEntriesAccepted { term, .. }
            | Self::AppendEntriesRefused { term, .. }
            | Self::PreVote { term, .. }
            | Self::PreVoteResponse { term, .. }
            | Self::InstallSnapshot { term, .. }
            | Self::InstallSnapshotResponse { term, .. }
            | Self::TimeoutNow { term }
            | Self::ReadIndex { term, .. }
            | Self::ReadIndexResponse { term, .. }
            | Self::Forward { term, .. }
            | Self::Other { term, .. } => term,
            Self::ClientRequest { .. } | Self::ClientReply { .. } | Self::Tcp(_) => 0,
        }
    }
}

impl Encode for MessageFacts {
    /// Frequent messages first, as `if`s: they predict better than a jump table.
    #[inline(always)]
    fn encode(&self, digest: &mut Digest) {
        if let Self::AppendEntries { term, prev_index, prev_term, entries, commit } = *self {
            digest.pair(2 | u64::from(entries) << 8, term);
            digest.pair(prev_index, prev_term);
            digest.word(commit);
        } else if let Self::AppendEntriesAccepted { term, match_index } = *self {
            digest.pair(3, term);
            digest.word(match_index);
        } else if let Self::AppendEntriesRefused { term, prev_index, conflict_index, conflict_term } = *self {
            digest.pair(4 | u64::from(conflict_term.is_some()) << 8, term);
            digest.pair(prev_index, conflict_index);
            digest.word(conflict_term.unwrap_or(0));
        } else {
            self.encode_rare(digest);
        }
    }
}

impl MessageFacts {
    #[inline]
    fn encode_rare(self, digest: &mut Digest) {
        match self {
            Self::RequestVote { term, last_index, last_term, transfer } => {
                digest.pair(u64::from(transfer) << 8, term);
                digest.pair(last_index, last_term);
            }
            Self::RequestVoteResponse { term, granted } => digest.pair(1 | u64::from(granted) << 8, term),
            Self::AppendEntries { .. }
            | Self::AppendEntriesAccepted { .. }
            | Self::AppendEntriesRefused { .. } => {}

            Self::PreVote { term, last_index, last_term } => {
                digest.pair(5, term);
                digest.pair(last_index, last_term);
            }
            Self::PreVoteResponse { term, granted } => digest.pair(6 | u64::from(granted) << 8, term),
            Self::InstallSnapshot { term, index, offset, bytes, done } => {
                digest.pair(7 | u64::from(done) << 8 | u64::from(bytes) << 16, term);
                digest.pair(index, offset);
            }
            Self::InstallSnapshotResponse { term, index, received, installed } => {
                digest.pair(8 | u64::from(installed) << 8, term);
                digest.pair(index, received);
            }
            Self::TimeoutNow { term } => digest.pair(9, term),
            Self::ReadIndex { term, read } => {
                digest.pair(10, term);
                digest.word(read);
            }
            Self::ReadIndexResponse { term, read, index } => {
                digest.pair(11 | u64::from(index.is_some()) << 8, term);
                digest.pair(read, index.unwrap_or(0));
            }
            Self::Forward { term, bytes } => digest.pair(12 | u64::from(bytes) << 8, term),

            Self::ClientRequest { number, read } => digest.pair(13 | u64::from(read) << 8, number),
            Self::Other { kind, term } => {
                digest.pair(15, term);
                digest.text(kind.as_str());
            }
            Self::Tcp(kind) => digest.pair(16, kind as u64),
            Self::ClientReply { number, reply } => {
                digest.pair(14, number);
                match reply {
                    Reply::Done(index) => digest.pair(0, index),
                    Reply::NotLeader(hint) => digest.pair(1, hint.map_or(0, |hint| u64::from(hint.0) + 1)),
                    Reply::Unavailable => digest.word(2),
                    Reply::SessionExpired => digest.word(3),
                }
            }
        }
    }
}
