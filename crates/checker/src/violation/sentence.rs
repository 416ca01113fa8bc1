//! Words the facts of a violation. Nothing depends on these sentences, so they may change.

use super::signature::word;
use super::{
    Data, DiskVote, Facts, Goal, Kept, Limit, LogChange, NodeAction, Property, Quorum, Response,
    SecondLeader, SnapshotSource, Violation,
};
use crate::record::Effect;
use sim_core::ProcessId;

impl Facts {
    /// Returns what is wrong. `node` is the node that the facts are about.
    #[rustfmt::skip]
    pub(super) fn sentence(&self, node: Option<ProcessId>) -> String {
        use Facts::*;
        let node = node.map_or_else(|| "?".to_string(), |node| node.to_string());
        let snapshot = |source: &SnapshotSource, index: &u64| {
            let verb = match source { SnapshotSource::Taken => "took", SnapshotSource::Installed => "installed" };
            format!("{node} {verb} a snapshot up to {index}")
        };
        let acts = |action: &NodeAction, index: &u64| {
            let verb = match action { NodeAction::Election => "starts an election", NodeAction::Commit => "commits" };
            format!("{node} {verb} with the configuration at {index}")
        };
        match self {
            TwoLeaders { term, first, since, .. } => format!("two leaders in term {term}: {first} (since {since}) and {node}"),
            TooFewVotes { term, votes } =>
                format!("{node} leads term {term} with the votes of {} only ({})", votes.count(), votes.names()),

            VoteAfterSentVote { term, first, second } =>
                format!("{node} voted for {second} in term {term}, though it had given its vote to {first}"),
            VoteAfterDurableVote { term, first, second } =>
                format!("{node} voted for {second} in term {term}, though its disk held a vote for {first}"),
            VotedTwice { term, first, second } => format!("{node} voted twice in term {term}: for {first}, then for {second}"),
            SentTwoVotes { term, first, second } => format!("{node} gave two votes in term {term}: to {first} and to {second}"),
            VoteNotDurable { term, candidate, disk } => {
                let held = match disk {
                    DiskVote::OtherVote(other) => format!("a vote for {other}"),
                    DiskVote::NoVote => "no vote in that term".to_string(),
                    DiskVote::OlderTerm(term) => format!("term {term}"),
                };
                format!("{node} gave its vote in term {term} to {candidate} before it was durable (its disk held {held})")
            }

            LeaderDroppedEntries { term, change, index, last } => {
                let verb = match change {
                    LogChange::Truncate => "removed",
                    LogChange::Overwrite => "overwrote",
                    LogChange::Install => "replaced",
                };
                format!("{node}, leader of term {term}, {verb} its own log at {index} of {last}")
            }

            AppendBelowSnapshot { index, base } => format!("{node} appended at {index}, which a snapshot up to {base} covers"),
            GapInLog { index, last } => format!("{node} appended at {index}, leaving a gap behind {last}, the end of its log"),
            EntryTermDecreased { index, term, previous_term } =>
                format!("{node} appended an entry of term {term} behind one of term {previous_term}, at {index}"),
            EntryFromFutureTerm { index, term, node_term } =>
                format!("{node} appended an entry of term {term} at {index}, but is in term {node_term}"),
            EntryWithoutLeader { index, term } =>
                format!("{node} made an entry of term {term} at {index} that no leader of that term had made"),
            LogChanged { index, term } =>
                format!("{node} has an entry of term {term} at {index}, but another log up to it than it had before"),
            LogsDiffer { index, term, other } =>
                format!("{node} and {other} have an entry of term {term} at {index}, but different logs up to it"),

            LeaderLacksEntry { term, index, committed_in } =>
                format!("{node} leads term {term} without the entry at {index}, which was committed in term {committed_in}"),

            AppliedOutOfOrder { index, next } => format!("{node} applied {index}, where {next} was next"),
            AppliedUncommitted { index, commit } => format!("{node} applied {index}, but knows only {commit} to be committed"),
            AppliedOtherCommand { index, term, command, committed_term, committed } => format!(
                "{node} applied {command} of term {term} at {index}, where {committed} of term {committed_term} is committed"),
            StatesDiffer { index, state, other, other_state } =>
                format!("after {index} the state of {node} is {state}, but that of {other} was {other_state}"),

            CommitBeyondLog { index, last } => format!("{node} committed up to {index}, but its log ends at {last}"),
            CommitOfOtherLog { index, differs_at } =>
                format!("{node} committed up to {index}, but its entry at {differs_at} is not the one committed there"),
            CommitOfOlderTerm { index, term, entry_term } => format!(
                "{node}, leader of term {term}, committed up to {index}, an entry of term {entry_term}, by counting replicas"),
            CommitWithoutQuorum { index, disks } =>
                format!("{node} committed up to {index} with the entry durable on {} only ({})", disks.count(), disks.names()),
            CommitWithoutLeader { index, committed } =>
                format!("{node}, not leading, committed up to {index}, where no leader has committed beyond {committed}"),

            DurableTermDecreased { before, after } => format!("the term on {node}'s disk went back from {before} to {after}"),
            DurableVoteChanged { term, before, after } =>
                format!("the vote on {node}'s disk for term {term} changed from {before} to {}", or_none(*after)),

            CommitDecreased { before, after } => format!("{node} took its commit index back from {before} to {after}"),

            RemovedCommitted { index, commit } =>
                format!("{node} removed its log from {index} on, though it knew {commit} to be committed"),
            SnapshotBelowCommit { index, commit } =>
                format!("{node} installed a snapshot up to {index}, though it knew {commit} to be committed"),

            TermNotDurable { to, term, durable_term } =>
                format!("{node} sent term {term} to {to} before it was durable (its disk held term {durable_term})"),
            AnnouncedUncommitted { to, index, commit } =>
                format!("{node} told {to} that {index} is committed, but knows it only up to {commit}"),
            SenderNotLeader { to, message, term } =>
                format!("{node} sent {message} of term {term} to {to}, but does not lead that term"),
            AckNotDurable { to, index, durable } =>
                format!("{node} acknowledged entries up to {index} to leader {to}, but its disk ends at {durable}"),
            AnswerBeforeApply { to, index, applied } =>
                format!("{node} answered {to} as of {index}, but has applied only up to {applied}"),
            ClaimedLongerLog { to, index, last } =>
                format!("{node} claimed to {to} a log up to {index}, but had one up to {last} when it started the election"),

            ChangeDuringChange { index, pending } =>
                format!("{node} made a configuration at {index}, while the one at {pending} is not committed"),
            ChangeBeforeCommit { index, term } =>
                format!("{node} made a configuration at {index} before it committed an entry of its term {term}"),
            ChangeWithoutOverlap { index } =>
                format!("{node} made a configuration at {index} that need not overlap with the one before"),
            ConfigBeyondLog { index, last } => format!("{node} holds the configuration at {index}, but its log ends at {last}"),
            ConfigDiffersFromLog { index } => format!("{node} holds another configuration at {index} than its log says"),
            ConfigNotLatest { index, latest } =>
                format!("{node} holds the configuration at {index}, though its log has one at {latest}"),
            ActedWithOtherConfig { action, index } => format!("{}, but its log says another", acts(action, index)),
            ConfigUncommitted { index, commit } =>
                format!("{node} uses the configuration at {index}, but has committed only up to {commit}"),
            ConfigsDiffer { index } => format!("{node} has another configuration at {index} than the node that applied it first"),
            AppliedWithoutOverlap { index } =>
                format!("{node} applied a configuration at {index} that need not overlap with the one before"),
            ActedWithOldConfig { action, index, later } => format!("{}, but its log has {later} later ones", acts(action, index)),

            SnapshotUncommitted { source, index, committed } =>
                format!("{} though only {committed} is committed", snapshot(source, index)),
            SnapshotTerm { source, index, term, committed_term } =>
                format!("{} of term {term}, where an entry of term {committed_term} is committed", snapshot(source, index)),
            SnapshotLog { source, index } => format!("{} of another log than was committed up to there", snapshot(source, index)),
            SnapshotState { source, index, state, other, other_state } =>
                format!("{} with the state {state}, but that of {other} was {other_state} there", snapshot(source, index)),
            SnapshotConfig { source, index } =>
                format!("{} with another configuration than is in force there", snapshot(source, index)),
            InvalidSnapshot {} => format!("{node} received a snapshot that no state machine wrote"),

            IndexesOutOfOrder { lower, low, upper, up } =>
                format!("{node} has {} at {low}, above {} at {up}", word(lower), word(upper)),
            CompactedBeyondLog { base, last } => format!("{node} compacted up to {base}, but its log ends at {last}"),
            DiskCompactedBeyondSnapshot { base, snapshot } =>
                format!("the disk of {node} has compacted at {base}, above snapshot at {snapshot}"),

            ExecutedTwice { command, index, first } =>
                format!("{node} did command {command} at {index}, which had its effect at {first} already"),
            EffectsDiffer { command, index, effect, first } => {
                let did = match effect {
                    Effect::Carried => format!("carried {command} along"),
                    Effect::Done => format!("did command {command}"),
                    Effect::Repeated => format!("answered command {command} again"),
                    Effect::Ignored => format!("ignored command {command}"),
                };
                let was = match first {
                    Effect::Carried => "carried along",
                    Effect::Done => "done",
                    Effect::Repeated => "answered again",
                    Effect::Ignored => "ignored",
                };
                format!("{node} {did} at {index}, where it was {was} before")
            }

            StaleRead { read, index, committed } =>
                format!("{node} serves read {read} from {index}, though {committed} was committed when it was asked"),

            CannotStart { error } => format!("{node} does not start from its disk, which is undamaged: {error}"),
            RecoveredOtherLength { found, durable } =>
                format!("{node} found a log up to {found} on its disk, which held one up to {durable}"),
            RecoveredOtherLog { index } => format!("{node} found a log up to {index} on its disk, which held another"),
            RecoveredOtherTerm { found, durable } => format!("{node} found term {found} on its disk, which held {durable}"),
            RecoveredOtherVote { found, durable } =>
                format!("{node} found a vote for {} on its disk, which held one for {}", or_none(*found), or_none(*durable)),
            RecoveredOtherSnapshot { found, durable } =>
                format!("{node} found a snapshot up to {found} on its disk, which held one up to {durable}"),
            CommittedNotOnQuorum { index, disks } =>
                format!("what was committed up to {index} is on the disks of {} only", disks.names()),

            NotLinearizable { operations: text, .. } | InvalidHistory { error: text } | StepImpossible { reason: text } =>
                text.clone(),
            Undecided { steps, .. } => format!("undecided after {steps} steps: neither a pass nor a violation"),

            Panicked { message, location } => format!("{node} panicked: {message} ({location})"),

            NoProgress { goal, within, obstacle } => {
                let goal = match goal {
                    Goal::Elect => "elect a leader that all follow",
                    Goal::Accept => "take a command",
                    Goal::Commit => "commit a command, agree and serve its clients",
                    Goal::KeepLeader => "keep one leader",
                    Goal::Idle => "become idle",
                };
                format!("healed, the cluster did not {goal} within {within}: {obstacle}")
            }
            EventLimit { events } => format!(
                "still running after {events} events: a livelock, or a longer run than the limit allows \
                 (set `events_max` in the scenario to raise it)"),

            AssertFailed { predicate, reason } => format!("assert {predicate}: {reason}"),
            UntilTimedOut { predicate, within, reason } => format!("until {predicate}: did not hold within {within}: {reason}"),
            AlwaysFailed { predicate, reason } => format!("always {predicate}: {reason}"),
            ClientsNotDone { within, reason } => format!("await_clients: not done within {within}: {reason}"),
            CallNotReturned {} => "the call has not returned".to_string(),
            UnexpectedCallResult { returned, expected } => format!("the call returned {returned}, expected {expected}"),
            UnexpectedReadResult { result, at_least: None } => format!("the read at node {node} was {result}"),
            UnexpectedReadResult { result, at_least: Some(index) } =>
                format!("the read at node {node} was {result}, expected at least {index}"),
            UnexpectedResponse { request, response } => match response {
                Response::Down => format!("node {node} is down and does not answer"),
                Response::Paused => format!("node {node} is paused and does not answer"),
                Response::Silent => format!("node {node} does not reply to {request}"),
                Response::Accepted => format!("node {node} accepts {request}"),
                Response::Forwarded => format!("node {node} forwards {request}"),
                Response::Refused(reason) => format!("node {node} refuses {request}: {reason}"),
            },

            CandidateNotVoter { term, index } => format!(
                "{node} campaigns in term {term} without a vote: it is no voter in the configuration at {index}, \
                 which it knows to be committed"),
            CandidateNotVoterSinceCommit { term, commit } => format!(
                "{node} campaigns in term {term} without a vote: it is no voter in any configuration from its commit \
                 index {commit} on"),

            ReadNotServed { kind, within } => format!("node {node} did not serve a {} read within {within}", kind.name()),
            WriteNotServed { within } => format!("node {node} did not serve a write within {within}"),
            LeaderDeposed { term } =>
                format!("node {node} lost the leadership of term {term}, although a quorum could reach it"),
            LagsUnderLoad { within, pace } => format!("node {node} did not catch up within {within}, at one write every {pace}"),
            LagsWithoutLoad { within } => format!("node {node} did not store and apply the leader's log within {within}"),
            NoSuccessor { within } =>
                format!("no node took over from node {node} within {within}, the shortest election timeout"),
            TooManyUnapplied { count, max } =>
                format!("node {node} holds {count} entries that are not applied, but `unapplied_entries` is {max}"),
            KeepsTooMuch { kept, count, max } => {
                let kept = match kept {
                    Kept::EntriesInMemory => "entries in memory after a snapshot",
                    Kept::EntriesOnDisk => "entries on disk after a snapshot",
                    Kept::Reads => "unanswered reads",
                    Kept::Sessions => "sessions",
                };
                format!("node {node} is idle and keeps {kept}: {count}, expected at most {max}")
            }
            ResentWithoutReason { to, data, count } => {
                let data = match data { Data::Entries => "entries", Data::Chunk => "a snapshot chunk" };
                format!("{node} sent {data} to {to} again, {count} times without a rejection or a timeout")
            }
            TooMuchInFlight { to, limit, max } => {
                let option = match limit { Limit::Messages => "in_flight_messages", Limit::Bytes => "in_flight_bytes" };
                format!("{node} sent more entries to {to} although `{option}` ({max}) was reached")
            }
        }
    }

