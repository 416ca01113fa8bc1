//! The list of injected bugs: what each one does wrong, which property it breaks, and where it was reported.
//!
//! A row has the consequence as a doc comment, then the variant, its name, a property that it breaks, what is
//! wrong, and its source.

/// Defines [`Mutation`] from the rows of the catalogue.
macro_rules! catalogue {
    ($($set:ident {
        $($(#[$doc:meta])+ $bug:ident $name:literal breaks $property:literal: $what:literal, $source:literal;)*
    })*) => {
        /// A published bug that a node can have, to test that a tester finds it. Chosen by
        /// [`crate::Options`].
        ///
        /// Without the feature `mutations` this type has no values.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(feature = "mutations", repr(u8))]
        pub enum Mutation {
            $($(
                #[doc = concat!("Injected bug: ", $what, ". Breaks `", $property, "`. Source: ", $source, ".")]
                #[doc = ""]
                $(#[$doc])+
                $bug,
            )*)*
        }

        impl Mutation {
            $(
                /// A set of injected bugs, in the order of their numbers.
                ///
                /// `ALL` has those that a search must find. `FRESH` and `HELD_OUT` have others, which measure a
                /// search; `HELD_OUT` must not be used to tune it.
                pub const $set: [Self; <[&str]>::len(&[$($name),*])] = [$(Self::$bug),*];
            )*

            /// The name, in `snake_case`, as read by [`Mutation::from_str`](core::str::FromStr::from_str).
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $($(Self::$bug => $name,)*)* }
            }

            /// The name of a property that the bug breaks. It may break others too, or earlier.
            #[must_use]
            pub const fn breaks(self) -> &'static str {
                match self { $($(Self::$bug => $property,)*)* }
            }

            /// What is wrong, as a sentence without a full stop.
            #[must_use]
            pub const fn what(self) -> &'static str {
                match self { $($(Self::$bug => $what,)*)* }
            }

            /// Where the bug was reported, or the rule that it breaks.
            #[must_use]
            pub const fn source(self) -> &'static str {
                match self { $($(Self::$bug => $source,)*)* }
            }
        }
    };
}

#[cfg(not(feature = "mutations"))]
catalogue! { ALL {} FRESH {} HELD_OUT {} }

