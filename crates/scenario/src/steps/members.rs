//! Steps that change the configuration, move leadership and fire timers.

use crate::answer::Answer;
use crate::defaults::{is_leader, leader};
use crate::form::{read_forms, read_text, schema};
use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::{StepValue, on_nodes};
use crate::target::Target;
use core::fmt;
use core::str::FromStr;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::small_map::SmallSet;

/// One configuration change, written `"+4"`, `"learner +5"` or `"-1"`. Any target may follow the sign and
/// changes each of its nodes: `"-old"`, `"+[3, 4]"`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberChange {
    /// Adds voters.
    AddVoter(Target),
    /// Adds learners.
    AddLearner(Target),
    /// Removes nodes.
    Remove(Target),
}

impl MemberChange {
    /// Returns the nodes that it changes.
    #[must_use]
    pub const fn nodes(&self) -> &Target {
        match self {
            Self::AddVoter(nodes) | Self::AddLearner(nodes) | Self::Remove(nodes) => nodes,
        }
    }
}

impl fmt::Display for MemberChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AddVoter(nodes) => write!(f, "+{nodes}"),
            Self::AddLearner(nodes) => write!(f, "learner +{nodes}"),
            Self::Remove(nodes) => write!(f, "-{nodes}"),
        }
    }
}

/// The forms of a change.
const CHANGE: &str = "a change, such as \"+4\", \"learner +5\" or \"-1\"";

impl FromStr for MemberChange {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        if let Some(nodes) = text.strip_prefix('+') {
            return nodes.parse().map(Self::AddVoter);
        }
        if let Some(nodes) = text.strip_prefix('-') {
            return nodes.parse().map(Self::Remove);
        }
        match text.strip_prefix("learner").map(str::trim_start).and_then(|rest| rest.strip_prefix('+')) {
            Some(nodes) => nodes.parse().map(Self::AddLearner),
            None => Err(format!("`{text}` changes nothing: expected {CHANGE}")),
        }
    }
}

/// Changes that are made together: one as text, or a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberChanges(pub Vec<MemberChange>);

impl Serialize for MemberChanges {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0.as_slice() {
            [only] => serializer.collect_str(only),
            all => serializer.collect_seq(all.iter().map(ToString::to_string)),
        }
    }
}

read_forms!(
    MemberChanges,
    format_args!("{CHANGE}, or a list of changes"),
    text = |text| text.parse().map(|change| MemberChanges(vec![change])).map_err(Error::custom),
    list =
        |items| Ok(MemberChanges(Vec::deserialize(items)?.into_iter().map(|OneChange(one)| one).collect())),
);

/// A change in a list.
struct OneChange(MemberChange);

impl<'de> Deserialize<'de> for OneChange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        read_text(deserializer, CHANGE).map(Self)
    }
}

#[cfg(test)]
fn change_form() -> schemars::Schema {
    let pattern = format!(r"^ *(\+|-|learner *\+){}$", crate::target::schema::pattern());
    schemars::json_schema!({ "type": "string", "pattern": pattern })
}

schema!(MemberChanges, {
    "description": "Changes that are made together: `\"+4\"` (a voter), `\"learner +5\"`, `\"-1\"`, or a \
        list of them. Any target may follow the sign: `\"-leader\"`, `\"+spare\"`.",
    "anyOf": [change_form(), { "type": "array", "items": change_form(), "minItems": 1 }],
});

/// How a cluster changes from one configuration to the next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Transition {
    /// Directly if one voter changes; otherwise through a joint configuration that the leader leaves by
    /// itself.
    #[default]
    Auto,
    /// Through a joint configuration that the leader leaves by itself.
    Implicit,
    /// Through a joint configuration that lasts until `leave_joint`.
    Explicit,
}

impl Transition {
    fn is_auto(&self) -> bool {
        *self == Self::Auto
    }
}

/// Requests a configuration change. Takes the changes, which go to the leader, or an object with `changes`. A
/// change that is already made, such as the removal of a node that is not a member, gets a line below the
/// verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Change", transform = crate::transforms::or_changes))]
pub struct Change {
    /// The nodes to ask. Default: leader.
    #[serde(default = "leader", skip_serializing_if = "is_leader")]
    #[serde(alias = "nodes")]
    #[cfg_attr(test, schemars(extend("also" = "nodes")))]
    pub to: Target,
    /// The changes.
    pub changes: MemberChanges,
    /// How: `auto` (default), `implicit` or `explicit`.
    #[serde(default, skip_serializing_if = "Transition::is_auto")]
    pub transition: Transition,
    /// The answer that each node must give. Default: any.
    #[serde(default, skip_serializing_if = "Answer::is_any")]
    pub expect: Answer,
}

