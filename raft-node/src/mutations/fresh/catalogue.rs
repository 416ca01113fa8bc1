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
            HELD_OUT {}
        }
    };
}
