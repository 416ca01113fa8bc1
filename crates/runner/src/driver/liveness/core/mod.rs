//! Chooses the core: the nodes that must make progress at the end, and the links between them.
//!
//! Works on plain facts about nodes, and must not depend on the simulation.
//!
//! A core can make progress if it has a quorum of every configuration that may come into force in it, and if
//! one of its nodes can be elected. If only some of its links work, this node must also have working links in
//! both directions with a quorum, and no node of the core may disrupt a leader that it does not hear: all
//! need pre_vote and check_quorum (thesis §9.6; H. Howard and I. Abraham, "Raft does not guarantee liveness
//! in the face of network faults", 2020).
//!
//! A node that uses a configuration only once it is applied may campaign with any from its current one to the
//! last in its log.

use seaworthy_record::record::Members;
use seaworthy_scenario::Connectivity;
use sim_core::order::sorted_set;
use sim_core::small_map::SmallSet;
use sim_core::{ProcessId, RandomStream};
use std::sync::Arc;

/// Why all nodes are healed instead of a quorum.
pub(super) const EVERY_NODE: &str = "every node is needed";

/// The facts about a node that the choice depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NodeFacts {
    /// The configuration in force at the node: in memory, or on its disk if it is down.
    pub(super) members: Arc<Members>,
    /// The index of the entry with this configuration.
    pub(super) members_index: u64,
    /// The later configurations in its log, with their indexes. Empty unless it uses them only once they are
    /// applied.
    pub(super) unapplied: Vec<(u64, Members)>,
    /// The term and index of its last entry.
    pub(super) last: (u64, u64),
    /// Its priority as a leader.
    pub(super) priority: u32,
    /// Whether it has pre_vote and check_quorum.
    pub(super) is_guarded: bool,
    /// Whether it is a leader, or a candidate, which may win with votes that it got before the healing.
    pub(super) may_lead: bool,
    /// Whether it waits for its disk or state machine, with input that may still change its log or role.
    pub(super) is_blocked: bool,
    /// Whether TCP will still deliver bytes that it has sent, which may change another node's log or role.
    pub(super) has_bytes_in_flight: bool,
    /// Whether it can start from its disk.
    pub(super) boots: bool,
}

impl NodeFacts {
    /// Returns the configurations that the node uses now, or may use without a change of its log.
    fn configurations(&self) -> impl Iterator<Item = (u64, &Members)> {
        let unapplied = self.unapplied.iter().map(|(index, members)| (*index, members));
        [(self.members_index, &*self.members)].into_iter().chain(unapplied)
    }
}

/// The facts about all nodes.
#[derive(Clone, Debug)]
pub(super) struct Survey {
    /// The nodes, by number.
    pub(super) nodes: Vec<NodeFacts>,
    /// The highest committed index.
    pub(super) committed: u64,
    /// The configurations that always need a quorum: the one in force at that index, and the one that
    /// committed it.
    pub(super) settled: Vec<Members>,
}

/// The one-way link between a node outside the core and one inside.
#[derive(Clone, Copy)]
enum Extra {
    Inward,
    Outward,
    None,
}

/// The nodes that must make progress, and the links that work.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Core {
    /// The nodes, in ascending order.
    pub(crate) nodes: Vec<ProcessId>,
    /// The links that work. All others between nodes are cut.
    pub(super) links: SmallSet<(ProcessId, ProcessId)>,
    /// The shape of its links, never `any`.
    pub(crate) connectivity: Connectivity,
    /// Why the core is not the requested one, if it is not.
    pub(super) instead: Option<&'static str>,
    /// The other nodes that are killed and keep their files. The rest may lose power.
    pub(super) killed: Vec<ProcessId>,
}

impl Survey {
    fn facts(&self, node: ProcessId) -> &NodeFacts {
        &self.nodes[node.index()]
    }

    pub(super) fn all(&self) -> impl Iterator<Item = ProcessId> + Clone + use<> {
        ProcessId::all(u16::try_from(self.nodes.len()).unwrap_or(u16::MAX))
    }

    /// Returns the configurations that may come into force if only `core` runs.
    fn relevant<'a>(&'a self, core: &'a [ProcessId]) -> impl Iterator<Item = &'a Members> {
        // Earlier configurations are committed, or will be replaced by committed ones.
        let later = core.iter().flat_map(|node| self.facts(*node).configurations());
        let later = later.filter(|(index, _)| *index > self.committed);
        self.settled.iter().chain(later.map(|(_, members)| members))
    }

    /// Returns the first configuration that may come into force and of which `core` has no quorum.
    pub(super) fn without_quorum<'a>(&'a self, core: &'a [ProcessId]) -> Option<&'a Members> {
        self.relevant(core).find(|members| !members.is_quorum(|node| core.contains(&node)))
    }

    /// Whether `one` would vote for `other`, as far as logs and priorities decide.
    fn votes_for(&self, one: ProcessId, other: ProcessId) -> bool {
        let one = self.facts(one);
        let other = self.facts(other);
        one.last < other.last || (one.last == other.last && one.priority <= other.priority)
    }

