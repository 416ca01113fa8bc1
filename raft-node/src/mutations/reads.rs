//! Wrong versions of the rules for reads and leases.

use super::Mutation;
use crate::node::RaftNode;
use crate::role::{Leader, Role};
use crate::step::{Output, Outputs};
use crate::types::{NodeId, ReadId};

impl Mutation {
    #[cold]
    pub(crate) fn on_read(self, node: &RaftNode, id: ReadId, out: &mut Outputs) -> Option<()> {
        (self == Self::FollowerReadsAlone && matches!(node.role, Role::Follower(_)))
            .then(|| out.push(Output::ReadReady { id, index: node.commit_index }))
    }

    #[cold]
    pub(crate) fn wait_for_quorum(
        self,
        node: &mut RaftNode,
        id: ReadId,
        asker: Option<NodeId>,
        out: &mut Outputs,
    ) -> Option<bool> {
        (self == Self::ReadJoinsOldRound).then(|| {
            node.join_round(id, asker, out);
            true
        })
    }

    #[cold]
    pub(crate) fn knows_commit_index(self, node: &RaftNode) -> Option<bool> {
        fresh_hook!(self.knows_commit_index(node));
        (self == Self::ReadBeforeOwnCommit).then_some(matches!(node.role, Role::Leader(_)))
    }

    #[cold]
    pub(crate) fn confirmed_round(self, node: &RaftNode) -> Option<Option<u64>> {
        fresh_hook!(self.confirmed_round(node));
        (self == Self::ReadNotConfirmed).then_some(Some(u64::MAX))
    }

    #[cold]
    pub(crate) fn renew_lease(self, node: &mut RaftNode) -> Option<()> {
        fresh_hook!(self.renew_lease(node));
        if self == Self::LeaseFromAnswer
            && let Role::Leader(leader) = &mut node.role
        {
            leader.rounds.iter_mut().for_each(|(_, start)| *start = node.now);
        }
        None
    }

    #[cold]
    pub(crate) fn has_lease(self, node: &RaftNode, leader: &Leader) -> Option<bool> {
        fresh_hook!(self.has_lease(node, leader));
        match self {
            Self::LeaseNeverEnds => {
                Some(node.options.lease_reads && leader.may_use_lease() && leader.lease_start.is_some())
            }
            Self::LeaseOutlivesTransfer => Some(node.is_within_lease(leader)),
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn check_quorum(self, node: &RaftNode) -> Option<bool> {
        (self == Self::LeaseNeverEnds).then_some(matches!(node.role, Role::Leader(_)))
    }

    #[cold]
    pub(crate) fn wait_for_predecessor(self, node: &RaftNode) -> Option<()> {
        fresh_hook!(self.wait_for_predecessor(node));
        (self == Self::LeaseOutlivesTransfer).then_some(())
    }
}
