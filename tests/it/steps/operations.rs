//! Steps for operations, and what Raft guarantees after each.

use super::{Example, assert_effects, fails, passes};
use crate::support::{always_passes, scenario};
use seaworthy::Outcome;
use seaworthy_outcome::RunWarningKind;
use seaworthy_record::record::Record;
use seaworthy_record::violation::Property;
use seaworthy_runner::Run;
use sim_core::Stamp;

pub(crate) const EXAMPLES: &[Example] = &[
    (
        "restart_with",
        r#""steps": [LED, { "restart_with": { "nodes": "f", "raft": { "pre_vote": true } } }, { "isolate": "f" },
        { "until": { "that": { "messages": { "kind": "PreVote", "at_least": 1 } } } }]"#,
    ),
    (
        "hand_over",
        r#""steps": [LED, { "hand_over": "g" }, { "until": { "that": { "leader_is": "g" }, "within": "50ms" } }]"#,
    ),
    (
        "replace",
        r#""nodes": 4, "members": { "voters": [0, 1, 2] }, "steps": [LED, { "replace": { "node": "l", "with": 3 } },
        { "assert": { "not_in_config": { "nodes": "l", "of": "leader" } } },
        { "assert": { "in_config": { "nodes": 3, "of": "leader", "as": "voter" } } }]"#,
    ),
    (
        "force_new_cluster",
        r#""steps": [LED, { "crash": ["l", "g"] }, { "force_new_cluster": "f" }, { "until": { "that": { "leader_is": "f" } } }]"#,
    ),
    (
        "redirect",
        r#""nodes": 4, "members": { "voters": [0, 1, 2] }, "steps": [LED, { "redirect": { "from": "l", "to": "f", "reaches": 3 } },
        { "propose": "x" }, { "until": { "that": { "last_index": { "of": 3, "at_least": 1 } }, "within": "20ms" } },
        { "assert": { "last_index": { "of": "f", "equals": 0 } } }]"#,
    ),
    (
        "fail_read",
        r#""steps": [LED, { "fail_read": { "nodes": "f", "after": 2 } }, { "reboot": "f" }, { "assert": { "halted": { "of": "f" } } },
        { "restart": "f" }, { "assert": { "not": { "halted": { "of": "f" } } } }]"#,
    ),
    (
        "lose_file",
        r#""steps": [LED, { "crash": "f" }, { "lose_file": { "nodes": "f", "file": "log" } }, { "restart": "f" },
        { "assert": { "halted": { "of": "f" } } }]"#,
    ),
    ("backup", RESTORED),
    ("restore", RESTORED),
];

#[test]
fn every_step_has_an_effect() {
    assert_effects(EXAMPLES);
}

const RESTORED: &str = r#""steps": [LED, { "backup": "f" }, { "propose": "x" }, { "until": { "that": "synced" } },
    { "crash": "f" }, { "restore": "f" }, { "restart": "f" }, { "assert": { "last_index": { "of": "f", "equals": 0 } } },
    { "until": { "that": { "last_index": { "of": "f", "equals": 1 } }, "within": "200ms" } }]"#;

const PUT: &str = r#"{ "call": { "op": { "put": { "key": "k", "value": "v" } }, "expect": "ok" } }"#;

fn waived(outcome: &Outcome) -> Vec<Property> {
    outcome.waived().iter().map(|(property, _)| *property).collect()
}

#[test]
fn a_backup_waives_what_rests_on_disks_unless_it_equals_the_disk() {
    assert!(waived(&passes(RESTORED)).contains(&Property::Durability));
    let same =
        r#""steps": [LED, { "crash": "f" }, { "backup": "f" }, { "restore": "f" }, { "restart": "f" }]"#;
    assert_eq!(waived(&passes(same)), []);
    fails(r#""steps": [{ "crash": 1 }, { "restore": 1 }]"#, "node 1 has no backup");
    fails(r#""steps": [{ "backup": 1 }, { "restore": 1 }]"#, "cannot be restored while the node is up");
}

#[test]
fn a_forced_cluster_waives_nothing_and_warns_if_entries_are_lost() {
    let forced = |before: &str| {
        passes(&format!(
            r#""steps": [LED, {before} {PUT}, {{ "sleep": "20ms" }}, {{ "force_new_cluster": "f" }}, {{ "restart": "all" }}, "heal",
            {{ "until": {{ "that": {{ "leader_is": "f" }} }} }}, {{ "call": {{ "op": {{ "get": "k" }} }} }},
            {{ "change": {{ "changes": "+l", "expect": "accepted" }} }}]"#
        ))
    };
    let whole = forced("");
    assert_eq!((waived(&whole), whole.lost_entry()), (vec![], None));
    let lossy = forced(r#"{ "isolate": "f" },"#);
    assert_eq!(waived(&lossy), []);
    assert!(lossy.lost_entry().is_some_and(|lost| lost.was_acknowledged));
}

#[test]
fn no_message_of_the_old_cluster_reaches_a_forced_one() {
    always_passes(
        r#""steps": [LED, { "pause": "f" }, { "propose": { "command": "x", "count": 3 } }, { "sleep": "100ms" }, { "resume": "f" },
        { "force_new_cluster": "f" }, { "sleep": "50ms" }]"#,
    );
}

#[test]
#[cfg(feature = "mutations")]
fn a_forced_cluster_is_checked_like_any_other() {
    let fields = r#""mutation": "recovery_drops_last_entry", "steps": [LED, { "force_new_cluster": "f" },
        { "until": { "that": { "leader_is": "f" } } }, { "propose": "x" }, { "sleep": "50ms" }, { "reboot": "f" }]"#;
    assert_eq!(fails(fields, "").violations[0].property, Property::Durability);
}

