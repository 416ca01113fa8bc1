//! The liveness check for whole servers: after healing, the cluster must take a write and every member must
//! serve. Then everything is read back, the replicas are compared, each watch must report a new write, and
//! each lease must expire.

use super::damage;
use super::operator::knowledge;
use super::service::{Breach, Outage, Service, doubt_outage, patience};
use crate::knowledge::Standing;
use crate::server::ConnectedServer;
use seaworthy_checker::violation::{Facts, Property};
use seaworthy_runner::adapter::AnyProcess;
use seaworthy_runner::adapter::program::{ClientStatus, Notebook};
use seaworthy_runner::internals::{Driver, Halt, Liveness};
use seaworthy_scenario::Core;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Span};

/// If convergence is waived, the run goes on only for the remaining properties, and is this many times
/// less patient.
const WAIVED_DIVISOR: u64 = 8;

pub(super) fn check(liveness: &mut Liveness<'_, '_>, server: &ConnectedServer) -> Result<(), Halt> {
    if let Core::Quorum(_) = liveness.live.core {
        liveness.note_all_healed("no client sees which servers form one");
    }
    liveness.driver.annotate(MarkKind::Liveness, "end: heal everything, then check liveness");

    let members = knowledge(liveness.driver).nodes(Standing::may_be_member);
    kill_damaged(liveness.driver, &members)?;
    let excused = damage::leave_down(liveness.driver)?;
    let healed: Vec<ProcessId> = members.iter().copied().filter(|node| !excused.contains(node)).collect();
    let down: Vec<ProcessId> =
        healed.iter().copied().filter(|node| !liveness.driver.sim.is_up(*node)).collect();
    liveness.driver.sim.notebook_mut::<Notebook>().wall_clock_errors.clear();
    let stragglers = liveness.heal_all(healed)?;

    let driver = &mut *liveness.driver;
    await_clients(driver)?;
    let divisor = if driver.is_waived(Property::Convergence) { WAIVED_DIVISOR } else { 1 };
    let usual = Span::from_nanos(patience(driver, server).nanos() / divisor).plus(stragglers);
    let within = liveness.live.within.unwrap_or(usual);

    let mut serving = knowledge(driver).serving();
    serving.retain(|node| !excused.contains(node));
    let has_quorum = serving.len() * 2 > members.len();
    let mut service = Service::new(driver, server, serving, within);
    let written = service.await_write().inspect(|_| service.driver.note_recovery());
    let has_quorum = has_quorum || written.is_ok();
    let read = written.and_then(|probe| service.read_back(&probe));

    match read.and_then(|()| service.find_breach()) {
        Ok(None) if server.invariants.is_empty() => Ok(()),
        // The operator begins and ends one more check of the invariants in this time.
        Ok(None) => driver.advance(server.election_timeout_min().times(2)),
        Ok(Some(Breach { node, facts, error })) => {
            doubt_outage(driver, &error);
            Err(driver.failed(node, facts))
        }
        Err(Outage::Halted(halt)) => Err(halt),
        Err(Outage::Unserved { .. }) if !has_quorum => {
            let why = "a quorum may need a node whose `join` or `remove` has an unknown outcome";
            liveness.note_excuse(why.into());
            Ok(())
        }
        Err(Outage::Unserved { node, error }) => {
            doubt_outage(driver, &error);
            let was_down = node.is_some_and(|node| down.contains(&node));
            let facts = if was_down {
                Facts::NotRestarted { within, error }
            } else {
                Facts::NoService { within, error }
            };
            Err(driver.failed(node, facts))
        }
    }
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

/// Waits for the calls that are open or requested. Each ends at its time limit.
fn await_clients(driver: &mut Driver<'_>) -> Result<(), Halt> {
    let of_workload = driver.scenario.workload.as_ref().map_or(Span::ZERO, |workload| workload.give_up);
    for client in driver.memory.clients.all() {
        let within = of_workload.plus(driver.open_calls.longest(client));
        driver.await_state(within, &|sim| {
            !sim.process(client).and_then(AnyProcess::client_status).is_some_and(ClientStatus::is_busy)
        })?;
    }
    Ok(())
}
