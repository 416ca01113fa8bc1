//! The rules of PreVote (thesis §9.6). `votes.rs` has those that it shares with a real vote.
//!
//! - A node starts an election only after a quorum has granted its pre-vote.
//! - A pre-vote changes no term.
//! - A node answers a stale leader with its higher term. Its pre-votes do not, so it might never rejoin.

use super::{Arrival, ArrivalKind, NodeStep, Peer};
use seaworthy_record::record::Role;
use seaworthy_record::violation::Facts;
use sim_core::ProcessId;

impl NodeStep<'_> {
    /// Permission: a node becomes a candidate only with the pre-votes of a quorum.
    pub(crate) fn check_pre_votes(&mut self, term: u64) {
        // A candidate may try again at once, and the first election can disturb no leader.
        let is_new = matches!(self.node.role, Role::Follower | Role::PreCandidate);
        let has_had_leader = self.cluster.winners_after(0).next().is_some();
        let is_bound = self.own.protocol.pre_vote && self.is_exact() && !self.is_prompted();

        let has_granted = |peer: &Peer| peer.has_pre_voted;
        if is_bound && is_new && has_had_leader && self.is_settled() && !self.is_quorum(has_granted) {
            self.suspect(Facts::ElectionWithoutPreVotes { term, granted: self.those(has_granted) });
        }
        for peer in &mut self.own.peers {
            peer.has_pre_voted = false;
        }
    }

    /// Permission: a node does not take the term that a pre-vote only asks about.
    pub(crate) fn take_term(&mut self, term: u64) {
        if let Some(Arrival { from, term: asked, kind: ArrivalKind::Hypothetical, .. }) = self.arrival()
            && term == asked
            && term > self.own.heard_term
            && self.is_exact()
            && self.own.clock.is_idle(self.stamp.at)
            && !self.node.leads()
        {
            self.suspect(Facts::TermFromPreVote { from, term });
        }
    }

    /// Duty: a pre-candidate answers a stale leader, if its other messages do not depose that leader.
    #[cold]
    pub(crate) fn receive_old_term(&mut self, leader: ProcessId, term: u64) {
        let record = self.stamp.number;
        let reminded_in = self.peer(leader).as_leader.reminded_in;
        let is_heard = self.shared.links.has_news(self.id, leader, reminded_in);
        let still_leads = self.cluster.nodes[leader.index()].leader_of == Some(term);
        if self.own.protocol.pre_vote && self.node.role == Role::PreCandidate && is_heard && still_leads {
            self.peer(leader).as_leader.reminded_in = record;
            self.demand_answer(leader, term);
        }
    }
}
