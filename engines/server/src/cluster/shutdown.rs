//! Stops servers with SIGTERM, and carries out the [ruling](rule) on one that goes on running.
//!
//! A server may wait for its peers, its clients or its disk before it exits. So it gets [`LIMIT`] while no
//! fault is active. During a fault, it is killed with a warning.

use super::health::is_without_faults;
use crate::admin_client::tasks::state;
use crate::server::ConnectedServer;
use crate::verdict::{Exemption, Incident, Ruling, Status, rule};
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::violation::Facts;
use seaworthy_runner::internals::{Driver, Halt};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span};

/// The most signals for a node whose disk fails after each of them.
const SIGNALS_MAX: u32 = 4;

/// How long a server may run after SIGTERM during a fault, as in Kubernetes.
const GRACE: Span = Span::from_secs(30);

/// How long it may run without any fault, as under systemd.
const LIMIT: Span = Span::from_secs(90);

/// A clock that shows less than this after [`LIMIT`] is slow enough to count as a fault.
const OWN_TIME_MIN: Span = Span::from_secs(89);

pub(super) fn terminate(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: &[ProcessId],
) -> Result<(), Halt> {
    let began = driver.sim.now();
    let running = Vec::from_iter(nodes.iter().copied().filter(|node| driver.sim.is_up(*node)));
    let errors = disk_errors(driver);
    driver.ask_to_stop(nodes)?;

    // Some faults end by themselves, such as the stall of a thread.
    if !is_without_faults(driver, server, &running) {
        driver.await_exits(nodes, GRACE)?;
    }
    if is_without_faults(driver, server, &running) {
        demand_exits(driver, server, &running, errors)?;
    }
    driver.kill_after_grace(nodes, "SIGTERM", driver.sim.now().since(began))
}

/// Returns the number of errors on the disk of each node so far.
fn disk_errors(driver: &mut Driver<'_>) -> Vec<u64> {
    state(driver).nodes.iter().map(|node| node.disk_errors).collect()
}

/// Waits for the exits of nodes that have just got SIGTERM. `errors` are those from before that signal.
fn demand_exits(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: &[ProcessId],
    mut errors: Vec<u64>,
) -> Result<(), Halt> {
    for signal in 1..=SIGNALS_MAX {
        let rulings = await_exits(driver, server, nodes, &errors)?;
        let with = |meant| Vec::from_iter(rulings.iter().filter(|it| it.1 == meant).map(|it| it.0));

        // The others may wait for a node that stays up.
        let again = with(Ruling::SignalAgain);
        if again.is_empty() {
            let Some(node) = with(Ruling::Fail).first().copied() else { break };
            return Err(driver.failed_at("", Some(node), Facts::SigtermIgnored { within: LIMIT }));
        }
        if signal == SIGNALS_MAX {
            break;
        }

        for node in again.iter().copied() {
            let what = format!("node {node} stayed up after SIGTERM and a disk error, and got SIGTERM again");
            driver.annotate(MarkKind::Action, &what);
            driver.warn(RunWarning::of_server(WarningKind::SlowShutdown, node, what));
        }
        errors = disk_errors(driver);
        driver.ask_to_stop(&again)?;
    }
    Ok(())
}

/// Returns the ruling on each node that still runs after [`LIMIT`].
fn await_exits(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: &[ProcessId],
    errors: &[u64],
) -> Result<Vec<(ProcessId, Ruling)>, Halt> {
    let clocks = Vec::from_iter(nodes.iter().map(|node| driver.sim.clock(*node)));
    driver.await_exits(nodes, LIMIT)?;

    // A fault that was only armed may have happened meanwhile.
    let is_healthy = is_without_faults(driver, server, nodes);
    let mut rulings = Vec::new();
    for (node, clock) in nodes.iter().copied().zip(clocks) {
        if !driver.sim.is_up(node) {
            continue;
        }

        let own_time = Span::from_nanos(driver.sim.clock(node).0.saturating_sub(clock.0));
        let has_new_error = state(driver).node(node).disk_errors > errors[node.index()];
        let status = status(is_healthy, own_time, has_new_error);
        rulings.push((node, rule(Incident::IgnoredSigterm, state(driver).phase, &status)));
    }
    Ok(rulings)
}

/// Returns what may excuse a node that still runs after [`LIMIT`], of which its clock has shown `own_time`.
pub(super) fn status(is_healthy: bool, own_time: Span, has_new_error: bool) -> Status {
    let mut status = Status::default();
    status.exemptions.extend((!is_healthy || own_time < OWN_TIME_MIN).then_some(Exemption::ActiveFault));
    status.exemptions.extend(has_new_error.then_some(Exemption::DiskError));
    status
}
