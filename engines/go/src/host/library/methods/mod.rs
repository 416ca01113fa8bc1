//! Recognises Raft's messages among the methods of a program, by the names of the methods and of their
//! fields.
//!
//! Names can mislead, so a method counts only if its fields leave no doubt. Any other is only shown by its
//! name.

mod envelopes;

pub(super) use envelopes::Inbox;

use crate::host::description::MethodDescription;
use crate::host::frames::hash_in;
use crate::host::inference::ObservedCall;
use crate::host::value::Value;
use envelopes::Envelope;
pub(super) use seaworthy_node::field_names::plain;
use seaworthy_node::field_names::{
    COMMIT, CONFLICT, ENTRIES, ENTRY_INDEX, ENTRY_TERM, GRANTED, HARMLESS, LAST_INDEX, LAST_TERM,
    LEADER_COMMIT, PRE_VOTE, PREVIOUS_INDEX, PREVIOUS_TERM, SNAPSHOT_INDEX, SUCCESS, TERM, TRANSFER,
};
use seaworthy_record::record::MessageFacts;

/// The positions that lead to a field, through nested structs.
pub(super) type Path = Vec<usize>;

/// The kinds of type in the description of a program.
pub(super) const NUMBER: u64 = 0;
pub(super) const BOOLEAN: u64 = 1;
pub(super) const LIST: u64 = 3;
const STRUCT: u64 = 4;

/// A field of a struct, or of a struct in it.
#[derive(Clone)]
pub(super) struct Field<'a> {
    name: String,
    pub(super) path: Path,
    of: &'a Value<'a>,
    /// The names of its values from 0 on, if it is the type of a message.
    pub(super) values: &'a Value<'a>,
}

/// The fields of a type, outer ones first.
pub(super) struct Fields<'a>(Vec<Field<'a>>);

impl<'a> Fields<'a> {
    fn of(of: &'a Value<'a>) -> Self {
        let mut all = vec![Field { name: String::new(), path: Path::new(), of, values: &Value::Nil }];
        let mut next = 0;
        while let Some(outer) = all.get(next) {
            let path = outer.path.clone();
            let of = outer.of;
            let inner = if of.at(&[0]).number() == STRUCT { of.at(&[1]).items() } else { &[] };
            all.extend(inner.iter().enumerate().map(|(position, field)| Field {
                name: field.at(&[0]).text(),
                path: [&path[..], &[position]].concat(),
                of: field.at(&[1]),
                values: field.at(&[2]),
            }));
            next += 1;
        }
        Self(all.split_off(1))
    }

    pub(super) fn find(&self, kind: u64, names: &[&str]) -> Option<&Field<'a>> {
        names
            .iter()
            .find_map(|name| self.0.iter().find(|field| field.is(kind) && plain(&field.name) == *name))
    }

    pub(super) fn path(&self, kind: u64, names: &[&str]) -> Option<Path> {
        self.find(kind, names).map(|field| field.path.clone())
    }

    /// Returns the fields of the struct that has this one.
    pub(super) fn beside(&self, field: &Field<'_>) -> Self {
        let outer = |field: &Field<'_>| field.path[..field.path.len() - 1].to_vec();
        Self(self.0.iter().filter(|other| outer(other) == outer(field)).cloned().collect())
    }

    pub(super) fn count(&self, kind: u64) -> usize {
        self.0.iter().filter(|field| field.is(kind)).count()
    }

    /// Returns the path of a number anywhere within the struct `outer`.
    pub(super) fn path_within(&self, outer: &str, name: &str) -> Option<Path> {
        let outer = self.find(STRUCT, &[outer])?;
        let is_it = |field: &&Field<'_>| field.path.starts_with(&outer.path) && plain(&field.name) == name;
        self.0.iter().find(is_it).map(|field| field.path.clone())
    }

    /// Returns a field that could make a request for a vote mean something else.
    fn unknown_in_vote(&self) -> Option<&str> {
        let is_known = |field: &Field<'_>| {
            let is_among = |names: &[&str]| names.contains(&plain(&field.name).as_str());
            field.is(STRUCT)
                || (field.is(BOOLEAN) && is_among(PRE_VOTE))
                || [TERM, LAST_INDEX, LAST_TERM, TRANSFER, HARMLESS].into_iter().any(is_among)
        };
        self.0.iter().find(|field| !is_known(field)).map(|field| field.name.as_str())
    }

    /// Returns whether an entry has two indexes. The program then does not apply it under its log index.
    fn has_two_indexes(&self) -> bool {
        self.0
            .iter()
            .filter(|field| field.is(NUMBER) && ENTRY_INDEX.contains(&plain(&field.name).as_str()))
            .count()
            > 1
    }

    /// Returns whether a list may hold log entries.
    fn may_have_entries(&self) -> bool {
        let has_terms = |list: &Field<'_>| list.of_items().find(NUMBER, ENTRY_TERM).is_some();
        self.find(LIST, ENTRIES).is_some() || self.0.iter().any(|field| field.is(LIST) && has_terms(field))
    }
}

