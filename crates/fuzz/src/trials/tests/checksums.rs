//! Checksums of the scenarios of trials, and of what the planner chooses. See [`crate::checksums`].

use super::learning::{file, observed, printed};
use super::{actions, site};
use crate::checksums::{assert_unchanged, line, servers};
use crate::trials::discovery::Discovery;
use crate::trials::{Injection, InjectionPoints, Place, Share, Trial, TrialContext, TrialPlanner};
use crate::{Scope, Strategy, draw_for, within_model};
use seaworthy_record::record::{FileAction, Record};
use seaworthy_scenario::Scenario;
use sim_core::{RandomStream, Span};

#[test]
#[ignore = "slow"]
fn the_scenarios_of_trials_are_unchanged() {
    let lines = servers().map(|(name, node)| {
        let stream = &mut RandomStream::new(1, "trials", 0);
        let mut all = Vec::new();
        for (seed, discovery) in (0..16).zip(Discovery::ALL.map(Some).into_iter().chain([None]).cycle()) {
            let drawn = draw_for(Strategy::Portfolio, seed, &node);
            let parent = Trial { discovery, ..Trial::default() };
            let Ok(scenario) = parent.scenario(drawn.clone(), &node) else { continue };

            for visit in [None, Some((site("/log", "log.c:7"), 2))] {
                for action in actions(visit.is_some(), node.server().unwrap()) {
                    let place = Place {
                        step: stream.index(scenario.steps.len()),
                        offset: Span::ZERO,
                        node: crate::random_node(stream, drawn.nodes),
                        visit: visit.clone(),
                    };
                    let trial = parent.with(Injection { action, round: stream.below(3), place });
                    all.push(trial.scenario(drawn.clone(), &node).ok());
                }
            }
            all.push(Some(scenario));
        }
        line(name, all)
    });
    assert_unchanged("trials", &lines);
}

/// Returns records in which two nodes store something during each of the first steps.
pub(super) fn records_of(scenario: &Scenario) -> Vec<(usize, u64, Record)> {
    let mut records = Vec::new();
    for step in 0..scenario.steps.len().min(20) {
        for node in [0, 1] {
            records.push((step, 5, file(node, FileAction::Sync, ["/log", "/vote"][step % 2])));
            records.push((step, 5, printed(node, "stored")));
        }
    }
    records
}

#[test]
fn the_choices_of_the_planner_are_unchanged() {
    let [(_, node), ..] = &servers();
    let scope = &Scope { nodes: Some(vec![3]), ..Scope::default() };
    let draw = &|seed| scope.draw(seed, Some(node)).unwrap();
    let parent = within_model(draw(1));
    let random_run = observed(&parent, &records_of(&parent), TrialPlanner::points_of);

    // After the first rounds, the seed of a discovery run needs no search.
    let mut known = InjectionPoints { discovery_runs: (0..700).collect(), ..InjectionPoints::default() };
    let mut lines = Vec::new();
    for (chunk, (index, count)) in (0..).zip([(0, 1), (0, 2), (1, 2)]) {
        let lane = Share { index, count };
        let shard = Share { index: 1, count: 2 };
        let context = TrialContext { node, draw, scope, seed: 1, chunk, known: &known, lane, shard };
        let mut planner = TrialPlanner::default();
        planner.add_random_run(&InjectionPoints { random_cost: 27_000, ..random_run.clone() });

        let mut trials = Vec::new();
        while let Some(next) = planner.next(&context) {
            observed(&next.scenario, &records_of(&next.scenario), |run| planner.add_trial(run, &context));
            trials.push((next.scenario.seed, next.trial));
        }
        lines.push(line(&format!("the {} trials of chunk {chunk}", trials.len()), trials));
        lines.push(line(&format!("what chunk {chunk} learns"), [planner.learned()]));
        known.merge(planner.learned());
    }
    assert_unchanged("planner", &lines);
}

#[test]
#[ignore = "slow"]
fn the_seeds_of_the_first_discovery_runs_are_unchanged() {
    let [(_, node), ..] = &servers();
    let scope = &Scope::default();
    let draw = &|seed| draw_for(Strategy::Portfolio, seed, node);
    let known = &InjectionPoints::default();

    // The server has one setting with two values, and each shard begins with another round.
    let first = |index| {
        let lane = Share { index: 0, count: 1 };
        let shard = Share { index, count: 3 };
        let mut planner = TrialPlanner::default();
        planner.add_random_run(&InjectionPoints { random_cost: 5_000, ..InjectionPoints::default() });
        planner
            .next(&TrialContext { node, draw, scope, seed: 1, chunk: 0, known, lane, shard })
            .unwrap()
            .scenario
    };
    let rounds = [0, 1, 2].map(first);
    for (scenario, value) in rounds.iter().zip(["always", "lazy"]) {
        assert_eq!((scenario.nodes, scenario.program.settings["sync"].as_str()), (3, value));
    }
    assert_unchanged("discovery", &[line("the first three rounds", rounds.map(|scenario| scenario.seed))]);
}
