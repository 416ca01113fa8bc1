//! The lines that a client reads and writes.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::{self, Write};
use std::net::Ipv4Addr;
use std::process;

pub(crate) const VERSION: u64 = 1;

/// The exit status of a client with a bug, as after a panic in `main`.
pub(crate) const BUG_STATUS: i32 = 101;

/// The most characters of an error or of details. Even escaped, they fit a line of 4 MiB.
const TEXT_MAX: usize = 100_000;

/// A machine that runs the server.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Node {
    /// Its number from 0, as in scenarios.
    pub index: u64,
    /// Its number from 1.
    pub id: u64,
    /// Its name, such as `node0`.
    pub host: String,
    /// Its address.
    pub ip: Ipv4Addr,
    /// Its role. It is empty if the server configuration has no roles.
    #[serde(default)]
    pub role: String,
}

/// Reads keys, and then writes keys if all its conditions hold. All that happens at one instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The keys to read, whether the conditions hold or not. They include those of the conditions.
    pub reads: Vec<String>,
    /// The values that keys must have, or `None` for one that must be absent.
    pub conditions: BTreeMap<String, Option<String>>,
    /// The new values.
    pub writes: BTreeMap<String, String>,
}

/// The first line of the simulator.
#[derive(Deserialize)]
pub(crate) struct Hello {
    #[serde(rename = "founders")]
    pub(crate) initial_members: Vec<Node>,
    #[serde(default)]
    pub(crate) users: Vec<String>,
    #[serde(default)]
    pub(crate) settings: BTreeMap<String, String>,
}

/// A task as the simulator writes it, with the fields of all operations.
#[derive(Deserialize)]
pub(crate) struct Request {
    pub(crate) task: u64,
    pub(crate) operation: String,
    pub(crate) node: Node,
    pub(crate) timeout_ms: u64,
    pub(crate) id: Option<String>,
    pub(crate) outputs: Option<BTreeMap<String, String>>,
    #[serde(alias = "prefix")]
    key: Option<String>,
    value: Option<String>,
    expected: Option<String>,
    #[serde(alias = "lease", alias = "user")]
    name: Option<String>,
    #[serde(default, alias = "revision")]
    pub(crate) position: u64,
    #[serde(default)]
    pub(crate) pause_ms: u64,
    #[serde(default)]
    pub(crate) lifetime_ms: u64,
    #[serde(default)]
    pub(crate) allowed: bool,
    #[serde(default)]
    reads: Vec<String>,
    #[serde(default)]
    conditions: BTreeMap<String, Option<String>>,
    #[serde(default)]
    writes: BTreeMap<String, String>,
    member: Option<Node>,
    #[serde(default)]
    pub(crate) positions: Vec<u64>,
    #[serde(default)]
    pub(crate) nodes: Vec<Node>,
    #[serde(alias = "query")]
    command: Option<Box<RawValue>>,
}

impl Request {
    /// Returns the key, or the prefix of a range.
    pub(crate) fn key(&self) -> &str {
        self.key.as_deref().unwrap_or_default()
    }

    pub(crate) fn value(&self) -> &str {
        self.value.as_deref().unwrap_or_default()
    }

    pub(crate) fn expected(&self) -> Option<&str> {
        self.expected.as_deref().filter(|value| !value.is_empty())
    }

    pub(crate) fn transaction(&self) -> Transaction {
        let Self { reads, conditions, writes, .. } = self;
        Transaction { reads: reads.clone(), conditions: conditions.clone(), writes: writes.clone() }
    }

    /// Returns the name of an operation, an invariant, a lease or a user.
    pub(crate) fn name(&self) -> &str {
        self.name.as_deref().unwrap_or_default()
    }

    pub(crate) fn member(&self) -> &Node {
        self.member.as_ref().expect("`join` and `remove` have a member")
    }

    /// Returns the command or the query.
    pub(crate) fn command<T: DeserializeOwned>(&self) -> T {
        parse(self.command.as_deref().map_or("null", RawValue::get))
    }
}

/// Reads JSON, or ends the process.
pub(crate) fn parse<T: DeserializeOwned>(json: &str) -> T {
    serde_json::from_str(json).unwrap_or_else(|error| {
        give_up(format_args!("cannot read {json} as `{}`: {error}", std::any::type_name::<T>()))
    })
}

/// Ends the process because of a mistake in the client.
pub(crate) fn give_up(reason: impl Display) -> ! {
    eprintln!("the client {reason}");
    process::exit(BUG_STATUS)
}

/// The fields of a message, each after a comma. A `serde_json::Value` could not hold 128-bit integers.
#[derive(Default)]
#[must_use]
pub(crate) struct Message(String);

impl Message {
    /// Returns a message with one field.
    pub(crate) fn of(name: &str, value: impl Serialize) -> Self {
        Self::default().with(name, value)
    }

    pub(crate) fn with(self, name: &str, value: impl Serialize) -> Self {
        let json = serde_json::to_string(&value)
            .unwrap_or_else(|error| give_up(format_args!("cannot write its {name} as JSON: {error}")));
        Self(format!("{},\"{name}\":{json}", self.0))
    }

    /// Adds a text for people, and cuts it if it is too long.
    pub(crate) fn with_text(self, name: &str, text: &str) -> Self {
        let end = text.char_indices().nth(TEXT_MAX).map_or(text.len(), |(index, _)| index);
        self.with(name, &text[..end])
    }

    /// Adds the fields of another message.
    pub(crate) fn and(self, other: &Self) -> Self {
        Self(self.0 + &other.0)
    }

    /// Prints the message with one system call. The first line break ends what `print!` or libtest has left.
    pub(crate) fn emit(self) {
        let line = format!("\n{{{}}}\n", self.0.trim_start_matches(','));
        let mut output = io::stdout().lock();
        if let Err(error) = output.write_all(line.as_bytes()).and_then(|()| output.flush()) {
            give_up(format_args!("cannot write to its standard output: {error}"));
        }
    }
}

/// Fails the run, as a failure of the server, unless a condition holds.
///
/// Failures with the same name count as one kind, so put values into the details.
pub fn expect(holds: bool, name: &str, details: impl Display) {
    if !holds {
        Message::of("assertion", name).with_text("details", &details.to_string()).emit();
    }
}
