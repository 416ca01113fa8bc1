//! The bugs that a test can switch on in the stores. Each has a scenario of the same name.

use seaworthy_for_openraft::seaworthy::prelude::Server;
use serde::Deserialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Bug {
    VoteNotSynced,
    AppendNotSynced,
    SyncErrorIgnored,
    TruncatesTooFar,
    PurgesTooFar,
    CannotReopen,
    SnapshotNameNotSynced,
    SnapshotNotKept,
    OldSnapshotIsHidden,
    InstallKeepsKeys,
    AnswerIsRandom,
    /// All replicas give the same wrong answer, so only a model can tell.
    AnswerIsNewValue,
}

/// The name of each bug, and texts that its report must have.
pub(crate) const REPORTS: [(&str, &[&str]); 12] = [
    ("vote_not_synced", &["RaftLogStorage::save_vote", "/data/log", "wal.rs"]),
    ("append_not_synced", &["RaftLogStorage::append: a flushed entry", "/data/log", "wal.rs"]),
    ("sync_error_ignored", &["RaftLogStorage::append: a flushed entry"]),
    ("truncates_too_far", &["RaftLogStorage::truncate (or truncate_after): it keeps the earlier entries"]),
    ("purges_too_far", &["RaftLogStorage::purge: it keeps the later entries"]),
    ("cannot_reopen", &["opening the stores failed: the log exists"]),
    ("snapshot_name_not_synced", &["RaftSnapshotBuilder::build_snapshot", "/data/snapshot", "map.rs"]),
    ("snapshot_not_kept", &["RaftSnapshotBuilder::build_snapshot: get_current_snapshot"]),
    ("old_snapshot_is_hidden", &["RaftStateMachine::get_current_snapshot returned `None`"]),
    ("install_keeps_keys", &["RaftStateMachine::install_snapshot", "the snapshot from another node"]),
    ("answer_is_random", &["RaftStateMachine::apply: all replicas give the same answer"]),
    ("answer_is_new_value", &["linearizability"]),
];

/// Lets `Builder::bug` choose the bug of this server's nodes.
pub(crate) fn with_bugs(server: Server) -> Server {
    let chosen = "{% for name in bugs if bugs[name] %}{{ name }}{% endfor %}";
    server.bugs(REPORTS.map(|(name, _)| (name, "A bug of the stores."))).environment([("STORE_BUG", chosen)])
}

/// Returns the bug of this node.
pub(crate) fn chosen() -> Option<Bug> {
    serde_json::from_value(std::env::var("STORE_BUG").ok()?.into()).ok()
}
