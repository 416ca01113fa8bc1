//! A violation for a first reader: a headline without numbers, and the one rule that the node broke.

use super::conformance::{self, any_conformance_rule};
use super::death::{Tense, death_phrase, is_panic};
use super::kind::{Kind, word};
use super::{Anomaly, Facts, Goal, Mark, RefusedWrite, RuleId, Violation, first_line};
use crate::raft::Stream;

const ONE_VOTE: &str = "A node votes for at most one candidate in a term, also after a restart (Raft §5.2).";
const RECOVERY: &str = "A node restarts with everything that was durable on its disk (Raft Figure 2).";
const ONE_ENTRY: &str = "Each revision or position belongs to one write, for good.";
const RISING: &str = "A call never returns a revision or position from before a call that has completed.";
const WATCH: &str = "A watch delivers every entry once, and in order.";
const COMPACTED: (&str, &str) = (
    "compacted entries that no snapshot covers",
    "A node discards entries only when a durable snapshot covers them (Raft §7).",
);

/// Returns what the node did, and the rule (empty: that of the property).
/// A headline with a capital letter names no node.
#[rustfmt::skip]
fn wording(Kind { rule, words, .. }: &Kind) -> (&'static str, &'static str) {
    use RuleId::*;
    let is = |name: String| words.first() == Some(&name);
    match rule {
        TwoLeaders => ("became the second leader of a term", "Each term has at most one leader (Raft §5.2)."),
        TooFewVotes => ("became leader with too few votes",
            "A candidate becomes leader only with the votes of a quorum in its term (Raft §5.2)."),
        NonVoterLeads => ("became leader although it is not a voter",
            "A learner or a removed node takes no part in elections (Raft §6)."),

        VoteNotDurable => ("acted on a vote that was not on its disk",
            "A node makes its vote durable before it grants it or asks for votes (Raft Figure 2)."),
        VoteAfterSentVote | VoteAfterDurableVote | VotedTwice | SentTwoVotes =>
            ("voted twice in one term", ONE_VOTE),

        LeaderDroppedEntries => ("dropped entries of its own log while it was leader", ""),

        AppendBelowSnapshot => ("appended an entry that its snapshot covers",
            "A log continues after its snapshot (Raft §7)."),
        GapInLog => ("left a gap in its log",
            "A node appends an entry only if it has the one before (Raft §5.3)."),
        EntryTermDecreased => ("appended an entry after one from a newer term",
            "The terms in a log never decrease (Raft §5.3)."),
        EntryFromFutureTerm => ("appended an entry from a term that it has not reached",
            "A node adopts the leader's term before it appends the leader's entries (Raft §5.1)."),
        EntryWithoutLeader => ("has an entry that no leader created",
            "Only the leader of a term creates entries of that term (Raft §5.3)."),
        LogChanged | LogsDiffer => ("appended an entry to a log that does not match", ""),

        LeaderLacksEntry => ("became leader without a committed entry", ""),

        AppliedOutOfOrder => ("applied entries out of order",
            "A node applies each entry once, in the order of the log (Raft §5.3)."),
        AppliedUncommitted => ("applied an entry beyond its commit index",
            "A node applies an entry only when it knows that it is committed (Raft §5.3)."),
        AppliedOtherCommand => ("applied a command that differs from the committed one", ""),
        WrongAnswer => ("gave an answer that the model does not give",
            "A client gets the answer that the sequential model gives after the same commands (Herlihy and \
             Wing 1990)."),
        RetryAnswerDiffers => ("gave another answer to a retry",
            "A retry gets the answer of its command, and is not executed again (thesis §6.3)."),
        AnswersDiffer => ("gave a different answer after the same commands",
            "State machines are deterministic: the same commands lead to the same answers (Raft §2)."),
        RestoredOtherState | RestoreFailed => ("has a snapshot that does not restore its state machine",
            "A snapshot holds the whole state of the state machine (Raft §7)."),
        StatesDiffer | ReplicasDiffer => ("reached a different state with the same commands",
            "State machines are deterministic: the same commands lead to the same state (Raft §2)."),

        CommitBeyondLog => ("committed beyond the end of its log",
            "A node commits only entries that it has in its log (Raft Figure 2)."),
        CommitOfOtherLog => ("committed an entry that differs from the committed log",
            "A node commits only as far as its log matches the log of the leader that committed (Raft §5.3, \
             Figure 2)."),
        CommitOfOlderTerm => ("committed an entry from an older term",
            "A leader commits by counting replicas only entries of its own term (Raft §5.4.2, Figure 8)."),
        CommitWithoutQuorum | CommitWithoutVoters => ("committed an entry that no quorum has stored",
            "A leader commits an entry only when it is durable on a quorum (Raft §5.3)."),
        CommitWithoutLeader => ("committed an entry that no leader has committed",
            "A follower commits only up to the commit index of a leader (Raft Figure 2)."),

        DurableTermDecreased => ("wrote an older term to its disk",
            "The term on a node's disk never decreases (Raft §5.1)."),
        DurableVoteChanged => ("changed the vote on its disk within a term", ONE_VOTE),

        CommitDecreased => ("lowered its commit index", ""),

        RemovedCommitted => ("removed a committed entry", ""),
        SnapshotBelowCommit => ("replaced committed entries with an older snapshot", ""),

        TermNotDurable => ("announced a term that was not on its disk",
            "A node makes its term durable before it sends a message in that term (Raft Figure 2)."),
        AnnouncedUncommitted => ("announced a commit index above its own",
            "A node calls an entry committed only if it has committed it (Raft §5.3)."),
        SenderNotLeader => ("acted as leader of a term that it does not lead",
            "Only the leader of a term sends a leader's messages in that term (Raft §5.2)."),
        AckNotDurable => ("acknowledged entries that were not on its disk",
            "A follower makes entries durable before it acknowledges them (Raft Figure 2)."),
        AnswerBeforeApply => ("answered a client too early",
            "A node answers a client only after it has applied the entries that the answer rests on (Raft \
             §5.3, §8)."),
        ClaimedLongerLog => ("misreported its log in an election",
            "A candidate asks for votes with the last entry of its log (Raft §5.4.1)."),

        ChangeDuringChange => ("started a configuration change during another one",
            "A leader appends a configuration only when the one before is committed (thesis §4.1)."),
        ChangeBeforeCommit => ("changed the configuration too early in its term",
            "A leader commits an entry of its term before it changes the configuration (thesis §4.1, \
             errata)."),
        ChangeWithoutOverlap | AppliedWithoutOverlap => ("changed too many voters at once",
            "Every quorum of a configuration overlaps every quorum of the next one (Raft §6)."),
        ConfigBeyondLog | ConfigDiffersFromLog | ConfigNotLatest | ActedWithOtherConfig => (
            "uses a configuration that differs from its log",
            "A node uses the latest configuration in its log (Raft §6)."),
        ConfigUncommitted => ("uses a configuration that it has not committed",
            "This Raft uses a configuration only after it has committed and applied it."),
        ConfigsDiffer => ("applied a configuration differently from another node",
            "All nodes derive the same configuration from the same entry."),
        ActedWithOldConfig => ("acted with an outdated configuration",
            "A node must not act while its log has two or more configurations that it has not applied."),

        SnapshotUncommitted => ("has a snapshot of entries that are not committed",
            "A snapshot covers only committed entries (Raft §7)."),
        SnapshotTerm | SnapshotLog | SnapshotState =>
            ("has a snapshot that differs from the committed log", ""),
        SnapshotConfig | SnapshotAutoLeave => ("has a snapshot with the wrong configuration",
            "A snapshot holds the configuration that is in force at its index (Raft §7)."),
        InvalidSnapshot => ("received an invalid snapshot",
            "A follower assembles the chunks of a snapshot exactly as the leader sent them (Raft Figure \
             13)."),

        IndexesOutOfOrder if is(word(&Mark::Compacted)) => COMPACTED,
        IndexesOutOfOrder => ("has indexes that contradict each other", ""),
        CompactedBeyondLog | DiskCompactedBeyondSnapshot => COMPACTED,

        ExecutedTwice => ("executed a command twice", ""),
        KeysDifferFromModel | SessionsDifferFromModel => ("has a state machine that differs from its model",
            "A second, independent version of the key-value store applies the same commands."),
        EffectsDiffer => ("treated a command differently than when it was first applied", ""),

        StaleRead => ("served a stale read", ""),

        DroppedAfterRestart => ("dropped a committed entry after a restart",
            "A node keeps committed entries, also when it no longer knows its commit index (Raft §5.3)."),
        CannotStart => ("cannot restart from an undamaged disk", RECOVERY),
        RecoveredOtherLength | RecoveredOtherLog | RecoveredOtherTerm | RecoveredOtherVote
        | RecoveredOtherSnapshot => (
            "did not recover what was on its disk", RECOVERY),
        CommittedNotOnQuorum => ("Committed entries are no longer on a quorum of disks",
            "Committed entries stay on the disks of a quorum (Raft §5.3)."),

        NotLinearizable | InvalidHistory =>
            (Anomaly::headline(words).unwrap_or("The results of client calls are not linearizable"), ""),
        Undecided => ("The check for linearizability gave up", ""),

        Panicked => ("panicked", ""),
        ReplicasDisagree => ("differs from another replica",
            "All nodes apply the same commands in the same order (Raft §5.4.3)."),
        ServerAssertion => ("failed an assertion", "The server's own assertions hold."),
        NoVerdict => ("The run has no verdict",
            "A run passes or fails only if it can be simulated to its end, and repeated."),

        NoProgress if is(word(&Goal::Elect)) => ("The cluster cannot agree on a leader", ""),
        NoProgress if is(word(&Goal::Accept)) => ("The leader accepts no command", ""),
        NoProgress if is(word(&Goal::KeepLeader)) => ("The cluster does not keep one leader", ""),
        NoProgress if is(word(&Goal::Install)) => ("A follower installs snapshots without end", ""),
        NoProgress if is(word(&Goal::Discard)) =>
            ("A follower with a conflicting log installs snapshots without end", ""),
        NoProgress if is(word(&Goal::Read)) => ("The leader serves no read", ""),
        NoProgress if is(word(&Goal::LeaseRead)) => ("The leader serves no lease read", ""),
        NoProgress if is(word(&Goal::FollowerRead)) => ("A follower serves no read", ""),
        NoProgress if is(word(&Goal::Forward)) => ("No forwarded command is committed", ""),
        NoProgress if is(word(&Goal::Change)) => ("The leader does not change the members", ""),
        NoProgress if is(word(&Goal::Transfer)) => ("The leader carries out no transfer", ""),
        NoProgress if is(word(&Goal::Agree)) => ("The cluster does not converge without a new command", ""),
        NoProgress if is(word(&Goal::Idle)) => ("The cluster never becomes idle", ""),
        NoProgress => ("The cluster does not converge after healing", ""),
        StaleConfig => ("keeps a configuration that differs from its log",
            "Nodes with the same log use the same configuration. A node that removes a configuration from \
             its log returns to the one before (thesis §4.1)."),
        EventLimit => ("The run exceeds its event limit", ""),

        UntilTimedOut => ("The scenario waited for something that did not happen", ""),
        AssertFailed | AlwaysFailed | ClientsNotDone | CallNotReturned | UnexpectedCallResult
        | UnexpectedReadResult
        | UnexpectedResponse | StepImpossible => ("A step of the scenario failed", ""),
        InvariantBroken => ("An invariant of the test does not hold",
            "The invariants of the test hold after every event."),
        TestFailed => ("The test failed", "The assertions of the test hold."),

        CandidateNotVoter | CandidateNotVoterSinceCommit =>
            ("started an election although it is not a voter", ""),

        ReadNotServed => ("did not serve a read in time", ""),
        WriteNotServed => ("did not serve a write in time", ""),
        AcceptsLess => ("refused commands for which it has room", ""),
        LeaderDeposed => ("lost its leadership without a reason", ""),
        RequestNeverEnds => ("never ended a request",
            "A request succeeds or fails, at the latest once the cluster has recovered."),
        LeadsWithoutQuorum => ("stayed leader without a quorum",
            "With CheckQuorum, a leader that hears from no quorum of voters steps down (thesis §6.2)."),
        TooManyElections => ("The healed cluster elects one leader after another",
            "With PreVote, a node that returns does not depose a healthy leader (thesis §9.6)."),
        VoterNeverCampaigns => ("started no election without a leader",
            "A voter that hears from no leader for an election timeout starts an election (Raft §5.2)."),
        NeedlessHeartbeats => ("kept sending heartbeats without a purpose",
            "Heartbeats end with the leadership, and with the removal of their receiver."),
        ThreadOutlivesStop => ("did not stop all its goroutines", "A stop ends every goroutine of a node."),
        LagsUnderLoad | LagsWithoutLoad => ("did not catch up with the leader", ""),
        NeedlessSnapshot => ("sent a snapshot where entries would do", ""),
        OldMembersKept => ("kept members of the old cluster in a new one", ""),
        NoSuccessor => ("did not hand its leadership over in time", ""),
        OperationNotDone => ("did not carry out a planned operation", ""),
        TooManyUnapplied | TooMuchUncommitted | KeepsTooMuch =>
            ("keeps more state than its options allow", ""),
        ResentWithoutReason => ("sent the same data again without a reason", ""),
        TooMuchInFlight | MessageTooLarge => ("sent more than its flow control allows", ""),

        EntryLost if is(word(&Anomaly::StaleRead)) => ("A read of the log missed an acknowledged entry",
            "A read finds an entry once a client has got its position."),
        EntryLost => ("The log has lost an acknowledged entry",
            "An entry stays in the log once a client has got its position."),
        PositionReused if is(word(&Stream::Keys)) => ("Two writes have the same revision", ONE_ENTRY),
        PositionReused => ("Two entries have the same position in the log", ONE_ENTRY),
        PositionWentBack if is(word(&Stream::Keys)) => ("The revision of the store went back", RISING),
        PositionWentBack => ("The end of the log went back", RISING),
        EntryInvented => ("returned an entry that no client wrote", "Every entry comes from a write."),
        ValueInvented => ("returned a value that no client wrote", "Every value comes from a write."),
        EntryRepeated => ("One append is in the log twice", "An append takes effect at most once."),
        WriteRepeated => ("One write has two revisions", "A write takes effect at most once."),
        LogOutOfOrder => ("returned the log out of order", "The positions in a log rise."),
        WatchWentBack => ("A watch went back", WATCH),
        WatchGap => ("A watch skipped an entry", WATCH),
        KeyOutsideRange => ("returned a key outside a range", "A range has only keys with its prefix."),
        RevisionDiffers => ("returned a wrong state for a revision",
            "The state at a revision is the result of the writes up to that revision."),
        AppendLost => ("The log has lost an acknowledged append", "An acknowledged append stays in the log."),
        AppendsReordered => ("The log has two appends in the wrong order",
            "An append follows all that were acknowledged before it began."),
        MessageLost => ("The queue has lost a confirmed message",
            "A confirmed message stays in the queue until a consumer removes it. An acknowledgement removes \
             only its own message, unless the client declares `Cumulative`."),
        MessageInvented => ("delivered a message that was not enqueued",
            "Every message comes from an enqueue that may have had an effect."),
        MessageDuplicated => ("The queue delivered a message again after its removal",
            "A removed message does not come again, unless the client declares `Redelivers`."),
        MessagesReordered => ("The queue delivered two messages in the wrong order",
            "With `Ordered`, the first deliveries of messages follow the order of their enqueues."),
        LeaseEndedEarly => ("A lease ended early", ""),
        LeaseCameBack => ("A lease came back after its end", ""),
        LeaseNeverEnds => ("A lease does not expire in time", ""),
        QuietReplicasDiffer => ("has a replica that differs from another one", ""),

        NoFirstWrite => ("The cluster serves no first write", "A new cluster serves its clients."),
        NoService => ("Service does not return after healing", "A healed cluster serves its clients."),
        NotRestarted => ("does not start again", "A node starts from its own files, and serves again."),
        NoQuorumService => ("The cluster does not serve with a minority of its voters down",
            "A cluster serves while as many voters are down as `fault_tolerance` allows."),
        PartialQuorumService => ("does not serve with a minority of the voters down",
            "A voter that serves as a follower also does so in a bare quorum."),
        Stuck => ("A node is stuck although no fault is active", "Each node of a healthy cluster serves."),
        OperationFails => ("An operation does not succeed after healing",
            "A healed cluster serves each kind of read and write that its client offers."),
        OperationHangs => ("lets every call of an operation time out",
            "A healthy node serves a call or answers it with an error."),
        any_conformance_rule!() => conformance::wording(*rule),
        SigtermIgnored => ("does not exit after SIGTERM", "A node of a healthy cluster exits after SIGTERM."),
        WatchSilent => ("A watch stays silent", "In a healed cluster, a watch reports new writes."),
        NeverDelivered => ("A watch never delivers an entry",
            "In a healed cluster, a watch delivers each entry at least once."),
        ClientAssertion => ("An assertion of the client does not hold", "The assertions of the client hold."),
        ServerWarning => ("A warning counts as a failure", "A server gets no warning that `fail_on` names."),
    }
}

