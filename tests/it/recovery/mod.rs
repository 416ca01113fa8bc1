//! Recoveries and replacements: the checks start again, and every loss gets its warning.

#[cfg(feature = "mutations")]
mod bugs;
mod by_the_book;
mod replacements;

use crate::support::{directory_with, fails, printed, scenario, serious_warnings};
use seaworthy::{Outcome, Run, Verdict};
use seaworthy_checker::oracles::Judge;
use seaworthy_outcome::{RunWarningKind, WarningSum};
use seaworthy_record::record::{Cause, Directive, Record};
use seaworthy_record::violation::Property;
use sim_core::{Observer, Stamp};
use test_host::bulk;

const PRODUCTION: &str = r#""raft": { "preset": "production" }"#;
const SYNCED: &str = r#"{ "until": { "that": { "synced": { "among": "members" } } } }"#;
const RESTORE_ALL: &str = r#"{ "crash": "all" }, { "restore": "all" }, { "restart": "all" }"#;
const FORCE_BACKUP: &str = r#"{ "crash": "all" }, { "restore": 0 }, { "force_new_cluster": 0 }"#;
const WIPE: &str = r#"{ "crash": 1 }, { "wipe": 1 }, { "restart": 1 }, { "sleep": "500ms" }"#;

fn put(value: &str) -> String {
    format!(r#"{{ "call": {{ "op": {{ "put": {{ "key": "k", "value": "{value}" }} }}, "expect": "ok" }} }}"#)
}

fn get(value: &str) -> String {
    format!(r#"{{ "call": {{ "op": {{ "get": "k" }}, "expect": {{ "value": "{value}" }} }} }}"#)
}

/// Returns steps that write "old", back up all nodes, and write "new".
fn outdated_backup() -> String {
    format!(r#"{}, {SYNCED}, {{ "backup": "all" }}, {}, {SYNCED}"#, put("old"), put("new"))
}

fn recorded(fields: &str, seed: u64) -> (Outcome, Vec<(Stamp, Record)>) {
    let mut records = Vec::new();
    let outcome =
        Run::new(&scenario(fields)).seed(seed).observer(&mut records).run().expect("this build has the bug");
    (outcome, records)
}

/// Checks the records of three nodes, as read from a trace.
fn judged(records: &[(Stamp, Record)]) -> Judge {
    let mut judge = Judge::new(3);
    for (stamp, record) in records {
        let line = serde_json::to_string(record).expect("a record can be written");
        let read: Record = serde_json::from_str(&line).expect("the line was just written");
        judge.observe(*stamp, &read);
    }
    judge
}

/// Runs a scenario that must pass every check, without a waiver.
#[track_caller]
fn checked_in_full(fields: &str, seed: u64) -> Outcome {
    let outcome = Run::new(&scenario(fields)).seed(seed).run().expect("this build has the bug");
    assert_eq!(outcome.verdict, Verdict::Passed, "{outcome}: {fields}");
    assert_eq!((&outcome.waived()[..], &outcome.excused()), (&[][..], &None), "seed {seed}: {fields}");
    outcome
}

#[test]
fn a_recovery_from_an_old_backup_waives_nothing_and_warns_of_the_lost_write() {
    for recovery in [RESTORE_ALL, FORCE_BACKUP] {
        let fields = format!(r#"{PRODUCTION}, "steps": [{}, {recovery}, {}]"#, outdated_backup(), get("old"));
        let outcome = checked_in_full(&fields, 1);
        let lines = serious_warnings(&outcome);
        assert!(lines[0].starts_with("warning: an acknowledged write was lost"), "{lines:?}");
        assert!(lines[1].starts_with("the checks started again, because"), "{lines:?}");
        assert_eq!(outcome.run_stats.operations_judged, 3);

        let (again, records) = recorded(&fields, 1);
        assert_eq!(again.digest, outcome.digest);
        let judge = judged(&records);
        assert_eq!((judge.verdict(), judge.lost_entry()), (vec![], outcome.lost_entry()));

        let anyway = fails(&format!(r#""check_anyway": ["linearizability"], {fields}"#), "");
        assert_eq!(anyway.violations[0].property, Property::Linearizability);
        checked_in_full(&format!(r#""check_anyway": ["election_safety"], {fields}"#), 1);
    }
}

#[test]
fn a_restore_warns_of_entries_on_a_single_backup_only_if_they_are_replaced() {
    for (first, is_lost) in [("[0, 1]", false), ("[1, 2]", true)] {
        let fields = format!(
            r#"{PRODUCTION}, "steps": [{{ "elect": 0 }}, {SYNCED}, {{ "hold_writes": [1, 2] }},
            {{ "propose": {{ "command": "x", "count": 9 }} }}, {{ "sleep": "20ms" }}, {{ "backup": "all" }},
            {{ "release_writes": [1, 2] }}, {SYNCED}, {{ "snapshot": "all" }}, {{ "compact": "all" }}, {{ "sleep": "50ms" }},
            {{ "crash": "all" }}, {{ "restore": "all" }}, {{ "restart": {first} }}, {{ "sleep": "2s" }}]"#
        );
        assert_eq!(checked_in_full(&fields, 1).lost_entry().is_some(), is_lost);
    }
}

#[test]
fn the_overview_shows_an_index_that_is_committed_again() {
    for recovery in [RESTORE_ALL, FORCE_BACKUP] {
        let steps = format!(r#""steps": [{}, {recovery}, {}]"#, outdated_backup(), get("old"));
        let directory = directory_with("committed_again", &[("x.json", &scenario(&steps).to_text())]);
        let text = printed(&directory, "run x.json", 0);
        assert_eq!(text.matches("open session").count(), 2, "{text}");
    }
}

#[test]
fn backups_from_different_times_still_waive() {
    let steps = format!(r#"{}, {{ "backup": 0 }}, {}, {RESTORE_ALL}"#, outdated_backup(), put("newer"));
    let (outcome, _) = recorded(&format!(r#"{PRODUCTION}, "steps": [{steps}]"#), 1);
    assert!(outcome.verdict == Verdict::Passed && outcome.is_waived(Property::Durability), "{outcome}");
}

#[test]
fn a_recovery_ends_the_waivers_for_disks_and_keeps_those_for_leases() {
    for recovery in [RESTORE_ALL, FORCE_BACKUP] {
        let fields = format!(
            r#""raft": {{ "preset": "production", "lease_reads": true }},
            "steps": [{}, {WIPE}, {{ "set_clock": {{ "nodes": 0, "drift": "-30%" }} }}, {recovery}]"#,
            outdated_backup()
        );
        let (outcome, records) = recorded(&fields, 1);
        let judge = judged(&records);
        let waived = Vec::from_iter(Property::ALL.iter().copied().filter(|it| judge.is_waived(*it)));
        assert_eq!(waived, [Property::ReadSafety, Property::Linearizability]);

        let text = serious_warnings(&outcome).join("\n");
        assert!(text.contains("wiped (until the cluster was recovered)") && text.contains("clock"), "{text}");
    }
}

#[test]
fn an_old_trace_keeps_its_waiver_for_a_forced_cluster() {
    let fields = format!(r#""steps": [{}, {FORCE_BACKUP}, {}]"#, outdated_backup(), get("old"));
    let (_, mut records) = recorded(&fields, 1);
    let properties = vec![Property::Linearizability];
    let waiver = Directive::Waiver { properties, cause: Cause::ForcedCluster, because: String::new() };
    for (_, record) in &mut records {
        if let Some(Directive::HistoryEnds | Directive::NewHistory { .. } | Directive::WaiversEnd) =
            Directive::of(record)
        {
            *record = Record::Declared { note: waiver.clone().into() };
        }
    }

    let judge = judged(&records);
    assert_eq!((judge.verdict(), judge.tolerated()[0].property), (vec![], Property::Linearizability));
}

#[test]
fn no_client_shares_a_session_with_one_from_before_a_recovery() {
    // With one node, the restore before a forced cluster already ends the sessions.
    for (nodes, recovery) in [(1, RESTORE_ALL), (1, FORCE_BACKUP), (3, FORCE_BACKUP)] {
        let fields = r#""steps": [{ "backup": 0 },
            { "call": { "client": "alice", "op": { "put": { "key": "a", "value": "1" } }, "expect": "ok" } }, RECOVERY,
            { "call": { "client": "bob", "op": { "put": { "key": "b", "value": "1" } }, "expect": "ok" } },
            { "call": { "client": "alice", "op": { "put": { "key": "a", "value": "2" } }, "expect": "ok" } },
            { "call": { "client": "bob", "op": { "put": { "key": "b", "value": "2" } }, "expect": "ok" } },
            { "call": { "client": "bob", "op": { "get": "b" }, "expect": { "value": "2" } } }]"#;
        let fields = format!(r#""nodes": {nodes}, {}"#, fields.replace("RECOVERY", recovery));
        for seed in 0..bulk(3, 30) {
            checked_in_full(&fields, seed);
        }
    }
}

#[test]
fn a_disk_that_lost_nothing_waives_nothing() {
    for between in ["", r#"{ "restart": 1 }, { "sleep": "20ms" }, { "shutdown": 1 },"#] {
        let fields = format!(
            r#""steps": [{{ "elect": 0 }}, {}, {SYNCED}, {{ "shutdown": 1 }}, {{ "backup": 1 }}, {between}
            {{ "wipe": 1 }}, {{ "restore": 1 }}, {{ "restart": 1 }}]"#,
            put("v")
        );
        assert_eq!(checked_in_full(&fields, 1).lost_entry(), None);
        if cfg!(feature = "mutations") {
            let failed = fails(&format!(r#""mutation": "recovery_drops_last_entry", {fields}"#), "");
            assert_eq!(failed.violations[0].property, Property::Durability);
        }
    }
}

#[test]
fn many_runs_blame_no_clock_for_other_options() {
    let restart = r#"{ "restart_with": { "nodes": 0, "raft": { "lease_reads": true } } }"#;
    let (outcome, _) = recorded(&format!(r#"{PRODUCTION}, "steps": [{}, {restart}]"#, put("v")), 1);
    let sum = WarningSum::of(&outcome);
    assert_eq!(Vec::from_iter(sum.causes().keys().map(|cause| cause.phrase())), ["other options for leases"]);
    let waived = sum.properties(RunWarningKind::Waiver);
    assert_eq!(*waived, [(Property::ReadSafety, 1), (Property::Linearizability, 1)].into());
}

#[test]
fn operations_that_change_nothing_say_so() {
    for step in [r#"{ "restore": 1 }"#, r#"{ "redirect": { "from": "crashed", "to": 1, "reaches": 2 } }"#] {
        let (_, records) = recorded(&format!(r#""steps": [{{ "crash": 1 }}, {{ "backup": 1 }}, {step}]"#), 1);
        let is_idle = |record| match Directive::of(record) {
            Some(Directive::StepEnded { step, .. }) => step == "steps[2]",
            _ => false,
        };
        assert!(records.iter().any(|(_, record)| is_idle(record)), "{step}");
    }
}
