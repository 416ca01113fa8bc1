//! The initial configuration and the initial content of disks.

use crate::shorthand::shorthand;
use serde::{Deserialize, Serialize};

/// The initial configuration. Nodes that are neither voters nor learners start with an empty configuration,
/// and wait to be added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct InitialMembers {
    /// The numbers of the voters, at least one.
    #[cfg_attr(test, schemars(length(min = 1)))]
    pub voters: Vec<u16>,
    /// The numbers of the learners.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub learners: Vec<u16>,
}

/// The initial content of a node's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct InitialState {
    /// Its term, at most 2^53. Default: the term of the last entry or of the snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(max = 9_007_199_254_740_992_u64)))]
    pub term: Option<u64>,
    /// The number of the node it voted for in this term.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vote: Option<u16>,
    /// Its log, from index 1, or from the index after the snapshot.
    /// Terms must not decrease. At most 10000 entries.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(length(max = 10_000)))]
    pub log: Vec<InitialEntry>,
    /// The snapshot before the log. It covers committed entries, so a majority must start with it or with a
    /// log that reaches its last entry. Of the entries that the snapshot covers, its state includes those
    /// that a log in this file contains. The other entries count as having had no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<InitialSnapshot>,
}

impl InitialState {
    /// Returns its term: the given one, or the highest in its log.
    #[must_use]
    pub fn current_term(&self) -> u64 {
        self.term.unwrap_or_else(|| self.term_seen())
    }

    /// Returns the term of the last entry or of the snapshot, or 0.
    #[must_use]
    pub fn term_seen(&self) -> u64 {
        let snapshot = self.snapshot.map_or(0, |snapshot| snapshot.term);
        self.log.last().map_or(snapshot, |entry| entry.term)
    }

    /// Returns the index before the first entry of the log.
    #[must_use]
    pub fn base(&self) -> u64 {
        self.snapshot.map_or(0, |snapshot| snapshot.index)
    }
}

/// An entry of a log: its term (an empty entry), or an object with a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "InitialEntry", transform = crate::transforms::or_term))]
pub struct InitialEntry {
    /// Its term, from 1 to 2^53.
    #[cfg_attr(test, schemars(range(min = 1, max = 9_007_199_254_740_992_u64)))]
    pub term: u64,
    /// Its command. Absent: none, as in the first entry of a new leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

shorthand!(
    InitialEntry,
    "the term of an entry, or an object with `term` and `command`",
    u64,
    |term| InitialEntry { term, command: None },
    |full| full.command.is_none().then_some(&full.term)
);

/// What a snapshot covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct InitialSnapshot {
    /// The index of the last entry that it covers, from 1 to 2^53.
    #[cfg_attr(test, schemars(range(min = 1, max = 9_007_199_254_740_992_u64)))]
    pub index: u64,
    /// The term of the last entry that the snapshot covers, from 1 to 2^53.
    #[cfg_attr(test, schemars(range(min = 1, max = 9_007_199_254_740_992_u64)))]
    pub term: u64,
}
