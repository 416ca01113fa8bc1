//! Checks the sum on constructed runs.

use super::{CASES_MAX, KindCounts, WarningSum};
use crate::warning::{RunWarning, RunWarningKind, WarningFacts, WarningKind};
use seaworthy_record::record::Cause;
use seaworthy_record::violation::Property;
use seaworthy_scenario::Seed;

fn problem(number: u64) -> RunWarning {
    RunWarning::new(WarningFacts::ServerProblem { what: format!("problem {number:03}") }, &[])
}

/// Returns the sum of a run with one problem that is its own, and one that a third of the runs have.
fn run(seed: u64) -> WarningSum {
    WarningSum::of_run(&[problem(500 - seed), problem(seed % 3), problem(seed % 3)], Seed(seed))
}

fn sum(parts: impl Iterator<Item = WarningSum>) -> WarningSum {
    let mut sum = WarningSum::default();
    for part in parts {
        sum.merge(&part);
    }
    sum
}

#[test]
fn a_sum_depends_neither_on_the_order_nor_on_the_shards() {
    let forward = sum((0..90).map(run));
    assert_eq!(sum((0..90).rev().map(run)), forward);

    for shards in [2, 7, 45] {
        let shard = |number| sum((0..90).filter(|seed| seed % shards == number).map(run));
        let stored = |sum| serde_json::from_str(&serde_json::to_string(&sum).unwrap()).unwrap();
        assert_eq!(sum((0..shards).rev().map(shard).map(stored)), forward, "{shards} shards");
    }
}

#[test]
fn a_sum_is_bounded_and_says_what_it_leaves_out() {
    let lines: Vec<String> = sum((0..90).map(run)).lines(None, 100).iter().map(ToString::to_string).collect();

    assert_eq!(lines.len(), CASES_MAX + 1);
    assert_eq!(lines[1], "problem 001 (30 of 100 runs, such as seed 0x1)");
    assert_eq!(lines[3], "problem 411 (1 of 100 runs, such as seed 0x59)");
    assert!(lines[CASES_MAX].ends_with(" in these and other ways (90 of 100 runs, such as seed 0x0)"));
}

#[test]
fn each_kind_of_warning_keeps_its_lines_and_none_is_usual() {
    let run = |seed: u64| {
        let panic = RunWarning::of_server(WarningKind::SurvivedPanic, None, format!("panic {seed}"));
        let refusal =
            RunWarning::of_server(WarningKind::RefusingNode, sim_core::ProcessId(4), "node 4 refuses");
        WarningSum::of_run(&[panic, refusal.with_detail(&format!(": error {seed}"))], Seed(seed))
    };
    let all = sum((1..=30).map(run));
    assert_eq!(sum((1..=30).rev().map(run)), all);
    assert_eq!(all.usual_if_drawn(), None);
    assert!(all.is_urgent());

    let lines = all.lines(None, 30);
    assert_eq!(lines[CASES_MAX].to_string(), "node 4 refuses: error 1 (30 of 30 runs, such as seed 0x1)");
    let stored = serde_json::to_value(&all).unwrap();
    let warning = &stored["server_problem"]["cases"][CASES_MAX]["caveat"];
    assert_eq!([&warning["kind"], &warning["what"]], ["server_problem", "node 4 refuses: error 1"]);
    assert_eq!(warning["warning"]["kind"], "refusing_node");
}

#[test]
fn an_exit_after_a_disk_fault_is_not_usual() {
    let exit = RunWarning::new(WarningFacts::ExcusedExit { what: "node 1 panicked".into() }, &[]);
    assert_eq!(WarningSum::of_run(&[exit], Seed(1)).usual_if_drawn(), None);
}

