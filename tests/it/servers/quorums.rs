//! A bare quorum must serve, and no restart may hide a node that is stuck.

use super::Project;
use serde_json::Value;
use test_host::needs;

const SEARCH: &str = "fuzz --runs 8 --no-trials --max-fail 1 --no-shrink --no-capsule --no-harm --jobs 1";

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

fn first_rule(result: &Value) -> &Value {
    &result["runs"][0]["violations"][0]["facts"]["rule"]
}

#[test]
#[ignore = "slow"]
fn a_store_that_needs_all_its_nodes_fails_unless_it_says_so() {
    needs!(native_engine);
    let project = Project::raft_store("needs-all", "commit_needs_all", "");
    let failed = project.result("run bare_quorum.json", 1);
    assert_eq!(first_rule(&failed), "no_quorum_service");
    assert_eq!(project.json("run bare_quorum.json")["runs"][0]["digest"], failed["runs"][0]["digest"]);
    project.ends("run bare_quorum.json", 1, &["without node 0", "`fault_tolerance = 0`"]);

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
fn correct_stores_of_each_design_serve_with_bare_quorums() {
    needs!(native_engine);
    let project = Project::raft_store("quorums", "", "");
    let scenario = std::fs::read_to_string(project.path().join("bare_quorum.json")).unwrap();
    project.write("five.json", &scenario.replace(r#""nodes": 3"#, r#""nodes": 5"#));

    for (switches, options) in [
        ("", ""),
        ("followers_refuse", ""),
        ("followers_refuse_writes", ""),
        ("slow_answers", ""),
        ("reads_lag", "stale_reads"),
    ] {
        project.switch(switches, options);
        project.add_key("fault_tolerance = 'minority'\nfail_on = ['partial_service']");
        project.ends("run bare_quorum.json", 0, &["the cluster must serve without node 0"]);
        project.ends("run five.json", 0, &["the cluster must serve without nodes 0 and"]);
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
