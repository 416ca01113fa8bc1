//! Tests that the draws for one operation do not depend on the other operations.

use super::linux_server;
use crate::{Strategy, draw_for};
use seaworthy_node::ClientOperation::{self, Get, Put, Range};
use seaworthy_scenario::Scenario;

fn drawn(operations: &[ClientOperation]) -> Vec<Scenario> {
    let node = linux_server(operations);
    (0..16).map(|seed| draw_for(Strategy::Portfolio, seed, &node)).collect()
}

fn amounts(scenarios: &[Scenario], key: &str) -> Vec<u32> {
    scenarios.iter().map(|it| it.workload.as_ref().unwrap().server.amount(key)).collect()
}

#[test]
fn an_operation_gets_the_same_weights_alone_and_among_others_in_any_order() {
    let mut further = Vec::from_iter(ClientOperation::ALL.into_iter().filter(|it| it.row().work.is_some()));
    further.extend([Put, Get]);
    let forwards = drawn(&further);
    further.reverse();
    assert_eq!(drawn(&further), forwards);

    for operation in further {
        let Some(work) = operation.row().work else { continue };
        let alone = amounts(&drawn(&[Put, Get, operation]), work.key);
        assert_eq!(alone, amounts(&forwards, work.key), "{}", work.key);
        assert!(alone.iter().any(|amount| *amount > 0), "{}", work.key);
    }
}

#[test]
fn a_further_operation_changes_only_its_own_weight() {
    let mut with_range = drawn(&[Put, Get, Range]);
    for scenario in &mut with_range {
        scenario.workload.as_mut().unwrap().server.range = 0;
    }
    assert_eq!(with_range, drawn(&[Put, Get]));
}
