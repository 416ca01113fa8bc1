//! Tests of the two searches that ask whether a failure is fixed: further seeds, and a regression check.

use super::engine::Fake;
use super::{IDLE, RESTART, run, scenario};
use crate::{FurtherSeeds, NearbyRuns, NewFailure, RegressionCheck, TriedSeeds};
use seaworthy_failure::capsule::{Capsule, NearbySearch, Standing};
use seaworthy_failure::recordings::Recordings;
use seaworthy_runner::Limits;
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
        let standing = check.check(&capsule, &Recordings::default(), search).unwrap().regression.standing;
        (lengths, standing)
    };
    assert_eq!(check(NearbyRuns::Full, 0), (vec![full], Standing::AsExpected));
    assert_eq!(check(NearbyRuns::Fixed(3), 1), (vec![3], Standing::Undecided));
    assert_eq!(check(NearbyRuns::ShortFirst, 0), (vec![8], Standing::AsExpected));
    assert_eq!(check(NearbyRuns::ShortFirst, 1), (vec![8, full], Standing::AsExpected));
}
