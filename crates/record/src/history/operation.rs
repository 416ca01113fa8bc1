//! The operations of a history: what a client asks, when, and with which result.

use super::Value;
use sim_core::VirtualTime;

/// What a client does to a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Reads the value.
    Get,
    /// Writes a value.
    Put(Value),
    /// Writes `new` if the key holds `expected`; `None` means that the key is absent.
    Cas {
        /// The value that the key must hold.
        expected: Option<Value>,
        /// The value that it holds afterwards.
        new: Value,
    },
    /// Appends bytes; an absent key counts as empty.
    Append(Value),
    /// Removes the key.
    Delete,
    /// Removes the key if it holds `expected`. A file writes it as a cas to null.
    DeleteIf {
        /// The value that the key must hold; `None` means that the key is absent.
        expected: Option<Value>,
    },
}

impl Action {
    /// Returns the name in history files.
    #[inline]
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Get => "get",
            Self::Put(_) => "put",
            Self::Cas { .. } | Self::DeleteIf { .. } => "cas",
            Self::Append(_) => "append",
            Self::Delete => "delete",
        }
    }

    /// Returns whether the action changes the key only if that holds an expected value.
    #[inline]
    #[must_use]
    pub const fn is_cas(&self) -> bool {
        matches!(self, Self::Cas { .. } | Self::DeleteIf { .. })
    }
}

/// The known result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The call has not returned, or its result was lost.
    /// It may take effect at any time after the call, or never.
    Unknown,
    /// A get returned this value; `None` if the key is absent.
    Read(Option<Value>),
    /// A put, append or delete took effect, or a cas found the expected value.
    Done,
    /// A cas found this value instead of the expected one, and changed nothing.
    Mismatch(Option<Value>),
    /// The call certainly did not take effect. It does not restrict the order of the others.
    Failed,
}

/// A point in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The number of the event, from 1. It decides the order of events. In a file, it is the line number.
    pub number: u64,
    /// The time. It does not decide a verdict.
    pub at: VirtualTime,
}

/// A call of a client, and its result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The calling process.
    pub process: u64,
    /// The key.
    pub key: Value,
    /// The action.
    pub action: Action,
    /// The call.
    pub call: Moment,
    /// The return; `None` if and only if the outcome is unknown.
    pub end: Option<Moment>,
    /// The result.
    pub outcome: Outcome,
}

/// The position of an operation in [`History::operations`](super::History::operations).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OperationId(pub usize);

/// Describes an action.
#[must_use]
pub fn asked(action: &Action) -> String {
    match action {
        Action::Get => "get".to_string(),
        Action::Put(value) => format!("put {value}"),
        Action::Cas { expected, new } => format!("cas {} to {new}", held(expected.as_ref())),
        Action::DeleteIf { expected } => format!("cas {} to {}", held(expected.as_ref()), held(None)),
        Action::Append(value) => format!("append {value}"),
        Action::Delete => "delete".to_string(),
    }
}

/// Describes the value of a key.
#[must_use]
pub fn held(value: Option<&Value>) -> String {
    value.map_or_else(|| "nothing".to_string(), ToString::to_string)
}
