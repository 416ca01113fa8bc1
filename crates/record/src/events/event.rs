//! Events: what a node of any implementation reports, as a value and as a line of JSON.
//!
//! Many languages print 0, `""` or `[]` for a field without a value. Such a zero value means "none" wherever
//! it cannot mean anything else.

use crate::events::fields::{Fields, whole};
use crate::events::{EventError, Header, inert_name, message};
use crate::raft::EventKind;
use crate::record::{Effect, Members, MessageFacts, ReadKind, Role};
use serde_json::{Map, Value, json};
use sim_core::{ProcessId, VirtualTime};

/// One event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The time since the beginning of the run.
    pub at: VirtualTime,
    /// The node that reports the event. A mark that belongs to no node has the first one.
    pub node: ProcessId,
    /// The line of the original log, from 1, if the event was imported.
    pub line: Option<u64>,
    /// What happened.
    pub what: What,
}

/// What a node found on its disk. Missing fields are taken from what was durable there.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FoundOnDisk {
    /// The term, and the vote in it.
    pub hard: Option<(u64, Option<ProcessId>)>,
    /// The last index of the log.
    pub last_index: Option<u64>,
    /// The term of the entry there.
    pub last_term: Option<u64>,
    /// Its snapshot.
    pub snapshot: Option<Covered>,
    /// Whether the node has reported that it found no snapshot.
    pub lacks_snapshot: bool,
    /// The last index that the state machine has applied, if the state machine is on disk too.
    pub applied: Option<u64>,
}

/// A snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Covered {
    /// The last index that the snapshot covers. 0 means that there is no snapshot yet.
    pub index: u64,
    /// The term of the entry there.
    pub term: u64,
    /// The state of the state machine, or a hash of it.
    pub state: Option<Box<str>>,
    /// The configuration there. If it is missing, the current one applies.
    pub members: Option<Box<Members>>,
}

/// What happened. Terms, indexes and numbers are at most [`NUMBER_MAX`](crate::events::NUMBER_MAX).
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the kinds say what each is, docs/formats.md what its fields are")]
pub enum What {
    Boot(FoundOnDisk),
    Crash,
    Panic { text: Box<str> },
    Role { role: Role, term: u64 },
    Term { term: u64 },
    Vote { term: u64, candidate: ProcessId },
    Append { index: u64, term: u64, command: Box<str> },
    Truncate { from: u64 },
    Delete { from: u64, to: u64 },
    Persist { index: Option<u64> },
    Commit { index: u64 },
    Apply { index: u64, term: u64, command: Box<str>, state: Option<Box<str>>, effect: Effect },
    Config { index: u64, members: Box<Members> },
    Snapshot(Covered),
    Install(Covered),
    Compact { index: u64 },
    Send { to: ProcessId, id: Option<u64>, facts: MessageFacts },
    Receive { from: ProcessId, id: Option<u64>, facts: MessageFacts },
    ReadAsked { read: u64, kind: ReadKind },
    ReadReady { read: u64, index: u64 },
    ReadRefused { read: u64 },
    Isolate,
    Reconnect,
    Mark { text: Box<str> },
}

impl What {
    /// Reads an event that a node of a server has printed. The simulator knows its time and its node.
    ///
    /// # Errors
    ///
    /// What is wrong with the text.
    pub fn of_server(text: &str, node: ProcessId, header: &Header) -> Result<Self, String> {
        let read = || {
            let mut fields = Fields::parse(text, 0)?;
            fields.ignore(["at", "node", "line"]);
            let kind = kind(&mut fields, header, "the key `events`")?;
            remaining(fields, kind, node, header)
        };
        read().map_err(|error| error.message)
    }

    /// Returns whether the event has a state; `None` if its kind has none.
    #[must_use]
    pub const fn has_state(&self) -> Option<bool> {
        match self {
            _ if self.covers_nothing() => None,
            Self::Apply { state, .. }
            | Self::Snapshot(Covered { state, .. })
            | Self::Install(Covered { state, .. })
            | Self::Boot(FoundOnDisk { snapshot: Some(Covered { state, .. }), .. }) => Some(state.is_some()),
            _ => None,
        }
    }

