//! The injected bugs. The environment variable `STORE_BUG` selects one, and the store is correct without it.

use std::sync::LazyLock;

pub(crate) const NAMES: [&str; 10] = [
    // The store writes a vote without a sync, so a node can vote twice in a term after a power loss.
    // It follows robustmq/robustmq, pull request 2039.
    "vote_not_synced",
    // A purge removes the entries from the file but keeps the last purged log id only in memory.
    // It follows ROCm/spur, issue 368.
    "purged_id_not_saved",
    // Recovery treats a torn record at the end of the log as corruption, so the node never starts again.
    // It follows JDRaftKeeper/RaftKeeper, pull request 392.
    "torn_tail_is_fatal",
    // The store acknowledges entries although their write or their sync failed.
    // It follows JDRaftKeeper/RaftKeeper, issue 287.
    "append_error_ignored",
    // Recovery skips a truncation that starts at or below the snapshot's index, so removed entries reappear.
    // It follows etcd-io/etcd, issue 22442.
    "replay_skips_old_truncation",
    // The store does not sync the directory after it renames a snapshot, so a power loss can lose a snapshot
    // whose entries are already purged. It follows ClickHouse/ClickHouse, issue 111339.
    "snapshot_directory_not_synced",
    // The store compares the names of snapshot files as text, so it prefers snapshot 9 to snapshot 10.
    // It follows openstack-experimental/keystone, issue 1296.
    "snapshots_sorted_as_text",
    // The builder reads the queues after the state machine has applied later entries, so a node that loads
    // the snapshot applies those entries twice. It follows etcd-io/etcd, issue 4061.
    "builder_reads_live_queues",
    // An installation merges the snapshot into the old state, so queues that the cluster deleted survive.
    // It follows jgroups-extras/jgroups-raft, issue 301.
    "install_merges_queues",
    // An installation keeps and saves the node's old configuration instead of the one in the snapshot.
    // It follows async-raft/async-raft, issue 133.
    "install_keeps_old_membership",
];

static SELECTED: LazyLock<Option<String>> = LazyLock::new(|| {
    let selected = std::env::var("STORE_BUG").ok().filter(|name| !name.is_empty())?;
    assert!(NAMES.contains(&selected.as_str()), "STORE_BUG names the unknown bug {selected}");
    Some(selected)
});

/// Returns whether `STORE_BUG` selects this bug. Panics if either name is not in `NAMES`.
pub(crate) fn has(name: &str) -> bool {
    assert!(NAMES.contains(&name), "{name} is not in the list of bugs");
    SELECTED.as_deref() == Some(name)
}
