//! The rules of CheckQuorum.
//!
//! - A leader that hears from no quorum steps down (thesis §6.2).
//! - A follower grants no vote just after a message of a healthy leader, except in a transfer
//!   (thesis §4.2.3).
//! - With the option off, a leader steps down only for a higher term.

use super::NodeStep;
use super::timers::Restart;
use super::votes::Request;
use seaworthy_record::raft::WithoutQuorum;
use seaworthy_record::violation::Facts;
use sim_core::ProcessId;

/// The longest election timeouts that a leader has to notice the loss of its quorum. One that checks once in
/// each timeout needs up to two.
const NOTICE_TIMEOUTS: u64 = 3;

impl NodeStep<'_> {
    /// Duty: a leader that hears from no quorum steps down.
    pub(crate) fn check_quorum(&mut self) {
        // A program declares this for all its operations too.
        let is_bound = self.own.protocol.without_quorum == WithoutQuorum::StepsDown
            && self.shows_roles()
            && (self.has_duties() || !self.is_exact());
        if !self.is_settled() {
            self.own.changed = self.now;
        }

        let within = self.own.timers.longest.times(NOTICE_TIMEOUTS);
        let is_recent = |heard| self.now.since(heard) <= within;
        if is_bound && !is_recent(self.own.changed) && !self.is_quorum(|peer| is_recent(peer.heard)) {
            self.report(Facts::LeadsWithoutQuorum { term: self.node.term, within });
        }
    }

    /// Permission: without CheckQuorum, a leader gives up its term only when it is asked to, or is removed.
    pub(crate) fn step_down(&mut self, term: u64) {
        let is_own_choice = self.node.leader_of == Some(term) && self.own.heard_term <= term;
        if self.own.protocol.without_quorum == WithoutQuorum::Leads
            && is_own_choice
            && self.is_exact()
            && !self.is_prompted()
            && self.is_settled()
            && !self.is_applying()
            && self.node.members.is_voter(self.id)
            && !self.shared.transfers.are_allowed_in(term)
        {
            self.suspect(Facts::NeedlessStepDown { term });
        }
    }

    /// Returns the message of its leader that should keep the node from granting a request of `term`.
    pub(crate) fn leader_against(&self, candidate: ProcessId, term: u64) -> Option<Restart> {
        let restart = self.own.timers.restart?;
        // A description may lack the flag of a transfer.
        let may_be_forced = self.shared.is_administered || self.shared.transfers.are_allowed_in(restart.term);
        let is_rival = !restart.has_voted && restart.from != candidate && term > restart.term;
        let is_bound = self.own.protocol.is_sticky && is_rival && !may_be_forced;
        (is_bound && self.is_healthy(restart.from)).then_some(restart)
    }

    /// Permission: a follower grants no vote within the shortest timeout after a message of its leader.
    pub(crate) fn check_loyalty(&mut self, to: ProcessId, request: &Request) {
        let Some(Restart { from: leader, at, .. }) = request.against else { return };
        let after = self.stamp.at.since(at);
        if after < self.own.timers.earliest() && !self.is_prompted() {
            self.report(Facts::LeaderAbandoned { leader, to, after, is_pre_vote: request.is_pre_vote });
        }
    }
}
