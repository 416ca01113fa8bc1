//! Whether a follower could serve clients: it watches its disk and its state machine, and tells the leader.

use super::RaftNode;
use super::append::AppendRequest;
use crate::message::{AppendResult, FlaggedRound};
use crate::step::Outputs;
use crate::types::{LocalTime, LogIndex, NodeId};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Health {
    disk: StallDetector,
    machine: StallDetector,
    /// Set if the leader of this term has asked for a successor.
    pub(super) offer: Option<Offer>,
}

/// How far something had come when it was first seen with work left, and when that was.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct StallDetector(Option<(u64, LocalTime)>);

impl StallDetector {
    /// Notes how far it has come, if it has work left.
    fn look(&mut self, reached: Option<u64>, now: LocalTime) {
        if self.0.map(|(before, _)| before) != reached {
            self.0 = reached.map(|reached| (reached, now));
        }
    }

    /// Returns for how many nanoseconds it has made no progress.
    fn waited(self, reached: Option<u64>, now: LocalTime) -> u64 {
        self.0.filter(|(before, _)| Some(*before) == reached).map_or(0, |(_, since)| now.since(since))
    }
}

/// An offer to lead, which the node sends once it has stored and applied the entry at `index`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Offer {
    to: NodeId,
    round: FlaggedRound,
    index: LogIndex,
    is_sent: bool,
}

impl RaftNode {
    /// Returns how far the disk and the state machine have come, each only if it has work left.
    #[inline]
    fn unfinished(&self) -> [Option<u64>; 2] {
        let is_applying = self.host_applied_index < self.applied_index && self.options.needs_applied();
        [self.durability.waits_after().map(|write| write.0), is_applying.then_some(self.host_applied_index.0)]
    }

    /// Looks at the disk and the state machine, and flags the round of a heartbeat if one of them is stuck.
    #[inline]
    pub(super) fn watch_health(&mut self, round: &mut FlaggedRound) {
        if self.unfinished() != [None; 2] && self.look_at_health() {
            round.set_stuck();
        }
    }

    /// Notes how far both have come, and returns whether one is stuck.
    #[inline(never)]
    fn look_at_health(&mut self) -> bool {
        let [disk, machine] = self.unfinished();
        self.health.disk.look(disk, self.now);
        self.health.machine.look(machine, self.now);
        self.is_stuck()
    }

    /// Returns whether the disk or the state machine has made no progress for the shortest election timeout.
    pub(super) fn is_stuck(&self) -> bool {
        let waited = self.health.disk.waited(self.unfinished()[0], self.now);
        waited >= self.options.election_timeout_ns.0 || self.is_machine_stuck()
    }

    fn is_machine_stuck(&self) -> bool {
        self.health.machine.waited(self.unfinished()[1], self.now) >= self.options.election_timeout_ns.0
    }

    /// Returns whether a read at this follower would wait for long.
    pub(super) fn is_behind(&self) -> bool {
        let incoming = self.incoming_snapshot.as_ref();
        self.is_machine_stuck() || incoming.is_some_and(|incoming| incoming.index() > self.commit_index)
    }

    /// Notes that the leader looks for a successor, and removes [`crate::SUCCESSION`] from the round.
    #[cold]
    #[inline(never)]
    pub(super) fn note_search(&mut self, request: &mut AppendRequest) {
        request.round.clear_succession();
        let AppendRequest { from: to, round, leader_commit: index, .. } = *request;
        self.health.offer = Some(Offer { to, round, index, is_sent: false });
    }

    /// Tells the leader that this node can take over, if it has asked and that is so.
    #[inline]
    pub(super) fn offer_if_ready(&mut self, out: &mut Outputs) {
        if self.health.offer.is_some() {
            self.send_offer(out);
        }
    }

    #[cold]
    #[inline(never)]
    fn send_offer(&mut self, out: &mut Outputs) {
        let Some(Offer { to, mut round, index, is_sent: false }) = self.health.offer else { return };
        let applied = if self.options.needs_applied() { self.host_applied_index } else { self.applied_index };
        if applied >= index && self.durability.durable_index() >= index {
            self.health.offer = Some(Offer { to, round, index, is_sent: true });
            round.set_succession();
            self.respond(to, round, AppendResult::Accepted { match_index: index }, out);
        }
    }
}
