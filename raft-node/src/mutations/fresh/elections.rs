//! Fresh bugs in elections, pre-votes and CheckQuorum.

use super::{Rules, correctly, values};
use crate::message::Message;
use crate::node::RaftNode;
use crate::quorum::majority;
use crate::role::Role;
use crate::step::Outputs;
use crate::types::{LogIndex, NodeId, Term};

pub(super) struct ShorterLogRefused;

impl Rules for ShorterLogRefused {
    fn may_lead(&self, node: &RaftNode, last: (Term, LogIndex)) -> Option<bool> {
        (last.1 < node.log.last_index()).then_some(false)
    }
}

pub(super) struct VoteComparesCommittedLog;

impl Rules for VoteComparesCommittedLog {
    fn may_lead(&self, node: &RaftNode, last: (Term, LogIndex)) -> Option<bool> {
        (last >= (node.log.term_at(node.commit_index)?, node.commit_index)).then_some(true)
    }
}

pub(super) struct VotesKeptForNextElection;

impl Rules for VotesKeptForNextElection {
    fn become_candidate(&self, node: &mut RaftNode, forced: bool, out: &mut Outputs) -> Option<()> {
        let Role::Candidate(candidate) = &node.role else { return None };
        let poll = candidate.poll.clone();
        correctly(node, |node| node.become_candidate(forced, out));
        if let Role::Candidate(candidate) = &mut node.role {
            candidate.poll = poll;
        }
        Some(())
    }
}

pub(super) struct LateRefusalKeepsLeader;

impl Rules for LateRefusalKeepsLeader {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        _: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::RequestVoteResponse { term, .. } = *message else { return None };
        (term > node.hard_state.term && matches!(node.role, Role::Leader(_))).then(|| {
            node.enter_term(term, out);
            node.durability.hard_state_changed();
        })
    }
}

pub(super) struct CheckQuorumNeedsLearners;

impl Rules for CheckQuorumNeedsLearners {
    fn on_heartbeat_timeout(&self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        let longest = node.options.election_timeout_ns.1;
        let heard = values(node, |id| id != node.id, |progress| node.now.since(progress.heard_at) <= longest);
        let active = 1 + heard.into_iter().filter(|is_heard| *is_heard).count();
        (node.options.check_quorum && active < majority(node.members.len()))
            .then(|| node.become_follower(None, out))
    }
}

pub(super) struct PreVoteClearsVote;

impl Rules for PreVoteClearsVote {
    fn set_role(&self, node: &mut RaftNode, role: &Role) -> Option<()> {
        if matches!(role, Role::PreCandidate(_)) {
            node.hard_state.vote = None;
        }
        None
    }
}
