//! The values that both events and actions hold: bytes, configurations, entries, snapshots and timers.

use base64::prelude::{BASE64_STANDARD, Engine};
use seaworthy_node::{self as node, EntryKind, LogIndex, NodeId, Payload, Term};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use std::sync::Arc;

/// An array. `null` is an empty one, because Go writes a nil slice in that way.
#[derive(Serialize)]
pub(super) struct List<T>(pub(super) Vec<T>);

impl<T> Default for List<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self(Option::deserialize(deserializer)?.unwrap_or_default()))
    }
}

/// Bytes as a string in Base64.
pub(super) struct Bytes(pub(super) Vec<u8>);

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&BASE64_STANDARD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = BASE64_STANDARD.decode(String::deserialize(deserializer)?);
        bytes
            .map(Self)
            .map_err(|_| D::Error::custom("expected Base64: pass on the string of the event unchanged"))
    }
}

/// A valid configuration.
#[derive(Clone, Serialize, Deserialize)]
#[serde(try_from = "Sets", into = "Sets")]
pub(super) struct Configuration(pub(super) Arc<node::Configuration>);

#[derive(Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "a configuration")]
struct Sets {
    voters: List<u16>,
    outgoing: List<u16>,
    learners: List<u16>,
    learners_next: List<u16>,
    auto_leave: bool,
}

impl From<Configuration> for Sets {
    fn from(Configuration(all): Configuration) -> Self {
        let [voters, outgoing, learners, learners_next] =
            [all.voters(), all.outgoing(), all.learners(), all.learners_next()]
                .map(|set| List(set.iter().map(|node| node.0).collect()));
        Self { voters, outgoing, learners, learners_next, auto_leave: all.auto_leave() }
    }
}

impl TryFrom<Sets> for Configuration {
    type Error = String;

    fn try_from(sets: Sets) -> Result<Self, String> {
        let [voters, outgoing, learners, learners_next] =
            [sets.voters, sets.outgoing, sets.learners, sets.learners_next]
                .map(|set| set.0.into_iter().map(NodeId).collect::<Vec<_>>());
        node::Configuration::new(&voters, &outgoing, &learners, &learners_next, sets.auto_leave)
            .map(|valid| Self(Arc::new(valid)))
            .map_err(|error| format!("invalid configuration: {error}"))
    }
}

/// An entry of the log, and the node's own fields of it.
#[derive(Clone, Serialize, Deserialize)]
#[serde(try_from = "EntryFields", into = "EntryFields")]
pub(super) struct Entry(pub(super) node::Entry, pub(super) Option<Box<RawValue>>);

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an entry")]
struct EntryFields {
    term: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    command: Option<Bytes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    configuration: Option<Configuration>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fields: Option<Box<RawValue>>,
}

impl From<Entry> for EntryFields {
    fn from(Entry(node::Entry { term, kind }, fields): Entry) -> Self {
        let (command, configuration) = match kind {
            EntryKind::Noop => (None, None),
            EntryKind::Command(command) => (Some(Bytes(command.as_slice().to_vec())), None),
            EntryKind::Change(configuration) => (None, Some(Configuration(configuration))),
        };
        Self { term: term.0, command, configuration, fields }
    }
}

impl TryFrom<EntryFields> for Entry {
    type Error = &'static str;

    fn try_from(fields: EntryFields) -> Result<Self, Self::Error> {
        let kind = match (fields.command, fields.configuration) {
            (None, None) => EntryKind::Noop,
            (Some(command), None) => EntryKind::Command(Payload::new(&command.0)),
            (None, Some(configuration)) => EntryKind::Change(configuration.0),
            (Some(_), Some(_)) => return Err("an entry has a `command` or a `configuration`, not both"),
        };
        Ok(Self(node::Entry { term: Term(fields.term), kind }, fields.fields))
    }
}

impl From<List<Entry>> for node::Entries {
    fn from(list: List<Entry>) -> Self {
        Self::from_slice(&list.0.into_iter().map(|entry| entry.0).collect::<Vec<_>>())
    }
}

/// A snapshot of the state machine.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a snapshot")]
pub(super) struct Snapshot {
    index: u64,
    term: u64,
    configuration: Configuration,
    data: Bytes,
}

impl From<&node::Snapshot> for Snapshot {
    fn from(node::Snapshot { index, term, membership, data }: &node::Snapshot) -> Self {
        let configuration = Configuration(Arc::clone(membership));
        Self { index: index.0, term: term.0, configuration, data: Bytes(data.to_vec()) }
    }
}

impl From<Snapshot> for Arc<node::Snapshot> {
    fn from(Snapshot { index, term, configuration, data }: Snapshot) -> Self {
        let index = LogIndex(index);
        let term = Term(term);
        Self::new(node::Snapshot { index, term, membership: configuration.0, data: data.0.into() })
    }
}

/// The names of the timers.
#[derive(Serialize, Deserialize)]
#[serde(remote = "node::Timer", rename_all = "snake_case")]
pub(super) enum TimerName {
    Election,
    Heartbeat,
    Batch,
}
