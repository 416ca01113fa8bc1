//! Decides which facts separate one failure from another. Shrinking and the groups of a campaign rest on it.
//!
//! Two violations are of one kind if they break the same rule, in the same way. Nodes, terms, indexes and
//! times do not count. The path of a failed step counts without its numbers: `steps[3]` and `steps[7]` both
//! become `steps[#]`.

use super::{Facts, Response, RuleId, SecondLeader, offsets, quotes};
use serde::Serialize;
use serde_json::Value;

/// The parts of a signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Kind {
    pub(super) rule: RuleId,
    /// The names of variants among the facts.
    pub(super) words: Vec<String>,
    /// The path of the step, without numbers.
    pub(super) step: Option<String>,
    /// Text that the violation only quotes, such as the message of a panic, without numbers.
    pub(super) quoted: String,
    /// The part of `quoted` that says what a step asked for, such as the predicate.
    pub(super) subject: String,
}

impl Kind {
    pub(super) fn of(facts: &Facts, step: Option<&str>) -> Self {
        let step = step.map(without_numbers);
        let (subject, reason) = quoted(facts);
        let quoted = reason.map_or_else(|| subject.clone(), |reason| format!("{subject}: {reason}"));
        let quoted = quotes::with_plain_json(facts.rule_id(), &quoted, without_numbers).unwrap_or(quoted);
        Self {
            rule: facts.rule_id(),
            words: words(facts).into_iter().chain(facts.anomaly().as_ref().map(word)).collect(),
            step,
            quoted: match facts {
                // The message is a constant, and two may differ only in a digit.
                Facts::ServerAssertion { message, .. } => message.clone(),
                _ => offsets::restore(facts, without_numbers(&quoted), without_numbers),
            },
            subject: without_numbers(&subject),
        }
    }

    /// Returns what a step asked for, without the reason why it failed.
    pub(super) fn demand(self) -> (RuleId, Vec<String>, String) {
        (self.rule, self.words, self.subject)
    }
}

/// Returns the name of a variant in files.
pub(super) fn word(variant: &impl Serialize) -> String {
    match serde_json::to_value(variant) {
        Ok(Value::String(name)) => name,
        Ok(Value::Object(fields)) => fields.keys().cloned().collect(),
        other => unreachable!("only an enum has a name, not {other:?}"),
    }
}

fn words(facts: &Facts) -> Vec<String> {
    let flag = |is_set: bool, name: &str| is_set.then(|| name.to_string());
    match facts {
        Facts::TwoLeaders { why: Some(why @ SecondLeader::VotedTwice { restarted, .. }), .. } => {
            [word(why)].into_iter().chain(flag(*restarted, "restarted")).collect()
        }
        Facts::TwoLeaders { why: Some(why @ SecondLeader::TooFewVotes(leaders)), .. } => {
            let each = leaders.iter().flat_map(|(_, votes)| [Some(word(why)), flag(votes.joint, "joint")]);
            each.flatten().collect()
        }
        Facts::TooFewVotes { votes: quorum, .. } | Facts::CommitWithoutQuorum { disks: quorum, .. } => {
            Vec::from_iter(flag(quorum.joint, "joint"))
        }
        // An invariant may have several assertions, whose messages hold any data.
        Facts::InvariantBroken { name, panic } => {
            [name].into_iter().chain(panic.as_ref().map(|(_, location)| location)).cloned().collect()
        }
        Facts::VoteNotDurable { disk, .. } => vec![word(disk)],
        Facts::LeaderDroppedEntries { change, .. } => vec![word(change)],
        Facts::SenderNotLeader { message, .. } => vec![message.clone()],
        Facts::ActedWithOtherConfig { action, .. } | Facts::ActedWithOldConfig { action, .. } => {
            vec![word(action)]
        }
        Facts::SnapshotUncommitted { source, .. }
        | Facts::SnapshotTerm { source, .. }
        | Facts::SnapshotLog { source, .. }
        | Facts::SnapshotState { source, .. }
        | Facts::SnapshotAutoLeave { source, .. }
        | Facts::SnapshotConfig { source, .. } => vec![word(source)],
        Facts::IndexesOutOfOrder { lower, upper, .. } => vec![word(lower), word(upper)],
        Facts::EffectsDiffer { effect, first, .. } => vec![word(effect), word(first)],
        // The nodes that prevent progress differ; what the cluster failed to do is the same.
        Facts::NoProgress { goal, .. } => vec![word(goal)],
        Facts::UnexpectedReadResult { at_least, .. } => Vec::from_iter(flag(at_least.is_some(), "at_least")),
        Facts::UnexpectedResponse { response, .. } => vec![word(response)],
        Facts::ReadNotServed { kind, .. } => vec![word(kind)],
        Facts::KeepsTooMuch { kept, .. } => vec![word(kept)],
        Facts::RequestNeverEnds { request: name, .. } | Facts::ThreadOutlivesStop { function: name, .. } => {
            vec![name.clone()]
        }
        Facts::OperationFails { operation, .. } | Facts::OperationHangs { operation, .. } => {
            vec![operation.clone()]
        }
        Facts::NeedlessHeartbeats { is_removed, .. } => Vec::from_iter(flag(*is_removed, "removed")),
        Facts::EarlyElection { has_voted, .. } => Vec::from_iter(flag(*has_voted, "voted")),
        Facts::VoteForOlderLog { is_pre_vote, .. }
        | Facts::VoteWithheld { is_pre_vote, .. }
        | Facts::LeaderAbandoned { is_pre_vote, .. } => Vec::from_iter(flag(*is_pre_vote, "pre_vote")),
        Facts::ResentWithoutReason { data, .. } => vec![word(data)],
        Facts::TooMuchInFlight { limit, .. } | Facts::MessageTooLarge { limit, .. } => vec![word(limit)],
        Facts::MessageLost { delivery, .. } => Vec::from_iter(flag(delivery.is_some(), "unacknowledged")),
        Facts::MessageInvented { refused, .. } => Vec::from_iter(flag(refused.is_some(), "refused")),
        // A stale read and a lost write both take a revision back.
        Facts::PositionWentBack { stream, second, .. } => {
            [word(stream)].into_iter().chain(flag(second.content.is_some(), "write")).collect()
        }
        Facts::PositionReused { stream, .. }
        | Facts::EntryInvented { stream, .. }
        | Facts::WatchWentBack { stream, .. }
        | Facts::WatchGap { stream, .. } => vec![word(stream)],
        _ => Vec::new(),
    }
}

