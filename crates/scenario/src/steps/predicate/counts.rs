//! Predicates that count: nodes, messages, time, calls, reads.

use crate::message_kind::MessageKind;
use crate::name::Name;
use crate::steps::{CallOutcome, OperationKind, ReadKind, ReadOutcome};
use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The number of nodes of a target. At least one bound is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CountOf {
    /// The target whose nodes are counted.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// At least this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
    /// Exactly this many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equals: Option<u64>,
}

/// The number of messages sent. At least one bound is required.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Messages {
    /// Only messages of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
    /// Only messages from these nodes or clients. Default: all nodes, and no client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Target>,
    /// Only messages to these nodes or clients, whether they arrive or not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Target>,
    /// With true, only AppendEntries that carry entries; with false, only other messages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub with_entries: Option<bool>,
    /// Only messages since this mark. Default: since the beginning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
    /// At least this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
}

/// The bytes of messages sent. At least one bound is required.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MessageBytes {
    /// Only messages of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
    /// Only messages from these nodes or clients. Default: all nodes, and no client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Target>,
    /// Only messages to these nodes or clients, whether they arrive or not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Target>,
    /// With true, only AppendEntries that carry entries; with false, only other messages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub with_entries: Option<bool>,
    /// Only messages since this mark. Default: since the beginning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
    /// At least this many bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
}

/// The virtual time that has passed. At least one bound is required.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Elapsed {
    /// Since this mark. Default: since the beginning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
    /// At least this long.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<Span>,
    /// At most this long.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<Span>,
}

/// The number of client calls. `outcome` counts only those with a certain result. At least one bound is
/// required.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Calls {
    /// Only calls by these clients. Default: all clients.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<Target>,
    /// Only operations of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub op: Option<OperationKind>,
    /// Only calls with this result. Default: all calls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outcome: Option<CallOutcome>,
    /// Only calls made since this mark. Default: since the beginning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
    /// At least this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
}

/// The number of reads that bypass the log. `outcome` counts only those with a certain result. At least one
/// bound is required.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Reads {
    /// Only reads requested from these nodes. Default: all nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "nodes", alias = "at")]
    #[cfg_attr(test, schemars(extend("also" = "at")))]
    pub at: Option<Target>,
    /// Only reads of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<ReadKind>,
    /// Only reads with this result. Default: all reads.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outcome: Option<ReadOutcome>,
    /// Only reads requested since this mark. Default: since the beginning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
    /// At least this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
}

/// The number of times that a node became leader. At least one bound is required.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LeadersElected {
    /// Since this mark. Default: since the beginning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
    /// At least this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
}

/// The longest time between two answers to any clients, or since the last one. Only time in which a client
/// waits counts. At least one bound is required.
// Separate from `Elapsed`, because the JSON schema has a definition with its own description for each.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct WithoutService {
    /// Since this mark. Default: since the beginning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
    /// At least this long.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<Span>,
    /// At most this long.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<Span>,
}
