//! Tests of which failed runs the entries of a project file accept, and of the entries that are proposed.

use super::stored::{
    NO_VERDICT, STALE, TERM, accepted, accepted_in, campaign, entry, entry_after, failed, results,
};
use crate::accepted::{Finding, Pattern};
use crate::results::{Campaign, CampaignResults, Chunk, Evidence, FailedRun, Trials};
use crate::{Accepted, AcceptedRuns, Rate};
use seaworthy_fuzz::Strategy;
use seaworthy_record::violation::Signature;
use seaworthy_scenario::Seed;
use serde_json::{Value, json};

const UNSERVED: &str = "availability: read_not_served read_index in drill requests";

fn with_bug(entries: &[Finding]) -> Accepted {
    Accepted::new(String::new(), entries, &["db"], Some("db"), None, true)
}

fn rated(rate: &str) -> Finding {
    Finding { rate: Some(rate.parse().expect("it is a rate")), ..entry(1, STALE) }
}

/// Returns 100 runs with stale reads in some of them, and in some trials.
fn with_stale_reads(strategy: Strategy, runs: usize, trials: usize) -> CampaignResults {
    let campaign = Campaign { strategy: strategy.to_string(), ..campaign() };
    let mut results = results(campaign, &Vec::from_iter(0..24), vec![failed(&[STALE]); runs]);
    let trials = Trials { failed: vec![failed(&[STALE]); trials], is_finished: true, ..Trials::default() };
    results
        .add(Chunk { number: 24, runs: 4, trials: Some(Box::new(trials)), ..Chunk::default() })
        .expect("the chunk is new");
    results
}

/// Returns one key of each row of the JSON report.
fn column(runs: &AcceptedRuns<'_>, key: &str) -> Value {
    runs.json().iter().map(|row| row[key].clone()).collect()
}

#[test]
fn an_entry_applies_only_to_its_node_and_its_scenario() {
    for (node, only, scenario, expected) in [
        ("db", None, None, true),
        ("db@1", None, None, true),
        ("other", None, None, false),
        ("db", None, Some("one"), true),
        ("db", Some("one"), Some("one"), true),
        ("db", Some("one"), Some("two"), false),
        ("db", Some("one"), None, false),
    ] {
        let entry = Finding { node: node.into(), scenario: only.map(String::from), ..entry(1, STALE) };
        let is_accepted = accepted_in(scenario, &[entry]).accepts(&failed(&[STALE]));
        assert_eq!(is_accepted, expected, "{node} {only:?} {scenario:?}");
    }
}

#[test]
fn an_entry_counts_once_for_two_names_of_its_node_and_once_for_each_signature() {
    let entries = [entry(1, STALE), Finding { node: "db@1".into(), ..entry(1, STALE) }, entry(1, TERM)];
    assert_eq!(column(&AcceptedRuns::new(&accepted(&entries)), "signature"), json!([STALE, TERM]));
}

#[test]
fn each_pattern_covers_only_its_violations() {
    let rule = Pattern::Rule(Signature::from(STALE.to_string()).rule_id().unwrap());
    for (pattern, expected) in [
        (entry(1, TERM).pattern, [false, true, false, false]),
        (rule, [true, false, false, false]),
        (Pattern::Expectations, [false, false, true, true]),
    ] {
        let accepted = accepted(&[Finding { pattern, ..entry(1, STALE) }]);
        let runs = [failed(&[STALE]), failed(&[TERM]), failed(&[UNSERVED]), failed(&[])];
        assert_eq!(runs.map(|run| accepted.accepts(&run)), expected);
    }
}

#[test]
fn a_run_is_accepted_if_each_violation_is_and_is_shrunk_if_its_first_one_is_new() {
    let accepted = accepted(&[entry(1, STALE), entry(2, UNSERVED)]);
    for (signatures, lines, new, is_shrunk) in [
        (&[STALE][..], &[1][..], &[][..], false),
        (&[STALE, UNSERVED], &[1, 2], &[], false),
        (&[STALE, TERM], &[], &[TERM], false),
        (&[TERM, STALE], &[], &[TERM], true),
        (&[NO_VERDICT], &[], &[NO_VERDICT], false),
        (&[], &[], &[], false),
    ] {
        let run = failed(signatures);
        assert_eq!(accepted.accepts(&run), !lines.is_empty(), "{signatures:?}");
        assert_eq!(Vec::from_iter(accepted.lines_of(&run)), lines);
        assert_eq!(Vec::from_iter(accepted.new_signatures(&run).iter().map(|it| it.as_str())), new);
        assert_eq!(accepted.is_worth_shrinking(&run), is_shrunk, "{signatures:?}");
    }
    assert!(!accepted.without_entries().accepts(&failed(&[STALE])));
}

