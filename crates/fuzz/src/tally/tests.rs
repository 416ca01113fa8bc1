//! Checks the sums and their text on real runs.

use super::*;
use crate::{LIMITS, draw, run_seed};
use seaworthy_outcome::{RunStats, RunWarning, WarningFacts};
use seaworthy_record::record::Cause;
use seaworthy_runner::Run;

fn tally(runs: core::ops::Range<u64>, mut from: Tally) -> Tally {
    for index in runs {
        let seed = run_seed(5, index);
        from.add(&Run::new(&draw(seed)).seed(seed).limits(LIMITS).run().unwrap(), true);
    }
    from
}

#[test]
#[ignore = "slow"]
fn a_saved_tally_can_be_continued() {
    let whole = tally(0..40, Tally::default());
    let half = serde_json::to_string(&tally(0..17, Tally::default())).unwrap();
    assert_eq!(tally(17..40, serde_json::from_str(&half).unwrap()), whole);
    assert_ne!(tally(1..41, Tally::default()).digest, whole.digest);
}

#[test]
#[ignore = "slow"]
fn merged_tallies_have_the_same_sums_and_a_digest_that_depends_on_the_order() {
    let first = tally(0..17, Tally::default());
    let second = tally(17..40, Tally::default());
    let merged = |one: &Tally, two: &Tally| {
        let mut sum = one.clone();
        sum.merge(two);
        sum
    };
    let there = merged(&first, &second);
    let back = merged(&second, &first);
    assert_ne!(there.digest, back.digest, "the digest tells the order");
    let whole = Tally { digest: there.digest, ..tally(0..40, Tally::default()) };
    assert_eq!(there, whole, "and the sums do not");
}

/// Crashes a node twice while it writes a command, once to the log and once next to it. Returns in how
/// many of twenty runs data was lost, and in how many the command was.
fn lost(keep: &str) -> (u64, u64) {
    let text = format!(
        r#"{{ "name": "lost", "nodes": 1, "storage": {{ "crash": "{keep}", "write": {{ "constant": "50ms" }} }},
        "steps": [{{ "until": {{ "that": "single_leader" }} }}, {{ "propose": "x" }}, {{ "crash": 0 }},
        {{ "restart": 0 }}, {{ "assert": {{ "last_index": {{ "of": 0, "equals": 0 }} }} }}] }}"#
    );
    let scenario = seaworthy_scenario::Scenario::parse("lost.json", &text).expect("it reads");
    let mut tally = Tally::default();
    let mut gone = 0;
    for seed in 0..20 {
        let outcome = Run::new(&scenario).seed(seed).limits(LIMITS).run().unwrap();
        gone += u64::from(outcome.verdict.as_expected());
        tally.add(&outcome, true);
    }
    (tally.lost_unsynced, gone)
}

#[test]
fn only_data_that_a_crash_removes_counts_as_lost() {
    assert_eq!(lost("lose"), (20, 20));
    let (some, gone) = lost("prefix");
    assert!(0 < gone && gone < some && some < 20, "{some} {gone}");
}

/// Returns the text for one run in which only this happened, as lines.
fn rows(run_stats: RunStats, change: impl FnOnce(&mut Outcome)) -> Vec<String> {
    let mut outcome = Run::new(&draw(1)).seed(1).limits(LIMITS).run().unwrap();
    outcome.run_stats = run_stats;
    outcome.caveats = Vec::new();
    outcome.stats.unsynced_lost = 0;
    change(&mut outcome);
    let mut tally = Tally::default();
    tally.add(&outcome, true);
    tally.text().lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

#[test]
#[ignore = "slow"]
fn each_count_changes_only_its_own_row() {
    let quiet = rows(RunStats::default(), |_| ());
    let moved = |run_stats: RunStats, row: &str| {
        let rows = rows(run_stats, |_| ());
        let moved: Vec<&String> = rows.iter().filter(|row| !quiet.contains(row)).collect();
        assert_eq!(moved, [row]);
    };

    let none = RunStats::default;
    moved(RunStats { committed: 7, ..none() }, "committed something 1 (100.0%)");
    moved(RunStats { elections: 2, ..none() }, "held several elections 1 (100.0%)");
    moved(RunStats { installed: 2, ..none() }, "installed a snapshot 1 (100.0%)");
    moved(RunStats { changes: 2, ..none() }, "changed the configuration 1 (100.0%)");
    moved(RunStats { operation_crashes: 2, ..none() }, "crashed at a storage operation 1 (100.0%)");
    moved(RunStats { answers: 2, ..none() }, "client operations 0 called, 2 answered");
    moved(RunStats { operations_judged: 2, ..none() }, "linearizability 2");

    for (sort, name) in DISK_FAULTS.into_iter().enumerate() {
        let mut run_stats = none();
        run_stats.disk_faults[sort] = 3;
        moved(run_stats, &format!("{name} 1 (100.0%)"));
    }
    for (position, property) in Judge::SAFETY.into_iter().enumerate() {
        let mut run_stats = none();
        run_stats.judged[position] = 3;
        moved(run_stats, &format!("{} 3", property.name()));
    }

    assert_eq!(rows(RunStats { elections: 1, ..none() }, |_| ()), quiet);
    let lost = rows(none(), |outcome| outcome.stats.unsynced_lost = 2);
    let moved: Vec<&String> = lost.iter().filter(|row| !quiet.contains(row)).collect();
    assert_eq!(moved, ["lost unsynced data 1 (100.0%)"]);
}

#[test]
fn convergence_counts_only_runs_with_a_liveness_check() {
    let convergence = |facts: Option<WarningFacts>| {
        let warning = facts.map(|facts| RunWarning::new(facts, &[Property::Convergence]));
        let rows = rows(RunStats::default(), |outcome| outcome.caveats.extend(warning));
        rows.iter().find_map(|row| row.strip_prefix("convergence ")).map(ToString::to_string)
    };
    assert_eq!(convergence(None).as_deref(), Some("1"));
    let skipped = WarningFacts::LivenessSkipped { why: String::new() };
    assert_eq!(convergence(Some(skipped)).as_deref(), Some("0"));
    let waiver = WarningFacts::Waiver { cause: Cause::WipedDisk, because: String::new() };
    assert_eq!(convergence(Some(waiver)).as_deref(), Some("0"));
}
