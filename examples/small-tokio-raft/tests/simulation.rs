//! Whole clusters of the Raft that `seaworthy init --adapter tokio` writes.

#[path = "../../../templates/tokio/adapter.rs"]
mod adapter;
#[path = "../../../templates/tokio/raft.rs"]
mod raft;

use seaworthy::node::{Implementation, register};
use seaworthy::prelude::*;
use seaworthy::scenario::Seed;
use seaworthy::{Outcome, Run};
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_fuzz::{LIMITS, draw, run_seed};

fn node(name: &str, votes_for_any_log: bool) -> Implementation {
    adapter::implementation(name, "1", raft::Options { votes_for_any_log })
}

fn on(node: &Implementation, mut scenario: Scenario) -> Scenario {
    register(node.clone());
    seaworthy_runner::adapt(&mut scenario, node.declaration());
    scenario
}

fn run(scenario: &Scenario) -> Outcome {
    Run::new(scenario).limits(LIMITS).run().expect("the node can run")
}

fn drawn(node: &Implementation, runs: u64) -> impl Iterator<Item = Scenario> {
    (0..runs).map(|index| run_seed(1, index)).map(|seed| on(node, draw(seed).seeded(Seed(seed))))
}

/// Returns a scenario that begins with a leader `l` and a committed command.
fn scenario(steps: &str) -> Scenario {
    let text = format!(
        r#"{{ "name": "on_tokio", "nodes": 3, "steps": [
            {{ "until": {{ "that": "single_leader" }} }}, {{ "sleep": "500ms" }},
            {{ "until": {{ "that": "single_leader", "bind": "l" }} }}, {{ "propose": "x" }},
            {{ "until": {{ "that": {{ "committed": {{ "command": "x" }} }} }} }}, {steps} ] }}"#
    );
    on(&node("correct", false), Scenario::parse("test", &text).expect("the scenario is valid"))
}

fn passes_twice(steps: &str) -> Outcome {
    let outcome = run(&scenario(steps));
    assert_eq!(outcome.violations, []);
    assert_eq!(run(&scenario(steps)), outcome);
    outcome
}

const COMMIT_AGAIN: &str = r#"{ "until": { "that": "single_leader" } }, { "sleep": "1s" }, { "propose": "y" },
    { "until": { "that": { "committed": { "command": "y" } } } }"#;

#[test]
fn random_runs_pass_with_the_same_digest_twice() {
    for scenario in drawn(&node("correct", false), 12) {
        let outcome = run(&scenario);
        assert_eq!(outcome.violations, [], "seed {}", scenario.seed);
        assert_eq!(run(&scenario), outcome);
    }
}

#[test]
fn the_cluster_recovers_from_a_crash_of_all_nodes() {
    passes_twice(&format!(r#"{{ "reboot": "all" }}, {COMMIT_AGAIN}"#));
}

#[test]
fn a_paused_leader_is_replaced_and_follows_afterwards() {
    passes_twice(&format!(
        r#"{{ "pause": "l" }}, {{ "sleep": "5s" }}, {{ "resume": "l" }}, {{ "sleep": "500ms" }},
        {{ "assert": {{ "role": {{ "of": "l", "is": "follower" }} }} }}, {COMMIT_AGAIN}"#
    ));
}

#[test]
fn a_leader_stays_in_office_if_all_clocks_jump_back() {
    passes_twice(
        r#"{ "set_clock": { "nodes": "all", "step": "-500ms" } },
        { "always": { "that": { "single_leader": { "is": "l", "same_term_as": "l" } }, "during": "2s" } }"#,
    );
}

#[test]
fn idle_wake_ups_leave_no_record_and_use_up_few_events() {
    // Each follower wakes up 100 times in a second, and campaigns about 5 times.
    let alone = |time: &str| {
        let mut scenario =
            scenario(&format!(r#"{{ "crash": "l" }}, {{ "hold": "all" }}, {{ "sleep": "{time}" }}"#));
        scenario.events_max = Some(3_000);
        Run::new(&scenario).run().expect("the node can run")
    };
    let longer = alone("11s");
    assert_eq!(longer.violations, []);
    assert!(longer.records < alone("1s").records + 2_000, "{}", longer.records);
}

#[tokio::test]
async fn a_run_in_an_async_test_has_the_same_digest() {
    let crash = || run(&scenario(r#"{ "reboot": "l" }"#));
    let outside = std::thread::scope(|scope| scope.spawn(crash).join().expect("the run does not panic"));
    assert_eq!(outside.violations, []);
    assert_eq!(crash(), outside);
}

#[test]
#[ignore = "slow"]
fn a_failure_is_shrunk_and_replays_until_it_is_fixed() {
    let buggy = node("evolving", true);
    let misses_an_entry = scenario(
        r#"{ "isolate": "follower 0" }, { "propose": "y" }, { "sleep": "100ms" }, { "crash": "l" }, "heal",
        { "sleep": "1s" }"#,
    );
    let mut runs = (0..20).map(|seed| on(&buggy, misses_an_entry.clone().seeded(Seed(seed))));
    let failing = runs.find(|scenario| run(scenario).violation().is_some()).expect("the bug shows");
    let outcome = run(&failing);
    let capsule = Capsule::with_reproduction(&failing, &outcome, LIMITS).expect("the node can run");
    let capsule = Capsule::parse(&capsule.expect("the run fails").to_json()).expect("the capsule is valid");

    let shrunk = run(&capsule.reproduction.as_ref().expect("the failure is shrunk").scenario);
    assert_eq!(shrunk.violation().map(|it| it.property), Some(capsule.violation.property));
    assert!(shrunk.records < outcome.records, "{} of {} records", shrunk.records, outcome.records);
    assert_eq!(capsule.replay().expect("the node can run").answer, Answer::Reproduced);

    register(adapter::implementation("evolving", "2", raft::Options::default()));
    assert_eq!(capsule.replay().expect("the node can run").answer, Answer::Fixed);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..cases(8) })]

    #[test]
    fn the_raft_passes_a_property_test(scenario in Cluster::builder().raft(node("tested", false)).search()) {
        check(&scenario)?;
    }
}
