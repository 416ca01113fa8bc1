//! A bare quorum must serve, and no restart may hide a node that is stuck.

use super::Project;
use serde_json::{Value, json};
use test_host::needs;

const SEARCH: &str = "fuzz --runs 8 --no-trials --max-fail 1 --no-shrink --no-capsule --no-harm --jobs 1";
const EARLY_RUNS: &str =
    "fuzz --runs 16 --no-trials --max-fail 1 --no-shrink --no-capsule --no-harm --jobs 1";

impl Project {
    /// Adds a key to the server configuration of the Raft store.
    fn add_key(&self, key: &str) {
        let file =
            std::fs::read_to_string(self.path().join("seaworthy.toml")).expect("the project has its file");
        self.write("seaworthy.toml", &format!("{file}{key}\n"));
    }

    /// Runs a command that must end with `code`, and returns its JSON.
    #[track_caller]
    fn result(&self, arguments: &str, code: i32) -> Value {
        self.ends(arguments, code, &[]);
        self.json(arguments)
    }
}

fn first_facts(result: &Value) -> &Value {
    &result["runs"][0]["violations"][0]["facts"]
}

fn first_rule(result: &Value) -> &Value {
    &first_facts(result)["rule"]
}

#[test]
#[ignore = "slow"]
fn a_store_that_needs_all_its_nodes_fails_unless_it_says_so() {
    needs!(native_engine);
    let project = Project::raft_store("needs-all", "commit_needs_all", "");
    let failed = project.result("run bare_quorum.json", 1);
    assert_eq!(first_rule(&failed), "no_quorum_service");
    assert_eq!(project.json("run bare_quorum.json")["runs"][0]["digest"], failed["runs"][0]["digest"]);
    assert_eq!(first_facts(&failed)["down"], json!([0]));
    assert_eq!(first_facts(&failed)["survives_one"], Value::Null);

    project.add_key("fault_tolerance = 0");
    project.ends("run bare_quorum.json", 0, &[]);
    let passed = project.result(&format!("{SEARCH} --seed 1"), 0);
    assert_eq!(passed["tally"]["activity"]["quorum_checks"], Value::Null);
}

#[test]
#[ignore = "slow"]
fn the_search_fails_stores_without_fault_tolerance() {
    needs!(native_engine);
    let project = Project::raft_store("no-tolerance", "", "");
    for bug in ["commit_needs_all", "no_failover"] {
        project.switch(bug, "");
        project.ends(&format!("{SEARCH} --seed 1"), 1, &["no_quorum_service"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_store_that_needs_four_of_five_nodes_fails_with_advice_unless_it_says_so() {
    needs!(native_engine);
    let project = Project::raft_store("three-copies", "needs_all_but_one", "");
    assert_eq!(first_facts(&project.json("run two_down.json"))["survives_one"], true);

    project.add_key("sizes = [3, 5]");
    project.ends(&format!("{EARLY_RUNS} --seed 1"), 1, &["no_quorum_service", "`fault_tolerance = 1`"]);

    project.add_key("fault_tolerance = 1");
    project.ends("run two_down.json", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn an_older_capsule_replays_with_the_one_voter_down_that_its_version_took() {
    needs!(native_engine);
    let project = Project::raft_store("older-capsule", "commit_needs_all", "");
    project.add_key("fault_tolerance = 1");
    project.ends("fuzz two_down.json --seed 1 --runs 1 --no-shrink --no-harm --capsules capsules", 1, &[]);

    let path = std::fs::read_dir(project.path().join("capsules")).unwrap().next().unwrap().unwrap().path();
    let mut capsule: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    capsule["sim_version"] = 54.into();
    project.write("older.json", &capsule.to_string());

    project.switch("commit_needs_all", "");
    let replayed = project.json("replay older.json");
    assert_eq!(replayed["answer"], "still_fails");
    assert_eq!(replayed["violations"][0]["facts"]["down"], capsule["violation"]["facts"]["down"]);
}

#[test]
#[ignore = "slow"]
fn a_faulty_store_of_five_nodes_gets_no_advice() {
    needs!(native_engine);
    let project = Project::raft_store("no-advice", "", "");
    for bug in ["commit_needs_all", "no_failover", "queue_of_20", "needs_all:compare_and_swap"] {
        project.switch(bug, "");
        let failed = project.json("run long_outage.json");
        assert_eq!(first_rule(&failed), "no_quorum_service", "{bug}");
        assert_eq!(first_facts(&failed)["survives_one"], Value::Null, "{bug}");
    }
}

#[test]
#[ignore = "slow"]
fn the_first_runs_fail_stores_that_serve_only_for_a_while_or_in_part_without_a_voter() {
    needs!(native_engine);
    let project = Project::raft_store("lagging-peer", "", "");
    for (bug, rule) in [
        ("queue_of_20", "no_quorum_service"),
        ("queue_of_100", "no_quorum_service"),
        ("stops_after_lag", "no_quorum_service"),
        ("needs_all:compare_and_swap", "no_quorum_service"),
        ("needs_all:delete", "no_quorum_service"),
        ("forwarding_needs_all", "partial_quorum_service"),
    ] {
        project.switch(bug, "");
        project.ends(&format!("{EARLY_RUNS} --seed 1"), 1, &[rule]);
    }
}

#[test]
#[ignore = "slow"]
fn a_pass_names_a_declared_size_that_never_ran() {
    needs!(native_engine);
    let project = Project::raft_store("missed-size", "", "");
    project.add_key("sizes = [1, 3]");
    let names_size = |runs: u64| {
        let passed = project.result(&format!("fuzz --seed 1 --runs {runs} --no-trials --jobs 1"), 0);
        passed["warnings"].to_string().contains("these cluster sizes never ran to the end: 3")
    };
    assert_eq!([4, 5].map(names_size), [true, false]);
}

#[test]
#[ignore = "slow"]
fn correct_stores_of_each_design_serve_with_bare_quorums() {
    needs!(native_engine);
    let project = Project::raft_store("quorums", "", "");
    for (switches, options) in [
        ("", ""),
        ("followers_refuse", ""),
        ("followers_refuse_writes", ""),
        ("slow_answers", ""),
        ("reads_lag", "stale_reads"),
    ] {
        project.switch(switches, options);
        project.add_key("fail_on = ['partial_service']");
        project.ends("run bare_quorum.json", 0, &["the cluster must serve without node 0"]);
        project.ends("run long_outage.json", 0, &["the cluster must serve without nodes 0 and"]);
    }
}

#[test]
#[ignore = "slow"]
fn the_summary_counts_the_runs_with_bare_quorums() {
    needs!(native_engine);
    let project = Project::raft_store("quorum-count", "", "");
    project.ends(&format!("{SEARCH} --seed 1"), 0, &["runs that had to serve with a bare quorum: 2 of 8"]);
}

#[test]
#[ignore = "slow"]
fn a_last_restart_does_not_hide_a_stuck_node() {
    needs!(native_engine);
    let project = Project::raft_store("stuck", "", "");
    project.ends("run last_restart.json", 0, &[]);

    project.switch("hangs_until_restart", "");
    assert_eq!(first_rule(&project.result("run last_restart.json", 1)), "stuck");
}
