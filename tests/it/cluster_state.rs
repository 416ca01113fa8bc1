//! What the checker derives from records is the state that the nodes really have.

use crate::support::root;
use seaworthy_fuzz::{LIMITS, Strategy, draw_by, run_seed};
use seaworthy_record::violation::Property;
use seaworthy_runner::{Cluster, Inspector, Run};
use seaworthy_scenario::{End, Scenario};
use sim_core::ProcessId;

/// Compares each running node with the checker's state of it. Returns how many of them have restarted and
/// have a compacted log.
fn compare(sim: &Cluster<'_>, nodes: u16, seed: u64) -> usize {
    let running = ProcessId::all(nodes).filter_map(|id| Some((id, sim.process(id)?.node()?.node().view())));
    let mut compacted = 0;
    for (id, view) in running {
        let state = &sim.observer().judge.cluster().nodes[id.index()];
        // After a disk has lost data, the checker leaves out the entries that the snapshot of its node
        // covers.
        let has_lost_data = sim.observer().judge.is_waived(Property::Durability);
        let base = if has_lost_data { state.log.base().min(view.base.0.0) } else { state.log.base() };
        assert_eq!(
            (state.term, base, state.log.last_index(), state.commit),
            (view.term.0, view.base.0.0, view.last_log_index.0, view.commit_index.0),
            "term, base, last index and commit index of node {id} at {} with seed {seed:#x}",
            sim.now(),
        );
        compacted += usize::from(state.life > 1 && state.log.base() > 0);
    }
    compacted
}

/// Runs a scenario and compares after every event. Returns whether a node restarted and had a compacted log.
fn follow(scenario: &Scenario, seed: u64) -> bool {
    let mut compacted = 0;
    let after_each_event = Inspector::after(0, |inspection| {
        let sim = inspection.asking.sim;
        compacted += compare(sim, scenario.nodes, seed);
        Some(sim.records() + 1)
    });
    Run::new(scenario)
        .seed(seed)
        .limits(LIMITS)
        .inspector(after_each_event)
        .run()
        .expect("the node is built in");
    compacted > 0
}

#[test]
#[ignore = "slow"]
fn the_checker_follows_every_node_through_random_runs() {
    let seeds = (0..test_host::bulk(300, 1_000)).map(|index| run_seed(1, index));
    let compacted = seeds.filter(|seed| follow(&draw_by(Strategy::Portfolio, *seed), *seed)).count();
    assert!(compacted > 0, "no node restarted with a compacted log");
}

#[test]
fn the_checker_knows_whether_a_compaction_survived_a_crash() {
    let mut scenario =
        Scenario::read(root().join("scenarios/found/compaction_survives_a_crash.json")).unwrap();
    scenario.end = End::Stop("the drill would compact again".to_string());
    let survived = (0..20).filter(|seed| follow(&scenario, *seed)).count();
    assert!((1..20).contains(&survived), "it survived in {survived} of 20 runs");
}