    /// Returns whether it is a snapshot or a compaction up to index 0, which changes nothing.
    #[must_use]
    pub const fn covers_nothing(&self) -> bool {
        matches!(
            self,
            Self::Snapshot(Covered { index: 0, .. })
                | Self::Install(Covered { index: 0, .. })
                | Self::Compact { index: 0 }
        )
    }

    /// Returns the kind of event.
    #[must_use]
    pub const fn kind(&self) -> EventKind {
        match self {
            Self::Boot(_) => EventKind::Boot,
            Self::Crash => EventKind::Crash,
            Self::Panic { .. } => EventKind::Panic,
            Self::Role { .. } => EventKind::Role,
            Self::Term { .. } => EventKind::Term,
            Self::Vote { .. } => EventKind::Vote,
            Self::Append { .. } => EventKind::Append,
            Self::Truncate { .. } | Self::Delete { .. } => EventKind::Truncate,
            Self::Persist { .. } => EventKind::Persist,
            Self::Commit { .. } => EventKind::Commit,
            Self::Apply { .. } => EventKind::Apply,
            Self::Config { .. } => EventKind::Config,
            Self::Snapshot(_) => EventKind::Snapshot,
            Self::Install(_) => EventKind::Install,
            Self::Compact { .. } => EventKind::Compact,
            Self::Send { .. } => EventKind::Send,
            Self::Receive { .. } => EventKind::Receive,
            Self::ReadAsked { .. } => EventKind::ReadAsked,
            Self::ReadReady { .. } => EventKind::ReadReady,
            Self::ReadRefused { .. } => EventKind::ReadRefused,
            Self::Isolate => EventKind::Isolate,
            Self::Reconnect => EventKind::Reconnect,
            Self::Mark { .. } => EventKind::Mark,
        }
    }
}

const ROLES: [Role; 4] = [Role::Follower, Role::PreCandidate, Role::Candidate, Role::Leader];
const EFFECTS: [(&str, Effect); 4] = [
    ("carried", Effect::Carried),
    ("done", Effect::Done),
    ("repeated", Effect::Repeated),
    ("ignored", Effect::Ignored),
];
const READS: [ReadKind; 4] = [ReadKind::ReadIndex, ReadKind::Lease, ReadKind::Follower, ReadKind::Local];

impl Event {
    /// Reads a line of a file with this header. `number` is that of the line, from 1.
    ///
    /// # Errors
    ///
    /// If the line is no event, or one that the header does not allow.
    pub fn read(text: &str, number: u64, header: &Header) -> Result<Self, EventError> {
        let mut fields = Fields::parse(text, number)?;
        let kind = kind(&mut fields, header, "the header")?;
        let at = time(&mut fields, header)?;
        let node = match node(&mut fields, "node", header)? {
            Some(node) => node,
            None if kind == EventKind::Mark => ProcessId(0),
            None => return Err(fields.wrong("node", "missing, expected the name of a node")),
        };
        let line = fields.nonzero_if_any("line", 1)?;

        Ok(Self { at, node, line, what: remaining(fields, kind, node, header)? })
    }

    /// Returns the event as a line of a file with this header. Times are rounded down to the header's unit.
    #[must_use]
    pub fn to_json(&self, header: &Header) -> Value {
        let mut line = Map::new();
        line.insert("at".to_string(), (self.at.nanos() / header.unit.nanos()).into());
        line.insert("node".to_string(), header.name_of(self.node).into());
        line.insert("event".to_string(), self.what.kind().name().into());
        if let Some(number) = self.line {
            line.insert("line".to_string(), number.into());
        }
        if let What::Send { facts, .. } | What::Receive { facts, .. } = &self.what {
            message::write(facts, &mut line);
        }
        if let Value::Object(fields) = own_fields(&self.what, header) {
            line.extend(fields.into_iter().filter(|(_, value)| !value.is_null()));
        }
        Value::Object(line)
    }
}

