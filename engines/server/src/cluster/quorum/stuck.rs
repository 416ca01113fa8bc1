//! Finds the nodes that are stuck, before a restart repairs them.
//!
//! A node is asked only in a group that no fault touches, and only a whole wait in that state shows anything.
//! The group is the whole cluster, or a bare quorum whose other voters are down, paused or cut off. The rules
//! of a bare quorum apply to the latter.

use super::{Unserved, forget_outage, note_outage, note_partial_outage, survey, why_not_asked};
use crate::admin_client::tasks::{state, with_obstacle};
use crate::admin_client::{AdminClient, wait_limit_without};
use crate::cluster::health::healthy_group;
use crate::cluster::outage::rule_on;
use crate::cluster::service::NodeService;
use crate::server::ConnectedServer;
use crate::state::Standing;
use crate::tallies::last_error;
use crate::verdict::Incident;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::violation::{Facts, node_list};
use seaworthy_runner::internals::{Driver, Halt};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span, VirtualTime};

/// A clock counts as a fault if it has gained or lost more than one of this many parts of a wait.
const DRIFT_PARTS: u64 = 10;

/// The state of a healthy group when a wait begins.
struct Beginning {
    group: Vec<ProcessId>,
    at: VirtualTime,
    /// For each node of the group: the nanoseconds on its clock, and the number of its disk errors.
    readings: Vec<(u64, u64)>,
}

impl Beginning {
    fn of(driver: &mut Driver<'_>, server: &ConnectedServer) -> Option<Self> {
        let group = healthy_group(driver, server)?;
        let read = |node: &ProcessId| (driver.sim.clock(*node).0, state(driver).node(*node).disk_errors);
        let readings = group.iter().map(read).collect();
        Some(Self { group, at: driver.sim.now(), readings })
    }

    /// Returns whether the group has stayed healthy. A fault that was only armed may have happened meanwhile.
    fn has_lasted(&self, driver: &mut Driver<'_>, server: &ConnectedServer) -> bool {
        Self::of(driver, server).is_some_and(|now| self.continues_in(&now))
    }

    /// Returns whether a later state has the same group, no new disk error, and clocks that have kept time.
    fn continues_in(&self, now: &Self) -> bool {
        let elapsed = now.at.since(self.at).nanos();
        let drift_max = elapsed / DRIFT_PARTS;
        let usual = elapsed - drift_max..=elapsed + drift_max;

        let mut readings = self.readings.iter().zip(&now.readings);
        now.group == self.group
            && readings.all(|((clock, errors), (later_clock, later_errors))| {
                errors == later_errors && usual.contains(&later_clock.saturating_sub(*clock))
            })
    }
}

/// Asks each of these nodes for a write and a read, if it belongs to a healthy group that must serve. Returns
/// whether it has asked any. `within` replaces the usual time limit.
pub(in crate::cluster) fn ask_if_healthy(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: &[ProcessId],
    within: Option<Span>,
) -> Result<bool, Halt> {
    let is_changing = state(driver).nodes.iter().any(|node| node.standing == Standing::Uncertain);
    if is_changing || why_not_asked(driver).is_some() {
        return Ok(false);
    }
    let Some(beginning) = Beginning::of(driver, server) else { return Ok(false) };

    let (group, away): (Vec<_>, Vec<_>) =
        state(driver).members().into_iter().partition(|node| beginning.group.contains(node));
    let asked = Vec::from_iter(nodes.iter().copied().filter(|node| group.contains(node)));
    if asked.is_empty() || !(away.is_empty() || survey(driver, server).tolerates(&away)) {
        return Ok(false);
    }

    driver.annotate(MarkKind::Check, format!("wait for the service of {}", node_list(&asked)));
    let usual = wait_limit_without(driver, server, &away).plus(driver.sim.socket_recovery());
    let within = within.unwrap_or(usual);
    let mut admin = AdminClient::new(driver, server, group, within);
    let probe = match admin.hurry(AdminClient::await_write) {
        Ok(probe) => probe,
        Err(outage) => {
            let unserved = Unserved::of(&admin, outage)?;
            return match beginning.has_lasted(driver, server) {
                false => Ok(true),
                true if away.is_empty() => Err(stuck(driver, None, unserved)),
                true => note_outage(driver, unserved, &away).map(|()| true),
            };
        }
    };

    for node in asked {
        match admin.ask_node(node, &probe)? {
            NodeService::Serves => {}
            // A fault may explain that answer, and those of the remaining nodes.
            _ if !beginning.has_lasted(admin.driver, server) => break,
            NodeService::Refuses(_, error) | NodeService::Silent(error) if !away.is_empty() => {
                note_partial_outage(&mut admin, node, &away, error);
            }
            NodeService::Refuses(kind, error) => {
                let unserved = Unserved::last(&admin, error);
                let is_wrong = admin.has_served_kind(node, kind) && admin.is_wrong_refusal(node, kind)?;
                if is_wrong && beginning.has_lasted(admin.driver, server) {
                    return Err(stuck(driver, Some(node), unserved));
                }

                let what = format!("node {node} gives only errors, although no fault is active");
                let warning = RunWarning::of_server(WarningKind::RefusingNode, node, what);
                admin.driver.warn(warning.with_detail(&last_error(&unserved.error)));
            }
            NodeService::Silent(error) => {
                let unserved = Unserved::last(&admin, error);
                return Err(stuck(driver, Some(node), unserved));
            }
        }
    }
    Ok(true)
}

/// Returns the end of a run whose node, or whole cluster, is stuck. The run may be left without a verdict.
fn stuck(driver: &mut Driver<'_>, node: Option<ProcessId>, unserved: Unserved) -> Halt {
    let Unserved { within, error, operation, .. } = unserved;
    forget_outage(driver);
    let past = state(driver).past;
    rule_on(driver, Incident::Outage, Vec::new(), past, &error);

    let error = with_obstacle(driver, error);
    driver.failed(node, Facts::Stuck { within, error, operation })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::nodes;

    #[test]
    fn a_group_stays_healthy_with_the_same_nodes_steady_clocks_and_no_new_disk_error() {
        let state = |group, at, clock, errors| Beginning {
            group: nodes(group),
            at: VirtualTime::from_nanos(at),
            readings: vec![(at, 0), (clock, errors)],
        };
        for (group, clock, errors, has_lasted) in [
            ("01", 1_500, 1, true),
            ("01", 1_400, 1, true),
            ("01", 1_600, 1, true),
            ("01", 1_399, 1, false),
            ("01", 1_601, 1, false),
            ("01", 1_500, 2, false),
            ("02", 1_500, 1, false),
        ] {
            let later = state(group, 1_000, clock, errors);
            assert_eq!(state("01", 0, 500, 1).continues_in(&later), has_lasted, "{group}, {clock}, {errors}");
        }
    }
}
