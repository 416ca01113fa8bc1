//! Recognises Raft's messages among the methods of a program, by the names of the methods and of their fields.
//!
//! Names can mislead, so a method counts only if its fields leave no doubt. Any other is shown by its name, and no check reads it.

use super::frames::hash_in;
use super::value::Value;
use seaworthy_checker::record::{Hash64, MessageFacts};

/// The positions that lead to a field, through nested structs.
type Path = Vec<usize>;

/// The kinds of type in the description of a program.
const NUMBER: u64 = 0;
const BOOLEAN: u64 = 1;
const LIST: u64 = 3;
const STRUCT: u64 = 4;

/// The names of fields, in lower case and without underscores.
const TERM: &[&str] = &["term", "currentterm", "curterm", "leaderterm", "candidateterm"];
const PREVIOUS_INDEX: &[&str] = &["prevlogindex", "prelogindex", "prevlogidx", "previndex", "prevlogentry"];
const PREVIOUS_TERM: &[&str] = &["prevlogterm", "prelogterm", "prevterm"];
const ENTRIES: &[&str] = &["entries", "logentries", "logs", "log"];
const ENTRY_TERM: &[&str] = &["term", "logterm", "entryterm", "commandterm"];
const COMMIT: &[&str] = &["leadercommit", "leadercommitindex", "leadercommitidx", "commitindex", "commit"];
const LAST_INDEX: &[&str] = &["lastlogindex", "lastlogidx", "lastindex"];
const LAST_TERM: &[&str] = &["lastlogterm", "lastterm"];
const SNAPSHOT_INDEX: &[&str] =
    &["lastincludedindex", "lastincludeindex", "snapshotindex", "lastlogindex", "lastindex"];
const GRANTED: &[&str] = &["votegranted", "granted", "votegrant"];
const SUCCESS: &[&str] = &["success", "succeeded", "accepted"];
const CONFLICT: &[&str] = &["conflictindex", "xindex", "nextindex"];
const PRE_VOTE: &[&str] = &["prevote", "isprevote"];
const TRANSFER: &[&str] = &["leadershiptransfer", "transfer"];
/// Fields that cannot make a request for a vote mean something else.
const HARMLESS: &[&str] =
    &["candidateid", "candidate", "id", "from", "to", "me", "sender", "protocolversion"];

/// A field of a struct, or of a struct in it.
struct Field<'a> {
    name: String,
    path: Path,
    of: &'a Value<'a>,
}

/// The fields of a type, outer ones first.
struct Fields<'a>(Vec<Field<'a>>);

impl<'a> Fields<'a> {
    fn of(of: &'a Value<'a>) -> Self {
        let mut all = vec![Field { name: String::new(), path: Path::new(), of }];
        let mut next = 0;
        while let Some(outer) = all.get(next) {
            let (path, of) = (outer.path.clone(), outer.of);
            let inner = of.at(&[1]).items().iter().enumerate().filter(|_| of.at(&[0]).number() == STRUCT);
            all.extend(inner.map(|(position, field)| Field {
                name: field.at(&[0]).text(),
                path: [&path[..], &[position]].concat(),
                of: field.at(&[1]),
            }));
            next += 1;
        }
        Self(all.split_off(1))
    }

    fn find(&self, kind: u64, names: &[&str]) -> Option<&Field<'a>> {
        names
            .iter()
            .find_map(|name| self.0.iter().find(|field| field.is(kind) && plain(&field.name) == *name))
    }

    fn path(&self, kind: u64, names: &[&str]) -> Option<Path> {
        self.find(kind, names).map(|field| field.path.clone())
    }

    /// Returns a number or boolean that has none of these names.
    fn other_than(&self, names: &[&[&str]]) -> Option<&str> {
        let is_known =
            |field: &Field<'_>| names.iter().any(|names| names.contains(&plain(&field.name).as_str()));
        let other = self.0.iter().find(|field| (field.is(NUMBER) || field.is(BOOLEAN)) && !is_known(field));
        other.map(|field| field.name.as_str())
    }
}

impl Field<'_> {
    fn is(&self, kind: u64) -> bool {
        self.of.at(&[0]).number() == kind
    }
}

fn plain(name: &str) -> String {
    name.replace('_', "").to_lowercase()
}

/// The message of Raft that a method carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Vote,
    PreVote,
    Append,
    Snapshot,
    TimeoutNow,
    Other,
}

/// A method of a program, and where its arguments and its reply have what the checks read.
#[derive(Clone, Debug)]
pub(super) struct Method {
    pub(super) name: String,
    pub(super) kind: Kind,
    /// Why a method that is named like a request for a vote does not count as one.
    pub(super) doubt: Option<String>,
    term: Option<Path>,
    /// The entry before the new ones, the last one of a candidate, or that of a snapshot: its index and its term.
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

/// What a call says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Said {
    pub(super) facts: MessageFacts,
    /// Whether the facts have the true position in the log, instead of 0.
    pub(super) has_position: bool,
    /// The term and the command of each entry, if they were recognised.
    pub(super) entries: Vec<(u64, Hash64)>,
}