    /// Whether `electors`, with `node` among them, can elect `node`.
    fn can_win(&self, node: ProcessId, electors: &[ProcessId]) -> bool {
        let votes = |voter: ProcessId| electors.contains(&voter) && self.votes_for(voter, node);
        self.facts(node)
            .configurations()
            .all(|(_, members)| members.is_voter(node) && members.is_quorum(votes))
    }

    fn can_progress(&self, core: &[ProcessId]) -> bool {
        self.without_quorum(core).is_none() && core.iter().any(|node| self.can_win(*node, core))
    }

    /// Whether a node of the core can be elected and followed over the links, whichever node leads now.
    ///
    /// A current leader that could not be elected over these links steps down once check_quorum notices.
    /// Until then it replicates its entries, and a node that lacks them cannot win any more. So such a leader
    /// may be linked only with the node that is to win without it (the heir), and the heir must already have
    /// all of its entries, above all its configuration. No other node may win an election and disrupt the
    /// heir. A candidate counts as a leader here.
    fn can_progress_over_links(&self, core: &Core) -> bool {
        let leaders = core.nodes.iter().copied().filter(|node| self.facts(*node).may_lead);
        let deposed: Vec<ProcessId> = leaders.filter(|node| !self.can_lead(*node, core, &[])).collect();
        if core.nodes.iter().any(|node| !deposed.contains(node) && self.would_disrupt(*node, core)) {
            return false;
        }
        core.nodes.iter().any(|heir| {
            let spreads_to_it =
                |leader: &ProcessId| core.neighbours(*leader).all(|one| one == *leader || one == *heir);
            !deposed.contains(heir)
                && deposed.iter().all(spreads_to_it)
                && deposed.iter().all(|leader| self.facts(*leader).last == self.facts(*heir).last)
                && self.can_lead(*heir, core, &deposed)
        })
    }

    /// Whether `node` could win an election over these links with a configuration of which it has no quorum
    /// there, or which removes it when it is committed. The remaining nodes may then not be linked with a
    /// quorum of that configuration.
    fn would_disrupt(&self, node: ProcessId, core: &Core) -> bool {
        let neighbours: Vec<ProcessId> = core.neighbours(node).collect();
        let stays = self.facts(node).members.voters.contains(&node);
        self.can_win(node, &neighbours) && !(stays && self.without_quorum(&neighbours).is_none())
    }

    /// Whether `node` can be elected by its neighbours that are not `deposed`, has a quorum of every
    /// configuration among them, and stays a voter when a joint configuration is left. No neighbour may have
    /// a higher priority: once it has the same entries, it would not vote for `node` again.
    fn can_lead(&self, node: ProcessId, core: &Core, deposed: &[ProcessId]) -> bool {
        let neighbours: Vec<ProcessId> = core.neighbours(node).filter(|one| !deposed.contains(one)).collect();
        let stays = self.facts(node).members.voters.contains(&node);
        let wants = |one: ProcessId| self.facts(one).priority;
        let all_vote = neighbours.iter().all(|one| self.votes_for(*one, node) && wants(*one) <= wants(node));
        stays && all_vote && self.without_quorum(&neighbours).is_none() && self.can_win(node, &neighbours)
    }

    /// Whether `core` can make progress with everything that `node`, a node outside of it, replicates until
    /// it steps down.
    fn is_harmless(&self, node: ProcessId, core: &[ProcessId]) -> bool {
        let facts = self.facts(node);
        let mut later = facts.configurations().filter(|(index, _)| *index > self.committed);
        !facts.may_lead || later.all(|(_, members)| members.is_quorum(|one| core.contains(&one)))
    }

    /// Returns a core of all nodes with all links.
    pub(super) fn all_nodes(&self) -> Core {
        Core::full(self.all().collect())
    }

    /// Draws a core: starts with all nodes that may be in it, and removes random ones as long as the rest can
    /// make progress.
    pub(super) fn draw(&self, asked: Connectivity, stream: &mut RandomStream) -> Core {
        let mut nodes: Vec<ProcessId> = self.candidates();
        if !self.can_progress(&nodes) {
            return Core { instead: Some(EVERY_NODE), ..self.all_nodes() };
        }

        let mut order = nodes.clone();
        stream.shuffle(&mut order);
        let mut spare = stream.between(1, order.len() as u64);
        for node in order {
            let rest: Vec<ProcessId> = nodes.iter().copied().filter(|other| *other != node).collect();
            if spare > 0 && self.can_progress(&rest) {
                nodes = rest;
                spare -= 1;
            }
        }

        let asked = match asked {
            Connectivity::Any => *stream.pick(&[
                Connectivity::Full,
                Connectivity::Bridge,
                Connectivity::Chain,
                Connectivity::Ring,
                Connectivity::OneWayExtras,
            ]),
            asked => asked,
        };
        match asked {
            Connectivity::Full | Connectivity::Any => Core::full(nodes),
            Connectivity::Bridge | Connectivity::Chain | Connectivity::Ring => {
                self.sparse(nodes, asked, stream)
            }
            Connectivity::OneWayExtras => self.with_extras(nodes, stream),
        }
    }

