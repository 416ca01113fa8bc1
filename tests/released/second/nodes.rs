//! Runs the small Raft as the guide of the second version did.

use super::{read, small_raft};
use seaworthy::capsule::{Answer, Capsule};
use seaworthy::node::register;
use seaworthy::violation::Property;
use seaworthy::{Run, Scenario};

/// The `main` of its program.
const _: fn() -> std::process::ExitCode = || seaworthy::main(small_raft::implementations());

#[test]
fn a_correct_node_passes() {
    let [correct, _] = small_raft::implementations();
    let mut scenario = Scenario::parse("mine.json", &read("scenarios/mine.json")).expect("it is valid");
    assert_eq!(seaworthy::skip_reason(&scenario, correct.declaration()), None);
    seaworthy::adapt(&mut scenario, correct.declaration());
    register(correct);
    assert!(scenario.implementation.is_some(), "the scenario names the node");
    for seed in 0..5 {
        let outcome = Run::new(&scenario).seed(seed).run().expect("the node is registered");
        assert!(outcome.verdict.as_expected(), "seed {seed}: {:?}", outcome.violation());
    }
}

#[test]
fn the_capsule_of_a_node_with_a_bug_still_fails() {
    let [_, with_bug] = small_raft::implementations();
    register(with_bug);
    let capsule = Capsule::parse(&read("small_raft_capsule.json")).expect("it is a capsule");
    let replayed = capsule.replay().expect("the node is registered");
    assert!(matches!(replayed.answer, Answer::Reproduced | Answer::StillFails), "{:?}", replayed.answer);
    assert_eq!(
        replayed.outcome.violation().map(|violation| violation.property),
        Some(Property::CommitLegality)
    );
}
