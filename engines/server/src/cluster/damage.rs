//! Decides when a cluster of servers must survive damaged or wiped disks.
//!
//! No server can notice all damage: a log that has lost its end looks like one after a crash. For example,
//! nodes 0 and 1 acknowledge a write, node 1 loses it, and elects node 2, which never had it. No node is at
//! fault. So the damage of a node counts as *confined*, and waives nothing, only if all of this holds:
//!
//! - All nodes that were ever damaged are a minority, and the cluster still consists of its initial members.
//!   Otherwise disks without data could form a quorum, perhaps of an old configuration.
//! - Before each start of the node, the cluster takes a new write without it. A majority of other nodes then
//!   holds all earlier writes, and refuses its votes to a node that lacks them. Without such a write, the
//!   node stays down.
//! - It is not the first initial member with a wiped disk, which in many servers creates a new cluster.
//! - The server configuration declares no `fault_tolerance` that is lower than the number of damaged nodes.
//! - With roles, it is a voter, and the voters hold all data.
//!
//! A damaged node may end in any way. In the liveness check it stays down, and the others must serve.

use crate::admin_client::tasks::{layout, state};
use crate::admin_client::{AdminClient, Outage};
use crate::server::ConnectedServer;
use crate::state::{ClusterState, Standing};
use seaworthy_node::{FaultTolerance, ServerOffer};
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, node_list};
use seaworthy_runner::adapter;
use seaworthy_runner::internals::{Confinement, Driver, Halt, all_nodes};
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId};

/// The other nodes get this many of the longest election timeouts for their write.
const WRITE_TIMEOUTS: u64 = 10;

/// Prepares the start of a damaged node.
pub(super) fn confine(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    node: ProcessId,
) -> Result<Confinement, Halt> {
    state(driver).node(node).is_damaged = true;

    let mut others = state(driver).serving();
    let is_wiped = driver.damages.losses.get(&node) == Some(&Cause::WipedDisk);
    let may_bootstrap = is_wiped && layout(driver).voters(&others).first() == Some(&node);
    // With `check_anyway`, a scenario tests the impact of starting the node right now.
    let is_checked_anyway = [Property::Linearizability, Property::Convergence]
        .iter()
        .any(|property| driver.scenario.check_anyway.contains(property));
    if may_bootstrap
        || is_checked_anyway
        || !server.offer.stores_values()
        || minority(driver, server).is_empty()
    {
        return Ok(Confinement::Impossible);
    }

    others.retain(|other| *other != node);
    let within = server.election_timeout_max().times(WRITE_TIMEOUTS);
    match AdminClient::new(driver, server, others, within).await_write() {
        Ok(_) => {
            state(driver).note_service();
            let what = format!("waited until the cluster takes a write without the damaged node {node}");
            driver.annotate(MarkKind::Check, what);
            Ok(Confinement::Confined)
        }
        Err(Outage::Unserved { .. }) => {
            let what = format!("the damaged node {node} stayed down: the others took no write without it");
            driver.annotate(MarkKind::Check, &what);
            driver.warn(RunWarning::of_server(WarningKind::PartialCheck, node, what));
            Ok(Confinement::NotYet)
        }
        Err(Outage::Halted(halt)) => Err(halt),
    }
}

/// Kills the damaged nodes for the liveness check, if the others must serve without them. Returns them.
pub(super) fn leave_down(driver: &mut Driver<'_>, server: &ConnectedServer) -> Result<Vec<ProcessId>, Halt> {
    // With `check_anyway`, they must serve too.
    if driver.scenario.check_anyway.contains(&Property::Convergence) {
        return Ok(Vec::new());
    }

    let nodes = minority(driver, server);
    if !nodes.is_empty() {
        let what = format!("end: the cluster must serve without the damaged {}", node_list(&nodes));
        driver.annotate(MarkKind::Liveness, what);
        let what = format!("the liveness check has left out the damaged {}", node_list(&nodes));
        driver.warn(RunWarning::of_server(WarningKind::PartialCheck, None, what));
    }
    for process in nodes.iter().copied() {
        state(driver).node(process).supervised_exit = None;
        driver.inject(&Fault::Kill { process })?;
    }
    Ok(nodes)
}

/// Forgets the damage of a node that joins with an empty disk. That of any other is then no longer confined.
pub(super) fn prepare_join(driver: &mut Driver<'_>, node: ProcessId) {
    driver.damages.losses.remove(&node);

    state(driver).node(node).is_damaged = false;
    if let Some(other) = state(driver).nodes_where(|node| node.is_damaged).first().copied() {
        driver.waive_for_damage(other);
    }
}

/// Returns all nodes that were damaged so far. Returns none unless the cluster must survive their damage, and
/// earlier damage was confined.
fn minority(driver: &mut Driver<'_>, server: &ConnectedServer) -> Vec<ProcessId> {
    let initial_members =
        layout(driver).initial_members(&adapter::members(&driver.initial_configuration()).voters);
    let started = state(driver).nodes_where(|node| node.is_damaged);
    let is_damaged = |node: &ProcessId| started.contains(node) || driver.damages.affects(*node);
    let damaged: Vec<ProcessId> = all_nodes(&driver.sim).filter(is_damaged).collect();

    let survives = must_survive(state(driver), &initial_members, &damaged, &server.offer);
    if survives && !driver.is_waived(Property::Linearizability) { damaged } else { Vec::new() }
}

/// Returns whether the `damaged` nodes are a minority that the server tolerates, among unchanged members.
pub(super) fn must_survive(
    cluster: &ClusterState,
    initial_members: &[ProcessId],
    damaged: &[ProcessId],
    offer: &ServerOffer,
) -> bool {
    let has_initial_members = cluster.nodes.iter().all(|node| !node.has_joined)
        && cluster.nodes_where(|node| node.standing == Standing::Member) == initial_members;
    let have_replicas = offer.voters_hold_all_data() && cluster.layout.voters(damaged) == damaged;
    let is_tolerated = match offer.fault_tolerance {
        FaultTolerance::Voters(count) => damaged.len() <= count.into(),
        _ => true,
    };

    let healthy = Vec::from_iter(initial_members.iter().copied().filter(|node| !damaged.contains(node)));
    has_initial_members
        && have_replicas
        && is_tolerated
        && cluster.layout.is_majority(&healthy, initial_members)
}