shorthand!(
    Change,
    "a change, such as \"+4\", a list of changes, or an object with `changes`",
    MemberChanges,
    |changes| Change::of_leader(changes),
    |full| (*full == Change::of_leader(full.changes.clone())).then_some(&full.changes)
);

impl Change {
    /// Returns a request for these changes to the leader.
    #[must_use]
    pub const fn of_leader(changes: MemberChanges) -> Self {
        Self { to: Target::Leader, changes, transition: Transition::Auto, expect: Answer::Any }
    }
}

/// Requests to leave a joint configuration. Takes the target to ask, or an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "LeaveJoint", transform = crate::transforms::or_target))]
pub struct LeaveJoint {
    /// The nodes to ask. Default: leader.
    #[serde(default = "leader")]
    #[serde(alias = "nodes")]
    #[cfg_attr(test, schemars(extend("also" = "nodes")))]
    pub to: Target,
    /// The answer that each node must give. Default: any.
    #[serde(default, skip_serializing_if = "Answer::is_any")]
    pub expect: Answer,
}

shorthand!(
    LeaveJoint,
    "a target, or an object with `to` and `expect`",
    Target,
    |to| LeaveJoint { to, expect: Answer::Any },
    |full| full.expect.is_any().then_some(&full.to)
);

/// Requests a leadership transfer. Takes the target that should lead, or an object with `to`. The built-in
/// leader refuses writes and configuration changes during the transfer. If the transfer fails, the leader
/// gives up at its first heartbeat after the longest election timeout: with the default options, writes are
/// blocked for 300ms to 350ms.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Transfer", transform = crate::transforms::or_target))]
pub struct Transfer {
    /// The node to ask. Default: leader.
    #[serde(default = "leader", skip_serializing_if = "is_leader")]
    pub from: Target,
    /// The node that should lead. Must be one node.
    pub to: Target,
    /// The answer that the node must give. Default: any.
    #[serde(default, skip_serializing_if = "Answer::is_any")]
    pub expect: Answer,
}

shorthand!(
    Transfer,
    "the target that should lead, or an object with `to`",
    Target,
    |to| Transfer { from: Target::Leader, to, expect: Answer::Any },
    |full| (is_leader(&full.from) && full.expect.is_any()).then_some(&full.to)
);

/// A timer of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum TimerKind {
    /// The election timer.
    Election,
    /// The heartbeat timer of a leader.
    Heartbeat,
}

/// Fires a timer now. Does nothing on a node that has not set this timer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Tick {
    /// The nodes.
    pub nodes: Target,
    /// The timer: `election` or `heartbeat`.
    pub timer: TimerKind,
}

/// Reports to nodes that others are unreachable, as a transport would.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ReportUnreachable {
    /// The nodes that get the report.
    pub at: Target,
    /// The unreachable nodes.
    pub of: Target,
}

impl StepValue for Change {
    fn check(&self, c: &mut Checker) {
        c.target_at("to", &self.to);
        c.under("changes", |c| {
            c.wrong_if(self.changes.0.is_empty(), || {
                "no change: expected at least one, such as \"+4\"\n`leave_joint` leaves a joint configuration"
                    .to_owned()
            });
            let mut named = SmallSet::new();
            c.each(&self.changes.0, |c, change| change.check(c, &mut named));
        });
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        let changed = self.changes.0.iter_mut().map(|change| match change {
            MemberChange::AddVoter(nodes) | MemberChange::AddLearner(nodes) | MemberChange::Remove(nodes) => {
                nodes
            }
        });
        core::iter::once(&mut self.to).chain(changed).collect()
    }
}

impl MemberChange {
    /// Checks one change; `named` are the nodes of the changes before it.
    fn check(&self, c: &mut Checker, named: &mut SmallSet<u16>) {
        match self {
            Self::AddVoter(Target::Node(node)) | Self::AddLearner(Target::Node(node)) => c.new_member(*node),
            _ => c.target(self.nodes()),
        }
        let twice = self.nodes().literal().unwrap_or_default().into_iter().find(|node| !named.insert(*node));
        if let Some(node) = twice {
            c.wrong(format!("node {node} changes twice: expected each node in at most one change"));
        }
    }
}

on_nodes!(Tick, nodes);

impl StepValue for LeaveJoint {
    fn check(&self, c: &mut Checker) {
        c.target_at("to", &self.to);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.to]
    }
}

impl StepValue for Transfer {
    fn check(&self, c: &mut Checker) {
        c.target_at("from", &self.from);
        c.target_at("to", &self.to);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from, &mut self.to]
    }
}

impl StepValue for ReportUnreachable {
    fn check(&self, c: &mut Checker) {
        c.target_at("at", &self.at);
        c.target_at("of", &self.of);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.at, &mut self.of]
    }
}
