//! The search from a broken rule to its impact, and the scenario field `check_only` on which it rests.

use crate::support::{directory_with, printed, root, scenario};
use seaworthy::{Limits, Outcome, Run, Scenario, Verdict};
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::impact::{self, ImpactKind, Searched};
use seaworthy_failure::shrink::shrink;
use seaworthy_record::violation::{Property, RuleId};
use seaworthy_runner::{Manner, Nearest};
use seaworthy_scenario::{Expect, Seed};
use serde_json::Value;
use test_host::assert_omits;

/// The rule of Figure 8 is broken, but a sole voter can lose nothing.
const SOLE_VOTER: &str = r#""nodes": 2, "members": { "voters": [0], "learners": [1] },
    "mutation": "prior_term_commit_by_counting", "end": { "stop": "the rule is broken" }, "steps": [
    { "elect": 0 }, { "propose": { "to": 0, "command": "x" } }, { "sleep": "50ms" },
    { "reboot": 0 }, { "elect": 0 }, { "sleep": "200ms" } ]"#;

/// Node 2 misses a write, and is elected.
const STALE_LEADER: &str = r#""mutation": "logs_not_compared", "end": { "stop": "the rule is broken" }, "steps": [
    { "elect": 0 }, { "isolate": 2 }, { "call": { "op": { "put": { "key": "k0", "value": "1" } } } },
    { "crash": 0 }, "heal", { "campaign": 2 }, { "sleep": "50ms" }, { "campaign": 2 }, { "sleep": "50ms" },
    { "call": { "op": { "get": "k0" } } } ]"#;

fn run(scenario: &Scenario) -> Outcome {
    Run::new(scenario).run().expect("the build has the bug")
}

fn capsule_of(scenario: &Scenario) -> Capsule {
    let scenario = Scenario { expect: Expect::Pass, ..scenario.clone() };
    let capsule = Capsule::of(&scenario, &run(&scenario), Limits::default());
    capsule.expect("the build has the bug").expect("the scenario fails")
}

fn example(bug: &str) -> Scenario {
    Scenario::read(root().join(format!("scenarios/mutations/{bug}.json"))).expect("the scenario is valid")
}

