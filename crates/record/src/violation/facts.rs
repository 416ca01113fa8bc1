//! The table of rules. Files store the ids and the names of the fields, so neither may change.
//!
//! The word after the id says what needs the rule: a [`Necessity`], or an exception in `necessity.rs`.
//!
//! A field that only explains is an `Option`, because older files lack it, and `without_prose` removes it.

use super::conformance_rules::rules_with_conformance;
use super::fields::Fields;
use super::parts::Hindrance;
use super::{
    Anomaly, Data, Detail, DiskVote, Goal, Kept, Limit, LogChange, LogEnd, Mark, Mismatch, Necessity,
    NodeAction, Property, Quorum, RefusedWrite, Response, SecondLeader, Sighting, SnapshotSource,
};
use crate::raft::{Effect, Hash64, ReadKind, Stream};
use serde::{Deserialize, Serialize};
use sim_core::{DeathKind, ProcessId, Span, VirtualTime};

rules_with_conformance! {
    ElectionSafety {
        /// The node leads `term`, which `first` has led `since` that time.
        TwoLeaders "two_leaders" Safety {
            term: u64, first: ProcessId, since: VirtualTime, why: Option<SecondLeader>
        }
        /// The node leads `term` with only these `votes`.
        /// Those of `others` do not count: each has its voter and its term.
        TooFewVotes "too_few_votes" OWN_VOTE {
            term: u64, votes: Quorum, others: Option<Vec<(ProcessId, u64)>>
        }
        /// The program leads `term`, but has no vote in its configuration at `index`, and knows that.
        NonVoterLeads "non_voter_leads" Requested { term: u64, index: u64 }
    }
    DurableVote {
        /// The node decided for `second` in `term` after it had sent a vote for `first`.
        VoteAfterSentVote "vote_after_sent_vote" MOVED_VOTE { term: u64, first: ProcessId, second: ProcessId }
        /// The node decided for `second` in `term`, but its disk held a vote for `first`.
        VoteAfterDurableVote "vote_after_durable_vote" MOVED_VOTE {
            term: u64, first: ProcessId, second: ProcessId
        }
        /// The node decided for `first` and then for `second` in `term`, without a restart.
        VotedTwice "voted_twice" MOVED_VOTE { term: u64, first: ProcessId, second: ProcessId }
        /// The node sent votes for `first` and for `second` in `term`.
        SentTwoVotes "sent_two_votes" MOVED_VOTE { term: u64, first: ProcessId, second: ProcessId }
        /// The node sent a vote for `candidate` in `term` that its `disk` did not hold.
        VoteNotDurable "vote_not_durable" EARLY_REQUEST { term: u64, candidate: ProcessId, disk: DiskVote }
    }
    LeaderAppendOnly {
        /// The node leads `term` and dropped its entries from `index` to `last`.
        LeaderDroppedEntries "leader_dropped_entries" LATE_TRUNCATION {
            term: u64, change: LogChange, index: u64, last: u64
        }
    }
    LogMatching {
        /// The node appended at `index`, but its log starts after `base`.
        AppendBelowSnapshot "append_below_snapshot" Safety { index: u64, base: u64 }
        /// The node appended at `index`, but its log ends at `last`.
        GapInLog "gap_in_log" Safety { index: u64, last: u64 }
        /// The node appended an entry of `term` at `index`, after one of the higher `previous_term`.
        EntryTermDecreased "entry_term_decreased" Safety { index: u64, term: u64, previous_term: u64 }
        /// The node appended an entry of `term` at `index`, but is in the lower `node_term`.
        EntryFromFutureTerm "entry_from_future_term" LATE_TERM { index: u64, term: u64, node_term: u64 }
        /// The node has an entry of `term` at `index` that the leader of that term did not create.
        EntryWithoutLeader "entry_without_leader" LATE_WRITE {
            index: u64, term: u64, mismatch: Option<Mismatch>
        }
        /// The node had the entry of `term` at `index` before, but after different entries.
        LogChanged "log_changed" LOST_ENTRY { index: u64, term: u64, mismatch: Option<Mismatch> }
        /// The node and `other` have the entry of `term` at `index`, but after different entries.
        LogsDiffer "logs_differ" Safety {
            index: u64, term: u64, other: ProcessId, mismatch: Option<Mismatch>
        }
    }
    LeaderCompleteness {
        /// The node leads `term` without the entry at `index`, committed in the term `committed_in`.
        LeaderLacksEntry "leader_lacks_entry" Safety {
            term: u64, index: u64, committed_in: u64, mismatch: Option<Mismatch>
        }
        /// The program committed `index`, which is on no quorum of a recent configuration. `disks` are those
        /// of the latest.
        CommitWithoutVoters "commit_without_voters" Safety { index: u64, disks: Quorum }
    }
    StateMachineSafety {
        /// After `index`, the keys of the node differ from those of an independent model. `how` says in what.
        KeysDifferFromModel "keys_differ_from_model" Safety { index: u64, how: String }
        /// After the `command` at `index`, the test's state machine is in this `state`, but in `other_state`
        /// on the node `other`.
        ReplicasDiffer "replicas_differ" Safety {
            index: u64, command: String, state: String, other: ProcessId, other_state: String
        }
        /// At `index`, the test's state machine gives this `answer` to a `call`, but `other_answer` on the
        /// node `other`.
        AnswersDiffer "answers_differ" Safety {
            index: u64, call: String, answer: String, other: ProcessId, other_answer: String
        }
        /// At `index`, the test's state machine gives this `answer` to a `call` in this `state`.
        /// Its model has `expected`.
        WrongAnswer "wrong_answer" Safety {
            index: u64, call: String, answer: String, expected: String, state: String
        }
        /// A server that compares its replicas has found the difference that `details` describes.
        ReplicasDisagree "replicas_disagree" Safety { details: String }
        /// The node applied `index` in place of `next`.
        AppliedOutOfOrder "applied_out_of_order" Safety { index: u64, next: u64 }
        /// The node applied `index`, above its `commit` index.
        AppliedUncommitted "applied_uncommitted" LATE_COMMIT { index: u64, commit: u64 }
        /// The node applied `command` of `term` at `index`, instead of `committed` of `committed_term`.
        AppliedOtherCommand "applied_other_command" Safety {
            index: u64, term: u64, command: Hash64, committed_term: u64, committed: Hash64,
            mismatch: Option<Mismatch>
        }
        /// After `index` the node has `state`, and `other` had `other_state`.
        StatesDiffer "states_differ" Safety {
            index: u64, state: Hash64, other: ProcessId, other_state: Hash64
        }
    }
    CommitLegality {
        /// The node committed `index`, but its log ends at `last`.
        CommitBeyondLog "commit_beyond_log" Safety { index: u64, last: u64 }
        /// The node committed `index`, but its log differs from the committed log at `differs_at`.
        CommitOfOtherLog "commit_of_other_log" Safety {
            index: u64, differs_at: u64, mismatch: Option<Mismatch>
        }
        /// The node leads `term` and committed `index`, an entry of `entry_term` that these `disks` hold.
        CommitOfOlderTerm "commit_of_older_term" OLDER_TERM {
            index: u64, term: u64, entry_term: u64, disks: Option<Quorum>
        }
        /// The node committed `index`, which only these `disks` of voters hold, and those of `others`.
        CommitWithoutQuorum "commit_without_quorum" Safety {
            index: u64, disks: Quorum, others: Option<Vec<ProcessId>>
        }
        /// The node does not lead and committed `index`, but leaders have `committed` less.
        CommitWithoutLeader "commit_without_leader" OWN_COMMIT { index: u64, committed: u64 }
    }
    MonotonicDurableTerm {
        /// The term on the node's disk decreased.
        DurableTermDecreased "durable_term_decreased" Safety { before: u64, after: u64 }
        /// The vote on the node's disk changed in `term`.
        DurableVoteChanged "durable_vote_changed" STORED_VOTE {
            term: u64, before: ProcessId, after: Option<ProcessId>
        }
    }
    CommitMonotonic {
        /// The node's commit index decreased.
        CommitDecreased "commit_decreased" LOWER_COMMIT { before: u64, after: u64 }
    }
    NoTruncationBelowCommit {
        /// The node removed its entries from `index` on, which is at most its `commit` index.
        RemovedCommitted "removed_committed" Safety { index: u64, commit: u64 }
        /// The node installed a snapshot at `index`, below its `commit` index.
        SnapshotBelowCommit "snapshot_below_commit" OLD_SNAPSHOT { index: u64, commit: u64 }
    }
    MessageSanity {
        /// The node sent `term`, but its disk has the lower `durable_term`.
        TermNotDurable "term_not_durable" NO_PROMISE { to: ProcessId, term: u64, durable_term: u64 }
        /// The node announced `index` as committed, above its `commit` index.
        AnnouncedUncommitted "announced_uncommitted" LATE_COMMIT { to: ProcessId, index: u64, commit: u64 }
        /// The node sent a leader's `message`, such as `AppendEntries`, in a `term` that it does not lead.
        SenderNotLeader "sender_not_leader" NOT_LEADER { to: ProcessId, message: String, term: u64 }
        /// The node acknowledged entries up to `index`, but the log on its disk ends at `durable`.
        AckNotDurable "ack_not_durable" LATE_ACK { to: ProcessId, index: u64, durable: u64 }
        /// The node answered a client as of `index`, but has `applied` less.
        AnswerBeforeApply "answer_before_apply" LATE_COMMIT { to: ProcessId, index: u64, applied: u64 }
        /// The node asked for a vote with a log up to `index`, but had one up to `last` as a new candidate.
        ClaimedLongerLog "claimed_longer_log" LONGER_LOG { to: ProcessId, index: u64, last: u64 }
    }
    ConfigSafety {
        /// The node created a configuration at `index`, but the one at `pending` is not committed.
        ChangeDuringChange "change_during_change" SAME_QUORUMS { index: u64, pending: u64 }
        /// The node created a configuration at `index` before it committed an entry of its `term`.
        ChangeBeforeCommit "change_before_commit" SAME_QUORUMS { index: u64, term: u64 }
        /// The node created a configuration at `index` whose quorums need not overlap the previous ones.
        ChangeWithoutOverlap "change_without_overlap" OVERLAP { index: u64, mismatch: Option<Mismatch> }
        /// The node uses a configuration at `index`, but its log ends at `last`.
        ConfigBeyondLog "config_beyond_log" Safety { index: u64, last: u64 }
        /// The node uses another configuration than its log has at `index`.
        ConfigDiffersFromLog "config_differs_from_log" UNUSED_CONFIG {
            index: u64, mismatch: Option<Mismatch>
        }
        /// The node uses the configuration at `index`, but its log has one at `latest`.
        ConfigNotLatest "config_not_latest" UNUSED_CONFIG { index: u64, latest: u64 }
        /// The node acts with the configuration at `index`, but its log implies another one.
        ActedWithOtherConfig "acted_with_other_config" ACTED {
            action: NodeAction, index: u64, mismatch: Option<Mismatch>
        }
        /// The node uses only applied configurations, but the one at `index` is above its `commit` index.
        ConfigUncommitted "config_uncommitted" LATE_COMMIT { index: u64, commit: u64 }
        /// The node applied another configuration at `index` than the first node did.
        ConfigsDiffer "configs_differ" Safety { index: u64, mismatch: Option<Mismatch> }
        /// The node applied a configuration at `index` whose quorums need not overlap the previous ones.
        AppliedWithoutOverlap "applied_without_overlap" OVERLAP { index: u64, mismatch: Option<Mismatch> }
        /// The node acts with the configuration at `index`, but has not applied this many `later` ones.
        ActedWithOldConfig "acted_with_old_config" ACTED { action: NodeAction, index: u64, later: usize }
    }
    SnapshotConsistency {
        /// The test's state machine is in this `state` at `index`, but its snapshot gives `restored`.
        /// A live replica that has installed the snapshot had the state `before`.
        RestoredOtherState "restored_other_state" Safety {
            index: u64, state: String, restored: String, before: Option<String>
        }
        /// The test's state machine refuses its own snapshot of `index` with this `error`.
        RestoreFailed "restore_failed" Safety { index: u64, error: String }
        /// The node has a snapshot at `index`, but less is `committed`.
        SnapshotUncommitted "snapshot_uncommitted" Safety {
            source: SnapshotSource, index: u64, committed: u64
        }
        /// The node has a snapshot of `term` at `index`, where an entry of `committed_term` is committed.
        SnapshotTerm "snapshot_term" Safety {
            source: SnapshotSource, index: u64, term: u64, committed_term: u64
        }
        /// The node has a snapshot at `index` of another log than the committed one.
        SnapshotLog "snapshot_log" Safety { source: SnapshotSource, index: u64 }
        /// The node has a snapshot at `index` with `state`, where `other` had `other_state`.
        SnapshotState "snapshot_state" Safety {
            source: SnapshotSource, index: u64, state: Hash64, other: ProcessId, other_state: Hash64
        }
        /// The node has a snapshot at `index` with another configuration than is in force there.
        SnapshotConfig "snapshot_config" Safety {
            source: SnapshotSource, index: u64, mismatch: Option<Mismatch>
        }
        /// The joint configuration of the snapshot at `index` has another `auto_leave` than its `entry`.
        SnapshotAutoLeave "snapshot_auto_leave" UNUSED_FLAG { source: SnapshotSource, index: u64, entry: u64 }
        /// The node received a snapshot that no state machine wrote.
        InvalidSnapshot "invalid_snapshot" Safety {}
    }
    StateOrder {
        /// The node's index `lower` is at `low`, above its index `upper` at `up`.
        IndexesOutOfOrder "indexes_out_of_order" LATE_COMMIT { lower: Mark, low: u64, upper: Mark, up: u64 }
        /// The node compacted up to `base`, but its log ends at `last`.
        CompactedBeyondLog "compacted_beyond_log" Safety { base: u64, last: u64 }
        /// The log on the node's disk is compacted up to `base`, above the `snapshot` there.
        DiskCompactedBeyondSnapshot "disk_compacted_beyond_snapshot" Safety { base: u64, snapshot: u64 }
    }
    ExactlyOnce {
        /// At `index`, the test's state machine gives this `answer` to a retry of a `command`, which got
        /// `first_answer` at `first_index`.
        RetryAnswerDiffers "retry_answer_differs" Safety {
            index: u64, command: String, answer: String, first_index: u64, first_answer: String
        }
        /// The node executed `command` at `index`, which took effect at `first`.
        ExecutedTwice "executed_twice" Safety { command: Hash64, index: u64, first: u64 }
        /// `command` at `index` had this `effect` on the node, and another one when it was `first` applied.
        EffectsDiffer "effects_differ" Safety { command: Hash64, index: u64, effect: Effect, first: Effect }
        /// After `index`, the sessions of the node differ from those of an independent model.
        /// `how` says in what.
        SessionsDifferFromModel "sessions_differ_from_model" Safety { index: u64, how: String }
    }
    ReadSafety {
        /// The node serves a `read` from `index`, but more was `committed` when it was requested.
        StaleRead "stale_read" Safety { read: u64, index: u64, committed: u64 }
    }
    Durability {
        /// The node does not start from its undamaged disk, and reports this `error`.
        CannotStart "cannot_start" Liveness { error: String }
        /// After a restart, the node removed the committed entry at `index` from its log.
        DroppedAfterRestart "dropped_after_restart" CONFLICTING_LOG { index: u64 }
        /// The last index that the node `found` on its disk is not the `durable` one.
        RecoveredOtherLength "recovered_other_length" Safety { found: u64, durable: u64 }
        /// The log up to `index` that the node found on its disk is not the durable one.
        RecoveredOtherLog "recovered_other_log" Safety { index: u64 }
        /// The term that the node `found` on its disk is not the `durable` one.
        RecoveredOtherTerm "recovered_other_term" Safety { found: u64, durable: u64 }
        /// The vote that the node `found` on its disk is not the `durable` one.
        RecoveredOtherVote "recovered_other_vote" Safety {
            found: Option<ProcessId>, durable: Option<ProcessId>
        }
        /// The snapshot that the node `found` on its disk is not the `durable` one.
        /// Both are given by their index.
        RecoveredOtherSnapshot "recovered_other_snapshot" Safety {
            found: u64, durable: u64, mismatch: Option<Mismatch>
        }
        /// Only these `disks` hold the committed log up to `index`.
        CommittedNotOnQuorum "committed_not_on_quorum" Safety { index: u64, disks: Quorum }
    }
    Linearizability {
        /// No order explains the `operations`, which begin at the records `calls`. `applied` explains why the
        /// order of application does not. The history of a server has an `anomaly`.
        NotLinearizable "not_linearizable" Safety {
            operations: String, calls: Vec<u64>, applied: Option<String>, anomaly: Option<Anomaly>
        }
        /// The search gave up after this many `steps`.
        /// `applied` explains why the order of application is no proof.
        Undecided "undecided" Safety { steps: u64, applied: Option<String> }
        /// The calls and returns form no history.
        InvalidHistory "invalid_history" Safety { error: String }
    }
    NoPanic {
        /// The node died with this `message` at this `location`. `death` says how.
        Panicked "panicked" Liveness { message: String, location: String, death: Option<DeathKind> }
        /// The node's own assertion with this `message` failed. `location` and `details` may be empty.
        ServerAssertion "server_assertion" Requested { message: String, location: String, details: String }
        /// The run has no verdict because of a `hindrance`, which `what` describes.
        NoVerdict "no_verdict" Requested { hindrance: Hindrance, what: String }
    }
    Convergence {
        /// The healed cluster did not reach a `goal` `within` this time.
        /// `obstacle` describes what was missing.
        NoProgress "no_progress" NOT_IDLE { goal: Goal, within: Span, obstacle: String }
        /// After healing, the node still uses the configuration at `index`, but its log implies another one.
        StaleConfig "stale_config" STALE_LEARNERS { index: u64, mismatch: Option<Mismatch> }
        /// The run did not end within this many `events`.
        EventLimit "event_limit" Liveness { events: u64 }
        /// The new cluster served no write `within` this time. `error` is the last one that the client got.
        NoFirstWrite "no_first_write" Liveness { within: Span, error: String }
        /// The healed cluster, or the node, did not serve `within` this time. `operation` last got `error`.
        NoService "no_service" Liveness { within: Span, error: String, operation: Option<String> }
        /// The restarted node did not serve `within` this time. `operation` last got `error`.
        NotRestarted "not_restarted" Liveness { within: Span, error: String, operation: Option<String> }
        /// The cluster did not serve `within` this time without the voters in `down`. `operation` last got
        /// `error`. The flags say whether it had served without them, and serves without any single one.
        NoQuorumService "no_quorum_service" Liveness {
            down: Vec<ProcessId>, within: Span, error: String, operation: Option<String>,
            has_served: Option<bool>, survives_one: Option<bool>
        }
        /// The same for only the node, while the rest of its quorum served.
        PartialQuorumService "partial_quorum_service" Liveness {
            down: Vec<ProcessId>, within: Span, error: String, operation: Option<String>
        }
        /// Without any fault, the node or the cluster did not serve `operation` `within` this time.
        Stuck "stuck" Liveness { within: Span, error: String, operation: Option<String> }
        /// No node served an `operation` `within` this time. It last got `error`, for this `key`.
        OperationFails "operation_fails" Liveness {
            operation: String, key: Option<String>, within: Span, error: String
        }
        /// The node let each call of an `operation` time out `within` this time.
        OperationHangs "operation_hangs" Liveness { operation: String, within: Span }
        /// The node did not exit `within` this time after SIGTERM, although no fault was active.
        SigtermIgnored "sigterm_ignored" Liveness { within: Span }
        /// A watch showed no new write `within` this time. `error` ended its last attempt, if any did.
        WatchSilent "watch_silent" Liveness { within: Span, error: String }
        /// A watch that delivers at least once has not delivered `position` `within` this time.
        NeverDelivered "never_delivered" Liveness { position: u64, within: Span }
    }
    Expectation {
        /// The `predicate` of an `assert` did not hold.
        AssertFailed "assert_failed" Requested { predicate: String, reason: String, detail: Option<Detail> }
        /// The `predicate` of an `until` did not hold `within` this time.
        UntilTimedOut "until_timed_out" Requested {
            predicate: String, within: Span, reason: String, detail: Option<Detail>
        }
        /// The `predicate` of an `always` stopped holding.
        AlwaysFailed "always_failed" Requested { predicate: String, reason: String, detail: Option<Detail> }
        /// The clients were not done `within` the time of `await_clients`.
        ClientsNotDone "clients_not_done" Requested { within: Span, reason: String }
        /// A call has not returned.
        CallNotReturned "call_not_returned" Requested {}
        /// A call `returned` another result than the `expected` one, which is JSON.
        UnexpectedCallResult "unexpected_call_result" Requested { returned: String, expected: String }
        /// A read at the node had an unexpected `result`, or was served from an index below `at_least`.
        UnexpectedReadResult "unexpected_read_result" Requested { result: String, at_least: Option<u64> }
        /// The node gave an unexpected `response` to a `request`.
        UnexpectedResponse "unexpected_response" Requested { request: String, response: Response }
        /// The step cannot be executed in the current state.
        StepImpossible "step_impossible" Requested { reason: String }
        /// The invariant of a Rust test with this `name` does not hold.
        /// If it panicked, `panic` has the message and location.
        InvariantBroken "invariant_broken" Requested { name: String, panic: Option<(String, String)> }
        /// The Rust test that drives the cluster has failed with this `message`.
        TestFailed "test_failed" Requested { message: String }
        /// The assertion with this `name`, in the client of an opaque server, fails with `details`.
        ClientAssertion "client_assertion" Requested { name: String, details: String }
        /// A server caused a `warning` that its configuration lists in `fail_on`. `what` is its sentence.
        ServerWarning "server_warning" Requested { warning: String, what: String }
    }
    CandidateIsVoter {
        /// The node campaigns in `term`, but is no voter in its committed configuration at `index`.
        CandidateNotVoter "candidate_not_voter" NOT_VOTER { term: u64, index: u64 }
        /// The node campaigns in `term`, but is no voter in any configuration from its `commit` index on.
        CandidateNotVoterSinceCommit "candidate_not_voter_since_commit" NOT_VOTER { term: u64, commit: u64 }
    }
    Availability {
        /// The node did not serve a read of this `kind` `within` this time.
        ReadNotServed "read_not_served" Requested { kind: ReadKind, within: Span }
        /// The node did not serve a write `within` this time.
        WriteNotServed "write_not_served" Requested { within: Span }
        /// The node accepted only `bytes` of commands while nothing else was uncommitted, but `before` at an
        /// earlier time.
        AcceptsLess "accepts_less" Requested { bytes: u64, before: u64 }
        /// The program did not end a `request` `within` this time after the cluster had recovered.
        RequestNeverEnds "request_never_ends" Requested { request: String, within: Span }
    }
    LeaderStability {
        /// The node lost the leadership of `term`, although a quorum could reach it.
        LeaderDeposed "leader_deposed" Requested { term: u64 }
        /// The node still leads `term`, although it has heard from no quorum of voters `within` this time.
        LeadsWithoutQuorum "leads_without_quorum" Requested { term: u64, within: Span }
        /// The healed cluster elected `count` leaders until one stayed, more than `max`.
        TooManyElections "too_many_elections" Requested { count: u64, max: u64 }
        /// The node is a voter that has heard from no leader `within` this time, but starts no election.
        VoterNeverCampaigns "voter_never_campaigns" Requested { within: Span }
    }
    CatchUp {
        /// The node did not catch up `within` this time, with one write in each `pace`.
        LagsUnderLoad "lags_under_load" Requested { within: Span, pace: Span }
        /// The node did not store and apply the leader's log `within` this time.
        LagsWithoutLoad "lags_without_load" Requested { within: Span }
        /// The leader sent a snapshot `to` a follower whose log ends at `index`, although it has the entries
        /// after that.
        NeedlessSnapshot "needless_snapshot" Requested { to: ProcessId, index: u64 }
    }
    PlannedChange {
        /// No node took over from the node `within` the shortest election timeout.
        NoSuccessor "no_successor" Requested { within: Span }
        /// The `operation` that the node was asked for was not done `within` its time limit.
        OperationNotDone "operation_not_done" Requested { operation: String, within: Span }
        /// The node has founded a new cluster, which also has these `members`.
        OldMembersKept "old_members_kept" Requested { members: Vec<ProcessId> }
    }
    BoundedState {
        /// The node accepted `bytes` of commands that it could not commit, but `uncommitted_bytes` is `max`.
        TooMuchUncommitted "too_much_uncommitted" Requested { bytes: u64, max: u64 }
        /// The node holds `count` entries that are not applied, but the option `unapplied_entries` is `max`.
        TooManyUnapplied "too_many_unapplied" Requested { count: u64, max: u64 }
        /// The node is idle and has `count` of what is `kept`, more than `max`.
        KeepsTooMuch "keeps_too_much" Requested { kept: Kept, count: u64, max: u64 }
        /// The program keeps sending heartbeats of `term` `to` a node that it no longer leads.
        NeedlessHeartbeats "needless_heartbeats" Requested { term: u64, to: ProcessId, is_removed: bool }
        /// A thread of the program is still in `function`, `within` this time after it was told to stop.
        ThreadOutlivesStop "thread_outlives_stop" Requested { function: String, within: Span }
    }
    ResendLimit {
        /// The node sent `data` again `count` times without a rejection or a timeout.
        ResentWithoutReason "resent_without_reason" Requested { to: ProcessId, data: Data, count: u64 }
    }
    InFlightLimit {
        /// The node sent more entries although a `limit` of `max` was reached.
        TooMuchInFlight "too_much_in_flight" Requested { to: ProcessId, limit: Limit, max: u64 }
        /// The leader sent a message `to` a follower that exceeds the `limit` of `max`.
        MessageTooLarge "message_too_large" Requested { to: ProcessId, limit: Limit, max: u64 }
    }
    StreamConsistency {
        /// A `read` of the log lacks `count` entries that clients know of. `entry` is the first.
        EntryLost "entry_lost" Safety {
            entry: Sighting, read: Sighting, count: u64, anomaly: Option<Anomaly>
        }
        /// Clients saw two different entries at one position.
        PositionReused "position_reused" Safety { stream: Stream, first: Sighting, second: Sighting }
        /// The `second` call began after the `first` had returned, but its position comes before.
        PositionWentBack "position_went_back" Safety {
            stream: Stream, first: Sighting, second: Sighting, anomaly: Option<Anomaly>
        }
        /// A client saw an `entry` that no call has written, or only one that was `refused`.
        EntryInvented "entry_invented" Safety {
            stream: Stream, entry: Sighting, refused: Option<RefusedWrite>
        }
        /// A read of the log has `second` after `first`, but not at a higher position.
        LogOutOfOrder "log_out_of_order" Safety { first: Sighting, second: Sighting }
        /// A watch has `second` after `first`, but not at a higher position.
        WatchWentBack "watch_went_back" Safety { stream: Stream, first: Sighting, second: Sighting }
        /// A watch lacks an entry between `first` and `second`. It is `skipped`, if a client saw it.
        WatchGap "watch_gap" Safety {
            stream: Stream, first: Sighting, second: Sighting, skipped: Option<Box<Sighting>>
        }
        /// The log has the value of `first` at `second` too, and so more often than it was appended.
        EntryRepeated "entry_repeated" Safety { first: Sighting, second: Sighting }
        /// The change of a key at `first` is at `second` too, and so has more revisions than calls made it.
        WriteRepeated "write_repeated" Safety { first: Sighting, second: Sighting }
        /// A `read` has a value that no call has written to its key, or only one that was `refused`.
        ValueInvented "value_invented" Safety { read: Sighting, refused: Option<RefusedWrite> }
        /// A `read` at a revision has a key in another state than the `entry` that decides it.
        RevisionDiffers "revision_differs" Safety { entry: Sighting, read: Sighting }
        /// A `read` of a range has a key without its prefix.
        KeyOutsideRange "key_outside_range" Safety { read: Sighting }
        /// The final `read` of the log lacks an `append` that was acknowledged without a position.
        AppendLost "append_lost" Safety { append: Sighting, read: Sighting }
        /// The append of `second` was acknowledged before that of `first` began, but follows it in the log.
        AppendsReordered "appends_reordered" Safety { first: Sighting, second: Sighting }
        /// At the last `read`, `count` messages are missing, and unanswered dequeues explain `excused`.
        /// One is that of `enqueue`, which may have had a `delivery` without an acknowledgement.
        MessageLost "message_lost" Safety {
            enqueue: Sighting, delivery: Option<Box<Sighting>>, read: Sighting, count: u64, excused: u64
        }
        /// A `delivery` has a message that no call has enqueued, or only one that was `refused`.
        MessageInvented "message_invented" Safety { delivery: Sighting, refused: Option<RefusedWrite> }
        /// A `delivery` has a message again after its `removal`: an acknowledgement, or else a dequeue.
        MessageDuplicated "message_duplicated" Safety { removal: Sighting, delivery: Sighting }
        /// The queue delivered `first` before `second`, although their `enqueues` had the other order.
        MessagesReordered "messages_reordered" Safety {
            enqueues: Vec<Sighting>, first: Sighting, second: Sighting
        }
    }
    ReplicaConsistency {
        /// The `calls` found `state` on the node, where the node `other` has `other_state`.
        QuietReplicasDiffer "quiet_replicas_differ" Safety {
            state: String, other: ProcessId, other_state: String, calls: Vec<u64>
        }
    }
    LeaseConsistency {
        /// The lease of `key` had `ended` within its `lifetime` after the beginning of a `renewal` or grant.
        LeaseEndedEarly "lease_ended_early" Safety {
            key: String, lifetime: Span, renewal: Sighting, ended: Sighting
        }
        /// A call that began after the lease of `key` had `ended` has found it `alive`.
        LeaseCameBack "lease_came_back" Safety { key: String, ended: Sighting, alive: Sighting }
        /// The healed cluster has not removed `key` `within` this time, although no client renews its lease.
        LeaseNeverEnds "lease_never_ends" Liveness { key: String, within: Span }
    }
}