impl Method {
    /// Recognises a method from its description: its name, and the types of its arguments and of its reply.
    pub(super) fn new(description: &Value<'_>) -> Self {
        let name = description.at(&[0]).text();
        let (asked, reply) = (Fields::of(description.at(&[1])), Fields::of(description.at(&[2])));
        let (word, entries) = (plain(&name), asked.find(LIST, ENTRIES));
        let has = |names| asked.find(NUMBER, names).is_some();
        let is_granted = reply.path(BOOLEAN, GRANTED).or_else(|| reply.path(BOOLEAN, SUCCESS));
        let other = asked.other_than(&[TERM, LAST_INDEX, LAST_TERM, PRE_VOTE, TRANSFER, HARMLESS]);
        let doubt = match other {
            _ if !word.contains("vote") || word.contains("prevote") => None,
            _ if !has(TERM) => Some(format!("{name} has no field `Term`")),
            _ if is_granted.is_none() => Some(format!("the reply to {name} has no field `VoteGranted`")),
            other => other.map(|field| format!("the field `{field}` of {name} may mark a pre-vote")),
        };
        let is_from_leader = word.contains("append") || word.contains("heartbeat");
        let kind = match word {
            word if word.contains("timeoutnow") => Kind::TimeoutNow,
            _ if !has(TERM) || doubt.is_some() => Kind::Other,
            word if word.contains("prevote") => Kind::PreVote,
            word if word.contains("vote") => Kind::Vote,
            _ if is_from_leader && (has(PREVIOUS_INDEX) || has(COMMIT)) => Kind::Append,
            word if word.contains("installsnap") && has(SNAPSHOT_INDEX) => Kind::Snapshot,
            _ => Kind::Other,
        };
        let (index, term) = match kind {
            Kind::Vote | Kind::PreVote => (LAST_INDEX, LAST_TERM),
            Kind::Append => (PREVIOUS_INDEX, PREVIOUS_TERM),
            Kind::Snapshot | Kind::TimeoutNow | Kind::Other => (SNAPSHOT_INDEX, &[][..]),
        };
        Self {
            kind,
            doubt,
            term: asked.path(NUMBER, TERM),
            position: (asked.path(NUMBER, index), asked.path(NUMBER, term)),
            entries: entries.map(|field| field.path.clone()),
            entry_term: entries.and_then(|field| Fields::of(field.of.at(&[1])).path(NUMBER, ENTRY_TERM)),
            commit: asked.path(NUMBER, COMMIT),
            is_pre_vote: asked.path(BOOLEAN, PRE_VOTE),
            is_transfer: asked.path(BOOLEAN, TRANSFER),
            reply_term: reply.path(NUMBER, TERM),
            is_granted,
            conflict: reply.path(NUMBER, CONFLICT),
            name,
        }
    }

    const fn has_position(&self) -> bool {
        self.position.0.is_some() && self.position.1.is_some()
    }

    /// Returns whether calls of this method and their replies show the entries of a log.
    pub(super) const fn shows_entries(&self) -> bool {
        matches!(self.kind, Kind::Append)
            && self.has_position()
            && self.entry_term.is_some()
            && self.is_granted.is_some()
    }

    /// Returns what a call says. `shift` is what its indexes lack to count from 1.
    pub(super) fn call(&self, arguments: &Value<'_>, shift: i64) -> Said {
        let get = |path: &Option<Path>| field(arguments, path);
        let (term, entries) = (get(&self.term).number(), get(&self.entries).items());
        let (index, its_term) = (get(&self.position.0).shifted(shift), get(&self.position.1).number());
        let facts = match self.kind {
            Kind::Vote if !get(&self.is_pre_vote).is_true() => {
                let transfer = get(&self.is_transfer).is_true();
                MessageFacts::RequestVote { term, last_index: index, last_term: its_term, transfer }
            }
            Kind::Vote | Kind::PreVote => {
                MessageFacts::PreVote { term, last_index: index, last_term: its_term }
            }
            Kind::Append => MessageFacts::AppendEntries {
                term,
                prev_index: index,
                prev_term: its_term,
                entries: entries.len().try_into().unwrap_or(u32::MAX),
                commit: get(&self.commit).shifted(shift),
            },
            Kind::Snapshot => MessageFacts::InstallSnapshot { term, index, offset: 0, bytes: 0, done: true },
            Kind::TimeoutNow => MessageFacts::TimeoutNow { term },
            Kind::Other => MessageFacts::other(&self.name, term),
        };
        let entries = entries.iter().filter(|_| self.shows_entries());
        let entries =
            entries.map(|entry| (field(entry, &self.entry_term).number(), hash_in(entry))).collect();
        Said { facts, has_position: self.has_position(), entries }
    }

    /// Returns what the reply to a call says. A reply that agrees is in the term of the call, whatever its own field says.
    pub(super) fn reply(&self, call: MessageFacts, reply: &Value<'_>, shift: i64) -> MessageFacts {
        let get = |path: &Option<Path>| field(reply, path);
        let (own, agrees) = (get(&self.reply_term).number(), get(&self.is_granted).is_true());
        let term = if agrees { call.term() } else { own };
        match call {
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

    /// Describes what was recognised, for reports.
    pub(super) fn recognised(&self) -> Option<String> {
        let what = match self.kind {
            Kind::Vote => "terms and votes",
            Kind::PreVote => "pre-votes",
            Kind::Append if self.shows_entries() => "terms, leaders and entries",
            Kind::Append => "terms and leaders",
            Kind::Snapshot => "leaders and snapshots",
            Kind::TimeoutNow => "transfers",
            Kind::Other => return None,
        };
        Some(format!("{what} in {}", self.name))
    }
}

fn field<'a, 'v>(value: &'a Value<'v>, path: &Option<Path>) -> &'a Value<'v> {
    path.as_ref().map_or(&Value::Nil, |path| value.at(path))
}
