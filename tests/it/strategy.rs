//! Property tests with the strategies of the library, and the strategies themselves.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use seaworthy::strategy::{LASTING_MIN, check_in, fault_plan, search};
#[cfg(feature = "mutations")]
use seaworthy_failure::capsule::Capsule;
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;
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
    fn clusters_stay_safe_and_converge_after_healing(scenario in search()) {
        check_in(&scenario, directory())?;
    }

    #[test]
    #[ignore = "slow"]
    fn runs_of_drawn_scenarios_are_reproducible(scenario in search()) {
        let seed = scenario.seed.0;
        let once = Run::unchecked(&scenario).seed(seed).run().expect("no mutation is named");
        let again = Run::unchecked(&scenario).seed(seed).run().expect("no mutation is named");
        prop_assert_eq!(once, again);
    }

    #[test]
    #[ignore = "slow"]
    fn drawn_scenarios_can_be_written_and_read(scenario in search()) {
        let text = serde_json::to_string(&scenario).expect("scenarios are JSON");
        prop_assert_eq!(Scenario::parse("drawn.json", &text).expect("drawn scenarios are valid"), scenario);
    }

    #[test]
    fn drawn_faults_last_at_least_the_minimum(plan in fault_plan(5, Span::from_secs(2))) {
        for disturbance in plan {
            prop_assert!(disturbance.lasting >= LASTING_MIN, "{disturbance:?}");
        }
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn failures_are_shrunk_into_a_capsule_and_print_a_replay_line() {
    let mut runner = TestRunner::new(fixed(500));
    let calls = std::cell::Cell::new(0u32);
    let result = runner.run(&search(), |drawn| {
        // Without its test, a scenario is replayed from a file.
        let mut scenario = Scenario::parse("drawn.json", &drawn.to_text()).expect("it is valid");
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
    let reproduction = capsule.reproduction.expect("it was shrunk");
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
    let outcome = Run::unchecked(&scenario).seed(seed.0).run().expect("no bug is named");
    assert_eq!(seaworthy_failure::fingerprint::Fingerprint::of(&outcome).to_string(), digest);
}
