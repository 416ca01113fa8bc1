//! What the store replicates, and openraft's types for it.

use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

openraft::declare_raft_types!(
    /// The result of a command is the value that its key had before.
    pub(crate) Types: D = Command, R = Option<String>
);

pub(crate) type Entry = EntryOf<Types>;
pub(crate) type LogId = LogIdOf<Types>;
pub(crate) type Membership = StoredMembershipOf<Types>;
pub(crate) type Snapshot = SnapshotOf<Types, Pairs>;
pub(crate) type SnapshotMeta = SnapshotMetaOf<Types>;
pub(crate) type Vote = VoteOf<Types>;

/// All keys with their values.
pub(crate) type Pairs = BTreeMap<String, String>;

/// A change of one key.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Command {
    Put { key: String, value: String },
    Delete { key: String },
    CompareAndSwap { key: String, expected: Option<String>, value: String },
}

impl fmt::Display for Command {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{self:?}")
    }
}
