//! Finds and draws the nodes that a chain acts on.
//!
//! Draws prefer one node, the *focus*, because most bugs need several things to happen to the same node.

use super::Chain;
use crate::observers::{all_nodes, state_of};
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_scenario::{Nodes, Target};
use sim_core::ProcessId;
use sim_core::order::sort;

/// The running nodes that an action on one node takes in.
#[derive(Clone, Copy)]
enum Width {
    Alone,
    All,
    AllButLeader,
    /// The node, and each other one by the toss of a coin.
    RandomGroup,
}

/// The widths with their weights.
const WIDTHS: [(Width, u32); 4] =
    [(Width::Alone, 8), (Width::All, 1), (Width::AllButLeader, 3), (Width::RandomGroup, 2)];

pub(super) fn target(nodes: &[ProcessId]) -> Target {
    match nodes {
        [node] => Target::Node(node.0),
        nodes => Target::nodes(nodes.iter().map(|node| node.0)),
    }
}

pub(super) fn these(nodes: &[ProcessId]) -> Nodes {
    Nodes { nodes: target(nodes) }
}

impl Chain<'_, '_> {
    pub(super) fn state(&self, node: ProcessId) -> &NodeState {
        state_of(self.sim(), node)
    }

    pub(super) fn nodes(&self, fits: impl Fn(ProcessId) -> bool) -> Vec<ProcessId> {
        all_nodes(self.sim()).filter(|node| fits(*node)).collect()
    }

    pub(super) fn runs(&self, node: ProcessId) -> bool {
        self.sim().is_up(node) && !self.sim().is_paused(node)
    }

    /// Returns the running leader of the highest term.
    pub(super) fn leader(&self) -> Option<ProcessId> {
        self.executor.driver.evaluator().leader().filter(|node| self.runs(*node))
    }

    /// Returns whether a node does not know of everything that is committed.
    pub(super) fn is_outdated(&self, node: ProcessId) -> bool {
        self.runs(node) && self.state(node).commit < self.sim().observer().judge.committed_log().last_index()
    }

    pub(super) fn outdated_leaders(&self) -> Vec<ProcessId> {
        self.nodes(|node| self.state(node).leads() && self.is_outdated(node))
    }

    pub(super) fn carries(&self, from: ProcessId, to: ProcessId) -> bool {
        from == to || (self.sim().is_open(from, to) && !self.sim().is_held(from, to))
    }

    /// Returns whether a node can talk to a quorum of its own configuration whose logs are no newer than its
    /// own.
    pub(super) fn can_win(&self, node: ProcessId) -> bool {
        let end = |node| (self.state(node).log.last_term(), self.state(node).log.last_index());
        let members = &self.state(node).members;
        let votes = |voter: ProcessId| {
            let works = voter.0 < self.executor.driver.scenario.nodes
                && self.runs(voter)
                && !self.sim().is_stalled(voter);
            works && self.carries(node, voter) && self.carries(voter, node) && end(voter) <= end(node)
        };
        members.is_voter(node) && votes(node) && members.is_quorum(votes)
    }

    pub(super) fn any_node(&mut self) -> ProcessId {
        let all = self.nodes(|_| true);
        *self.draws.pick(&all)
    }

    /// Draws one of these nodes, with a preference for the focus.
    pub(super) fn one_of(&mut self, nodes: &[ProcessId]) -> Option<ProcessId> {
        if nodes.contains(&self.focus) && !self.draws.one_in(4) {
            return Some(self.focus);
        }
        (!nodes.is_empty()).then(|| *self.draws.pick(nodes))
    }

    /// Draws the nodes for an action on `node`: mostly that one alone; else all, all but the leader, or a
    /// random group.
    pub(super) fn widen(&mut self, node: ProcessId) -> Vec<ProcessId> {
        let mut nodes = self.nodes(|other| self.sim().is_up(other));
        let leader = self.leader();
        match self.choose(WIDTHS) {
            Width::Alone => nodes.retain(|other| *other == node),
            Width::All => {}
            Width::AllButLeader => nodes.retain(|other| Some(*other) != leader),
            Width::RandomGroup => nodes.retain(|other| *other == node || self.draws.coin()),
        }
        nodes
    }

    /// Draws a side of a split: `node` alone, or with as many others as leaves a quorum in some node's
    /// configuration.
    pub(super) fn minority_with(&mut self, node: ProcessId) -> Vec<ProcessId> {
        let mut side = vec![node];
        if self.draws.one_in(3) {
            return side;
        }
        let mut others = self.nodes(|other| other != node);
        self.draws.shuffle(&mut others);
        let members = &self.state(others.pop().unwrap_or(node)).members;
        let running = self.nodes(|other| self.runs(other));
        for other in others {
            if members.is_quorum(|voter| voter != other && !side.contains(&voter) && running.contains(&voter))
            {
                side.push(other);
            }
        }
        sort(&mut side);
        side
    }
}
