//! What the reference needs beyond the schema: the order of predicates and fields, and their titles.

use seaworthy_scenario::{FIELD_ORDER, STEP_GROUPS};

/// A heading, and the names below it.
pub(super) type Group = (&'static str, &'static [&'static str]);

pub(super) const PREDICATES: &[Group] = &[
    (
        "Leaders, terms and votes",
        &[
            "single_leader",
            "no_leader",
            "leader_is",
            "leaders_elected",
            "role",
            "term",
            "terms_agree",
            "vote",
        ],
    ),
    ("Committed commands", &["committed", "not_committed", "entries", "committed_at", "commit_index"]),
    (
        "Logs and state machines",
        &["logs_equal", "synced", "durable", "last_index", "last_entry", "index", "log_length"],
    ),
    ("Keys and values", &["value", "machine_equal"]),
    ("Configurations", &["members", "joint", "in_config", "not_in_config"]),
    ("Processes and their disks", &["up", "halted", "count", "printed", "disk_bytes", "storage_operations"]),
    (
        "Messages, calls and time",
        &["messages", "message_bytes", "calls", "clients_done", "without_service", "reads", "elapsed"],
    ),
    ("Predicates of predicates", &["all", "any", "not", "builtin_only"]),
];

/// Returns the groups of the definition `Step` or `Predicate`.
pub(super) fn of(kind: &str) -> &'static [Group] {
    if kind == "Step" { STEP_GROUPS } else { PREDICATES }
}

/// Fields in the best order for reading, whatever they belong to. Others come last.
const FIELDS: &[&str] = &[
    "name",
    // The subject of a step or predicate.
    "that",
    "then",
    "times",
    "command",
    "changes",
    "op",
    "key",
    "before",
    "after",
    "nodes",
    "of",
    "which",
    "are",
    "end_with",
    "from",
    "to",
    "between",
    "and",
    "kind",
    "with_entries",
    "term",
    "nth",
    "within",
    "equals",
    "at_least",
    "at_most",
    // Raft: elections, reads, replication, snapshots, applying.
    "preset",
    "heartbeat",
    "election_timeout",
    "pre_vote",
    "check_quorum",
    "priority",
    "noop_on_election",
    "step_down_on_removal",
    "transfer_on_shutdown",
    "lease_reads",
    "clock_drift_max",
    "forward_proposals",
    "batch_delay",
    "entries_per_append",
    "bytes_per_append",
    "in_flight_messages",
    "in_flight_bytes",
    "uncommitted_bytes",
    "snapshot_after",
    "snapshot_keep",
    "catch_up_keep",
    "snapshot_chunk",
    "apply_delay",
    "apply_window",
    "unapplied_entries",
    "sessions_max",
    // Links and disks.
    "latency",
    "loss",
    "duplicate",
    "reorder",
    "reorder_by",
    "corrupt",
    "fifo",
    "links",
    "write",
    "notice",
    "crash",
    "torn",
    "journal",
    "capacity",
    "bandwidth",
    // Clients.
    "clients",
    "operations",
    "keys",
    "mix",
    "reads",
    "start",
    "think",
    "timeout",
    "give_up",
    // Ranges.
    "min",
    "typical",
    "max",
];

/// Returns the rank of a field in the order.
pub(super) fn rank(field: &str) -> usize {
    FIELDS.iter().chain(&FIELD_ORDER).position(|name| *name == field).unwrap_or(usize::MAX)
}

/// Returns the title of a definition: its name in words, unless a step or a predicate has the same.
pub(super) fn title(definition: &str) -> String {
    let own = match definition {
        "Count" => "Number of nodes",
        "Pin" => "Fixed random draw",
        "TimeoutPin" => "Fixed timeouts",
        "MessagePin" => "Fixed message",
        "FilePlace" => "Place in a file",
        "OperationRef" => "File operation",
        "IndexRef" => "Index or mark",
        "TermRef" => "Term or name",
        "Which" => "Kind of index",
        "Keyed" => "Key alone",
        "KeyValue" => "Key and value",
        _ => "",
    };
    if !own.is_empty() {
        return own.to_owned();
    }

    let mut words = String::new();
    for letter in definition.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push(' ');
            words.extend(letter.to_lowercase());
        } else {
            words.push(letter);
        }
    }
    words
}
