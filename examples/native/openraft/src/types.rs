//! openraft's types for this store.

use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft_store::{Answer, Command, State};

openraft::declare_raft_types!(
    /// Each command has an answer. Raft's own entries have none.
    pub(crate) Types: D = Command, R = Option<Answer>
);

pub(crate) type Entry = EntryOf<Types>;
pub(crate) type LogId = LogIdOf<Types>;
pub(crate) type Membership = StoredMembershipOf<Types>;
pub(crate) type Snapshot = SnapshotOf<Types, State>;
pub(crate) type SnapshotMeta = SnapshotMetaOf<Types>;
pub(crate) type Vote = VoteOf<Types>;
