//! Recognises Raft's messages in the style of etcd: one struct for all of them, whose field `Type` says which
//! it is. An answer is a message of its own, not the reply to a call.

use super::{BOOLEAN, Fields, LIST, NUMBER, Path, plain};
use crate::host::frames::hash_in;
use crate::host::inference::ObservedCall;
use crate::host::value::Value;
use seaworthy_record::record::MessageFacts;
use sim_core::ProcessId;
use std::collections::VecDeque;

/// The number of a leader's requests that a node remembers. An answer to an older one shows no entries.
const REMEMBERED_MAX: usize = 64;

/// What a message asks for, or answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Subject {
    Vote,
    PreVote,
    Append,
    Heartbeat,
    Snapshot,
    TimeoutNow,
}

/// Returns the subject in the name of a type, such as `MsgAppResp`, and whether it is an answer.
fn meaning(name: &str) -> Option<(Subject, bool)> {
    let name = plain(name);
    let name = name.strip_prefix("msg").unwrap_or(&name);
    let asked = name.strip_suffix("resp").or_else(|| name.strip_suffix("response"));
    let subject = match asked.unwrap_or(name) {
        "vote" | "requestvote" => Subject::Vote,
        "prevote" | "requestprevote" => Subject::PreVote,
        "app" | "append" | "appendentries" => Subject::Append,
        "heartbeat" => Subject::Heartbeat,
        "snap" | "snapshot" => Subject::Snapshot,
        "timeoutnow" => Subject::TimeoutNow,
        _ => return None,
    };
    Some((subject, asked.is_some()))
}

/// Where such a struct has what the checks read.
#[derive(Clone, Debug)]
pub(in crate::host::library) struct Envelope {
    /// The name and the meaning of each value of the type, from 0 on.
    types: Vec<(String, Option<(Subject, bool)>)>,
    kind: Path,
    term: Path,
    index: Path,
    log_term: Path,
    entries: Path,
    entry_term: Path,
    commit: Path,
    is_rejected: Path,
    snapshot_index: Option<Path>,
}

impl Envelope {
    /// Returns the envelope that a method's arguments are, if they have all its fields and types.
    pub(super) fn of(fields: &Fields<'_>) -> Option<Self> {
        let kind = fields.find(NUMBER, &["type", "msgtype"])?;
        let types: Vec<_> =
            kind.values.items().iter().map(|name| (name.text(), meaning(&name.text()))).collect();
        let has = |wanted| types.iter().any(|(_, meaning)| *meaning == Some(wanted));
        let is_complete =
            [Subject::Vote, Subject::Append].into_iter().all(|it| has((it, false)) && has((it, true)));

        // Another flag may turn a vote into a pre-vote.
        let own = fields.beside(kind);
        if !is_complete || own.count(BOOLEAN) != 1 {
            return None;
        }

        let entries = own.find(LIST, &["entries"])?;
        Some(Self {
            kind: kind.path.clone(),
            term: own.path(NUMBER, &["term"])?,
            index: own.path(NUMBER, &["index"])?,
            log_term: own.path(NUMBER, &["logterm"])?,
            entries: entries.path.clone(),
            entry_term: entries.of_items().path(NUMBER, &["term"])?,
            commit: own.path(NUMBER, &["commit"])?,
            is_rejected: own.path(BOOLEAN, &["reject"])?,
            snapshot_index: fields.path_within("snapshot", "index"),
            types,
        })
    }

