//! Tests how a case travels with its scenario.

use super::TestCase;
use crate::testing::Cluster;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use seaworthy_fuzz::trials::Trial;
use seaworthy_runner::Run;
use seaworthy_scenario::{Scenario, Seed};

fn draw(search: &impl Strategy<Value = Scenario>) -> Scenario {
    search.new_tree(&mut TestRunner::deterministic()).expect("the search is valid").current()
}

#[test]
fn a_scenario_without_a_builder_has_the_default_case() {
    let case = TestCase::of(&Scenario::new("plain", 3));
    assert!(case.code.names().is_empty());
    assert!(!case.skips_shrinking);
    assert_eq!(case.drawn_from, None);
}

#[test]
fn a_drawn_scenario_has_the_settings_of_its_builder_even_if_configure_replaces_it() {
    let builder = Cluster::builder().shrink(false).configure(|it| *it = Scenario::new("other", 3));
    let case = TestCase::of(&draw(&builder.search()));
    assert!(case.skips_shrinking);
    assert!(case.search_scope.is_some());
}

#[test]
fn a_case_replays_the_drawn_seed_even_if_configure_sets_another() {
    let drawn = draw(&Cluster::builder().search());
    let changed = draw(&Cluster::builder().configure(|it| it.seed = Seed(7)).search());
    assert_eq!(TestCase::of(&changed).drawn_from, Some(drawn.seed.0));
}

#[test]
fn a_new_case_leaves_the_other_copies_of_a_scenario_alone() {
    let drawn = draw(&Cluster::builder().search());
    let mut copy = drawn.clone();
    TestCase { trial: Some(Trial::default()), ..TestCase::of(&drawn) }.attach_to(&mut copy);

    assert!(TestCase::of(&copy).trial.is_some());
    assert!(TestCase::of(&drawn).trial.is_none());
    assert_eq!(copy, drawn);
}

#[test]
fn a_scenario_does_not_keep_the_summary_of_its_search_alive() {
    let search = Cluster::builder().search();
    let case = TestCase::of(&draw(&search));
    assert!(case.summary.upgrade().is_some());

    drop(search);
    assert!(case.summary.upgrade().is_none());
}

#[test]
fn a_scenario_from_a_file_runs_only_with_the_code_of_its_test() {
    let written = Cluster::builder().invariant("holds", |_| true).start().finish().scenario;
    let read = Scenario::parse("file", &written.to_json()).unwrap();
    assert!(Run::unchecked(&read).run().is_err());
    assert!(Run::unchecked(&read.with_unsaved_of(&written)).run().is_ok());
}
