//! The versions of the benchmark, and the published bugs of each.

use super::causes::{dqlite, etcd, nats, restate};
use super::run::{Run, Violation};

/// A released version of a server. One campaign scores all its entries.
pub(super) struct Version {
    /// Its name for `--node` and `--only`.
    pub(super) node: &'static str,
    /// Its name in the table.
    pub(super) title: &'static str,
    /// Its directory in `examples/native`.
    pub(super) example: &'static str,
    /// The default length of its campaign, in processor minutes.
    pub(super) minutes: u64,
    /// Whether its causes are recognised from system calls.
    pub(super) needs_strace: bool,
    pub(super) entries: &'static [Entry],
}

/// A published bug.
pub(super) struct Entry {
    /// The name of its scenario in the example's `bugs`. It begins with the number of the bug on GitHub.
    pub(super) scenario: &'static str,
    /// The `--node` of a version with the fix.
    pub(super) fixed: &'static str,
    /// Texts of which a violation must contain one, in its signature and in its property or facts. Other
    /// failures are not replayed.
    pub(super) symptoms: &'static [&'static str],
    pub(super) has_cause: fn(&Run, &Violation) -> bool,
}

impl Entry {
    pub(super) fn number(&self) -> &'static str {
        self.scenario.split('_').next().unwrap_or_default()
    }

    pub(super) fn has_symptom(&self, text: &str) -> bool {
        self.symptoms.iter().any(|symptom| text.contains(symptom))
    }

    /// Returns whether a run has failed because of this bug.
    pub(super) fn explains(&self, run: &Run) -> bool {
        run.violations.iter().any(|violation| {
            self.has_symptom(&format!("{} {}", violation.property, violation.facts))
                && (self.has_cause)(run, violation)
        })
    }
}

pub(super) const VERSIONS: &[Version] = &[
    Version {
        node: "etcd-3.4.7",
        title: "etcd 3.4.7",
        example: "etcd",
        minutes: 10,
        needs_strace: false,
        entries: ETCD,
    },
    Version {
        node: "dqlite",
        title: "dqlite 1.11.1",
        example: "dqlite",
        minutes: 10,
        needs_strace: true,
        entries: DQLITE,
    },
    Version {
        node: "nats-2.11.3",
        title: "NATS 2.11.3",
        example: "nats",
        minutes: 5,
        needs_strace: true,
        entries: NATS,
    },
    Version {
        node: "restate-1.7.2",
        title: "Restate 1.7.2",
        example: "restate",
        minutes: 5,
        needs_strace: false,
        entries: RESTATE,
    },
];

const ETCD: &[Entry] = &[
    Entry {
        scenario: "10219_commit_before_snapshot",
        fixed: "etcd-3.4.9",
        symptoms: &["is out of range"],
        has_cause: etcd::commit_before_snapshot,
    },
    Entry {
        scenario: "11817_snapshot_during_compaction",
        fixed: "etcd-3.4.9",
        symptoms: &["convergence", "availability"],
        has_cause: etcd::restore_waits_for_compaction,
    },
    Entry {
        scenario: "14370_single_node_loses_write",
        fixed: "etcd",
        symptoms: &["position_reused", "position_went_back"],
        has_cause: etcd::reply_before_sync,
    },
    Entry {
        scenario: "15271_watch_goes_back",
        fixed: "etcd-3.7.5",
        symptoms: &["watch_went_back"],
        has_cause: etcd::watch_outlives_restore,
    },
    Entry {
        scenario: "17780_revision_back_after_compaction",
        fixed: "etcd-3.7.5",
        symptoms: &["position_reused", "position_went_back"],
        has_cause: etcd::compaction_loses_revision,
    },
    Entry {
        scenario: "18089_compaction_drops_deletion",
        fixed: "etcd-3.7.5",
        symptoms: &["watch_gap"],
        has_cause: etcd::deletion_is_compacted,
    },
    Entry {
        scenario: "18810_failed_defragmentation",
        fixed: "etcd-3.7.5",
        symptoms: &["nil pointer dereference"],
        has_cause: etcd::defragmentation_failed,
    },
    Entry {
        scenario: "20271_defragment_over_snapshot",
        fixed: "etcd-3.7.5",
        symptoms: &["failed to recover", "convergence"],
        has_cause: etcd::defragmentation_replaces_snapshot,
    },
];

const DQLITE: &[Entry] = &[
    Entry {
        scenario: "336_old_term_commit",
        fixed: "dqlite-1.18.1",
        symptoms: &["linearizability", "convergence", "availability", "SIGABRT", "ssertion"],
        has_cause: dqlite::old_term_commit,
    },
    Entry {
        scenario: "367_write_outlasts_term",
        fixed: "dqlite-1.18.1",
        symptoms: &["SIGSEGV"],
        has_cause: dqlite::write_outlasts_term,
    },
];

const NATS: &[Entry] = &[Entry {
    scenario: "6951_catch_up_after_vote",
    fixed: "nats-2.11.5",
    symptoms: &["stream_consistency", "replica_consistency", "linearizability"],
    has_cause: nats::old_entry_after_vote,
}];

const RESTATE: &[Entry] = &[Entry {
    scenario: "5110_repair_overtakes_find_tail",
    fixed: "restate-1.7.4",
    symptoms: &["less than known_global_tail"],
    has_cause: restate::tail_search_panics,
}];
