//! Fresh bugs in reads that a quorum confirms.

use super::{Rules, reached, values};
use crate::message::Message;
use crate::node::RaftNode;
use crate::role::Role;
use crate::step::Outputs;
use crate::types::NodeId;

pub(super) struct LearnerConfirmsRead;

impl Rules for LearnerConfirmsRead {
    fn confirmed_round(&self, node: &RaftNode) -> Option<Option<u64>> {
        let configuration = node.configurations.current();
        (!configuration.is_joint())
            .then(|| reached(values(node, |_| true, |progress| progress.round), configuration.voters().len()))
    }
}

pub(super) struct RemovedLeaderConfirmsRead;

impl Rules for RemovedLeaderConfirmsRead {
    fn confirmed_round(&self, node: &RaftNode) -> Option<Option<u64>> {
        let Role::Leader(leader) = &node.role else { return None };
        let configuration = node.configurations.current();
        (!node.is_voter() && !configuration.is_joint()).then(|| {
            let mut rounds = values(node, |id| configuration.is_voter(id), |progress| progress.round);
            rounds.push(leader.round);
            reached(rounds, configuration.voters().len())
        })
    }
}

pub(super) struct SingleVoterSkipsConfirmation;

impl Rules for SingleVoterSkipsConfirmation {
    fn confirmed_round(&self, node: &RaftNode) -> Option<Option<u64>> {
        (node.configurations.current().voters().len() == 1).then_some(Some(u64::MAX))
    }
}

pub(super) struct ConfirmationReleasesLaterReads;

impl Rules for ConfirmationReleasesLaterReads {
    fn confirmed_round(&self, node: &RaftNode) -> Option<Option<u64>> {
        let Role::Leader(leader) = &node.role else { return None };
        let confirmed =
            node.members.quorum_value(leader.progress.iter().map(|progress| progress.round), 0)?;
        (confirmed >= leader.reads.front()?.round).then_some(Some(u64::MAX))
    }
}

pub(super) struct ReadIndexCappedAtOwnLog;

impl Rules for ReadIndexCappedAtOwnLog {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        _: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::ReadIndexResponse { term, id, index: Some(index) } = *message else { return None };
        node.on_read_index_response(term, id, Some(index.min(node.log.last_index())), out);
        None
    }
}
