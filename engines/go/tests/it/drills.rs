//! The drills of a correct Go program, also right after faults. `promises.rs` and `network.rs` have leaders
//! that are to blame.

use crate::support::{CommandOutput, Package, program};
use serde_json::Value;
use test_host::assert_omits;

const SKIPPED: &str =
    "`requests` was skipped: the leader changed soon after a crash, or a lost or late message";

/// Runs a scenario on hashicorp/raft. Returns the report, which must be a pass.
fn report_of(scenario: &str, options: &str) -> String {
    // The library lets an old reply confirm a read, which breaks a rule in most drills.
    let schema: Value =
        serde_json::from_str(include_str!("../../../../scenarios/scenario.schema.json")).expect("it is JSON");
    let properties = schema["$defs"]["Property"]["oneOf"].as_array().expect("the schema lists them");
    let mut scenario: Value = serde_json::from_str(scenario).expect("it is JSON");
    scenario["check_only"] =
        properties.iter().map(|it| &it["const"]).filter(|name| *name != "conformance").cloned().collect();

    let package = Package::new(&[("s.json", &scenario.to_string())]);
    let mut run = program("examples/hashicorp", &format!("run {options} --no-accept --width 300"));
    CommandOutput::of(run.arg(package.path().join("s.json"))).ends(0, &["PASS"]).stdout
}

/// Does the same with a drill right after these steps.
fn passes(fields: &str, steps: &str, options: &str) -> String {
    let scenario = format!(
        r#"{{ "name": "s", {fields}, "steps": [{{ "elect": 0 }}, {steps}],
        "end": {{ "live": {{ "stable_for": "1ms", "drills": ["requests"] }} }} }}"#
    );
    report_of(&scenario, options)
}

#[test]
fn a_leader_is_not_blamed_for_heartbeats_that_were_lost() {
    let steps = r#"{ "sleep": "300ms" }, { "isolate": 0 }, { "sleep": "35ms" }"#;
    let run = |seed| passes(r#""nodes": 3, "program": { "call_timeout": "1200ms" }"#, steps, seed);

    // Whether the leader outlasts the calls depends on its random timers.
    assert!(run("--seed 2").contains(SKIPPED));
    assert_omits(&run("--seed 0"), &["skipped"]);
}

#[test]
fn a_leader_is_not_blamed_for_a_late_order_to_campaign() {
    // It would arrive just before the drills begin, soon after, or much later.
    for latency in [1_290, 1_400, 1_900] {
        let steps = format!(
            r#"{{ "sleep": "300ms" }},
            {{ "pin": {{ "message": {{ "from": 0, "to": 1, "kind": "TimeoutNow", "latency": "{latency}ms" }} }} }},
            {{ "transfer": 1 }}, {{ "sleep": "1s" }}"#
        );
        passes(r#""nodes": 3, "program": { "call_timeout": "400ms" }"#, &steps, "--seeds 0..4");
    }
}

#[test]
fn a_leader_is_not_blamed_for_heartbeats_that_wait_for_a_retransmission() {
    let fields = r#""nodes": 3, "program": { "call_timeout": "400ms", "settings": { "parts": "real" } },
        "raft": { "pre_vote": false }"#;
    let steps = r#"{ "sleep": "380ms" },
        { "clog": { "from": 0, "to": 1, "for": "741ms" } }, { "sleep": "28ms" }"#;
    assert!(passes(fields, steps, "--seed 6").contains(SKIPPED));
}

#[test]
fn a_leader_is_not_blamed_for_a_segment_that_a_removed_node_sends_again() {
    let fields = r#""nodes": 4, "program": { "call_timeout": "100ms", "settings": { "parts": "real" } }"#;
    let steps = r#"{ "sleep": "300ms" },
        { "pin": { "message": { "from": 0, "to": 1, "kind": "TimeoutNow", "latency": "5s" } } },
        { "transfer": 1 }, { "sleep": "500ms" }, { "transfer": 2 }, { "sleep": "300ms" },
        { "change": "-0" }, { "sleep": "300ms" }"#;
    assert!(passes(fields, steps, "--seeds 0..4").contains(SKIPPED));
}

#[test]
fn a_late_message_is_dropped_only_if_it_is_for_a_member() {
    let drops = |removal: &str| {
        let steps = format!(
            r#"{{ "sleep": "300ms" }},
            {{ "pin": {{ "message": {{ "from": 0, "to": 3, "kind": "AppendEntries", "latency": "30s" }} }} }},
            {{ "sleep": "300ms" }}, {removal} {{ "sleep": "1s" }}"#
        );
        passes(r#""nodes": 4"#, &steps, "--seed 1 --view table").contains("drop pending messages")
    };
    assert_eq!(["", r#"{ "change": "-3" },"#].map(drops), [true, false]);
}

#[test]
fn the_drills_that_need_pre_vote_leave_all_nodes_to_the_next() {
    let scenario = r#"{ "name": "s", "nodes": 3, "raft": { "pre_vote": false }, "end": { "live": {
        "drills": ["catch_up", "outage", "restarts", "failed_transfer", "growth"] } } }"#;
    let report = report_of(scenario, "--seed 1");

    let reasons: Vec<&str> = report.lines().filter_map(|line| line.split("was skipped: ").nth(1)).collect();
    assert_eq!(reasons, ["it needs `pre_vote`"; 4], "{report}");
}

#[test]
fn a_follower_is_not_blamed_for_an_entry_that_the_leader_appends_late() {
    let scenario = r#"{ "name": "s", "nodes": 3, "end": { "live": { "drills": ["idle", "growth"] } } }"#;
    assert_omits(&report_of(scenario, "--seeds 0..8"), &["skipped"]);
}

#[test]
fn a_leader_gets_time_to_reach_a_restarted_follower_that_lacks_no_entry() {
    let scenario = r#"{ "name": "s", "nodes": 3, "raft": { "pre_vote": true, "snapshot_after": 16 },
        "end": { "live": { "drills": ["restarts"] } } }"#;
    assert_omits(&report_of(scenario, "--seeds 0..20"), &["skipped"]);
}

#[test]
fn a_node_that_takes_snapshots_on_a_timer_gets_time_for_them() {
    let scenario = r#"{ "name": "s", "nodes": 3, "raft": { "pre_vote": true, "snapshot_after": 5 },
        "program": { "settings": { "snapshot_interval": "long" } },
        "end": { "live": { "drills": ["outage", "restarts"] } } }"#;
    assert_omits(&report_of(scenario, "--seeds 0..4"), &["skipped"]);
}

#[test]
fn a_read_needs_no_write_after_the_committed_entries_are_compacted() {
    let scenario = r#"{ "name": "s", "nodes": 3, "steps": [
        { "elect": 0 }, { "propose": "x" }, { "sleep": "300ms" }, { "snapshot": 0 }, { "sleep": "50ms" },
        { "hold_writes": "followers" }, { "read": { "kind": "read_index", "expect": "served", "within": "75ms" } },
        { "release_writes": "followers" }] }"#;
    report_of(scenario, "--seeds 0..4");
}
