//! A Raft of our own in the simulator.

use super::search;
use proptest::prelude::*;
use seaworthy::node::{Convention, Feature, Implementation, find, register};
use seaworthy::strategy::{check, scenario};
use seaworthy::violation::Property;
use seaworthy::{Run, Scenario, Verdict, adapt, skip_reason};
use super::user_tests::raft::implementation;

fn fitted(mut scenario: Scenario, node: &Implementation) -> Scenario {
    adapt(&mut scenario, node.declaration());
    register(node.clone());
    scenario
}

#[test]
fn it_survives_random_faults() {
    let node = implementation("little", "1", false);
    search(32, scenario(), |scenario| check(&fitted(scenario, &node))).unwrap();
    let found = find("little").unwrap();
    assert_eq!(found.declaration().label(), "little@1");
    assert!(found.declaration().follows(Convention::Ticks) && !found.declaration().has(Feature::PreVote));
}

#[test]
fn its_planted_bug_is_found() {
    let node = implementation("blind", "1", true);
    let result = search(256, scenario(), |scenario| {
        let outcome = Run::new(&fitted(scenario, &node)).run().unwrap();
        prop_assert!(outcome.violations.iter().all(|it| it.property != Property::LeaderCompleteness));
        Ok(())
    });
    assert!(result.unwrap_err().to_string().contains("LeaderCompleteness"));
}

#[test]
fn a_scenario_that_needs_more_is_skipped() {
    let (node, mut scenario) = (implementation("plain", "1", false), Scenario::new("test", 3));
    assert_eq!(skip_reason(&scenario, node.declaration()), None);
    scenario.raft.pre_vote = true;
    assert!(skip_reason(&scenario, node.declaration()).is_some());
}

#[test]
fn two_versions_share_a_cluster() {
    let (old, new) = (implementation("mixed", "1", false), implementation("mixed", "2", false));
    let scenario = fitted(Scenario::new("mixed", 3), &old);
    assert_eq!(Run::new(&scenario).implementation(2, new).run().unwrap().verdict, Verdict::Passed);
}

#[test]
fn a_node_is_downgraded() {
    let node = implementation("rolled", "2", false).with_previous(implementation("rolled", "1", false)).unwrap();
    register(node);
    let text = r#"{ "name": "downgrade", "nodes": 3, "implementation": "rolled@2",
        "steps": [{ "sleep": "1s" }, { "restart_with": { "nodes": 1, "version": "previous" } }] }"#;
    assert_eq!(Run::new(&Scenario::parse("downgrade.json", text).unwrap()).run().unwrap().verdict, Verdict::Passed);
}
