//! The legal differences from the Raft paper that change what the oracles check.

/// How a node differs from the Raft paper. By default it does not.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct Differences {
    /// A node uses a configuration only once it is applied, as etcd does.
    pub configuration_on_apply: bool,
    /// A node may send a message that was right when queued, although its term or role has changed since.
    pub late_sends: bool,
    /// A leader may commit and announce any index that some leader has committed already.
    pub inherited_commit_index: bool,
}