    /// Returns what a message says. `shift` is 1 if the program counts entries from 0, else 0.
    pub(super) fn read(&self, message: &Value<'_>, shift: i64) -> ObservedCall {
        let number = |path: &Path| message.at(path).number();
        let position = |path: &Path| message.at(path).shifted(shift);
        let [term, log_term] = [&self.term, &self.log_term].map(number);
        let [index, commit] = [&self.index, &self.commit].map(position);
        let agrees = !message.at(&self.is_rejected).is_true();
        let kind = usize::try_from(number(&self.kind)).ok().and_then(|kind| self.types.get(kind));
        let meaning = kind.and_then(|(_, meaning)| *meaning);

        let is_append = meaning == Some((Subject::Append, false));
        let entries = if is_append { message.at(&self.entries).items() } else { &[] };
        let count = entries.len().try_into().unwrap_or(u32::MAX);
        let facts = match meaning {
            Some((Subject::Vote, false)) => {
                MessageFacts::RequestVote { term, last_index: index, last_term: log_term, transfer: false }
            }
            Some((Subject::Vote, true)) => MessageFacts::RequestVoteResponse { term, granted: agrees },
            Some((Subject::PreVote, false)) => {
                MessageFacts::PreVote { term, last_index: index, last_term: log_term }
            }
            Some((Subject::PreVote, true)) => MessageFacts::PreVoteResponse { term, granted: agrees },

            Some((Subject::Append, false)) => MessageFacts::AppendEntries {
                term,
                prev_index: index,
                prev_term: log_term,
                entries: count,
                commit,
            },
            Some((Subject::Append, true)) if agrees => {
                MessageFacts::AppendEntriesAccepted { term, match_index: index }
            }
            Some((Subject::Append, true)) => MessageFacts::AppendEntriesRefused {
                term,
                prev_index: index,
                conflict_index: index,
                conflict_term: None,
            },
            Some((Subject::Heartbeat, false)) => {
                MessageFacts::AppendEntries { term, prev_index: 0, prev_term: 0, entries: 0, commit }
            }
            Some((Subject::Heartbeat, true)) => MessageFacts::AppendEntriesAccepted { term, match_index: 0 },

            Some((Subject::Snapshot, false)) => {
                let index = self.snapshot_index.as_ref().map_or(0, position);
                MessageFacts::InstallSnapshot { term, index, offset: 0, bytes: 0, done: true }
            }
            Some((Subject::TimeoutNow, false)) => MessageFacts::TimeoutNow { term },
            // Term 0 keeps it from being taken for a heartbeat.
            _ => MessageFacts::other(kind.map_or("Message", |(name, _)| name), 0),
        };

        let has_text = entries.iter().any(|entry| entry.find(&|bytes| bytes.first().copied()).is_some());
        let entries =
            entries.iter().map(|entry| (entry.at(&self.entry_term).number(), hash_in(entry))).collect();
        ObservedCall { facts, has_position: meaning != Some((Subject::Heartbeat, false)), entries, has_text }
    }
}

/// The latest requests of leaders that have reached a node in envelopes, oldest first.
#[derive(Clone, Debug, Default)]
pub(in crate::host::library) struct Inbox(VecDeque<(ProcessId, ObservedCall)>);

impl Inbox {
    pub(in crate::host::library) fn add(&mut self, from: ProcessId, message: &ObservedCall) {
        if matches!(message.facts, MessageFacts::AppendEntries { .. } | MessageFacts::InstallSnapshot { .. })
        {
            self.0.drain(..self.0.len().saturating_sub(REMEMBERED_MAX - 1));
            self.0.push_back((from, message.clone()));
        }
    }

    /// Returns the highest term of these leaders.
    pub(in crate::host::library) fn leader_term(&self) -> u64 {
        self.0.iter().map(|(_, request)| request.facts.term()).max().unwrap_or(0)
    }

    /// Returns the request that a message to `to` answers, or one that shows no more than that.
    pub(in crate::host::library) fn request_for(
        &self,
        to: ProcessId,
        answer: MessageFacts,
    ) -> Option<ObservedCall> {
        let without_entries =
            |facts| ObservedCall { facts, has_position: false, entries: Vec::new(), has_text: false };
        let accepted = match answer {
            MessageFacts::RequestVoteResponse { term, .. } => {
                let request =
                    MessageFacts::RequestVote { term, last_index: 0, last_term: 0, transfer: false };
                return Some(without_entries(request));
            }
            MessageFacts::AppendEntriesAccepted { match_index, .. } => Some(match_index),
            MessageFacts::AppendEntriesRefused { .. } => None,
            _ => return None,
        };

        // A node also answers the leader of an earlier term, only to tell it the new one.
        let is_answered = |(from, request): &&(ProcessId, ObservedCall)| {
            *from == to && request.facts.term() == answer.term()
        };
        let mut requests = self.0.iter().rev().filter(is_answered).map(|(_, request)| request).peekable();
        let latest = without_entries(requests.peek()?.facts);

        let ends_there = |request: &&ObservedCall| match request.facts {
            MessageFacts::AppendEntries { prev_index, entries, .. } => {
                entries > 0 && Some(prev_index.saturating_add(entries.into())) == accepted
            }
            _ => false,
        };
        Some(requests.find(ends_there).cloned().unwrap_or(latest))
    }
}