#[cfg(feature = "mutations")]
catalogue_with_fresh_bugs! {
    /// The term is persisted and the vote is not, so the node votes again in the same term after a restart.
    VoteNotPersisted "vote_not_persisted" breaks "durable_vote":
        "a vote for another node is granted without being persisted",
        "MIT 6.5840 lab 2C";
    /// After a restart it may campaign again in the same term, or vote for another candidate in it.
    CandidacyNotPersisted "candidacy_not_persisted" breaks "message_sanity":
        "a candidate does not persist its new term and its vote for itself",
        "eliben/raft PR #26 (f596df0)";
    /// After a restart the node is back in a term that it had left, and follows leaders of that term.
    TermNotPersistedOnStepDown "term_not_persisted_on_step_down" breaks "message_sanity":
        "a term adopted from a message is not persisted",
        "eliben/raft 0ae7b34";
    /// It may then vote for another candidate in the same term.
    VoteForgottenOnStepDown "vote_forgotten_on_step_down" breaks "durable_vote":
        "a candidate that steps down within its term forgets its vote",
        "CCF #8091, #8094; hazelcast #16643";
    /// A duplicated message counts as a second vote.
    DuplicateVotesCounted "duplicate_votes_counted" breaks "election_safety":
        "a candidate counts responses instead of voters",
        "ktoso/akka-raft #45";
    /// Those voters may have voted for another candidate in this term.
    StaleTermVotesCounted "stale_term_votes_counted" breaks "election_safety":
        "a candidate counts votes granted in an earlier term",
        "ktoso/akka-raft #46; eliben/raft TestStaleVoteReplyIgnored";
    /// It counts that vote, and may grant another one in the same term.
    NoVoteForItself "no_vote_for_itself" breaks "durable_vote":
        "a candidate does not record its vote for itself after a pre-vote",
        "vesoft-inc/nebula #3415";
    /// A long stale log wins the election, and overwrites committed entries.
    UpToDateByIndexOnly "up_to_date_by_index_only" breaks "leader_completeness":
        "a voter compares the lengths of the logs, not their last terms",
        "Raft, section 5.4.1";
    /// The first candidate wins, and may overwrite committed entries.
    LogsNotCompared "logs_not_compared" breaks "leader_completeness":
        "a voter does not compare the logs",
        "Raft, section 5.4.1; MIT 6.5840 students' guide";
    /// If all logs are equal, no leader is ever elected.
    EqualLogRefused "equal_log_refused" breaks "convergence":
        "a voter refuses a candidate whose log equals its own",
        "etcd TestIsUpToDate; openraft a48a3282 blocked elections by a similar comparison";
    /// A granted pre-vote counts as a vote.
    VotesOfPreVoteKept "votes_of_pre_vote_kept" breaks "election_safety":
        "a candidate keeps the votes of its pre-vote",
        "etcd #8334; raft-rs #83, #84";
    /// After a crash the node has forgotten the vote, and votes again.
    VoteAnsweredBeforeDurable "vote_answered_before_durable" breaks "message_sanity":
        "a vote is sent before it is durable",
        "Raft, figure 2: persistent state is updated before responding";
    /// Elections never stop.
    LeaderNotHeard "leader_not_heard" breaks "convergence":
        "a follower does not reset its election timer when it hears from the leader",
        "MIT 6.5840 students' guide";
    /// A candidate whose term lags behind never learns of a later one.
    PreVoteNotRefused "pre_vote_not_refused" breaks "convergence":
        "a voter answers a pre-vote only if it grants it",
        "etcd #8243; canonical/raft #279";
    /// With `check_quorum`, a node of a later term can then neither lead nor follow.
    LaterTermNotTold "later_term_not_told" breaks "convergence":
        "a follower does not answer a leader of an earlier term",
        "etcd #5468";
    /// Another leader is elected within the lease.
    LeaseNotHeldUp "lease_not_held_up" breaks "read_safety":
        "a voter grants a vote although the leader that it has just heard from may hold a lease",
        "sofa-jraft #26; Ongaro's thesis, 6.4.1";
    /// It may vote again in a term in which it has voted (MIT 6.5840 students' guide).
    EarlierTermFollowed "earlier_term_followed" breaks "monotonic_durable_term":
        "a node follows a leader of an earlier term, and goes back to that term",
        "Raft, figure 2, AppendEntries rule 1";
    /// Another leader may still overwrite the entry; then `leader_completeness` breaks too.
    PriorTermCommitByCounting "prior_term_commit_by_counting" breaks "commit_legality":
        "a leader commits an entry of an earlier term by counting replicas",
        "logcabin #44; canonical/raft #220; Raft figure 8";
    /// A late or duplicated message removes entries that the follower has acknowledged.
    TruncateOnAnyAppend "truncate_on_any_append" breaks "no_truncation_below_commit":
        "a follower removes all entries after prev_log_index on any AppendEntries",
        "openraft 9540c904; raftos #26";
    /// It commits entries that another leader left in its log.
    CommitNotCapped "commit_not_capped" breaks "state_machine_safety":
        "a follower commits up to the end of its log, not up to the last entry of the message",
        "Raft figure 2, AppendEntries rule 5; CCF follower_overcommit_partial_verified";
    /// The leader counts entries as replicated that another leader left there.
    WholeLogAcknowledged "whole_log_acknowledged" breaks "commit_legality":
        "a follower acknowledges its whole log, not just the entries of the message",
        "CCF #6001";
    /// It acknowledges entries that it does not have.
    HeartbeatNotCompared "heartbeat_not_compared" breaks "message_sanity":
        "a follower accepts an AppendEntries without entries without comparing the logs",
        "openraft 6202138f";
    /// The new entries may follow a different history.
    PrevTermNotCompared "prev_term_not_compared" breaks "log_matching":
        "a follower checks that it has an entry at prev_log_index, but not its term",
        "Raft, figure 2, AppendEntries rule 2";
    /// It appends only the entries beyond the end of its log.
    ConflictKept "conflict_kept" breaks "log_matching":
        "a follower keeps entries that conflict with the leader's",
        "Raft, figure 2, AppendEntries rule 3";
    /// Until the next message, committed entries count as uncommitted.
    CommitGoesBack "commit_goes_back" breaks "commit_monotonic":
        "a follower adopts the commit index of a late message although it is lower",
        "etcd #1717; PySyncObj #166";
    /// They may be committed.
    LeaderDropsUncommitted "leader_drops_uncommitted" breaks "leader_append_only":
        "a new leader removes the entries that it does not know to be committed",
        "Raft, figure 3: a leader never deletes entries in its log";
    /// If the leader crashes, entries that it has counted are lost.
    OwnLogCountedEarly "own_log_counted_early" breaks "commit_legality":
        "a leader counts its own log as stored before it is durable",
        "etcd #14370";
    /// If the follower crashes, entries that the leader has counted are lost.
    AppendAnsweredBeforeDurable "append_answered_before_durable" breaks "message_sanity":
        "entries are acknowledged before they are durable",
        "Raft, figure 2: persistent state is updated before responding";
    /// The follower may simply lag behind.
    FarCommitPanics "far_commit_panics" breaks "no_panic":
        "a follower panics at a commit index beyond its log",
        "etcd #16220; etcd-io/raft #25";
    /// Entries that were lost on the way are never sent again.
    RejectionsIgnored "rejections_ignored" breaks "convergence":
        "a leader does not back up when a follower rejects an AppendEntries",
        "Raft, section 5.3: after a rejection, the leader decrements nextIndex and retries";
    /// A leader that was deposed without knowing it serves stale data.
    ReadNotConfirmed "read_not_confirmed" breaks "read_safety":
        "a leader serves a read without confirming that it still leads",
        "deventlab/d-engine #381; Ongaro's thesis, 6.4, step 3";
    /// It does not know yet which entries are committed.
    ReadBeforeOwnCommit "read_before_own_commit" breaks "read_safety":
        "a leader serves a read before it has committed an entry of its own term",
        "etcd #7331; redisraft #19, #22; tikv #6340, #9239";
    /// Another leader may have been elected since those messages.
    ReadJoinsOldRound "read_joins_old_round" breaks "read_safety":
        "a read is confirmed by responses to messages that were sent before it began",
        "Ongaro's thesis, 6.4, step 3";
    /// That leader may lead again, and each term numbers its rounds from 1.
    EarlierRoundAnswered "earlier_round_answered" breaks "read_safety":
        "a follower answers a leader of an earlier term with its own term and that leader's round",
        "this crate, found by Seaworthy's search";
    /// The follower may lag behind or be cut off.
    FollowerReadsAlone "follower_reads_alone" breaks "read_safety":
        "a follower serves a read without asking the leader",
        "openraft #157; Ongaro's thesis, 6.4";
    /// If links fail in one direction only, it breaks `convergence` too.
    LeaseNeverEnds "lease_never_ends" breaks "read_safety":
        "a leader that once had a lease trusts it forever, even if it hears from no quorum",
        "sofa-jraft #25";
    /// The voters started to wait earlier than that.
    LeaseFromAnswer "lease_from_answer" breaks "read_safety":
        "a lease starts when the responses arrive, not when the requests were sent",
        "Ongaro's thesis, 6.4.1";
    /// No voter holds back its vote in that election.
    LeaseOutlivesTransfer "lease_outlives_transfer" breaks "read_safety":
        "a leader trusts its lease after it has told another node to campaign",
        "tikv #1593; Ongaro's thesis, 6.4.1";
    /// The change may start from a configuration that another leader has replaced; then two majorities need
    /// not overlap.
    ChangeBeforeOwnCommit "change_before_own_commit" breaks "config_safety":
        "a leader changes the configuration before it has committed an entry of its own term",
        "Ongaro, raft-dev, July 2015; atomix/copycat #23";
    /// Two majorities need not overlap.
    ChangesOverlap "changes_overlap" breaks "config_safety":
        "a leader changes the configuration while the last change is not committed",
        "Ongaro's thesis, 4.1";
    /// A majority of the old voters may decide otherwise.
    JointIsNew "joint_is_new" breaks "commit_legality":
        "a joint configuration needs only a majority of the new voters",
        "Raft, section 6";
    /// A server must fall back to the previous configuration.
    MembersNotTakenBack "members_not_taken_back" breaks "config_safety":
        "a configuration stays in force although its entry was removed from the log",
        "Ongaro's thesis, 4.1";
    /// Without that vote, no candidate may be able to win.
    LearnerRefusesVote "learner_refuses_vote" breaks "convergence":
        "a node that does not know yet that it is a voter refuses to vote",
        "etcd #10998; raft-rs #58";
    /// The latest configuration may not be committed, and may be rolled back.
    SnapshotOfLatestMembers "snapshot_of_latest_members" breaks "snapshot_consistency":
        "a snapshot holds the latest configuration, not the one at its last entry",
        "Raft, section 7";
    /// It counts majorities of a configuration that is no longer in force.
    MembersNotInstalled "members_not_installed" breaks "config_safety":
        "a node that installs a snapshot keeps its old configuration",
        "Raft, section 7";
    /// The entries in between are neither in the snapshot nor in the log.
    CompactedBeyondSnapshot "compacted_beyond_snapshot" breaks "state_order":
        "the log is compacted up to the last applied entry, not up to the snapshot",
        "redisraft #43";
    /// Entries that were committed since are lost.
    OldSnapshotInstalled "old_snapshot_installed" breaks "no_truncation_below_commit":
        "a node installs a snapshot that is older than its commit index",
        "etcd-io/raft `restore` ignores such a snapshot";
    /// The result is no valid snapshot, and the host refuses it.
    PartsInAnyOrder "parts_in_any_order" breaks "convergence":
        "a chunk of a snapshot is appended whatever its offset",
        "openraft 2eccb9e1";
    /// A leader then counts entries of its own log that are not durable.
    TailSurvivesInstall "tail_survives_install" breaks "commit_legality":
        "the old log still counts as durable after a snapshot has replaced it",
        "openraft 674e78aa, 21684bbd";
    /// The follower gets no later entries.
    SnapshotNeverDone "snapshot_never_done" breaks "convergence":
        "a leader keeps sending a snapshot that the follower already has",
        "etcd #10308";
    /// The follower lags behind forever.
    SnapshotNotSent "snapshot_not_sent" breaks "convergence":
        "a leader sends nothing to a follower that needs a snapshot",
        "openraft #1828";
    /// The voters do not expect a learner to lead.
    LearnerCampaigns "learner_campaigns" breaks "candidate_is_voter":
        "a node without a vote starts elections",
        "Ongaro's thesis, 4.2.1";
    /// On an idle cluster the read is neither served nor refused.
    ReadWaitsForWrite "read_waits_for_write" breaks "availability":
        "a read at a new leader waits until a client happens to write",
        "Ongaro's thesis, 6.4";
    /// With CheckQuorum, slow disks of followers depose a healthy leader.
    HeartbeatWaitsForDisk "heartbeat_waits_for_disk" breaks "leader_stability":
        "a follower answers heartbeats only when all its writes are durable",
        "Seaworthy's own node at 499fc97";
    /// While clients write, each snapshot is outdated when it arrives.
    CompactsDuringSnapshot "compacts_during_snapshot" breaks "catch_up":
        "a leader compacts the entries that follow a snapshot which it is still sending",
        "Seaworthy's own node at 499fc97";
    /// The cluster has no leader for an election timeout.
    LeavesWithoutSuccessor "leaves_without_successor" breaks "planned_change":
        "a removed leader steps down without handing over",
        "Ongaro's thesis, 4.2.2";
    /// Its log grows without a bound.
    NoBackPressure "no_back_pressure" breaks "bounded_state":
        "a node keeps taking entries although its state machine applies none",
        "Seaworthy's own node at 499fc97";
    /// A dead follower costs as much bandwidth as the entries are large.
    ProbeWithEveryHeartbeat "probe_with_every_heartbeat" breaks "resend_limit":
        "a leader sends the entries of an unanswered probe again with every heartbeat",
        "Seaworthy's own node at 499fc97";
    /// A slow follower's queue grows with the load.
    InFlightNotCounted "in_flight_not_counted" breaks "in_flight_limit":
        "a leader ignores its limits for unacknowledged entries",
        "etcd-io/raft `Inflights` enforces them";
}
