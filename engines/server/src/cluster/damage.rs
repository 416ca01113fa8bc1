//! Decides when a cluster of servers must survive damaged or wiped disks.
//!
//! No server can notice all damage: a log that has lost its end looks like one after a crash. For example,
//! nodes 0 and 1 acknowledge a write, node 1 loses it, and elects node 2, which never had it. No node is at
//! fault. So the damage of a node counts as *confined*, and waives nothing, only if all of this holds:
//!
//! - All nodes that were ever damaged are a minority, and the members are still the founders. Otherwise
//!   disks without data could form a quorum, perhaps of an old configuration.
//! - Before each start of the node, the cluster takes a new write without it. A majority of other nodes then
//!   holds all earlier writes, and refuses its votes to a node that lacks them. Without such a write, the
//!   node stays down.
//! - It is not the first founder with a wiped disk, which in many servers creates a new cluster.
//! - With roles, it is a voter, and the voters hold all data.
//!
//! A damaged node may end in any way. In the liveness check it stays down, and the others must serve.

use super::operator::{knowledge, layout, page};
use super::service::{Outage, Service};
use crate::knowledge::Standing;
use crate::machine::DamagedNodes;
use crate::server::ConnectedServer;
use seaworthy_checker::record::Cause;
use seaworthy_checker::violation::{Property, node_list};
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
    page::<DamagedNodes>(driver).0.insert(node);

    let mut others = knowledge(driver).serving();
    let is_wiped = driver.damages.losses.get(&node) == Some(&Cause::WipedDisk);
    let may_found = is_wiped && layout(driver).voters(&others).first() == Some(&node);
    // With `check_anyway`, a scenario asks for the harm of a start at this very moment.
    let is_checked_anyway = [Property::Linearizability, Property::Convergence]
        .iter()
        .any(|property| driver.scenario.check_anyway.contains(property));
    if may_found || is_checked_anyway || !server.offer.stores_values() || minority(driver, server).is_empty()
    {
        return Ok(Confinement::Impossible);
    }

    others.retain(|other| *other != node);
    let within = server.election_timeout_max().times(WRITE_TIMEOUTS);
    match Service::new(driver, server, others, within).await_write() {
        Ok(_) => {
            knowledge(driver).note_service();
            let what = format!("waited until the cluster takes a write without the damaged node {node}");
            driver.annotate(MarkKind::Check, what);
            Ok(Confinement::Confined)
        }
        Err(Outage::Unserved { .. }) => {
            let what = format!("the damaged node {node} stayed down: the others took no write without it");
            driver.annotate(MarkKind::Check, &what);
            driver.warn(what);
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
        driver.warn(format!("the liveness check has left out the damaged {}", node_list(&nodes)));
    }
    for process in nodes.iter().copied() {
        knowledge(driver).supervised_exits.remove(&process);
        driver.inject(&Fault::Kill { process })?;
    }
    Ok(nodes)
}

/// Forgets the damage of a node that joins with an empty disk. That of any other is then no longer confined.
pub(super) fn prepare_join(driver: &mut Driver<'_>, node: ProcessId) {
    driver.damages.losses.remove(&node);

    let damaged = &mut page::<DamagedNodes>(driver).0;
    damaged.remove(&node);
    if let Some(other) = damaged.first().copied() {
        driver.waive_for_damage(other);
    }
}

/// Returns all nodes that were damaged so far. Returns none unless they are a minority of the voters, the
/// members have not changed, and earlier damage was confined.
fn minority(driver: &mut Driver<'_>, server: &ConnectedServer) -> Vec<ProcessId> {
    let layout = layout(driver);
    let founders = layout.founders(&adapter::members(&driver.founders()).voters);
    let known = knowledge(driver);
    let has_founders = known.joined.is_empty() && known.nodes(|it| it == Standing::Member) == founders;

    let started = page::<DamagedNodes>(driver).0.clone();
    let is_damaged = |node: &ProcessId| started.contains(node) || driver.damages.affects(*node);
    let damaged: Vec<ProcessId> = all_nodes(&driver.sim).filter(is_damaged).collect();

    let have_replicas = server.offer.voters_hold_all_data() && layout.voters(&damaged) == damaged;
    let is_minority = has_founders && have_replicas && damaged.len() * 2 < layout.voters(&founders).len();
    if is_minority && !driver.is_waived(Property::Linearizability) { damaged } else { Vec::new() }
}
