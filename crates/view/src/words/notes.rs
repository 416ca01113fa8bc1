//! Describes what nodes report.

use crate::text::many;
use crate::words::Words;
use crate::words::phrase::Phrase;
use seaworthy_record::record::{
    Damage, Directive, Effect, Intervention, Note, ReadKind, Refusal, Role, StepRefusal, StepResult,
};
use seaworthy_record::text::inert;
pub use seaworthy_record::violation::configuration;
use sim_core::{ProcessId, Stamp};
use std::fmt::Write as _;

/// A write without a term and entries.
pub(crate) const NOTHING: &str = "nothing";

impl Words {
    /// Describes a note, as what its process does.
    pub(crate) fn note(&self, stamp: Stamp, process: ProcessId, note: &Note) -> Phrase {
        let stores = if self.outcomes.is_unissued(stamp) { "begins to store" } else { "stores" };
        let text = match note {
            Note::Apply { index, command, .. } if !self.shows_logs => {
                format!("applies index {index}: {}", self.command(*command))
            }
            Note::Snapshot(facts) if !self.shows_logs => {
                format!("takes a snapshot up to index {}", facts.index)
            }
            Note::Installed(facts) if !self.shows_logs => {
                format!("installs a snapshot up to index {}", facts.index)
            }

            // The checks assume that the node has kept what it has shown.
            Note::Recovered { term, vote, last_index, .. } if !self.shows_disks => {
                format!("had earlier shown {}", state(*term, *vote, self.shows_logs.then_some(*last_index)))
            }
            Note::RecoveredBase { base } if !self.shows_disks => {
                format!("had compacted its log up to index {base}")
            }
            // It may have won long before its first call.
            Note::Role { role: Role::Leader, term } if !self.shows_disks && self.reader.shows_protocol() => {
                format!("acts as leader in term {term}")
            }
            // The term of a program can go back.
            Note::Term { term } if !self.shows_disks => format!("is in term {term}"),
            Note::Term { term } if self.has_inferred_records => format!("stores term {term}"),
            Note::Recovered { term, vote, last_index, snapshot, .. } => {
                let mut text = format!("recovers {}", state(*term, *vote, Some(*last_index)));
                if let Some(snapshot) = snapshot {
                    let _ = write!(text, ", snapshot up to index {}", snapshot.index);
                }
                text
            }

            Note::Role { role: Role::PreCandidate, term } => format!("becomes pre-candidate in term {term}"),
            Note::Role { role, term } => format!("becomes {} in term {term}", role.name()),
            Note::Term { term } => format!("advances to term {term}"),
            Note::Vote { term, candidate } if *candidate == process => {
                format!("votes for itself in term {term}")
            }
            Note::Vote { term, candidate } => format!("votes for node {candidate} in term {term}"),

            Note::Append { index, term, command } => {
                let verb = "appends";
                let first = *index;
                let last = *index;
                let term = *term;
                return Phrase::Entries { verb, first, last, term, commands: vec![*command] };
            }
            Note::Truncate { from } => format!("truncates its log from index {from}"),
            Note::Persist { write, hard, log } => {
                let contents = persisted(hard.as_ref(), log.as_ref());
                format!("{stores} in write {}: {}", write.0, contents.as_deref().unwrap_or(NOTHING))
            }
            Note::Commit { index } => format!("commits index {index}"),
            Note::Apply { index, term, command, effect, .. } => {
                let verb = match effect {
                    Effect::Carried | Effect::Done => "applies",
                    Effect::Repeated => "skips a retry at",
                    Effect::Ignored => "ignores",
                };
                let first = *index;
                let last = *index;
                let term = *term;
                return Phrase::Entries { verb, first, last, term, commands: vec![*command] };
            }

            Note::Proposed { command, .. } => format!("gets a proposal: {}", self.command(*command)),
            Note::Accepted { index, term } => format!("accepts it at index {index} (term {term})"),
            Note::Refused { leader: Some(leader), why: Refusal::NotLeader } => {
                format!("refuses the request: node {leader} is the leader")
            }
            Note::Refused { leader: None, why: Refusal::NotLeader } => {
                "refuses the request: no leader is known".to_string()
            }
            Note::Refused { why, .. } => format!("refuses the request: {}", refusal(*why)),
            Note::Forwarded { to } => format!("forwards it to node {to}"),

            Note::Members { index: 0, members } => {
                format!("uses the initial configuration: {}", configuration(members))
            }
            Note::Members { index, members } => {
                format!("uses the configuration of index {index}: {}", configuration(members))
            }
            Note::Snapshot(facts) => {
                format!("takes a snapshot up to index {} (term {})", facts.index, facts.term)
            }
            Note::Installed(facts) => {
                format!("installs a snapshot up to index {} (term {})", facts.index, facts.term)
            }
            Note::PersistSnapshot { write, index } => {
                format!("{stores} in write {}: snapshot up to index {index}", write.0)
            }
            Note::Compacted { base } => format!("compacts its log up to index {base}"),
            Note::PersistCompacted { write, base } => {
                format!("{stores} in write {}: log compacted up to index {base}", write.0)
            }
            Note::RecoveredBase { base } => format!("finds its log compacted up to index {base}"),

            Note::ReadAsked { read, kind } => {
                let kind = if *kind == ReadKind::ReadIndex { "ReadIndex" } else { kind.name() };
                format!("starts read {read} ({kind})")
            }
            Note::ReadReady { read, index } => format!("serves read {read} at index {index}"),
            Note::ReadRefused { read } => format!("refuses read {read}"),
            Note::MachineFailed(_) => "gets a wrong result from its state machine".to_string(),
            Note::DiffersFromModel { how, .. } => {
                format!("differs from the model: {}", inert(how, self.ascii))
            }

            Note::StorageFailed { what } => format!("stops on a disk error: {}", inert(what, self.ascii)),
            Note::InvalidSnapshot { what } => {
                format!("stops: it received an invalid snapshot: {}", inert(what, self.ascii))
            }
            Note::Directive(directive) => describe(directive),
            Note::StorageCorrupt { what } => {
                format!("cannot start from its disk: {}", inert(what, self.ascii))
            }
            Note::Mending { write, cut_bytes, repaired_frames } => format!(
                "repairs its disk with write {}: cuts off {}, restores {} from a copy",
                write.0,
                many(*cut_bytes, "byte"),
                many(*repaired_frames, "write")
            ),

            Note::Program(note) => self.program_note(stamp, note),
            Note::AwaitsSession { waits: true } => "waits for a session".to_string(),
            Note::AwaitsSession { waits: false } => "stops waiting for a session".to_string(),
            Note::Submitted { number, .. } => format!("submits call {number}"),
            Note::Call(call) => format!("starts call {}: {}", call.number, call.describe(self.ascii)),
            Note::Return(back) => {
                format!("ends call {}: it {}", back.number, self.reader.result(back, self.ascii))
            }
        };

        Phrase::Text(text)
    }
}

