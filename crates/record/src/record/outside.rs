//! What the clients of an opaque server note, besides their calls to keys.
//!
//! A call to a key is a [`Call`](super::Call) and a [`Return`](super::Return), whose `index` is the revision
//! of the whole store, if the server names one. A process has one open call or request at a time.

use super::Bytes;
use crate::raft::Stream;
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode, ProcessId};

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
    /// The process begins to follow all of a stream. This ends its earlier watch.
    WatchBegins {
        /// The stream.
        stream: Stream,
        /// The first position that it asks for. `None` if the server chooses.
        from: Option<u64>,
        /// Whether every position has an entry.
        is_dense: bool,
    },
    /// Its watch delivers an entry.
    Watched(StreamEntry),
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
}

/// The result of a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The request has succeeded.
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

            Self::WatchBegins { stream, from, is_dense } => {
                digest.pair(4 | (*stream as u64) << 8, u64::from(*is_dense));
                digest.pair(u64::from(from.is_some()), from.unwrap_or(0));
            }
            Self::Watched(entry) => {
                digest.word(5);
                entry.encode(digest);
            }
            Self::WatchEnds(error) => digest.pair(6, u64::from(error.is_some())),
            Self::AssertionFailed { .. } => digest.word(7),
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
        }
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