impl<'a> Field<'a> {
    /// Returns the fields of the items of a list.
    pub(super) fn of_items(&self) -> Fields<'a> {
        Fields::of(self.of.at(&[1]))
    }

    fn is(&self, kind: u64) -> bool {
        self.of.at(&[0]).number() == kind
    }
}

/// Returns whether a field with this name may say that a reply grants a vote or accepts entries. That
/// leaves out `Voted`, which a stored state has too.
#[must_use]
pub(crate) fn is_answer_field(name: &str) -> bool {
    let name = plain(name);
    name != "voted" && GRANTED.iter().chain(SUCCESS).any(|known| *known == name)
}

/// The message of Raft that a method carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MethodKind {
    Vote,
    PreVote,
    Append,
    Snapshot,
    TimeoutNow,
    /// Any of them, in an [`Envelope`].
    Any,
    Other,
}

/// A method of a program, and where its arguments and its reply have what the checks read.
#[derive(Clone, Debug)]
pub(super) struct Method {
    pub(super) name: String,
    pub(super) kind: MethodKind,
    pub(super) envelope: Option<Envelope>,
    /// Why a method that is named like a request for a vote does not count as one.
    pub(super) ambiguity: Option<String>,
    /// Whether its name or its fields are those of a request for a vote.
    may_be_vote: bool,
    may_have_entries: bool,
    pub(super) has_two_indexes: bool,
    /// The field of its reply that is named like an answer, but is not a boolean.
    pub(super) odd_answer: Option<String>,
    term: Option<Path>,
    /// The entry before the new ones, the last one of a candidate, or that of a snapshot: its index and term.
    position: (Option<Path>, Option<Path>),
    entries: Option<Path>,
    entry_term: Option<Path>,
    commit: Option<Path>,
    is_pre_vote: Option<Path>,
    is_transfer: Option<Path>,
    reply_term: Option<Path>,
    is_granted: Option<Path>,
    conflict: Option<Path>,
}