const fn refusal(why: Refusal) -> &'static str {
    match why {
        Refusal::NotLeader => "it is not the leader",
        Refusal::Transferring => "it is transferring leadership",
        Refusal::TooMuchUncommitted => "too much is uncommitted",
        Refusal::TooMuchUnapplied => "too much is unapplied",
        Refusal::Busy => "it is busy",
        Refusal::ChangePending => "another change is pending",
        Refusal::NoCommitInTerm => "it has committed nothing in its term",
        Refusal::BadChange => "the change is not possible",
        Refusal::Impossible => "the request is not possible",
    }
}

fn log_up_to(last: u64) -> String {
    if last == 0 { "empty log".to_string() } else { format!("log up to index {last}") }
}

fn state(term: u64, vote: Option<ProcessId>, last: Option<u64>) -> String {
    let mut text = format!("term {term}");
    if let Some(vote) = vote {
        let _ = write!(text, ", vote for node {vote}");
    }
    if let Some(last) = last {
        let _ = write!(text, ", {}", log_up_to(last));
    }
    text
}

/// What a write contains: term and vote, and the last index that is durable with it.
pub(crate) fn persisted(hard: Option<&(u64, Option<ProcessId>)>, log: Option<&(u64, u64)>) -> Option<String> {
    let last = log.map(|(first, count)| first.saturating_add(*count).saturating_sub(1));
    match hard {
        Some((term, vote)) => Some(state(*term, *vote, last)),
        None => last.map(log_up_to),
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
        Directive::DataLoss { node, .. } => format!("the disk of node {node} has lost durable data"),
        Directive::Contents { node, .. } => format!("the checks read the disk of node {node}"),
        Directive::NewCluster { node, .. } => format!("a new cluster begins with node {node}"),
        Directive::DataRestored { node } => format!("the disk of node {node} has all its data again"),
        Directive::Backup => "the checks save their state with the backup".to_string(),
        Directive::Restored => "the checks return to the time of the backup".to_string(),
        Directive::HistoryEnds => "the calls before the recovery are checked".to_string(),
        Directive::NewHistory { .. } => "a new history of calls begins".to_string(),
        Directive::WaiversEnd => "the waivers for lost data end".to_string(),
        Directive::Replaced { node } => {
            format!("node {node} has left the cluster, and restarts as a new node")
        }
        Directive::Tolerated(violation) => format!("{} is broken, but waived", violation.property),
        Directive::RepeatAllowed { follower } => format!("data may be sent to node {follower} again"),
        Directive::Intervention { node, kind } => match kind {
            Intervention::Prompt => format!("node {node} may now campaign or step down"),
            Intervention::Transfer => format!("node {node} may now hand over its leadership"),
            Intervention::Operation => format!("an operation may change the options of node {node}"),
            Intervention::HoldTimers => format!("the timers of node {node} are held"),
            Intervention::ReleaseTimers => format!("the timers of node {node} run"),
            Intervention::Shutdown => format!("node {node} is told to stop"),
        },
        Directive::CommandSize { bytes, .. } => format!("the next command has {bytes} bytes"),
        Directive::StepEnded { step, result } => format!("{step} {}", step_result(*result)),
        Directive::Checked(property) => format!("{property} is checked"),
        Directive::CompareReplicas(_) => "the replicas are compared".to_string(),
        Directive::QueueDrained => "the queue is drained".to_string(),
        Directive::Settled(false) => "the cluster has not settled yet".to_string(),
        Directive::Settled(true) => "the cluster has settled".to_string(),
        Directive::Found(violation) => violation.first_line(),
        Directive::Noted(note) => format!("note: {}", note.first_line()),
        Directive::End { .. } => "the checks end".to_string(),
    }
}

/// Returns the result of a step, after its path.
fn step_result(result: StepResult) -> String {
    match result {
        StepResult::Done => "is done".to_string(),
        StepResult::NoEffect => "has no effect".to_string(),
        StepResult::Unfinished => "is not finished".to_string(),
        StepResult::Refused { node, why } => {
            let reason = match why {
                StepRefusal::Down => "it is down",
                StepRefusal::CannotRead => "it cannot serve the read",
                StepRefusal::Unanswered => "it does not answer",
                StepRefusal::Answered(why) => refusal(why),
            };
            format!("is refused by node {node}: {reason}")
        }
    }
}
