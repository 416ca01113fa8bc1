//! Tests of runs that are abandoned. A request to stop comes at a counted event.

use super::engine::Fake;
use super::{IDLE, RESTART, Search, run, runs_in, scenario};
use crate::results::CampaignResults;
use crate::{Ending, StopFlag};
use core::time::Duration;
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::save::{Destination, save};
use seaworthy_failure::shrink::EVENTS_MAX;
use seaworthy_runner::{Limits, Run, Watcher, Watching};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex};

/// Sets a flag at the first event after this many runs.
pub(super) fn stop_after(runs: u64, stop: &StopFlag) -> Watching {
    let ended = AtomicU64::new(0);
    let stop = stop.clone();
    Watcher::show_with(move |position| {
        if ended.fetch_add(u64::from(position.is_none()), Ordering::Relaxed) >= runs && position.is_some() {
            stop.0.store(true, Ordering::Relaxed);
        }
    })
}

#[test]
#[ignore = "slow"]
fn a_run_ends_at_the_event_at_which_it_is_abandoned_and_leaves_no_trace() {
    Fake::register("abandoned");
    let scenario = scenario("abandoned", RESTART);
    let whole = run(&scenario, 1);

    for last in 1.. {
        let shared = || Run::new(&scenario).seed(1).run();
        let events = Arc::new(AtomicU64::new(0));
        let counted = Arc::clone(&events);
        let watching = Watcher::abandon_when(move || counted.fetch_add(1, Ordering::Relaxed) + 1 >= last);
        let result = shared();
        drop(watching);

        let Err(error) = result else {
            assert!(last > 20);
            return assert_eq!(result, Ok(whole));
        };
        assert_eq!((error.message.as_str(), events.load(Ordering::Relaxed)), ("the run was abandoned", last));
        assert_eq!(shared().as_ref(), Ok(&whole), "after event {last}");
    }
}

#[test]
fn a_resumed_campaign_makes_only_the_abandoned_run_and_the_later_ones() {
    Fake::register("resumed");
    let search = Search::of_scenario(&scenario("resumed", IDLE), 8);
    let (whole, all_runs) = runs_in(|| search.run().unwrap().results);

    // The first run is replayed, so the fourth is that of seed 3.
    let stopped = Search { stop: StopFlag::default(), ..search.clone() };
    let watching = stop_after(3, &stopped.stop);
    let ended = stopped.run().unwrap();
    drop(watching);
    assert_eq!((ended.results.runs(), ended.results.failed().count()), (2, 0));
    assert_eq!(ended.ending, Ending::Interrupted);

    let stored = CampaignResults::parse(&ended.results.text()).unwrap();
    let (resumed, runs) = runs_in(|| search.resume(stored).unwrap().results);
    assert_eq!(runs, all_runs[3..]);
    assert_eq!(resumed.text(), whole.text());
}

#[test]
fn a_failure_whose_replay_is_abandoned_is_announced_and_counts_as_nothing() {
    Fake::register("unconfirmed").switches().forgets = true;
    let search = Search::of_scenario(&scenario("unconfirmed", RESTART), 8);
    let _watching = stop_after(1, &search.stop);

    let ended = search.run().unwrap();
    assert_eq!((ended.provisional, ended.results.runs()), (vec![1], 0));
}

#[test]
fn a_failure_after_an_abandoned_run_of_another_thread_is_kept() {
    for time_limit in [None, Some(Duration::from_secs(3_600))] {
        check_failure_after_gap(time_limit);
    }
}

fn check_failure_after_gap(time_limit: Option<Duration>) {
    let name = if time_limit.is_some() { "timed-gap" } else { "gap" };
    Fake::register(name).switches().forgets = true;
    let search = Search {
        threads: 2,
        failures_max: 3,
        time_limit,
        ..Search::of_scenario(&scenario(name, RESTART), 8)
    };

    // The first chunk stands still until the second has begun its second run.
    let stop = search.stop.clone();
    let lock = Mutex::new(());
    let changed = Condvar::new();
    let watching = Watcher::show_with(move |position| {
        let guard = lock.lock().expect("no thread panics");
        match position.map(|position| position.seed) {
            Some(1) => drop(changed.wait_while(guard, |()| !stop.is_set())),
            Some(6) => {
                stop.0.store(true, Ordering::Relaxed);
                changed.notify_all();
            }
            _ => {}
        }
    });

    let ended = search.run().expect("the search and its results are valid");
    assert_eq!(Vec::from_iter(ended.results.failed().map(|run| run.seed.0)), [5]);
    assert_eq!(ended.results.runs(), 1);

    let stored = CampaignResults::parse(&ended.results.text()).expect("the search and its results are valid");
    assert_eq!(stored.holes().is_empty(), time_limit.is_some(), "only a planned run can be missing");
    let resumed = Search { failures_max: 99, ..Search::of_scenario(&scenario(name, RESTART), 8) };
    drop(watching);
    assert_eq!(resumed.resume(stored).expect("the search and its results are valid").results.runs(), 8);
}

#[test]
#[ignore = "slow"]
#[expect(clippy::disallowed_methods, reason = "the time limit must pass")]
fn a_replay_that_differs_after_the_time_limit_is_reported() {
    let fake = Fake::register("late");
    fake.switches().forgets = true;
    fake.switches().diverges = true;
    let time_limit = Some(Duration::from_secs(1));
    let search = Search { time_limit, ..Search::of_scenario(&scenario("late", RESTART), 8) };

    let once = std::sync::Once::new();
    let _watching = Watcher::show_with(move |position| {
        if position.is_none() {
            once.call_once(|| std::thread::sleep(Duration::from_secs(6)));
        }
    });

    let results = search.run().unwrap().results;
    assert_eq!(Vec::from_iter(results.failed().map(|run| run.lacks_verdict())), [true]);
}

#[test]
fn an_interruption_keeps_the_minimal_reproduction_of_an_earlier_capsule() {
    Fake::register("kept").switches().forgets = true;
    let scenario = scenario("kept", RESTART);
    let limits = Limits::of(&scenario);
    let folder = tempfile::tempdir().unwrap();
    let destination = Destination { folder: folder.path(), name: None, heading: &|_, _| None };

    let recordings = Recordings::default();
    let outcome = recordings.outcome(&scenario, 1, limits).unwrap();
    save(&scenario, &outcome, limits, &recordings, destination, |capsule| capsule.shrink().map(drop))
        .unwrap();

    let _watching = Watcher::abandon_when(|| true);
    let saved = save(&scenario, &outcome, limits, &recordings, destination, |_| Ok(())).unwrap().unwrap();
    assert!(saved.capsule.reproduction.is_some());
}

#[test]
fn a_shrink_abandons_its_candidate_and_verifies_the_best_result_so_far() {
    Fake::register("cut").switches().forgets = true;
    let scenario = scenario("cut", RESTART);
    let recordings = Recordings::default();
    let capsule = Capsule::of_recorded(&scenario, &run(&scenario, 1), Limits::of(&scenario), &recordings);
    let mut capsule = capsule.unwrap().unwrap();

    let stop = StopFlag::default();
    let _watching = stop_after(3, &stop);
    assert!(capsule.shrink_until(move || stop.is_set(), EVENTS_MAX, &recordings, |_| {}).unwrap());
    assert_eq!(capsule.reproduction.unwrap().replays, 3 + 2);
}
