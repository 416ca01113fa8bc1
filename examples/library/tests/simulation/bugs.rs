//! The template's Raft, without and with the bugs that `build.rs` injects.

use crate::template::node;
use crate::{failure, put, run};
use seaworthy_library::prelude::*;
use std::time::Duration;

const BUGS: [(&str, &str); 4] = [
    ("log_not_synced", "a node acknowledges entries that it has not synced"),
    ("vote_forgotten", "a restarted node has forgotten its vote"),
    ("truncates_at_late_message", "a late AppendEntries removes the end of the log"),
    ("half_commits", "half of an even cluster elects a leader and commits entries"),
];

fn with_bugs() -> Builder {
    Cluster::builder().server(server(node).bugs(BUGS))
}

#[test]
fn a_run_passes_with_the_same_digest_twice() {
    let steps = format!(r#"{}, {{ "crash": "all" }}, {{ "restart": "all" }}"#, put("1", "1"));
    let [first, second] = [(); 2].map(|()| run(with_bugs(), 4, &steps).expect("the run has a verdict"));
    assert_eq!(first.violations, []);
    assert_eq!(first.digest, second.digest);
}

#[test]
fn a_log_that_is_not_synced_makes_the_replicas_differ() {
    let power_loss = r#"{ "crash": { "nodes": "all", "keep": "lose" } }, { "restart": "all" }"#;
    let found = failure(with_bugs().bug("log_not_synced"), 3, &format!("{}, {power_loss}", put("1", "0")));
    assert!(found.starts_with("state_machine_safety: replicas_disagree: "), "{found}");
    assert!(found.contains("as command 1, it applies `"), "{found}");
}

#[test]
fn replicas_may_differ_after_all_disks_are_wiped() {
    let wipe = r#"{ "crash": "all" }, { "wipe": "all" }, { "restart": "all" }"#;
    let outcome = run(with_bugs(), 3, &format!("{}, {wipe}", put("1", "0"))).expect("the run has a verdict");
    assert_eq!(outcome.violations, []);
    let warnings = format!("{:?}", outcome.caveats);
    assert!(warnings.contains("the same commands in the same order` failed on node"), "{warnings}");
}

/// Fails as soon as the search finds the bug that `BUG` names, or searches the correct Raft without it.
#[test]
#[ignore = "slow"]
fn the_search_finds_no_failure() {
    with_bugs().bug_from_env("BUG").search().run_for(Duration::from_secs(120));
}
