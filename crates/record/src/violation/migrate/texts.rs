//! Finds the rule of a violation that has only a text: in older files, and after [`Violation::new`].
//!
//! No other code matches the wording of violations. The table describes texts that exist, so it does not
//! follow `sentence.rs`, and a new rule needs no row.

use crate::violation::kind::{Kind, without_numbers};
use crate::violation::{Property, RuleId, Violation};
use sim_core::{DeathKind, ProcessId};

/// Returns the records of the calls that the text of a violation of linearizability lists.
pub(in crate::violation) fn calls(what: &str) -> Vec<u64> {
    what.split(" called #").skip(1).filter_map(|rest| rest.split(' ').next()?.parse().ok()).collect()
}

/// A rule, the words of its signature, and a pattern for the text without numbers.
/// The first row that matches counts.
///
/// In a pattern, `*` skips text, `$` takes quoted text, and `%` takes one more word for the signature: see
/// [`WORDS`].
#[rustfmt::skip]
const TEXTS: &[(RuleId, &str, &str)] = {
    use RuleId::*;
    &[
        (TwoLeaders, "voted_twice restarted", "two leaders* voted twice * after a restart))"),
        (TwoLeaders, "voted_twice", "two leaders* voted twice *"),
        (TwoLeaders, "", "two leaders* had %# voters *; * had %# voters *"),
        (TwoLeaders, "", "two leaders* had %# voters *"),
        (TwoLeaders, "", "two leaders*"),
        (TooFewVotes, "joint", "* with the votes of # of a joint *"),
        (TooFewVotes, "", "* with the votes of *"),
        (VoteAfterSentVote, "", "* though it had given its vote to *"),
        (VoteAfterDurableVote, "", "* though its disk held a vote for *"),
        (VotedTwice, "", "* voted twice in term *"),
        (SentTwoVotes, "", "* gave two votes in term *"),
        (VoteNotDurable, "other_vote", "* before it was durable (its disk held a vote *"),
        (VoteNotDurable, "no_vote", "* before it was durable (its disk held no vote *"),
        (VoteNotDurable, "older_term", "* before it was durable (its disk held term *"),
        (LeaderDroppedEntries, "", "*, leader of term #, % its own log at *"),
        (AppendBelowSnapshot, "", "*, which a snapshot up to # covers"),
        (GapInLog, "", "*, leaving a gap behind *"),
        (EntryTermDecreased, "", "* behind one of term *"),
        (EntryFromFutureTerm, "", "*, but is in term #"),
        (EntryWithoutLeader, "", "* that no leader of that term had made"),
        (LogChanged, "", "*, but another log up to it than it had before"),
        (LogsDiffer, "", "*, but different logs up to it"),
        (LeaderLacksEntry, "", "* without the entry at *"),
        (AppliedOutOfOrder, "", "* applied #, where # was next"),
        (AppliedUncommitted, "", "* applied #, but knows only # to be committed"),
        (AppliedOtherCommand, "", "*, where # of term # is committed"),
        (StatesDiffer, "", "after # the state of *"),
        (CommitBeyondLog, "", "*, but its log ends at #"),
        (CommitOfOtherLog, "", "* is not the one committed there"),
        (CommitOfOlderTerm, "", "*, by counting replicas"),
        (CommitWithoutQuorum, "joint", "* with the entry durable on # of a joint *"),
        (CommitWithoutQuorum, "", "* with the entry durable on *"),
        (CommitWithoutLeader, "", "*, not leading, committed *"),
        (DurableTermDecreased, "", "the term on * went back *"),
        (DurableVoteChanged, "", "the vote on * changed from *"),
        (CommitDecreased, "", "* took its commit index back *"),
        (RemovedCommitted, "", "* removed its log from *"),
        (SnapshotBelowCommit, "", "* installed a snapshot up to *"),
        (TermNotDurable, "", "*, but its disk knows only term #"),
        (AnnouncedUncommitted, "", "* is committed, but knows it only up to #"),
        (SenderNotLeader, "", "* sent % of term *, but does not lead that term"),
        (AckNotDurable, "", "* vouched to *"),
        (AnswerBeforeApply, "", "*, but has applied only up to #"),
        (ClaimedLongerLog, "", "* claimed to *"),
        (ChangeDuringChange, "", "*, while the one at # is not committed"),
        (ChangeBeforeCommit, "", "* before it committed an entry of its term #"),
        (ChangeWithoutOverlap, "", "* made a configuration at # that need not overlap *"),
        (ConfigBeyondLog, "", "*, but its log ends at #"),
        (ConfigDiffersFromLog, "", "* than its log says"),
        (ConfigNotLatest, "", "*, though its log has one at #"),
        (ActedWithOtherConfig, "", "* % with the configuration at #, but its log says another"),
        (ConfigUncommitted, "", "*, but has committed only up to #"),
        (ConfigsDiffer, "", "* than the node that applied it first"),
        (AppliedWithoutOverlap, "", "* applied a configuration at # that need not overlap *"),
        (ActedWithOldConfig, "", "* % with the configuration at #, but its log has # later ones"),
        (SnapshotUncommitted, "", "* % a snapshot up to # though only *"),
        (SnapshotTerm, "", "* % a snapshot up to # of term *"),
        (SnapshotLog, "", "* % a snapshot up to # of another log *"),
        (SnapshotState, "", "* % a snapshot up to # with the state *"),
        (SnapshotConfig, "", "* % a snapshot up to # with another configuration *"),
        (InvalidSnapshot, "", "* received a snapshot that no state machine wrote"),
        (DiskCompactedBeyondSnapshot, "", "the disk of * has compacted at *"),
        (IndexesOutOfOrder, "", "* has % at #, above % at #"),
        (CompactedBeyondLog, "", "* compacted up to #, but its log ends at #"),
        (ExecutedTwice, "", "*, which had its effect at # already"),
        (EffectsDiffer, "", "* % *, where it was % before"),
        (StaleRead, "", "* serves read *"),
        (CannotStart, "", "* does not start from its disk, which *: $"),
        (RecoveredOtherLength, "", "* found a log up to # on its disk, which held one up to #"),
        (RecoveredOtherLog, "", "* found a log up to # on its disk, which held another"),
        (RecoveredOtherTerm, "", "* found term *"),
        (RecoveredOtherVote, "", "* found a vote for *"),
        (RecoveredOtherSnapshot, "", "* found a snapshot up to *"),
        (CommittedNotOnQuorum, "", "what was committed up to *"),
        (Undecided, "", "undecided after *"),
        (NotLinearizable, "", "*"),
        (Panicked, "", "* panicked: $"),
        (NoProgress, "", "healed, the cluster did not %"),
        (EventLimit, "", "still running after *"),
        (AssertFailed, "", "assert $"),
        (UntilTimedOut, "", "until $: did not hold within *: $"),
        (UntilTimedOut, "", "until $: not within *: $"),
        (AlwaysFailed, "", "always $"),
        (ClientsNotDone, "", "await_clients: not *within *: $"),
        (CallNotReturned, "", "the call has not returned"),
        (UnexpectedCallResult, "", "the call returned $, expected $"),
        (UnexpectedReadResult, "at_least", "the read at node # was $, expected at least #"),
        (UnexpectedReadResult, "", "the read at node # was $"),
        (UnexpectedResponse, "down", "node # is down and does not answer"),
        (UnexpectedResponse, "paused", "node # is paused and does not answer"),
        (UnexpectedResponse, "silent", "node # does not reply to $"),
        (UnexpectedResponse, "accepted", "node # accepts $"),
        (UnexpectedResponse, "forwarded", "node # forwards $"),
        (UnexpectedResponse, "refused", "node # refuses $"),
        (StepImpossible, "", "$"),
        (CandidateNotVoter, "", "* no voter in the configuration at *"),
        (CandidateNotVoterSinceCommit, "", "* no voter in any configuration *"),
        (WriteNotServed, "", "node # did not serve a write within *"),
        (ReadNotServed, "", "node # did not serve a % read within *"),
        (LeaderDeposed, "", "node # lost the leadership *"),
        (LagsUnderLoad, "", "node # did not catch up within *"),
        (LagsWithoutLoad, "", "node # did not store and apply *"),
        (NoSuccessor, "", "no node took over *"),
        (TooManyUnapplied, "", "node # holds # entries that are not applied*"),
        (KeepsTooMuch, "", "node # is idle and keeps %: *"),
        (ResentWithoutReason, "", "* sent % to * again, *"),
        (TooMuchInFlight, "", "* although `in_flight_%` *"),
    ]
};

