//! The roles of nodes.

use serde::{Deserialize, Serialize};

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Hash)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(inline))]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The node follows a leader, or waits for one.
    Follower,
    /// The node asks for votes.
    Candidate,
    /// The node leads its term.
    Leader,
    /// The node asks whether it would get votes, before it raises its term (PreVote, thesis §9.6).
    PreCandidate,
}

impl Role {
    /// Returns F, C, P or L.
    #[must_use]
    pub const fn letter(self) -> char {
        match self {
            Self::Follower => 'F',
            Self::Candidate => 'C',
            Self::PreCandidate => 'P',
            Self::Leader => 'L',
        }
    }

    /// Returns the role in lower case.
    #[inline]
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::PreCandidate => "pre_candidate",
            Self::Leader => "leader",
        }
    }
}