#[test]
fn a_count_of_older_results_is_not_lost_among_newer_runs() {
    let old = WarningSum::of_counts(
        RunWarningKind::LivenessSkipped,
        KindCounts { runs: 4, ..KindCounts::default() },
    );
    assert_eq!(old.lines(None, 9)[0].to_string(), "liveness was not checked (4 of 9 runs)");

    let skipped = RunWarning::new(WarningFacts::LivenessSkipped { why: "no quorum".into() }, &[]);
    let lines = sum([old, WarningSum::of_run(&[skipped], Seed(2))].into_iter()).lines(None, 9);
    assert_eq!(lines.iter().map(|line| line.runs).collect::<Vec<_>>(), [1, 5]);
}

#[test]
fn lost_writes_count_among_the_lost_entries() {
    let lost = |facts, seed| WarningSum::of_run(&[RunWarning::new(facts, &[])], Seed(seed));
    let runs = [lost(WarningFacts::LostWrite { index: 1 }, 5), lost(WarningFacts::LostEntry { index: 2 }, 3)];
    let line = sum(runs.into_iter()).lines(None, 2)[0].to_string();
    assert!(line.ends_with("(1 run, such as seed 0x5; 2 lost a committed entry)"), "{line}");
}

#[test]
fn of_many_causes_the_most_frequent_are_named() {
    let causes = [(Cause::WipedDisk, 1), (Cause::LyingFsync, 5), (Cause::OldBackup, 9), (Cause::Leases, 2)];
    let waivers = KindCounts {
        runs: 17,
        seed: Some(Seed(1)),
        causes: causes.into(),
        properties: [(Property::Durability, 17)].into(),
        ..KindCounts::default()
    };
    let line = "waived in 17 runs, because of a restored backup, an fsync that lied and 2 more: durability \
                (such as seed 0x1)";
    assert_eq!(WarningSum::of_counts(RunWarningKind::Waiver, waivers).lines(None, 17)[0].to_string(), line);
}

#[test]
fn a_trial_is_the_example_only_if_no_other_run_is_and_is_then_named_in_full() {
    let warnings = [problem(0), RunWarning::new(WarningFacts::LostWrite { index: 1 }, &[])];
    let random = |seed| WarningSum::of_run(&warnings, Seed(seed));
    let runs = [random(1).in_trial("restart"), random(1).in_trial("election"), random(9)];

    for (count, end) in [(2, ", such as seed 0x1 --trial election)"), (3, ", such as seed 0x9)")] {
        let forward = sum(runs[..count].iter().cloned());
        let stored = serde_json::to_string(&sum(runs[..count].iter().rev().cloned())).unwrap();
        assert_eq!(serde_json::from_str::<WarningSum>(&stored).unwrap(), forward);

        let lines = forward.lines(None, 9);
        assert_eq!(lines.iter().filter(|line| line.share.ends_with(end)).count(), 2, "{lines:?}");
    }
}

#[test]
fn a_stored_trial_must_be_one_plain_word() {
    assert!(run(1).in_trial("random+crash,0,5,1,2,1,sync,/a%20b/@.wal,wal.go:582").is_plausible(1));
    for word in ["", "random; ls", "\u{1b}[2J", &"a".repeat(100_000)] {
        assert!(!run(1).in_trial(word).is_plausible(1));
    }
}

#[test]
fn each_reason_of_a_waiver_has_a_line_with_a_seed() {
    let run = |seed: u64, because: &str| {
        let facts = WarningFacts::Waiver { cause: Cause::MissingReports, because: because.into() };
        WarningSum::of_run(&[RunWarning::new(facts, &[Property::LogMatching])], Seed(seed))
    };
    let runs = [
        run(7, "the disk of node 12 was changed"),
        run(4, "the disk of node 1 was changed"),
        run(5, "the members change").in_trial("restart"),
    ];
    let all = sum(runs.iter().cloned());
    assert_eq!(sum(runs.iter().rev().cloned()), all);

    let lines = Vec::from_iter(all.lines(None, 9).iter().map(ToString::to_string));
    let expected = [
        "waived in 2 runs, for example because the disk of node 1 was changed: log_matching \
         (such as seed 0x4)",
        "waived in 1 run, because the members change: log_matching (seed 0x5 --trial restart)",
    ];
    assert_eq!(lines, expected);
}
