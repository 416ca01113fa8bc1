//! Tests of runs that begin with a copy of a cluster.

use super::engine::Fake;
use super::{IDLE, RESTART, campaign, run, scenario, sweep};
use crate::shrink::shrink;
use seaworthy_fuzz::{Strategy, draw_for};
use seaworthy_runner::{KeptStart, Limits, Run};
use seaworthy_scenario::{Scenario, Seed};
use std::collections::BTreeSet;

#[test]
fn a_run_is_the_same_with_and_without_a_copy() {
    let fake = Fake::register("copied");
    let call = r#"{ "call": { "op": { "get": "k" } } }"#;
    let runs = [(IDLE, 4), (IDLE, 5), (RESTART, 7), (r#"{ "restart": 0 }"#, 7), (call, 7), (call, 8)];

    let kept = KeptStart::default();
    let mut starts = Vec::new();
    let mut digests = BTreeSet::new();
    for (steps, seed) in runs {
        let scenario = scenario("copied", steps);
        let shared = Run::new(&scenario).seed(seed).sharing(&kept).run().unwrap();
        starts.push(fake.take_clusters());

        assert_eq!(shared, run(&scenario, seed), "{steps} with seed {seed}");
        fake.take_clusters();
        digests.insert(shared.digest);
    }

    // A `call` needs one more client, and seed 8 has another start.
    assert_eq!(starts, [1, 0, 0, 0, 1, 1]);
    assert_eq!(digests.len(), runs.len());
}

#[test]
fn a_run_with_an_observer_or_with_a_process_that_cannot_be_copied_starts_itself() {
    let fake = Fake::register("uncopied");
    let scenario = scenario("uncopied", IDLE);
    let kept = KeptStart::default();
    let shared = || Run::new(&scenario).sharing(&kept);

    fake.switches().refuses_copies = true;
    assert_eq!(shared().run(), shared().run());
    assert_eq!(fake.take_clusters(), 2);

    fake.switches().refuses_copies = false;
    let mut records = Vec::new();
    let outcome = shared().run().unwrap();
    assert_eq!(shared().observer(&mut records).run().unwrap(), outcome);
    assert_eq!(records.len() as u64, outcome.records);
}

#[test]
fn the_seeds_of_one_start_draw_the_same_options_and_other_steps() {
    Fake::register("drawn");
    let node = seaworthy_node::find("drawn").unwrap();
    let drawn = |seed| draw_for(Strategy::Portfolio, seed, node.declaration());
    let options = |seed| Scenario { steps: Vec::new(), seed: Seed(0), ..drawn(seed) }.to_json();

    // A busy or a long run has a pace of its own, with fewer operations.
    let is_usual = |seed: &u64| drawn(*seed).workload.unwrap().operations == 10_000;
    assert!((0..40).filter(is_usual).count() > 30);

    for seed in (0..40).filter(is_usual) {
        assert_eq!(Some(options(seed)), (seed / 4 * 4..).find(is_usual).map(options));
        assert_ne!(drawn(seed).steps, drawn(seed + 1).steps);
    }
    assert!((0..40).map(options).collect::<BTreeSet<_>>().len() > 5);
}

#[test]
fn the_progress_of_a_campaign_counts_a_failure_with_its_run() {
    Fake::register("progress").switches().forgets = true;
    let (results, progress) = campaign("progress", 1).unwrap();

    let last = results.runs();
    assert_eq!(progress, Vec::from_iter((1..=last).map(|runs| (runs, u64::from(runs == last)))));
}

#[test]
fn a_campaign_starts_one_cluster_for_each_chunk_with_any_number_of_threads() {
    let fake = Fake::register("campaign");
    let (results, progress) = campaign("campaign", 1).unwrap();
    assert_eq!(results.runs(), 8);
    assert_eq!(progress, [1, 2, 3, 4, 5, 6, 7, 8].map(|runs| (runs, 0)));
    let starts = fake.take_clusters();

    // Both also make the same replays.
    fake.switches().refuses_copies = true;
    assert_eq!(campaign("campaign", 2).unwrap().0, results);
    assert_eq!(fake.take_clusters() - starts, 6);
}

#[test]
fn a_range_of_seeds_may_begin_and_end_within_a_start() {
    Fake::register("range");
    let scenario = scenario("range", IDLE);
    for seeds in [3..10, u64::MAX - 5..u64::MAX] {
        let alone = Vec::from_iter(seeds.clone().map(|seed| run(&scenario, seed).digest));
        let swept = sweep(&scenario, seeds, 2).unwrap();
        assert_eq!(Vec::from_iter(swept.iter().map(|outcome| outcome.digest)), alone);
    }
}

#[test]
fn most_candidates_of_a_shrink_begin_with_a_copy_and_give_the_same_result() {
    let fake = Fake::register("shrunk");
    fake.switches().forgets = true;
    let scenario = scenario("shrunk", RESTART);

    let shrunk = shrink(&scenario, 1, Limits::of(&scenario)).unwrap().unwrap();
    let starts = fake.take_clusters();
    assert!(shrunk.scenario.steps.len() < scenario.steps.len());

    fake.switches().refuses_copies = true;
    assert_eq!(shrink(&scenario, 1, Limits::of(&scenario)).unwrap().unwrap(), shrunk);
    let without_copies = fake.take_clusters();
    assert!(starts * 2 < without_copies, "{starts} and {without_copies} starts");
}
