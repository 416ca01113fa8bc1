//! **Planned changes**: a new leader takes over in less than an election timeout.

use super::calm::SPARE;
use super::{Abort, Calm, require};
use crate::{Cluster, state_of};
use seaworthy_checker::record::Members;
use seaworthy_checker::violation::Facts;
use seaworthy_node::Feature;
use seaworthy_scenario::{Answer, Change, MemberChange, MemberChanges, Step, Target, Transfer, Transition};
use sim_core::{ProcessId, VirtualTime};

impl Calm<'_, '_> {
    pub(super) fn transfer(&mut self) -> Result<(), Abort> {
        self.require_equal_priorities()?;
        self.require_feature(Feature::Transfer)?;
        let successor = self.follower(Self::is_voter, "a second voter")?;
        self.ask_for_transfer(successor)?;
        self.await_successor(self.run.sim.now())?;
        self.all_requests()
    }

    pub(super) fn failed_transfer(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Transfer)?;
        let suits = |calm: &Self, node| calm.is_voter(node) && calm.can_spare(node);
        let successor = self.follower(suits, SPARE)?;
        self.crash(successor)?;
        self.ask_for_transfer(successor)?;
        self.pass(self.times.election.1.plus(self.times.heartbeat.times(2)))?;
        self.all_requests()?;
        self.restart(successor)
    }

    pub(super) fn rolling_restart(&mut self) -> Result<(), Abort> {
        self.require_equal_priorities()?;
        require(self.all_have(|raft| raft.transfer_on_shutdown), "`transfer_on_shutdown`")?;
        require(self.members.iter().all(|node| self.can_spare(*node)), SPARE)?;
        for node in self.members.clone() {
            let began = self.run.sim.now();
            self.on(node, Step::Shutdown)?;
            self.members.retain(|member| *member != node);
            if node == self.leader {
                self.await_successor(began)?;
            }
            self.write()?;
            self.restart(node)?;
            self.settle()?;
        }
        Ok(())
    }

    pub(super) fn remove_leader(&mut self) -> Result<(), Abort> {
        self.require_equal_priorities()?;
        self.require_feature(Feature::ConfigurationChanges)?;
        let old = self.leader;
        require(self.options(old).step_down_on_removal, "`step_down_on_removal`")?;
        let mut rest = Members::clone(&self.state(old).members);
        require(!rest.is_joint(), "a configuration that is not joint")?;
        rest.voters.retain(|voter| *voter != old);
        require(
            !rest.voters.is_empty() && rest.is_quorum(|node| self.members.contains(&node)),
            "a quorum without the leader",
        )?;
        let (to, changes) =
            (Target::Node(old.0), MemberChanges(vec![MemberChange::Remove(Target::Node(old.0))]));
        self.run.step(&Step::Change(Change {
            to,
            changes,
            transition: Transition::Auto,
            expect: Answer::Any,
        }))?;
        // Clients do not stop for it. The leader finishes their commands first, so slow ones would be an excuse.
        if self.times.waiting <= self.times.round_trip.times(2) {
            self.propose()?;
        }
        self.await_successor(self.run.sim.now())?;
        self.crash(old)?;
        self.all_requests()
    }

    fn require_feature(&self, feature: Feature) -> Result<(), Abort> {
        require(self.has(feature), &feature.to_string())
    }

    /// Voters refuse a successor of lower priority, by design.
    fn require_equal_priorities(&self) -> Result<(), Abort> {
        let priority = self.options(self.leader).priority;
        require(self.all_have(|raft| raft.priority == priority), "equal priorities")
    }

    fn is_voter(&self, node: ProcessId) -> bool {
        self.state(self.leader).members.is_voter(node)
    }

    fn ask_for_transfer(&mut self, successor: ProcessId) -> Result<(), Abort> {
        let (from, to) = (Target::Node(self.leader.0), Target::Node(successor.0));
        Ok(self.run.step(&Step::Transfer(Transfer { from, to, expect: Answer::Any }))?)
    }

    /// Waits until another node leads, at most for the shortest election timeout since the change `began`.
    fn await_successor(&mut self, began: VirtualTime) -> Result<(), Abort> {
        let (old, within, followers) = (self.leader, self.times.election.0, self.followers());
        let successor =
            |sim: &Cluster<'_>| followers.iter().copied().find(|node| state_of(sim, *node).leads());
        let deadline = began.after(within);
        if successor(&self.run.sim).is_none() && self.run.sim.now() < deadline {
            self.run.run_to(deadline, |sim| successor(sim).is_some())?;
        }
        let new = successor(&self.run.sim).filter(|_| self.run.sim.now() < deadline);
        if let Some(new) = new {
            (self.leader, self.term) = (new, self.state(new).term);
        }
        self.demand(new.is_some(), old, Facts::NoSuccessor { within })
    }
}
