//! Checks that a cluster which has passed the liveness check serves each kind of request that it declares.
//!
//! The rule holds for any Raft. A node may refuse or drop a request, and the leader may change: the request
//! is repeated until the time limit of the liveness check. The drills have the tight limits.
//!
//! A transfer comes last, because a new leader would not have the state that the faults left in the old one.

use crate::driver::Halt;
use crate::driver::liveness::{Core, current_leader};
use crate::executor::Executor;
use crate::observers::requests::ReadResult;
use crate::observers::{Cluster, all_nodes, state_of};
use seaworthy_checker::record::Hash64;
use seaworthy_checker::violation::{Facts, Goal};
use seaworthy_node::Feature;
use seaworthy_scenario::{
    Answer, Change, LeaveJoint, MemberChange, MemberChanges, Propose, RaftOptions, Read, ReadKind, Step,
    Target, Transfer, Transition,
};
use sim_core::{ProcessId, Span};
use std::sync::Arc;

/// The node that has not served a request, if there is one.
type Unserved = Option<ProcessId>;

/// The check in progress.
pub(super) struct Requests<'r, 's> {
    executor: &'r mut Executor<'s>,
    core: &'r Core,
    /// The time limit for each request.
    within: Span,
    /// The number of commands so far.
    commands: u32,
}

impl<'r, 's> Requests<'r, 's> {
    pub(super) const fn new(executor: &'r mut Executor<'s>, core: &'r Core, within: Span) -> Self {
        Self { executor, core, within, commands: 0 }
    }

    /// Makes the requests. Afterwards the cluster may have fewer members, and be in an election.
    pub(super) fn check(&mut self) -> Result<(), Halt> {
        if self.has(Feature::Reads) {
            self.repeat(&Goal::Read, |it, leader| it.read(leader, ReadKind::ReadIndex))?;
        }
        if self.has(Feature::LeaseReads) && self.all_have(|raft| raft.lease_reads) {
            self.repeat(&Goal::LeaseRead, |it, leader| it.read(leader, ReadKind::Lease))?;
        }
        if self.has(Feature::FollowerReads) {
            self.at_each_follower(&Goal::FollowerRead, |it, node| it.read(node, ReadKind::Follower))?;
        }
        if self.has(Feature::ForwardProposals) && self.all_have(|raft| raft.forward_proposals) {
            self.at_each_follower(&Goal::Forward, Self::forward)?;
        }

        // A bare quorum can spare no node, and may have only one that can lead.
        if !self.is_whole() {
            return Ok(());
        }
        if self.has(Feature::ConfigurationChanges) {
            self.change()?;
        }
        let priority = self.executor.driver.options_of(0).priority;
        if self.has(Feature::Transfer) && self.all_have(|raft| raft.priority == priority) {
            self.repeat(&Goal::Transfer, Self::transfer)?;
        }
        Ok(())
    }

    /// Makes an attempt with the leader of the moment, until one succeeds.
    fn repeat(
        &mut self,
        goal: &Goal,
        attempt: impl Fn(&mut Self, ProcessId) -> Result<Unserved, Halt>,
    ) -> Result<(), Halt> {
        let deadline = self.sim().now().after(self.within);
        let mut attempts = 0;
        loop {
            let next = self.sim().now().after(self.patience());
            let (goal, obstacle) = match current_leader(self.sim(), self.core) {
                Some(leader) => {
                    attempts += 1;
                    let Some(node) = attempt(self, leader)? else { return Ok(()) };
                    (goal.clone(), format!("attempt {attempts} was at node {node}, while node {leader} led"))
                }
                None => (Goal::Elect, "no node leads".to_string()),
            };

            if self.sim().now() >= deadline {
                let facts = Facts::NoProgress { goal, within: self.within, obstacle };
                return Err(self.executor.driver.failed(None, facts));
            }
            self.executor.driver.run_to(next.max(self.sim().now()), |_| false)?;
        }
    }

    /// Repeats an attempt at each node, for as long as that node is a follower.
    fn at_each_follower(
        &mut self,
        goal: &Goal,
        attempt: fn(&mut Self, ProcessId) -> Result<Unserved, Halt>,
    ) -> Result<(), Halt> {
        for node in &self.core.nodes {
            self.repeat(goal, |it, leader| {
                if it.followers(leader).contains(node) { attempt(it, *node) } else { Ok(None) }
            })?;
        }
        Ok(())
    }

    fn read(&mut self, node: ProcessId, kind: ReadKind) -> Result<Unserved, Halt> {
        let read = Read { at: Target::Node(node.0), within: self.patience(), ..Read::at_leader(kind) };
        self.executor.step(&Step::Read(read))?;

        let reads = self.sim().observer().requests.tracked_reads();
        let is_served = reads.iter().any(|read| matches!(read.end, Some(ReadResult::Served(_))));
        Ok((!is_served).then_some(node))
    }

