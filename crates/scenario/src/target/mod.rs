//! Targets: the nodes or clients that a step or a predicate is about.

mod parse;
#[cfg(test)]
pub(crate) mod schema;
#[cfg(test)]
mod tests;

use crate::form::read_forms;
use crate::name::Name;
use core::fmt;
use serde::de::Error;
use serde::{Deserialize, Serialize, Serializer};

/// The most nodes a cluster may have.
pub const NODES_MAX: u16 = 255;

/// A set of nodes or clients, resolved each time it is used.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(
    transform = schema::forms,
    description = "Nodes, or clients where links are meant. Resolved each time it is used."
))]
pub enum Target {
    /// `2`: the node with this number, from 0.
    Node(#[cfg_attr(test, schemars(range(max = 254)))] u16),
    /// `[0, "leader"]`: all of these together.
    List(Vec<Self>),
    /// `leader`: the leader of the highest term among the nodes that are up.
    Leader,
    /// `leader of term 2`: the node that was elected in this term.
    LeaderOfTerm(u64),
    /// `follower 0`: the k-th follower that is up, by number from 0.
    Follower(u16),
    /// `followers`: every follower that is up.
    Followers,
    /// `candidates`: every candidate that is up.
    Candidates,
    /// `all`: every node.
    All,
    /// `up`: every node that is not crashed. A paused node is up.
    Up,
    /// `crashed`: every node that is crashed.
    Crashed,
    /// `connected`: every node that is up and not isolated.
    Connected,
    /// `isolated`: every node that is isolated.
    Isolated,
    /// `voters`: every voter of the configuration in effect, including the old one if it is joint. That is
    /// the configuration of the leader of the highest term, or without a leader the one with the highest
    /// index.
    Voters,
    /// `learners`: every learner of the configuration in effect.
    Learners,
    /// `members`: every voter and learner of the configuration in effect.
    Members,
    /// `halted`: every node that stopped because its disk failed.
    Halted,
    /// `minority` or `minority with leader`: as many random nodes as may fail, `(nodes - 1) / 2`; in the
    /// second form the leader is one of them.
    Minority {
        /// Whether the leader is one of them.
        with_leader: bool,
    },
    /// `majority` or `majority with leader`: a random smallest quorum; in the second form the leader is in
    /// it.
    Majority {
        /// Whether the leader is one of them.
        with_leader: bool,
    },
    /// `all but leader`: every node that is not in the inner target.
    AllBut(Box<Self>),
    /// `random`: one random node.
    Random,
    /// `clients`: every client of the workload and of calls.
    Clients,
    /// `client 0` or `client alice`: one client. Only links, pauses and counts accept clients.
    Client(#[cfg_attr(test, schemars(with = "String"))] Client),
    /// `role proxy` or `role proxy 0`: every node with this role in the server configuration; in the second
    /// form only the k-th of them, by number from 0.
    Role {
        /// The name of the role.
        #[cfg_attr(test, schemars(with = "String"))]
        name: Name,
        /// The number of one node within the role.
        ordinal: Option<u16>,
    },
    /// `old`: the nodes bound to this name.
    Named(Name),
}

/// One client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Client {
    /// The client of the workload with this number, from 0.
    Number(u16),
    /// The client that makes calls under this name.
    Name(Name),
}

impl fmt::Display for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => write!(f, "client {number}"),
            Self::Name(name) => write!(f, "client {name}"),
        }
    }
}

impl Target {
    /// What an error names instead of all forms.
    const USUAL: &str = "a target, such as 0, [0, 1], \"leader\" or \"all but leader\"";
    /// How deep targets may be nested in one text.
    const DEPTH_MAX: u32 = 16;

    /// Returns the node with this number.
    #[must_use]
    pub const fn node(number: u16) -> Self {
        Self::Node(number)
    }

    /// Returns all of these nodes.
    #[must_use]
    pub fn nodes(numbers: impl IntoIterator<Item = u16>) -> Self {
        Self::List(numbers.into_iter().map(Self::Node).collect())
    }

    /// Returns every node that is not in `other`.
    #[must_use]
    pub fn all_but(other: Self) -> Self {
        Self::AllBut(Box::new(other))
    }

