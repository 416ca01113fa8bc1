//! Asks servers whether they lead, when a step needs to know. It asks no more often than that, because each
//! poll changes the run. Servers that print their Raft events need no poll.
//!
//! The answers hold until the next poll. If two nodes say that they lead, no terms show which is the later
//! one, so the one that began to say so last counts.
//!
//! A node that a fault [holds](is_held) is asked too, because it may lead and answer all the same. But a poll
//! waits for it only for a moment, or one poll would use up the hold.

use crate::admin_client::tasks::{
    admin_client, begin_poll, has_replied, is_held, layout, reachable, state, state_in, supervise,
};
use crate::node::has_silent_node;
use crate::server::ConnectedServer;
use crate::task::Reply;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_node::ClientOperation;
use seaworthy_runner::internals::{Driver, Halt};
use seaworthy_runner::{Cluster, Evaluator};
use seaworthy_scenario::Predicate;
use sim_core::order::sort_by_key;
use sim_core::{ProcessId, Span, VirtualTime};

/// A held node gets the time for this many trips to it and back: it may need a new connection.
const ROUND_TRIPS: u64 = 3;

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
    find_leaders_for(driver, server, None)
}

/// Does the same for a predicate. If that is about the leader of certain nodes, no other node is asked, and
/// the others keep their last answers.
pub(super) fn find_leaders_for(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    predicate: Option<&Predicate>,
) -> Result<(), Halt> {
    if come_from_events(&driver.sim, server) || Some(driver.sim.now()) == state(driver).leaders.polled_at {
        return Ok(());
    }

    let among =
        predicate.and_then(Predicate::possible_leaders).and_then(|it| driver.evaluator().known_nodes(it));
    let matters = |node: &ProcessId| among.as_ref().is_none_or(|among| among.contains(node));
    let (asked, unasked): (Vec<_>, Vec<_>) =
        layout(driver).voters(&reachable(driver)).into_iter().partition(matters);
    let mut claimants = claimants_among(driver, server, &asked)?;

    let now = driver.sim.now();
    let leaders = &mut state(driver).leaders;
    claimants.extend(unasked.iter().filter(|node| leaders.claimants.contains(node)));
    leaders.claimants = latest_first(&leaders.claimants, &claimants);
    leaders.polled_at = unasked.is_empty().then_some(now);
    Ok(())
}

/// Polls these nodes, and returns those that say in time that they lead.
fn claimants_among(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: &[ProcessId],
) -> Result<Vec<ProcessId>, Halt> {
    let limit = server.election_timeout_min();
    let deadline = driver.sim.now().after(limit);
    begin_poll(driver, nodes, limit);
    driver.await_state(limit, &|sim| nodes.iter().all(|it| has_replied(sim, *it) || is_held(sim, *it)))?;

    let client = admin_client(driver);
    let latency = |from, to| driver.sim.quality(from, to).latency.longest();
    let round_trip = nodes.iter().map(|node| latency(client, *node).plus(latency(*node, client))).max();
    let moment = server.heartbeat().plus(round_trip.unwrap_or_default().times(ROUND_TRIPS));
    let within = moment.min(deadline.since(driver.sim.now()));
    if within > Span::ZERO {
        driver.await_state(within, &|sim| nodes.iter().all(|node| has_replied(sim, *node)))?;
    }

    let replies = core::mem::take(&mut state(driver).leaders.replies);
    Ok(nodes.iter().copied().filter(|node| replies.get(node).is_some_and(Reply::is_yes)).collect())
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
    predicate: &Predicate,
    deadline: VirtualTime,
    is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
) -> Result<(), Halt> {
    let interval = server.heartbeat().max(Span::from_nanos(1));
    while !is_over(&driver.evaluator()) && driver.sim.now() < deadline {
        driver.advance(interval.min(deadline.since(driver.sim.now())))?;
        supervise(driver)?;
        find_leaders_for(driver, server, Some(predicate))?;
    }
    Ok(())
}
