//! Describes what nodes report.

use crate::describe::{Words, listed};
use crate::phrase::Phrase;
use seaworthy_checker::record::{
    Action, Bytes, Call, Damage, Directive, Effect, Members, Note, Outcome, ReadKind, Refusal, Role,
};
use seaworthy_text::{inert, quoted};
use sim_core::ProcessId;
use std::fmt::Write as _;

/// A write without a term and entries.
pub(super) const NOTHING: &str = "nothing";

impl Words {
    /// Describes a note.
    pub(super) fn note(&self, process: ProcessId, note: &Note) -> Phrase {
        let text = match note {
            Note::Recovered { term, vote, last_index, snapshot, .. } => {
                let mut text = format!("recovers {}", state(*term, *vote, Some(*last_index)));
                if let Some(snapshot) = snapshot {
                    let _ = write!(text, " snapshot {}", snapshot.index);
                }
                text
            }
            Note::Role { role: Role::PreCandidate, term } => format!("becomes pre-candidate t{term}"),
            Note::Role { role, term } => format!("becomes {} t{term}", role.name()),
            Note::Term { term } => format!("advances to t{term}"),
            Note::Vote { term, candidate } if *candidate == process => format!("votes for itself (t{term})"),
            Note::Vote { term, candidate } => format!("votes for {candidate} (t{term})"),
            Note::Append { index, term, command } => {
                let (verb, first, last, term) = ("append", *index, *index, *term);
                return Phrase::Entries { verb, first, last, term, commands: vec![*command] };
            }
            Note::Truncate { from } => format!("truncate from {from}"),
            Note::Persist { write, hard, log } => {
                format!("write {} holds {}", write.0, persisted(hard.as_ref(), log.as_ref()))
            }
            Note::Commit { index } => format!("commit {index}"),
            Note::Apply { index, term, command, effect, .. } => {
                let verb = match effect {
                    Effect::Carried | Effect::Done => "apply",
                    Effect::Repeated => "repeat",
                    Effect::Ignored => "ignore",
                };
                let (first, last, term) = (*index, *index, *term);
                return Phrase::Entries { verb, first, last, term, commands: vec![*command] };
            }
            Note::Proposed { command, .. } => format!("proposed {}", self.command(*command)),
            Note::Accepted { index, term } => format!("accepts it at {index} (t{term})"),
            Note::Refused { leader: Some(leader), why: Refusal::NotLeader } => {
                format!("refuses it, {leader} is the leader")
            }
            Note::Refused { leader: None, why: Refusal::NotLeader } => {
                "refuses it, knows no leader".to_string()
            }
            Note::Refused { why, .. } => format!("refuses it, {}", refusal(*why)),
            Note::Forwarded { to } => format!("forwards it to {to}"),
            Note::Members { index: 0, members } => format!("starts with {}", configuration(members)),
            Note::Members { index, members } => {
                format!("configuration from {index}: {}", configuration(members))
            }
            Note::Snapshot(facts) => format!("snapshot {}/{}", facts.index, facts.term),
            Note::Installed(facts) => format!("installs snapshot {}/{}", facts.index, facts.term),
            Note::PersistSnapshot { write, index } => format!("write {} holds snapshot {index}", write.0),
            Note::Compacted { base } => format!("compacts to {base}"),
            Note::PersistCompacted { write, base } => format!("write {} compacts to {base}", write.0),
            Note::RecoveredBase { base } => format!("finds its log compacted to {base}"),
            Note::ReadAsked { read, kind } => format!("takes {} read {read}", kind.name()),
            Note::ReadReady { read, index } => format!("serves read {read} at {index}"),
            Note::ReadRefused { read } => format!("refuses read {read}"),
            Note::StorageFailed { what } | Note::InvalidSnapshot { what } => match note.invalid_snapshot() {
                Some(what) => format!("stops: it received an invalid snapshot: {}", inert(what, self.ascii)),
                None => format!("stops, disk: {}", inert(what, self.ascii)),
            },
            Note::Directive(directive) => describe(directive),
            Note::StorageCorrupt { what } => format!("does not start, disk: {}", inert(what, self.ascii)),
            Note::Mending { write, cut_bytes, repaired_frames } => {
                format!(
                    "repairs its disk with write {}: {cut_bytes} bytes cut, {repaired_frames} writes from their second copy",
                    write.0
                )
            }
            Note::AwaitsSession { waits: true } => "waits for a session".to_string(),
            Note::AwaitsSession { waits: false } => "stops waiting for a session".to_string(),
            Note::Submitted { number, command, .. } => format!("call {number} is {}", self.command(*command)),
            Note::Call(call) => format!("starts call {} ({})", call.number, self.called(call)),
            Note::Return(back) => format!("call {} ends ({})", back.number, self.returned(&back.outcome)),
        };
        Phrase::Text(text)
    }