/// Reads the kind of an event. `declarer` is what has the list `tells`.
fn kind(fields: &mut Fields<'_>, header: &Header, declarer: &str) -> Result<EventKind, EventError> {
    let kind = fields.word("event", EventKind::list, EventKind::named)?;
    if !header.records(kind) {
        let message = format!("found \"{}\", which {declarer} does not list in `tells`", kind.name());
        return Err(fields.wrong("event", message));
    }
    Ok(kind)
}

/// Reads the fields of one kind of event, and refuses all others.
fn remaining(
    mut fields: Fields<'_>,
    kind: EventKind,
    node: ProcessId,
    header: &Header,
) -> Result<What, EventError> {
    let what = what(&mut fields, kind, header)?;
    if let What::Send { to: other, .. } | What::Receive { from: other, .. } = what
        && other == node
    {
        return Err(fields.wrong("node", "a node sends nothing to itself"));
    }

    fields.finish()?;
    Ok(what)
}

fn time(fields: &mut Fields<'_>, header: &Header) -> Result<VirtualTime, EventError> {
    // Nanoseconds since an epoch may exceed the maximum of other numbers, but are still exact here.
    let most = VirtualTime::MAX.nanos() / header.unit.nanos();
    let unit = header.unit.name();
    let at = fields.required("at", format_args!("a whole number of {unit} from 0 to {most}"), |at| {
        whole(at, 0..=most)
    })?;
    Ok(VirtualTime::from_nanos(at * header.unit.nanos()))
}

fn node(
    fields: &mut Fields<'_>,
    name: &'static str,
    header: &Header,
) -> Result<Option<ProcessId>, EventError> {
    let Some(text) = fields.text_if_any(name)? else { return Ok(None) };
    match header.node(&text) {
        Some(node) => Ok(Some(node)),
        None => Err(fields.wrong(name, format_args!("there is no node {} in the header", inert_name(&text)))),
    }
}

fn need_node(fields: &mut Fields<'_>, name: &'static str, header: &Header) -> Result<ProcessId, EventError> {
    let node = node(fields, name, header)?;
    node.ok_or_else(|| fields.wrong(name, "missing, expected the name of a node"))
}

fn covered(fields: &mut Fields<'_>, header: &Header) -> Result<Covered, EventError> {
    // An index of 0 with a real term is an entry of a log that counts from 0.
    let is_empty = fields.is_zero("term");
    Ok(Covered {
        index: if is_empty { fields.number("index", 0)? } else { fields.log_index("index")? },
        term: fields.number("term", 0)?,
        state: fields.text_if_any("state")?,
        members: members(fields, header)?.filter(|members| **members != Members::default()),
    })
}

/// Reads a configuration, if the event has one.
fn members(fields: &mut Fields<'_>, header: &Header) -> Result<Option<Box<Members>>, EventError> {
    let mut list = |name: &'static str| match fields.texts_if_any(name)? {
        Some(names) => header.list(&names).map(Some).map_err(|what| fields.wrong(name, what)),
        None => Ok(None),
    };
    let voters = list("voters")?;
    let [outgoing, learners, learners_next] = [list("outgoing")?, list("learners")?, list("learners_next")?];
    let Some(voters) = voters else {
        let has_others = [outgoing, learners, learners_next].iter().flatten().any(|nodes| !nodes.is_empty());
        if has_others {
            return Err(fields.wrong("voters", "missing, expected a list of texts"));
        }
        return Ok(None);
    };
    let [outgoing, learners, learners_next] =
        [outgoing, learners, learners_next].map(Option::unwrap_or_default);
    Ok(Some(Box::new(Members { voters, outgoing, learners, learners_next })))
}

