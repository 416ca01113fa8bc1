//! An operator's steps: restarts with other options or versions, hand-overs, replacements and redirects.

use crate::answer::Answer;
use crate::defaults::{is_leader, is_within_default, is_yes, leader, within_default, yes};
use crate::name::Name;
use crate::program::optional_settings;
use crate::raft::RaftChange;
use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::{StepValue, on_nodes};
use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::Span;
use std::collections::BTreeMap;

/// A version of the implementation under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Version {
    /// The version that the current one replaces.
    Previous,
    /// The version that nodes begin with.
    Current,
}

/// Restarts nodes with other options or another version, on the disk that they have. A node that is up
/// crashes first; a server shuts down. At least one of `raft`, `settings` and `version` is required; the
/// others stay as they are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct RestartWith {
    /// The nodes.
    pub nodes: Target,
    /// The options that differ from those that the node began with. `{}` restores the original options.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft: Option<Box<RaftChange>>,
    /// The node's own settings that differ from those in `program`. `{}` restores the settings in `program`.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "optional_settings")]
    #[cfg_attr(test, schemars(with = "Option<BTreeMap<String, crate::program::SettingText>>"))]
    #[cfg_attr(test, schemars(extend("examples" = [{"pipelining": "off"}])))]
    pub settings: Option<BTreeMap<String, String>>,
    /// The version: `previous` or `current`. Without `--previous`, the scenario is skipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<Version>,
}

on_nodes!(RestartWith, nodes, |restart, c| {
    c.wrong_if(restart.raft.is_none() && restart.settings.is_none() && restart.version.is_none(), || {
        "this changes nothing: expected `raft`, `settings` or `version`\n`reboot` restarts a node as it is"
            .to_owned()
    });
    let named = restart.nodes.literal();
    let found = c.found();
    let is_meant = |node: &u16| named.as_ref().is_none_or(|named| named.contains(node));
    for node in (0..c.nodes).filter(is_meant) {
        if let Some(change) = &restart.raft
            && let Some(base) = c.options.get(usize::from(node)).cloned()
            && c.found() == found
        {
            c.under("raft", |c| c.raft(&base.with(change), &base));
        }
    }
});

/// Asks the leader to choose a successor and transfer its leadership. Takes the candidates, or an object with
/// `nodes`. If the leader lacks the feature `hand_over`, the step asks it for a transfer to the voter among
/// the candidates that has acknowledged the most entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "HandOver", transform = crate::transforms::or_target))]
pub struct HandOver {
    /// The node to ask. Default: leader.
    #[serde(default = "leader", skip_serializing_if = "is_leader")]
    pub from: Target,
    /// The nodes that may become the leader.
    #[serde(rename = "nodes", alias = "among")]
    #[cfg_attr(test, schemars(extend("also" = "among")))]
    pub among: Target,
    /// The answer that the node must give. Default: any.
    #[serde(default, skip_serializing_if = "Answer::is_any")]
    pub expect: Answer,
}

shorthand!(
    HandOver,
    "a target, or an object with `nodes`",
    Target,
    |among| HandOver { from: Target::Leader, among, expect: Answer::Any },
    |full| (is_leader(&full.from) && full.expect.is_any()).then_some(&full.among)
);

impl StepValue for HandOver {
    fn check(&self, c: &mut Checker) {
        c.target_at("from", &self.from);
        c.target_at("nodes", &self.among);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from, &mut self.among]
    }
}

/// Replaces a member as an operator would. Takes one node, or an object with `nodes`. Without `with`, the
/// node is removed, stopped and wiped, and joins again. If `with` names another node, that node joins first,
/// and the old one is removed and stopped. A new voter is a learner until it has caught up, if the
/// implementation has learners.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Replace", transform = crate::transforms::or_target))]
pub struct Replace {
    /// The member. Must be one node.
    #[serde(rename = "nodes", alias = "node")]
    #[cfg_attr(test, schemars(extend("also" = "node")))]
    pub node: Target,
    /// The node that takes its place. Must be one node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("examples" = [3])))]
    pub with: Option<Target>,
    /// How long it may take. Default 5s.
    #[serde(default = "within_default", skip_serializing_if = "is_within_default")]
    pub within: Span,
    /// Whether the scenario goes on if `within` runs out, with the replacement half done. Default false: the
    /// scenario fails.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub may_fail: bool,
}

