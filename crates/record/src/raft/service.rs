//! How a cluster serves its clients: effects of commands, refusals, kinds of read, and streams.

use serde::{Deserialize, Serialize};

/// The effect of an entry on the state machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Hash)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// None that the state machine knows: the entry is not a client command with a session.
    Carried,
    /// The entry executed a client's command.
    Done,
    /// The entry repeated a command that was executed before. The client got the same answer again.
    Repeated,
    /// The command came too late: its session has moved on, or is over.
    Ignored,
}

/// The reason for refusing a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// The node does not lead.
    NotLeader,
    /// The node is handing over its leadership.
    Transferring,
    /// Too much is waiting to be committed.
    TooMuchUncommitted,
    /// A configuration change is in progress.
    ChangePending,
    /// The leader has not committed an entry in its term.
    NoCommitInTerm,
    /// The change is not allowed.
    BadChange,
    /// The target does not exist, or there is nothing to change.
    Impossible,
    /// Too much is waiting to be applied.
    TooMuchUnapplied,
    /// The node cannot take the request now, for another reason.
    Busy,
}

/// How a read is served.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReadKind {
    /// By an entry in the log.
    Log,
    /// From the leader's state, after the leader has confirmed its leadership (ReadIndex, thesis §6.4).
    ReadIndex,
    /// From the leader's state, while its lease is valid (thesis §6.4.1).
    Lease,
    /// From a follower's state, at an index that the leader has confirmed.
    Follower,
    /// From whatever state the node has applied. The result may be stale, and is not checked.
    Local,
}

impl ReadKind {
    /// Returns the name in records.
    #[inline]
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::ReadIndex => "read_index",
            Self::Lease => "lease",
            Self::Follower => "follower",
            Self::Local => "local",
        }
    }
}

/// A sequence whose entries have rising positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stream {
    /// The changes of keys. A position is a revision of the store.
    Keys,
    /// The append-only log.
    Log,
}

impl Stream {
    /// Returns the word for a position.
    #[must_use]
    pub const fn unit(self) -> &'static str {
        match self {
            Self::Keys => "revision",
            Self::Log => "position",
        }
    }
}
