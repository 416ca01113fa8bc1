//! Tests of which chunks a campaign still needs, when it has enough, and how far it has come.

use super::engine::Fake;
use super::stored::{NO_VERDICT, STALE, TERM, accepted, campaign, entry, failed, results};
use super::{RESTART, Search, scenario};
use crate::Ending::{Complete, DoneEarlier, EmptyShard, Interrupted, NoTime};
use crate::chunks;
use crate::results::{Chunk, FailedRun};
use crate::shard::PendingChunks;
use crate::{Plan, Seeds, Shard, StopFlag, Watch};
use seaworthy_fuzz::Scope;
use std::sync::Arc;

const KNOWN: &str = "convergence: event_limit";

/// Calls `check` with a plan for two chunks, which ends at two failures and accepts [`KNOWN`].
fn with_plan<T>(check: impl FnOnce(Plan<'_>) -> T) -> T {
    check(Plan {
        campaign: &campaign(),
        node: None,
        scope: &Scope::default(),
        seeds: Seeds::CountedFrom(1),
        shard: Shard::WHOLE,
        bound: Some(8),
        time_limit: None,
        shrinks_in_time: false,
        failures_max: 2,
        counts_kinds: false,
        accepted: &accepted(&[entry(1, KNOWN)]),
        stop: &StopFlag::default(),
    })
}

fn runs(signatures: &[&str]) -> Vec<FailedRun> {
    signatures.iter().map(|signature| failed(&[signature])).collect()
}

#[test]
fn only_new_failures_or_their_kinds_are_enough_for_a_campaign() {
    for (signatures, counts_kinds, expected) in [
        (&[STALE][..], false, false),
        (&[STALE, STALE], false, true),
        (&[STALE, STALE, STALE], false, true),
        (&[STALE, KNOWN, NO_VERDICT], false, false),
        (&[STALE, STALE], true, false),
        (&[STALE, TERM], true, true),
        (&[STALE, TERM, "convergence: no_progress elect in end"], true, true),
        (&[STALE, STALE, KNOWN, NO_VERDICT], true, false),
    ] {
        with_plan(|plan| {
            let plan = Plan { counts_kinds, ..plan };
            let runs = runs(signatures);
            assert_eq!(plan.is_enough(plan.count_new(&runs), &runs), expected, "{signatures:?}");

            let results = results(campaign(), &[0], runs);
            let chunks = chunks::Search::new(&plan, &results, Watch::start(), &mut |_| {}).chunk_count();
            assert_eq!(chunks, u64::from(!expected), "{signatures:?}");
        });
    }
}

#[test]
fn the_ending_follows_from_the_stored_chunks_their_failures_and_the_signal() {
    for (stored, signatures, new_chunks, is_stopped, expected) in [
        (&[0, 1][..], &[][..], 2, false, Complete),
        (&[0, 1], &[], 2, true, Complete),
        (&[0], &[], 1, false, Complete),
        (&[0], &[], 1, true, Interrupted),
        (&[], &[], 0, false, NoTime),
        (&[0], &[STALE], 0, false, NoTime),
        (&[0], &[STALE, STALE], 0, false, Complete),
        (&[0, 1], &[STALE], 0, false, Complete),
        (&[0, 1], &[NO_VERDICT], 0, false, Complete),
        (&[0, 1], &[KNOWN], 0, false, DoneEarlier),
        (&[0, 1], &[], 0, false, DoneEarlier),
    ] {
        let results = results(campaign(), stored, runs(signatures));
        let stop = &StopFlag(Arc::new(is_stopped.into()));
        let ending = with_plan(|plan| Plan { stop, ..plan }.ending(&results, new_chunks));
        assert_eq!(ending, expected, "{stored:?} {signatures:?} {new_chunks} {is_stopped}");
    }
}

#[test]
fn a_shard_is_empty_only_if_the_planned_runs_end_before_its_first_chunk() {
    let results = results(campaign(), &[1], Vec::new());
    for (index, bound, expected) in
        [(1, 5, DoneEarlier), (1, 4, EmptyShard), (2, 8, EmptyShard), (2, 9, NoTime), (3, 8, EmptyShard)]
    {
        let shard = Shard { index, count: 4 };
        let ending = with_plan(|plan| Plan { shard, bound: Some(bound), ..plan }.ending(&results, 0));
        assert_eq!(ending, expected, "{index} {bound}");
    }
}

#[test]
fn a_shard_has_exactly_its_incomplete_chunks_pending_in_order() {
    for stored in [&[][..], &[0], &[1, 4], &[0, 1, 2, 5]] {
        let mut results = results(campaign(), stored, Vec::new()).with_bound(Some(33));
        if stored.len() > 1 {
            results.add(Chunk { number: 3, runs: 2, ..Chunk::default() }).unwrap();
        }

        for (index, count) in [(0, 1), (0, 2), (1, 2), (0, 3), (1, 3), (2, 3)] {
            let expected = (0..9).filter(|chunk| chunk % count == index && !stored.contains(chunk));
            let pending = PendingChunks::of(&results, Shard { index, count });
            let found = Vec::from_iter((0..pending.count).map(|position| pending.chunk(position)));
            assert_eq!(found, Vec::from_iter(expected), "{stored:?} {index}/{count}");
            assert!(found.iter().map(|chunk| pending.count_before(*chunk)).eq(0..pending.count));
        }
    }
}

#[test]
fn a_campaign_that_goes_on_within_a_chunk_counts_its_stored_failures_once() {
    Fake::register("stored-failures").switches().forgets = true;
    let search = Search::of_scenario(&scenario("stored-failures", RESTART), 8);
    let first = search.run().unwrap();
    assert_eq!((first.results.runs(), first.results.failed().count()), (1, 1));

    let second = Search { failures_max: 5, ..search }.resume(first.results).unwrap();
    assert_eq!(second.progress[..3], [(2, 2), (3, 3), (4, 4)]);
    assert_eq!(second.progress.last(), Some(&(second.results.runs(), second.results.runs())));
    assert_eq!((second.summary.chunks, second.ending), (2, Complete));
}
