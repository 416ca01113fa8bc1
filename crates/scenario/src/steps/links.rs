//! Steps that cut, hold and slow down links.

use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::{StepValue, on_nodes};
use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::small_map::SmallMap;
use sim_core::{InFlight, Span};

/// Returns whether the choice is the default, which is not written.
fn is_drop(in_flight: &InFlight) -> bool {
    *in_flight == InFlight::Drop
}

/// Cuts all links from and to nodes. Takes a target, or an object with `nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Isolate", transform = crate::transforms::or_target))]
pub struct Isolate {
    /// The nodes.
    pub nodes: Target,
    /// What happens to messages in flight: `drop` (default) or `keep`.
    #[serde(default, skip_serializing_if = "is_drop")]
    pub in_flight: InFlight,
}

shorthand!(
    Isolate,
    "a target, or an object with `nodes` and `in_flight`",
    Target,
    |nodes| Isolate { nodes, in_flight: InFlight::Drop },
    |full| is_drop(&full.in_flight).then_some(&full.nodes)
);

/// Directed links between two sets of nodes. A node has no link to itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ends {
    /// Both directions between each node of the first and each of the second target.
    Between(Target, Target),
    /// One direction.
    OneWay {
        /// The senders.
        from: Target,
        /// The receivers.
        to: Target,
    },
}

/// Links: both directions with `between` and `and`, or one with `from` and `to`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "LinkFields", into = "LinkFields")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(example = serde_json::json!({ "between": 0, "and": 1 })))]
pub struct Links {
    /// The links.
    pub ends: Ends,
}

/// Cuts links: both directions with `between` and `and`, or one with `from` and `to`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "CutFields", into = "CutFields")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Cut {
    /// The links.
    pub ends: Ends,
    /// What happens to messages in flight.
    pub in_flight: InFlight,
}

/// Links: both directions with `between` and `and`, or one with `from` and `to`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Links", transform = crate::transforms::two_ways))]
struct LinkFields {
    /// One side, for both directions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    between: Option<Target>,
    /// The other side, for both directions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    and: Option<Target>,
    /// The senders, for one direction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    from: Option<Target>,
    /// The receivers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    to: Option<Target>,
}

/// Links: both directions with `between` and `and`, or one with `from` and `to`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Cut", transform = crate::transforms::two_ways))]
struct CutFields {
    /// One side, for both directions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    between: Option<Target>,
    /// The other side, for both directions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    and: Option<Target>,
    /// The senders, for one direction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    from: Option<Target>,
    /// The receivers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    to: Option<Target>,
    /// What happens to messages in flight: `drop` (default) or `keep`.
    #[serde(default, skip_serializing_if = "is_drop")]
    in_flight: InFlight,
}

impl TryFrom<LinkFields> for Links {
    type Error = &'static str;

    fn try_from(fields: LinkFields) -> Result<Self, &'static str> {
        let ends = match (fields.between, fields.and, fields.from, fields.to) {
            (Some(one), Some(other), None, None) => Ends::Between(one, other),
            (None, None, Some(from), Some(to)) => Ends::OneWay { from, to },
            _ => return Err("no links: expected either `between` and `and`, or `from` and `to`"),
        };
        Ok(Self { ends })
    }
}

impl From<Links> for LinkFields {
    fn from(links: Links) -> Self {
        match links.ends {
            Ends::Between(one, other) => Self { between: Some(one), and: Some(other), from: None, to: None },
            Ends::OneWay { from, to } => Self { between: None, and: None, from: Some(from), to: Some(to) },
        }
    }
}

impl TryFrom<CutFields> for Cut {
    type Error = &'static str;

    fn try_from(fields: CutFields) -> Result<Self, &'static str> {
        let CutFields { between, and, from, to, in_flight } = fields;
        let Links { ends } = LinkFields { between, and, from, to }.try_into()?;
        Ok(Self { ends, in_flight })
    }
}

