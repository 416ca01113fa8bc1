//! Predicates about state machines and clients.

use crate::shorthand::shorthand;
use crate::steps::Key;
use crate::target::Target;
use serde::{Deserialize, Serialize};

/// The value of a key in the state machine of a node: give either `equals` or `"absent": true`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ValueIs {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// The key.
    pub key: Key,
    /// The key has this value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equals: Option<String>,
    /// The key has no value. Default false.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub absent: bool,
}

/// Clients have finished: each call was answered or given up, and no other follows. Takes a target, or an
/// object with `clients`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "ClientsDone", transform = crate::transforms::or_target))]
pub struct ClientsDone {
    /// The clients to check. Default: clients.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clients: Option<Target>,
}

shorthand!(ClientsDone, "a target, or an object with `clients`", Target, |clients| ClientsDone {
    clients: Some(clients)
});
