//! What a Raft node reports about itself, in terms that fit any implementation.
//!
//! Oracles and views read only these records. So they work for our own node, for another node in the same
//! simulator, and for a trace from elsewhere.

mod client;
mod directive;
mod facts;
mod kind_name;
mod log_line;
mod members;
mod note;
mod outside;
mod program;
mod step_result;
pub mod timers;
pub mod wording;

pub use client::{Action, Bytes, Call, Outcome, ReadKind, Return};
pub use directive::{Cause, Damage, Directive, InitialDisk, NodeRules};
pub use facts::{MESSAGE_KINDS, MessageFacts, Reply, STANDARD_KINDS};
pub use kind_name::KindName;
pub use log_line::LogLine;
pub use members::Members;
pub use note::{Effect, Note, Refusal, SnapshotFacts};
pub use outside::{Answer, ClientNote, Request, Stream, StreamEntry};
pub use program::{
    FileAction, FileOperation, Frame, ProgramNote, Recognition, Site, Stall, StallKind, StateTexts, Thread,
    Unsynced, UnsyncedOperation,
};
pub use sim_core::DeathKind;
pub use step_result::{StepRefusal, StepResult};

use core::fmt;
use core::str::FromStr;
use serde::{Deserialize, Serialize};
use sim_core::{Digest, RecordKind};

/// One record of a Raft run.
pub type Record = sim_core::Record<MessageFacts, Note>;

/// Parses a line of a trace that holds a record.
///
/// # Errors
///
/// If the text is no such line.
// For the command line, which a release build does not optimise, the parser is compiled in this crate.
#[cfg_attr(feature = "precompiled-readers", inline(never))]
#[cfg_attr(not(feature = "precompiled-readers"), inline)]
pub fn parse_line(text: &[u8]) -> serde_json::Result<sim_core::trace::Line<Record>> {
    serde_json::from_slice(text)
}

/// The kinds of record that begin an event which was not caused from outside.
pub const BEGINNINGS: [RecordKind; 3] =
    [RecordKind::Delivered, RecordKind::TimerFired, RecordKind::WriteDurable];

/// A 64-bit hash, written as 16 hexadecimal digits (JSON numbers lose bits above 2^53).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Hash64(pub u64);

impl Hash64 {
    /// The hash of an entry without a command, such as a leader's no-op.
    pub const NOOP: Self = Self(0);

    /// Returns the hash of a command's bytes.
    #[inline]
    #[must_use]
    pub fn of_command(bytes: &[u8]) -> Self {
        let mut digest = Digest::new();
        digest.bytes(bytes);
        // 0 is reserved for the no-op.
        Self(digest.value().max(1))
    }

    /// Returns the hash of a log that continues a log with the hash `self` by one entry.
    ///
    /// Two logs have equal hashes at an index exactly if they are identical up to it, except for collisions.
    #[inline]
    #[must_use]
    pub fn then(self, term: u64, command: Self) -> Self {
        let mut digest = Digest::new();
        digest.pair(self.0, term);
        digest.word(command.0);
        Self(digest.value())
    }
}

impl fmt::Display for Hash64 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl FromStr for Hash64 {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        u64::from_str_radix(text, 16)
            .ok()
            .filter(|_| text.len() == 16 && !text.starts_with('+'))
            .map(Self)
            .ok_or_else(|| format!("`{text}` is not a hash: expected 16 hexadecimal digits"))
    }
}

impl Serialize for Hash64 {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Hash64 {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Hash)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(inline))]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The node follows a leader, or waits for one.
    Follower,
    /// The node asks for votes.
    Candidate,
    /// The node leads its term.
    Leader,
    /// The node asks whether it would get votes, before it raises its term (PreVote, thesis §9.6).
    PreCandidate,
}

impl Role {
    /// Returns F, C, P or L.
    #[must_use]
    pub const fn letter(self) -> char {
        match self {
            Self::Follower => 'F',
            Self::Candidate => 'C',
            Self::PreCandidate => 'P',
            Self::Leader => 'L',
        }
    }

    /// Returns the role in lower case.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::PreCandidate => "pre_candidate",
            Self::Leader => "leader",
        }
    }
}
