//! What the second version added to `raft_node`.

mod root {
    use raft_node::{BadConfiguration, Config, Configuration, Durable, LocalTime, Message, Mutation, NO_ROUND, NodeId, Options,
        Outputs, RaftNode, Refusal, WITHOUT_QUORUM};
    const _: [Mutation; 63] = [Mutation::LearnerCampaigns, Mutation::ReadWaitsForWrite, Mutation::HeartbeatWaitsForDisk,
        Mutation::CompactsDuringSnapshot, Mutation::LeavesWithoutSuccessor, Mutation::NoBackPressure,
        Mutation::ProbeWithEveryHeartbeat, Mutation::InFlightNotCounted, Mutation::ShorterLogRefused,
        Mutation::VoteComparesCommittedLog, Mutation::VotesKeptForNextElection, Mutation::LateRefusalKeepsLeader,
        Mutation::CheckQuorumNeedsLearners, Mutation::PreVoteClearsVote, Mutation::EarlierTermAckCounted,
        Mutation::RejectionSetsMatch, Mutation::BacklogAcksUncheckedLog, Mutation::ReadIndexCommitsUnchecked,
        Mutation::VotePersistedOnlyWithTerm, Mutation::OldWriteConfirmsNewEntries, Mutation::RepeatedVoteSentAtOnce,
        Mutation::SnapshotWriteOmitsTerm, Mutation::RestartReplaysKeptEntries, Mutation::RestartUsesSnapshotMembers,
        Mutation::SnapshotMatchedByIndex, Mutation::SnapshotAckMeansLatest, Mutation::CompactedEntriesAppendedAgain,
        Mutation::SnapshotLabelledAhead, Mutation::LearnerElectedDuringChange, Mutation::InheritedJointLeftEarly,
        Mutation::RemovedNodeNeverCampaigns, Mutation::OneChangePerAppend, Mutation::UnknownLeaderIgnored,
        Mutation::DemotedSuccessorCampaigns, Mutation::TransferDeadlineRenewed, Mutation::LearnerConfirmsRead,
        Mutation::RemovedLeaderConfirmsRead, Mutation::SingleVoterSkipsConfirmation, Mutation::ConfirmationReleasesLaterReads,
        Mutation::ReadIndexCappedAtOwnLog, Mutation::LeaseSurvivesClockGoingBack, Mutation::RestartEndsLeasePromise,
        Mutation::LateTransferBreaksLease, Mutation::LeaseIgnoresDrift, Mutation::LastTermLostByCompaction,
        Mutation::ForcedRequestOverridesVote, Mutation::CommitChecksLastTerm, Mutation::ConflictingTermRemoved,
        Mutation::FullWindowNeverFreed, Mutation::RepeatedAppendAckedAtOnce, Mutation::OwnVoteDroppedAtRestart,
        Mutation::SnapshotDropsMatchingTail, Mutation::SnapshotOffsetNeverRewinds, Mutation::SnapshotOmitsOutgoingVoters,
        Mutation::RemovedLeaderCountsOwnLog, Mutation::JointVotesPooled, Mutation::MatchIndexesNotMoved,
        Mutation::SuccessorLogTrusted, Mutation::NewVotersConfirmRead, Mutation::ReadIndexSharedByLaterReads,
        Mutation::FollowerReadBeforeOwnCommit, Mutation::LearnerRenewsLease, Mutation::CampaignEndsLeasePromise];
    const _: &[Mutation] = &Mutation::FRESH;
    const _: &[Mutation] = &Mutation::HELD_OUT;
    fn options_fields(it: &Options) { let _: &u64 = &it.catch_up_keep; let _: &u64 = &it.unapplied_entries_max; }
    const _: fn() -> Options = Options::production;
    const _: fn(Config, &Durable, LocalTime, &mut Outputs) -> RaftNode = RaftNode::start_repairing;
    const _: fn(&mut RaftNode, LocalTime, NodeId, &mut Message, &mut Outputs) = RaftNode::step_message;
    const _: [Refusal; 1] = [Refusal::TooMuchUnapplied];
    const _: u64 = WITHOUT_QUORUM;
}

mod wal {
    use raft_node::wal::{Sink, Wal};
    const _: fn(&mut Wal, &[u8]) = Wal::set_metadata;
    const _: fn(&Wal) -> &[u8] = Wal::metadata;
    fn wal_persist_with_log(it: &mut Wal, id: raft_node::PersistId, write: &raft_node::Write, a3: ((raft_node::LogIndex,
        raft_node::Term), &[raft_node::Entry]), sink: &mut impl Sink) { Wal::persist_with_log(it, id, write, a3, sink) }
}
