//! The search, capsules and property tests with other nodes.

use super::{on, raft};
use seaworthy::prelude::*;
use seaworthy::{Outcome, Run};
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_node::register;
use seaworthy_record::violation::Property;

fn run(scenario: &Scenario) -> Outcome {
    Run::new(scenario).limits(LIMITS).run().expect("the node is registered")
}

fn drawn(node: &str, runs: u64) -> impl Iterator<Item = Scenario> {
    (0..runs)
        .map(|index| run_seed(1, index))
        .map(|seed| on(node, draw(seed).seeded(seaworthy_scenario::Seed(seed))))
}

fn my_raft() -> seaworthy_node::Implementation {
    raft::implementation("mine", "1", false)
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 50,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        ..Default::default()
    })]

    #[test]
    #[ignore = "slow"]
    fn my_raft_survives_random_faults(scenario in Cluster::builder().raft(my_raft()).search()) {
        check(&scenario)?;
    }
}

#[test]
#[ignore = "slow"]
fn correct_nodes_pass_drawn_scenarios_with_the_same_result_twice() {
    for node in ["small", "guest"] {
        for scenario in drawn(node, 200) {
            let outcome = run(&scenario);
            assert_eq!(outcome.violations, [], "{node}, seed {}", scenario.seed);
            assert_eq!(run(&scenario), outcome);
            assert!(scenario.check().is_ok(), "{node}, seed {}", scenario.seed);
            assert_eq!(seaworthy_runner::skip_reason(&scenario, &super::node(node)), None);
        }
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn every_bug_around_a_node_is_found() {
    for bug in seaworthy_node::Tampering::ALL {
        let node = if bug.needs().iter().all(|feature| super::node("small").has(*feature)) {
            "small"
        } else {
            "guest"
        };
        let fails = |scenario: &Scenario| {
            run(&Scenario { mutation: Some(bug.name().into()), ..scenario.clone() }).violation().is_some()
        };
        let found = drawn(node, 2_000).find(fails).unwrap_or_else(|| panic!("{bug:?} is not found"));
        assert_eq!(run(&found).violations, [], "{bug:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_capsule_tells_whether_the_next_version_fixes_the_bug() {
    let release = |version, has_bug| register(raft::implementation("evolving", version, has_bug));
    release("1", true);
    let scenario = drawn("evolving", 500).find(|scenario| run(scenario).violation().is_some()).unwrap();
    let capsule = Capsule::with_reproduction(&scenario, &run(&scenario), LIMITS).unwrap().unwrap();
    let capsule = Capsule::parse(&capsule.to_json()).unwrap();
    assert_eq!(capsule.violation.property, Property::CommitLegality);
    let reproduction = capsule.reproduction.as_ref().unwrap();
    assert!(reproduction.size.deliveries <= 12, "{:?}", reproduction.size);
    assert_eq!(reproduction.scenario.implementation.as_deref(), Some("evolving@1"));
    assert_eq!(capsule.replay().unwrap().answer, Answer::Reproduced);
    release("2", true);
    assert_eq!(capsule.replay().unwrap().answer, Answer::StillFails);
    release("3", false);
    assert_eq!(capsule.replay().unwrap().answer, Answer::Fixed);
    assert_eq!(capsule.version_note().unwrap(), "the capsule has evolving@1, this program has evolving@3");
}
