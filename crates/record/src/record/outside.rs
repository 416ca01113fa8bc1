//! What the clients of an opaque server note, besides their calls to keys.
//!
//! A call to a key is a [`Call`](super::Call) and a [`Return`](super::Return), whose `index` is the revision
//! of the whole store, if the server names one. A process has one open call or request at a time.

use super::Bytes;
use crate::raft::Stream;
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode, ProcessId, Span};

/// A note of a client of an opaque server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClientNote {
    /// The next call, request or watch of the process goes to this node. If the open call ends first, it has
    /// moved there.
    Asks(ProcessId),
    /// The open call or request has got this error. Its end follows.
    Error(Box<str>),
    /// The process begins a request.
    Request(Request),
    /// Its open request ends.
    Answer(Answer),
    /// The next notes about a watch mean the one with this number. At first, they mean watch 0.
    SelectsWatch(u32),
    /// The process begins to follow all of a stream. This ends its earlier watch with the same number.
    WatchBegins {
        /// The stream.
        stream: Stream,
        /// The first position that it asks for. `None` if the server chooses.
        from: Option<u64>,
        /// Whether every position has an entry.
        is_dense: bool,
        /// Whether it may deliver entries again, and out of order.
        #[serde(default, skip_serializing_if = "core::ops::Not::not")]
        may_repeat: bool,
    },
    /// Its watch delivers an entry.
    Watched(StreamEntry),
    /// Its watch claims that it has delivered all entries up to this position.
    WatchReaches(u64),
    /// Its watch ends, with this error if it has one.
    WatchEnds(Option<Box<str>>),
    /// An assertion in the code of the client does not hold.
    AssertionFailed {
        /// What is asserted. It is part of the signature.
        name: Box<str>,
        /// What the client saw.
        details: Box<str>,
    },
}

/// What a client asks for, other than an action on a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Request {
    /// Appends this value to the log.
    Append(Bytes),
    /// Reads the log.
    ReadLog {
        /// The first position that it asks for.
        from: u64,
        /// Whether the answer must reach every entry that a client knows of. Otherwise it may end early.
        is_complete: bool,
    },
    /// Reads this position of the log. The answer must have its entry if a client knows of one.
    ReadEntry(u64),
    /// Runs the administrative operation with this name.
    Administer(Box<str>),
    /// Reads the state of the node's own replica.
    State,
    /// Reads all keys that begin with a prefix, at one instant.
    Range {
        /// The prefix.
        prefix: Bytes,
        /// The revision whose state it reads. `None` for the current state.
        revision: Option<u64>,
    },
    /// Runs a transaction.
    Transaction(Box<Transaction>),
    /// Acts on a key that expires, and on its latest lease. Only grants write such a key. A further grant
    /// begins only if the outcomes of all earlier grants and revocations of the key are known.
    Lease {
        /// The key.
        key: Bytes,
        /// What it does.
        action: LeaseAction,
    },
    /// Adds this message to the queue.
    Enqueue(Bytes),
    /// Takes at most one message from the queue.
    Dequeue {
        /// Whether it drains the queue at the end of the run. Its message then need not come again.
        is_final: bool,
    },
    /// Acknowledges this message, which the last dequeue of the process has returned.
    Acknowledge(Bytes),
}

/// A key with its value, or `None` if it is absent.
pub type Pair = (Bytes, Option<Bytes>);

/// Reads keys, and then writes keys if the expected values were found. All that happens at one instant.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Transaction {
    /// The keys that it reads. They include those of `expected`.
    pub reads: Vec<Bytes>,
    /// Its conditions.
    pub expected: Vec<Pair>,
    /// The keys that it writes, with their values. No other call writes the same value to the same key.
    pub writes: Vec<(Bytes, Bytes)>,
}

impl Transaction {
    /// Returns whether it has written, if it has found these keys.
    #[must_use]
    pub fn commits(&self, found: &Found) -> bool {
        self.expected.iter().all(|(key, value)| found.value_of(key) == value.as_ref())
    }
}

/// What a client does with a lease.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LeaseAction {
    /// Writes the key.
    Grant {
        /// Its value.
        value: Bytes,
        /// How long it stays after the grant, and after each renewal.
        lifetime: Span,
    },
    /// Renews the lease.
    Renew,
    /// Removes the key.
    Revoke,
    /// Reads the key.
    Read,
}

/// The keys that a request has found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Found {
    /// The keys that exist, in ascending order, with their values.
    pub pairs: Vec<(Bytes, Bytes)>,
    /// The revision of the store after the request, if the server names one.
    pub revision: Option<u64>,
}

impl Found {
    /// Returns the value of a key.
    #[must_use]
    pub fn value_of(&self, key: &Bytes) -> Option<&Bytes> {
        let index = self.pairs.binary_search_by(|(own, _)| own.cmp(key)).ok()?;
        Some(&self.pairs[index].1)
    }
}

