//! The node's own settings: options that no feature covers, forms of storage and transport, and calls.

use seaworthy::node::{Declaration, Start};

/// Each setting with its values, the default first.
const SETTINGS: [(&str, &[&str]); 30] = [
    ("enable_tick", &["off", "on"]),
    ("enable_leader_restore", &["off", "on"]),
    ("removed_leader_step_down", &["at_once", "delayed"]),
    ("heartbeat_min_interval", &["0", "short"]),
    ("install_snapshot_timeout", &["200", "400"]),
    ("max_append_entries", &["4096", "1", "3"]),
    ("replication_lag_threshold", &["5000", "0"]),
    ("snapshot_policy", &["5000", "never", "3", "20"]),
    ("purge_batch_size", &["1", "4"]),
    ("api_channel_size", &["65536", "1"]),
    ("api_batch_capacity", &["4096", "1", "2"]),
    ("api_batch_linger_ms", &["0", "1"]),
    ("state_machine_channel_size", &["1024", "1", "8"]),
    ("broadcast_submitted_on_append", &["off", "on"]),
    ("backoff", &["default", "linear", "exponential", "transport"]),
    ("reset_backoff_on_transfer_leader", &["on", "off"]),
    ("allow_log_reversion", &["off", "on"]),
    ("bootstrap", &["preloaded", "initialize"]),
    ("save_committed", &["off", "durable", "lazy"]),
    ("state_machine", &["from_snapshot", "transient", "persistent"]),
    ("log_reads", &["full", "short", "slow"]),
    ("log_writes", &["async", "blocking", "late"]),
    ("purge", &["kept", "lost"]),
    ("build_snapshot", &["prompt", "slow"]),
    ("appends", &["sequential", "pipelined", "partial"]),
    ("rpc_error", &["timeout", "unreachable", "network"]),
    ("write_call", &["client_write", "any"]),
    ("read_call", &["get_read_linearizer", "any"]),
    ("change_call", &["append_membership", "any"]),
    ("invalid_calls", &["refused", "passed_on"]),
];

/// Adds the settings to a declaration.
pub(crate) fn declare(node: Declaration) -> Declaration {
    SETTINGS.iter().fold(node, |node, (name, values)| node.with_setting(name, values.iter().copied()))
}

/// Returns the meaning of a setting's value. `meanings` has the order of [`SETTINGS`].
pub(crate) fn chosen<T: Copy>(start: &Start, name: &str, meanings: &[T]) -> T {
    let (_, values) = SETTINGS.iter().find(|(known, _)| *known == name).expect("the setting is declared");
    let index = values.iter().position(|value| *value == start.settings[name]);
    meanings[index.expect("the value is declared")]
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum SaveCommitted {
    Off,
    Durable,
    /// The next write takes the commit index along.
    Lazy,
}

/// What the state machine holds at a start.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum StateMachine {
    FromSnapshot,
    /// Nothing: openraft installs the snapshot.
    Transient,
    /// All that it has applied, but no snapshot: openraft builds one.
    Persistent,
}

/// How `limited_get_log_entries` reads.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum LogReads {
    Full,
    Short,
    Slow,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum LogWrites {
    Async,
    /// Each call returns when its write is durable.
    Blocking,
    /// The callback of an append comes some time after the write is durable.
    Late,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Appends {
    Sequential,
    Pipelined,
    /// The transport sends only the first entries, and returns `PartialSuccess`.
    Partial,
}

/// The error of a call without a response.
#[derive(Clone, Copy)]
pub(crate) enum RpcError {
    Timeout,
    Unreachable,
    Network,
}

impl RpcError {
    pub(crate) const ALL: [Self; 3] = [Self::Timeout, Self::Unreachable, Self::Network];
}

/// The values of the settings that are no fields of openraft's `Config`.
#[derive(Clone, Copy)]
pub(crate) struct Choices {
    pub(crate) initializes: bool,
    pub(crate) save_committed: SaveCommitted,
    pub(crate) state_machine: StateMachine,
    pub(crate) log_reads: LogReads,
    pub(crate) log_writes: LogWrites,
    /// Whether a log without entries forgets in a crash how far it was purged.
    pub(crate) loses_purge: bool,
    pub(crate) builds_slowly: bool,
    pub(crate) appends: Appends,
    pub(crate) rpc_error: RpcError,
    pub(crate) has_own_backoff: bool,
    pub(crate) varies_writes: bool,
    pub(crate) varies_reads: bool,
    pub(crate) varies_changes: bool,
    pub(crate) passes_invalid_calls: bool,
}

impl Choices {
    pub(crate) fn of(start: &Start) -> Self {
        use SaveCommitted::{Durable, Lazy, Off};
        use StateMachine::{FromSnapshot, Persistent, Transient};

        let is = |name: &str, value: &str| start.settings[name] == value;
        Self {
            initializes: is("bootstrap", "initialize"),
            save_committed: chosen(start, "save_committed", &[Off, Durable, Lazy]),
            state_machine: chosen(start, "state_machine", &[FromSnapshot, Transient, Persistent]),
            log_reads: chosen(start, "log_reads", &[LogReads::Full, LogReads::Short, LogReads::Slow]),
            log_writes: chosen(
                start,
                "log_writes",
                &[LogWrites::Async, LogWrites::Blocking, LogWrites::Late],
            ),
            loses_purge: is("purge", "lost"),
            builds_slowly: is("build_snapshot", "slow"),

            appends: chosen(start, "appends", &[Appends::Sequential, Appends::Pipelined, Appends::Partial]),
            rpc_error: chosen(start, "rpc_error", &RpcError::ALL),
            has_own_backoff: is("backoff", "transport"),

            varies_writes: is("write_call", "any"),
            varies_reads: is("read_call", "any"),
            varies_changes: is("change_call", "any"),
            passes_invalid_calls: is("invalid_calls", "passed_on"),
        }
    }
}