#[test]
fn with_an_injected_bug_a_run_is_accepted_only_if_it_also_fails_without() {
    let entries = [entry(1, STALE)];
    assert!(with_bug(&entries).accepts(&FailedRun { fails_without_bug: true, ..failed(&[STALE]) }));
    assert!(!with_bug(&entries).accepts(&failed(&[STALE])));
    assert!(with_bug(&[entry_after(1, STALE, "pause")]).objections(&failed(&[STALE])).is_empty());

    let all = [with_bug(&entries), with_bug(&[]), accepted(&entries)];
    assert_eq!(all.map(|accepted| accepted.needs_plain_run()), [true, false, false]);
}

#[test]
fn an_entry_with_the_signature_of_a_run_says_why_it_does_not_accept_it() {
    let without_evidence = |signature| FailedRun { evidence: Evidence::new(), ..failed(&[signature]) };
    for (event, run, why) in [
        ("pause", failed(&[STALE]), "after = \"pause\""),
        ("restart", FailedRun { fails_check_steps: true, ..failed(&[STALE]) }, "a step did nothing"),
        ("restart", without_evidence(STALE), "search again"),
        ("restart", without_evidence(NO_VERDICT), "without a verdict"),
    ] {
        let signature = run.signature.as_ref().unwrap().as_str();
        let accepted = accepted(&[entry_after(1, signature, event), entry_after(2, TERM, "pause")]);
        assert!(!accepted.accepts(&run), "{why}");
        let objections = accepted.objections(&run);
        assert!(matches!(&objections[..], [only] if only.contains(why)), "{objections:?}");
    }

    let accepted = accepted(&[entry_after(1, STALE, "pause"), entry_after(2, STALE, "restart")]);
    assert!(accepted.accepts(&failed(&[STALE])) && accepted.objections(&failed(&[STALE])).is_empty());
}

#[test]
fn a_rate_has_at_least_one_failure_and_at_least_as_many_runs() {
    assert_eq!("12 in 1000".parse(), Ok(Rate { failures: 12, runs: 1_000 }));
    assert_eq!("1 in 1".parse(), Ok(Rate { failures: 1, runs: 1 }));
    for text in ["0 in 5", "6 in 5", "1 in 0", "1 of 5", "-1 in 5", ""] {
        assert!(text.parse::<Rate>().is_err(), "{text}");
    }
}

#[test]
fn a_campaign_withdraws_an_entry_above_three_times_its_rate_and_six_more() {
    for (strategy, runs, trials, is_withdrawn) in [
        (Strategy::Portfolio, 12, 0, false),
        (Strategy::Portfolio, 13, 0, true),
        (Strategy::Portfolio, 12, 9, false),
        (Strategy::Swarm, 13, 0, false),
    ] {
        let accepted = accepted(&[rated("2 in 100"), entry(2, TERM)]);
        let accepted = accepted.within_rates(&with_stale_reads(strategy, runs, trials));
        let run = failed(&[STALE]);
        assert_eq!(accepted.accepts(&run), !is_withdrawn, "{strategy} {runs} {trials}");
        assert_eq!(accepted.is_too_frequent(&run), is_withdrawn);
        assert_eq!(accepted.is_too_frequent(&failed(&[STALE, TERM])), is_withdrawn);
        assert_eq!(accepted.objections(&run).len(), usize::from(is_withdrawn));
        assert!(accepted.accepts(&failed(&[TERM])));
    }
}

#[test]
fn a_rate_limits_a_sweep_only_if_its_entry_is_for_that_scenario() {
    // The first 9 runs may have 8 failures, and the first 10 may have 9.
    for (only, expected) in [(Some("one"), 8), (None, 10)] {
        let entry = Finding { scenario: only.map(String::from), ..rated("1 in 10") };
        let accepted = accepted_in(Some("one"), &[entry]);
        let mut runs = AcceptedRuns::new(&accepted);
        let added = (0..10).filter(|run| runs.add(&FailedRun { run: *run, ..failed(&[STALE]) })).count();
        assert_eq!((added as u64, runs.runs), (expected, expected), "{only:?}");
        assert_eq!(runs.warnings().len(), 1 + usize::from(only.is_some()));
    }
}

#[test]
fn accepted_kinds_come_by_frequency_and_prefer_a_run_to_a_trial_as_their_example() {
    let accepted = accepted(&[entry(1, UNSERVED), entry(2, TERM), entry(3, STALE), entry(4, STALE)]);
    let run = |seed, signature| FailedRun { seed: Seed(seed), ..failed(&[signature]) };
    let trial = |seed, signature| FailedRun { trial: "restart".parse().ok(), ..run(seed, signature) };
    let all = vec![trial(1, TERM), trial(2, TERM), trial(3, STALE), run(4, STALE), run(5, STALE)];

    let runs = AcceptedRuns::of(&accepted, &results(campaign(), &[0], all));
    assert_eq!(column(&runs, "line"), json!([3, 2, 1]));
    assert_eq!(column(&runs, "count"), json!([3, 2, 0]));
    assert_eq!(column(&runs, "seed"), json!([Seed(4), Seed(1), null]));
    assert_eq!(column(&runs, "trial"), json!([null, "restart", null]));
    assert_eq!((runs.runs, runs.occurred().len(), runs.reasons().as_str()), (5, 2, "known"));
}