impl Violation {
    /// Returns the finding as one sentence without a full stop: "Node 1 committed an entry from an older
    /// term". A violation without a rule has its text as the headline.
    #[must_use]
    pub fn headline(&self) -> String {
        let subject = self.node.map_or_else(|| "A node".to_string(), |node| format!("Node {node}"));
        let kind = self.kind();
        match (kind.as_ref().map(|kind| (kind.rule, wording(kind).0)), self.facts.as_deref()) {
            // Only its message says what a panic is about.
            (Some(_), Some(Facts::Panicked { message, location, death })) => {
                let died = death_phrase(*death, message, Tense::Past);
                let line = first_line(&format!("{subject} {died} ({location})"));
                line.trim_end_matches(':').to_string()
            }
            (Some(_), Some(Facts::ServerAssertion { message, .. })) => {
                first_line(&format!("{subject} failed the assertion `{message}`"))
            }
            (Some(_), Some(facts)) if facts.shows_refused_write() => RefusedWrite::HEADLINE.to_string(),
            (None | Some((RuleId::Panicked, _)), _) => {
                let line = super::migrate::with_subject(self.node, &self.first_line());
                let mut letters = line.trim_end_matches(':').chars();
                letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
            }
            (Some((_, text)), _) if text.starts_with(char::is_uppercase) => text.to_string(),
            (Some((_, action)), _) => format!("{subject} {action}"),
        }
    }

    /// Returns the rule that was broken, with its source.
    /// Of the rules of the property, it is the one for this node's role.
    #[must_use]
    pub fn rule(&self) -> &'static str {
        if self.death_kind().is_some_and(|kind| !is_panic(kind)) {
            return "No process dies, exits, loops for ever or runs out of memory.";
        }
        if self.own_facts().is_some_and(Facts::shows_refused_write) {
            return RefusedWrite::RULE;
        }
        let rule = self.kind().map(|kind| wording(&kind).1).filter(|rule| !rule.is_empty());
        rule.unwrap_or_else(|| self.property.rule())
    }
}
