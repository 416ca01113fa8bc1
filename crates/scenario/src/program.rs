//! The options of nodes that are whole programs.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;
use std::collections::BTreeMap;

/// A node's own settings, and the options of Go programs and whole servers. Nodes without any ignore them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProgramOptions {
    /// The time after which a call without a reply fails. Default: the shortest election timeout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_timeout: Option<Span>,
    /// The node's own settings, which the command `nodes` lists. Default: the first value of each.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"pipelining": "off"}]))]
    pub settings: BTreeMap<String, String>,
    /// Whether the steps begin as soon as whole servers have started, while their cluster forms. The first
    /// `start_clients` or `call` then waits for the first write, and the workload needs that `start_clients`.
    /// Until it has served, a node may exit, and is started again. Default: the steps begin after that write.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[schemars(extend("examples" = [true]))]
    pub while_forming: bool,
}

impl ProgramOptions {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
