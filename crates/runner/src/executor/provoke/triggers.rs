//! Brings about the states that a chain reacts to: starts an operation, and waits for a random stage of it.
//!
//! Waiting for the state to occur by itself would spend most of a run on heartbeats. Leases would also expire
//! during the wait.

use super::nodes::{target, these};
use super::reactions::Direction;
use super::traffic::{committed, elections};
use super::{Chain, InvolvedNodes};
use crate::driver::Halt;
use crate::observers::state_of;
use seaworthy_record::record::MESSAGE_KINDS;
use seaworthy_scenario::{
    Answer, Change, LeaveJoint, MemberChange, MemberChanges, Reaction, Step, Transfer, Transition, Trigger,
};
use sim_core::{InFlight, MessageId, ProcessId, Span};

/// A point in an operation.
#[derive(Clone, Copy)]
enum Stage {
    Begun,
    /// A message of this kind is in flight.
    Sent(&'static str),
    Committed,
    Elected,
}

use Stage::{Begun, Committed, Elected, Sent};

const ACKNOWLEDGED: Stage = Sent("AppendEntriesResponse");
const VOTED: Stage = Sent("RequestVoteResponse");

/// The most commands of a write, and the number of reads of a read. Each entry is equally likely.
const WRITE_SIZES: [u64; 3] = [1, 3, 8];
const READ_SIZES: [u32; 4] = [1, 1, 2, 6];

/// The number of nodes in one configuration change, with its weight.
const CHANGE_SIZES: [(u32, u32); 3] = [(1, 3), (2, 2), (3, 1)];

/// The weight of adding a voter. Adding a learner and removing a node have 1 each.
const ADD_VOTER_WEIGHT: u32 = 3;

/// The nodes involved in a trigger; none if it is not possible now.
pub(super) type Triggered = Result<Option<InvolvedNodes>, Halt>;

impl Chain<'_, '_> {
    pub(super) fn trigger(&mut self, trigger: Trigger) -> Triggered {
        self.send_traffic()?;

        let leaders = self.nodes(|node| self.runs(node) && self.state(node).leads());
        match (trigger, self.one_of(&leaders)) {
            (Trigger::Election, _) => self.election(),
            (Trigger::NewLeader, _) => self.new_leader(),
            (Trigger::TwoLeaders, _) => self.two_leaders(),
            (Trigger::Restart, _) => self.restart(),
            (Trigger::OldMessage, _) => self.old_message(),

            (_, None) => Ok(None),
            (Trigger::Write, Some(leader)) => {
                let most = *self.draws.pick(&WRITE_SIZES);
                self.write(leader, most)?;
                self.reach(leader, &[Begun, ACKNOWLEDGED, Committed])
            }
            (Trigger::Read, Some(leader)) => self.reading(leader),
            (Trigger::Transfer, Some(leader)) => {
                self.transfer(leader, &[Begun, Sent("TimeoutNow"), Sent("RequestVote"), VOTED])
            }
            (Trigger::Snapshot, Some(_)) => self.snapshot(),
            (Trigger::Change, Some(leader)) => self.change(leader),
            (Trigger::Comeback, Some(leader)) => self.comeback(leader),
        }
    }

    /// Waits for one of the stages of an operation of `node`, or until that seems not to come.
    fn reach(&mut self, node: ProcessId, stages: &[Stage]) -> Triggered {
        self.reach_within(self.round_trip.times(3), node, stages)
    }

    fn reach_within(&mut self, limit: Span, node: ProcessId, stages: &[Stage]) -> Triggered {
        let mut peer = self.any_node();
        let commit_before = committed(self.sim());
        let elections_before = elections(self.sim());

        match *self.draws.pick(stages) {
            Begun => {}
            Committed => {
                self.wait(limit, &|sim| committed(sim) > commit_before)?;
            }
            Elected => {
                self.wait(limit, &|sim| elections(sim) > elections_before)?;
            }
            Sent(name) => {
                let kind =
                    MESSAGE_KINDS.iter().position(|kind| *kind == name).expect("it is a kind of message");
                let fits =
                    |id: &MessageId| usize::from(id.kind) == kind && (id.from == node || id.to == node);
                self.wait(limit, &|sim| sim.newest_in_flight(fits).is_some())?;
                peer = self
                    .sim()
                    .newest_in_flight(fits)
                    .map_or(peer, |id| if id.from == node { id.to } else { id.from });
            }
        }

        Ok(Some(InvolvedNodes { node, peer }))
    }

