//! The node's own settings: options of the crate that no feature covers, and the ways to drive it.

use seaworthy::node::{Declaration, Start};

/// Each setting with its values, the default first.
const SETTINGS: [(&str, &[&str]); 17] = [
    ("batch_append", &["off", "on"]),
    ("skip_bcast_commit", &["off", "on"]),
    ("max_committed_size_per_ready", &["unlimited", "0", "100"]),
    ("max_size_per_msg", &["scenario", "0"]),
    ("applied", &["set", "unset", "committed"]),
    ("conf_change", &["v2", "v1"]),
    ("change_proposal", &["alone", "after_entry"]),
    ("invalid_requests", &["refused", "passed_on"]),
    ("ready", &["each_event", "batched"]),
    ("advance", &["async", "sync"]),
    ("writes", &["atomic", "separate"]),
    ("entries", &["cached", "fetched"]),
    ("snapshots", &["usable", "latest"]),
    ("snapshot_status", &["at_once", "late", "failing"]),
    ("timers", &["host", "ticks"]),
    ("context", &["empty", "set"]),
    ("commit_groups", &["on_request", "after_changes"]),
];

/// Adds the settings to a declaration.
pub fn declare(node: Declaration) -> Declaration {
    SETTINGS.iter().fold(node, |node, (name, values)| node.with_setting(name, values.iter().copied()))
}

/// When and what the transport reports about a snapshot.
#[derive(Clone, Copy)]
pub enum SnapshotReports {
    /// `Finish`, as soon as the snapshot is sent.
    AtOnce,
    /// `Finish`, before the next heartbeat.
    Late,
    /// The first snapshot for each follower is lost, with `Failure`.
    Failing,
}

/// What `Config::applied` is after a restart.
#[derive(Clone, Copy, PartialEq)]
pub enum Applied {
    /// The index of the snapshot.
    Snapshot,
    /// 0, so the crate repeats entries that the snapshot covers.
    Unset,
    /// The stored commit index, as with a state machine on the disk.
    Committed,
}

/// The values of the settings.
pub struct Choices {
    pub batch_append: bool,
    pub skip_bcast_commit: bool,
    pub max_committed_size_per_ready: u64,
    /// Whether `max_size_per_msg` is 0, the crate's default, instead of the scenario's limit.
    pub sends_single_entries: bool,
    pub applied: Applied,
    /// Whether a simple change is a `ConfChange` instead of a `ConfChangeV2`.
    pub prefers_v1: bool,
    /// Whether a change is the second entry of its proposal, after an empty one.
    pub batches_changes: bool,
    /// Whether the crate gets the requests that it must ignore or forward.
    pub passes_invalid: bool,
    /// Whether several events share a `Ready`.
    pub batches_events: bool,
    /// Whether a `Ready` that waits for no write ends with `advance` or `advance_append`.
    pub advances_synchronously: bool,
    /// Whether the hard state, the snapshot and the entries get a write each.
    pub separates_writes: bool,
    /// Whether the storage reads entries asynchronously where the crate allows it.
    pub fetches_entries: bool,
    /// Whether the storage also returns a snapshot from before the follower joined.
    pub sends_any_snapshot: bool,
    pub snapshot_reports: SnapshotReports,
    /// Whether the crate counts its ticks itself; see `timers.rs`.
    pub counts_ticks: bool,
    /// Whether every proposal has a context.
    pub sets_context: bool,
    /// Whether a leader assigns commit groups after each configuration change.
    pub regroups: bool,
}

impl Choices {
    pub fn of(start: &Start) -> Self {
        let value = |name: &str| start.settings[name].as_str();
        Self {
            batch_append: value("batch_append") == "on",
            skip_bcast_commit: value("skip_bcast_commit") == "on",
            max_committed_size_per_ready: value("max_committed_size_per_ready")
                .parse()
                .unwrap_or(raft::NO_LIMIT),
            sends_single_entries: value("max_size_per_msg") == "0",
            applied: match value("applied") {
                "unset" => Applied::Unset,
                "committed" => Applied::Committed,
                _ => Applied::Snapshot,
            },
            prefers_v1: value("conf_change") == "v1",
            batches_changes: value("change_proposal") == "after_entry",
            passes_invalid: value("invalid_requests") == "passed_on",
            batches_events: value("ready") == "batched",
            advances_synchronously: value("advance") == "sync",
            separates_writes: value("writes") == "separate",
            fetches_entries: value("entries") == "fetched",
            sends_any_snapshot: value("snapshots") == "latest",
            snapshot_reports: match value("snapshot_status") {
                "late" => SnapshotReports::Late,
                "failing" => SnapshotReports::Failing,
                _ => SnapshotReports::AtOnce,
            },
            counts_ticks: value("timers") == "ticks",
            sets_context: value("context") == "set",
            regroups: value("commit_groups") == "after_changes",
        }
    }
}
