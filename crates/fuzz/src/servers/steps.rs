//! Builds the steps that random runs and trials share.

use crate::shares::Percent;
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{Administer, Ends, Partition, Scenario, Step, Target};
use sim_core::InFlight;

/// How long an administrative operation may take. That leaves time for an election. A longer wait for a stuck
/// membership change would delay all later steps.
const OPERATION_MAX: Percent = Percent(300);

/// Returns the administrative operations that leave the members as they are.
pub(crate) fn plain_operations(server: &ServerOffer) -> Vec<&str> {
    server
        .administration
        .iter()
        .map(String::as_str)
        .filter(|name| !ServerOffer::MEMBERSHIP.contains(name))
        .collect()
}

/// Returns the step that begins an operation. It waits for the end only if the operation changes the members.
pub(crate) fn administer(name: &str, node: Target, scenario: &Scenario) -> Step {
    let operation = name.parse().expect("the names of operations are checked when a client connects");
    let within = OPERATION_MAX.of_timeout(scenario);
    Step::Administer(Administer {
        operation,
        node,
        within,
        wait: ServerOffer::MEMBERSHIP.contains(&name),
        may_fail: true,
    })
}

/// Returns the step that lets messages pass only within each group, and among the other nodes.
pub(crate) const fn partition_into(groups: Vec<Target>) -> Step {
    Step::Partition(Partition { groups, in_flight: InFlight::Drop })
}

/// Returns the links between a node and its peers, without those to the clients.
pub(crate) fn with_peers(node: Target) -> Ends {
    Ends::Between(node.clone(), Target::all_but(node))
}