impl From<Cut> for CutFields {
    fn from(cut: Cut) -> Self {
        let LinkFields { between, and, from, to } = Links { ends: cut.ends }.into();
        Self { between, and, from, to, in_flight: cut.in_flight }
    }
}

/// Partitions the cluster: messages pass only within a group. Replaces an earlier partition. Takes a list of
/// targets, or an object with `groups`. Nodes in no group form one more group. Clients may be in groups; a
/// client that is in no group reaches every node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Partition", transform = crate::transforms::or_targets))]
pub struct Partition {
    /// The groups. A node may be in at most one.
    #[cfg_attr(test, schemars(length(min = 1)))]
    pub groups: Vec<Target>,
    /// What happens to messages in flight between groups: `drop` (default) or `keep`.
    #[serde(default, skip_serializing_if = "is_drop")]
    pub in_flight: InFlight,
}

shorthand!(
    Partition,
    "groups, such as [[0, 1], [2, 3, 4]], or an object with `groups` and `in_flight`",
    Vec<Target>,
    |groups| Partition { groups, in_flight: InFlight::Drop },
    |full| is_drop(&full.in_flight).then_some(&full.groups)
);

/// Links to hold or to release: a target (every link from or to its nodes), or an object with `nodes`,
/// or with `from` and `to`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Held {
    /// Every link from or to any of these nodes.
    Of(Target),
    /// One direction.
    OneWay {
        /// The senders.
        from: Target,
        /// The receivers.
        to: Target,
    },
}

/// Holds messages sent over links from now on until they are released. Takes a target (every link from or to
/// its nodes), or an object with `nodes`, or with `from` and `to`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "HoldFields", into = "HoldFields")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Hold {
    /// The links.
    pub links: Held,
    /// Whether messages already in flight are held too.
    pub capture: bool,
}

/// Releases held messages, each with a new latency. Takes a target (every link from or to its nodes), or an
/// object with `nodes`, or with `from` and `to`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "ReleaseFields", into = "ReleaseFields")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct HeldLinks {
    /// The links.
    pub links: Held,
}

/// Links to hold: a target (every link from or to its nodes), or an object with `nodes`, or with `from`
/// and `to`.
#[derive(Default, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Hold", transform = crate::transforms::nodes_or_ends))]
struct HoldFields {
    /// Every link from or to any of these nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    nodes: Option<Target>,
    /// The senders, for one direction.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<Target>,
    /// The receivers.
    #[serde(skip_serializing_if = "Option::is_none")]
    to: Option<Target>,
    /// Whether messages already in flight are held too. Default false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    capture: bool,
}

shorthand!(
    HoldFields,
    "a target, or an object with `nodes`, or with `from` and `to`",
    Target,
    |nodes| HoldFields { nodes: Some(nodes), ..HoldFields::default() },
    |full| if full.capture { None } else { full.nodes.as_ref() }
);

/// Links to release: a target (every link from or to its nodes), or an object with `nodes`, or with
/// `from` and `to`.
#[derive(Default, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Release", transform = crate::transforms::nodes_or_ends))]
struct ReleaseFields {
    /// Every link from or to any of these nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    nodes: Option<Target>,
    /// The senders, for one direction.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<Target>,
    /// The receivers.
    #[serde(skip_serializing_if = "Option::is_none")]
    to: Option<Target>,
}

shorthand!(
    ReleaseFields,
    "a target, or an object with `nodes`, or with `from` and `to`",
    Target,
    |nodes| ReleaseFields { nodes: Some(nodes), ..ReleaseFields::default() },
    |full| full.nodes.as_ref()
);

impl TryFrom<ReleaseFields> for HeldLinks {
    type Error = &'static str;

    fn try_from(fields: ReleaseFields) -> Result<Self, &'static str> {
        let links = match (fields.nodes, fields.from, fields.to) {
            (Some(nodes), None, None) => Held::Of(nodes),
            (None, Some(from), Some(to)) => Held::OneWay { from, to },
            _ => return Err("no links: expected either `nodes`, or `from` and `to`"),
        };
        Ok(Self { links })
    }
}

