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
    EntryIsReordered,
    CommitAheadOfLog,
    IndexHasOneByte,
    SnapshotNameNotSynced,
    SnapshotNotKept,
    OldSnapshotIsHidden,
    InstallKeepsKeys,
    InstallNotCurrent,
    /// An installation saves its position with the old map, and then again with the new one.
    InstallSavesTwice,
    SlowBuildOverwrites,
    AnswerIsRandom,
    /// All replicas give the same wrong answer, so only a model can tell.
    AnswerIsNewValue,
    /// This is wrong only on 0.9, whose transport leaves the data at their end.
    InstallDoesNotSeek,
    /// The vote has its own file, and does not wait for a slow flush. Only 0.10 saves a vote meanwhile.
    VoteOvertakesEntries,
    /// This is no bug: the same store syncs its log before it saves a vote.
    VoteWaitsForEntries,
    /// This is no bug: openraft lets a builder keep `apply` waiting until it is dropped.
    BuilderHoldsLock,
    /// This is no bug either, but the simulator does not support `O_TMPFILE`.
    OpensUnnamedFile,
}

/// The name of each bug, and texts that its report must have.
pub(crate) const REPORTS: [(&str, &[&str]); 18] = [
    ("vote_not_synced", &["RaftLogStorage::save_vote", "/data/log", "wal.rs"]),
    ("append_not_synced", &["RaftLogStorage::append: a flushed entry", "/data/log", "wal.rs"]),
    ("sync_error_ignored", &["RaftLogStorage::append: a flushed entry"]),
    ("truncates_too_far", &["RaftLogStorage::truncate (or truncate_after): it keeps the earlier entries"]),
    ("purges_too_far", &["RaftLogStorage::purge: it keeps the later entries"]),
    ("cannot_reopen", &["opening the stores failed: the log exists"]),
    ("entry_is_reordered", &["RaftLogStorage::append: an entry is read as it was", "only in their order"]),
    ("commit_ahead_of_log", &["RaftLogStorage::read_committed returned entry", "which the log lacks"]),
    ("index_has_one_byte", &["RaftLogStorage::"]),
    ("snapshot_name_not_synced", &["RaftSnapshotBuilder::build_snapshot", "/data/snapshot", "map.rs"]),
    ("snapshot_not_kept", &["RaftSnapshotBuilder::build_snapshot: get_current_snapshot"]),
    ("old_snapshot_is_hidden", &["RaftStateMachine::get_current_snapshot: it never goes back", "is missing"]),
    ("install_keeps_keys", &["RaftStateMachine::install_snapshot", "the snapshot from another node"]),
    ("install_not_current", &["RaftStateMachine::install_snapshot: get_current_snapshot then has it"]),
    ("install_saves_twice", &["RaftStateMachine::", "entries, the state is {}, but node"]),
    ("slow_build_overwrites", &["RaftStateMachine::get_current_snapshot: it never goes back", "one ends at"]),
    ("answer_is_random", &["RaftStateMachine::apply: all replicas give the same answer"]),
    ("answer_is_new_value", &["linearizability"]),
];

/// Lets `Builder::bug` choose the bug of this server's nodes.
pub(crate) fn with_bugs(server: Server) -> Server {
    let chosen = "{% for name in bugs if bugs[name] %}{{ name }}{% endfor %}";
    let others = [
        "install_does_not_seek",
        "vote_overtakes_entries",
        "vote_waits_for_entries",
        "builder_holds_lock",
        "opens_unnamed_file",
    ];
    let names = REPORTS.map(|(name, _)| name).into_iter().chain(others);
    server.bugs(names.map(|name| (name, "A bug of the stores."))).environment([("STORE_BUG", chosen)])
}

/// Returns the bug of this node.
pub(crate) fn chosen() -> Option<Bug> {
    serde_json::from_value(std::env::var("STORE_BUG").ok()?.into()).ok()
}
