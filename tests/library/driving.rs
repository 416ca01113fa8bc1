//! A cluster that a test drives.

use crate::support::{assert_has, capsule, failure, line};
use seaworthy::Run;
use seaworthy::prelude::*;
use seaworthy::testing::Finished;
use seaworthy::violation::{Property, RuleId};
use seaworthy_failure::capsule::Answer;

fn eventful(seed: u64) -> Finished {
    let mut cluster = Cluster::builder().nodes(5).seed(seed).start();
    let old = cluster.wait_for_leader();
    cluster.partition([old, (old + 1) % 5]);
    cluster.propose(old, "lost");
    cluster.commit("kept", 3);
    assert_eq!(cluster.node(old).commit_index(), 0);

    cluster.heal();
    cluster.put("x", "é").unwrap();
    cluster.wait_until(|view| view.nodes().all(|node| node.value("x").as_deref() == Some("é")));
    assert_eq!(cluster.node(old).commands()[0], "kept");

    let pause = cluster.random(1..100);
    cluster.pause("random");
    cluster.advance(millis(pause));
    cluster.resume("all");
    cluster.step(json!({ "snapshot": old }));
    cluster.step(json!({ "call": { "client": "late", "op": { "get": "x" }, "expect": { "value": "é" } } }));
    cluster.finish()
}

#[test]
fn a_recorded_scenario_gives_the_same_events_from_its_file() {
    for seed in 0..10 {
        let Finished { scenario, outcome, .. } = eventful(seed);
        let read = Scenario::parse("recorded.json", &scenario.to_text()).unwrap();
        assert_eq!(Run::new(&read).run().unwrap(), outcome);
    }
}

#[test]
fn the_seed_decides_the_run() {
    assert_eq!(eventful(1), eventful(1));
    assert_ne!(eventful(1).outcome.digest, eventful(2).outcome.digest);
}

#[test]
fn a_delay_slows_a_commit_down() {
    let mut cluster = Cluster::new(3);
    let leader = cluster.wait_for_leader();
    cluster.delay("followers", leader, millis(90));

    let start = cluster.view().now();
    cluster.commit("x", 1);
    assert!(cluster.view().now() >= start.plus(millis(90)));
}

#[test]
fn a_paused_leader_is_replaced() {
    let mut cluster = Cluster::new(3);
    let old = cluster.wait_for_leader();
    cluster.pause(old);
    assert_ne!(cluster.wait_for_leader(), old);
}

#[test]
fn a_call_without_a_quorum_is_an_error() {
    let mut cluster = Cluster::new(3);
    cluster.put("x", "1").unwrap();
    cluster.crash("followers");
    assert_eq!(cluster.put("x", "2"), Err(CallError::Unknown));
    assert_eq!(cluster.put("x", "3"), Err(CallError::Refused));
}

#[test]
#[ignore = "slow"]
fn a_violation_fails_a_test_that_asks_for_nothing() {
    let message = failure(|| drop(Cluster::builder().bug("vote_not_persisted").start()));
    let capsule = capsule(&message);
    assert_eq!(capsule.violation.property, Property::DurableVote);
    assert_eq!(capsule.replay().unwrap().answer, Answer::Reproduced);
    assert!(capsule.reproduction.is_some());
}

#[test]
#[ignore = "slow"]
fn a_dropped_cluster_must_make_progress() {
    let end = || serde_json::from_value(json!({ "live": { "within": "1ms" } })).unwrap();
    let message =
        failure(|| drop(Cluster::builder().configure(move |scenario| scenario.end = end()).start()));
    assert_eq!(capsule(&message).violation.property, Property::Convergence);
}

#[test]
#[ignore = "slow"]
fn an_invariant_sees_the_states_between_two_actions() {
    let builder = Cluster::builder().invariant("no candidate", |view| {
        assert!(view.nodes().all(|node| node.role() != Role::Candidate), "a node campaigns");
        true
    });
    let message = failure(|| builder.start().advance(secs(5)));
    assert_has(&message, &["\"no candidate\" panicked: a node campaigns"]);

    let capsule = capsule(&message);
    assert_eq!(capsule.violation.rule_id(), Some(RuleId::InvariantBroken));
    assert_has(&capsule.replay().unwrap_err().to_string(), &["needs the invariant \"no candidate\""]);
    assert_eq!(capsule.reproduction.unwrap().size.events(), 1);
}

#[test]
fn an_invariant_that_holds_does_not_change_the_run() {
    let outcome = |builder: Builder| builder.start().finish().outcome;
    assert_eq!(outcome(Cluster::builder().invariant("true", |_| true)), outcome(Cluster::builder()));
}