    /// Returns the cause, if it is known.
    pub(super) fn cause(&self) -> Option<String> {
        match self {
            Self::TwoLeaders { term, why: Some(why), .. } => Some(match why {
                SecondLeader::VotedTwice { voter, candidates: [first, second], restarted } => {
                    let when = if *restarted { " after a restart" } else { "" };
                    format!("{voter} voted twice in term {term} (for {first}, then {second}{when})")
                }
                SecondLeader::TooFewVotes(leaders) => {
                    let had = |(leader, votes): &(ProcessId, Quorum)| {
                        format!("{leader} had the votes of {} in term {term}", votes.count())
                    };
                    leaders.iter().map(had).collect::<Vec<_>>().join("; ")
                }
            }),
            Self::NotLinearizable { applied, .. } | Self::Undecided { applied, .. } => {
                applied.as_ref().map(|why| format!("in the order of application, {why}"))
            }
            _ => None,
        }
    }
}

fn or_none(node: Option<ProcessId>) -> String {
    node.map_or_else(|| "none".to_string(), |node| node.to_string())
}

impl Quorum {
    /// Returns "2 of 5 voters".
    fn count(&self) -> String {
        let joint = if self.joint { "a joint configuration's " } else { "" };
        format!("{} of {joint}{} voters", self.nodes.len(), self.voters)
    }

