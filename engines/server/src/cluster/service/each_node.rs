//! Asks single nodes of a cluster that serves for one write and one read. Some voters may be down meanwhile,
//! so nothing here needs all of them, or a cluster that has settled.

use crate::admin_client::tasks::{layout, state};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::state::ClusterState;
use crate::task::CallKind;
use crate::workload::{Demand, Key, Probe};
use seaworthy_runner::internals::Halt;
use sim_core::ProcessId;

/// How one node has answered, in a cluster that serves.
pub(in crate::cluster) enum NodeService {
    /// It has served, or has refused only calls that it may leave to the leader.
    Serves,
    /// It has answered a kind of call that it should serve only with errors. The text is the last of them.
    Refuses(CallKind, String),
    /// It has not answered in time. The client last got this error.
    Silent(String),
}

impl AdminClient<'_, '_> {
    /// Asks one node for a read and a write, after the cluster has taken the write of `probe`.
    pub(in crate::cluster) fn ask_node(
        &mut self,
        node: ProcessId,
        probe: &Probe,
    ) -> Result<NodeService, Halt> {
        match self.await_node(node, probe) {
            Ok(service) => Ok(service),
            Err(Outage::Unserved { error, .. }) => Ok(NodeService::Silent(error)),
            Err(Outage::Halted(halt)) => Err(halt),
        }
    }

    /// Returns whether a voter serves calls as a follower now, as some follower did before the first fault.
    ///
    /// Earlier calls alone are no proof, because each node may lead a Raft group for other keys. So the voter
    /// must serve the same call before and after another voter does.
    pub(in crate::cluster) fn serves_as_follower(&mut self, node: ProcessId) -> Result<bool, Halt> {
        let voters = layout(self.driver).voters(&self.nodes);
        let Some(other) = voters.iter().copied().find(|other| *other != node) else { return Ok(false) };
        let mut kinds = self.kinds_for_each_node();
        kinds.retain(|kind| must_serve(state(self.driver), node, *kind));
        if kinds.is_empty() || !voters.contains(&node) {
            return Ok(false);
        }

        for kind in kinds {
            for asked in [node, other, node] {
                match self.await_answer(&mut Demand::new(kind, Key::probe()), asked, 1) {
                    Ok(Attempt::Served(())) => {}
                    Ok(Attempt::Failed(_)) | Err(Outage::Unserved { .. }) => return Ok(false),
                    Err(Outage::Halted(halt)) => return Err(halt),
                }
            }
        }
        Ok(true)
    }

    fn await_node(&mut self, node: ProcessId, probe: &Probe) -> Result<NodeService, Outage> {
        if self.inner_nodes.contains(&node) {
            self.retry(Some(node), |admin| admin.ping_inner_node(node))?;
            return Ok(NodeService::Serves);
        }

        self.retry(Some(node), |admin| admin.ping(node, probe))?;
        // A node that has stopped applying writes still answers stale reads. A refusal is dealt with below.
        if self.server.has_stale_reads {
            drop(self.await_caught_up(node)?);
        }

        for kind in self.kinds_for_each_node() {
            let must_serve = must_serve(state(self.driver), node, kind);
            let errors_max = if must_serve { u32::MAX } else { 1 };
            let answer = self.await_answer(&mut Demand::new(kind, Key::probe()), node, errors_max)?;
            if must_serve && let Attempt::Failed(error) = answer {
                return Ok(NodeService::Refuses(kind, error));
            }
        }
        Ok(NodeService::Serves)
    }
}

/// Returns whether the calls before the first fault show that a node serves a kind of call even if it does
/// not lead.
pub(super) fn must_serve(cluster: &ClusterState, node: ProcessId, kind: CallKind) -> bool {
    let layout = &cluster.layout;
    let earlier = cluster.clients.served.nodes_before_faults(kind);
    // Of two voters that have served, one was a follower, and any voter may be a follower now.
    let has_served =
        if layout[node].role.votes { layout.voters(&earlier).len() > 1 } else { earlier.contains(&node) };
    has_served && kind.must_succeed_again()
}
