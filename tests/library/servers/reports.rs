//! What a test of a server prints: the summary of a search, and the progress of a shrink.

use super::server;
use crate::support::{assert_has, capsule, found, runner};
use seaworthy::RunWarning;
use seaworthy::prelude::*;
use seaworthy::scenario::Step;
use seaworthy_runner::Watcher;
use seaworthy_scenario::document;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use test_host::needs;

/// Runs another test of this file, and returns what it prints past the harness.
fn printed_by(test: &str, shrinks: &str) -> String {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command
        .args(["--exact", "--include-ignored", &format!("servers::reports::{test}")])
        .env("SEAWORTHY_SHRINK", shrinks);
    String::from_utf8(command.output().unwrap().stderr).unwrap()
}

/// Returns a builder whose searches have these steps.
fn with_steps(steps: &str) -> Builder {
    let steps: Vec<Step> = document(steps).unwrap();
    Cluster::builder().server(server()).configure(move |scenario| scenario.steps.clone_from(&steps))
}

#[test]
#[ignore = "slow"]
fn a_search_on_a_server_that_is_down_passes() {
    needs!(native_engine);
    // A call that is open at the end could reach the server after its restart.
    let steps = r#"[{ "kill": 0 }, { "sleep": "1s" }, { "stop_clients": {} }, { "sleep": "1s" }]"#;
    let search = with_steps(steps).search();
    runner(3).run(&search, |scenario| check(&scenario)).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_search_that_passes_prints_one_summary() {
    needs!(native_engine);
    let printed = printed_by("a_search_on_a_server_that_is_down_passes", "");
    let facts =
        ["3 runs on store@local, no violation", "warning: only 0%", "3 runs served no call", "kill 3"];
    assert_has(&printed, &facts);
    assert_eq!(printed.matches("servers::reports::").count(), 1, "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_search_with_fewer_cases_than_sizes_passes() {
    needs!(native_engine);
    let search = Cluster::builder().server(server().sizes([1, 3])).search();
    runner(1).run(&search, |scenario| check(&scenario)).unwrap();
}

#[test]
#[ignore = "slow"]
fn the_summary_names_a_size_that_never_ran() {
    needs!(native_engine);
    let printed = printed_by("a_search_with_fewer_cases_than_sizes_passes", "");
    assert_has(&printed, &["these cluster sizes never ran to the end: 3;"]);
}

#[test]
#[ignore = "slow"]
fn a_failure_is_reported_without_shrinking_on_request() {
    needs!(native_engine);
    let steps = r#"[{ "sleep": "300ms" }, { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;
    let message = found(with_steps(steps).bug("no_sync").shrink(false).search());
    assert_has(
        &message,
        &["on 1 node, with the injected bug no_sync", "crash node 0", "disk: power is lost"],
    );
    assert_eq!(capsule(&message).reproduction, None);
}

#[test]
#[ignore = "slow"]
fn a_failure_that_is_not_shrunk_is_made_twice() {
    needs!(native_engine);
    let steps = r#"[{ "call": { "put": { "key": "a", "value": "1" } } },
        { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;
    let runs = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&runs);
    let _watching = Watcher::show_with(move |position| {
        counted.fetch_add(position.is_none().into(), Ordering::Relaxed);
    });

    let message = found(with_steps(steps).bug("no_sync").shrink(false).search());
    assert_eq!(runs.load(Ordering::Relaxed), 2, "{message}");
}

#[test]
#[ignore = "slow"]
fn a_shrink_shows_its_bound_and_its_progress() {
    needs!(native_engine);
    let test = "a_failure_is_reported_without_shrinking_on_request";
    assert_has(
        &printed_by(test, "1"),
        &["SEAWORTHY_SHRINK=0 skips it", "10 runs tried of at most about 140"],
    );
}

fn survive_two_panics(seed: u64) {
    let mut cluster = Cluster::builder().server(server().fail_on_panic(false)).nodes(2).seed(seed).start();
    cluster.put("x", "1").unwrap();
    cluster.put("panic", "1").unwrap_err();
    cluster.put("panic", "2").unwrap_err();

    let warnings: Vec<RunWarning> = cluster.finish().outcome.caveats;
    assert!(warnings.iter().any(|warning| warning.kind() == seaworthy::RunWarningKind::ServerProblem));
}

#[test]
#[ignore = "slow"]
fn a_server_survives_panics_in_one_run() {
    needs!(native_engine);
    survive_two_panics(0);
}

#[test]
#[ignore = "slow"]
fn a_server_survives_panics_in_two_runs() {
    needs!(native_engine);
    survive_two_panics(1);
    survive_two_panics(2);
}

#[test]
#[ignore = "slow"]
fn passing_tests_print_a_panic_once_each_and_the_warnings_of_their_server_once_in_all() {
    needs!(native_engine);
    let mut command = Command::new(std::env::current_exe().unwrap());
    let output = command
        .args(["a_server_survives_panics", "--include-ignored"])
        .env("RUST_TEST_NOCAPTURE", "0")
        .output()
        .unwrap();
    let printed = String::from_utf8(output.stderr).unwrap();

    assert!(output.status.success() && !printed.contains(RunWarning::CALLER), "{printed}");
    assert_eq!(printed.matches("the key is `panic`; at program.rs:").count(), 2, "{printed}");
    for warning in ["only clients see the servers", "the client has no `State`"] {
        assert_eq!(printed.matches(warning).count(), 1, "{printed}");
    }
}
