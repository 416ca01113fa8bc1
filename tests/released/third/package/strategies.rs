//! The strategies of the manual, on the built-in node.

use super::{folder, search};
use proptest::prelude::any;
use seaworthy::Scenario;
use seaworthy::fuzz::Strategy;
use seaworthy::scenario::Seed;
use seaworthy::strategy::{
    HORIZON, check, check_in, disturbance, drawn, fault_plan, proposals, proposals_of, raft_options, scenario, scenario_of,
    workload,
};

#[test]
fn whole_scenarios_pass() {
    search(16, scenario(), |scenario| check(&scenario)).unwrap();
    search(16, drawn(Strategy::Portfolio), |scenario| check(&scenario)).unwrap();
}

#[test]
fn scenarios_from_parts_pass() {
    let parts = (fault_plan(5, HORIZON), proposals(5, HORIZON), workload(), raft_options(), any::<u64>());
    search(16, parts, |(faults, proposals, workload, raft, seed)| {
        let mut scenario = scenario_of(5, &faults, &proposals, HORIZON).seeded(Seed(seed));
        (scenario.raft, scenario.workload) = (raft, Some(workload));
        check(&scenario)
    })
    .unwrap();
    let parts = (disturbance(3, HORIZON), proposals_of("[a-z]{1,5}", 3, HORIZON));
    search(16, parts, |(fault, proposals)| check(&scenario_of(3, &[fault], &proposals, HORIZON))).unwrap();
}

#[test]
fn a_failure_leaves_a_capsule_and_a_replay_line() {
    let (folder, mut scenario) = (folder("injected"), Scenario::new("injected", 3));
    scenario.mutation = Some("vote_not_persisted".into());
    assert!(check_in(&scenario, &folder).unwrap_err().to_string().contains("replay: "));
    let mut paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let path = paths.find(|path| path.extension().is_some_and(|end| end == "json")).unwrap();
    let capsule: serde_json::Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    assert_eq!(capsule["violation"]["property"], "durable_vote");
    assert_eq!(capsule["sim_version"], seaworthy::SIM_VERSION);
}