impl Method {
    /// Recognises the methods of a program from their descriptions.
    pub(super) fn all(descriptions: &[MethodDescription<'_>]) -> Vec<Self> {
        let mut all: Vec<Self> = descriptions.iter().map(Self::new).collect();
        if let [first, second, ..] = all.iter().filter(|method| method.may_be_vote).collect::<Vec<_>>()[..] {
            let ambiguity = format!("{} or {} may be a pre-vote", first.name, second.name);
            for method in all.iter_mut().filter(|method| method.kind == MethodKind::Vote) {
                method.kind = MethodKind::Other;
                method.ambiguity = Some(ambiguity.clone());
            }
        }
        all
    }

    fn new(description: &MethodDescription<'_>) -> Self {
        let name = description.name.clone();
        let asked = Fields::of(description.arguments);
        let reply = Fields::of(description.reply);
        let word = plain(&name);
        let entries = asked.find(LIST, ENTRIES);
        let entry = entries.map(Field::of_items);
        let has = |names| asked.find(NUMBER, names).is_some();

        let is_named_vote = word.contains("vote") && !word.contains("prevote");
        // Next to another boolean, `Success` may only say that the request was handled.
        let booleans = reply.0.iter().filter(|field| field.is(BOOLEAN)).count();
        let success =
            if word.contains("vote") && booleans != 1 { None } else { reply.path(BOOLEAN, SUCCESS) };
        let is_granted = reply.path(BOOLEAN, GRANTED).or(success);
        let odd_answer = reply.0.iter().find(|field| !field.is(BOOLEAN) && is_answer_field(&field.name));
        let ambiguity = match asked.unknown_in_vote() {
            _ if !is_named_vote => None,
            _ if !has(TERM) => Some(format!("{name} has no field `Term`")),
            _ if is_granted.is_none() => Some(match odd_answer {
                Some(field) => format!("the field `{}` in the reply to {name} is not a `bool`", field.name),
                None => format!("the reply to {name} has no field `VoteGranted`"),
            }),
            other => other.map(|field| format!("the field `{field}` of {name} may mark a pre-vote")),
        };

        let is_from_leader = has(PREVIOUS_INDEX) || has(LEADER_COMMIT);
        let envelope = Envelope::of(&asked);
        let kind = match word {
            _ if envelope.is_some() => MethodKind::Any,
            word if word.contains("timeoutnow") => MethodKind::TimeoutNow,
            _ if !has(TERM) || ambiguity.is_some() => MethodKind::Other,
            word if word.contains("prevote") => MethodKind::PreVote,
            _ if is_named_vote => MethodKind::Vote,
            word if word.contains("append") && (is_from_leader || has(COMMIT)) => MethodKind::Append,
            // A Raft that only elects leaders has no other fields yet.
            word if word == "appendentries" || word == "appendentry" => MethodKind::Append,
            // All nodes may send heartbeats, to detect failures.
            word if word.contains("heartbeat") && is_from_leader => MethodKind::Append,
            word if word.contains("installsnap") && has(SNAPSHOT_INDEX) => MethodKind::Snapshot,
            _ => MethodKind::Other,
        };
        let has_vote_fields = has(LAST_TERM) || reply.find(BOOLEAN, GRANTED).is_some();
        let may_be_vote = matches!(kind, MethodKind::Vote | MethodKind::Other)
            && has(TERM)
            && (is_named_vote || has_vote_fields);

        let (index, term) = match kind {
            MethodKind::Vote | MethodKind::PreVote => (LAST_INDEX, LAST_TERM),
            MethodKind::Append => (PREVIOUS_INDEX, PREVIOUS_TERM),
            MethodKind::Snapshot | MethodKind::TimeoutNow | MethodKind::Any | MethodKind::Other => {
                (SNAPSHOT_INDEX, &[][..])
            }
        };
        Self {
            kind,
            envelope,
            ambiguity,
            may_be_vote,
            may_have_entries: asked.may_have_entries() || reply.may_have_entries(),
            term: asked.path(NUMBER, TERM),
            position: (asked.path(NUMBER, index), asked.path(NUMBER, term)),
            entries: entries.map(|field| field.path.clone()),
            entry_term: entry.as_ref().and_then(|entry| entry.path(NUMBER, ENTRY_TERM)),
            has_two_indexes: entry.as_ref().is_some_and(Fields::has_two_indexes),
            odd_answer: if is_granted.is_some() { None } else { odd_answer.map(|field| field.name.clone()) },
            commit: asked.path(NUMBER, LEADER_COMMIT).or_else(|| asked.path(NUMBER, COMMIT)),
            is_pre_vote: asked.path(BOOLEAN, PRE_VOTE),
            is_transfer: asked.path(BOOLEAN, TRANSFER),
            reply_term: reply.path(NUMBER, TERM),
            is_granted,
            conflict: reply.path(NUMBER, CONFLICT),
            name,
        }
    }

    pub(super) const fn has_position(&self) -> bool {
        self.position.0.is_some() && self.position.1.is_some()
    }

    /// Returns whether calls of this method and their replies show the entries of a log.
    pub(super) const fn shows_entries(&self) -> bool {
        let is_complete = self.has_position()
            && self.entry_term.is_some()
            && !self.has_two_indexes
            && self.is_granted.is_some();
        matches!(self.kind, MethodKind::Any) || (matches!(self.kind, MethodKind::Append) && is_complete)
    }

    /// Returns whether entries may travel in this method unseen.
    pub(super) const fn hides_entries(&self) -> bool {
        self.may_have_entries && !self.shows_entries()
    }

    /// Returns whether this method has a term, and may be an unrecognised heartbeat of the leader.
    pub(super) fn may_be_heartbeat(&self) -> bool {
        self.kind == MethodKind::Other && self.term.is_some() && !self.may_be_vote
    }

    /// Returns what a call says. `shift` is 1 if the program counts entries from 0, else 0.
    pub(super) fn call(&self, arguments: &Value<'_>, shift: i64) -> ObservedCall {
        if let Some(envelope) = &self.envelope {
            return envelope.read(arguments, shift);
        }

        let get = |path: &Option<Path>| field(arguments, path);
        let term = get(&self.term).number();
        let entries = get(&self.entries).items();
        // A log that counts from 1 may begin with a placeholder at index 0.
        let is_before_start = matches!(get(&self.position.0), Value::Number(index) if *index < -shift);
        let entries = entries.get(usize::from(is_before_start)..).unwrap_or_default();
        let index = get(&self.position.0).shifted(shift);
        let its_term = get(&self.position.1).number();

        let facts = match self.kind {
            MethodKind::Vote if !get(&self.is_pre_vote).is_true() => {
                let transfer = get(&self.is_transfer).is_true();
                MessageFacts::RequestVote { term, last_index: index, last_term: its_term, transfer }
            }
            MethodKind::Vote | MethodKind::PreVote => {
                MessageFacts::PreVote { term, last_index: index, last_term: its_term }
            }
            MethodKind::Append => MessageFacts::AppendEntries {
                term,
                prev_index: index,
                prev_term: its_term,
                entries: entries.len().try_into().unwrap_or(u32::MAX),
                commit: get(&self.commit).shifted(shift),
            },
            MethodKind::Snapshot => {
                MessageFacts::InstallSnapshot { term, index, offset: 0, bytes: 0, done: true }
            }
            MethodKind::TimeoutNow => MessageFacts::TimeoutNow { term },
            MethodKind::Any | MethodKind::Other => MessageFacts::other(&self.name, term),
        };

        let entries = if self.shows_entries() { entries } else { &[] };
        let has_text = entries.iter().any(|entry| entry.find(&|bytes| bytes.first().copied()).is_some());
        let entries =
            entries.iter().map(|entry| (field(entry, &self.entry_term).number(), hash_in(entry))).collect();
        ObservedCall { facts, has_position: self.has_position(), entries, has_text }
    }

    /// Returns what the reply to a call says. A reply that agrees is in the term of the call, whatever its
    /// own field says. The caller counts it for that term.
    pub(super) fn reply(&self, call: MessageFacts, reply: &Value<'_>, shift: i64) -> MessageFacts {
        let get = |path: &Option<Path>| field(reply, path);
        let own = get(&self.reply_term).number();
        let agrees = get(&self.is_granted).is_true();
        let term = if agrees { call.term() } else { own };

        match call {
            _ if self.envelope.is_some() => MessageFacts::other(&format!("{}Reply", self.name), 0),
            MessageFacts::RequestVote { .. } => MessageFacts::RequestVoteResponse { term, granted: agrees },
            MessageFacts::PreVote { .. } => MessageFacts::PreVoteResponse { term, granted: agrees },
            MessageFacts::AppendEntries { prev_index, entries, .. } if agrees => {
                MessageFacts::AppendEntriesAccepted {
                    term,
                    match_index: prev_index.saturating_add(entries.into()),
                }
            }
            MessageFacts::AppendEntries { prev_index, .. } if self.is_granted.is_some() => {
                let conflict_index =
                    self.conflict.as_ref().map_or(prev_index, |path| reply.at(path).shifted(shift));
                MessageFacts::AppendEntriesRefused { term, prev_index, conflict_index, conflict_term: None }
            }
            MessageFacts::InstallSnapshot { term: asked, index, .. } => {
                let installed = agrees || (self.is_granted.is_none() && own <= asked);
                let term = if installed { asked } else { own };
                MessageFacts::InstallSnapshotResponse { term, index, received: 0, installed }
            }
            _ => MessageFacts::other(&format!("{}Reply", self.name), own),
        }
    }

    /// Describes what was recognised, for reports. `shows_entries` says that no other method hides entries.
    pub(super) fn recognised(&self, shows_entries: bool) -> Option<String> {
        let what = match self.kind {
            MethodKind::Vote => "terms and votes",
            MethodKind::PreVote => "pre-votes",
            MethodKind::Append if shows_entries && self.shows_entries() => "terms, leaders and entries",
            MethodKind::Append => "terms and leaders",
            MethodKind::Snapshot => "leaders and snapshots",
            MethodKind::TimeoutNow => "transfers",
            MethodKind::Any if shows_entries => "terms, votes, leaders and entries",
            MethodKind::Any => "terms, votes and leaders",
            MethodKind::Other => return None,
        };
        Some(format!("{what} in {}", self.name))
    }
}

fn field<'a, 'v>(value: &'a Value<'v>, path: &Option<Path>) -> &'a Value<'v> {
    path.as_ref().map_or(&Value::Nil, |path| value.at(path))
}
