//! The liveness check for servers: after healing, the cluster must take a write and every member must serve.
//! Everything is read back at once, and again when the cluster has settled. Then the replicas are compared,
//! each kind of call must succeed again, each lease must expire, and each watch must report a new write.
//!
//! The *brief* check reads everything back only in the settled cluster, repeats few calls, and waits for no
//! lease. It must still find each lost write, each member that does not serve, and replicas that differ.
//!
//! A node whose disk has failed may stop at any time. So it first gets calls, and is then restarted.
//!
//! If the scenario asks for it, bare quorums must serve before everything is healed (`quorum/`).

use super::outage::rule_on;
use super::{damage, quorum};
use crate::admin_client::tasks::{await_clients, clients, layout, state, with_obstacle};
use crate::admin_client::{AdminClient, Outage, wait_limit};
use crate::server::ConnectedServer;
use crate::state::{ClusterState, Past};
use crate::verdict::{Exemption, Incident, Ruling};
use crate::workload::BrokenPromise;
use seaworthy_record::record::Directive;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Property, node_list};
use seaworthy_runner::internals::{Driver, Halt, Liveness};
use seaworthy_scenario::Core;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Span};

/// If convergence is waived, the run continues only for the remaining properties, and its time limit is
/// divided by this number.
const WAIVED_DIVISOR: u64 = 8;

/// A node whose disk has failed gets this many of the longest election timeouts for an answer.
const FAILED_TIMEOUTS: u64 = 4;

const HEAL_EVERYTHING: &str = "end: heal everything, then check liveness";

pub(super) fn check(liveness: &mut Liveness<'_, '_>, server: &ConnectedServer) -> Result<(), Halt> {
    let asks_quorums = liveness.live.core != Core::All;
    let caption = if asks_quorums { "end: check bare quorums first" } else { HEAL_EVERYTHING };
    liveness.driver.annotate(MarkKind::Liveness, caption);
    liveness.driver.direct(Directive::Settled(false));
    clients(liveness.driver).workload = None;

    let members = state(liveness.driver).members();
    kill_damaged(liveness.driver, &members)?;
    let excused = damage::leave_down(liveness.driver, server)?;
    let healed: Vec<ProcessId> = members.iter().copied().filter(|node| !excused.contains(node)).collect();
    let failed = liveness.nodes_with_failed_disks();
    let mut down = healed.clone();
    down.retain(|node| !liveness.driver.sim.is_up(*node) || failed.contains(node));

    liveness.driver.heal_wall_clocks();
    let mut stragglers = ask_failed_nodes(liveness, server, &healed, &failed)?;
    liveness.crash_after_disk_errors(&failed)?;
    if asks_quorums {
        let checked = quorum::check(liveness, server, &healed, stragglers)?;
        down.extend(checked.killed);
        stragglers = checked.stragglers;
        liveness.driver.annotate(MarkKind::Liveness, HEAL_EVERYTHING);
    }
    stragglers = stragglers.max(liveness.heal_all(healed)?);

    let driver = &mut *liveness.driver;
    await_clients(driver)?;
    let divisor = if driver.is_waived(Property::Convergence) { WAIVED_DIVISOR } else { 1 };
    let usual = Span::from_nanos(wait_limit(driver, server).nanos() / divisor).plus(stragglers);
    let within = liveness.live.within.unwrap_or(usual);

    let mut serving = state(driver).serving();
    serving.retain(|node| !excused.contains(node));
    let has_quorum = layout(driver).is_majority(&serving, &members);

    let past = state(driver).past;
    let mut admin = AdminClient::new(driver, server, serving, within);
    let written = admin.hurry(AdminClient::await_write);
    if written.is_ok() {
        admin.driver.note_recovery();
        state(admin.driver).note_service();
    }
    let has_quorum = has_quorum || written.is_ok();

    let found = written.and_then(|probe| admin.check_healed(&probe));
    if matches!(found, Ok(Some(_)) | Err(Outage::Unserved { .. })) {
        admin.mark_unfinished_after_start();
    }
    let operation = admin.last_operation;

    let (node, error) = match found {
        Ok(None) => return Ok(()),
        Ok(Some(BrokenPromise { node, facts, error })) => {
            rule_on(driver, Incident::BrokenPromise, Vec::new(), past, &error);
            return Err(driver.failed(node, facts));
        }
        Err(Outage::Halted(halt)) => return Err(halt),
        Err(Outage::Unserved { node, error }) => (node, error),
    };

    quorum::forget_outage(driver);
    let exemptions = exemptions(state(driver), has_quorum, past);
    let why = match rule_on(driver, Incident::Outage, exemptions, past, &error) {
        Ruling::Unchecked(Exemption::InterruptedSetup) => {
            format!("a fault may have interrupted a `setup` that works only once: {}", escaped(&error))
        }
        Ruling::Unchecked(_) => {
            "a quorum may need a node whose `join` or `remove` has an unknown outcome".into()
        }
        _ => {
            let error = with_obstacle(driver, error);
            let was_down = node.is_some_and(|node| down.contains(&node));
            let facts = if was_down {
                Facts::NotRestarted { within, error, operation }
            } else {
                Facts::NoService { within, error, operation }
            };
            return Err(driver.failed(node, facts));
        }
    };
    liveness.note_excuse(why);
    Ok(())
}

/// Returns the reasons for which a healed cluster need not serve.
pub(super) fn exemptions(cluster: &ClusterState, has_quorum: bool, past: Past) -> Vec<Exemption> {
    // A server that does not start explains an open `setup` better than a fault does.
    let has_open_setup = !cluster.commands.open_setups.is_empty() && cluster.false_start.is_none();
    let mut exemptions = Vec::from_iter((!has_quorum).then_some(Exemption::UncertainQuorum));
    exemptions.extend((has_open_setup && past == Past::Faulty).then_some(Exemption::InterruptedSetup));
    exemptions
}

/// Heals the cluster and gives calls to its `failed` nodes, if it has any. Returns how long messages and
/// writes may still be slow.
fn ask_failed_nodes(
    liveness: &mut Liveness<'_, '_>,
    server: &ConnectedServer,
    healed: &[ProcessId],
    failed: &[ProcessId],
) -> Result<Span, Halt> {
    let mut serving = state(liveness.driver).serving();
    serving.retain(|node| healed.contains(node));
    let asked = Vec::from_iter(failed.iter().copied().filter(|node| serving.contains(node)));
    if asked.is_empty() || !state(liveness.driver).has_served() {
        return Ok(Span::ZERO);
    }

    let stragglers = liveness.heal_all(healed.to_vec())?;
    let driver = &mut *liveness.driver;
    await_clients(driver)?;
    driver.annotate(MarkKind::Check, format!("end: call {} after a disk error", node_list(&asked)));

    let for_replicas = wait_limit(driver, server).plus(stragglers);
    let for_answers = server.election_timeout_max().times(FAILED_TIMEOUTS);
    AdminClient::new(driver, server, serving, for_answers).ask_failed_nodes(&asked, for_replicas)?;
    Ok(stragglers)
}

/// Kills the nodes with damaged files. A server may find damage at any time, and then stop.
fn kill_damaged(driver: &mut Driver<'_>, nodes: &[ProcessId]) -> Result<(), Halt> {
    for process in nodes.iter().copied() {
        if driver.sim.is_up(process) && !driver.damages.of(process).is_empty() {
            driver.inject(&Fault::Kill { process })?;
        }
    }
    Ok(())
}
