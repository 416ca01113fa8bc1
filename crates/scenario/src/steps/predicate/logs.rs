//! Predicates about logs and files.

use crate::bounds::{Count, IndexRef};
use crate::shorthand::shorthand;
use crate::steps::File;
use crate::target::Target;
use serde::{Deserialize, Serialize};

/// All nodes, or a number of them, have applied a command. Takes the command as text, or an object. If it was
/// proposed several times, any of its entries counts. A node that is down has applied nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Committed", transform = crate::transforms::or_text))]
pub struct Committed {
    /// The command.
    pub command: String,
    /// On how many nodes: a number means exactly that many. Default: on every node to check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on: Option<Count>,
    /// The nodes to check. Default: all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "nodes", alias = "among")]
    #[cfg_attr(test, schemars(extend("also" = "among")))]
    pub among: Option<Target>,
}

shorthand!(Committed, "a command as text, or an object with `command`", String, |command| Committed {
    command,
    on: None,
    among: None
});

/// No node has applied a command since it last started. Takes the command as text, or an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "NotCommitted", transform = crate::transforms::or_text))]
pub struct NotCommitted {
    /// The command.
    pub command: String,
    /// The nodes to check. Default: all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "nodes", alias = "among")]
    #[cfg_attr(test, schemars(extend("also" = "among")))]
    pub among: Option<Target>,
}

shorthand!(
    NotCommitted,
    "a command as text, or an object with `command`",
    String,
    |command| NotCommitted { command, among: None },
    |full| full.among.is_none().then_some(&full.command)
);

/// The entries of a node's log up to one of its indexes, without empty entries. Compacted entries count too,
/// if they are among the last 4096 that were applied. Give `are`, or at least one of `end_with` and `count`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Entries {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// Up to which index: `commit`, `applied`, `last` (default), `base` or `snapshot`.
    #[serde(default = "Which::last", skip_serializing_if = "Which::is_last")]
    pub which: Which,
    /// The entries are exactly these commands. An empty list means none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub are: Option<Vec<String>>,
    /// The last entries are these commands.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub end_with: Vec<String>,
    /// There are exactly this many, configurations included.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
}

/// A command is applied at an index on at least one node. Takes the index, or an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "CommittedAt", transform = crate::transforms::or_index))]
pub struct CommittedAt {
    /// The command. Absent: any command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// The index in the log, from 1.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub index: u64,
}

shorthand!(CommittedAt, "an index, or an object with `index`", u64, |index| CommittedAt {
    command: None,
    index
});

/// An index of a node's log; 0 while the node is down. At least one bound is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct IndexIs {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// The index is at least this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// The index is this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equals: Option<u64>,
}

/// One of a node's indexes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Which {
    /// The last entry known to be committed.
    Commit,
    /// The last entry applied by the state machine.
    Applied,
    /// The last entry of the log.
    Last,
    /// The last entry removed from the log because a snapshot covers it, or 0.
    Base,
    /// The last entry covered by the newest snapshot, or 0.
    Snapshot,
}

impl Which {
    const fn last() -> Self {
        Self::Last
    }

    fn is_last(&self) -> bool {
        *self == Self::Last
    }
}

/// One of a node's indexes: commit, applied, last, base or snapshot. At least one bound is required: a
/// number, or the name of a mark. A mark stands for the highest index of this kind that any node had when the
/// mark was set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Index {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// Which index: `commit`, `applied`, `last`, `base` or `snapshot`.
    pub which: Which,
    /// The index is at least this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_least: Option<IndexRef>,
    /// The index is at most this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_most: Option<IndexRef>,
    /// The index is this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equals: Option<IndexRef>,
}

/// Index and term of the last entry of a node's log, or of its snapshot if the log is empty. At least one of
/// the two is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LastEntry {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// Its index; 0 for an empty log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Its term; 0 for an empty log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
}

/// A number that each node has. At least one bound is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Amount {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// At least this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
    /// Exactly this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equals: Option<u64>,
}

/// The size of a node's files in bytes. At least one bound is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct DiskBytes {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// Only this file. Default: all files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<File>,
    /// At least this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
}
