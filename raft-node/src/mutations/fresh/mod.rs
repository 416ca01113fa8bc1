//! Fresh bugs: written without knowledge of the random search, to measure how well it finds unknown bugs.
//!
//! `catalogue` lists them. Each one is a type that implements the rules that it gets wrong, and has a scenario in
//! `benches/scoreboard/` that shows it.

#[macro_use]
mod catalogue;
mod configuration;
mod elections;
mod held_out;
mod hooks;
mod leases;
mod persistence;
mod reads;
mod replication;
mod snapshots;
mod transfer;

use super::Mutation;
use crate::node::RaftNode;
use crate::progress::Progress;
use crate::quorum::majority;
use crate::role::Role;
use crate::types::NodeId;
use hooks::Rules;

impl Mutation {
    /// Returns the wrong rules of a bug that is not in [`Mutation::ALL`].
    pub(super) fn rules(self) -> Option<&'static dyn Rules> {
        Some(match self {
            Self::ShorterLogRefused => &elections::ShorterLogRefused,
            Self::VoteComparesCommittedLog => &elections::VoteComparesCommittedLog,
            Self::VotesKeptForNextElection => &elections::VotesKeptForNextElection,
            Self::LateRefusalKeepsLeader => &elections::LateRefusalKeepsLeader,
            Self::CheckQuorumNeedsLearners => &elections::CheckQuorumNeedsLearners,
            Self::PreVoteClearsVote => &elections::PreVoteClearsVote,
            Self::EarlierTermAckCounted => &replication::EarlierTermAckCounted,
            Self::RejectionSetsMatch => &replication::RejectionSetsMatch,
            Self::BacklogAcksUncheckedLog => &replication::BacklogAcksUncheckedLog,
            Self::ReadIndexCommitsUnchecked => &replication::ReadIndexCommitsUnchecked,
            Self::VotePersistedOnlyWithTerm => &persistence::VotePersistedOnlyWithTerm,
            Self::OldWriteConfirmsNewEntries => &persistence::OldWriteConfirmsNewEntries,
            Self::RepeatedVoteSentAtOnce => &persistence::RepeatedVoteSentAtOnce,
            Self::SnapshotWriteOmitsTerm => &persistence::SnapshotWriteOmitsTerm,
            Self::RestartReplaysKeptEntries => &persistence::RestartReplaysKeptEntries,
            Self::RestartUsesSnapshotMembers => &persistence::RestartUsesSnapshotMembers,
            Self::SnapshotMatchedByIndex => &snapshots::SnapshotMatchedByIndex,
            Self::SnapshotAckMeansLatest => &snapshots::SnapshotAckMeansLatest,
            Self::CompactedEntriesAppendedAgain => &snapshots::CompactedEntriesAppendedAgain,
            Self::SnapshotLabelledAhead => &snapshots::SnapshotLabelledAhead,
            Self::LearnerElectedDuringChange => &configuration::LearnerElectedDuringChange,
            Self::InheritedJointLeftEarly => &configuration::InheritedJointLeftEarly,
            Self::RemovedNodeNeverCampaigns => &configuration::RemovedNodeNeverCampaigns,
            Self::OneChangePerAppend => &configuration::OneChangePerAppend,
            Self::UnknownLeaderIgnored => &configuration::UnknownLeaderIgnored,
            Self::DemotedSuccessorCampaigns => &transfer::DemotedSuccessorCampaigns,
            Self::TransferDeadlineRenewed => &transfer::TransferDeadlineRenewed,
            Self::LearnerConfirmsRead => &reads::LearnerConfirmsRead,
            Self::RemovedLeaderConfirmsRead => &reads::RemovedLeaderConfirmsRead,
            Self::SingleVoterSkipsConfirmation => &reads::SingleVoterSkipsConfirmation,
            Self::ConfirmationReleasesLaterReads => &reads::ConfirmationReleasesLaterReads,
            Self::ReadIndexCappedAtOwnLog => &reads::ReadIndexCappedAtOwnLog,
            Self::LeaseSurvivesClockGoingBack => &leases::LeaseSurvivesClockGoingBack,
            Self::RestartEndsLeasePromise => &leases::RestartEndsLeasePromise,
            Self::LateTransferBreaksLease => &leases::LateTransferBreaksLease,
            Self::LeaseIgnoresDrift => &leases::LeaseIgnoresDrift,
            Self::LastTermLostByCompaction => &held_out::LastTermLostByCompaction,
            Self::ForcedRequestOverridesVote => &held_out::ForcedRequestOverridesVote,
            Self::CommitChecksLastTerm => &held_out::CommitChecksLastTerm,
            Self::ConflictingTermRemoved => &held_out::ConflictingTermRemoved,
            Self::FullWindowNeverFreed => &held_out::FullWindowNeverFreed,
            Self::RepeatedAppendAckedAtOnce => &held_out::RepeatedAppendAckedAtOnce,
            Self::OwnVoteDroppedAtRestart => &held_out::OwnVoteDroppedAtRestart,
            Self::SnapshotDropsMatchingTail => &held_out::SnapshotDropsMatchingTail,
            Self::SnapshotOffsetNeverRewinds => &held_out::SnapshotOffsetNeverRewinds,
            Self::SnapshotOmitsOutgoingVoters => &held_out::SnapshotOmitsOutgoingVoters,
            Self::RemovedLeaderCountsOwnLog => &held_out::RemovedLeaderCountsOwnLog,
            Self::JointVotesPooled => &held_out::JointVotesPooled,
            Self::MatchIndexesNotMoved => &held_out::MatchIndexesNotMoved,
            Self::SuccessorLogTrusted => &held_out::SuccessorLogTrusted,
            Self::NewVotersConfirmRead => &held_out::NewVotersConfirmRead,
            Self::ReadIndexSharedByLaterReads => &held_out::ReadIndexSharedByLaterReads,
            Self::FollowerReadBeforeOwnCommit => &held_out::FollowerReadBeforeOwnCommit,
            Self::LearnerRenewsLease => &held_out::LearnerRenewsLease,
            Self::CampaignEndsLeasePromise => &held_out::CampaignEndsLeasePromise,
            _ => return None,
        })
    }
}

/// Runs a rule without the bug, so that a hook can call the rule that it replaces.
fn correctly(node: &mut RaftNode, rule: impl FnOnce(&mut RaftNode)) {
    let bug = node.options.mutation.take();
    rule(node);
    node.options.mutation = bug;
}

/// Returns a value for each member that `counts`; nothing if the node does not lead.
fn values<T>(node: &RaftNode, counts: impl Fn(NodeId) -> bool, value: impl Fn(&Progress) -> T) -> Vec<T> {
    let Role::Leader(leader) = &node.role else { return Vec::new() };
    let members = node.members.ids().iter().zip(&leader.progress);
    members.filter(|(id, _)| counts(**id)).map(|(_, progress)| value(progress)).collect()
}

/// Returns the largest value that enough of `values` reach to make a majority of `voters`.
fn reached<T: Ord>(mut values: Vec<T>, voters: usize) -> Option<T> {
    values.sort_unstable();
    values.into_iter().nth_back(majority(voters) - 1)
}
