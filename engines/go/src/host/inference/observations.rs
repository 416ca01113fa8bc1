//! What the host can observe of a library node. Indexes count from 1.

use seaworthy_record::record::{Effect, Hash64, Members, MessageFacts};
use sim_core::ProcessId;

/// What a node shows of itself, besides the entries that it applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Visibility {
    /// It says what its writes mean.
    pub(crate) stores: bool,
    /// It reports its role.
    pub(crate) status: bool,
    /// Its requests for votes, and their replies, are recognised.
    pub(crate) votes: bool,
    /// The entries in its calls are recognised.
    pub(crate) entries: bool,
}

/// A call from one node to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ObservedCall {
    /// The message of Raft that it carries.
    pub(crate) facts: MessageFacts,
    /// Whether the facts have the true position in the log, instead of 0.
    pub(crate) has_position: bool,
    /// The term and the command of each entry, if they were recognised.
    pub(crate) entries: Vec<(u64, Hash64)>,
    /// Whether one of them has any text, which may be a command in the node's own encoding.
    pub(crate) has_text: bool,
}

/// What a node says about itself, if it can.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Status {
    /// Its current term.
    pub(crate) term: u64,
    /// Whether it is the leader.
    pub(crate) leads: bool,
    /// Whether it is a candidate.
    pub(crate) campaigns: bool,
    /// Its commit index. It counts only with [`Visibility::stores`].
    pub(crate) commit: u64,
}

/// What a part of a write means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ObservedWrite {
    /// It stores the current term.
    Term(u64),
    /// It stores a vote.
    Vote {
        /// The term of the election.
        term: u64,
        /// The node that got the vote.
        candidate: ProcessId,
    },
    /// It stores an entry, in place of any other one at its index.
    Entry {
        /// The position in the log.
        index: u64,
        /// The term in which a leader created the entry.
        term: u64,
        /// The hash of the command, or [`Hash64::NOOP`].
        command: Hash64,
        /// The configuration, if the entry holds one.
        members: Option<Members>,
    },
    /// It removes a range of entries.
    Removed {
        /// The first index removed.
        first: u64,
        /// The last index removed.
        last: u64,
    },
    /// It stores a snapshot.
    Snapshot {
        /// The last index that the snapshot covers.
        index: u64,
    },
}

/// An entry that a node applies.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ObservedApply {
    /// Its index.
    pub(crate) index: u64,
    /// The hash of its command, or [`Hash64::NOOP`] if it has none.
    pub(crate) command: Hash64,
    /// The hash of the state machine before the entry.
    pub(crate) before: Hash64,
    /// Its hash after the entry.
    pub(crate) after: Hash64,
    /// What the entry did.
    pub(crate) effect: Effect,
}
