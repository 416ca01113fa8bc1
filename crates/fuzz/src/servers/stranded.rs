//! Begins the run of a test with commands that stay on a deposed leader.
//!
//! Under load, new entries soon take the place of those that a node has removed from its log. A store that
//! brings removed entries back shows that only if it restarts earlier. So this comes before the other calls.

use super::chain::STRANDING;
use super::faults::end_of_partition;
use super::steps::{administer, await_leader, election_time, name, partition_into, plain_operations};
use crate::shares::Percent;
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{Call, Nodes, Pick, Scenario, Sleep, Step, Target};

/// The name of the leader that is cut off.
const DEPOSED: &str = "deposed_leader";

/// Cuts the leader off before the first step, and gives it these calls. It then returns to a new leader,
/// performs each administrative operation, and restarts.
pub fn prepend_stranded_calls(scenario: &mut Scenario, server: &ServerOffer, calls: Vec<Call>) {
    let deposed = || Target::Named(name(DEPOSED));
    let sleep = |span| Step::Sleep(Sleep::For(span));
    let within = Percent(STRANDING.0 / calls.len().max(1) as u64).of_timeout(scenario);

    // Without a leader, the run goes on with any node.
    let mut steps = vec![
        Step::Pick(Pick { name: name(DEPOSED), count: 1, from: Target::All }),
        await_leader(Target::All, Some(name(DEPOSED)), server, scenario),
        partition_into(vec![deposed()]),
    ];
    let stranded = |call| Step::Call(Call { to: Some(deposed()), within, wait: true, ..call });
    steps.extend(calls.into_iter().map(stranded));
    steps.push(await_leader(Target::all_but(deposed()), None, server, scenario));
    steps.extend([end_of_partition(), sleep(election_time(scenario))]);

    for operation in plain_operations(server) {
        steps.extend([administer(operation, deposed(), scenario), sleep(Percent(50).of_timeout(scenario))]);
    }
    steps.push(Step::Kill(Nodes { nodes: deposed() }));
    steps.push(Step::Restart(Nodes { nodes: deposed() }));
    steps.push(sleep(Percent(100).of_timeout(scenario)));
    scenario.steps.splice(..0, steps);
}
