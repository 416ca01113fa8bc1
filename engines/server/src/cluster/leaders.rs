//! Asks servers whether they lead, when a step needs to know. It asks no more often than that, because each
//! poll changes the run. Servers that print their Raft events need no poll.
//!
//! The answers hold until the next poll. If two nodes say that they lead, no terms show which is the later
//! one, so the one that began to say so last counts.

use crate::admin_client::tasks::{layout, poll, reachable, state, state_in, supervise};
use crate::node::has_silent_node;
use crate::server::ConnectedServer;
use crate::task::Reply;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_node::ClientOperation;
use seaworthy_runner::internals::{Driver, Halt};
use seaworthy_runner::{Cluster, Evaluator};
use sim_core::order::sort_by_key;
use sim_core::{ProcessId, Span, VirtualTime};

/// Returns whether the events name the leaders. If some node prints none, a client that can ask does better.
fn come_from_events(sim: &Cluster<'_>, server: &ConnectedServer) -> bool {
    let must_ask = has_silent_node(sim.notebook()) && server.offer.offers(ClientOperation::Leader);
    server.offer.prints_events && !must_ask
}

/// Returns the nodes that are up, and lead by their events or by the last poll. The latest comes first.
pub(super) fn current(sim: &Cluster<'_>, server: &ConnectedServer) -> Vec<ProcessId> {
    if come_from_events(sim, server) {
        let recorded = sim.observer().judge.cluster();
        let mut leaders = Vec::from_iter(recorded.those(NodeState::leads));
        sort_by_key(&mut leaders, |node| u64::MAX - recorded.nodes[node.index()].term);
        return leaders;
    }

    let claimants = state_in(sim).into_iter().flat_map(|cluster| &cluster.leaders.claimants);
    claimants.copied().filter(|node| sim.is_up(*node)).collect()
}

/// Finds the leaders among the reachable voters. All steps of one instant share an answer.
pub(super) fn find_leaders(driver: &mut Driver<'_>, server: &ConnectedServer) -> Result<(), Halt> {
    if come_from_events(&driver.sim, server) || Some(driver.sim.now()) == state(driver).leaders.polled_at {
        return Ok(());
    }

    let mut nodes = layout(driver).voters(&reachable(driver));
    let replies = poll(driver, &nodes, server.election_timeout_min())?;
    nodes.retain(|node| replies.get(node).is_some_and(Reply::is_yes));

    let now = driver.sim.now();
    let leaders = &mut state(driver).leaders;
    leaders.claimants = latest_first(&leaders.claimants, &nodes);
    leaders.polled_at = Some(now);
    Ok(())
}

/// Orders the nodes that claim to lead. A new claim comes first, because an old leader may not know yet that
/// it was replaced.
pub(super) fn latest_first(earlier: &[ProcessId], claimants: &[ProcessId]) -> Vec<ProcessId> {
    let new = claimants.iter().filter(|node| !earlier.contains(node));
    new.chain(earlier.iter().filter(|node| claimants.contains(node))).copied().collect()
}

/// Asks the nodes at each heartbeat whether they lead, until `is_over` or until `deadline`.
pub(super) fn poll_until(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    deadline: VirtualTime,
    is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
) -> Result<(), Halt> {
    let interval = server.heartbeat().max(Span::from_nanos(1));
    while !is_over(&driver.evaluator()) && driver.sim.now() < deadline {
        driver.advance(interval.min(deadline.since(driver.sim.now())))?;
        supervise(driver)?;
        find_leaders(driver, server)?;
    }
    Ok(())
}