/// The result of a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The request has succeeded. After an append, the value is in the log at a position that is not known.
    Done,
    /// It has failed or timed out. It may have taken effect, may do so later, or never.
    Unknown,
    /// It has had no effect, and never will.
    Refused,
    /// The value is in the log at this position.
    Appended(u64),
    /// The entries, in the order in which the server gave them.
    Entries(Vec<StreamEntry>),
    /// The state. Reports show the first line in which two states differ.
    State(Bytes),
    /// The keys that a range, a transaction or the read of a lease has found.
    Found(Found),
    /// The lease has ended before this renewal.
    Expired,
    /// The message that a dequeue has got, if any.
    Message(Option<Bytes>),
}

impl Answer {
    /// Returns whether the server has done what was asked.
    #[inline]
    #[must_use]
    pub const fn is_served(&self) -> bool {
        !matches!(self, Self::Unknown | Self::Refused)
    }
}

/// An entry of a [`Stream`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StreamEntry {
    /// Its position.
    pub position: u64,
    /// The key, as [`Call::key_text`](super::Call::key_text) has it. Empty in the log.
    pub key: Bytes,
    /// The value. `None` if the key is deleted.
    pub value: Option<Bytes>,
}

/// Leaves out the texts of errors and assertions, which may be ours or name a line of the source code.
impl Encode for ClientNote {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Asks(node) => digest.pair(0, node.0.into()),
            Self::Error(_) => digest.word(1),
            Self::Request(request) => {
                digest.word(2);
                request.encode(digest);
            }
            Self::Answer(answer) => {
                digest.word(3);
                answer.encode(digest);
            }

            Self::WatchBegins { stream, from, is_dense, may_repeat } => {
                digest.pair(4 | (*stream as u64) << 8, u64::from(*is_dense) | u64::from(*may_repeat) << 1);
                digest.pair(u64::from(from.is_some()), from.unwrap_or(0));
            }
            Self::Watched(entry) => {
                digest.word(5);
                entry.encode(digest);
            }
            Self::WatchEnds(error) => digest.pair(6, u64::from(error.is_some())),
            Self::AssertionFailed { .. } => digest.word(7),
            Self::SelectsWatch(number) => digest.pair(8, (*number).into()),
            Self::WatchReaches(position) => digest.pair(9, *position),
        }
    }
}

impl Encode for Request {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Append(value) => {
                digest.word(0);
                digest.bytes(&value.0);
            }
            Self::ReadLog { from, is_complete } => digest.pair(1 | u64::from(*is_complete) << 8, *from),
            Self::Administer(name) => {
                digest.word(2);
                digest.text(name);
            }
            Self::ReadEntry(position) => digest.pair(3, *position),
            Self::State => digest.word(4),

            Self::Range { prefix, revision } => {
                digest.pair(5 | u64::from(revision.is_some()) << 8, revision.unwrap_or(0));
                digest.bytes(&prefix.0);
            }
            Self::Transaction(transaction) => {
                digest.word(6);
                transaction.encode(digest);
            }
            Self::Lease { key, action } => {
                digest.word(7);
                digest.bytes(&key.0);
                action.encode(digest);
            }

            Self::Enqueue(message) => {
                digest.word(8);
                digest.bytes(&message.0);
            }
            Self::Dequeue { is_final } => digest.pair(9, u64::from(*is_final)),
            Self::Acknowledge(message) => {
                digest.word(10);
                digest.bytes(&message.0);
            }
        }
    }
}

impl Encode for Transaction {
    fn encode(&self, digest: &mut Digest) {
        digest.pair(self.reads.len() as u64, self.expected.len() as u64);
        for key in &self.reads {
            digest.bytes(&key.0);
        }
        for (key, value) in &self.expected {
            digest.bytes(&key.0);
            super::client::value(value.as_ref(), digest);
        }
        encode_pairs(&self.writes, digest);
    }
}

impl Encode for LeaseAction {
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Grant { value, lifetime } => {
                digest.pair(0, lifetime.nanos());
                digest.bytes(&value.0);
            }
            Self::Renew => digest.word(1),
            Self::Revoke => digest.word(2),
            Self::Read => digest.word(3),
        }
    }
}

fn encode_pairs(pairs: &[(Bytes, Bytes)], digest: &mut Digest) {
    digest.word(pairs.len() as u64);
    for (key, value) in pairs {
        digest.bytes(&key.0);
        digest.bytes(&value.0);
    }
}

impl Encode for Answer {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Done => digest.word(0),
            Self::Unknown => digest.word(1),
            Self::Appended(position) => digest.pair(2, *position),
            Self::Entries(entries) => {
                digest.pair(3, entries.len() as u64);
                for entry in entries {
                    entry.encode(digest);
                }
            }

            Self::Refused => digest.word(4),
            Self::State(state) => {
                digest.word(5);
                digest.bytes(&state.0);
            }
            Self::Found(Found { pairs, revision }) => {
                digest.pair(6 | u64::from(revision.is_some()) << 8, revision.unwrap_or(0));
                encode_pairs(pairs, digest);
            }
            Self::Expired => digest.word(7),
            Self::Message(message) => {
                digest.word(8);
                super::client::value(message.as_ref(), digest);
            }
        }
    }
}

impl Encode for StreamEntry {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        digest.word(self.position);
        digest.bytes(&self.key.0);
        super::client::value(self.value.as_ref(), digest);
    }
}
