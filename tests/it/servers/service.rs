//! The end of a run proves that the cluster serves again.

use super::Project;
use crate::support::program;
use seaworthy::WarningKind;
use serde_json::Value;
use test_host::needs;

#[test]
#[ignore = "slow"]
fn keys_that_never_take_a_write_again_fail_the_run() {
    needs!(native_engine);
    let project = Project::raft_store("locked", "keys_locked_after_election", "");
    let texts = ["convergence", "no node served Put on the key k0"];
    assert_eq!(project.ends("run failover.json", 1, &texts), project.ends("run failover.json", 1, &texts));

    project.switch("one_key_locked", "");
    project.ends("run failover.json", 1, &["no node served Put on the key k2"]);
}

#[test]
#[ignore = "slow"]
fn the_brief_check_finds_a_lost_write_a_silent_node_and_a_locked_key_and_repeats_itself() {
    needs!(native_engine);
    let project = Project::raft_store("brief", "", "");
    for (bug, case, text) in [
        ("no_sync", "power", "A write is missing at the end"),
        ("node_hangs", "restart_one", "node 1 did not serve Get within"),
        ("one_key_locked", "failover", "no node served Put on the key k2"),
    ] {
        let full = std::fs::read_to_string(project.path().join(format!("{case}.json"))).unwrap();
        project.write("brief.json", &full.replacen('{', r#"{ "end": { "live": { "brief": true } },"#, 1));

        project.switch("", "no_revisions");
        project.ends("run brief.json --seed 1", 0, &[]);
        project.switch(bug, "no_revisions");
        let run = || project.ends("run brief.json --seed 1", 1, &[text, "--digest"]);
        assert_eq!(run(), run());
    }
}

#[test]
#[ignore = "slow"]
fn each_kind_of_call_must_succeed_again() {
    needs!(native_engine);
    let project = Project::raft_store("kinds", "", "");
    for (bug, operation) in [("transactions_stuck", "Transact"), ("ranges_fail", "Range")] {
        project.switch(bug, "");
        project.ends("run failover_all.json", 1, &[&format!("no node served {operation} within")]);
    }
}

#[test]
#[ignore = "slow"]
fn no_operation_may_fail_for_ever_after_a_failover() {
    needs!(native_engine);
    let project = Project::raft_store("operations", "compacts_history", "");
    project.ends("run every_operation.json", 0, &[]);

    for (name, operation) in [
        ("renew", "Renew"),
        ("range_at", "RangeAt"),
        ("compare_and_swap", "CompareAndSwap"),
        ("delete", "Delete"),
        ("lease", "Lease"),
        ("revoke", "Revoke"),
        ("permit", "Permit"),
        ("watch_from", "WatchFrom"),
    ] {
        project.switch(&format!("fails:{name}"), "");
        project.ends("run every_operation.json", 1, &[&format!("no node served {operation} ")]);
    }
}

#[test]
#[ignore = "slow"]
fn a_node_whose_disk_has_failed_may_refuse_but_not_answer_wrongly() {
    needs!(native_engine);
    let project = Project::raft_store("failed-disk", "read_only_after_disk_error", "");
    project.ends("run disk_error_at_the_end.json", 0, &["call node 1 after a disk error"]);

    project.switch("wrong_after_disk_error", "no_revisions");
    project.ends("run disk_error_at_the_end.json", 1, &["linearizability"]);
    project.switch("wrong_after_disk_error", "stale_reads");
    project.ends("run disk_error_at_the_end.json", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn a_node_whose_disk_has_failed_must_not_acknowledge_a_write_that_it_drops() {
    needs!(native_engine);
    let project =
        Project::raft_store("drops", "read_only_after_disk_error acknowledges_after_disk_error", "");
    project.ends("run disk_error_at_the_end.json", 1, &["linearizability", "Probe1"]);
}

#[test]
#[ignore = "slow"]
fn a_node_whose_disk_has_failed_is_compared_only_while_it_applies_writes() {
    needs!(native_engine);
    let project = Project::raft_store("spoilt", "read_only_after_disk_error last_entry_is_late", "");
    project.ends("run disk_error_at_the_end.json", 0, &[]);

    project.switch("retries_disk disk_error_spoils_state", "");
    project.ends("run disk_error_at_the_end.json", 1, &["replica_consistency"]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_lets_its_writes_time_out_fails_the_run() {
    needs!(native_engine);
    let project = Project::raft_store("hangs-writes", "restarted_node_hangs_writes", "");
    project.ends("run restart_one.json", 1, &["node 1 let every Put time out"]);

    project.accept("convergence: operation_hangs Put in end");
    project.ends("run restart_one.json", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn an_outage_names_its_operation() {
    needs!(native_engine);
    let project = Project::raft_store("hangs", "node_hangs", "");
    project.ends("run restart_one.json", 1, &["node 1 did not serve Get within"]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_only_refuses_fails_the_run_unless_followers_never_serve() {
    needs!(native_engine);
    let project = Project::raft_store("refuses", "node_refuses_all", "");
    project.ends("run restart_one.json", 1, &["node 1 did not serve", "not ready"]);

    for variant in ["", "followers_refuse"] {
        project.switch(variant, "");
        assert_eq!(project.document("run failover_all.json", 0).warned_nodes(WarningKind::RefusingNode), []);
    }
}

#[test]
#[ignore = "slow"]
fn a_client_that_was_paused_at_its_start_does_not_write_during_the_final_reads() {
    needs!(native_engine);
    let project = Project::raft_store("late-start", "reads_lag", "stale_reads");
    project.ends("run late_start.json", 0, &["PASS"]);
}

/// A client that keeps the values itself. Its second write gets no answer, and each later one takes the
/// seconds in its argument.
const DROPPING_CLIENT: &str = r#"
import json, sys, time

sys.stdin.readline()
print(json.dumps({"protocol": 1, "operations": ["put", "get"]}), flush=True)
values, writes = {}, 0
for task in map(json.loads, sys.stdin):
    answer = {"result": "ok", "value": values.get(task["key"])}
    if task["operation"] == "put":
        writes += 1
        needed, limit = {1: 0, 2: 999}.get(writes, int(sys.argv[1])), task["timeout_ms"] / 1000
        time.sleep(min(needed, limit))
        answer = {"result": "unknown", "error": "no answer"}
        if needed < limit:
            values[task["key"]], answer = task["value"], {"result": "ok"}
    print(json.dumps({"task": task["task"], **answer}), flush=True)
"#;

#[test]
#[ignore = "slow"]
fn a_write_that_is_dropped_after_the_healing_is_soon_tried_again() {
    needs!(native_engine, system_python);
    let project = Project::new("dropped-write", "");
    project.write("client.py", DROPPING_CLIENT);
    project.write_scenario(r#""steps": [{ "sleep": "10ms" }]"#);
    let seconds_with = |delay: u32| {
        project.set(&format!(
            "client = ['python3', '-S', 'client.py', '{delay}']\nelection_timeout = ['4s', '9s']"
        ));
        let output =
            program().current_dir(project.path()).args(["run", "story.json", "--format", "json"]).output();
        let report: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
        assert_eq!(report["runs"][0]["violations"], serde_json::json!([]), "{report}");
        report["runs"][0]["ended_ns"].as_u64().unwrap() / 1_000_000_000
    };

    assert!(seconds_with(0) < 4);
    // A slow server still gets the usual time.
    assert!(seconds_with(6) >= 9 + 6);
}