fn with_check_only(fields: &str) -> Scenario {
    scenario(&format!(r#"{fields}, "check_only": ["linearizability"]"#))
}

#[test]
fn with_check_only_a_run_goes_on_after_a_broken_rule() {
    let rule = run(&scenario(STALE_LEADER)).violations.remove(0);
    assert_eq!(rule.rule_id(), Some(RuleId::LeaderLacksEntry));
    let outcome = run(&with_check_only(STALE_LEADER));
    assert_eq!(outcome, run(&with_check_only(STALE_LEADER)));
    assert_eq!((outcome.tolerated()[0].signature(), outcome.tolerated()[0].at), (rule.signature(), rule.at));
    let [violation] = &outcome.violations[..] else { panic!("{:?}", outcome.violations) };
    assert_eq!(ImpactKind::of(violation, &outcome), Some(ImpactKind::LostWrite));
    let text = seaworthy_failure::report::text(&with_check_only(STALE_LEADER), &outcome, "");
    assert!(text.contains("leader_completeness was broken, in a run with `check_only`"), "{text}");
    assert_omits(&text, &["a fault that Raft need not survive"]);
}

#[test]
fn check_only_keeps_expectations_and_the_properties_of_check_anyway() {
    let first = |scenario: &Scenario| run(scenario).violation().map(|violation| violation.property);
    let anyway = with_check_only(&format!(r#"{STALE_LEADER}, "check_anyway": ["leader_completeness"]"#));
    assert_eq!(first(&anyway), Some(Property::LeaderCompleteness));
    assert_eq!(
        first(&with_check_only(r#""steps": [{ "assert": { "up": 2 } }]"#)),
        Some(Property::Expectation)
    );
}

#[test]
#[ignore = "slow"]
fn figure_8_on_a_sole_voter_has_an_impact_among_three_or_more() {
    let failure = capsule_of(&scenario(SOLE_VOTER));
    assert_eq!(failure.violation.rule_id(), Some(RuleId::CommitOfOlderTerm));
    // A search can be unlucky. Its draws depend on the seed of the capsule.
    let search = |seed| {
        let failure = capsule_of(&scenario(SOLE_VOTER).seeded(Seed(seed)));
        impact::search(&failure, impact::EVENTS_MAX).expect("the build has the bug").found
    };
    let (_, capsule) = (0..3).find_map(search).expect("Figure 8 does harm");
    assert!(!impact::is_worth_a_search(&capsule));
    let minimal = capsule.reproduction.expect("the harm is shrunk").scenario;
    assert!(
        minimal.members.as_ref().map_or_else(|| minimal.nodes.into(), |members| members.voters.len()) >= 3
    );
    let outcome = run(&minimal);
    assert!(ImpactKind::of(&outcome.violations[0], &outcome).is_some());
    assert!(outcome.causes().iter().all(|(cause, _)| !cause.is_fault()), "{:?}", outcome.causes());

    let strict = run(&Scenario { check_only: Vec::new(), ..minimal.clone() });
    assert_eq!(strict.violations[0].signature(), failure.signature, "the same rule is broken first");
    // A correct node sends other messages, so some steps may not be possible.
    let correct = Scenario { mutation: None, check_only: Vec::new(), expect: Expect::Pass, ..minimal };
    let outcome = Run::new(&correct).manner(Manner::AsNear(Nearest::Oldest)).run().expect("no bug is named");
    assert_eq!(outcome.verdict, Verdict::Passed, "{:?}", outcome.violations);
}

#[test]
#[ignore = "slow"]
fn a_search_gives_the_same_result_twice() {
    let failure = capsule_of(&example("vote_not_persisted"));
    let search = || impact::search(&failure, impact::EVENTS_MAX / 4).expect("the build has the bug");
    let once = search();
    assert!(once.found.is_some());
    assert_eq!(once, search());
}

/// A lower commit index loses no entry.
#[test]
#[ignore = "slow"]
fn a_search_without_a_result_ends_with_its_budget() {
    let failure = capsule_of(&example("commit_goes_back"));
    let [few, more] =
        [20_000, 200_000].map(|events| impact::search(&failure, events).expect("the build has the bug"));
    assert!(matches!(few, Searched { runs: 1..=67, found: None }), "a run costs over 300 events: {few:?}");
    assert!(more.found.is_none() && more.runs > few.runs, "{more:?}");
}

#[test]
#[ignore = "slow"]
fn a_search_ends_early_if_no_drawn_run_breaks_the_rule() {
    let mut failure = capsule_of(&example("commit_goes_back"));
    let runs = |failure: &Capsule| impact::search(failure, 200_000).expect("the build has the bug").runs;
    let with_bug = runs(&failure);
    failure.scenario.mutation = None;
    let hopeless = runs(&failure);
    assert!(hopeless > 10 && hopeless < with_bug / 2, "{hopeless} and {with_bug} runs");
}

#[test]
fn an_impact_after_a_wiped_disk_does_not_count() {
    // This run breaks the rule, and then loses a write with all disks. The budget allows no other run.
    let wiped = SOLE_VOTER.replace(
        r#"{ "sleep": "200ms" }"#,
        r#"{ "sleep": "200ms" }, { "call": { "op": { "put": { "key": "k0", "value": "1" } } } },
        { "crash": "all" }, { "wipe": "all" }, { "restart": "all" }, { "call": { "op": { "get": "k0" } } }"#,
    );
    let lost = run(&with_check_only(&wiped));
    assert!(
        lost.tolerated().iter().any(|violation| ImpactKind::of(violation, &lost).is_some()),
        "{:?}",
        lost.tolerated()
    );
    let searched = impact::search(&capsule_of(&scenario(&wiped)), 1).expect("the build has the bug");
    assert_eq!(searched, Searched { runs: 1, found: None });
}

#[test]
#[ignore = "slow"]
fn shrinking_keeps_the_rule_that_broke_first() {
    // The failed assertion needs none of the steps before it.
    let scenario = with_check_only(&SOLE_VOTER.replace(" } ]", r#" }, { "assert": { "up": 0 } } ]"#));
    let first = |outcome: &Outcome| outcome.tolerated().first().and_then(|violation| violation.rule_id());
    let shrunk = shrink(&scenario, 0, Limits::default()).expect("the build has the bug").expect("it fails");
    assert_eq!(shrunk.outcome.violations[0].property, Property::Expectation);
    assert_eq!(first(&shrunk.outcome), Some(RuleId::CommitOfOlderTerm));
}

#[test]
fn no_search_follows_an_impact_or_a_failure_of_liveness_or_of_a_step() {
    assert!(impact::is_worth_a_search(&capsule_of(&scenario(STALE_LEADER))));
    let stuck = scenario(r#""end": { "live": { "within": "1ms" } }"#);
    let wrong = scenario(r#""steps": [{ "assert": { "up": 2 } }]"#);
    for scenario in [stuck, wrong, example("read_before_applied"), with_check_only(STALE_LEADER)] {
        let capsule = capsule_of(&scenario);
        assert!(!impact::is_worth_a_search(&capsule), "{}", capsule.signature);
    }
}

#[test]
#[ignore = "slow"]
fn the_commands_save_and_show_the_impact_unless_it_is_switched_off() {
    let directory = directory_with("harm", &[("stale.json", &scenario(STALE_LEADER).to_text())]);
    let fuzz = |options: &str| printed(&directory, &format!("fuzz stale.json --seeds 0..1 {options}"), 1);
    for off in ["--no-harm", "--no-shrink", "--no-capsule"] {
        assert!(!fuzz(off).contains("impact:") && !directory.join(".seaworthy/harm").exists(), "{off}");
    }

    let text = fuzz("--capsules found");
    assert!(text.contains("\nimpact: an acknowledged write was lost, in "), "{text}");
    let json = fuzz("--capsules found --format json");
    let json: Value =
        serde_json::Deserializer::from_str(&json).into_iter().next().expect("JSON").expect("JSON");
    let failure = &json["runs"][0]["capsule"]["file"];
    let impact = &json["runs"][0]["harm"];
    let failure = failure.as_str().expect("a path");
    let path = impact["capsule"]["file"].as_str().expect("a path");
    assert_eq!(impact["kind"], "lost_write");
    assert!(text.contains(path) && directory.join(path).with_extension("html").is_file(), "{text}");

    assert!(printed(&directory, &format!("replay {path}"), 1).contains("reproduced"));
    let text = printed(&directory, "explain found --quick", 0);
    assert!(
        text.contains("Impact in a longer run: an acknowledged write was lost") && text.contains(path),
        "{text}"
    );
    let text = printed(&directory, &format!("explain {path} --quick"), 0);
    assert!(text.contains("The first rule broke at") && text.contains("(leader_completeness)"), "{text}");

    std::fs::remove_dir_all(directory.join("found/harm")).expect("the folder is there");
    assert!(!printed(&directory, &format!("shrink {failure} --no-harm"), 0).contains("impact:"));
    assert!(printed(&directory, &format!("shrink {failure}"), 0).contains(path));
    assert!(directory.join(path).is_file());
}

#[test]
#[ignore = "slow"]
fn fuzz_says_that_it_found_no_impact() {
    let harmless = Scenario { expect: Expect::Pass, ..example("commit_goes_back") };
    let directory = directory_with("no_harm", &[("harmless.json", &harmless.to_text())]);
    let text = printed(&directory, "fuzz harmless.json --seeds 0..1", 1);
    assert!(
        text.contains("\nimpact: none found in ") && !directory.join(".seaworthy/harm").exists(),
        "{text}"
    );
}
