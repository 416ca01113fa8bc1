//! The fresh and the held-out bugs: each has a witness, a scenario that fails with the bug and passes without
//! it.

use crate::support::root;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::violation::Property;
use seaworthy_runner::Run;
use seaworthy_runner::adapter::Mutation;
use seaworthy_scenario::{Expect, Scenario};
use test_host::bulk;

/// The bugs whose impact shows only after a fault that waives properties. Their witnesses fail by an
/// expectation.
const NEED_A_WAIVER: [&str; 1] = ["idle_leader_never_refills"];

fn outcome(scenario: &Scenario, seed: u64) -> Outcome {
    Run::unchecked(scenario).seed(seed).run().expect("the build has the bug")
}

/// Returns each bug with the directory of its witness.
fn bugs() -> impl Iterator<Item = (&'static str, Mutation)> {
    let groups = [
        ("fresh", Mutation::FRESH.to_vec()),
        ("held_out", Mutation::HELD_OUT.to_vec()),
        ("second_fresh", Mutation::SECOND_FRESH.to_vec()),
        ("second_held_out", Mutation::SECOND_HELD_OUT.to_vec()),
    ];
    groups.into_iter().flat_map(|(directory, bugs)| bugs.into_iter().map(move |bug| (directory, bug)))
}

fn witness(directory: &str, bug: Mutation) -> Scenario {
    let path = root().join(format!("tests/bugs/{directory}/{}.json", bug.name()));
    Scenario::read(&path).unwrap_or_else(|error| panic!("{}", error.render(false, 120)))
}

fn check_witness(directory: &str, bug: Mutation) {
    let name = bug.name();
    let faulty = witness(directory, bug);
    assert_eq!(faulty.mutation.as_deref(), Some(name));
    let mut correct = faulty.clone();
    correct.mutation = None;
    correct.expect = Expect::Pass;
    for seed in 0..bulk(1, 3) {
        let failed = outcome(&faulty, seed);
        let is_expected =
            matches!(failed.verdict, Verdict::FailedAsExpected(property) if property.name() == bug.breaks());
        assert!(is_expected, "{name} with seed {seed}: {:?}", failed.violations);
        assert!(seed > 0 || failed == outcome(&faulty, seed), "{name} is not deterministic");
        let passed = outcome(&correct, seed);
        assert_eq!(passed.verdict, Verdict::Passed, "without {name}, seed {seed}: {:?}", passed.violations);
        assert_eq!(passed.excused(), None, "{name} skips the liveness check");
        let may_waive = NEED_A_WAIVER.contains(&name) && bug.breaks() == "expectation";
        assert!(may_waive || passed.waived().is_empty(), "{name} leaves the fault model");
    }
}

#[test]
#[ignore = "slow"]
fn every_witness_fails_with_its_bug_and_passes_without_it() {
    for (directory, bug) in bugs() {
        check_witness(directory, bug);
    }
}

#[test]
#[ignore = "slow"]
fn the_liveness_check_finds_the_bug_of_every_witness_that_makes_no_progress() {
    let stalling = Vec::from_iter(bugs().filter(|(_, bug)| bug.breaks() == Property::Convergence.name()));
    assert!(!stalling.is_empty());
    for (directory, bug) in stalling {
        let verdict = outcome(&witness(directory, bug), 0).verdict;
        assert_eq!(verdict, Verdict::FailedAsExpected(Property::Convergence), "{bug:?}");
    }
}

#[test]
fn fresh_bugs_parse_from_their_names_but_are_not_listed() {
    assert_eq!((Mutation::FRESH.len(), Mutation::HELD_OUT.len()), (40, 20));
    assert_eq!((Mutation::SECOND_FRESH.len(), Mutation::SECOND_HELD_OUT.len()), (15, 15));
    for bug in Mutation::FRESH
        .into_iter()
        .chain(Mutation::HELD_OUT)
        .chain(Mutation::SECOND_FRESH)
        .chain(Mutation::SECOND_HELD_OUT)
    {
        assert_eq!(bug.name().parse(), Ok(bug));
        assert!(Mutation::every().all(|listed| listed != bug), "{bug:?}");
    }
}
