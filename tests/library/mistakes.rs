//! A mistake in a test names its cause and its line.

use crate::queue::{CORRECT, queue, search_of};
use crate::support::{CAPSULE, assert_has, failure, found};
use seaworthy::Run;
use seaworthy::prelude::*;
use seaworthy::scenario::{Step, Target};
use seaworthy_scenario::Crash;

/// Asserts that the test panics in the line of the caller.
#[track_caller]
fn refused<T>(cause: &str, test: impl FnOnce() -> T) {
    let panic = sim_core::catch_panic(|| drop(test())).unwrap_err();
    assert_has(&panic.message, &[cause]);
    assert_has(&panic.place, &[&format!("mistakes.rs:{}:", std::panic::Location::caller().line())]);
}

#[test]
fn invalid_arguments_are_refused_at_their_line() {
    refused("expected 1 to 255", || Cluster::new(0));
    refused("no node 3", || Cluster::new(3).crash(3));
    refused("no node 3", || Cluster::new(3).select(3));
    refused("no node 3", || Cluster::new(3).node(3).term());
    refused("leadr", || Cluster::new(3).isolate("leadr"));
    refused("a key of 0 characters", || Cluster::new(3).get(""));
    refused("invalid step", || Cluster::new(3).step(json!({ "crush": 0 })));
    refused("is empty", || Cluster::new(3).random(0..0));
    refused("too long", || Cluster::new(3).advance(secs(1 << 30)));
    refused("check_quorum", || Cluster::builder().options(|raft| raft.lease_reads = true).start());
    refused("no_such_bug", || Cluster::builder().bug("no_such_bug").start());
    refused("no seed", || Cluster::builder().run_seeds(0..0, |_| {}));
}

#[test]
fn what_a_raft_lacks_is_refused() {
    let small = Cluster::builder().raft(crate::raft::implementation("small", "1", false));
    refused("small lacks", || small.start().step(json!({ "snapshot": 0 })));
    refused("small lacks", || small.options(|raft| raft.snapshot_after = Some(3)).start());
}

#[test]
fn a_scenario_that_is_built_in_rust_is_validated() {
    let scenario = Scenario::new("invalid", 3).steps([Step::Crash(Crash::of(Target::node(3)))]);
    let errors = [
        (line!(), check(&scenario).unwrap_err().to_string()),
        (line!(), Run::new(&scenario).run().unwrap_err().to_string()),
    ];
    for (line, error) in errors {
        assert_has(&error, &[&format!("mistakes.rs:{line}:"), "steps[0].crash", "no node 3"]);
    }

    check(&Scenario::new("Any Name", 3)).unwrap();
}

#[test]
fn an_unwrapped_parse_error_shows_the_line() {
    let message = failure(|| drop(Scenario::parse("x.json", r#"{ "name": "x", "nodes": "many" }"#).unwrap()));
    assert_has(&message, &["x.json:1:", r#""nodes": "many""#]);
}

#[test]
fn a_search_that_would_test_nothing_is_refused() {
    assert_has(&found(queue::<CORRECT>().search()), &[file!(), ".commands("]);
    assert_has(&found(search_of(queue::<CORRECT>()).calls(0..=0)), &["0 to 0 calls"]);
    assert_has(&found(search().nodes([])), &[file!()]);
}

#[test]
fn a_step_that_would_change_the_past_is_refused() {
    let mut cluster = Cluster::new(1);
    cluster.put("x", "1").unwrap();
    let message = failure(|| cluster.put("k1000000", "2").unwrap());
    assert!(message.contains("rename it") && !message.contains(CAPSULE), "{message}");
}
