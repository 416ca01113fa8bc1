//! What a default campaign gives to a node that declares a limit, and to one that does not.

use crate::{LIMITS, Strategy, draw_for, run_seed};
use seaworthy_node::{Declaration, Feature};
use seaworthy_runner::Run;
use seaworthy_scenario::{RaftOptions, Scenario, Step};

/// Returns the scenarios of `backlog` among the first 500 runs of a default campaign.
fn campaign(features: &[Feature]) -> impl Iterator<Item = Scenario> {
    let node = Declaration::new("some", "1").with_features(features.iter().copied());
    let drawn = (0..500).map(move |index| draw_for(Strategy::Portfolio, run_seed(1, index), &node));
    drawn.filter(|scenario| Strategy::of_scenario(scenario) == Some(Strategy::Backlog))
}

/// Returns the padded size of each proposal, or 0.
fn sizes(scenario: &Scenario) -> Vec<u64> {
    let size = |step: &Step| match step {
        Step::Propose(propose) => Some(propose.bytes.map_or(0, u64::from)),
        _ => None,
    };
    scenario.all_steps().into_iter().filter_map(size).collect()
}

#[test]
#[ignore = "slow"]
fn commands_fall_on_both_sides_of_a_declared_limit() {
    let is_mixed = |scenario: &Scenario| {
        let sizes = sizes(scenario);
        let limit = scenario.raft.bytes_per_append.unwrap_or(u64::MAX);
        sizes.contains(&0) && sizes.iter().any(|size| *size > limit)
    };
    assert!(campaign(&[Feature::BytesPerAppend]).filter(is_mixed).count() >= 10);
}

#[test]
#[ignore = "slow"]
fn a_node_without_a_limit_in_bytes_gets_only_small_commands() {
    let largest = campaign(&[]).flat_map(|scenario| sizes(&scenario)).max();
    assert_eq!(largest, Some(0));
}

#[test]
#[ignore = "slow"]
fn each_declared_limit_holds_a_leader_back_in_several_runs() {
    type Lift = fn(&mut RaftOptions);
    let limits: [(Feature, Lift); 4] = [
        (Feature::BytesPerAppend, |raft| raft.bytes_per_append = None),
        (Feature::InFlightMessages, |raft| raft.in_flight_messages = 256),
        (Feature::InFlightBytes, |raft| raft.in_flight_bytes = None),
        (Feature::UncommittedBytes, |raft| raft.uncommitted_bytes = None),
    ];
    // The built-in node follows every limit, so it stands in for the declared one.
    let run_stats = |scenario: &Scenario| {
        let scenario = Scenario { implementation: None, ..scenario.clone() };
        Run::new(&scenario).limits(LIMITS).run().unwrap().run_stats
    };

    for (feature, lift) in limits {
        let is_held_back = |scenario: &Scenario| {
            let mut free = scenario.clone();
            lift(&mut free.raft);
            run_stats(scenario) != run_stats(&free)
        };
        let count = campaign(&[feature]).filter(is_held_back).count();
        assert!(count >= 5, "{feature}: {count}");
    }
}
