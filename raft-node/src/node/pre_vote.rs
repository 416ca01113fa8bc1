//! Pre-votes: asking whether an election would succeed before starting one (thesis §9.6).
//!
//! A pre-vote changes nothing at the voter, which does not remember it. A refusal carries the voter's term,
//! and a candidate that lags behind adopts it: otherwise a node with the better log and the lower term could
//! never be elected (etcd #8243, #8501; openraft #1796).

use super::RaftNode;
use crate::membership::quorum::VoteOutcome;
use crate::message::Message;
use crate::role::{Follower, Poll, Role};
use crate::step::{Output, Outputs};
use crate::types::{LogIndex, NodeId, Term};

impl RaftNode {
    /// Asks all other voters. Forgets the leader and all earlier answers (etcd #8334).
    pub(super) fn start_pre_vote(&mut self, out: &mut Outputs) {
        self.set_role(Role::PreCandidate(Poll::default()), out);
        let request = Message::PreVote {
            term: self.hard_state.term.next(),
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            priority: self.options.priority,
        };
        for voter in self.members.other_voters(self.id) {
            // This message promises nothing, so it need not wait for a write.
            out.push(Output::Send { to: voter, message: request.clone() });
        }
        if let Some(position) = self.position {
            self.count_pre_vote(position, true, out);
        }
    }

    pub(super) fn on_pre_vote(
        &mut self,
        from: NodeId,
        term: Term,
        last: (Term, LogIndex),
        priority: i64,
        out: &mut Outputs,
    ) {
        let has_vote =
            term > self.hard_state.term || (term == self.hard_state.term && self.may_vote_for(from));
        if has_vote && self.may_lead(last, priority) {
            out.push(Output::Send { to: from, message: Message::PreVoteResponse { term, granted: true } });
        } else {
            let refusal = Message::PreVoteResponse { term: self.hard_state.term, granted: false };
            self.send_when_durable(from, refusal, out);
        }
    }

    /// Returns whether the candidate could get this node's vote in the current term.
    fn may_vote_for(&self, candidate: NodeId) -> bool {
        match (self.hard_state.vote, &self.role) {
            (Some(voted_for), _) => voted_for == candidate,
            (None, Role::Follower(Follower { leader })) => leader.is_none(),
            (None, Role::PreCandidate(_)) => true,
            (None, Role::Candidate(_) | Role::Leader(_)) => false,
        }
    }

    pub(super) fn on_pre_vote_response(
        &mut self,
        from: NodeId,
        term: Term,
        granted: bool,
        out: &mut Outputs,
    ) {
        // A pre-vote for another term than the next was requested in an earlier term. Responses to two
        // pre-votes of one term are not told apart: the worst result is an election that is lost, or not
        // started.
        if granted && term != self.hard_state.term.next() {
            return;
        }
        if let Some(position) = self.members.position(from) {
            self.count_pre_vote(position, granted, out);
        }
    }

    fn count_pre_vote(&mut self, position: usize, granted: bool, out: &mut Outputs) {
        let Role::PreCandidate(poll) = &mut self.role else { return };
        match poll.count(&self.members, position, granted) {
            VoteOutcome::Pending => {}
            // Meanwhile, the answer to a read may have shown that the loss of its vote is committed.
            VoteOutcome::Won if self.may_campaign() => self.become_candidate(false, out),
            VoteOutcome::Won | VoteOutcome::Lost => self.become_follower(None, out),
        }
    }
}