fn found_on_disk(fields: &mut Fields<'_>, header: &Header) -> Result<FoundOnDisk, EventError> {
    fields.take_if_empty("vote");
    let vote = node(fields, "vote", header)?;
    let term = fields.number_if_any("term", 0)?;
    if vote.is_some() && term.is_none() {
        return Err(fields.wrong("vote", "a vote without its `term`"));
    }

    let last_index = fields.number_if_any("last_index", 0)?;
    let last_term = fields.number_if_any("last_term", 0)?;

    let index = fields.number_if_any("snapshot_index", 0)?;
    let term_there = fields.number_if_any("snapshot_term", 0)?;
    let state = fields.text_if_any("snapshot_state")?;
    let snapshot = match (index, term_there) {
        (None | Some(0), None | Some(0)) => None,
        (Some(0), Some(_)) => {
            return Err(
                fields.wrong("snapshot_term", "expected 0, because a `snapshot_index` of 0 means none")
            );
        }
        (Some(index), Some(term)) => Some(Covered { index, term, state, members: None }),
        _ => {
            return Err(
                fields.wrong("snapshot_index", "expected `snapshot_index` and `snapshot_term`, or neither")
            );
        }
    };

    let applied = fields.number_if_any("applied", 0)?;
    let hard = term.map(|term| (term, vote));
    Ok(FoundOnDisk { hard, last_index, last_term, snapshot, lacks_snapshot: index == Some(0), applied })
}

fn what(fields: &mut Fields<'_>, kind: EventKind, header: &Header) -> Result<What, EventError> {
    Ok(match kind {
        EventKind::Boot => What::Boot(found_on_disk(fields, header)?),
        EventKind::Crash => What::Crash,
        EventKind::Panic => What::Panic { text: fields.text_if_any("text")?.unwrap_or_default() },

        EventKind::Role => {
            let list = || ROLES.map(Role::name).join(", ");
            let find = |name: &str| ROLES.into_iter().find(|role| role.name() == name);
            What::Role { role: fields.word("role", list, find)?, term: fields.number("term", 0)? }
        }
        EventKind::Term => What::Term { term: fields.number("term", 0)? },
        EventKind::Vote if fields.take_if_empty("for") => What::Term { term: fields.number("term", 0)? },
        EventKind::Vote => {
            What::Vote { term: fields.number("term", 1)?, candidate: need_node(fields, "for", header)? }
        }

        EventKind::Append => What::Append {
            index: fields.log_index("index")?,
            term: fields.number("term", 0)?,
            command: fields.text("command")?,
        },
        EventKind::Truncate => {
            let from = fields.log_index("from")?;
            match fields.nonzero_if_any("to", from)? {
                Some(to) => What::Delete { from, to },
                None => What::Truncate { from },
            }
        }
        EventKind::Persist => What::Persist { index: fields.number_if_any("index", 0)? },
        EventKind::Commit => What::Commit { index: fields.number("index", 0)? },
        EventKind::Apply => {
            let find = |name: &str| EFFECTS.into_iter().find(|(known, _)| *known == name).map(|(_, e)| e);
            fields.take_if_empty("effect");
            What::Apply {
                index: fields.log_index("index")?,
                term: fields.number("term", 0)?,
                command: fields.text("command")?,
                state: fields.text_if_any("state")?,
                effect: match fields.text_if_any("effect")? {
                    None => Effect::Carried,
                    Some(word) => find(&word).ok_or_else(|| {
                        let found = inert_name(&word);
                        let list = EFFECTS.map(|(name, _)| name).join(", ");
                        fields.wrong("effect", format_args!("found {found}, expected one of {list}"))
                    })?,
                },
            }
        }
        EventKind::Config => {
            let index = fields.number("index", 0)?;
            let members = members(fields, header)?;
            What::Config {
                index,
                members: members
                    .ok_or_else(|| fields.wrong("voters", "missing, expected a list of texts"))?,
            }
        }

        EventKind::Snapshot => What::Snapshot(covered(fields, header)?),
        EventKind::Install => What::Install(covered(fields, header)?),
        EventKind::Compact => What::Compact { index: fields.number("index", 0)? },

        EventKind::Send => What::Send {
            to: need_node(fields, "to", header)?,
            id: fields.number_if_any("id", 0)?,
            facts: message::read(fields)?,
        },
        EventKind::Receive => What::Receive {
            from: need_node(fields, "from", header)?,
            id: fields.number_if_any("id", 0)?,
            facts: message::read(fields)?,
        },

        EventKind::ReadAsked => {
            let list = || READS.map(ReadKind::name).join(", ");
            let find = |name: &str| READS.into_iter().find(|kind| kind.name() == name);
            What::ReadAsked { read: fields.number("read", 0)?, kind: fields.word("kind", list, find)? }
        }
        EventKind::ReadReady => {
            What::ReadReady { read: fields.number("read", 0)?, index: fields.number("index", 0)? }
        }
        EventKind::ReadRefused => What::ReadRefused { read: fields.number("read", 0)? },

        EventKind::Isolate => What::Isolate,
        EventKind::Reconnect => What::Reconnect,
        EventKind::Mark => What::Mark { text: fields.text("text")? },
    })
}