    /// Returns the nodes that can start from their disks and are in a relevant configuration.
    fn candidates(&self) -> Vec<ProcessId> {
        let runs: Vec<ProcessId> = self.all().filter(|node| self.facts(*node).boots).collect();
        let belongs = |node: &ProcessId| self.relevant(&runs).any(|members| members.contains(*node));
        runs.iter().copied().filter(belongs).collect()
    }

    /// Returns the core with fewer links if it can make progress that way, else with all links.
    fn sparse(&self, nodes: Vec<ProcessId>, shape: Connectivity, stream: &mut RandomStream) -> Core {
        /// The number of random orders to try.
        const TRIES: u32 = 8;

        let full = Core::full(nodes.clone());
        if !nodes.iter().all(|node| self.facts(*node).is_guarded) {
            return Core { instead: Some("not all nodes have pre_vote and check_quorum"), ..full };
        }
        if nodes.iter().any(|node| !self.facts(*node).unapplied.is_empty()) {
            return Core { instead: Some("a node has a configuration that it has not applied"), ..full };
        }
        if nodes.iter().any(|node| self.facts(*node).is_blocked) {
            return Core { instead: Some("a node may have input that it has not handled"), ..full };
        }
        if nodes.iter().any(|node| self.facts(*node).has_bytes_in_flight) {
            return Core { instead: Some("TCP has bytes of a node that have not arrived"), ..full };
        }

        let mut order = nodes;
        for _ in 0..TRIES {
            stream.shuffle(&mut order);
            let mut pairs: Vec<(ProcessId, ProcessId)> = if shape == Connectivity::Bridge {
                order[1..].iter().map(|node| (order[0], *node)).collect()
            } else {
                order.windows(2).map(|pair| (pair[0], pair[1])).collect()
            };
            if shape == Connectivity::Ring {
                pairs.extend((order.len() > 2).then(|| (order[order.len() - 1], order[0])));
            }

            let links = pairs.into_iter().flat_map(|(one, other)| [(one, other), (other, one)]).collect();
            let core = Core { links, connectivity: shape, ..full.clone() };
            if self.can_progress_over_links(&core) {
                return core;
            }
        }

        Core { instead: Some("no node could be elected over fewer links"), ..full }
    }

    /// Returns the core with all of its links, and with random one-way links to and from other nodes.
    ///
    /// A node that sends to nodes which it cannot hear could disrupt them forever, with vote requests or as a
    /// leader without followers. So links from outside are drawn only if both ends and the whole core have
    /// pre_vote and check_quorum. A leader outside must not replicate a configuration of which the core has
    /// no quorum.
    fn with_extras(&self, nodes: Vec<ProcessId>, stream: &mut RandomStream) -> Core {
        let mut core = Core::full(nodes);
        let guarded = core.nodes.iter().all(|node| self.facts(*node).is_guarded);
        core.connectivity = Connectivity::OneWayExtras;
        for outside in self.all().filter(|node| !core.nodes.contains(node)).collect::<Vec<_>>() {
            let inside = core.nodes[stream.index(core.nodes.len())];
            match *stream.pick(&[Extra::Inward, Extra::Outward, Extra::None]) {
                Extra::Inward
                    if guarded
                        && self.facts(outside).is_guarded
                        && self.is_harmless(outside, &core.nodes) =>
                {
                    core.links.insert((outside, inside));
                }
                Extra::Inward | Extra::Outward => {
                    core.links.insert((inside, outside));
                }
                Extra::None => {}
            }
        }
        core
    }
}

impl Core {
    pub(super) fn full(nodes: Vec<ProcessId>) -> Self {
        let pairs = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (*from, *to)));
        let links = sorted_set(pairs.filter(|(from, to)| from != to));
        Self { nodes, links, connectivity: Connectivity::Full, instead: None, killed: Vec::new() }
    }

    pub(super) fn contains(&self, node: ProcessId) -> bool {
        self.nodes.binary_search(&node).is_ok()
    }

    /// Returns `node` and its neighbours: the nodes of the core that are linked with it in both directions.
    pub(crate) fn neighbours(&self, node: ProcessId) -> impl Iterator<Item = ProcessId> + use<'_> {
        let count = self.nodes.len();
        let has_all_links = self.connectivity == Connectivity::Full
            && self.links.len() + count == count * count
            && self.contains(node);
        self.nodes.iter().copied().filter(move |other| {
            let linked = |from, to| has_all_links || self.links.contains(&(from, to));
            *other == node || (linked(node, *other) && linked(*other, node))
        })
    }
}

#[cfg(test)]
mod tests;
