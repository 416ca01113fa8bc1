//! Kinds of messages, by name.

use crate::form::{read_forms, schema};
use core::str::FromStr;
use seaworthy_record::record::MESSAGE_KINDS;
use seaworthy_record::text::diagnostics::did_you_mean;
use serde::de::Error;
use serde::{Serialize, Serializer};

/// A kind of message, by its name in [`MESSAGE_KINDS`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessageKind(u8);

impl MessageKind {
    /// The request that carries entries, or a heartbeat.
    pub const APPEND_ENTRIES: Self = Self(2);
    /// The response to that request.
    pub const APPEND_ENTRIES_RESPONSE: Self = Self(3);
    /// The request that carries a chunk of a snapshot.
    pub const INSTALL_SNAPSHOT: Self = Self(6);

    /// Returns the kind at `index` in [`MESSAGE_KINDS`].
    #[must_use]
    pub fn from_index(index: u8) -> Option<Self> {
        (usize::from(index) < MESSAGE_KINDS.len()).then_some(Self(index))
    }

    /// Returns its index in [`MESSAGE_KINDS`].
    #[must_use]
    pub const fn index(self) -> u8 {
        self.0
    }

    /// Returns its name.
    #[must_use]
    pub fn name(self) -> &'static str {
        MESSAGE_KINDS[usize::from(self.0)]
    }
}

impl FromStr for MessageKind {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = (0..).zip(MESSAGE_KINDS).find(|(_, name)| **name == text);
        found.map(|(index, _)| Self(index)).ok_or_else(|| {
            let hint = did_you_mean(text, MESSAGE_KINDS.iter().copied());
            format!("unknown kind of message `{text}`: expected {}{hint}", MESSAGE_KINDS.join(", "))
        })
    }
}

impl Serialize for MessageKind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

read_forms!(
    MessageKind,
    "the name of a kind of message, such as \"AppendEntries\"",
    text = |text| text.parse().map_err(|_| Error::unknown_variant(text, MESSAGE_KINDS)),
);

schema!(MessageKind, { "description": "A kind of message.", "enum": MESSAGE_KINDS });

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_constants_have_their_names() {
        assert_eq!(MessageKind::APPEND_ENTRIES.name(), "AppendEntries");
        assert_eq!(MessageKind::APPEND_ENTRIES_RESPONSE.name(), "AppendEntriesResponse");
        assert_eq!(MessageKind::INSTALL_SNAPSHOT.name(), "InstallSnapshot");
    }
}