/// The words of signatures, by the text that `%` takes. Any other text is its own word.
const WORDS: &[(&str, &str)] = &[
    ("the votes of # of ", "too_few_votes"),
    ("the votes of # of a joint configuration's ", "too_few_votes joint"),
    ("removed", "truncate"),
    ("overwrote", "overwrite"),
    ("replaced", "install"),
    ("starts an election", "election"),
    ("stands for election", "election"),
    ("commits", "commit"),
    ("took", "taken"),
    ("did", "done"),
    ("answered", "repeated"),
    ("answered again", "repeated"),
    ("carried along", "carried"),
    ("elect a leader that all follow", "elect"),
    ("take a command", "accept"),
    ("commit a command, agree and serve its clients", "commit"),
    ("come to rest under one leader", "keep_leader"),
    ("come to rest", "idle"),
    ("entries in memory after a snapshot", "entries_in_memory"),
    ("entries on disk after a snapshot", "entries_on_disk"),
    ("unanswered reads", "reads"),
    ("a snapshot chunk", "chunk"),
];

/// Returns the signature that earlier versions gave a violation.
pub(in crate::violation) fn signature_of_text(violation: &Violation) -> String {
    let Violation { property, what, cause, .. } = violation;
    let what = match property {
        Property::Convergence => what.split(" within ").next().unwrap_or(what),
        _ => what,
    };
    let cause = cause.as_ref().map(|cause| format!(" ({})", without_numbers(cause)));
    format!("{property}: {}{}", without_numbers(what), cause.unwrap_or_default())
}

