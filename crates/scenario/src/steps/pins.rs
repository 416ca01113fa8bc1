//! Pins: random draws with a fixed result.

use crate::message_kind::MessageKind;
use crate::steps::Checker;
use crate::steps::StepValue;
use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// A random draw with a fixed result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Pin {
    /// Fixes the election timeouts of a node.
    ElectionTimeout(TimeoutPin),
    /// Fixes the latency of messages, or drops them.
    Message(MessagePin),
}

/// Fixes the election timeouts of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TimeoutPin {
    /// The number of the node.
    pub node: u16,
    /// The node's first election timeouts, in order, counted across restarts. In a step `pin`, they are its
    /// next timeouts. Later timeouts are random again.
    #[cfg_attr(test, schemars(length(min = 1)))]
    pub delays: Vec<Span>,
}

/// Fixes the latency of messages, or drops them: give either `latency` or `"drop": true`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "MessagePinFields", into = "MessagePinFields")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MessagePin {
    /// The senders.
    /// In `pins`: numbers of nodes or clients, `all`, `clients`, `all but` numbers, or lists of these.
    pub from: Target,
    /// The receivers.
    pub to: Target,
    /// The kind of message.
    pub kind: MessageKind,
    /// Only messages of this term.
    pub term: Option<u64>,
    /// Only the n-th message, counted from 0 for each (from, to, kind, term).
    pub nth: Option<u32>,
    /// Only this many messages, counted over all links.
    pub count: Option<u32>,
    /// Only messages with entries, no heartbeats.
    pub with_entries: bool,
    /// What happens to the messages.
    pub fate: Fate,
}

/// What happens to a pinned message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// The message arrives after this long.
    Latency(Span),
    /// The message is lost.
    Drop,
}

/// Fixes the latency of messages, or drops them: give either `latency` or `"drop": true`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "MessagePin", transform = crate::transforms::latency_or_drop))]
struct MessagePinFields {
    /// The senders.
    /// In `pins`: numbers of nodes or clients, `all`, `clients`, `all but` numbers, or lists of these.
    from: Target,
    /// The receivers. All links between the two targets are meant.
    to: Target,
    /// The kind of message.
    kind: MessageKind,
    /// Only messages of this term. Absent: any term.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    term: Option<u64>,
    /// Only the n-th message, counted from 0 for each (from, to, kind, term). Absent: all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    nth: Option<u32>,
    /// Only the next messages that match, 1 to 1000000, counted over all links. Absent: all, until `unpin`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000)))]
    count: Option<u32>,
    /// Only AppendEntries with entries, so that heartbeats still arrive. Default false.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    with_entries: bool,
    /// The message arrives after this long.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    latency: Option<Span>,
    /// The message is lost.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    drop: bool,
}

impl MessagePin {
    /// Returns a pin for all messages of a kind.
    #[must_use]
    pub const fn new(from: Target, to: Target, kind: MessageKind, fate: Fate) -> Self {
        Self { from, to, kind, term: None, nth: None, count: None, with_entries: false, fate }
    }
}

impl TryFrom<MessagePinFields> for MessagePin {
    type Error = &'static str;

    fn try_from(fields: MessagePinFields) -> Result<Self, &'static str> {
        let MessagePinFields { from, to, kind, term, nth, count, with_entries, latency, drop } = fields;
        let fate = match (latency, drop) {
            (Some(latency), false) => Fate::Latency(latency),
            (None, true) => Fate::Drop,
            (Some(_), true) => {
                return Err("a dropped message has no latency: expected only one of the two");
            }
            (None, false) => return Err("a pin that fixes nothing: expected `latency` or `\"drop\": true`"),
        };
        Ok(Self { from, to, kind, term, nth, count, with_entries, fate })
    }
}

impl From<MessagePin> for MessagePinFields {
    fn from(pin: MessagePin) -> Self {
        let MessagePin { from, to, kind, term, nth, count, with_entries, fate } = pin;
        let (latency, drop) = match fate {
            Fate::Latency(latency) => (Some(latency), false),
            Fate::Drop => (None, true),
        };
        Self { from, to, kind, term, nth, count, with_entries, latency, drop }
    }
}

impl StepValue for Pin {
    fn check(&self, c: &mut Checker) {
        c.pin(self);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        match self {
            Self::Message(pin) => vec![&mut pin.from, &mut pin.to],
            Self::ElectionTimeout(_) => Vec::new(),
        }
    }
}

impl Checker {
    pub(crate) fn pin(&mut self, pin: &Pin) {
        match pin {
            Pin::ElectionTimeout(pin) => self.under("election_timeout", |c| {
                c.under("node", |c| c.node(pin.node));
                c.under("delays", |c| {
                    c.wrong_if(pin.delays.is_empty(), || {
                        "no delays: expected at least one duration".to_owned()
                    });
                    c.each(&pin.delays, |c, delay| c.time(*delay));
                });
            }),

            Pin::Message(pin) => self.under("message", |c| {
                c.two_ends(&pin.from, "from", &pin.to, "to");
                c.under("with_entries", |c| {
                    c.wrong_if(pin.with_entries && pin.kind.name() != "AppendEntries", || {
                        format!("{} has no entries: expected the kind `AppendEntries`", pin.kind.name())
                    });
                });
                if let Some(count) = pin.count {
                    c.under("count", |c| c.between(count.into(), 1, 1_000_000));
                }
                if let Fate::Latency(span) = pin.fate {
                    c.under("latency", |c| c.longest(span));
                }
            }),
        }
    }
}
