//! Tests of the two searches that ask whether a failure is fixed: further seeds, and a regression check.

use super::engine::Fake;
use super::{IDLE, RESTART, run, scenario};
use crate::{Accepted, FurtherSeeds, NearbyRuns, NewFailure, RegressionCheck, TriedSeeds};
use seaworthy_failure::capsule::{Capsule, NearbySearch, Standing};
use seaworthy_failure::recordings::Recordings;
use seaworthy_runner::{Limits, Watcher};
use seaworthy_scenario::{Scenario, Seed};
use std::sync::atomic::{AtomicU64, Ordering};

/// The runs, the passes, the failing seed, the inconclusive seed, and the announcements.
type Shown = (u64, u64, Option<u64>, Option<u64>, u64);

/// Returns what the seeds after 10 show. Threads must not change that.
fn further(scenario: Scenario, counts_failed_steps: bool) -> Shown {
    let scenario = &scenario.seeded(Seed(10));
    let announced = AtomicU64::new(0);
    let on_provisional = &|_: NewFailure<'_>| {
        announced.fetch_add(1, Ordering::Relaxed);
    };
    let seeds = FurtherSeeds { scenario, limits: Limits::of(scenario), counts_failed_steps, on_provisional };
    let shown = |TriedSeeds { runs, passed, failure, inconclusive, error }| {
        assert_eq!(error, None);
        (runs, passed, failure.map(|run| run.scenario.seed.0), inconclusive.map(|run| run.outcome.seed))
    };

    let (runs, passed, failure, inconclusive) = shown(seeds.search());
    let announced = announced.load(Ordering::Relaxed);
    assert_eq!(shown(seeds.search_in_parallel(2, &mut |_| {})), (runs, passed, failure, inconclusive));
    (runs, passed, failure, inconclusive, announced)
}

#[test]
fn further_seeds_end_at_their_first_failure() {
    let fake = Fake::register("further");
    assert_eq!(further(scenario("further", IDLE), false), (20, 20, None, None, 0));

    fake.switches().forgets = true;
    assert_eq!(further(scenario("further", RESTART), false), (1, 0, Some(11), None, 1));
}

#[test]
fn a_failed_step_counts_among_further_seeds_only_if_the_option_says_so() {
    Fake::register("further-steps");
    let steps = r#"{ "crash": 0 }, { "until": { "that": { "up": 3 }, "within": "1ms" } }"#;
    assert_eq!(further(scenario("further-steps", steps), true), (1, 0, Some(11), None, 1));
    assert_eq!(further(scenario("further-steps", steps), false), (20, 0, None, None, 0));
}

#[test]
fn further_seeds_go_on_after_a_run_that_cannot_be_made() {
    Fake::register("further-error").switches().forgets = true;
    let scenario = &scenario("further-error", RESTART).seeded(Seed(10));
    let events = AtomicU64::new(0);
    let _watching = Watcher::abandon_when(move || events.fetch_add(1, Ordering::Relaxed) == 0);

    let limits = Limits::of(scenario);
    let tried =
        FurtherSeeds { scenario, limits, counts_failed_steps: true, on_provisional: &|_| {} }.search();
    assert!(tried.error.is_some());
    assert_eq!(tried.failure.map(|run| run.outcome.seed), Some(12));
}

#[test]
#[ignore = "slow"]
fn a_further_failure_that_does_not_repeat_is_inconclusive() {
    let fake = Fake::register("further-diverging");
    fake.switches().forgets = true;
    fake.switches().diverges = true;
    assert_eq!(further(scenario("further-diverging", RESTART), true), (20, 0, None, Some(11), 20));
}

#[test]
fn a_short_nearby_search_is_repeated_in_full_only_if_it_would_fail_the_check() {
    let fake = Fake::register("nearby-lengths");
    fake.switches().forgets = true;
    let scenario = scenario("nearby-lengths", RESTART);
    let capsule = Capsule::of(&scenario, &run(&scenario, 1), Limits::of(&scenario)).unwrap().unwrap();
    fake.switches().forgets = false;
    let full = capsule.nearby_runs();

    let check = |nearby_runs, undecided| {
        let mut lengths = Vec::new();
        let search = &mut |runs| {
            lengths.push(runs);
            Ok(NearbySearch { runs, undecided, ..NearbySearch::default() })
        };
        let check = RegressionCheck { nearby_runs, searches_after_impossible_events: false };
        let standing = check
            .check(&capsule, &Accepted::default(), &Recordings::default(), search)
            .unwrap()
            .regression
            .standing;
        (lengths, standing)
    };
    assert_eq!(check(NearbyRuns::Full, 0), (vec![full], Standing::AsExpected));
    assert_eq!(check(NearbyRuns::Fixed(3), 1), (vec![3], Standing::Undecided));
    assert_eq!(check(NearbyRuns::ShortFirst, 0), (vec![8], Standing::AsExpected));
    assert_eq!(check(NearbyRuns::ShortFirst, 1), (vec![8, full], Standing::AsExpected));
}

/// Returns the capsule of an injected bug from an older version. Its first event is an election.
fn capsule_of_election() -> Capsule {
    let text = r#"{ "name": "two_votes", "nodes": 3, "seed": 5, "mutation": "vote_not_persisted",
        "steps": [{ "campaign": 0 }, { "sleep": "30ms" }] }"#;
    let scenario = Scenario::parse("two_votes.json", text).expect("the scenario is valid");
    let mut capsule = Capsule::of(&scenario, &run(&scenario, 5), Limits::of(&scenario))
        .expect("the build has the bug")
        .expect("the run fails");
    capsule.sim_version -= 1;
    capsule
}

#[test]
fn impossible_events_count_as_a_fix_only_with_the_option_and_a_search_that_finds_nothing() {
    let mut fixed = capsule_of_election();
    let failure = run(&fixed.scenario, 5);
    fixed.scenario.mutation = None;
    let election = serde_json::to_string(&fixed.schedule.event(1).unwrap()).unwrap();
    let impossible = Capsule::parse(&fixed.to_json().replacen(&format!("{election},"), "", 1)).unwrap();

    for (capsule, searches_after_impossible_events, finds, expected) in [
        (&impossible, false, false, (vec![], false, Standing::NotReproduced)),
        (&impossible, true, false, (vec![100], true, Standing::AsExpected)),
        (&impossible, true, true, (vec![100], true, Standing::NotReproduced)),
        // The capsule is from another version, whose steps may have drawn other values.
        (&fixed, true, false, (vec![100], false, Standing::AsExpected)),
    ] {
        let mut lengths = Vec::new();
        let search = &mut |runs| {
            lengths.push(runs);
            Ok(NearbySearch { runs, found: finds.then(|| failure.clone()), ..NearbySearch::default() })
        };
        let check = RegressionCheck { nearby_runs: NearbyRuns::ShortFirst, searches_after_impossible_events };
        let checked = check.check(capsule, &Accepted::default(), &Recordings::default(), search).unwrap();
        assert_eq!((lengths, checked.has_impossible_events, checked.regression.standing), expected);
    }
}
