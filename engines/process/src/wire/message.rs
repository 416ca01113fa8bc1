//! Messages between nodes: JSON objects with the fields of the Raft paper, and any others.

use super::reason;
use super::values::List;
use seaworthy_node::{MessageFacts, Term};
use seaworthy_record::record::{MESSAGE_KINDS, STANDARD_KINDS};
use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::{RawValue, to_raw_value};
use sim_core::order::map_of;
use std::borrow::Cow;

/// The size of a message that states none. The length of its JSON says little about a real transport.
const BYTES_DEFAULT: u32 = 64;

/// A message as its sender wrote it.
#[derive(Clone, Deserialize)]
#[serde(try_from = "Box<RawValue>")]
pub(crate) struct Message {
    pub(crate) facts: MessageFacts,
    pub(crate) bytes: u32,
    pub(super) json: Box<RawValue>,
}

/// Reports show this text, so it is the JSON alone.
impl core::fmt::Debug for Message {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter.write_str(self.json.get())
    }
}

impl TryFrom<Box<RawValue>> for Message {
    type Error = String;

    fn try_from(json: Box<RawValue>) -> Result<Self, String> {
        let fields = Fields::of(&json)?;
        let facts = fields.facts()?;
        let bytes = fields.optional("wire_bytes")?.unwrap_or(BYTES_DEFAULT);
        Ok(Self { facts, bytes, json })
    }
}

impl Message {
    /// Returns the message with another `term`.
    pub(crate) fn with_term(&self, term: Term) -> Self {
        let term = to_raw_value(&term.0).expect("a number is JSON");
        let fields = Fields::of(&self.json).expect("the message was read before").0;
        let fields = map_of(fields.into_iter().chain([("term".into(), &*term)]));
        let json = to_raw_value(&fields).expect("the fields are JSON");
        json.try_into().expect("a message is valid with any term")
    }
}

/// The fields of a message. Only those of its type are read, so the others may hold anything.
struct Fields<'a>(Vec<(Cow<'a, str>, &'a RawValue)>);

/// A string that is copied only if it has escapes.
#[derive(Deserialize)]
#[serde(transparent)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'a> Visitor<'a> for Fields<'a> {
    type Value = Self;

    fn expecting(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(mut self, mut object: A) -> Result<Self, A::Error> {
        while let Some((Text(name), value)) = object.next_entry()? {
            self.0.push((name, value));
        }
        Ok(self)
    }
}

impl<'a> Fields<'a> {
    fn of(json: &'a RawValue) -> Result<Self, String> {
        let fields = json.deserialize_map(Self(Vec::with_capacity(12)));
        fields.map_err(|_| "a message must be a JSON object".into())
    }

    /// Returns a field as JSON. Of two with the same name, the later one counts.
    fn get(&self, name: &str) -> Option<&'a str> {
        self.0.iter().rfind(|field| field.0 == name).map(|field| field.1.get())
    }

    fn optional<T: Deserialize<'a>>(&self, name: &str) -> Result<Option<T>, String> {
        let Some(value) = self.get(name) else { return Ok(None) };
        serde_json::from_str(value).map_err(|error| format!("`{name}` of the message: {}", reason(&error)))
    }

    fn or_default<T: Deserialize<'a> + Default>(&self, name: &str) -> Result<T, String> {
        self.optional(name).map(Option::unwrap_or_default)
    }

    fn required<T: Deserialize<'a>>(&self, name: &str) -> Result<T, String> {
        self.optional(name)?.ok_or_else(|| format!("the message lacks the field `{name}`"))
    }

    /// Returns the number of entries: the length of an array, or a number.
    fn entries(&self) -> Result<u32, String> {
        if let Some(count) = self.get("entries").and_then(|entries| entries.parse().ok()) {
            return Ok(count);
        }
        Ok(self.or_default::<List<IgnoredAny>>("entries")?.0.len().try_into().unwrap_or(u32::MAX))
    }

    fn facts(&self) -> Result<MessageFacts, String> {
        let Text(kind) = self.required("type")?;
        let term = self.or_default("term")?;

        Ok(match kind.as_ref() {
            "RequestVote" => MessageFacts::RequestVote {
                term,
                last_index: self.required("last_log_index")?,
                last_term: self.required("last_log_term")?,
                transfer: self.or_default("transfer")?,
            },
            "RequestVoteResponse" => {
                MessageFacts::RequestVoteResponse { term, granted: self.required("vote_granted")? }
            }
            "AppendEntries" => MessageFacts::AppendEntries {
                term,
                prev_index: self.required("prev_log_index")?,
                prev_term: self.required("prev_log_term")?,
                entries: self.entries()?,
                commit: self.required("leader_commit")?,
            },
            "AppendEntriesResponse" if self.required("success")? => {
                MessageFacts::AppendEntriesAccepted { term, match_index: self.required("match_index")? }
            }
            "AppendEntriesResponse" => MessageFacts::AppendEntriesRefused {
                term,
                prev_index: self.or_default("prev_log_index")?,
                conflict_index: self.or_default("conflict_index")?,
                conflict_term: self.optional("conflict_term")?,
            },
            "PreVote" => MessageFacts::PreVote {
                term,
                last_index: self.required("last_log_index")?,
                last_term: self.required("last_log_term")?,
            },
            "PreVoteResponse" => {
                MessageFacts::PreVoteResponse { term, granted: self.required("vote_granted")? }
            }
            "InstallSnapshot" => MessageFacts::InstallSnapshot {
                term,
                index: self.required("last_included_index")?,
                offset: self.or_default("offset")?,
                bytes: self.or_default("bytes")?,
                done: self.optional("done")?.unwrap_or(true),
            },
            "InstallSnapshotResponse" => MessageFacts::InstallSnapshotResponse {
                term,
                index: self.required("last_included_index")?,
                received: self.or_default("received")?,
                installed: self.required("installed")?,
            },
            "TimeoutNow" => MessageFacts::TimeoutNow { term },
            "ReadIndex" => MessageFacts::ReadIndex { term, read: self.required("read")? },
            "ReadIndexResponse" => MessageFacts::ReadIndexResponse {
                term,
                read: self.required("read")?,
                index: self.optional("index")?,
            },
            "Forward" => MessageFacts::Forward { term, bytes: self.or_default("bytes")? },
            own => {
                // As a kind of the node's own, a misspelled one would escape the checks.
                let letters = |name: &str| {
                    name.replace(['_', '-', ' '], "").to_lowercase().replace("reply", "response")
                };
                let mut known =
                    MESSAGE_KINDS[..STANDARD_KINDS].iter().filter(|kind| !kind.starts_with("Client"));
                if let Some(known) = known.find(|known| letters(known) == letters(own)) {
                    return Err(format!("the message has the type `{own}`: write `{known}`"));
                }
                MessageFacts::other(own, term)
            }
        })
    }
}
