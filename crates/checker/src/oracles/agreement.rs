//! Compares the oracles with their slow references on random histories, and checks that these histories are
//! varied enough.

use super::random_history::plans;
use super::testing::SAFETY;
use super::{Judge, reference};
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::{RngSeed, TestRunner};
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::violation::Property;
use sim_core::{Observer as _, Stamp};

/// Returns the record of the first violation of each property, as the judge reports it.
fn judged(nodes: u16, history: &[(Stamp, Record)]) -> [Option<u64>; SAFETY.len()] {
    let mut judge = Judge::new(nodes);
    for (stamp, record) in history {
        if Judge::INTEREST.has(record.kind()) {
            judge.observe(*stamp, record);
        }
    }
    let first = |property: Property| {
        judge
            .violations()
            .iter()
            .find(|violation| violation.property == property)
            .map(|violation| violation.record)
    };
    SAFETY.map(first)
}

/// Uses the same cases in every run, unless the environment sets others.
fn config() -> ProptestConfig {
    let mut config = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
    config.cases = config.cases.max(1_024);
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(0x5ea_0321);
    }
    config
}

proptest! {
    #![proptest_config(config())]

    #[test]
    #[ignore = "slow"]
    fn the_judge_and_the_reference_find_the_same_first_violations(plan in plans()) {
        let history = plan.history();
        for (property, judged) in SAFETY.into_iter().zip(judged(plan.nodes, &history)) {
            let expected = reference::first_breach(property, &history, plan.nodes);
            prop_assert_eq!(
                judged, expected,
                "{}: the judge on the left, the reference on the right", property
            );
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_lenient_judge_reports_the_first_violation_or_notes_it(plan in plans()) {
        let [mut strict, mut lenient] = [Judge::new(plan.nodes), Judge::new(plan.nodes)];
        lenient.be_lenient();
        for (stamp, record) in &plan.history() {
            strict.observe(*stamp, record);
            lenient.observe(*stamp, record);
            let found: Vec<_> =
            lenient.violations().iter().chain(lenient.notes()).map(|found| found.property).collect();
            prop_assert_eq!(
                found.is_empty(), strict.violations().is_empty(),
                "{:?}, {:?}", found, strict.violations()
            );
            if let Some(first) = strict.violations().first() {
                prop_assert!(found.contains(&first.property), "{:?}, {:?}", found, first);
                break;
            }
        }
        prop_assert_eq!(strict.notes(), []);
    }

    #[test]
    #[ignore = "slow"]
    fn legal_histories_violate_nothing(plan in plans()) {
        let legal = plan.legal();
        let history = legal.history();
        for (property, judged) in SAFETY.into_iter().zip(judged(legal.nodes, &history)) {
            prop_assert_eq!(judged, None, "{} breaks, at a record of {:#?}", property, history);
        }
    }
}

#[test]
#[ignore = "slow"]
fn random_histories_violate_each_property_often_enough() {
    const COUNT: usize = 2_000;
    let mut runner = TestRunner::deterministic();
    let mut broken = [0; SAFETY.len()];
    let mut legal = 0;
    let mut intact = 0;
    let mut commits = 0;
    let mut leaders = 0;

    for _ in 0..COUNT {
        let plan = plans().new_tree(&mut runner).unwrap().current();
        let history = plan.history();
        let judged = judged(plan.nodes, &history);
        for (count, breach) in broken.iter_mut().zip(judged) {
            *count += usize::from(breach.is_some());
        }
        legal += usize::from(plan.is_legal());
        intact += usize::from(judged == [None; SAFETY.len()]);
        let has = |is_it: fn(&Note) -> bool| {
            history.iter().any(|(_, record)| matches!(record, Record::Noted { note, .. } if is_it(note)))
        };
        commits += usize::from(has(|note| matches!(note, Note::Commit { .. })));
        leaders += usize::from(has(|note| matches!(note, Note::Role { role: Role::Leader, .. })));
    }

    let counts: Vec<String> =
        SAFETY.iter().zip(broken).map(|(property, count)| format!("{property} {count}")).collect();
    let all = format!(
        "of {COUNT}: legal {legal}, intact {intact}, commits {commits}, leaders {leaders}; {counts:?}"
    );
    assert!(broken.iter().all(|count| *count >= COUNT / 50), "{all}");
    assert!(legal >= COUNT / 5, "{all}");
    // Some illegal moves break no rule, so near misses are covered.
    assert!(intact >= legal + COUNT / 20, "{all}");
    assert!(commits >= COUNT / 3, "{all}");
    assert!(leaders >= COUNT / 2, "{all}");
}