    /// Returns whether any part of the target is random.
    #[must_use]
    pub fn is_random(&self) -> bool {
        match self {
            Self::Minority { .. } | Self::Majority { .. } | Self::Random => true,
            Self::List(items) => items.iter().any(Self::is_random),
            Self::AllBut(other) => other.is_random(),
            Self::Node(_)
            | Self::Leader
            | Self::LeaderOfTerm(_)
            | Self::Follower(_)
            | Self::Followers
            | Self::Candidates
            | Self::All
            | Self::Up
            | Self::Crashed
            | Self::Connected
            | Self::Isolated
            | Self::Voters
            | Self::Learners
            | Self::Members
            | Self::Halted
            | Self::Clients
            | Self::Client(_)
            | Self::Role { .. }
            | Self::Named(_) => false,
        }
    }

    /// Returns the node numbers if they are the same in every state: for numbers and lists of them.
    #[must_use]
    pub fn literal(&self) -> Option<Vec<u16>> {
        match self {
            Self::Node(number) => Some(vec![*number]),
            Self::List(items) => {
                let numbers: Option<Vec<Vec<u16>>> = items.iter().map(Self::literal).collect();
                numbers.map(|lists| lists.concat())
            }
            Self::Leader
            | Self::LeaderOfTerm(_)
            | Self::Follower(_)
            | Self::Followers
            | Self::Candidates
            | Self::All
            | Self::Up
            | Self::Crashed
            | Self::Connected
            | Self::Isolated
            | Self::Voters
            | Self::Learners
            | Self::Members
            | Self::Halted
            | Self::Minority { .. }
            | Self::Majority { .. }
            | Self::AllBut(_)
            | Self::Random
            | Self::Clients
            | Self::Client(_)
            | Self::Role { .. }
            | Self::Named(_) => None,
        }
    }
}

impl From<u16> for Target {
    fn from(number: u16) -> Self {
        Self::Node(number)
    }
}

impl From<Name> for Target {
    fn from(name: Name) -> Self {
        Self::Named(name)
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(number) => write!(f, "{number}"),
            Self::List(items) => {
                f.write_str("[")?;
                for (position, item) in items.iter().enumerate() {
                    let comma = if position == 0 { "" } else { ", " };
                    write!(f, "{comma}{item}")?;
                }
                f.write_str("]")
            }

            Self::Leader => f.write_str("leader"),
            Self::LeaderOfTerm(term) => write!(f, "leader of term {term}"),
            Self::Follower(position) => write!(f, "follower {position}"),
            Self::Followers => f.write_str("followers"),
            Self::Candidates => f.write_str("candidates"),
            Self::All => f.write_str("all"),
            Self::Up => f.write_str("up"),
            Self::Crashed => f.write_str("crashed"),
            Self::Connected => f.write_str("connected"),
            Self::Isolated => f.write_str("isolated"),
            Self::Minority { with_leader: false } => f.write_str("minority"),
            Self::Minority { with_leader: true } => f.write_str("minority with leader"),
            Self::Majority { with_leader: false } => f.write_str("majority"),
            Self::Majority { with_leader: true } => f.write_str("majority with leader"),
            Self::AllBut(other) => write!(f, "all but {other}"),
            Self::Random => f.write_str("random"),
            Self::Voters => f.write_str("voters"),
            Self::Learners => f.write_str("learners"),
            Self::Members => f.write_str("members"),
            Self::Halted => f.write_str("halted"),
            Self::Clients => f.write_str("clients"),
            Self::Client(client) => client.fmt(f),
            Self::Role { name, ordinal: None } => write!(f, "role {name}"),
            Self::Role { name, ordinal: Some(ordinal) } => write!(f, "role {name} {ordinal}"),
            Self::Named(name) => name.fmt(f),
        }
    }
}

impl Serialize for Target {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Node(number) => serializer.serialize_u16(*number),
            Self::List(items) => serializer.collect_seq(items),
            Self::Leader
            | Self::LeaderOfTerm(_)
            | Self::Follower(_)
            | Self::Followers
            | Self::Candidates
            | Self::All
            | Self::Up
            | Self::Crashed
            | Self::Connected
            | Self::Isolated
            | Self::Voters
            | Self::Learners
            | Self::Members
            | Self::Halted
            | Self::Minority { .. }
            | Self::Majority { .. }
            | Self::AllBut(_)
            | Self::Random
            | Self::Clients
            | Self::Client(_)
            | Self::Role { .. }
            | Self::Named(_) => serializer.collect_str(self),
        }
    }
}

read_forms!(
    Target,
    Target::USUAL,
    number = |number| parse::node_number(&number.to_string()).map(Target::Node).map_err(Error::custom),
    text = |text| text.parse().map_err(Error::custom),
    list = |items| Vec::deserialize(items).map(Target::List),
);
