//! Asks a cluster for one write and one read, and then each of its nodes. Some voters may be down meanwhile,
//! so nothing here needs all of them, or a cluster that has settled.

use super::operations::{Demand, probe_key};
use crate::admin_client::tasks::{clients, layout};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::served::CallKind;
use crate::tallies::last_error;
use crate::workload::{Probe, queues};
use core::ops::ControlFlow::{Break, Continue};
use seaworthy_runner::internals::Halt;
use seaworthy_runner::{Caveat, WarningKind};
use sim_core::ProcessId;

/// How one node has answered, in a cluster that serves.
pub(in crate::cluster) enum NodeService {
    /// It has served, or has refused only calls that it may leave to the leader.
    Serves,
    /// It has answered a call that it should serve only with errors. This is the last.
    Refuses(String),
    /// It has not answered in time. The client last got this error.
    Silent(String),
}

impl AdminClient<'_, '_> {
    /// Waits until some node serves a read of `probe`. With a test's own model, that is only a ping, so the
    /// last query and the last command are repeated too.
    pub(in crate::cluster) fn await_read(&mut self, probe: &Probe) -> Result<(), Outage> {
        self.retry_on_any(|admin, node| admin.read_probe(probe, node))?;
        if self.has_served(CallKind::Query) {
            let mut demand = Demand::new(CallKind::Query, probe_key());
            self.retry_on_any(|admin, node| admin.try_demand(&mut demand, node))?;
        }
        if self.has_served(CallKind::Execute) {
            self.await_command()?;
        }
        Ok(())
    }

    fn has_served(&mut self, kind: CallKind) -> bool {
        clients(self.driver).served.last_job(kind).is_some()
    }

    fn read_probe(&mut self, probe: &Probe, node: ProcessId) -> Result<Attempt<()>, Outage> {
        let attempt = self.attempt(probe.read.clone(), node)?;
        if self.server.offer.is_queue()
            && let Attempt::Served(served) = &attempt
        {
            queues::consume(self, served, node)?;
        }
        Ok(attempt.map(drop))
    }

    /// Repeats the last command until a node serves it. A command need not succeed twice, so errors from all
    /// nodes cause only a warning.
    fn await_command(&mut self) -> Result<(), Outage> {
        let mut demand = Demand::new(CallKind::Execute, probe_key());
        let refusal = self.repeat(None, &mut |admin| {
            let mut last = String::new();
            let mut timeout = None;
            for node in admin.candidates.clone() {
                match admin.try_demand(&mut demand, node)? {
                    Attempt::Served(()) => return Ok(Break(None)),
                    Attempt::Failed(error) if admin.has_hung => timeout = Some(error),
                    Attempt::Failed(error) => last = error,
                }
            }
            Ok(timeout.map_or(Break(Some(last)), Continue))
        })?;

        if let Some(error) = refusal {
            let what = "no node of a bare quorum served the last command again";
            let caveat = Caveat::of_server(WarningKind::UnservedOperation, None, what);
            self.driver.warn(caveat.with_detail(&last_error(&error)));
        }
        Ok(())
    }

    /// Asks one node for a read and a write, after the cluster has taken the write of `probe`.
    pub(in crate::cluster) fn ask_node(
        &mut self,
        node: ProcessId,
        probe: &Probe,
    ) -> Result<NodeService, Halt> {
        match self.await_node(node, probe) {
            Ok(Attempt::Served(())) => Ok(NodeService::Serves),
            Ok(Attempt::Failed(error)) => Ok(NodeService::Refuses(error)),
            Err(Outage::Unserved { error, .. }) => Ok(NodeService::Silent(error)),
            Err(Outage::Halted(halt)) => Err(halt),
        }
    }

    fn await_node(&mut self, node: ProcessId, probe: &Probe) -> Result<Attempt<()>, Outage> {
        if self.inner_nodes.contains(&node) {
            self.retry(Some(node), |admin| admin.ping_inner_node(node))?;
            return Ok(Attempt::Served(()));
        }

        self.retry(Some(node), |admin| admin.ping(node, probe))?;
        // A node that has stopped applying writes still answers stale reads. A refusal is dealt with below.
        if self.server.has_stale_reads && self.server.offer.stores_values() && !self.server.offer.is_queue() {
            drop(self.await_caught_up(node)?);
        }

        for kind in self.kinds_for_node() {
            // A command need not succeed twice.
            let must_serve = kind != CallKind::Execute && self.must_serve(node, kind);
            let errors_max = if must_serve { u32::MAX } else { 1 };
            let answer = self.await_answer(&mut Demand::new(kind, probe_key()), node, errors_max)?;
            if must_serve && matches!(answer, Attempt::Failed(_)) {
                return Ok(answer);
            }
        }
        Ok(Attempt::Served(()))
    }

    /// Returns the kinds of call that each node must answer.
    fn kinds_for_node(&mut self) -> Vec<CallKind> {
        let mut kinds = vec![CallKind::Execute, CallKind::Query];
        kinds.retain(|kind| self.has_served(*kind));
        if self.server.offer.stores_values() {
            kinds.push(CallKind::Write);
            // A dequeue would take a message.
            kinds.extend((!self.server.offer.is_queue()).then_some(CallKind::Read));
        }
        kinds
    }

    /// Returns whether the calls before the first fault show that a node serves a kind of call even if it
    /// does not lead.
    fn must_serve(&mut self, node: ProcessId, kind: CallKind) -> bool {
        let layout = layout(self.driver);
        let earlier = clients(self.driver).served.nodes_before_faults(kind);
        if layout[node].role.votes { layout.voters(&earlier).len() > 1 } else { earlier.contains(&node) }
    }
}
