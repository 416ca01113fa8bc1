//! **Round trips**: no operation waits for a timer, or for a message that it does not need.
//!
//! Every message takes one *hop*, which is far shorter than any timer, and a write takes no time. The
//! duration of an operation on a cluster at rest is then the length of its longest chain of messages.

use super::bounds::LARGE;
use super::{Abort, HealthyCluster, require};
use crate::driver::liveness::{healed_disk, healed_link};
use crate::observers::state_of;
use seaworthy_node::Feature;
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{Answer, HandOver, MemberChange, ReadKind, Step, Target, Transition};
use sim_core::record::MarkKind;
use sim_core::{DiskQuality, Fault, InFlight, Latency, LinkQuality, ProcessId, Span};

const HOPS_PER_HEARTBEAT: u64 = 100;

/// The hops of a request and its answer.
const ROUND_TRIP: u64 = 2;

/// The hops of a TimeoutNow and the votes.
const ELECTION: u64 = 1 + ROUND_TRIP;

/// The hops in which a leader finds a voter that has applied its log, and that voter is elected.
const SUCCESSION: u64 = ROUND_TRIP + ELECTION;

impl HealthyCluster<'_, '_> {
    pub(super) fn round_trips(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::RoundTrips)?;
        require(self.times.waiting == self.times.batch, "a state machine without `apply_delay`")?;
        // A link that keeps its order adds nanoseconds.
        require(self.hop() >= Span::from_micros(1), "a `heartbeat` of at least 100us")?;

