//! The node's own settings: options of the crate that no feature covers, and the ways to drive it.

use seaworthy::node::{Declaration, Start};

/// Each setting with its values, the default first.
const SETTINGS: [(&str, &[&str]); 11] = [
    ("batch_append", &["off", "on"]),
    ("skip_bcast_commit", &["off", "on"]),
    ("max_committed_size_per_ready", &["unlimited", "0", "100"]),
    ("applied", &["set", "unset"]),
    ("conf_change", &["v2", "v1"]),
    ("invalid_requests", &["refused", "passed_on"]),
    ("ready", &["each_event", "batched"]),
    ("advance", &["async", "sync"]),
    ("writes", &["atomic", "separate"]),
    ("entries", &["cached", "fetched"]),
    ("snapshot_status", &["at_once", "late", "failing"]),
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

/// The values of the settings.
pub struct Choices {
    pub batch_append: bool,
    pub skip_bcast_commit: bool,
    pub max_committed_size_per_ready: u64,
    /// Whether `Config::applied` is set. Without it, the crate repeats entries that the snapshot covers.
    pub sets_applied: bool,
    /// Whether a simple change is a `ConfChange` instead of a `ConfChangeV2`.
    pub prefers_v1: bool,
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
    pub snapshot_reports: SnapshotReports,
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
            sets_applied: value("applied") == "set",
            prefers_v1: value("conf_change") == "v1",
            passes_invalid: value("invalid_requests") == "passed_on",
            batches_events: value("ready") == "batched",
            advances_synchronously: value("advance") == "sync",
            separates_writes: value("writes") == "separate",
            fetches_entries: value("entries") == "fetched",
            snapshot_reports: match value("snapshot_status") {
                "late" => SnapshotReports::Late,
                "failing" => SnapshotReports::Failing,
                _ => SnapshotReports::AtOnce,
            },
        }
    }
}
