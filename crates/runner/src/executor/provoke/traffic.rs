//! Sends commands and reads at the moments when a wrong answer is possible.
//!
//! A read can be stale only at a node that has missed a commit. So each new leader gets a command, and each
//! commit is followed by reads at the nodes that have missed it, on every side of a split.

use super::Chain;
use super::nodes::target;
use crate::driver::Halt;
use crate::observers::{Cluster, state_of};
use seaworthy_scenario::{Propose, Read, ReadKind, Step};
use sim_core::{ProcessId, RandomStream, Span};

/// The most reads without a trigger that asks for them. A read can cause a commit, which causes reads.
const READS_MAX: u32 = 60;

/// The traffic of a chain. Some chains leave a part of it out, because requests also repair things.
pub(super) struct Traffic {
    /// What it has reacted to.
    seen: Milestones,
    writes_at_new_leaders: bool,
    reads_at_followers: bool,
    reads_left: u32,
}

pub(super) fn elections(sim: &Cluster<'_>) -> u64 {
    sim.observer().stats.elections()
}

pub(super) fn committed(sim: &Cluster<'_>) -> u64 {
    sim.observer().judge.committed_log().last_index()
}

/// The numbers whose change calls for traffic.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Milestones {
    elections: u64,
    committed: u64,
    term_of_focus: u64,
}

impl Milestones {
    fn of(sim: &Cluster<'_>, focus: ProcessId) -> Self {
        Self {
            elections: elections(sim),
            committed: committed(sim),
            term_of_focus: state_of(sim, focus).term,
        }
    }
}

impl Traffic {
    pub(super) fn new(draws: &mut RandomStream, sim: &Cluster<'_>) -> Self {
        Self {
            seen: Milestones::of(sim, ProcessId(0)),
            writes_at_new_leaders: !draws.one_in(4),
            reads_at_followers: draws.coin(),
            reads_left: if draws.one_in(6) { 0 } else { READS_MAX },
        }
    }

    pub(super) fn allow_reads(&mut self) {
        self.reads_left = self.reads_left.max(READS_MAX / 2);
    }

    pub(super) fn is_due(&self, sim: &Cluster<'_>, focus: ProcessId) -> bool {
        self.seen != Milestones::of(sim, focus)
    }
}

impl Chain<'_, '_> {
    /// Reacts to the elections and commits since the last call.
    pub(super) fn send_traffic(&mut self) -> Result<(), Halt> {
        let now = Milestones::of(self.sim(), self.focus);
        let before = core::mem::replace(&mut self.traffic.seen, now);
        if now == before {
            return Ok(());
        }

        self.read_at_outdated_leaders()?;
        if now.elections > before.elections
            && self.traffic.writes_at_new_leaders
            && let Some(leader) = self.leader()
        {
            self.write(leader, 1)?;
        }

        if self.traffic.reads_at_followers {
            let leader = self.leader().unwrap_or(self.focus);
            let is_exposed =
                |node| node == self.focus || !self.carries(leader, node) || self.is_outdated(leader);
            let followers =
                self.nodes(|node| !self.state(node).leads() && self.is_outdated(node) && is_exposed(node));
            for node in followers {
                self.read(node)?;
            }
        }
        Ok(())
    }

    pub(super) fn read_at_outdated_leaders(&mut self) -> Result<(), Halt> {
        self.outdated_leaders().into_iter().try_for_each(|node| self.read(node))
    }

    /// Requests a read of a kind that suits the node, and does not wait for it.
    pub(super) fn read(&mut self, node: ProcessId) -> Result<(), Halt> {
        if self.traffic.reads_left == 0 || !self.runs(node) {
            return Ok(());
        }

        self.traffic.reads_left -= 1;
        let kind = if !self.state(node).leads() && !self.draws.one_in(4) {
            ReadKind::Follower
        } else if self.executor.driver.scenario.raft.lease_reads && !self.draws.one_in(4) {
            ReadKind::Lease
        } else {
            ReadKind::ReadIndex
        };
        self.step(&Step::Read(Read { at: target(&[node]), within: Span::ZERO, ..Read::at_leader(kind) }))
            .map(drop)
    }

    /// Proposes between one and `most` new commands.
    pub(super) fn write(&mut self, node: ProcessId, most: u64) -> Result<(), Halt> {
        for _ in 0..self.draws.between(1, most) {
            self.executor.provoked_commands += 1;
            let command = format!("p{}", self.executor.provoked_commands);
            self.step(&Step::Propose(Propose { to: target(&[node]), ..Propose::to_leader(command) }))?;
        }
        Ok(())
    }
}