/// Returns the text that a violation quotes, and the reason that follows it.
fn quoted(facts: &Facts) -> (String, Option<&str>) {
    match facts {
        Facts::Panicked { message, location, .. } => {
            (format!("{} ({location})", quotes::first_line(message)), None)
        }
        Facts::AssertFailed { predicate: first, reason: second, .. }
        | Facts::UntilTimedOut { predicate: first, reason: second, .. }
        | Facts::AlwaysFailed { predicate: first, reason: second, .. }
        | Facts::UnexpectedCallResult { returned: first, expected: second }
        | Facts::UnexpectedResponse { request: first, response: Response::Refused(second) } => {
            (first.clone(), Some(second))
        }
        // The node has not seen the request.
        Facts::UnexpectedResponse { response: Response::Down | Response::Paused, .. } => {
            (String::new(), None)
        }
        Facts::CannotStart { error: text }
        | Facts::NoFirstWrite { error: text, .. }
        | Facts::NoService { error: text, .. }
        | Facts::NotRestarted { error: text, .. }
        | Facts::NoQuorumService { error: text, .. }
        | Facts::PartialQuorumService { error: text, .. }
        | Facts::Stuck { error: text, .. }
        | Facts::OperationFails { error: text, .. }
        | Facts::WatchSilent { error: text, .. }
        | Facts::ClientAssertion { name: text, .. }
        | Facts::ServerWarning { warning: text, .. }
        | Facts::ClientsNotDone { reason: text, .. }
        | Facts::UnexpectedReadResult { result: text, .. }
        | Facts::UnexpectedResponse { request: text, .. }
        | Facts::StepImpossible { reason: text } => (text.clone(), None),
        _ => (String::new(), None),
    }
}

/// Replaces every word with a digit (`12`, `1.5ms`, `fb61`), `none`, and lists of them by `#`, and quoted
/// text by `""`.
pub(super) fn without_numbers(text: &str) -> String {
    let is_separator = |c: char| !(c.is_ascii_alphanumeric() || c == '.');
    let mut plain = String::new();
    for (index, part) in text.split('"').enumerate() {
        if index > 0 {
            plain.push('"');
        }
        // Every second part is quoted.
        if index % 2 == 1 {
            continue;
        }
        for word in part.split_inclusive(is_separator) {
            let (letters, rest) = word.split_at(word.find(is_separator).unwrap_or(word.len()));
            // `none` is an empty list of nodes.
            let varies = letters.bytes().any(|b| b.is_ascii_digit()) || letters == "none";
            plain.push_str(if varies { "#" } else { letters });
            plain.push_str(rest);
        }
    }

    for list in ["#, #", "# and #", "#,#", "##"] {
        while plain.contains(list) {
            plain = plain.replace(list, "#");
        }
    }
    plain
}
