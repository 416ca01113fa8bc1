//! The options of nodes that are whole programs.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;
use std::collections::BTreeMap;

/// The options of nodes that are Go programs. Other nodes ignore them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProgramOptions {
    /// The time after which a call without a reply fails. Default: the shortest election timeout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_timeout: Option<Span>,
    /// The program's own settings, which the command `nodes` lists. Default: the first value of each.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"pipelining": "off"}]))]
    pub settings: BTreeMap<String, String>,
}

impl ProgramOptions {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