    /// Returns "0, 1", or "none".
    fn names(&self) -> String {
        let names: Vec<String> = self.nodes.iter().map(ToString::to_string).collect();
        if names.is_empty() { or_none(None) } else { names.join(", ") }
    }
}

impl Violation {
    /// Returns [`Self::what`] for people: with the word "node" if it starts with the number of the node, and without the
    /// processes of a history, whose numbers are not those of clients.
    #[must_use]
    pub fn details(&self) -> String {
        self.details_with_clients(|_| None)
    }

    /// Does the same, but names the client that `client_of` returns for a process of the history.
    #[must_use]
    pub fn details_with_clients(&self, client_of: impl Fn(u64) -> Option<u16>) -> String {
        if self.property != Property::Linearizability {
            return self.with_subject(&self.what);
        }
        let named = |line: &str| {
            // The columns of an operation are two spaces apart, and the first one has a label and the process.
            let (first, rest) = line.strip_prefix("  ")?.split_once("  ")?;
            let (_, process) = first.split_once(' ')?;
            let client = client_of(process.parse().ok()?).map(|client| format!("client {client}  "));
            Some(format!("  {}{}", client.unwrap_or_default(), rest.trim_start()))
        };
        let lines = self.what.lines().map(|line| named(line).unwrap_or_else(|| line.to_string()));
        lines.collect::<Vec<_>>().join("\n")
    }

    pub(super) fn with_subject(&self, text: &str) -> String {
        let first = text.split([' ', ',']).next();
        let starts_with_node = self.node.is_some_and(|node| first == Some(&node.to_string()));
        if starts_with_node { format!("node {text}") } else { text.to_string() }
    }
}
