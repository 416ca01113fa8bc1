//! Tests of the budget and the seeds of candidates.

use super::*;
use crate::shrink::{EVENTS_MAX, REPLAYS_MAX, plan};

/// The first candidate is the run itself, so it may exceed the rest of the budget.
#[test]
fn only_explicit_limits_can_exceed_the_rest_of_the_budget() {
    let text = r#"{ "name": "asks", "nodes": 3, "steps": [{ "sleep": "9s" }, { "assert": { "up": 2 } }] }"#;
    let scenario = Scenario::parse("asks", text).unwrap_or_else(|error| panic!("{error:?}"));
    let limits = Limits::default();
    let run = Recorded::run(&scenario, 1, limits).expect("no bug is named");
    let violation = run.outcome.violation().expect("three are up");
    let mut reducer = Reducer::new(&scenario, violation, limits);
    let plan = plan::written(&scenario);
    let half = run.outcome.stats.events / 2;
    reducer.budget.allow(half);
    assert_eq!(reducer.fails(&plan), None, "the budget stops it");
    reducer.budget.allow(half);
    assert!(reducer.fails_within(&plan, limits).is_some());
    assert_eq!(reducer.budget.runs, 2);
    reducer.budget.allow(EVENTS_MAX);
    assert!(reducer.fails(&plan).is_some(), "the rest of the budget is enough");
    reducer.budget.runs = REPLAYS_MAX;
    assert_eq!(reducer.fails_within(&plan, limits), None, "the budget is spent");
    assert_eq!(reducer.budget.runs, REPLAYS_MAX);
}

/// With many seeds, a correct cluster takes longer than this file allows.
#[test]
fn other_seeds_are_not_tried_if_the_file_limits_the_time_of_the_liveness_check() {
    let text = r#"{ "name": "slow", "nodes": 3, "end": { "live": { "within": "250ms" } } }"#;
    let scenario = Scenario::parse("slow", text).unwrap_or_else(|error| panic!("{error:?}"));
    let limits = Limits::default();
    let fails = |seed: u64| {
        let run = Recorded::run(&scenario, seed, limits).expect("no bug is named");
        run.outcome.violation().cloned()
    };
    let violation = (0..100).find_map(fails).expect("some are slow");
    let signature = violation.signature();
    let is_it = |seed: u64| fails(seed).is_some_and(|found| found.signature() == signature);
    let luck = |seed: u64, number: u64| RandomStream::new(seed, "luck", number).bits();
    let others_fail = |seed: &u64| (1..=SEEDS).any(|number| is_it(luck(*seed, number)));
    let seed = (0..100).find(|seed| !is_it(*seed) && others_fail(seed)).expect("some runs are fast enough");
    let mut reducer = Reducer { is_endless: Some(false), ..Reducer::new(&scenario, &violation, limits) };
    let plan = plan::written(&Scenario { seed: Seed(seed), ..scenario.clone() });
    assert_eq!(reducer.fails_with_some_seed(&plan, limits, SEEDS), None);
    assert_eq!(reducer.budget.runs, 1);
    let slow = (0..100).find(|seed| is_it(*seed)).map(Seed).expect("one run is too slow");
    let plan = plan::written(&Scenario { seed: slow, ..scenario.clone() });
    assert!(reducer.fails_with_some_seed(&plan, limits, SEEDS).is_some_and(|done| done.header.seed == slow));
}