impl From<HeldLinks> for ReleaseFields {
    fn from(held: HeldLinks) -> Self {
        match held.links {
            Held::Of(nodes) => Self { nodes: Some(nodes), from: None, to: None },
            Held::OneWay { from, to } => Self { nodes: None, from: Some(from), to: Some(to) },
        }
    }
}

impl TryFrom<HoldFields> for Hold {
    type Error = &'static str;

    fn try_from(fields: HoldFields) -> Result<Self, &'static str> {
        let HoldFields { nodes, from, to, capture } = fields;
        let HeldLinks { links } = ReleaseFields { nodes, from, to }.try_into()?;
        Ok(Self { links, capture })
    }
}

impl From<Hold> for HoldFields {
    fn from(hold: Hold) -> Self {
        let ReleaseFields { nodes, from, to } = HeldLinks { links: hold.links }.into();
        Self { nodes, from, to, capture: hold.capture }
    }
}

/// Stalls links for a time: messages sent meanwhile wait, and leave when the time is over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Clog {
    /// The senders.
    pub from: Target,
    /// The receivers.
    pub to: Target,
    /// How long, from now.
    #[serde(rename = "for")]
    pub span: Span,
}

on_nodes!(Isolate, nodes);

impl Ends {
    fn check(&self, c: &mut Checker) {
        match self {
            Self::Between(one, other) => c.two_ends(one, "between", other, "and"),
            Self::OneWay { from, to } => c.two_ends(from, "from", to, "to"),
        }
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        let (Self::Between(one, other) | Self::OneWay { from: one, to: other }) = self;
        vec![one, other]
    }
}

impl Held {
    fn check(&self, c: &mut Checker) {
        match self {
            Self::Of(nodes) => c.link_target_at("nodes", nodes),
            Self::OneWay { from, to } => c.two_ends(from, "from", to, "to"),
        }
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        match self {
            Self::Of(nodes) => vec![nodes],
            Self::OneWay { from, to } => vec![from, to],
        }
    }
}

/// Implements [`StepValue`] for a step on links.
macro_rules! on_links {
    ($($type:ty, $field:ident;)+) => {
        $(impl StepValue for $type {
            fn check(&self, c: &mut Checker) {
                self.$field.check(c);
            }

            fn targets_mut(&mut self) -> Vec<&mut Target> {
                self.$field.targets_mut()
            }
        })+
    };
}

on_links! {
    Cut, ends;
    Links, ends;
    Hold, links;
    HeldLinks, links;
}

impl StepValue for Partition {
    fn check(&self, c: &mut Checker) {
        c.under("groups", |c| {
            c.wrong_if(self.groups.is_empty(), || "no groups: expected at least one".to_owned());
            let mut group_of = SmallMap::new();
            let mut index = 0;
            c.each(&self.groups, |c, group| {
                c.link_target(group);
                in_one_group(c, group, index, &mut group_of);
                index += 1;
            });
        });
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        self.groups.iter_mut().collect()
    }
}

/// Checks that each node of a group is in no other.
fn in_one_group(c: &mut Checker, group: &Target, index: usize, group_of: &mut SmallMap<u16, usize>) {
    match group {
        Target::Node(number) => {
            let earlier = *group_of.get_or_insert(*number, index);
            c.wrong_if(earlier != index, || {
                format!("node {number} is in two groups: expected each node in at most one")
            });
        }
        Target::List(items) => c.each(items, |c, item| in_one_group(c, item, index, group_of)),
        // The nodes of other targets are known only when the step runs.
        _ => {}
    }
}

impl StepValue for Clog {
    fn check(&self, c: &mut Checker) {
        c.two_ends(&self.from, "from", &self.to, "to");
        c.under("for", |c| c.time(self.span));
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from, &mut self.to]
    }
}