#[test]
fn a_replacement_waives_nothing_and_fails_if_it_cannot_finish() {
    let outcome = passes(&format!(r#""steps": [LED, {PUT}, {{ "replace": "f" }}, {{ "replace": "l" }}]"#));
    assert_eq!(waived(&outcome), []);
    let stuck = |more| {
        format!(r#""steps": [LED, {{ "crash": ["f", "g"] }}, {{ "replace": {{ "node": "f" {more} }} }}]"#)
    };
    fails(&stuck(""), "the replacement was not done within 5s: no leader could commit the change");
    passes(&stuck(r#", "may_fail": true"#));
}

#[test]
fn other_options_waive_only_leases_and_only_if_leases_rest_on_them() {
    let restarted = |change: &str| {
        waived(&passes(&format!(
            r#""raft": {{ "check_quorum": true, "lease_reads": true }},
            "steps": [LED, {{ "restart_with": {{ "nodes": "f", "raft": {{ {change} }} }} }}]"#
        )))
    };
    assert_eq!(restarted(r#""entries_per_append": 1, "pre_vote": true"#), []);
    assert_eq!(restarted(r#""lease_reads": false"#), [Property::ReadSafety, Property::Linearizability]);
}

#[test]
fn a_lost_tail_is_repaired() {
    let outcome = passes(&format!(
        r#""steps": [LED, {PUT}, {{ "crash": "all" }}, {{ "lose_file": {{ "nodes": "all", "file": "tail" }} }}, {{ "restart": "all" }}]"#
    ));
    assert_eq!((waived(&outcome), outcome.refusals()), (vec![], vec![]));
}

#[test]
fn a_pin_for_entries_lets_heartbeats_through() {
    passes(
        r#""steps": [LED, { "pin": { "message": { "from": "l", "to": "f", "kind": "AppendEntries", "with_entries": true,
        "drop": true } } }, { "propose": "x" }, { "always": { "that": { "leader_is": "l" }, "during": "2s" } },
        { "assert": { "last_index": { "of": "f", "equals": 0 } } }]"#,
    );
}

#[test]
fn size_costs_time_on_links_and_disks_with_a_bandwidth() {
    for limit in [r#""network": { "bandwidth": "1MB/s" }"#, r#""storage": { "bandwidth": "2MB/s" }"#] {
        // The disk writes two copies.
        passes(&format!(
            r#"{limit}, "steps": [LED, {{ "mark": "m" }}, {{ "propose": {{ "command": "x", "bytes": 50000, "count": 2 }} }},
            {{ "until": {{ "that": {{ "committed": {{ "command": "x2" }} }} }} }},
            {{ "assert": {{ "elapsed": {{ "since": "m", "at_least": "100ms", "at_most": "170ms" }} }} }}]"#
        ));
    }
}

#[test]
fn a_crash_keeps_exactly_the_operations_that_it_names() {
    // The frame is appended to the log and to the tail, and either copy is enough.
    for (keep, last) in [("[]", 0), ("[1]", 1), ("[2]", 1), ("[3]", 0)] {
        passes(&format!(
            r#""steps": [LED, {{ "crash_at": {{ "node": "f", "operation": "+3", "when": "before", "keep": {keep} }} }},
            {{ "propose": "x" }}, {{ "sleep": "20ms" }}, {{ "restart": "f" }},
            {{ "assert": {{ "last_index": {{ "of": "f", "equals": {last} }} }} }}]"#
        ));
    }
}

#[test]
fn an_old_cluster_begins_with_its_past() {
    let fields = r#""raft": { "sessions_max": 3 },
        "past": { "term": 65535, "index": 4294967295, "entries": 70, "sessions": 3, "bytes": 70000, "behind": { "2": 1000 } },
        "steps": [{ "assert": { "last_index": { "of": [0, 1], "equals": 4294967295 } } },
        { "assert": { "last_index": { "of": 2, "equals": 4294966295 } } },
        { "assert": { "disk_bytes": { "of": "all", "file": "snapshot", "at_least": 70000 } } }, LED, PUT,
        { "assert": { "term": { "of": "l", "at_least": 65536 } } }]"#;
    assert_eq!(passes(&fields.replace("PUT", PUT)), passes(&fields.replace("PUT", PUT)));
}

#[test]
#[ignore = "slow"]
fn a_hand_over_skips_a_state_machine_that_hangs_and_waits_for_one_that_recovers() {
    always_passes(
        r#""steps": [LED, { "hold_applies": "f" }, { "hand_over": { "among": ["f", "g"] } },
        { "until": { "that": { "leader_is": "g" }, "within": "100ms" } }]"#,
    );
    always_passes(
        r#""steps": [LED, { "hold_applies": ["f", "g"] }, { "hand_over": { "among": ["f", "g"] } }, { "sleep": "215ms" },
        { "release_applies": "all" }, { "until": { "that": { "not": { "leader_is": "l" } }, "within": "80ms" } }]"#,
    );
}

#[test]
fn the_caption_of_a_hand_over_names_the_successors() {
    for (fields, successors) in [
        (r#""among": 1"#, "node 1"),
        (r#""among": [1, 2]"#, "one of nodes 1 and 2"),
        (r#""among": "crashed", "expect": "refused""#, "no node"),
    ] {
        let step = format!(r#"{{ "hand_over": {{ {fields} }} }}"#);
        let scenario = scenario(&format!(r#""steps": [{{ "elect": 0 }}, {{ "sleep": "100ms" }}, {step}]"#));
        let mut records: Vec<(Stamp, Record)> = Vec::new();
        Run::unchecked(&scenario).seed(1).observer(&mut records).run().expect("no bug is named");

        let caption = records.iter().find_map(|(_, record)| match record {
            Record::Captioned { text, .. } => text.strip_prefix("hand the leadership over "),
            _ => None,
        });
        assert_eq!(caption, Some(format!("from node 0 (leader) to {successors}").as_str()));
    }
}

#[test]
fn a_shutdown_waits_for_a_disk_that_is_only_slow() {
    passes(
        r#""steps": [LED, { "slow_disk": { "nodes": "l", "bandwidth": "10kB/s" } },
        { "propose": { "command": "x", "bytes": 100000 } }, { "sleep": "10ms" }, { "shutdown": "l" }]"#,
    );
}

#[test]
#[cfg(feature = "mutations")]
fn flow_control_is_checked_in_a_forced_cluster_with_a_lower_term() {
    let fields = r#""mutation": "in_flight_not_counted", "raft": { "pre_vote": true, "in_flight_messages": 2 },
        "steps": [{ "isolate": 2 }, { "elect": 0 }, { "sleep": "50ms" }, { "elect": 1 }, { "sleep": "50ms" },
        { "force_new_cluster": 2 }, "heal", { "restart": "all" }, { "sleep": "500ms" }, { "propose": "a" }, { "sleep": "100ms" },
        { "change": "+0" }, { "sleep": "300ms" }, { "crash": 0 }, { "propose": { "command": "b", "count": 30 } }, { "sleep": "2s" }]"#;
    assert_eq!(fails(fields, "").violations[0].property, Property::InFlightLimit);
}

#[test]
fn operations_that_cannot_work_are_refused_with_the_file() {
    for (step, why) in [
        (r#"{ "force_new_cluster": [0, 1] }"#, "several nodes"),
        (r#"{ "redirect": { "from": 0, "to": 1, "reaches": 1 } }"#, "the same node"),
    ] {
        let text = format!(r#"{{ "name": "x", "nodes": 3, "steps": [{step}] }}"#);
        let errors = format!("{:?}", seaworthy::Scenario::parse("x", &text).unwrap_err());
        assert!(errors.contains(why), "{errors}");
    }
}

#[test]
fn a_replacement_that_would_change_the_number_of_voters_fails() {
    fails(r#""steps": [LED, { "replace": { "node": "f", "with": "g" } }]"#, "is a voter already");
    fails(
        r#""nodes": 5, "members": { "voters": [0, 1, 2] }, "steps": [LED, { "replace": { "node": 3, "with": 4 } }]"#,
        "is no member",
    );
}

#[test]
fn memory_is_not_measured_while_a_member_cannot_start() {
    let outcome = passes(
        r#""raft": { "preset": "production" }, "end": { "live": { "drills": ["growth", "idle"] } },
        "steps": [LED, { "crash": "f" }, { "lose_file": { "nodes": "f", "file": "log" } }]"#,
    );
    assert_eq!(
        outcome.sentences(RunWarningKind::SkippedDrill),
        ["the drill `growth` was skipped: it needs all members"]
    );
}
