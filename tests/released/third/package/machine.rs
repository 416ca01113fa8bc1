//! A state machine of our own, with and without planted bugs.

use super::search;
use proptest::test_runner::TestError;
use seaworthy::strategy::{HORIZON, Proposal, check_machine, scenario_of, shrinking_scenario};
use sim_core::Span;
use super::user_tests::queue::{CORRECT, Queue, REUSES_TICKETS, SHORT_SNAPSHOT};

const COMMANDS: &str = "push [a-c]|pop";

#[test]
fn the_queue_can_be_replicated() {
    search(32, shrinking_scenario(COMMANDS), |scenario| check_machine::<Queue<CORRECT>>(&scenario)).unwrap();
}

#[test]
fn reused_tickets_are_found_and_reproduced() {
    let check = |scenario| check_machine::<Queue<REUSES_TICKETS>>(&scenario);
    let Err(TestError::Fail(_, scenario)) = search(256, shrinking_scenario(COMMANDS), check) else { panic!("not found") };
    assert!(check(scenario).is_err());
}

#[test]
fn a_short_snapshot_is_found_with_twenty_commands() {
    let push = |n: u64| Proposal { at: Span::from_millis(1_000 + 20 * n), to: None, command: format!("push {n}") };
    let mut scenario = scenario_of(3, &[], &(0..20).map(push).collect::<Vec<_>>(), HORIZON);
    scenario.raft.snapshot_after = Some(5);
    check_machine::<Queue<CORRECT>>(&scenario).unwrap();
    assert!(check_machine::<Queue<SHORT_SNAPSHOT>>(&scenario).is_err());
}
