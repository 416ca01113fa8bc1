//! Wrong versions of the rules for reads and leases.

use super::Mutation;
use super::helpers::{correctly, reached, values};
use crate::node::RaftNode;
use crate::role::{Leader, Role};
use crate::step::{Output, Outputs};
use crate::types::{LocalTime, NodeId, ReadId};

impl Mutation {
    #[cold]
    pub(crate) fn on_read(self, node: &RaftNode, id: ReadId, out: &mut Outputs) -> Option<()> {
        if self == Self::FollowerReadsAlone && matches!(node.role, Role::Follower(_)) {
            out.push(Output::ReadReady { id, index: node.commit_index });
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn wait_for_quorum(
        self,
        node: &mut RaftNode,
        id: ReadId,
        asker: Option<NodeId>,
        out: &mut Outputs,
    ) -> Option<bool> {
        if self == Self::ReadJoinsOldRound {
            node.join_round(id, asker, out);
            return Some(true);
        }
        None
    }

    #[cold]
    pub(crate) fn knows_commit_index(self, node: &RaftNode) -> Option<bool> {
        match (self, &node.role) {
            (Self::ReadBeforeOwnCommit, role) => Some(matches!(role, Role::Leader(_))),
            (Self::FollowerReadBeforeOwnCommit, Role::Leader(leader)) => (!leader.reads.is_empty()
                && leader.reads.iter().all(|read| read.asker.is_some()))
            .then_some(true),
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn confirmed_round(self, node: &RaftNode) -> Option<Option<u64>> {
        let configuration = node.configurations.current();
        let voters = configuration.voters();
        let rounds = |counts: &dyn Fn(NodeId) -> bool| values(node, counts, |progress| progress.round);

        match (self, &node.role) {
            (Self::ReadNotConfirmed, _) => Some(Some(u64::MAX)),
            (Self::SingleVoterSkipsConfirmation, _) if voters.len() == 1 => Some(Some(u64::MAX)),
            (Self::LearnerConfirmsRead, _) if !configuration.is_joint() => {
                Some(reached(rounds(&|_| true), voters.len()))
            }
            (Self::NewVotersConfirmRead, _) => {
                Some(reached(rounds(&|id| voters.contains(&id)), voters.len()))
            }
            (Self::RemovedLeaderConfirmsRead, Role::Leader(leader))
                if !node.is_voter() && !configuration.is_joint() =>
            {
                let mut rounds = rounds(&|id| configuration.is_voter(id));
                rounds.push(leader.round);
                Some(reached(rounds, voters.len()))
            }
            (Self::ConfirmationReleasesLaterReads, Role::Leader(leader)) => {
                let confirmed =
                    node.members.quorum_value(leader.progress.iter().map(|progress| progress.round), 0)?;
                (confirmed >= leader.reads.front()?.round).then_some(Some(u64::MAX))
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn renew_lease(self, node: &mut RaftNode) -> Option<()> {
        let configuration = node.configurations.current();
        match self {
            Self::LeaseFromAnswer => {
                let Role::Leader(leader) = &mut node.role else { return None };
                for (_, start) in &mut leader.rounds {
                    *start = node.now;
                }
                None
            }
            Self::LearnerRenewsLease if !configuration.is_joint() => {
                let rounds = values(node, |_| true, |progress| progress.lease_round);
                let confirmed = reached(rounds, configuration.voters().len())?;

                let Role::Leader(leader) = &mut node.role else { return None };
                while let Some((round, start)) = leader.rounds.front().copied()
                    && round <= confirmed
                {
                    leader.lease_start = Some(start);
                    leader.rounds.pop_front();
                }
                Some(())
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn has_lease(self, node: &RaftNode, leader: &Leader) -> Option<bool> {
        match self {
            Self::LeaseNeverEnds => {
                Some(node.options.lease_reads && leader.may_use_lease() && leader.lease_start.is_some())
            }
            Self::LeaseOutlivesTransfer => Some(node.is_within_lease(leader)),
            Self::LeaseIgnoresDrift => Some(
                leader.may_use_lease()
                    && node.now.since(leader.lease_start?) < node.options.election_timeout_ns.0,
            ),
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn check_quorum(self, node: &RaftNode) -> Option<bool> {
        (self == Self::LeaseNeverEnds).then_some(matches!(node.role, Role::Leader(_)))
    }

    #[cold]
    pub(crate) fn wait_for_predecessor(self, _: &RaftNode) -> Option<()> {
        matches!(self, Self::LeaseOutlivesTransfer | Self::LateTransferBreaksLease).then_some(())
    }

    #[cold]
    pub(crate) fn clock_went_back(self, node: &mut RaftNode, now: LocalTime) -> Option<()> {
        let (Self::LeaseSurvivesClockGoingBack, Role::Leader(leader)) = (self, &node.role) else {
            return None;
        };
        let start = leader.lease_start;
        correctly(node, |node| node.clock_went_back(now));
        if let Role::Leader(leader) = &mut node.role {
            leader.lease_start = start;
        }
        Some(())
    }
}
