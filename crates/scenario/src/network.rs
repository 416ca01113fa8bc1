//! How links treat messages.

use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::{Bandwidth, Latency, LinkQuality, Ratio, Span};

/// How links treat messages when the scenario begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NetworkOptions {
    /// The latency of each message, one way. Default 1ms to 5ms.
    pub latency: Latency,
    /// The share of messages that are lost. Default 0%.
    pub loss: Ratio,
    /// The share of messages that are duplicated. Default 0%.
    pub duplicate: Ratio,
    /// The share of messages that are delayed by up to `reorder_by` more. Default 0%.
    pub reorder: Ratio,
    /// The largest extra delay of a reordered message. Default 20ms.
    pub reorder_by: Span,
    /// The share of messages that are corrupted. Their checksum reveals it, so they are dropped. Default 0%.
    #[serde(skip_serializing_if = "is_never")]
    pub corrupt: Ratio,
    /// Whether messages on a link arrive in the order of sending, as on a stream. Default false.
    pub fifo: bool,
    /// How fast messages enter each link, one after the other, such as `"10MB/s"`. The latency of a message
    /// starts once it has entered the link. Default unlimited.
    #[serde(skip_serializing_if = "Bandwidth::is_unlimited")]
    pub bandwidth: Bandwidth,
    /// Links that differ. Later rules override earlier ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<LinkRule>,
}

/// Returns whether no message is corrupted, which is not written.
fn is_never(share: &Ratio) -> bool {
    *share == Ratio::ZERO
}

impl Default for NetworkOptions {
    fn default() -> Self {
        let quality = LinkQuality {
            latency: Latency::Uniform(Span::from_millis(1), Span::from_millis(5)),
            ..LinkQuality::default()
        };
        let LinkQuality { latency, loss, duplicate, reorder, reorder_by, corrupt, fifo, bandwidth } = quality;
        Self { latency, loss, duplicate, reorder, reorder_by, corrupt, fifo, bandwidth, links: Vec::new() }
    }
}

impl NetworkOptions {
    /// Returns the quality of links without a rule.
    #[must_use]
    pub const fn quality(&self) -> LinkQuality {
        let Self { latency, loss, duplicate, reorder, reorder_by, corrupt, fifo, bandwidth, .. } = *self;
        LinkQuality { latency, loss, duplicate, reorder, reorder_by, corrupt, fifo, bandwidth }
    }
}

/// Describes the latency and the loss of a link, and any other faults that it has.
#[must_use]
pub fn link_in_words(quality: &LinkQuality) -> String {
    let LinkQuality { latency, loss, duplicate, reorder, reorder_by, corrupt, fifo, bandwidth } = *quality;
    let latency = latency.to_string().replace("..", " to ");
    let parts = [
        Some(format!("latency {latency}, {loss} lost")),
        (corrupt != Ratio::ZERO).then(|| format!("{corrupt} corrupted")),
        (duplicate != Ratio::ZERO).then(|| format!("{duplicate} duplicated")),
        (reorder != Ratio::ZERO).then(|| format!("{reorder} delayed by up to {reorder_by} more")),
        fifo.then(|| "in order".to_string()),
        (!bandwidth.is_unlimited()).then(|| format!("at most {bandwidth}")),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

/// How some links differ. Absent options stay as they were.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LinkRule {
    /// The senders. In `network.links`: numbers of nodes or clients, `all`, `clients`, `all but` numbers, or
    /// lists of these.
    pub from: Target,
    /// The receivers. Pairs of a node with itself are skipped.
    pub to: Target,
    /// The latency of each message, one way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency: Option<Latency>,
    /// The share of messages that are lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss: Option<Ratio>,
    /// The share of messages that are duplicated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duplicate: Option<Ratio>,
    /// The share of messages that are delayed by up to `reorder_by` more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder: Option<Ratio>,
    /// The largest extra delay of a reordered message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder_by: Option<Span>,
    /// The share of messages that are corrupted. Their checksum reveals it, so they are dropped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub corrupt: Option<Ratio>,
    /// Whether messages arrive in the order of sending.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fifo: Option<bool>,
    /// How fast messages enter the link, such as `"10MB/s"` or `"unlimited"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bandwidth: Option<Bandwidth>,
}

impl LinkRule {
    /// Returns a rule that changes nothing yet.
    #[must_use]
    pub const fn new(from: Target, to: Target) -> Self {
        Self {
            from,
            to,
            latency: None,
            loss: None,
            duplicate: None,
            reorder: None,
            reorder_by: None,
            corrupt: None,
            fifo: None,
            bandwidth: None,
        }
    }

    /// Returns `quality` with the options of this rule replaced.
    #[must_use]
    pub fn over(&self, quality: LinkQuality) -> LinkQuality {
        LinkQuality {
            latency: self.latency.unwrap_or(quality.latency),
            loss: self.loss.unwrap_or(quality.loss),
            duplicate: self.duplicate.unwrap_or(quality.duplicate),
            reorder: self.reorder.unwrap_or(quality.reorder),
            reorder_by: self.reorder_by.unwrap_or(quality.reorder_by),
            corrupt: self.corrupt.unwrap_or(quality.corrupt),
            fifo: self.fifo.unwrap_or(quality.fifo),
            bandwidth: self.bandwidth.unwrap_or(quality.bandwidth),
        }
    }

    /// Returns whether the rule changes nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::new(self.from.clone(), self.to.clone())
    }
}