#[test]
fn an_entry_is_missed_unless_it_occurs_next_to_a_new_violation_or_is_for_all_scenarios() {
    let own = |line, signature| Finding { scenario: Some("one".into()), ..entry(line, signature) };
    let accepted = accepted_in(Some("one"), &[own(1, STALE), own(2, UNSERVED), entry(3, NO_VERDICT)]);
    let mut runs = AcceptedRuns::new(&accepted);
    assert!(!runs.add(&failed(&[TERM, STALE])) && !runs.add(&failed(&[TERM])));
    assert_eq!(column(&runs, "line"), json!([2]));
    assert_eq!((runs.runs, runs.not_occurred(2).len()), (0, 1));
}

#[test]
fn only_an_entry_that_accepts_any_cause_gets_a_warning() {
    for (entry, signature, warnings) in [
        (entry(1, STALE), STALE, 1),
        (entry_after(1, STALE, "restart"), STALE, 0),
        (entry(1, NO_VERDICT), NO_VERDICT, 0),
        (Finding { pattern: Pattern::Expectations, ..entry(1, STALE) }, UNSERVED, 0),
    ] {
        let accepted = accepted(&[entry]);
        let mut runs = AcceptedRuns::new(&accepted);
        assert!(runs.warnings().is_empty());
        assert_eq!(column(&runs, "may_hide_others"), json!([warnings > 0]));

        assert!(runs.add(&failed(&[signature])));
        assert_eq!(runs.warnings().len(), warnings, "{signature}");
        assert_eq!(column(&runs, "may_hide_others"), json!([true]));
    }
}

#[test]
fn an_entry_is_proposed_only_if_it_could_accept_a_run_that_has_none() {
    let stale = || failed(&[STALE]);
    let rows = [
        (accepted(&[]), stale(), true),
        (accepted(&[]), FailedRun { evidence: Evidence::new(), ..failed(&[NO_VERDICT]) }, true),
        (accepted(&[]), FailedRun { evidence: Evidence::new(), ..stale() }, false),
        (accepted(&[]), FailedRun { fails_check_steps: true, ..stale() }, false),
        (accepted(&[]), failed(&["no_verdict: server_configuration: a mistake"]), false),
        (accepted(&[entry(1, STALE)]), stale(), false),
        (with_bug(&[]), stale(), false),
        (with_bug(&[]), FailedRun { fails_without_bug: true, ..stale() }, true),
        (Accepted::default(), stale(), false),
    ];
    for (row, (accepted, run, expected)) in rows.into_iter().enumerate() {
        assert_eq!(accepted.entry_for(&run, None, None).is_some(), expected, "row {row}");
    }
}

#[test]
fn a_proposed_entry_has_the_scenario_the_new_signatures_and_the_evidence_of_the_minimal_run() {
    let run = failed(&[TERM, STALE]);
    let proposed = accepted_in(Some("one"), &[entry(1, TERM)]).entry_for(&run, Some(&run), None).unwrap();
    let keys = format!("node = \"db\"\nscenario = \"one\"\nsignature = \"{STALE}\"\nafter = \"restart\"");
    assert_eq!(proposed, format!("[[accept]]\n{keys}\nreason = \"\""));

    let misspelled = Finding { node: "bd".into(), ..entry(7, STALE) };
    let proposed = accepted(&[misspelled]).entry_for(&run, None, None).unwrap();
    assert!(proposed.lines().last().unwrap().contains("\"bd\""), "{proposed}");
}

#[test]
fn a_rate_is_proposed_from_ten_alike_runs_of_the_default_strategy() {
    for (signature, strategy, runs, trials, expected) in [
        (STALE, Strategy::Portfolio, 10, 0, Some("\"10 in 100\"")),
        (STALE, Strategy::Portfolio, 9, 5, None),
        (STALE, Strategy::Swarm, 10, 0, None),
        (TERM, Strategy::Portfolio, 10, 0, None),
    ] {
        let results = with_stale_reads(strategy, runs, trials);
        let proposed = accepted(&[]).entry_for(&failed(&[signature]), None, Some(&results)).unwrap();
        assert_eq!(proposed.lines().find_map(|line| line.strip_prefix("rate = ")), expected);
    }
}
