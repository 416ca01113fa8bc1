//! The list of fresh bugs, with rows like those of the main catalogue.

/// Defines the catalogue from the given rows, followed by the fresh and the held-out bugs.
macro_rules! catalogue_with_fresh_bugs {
    ($($listed:tt)*) => {
        catalogue! {
            ALL { $($listed)* }
            FRESH {
                /// A long old log and a short new one refuse each other forever.
                ShorterLogRefused "shorter_log_refused" breaks "convergence":
                    "a voter refuses a shorter log even if its last term is later",
                    "openraft a48a3282";
                /// The leader may have committed more than the voter knows.
                VoteComparesCommittedLog "vote_compares_committed_log" breaks "leader_completeness":
                    "a voter compares the candidate's log with the committed part of its own",
                    "Raft, section 5.4.1";
                /// Votes of different terms add up to a majority.
                VotesKeptForNextElection "votes_kept_for_next_election" breaks "election_safety":
                    "a candidate that campaigns again keeps the votes of its last election",
                    "Raft, section 5.2";
                /// It leads a term in which it was not elected.
                LateRefusalKeepsLeader "late_refusal_keeps_leader" breaks "message_sanity":
                    "a leader adopts the later term of a late vote response without stepping down",
                    "Raft, section 5.1";
                /// While learners are down, no leader stays.
                CheckQuorumNeedsLearners "check_quorum_needs_learners" breaks "convergence":
                    "a leader steps down unless a majority of all members answers, learners included",
                    "Ongaro's thesis, 4.2.1 and 6.2";
                /// It stays in its term, and may vote in it again.
                PreVoteClearsVote "pre_vote_clears_vote" breaks "durable_vote":
                    "a node forgets its vote when it starts a pre-vote",
                    "Ongaro's thesis, 9.6";
                /// Its log may have other entries at those indexes now.
                EarlierTermAckCounted "earlier_term_ack_counted" breaks "commit_legality":
                    "a leader counts an acknowledgement from an earlier term",
                    "Raft, section 5.1; MIT 6.5840 students' guide";
                /// The entries before it may conflict, and are never repaired.
                RejectionSetsMatch "rejection_sets_match" breaks "convergence":
                    "a leader takes the end of a short log, named in a rejection, as matching",
                    "CCF #5991";
                /// The end of that log may come from another leader.
                BacklogAcksUncheckedLog "backlog_acks_unchecked_log" breaks "commit_legality":
                    "a follower under back pressure acknowledges its durable log without comparing it",
                    "Raft, figure 2, AppendEntries rule 2; compare CCF #6001";
                /// It applies entries that another leader left in its log.
                ReadIndexCommitsUnchecked "read_index_commits_unchecked" breaks "state_machine_safety":
                    "a follower commits up to a read index without checking that its log matches",
                    "Raft, figure 2, AppendEntries rule 5";
                /// A node that already knew the term forgets its vote in a crash.
                VotePersistedOnlyWithTerm "vote_persisted_only_with_term" breaks "durable_vote":
                    "a vote is persisted only if the same request also changes the term",
                    "Raft, figure 2; compare hashicorp/raft #661";
                /// The follower acknowledges entries that are not on its disk.
                OldWriteConfirmsNewEntries "old_write_confirms_new_entries" breaks "commit_legality":
                    "a write of entries that were replaced meanwhile marks their replacements as durable",
                    "Raft, figure 2; compare openraft #1960";
                /// The vote may not be durable yet.
                RepeatedVoteSentAtOnce "repeated_vote_sent_at_once" breaks "message_sanity":
                    "a voter answers a repeated request of its candidate at once",
                    "Raft, figure 2: persistent state is updated before responding";
                /// A term that arrives with a snapshot is not durable.
                SnapshotWriteOmitsTerm "snapshot_write_omits_term" breaks "message_sanity":
                    "a write that stores a snapshot leaves out the term and the vote",
                    "Raft, figure 2: persistent state is updated before responding";
                /// Entries that the log keeps behind the snapshot are applied twice.
                RestartReplaysKeptEntries "restart_replays_kept_entries" breaks "state_machine_safety":
                    "a node that restarts applies its log from the first entry, not from the snapshot",
                    "Raft, section 7";
                /// It counts majorities of a configuration that was replaced.
                RestartUsesSnapshotMembers "restart_uses_snapshot_members" breaks "config_safety":
                    "a node that restarts from a snapshot ignores the configurations in its log",
                    "Ongaro's thesis, 4.1";
                /// It commits its own conflicting entries instead.
                SnapshotMatchedByIndex "snapshot_matched_by_index" breaks "state_machine_safety":
                    "a follower skips a snapshot if its log is long enough, whatever the terms",
                    "RedisLabs/raft #49; hashicorp/raft #704";
                /// It never sends the entries between the two.
                SnapshotAckMeansLatest "snapshot_ack_means_latest" breaks "convergence":
                    "a leader takes the acknowledgement of a snapshot for that of its latest snapshot",
                    "Raft, section 7; MIT 6.5840 students' guide";
                /// They end up at the wrong indexes.
                CompactedEntriesAppendedAgain "compacted_entries_appended_again" breaks "log_matching":
                    "a follower places entries that start below its snapshot right after the snapshot",
                    "RedisLabs/raft #49";
                /// A slow state machine has not applied that entry yet.
                SnapshotLabelledAhead "snapshot_labelled_ahead" breaks "snapshot_consistency":
                    "a snapshot gets the index of the last entry handed to the state machine",
                    "Raft, section 7";
                /// The voters elect a node that never had a vote.
                LearnerElectedDuringChange "learner_elected_during_change" breaks "candidate_is_voter":
                    "a learner campaigns while its latest configuration is not committed",
                    "hashicorp/raft #483";
                /// The old and the new voters can then decide separately.
                InheritedJointLeftEarly "inherited_joint_left_early" breaks "config_safety":
                    "a new leader leaves a joint configuration without waiting for its commit",
                    "Raft, section 6";
                /// Until the removal is committed, its log may be the only one that can win.
                RemovedNodeNeverCampaigns "removed_node_never_campaigns" breaks "convergence":
                    "a node stops campaigning as soon as its log holds its own removal",
                    "Ongaro's thesis, 4.2.2; CCF #5919";
                /// A follower that catches up stays in an old configuration.
                OneChangePerAppend "one_change_per_append" breaks "config_safety":
                    "a follower notes only the first configuration among the entries of a message",
                    "Ongaro's thesis, 4.1";
                /// It never gets the entry that added this leader.
                UnknownLeaderIgnored "unknown_leader_ignored" breaks "convergence":
                    "a member ignores entries from a leader that is not in its configuration",
                    "Ongaro's thesis, 4.1";
                /// The message may be older than its demotion or removal.
                DemotedSuccessorCampaigns "demoted_successor_campaigns" breaks "candidate_is_voter":
                    "a node obeys a TimeoutNow although it has lost its vote",
                    "compare hashicorp/raft #398";
                /// If the successor is down, the leader refuses commands forever.
                TransferDeadlineRenewed "transfer_deadline_renewed" breaks "convergence":
                    "a leader restarts the deadline of a transfer with every heartbeat",
                    "Ongaro's thesis, 3.10";
                /// A deposed leader that reaches a learner serves stale data.
                LearnerConfirmsRead "learner_confirms_read" breaks "read_safety":
                    "the responses of learners count towards the quorum that confirms a read",
                    "Ongaro's thesis, 4.2.1 and 6.4";
                /// The other voters may have elected another leader.
                RemovedLeaderConfirmsRead "removed_leader_confirms_read" breaks "read_safety":
                    "a leader that has lost its vote counts itself when it confirms a read",
                    "Ongaro's thesis, 4.2.2 and 6.4; compare RedisLabs/raft #5";
                /// That voter may be another node, or the old voters may still count.
                SingleVoterSkipsConfirmation "single_voter_skips_confirmation" breaks "read_safety":
                    "a leader skips the confirmation of reads if the new configuration has one voter",
                    "Ongaro's thesis, 6.4; etcd #10589 describes the shortcut";
                /// The later ones may have begun after another leader was elected.
                ConfirmationReleasesLaterReads "confirmation_releases_later_reads" breaks "read_safety":
                    "the confirmation of the oldest read releases all waiting reads",
                    "compare etcd #20418";
                /// A lagging follower serves the read without waiting for the missing entries.
                ReadIndexCappedAtOwnLog "read_index_capped_at_own_log" breaks "read_safety":
                    "a follower lowers a read index to the end of its own log",
                    "Ongaro's thesis, 6.4";
                /// A lease that has expired becomes valid again.
                LeaseSurvivesClockGoingBack "lease_survives_clock_going_back" breaks "read_safety":
                    "a leader keeps its lease when it sees its clock go back",
                    "tikv #964";
                /// Another leader is elected within the lease.
                RestartEndsLeasePromise "restart_ends_lease_promise" breaks "read_safety":
                    "a node votes right after a restart, although a lease may rest on it",
                    "Ongaro's thesis, 6.4.1";
                /// A TimeoutNow can arrive after the leader has given up the transfer.
                LateTransferBreaksLease "late_transfer_breaks_lease" breaks "read_safety":
                    "a successor leads without an answer of the old leader, which may have resumed its lease",
                    "raft-rs #234; etcd #12704";
                /// With a slow clock it outlasts the promises of the voters.
                LeaseIgnoresDrift "lease_ignores_drift" breaks "read_safety":
                    "a lease lasts a whole election timeout, without a margin for clock drift",
                    "Ongaro's thesis, 6.4.1; sofa-jraft #34";
            }
            HELD_OUT {
                /// Every candidate with an entry looks more up to date.
                LastTermLostByCompaction "last_term_lost_by_compaction" breaks "leader_completeness":
                    "a voter whose whole log is compacted takes its last term for zero",
                    "Raft, section 7";
                /// The flag of a transfer should override only the protection of a live leader.
                ForcedRequestOverridesVote "forced_request_overrides_vote" breaks "durable_vote":
                    "a voter grants the request of a chosen successor although it has voted in that term",
                    "Ongaro's thesis, 3.10 and 4.2.3";
                /// An entry of an earlier term is committed before one of this term reaches a quorum.
                CommitChecksLastTerm "commit_checks_last_term" breaks "commit_legality":
                    "a leader checks the term of its last entry, not of the entry that it commits",
                    "Raft, section 5.4.2";
                /// The first ones of them may be committed.
                ConflictingTermRemoved "conflicting_term_removed" breaks "no_truncation_below_commit":
                    "a follower that rejects a message removes all its entries of the conflicting term",
                    "Raft, section 5.3";
                /// If all those messages were lost, the follower gets no more entries.
                FullWindowNeverFreed "full_window_never_freed" breaks "convergence":
                    "a leader ignores rejections while its window of messages in flight is full",
                    "etcd #14633";
                /// Their write may not be durable yet.
                RepeatedAppendAckedAtOnce "repeated_append_acked_at_once" breaks "message_sanity":
                    "a follower acknowledges at once entries that are already in its log",
                    "Raft, figure 2: persistent state is updated before responding";
                /// It may vote for another candidate in the same term.
                OwnVoteDroppedAtRestart "own_vote_dropped_at_restart" breaks "durable_vote":
                    "a node that restarts gives up its candidacy along with its vote for itself",
                    "Raft, figure 2: votedFor is persistent";
                /// It loses later entries that it has acknowledged.
                SnapshotDropsMatchingTail "snapshot_drops_matching_tail" breaks "leader_completeness":
                    "a follower replaces its log by a snapshot although it has the snapshot's last entry",
                    "etcd #1763";
                /// A follower that restarts during the transfer never gets the first chunks again.
                SnapshotOffsetNeverRewinds "snapshot_offset_never_rewinds" breaks "convergence":
                    "a leader never goes back to an earlier chunk of a snapshot",
                    "compare openraft 2eccb9e1";
                /// A node that starts from it needs no majority of the old voters.
                SnapshotOmitsOutgoingVoters "snapshot_omits_outgoing_voters" breaks "snapshot_consistency":
                    "a snapshot of a joint configuration holds only the new voters",
                    "Raft, sections 6 and 7";
                /// It commits entries that no majority of the voters has.
                RemovedLeaderCountsOwnLog "removed_leader_counts_own_log" breaks "commit_legality":
                    "a leader that has lost its vote still counts its own log for commits",
                    "RedisLabs/raft #5";
                /// That need not be a majority of each half.
                JointVotesPooled "joint_votes_pooled" breaks "election_safety":
                    "a candidate in a joint configuration wins with a majority of all voters together",
                    "Raft, section 6; compare redpanda #4187";
                /// A lagging member inherits the index of its neighbour, and never gets the entries below it.
                MatchIndexesNotMoved "match_indexes_not_moved" breaks "convergence":
                    "a leader keeps the match indexes in their slots when the list of members changes",
                    "Raft, figure 2: a matchIndex for each server";
                /// The leader may have given up the transfer and committed more.
                SuccessorLogTrusted "successor_log_trusted" breaks "leader_completeness":
                    "a voter does not compare the logs in an election that a transfer started",
                    "Ongaro's thesis, 3.10";
                /// The old voters may have elected another leader.
                NewVotersConfirmRead "new_voters_confirm_read" breaks "read_safety":
                    "in a joint configuration the new voters alone confirm a read",
                    "Raft, section 6; Ongaro's thesis, 6.4";
                /// The later ones may have begun after the leader chose that index.
                ReadIndexSharedByLaterReads "read_index_shared_by_later_reads" breaks "read_safety":
                    "a follower uses one read index for all reads that it has forwarded",
                    "Ongaro's thesis, 6.4";
                /// Only its own reads wait until it knows the commit index.
                FollowerReadBeforeOwnCommit "follower_read_before_own_commit" breaks "read_safety":
                    "a new leader answers the reads of followers before it has committed an entry of its term",
                    "tikv #9351";
                /// The voters can elect another leader within that lease.
                LearnerRenewsLease "learner_renews_lease" breaks "read_safety":
                    "the responses of learners count towards the quorum that renews a lease",
                    "Ongaro's thesis, 4.2.1 and 6.4.1";
                /// Its vote for itself elects it within the lease.
                CampaignEndsLeasePromise "campaign_ends_lease_promise" breaks "read_safety":
                    "a node that is told to campaign does so although a lease may rest on it",
                    "Ongaro's thesis, 6.4.1";
            }
        }
    };
}