#[test]
fn waits_and_conditions_fail_with_their_line_and_their_scenario() {
    type Test = fn(&mut Cluster);
    let tests: [(Test, &str); 3] = [
        (|cluster| cluster.wait_until(|_| false), "still false after 5s"),
        (
            |cluster| cluster.assert_during(secs(1), |view| view.node(2).term() == 0),
            "`assert_during` is false",
        ),
        (|cluster| _ = cluster.wait_for_leader(), "no leader has reached a quorum"),
    ];
    for (test, reason) in tests {
        let message = failure(|| {
            let mut cluster = Cluster::new(3);
            cluster.crash(0..2);
            test(&mut cluster);
        });
        assert_has(&message, &[reason, file!(), "replay: SEAWORTHY_SEED=0x0 SEAWORTHY_DIGEST="]);
        assert_eq!(Scenario::read(line(&message, "scenario: ")).unwrap().steps.len(), 2);
    }
}

#[test]
fn another_raft_runs_without_being_registered() {
    Cluster::builder().raft(crate::raft::implementation("driven", "1", false)).run_seeds(0..5, |cluster| {
        cluster.commit("first", 3);
        cluster.put("x", "1").unwrap();
        cluster.crash("leader");
        assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));

        let leader = cluster.wait_for_leader();
        assert_eq!(cluster.node(leader).commands()[0], "first");
    });
    assert!(seaworthy::node::find("driven").is_none());
}

#[test]
fn the_tests_of_the_lab_are_no_longer_than_their_files() {
    let tests: Vec<&str> = include_str!("mit.rs").split("#[test]\n").skip(1).collect();
    assert_eq!(tests.len(), 3);
    for test in tests {
        let (_, test) = test.split_once("fn ").unwrap();
        let name = test.split('(').next().unwrap();
        let file = std::fs::read_to_string(format!("scenarios/mit/{name}.json")).unwrap();
        assert!(test.lines().count() < file.lines().count(), "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn the_reproduction_of_a_broken_invariant_keeps_the_size_and_the_options() {
    let builder = Cluster::builder().nodes(5).options(|raft| raft.pre_vote = true);
    let builder =
        builder.invariant("three are up", |view| view.nodes().filter(|node| node.is_up()).count() >= 3);
    let shrunk = capsule(&failure(|| builder.start().crash(0..3))).reproduction.unwrap().scenario;
    assert_eq!((shrunk.nodes, shrunk.raft.pre_vote), (5, true));

    let builder =
        Cluster::builder().invariant("no commit", |view| view.nodes().all(|node| node.commit_index() == 0));
    let shrunk = capsule(&failure(|| builder.start().commit("x", 1))).reproduction.unwrap().scenario;
    assert_eq!(shrunk.members, None);
}

#[test]
fn a_client_can_be_cut_off_before_its_first_call() {
    let mut cluster = Cluster::new(3);
    cluster.add_client("caller");
    cluster.partition("client caller");
    assert_eq!(cluster.put("x", "1"), Err(CallError::Refused));
    cluster.heal();
    assert_eq!(cluster.get("x"), Ok(None));
}

#[test]
fn a_text_can_be_committed_twice() {
    let mut cluster = Cluster::new(3);
    cluster.commit("x", 3);
    cluster.commit("x", 3);
    assert!(cluster.view().nodes().all(|node| node.applied_index() == 2));
}

#[test]
fn a_test_with_two_seeds_is_replayed_as_a_whole() {
    let [_first, mut second] = [1, 2].map(|seed| Cluster::builder().seed(seed).start());
    assert_has(
        &failure(|| second.wait_until(|_| false)),
        &["seed 0x2", "replay: SEAWORTHY_DIGEST=", "/2 cargo test "],
    );
}

#[test]
fn a_cluster_under_proptest_is_replayed_by_the_seed_of_its_case() {
    use proptest::strategy::ValueTree;
    let seed = seeds().new_tree(&mut crate::support::runner(1)).unwrap().current();
    let message = failure(|| Cluster::builder().seed(!seed).start().wait_until(|_| false));
    assert_has(&message, &[&format!("replay: SEAWORTHY_SEED={seed:#x} ")]);
}

#[test]
fn a_condition_is_asserted_for_exactly_its_span() {
    let mut cluster = Cluster::new(3);
    cluster.assert_during(millis(100), |view| view.leader().is_none());
    assert_eq!(cluster.view().now(), millis(100));
}
