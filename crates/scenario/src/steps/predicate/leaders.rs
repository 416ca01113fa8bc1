//! Predicates about leaders, terms, roles and votes.

use crate::bounds::TermRef;
use crate::name::Name;
use crate::shorthand::shorthand;
use crate::target::Target;
use seaworthy_record::record::Role;
use serde::{Deserialize, Serialize};

/// There is a leader among the checked nodes, and no two of them lead the same term. The leader of the latest
/// term counts, even if a node that does not lead is in a higher term. `bind` names that leader and remembers
/// its term. Write `is` for the node that must lead, and `nodes` for the nodes to check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SingleLeader {
    /// The leader is none of these.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not: Option<Target>,
    /// The leader is one of these.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is: Option<Target>,
    /// The nodes to check. Default: connected.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "nodes", alias = "among")]
    #[cfg_attr(test, schemars(extend("also" = "among")))]
    pub among: Option<Target>,
    /// The leader's term is above the one remembered under this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term_above: Option<Name>,
    /// The leader's term is the one remembered under this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub same_term_as: Option<Name>,
}

/// The nodes to check. Takes a target, or an object with `nodes`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Among", transform = crate::transforms::or_target))]
pub struct Among {
    /// The nodes to check. Default: connected.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "nodes", alias = "among")]
    #[cfg_attr(test, schemars(extend("also" = "among")))]
    pub among: Option<Target>,
}

shorthand!(Among, "a target, or an object with `nodes`", Target, |nodes| Among { among: Some(nodes) });

/// The nodes to check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Of", transform = crate::transforms::or_target))]
pub struct Of {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
}

shorthand!(Of, "a target, or an object with `nodes`", Target, |nodes| Of { of: nodes });

/// The term of a node; 0 while it is down. At least one bound is required.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TermIs {
    /// The nodes to check. Each must match. Default: leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Option<Target>,
    /// The term is above this number or the term remembered under this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub above: Option<TermRef>,
    /// The term is this number or the term remembered under this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub equals: Option<TermRef>,
    /// The term is at least this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
}

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct RoleIs {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// The role.
    pub is: Role,
    /// Only in this term.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
}

/// The vote of a node in its term.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct VoteIs {
    /// The nodes to check. Each must match.
    #[serde(rename = "nodes", alias = "of")]
    #[cfg_attr(test, schemars(extend("also" = "of")))]
    pub of: Target,
    /// The one candidate it voted for, or null if it has not voted.
    #[serde(deserialize_with = "Option::deserialize")]
    pub is: Option<Target>,
}
