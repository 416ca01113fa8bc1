//! Decides which voters a cluster must be able to lose. Works on plain facts, and must not depend on the
//! simulation.
//!
//! No client sees the configuration that a node has, so the rules hold for each one that a node may have:
//!
//! - A node that has joined may still be a learner, and a change without an answer may take effect at any
//!   time. The check is left out after both.
//! - An initial member that has never answered may not have joined the others yet. It is never part of the
//!   quorum.
//! - A node that lags may still count a removed voter. So each removed voter counts as one that is down.

use crate::state::Standing;
use seaworthy_node::FaultTolerance;
use sim_core::{ProcessId, RandomStream};

/// The facts about a node that the choice depends on.
#[derive(Clone, Copy, Debug)]
pub(super) struct NodeFacts {
    pub(super) standing: Standing,
    /// Whether its disk began with a `join`.
    pub(super) has_joined: bool,
    /// Whether it has ever answered in a cluster that served, and has finished its `after_start`.
    pub(super) is_established: bool,
    pub(super) votes: bool,
    pub(super) serves_clients: bool,
    /// Whether its role lets the search target it.
    pub(super) suffers_faults: bool,
    pub(super) is_up: bool,
    /// Whether a fault has damaged or wiped its files, at any time in the run.
    pub(super) is_damaged: bool,
}

/// Why no bare quorum has to serve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LeftOut {
    UncertainMembers,
    /// The cluster promises to survive no further loss.
    NoTolerance,
    /// The quorum would need a damaged node.
    Damage,
    /// Each voter is spared by its role, or is the last node that serves clients.
    NoVictim,
}

impl LeftOut {
    pub(super) const fn reason(self) -> &'static str {
        match self {
            Self::UncertainMembers => "it is uncertain which nodes vote",
            Self::NoTolerance => "with its `fault_tolerance` and its present voters, none may be down",
            Self::Damage => "a smaller quorum would need a damaged node",
            Self::NoVictim => "the cluster needs each voter that may suffer faults",
        }
    }
}

/// The facts about a cluster.
#[derive(Clone, Debug)]
pub(super) struct Survey {
    /// The nodes, by number.
    pub(super) nodes: Vec<NodeFacts>,
    pub(super) tolerance: FaultTolerance,
}

impl Survey {
    fn those(&self, is_meant: impl Fn(&NodeFacts) -> bool) -> Vec<ProcessId> {
        let all = (0..).map(ProcessId).zip(&self.nodes);
        all.filter(|(_, facts)| is_meant(facts)).map(|(node, _)| node).collect()
    }

    fn members_where(&self, is_meant: impl Fn(&NodeFacts) -> bool) -> Vec<ProcessId> {
        self.those(|node| node.standing == Standing::Member && is_meant(node))
    }

    /// Returns how many members may be down.
    fn losses_max(&self) -> Result<usize, LeftOut> {
        let is_uncertain = |node: &NodeFacts| {
            matches!(node.standing, Standing::Joining | Standing::Uncertain)
                || (node.votes && node.has_joined)
        };
        if self.nodes.iter().any(is_uncertain) {
            return Err(LeftOut::UncertainMembers);
        }

        let voters = self.members_where(|node| node.votes).len();
        let removed = self.those(|node| node.votes && node.standing == Standing::Removed).len();
        let count = self.tolerance.of(voters + removed).saturating_sub(removed);
        if count == 0 { Err(LeftOut::NoTolerance) } else { Ok(count) }
    }

    /// Returns the members on which no quorum may rely.
    fn unreliable(&self) -> Vec<ProcessId> {
        self.members_where(|node| node.is_damaged || (node.votes && !node.is_established))
    }

    /// Returns whether the cluster must serve while exactly these members are away.
    pub(super) fn tolerates(&self, away: &[ProcessId]) -> bool {
        let are_voters = away.iter().all(|node| self.nodes[node.index()].votes);
        let has_unreliable = self.unreliable().iter().all(|it| away.contains(it));
        let has_endpoint = self.members_where(|node| node.serves_clients).iter().any(|it| !away.contains(it));
        are_voters && has_unreliable && has_endpoint && self.losses_max().is_ok_and(|max| away.len() <= max)
    }

    /// Draws as many voters as may be down, in ascending order. They include the unreliable ones, and no
    /// others of those in `spared`.
    ///
    /// Voters that are down come first, because the others may have got into a state that only a further
    /// node repairs. The `leader` comes next.
    pub(super) fn draw(
        &self,
        leader: Option<ProcessId>,
        spared: &[ProcessId],
        stream: &mut RandomStream,
    ) -> Result<Vec<ProcessId>, LeftOut> {
        let count = self.losses_max()?;
        let damaged = self.members_where(|node| node.is_damaged);
        let has_damaged_non_voter = damaged.iter().any(|node| !self.nodes[node.index()].votes);
        if damaged.len() >= count || has_damaged_non_voter {
            return Err(LeftOut::Damage);
        }

        let mut down = self.unreliable();
        if !self.tolerates(&down) {
            return Err(LeftOut::UncertainMembers);
        }

        let mut others = self.members_where(|node| node.votes && node.suffers_faults);
        stream.shuffle(&mut others);
        let stopped = self.members_where(|node| node.votes && !node.is_up);
        let first = others.iter().copied().filter(|node| stopped.contains(node));
        let leader = leader.filter(|node| others.contains(node));

        for node in first.chain(leader).chain(others.iter().copied()) {
            let is_free = !down.contains(&node) && !spared.contains(&node);
            if is_free && self.tolerates(&[&down[..], &[node]].concat()) {
                down.push(node);
            }
        }

        if down.iter().all(|node| damaged.contains(node) || spared.contains(node)) {
            return Err(LeftOut::NoVictim);
        }
        Ok(self.those(|_| true).into_iter().filter(|node| down.contains(node)).collect())
    }
}

#[cfg(test)]
mod tests;
