//! Property tests with the strategies of the library, and the strategies themselves.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use seaworthy::strategy::{
    LASTING_MIN, check_in, drawn, fault_plan, proposals, scenario, scenario_of, shrinking_scenario, workload,
};
#[cfg(feature = "mutations")]
use seaworthy_failure::capsule::Capsule;
use seaworthy_fuzz::Strategy as Drawing;
use seaworthy_record::record::Note;
use seaworthy_runner::{Limits, run};
use seaworthy_scenario::{Scenario, Sleep, Step};
use sim_core::Span;
use std::path::Path;

fn directory() -> &'static Path {
    Path::new(env!("CARGO_TARGET_TMPDIR"))
}

pub(crate) fn fixed(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(7), failure_persistence: None, ..Config::default() }
}

proptest! {
    #![proptest_config(fixed(400))]

    #[test]
    #[ignore = "slow"]
    fn clusters_stay_safe_and_converge_after_healing(scenario in scenario()) {
        check_in(&scenario, directory())?;
    }

    #[test]
    #[ignore = "slow"]
    fn portfolio_clusters_stay_safe_and_converge_after_healing(scenario in drawn(Drawing::Portfolio)) {
        check_in(&scenario, directory())?;
    }

    #[test]
    #[ignore = "slow"]
    fn runs_of_drawn_scenarios_are_reproducible(scenario in shrinking_scenario("[a-z]{1,9}")) {
        let seed = scenario.seed.0;
        let once = run(&scenario, seed, Limits::default(), ()).expect("no mutation is named").0;
        let again = run(&scenario, seed, Limits::default(), ()).expect("no mutation is named").0;
        prop_assert_eq!(once, again);
    }

    #[test]
    fn drawn_workloads_are_valid(workload in workload()) {
        prop_assert_eq!(workload.check(), []);
    }

    #[test]
    #[ignore = "slow"]
    fn drawn_scenarios_can_be_written_and_read(scenario in scenario()) {
        let text = serde_json::to_string(&scenario).expect("scenarios are JSON");
        prop_assert_eq!(Scenario::parse("drawn.json", &text).expect("drawn scenarios are valid"), scenario);
    }

    #[test]
    fn drawn_faults_last_at_least_the_minimum(plan in fault_plan(5, Span::from_secs(2))) {
        for disturbance in plan {
            let alone = scenario_of(5, std::slice::from_ref(&disturbance), &[], Span::from_secs(4));
            let mut sleeps = alone.steps.iter().filter_map(|step| match step {
                Step::Sleep(Sleep::For(span)) => Some(*span),
                _ => None,
            });
            // There is a sleep before the fault (unless it comes first), one while it lasts, and one after
            // it.
            let lasting = sleeps
                .nth(usize::from(disturbance.at > Span::ZERO))
                .expect("there is a sleep while the fault lasts");
            prop_assert!(lasting >= LASTING_MIN, "{disturbance:?} lasts {lasting}");
        }
    }

    #[test]
    fn drawn_commands_are_unique_and_their_nodes_exist(drawn in proposals(3, Span::from_secs(1))) {
        let mut commands: Vec<_> = drawn.iter().map(|proposal| &proposal.command).collect();
        commands.sort();
        commands.dedup();
        prop_assert_eq!(commands.len(), drawn.len());
        prop_assert!(drawn.iter().all(|proposal| proposal.to.is_none_or(|node| node < 3)));
    }
}

#[test]
#[ignore = "slow"]
fn drawn_clusters_commit_entries_and_hold_elections() {
    let mut runner = TestRunner::new(fixed(60));
    let committed = std::cell::Cell::new(0u32);
    let elections = std::cell::Cell::new(0u32);
    let strategy = (fault_plan(5, Span::from_secs(2)), proposals(5, Span::from_secs(2)));
    runner
        .run(&strategy, |(faults, proposals)| {
            let scenario = scenario_of(5, &faults, &proposals, Span::from_secs(2));
            let records = Vec::new();
            let (_, records) = run(&scenario, 1, Limits::default(), records).expect("no mutation is named");
            let has = |wanted: &dyn Fn(&Note) -> bool| {
                records
                    .iter()
                    .any(|(_, record)| matches!(record, sim_core::Record::Noted { note, .. } if wanted(note)))
            };
            let applies = has(&|note| matches!(note, Note::Apply { index: 2.., .. }));
            let elects_again = has(&|note| matches!(note, Note::Term { term: 2.. }));
            committed.set(committed.get() + u32::from(applies));
            elections.set(elections.get() + u32::from(elects_again));
            Ok(())
        })
        .expect("the closure never fails");
    assert!(committed.get() >= 40, "only {} of 60 runs commit anything but the last probe", committed.get());
    assert!(elections.get() >= 20, "only {} of 60 runs see a second term", elections.get());
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn failures_are_shrunk_into_a_capsule_and_print_a_replay_line() {
    let mut runner = TestRunner::new(fixed(500));
    let calls = std::cell::Cell::new(0u32);
    let result = runner.run(&scenario(), |mut scenario| {
        scenario.mutation = Some("truncate_on_any_append".to_string());
        let checked = check_in(&scenario, directory());
        calls.set(calls.get() + u32::from(checked.is_err()));
        checked
    });
    let error = result.expect_err("one of 500 drawn scenarios finds the injected bug").to_string();
    assert_eq!(calls.get(), 1, "the simulator shrinks the failure, not proptest");
    let line = error.lines().find(|line| line.starts_with("replay: ")).expect("a replay line");
    let words: Vec<&str> = line.split_whitespace().collect();
    let ["replay:", "seaworthy", "replay", path] = words[..] else { panic!("unexpected form: {line}") };
    assert!(error.contains(&format!("capsule: {path}\n")), "{error}");
    let capsule = Capsule::parse(&std::fs::read_to_string(path).expect("it was written")).expect("a capsule");
    assert_eq!(
        capsule.replay().expect("the build has the bug").answer,
        seaworthy_failure::capsule::Answer::Reproduced
    );
    let reproduction = capsule.story.expect("it was shrunk");
    assert!(reproduction.one_minimal && reproduction.size.events() <= 20, "{:?}", reproduction.size);
}

#[test]
#[ignore = "slow"]
fn missing_violations_print_a_replay_line() {
    let mut scenario = Scenario::new("should_break", 3);
    scenario.expect =
        seaworthy_scenario::Expect::Violation(seaworthy_record::violation::Property::LogMatching);
    let error = check_in(&scenario, directory()).expect_err("no property is violated").to_string();
    let line = error.lines().find(|line| line.starts_with("replay: ")).expect("a replay line");
    let words: Vec<&str> = line.split_whitespace().collect();
    let [_, _, "replay", seed, "--scenario", path, "--digest", digest] = words[..] else {
        panic!("unexpected form: {line}");
    };
    let scenario = Scenario::read(Path::new(path)).expect("the scenario was written");
    let seed: seaworthy_scenario::Seed = seed.parse().expect("a seed");
    let (outcome, ()) = run(&scenario, seed.0, Limits::default(), ()).expect("no bug is named");
    assert_eq!(seaworthy_failure::fingerprint::Fingerprint::of(&outcome).to_string(), digest);
}
