//! The example and its injected bugs.

use super::{httpstore, with_scenario};
use crate::support::{go, root};
use test_host::{assert_omits, bulk};

/// Each bug, and what finds it.
const BUGS: [(&str, &str); 8] = [
    ("local_read", "linearizability"),
    ("short_snapshot", "position_reused"),
    ("skipped_changes", "watch_gap"),
    ("forgotten_count", "quiet_replicas_differ"),
    ("panic_when_deposed", "the leader has lost its leadership"),
    ("stale_lock_file", "another process uses the data"),
    ("drains_for_ever", "no_service"),
    ("local_index", "client_assertion"),
];

#[test]
fn the_scenario_of_each_bug_fails_with_it_and_passes_without() {
    httpstore(&format!("run scenarios -j1 --seeds 0..{}", bulk(1, 20))).ends(0, &[]);
    for (bug, finding) in BUGS {
        let run = httpstore(&format!("run scenarios/{bug}.json --mutation {bug} --format json")).ends(1, &[]);
        let report: serde_json::Value = serde_json::from_str(&run.stdout).expect("it is JSON");
        assert!(report["runs"][0]["violations"][0].to_string().contains(finding), "{bug}: {report}");
    }
}

#[test]
fn a_replay_line_repeats_its_run_in_another_process() {
    let scenario = "examples/httpstore/scenarios/stale_lock_file.json";
    let first = go("", &format!("run {scenario} --go examples/httpstore --mutation stale_lock_file"));
    let first = first.ends(1, &["--node httpstore@local", "--project examples/httpstore/seaworthy.toml"]);

    let line = first.stdout.lines().find(|line| line.starts_with("replay:")).expect("it has a replay line");
    let (_, arguments) = line.split_once(" replay ").expect("it names the command");
    assert!(arguments.contains("--digest"), "{line}");
    go("", &format!("replay {arguments}")).ends(1, &["no_panic"]);
}

#[test]
fn nodes_lists_what_the_search_varies_and_no_features_of_raft() {
    let listed = httpstore("nodes --go .").ends(0, &["3, 1, 5", "8192 (default), 10", "election_safety"]);
    assert_omits(&listed.stdout, &["lacks"]);
}

#[test]
fn the_scenario_of_the_reference_passes() {
    let page = std::fs::read_to_string(root().join("docs/server-reference.md")).expect("the page exists");
    let scenario = page.split("```").find_map(|block| block.strip_prefix("json\n"));
    with_scenario("run", scenario.expect("it has a scenario")).ends(0, &["PASS"]);
}
