//! Fresh bugs in leadership transfers.

use super::Rules;
use crate::message::Message;
use crate::node::RaftNode;
use crate::role::Role;
use crate::step::Outputs;
use crate::types::NodeId;

pub(super) struct DemotedSuccessorCampaigns;

impl Rules for DemotedSuccessorCampaigns {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        _: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let is_asked = *message == Message::TimeoutNow { term: node.hard_state.term };
        (is_asked && !node.is_voter() && matches!(node.role, Role::Follower(_)))
            .then(|| node.become_candidate(true, out))
    }
}

pub(super) struct TransferDeadlineRenewed;

impl Rules for TransferDeadlineRenewed {
    fn on_heartbeat_timeout(&self, node: &mut RaftNode, _: &mut Outputs) -> Option<()> {
        let Role::Leader(leader) = &mut node.role else { return None };
        leader.transfer.as_mut()?.deadline = node.now.after(node.options.election_timeout_ns.1);
        None
    }
}