    fn election(&mut self) -> Triggered {
        let followers = self.nodes(|node| self.runs(node) && !self.state(node).leads());
        let Some(node) = self.one_of(&followers) else { return Ok(None) };
        self.step(&Step::Campaign(target(&[node])))?;
        let first = if self.executor.driver.scenario.raft.pre_vote { Sent("PreVoteResponse") } else { VOTED };
        self.reach(node, &[Begun, first, Sent("RequestVote"), VOTED])
    }

    /// Lets nodes campaign again and again, so that one wins as early as the voters allow.
    pub(super) fn elect(&mut self) -> Triggered {
        let before = elections(self.sim());
        let old = self.leader();
        let deadline = self.sim().now().after(self.timeout);
        let pause =
            self.round_trip.plus(self.draws.span(Span::ZERO, self.executor.driver.scenario.raft.heartbeat));

        while self.sim().now() < deadline {
            // A node with a bug may win although it should not.
            let tries_any = self.draws.one_in(6);
            let able = self.nodes(|node| {
                self.runs(node) && !self.state(node).leads() && (tries_any || self.can_win(node))
            });
            match self.one_of(&able) {
                Some(node) => self.step(&Step::Campaign(target(&[node])))?,
                None if self.repair_one()? => continue,
                None => break,
            };

            if self.wait(pause, &|sim| elections(sim) > before)? {
                let peer = old.unwrap_or(self.focus);
                return Ok(self.leader().map(|node| InvolvedNodes { node, peer }));
            }
        }
        Ok(None)
    }

    pub(super) fn new_leader(&mut self) -> Triggered {
        let Some(old) = self.leader().filter(|old| self.can_win(*old)) else { return self.elect() };
        // With `check_quorum`, a leader that is followed cannot be voted out.
        let is_protected = self.executor.driver.scenario.raft.check_quorum;
        if (is_protected || self.draws.coin()) && self.transfer(old, &[Elected])?.is_some() {
            return Ok(self.leader().map(|node| InvolvedNodes { node, peer: old }));
        }
        self.elect()
    }

    fn two_leaders(&mut self) -> Triggered {
        if let Some(old) = self.leader() {
            let hearing = self.nodes(|node| self.carries(old, node));
            if self.state(old).members.is_quorum(|node| hearing.contains(&node)) {
                let side = self.minority_with(old);
                self.separate(&side, Direction::Both)?;
            }
            if self.draws.coin() {
                self.write(old, 3)?;
            }
            // A late message may be all that the others need.
            if self.triggers.contains(&Trigger::OldMessage) && self.draws.coin() {
                self.react(Reaction::Deliver, self.focus)?;
            }
        }

        let Some(InvolvedNodes { node, peer: old }) = self.elect()? else { return Ok(None) };
        self.reach(node, &[Begun, Committed, Committed, Committed])?;
        self.send_traffic()?;
        Ok(Some(InvolvedNodes { node: old, peer: node }))
    }

    fn reading(&mut self, leader: ProcessId) -> Triggered {
        let followers = self.nodes(|node| self.runs(node) && node != leader);
        let node = match self.one_of(&followers) {
            Some(follower) if self.draws.coin() => follower,
            _ => leader,
        };
        self.traffic.allow_reads();
        for _ in 0..*self.draws.pick(&READ_SIZES) {
            self.read(node)?;
        }
        let answered = if self.state(node).leads() { ACKNOWLEDGED } else { Sent("ReadIndexResponse") };
        self.reach(node, &[Begun, answered, answered])
    }

