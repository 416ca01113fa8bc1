//! Checks that a cluster which has passed the liveness check serves each kind of request that it declares.
//!
//! The rule holds for any Raft. A node may refuse or drop a request, and the leader may change: the request
//! is repeated until one leadership has had many attempts. If leaders keep changing, it fails at the time
//! limit of the liveness check, but no sooner than with one leader. The drills have the tight limits.
//!
//! A transfer comes last, because a new leader would not have the state that the faults left in the old one.

use crate::driver::Halt;
use crate::driver::liveness::{Core, current_leader};
use crate::executor::Executor;
use crate::observers::requests::ReadResult;
use crate::observers::{Cluster, all_nodes, state_of};
use seaworthy_node::Feature;
use seaworthy_record::record::{Hash64, Members};
use seaworthy_record::violation::{Facts, Goal};
use seaworthy_scenario::{
    Answer, Change, LeaveJoint, MemberChange, MemberChanges, Propose, RaftOptions, Read, ReadKind, Step,
    Target, Transfer,
};
use sim_core::{ProcessId, Span};

/// The most attempts at one request in one term. Each has four election timeouts.
const ATTEMPTS_MAX: u32 = 20;

/// The attempts that make a voter a learner, before it is removed instead.
const DEMOTIONS_MAX: usize = 2;

/// The node that has not served a request, if there is one.
type Unserved = Option<ProcessId>;

/// Reads at a node, and returns whether it serves the read in time.
pub(super) fn serves_read(
    executor: &mut Executor<'_>,
    node: ProcessId,
    kind: ReadKind,
    within: Span,
) -> Result<bool, Halt> {
    executor.step(&Step::Read(Read { at: Target::Node(node.0), within, ..Read::at_leader(kind) }))?;

    let reads = executor.driver.sim.observer().requests.tracked_reads();
    Ok(reads.iter().any(|read| matches!(read.end, Some(ReadResult::Served(_)))))
}

/// The check in progress.
pub(super) struct Requests<'r, 's> {
    executor: &'r mut Executor<'s>,
    core: &'r Core,
    /// The time limit of the liveness check.
    within: Span,
    /// The number of commands so far.
    commands: u32,
    /// What was left out, each as a sentence with the reason.
    skipped: Vec<&'static str>,
}

impl<'r, 's> Requests<'r, 's> {
    pub(super) const fn new(executor: &'r mut Executor<'s>, core: &'r Core, within: Span) -> Self {
        Self { executor, core, within, commands: 0, skipped: Vec::new() }
    }

    /// Makes the requests, and returns what it has left out. Afterwards the cluster may be in an election.
    pub(super) fn check(mut self) -> Result<Vec<&'static str>, Halt> {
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

