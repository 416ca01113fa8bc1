//! Changes a plan role by role. The nodes of a cluster without roles count as one role without a name.

use crate::shrink::plan::Plan;
use crate::shrink::simplify::nodes;
use seaworthy_scenario::{Name, Scenario, Target};

fn nodes_of(role: &str, scenario: &Scenario) -> Vec<u16> {
    (0..scenario.nodes).filter(|node| scenario.role_of(*node).map_or("", Name::as_str) == role).collect()
}

/// Removes the node at the position `gone` within a role, until that role has at most `count` nodes.
pub(super) fn reduce(plan: &mut Plan, role: &str, count: usize, gone: usize) {
    for _ in count..nodes_of(role, &plan.header).len() {
        *plan = nodes::without(plan, nodes_of(role, &plan.header)[gone]);
    }
}

/// Returns the node that comes `distance` places after another one within their role, in a circle.
pub(super) fn peer(node: u16, distance: u16, scenario: &Scenario) -> u16 {
    let peers = nodes_of(scenario.role_of(node).map_or("", Name::as_str), scenario);
    let position = peers.partition_point(|peer| *peer < node);
    peers[(position + usize::from(distance)) % peers.len()]
}

/// Lets the steps name their nodes by role in place of by number.
pub(super) fn name_nodes(plan: &mut Plan) {
    for target in plan.events.iter_mut().flat_map(|event| event.step.targets_mut()) {
        name(target, &plan.header);
    }
}

fn name(target: &mut Target, scenario: &Scenario) {
    match target {
        Target::Node(node) => {
            if let Some(named) = scenario.role_target(*node) {
                *target = named;
            }
        }
        Target::List(items) => {
            for item in items {
                name(item, scenario);
            }
        }
        Target::AllBut(other) => name(other, scenario),
        _ => {}
    }
}