    fn transfer(&mut self, leader: ProcessId, stages: &[Stage]) -> Triggered {
        let others = self.nodes(|node| node != leader && self.state(leader).members.contains(node));
        let Some(peer) = self.one_of(&others) else { return Ok(None) };
        if !self.step(&Step::Transfer(Transfer {
            from: target(&[leader]),
            to: target(&[peer]),
            expect: Answer::Any,
        }))? {
            return Ok(None);
        }
        self.reach(peer, stages)?;
        Ok(Some(InvolvedNodes { node: leader, peer }))
    }

    /// Lets a follower miss entries that the leader then compacts.
    fn snapshot(&mut self) -> Triggered {
        let Some(leader) = self.leader() else { return Ok(None) };
        let others = self.nodes(|node| node != leader && self.state(leader).members.contains(node));
        let Some(node) = self.one_of(&others) else { return Ok(None) };

        let faults = self.repairs.len();
        // Entries that are only held arrive in the end, and then the follower needs no snapshot.
        if self.draws.one_in(8) {
            self.separate(&[node], Direction::Inward)?;
        } else {
            self.cut(target(&self.nodes(|other| other != node)), target(&[node]), InFlight::Keep)?;
        }

        self.write(leader, 3)?;
        let last = self.state(leader).log.last_index();
        self.wait(self.round_trip.times(3), &|sim| state_of(sim, leader).applied >= last)?;
        let has_compacted = self.compact(&[leader])?;

        // An earlier fault may keep the follower away too.
        let kept = if self.draws.coin() { faults } else { 0 };
        for repair in self.repairs.split_off(kept) {
            self.repair(&repair)?;
        }
        if !has_compacted {
            return Ok(None);
        }

        self.write(leader, 1)?;
        // The leader may notice only with its next heartbeat what the follower lacks.
        let limit = self.round_trip.times(3).plus(self.executor.driver.scenario.raft.heartbeat);
        self.reach_within(limit, node, &[Sent("InstallSnapshot"), Sent("InstallSnapshotResponse")])
    }

    /// Gives up to three nodes another part in the configuration, or leaves a joint one.
    fn change(&mut self, leader: ProcessId) -> Triggered {
        let members = self.state(leader).members.clone();
        let to = target(&[leader]);

        let mut nodes = self.nodes(|_| true);
        let mut changes = Vec::new();
        let mut peer = leader;
        for _ in 0..self.choose(CHANGE_SIZES) {
            let Some(node) = self.one_of(&nodes) else { break };
            nodes.retain(|other| *other != node);
            let votes = members.is_voter(node);
            let belongs = members.contains(node);
            let weights =
                [ADD_VOTER_WEIGHT * u32::from(!votes), u32::from(votes || !belongs), u32::from(belongs)];
            let change = [MemberChange::AddVoter, MemberChange::AddLearner, MemberChange::Remove]
                [self.draws.weighted(&weights)];
            changes.push(change(target(&[node])));
            peer = node;
        }

        let transition = *self.draws.pick(&[
            Transition::Auto,
            Transition::Auto,
            Transition::Implicit,
            Transition::Explicit,
        ]);
        let step = if members.is_joint() && !self.draws.one_in(4) {
            Step::LeaveJoint(LeaveJoint { to, expect: Answer::Any })
        } else {
            Step::Change(Change { to, transition, ..Change::of_leader(MemberChanges(changes)) })
        };
        if !self.step(&step)? {
            return Ok(None);
        }

        self.reach(leader, &[Begun, ACKNOWLEDGED, Committed])?;
        Ok(Some(InvolvedNodes { node: leader, peer }))
    }

    fn restart(&mut self) -> Triggered {
        let down = self.nodes(|node| !self.sim().is_up(node));
        let all = self.nodes(|_| true);
        let Some(node) = self.one_of(if down.is_empty() { &all } else { &down }) else { return Ok(None) };
        let nodes = if down.is_empty() { self.widen(node) } else { down };
        if nodes.is_empty() {
            return Ok(None);
        }
        self.step(&Step::Reboot(these(&nodes)))?;
        self.reach(node, &[Begun, Begun, ACKNOWLEDGED])
    }
}
