//! **Planned changes** of followers: each takes effect as it was asked for, in time, and the leader stays.

use super::healthy::SPARE;
use super::{Abort, HealthyCluster, require};
use crate::executor::steps::replace::Unfinished;
use crate::observers::{Cluster, state_of};
use seaworthy_node::Feature;
use seaworthy_record::record::Members;
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{Answer, Change, LeaveJoint, MemberChange, MemberChanges, Step, Target, Transition};
use sim_core::ProcessId;

impl HealthyCluster<'_, '_> {
    pub(super) fn change_members(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Learners)?;
        self.require_feature(Feature::JointConsensus)?;

        let (node, with) = self.leaving_voter()?;
        let mut without = with.clone();
        without.voters.retain(|voter| *voter != node);
        without.learners.push(node);
        without.learners.sort_unstable();

        self.change(MemberChange::AddLearner(Target::Node(node.0)), Transition::Implicit)?;
        self.await_members("make a voter a learner", |members| *members == without)?;
        self.settle()?;
        self.traffic(true)?;

        if self.has(Feature::ExplicitJoint) {
            self.change(MemberChange::AddVoter(Target::Node(node.0)), Transition::Explicit)?;
            self.load(2)?;
            self.await_members("stay in a joint configuration", |members| {
                members.is_joint() && members.voters == with.voters
            })?;
            self.leave_joint()?;
        } else {
            self.change(MemberChange::AddVoter(Target::Node(node.0)), Transition::Auto)?;
        }
        self.await_members("make a learner a voter", |members| *members == with)
    }

    pub(super) fn replace_node(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::ConfigurationChanges)?;
        let (node, before) = self.leaving_voter()?;
        let within = self.times.request().times(6).plus(self.refill_time());
        match self.executor.replace_member(node, node, self.sim().now().after(within)) {
            Ok(()) => self.await_members("add a replaced voter again", |members| *members == before),
            Err(Unfinished::Halt(halt)) => Err(halt.into()),
            Err(Unfinished::Waits(operation)) => {
                self.demand(false, self.leader, Facts::OperationNotDone { operation, within })
            }
            Err(Unfinished::UnsafeToWipe) => {
                self.members.retain(|member| *member != node);
                require(false, "enough nodes that learn of a removal")
            }
        }
    }

    /// Draws a voter that the cluster can do without. Returns it with the configuration.
    fn leaving_voter(&mut self) -> Result<(ProcessId, Members), Abort> {
        self.require_feature(Feature::Operations)?;
        let members = Members::clone(&self.state(self.leader).members);
        require(!members.is_joint(), "a configuration that is not joint")?;
        Ok((self.follower(Self::can_leave, SPARE)?, members))
    }

    /// Returns whether a node is a voter, and a majority of the other voters run.
    pub(super) fn can_leave(&self, node: ProcessId) -> bool {
        let voters = &self.state(self.leader).members.voters;
        let running = voters.iter().filter(|voter| **voter != node && self.members.contains(voter));
        self.is_voter(node) && 2 * running.count() >= voters.len()
    }

    pub(super) fn change(&mut self, change: MemberChange, transition: Transition) -> Result<(), Abort> {
        let to = Target::Node(self.leader.0);
        let changes = MemberChanges(vec![change]);
        Ok(self.executor.step(&Step::Change(Change { to, changes, transition, expect: Answer::Any }))?)
    }

    pub(super) fn leave_joint(&mut self) -> Result<(), Abort> {
        let to = Target::Node(self.leader.0);
        Ok(self.executor.step(&Step::LeaveJoint(LeaveJoint { to, expect: Answer::Any }))?)
    }

    /// Waits until the leader has committed a configuration that `is_asked`.
    fn await_members(&mut self, operation: &str, is_asked: impl Fn(&Members) -> bool) -> Result<(), Abort> {
        let leader = self.leader;
        let within = self.times.request().times(2);
        let is_done = self.wait(within, |sim: &Cluster<'_>| {
            let state = state_of(sim, leader);
            is_asked(&state.members) && state.members_index <= state.commit
        })?;
        self.demand(is_done, leader, Facts::OperationNotDone { operation: operation.into(), within })
    }
}
