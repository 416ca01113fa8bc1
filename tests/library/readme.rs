//! The first tests of the manual.

use crate::support::fixed;
use seaworthy::prelude::*;

#[test]
fn an_isolated_leader_steps_down() {
    let mut cluster = Cluster::new(5);
    let old = cluster.wait_for_leader();
    cluster.isolate(old);
    let new = cluster.wait_for_leader();
    assert!(cluster.node(new).term() > cluster.node(old).term());
    assert_eq!(cluster.node(old).role(), Role::Leader);
    cluster.reconnect(old);
    cluster.advance(millis(300));
    assert_eq!(cluster.node(old).role(), Role::Follower);
    assert_eq!(cluster.wait_for_leader(), new);
}

proptest! {
    #![proptest_config(fixed(256))]
    #[test]
    #[ignore = "slow"]
    fn raft_survives_random_faults(scenario in search()) {
        check(&scenario)?;
    }
}

#[test]
#[ignore = "slow"]
fn a_write_survives_the_loss_of_a_minority() {
    Cluster::builder().nodes(5).options(|raft| raft.pre_vote = true).run_seeds(0..100, |cluster| {
        cluster.put("x", "1").unwrap();
        cluster.crash("minority");
        assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
    });
}

fn production() -> Search {
    search()
        .nodes([3, 5])
        .options(|raft| *raft = RaftOptions::production())
        .faults([FaultKind::Partitions, FaultKind::Crashes])
}

proptest! {
    #![proptest_config(fixed(256))]
    #[test]
    #[ignore = "slow"]
    fn any_snapshot_interval_is_safe(mut scenario in production(), entries in 1..20_u64) {
        scenario.raft.snapshot_after = Some(entries);
        check(&scenario)?;
    }
}

#[test]
fn the_scenario_files_pass() {
    Cluster::builder().check_folder("scenarios/paper");
}

#[test]
fn a_run_shows_its_records() -> Result<(), Box<dyn std::error::Error>> {
    let scenario = Scenario::parse("idle.json", r#"{ "name": "idle", "nodes": 3 }"#)?;
    let mut records = Vec::new();
    let outcome = seaworthy::Run::new(&scenario).seed(7).observer(&mut records).run()?;
    assert!(outcome.verdict.as_expected() && !records.is_empty(), "{outcome}");
    Ok(())
}
