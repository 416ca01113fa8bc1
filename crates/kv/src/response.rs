//! The responses of the state machine.
//!
//! Must not know who receives them.

use crate::command::SessionId;
use crate::value::Value;
use core::fmt;
use sim_core::{Digest, Encode};

/// The response to a log entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Response {
    /// The entry is not a command of this machine, and had no effect.
    Opaque,
    /// The session was opened.
    Opened {
        /// The new session.
        session: SessionId,
    },
    /// The session was closed.
    Closed,
    /// The value that a get has read; `None` if the key is absent.
    Value(Option<Value>),
    /// A put was executed.
    Written,
    /// A compare-and-set found the expected value and has set the new one.
    Swapped,
    /// A compare-and-set found this instead of the expected value and changed nothing; `None` means absent.
    Unswapped(Option<Value>),
    /// The length of the value after an append, in bytes. It is short enough to remember, and shows whether
    /// all earlier appends took effect once.
    Length(u64),
    /// A delete was executed.
    Deleted {
        /// Whether the key had a value.
        existed: bool,
    },
    /// A later command of the session has already taken effect, and the response to this one is forgotten.
    /// The command was not executed now.
    Stale,
    /// The session does not exist: it was never opened, was closed, or has expired. The command was not
    /// executed now, but it may have taken effect earlier, while the session was open.
    SessionExpired,
}

impl Encode for Response {
    fn encode(&self, digest: &mut Digest) {
        let hash = |value: &Option<Value>| value.as_ref().map_or(0, Value::hash);
        match self {
            Self::Opaque => digest.word(0),
            Self::Opened { session } => digest.pair(1, session.0),
            Self::Closed => digest.word(2),
            Self::Value(None) => digest.word(3),
            Self::Value(value) => digest.pair(4, hash(value)),
            Self::Written => digest.word(5),
            Self::Swapped => digest.word(6),
            Self::Unswapped(None) => digest.word(7),
            Self::Unswapped(value) => digest.pair(8, hash(value)),
            Self::Length(length) => digest.pair(9, *length),
            Self::Deleted { existed } => digest.pair(10, u64::from(*existed)),
            Self::Stale => digest.word(11),
            Self::SessionExpired => digest.word(12),
        }
    }
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Opaque => f.write_str("opaque"),
            Self::Opened { session } => write!(f, "opened {session}"),
            Self::Closed => f.write_str("closed"),
            Self::Value(None) => f.write_str("absent"),
            Self::Value(Some(value)) => write!(f, "={value}"),
            Self::Written => f.write_str("written"),
            Self::Swapped => f.write_str("swapped"),
            Self::Unswapped(None) => f.write_str("not swapped: absent"),
            Self::Unswapped(Some(value)) => write!(f, "not swapped: {value}"),
            Self::Length(length) => write!(f, "length {length}"),
            Self::Deleted { existed: true } => f.write_str("deleted"),
            Self::Deleted { existed: false } => f.write_str("was absent"),
            Self::Stale => f.write_str("stale"),
            Self::SessionExpired => f.write_str("session expired"),
        }
    }
}
