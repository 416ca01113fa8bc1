//! Tests of how often a run is made.

use super::engine::Fake;
use super::{RESTART, Search, run, runs_in, scenario, sweep};
use crate::{Accepted, ReplayedFailure, StopFlag, Sweep, evidence, scenario_of};
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_failure::determinism::is_sampled;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::{RecordedRun, Subject};
use seaworthy_failure::report::Replay;
use seaworthy_failure::report::page::{self, Heading};
use seaworthy_failure::save::{Destination, save};
use seaworthy_failure::shrink::EVENTS_MAX;
use seaworthy_fuzz::Strategy;
use seaworthy_runner::Limits;
use seaworthy_scenario::{Expect, Scenario, Seed};

/// Registers a server that loses a write in the scenario.
fn failing(name: &str) -> (Fake, Scenario) {
    let fake = Fake::register(name);
    fake.switches().forgets = true;
    (fake, Scenario { seed: Seed(1), ..scenario(name, RESTART) })
}

#[test]
fn a_failure_is_made_twice_alone_and_in_a_range_of_seeds() {
    let (_, scenario) = failing("twice");
    assert_eq!(runs_in(|| sweep(&scenario, 1..4, 2)).1, [1, 1, 2, 2, 3, 3]);

    let limits = Limits::of(&scenario);
    let subject = Subject { scenario, seed: 1, limits, replay: Replay::default(), capsule: None };
    let accepted = Accepted::default();
    let mut sweep = Sweep::new(&subject, &accepted);
    let (_, runs) = runs_in(|| {
        let recordings = Recordings::default();
        let outcome = RecordedRun::of(&subject, &recordings, true, None).unwrap().outcome;
        recordings.confirm(&subject.scenario, limits, &outcome).unwrap();
        sweep.add(outcome, &recordings, |_| {}).unwrap();
    });
    assert_eq!((runs, sweep.failed()), (vec![1, 1], 1));
}

#[test]
fn a_campaign_leaves_all_that_the_report_of_a_failure_needs() {
    let (_, scenario) = failing("reported");
    let search = Search::of_scenario(&scenario, 8);
    let folder = std::env::temp_dir().join(format!("seaworthy-repetitions-{}", std::process::id()));

    let (saved, runs) = runs_in(|| {
        let ended = search.run().unwrap();
        assert_eq!(ended.provisional, [1]);
        let found = ended.results.groups()[0].shortest;
        let recordings = ended.summary.examples.recordings_of(found);
        let stop = StopFlag::default();
        let run = ReplayedFailure::of(found, &search.campaign, Strategy::Portfolio, recordings, None, &stop);
        let run = run.unwrap().unwrap();

        let heading = &|_: &Capsule, _: Option<&_>| Some(Heading::new(String::new()));
        let destination = Destination { folder: &folder, name: None, heading };
        save(&run.scenario, &run.outcome, run.limits, &run.recordings, destination, |_| Ok(()))
    });
    std::fs::remove_dir_all(&folder).unwrap();

    assert_eq!(runs, [1, 1]);
    let saved = saved.unwrap().unwrap();
    assert!(saved.page.unwrap().is_some());
    assert_eq!(runs_in(|| saved.capsule.regress().unwrap().replayed.answer), (Answer::Reproduced, vec![1]));
}

#[test]
fn the_report_of_a_minimal_reproduction_makes_no_run() {
    let (_, scenario) = failing("minimal");
    let limits = Limits::of(&scenario);
    let recordings = Recordings::default();
    let mut capsule =
        Capsule::of_recorded(&scenario, &run(&scenario, 1), limits, &recordings).unwrap().unwrap();

    let (_, runs) = runs_in(|| capsule.shrink_until(|| false, EVENTS_MAX, &recordings, |_| {}).unwrap());
    assert_eq!(runs.len(), capsule.reproduction.as_ref().unwrap().replays as usize);

    let shown = page::shown_run(&capsule);
    assert_eq!(shown.expect, Expect::Pass);
    let (outcome, runs) = runs_in(|| recordings.run(&shown, limits).unwrap());
    assert_eq!((outcome, runs), (run(&shown, shown.seed.0), vec![]));
}

#[test]
fn a_recording_stands_only_for_its_own_run() {
    let (_, scenario) = failing("own");
    let limits = Limits::of(&scenario);
    let recordings = Recordings::default();
    let outcome = recordings.run(&scenario, limits).unwrap();
    let evidence = || evidence::collect(&scenario, &outcome, limits, &outcome.violations[0], &recordings);
    let (recorded, runs) = runs_in(evidence);
    assert!(runs.is_empty());

    recordings.forget_records();
    assert_eq!(runs_in(evidence), (recorded, vec![1]));

    let shorter = Scenario { steps: scenario.steps[..1].to_vec(), ..scenario.clone() };
    let lower = Limits { events_max: outcome.stats.events / 2 };
    for (scenario, seed, limits) in [(&shorter, 1, limits), (&scenario, 2, limits), (&scenario, 1, lower)] {
        assert_ne!(recordings.outcome(scenario, seed, limits).unwrap().digest, outcome.digest);
    }
}

#[test]
#[ignore = "slow"]
fn a_known_kind_is_replayed_only_for_a_new_shortest_run_and_as_a_sample() {
    let (_, scenario) = failing("sampled");
    let search = Search { failures_max: u64::MAX, ..Search::of_scenario(&scenario, 60) };
    let (ended, runs) = runs_in(|| search.run().unwrap());
    let results = ended.results;
    let is_replayed = |seed: u64| runs.iter().filter(|other| **other == seed).count() == 2;

    assert!(results.failed().count() > 50 && runs.len() < 80, "{} runs", runs.len());
    assert!((1..=60).filter(|seed| is_sampled(*seed)).all(is_replayed));
    for group in results.groups() {
        assert!(is_replayed(group.shortest.seed.0) && is_replayed(group.all[0].seed.0));
    }

    // Each shard confirms other runs.
    let mut merged = Search { threads: 3, shard: (0, 2), ..search.clone() }.run().unwrap().results;
    merged.merge(Search { shard: (1, 2), ..search.clone() }.run().unwrap().results).unwrap();
    assert_eq!(merged, results);

    let last = results.failed().last().unwrap();
    let (scenario, limits) = scenario_of(&search.campaign, Strategy::Portfolio, last.seed.0);
    let outcome = run(&scenario, last.seed.0);
    let replayed =
        evidence::collect(&scenario, &outcome, limits, &outcome.violations[0], &Recordings::default());
    assert_eq!(replayed.unwrap(), last.evidence);
}

#[test]
fn a_kind_that_never_repeats_is_never_a_failure() {
    let (fake, scenario) = failing("unsteady");
    fake.switches().diverges = true;
    let ended = Search::of_scenario(&scenario, 8).run().unwrap();
    assert_eq!(ended.results.failed().filter(|run| run.lacks_verdict()).count(), 8);
}
