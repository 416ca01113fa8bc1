//! The search finds every injected bug, and no violation of the correct node.

use seaworthy_fuzz::{LIMITS, Strategy, draw_by, run_seed};
use seaworthy_runner::Run;
use test_host::bulk;

/// Runs a campaign and returns the number of the first run that fails.
#[cfg(feature = "mutations")]
fn first_failure(mutation: &str, campaign: u64, runs: u64) -> Option<u64> {
    (0..runs).find(|index| {
        let seed = run_seed(campaign, *index);
        let mut scenario = draw_by(Strategy::Portfolio, seed);
        scenario.mutation = Some(mutation.to_string());
        !Run::unchecked(&scenario)
            .seed(seed)
            .limits(LIMITS)
            .run()
            .expect("the build has the bug")
            .verdict
            .as_expected()
    })
}

/// `cargo xtask search` searches from five other seeds.
#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn every_injected_bug_is_found() {
    for name in seaworthy_runner::adapter::Mutation::ALL.map(|bug| bug.name()) {
        // benches/scoreboard/known_bugs.txt lists the longest searches.
        assert!(first_failure(name, 0, 20_000).is_some(), "{name} is not found in 20,000 runs");
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn every_injected_bug_has_an_example_that_passes_without_it() {
    use crate::support::example_scenarios;
    use seaworthy_scenario::Expect;

    let examples = example_scenarios();
    for mutation in seaworthy_runner::adapter::Mutation::ALL {
        let name = mutation.name();
        let example = examples.iter().find(|(_, scenario)| scenario.mutation.as_deref() == Some(name));
        let (path, example) = example.unwrap_or_else(|| panic!("{name} has no example scenario"));
        let mut fixed = example.clone();
        fixed.mutation = None;
        fixed.expect = Expect::Pass;
        let breaks = match example.expect {
            Expect::Violation(property) => property.name(),
            Expect::Pass => "nothing",
        };
        assert_eq!(breaks, mutation.breaks(), "{}", path.display());

        for seed in 0..bulk(3, 50) {
            let with = Run::unchecked(example).seed(seed).run().expect("the build has the bug");
            assert!(with.verdict.as_expected(), "{} seed {seed}: {:?}", path.display(), with.violations);
            let without = Run::unchecked(&fixed).seed(seed).run().expect("no bug is named");
            assert!(
                without.verdict.as_expected(),
                "{} without the bug: {:?}",
                path.display(),
                without.violations
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_correct_node_passes_with_every_strategy() {
    for strategy in Strategy::ALL {
        for index in 0..bulk(50, 400) {
            let seed = run_seed(0, index);
            let outcome = Run::unchecked(&draw_by(strategy, seed))
                .seed(seed)
                .limits(LIMITS)
                .run()
                .expect("no bug is named");
            assert!(outcome.verdict.as_expected(), "{strategy}, seed {seed:#x}: {:?}", outcome.violations);
        }
    }
}

#[cfg(not(feature = "mutations"))]
#[test]
fn builds_without_injected_bugs_name_the_missing_feature() {
    let mut scenario = draw_by(Strategy::Portfolio, 1);
    scenario.mutation = Some("vote_not_persisted".to_string());
    let error = Run::unchecked(&scenario)
        .seed(1)
        .limits(LIMITS)
        .run()
        .expect_err("this build has no injected bugs")
        .to_string();
    assert!(error.contains("--features mutations"), "{error}");
}

#[cfg(feature = "mutations")]
#[test]
fn an_invalid_snapshot_is_a_violation_even_if_the_node_restarts() {
    use seaworthy_record::violation::Property;
    use seaworthy_scenario::{End, Expect, Scenario, document};

    let path = crate::support::root().join("scenarios/mutations/parts_in_any_order.json");
    let mut scenario = Scenario::read(path).expect("it is valid");
    scenario.expect = Expect::Pass;
    scenario.end = End::Stop("only safety matters".to_string());
    for step in [r#"{ "sleep": "500ms" }"#, r#"{ "reboot": 2 }"#] {
        scenario.steps.push(document(step).expect("it is a step"));
    }

    let play = |scenario: &Scenario| {
        Run::unchecked(scenario).seed(0).limits(LIMITS).run().expect("the build has the bug")
    };
    let outcome = play(&scenario);
    let violation = outcome.violation().expect("the run fails");
    assert_eq!(violation.property, Property::SnapshotConsistency);
    assert_eq!(violation.what, "node 2 received a snapshot that no state machine wrote");
    assert!(violation.at < outcome.at, "the violation has the time of the snapshot");
    assert_eq!(play(&scenario), outcome);
    assert_eq!(play(&Scenario { mutation: None, ..scenario.clone() }).violation(), None);

    // A lost disk excuses only what happens after it.
    let wiped_at = |index: usize| {
        let wipe = [r#"{ "crash": 1 }"#, r#"{ "wipe": 1 }"#, r#"{ "restart": 1 }"#]
            .map(|step| document(step).expect("it is a step"));
        let mut wiped = scenario.clone();
        wiped.steps.splice(index..index, wipe);
        play(&wiped)
    };
    let reconnect =
        scenario.steps.iter().position(|step| step.verb() == "reconnect").expect("node 2 returns");
    let early = wiped_at(reconnect);
    assert!(
        early.violation().is_none() && early.tolerated().iter().any(|found| found.facts == violation.facts),
        "{early:?}"
    );

    let late = wiped_at(scenario.steps.len());
    assert_eq!(late.violation(), Some(violation));
    let report = seaworthy_failure::report::text(&scenario, &late, "");
    assert!(
        report.contains("was wiped: durability, linearizability and 22 more"),
        "the violated one is left out: {report}"
    );
}
