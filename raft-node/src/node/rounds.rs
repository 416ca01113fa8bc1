//! Rounds: whether a quorum still followed this leader at some moment (thesis §6.4), and how long no other
//! leader can be elected.
//!
//! A leader numbers its rounds, sends the number with every message, and gets it back in the responses. When
//! a quorum has answered a round, that round and all earlier ones are confirmed.

use super::RaftNode;
use crate::message::NO_ROUND;
use crate::role::{Leader, Role};
use crate::step::Outputs;

/// How many rounds the leader remembers with their start times.
///
/// If more rounds start before the first is answered, the later ones are not remembered. A lease that starts
/// a little earlier is still valid; if the leader forgot the oldest round instead, a steady stream of reads
/// could keep it from ever getting a lease.
const ROUNDS_MAX: usize = 64;

impl RaftNode {
    /// Starts a round, and returns its number. A response to anything sent from now on shows that this node
    /// led at this moment.
    pub(super) fn begin_round(&mut self) -> u64 {
        let Role::Leader(leader) = &mut self.role else { return NO_ROUND };
        leader.round += 1;
        if let Some(own) = self.position {
            leader.progress[own].round = leader.round;
            leader.progress[own].lease_round = leader.round;
        }
        if self.options.lease_reads && leader.rounds.len() < ROUNDS_MAX {
            leader.rounds.push_back((leader.round, self.now));
        }
        leader.round
    }

    /// Renews the lease and releases reads, after a response or after a round that needs no other node.
    #[inline]
    pub(super) fn on_round_progress(&mut self, out: &mut Outputs) {
        let Role::Leader(leader) = &self.role else { return };
        if !leader.rounds.is_empty() {
            self.renew_lease();
        }
        self.release_reads(out);
    }

    fn renew_lease(&mut self) {
        bug_hook!(self.renew_lease());
        let Role::Leader(Leader { progress, rounds, lease_start, .. }) = &mut self.role else { return };
        let supported = progress.iter().map(|progress| progress.lease_round);
        let Some((oldest, _)) = rounds.front() else { return };
        let Some(confirmed) = self.members.quorum_value(supported, oldest.saturating_sub(1)) else { return };
        while let Some((round, start)) = rounds.front().copied()
            && round <= confirmed
        {
            *lease_start = Some(start);
            rounds.pop_front();
        }
    }

    /// Returns the latest round that a quorum has answered, if it is at least `round`.
    pub(super) fn confirmed_round(&self, round: u64) -> Option<u64> {
        bug_hook!(self.confirmed_round());
        let Role::Leader(Leader { progress, .. }) = &self.role else { return None };
        let rounds = progress.iter().map(|progress| progress.round);
        self.members.quorum_value(rounds, round.saturating_sub(1))
    }

    /// Returns whether no other node can lead now, by the clocks (thesis §6.4.1).
    pub(super) fn has_lease(&self) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        bug_hook!(self.has_lease(leader));
        leader.may_use_lease() && self.is_within_lease(leader)
    }

    pub(crate) fn is_within_lease(&self, leader: &Leader) -> bool {
        self.options.lease_reads
            && leader.lease_start.is_some_and(|start| self.now.since(start) < self.options.lease_ns())
    }

    /// Steps down if no quorum was heard within the longest election timeout, because another leader may have
    /// been elected (thesis §6.2). Without the option, only tells the followers. Returns whether the node
    /// still leads.
    pub(super) fn check_quorum(&mut self, out: &mut Outputs) -> bool {
        bug_hook!(self.check_quorum());
        let Role::Leader(leader) = &mut self.role else { return false };
        let longest = self.options.election_timeout_ns.1;
        let active = leader.progress.iter().enumerate().map(|(position, progress)| {
            Some(position) == self.position || self.now.since(progress.heard_at) <= longest
        });
        leader.lacks_quorum =
            !active.clone().all(|is_active| is_active) && self.members.quorum_value(active, false).is_none();
        let steps_down = leader.lacks_quorum && self.options.check_quorum;
        if steps_down {
            self.become_follower(None, out);
        }
        !steps_down
    }
}
