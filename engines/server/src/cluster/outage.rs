//! Collects what may explain an outage, and carries out the [ruling](rule) on it.

use crate::admin_client::tasks::{obstacles, state};
use crate::commands::Obstacle;
use crate::state::{ClusterState, Past};
use crate::verdict::{Exemption, Incident, NoVerdictReason, Ruling, Status, rule};
use seaworthy_runner::adapter::program::Notebook;
use seaworthy_runner::internals::Driver;
use sim_core::ProcessId;

/// A reason to give no verdict, with its node and its message.
pub(super) struct Reason {
    pub(super) kind: NoVerdictReason,
    pub(super) node: ProcessId,
    text: String,
    /// Whether the server configuration seems to be the cause, rather than a fault or the simulator.
    pub(super) is_mistake: bool,
}

impl Reason {
    /// Returns the reason that corresponds to an obstacle.
    pub(super) fn of_command(node: ProcessId, text: String, obstacle: &Obstacle, past: Past) -> Self {
        Self {
            kind: NoVerdictReason::FailedCommand,
            node,
            text,
            is_mistake: past == Past::Calm && !obstacle.may_be_limit,
        }
    }

    /// Leaves the run without a verdict. `error` is the last one of the client.
    pub(super) fn leave_without_verdict(self, driver: &mut Driver<'_>, error: &str) {
        let why = if error.is_empty() { self.text } else { format!("{}: {error}", self.text) };
        let has_unsupported_call = !state(driver).unsupported_calls.open.is_empty();
        let notebook = driver.sim.notebook_mut::<Notebook>();
        if self.is_mistake && !has_unsupported_call {
            notebook.blame_config(self.node, why);
        } else {
            notebook.leave_without_verdict(self.node, why);
        }
    }
}

/// Returns the ruling on an outage or a broken promise. An inconclusive ruling leaves the run without a
/// verdict.
pub(super) fn rule_on(
    driver: &mut Driver<'_>,
    incident: Incident,
    exemptions: Vec<Exemption>,
    past: Past,
    error: &str,
) -> Ruling {
    let obstacles = obstacles(driver);
    let reasons = reasons(state(driver), &obstacles, past);
    let status =
        Status { exemptions, no_verdict_reasons: reasons.iter().map(|reason| reason.kind).collect() };
    let ruling = rule(incident, state(driver).phase, &status);

    if let Some(reason) = reasons.into_iter().find(|reason| ruling == Ruling::Inconclusive(reason.kind)) {
        reason.leave_without_verdict(driver, error);
    }
    ruling
}

/// Returns what may explain an outage. The `obstacles` are those of the nodes that run and must serve.
pub(super) fn reasons(
    cluster: &ClusterState,
    obstacles: &[(ProcessId, Obstacle)],
    past: Past,
) -> Vec<Reason> {
    let mut reasons = Vec::new();
    if let Some((node, call)) = cluster.unsupported_calls.open.last() {
        let text = format!("Seaworthy has refused it `{call}`, and the cluster does not serve");
        reasons.push(Reason { kind: NoVerdictReason::UnsupportedCall, node: *node, text, is_mistake: false });
    }

    // Hooks cannot succeed on a server that does not start.
    match &cluster.false_start {
        Some((node, death)) => {
            let text = format!("{death}; it ended at its first start, and the cluster has never served");
            reasons.push(Reason { kind: NoVerdictReason::FalseStart, node: *node, text, is_mistake: false });
        }
        None => reasons.extend(unfinished_command(cluster, obstacles, past)),
    }
    reasons
}

fn unfinished_command(
    cluster: &ClusterState,
    obstacles: &[(ProcessId, Obstacle)],
    past: Past,
) -> Option<Reason> {
    if let Some((node, setup)) = cluster.commands.open_setups.iter().next() {
        let text = "the hook `setup` has not succeeded".into();
        return Some(Reason::of_command(*node, text, &setup.obstacle, past));
    }

    let (node, obstacle) = obstacles.iter().find(|(_, obstacle)| obstacle.is_inconclusive)?;
    Some(Reason::of_command(*node, format!("{}; the cluster does not serve", obstacle.text), obstacle, past))
}
