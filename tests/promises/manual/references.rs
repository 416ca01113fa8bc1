//! The calls that the references name in their text and tables.

use seaworthy::Run;
use seaworthy::node::{Declaration, Implementation};
use seaworthy::oracles::Judge;
use seaworthy::prelude::*;
use std::time::Duration;

#[test]
fn a_test_injects_and_ends_faults() {
    let mut cluster = Cluster::builder().nodes(5).seed(7).shrink(false).start();
    cluster.set_timeout(Duration::from_secs(10));
    let old = cluster.wait_for_leader();
    cluster.partition([old, (old + 1) % 5]);
    cluster.propose(old, "lost");
    cluster.commit("kept", 3);
    cluster.assert_during(millis(10), |view| view.node(old).commit_index() == 0);

    cluster.heal();
    cluster.put("x", "1").unwrap();
    cluster.wait_until(|view| view.nodes().all(|node| node.value("x").as_deref() == Some("1")));
    assert!(!cluster.node(old).log().is_empty());
    cluster.step(json!({ "snapshot": old }));

    let pause = cluster.random(1..10);
    cluster.pause(old);
    cluster.advance(millis(pause));
    cluster.resume(old);
    cluster.delay(0, 1, millis(5));
    assert!((1..=2).contains(&cluster.select("minority").len()));
    assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
}

#[test]
fn a_test_runs_with_several_seeds() {
    let builder = Cluster::builder()
        .options(|raft| raft.heartbeat = Duration::from_millis(20).into())
        .configure(|scenario| scenario.raft.pre_vote = true);

    builder.run_seeds(0..2, |cluster| {
        cluster.put("x", "1").unwrap();
        cluster.crash("all");
        cluster.restart("all");
        assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
    });
}

#[test]
fn a_finished_cluster_has_its_warnings() {
    // No client makes a call, so linearizability is not checked.
    assert!(!Cluster::new(3).finish().outcome.caveats.is_empty());
}

#[test]
fn an_observer_gets_the_records_of_a_run() {
    let text = r#"{ "name": "test", "nodes": 3, "mutation": "vote_not_persisted" }"#;
    let scenario = Scenario::parse("test.json", text).unwrap();
    let mut judge = Judge::new(3);
    let outcome = Run::new(&scenario).observer(&mut judge).run().unwrap();

    assert!(!outcome.violations.is_empty());
    assert_eq!(judge.verdict(), outcome.violations);
}

#[expect(dead_code, reason = "the compiler checks it")]
fn search_for_a_given_time<M: Machine>(search: Search<M>) {
    use FaultKind::{Clocks, Crashes, DataLoss, Disks, Membership, Messages, Operations, Partitions, Pauses};

    search
        .faults([Partitions, Messages, Crashes, Pauses, Disks, Clocks, Membership, Operations, DataLoss])
        .clients(1..=200)
        .calls(1..=10_000)
        .duration_max(secs(10))
        .run_for(Duration::from_secs(600));
}

#[expect(dead_code, reason = "the compiler checks it")]
fn declare_options_and_calls(declaration: Declaration) -> Declaration {
    declaration.with_setting("batch", ["off", "on"]).with_operations(["ping"]).with_drills(["requests"])
}

#[expect(dead_code, reason = "the compiler checks it")]
fn add_the_previous_version(new: Implementation, old: Implementation) -> Implementation {
    new.with_previous(old).unwrap()
}
