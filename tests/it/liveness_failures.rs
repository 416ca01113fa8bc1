//! The liveness check fails if a healed cluster makes no progress, and says what is missing. Each test also
//! has a variant that passes. The check is skipped if the disks no longer hold what the cluster needs.

use crate::support::{fails, passes};
use seaworthy_record::violation::Property;

/// Runs a scenario in which only the liveness check fails, with a message that contains `missing`.
#[track_caller]
fn stalls(fields: &str, missing: &str) {
    let violated: Vec<Property> =
        fails(fields, missing).violations.iter().map(|violation| violation.property).collect();
    assert_eq!(violated, [Property::Convergence], "{fields}");
}

#[test]
fn the_cluster_must_elect_a_leader() {
    let same_timeouts = r#""nodes": 2, "network": { "latency": { "constant": "1ms" } },
        "storage": { "write": { "constant": "1ms" } }, "raft": { "election_timeout": ["150ms", "150ms"] }"#;
    stalls(same_timeouts, "had no leader that all nodes follow (time limit");
    stalls(same_timeouts, ": no node leads");
    passes(&same_timeouts.replace(r#"["150ms", "150ms"]"#, r#"["150ms", "300ms"]"#));
}

#[test]
fn every_node_must_follow_the_leader() {
    let end = |steps: &str| format!(r#""steps": [LED, {steps}], "end": {{ "live": {{ "within": "1ms" }} }}"#);
    let isolated = r#"{ "isolate": "l" }, { "until": { "that": { "single_leader": { "not": "l" } } } }"#;
    stalls(&end(&format!(r#"{isolated}, {{ "sleep": "60ms" }}"#)), "leads too");
    stalls(&end(r#"{ "isolate": "f" }, { "sleep": "1s" }"#), "is a candidate");
    stalls(&end(r#"{ "crash": "f" }, { "campaign": "g" }, { "sleep": "100ms" }"#), ", but the leader (node");
    passes(&end(r#"{ "sleep": "1s" }"#).replace("1ms", "100ms"));
}

/// Returns a scenario in which node 0 leads, these steps follow, and the liveness check must succeed `within`
/// a time.
fn led_by_0(fields: &str, steps: &str, within: &str) -> String {
    format!(
        r#"{fields}, "steps": [{{ "campaign": 0 }}, 
            {{ "until": {{ "that": {{ "all": [{{ "leader_is": 0 }}, "terms_agree"] }} }} }} {steps}],
            "end": {{ "live": {{ "within": "{within}" }} }}"#
    )
}

const SLOW_ELECTIONS: &str = r#""raft": { "election_timeout": ["10s", "20s"] }"#;

#[test]
fn every_log_must_match_the_log_of_the_leader() {
    let one_by_one =
        r#""raft": { "election_timeout": ["10s", "20s"], "entries_per_append": 1, "in_flight_messages": 1 }"#;
    let lagging = |within| {
        led_by_0(
            one_by_one,
            r#", { "isolate": 2 }, { "propose": { "to": 0, "command": "x", "count": 100 } }, { "sleep": "2s" }"#,
            within,
        )
    };
    stalls(
        &lagging("100ms"),
        "the leader's log: the log ends at index 6 on node 2, but at index 101 on node 0",
    );
    passes(&lagging("5s"));
}

#[test]
fn every_node_must_learn_the_commit_index() {
    let rare = r#""raft": { "election_timeout": ["10s", "20s"], "heartbeat": "3s" }"#;
    stalls(&led_by_0(rare, "", "1s"), "node 1 has committed up to index 0, but its log ends at index 1");
    passes(&led_by_0(rare, "", "5s"));
}

#[test]
fn every_node_must_apply_the_committed_entries() {
    let slow = |node: u16| {
        format!(
            r#"{SLOW_ELECTIONS}, "node_options": {{ "{node}": {{ "apply_delay": {{ "constant": "5s" }} }} }}"#
        )
    };
    stalls(&led_by_0(&slow(0), "", "2s"), "the leader (node 0) has not applied a new command");
    stalls(&led_by_0(&slow(2), "", "2s"), "node 2 has applied up to index 0, but committed up to index 1");
    passes(&led_by_0(&slow(2), "", "8s"));
}

#[test]
fn the_state_of_every_node_must_be_durable() {
    let slow = format!(
        r#"{SLOW_ELECTIONS}, "storage": {{ "nodes": {{ "0": {{ "write": {{ "constant": "800ms" }} }} }} }}"#
    );
    stalls(&led_by_0(&slow, "", "500ms"), "node 0 has state in memory that is not durable");
    passes(&led_by_0(&slow, "", "2s"));
}

#[test]
fn every_client_must_get_its_answer() {
    let workload = |within: &str| {
        format!(
            r#""workload": {{ "clients": 1, "operations": 500, "timeout": "10s", "give_up": "1min" }}, "steps": [
            {{ "until": {{ "that": {{ "calls": {{ "outcome": "ok", "at_least": 1 }} }}, "within": "30s" }} }},
            {{ "until": {{ "that": {{ "calls": {{ "outcome": "pending", "at_least": 1 }} }} }} }},
            {{ "cut": {{ "from": "all", "to": "clients" }} }}, {{ "sleep": "100ms" }}],
            "end": {{ "live": {{ "within": "{within}" }} }}"#
        )
    };
    stalls(&workload("5s"), "client 0 still waits for an answer");
    passes(&workload("30s"));
    let caller = |within: &str| {
        format!(
            r#""steps": [LED, {{ "cut": {{ "from": "client caller", "to": "all" }} }},
            {{ "call": {{ "op": {{ "put": {{ "key": "x", "value": "1" }} }}, "wait": false, "expect": "ok" }} }}],
            "end": {{ "live": {{ "within": "{within}" }} }}"#
        )
    };
    stalls(&caller("150ms"), "client 0 still waits for an answer");
    passes(&caller("3s"));
}

#[test]
fn the_check_is_skipped_if_no_quorum_can_start_from_its_disks() {
    let damaged = |nodes: &str| {
        format!(
            r#""steps": [LED, {{ "propose": "x" }}, {{ "until": {{ "that": {{ "committed": {{ "command": "x", "on": 3 }} }} }} }},
            {{ "sleep": "100ms" }}, {{ "crash": {nodes} }}, {{ "rot": {{ "nodes": {nodes}, "file": "log", "at": 0 }} }},
            {{ "rot": {{ "nodes": {nodes}, "file": "tail", "at": 0 }} }}]"#
        )
    };
    let two = passes(&damaged("[0, 1]"));
    let because = "nodes 0 and 1 cannot start from the disk, which leaves no quorum of nodes 0, 1 and 2";
    assert_eq!((two.excused(), two.waived()), (Some(because), Vec::new()));
    assert_eq!(passes(&damaged("[1]")).excused(), None);
}

#[test]
fn the_check_is_skipped_if_no_quorum_has_the_committed_entries() {
    let lied = |nodes: &str| {
        format!(
            r#""steps": [LED, {{ "lie_about_fsync": {nodes} }}, {{ "propose": "x" }}, {{ "propose": "y" }},
            {{ "until": {{ "that": {{ "committed": {{ "command": "y", "on": 3 }} }} }} }}, {{ "sleep": "100ms" }},
            {{ "crash": "all" }}]"#
        )
    };
    let two = passes(&lied("[0, 1]"));
    let because = "no quorum has the entries committed up to index 2 on its disks any more";
    assert_eq!(two.excused(), Some(because));
    assert_eq!(passes(&lied("[1]")).excused(), None);
}
