//! Words the facts of a violation. Nothing depends on these sentences, so they may change.
//!
//! Every number has its noun: "node 1", "index 2", "term 3".

use super::death::{Tense, death_phrase};
use super::phrases::{call_result, configuration_at, how, option, snapshot_at, treated, vote};
use super::{
    Data, Detail, DiskVote, Facts, Goal, Kept, LogChange, NodeAction, Response, SnapshotSource, duration,
    node_list,
};
use crate::raft::ReadKind;
use crate::text::time;
use sim_core::ProcessId;

impl Facts {
    /// Returns what is wrong. `subject` is the node that the facts are about.
    #[rustfmt::skip]
    pub(super) fn sentence(&self, subject: Option<ProcessId>) -> String {
        use Facts::*;
        let node = subject.map_or_else(|| "a node".to_string(), |node| format!("node {node}"));
        let on_node = format!("on {node}");
        let snapshot = |source: &SnapshotSource, index: &u64| {
            let verb = match source {
                SnapshotSource::Taken => "took",
                SnapshotSource::Installed => "installed",
            };
            format!("{node} {verb} a snapshot up to index {index}")
        };
        let acted = |action: &NodeAction, index: &u64| {
            let verb = match action {
                NodeAction::Election => "ran an election",
                NodeAction::Commit => "committed",
            };
            format!("{node} {verb} with {}", configuration_at(*index))
        };
        let unmet = |when: &str, predicate: &str, reason: &str| {
            let Detail { expected, text, .. } = self.detail().cloned().unwrap_or_default();
            let expected = expected.unwrap_or_else(|| format!("{predicate} holds"));
            let found = text.as_deref().unwrap_or(reason);
            let contrast = if found.contains(", but ") { "; instead," } else { ", but" };
            format!("expected {when}that {expected}{contrast} {found}")
        };

        match self {
            TwoLeaders { term, first, since, .. } =>
                format!(
                    "term {term} has two leaders: node {first} (since {}) and {node}",
                    time(since.nanos())),
            TooFewVotes { term, votes, others } => {
                let other = |(voter, then): &(ProcessId, u64)| match then == term {
                    true => format!("; node {voter} voted for it, but is not a voter"),
                    false => format!("; the vote of node {voter} was for term {then}"),
                };
                let others: String = others.iter().flatten().map(other).collect();
                format!("{node} became leader of term {term} with {}{others}", votes.as_votes())
            }

            VoteAfterSentVote { term, first, second } =>
                format!(
                    "{node} voted for node {second} in term {term}, but had already granted its vote to node \
                     {first}"),
            VoteAfterDurableVote { term, first, second } =>
                format!(
                    "{node} voted for node {second} in term {term}, but its disk held a vote for node \
                     {first}"),
            VotedTwice { term, first, second } =>
                format!("{node} voted twice in term {term}: for node {first}, then for node {second}"),
            SentTwoVotes { term, first, second } =>
                format!("{node} granted two votes in term {term}: to node {first} and to node {second}"),
            VoteNotDurable { term, candidate, disk } => {
                let held = match disk {
                    DiskVote::OtherVote(other) => format!("a vote for node {other}"),
                    DiskVote::NoVote => "no vote in that term".to_string(),
                    DiskVote::OlderTerm(term) => format!("term {term}"),
                };
                let did = match subject == Some(*candidate) {
                    true => format!("sent RequestVote in term {term} before its own vote"),
                    false => format!("granted its vote in term {term} to node {candidate} before the vote"),
                };
                format!("{node} {did} was durable (its disk held {held})")
            }

            LeaderDroppedEntries { term, change, index, last } => {
                let verb = match change {
                    LogChange::Truncate => "truncated",
                    LogChange::Overwrite => "overwrote",
                    LogChange::Install => "installed a snapshot over",
                };
                format!(
                    "{node}, leader of term {term}, {verb} its own log at index {index} (the log ended at \
                     index {last})")
            }

            AppendBelowSnapshot { index, base } =>
                format!("{node} appended index {index}, but has compacted its log up to index {base}"),
            GapInLog { index, last } =>
                format!("{node} appended index {index}, but its log ended at index {last}"),
            EntryTermDecreased { index, term, previous_term } =>
                format!(
                    "{node} appended an entry of term {term} at index {index}, after one of term \
                     {previous_term}"),
            EntryFromFutureTerm { index, term, node_term } =>
                format!(
                    "{node} appended an entry of term {term} at index {index}, but is in term {node_term}"),
            EntryWithoutLeader { index, term, mismatch } => format!(
                "{node} appended an entry of term {term} at index {index} that the leader of that term did \
                 not create{}",
                how(mismatch, &on_node, "on the leader")),
            LogChanged { index, term, mismatch } => format!(
                "{node} had index {index} of term {term} before, but with other entries up to it{}",
                how(mismatch, "now", "before")),
            LogsDiffer { index, term, other, mismatch } => format!(
                "{node} and node {other} both have index {index} of term {term}, but different entries up to \
                 it{}",
                how(mismatch, &on_node, &format!("on node {other}"))),

            LeaderLacksEntry { term, index, committed_in, mismatch } => format!(
                "{node} leads term {term} without the entry at index {index}, which was committed in term \
                 {committed_in}{}",
                how(mismatch, &on_node, "in the committed log")),

            AppliedOutOfOrder { index, next } =>
                format!("{node} applied index {index}, but index {next} was next"),
            AppliedUncommitted { index, commit } =>
                format!("{node} applied index {index}, but has committed only up to index {commit}"),
            AppliedOtherCommand { mismatch: mismatch @ Some(_), .. } => format!(
                "{node} applied another entry than the committed one{}",
                how(mismatch, &on_node, "in the committed log")),
            AppliedOtherCommand { index, term, command, committed_term, committed, .. } => format!(
                "{node} applied command {command} of term {term} at index {index}, \
                 where command {committed} of term {committed_term} is committed"),
            StatesDiffer { index, state, other, other_state } => format!(
                "after index {index}, the state has hash {state} on {node}, but had hash {other_state} on \
                 node {other}"),

            CommitBeyondLog { index, last } =>
                format!("{node} committed index {index}, but its log ends at index {last}"),
            CommitOfOtherLog { index, differs_at, mismatch } => format!(
                "{node} committed index {index}, but its log differs from the committed log at index \
                 {differs_at}{}",
                how(mismatch, &on_node, "in the committed log")),
            CommitOfOlderTerm { index, term, entry_term, disks } => format!(
                "{node}, leader of term {term}, committed index {index}, an entry of term {entry_term}, by \
                 counting replicas{}",
                disks.as_ref().map(|disks| format!(": it is durable on {}", disks.describe()))
                    .unwrap_or_default()),
            CommitWithoutQuorum { index, disks, others } => {
                let others = others.as_deref().filter(|others| !others.is_empty());
                let others =
                    others.map(|others| format!("; outside the voters, it is on {}", node_list(others)));
                format!(
                    "{node} committed index {index}, which is durable {}{}",
                    disks.as_disks(), others.unwrap_or_default())
            }
            CommitWithoutLeader { index, committed } => format!(
                "{node} is not a leader and committed index {index}, but no leader has committed beyond \
                 index {committed}"),

            DurableTermDecreased { before, after } =>
                format!("the disk of {node} went back from term {before} to term {after}"),
            DurableVoteChanged { term, before, after } =>
                format!(
                    "the disk of {node} went from a vote for node {before} to {} in term {term}",
                    vote(*after)),

            CommitDecreased { before, after } =>
                format!("{node} lowered its commit index from index {before} to index {after}"),

            RemovedCommitted { index, commit } =>
                format!("{node} truncated its log from index {index}, but had committed index {commit}"),
            SnapshotBelowCommit { index, commit } =>
                format!("{node} installed a snapshot up to index {index}, but had committed index {commit}"),

            TermNotDurable { to, term, durable_term } =>
                format!(
                    "{node} sent term {term} to node {to} before it was durable (its disk held term \
                     {durable_term})"),
            AnnouncedUncommitted { to, index, commit } =>
                format!(
                    "{node} told node {to} that index {index} is committed, but has committed only up to \
                     index {commit}"),
            SenderNotLeader { to, message, term } =>
                format!("{node} sent {message} of term {term} to node {to}, but does not lead that term"),
            AckNotDurable { to, index, durable } =>
                format!(
                    "{node} acknowledged index {index} to node {to}, but the log on its disk ends at index \
                     {durable}"),
            AnswerBeforeApply { index, applied, .. } =>
                format!(
                    "{node} answered a client as of index {index}, but has applied only up to index \
                     {applied}"),
            ClaimedLongerLog { to, index, last } => format!(
                "{node} sent RequestVote with last index {index} to node {to}, \
                 but its log ended at index {last} when it started the election"),

            ChangeDuringChange { index, pending } =>
                format!(
                    "{node} appended a configuration at index {index}, but the one at index {pending} is not \
                     committed"),
            ChangeBeforeCommit { index, term } =>
                format!(
                    "{node} appended a configuration at index {index} before it committed an entry of its \
                     term {term}"),
            ChangeWithoutOverlap { index, mismatch } => format!(
                "{node} appended a configuration at index {index} whose quorums need not overlap those of \
                 the one before{}",
                how(mismatch, "now", "before")),
            ConfigBeyondLog { index, last } =>
                format!("{node} uses {}, but its log ends at index {last}", configuration_at(*index)),
            ConfigDiffersFromLog { index, mismatch } => format!(
                "{node} uses {}, but its log implies another{}",
                configuration_at(*index), how(mismatch, "in use", "by its log")),
            ConfigNotLatest { index, latest } =>
                format!(
                    "{node} uses {}, but its log has a later one at index {latest}",
                    configuration_at(*index)),
            ActedWithOtherConfig { action, index, mismatch } =>
                format!(
                    "{}, but its log implies another{}",
                    acted(action, index), how(mismatch, "in use", "by its log")),
            ConfigUncommitted { index, commit } =>
                format!(
                    "{node} uses {}, but has committed only up to index {commit}",
                    configuration_at(*index)),
            ConfigsDiffer { index, mismatch } => format!(
                "{node} applied another configuration at index {index} than the first node that applied it{}",
                how(mismatch, &on_node, "on the first node")),
            AppliedWithoutOverlap { index, mismatch } => format!(
                "{node} applied a configuration at index {index} whose quorums need not overlap those of the \
                 one before{}",
                how(mismatch, "now", "before")),
            ActedWithOldConfig { action, index, later } =>
                format!("{}, but its log has {later} later configurations", acted(action, index)),

            SnapshotUncommitted { source, index, committed } =>
                format!("{}, but the committed log ends at index {committed}", snapshot(source, index)),
            SnapshotTerm { source, index, term, committed_term } =>
                format!(
                    "{} of term {term}, but the committed entry there is of term {committed_term}",
                    snapshot(source, index)),
            SnapshotLog { source, index } =>
                format!("{} that covers other entries than the committed ones", snapshot(source, index)),
            SnapshotState { source, index, state, other, other_state } => format!(
                "{} whose state has hash {state}, but node {other} had hash {other_state} there",
                snapshot(source, index)),
            SnapshotConfig { source, index, mismatch } => format!(
                "{} with the wrong configuration{}",
                snapshot(source, index), how(mismatch, "in the snapshot", "in the committed log")),
            SnapshotAutoLeave { source, index, entry } => format!(
                "{} whose joint configuration has another `auto_leave` than the committed one at index \
                 {entry}",
                snapshot(source, index)),
            InvalidSnapshot {} => format!("{node} received a snapshot that no state machine wrote"),

            IndexesOutOfOrder { lower, low, upper, up } =>
                format!("{node} has {} index {low}, but {} index {up}", lower.describe(), upper.describe()),
            CompactedBeyondLog { base, last } =>
                format!("{node} compacted its log up to index {base}, but the log ends at index {last}"),
            DiskCompactedBeyondSnapshot { base, snapshot } =>
                format!(
                    "the disk of {node} holds a log compacted up to index {base}, but {}",
                    snapshot_at(*snapshot)),

            ExecutedTwice { command: _, index, first } =>
                format!(
                    "{node} executed the command at index {index}, which had already taken effect at index \
                     {first}"),
            KeysDifferFromModel { index, how } | SessionsDifferFromModel { index, how } =>
                format!("after index {index}, the state machine of {node} differs from the model: {how}"),
            ReplicasDiffer { index, command, state, other, other_state } => format!(
                "two replicas differ after the command {command} at index {index}:\n{node}: {state}\n\
                 node {other}, earlier: {other_state}"),
            AnswersDiffer { index, call, answer, other, other_answer } => format!(
                "two replicas differ in their answer to {call} at index {index}:\n{node}: {answer}\n\
                 node {other}, earlier: {other_answer}"),
            RetryAnswerDiffers { index, command, answer, first_index, first_answer } => format!(
                "the retry of {command} at index {index} must get the answer from index {first_index}:\n\
                 {node}: {answer}\nthe first answer: {first_answer}"),
            WrongAnswer { index, call, answer, expected, state } => format!(
                "the answer to {call} at index {index} is wrong:\n{node}: {answer}\nthe model: {expected}\n\
                 the state before: {state}"),
            RestoredOtherState { index, state, restored, before: Some(before) } => format!(
                "{node} has another state after it installs the snapshot at index {index}:\ntaken: {state}\n\
                 installed: {restored}\nthe state before: {before}"),
            RestoredOtherState { index, state, restored, before: None } => format!(
                "the snapshot of {node} at index {index} restores another state:\ntaken: {state}\nrestored: \
                 {restored}"),
            RestoreFailed { index, error } =>
                format!("{node} cannot restore the snapshot at index {index}: {error}"),
            InvariantBroken { name, panic: None } => format!("the invariant \"{name}\" is false"),
            InvariantBroken { name, panic: Some((message, location)) } =>
                format!("the invariant \"{name}\" panicked: {message} ({location})"),
            TestFailed { message } => message.clone(),
            EffectsDiffer { command: _, index, effect, first } => format!(
                "{node} treated the command at index {index} as {}, but it was {} when it was first applied",
                treated(*effect), treated(*first)),

            StaleRead { read: _, index, committed } => format!(
                "{node} served a read at index {index}, but index {committed} was committed before the read \
                 began"),

            CannotStart { error } =>
                format!("{node} does not start from its disk, which is undamaged: {error}"),
            DroppedAfterRestart { index } =>
                format!(
                    "{node} restarted, and then removed index {index} from its log, although that entry is \
                     committed"),
            RecoveredOtherLength { found, durable } =>
                format!(
                    "{node} recovered a log up to index {found}, but its disk held one up to index \
                     {durable}"),
            RecoveredOtherLog { index } =>
                format!(
                    "{node} recovered a log up to index {index} with other terms or commands than its disk \
                     held"),
            RecoveredOtherTerm { found, durable } =>
                format!("{node} recovered term {found}, but its disk held term {durable}"),
            RecoveredOtherVote { found, durable } =>
                format!("{node} recovered {}, but its disk held {}", vote(*found), vote(*durable)),
            RecoveredOtherSnapshot { found, durable, mismatch } if found == durable => format!(
                "{node} recovered another snapshot up to index {found} than its disk held{}",
                how(mismatch, "after recovery", "on the disk")),
            RecoveredOtherSnapshot { found, durable, .. } =>
                format!(
                    "{node} recovered {}, but its disk held {}",
                    snapshot_at(*found), snapshot_at(*durable)),
            CommittedNotOnQuorum { index, disks } =>
                format!("the committed log up to index {index} is durable {}", disks.as_disks()),

            NotLinearizable { operations: text, .. }
            | InvalidHistory { error: text }
            | StepImpossible { reason: text } =>
                text.clone(),
            Undecided { steps, .. } =>
                format!("undecided after {steps} steps: neither a pass nor a violation"),

            Panicked { message, location, death } =>
                format!("{node} {} ({location})", death_phrase(*death, message, Tense::Past)),
            NoVerdict { hindrance, what } => hindrance.sentence(&node, what),

            NoProgress { goal, within, obstacle } => {
                let failed = match goal {
                    Goal::Elect => "the cluster had no leader that all nodes follow",
                    Goal::Accept => "the leader accepted no command",
                    Goal::Commit => "the cluster did not converge",
                    Goal::Agree => "the cluster did not converge without a new command",
                    Goal::KeepLeader => "the cluster did not keep one leader",
                    Goal::Idle => "the cluster did not become idle",
                    Goal::Read => "the leader served no read",
                    Goal::LeaseRead => "the leader served no lease read",
                    Goal::FollowerRead => "a follower served no read",
                    Goal::Forward => "no forwarded command was committed",
                    Goal::Change => "the leader did not change the members",
                    Goal::Transfer => "no transfer started an election",
                    Goal::Install | Goal::Discard => return format!("after healing, {obstacle}"),
                };
                format!("after healing, {failed} (time limit {}): {obstacle}", duration(*within))
            }
            StaleConfig { index, mismatch } => format!(
                "after healing, {node} still uses {}, but its log implies another{}",
                configuration_at(*index), how(mismatch, "in use", "by its log")),
            EventLimit { events } => format!(
                "still running after {events} events: a livelock, or a longer run than the limit allows \
                 (set `events_max` in the scenario to raise it)"),

            AssertFailed { detail: Some(Detail { unwanted: Some(clause), .. }), .. }
            | AlwaysFailed { detail: Some(Detail { unwanted: Some(clause), .. }), .. } =>
                format!("did not expect that {clause}"),
            UntilTimedOut { within, detail: Some(Detail { unwanted: Some(clause), .. }), .. } =>
                format!("after {within}, it is still true that {clause}"),
            AssertFailed { predicate, reason, .. } => unmet("", predicate, reason),
            UntilTimedOut { predicate, within, reason, .. } =>
                unmet(&format!("within {within} "), predicate, reason),
            AlwaysFailed { predicate, reason, .. } => unmet("throughout ", predicate, reason),
            ClientsNotDone { within, reason } =>
                format!("expected within {within} that the clients are done, but {reason}"),
            CallNotReturned {} => "the call has not returned".to_string(),
            UnexpectedCallResult { returned, expected } =>
                format!("expected the call to return {}, but it returned {returned}", call_result(expected)),
            UnexpectedReadResult { result, at_least: None } => format!("the read at {node} was {result}"),
            UnexpectedReadResult { result, at_least: Some(index) } =>
                format!("the read at {node} was {result}, expected at least index {index}"),
            UnexpectedResponse { request, response } => match response {
                Response::Down => format!("{node} is down and does not answer"),
                Response::Paused => format!("{node} is paused and does not answer"),
                Response::Silent => format!("{node} does not reply to {request}"),
                Response::Accepted => format!("{node} accepts {request}"),
                Response::Forwarded => format!("{node} forwards {request}"),
                Response::Refused(reason) => format!("{node} refuses {request}: {reason}"),
            },

            CandidateNotVoter { term, index } => format!(
                "{node} started an election in term {term}, but is not a voter in {}, which it knows to be \
                 committed",
                configuration_at(*index)),
            CandidateNotVoterSinceCommit { term, commit } => format!(
                "{node} started an election in term {term}, but is not a voter in any configuration from its \
                 commit index {commit} on"),

            ReadNotServed { kind, within } => {
                let kind = if *kind == ReadKind::ReadIndex { "ReadIndex" } else { kind.name() };
                format!("{node} did not serve a {kind} read within {}", duration(*within))
            }
            AcceptsLess { bytes, before } =>
                format!(
                    "{node} accepted only {bytes} bytes of commands after all were committed, but {before} \
                     bytes before"),
            WriteNotServed { within } => format!("{node} did not serve a write within {}", duration(*within)),
            LeaderDeposed { term } =>
                format!("{node} lost the leadership of term {term}, although a quorum could reach it"),
            LagsUnderLoad { within, pace } =>
                format!(
                    "{node} did not catch up within {}, at one write every {}",
                    duration(*within), duration(*pace)),
            LagsWithoutLoad { within } =>
                format!("{node} did not store and apply the leader's log within {}", duration(*within)),
            NeedlessSnapshot { to, index } =>
                format!(
                    "{node} sent a snapshot to node {to}, which needs only its entries after index {index}"),
            OldMembersKept { members } =>
                format!("{node} founded a new cluster that still has {}", node_list(members)),
            NoSuccessor { within } =>
                format!(
                    "no node took over from {node} within {}, the shortest election timeout",
                    duration(*within)),
            OperationNotDone { operation, within } =>
                format!("{node} did not {operation} within {}", duration(*within)),
            TooMuchUncommitted { bytes, max } =>
                format!(
                    "{node} accepted {bytes} bytes that it could not commit, but `uncommitted_bytes` allows \
                     at most {max}"),
            TooManyUnapplied { count, max } =>
                format!(
                    "{node} holds {count} entries that are not applied, but `unapplied_entries` allows at \
                     most {max}"),
            KeepsTooMuch { kept, count, max } => {
                let idle = if matches!(kept, Kept::EntriesToApply) { "" } else { " is idle and" };
                let kept = match kept {
                    Kept::EntriesInMemory => "entries in memory after a snapshot",
                    Kept::EntriesOnDisk => "entries on disk after a snapshot",
                    Kept::Reads => "reads without an answer",
                    Kept::Sessions => "sessions",
                    Kept::BytesInMemory => "bytes in memory besides its log and its state machine",
                    Kept::BytesInLog => "bytes in its log file after a compaction",
                    Kept::BytesInTail => "bytes in its tail file",
                    Kept::BytesInSnapshot => "bytes in its snapshot file",
                    Kept::EntriesSinceSnapshot => "applied entries without taking a snapshot",
                    Kept::Requests => "requests of clients",
                    Kept::EntriesToApply => "entries in the queue of its state machine",
                };
                format!("{node}{idle} keeps {count} {kept}, expected at most {max}")
            }
            ResentWithoutReason { to, data, count } => {
                let data = match data { Data::Entries => "entries", Data::Chunk => "a snapshot chunk" };
                format!(
                    "{node} sent {data} to node {to} again, {count} times without a rejection or a timeout")
            }
            TooMuchInFlight { to, limit, max } =>
                format!(
                    "{node} sent more entries to node {to}, although `{}` allows at most {max}",
                    option(limit)),
            MessageTooLarge { to, limit, max } =>
                format!(
                    "{node} sent a larger message to node {to}, although `{}` allows at most {max}",
                    option(limit)),

            EntryLost { .. } | PositionReused { .. } | PositionWentBack { .. } | EntryInvented { .. }
            | LogOutOfOrder { .. } | WatchWentBack { .. } | WatchGap { .. } | QuietReplicasDiffer { .. }
            | EntryRepeated { .. } | WriteRepeated { .. } | ValueInvented { .. }
            | NoFirstWrite { .. } | NoService { .. } | NotRestarted { .. } | WatchSilent { .. }
            | NoQuorumService { .. } | PartialQuorumService { .. } | Stuck { .. }
            | OperationFails { .. } | OperationHangs { .. } | SigtermIgnored { .. }
            | RevisionDiffers { .. } | AppendLost { .. } | AppendsReordered { .. } | NeverDelivered { .. }
            | LeaseEndedEarly { .. } | LeaseCameBack { .. } | LeaseNeverEnds { .. } | KeyOutsideRange { .. }
            | MessageLost { .. } | MessageInvented { .. } | MessageDuplicated { .. }
            | MessagesReordered { .. } | ClientAssertion { .. } | ServerAssertion { .. }
            | ReplicasDisagree { .. } | ServerWarning { .. } => self.outside_sentence(subject),

            NonVoterLeads { .. } | CommitWithoutVoters { .. } | RequestNeverEnds { .. }
            | LeadsWithoutQuorum { .. } | TooManyElections { .. } | NeedlessHeartbeats { .. }
            | VoterNeverCampaigns { .. } | ThreadOutlivesStop { .. } => self.promise_sentence(&node),
            super::conformance::any_conformance_rule!({ .. }) => self.conformance_sentence(&node),
        }
    }
}