        if self.has(Feature::ConfigurationChanges) {
            self.change()?;
        }
        if self.has(Feature::Transfer) {
            self.repeat(&Goal::Transfer, Self::transfer)?;
        }
        Ok(self.skipped)
    }

    /// Makes an attempt with the leader of the moment, until one succeeds.
    fn repeat(
        &mut self,
        goal: &Goal,
        mut attempt: impl FnMut(&mut Self, ProcessId) -> Result<Unserved, Halt>,
    ) -> Result<(), Halt> {
        let began = self.sim().now();
        let limit_in_term = self.attempt_time_limit().times(ATTEMPTS_MAX.into());
        let limit = self.within.max(limit_in_term);

        let mut term = 0;
        let mut attempts = 0;
        let mut obstacle = "no node leads".to_string();

        loop {
            let next = self.sim().now().after(self.attempt_time_limit());
            if let Some(leader) = current_leader(self.sim(), self.core) {
                let earlier = core::mem::replace(&mut term, state_of(self.sim(), leader).term);
                attempts = if term == earlier { attempts + 1 } else { 1 };

                let Some(node) = attempt(self, leader)? else { return Ok(()) };
                obstacle =
                    format!("attempt {attempts} was at node {node}, while node {leader} led term {term}");
            }
            self.executor.driver.run_to(next.max(self.sim().now()), |_| false)?;

            if attempts == ATTEMPTS_MAX || self.sim().now().since(began) >= limit {
                let within = if attempts == ATTEMPTS_MAX { limit_in_term } else { limit };
                let facts = Facts::NoProgress { goal: goal.clone(), within, obstacle };
                return Err(self.executor.driver.failed(None, facts));
            }
        }
    }

    /// Repeats an attempt at each node, for as long as that node is a follower with a vote.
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
        let within = self.attempt_time_limit();
        let is_served = serves_read(self.executor, node, kind, within)?;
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

    /// Takes the vote from a follower, and gives it back. A joint configuration ends first.
    fn change(&mut self) -> Result<(), Halt> {
        let Some(node) = self.spare_voter() else {
            self.skipped.push("no change was requested: it needs all members, and a voter to spare");
            return Ok(());
        };

        // Unlike a removed node, a learner knows that it has no vote, and starts no election. But some
        // Rafts with learners cannot demote a voter, so the later attempts remove it.
        let demotions = if self.has(Feature::Learners) { DEMOTIONS_MAX } else { 0 };
        let mut ways = core::iter::repeat_n(MemberChange::AddLearner as fn(_) -> _, demotions);
        let step = |to, change: fn(Target) -> MemberChange| {
            Step::Change(Change {
                to,
                ..Change::of_leader(MemberChanges(vec![change(Target::Node(node.0))]))
            })
        };

        self.reach(|it| !it.is_joint(), |to| Step::LeaveJoint(LeaveJoint { to, expect: Answer::Any }))?;
        self.reach(
            |it| !it.voters.contains(&node),
            |to| step(to, ways.next().unwrap_or(MemberChange::Remove)),
        )?;
        self.reach(|it| it.voters.contains(&node), |to| step(to, MemberChange::AddVoter))
    }

    /// Returns a follower without which the leader and enough other voters remain.
    fn spare_voter(&self) -> Option<ProcessId> {
        let leader = current_leader(self.sim(), self.core)?;
        let voters = &state_of(self.sim(), leader).members.voters;
        let fewest = if self.executor.driver.kinds[leader].abilities().needs_three_voters { 3 } else { 2 };

        let can_spare = self.is_whole(leader) && voters.contains(&leader) && voters.len() > fewest;
        if can_spare { self.followers(leader).pop() } else { None }
    }

    /// Repeats a step at the leader until it has committed a configuration that `is_asked`, and not joint.
    fn reach(
        &mut self,
        is_asked: impl Fn(&Members) -> bool,
        mut step: impl FnMut(Target) -> Step,
    ) -> Result<(), Halt> {
        self.repeat(&Goal::Change, |it, leader| {
            if !is_asked(&state_of(it.sim(), leader).members) {
                it.executor.step(&step(Target::Node(leader.0)))?;
            }

            let is_served = it.wait(|sim| {
                let state = state_of(sim, leader);
                is_asked(&state.members) && !state.members.is_joint() && state.members_index <= state.commit
            })?;
            Ok((!is_served).then_some(leader))
        })
    }

    /// Asks for a transfer to a voter. It is served once that voter is in a later term: it need not win.
    fn transfer(&mut self, leader: ProcessId) -> Result<Unserved, Halt> {
        let priority = self.executor.driver.options_of(leader.0).priority;
        let is_possible = self.is_whole(leader) && self.all_have(|raft| raft.priority == priority);
        let (true, Some(&voter)) = (is_possible, self.followers(leader).first()) else {
            self.skipped
                .push("no transfer was requested: it needs all members, two voters and equal priorities");
            return Ok(None);
        };

        let term = state_of(self.sim(), leader).term;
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
        self.executor.driver.kinds.all_have(feature)
    }

    fn options(&self) -> impl Iterator<Item = RaftOptions> {
        all_nodes(self.sim()).map(|node| self.executor.driver.options_of(node.0))
    }

    fn all_have(&self, has: impl Fn(&RaftOptions) -> bool) -> bool {
        self.options().all(|raft| has(&raft))
    }

    /// Returns whether all members run, and have working links with each other.
    fn is_whole(&self, leader: ProcessId) -> bool {
        let sim = self.sim();
        let members = || all_nodes(sim).filter(|node| state_of(sim, leader).members.contains(*node));
        let are_linked = |one, other| self.core.neighbours(one).any(|node| node == other);
        members().all(|one| sim.is_up(one) && members().all(|other| are_linked(one, other)))
    }

    /// Returns the running voters that are linked with a leader.
    fn followers(&self, leader: ProcessId) -> Vec<ProcessId> {
        let members = &state_of(self.sim(), leader).members;
        let follows =
            |node: &ProcessId| *node != leader && members.voters.contains(node) && self.sim().is_up(*node);
        self.core.neighbours(leader).filter(follows).collect()
    }

    /// Returns how long one attempt may take.
    fn attempt_time_limit(&self) -> Span {
        let of_node = |raft: RaftOptions| {
            let applying = raft.apply_delay.map_or(Span::ZERO, |delay| delay.longest());
            raft.election_timeout.1.plus(raft.batch_delay).plus(applying)
        };
        self.options().map(of_node).max().unwrap_or_default().times(4)
    }

    /// Returns whether a condition holds within the time of one attempt.
    fn wait(&mut self, holds: impl Fn(&Cluster<'_>) -> bool) -> Result<bool, Halt> {
        self.executor.driver.await_state(self.attempt_time_limit(), &holds)?;
        Ok(holds(self.sim()))
    }
}
