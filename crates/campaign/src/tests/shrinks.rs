//! Tests of the bounds of a server's shrink, and of its disk.

use super::engine::Fake;
use super::{RESTART, scenario};
use seaworthy_failure::shrink::{SERVER_RUNS_MAX, shrink};
use seaworthy_runner::Limits;
use seaworthy_scenario::Journal;

#[test]
#[ignore = "slow"]
fn a_shrink_ends_early_if_no_step_can_go() {
    Fake::register("stuck");
    // The last step fails only after all the others, so every candidate passes.
    let call = |key| format!(r#"{{ "call": {{ "put": {{ "key": "k{key}", "value": "1" }} }} }}"#);
    let calls = Vec::from_iter((0..60).map(call)).join(", ");
    let mut scenario =
        scenario("stuck", &format!(r#"{calls}, {{ "assert": {{ "calls": {{ "at_most": 59 }} }} }}"#));
    scenario.workload = None;

    let shrunk = shrink(&scenario, 1, Limits::of(&scenario)).unwrap().unwrap();
    assert_eq!(shrunk.scenario.steps.len(), 61);
    assert!(!shrunk.is_minimal);
    assert!(u64::from(shrunk.replays) < SERVER_RUNS_MAX / 2, "{} runs", shrunk.replays);
}

#[test]
fn a_failure_that_an_ordered_journal_allows_is_shrunk_with_one() {
    Fake::register("journal").switches().forgets = true;
    let scenario = scenario("journal", RESTART);

    let shrunk = shrink(&scenario, 1, Limits::of(&scenario)).unwrap().unwrap();
    assert_eq!(shrunk.scenario.storage.journal, Journal::Ordered);
    assert_eq!(shrunk.milder_disk, None);
}