        self.settle()?;
        self.set_counting(true)?;
        self.write()?;
        self.count_requests()?;
        self.count_repair()?;
        if !self.state(self.leader).members.is_joint() {
            self.count_transfers()?;
            self.count_changes()?;
        }
        self.settle()?;
        self.set_counting(false)
    }

    fn hop(&self) -> Span {
        Span::from_nanos(self.times.heartbeat.nanos() / HOPS_PER_HEARTBEAT)
    }

    /// Returns a time in which `count` hops fit, and no more.
    fn hops(&self, count: u64) -> Span {
        Span::from_nanos(self.hop().times(2 * count + 1).nanos() / 2)
    }

    /// Sets the links and disks for this drill, or for the others.
    fn set_counting(&mut self, counts: bool) -> Result<(), Abort> {
        let hop = self.hop();
        let driver = &mut self.executor.driver;
        let mut quality = self.times.link(healed_link(driver));
        if counts {
            driver.annotate(MarkKind::Action, format_args!("each message takes {hop}, and a write no time"));
            quality = LinkQuality { latency: Latency::Constant(hop), fifo: true, ..quality };
        }

        for process in self.members.iter().copied() {
            for to in self.members.iter().copied().filter(|to| *to != process) {
                driver.inject(&Fault::SetQuality { from: process, to, quality })?;
            }
            let mut disk = self.times.disk(healed_disk(driver, process));
            if counts {
                let none = Latency::Constant(Span::ZERO);
                disk = DiskQuality { write: none, sync: none, notice: none, ..disk };
            }
            driver.inject(&Fault::SetDisk { process, quality: Box::new(disk) })?;
        }
        self.pass(self.times.round_trip)
    }

    fn count_requests(&mut self) -> Result<(), Abort> {
        self.settle()?;
        for kind in [ReadKind::ReadIndex, ReadKind::Lease] {
            self.read(self.leader, kind, self.hops(ROUND_TRIP))?;
        }
        if self.has(Feature::FollowerReads) {
            for node in self.followers() {
                self.read(node, ReadKind::Follower, self.hops(2 * ROUND_TRIP))?;
            }
        }

        for bytes in [None, Some(LARGE)] {
            self.count_write(self.leader, bytes, ROUND_TRIP)?;
            self.settle()?;
        }
        if let Some(node) = self.any_follower(|cluster, node| cluster.options(node).forward_proposals) {
            self.count_write(node, None, 1 + ROUND_TRIP)?;
        }
        Ok(())
    }

    fn count_write(&mut self, at: ProcessId, bytes: Option<u32>, hops: u64) -> Result<(), Abort> {
        let leader = self.leader;
        let last = self.state(leader).log.last_index();
        let within = self.hops(hops).plus(self.times.batch);
        self.propose_at(at, bytes)?;
        let is_served = self.wait(within, |sim| state_of(sim, leader).applied > last)?;
        self.demand(is_served, leader, Facts::WriteNotServed { within })
    }

    /// Lets a follower miss a write. One heartbeat must be enough to start its repair.
    fn count_repair(&mut self) -> Result<(), Abort> {
        let Some(process) = self.any_follower(Self::can_spare) else { return Ok(()) };
        self.settle()?;
        self.executor.driver.inject(&Fault::Isolate { process, in_flight: InFlight::Drop })?;
        self.count_write(self.leader, None, ROUND_TRIP)?;
        self.on(process, Step::Reconnect)?;
        self.executor.driver.sim.timer(self.leader, crate::adapter::HEARTBEAT).fire();

        let last = self.state(self.leader).log.last_index();
        let within = self.hops(ROUND_TRIP * (self.lag() + 4)).plus(self.times.batch);
        let has_all = self.wait(within, |sim| state_of(sim, process).applied >= last)?;
        self.demand(has_all, process, Facts::LagsWithoutLoad { within })
    }

    fn count_transfers(&mut self) -> Result<(), Abort> {
        let first = self.leader;
        let can_transfer = self.has(Feature::Transfer) && self.require_equal_priorities().is_ok();
        let Some(second) = self.any_follower(Self::is_voter) else { return Ok(()) };
        if !can_transfer {
            return Ok(());
        }

        // A new leader first probes its followers.
        self.settle()?;
        self.ask_for_transfer(second)?;
        self.count_election("hand over to the node that it was given", ELECTION, &[second])?;
        self.read(second, ReadKind::ReadIndex, self.hops(2 * ROUND_TRIP))?;

        self.settle()?;
        self.propose()?;
        self.ask_for_transfer(first)?;
        self.count_election("hand over during a write", ROUND_TRIP + ELECTION, &[first])?;
        self.commit_in_term()?;

        if self.has(Feature::HandOver) {
            self.count_hand_over(&[second])?;
            self.count_hand_over(&self.followers())?;
        }
        Ok(())
    }

    /// Has a new leader commit an entry, however much its followers lack.
    fn commit_in_term(&mut self) -> Result<(), Abort> {
        self.propose()?;
        self.settle()
    }

    fn count_hand_over(&mut self, successors: &[ProcessId]) -> Result<(), Abort> {
        self.settle()?;
        let from = Target::Node(self.leader.0);
        let among = Target::nodes(successors.iter().map(|node| node.0));
        self.executor.step(&Step::HandOver(HandOver { from, among, expect: Answer::Any }))?;
        self.count_election("hand over to a node of its choice", ROUND_TRIP + SUCCESSION, successors)?;
        self.count_write(self.leader, None, 2 * ROUND_TRIP)
    }

    /// Waits until one of the `successors` leads.
    fn count_election(&mut self, operation: &str, hops: u64, successors: &[ProcessId]) -> Result<(), Abort> {
        let old = self.leader;
        let within = self.hops(hops);
        let facts = || Facts::OperationNotDone { operation: operation.into(), within };
        self.await_successor_until(self.sim().now().after(within), facts())?;
        self.demand(successors.contains(&self.leader), old, facts())
    }

    /// Demotes and removes a follower and the leader, with each transition.
    fn count_changes(&mut self) -> Result<(), Abort> {
        let transitions = [
            (Transition::Auto, Feature::ConfigurationChanges),
            (Transition::Implicit, Feature::JointConsensus),
            (Transition::Explicit, Feature::ExplicitJoint),
        ];

        for (transition, feature) in transitions {
            for stays in [true, false] {
                if !self.has(feature) || (stays && !self.has(Feature::Learners)) {
                    continue;
                }
                let Some(follower) = self.any_follower(Self::can_leave) else { return Ok(()) };
                self.leave_and_return(follower, stays, transition)?;
                if self.options(self.leader).step_down_on_removal && self.require_equal_priorities().is_ok() {
                    self.leave_and_return(self.leader, stays, transition)?;
                }
            }
        }
        Ok(())
    }

    /// Takes the vote of a node and gives it back. Meanwhile it `stays` as a learner, or is no member.
    fn leave_and_return(
        &mut self,
        node: ProcessId,
        stays: bool,
        transition: Transition,
    ) -> Result<(), Abort> {
        let leave = if stays { MemberChange::AddLearner } else { MemberChange::Remove };
        let hops = self.begin_change(leave(Target::Node(node.0)), transition)?;
        self.members.retain(|member| stays || *member != node);
        if node == self.leader {
            self.count_succession(hops)?;
        } else {
            self.count_change("take the vote of a follower", hops)?;
        }
        self.require_vote(node, false)?;

        let join = MemberChange::AddVoter(Target::Node(node.0));
        if stays {
            let hops = self.begin_change(join, transition)?;
            self.count_change("make a learner a voter", hops)?;
        } else {
            // It may need a snapshot first, so its hops are not counted.
            self.begin_change(join, Transition::Auto)?;
            self.members.push(node);
        }
        self.settle()?;
        self.require_vote(node, true)
    }

    /// Makes all requests for a change. Returns the hops from the last request to the last commit.
    fn begin_change(&mut self, change: MemberChange, transition: Transition) -> Result<u64, Abort> {
        self.settle()?;
        self.change(change, transition)?;
        match transition {
            Transition::Auto => Ok(ROUND_TRIP),
            Transition::Implicit => Ok(2 * ROUND_TRIP),
            Transition::Explicit => {
                self.count_change("enter a joint configuration", ROUND_TRIP)?;
                self.settle()?;
                self.leave_joint()?;
                Ok(ROUND_TRIP)
            }
        }
    }

    fn count_change(&mut self, operation: &str, hops: u64) -> Result<(), Abort> {
        let leader = self.leader;
        let within = self.hops(hops);
        self.pass(within)?;
        let is_done = self.state(leader).members_index <= self.state(leader).commit;
        self.demand(is_done, leader, Facts::OperationNotDone { operation: operation.into(), within })
    }

    /// Waits for the successor of a leader that loses its vote in `hops`, while one state machine hangs.
    fn count_succession(&mut self, hops: u64) -> Result<(), Abort> {
        let mut successors = self.followers();
        successors.retain(|node| self.is_voter(*node));
        // Back pressure could hold up a second entry.
        let may_hang = self.has(Feature::HandOver) && successors.len() > 1 && hops == ROUND_TRIP;
        let stuck = self.any_follower(|cluster, node| {
            let abilities = cluster.executor.driver.kinds[node].abilities();
            may_hang && cluster.is_voter(node) && !abilities.owns_state_machine
        });
        successors.retain(|node| Some(*node) != stuck);

        if let Some(node) = stuck {
            self.on(node, Step::HoldApplies)?;
        }
        self.count_election("hand over to a node that can serve", hops + SUCCESSION, &successors)?;
        if let Some(node) = stuck {
            self.on(node, Step::ReleaseApplies)?;
        }
        self.commit_in_term()
    }

    fn require_vote(&mut self, node: ProcessId, has_vote: bool) -> Result<(), Abort> {
        let is_done = self.is_voter(node) == has_vote && !self.state(self.leader).members.is_joint();
        let operation = "change the configuration as it was asked".into();
        self.demand(
            is_done,
            self.leader,
            Facts::OperationNotDone { operation, within: self.hops(2 * ROUND_TRIP) },
        )
    }
}