shorthand!(Replace, "a target, or an object with `nodes`", Target, |node| Replace::of(node), |full| {
    (*full == Replace::of(full.node.clone())).then_some(&full.node)
});

impl Replace {
    /// Returns the replacement of a node by itself with an empty disk.
    #[must_use]
    pub fn of(node: Target) -> Self {
        Self { node, with: None, within: within_default(), may_fail: false }
    }
}

impl StepValue for Replace {
    fn check(&self, c: &mut Checker) {
        one_node(c, "nodes", &self.node);
        if let Some(with) = &self.with {
            one_node(c, "with", with);
            let is_same = with.literal().is_some() && with.literal() == self.node.literal();
            c.under("with", |c| {
                c.wrong_if(is_same, || "the same node: expected another one, or no `with`".to_owned())
            });
        }
        c.under("within", |c| c.time(self.within));
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        [&mut self.node].into_iter().chain(&mut self.with).collect()
    }
}

/// Sends the requests for one node to another one, as if the second node had taken over the address of the
/// first, until `heal`. Responses are not affected: they use the connection of their request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Redirect {
    /// The senders.
    pub from: Target,
    /// The node that the requests are addressed to. Must be one node.
    pub to: Target,
    /// The node that gets the requests. Must be one node.
    pub reaches: Target,
}

impl StepValue for Redirect {
    fn check(&self, c: &mut Checker) {
        c.target_at("from", &self.from);
        one_node(c, "to", &self.to);
        one_node(c, "reaches", &self.reaches);
        let is_same = self.to.literal().is_some() && self.to.literal() == self.reaches.literal();
        c.under("reaches", |c| {
            c.wrong_if(is_same, || "the same node as `to`: expected another one".to_owned())
        });
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from, &mut self.to, &mut self.reaches]
    }
}

/// Runs an operation that a node or the client of a server offers. After `remove`, a server need not serve
/// and may exit. `join` takes a server that is not a member, and starts it with an empty disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(example = serde_json::json!({ "operation": "compact", "nodes": "leader" })))]
pub struct Administer {
    /// The name of the operation.
    pub operation: Name,
    /// The node to ask, or the one that joins or is removed. Must be one node.
    #[serde(rename = "nodes", alias = "node")]
    #[cfg_attr(test, schemars(extend("also" = "node")))]
    pub node: Target,
    /// How long it may take. Default 5s.
    #[serde(default = "within_default", skip_serializing_if = "is_within_default")]
    pub within: Span,
    /// Whether the scenario waits for the result. `join` and `remove` always wait. Default true.
    #[serde(default = "yes", skip_serializing_if = "is_yes")]
    pub wait: bool,
    /// Whether the scenario goes on if it waits for the operation, and gets an error or a timeout. Default
    /// false: the scenario fails.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub may_fail: bool,
}

impl Administer {
    /// Returns an operation that must succeed.
    #[must_use]
    pub fn of(operation: Name, node: Target) -> Self {
        Self { operation, node, within: within_default(), wait: true, may_fail: false }
    }
}

on_nodes!(Administer, node, |administer, c| {
    c.under("nodes", |c| c.only_one(&administer.node));
    c.under("within", |c| c.time(administer.within));
});

fn one_node(c: &mut Checker, key: &str, target: &Target) {
    c.target_at(key, target);
    c.under(key, |c| c.only_one(target));
}

/// The nodes that must serve: a target, or an object with `nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "AwaitService", transform = crate::transforms::target_with_example))]
pub struct AwaitService {
    /// The nodes.
    pub nodes: Target,
}

shorthand!(
    AwaitService,
    "a target, or an object with `nodes`",
    Target,
    |nodes| AwaitService { nodes },
    |full| { Some(&full.nodes) }
);

on_nodes!(AwaitService, nodes);
