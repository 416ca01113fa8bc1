//! What a server declares about the Raft events that it prints.

use crate::Reports;
use crate::raft::{Difference, EventKind};
use crate::violation::Property;
use serde::{Deserialize, Serialize};

/// The Raft events that the nodes of a server print.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclaredEvents {
    /// The kinds that a node prints whenever they happen, in ascending order.
    pub tells: Vec<EventKind>,
    /// How its Raft differs from the paper, in ascending order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<Difference>,
}

impl DeclaredEvents {
    /// The kinds that show the most for the least work.
    pub const USUAL: [EventKind; 3] = [EventKind::Role, EventKind::Append, EventKind::Commit];

    /// What every report says about the checks of such a server.
    pub const WARNING: &str =
        "Raft's inner properties were checked only as far as the servers' events show them";

    /// Returns whether the nodes print this kind.
    #[must_use]
    pub fn has(&self, kind: EventKind) -> bool {
        self.tells.contains(&kind)
    }

    /// Returns whether these events are enough to check one of Raft's inner properties.
    #[must_use]
    pub fn show(&self, property: Property) -> bool {
        let has_oracle = property.lacks(Reports::default()).is_some();
        property.is_inner() && has_oracle && property.lacks(Reports::of(&self.tells)).is_none()
    }

    /// Says why a server cannot print a kind together with the others, if it cannot.
    #[must_use]
    pub fn refusal(&self, kind: EventKind) -> Option<&'static str> {
        use EventKind::*;
        match kind {
            Crash | Panic | Isolate | Reconnect | Mark => Some("Seaworthy adds such events itself"),
            Role => None,
            _ if !self.has(Role) => Some("it also needs `role`"),
            Append | Truncate | Commit | Install | Config => None,
            _ if self.has(Boot) && self.has(Persist) => None,
            _ => Some("it needs both `boot` and `persist`, which show what a crash has lost"),
        }
    }
}

impl Serialize for Difference {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Difference {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}