    pub(super) fn called(&self, call: &Call) -> String {
        let key = call.key;
        match &call.action {
            Action::Get => {
                let how = match call.read {
                    ReadKind::Log => "",
                    ReadKind::ReadIndex => " by read index",
                    ReadKind::Lease => " by lease",
                    ReadKind::Follower => " from a follower",
                    ReadKind::Local => " locally",
                };
                format!("get {key}{how}")
            }
            Action::Put(new) => format!("put {key} {}", self.value(Some(new))),
            Action::Cas(old, new) => {
                format!("cas {key} {} {}", self.value(old.as_ref()), self.value(Some(new)))
            }
            Action::Append(more) => format!("append {key} {}", self.value(Some(more))),
            Action::Delete => format!("delete {key}"),
        }
    }

    pub(super) fn returned(&self, outcome: &Outcome) -> String {
        match outcome {
            Outcome::Read(read) => format!("reads {}", self.value(read.as_ref())),
            Outcome::Done => "done".to_string(),
            Outcome::Length(length) => format!("done, {length} bytes"),
            Outcome::Deleted(true) => "deleted".to_string(),
            Outcome::Deleted(false) => "was absent".to_string(),
            Outcome::Mismatch(saw) => format!("finds {}", self.value(saw.as_ref())),
            Outcome::Refused => "refused".to_string(),
            Outcome::Unknown => "gives up".to_string(),
        }
    }

    fn value(&self, bytes: Option<&Bytes>) -> String {
        bytes.map_or_else(|| "nothing".to_string(), |bytes| quoted(&bytes.to_string(), self.ascii))
    }
}

const fn refusal(why: Refusal) -> &'static str {
    match why {
        Refusal::NotLeader => "it is not the leader",
        Refusal::Transferring => "it is transferring leadership",
        Refusal::TooMuchUncommitted => "too much is uncommitted",
        Refusal::TooMuchUnapplied => "too much is unapplied",
        Refusal::ChangePending => "another change is pending",
        Refusal::NoCommitInTerm => "it has committed nothing in its term",
        Refusal::BadChange => "the change is not possible",
        Refusal::Impossible => "there is nothing to do it with",
    }
}

/// Describes a configuration.
pub fn configuration(members: &Members) -> String {
    let mut text = listed(&members.voters);
    for (list, what) in [
        (&members.outgoing, "from"),
        (&members.learners, "learners"),
        (&members.learners_next, "learners next"),
    ] {
        if !list.is_empty() {
            let _ = write!(text, " {what} {}", listed(list));
        }
    }
    text
}

fn state(term: u64, vote: Option<ProcessId>, last: Option<u64>) -> String {
    let mut text = format!("t{term}");
    if let Some(vote) = vote {
        let _ = write!(text, " vote {vote}");
    }
    if let Some(last) = last {
        let _ = write!(text, " log {last}");
    }
    text
}

/// What a write contains: term and vote, and the last index that is durable with it.
pub(super) fn persisted(hard: Option<&(u64, Option<ProcessId>)>, log: Option<&(u64, u64)>) -> String {
    let last = log.map(|(first, count)| first.saturating_add(*count).saturating_sub(1));
    match (hard, last) {
        (Some((term, vote)), last) => state(*term, *vote, last),
        (None, Some(last)) => format!("log {last}"),
        (None, None) => NOTHING.to_string(),
    }
}

/// Describes what the runner tells the oracles.
fn describe(directive: &Directive) -> String {
    match directive {
        Directive::Rules(_) => "the checks begin".to_string(),
        Directive::InitialDisk { node, .. } => format!("the disk of node {node} is not empty"),
        Directive::Waiver { properties, .. } if properties.len() > 2 => {
            format!("{} properties are waived", properties.len())
        }
        Directive::Waiver { properties, .. } => {
            format!(
                "waived: {}",
                properties.iter().map(|property| property.name()).collect::<Vec<_>>().join(", ")
            )
        }
        Directive::Damage { node, damage: Damage::None } => format!("the disk of node {node} is repaired"),
        Directive::Damage { node, damage: Damage::Detectable } => {
            format!("the disk of node {node} is damaged")
        }
        Directive::Damage { node, damage: Damage::Undetectable { .. } } => {
            format!("the disk of node {node} is damaged in a way that it may not notice")
        }
        Directive::RepeatAllowed { follower } => format!("data may be sent to node {follower} again"),
        Directive::Checked(property) => format!("{property} is checked"),
        Directive::End { .. } => "the checks end".to_string(),
    }
}
