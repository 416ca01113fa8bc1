//! The strategies for proptest.

use crate::support::{assert_has, capsule_path, folder, found, line, paste, runner};
use proptest::strategy::ValueTree;
use proptest::test_runner::{FileFailurePersistence, RngAlgorithm, TestRng, TestRunner};
use seaworthy::prelude::*;
use seaworthy::strategy::check_in;
use seaworthy_fuzz::{LIMITS, draw, within_model};
use std::cell::Cell;
use std::collections::BTreeSet;

fn sample<S: Strategy>(strategy: S) -> Vec<S::Value> {
    let mut runner = runner(1);
    (0..50).map(|_| strategy.new_tree(&mut runner).unwrap().current()).collect()
}

fn distinct_seeds(scenarios: &[Scenario]) -> usize {
    scenarios.iter().map(|scenario| scenario.seed.0).collect::<BTreeSet<_>>().len()
}

#[test]
fn the_default_search_is_that_of_fuzz() {
    let scenarios = sample(search());
    assert_eq!(distinct_seeds(&scenarios), 50);
    assert_eq!(scenarios, sample(search()));
    for scenario in scenarios {
        let drawn = within_model(draw(scenario.seed.0)).seeded(scenario.seed);
        assert_eq!(scenario, Scenario { events_max: Some(LIMITS.events_max), ..drawn });
    }
}

#[test]
#[ignore = "slow"]
fn a_search_keeps_to_its_builder_and_its_limits() {
    let builder = Cluster::builder().nodes(6).options(|raft| raft.pre_vote = true);
    for scenario in
        sample(builder.search().options(|raft| raft.snapshot_keep = 17).faults([FaultKind::Partitions]))
    {
        assert_eq!((scenario.nodes, scenario.raft.pre_vote, scenario.raft.snapshot_keep), (6, true, 17));

        let mut records = Vec::new();
        seaworthy::Run::new(&scenario).observer(&mut records).run().unwrap();
        assert!(
            records.iter().all(|(_, record)| !matches!(record, seaworthy::record::Record::Crashed { .. }))
        );
    }
}

#[test]
fn later_arguments_follow_from_the_seed() {
    let drawn = |filler: u8| {
        let bytes = [[7; 8], [filler; 8]].concat();
        let rng = TestRng::from_seed(RngAlgorithm::PassThrough, &bytes);
        let mut runner = TestRunner::new_with_rng(ProptestConfig::default(), rng);
        (seeds(), any::<u64>()).new_tree(&mut runner).unwrap().current()
    };
    assert_eq!(drawn(1), drawn(2));
}

#[test]
#[ignore = "slow"]
fn a_regression_file_repeats_the_failure() {
    let file = folder("regressions").join("cases.txt").to_str().unwrap().to_string().leak();
    let run = |cases| {
        let failure_persistence = Some(Box::new(FileFailurePersistence::Direct(file)) as _);
        let mut runner = TestRunner::new(ProptestConfig { cases, failure_persistence, ..Default::default() });
        runner
            .run(&Cluster::builder().bug("vote_not_persisted").search(), |scenario| check(&scenario))
            .unwrap_err()
    };
    assert_eq!(run(256), run(0));
}

#[test]
#[ignore = "slow"]
fn a_failure_is_shrunk_once_while_proptest_shrinks_other_inputs() {
    let folder = folder("once");
    let failures = Cell::new(0);
    let result = runner(256).run(&(search(), any::<u64>()), |(mut scenario, _)| {
        scenario.mutation = Some("vote_not_persisted".into());
        check_in(&scenario, &folder).inspect_err(|_| failures.set(failures.get() + 1))
    });

    assert!(capsule_path(&result.unwrap_err().to_string()).exists());
    assert!(failures.get() > 1);
    assert_eq!(folder.read_dir().unwrap().count(), 3, "one capsule, its report, and the folder `minimal`");
}

#[test]
#[ignore = "slow"]
fn a_registered_raft_is_replayed_by_its_test() {
    let node = crate::raft::implementation("registered", "1", true);
    seaworthy::node::register(node.clone());
    let message = found(seeds().prop_map(|seed| {
        let mut scenario = draw(seed).seeded(seaworthy::scenario::Seed(seed));
        seaworthy_runner::adapt(&mut scenario, node.declaration());
        scenario
    }));
    assert_has(
        line(&message, "replay: "),
        &["SEAWORTHY_FILE=.seaworthy", "searching::a_registered_raft_is_replayed_by_its_test"],
    );
}

/// The next test runs this one with a number of cases.
#[test]
fn empty_scenarios_pass() {
    let cases = std::env::var_os("CASES").map_or(1, |text| text.to_str().unwrap().parse().unwrap());
    let text = r#"{ "name": "empty", "nodes": 1, "steps": [], "end": { "stop": "at once" } }"#;
    let scenario = Scenario::parse("empty.json", text).unwrap();
    for seed in 0..cases {
        check(&scenario.clone().seeded(seaworthy::scenario::Seed(seed))).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn only_a_long_search_in_a_debug_build_says_how_to_make_it_fast() {
    for (cases, is_long) in [(256, false), (1_010, true)] {
        let (has_passed, printed) = paste("searching::empty_scenarios_pass", &format!("CASES={cases}"));
        assert!(has_passed, "{printed}");
        let expected = usize::from(is_long && !seaworthy_runner::IS_OPTIMISED);
        assert_eq!(printed.matches("`cargo test --release`").count(), expected, "{printed}");
    }
}