/// Returns the fields that only this kind of event has, without those of messages.
fn own_fields(what: &What, header: &Header) -> Value {
    let name = |node: &ProcessId| header.name_of(*node).to_string();
    let names = |nodes: &[ProcessId]| (!nodes.is_empty()).then(|| nodes.iter().map(name).collect::<Vec<_>>());
    let config = |index: u64, members: &Members| {
        json!({
            "index": index,
            "voters": members.voters.iter().map(name).collect::<Vec<_>>(),
            "outgoing": names(&members.outgoing),
            "learners": names(&members.learners),
            "learners_next": names(&members.learners_next),
        })
    };
    let covered = |Covered { index, term, state, members }: &Covered| {
        let mut fields =
            members.as_ref().map_or_else(|| json!({ "index": index }), |members| config(*index, members));
        fields["term"] = json!(term);
        fields["state"] = json!(state);
        fields
    };

    match what {
        What::Boot(FoundOnDisk { hard, last_index, last_term, snapshot, lacks_snapshot, applied }) => json!({
            "term": hard.map(|(term, _)| term),
            "vote": hard.and_then(|(_, vote)| vote).as_ref().map(name),
            "last_index": last_index,
            "last_term": last_term,
            "applied": applied,
            "snapshot_index": snapshot.as_ref().map(|it| it.index).or_else(|| lacks_snapshot.then_some(0)),
            "snapshot_term": snapshot.as_ref().map(|snapshot| snapshot.term),
            "snapshot_state": snapshot.as_ref().and_then(|snapshot| snapshot.state.as_deref()),
        }),
        What::Crash | What::Isolate | What::Reconnect => json!({}),
        What::Panic { text } | What::Mark { text } => json!({ "text": text }),
        What::Role { role, term } => json!({ "role": role.name(), "term": term }),
        What::Term { term } => json!({ "term": term }),
        What::Vote { term, candidate } => json!({ "term": term, "for": name(candidate) }),
        What::Append { index, term, command } => json!({ "index": index, "term": term, "command": command }),
        What::Truncate { from } => json!({ "from": from }),
        What::Delete { from, to } => json!({ "from": from, "to": to }),
        What::Persist { index } => json!({ "index": index }),
        What::Commit { index } | What::Compact { index } => json!({ "index": index }),
        What::Apply { index, term, command, state, effect } => json!({
            "index": index,
            "term": term,
            "command": command,
            "state": state,
            "effect": EFFECTS.iter().find(|(_, known)| known == effect).map(|(name, _)| name),
        }),
        What::Config { index, members } => config(*index, members),
        What::Snapshot(snapshot) | What::Install(snapshot) => covered(snapshot),
        What::Send { to, id, .. } => json!({ "to": name(to), "id": id }),
        What::Receive { from, id, .. } => json!({ "from": name(from), "id": id }),
        What::ReadAsked { read, kind } => json!({ "read": read, "kind": kind.name() }),
        What::ReadReady { read, index } => json!({ "read": read, "index": index }),
        What::ReadRefused { read } => json!({ "read": read }),
    }
}
