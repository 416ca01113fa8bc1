//! The limits of flow control that a leader must keep.

use sim_core::Span;

/// What a node may send to one follower while it leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct SendLimits {
    /// The most unacknowledged messages with entries.
    #[serde(with = "limit")]
    pub messages: u64,
    /// The number of unacknowledged bytes of commands at which it must stop.
    #[serde(with = "limit")]
    pub bytes: u64,
    /// After how long it may repeat data without another reason. With 0, it always may.
    pub overdue: Span,
    /// The limits of one message, if they are checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<MessageLimits>,
}

/// The most that one message may carry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct MessageLimits {
    /// Entries.
    pub entries: u32,
    /// Bytes of commands, unless there is only one.
    #[serde(with = "limit")]
    pub bytes: u64,
    /// Bytes of a snapshot.
    pub chunk: u32,
}

/// Writes `u64::MAX`, which means no limit, as `null`: many JSON readers round large numbers.
mod limit {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(limit: &u64, to: S) -> Result<S::Ok, S::Error> {
        (*limit != u64::MAX).then_some(limit).serialize(to)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
        Ok(Option::deserialize(from)?.unwrap_or(u64::MAX))
    }
}
