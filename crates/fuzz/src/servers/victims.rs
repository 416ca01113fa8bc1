//! Says which nodes of a drawn scenario its faults may hit. Without roles, each node is a voter and a victim.

use crate::random_node;
use seaworthy_node::{NodeRole, ServerOffer};
use seaworthy_scenario::{Scenario, Target};
use sim_core::RandomStream;

/// The nodes of a scenario, by what the search may do to them.
#[derive(Clone, Debug)]
pub(crate) struct Victims {
    /// The role of each node.
    roles: Vec<NodeRole>,
    /// The nodes that suffer faults.
    pub(crate) all: Vec<u16>,
    /// The voters, if they all suffer faults. Otherwise none, because a spared one might lead.
    pub(crate) voters: Vec<u16>,
    /// Whether the cluster must serve without one of those voters.
    pub(crate) may_lose_voter: bool,
}

impl Victims {
    pub(crate) fn of(scenario: &Scenario, server: &ServerOffer) -> Self {
        let plain = NodeRole { administration: server.administration.clone(), ..NodeRole::default() };
        let role_of = |node| scenario.role_of(node).and_then(|name| server.role(name.as_str()));
        let roles = Vec::from_iter((0..scenario.nodes).map(|node| role_of(node).unwrap_or(&plain).clone()));

        let spares_voter = roles.iter().any(|role| role.votes && !role.suffers_faults);
        let all = select(&roles, &|role| role.suffers_faults);
        let voters = select(&roles, &|role| role.votes && !spares_voter);
        let may_lose_voter = server.fault_tolerance.of(voters.len()) > 0;
        Self { roles, all, voters, may_lose_voter }
    }

    /// Returns whether a voter can fail while the others form a quorum.
    pub(crate) const fn has_minority(&self) -> bool {
        self.voters.len() >= 3
    }

    /// Returns the target for all nodes that suffer faults.
    pub(crate) fn target(&self) -> Target {
        if self.all.len() == self.roles.len() { Target::All } else { Target::nodes(self.all.clone()) }
    }

    /// Adds the nodes that do not vote to one side of a partition, so that it can serve clients.
    pub(crate) fn with_other_roles(&self, side: Target) -> Target {
        let others = select(&self.roles, &|role| !role.votes);
        if others.is_empty() { side } else { Target::List(vec![side, Target::nodes(others)]) }
    }

    /// Returns the nodes that the search may target with an administrative operation.
    pub(crate) fn of_operation(&self, name: &str) -> Vec<u16> {
        if ServerOffer::MEMBERSHIP.contains(&name) {
            return self.voters.clone();
        }
        select(&self.roles, &|role| role.administers(name))
    }
}

fn select(roles: &[NodeRole], is_meant: &dyn Fn(&NodeRole) -> bool) -> Vec<u16> {
    (0..).zip(roles).filter(|(_, role)| is_meant(role)).map(|(node, _)| node).collect()
}

/// Draws one of these nodes.
pub(crate) fn one_of(nodes: &[u16], stream: &mut RandomStream) -> u16 {
    let count = nodes.len().try_into().expect("a cluster has fewer nodes");
    nodes[usize::from(random_node(stream, count))]
}
