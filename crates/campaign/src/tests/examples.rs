//! Tests of which failures need a replay, and of which recordings are kept.

use super::engine::Fake;
use super::stored::{STALE, TERM, accepted, entry, entry_after, failed};
use super::{IDLE, scenario};
use crate::Examples;
use crate::examples::ConfirmedKinds;
use crate::results::{Evidence, FailedRun};
use seaworthy_failure::recordings::Recordings;
use seaworthy_runner::Limits;

fn numbered(run: u64, record: u64, signatures: &[&str]) -> FailedRun {
    FailedRun { run, record, ..failed(signatures) }
}

#[test]
fn a_confirmed_run_stands_for_the_later_and_longer_runs_of_its_kind() {
    let accepted = &accepted(&[entry_after(1, STALE, "restart"), entry(2, TERM)]);
    let confirmed = ConfirmedKinds::default();
    assert!(confirmed.is_empty());
    confirmed.add(&numbered(5, 50, &[STALE]), accepted);
    confirmed.add(&numbered(8, 20, &[STALE]), accepted);
    confirmed.add(&numbered(5, 50, &[STALE, "convergence: event_limit"]), accepted);

    for (run, expected) in [
        (numbered(5, 50, &[STALE]), true),
        (numbered(6, 51, &[STALE]), true),
        (numbered(9, 30, &[STALE]), true),
        (numbered(4, 51, &[STALE]), false),
        (numbered(6, 49, &[STALE]), false),
        (numbered(6, 51, &[TERM]), false),
        (numbered(6, 51, &[STALE, TERM]), false),
        (FailedRun { evidence: Evidence::new(), ..numbered(6, 51, &[STALE]) }, false),
    ] {
        assert_eq!(confirmed.cover(&run, accepted), expected, "{run:?}");
    }
}

#[test]
fn the_recordings_of_the_shortest_and_then_the_first_run_of_each_new_kind_are_kept() {
    Fake::register("examples");
    let scenario = scenario("examples", IDLE);
    let recordings = Recordings::default();
    recordings.run(&scenario, Limits::of(&scenario)).unwrap();

    let accepted = &accepted(&[entry(1, TERM)]);
    let rows = [
        (numbered(1, 50, &[STALE]), false),
        (numbered(4, 40, &[STALE]), false),
        (numbered(3, 40, &[STALE]), true),
        (numbered(5, 40, &[STALE]), false),
        (numbered(2, 45, &[STALE]), false),
        (numbered(6, 90, &[STALE, TERM]), true),
        (numbered(7, 10, &[TERM]), false),
    ];
    let mut all = Examples::default();
    for (run, _) in &rows {
        let mut of_chunk = Examples::default();
        of_chunk.add(run, recordings.clone(), accepted);
        all.merge(of_chunk, accepted);
    }
    for (run, is_kept) in &rows {
        assert_eq!(all.recordings_of(run).records() > 0, *is_kept, "run {}", run.run);
    }
}
