//! Finds the nodes that a target means at the moment.

use crate::driver::predicates::{Evaluator, Unmet};
use crate::observers::all_nodes;
use seaworthy_record::record::Role;
use seaworthy_scenario::{PredicateError, Target};
use sim_core::{ProcessId, RandomStream};

impl Evaluator<'_> {
    /// Returns the nodes that `target` means now, sorted and without duplicates.
    ///
    /// Random targets need `draws`, and fail without them.
    pub fn resolve(
        &self,
        target: &Target,
        draws: Option<&mut RandomStream>,
    ) -> Result<Vec<ProcessId>, String> {
        self.sorted(target, draws).map_err(Unmet::into_text)
    }

    /// Does the same for a target of a predicate.
    pub(crate) fn nodes_of(&self, target: &Target) -> Result<Vec<ProcessId>, Unmet> {
        self.sorted(target, None)
    }

    /// Returns the nodes of such a target, unless it has an error.
    #[must_use]
    pub fn known_nodes(&self, target: &Target) -> Option<Vec<ProcessId>> {
        self.nodes_of(target).ok()
    }

    fn sorted(&self, target: &Target, draws: Option<&mut RandomStream>) -> Result<Vec<ProcessId>, Unmet> {
        let mut nodes = self.collect(target, draws)?;
        nodes.sort_unstable();
        nodes.dedup();
        Ok(nodes)
    }

    fn collect(&self, target: &Target, draws: Option<&mut RandomStream>) -> Result<Vec<ProcessId>, Unmet> {
        let all = || all_nodes(self.sim);
        let having = |role: Role| all().filter(|node| self.has_role(*node, role)).collect();
        let not_allowed = || PredicateError::RandomTarget(target.clone());

        Ok(match target {
            Target::Node(number) => vec![ProcessId(*number)],
            Target::List(items) => {
                let mut nodes = Vec::with_capacity(items.len());
                let mut draws = draws;
                for item in items {
                    nodes.extend(self.collect(item, draws.as_deref_mut())?);
                }
                nodes
            }

            Target::Leader => vec![self.leader().ok_or_else(no_leader)?],
            Target::LeaderOfTerm(term) => {
                let leads = |node: &ProcessId| self.node(*node).leader_of == Some(*term);
                vec![
                    all()
                        .find(leads)
                        .ok_or_else(|| Unmet::for_now(format!("no node leads term {term} now")))?,
                ]
            }
            Target::Follower(index) => {
                let followers: Vec<ProcessId> = having(Role::Follower);
                let found = followers.get(usize::from(*index)).copied();
                let too_few = || Unmet::for_now(format!("there are only {} followers now", followers.len()));
                vec![found.ok_or_else(too_few)?]
            }
            Target::Followers => having(Role::Follower),
            Target::Candidates => having(Role::Candidate),

            Target::All => all().collect(),
            Target::Up => all().filter(|node| self.sim.is_up(*node)).collect(),
            Target::Crashed => all().filter(|node| !self.sim.is_up(*node)).collect(),
            Target::Connected => self.connected(),
            Target::Isolated => all().filter(|node| self.sim.is_isolated(*node)).collect(),

            Target::Minority { with_leader } => {
                self.minority(*with_leader, draws.ok_or_else(not_allowed)?)?
            }
            Target::Majority { with_leader } => {
                self.majority(*with_leader, draws.ok_or_else(not_allowed)?)?
            }
            Target::Voters => all().filter(|node| self.in_force().is_voter(*node)).collect(),
            Target::Learners => self.in_force().learners.clone(),
            Target::Members => all().filter(|node| self.in_force().contains(*node)).collect(),
            Target::Halted => all().filter(|node| self.sim.observer().requests.is_halted(*node)).collect(),

            Target::Clients => self.memory.clients.all().collect(),
            Target::Client(client) => {
                let process = self.memory.clients.process(client);
                vec![process.ok_or_else(|| PredicateError::NoClient(client.clone()))?]
            }

            Target::AllBut(other) => {
                let but = self.collect(other, draws)?;
                all().filter(|node| !but.contains(node)).collect()
            }
            Target::Random => vec![*draws.ok_or_else(not_allowed)?.pick(&all().collect::<Vec<_>>())],
            Target::Role { name, ordinal } => {
                let nodes =
                    Vec::from_iter(all().filter(|node| self.kinds.roles.get(node.index()) == Some(name)));
                let found = nodes.get(usize::from(ordinal.unwrap_or(0))).copied();
                let node = found.ok_or_else(|| PredicateError::NoRole(target.clone()))?;
                if ordinal.is_some() { vec![node] } else { nodes }
            }
            Target::Named(name) => {
                let bound =
                    self.memory.names.get(name).ok_or_else(|| PredicateError::UnboundName(name.clone()))?;
                bound.nodes.clone()
            }
        })
    }

    fn has_role(&self, node: ProcessId, role: Role) -> bool {
        self.kinds.cluster.has_role(self.sim, node, role)
    }

    /// Draws as many voters as can fail while the others still form a quorum.
    fn minority(&self, with_leader: bool, draws: &mut RandomStream) -> Result<Vec<ProcessId>, Unmet> {
        let mut chosen: Vec<ProcessId> = Vec::new();
        for voter in self.drawn_voters(with_leader, draws)? {
            let is_left = |node: ProcessId| node != voter && !chosen.contains(&node);
            if self.in_force().is_quorum(is_left) {
                chosen.push(voter);
            }
        }
        Ok(chosen)
    }

    /// Draws a minimal quorum of voters. With `with_leader` the leader is always in it, needed or not.
    fn majority(&self, with_leader: bool, draws: &mut RandomStream) -> Result<Vec<ProcessId>, Unmet> {
        let order = self.drawn_voters(with_leader, draws)?;
        let leader = if with_leader { order.first().copied() } else { None };
        let mut chosen = order.clone();
        for voter in order.into_iter().rev().filter(|voter| Some(*voter) != leader) {
            if self.in_force().is_quorum(|node| node != voter && chosen.contains(&node)) {
                chosen.retain(|node| *node != voter);
            }
        }
        Ok(chosen)
    }

    /// Returns the voters in force in random order, with the leader first if it must be included.
    fn drawn_voters(&self, with_leader: bool, draws: &mut RandomStream) -> Result<Vec<ProcessId>, Unmet> {
        let mut order: Vec<ProcessId> =
            all_nodes(self.sim).filter(|node| self.in_force().is_voter(*node)).collect();
        draws.shuffle(&mut order);
        if with_leader {
            let leader = self.leader().ok_or_else(no_leader)?;
            order.retain(|node| *node != leader);
            order.insert(0, leader);
        }
        Ok(order)
    }

    /// Returns the nodes that are up and not isolated.
    pub(crate) fn connected(&self) -> Vec<ProcessId> {
        let all = all_nodes(self.sim);
        all.filter(|node| self.sim.is_up(*node) && !self.sim.is_isolated(*node)).collect()
    }

    /// Returns the leader of the highest term.
    pub fn leader(&self) -> Option<ProcessId> {
        self.kinds.cluster.leader(self.sim)
    }
}

fn no_leader() -> Unmet {
    Unmet::for_now("there is no leader now")
}
