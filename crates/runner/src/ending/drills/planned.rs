//! **Planned changes**: a new leader takes over in less than an election timeout.

use super::healthy::SPARE;
use super::{Abort, HealthyCluster, require};
use crate::observers::{Cluster, state_of};
use seaworthy_node::Feature;
use seaworthy_record::record::Members;
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{
    Answer, Change, MemberChange, MemberChanges, RaftChange, RestartWith, Step, Target, Transfer, Transition,
    Version,
};
use sim_core::tcp::RETRANSMISSION;
use sim_core::{ProcessId, VirtualTime};

impl HealthyCluster<'_, '_> {
    pub(super) fn transfer(&mut self) -> Result<(), Abort> {
        self.require_equal_priorities()?;
        self.require_feature(Feature::Transfer)?;
        let successor = self.follower(Self::is_voter, "a second voter")?;
        self.ask_for_transfer(successor)?;
        let old = self.leader;
        let within = self.times.election_min;
        self.await_successor(self.sim().now())?;
        let operation = "hand over to the node that it was given".to_string();
        self.demand(self.leader == successor, old, Facts::OperationNotDone { operation, within })?;
        self.all_requests()
    }

    pub(super) fn failed_transfer(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Transfer)?;
        self.require_quiet_restarts()?;
        let suits = |cluster: &Self, node| cluster.is_voter(node) && cluster.can_spare(node);
        let successor = self.follower(suits, SPARE)?;
        self.crash(successor)?;
        self.ask_for_transfer(successor)?;
        self.pass(self.times.election_max.plus(self.times.heartbeat.times(2)))?;
        if self.has(Feature::HandOver) {
            // By now it knows that this cannot succeed.
            self.ask_for_transfer(successor)?;
        }
        self.all_requests()?;
        self.restart(successor)
    }

    pub(super) fn rolling_restart(&mut self) -> Result<(), Abort> {
        self.roll(None, None)
    }

    pub(super) fn rolling_upgrade(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Operations)?;
        let has_previous = self.members.iter().any(|node| self.executor.driver.runs_previous(*node))
            || self.executor.driver.kinds.declarations().all(|node| node.previous().is_some());
        // The time limits follow from the options that nodes have now, and a step can only return to the
        // first ones.
        let may_change = self.executor.driver.operated.options.is_empty();
        require(has_previous || may_change, "a previous version, or nodes with their first options")?;

        let own = self.options(self.leader);
        let other = RaftChange {
            entries_per_append: self
                .has(Feature::EntriesPerAppend)
                .then_some(if own.entries_per_append == 1 { 64 } else { 1 }),
            in_flight_messages: self
                .has(Feature::InFlightMessages)
                .then_some(if own.in_flight_messages < 4 { 256 } else { 2 }),
            snapshot_chunk: self
                .has(Feature::SnapshotChunks)
                .then_some((own.snapshot_chunk * 3).min(1 << 20)),
            ..RaftChange::default()
        };

        for (raft, version) in [(other, Version::Previous), (RaftChange::default(), Version::Current)] {
            self.roll(may_change.then_some(raft), has_previous.then_some(version))?;
        }
        Ok(())
    }

    /// Shuts down and restarts each member in turn, with these options and this version.
    fn roll(&mut self, raft: Option<RaftChange>, version: Option<Version>) -> Result<(), Abort> {
        self.require_hand_over()?;
        require(self.members.iter().all(|node| self.can_spare(*node)), SPARE)?;
        self.require_quiet_restarts()?;
        for node in self.members.clone() {
            self.shut_down(node)?;
            self.write()?;
            if raft.is_some() || version.is_some() {
                let nodes = Target::Node(node.0);
                let raft = raft.clone().map(Box::new);
                let restart = RestartWith { nodes, raft, settings: None, version };
                self.executor.step(&Step::RestartWith(restart))?;
            }
            self.restart(node)?;
            self.settle()?;
            self.traffic(true)?;
        }
        Ok(())
    }

    pub(super) fn stuck_follower(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::HandOver)?;
        self.require_hand_over()?;
        self.require_quiet_restarts()?;
        // Otherwise every follower looks stuck for as long as the leader can wait.
        require(
            self.times.waiting.times(2) <= self.times.election_min,
            "a state machine that is faster than half an election",
        )?;
        let old = self.leader;
        let voters = self.followers().into_iter().filter(|node| self.is_voter(*node)).count();
        require(voters > 1 && self.can_spare(old), "three voters")?;
        // A voter that is about to leave is no successor.
        require(!self.state(old).members.is_joint(), "a configuration that is not joint")?;

        let node = self.follower(Self::is_voter, "a second voter")?;
        self.settle()?;
        let rest_suffices =
            self.state(old).members.is_quorum(|it| it != old && it != node && self.members.contains(&it));
        let holds_disk = rest_suffices && self.executor.driver.draws_for(&"drill").coin();
        self.on(node, if holds_disk { Step::HoldWrites } else { Step::HoldApplies })?;
        self.shut_down(old)?;

        let operation = "hand over to a node that can serve".to_string();
        let within = self.times.election_min;
        self.demand(self.leader != node, old, Facts::OperationNotDone { operation, within })?;

        self.on(node, if holds_disk { Step::ReleaseWrites } else { Step::ReleaseApplies })?;
        self.restart(old)?;
        self.settle()?;
        self.all_requests()
    }

    fn require_hand_over(&self) -> Result<(), Abort> {
        self.require_equal_priorities()?;
        require(self.all_have(|raft| raft.transfer_on_shutdown), "`transfer_on_shutdown`")?;

        // A dial to a machine that is off arrives with its retransmission. The node may campaign before that.
        let is_reached = !self.sim().is_listening(self.leader)
            || RETRANSMISSION.plus(self.times.heartbeat).plus(self.times.round_trip)
                < self.times.election_min;
        require(
            is_reached || self.all_have(|raft| raft.pre_vote),
            "`pre_vote`, or an election timeout that outlasts a TCP retransmission",
        )
    }

    /// Returns when a hand-over begins. A leader that chooses its successor waits for an entry to be applied.
    fn after_choice(&self) -> VirtualTime {
        self.sim().now().after(self.times.waiting.times(2 * u64::from(self.has(Feature::HandOver))))
    }

    fn shut_down(&mut self, node: ProcessId) -> Result<(), Abort> {
        let began = self.after_choice();
        self.on(node, Step::Shutdown)?;
        self.members.retain(|member| *member != node);
        if node == self.leader { self.await_successor(began) } else { Ok(()) }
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

        let to = Target::Node(old.0);
        let changes = MemberChanges(vec![MemberChange::Remove(Target::Node(old.0))]);
        self.executor.step(&Step::Change(Change {
            to,
            changes,
            transition: Transition::Auto,
            expect: Answer::Any,
        }))?;
        // Clients do not stop for it. The leader finishes their commands first, so slow ones would be an
        // excuse.
        if self.times.waiting <= self.times.round_trip.times(2) {
            self.propose()?;
        }

        self.await_successor(self.after_choice())?;
        self.crash(old)?;
        self.all_requests()
    }

    /// Voters refuse a successor of lower priority, by design.
    pub(super) fn require_equal_priorities(&self) -> Result<(), Abort> {
        let priority = self.options(self.leader).priority;
        require(self.all_have(|raft| raft.priority == priority), "equal priorities")
    }

    pub(super) fn ask_for_transfer(&mut self, successor: ProcessId) -> Result<(), Abort> {
        let from = Target::Node(self.leader.0);
        let to = Target::Node(successor.0);
        Ok(self.executor.step(&Step::Transfer(Transfer { from, to, expect: Answer::Any }))?)
    }

    /// Waits until another node leads, at most for the shortest election timeout since the change `began`.
    fn await_successor(&mut self, began: VirtualTime) -> Result<(), Abort> {
        let within = self.times.election_min;
        self.await_successor_until(began.after(within), Facts::NoSuccessor { within })
    }

    /// Waits until another node leads, and fails with the facts `late` at the deadline.
    pub(super) fn await_successor_until(&mut self, deadline: VirtualTime, late: Facts) -> Result<(), Abort> {
        let old = self.leader;
        let followers = self.followers();
        let successor =
            |sim: &Cluster<'_>| followers.iter().copied().find(|node| state_of(sim, *node).leads());

        if successor(self.sim()).is_none() && self.sim().now() < deadline {
            self.executor.driver.run_to(deadline, |sim| successor(sim).is_some())?;
        }
        let new = if self.sim().now() < deadline { successor(self.sim()) } else { None };
        if let Some(new) = new {
            self.leader = new;
            self.term = self.state(new).term;
        }
        self.demand(new.is_some(), old, late)?;

        // With a small `snapshot_keep`, a follower that lacks one entry may need a whole snapshot before it
        // can help to commit.
        let base = self.state(self.leader).log.base();
        let can_help =
            |sim: &Cluster<'_>| followers.iter().all(|node| state_of(sim, *node).log.last_index() >= base);
        if !can_help(self.sim()) {
            self.wait(self.catch_up_time(), can_help)?;
        }
        Ok(())
    }
}
