//! Steps that deliver, drop, duplicate and reorder messages in flight.

use crate::form::{read_forms, schema};
use crate::message_kind::MessageKind;
use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::StepValue;
use crate::target::Target;
use serde::de::{Error, Unexpected};
use serde::{Deserialize, Serialize, Serializer};

/// Delivers one held message now: the oldest that matches.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct DeliverOne {
    /// The sender. Must be one node.
    pub from: Target,
    /// The receiver. Must be one node.
    pub to: Target,
    /// Only messages of this kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
    /// Only messages of this term.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// Only the n-th message, counted from 0 for each (from, to, kind, term).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nth: Option<u32>,
    /// Delivers a copy and keeps the message held. Default false.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub copy: bool,
}

impl DeliverOne {
    /// Returns a step for the oldest message of a kind, or of any kind.
    #[must_use]
    pub const fn of(from: Target, to: Target, kind: Option<MessageKind>) -> Self {
        Self { from, to, kind, term: None, nth: None, copy: false }
    }
}

/// Messages in flight or held. An empty object matches all.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Pending {
    /// Only messages from these nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Target>,
    /// Only messages to these nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Target>,
    /// Only messages of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
}

/// How many messages are delivered: a number, `"all"`, or `"until_quiet"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HowMany {
    /// This many, the oldest first. The scenario fails if fewer match.
    Count(u32),
    /// All messages held now.
    #[default]
    All,
    /// All messages held now, then those sent in response, and so on until none is held.
    UntilQuiet,
}

impl HowMany {
    fn is_all(&self) -> bool {
        *self == Self::All
    }
}

const HOW_MANY: &str = "a number, \"all\" or \"until_quiet\"";

impl Serialize for HowMany {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Count(count) => serializer.serialize_u32(*count),
            Self::All => serializer.serialize_str("all"),
            Self::UntilQuiet => serializer.serialize_str("until_quiet"),
        }
    }
}

read_forms!(
    HowMany,
    HOW_MANY,
    // A larger number gets the usual message about its range.
    number = |number| Ok(HowMany::Count(u32::try_from(number).unwrap_or(u32::MAX))),
    text = |word| match word {
        "all" => Ok(HowMany::All),
        "until_quiet" => Ok(HowMany::UntilQuiet),
        other => Err(Error::invalid_value(Unexpected::Str(other), &HOW_MANY)),
    },
);

schema!(HowMany, {
    "description": "How many messages: a number, 1 to 100000, or a word.",
    "anyOf": [
        { "type": "integer", "minimum": 1, "maximum": 100_000 },
        { "enum": ["all", "until_quiet"] },
    ],
});

/// Delivers held messages now, the oldest first. An empty object matches all messages held now.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Deliver {
    /// Only messages from these nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Target>,
    /// Only messages to these nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Target>,
    /// Only messages of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
    /// How many: a number, `all` (default) or `until_quiet`.
    #[serde(skip_serializing_if = "HowMany::is_all")]
    pub count: HowMany,
}

/// Lets a number of messages through, then drops everything that the nodes send until `stop_dropping`, `heal`
/// or the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct DropAfter {
    /// The senders.
    #[serde(alias = "nodes")]
    #[cfg_attr(test, schemars(extend("also" = "nodes")))]
    pub from: Target,
    /// How many messages of each sender get through, at most 1000000.
    #[cfg_attr(test, schemars(range(max = 1_000_000)))]
    pub count: u32,
}

/// Removes pins, so that draws are random again: all pins, or those of a target. Takes a target, or an object
/// with `nodes`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Unpin", transform = crate::transforms::or_target))]
pub struct Unpin {
    /// Only pins of these nodes' timeouts and of messages that they send. Absent: all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Option<Target>,
}

shorthand!(Unpin, "a target, or an object with `nodes`", Target, |of| Unpin { of: Some(of) }, |full| full
    .of
    .as_ref());

impl StepValue for DeliverOne {
    fn check(&self, c: &mut Checker) {
        c.two_ends(&self.from, "from", &self.to, "to");
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from, &mut self.to]
    }
}

impl StepValue for Pending {
    fn check(&self, c: &mut Checker) {
        c.some_link_target("from", self.from.as_ref());
        c.some_link_target("to", self.to.as_ref());
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        self.from.iter_mut().chain(&mut self.to).collect()
    }
}

impl StepValue for Deliver {
    fn check(&self, c: &mut Checker) {
        c.some_link_target("from", self.from.as_ref());
        c.some_link_target("to", self.to.as_ref());
        if let HowMany::Count(count) = self.count {
            c.under("count", |c| c.between(u64::from(count), 1, 100_000));
        }
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        self.from.iter_mut().chain(&mut self.to).collect()
    }
}

impl StepValue for DropAfter {
    fn check(&self, c: &mut Checker) {
        c.link_target_at("from", &self.from);
        c.under("count", |c| c.between(u64::from(self.count), 0, 1_000_000));
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from]
    }
}

impl StepValue for Unpin {
    fn check(&self, c: &mut Checker) {
        c.some_link_target("nodes", self.of.as_ref());
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        self.of.iter_mut().collect()
    }
}