pub(in crate::violation) fn kind_of_violation(violation: &Violation) -> Option<Kind> {
    kind_of_signature(&signature_of_text(violation))
}

pub(super) fn kind_of_signature(signature: &str) -> Option<Kind> {
    let (property, text) = signature.split_once(": ")?;
    let property = property.parse().ok()?;
    let (step, text) = split_step(property, text);
    // Every expectation of a scenario has a step.
    if property == Property::Expectation && step.is_none() {
        return None;
    }

    TEXTS.iter().filter(|(rule, ..)| rule.property() == property).find_map(|(rule, words, pattern)| {
        let (taken, quoted) = matches(pattern, text)?;
        let words = [*words].into_iter().chain(taken).flat_map(str::split_whitespace).map(str::to_string);
        let quoted = quoted.join(": ");
        let has_reason = !matches!(
            rule,
            RuleId::StepImpossible | RuleId::ClientsNotDone | RuleId::CannotStart | RuleId::Panicked
        );
        let subject = match quoted.split_once(": ") {
            Some((first, _)) if has_reason => first,
            _ => &quoted,
        };
        Some(Kind {
            rule: *rule,
            words: words.collect(),
            step: step.map(str::to_string),
            subject: subject.to_string(),
            quoted,
        })
    })
}

/// Splits the path of a step off the start of a text.
pub(in crate::violation) fn split_step(property: Property, text: &str) -> (Option<&str>, &str) {
    let is_step = |path: &str| path == "end" || path.starts_with("steps[") || path.starts_with("drill ");
    let has_steps = property.needs_live_end() || property == Property::Expectation;
    match text.split_once(": ") {
        Some((path, rest)) if has_steps && is_step(path) => (Some(path), rest),
        _ => (None, text),
    }
}

/// Returns the words and the quoted texts if the whole text matches. Each wildcard takes as little as it can.
fn matches<'a>(pattern: &str, text: &'a str) -> Option<(Vec<&'a str>, Vec<&'a str>)> {
    const WILDCARDS: [char; 3] = ['*', '$', '%'];
    let mut literals = pattern.split(WILDCARDS).peekable();
    let mut rest = text.strip_prefix(literals.next()?)?;

    let mut words = Vec::new();
    let mut quoted = Vec::new();
    for wildcard in pattern.matches(WILDCARDS) {
        let literal = literals.next()?;
        let taken;
        (taken, rest) = match literals.peek() {
            Some(_) => rest.split_once(literal)?,
            None => (rest.strip_suffix(literal)?, ""),
        };
        match wildcard {
            "%" => words.push(WORDS.iter().find(|(text, _)| *text == taken).map_or(taken, |(_, word)| word)),
            "$" => quoted.push(taken),
            _ => {}
        }
    }

    rest.is_empty().then_some((words, quoted))
}

/// Returns the kind of a death of which a file has only the message.
pub(in crate::violation) fn death_kind(message: &str) -> DeathKind {
    const PREFIXES: [(&str, DeathKind); 6] = [
        ("fatal error: ", DeathKind::Fatal),
        ("exit with status ", DeathKind::Exit),
        ("endless or busy loop: ", DeathKind::Hang),
        ("out of memory: ", DeathKind::OutOfMemory),
        ("invalid action: ", DeathKind::InvalidAction),
        ("panic: the tester ", DeathKind::FailedTester),
    ];

    let found = PREFIXES.iter().find(|(prefix, _)| message.starts_with(prefix));
    found.map_or(DeathKind::Panic, |(_, kind)| *kind)
}

/// Adds the word "node" to a text that starts with the number of the node.
pub(in crate::violation) fn with_subject(node: Option<ProcessId>, text: &str) -> String {
    let first = text.split([' ', ',']).next();
    let starts_with_node = node.is_some_and(|node| first == Some(&node.to_string()));
    if starts_with_node { format!("node {text}") } else { text.to_string() }
}
