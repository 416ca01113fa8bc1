//! Overlaps: trials that hold one piece of work while another runs to its end.
//!
//! A server seldom expects that a whole election or catch-up fits between two steps of other work. Random
//! faults seldom arrange that, because the hold must begin within the first piece and outlast the second.

mod steps;

pub(super) use steps::{CATCH_UP_LENGTH, SHORT_ABSENCE, catch_up, hold_at, write};

use crate::servers::steps::plain_operations;
use seaworthy_node::ServerOffer;
use serde::{Deserialize, Serialize};

/// A piece of work. Each can be the one that is held, and the one that runs meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub(super) enum Work {
    /// The calls of the clients.
    Writes,
    Election,
    /// A node has missed a few writes, and gets them from the log.
    ShortCatchUp,
    /// A node has missed dozens of writes, and may need a snapshot.
    LongCatchUp,
    Restart,
    /// A member is removed, and joins again.
    Membership,
    /// An administrative operation that leaves the members as they are.
    Operation(String),
}

impl Work {
    /// The pieces that need no name from the server.
    pub(super) const COMMON: [Self; 6] = [
        Self::Writes,
        Self::Election,
        Self::ShortCatchUp,
        Self::LongCatchUp,
        Self::Restart,
        Self::Membership,
    ];

    /// Returns the pieces of work that some cluster of a server has.
    pub(super) fn all(server: &ServerOffer) -> Vec<Self> {
        let has_minority = server.sizes.iter().any(|voters| *voters >= 3);
        let is_possible = |work: &Self| match work {
            Self::Election | Self::ShortCatchUp | Self::LongCatchUp => has_minority,
            Self::Membership => has_minority && server.administers(ServerOffer::REMOVE),
            Self::Writes | Self::Restart | Self::Operation(_) => true,
        };
        let operations = plain_operations(server).into_iter().map(|name| Self::Operation(name.to_string()));
        Self::COMMON.into_iter().filter(is_possible).chain(operations).collect()
    }

    /// Describes it. The text may contain a server's words.
    pub(super) fn in_words(&self) -> String {
        let words = match self {
            Self::Writes => "writes",
            Self::Election => "an election",
            Self::ShortCatchUp => "a short catch-up",
            Self::LongCatchUp => "a long catch-up",
            Self::Restart => "a restart",
            Self::Membership => "a membership change",
            Self::Operation(name) => return format!("`{name}`"),
        };
        words.to_string()
    }
}

/// What an overlap holds on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Held {
    /// The thread that is about to make a file operation.
    Thread,
    /// All writes to its disk.
    Disk,
    /// Its messages to its peers, or theirs to it.
    Link,
}

impl Held {
    pub(super) const ALL: [Self; 3] = [Self::Thread, Self::Disk, Self::Link];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Thread => "thread",
            Self::Disk => "disk",
            Self::Link => "link",
        }
    }
}
