//! Predicates about configurations.

use crate::shorthand::shorthand;
use crate::target::Target;
use serde::{Deserialize, Serialize};

/// The configuration in effect on a node, or the one in its log at an index. At least one of `voters`,
/// `outgoing`, `learners` and `absent` is required. An empty list means none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MembersAre {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// Checks the configuration in the log at this index, from 1, instead of the one in effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub at: Option<u64>,
    /// Its voters are exactly these; in a joint configuration, those of the new one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voters: Option<Target>,
    /// In a joint configuration, the voters of the old one are exactly these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outgoing: Option<Target>,
    /// Its learners are exactly these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub learners: Option<Target>,
    /// The log has no configuration at this index: another entry, or none. Default false.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub absent: bool,
}

/// The role of a node in a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Membership {
    /// Its vote counts.
    Voter,
    /// It receives the log, but its vote does not count.
    Learner,
}

/// Whether nodes are in the configuration in effect on other nodes. Takes a target, or an object with
/// `nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "InConfig", transform = crate::transforms::or_target))]
pub struct InConfig {
    /// The nodes to look for in the configuration. Each must match.
    pub nodes: Target,
    /// The nodes whose configuration is checked. Each must match. Default: leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub of: Option<Target>,
    /// As a voter or as a learner. Default: either.
    #[serde(default, rename = "as", skip_serializing_if = "Option::is_none")]
    pub membership: Option<Membership>,
}

shorthand!(InConfig, "a target, or an object with `nodes`", Target, |nodes| InConfig {
    nodes,
    of: None,
    membership: None
});
