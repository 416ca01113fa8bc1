//! An injected bug is found after a recovery as it is without one.

use super::by_the_book::join;
use super::{FORCE_BACKUP, PRODUCTION, RESTORE_ALL, SYNCED, WIPE, judged, outdated_backup, put, recorded};
use seaworthy::Verdict;
use seaworthy_record::record::Record;
use seaworthy_record::violation::Property;
use test_host::bulk;

const STALE_READ: &str = r#"{ "hold_applies": "f" },
    { "call": { "op": { "put": { "key": "k", "value": "later" } } } }, { "sleep": "100ms" },
    { "call": { "op": { "get": "k" }, "to": "f", "kind": "follower", "within": "200ms" } }, { "release_applies": "f" }"#;

/// Bugs that no recovery triggers, with the property that they break in these steps.
const BUGS: [(&str, Property, &str); 6] = [
    ("read_before_applied", Property::Linearizability, STALE_READ),
    (
        "retry_applied",
        Property::ExactlyOnce,
        r#"{ "call": { "op": { "get": "k" } } }, { "hold": { "from": "all", "to": "clients" } },
        { "call": { "op": { "append": { "key": "k", "value": "+" } }, "within": "3s" } }"#,
    ),
    ("sessions_not_in_snapshot", Property::SnapshotConsistency, r#"{ "snapshot": "l" }"#),
    (
        "torn_end_refused",
        Property::Durability,
        r#"{ "crash_at": { "node": "f", "operation": "+2", "when": "torn" } },
        { "set_crash_mode": { "nodes": "f", "keep": "prefix", "torn": true } },
        { "propose": { "command": "x", "bytes": 500 } }, { "sleep": "100ms" }, { "restart": "f" }"#,
    ),
    (
        "follower_reads_alone",
        Property::ReadSafety,
        r#"{ "isolate": "f" }, { "propose": "x" }, { "sleep": "50ms" },
        { "read": { "at": "f", "kind": "follower", "within": "50ms", "expect": "unanswered" } }"#,
    ),
    (
        "in_flight_not_counted",
        Property::InFlightLimit,
        r#"{ "crash": "f" },
        { "repeat": { "times": 30, "steps": [{ "propose": "x{round}" }, { "sleep": "1ms" }] } }"#,
    ),
];

/// Returns the steps of each kind of recovery. The first is none.
fn recoveries() -> [String; 8] {
    let join = join([1, 2]);
    [
        SYNCED.to_string(),
        r#"{ "replace": 1 }"#.to_string(),
        r#"{ "shutdown": 1 }, { "backup": 1 }, { "wipe": 1 }, { "restore": 1 }, { "restart": 1 }"#
            .to_string(),
        RESTORE_ALL.to_string(),
        format!("{WIPE}, {RESTORE_ALL}"),
        format!(r#"{{ "force_new_cluster": 0 }}, {join}"#),
        format!("{FORCE_BACKUP}, {join}"),
        format!("{WIPE}, {FORCE_BACKUP}, {join}"),
    ]
}

/// Asserts that a bug breaks a property in these steps after a recovery, and that the correct node passes.
fn assert_found(bug: &str, property: Property, steps: &str, recovery: &str) {
    let fields = format!(
        r#""raft": {{ "preset": "production", "in_flight_messages": 8 }},
        "steps": [{{ "elect": 0 }}, {SYNCED}, {}, {recovery}, LED, {SYNCED}, {{ "note": "recovered" }}, {steps}]"#,
        outdated_backup()
    );
    for seed in 0..bulk(1, 10) {
        let (correct, _) = recorded(&fields, seed);
        assert_eq!(correct.verdict, Verdict::Passed, "{correct}: {fields}");

        let (outcome, records) = recorded(&format!(r#""mutation": "{bug}", {fields}"#), seed);
        let has_recovered = records.iter().any(|(_, record)| matches!(record, Record::Marked { .. }));
        let found = outcome.violation().map(|found| found.property);
        assert_eq!((found, has_recovered), (Some(property), true), "{bug} after {recovery}: {outcome}");
        assert_eq!(judged(&records).verdict(), outcome.violations);
    }
}

#[test]
fn each_bug_is_found_after_one_kind_of_recovery() {
    for ((bug, property, steps), recovery) in BUGS.into_iter().zip(recoveries().iter().skip(1)) {
        assert_found(bug, property, steps, recovery);
    }
}

#[test]
#[ignore = "slow"]
fn bugs_are_found_after_each_kind_of_recovery() {
    for (bug, property, steps) in BUGS {
        for recovery in recoveries() {
            assert_found(bug, property, steps, &recovery);
        }
    }
}

#[test]
#[ignore = "slow"]
fn liveness_is_checked_after_a_common_restore() {
    let steps = format!(
        r#"{{ "crash": "f" }}, {}, {}, {{ "reboot": "up" }}, {{ "sleep": "1s" }}"#,
        put("a"),
        put("b")
    );
    for recovery in [SYNCED, RESTORE_ALL] {
        assert_found("rejections_ignored", Property::Convergence, &steps, recovery);
    }
}

#[test]
fn a_recovery_hides_no_stale_read_from_before_it() {
    for recovery in [RESTORE_ALL, FORCE_BACKUP] {
        let steps = format!("LED, {}, {STALE_READ}, {recovery}", outdated_backup());
        let (outcome, _) =
            recorded(&format!(r#""mutation": "read_before_applied", {PRODUCTION}, "steps": [{steps}]"#), 1);
        assert_eq!(outcome.violation().map(|found| found.property), Some(Property::Linearizability));
    }
}
