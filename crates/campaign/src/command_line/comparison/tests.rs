//! Tests of comparisons between results that are written down.

use super::Comparison;
use crate::results::{Campaign, CampaignResults, Chunk, RunFigures};
use core::ops::Range;
use seaworthy_scenario::Seed;
use serde_json::json;

fn campaign(seed: &str) -> Campaign {
    Campaign::new(seed.into(), "portfolio".into(), None, None)
}

/// Returns results whose seeds are the numbers of their runs. Their only figure is `elections`.
fn results(runs: u64, failing: Range<u64>, elections: fn(u64) -> Option<u64>) -> CampaignResults {
    let failure = |run| {
        let fields = json!({
            "run": run, "seed": Seed(run), "signature": "linearizability",
            "record": 1, "digest": "0000000000000007"
        });
        serde_json::from_value(fields).expect("it is a failed run")
    };
    let passing = (0..runs).filter(|run| !failing.contains(run));
    let figures = passing.map(|run| RunFigures(Seed(run), vec![elections(run)])).collect();
    let chunk = Chunk { runs, failed: failing.map(failure).collect(), figures, ..Chunk::default() };

    let mut results = CampaignResults::new(campaign("0x1"), None);
    results.add(chunk).expect("the chunk is new");
    results
}

#[test]
fn a_figure_has_its_counts_and_the_seed_that_moved_furthest_with_the_trend() {
    let before = results(50, 0..0, |_| Some(100));
    let now = results(50, 0..0, |run| Some(if run == 0 { 0 } else { 100 + run }));

    let up = "elections: +22.50%, higher in 49 runs and lower in 1; seed 0x31 went from 100 to 149";
    assert_eq!(Comparison::of(&now, &before).lines(), [up]);
    let down = "elections: -18.36%, higher in 1 run and lower in 49; seed 0x31 went from 149 to 100";
    assert_eq!(Comparison::of(&before, &now).lines(), [down]);
}

#[test]
fn a_figure_may_rise_from_zero_but_one_that_is_missing_is_not_zero() {
    let now = results(20, 0..0, |_| Some(1));
    assert!(Comparison::of(&now, &results(20, 0..0, |_| Some(0))).lines()[0].starts_with("elections: +20,"));
    assert_eq!(Comparison::of(&now, &results(20, 0..0, |_| None)).differences(), 0);
}

#[test]
fn failures_are_a_difference_only_if_more_begin_than_end() {
    let compare = |now| Comparison::of(&results(99, now, Some), &results(99, 0..20, Some));

    let more = compare(0..29);
    assert_eq!(
        more.lines(),
        ["fails more often: 9 seeds only now, such as 0x14; 0 only before: linearizability"]
    );
    assert_eq!((more.differences(), more.first_seed()), (1, Some(Seed(20))));

    let moved = compare(9..29);
    assert_eq!((moved.differences(), moved.first_seed()), (0, None));
    assert_eq!(moved.failures[0].only_now, more.failures[0].only_now);
    assert_eq!(compare(0..0).differences(), 0);
    assert_eq!(compare(0..5).lines(), ["no rise: 0 seeds only now; 15 only before: linearizability"]);
}

#[test]
fn a_seed_that_fails_in_another_way_counts_for_both_kinds() {
    let before = results(20, 0..9, Some);
    let mut chunk = before.chunk(0).unwrap().clone();
    for failed in &mut chunk.failed {
        failed.signature = None;
    }
    let mut now = CampaignResults::new(campaign("0x1"), None);
    now.add(chunk).unwrap();

    let kinds = Comparison::of(&now, &before).failures;
    assert_eq!(
        Vec::from_iter(kinds.iter().map(|it| (it.only_now.len(), it.only_before.len()))),
        [(9, 0), (0, 9)]
    );
}

#[test]
fn only_the_runs_that_both_have_made_are_compared() {
    let comparison = Comparison::of(&results(99, 29..99, Some), &results(30, 0..0, Some));
    assert_eq!(comparison.failures[0].only_now, [Seed(29)]);
    assert_eq!(
        comparison.headline(),
        "no difference from the baseline beyond chance, in 30 runs (29 with figures)"
    );
}

#[test]
fn a_baseline_may_have_another_node_but_no_other_runs() {
    let obstacles = |baseline| Comparison::obstacles(&campaign("0x1"), &baseline);
    assert!(obstacles(Campaign { implementation: Some("mine@1".into()), ..campaign("0x1") }).is_empty());
    assert_eq!(obstacles(campaign("0x2")), ["seed 0x2 there, 0x1 here"]);
    assert_eq!(obstacles(Campaign { sim_version: 1, ..campaign("0x1") }).len(), 1);
}

#[test]
fn a_baseline_without_fatal_lines_has_the_same_failures() {
    let [stored, no_log, no_vote] = ["", ", with the fatal line: no log", ", with the fatal line: no vote"]
        .map(|line| {
            let mut chunk = results(1, 0..1, Some).chunk(0).unwrap().clone();
            chunk.failed[0].signature =
                Some(format!("no_panic: panicked: exit with status # (#){line}").into());
            let mut results = CampaignResults::new(campaign("0x1"), None);
            results.add(chunk).unwrap();
            results
        });
    assert_eq!(Comparison::of(&no_log, &stored).failures, []);
    assert_eq!(Comparison::of(&no_log, &no_vote).failures.len(), 2);
}
