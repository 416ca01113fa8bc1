//! Steps that compact logs and send snapshots.

use crate::defaults::{is_leader, leader};
use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::{StepValue, on_nodes};
use crate::target::Target;
use serde::{Deserialize, Serialize};

/// Removes log entries that a snapshot covers. Takes a target, or an object with `nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Compact", transform = crate::transforms::or_target))]
pub struct Compact {
    /// The nodes.
    pub nodes: Target,
    /// How many covered entries stay in the log. Default 0.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub keep: u64,
}

const fn is_zero(number: &u64) -> bool {
    *number == 0
}

shorthand!(
    Compact,
    "a target, or an object with `nodes` and `keep`",
    Target,
    |nodes| Compact { nodes, keep: 0 },
    |full| (full.keep == 0).then_some(&full.nodes)
);

/// Makes a leader send its snapshot, even if it is not needed. Takes the target that receives it, or an
/// object with `to`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "SendSnapshot", transform = crate::transforms::or_target))]
pub struct SendSnapshot {
    /// The sender. Default: leader.
    #[serde(default = "leader", skip_serializing_if = "is_leader")]
    pub from: Target,
    /// The receiver.
    pub to: Target,
}

shorthand!(
    SendSnapshot,
    "the target that receives it, or an object with `to`",
    Target,
    |to| SendSnapshot { from: Target::Leader, to },
    |full| is_leader(&full.from).then_some(&full.to)
);

on_nodes!(Compact, nodes);

impl StepValue for SendSnapshot {
    fn check(&self, c: &mut Checker) {
        c.two_ends(&self.from, "from", &self.to, "to");
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from, &mut self.to]
    }
}