    /// Proposes a command to a follower. It is served once any node applies it.
    fn forward(&mut self, node: ProcessId) -> Result<Unserved, Halt> {
        self.commands += 1;
        let command = format!("seaworthy forward {}", self.commands);
        let hash = Hash64::of_command(command.as_bytes());
        let before = state_of(self.sim(), node).commit;

        let to = Target::Node(node.0);
        self.executor.step(&Step::Propose(Propose { to, ..Propose::to_leader(command) }))?;
        let is_served = self.wait(|sim| sim.observer().requests.index_after(before, hash).is_some())?;
        Ok((!is_served).then_some(node))
    }

    /// Leaves a joint configuration, or else removes a follower. It is served once a leader uses another
    /// configuration, and has committed it.
    fn change(&mut self) -> Result<(), Halt> {
        let core = self.core;
        let Some(leader) = current_leader(self.sim(), core) else { return Ok(()) };
        let before = Arc::clone(&state_of(self.sim(), leader).members);
        let is_served = |sim: &Cluster<'_>| {
            let leader = current_leader(sim, core).map(|leader| state_of(sim, leader));
            leader.is_some_and(|it| {
                it.members != before && !it.members.is_joint() && it.members_index <= it.commit
            })
        };

        self.repeat(&Goal::Change, |it, leader| {
            if state_of(it.sim(), leader).members == before {
                let Some(step) = it.change_at(leader) else { return Ok(None) };
                it.executor.step(&step)?;
            }
            Ok((!it.wait(is_served)?).then_some(leader))
        })
    }

    /// Returns a change after which the leader is still a voter, if there is one.
    fn change_at(&self, leader: ProcessId) -> Option<Step> {
        let members = &state_of(self.sim(), leader).members;
        let to = Target::Node(leader.0);
        if !members.voters.contains(&leader) {
            return None;
        }
        if members.is_joint() {
            return Some(Step::LeaveJoint(LeaveJoint { to, expect: Answer::Any }));
        }

        let follower = self.followers(leader).pop()?;
        let changes = MemberChanges(vec![MemberChange::Remove(Target::Node(follower.0))]);
        Some(Step::Change(Change { to, changes, transition: Transition::Auto, expect: Answer::Any }))
    }

    /// Asks for a transfer to a voter. It is served once that voter is in a later term: nobody can promise
    /// that it wins.
    fn transfer(&mut self, leader: ProcessId) -> Result<Unserved, Halt> {
        let state = state_of(self.sim(), leader);
        let term = state.term;
        let voter = self.followers(leader).into_iter().find(|node| state.members.voters.contains(node));
        let Some(voter) = voter else { return Ok(None) };

        let from = Target::Node(leader.0);
        let to = Target::Node(voter.0);
        self.executor.step(&Step::Transfer(Transfer { from, to, expect: Answer::Any }))?;
        let is_served = self.wait(|sim| state_of(sim, voter).term > term)?;
        Ok((!is_served).then_some(leader))
    }

    const fn sim(&self) -> &Cluster<'s> {
        &self.executor.driver.sim
    }

    fn has(&self, feature: Feature) -> bool {
        self.executor.driver.kinds.declarations().all(|node| node.has(feature))
    }

    fn options(&self) -> impl Iterator<Item = RaftOptions> {
        all_nodes(self.sim()).map(|node| self.executor.driver.options_of(node.0))
    }

    fn all_have(&self, has: impl Fn(&RaftOptions) -> bool) -> bool {
        self.options().all(|raft| has(&raft))
    }

    /// Returns whether all members run, and have working links with each other.
    fn is_whole(&self) -> bool {
        let sim = self.sim();
        let Some(leader) = current_leader(sim, self.core) else { return false };
        let members = || all_nodes(sim).filter(|node| state_of(sim, leader).members.contains(*node));
        let are_linked = |one, other| self.core.neighbours(one).any(|node| node == other);
        members().all(|one| sim.is_up(one) && members().all(|other| are_linked(one, other)))
    }

    /// Returns the running members that are linked with a leader.
    fn followers(&self, leader: ProcessId) -> Vec<ProcessId> {
        let members = &state_of(self.sim(), leader).members;
        let follows =
            |node: &ProcessId| *node != leader && members.contains(*node) && self.sim().is_up(*node);
        self.core.neighbours(leader).filter(follows).collect()
    }

    /// Returns how long one attempt may take.
    fn patience(&self) -> Span {
        let of_node = |raft: RaftOptions| {
            let applying = raft.apply_delay.map_or(Span::ZERO, |delay| delay.longest());
            raft.election_timeout.1.plus(raft.batch_delay).plus(applying)
        };
        self.options().map(of_node).max().unwrap_or_default().times(4)
    }

    /// Returns whether a condition holds within the time of one attempt.
    fn wait(&mut self, holds: impl Fn(&Cluster<'_>) -> bool) -> Result<bool, Halt> {
        self.executor.driver.await_state(self.patience(), &holds)?;
        Ok(holds(self.sim()))
    }
}
