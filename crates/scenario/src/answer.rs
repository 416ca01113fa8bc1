//! Expected answers of nodes to requests.

use serde::{Deserialize, Serialize};

/// The expected answer of a node to a command, a configuration change or a leadership transfer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Answer {
    /// It accepts the request.
    Accepted,
    /// It refuses the request, for any reason.
    Refused,
    /// Any answer.
    #[default]
    Any,
    /// It forwards the request to the leader.
    Forwarded,
    /// It refuses: it is not the leader.
    NotLeader,
    /// It refuses: it is transferring its leadership.
    Transferring,
    /// It refuses: too much is uncommitted.
    TooMuchUncommitted,
    /// It refuses: another change is pending.
    ChangePending,
    /// It refuses: it has not committed an entry of its own term.
    NoCommitInTerm,
    /// It refuses: the change is not possible, because it changes a joint configuration, leaves one that is
    /// not joint, or would leave no voter or too many members. The built-in node accepts a change that is
    /// already made.
    BadChange,
    /// It refuses: too many committed entries are not applied.
    TooMuchUnapplied,
}

impl Answer {
    pub(crate) fn is_any(&self) -> bool {
        *self == Self::Any
    }

    /// Returns whether it is a refusal.
    #[must_use]
    pub const fn is_refusal(self) -> bool {
        match self {
            Self::Accepted | Self::Any | Self::Forwarded => false,
            Self::Refused
            | Self::NotLeader
            | Self::Transferring
            | Self::TooMuchUncommitted
            | Self::TooMuchUnapplied
            | Self::ChangePending
            | Self::NoCommitInTerm
            | Self::BadChange => true,
        }
    }
}
