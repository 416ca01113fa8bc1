//! Tests that each cluster size runs early.

use super::{program, verbs};
use crate::{FaultKind, Scope};
use seaworthy_node::{ClientOperation, Declaration};
use seaworthy_scenario::{End, Scenario};
use std::collections::BTreeSet;

/// Returns the first runs of some blocks, for a server with these sizes, with and without checkpoints.
fn first_runs(sizes: &[u16], scope: &Scope, runs: u64) -> Vec<Vec<Scenario>> {
    let mut blocks = Vec::new();
    for shares_starts in [false, true] {
        let mut program = program(&[ClientOperation::Put, ClientOperation::Get], &["join", "remove"]);
        program.shares_starts = shares_starts;
        program.server.as_mut().unwrap().sizes = sizes.to_vec();
        let node = Declaration::new("server", "1").with_program(program);

        for campaign in 0..3 {
            let drawn = crate::run_seed(campaign, 0);
            let seeds = (0..runs).map(|run| node.abilities().seed_in_block(drawn, run));
            blocks.push(seeds.map(|seed| scope.draw(seed, Some(&node)).unwrap()).collect());
        }
    }
    blocks
}

fn sizes_of<'a>(runs: impl IntoIterator<Item = &'a Scenario>) -> Vec<u16> {
    Vec::from_iter(BTreeSet::from_iter(runs.into_iter().map(|run| run.nodes)))
}

#[test]
#[ignore = "slow"]
fn each_declared_size_gets_one_of_the_first_groups_of_runs() {
    let only_crashes = Scope { faults: Some(vec![FaultKind::Crashes]), ..Scope::default() };
    for sizes in [&[3, 5][..], &[1, 3, 5], &[1, 2, 3, 4, 5, 7]] {
        for scope in [&Scope::default(), &only_crashes] {
            for runs in first_runs(sizes, scope, 4 * sizes.len() as u64) {
                assert_eq!(sizes_of(&runs), sizes);
            }
        }
    }
}

#[test]
fn the_sizes_of_a_scope_are_dealt_too() {
    let scope = Scope { nodes: Some(vec![2, 4]), ..Scope::default() };
    for runs in first_runs(&[3], &scope, 8) {
        assert_eq!(sizes_of(&runs), [2, 4]);
    }
}

#[test]
fn each_size_that_may_lose_a_voter_gets_an_early_quorum_under_load() {
    let is_sustained = |run: &&Scenario| matches!(&run.end, End::Live(live) if live.sustained);
    for runs in first_runs(&[3, 1, 5], &Scope::default(), 12) {
        assert_eq!(sizes_of(runs.iter().filter(is_sustained)), [3, 5]);

        let removing = Vec::from_iter(runs.iter().filter(|run| verbs(run).contains("administer")));
        assert!(!removing.is_empty() && !removing.iter().any(is_sustained));
    }
}
