//! Wrong versions of the rules for terms, votes and elections.

use super::Mutation;
use super::helpers::correctly;
use crate::membership::quorum::VoterSet;
use crate::message::Message;
use crate::node::RaftNode;
use crate::role::Role;
use crate::step::{Event, Output, Outputs};
use crate::types::{LogIndex, NodeId, Term};

impl Mutation {
    #[cold]
    pub(crate) fn adopt_term(self, node: &mut RaftNode, term: Term, out: &mut Outputs) -> Option<()> {
        if self == Self::TermNotPersistedOnStepDown {
            node.enter_term(term, out);
            node.become_follower(None, out);
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn vote_for(self, node: &mut RaftNode, candidate: NodeId, out: &mut Outputs) -> Option<()> {
        match self {
            Self::CandidacyNotPersisted if candidate == node.id => {
                node.hard_state.vote = Some(candidate);
                out.push(Output::Event(Event::Vote { term: node.hard_state.term, candidate }));
                Some(())
            }
            Self::NoVoteForItself if candidate == node.id && node.options.pre_vote => {
                node.durability.hard_state_changed();
                Some(())
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn set_role(self, node: &mut RaftNode, role: &Role) -> Option<()> {
        if matches!(
            (self, role),
            (Self::VoteForgottenOnStepDown, Role::Follower(_))
                | (Self::PreVoteClearsVote, Role::PreCandidate(_))
        ) {
            node.hard_state.vote = None;
        }
        None
    }

    #[cold]
    pub(crate) fn become_candidate(self, node: &mut RaftNode, forced: bool, out: &mut Outputs) -> Option<()> {
        let poll = match (self, &mut node.role) {
            (Self::VotesOfPreVoteKept, Role::PreCandidate(poll)) if poll.answered != VoterSet::default() => {
                // With an empty poll, this call follows the rule.
                let poll = core::mem::take(poll);
                node.become_candidate(forced, out);
                poll
            }
            (Self::VotesKeptForNextElection, Role::Candidate(candidate)) => {
                let poll = candidate.poll.clone();
                correctly(node, |node| node.become_candidate(forced, out));
                poll
            }
            _ => return None,
        };

        if let Role::Candidate(candidate) = &mut node.role {
            candidate.poll = poll;
        }
        Some(())
    }

    #[cold]
    pub(crate) fn may_campaign(self, node: &RaftNode) -> Option<bool> {
        match self {
            Self::LearnerCampaigns => Some(true),
            Self::LearnerElectedDuringChange if node.is_change_pending() && node.position.is_some() => {
                Some(true)
            }
            Self::RemovedNodeNeverCampaigns => Some(node.is_voter()),
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn grants_vote(self, node: &RaftNode) -> Option<bool> {
        (self == Self::LearnerRefusesVote && !node.is_voter()).then_some(false)
    }

    #[cold]
    pub(crate) fn may_lead(self, node: &RaftNode, last: (Term, LogIndex)) -> Option<bool> {
        let own = (node.log.last_term(), node.log.last_index());
        match self {
            Self::UpToDateByIndexOnly => Some(last.1 >= own.1),
            Self::LogsNotCompared => Some(true),
            Self::EqualLogRefused if last == own => Some(false),
            Self::ShorterLogRefused if last.1 < own.1 => Some(false),
            Self::VoteComparesCommittedLog
                if last >= (node.log.term_at(node.commit_index)?, node.commit_index) =>
            {
                Some(true)
            }
            Self::LastTermLostByCompaction if node.log.entries().is_empty() && last.0 > Term::ZERO => {
                Some(true)
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn on_vote_response(
        self,
        node: &mut RaftNode,
        from: NodeId,
        term: Term,
        granted: bool,
        out: &mut Outputs,
    ) -> Option<()> {
        let current = node.hard_state.term;
        if self == Self::StaleTermVotesCounted && term != current {
            node.on_vote_response(from, current, granted, out);
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn count_vote(self, node: &mut RaftNode) -> Option<()> {
        if self == Self::DuplicateVotesCounted
            && let Role::Candidate(candidate) = &mut node.role
        {
            candidate.poll.answered = VoterSet::default();
        }
        None
    }

    #[cold]
    pub(crate) fn ignores(self, _: &RaftNode) -> Option<bool> {
        (self == Self::LeaseNotHeldUp).then_some(false)
    }

    #[cold]
    pub(crate) fn send_when_durable(
        self,
        _: &RaftNode,
        to: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        match (self, message) {
            (Self::VoteAnsweredBeforeDurable, Message::RequestVoteResponse { .. })
            | (Self::AppendAnsweredBeforeDurable, Message::AppendEntriesResponse { .. }) => {
                out.push(Output::Send { to, message: message.clone() });
                Some(())
            }
            (Self::PreVoteNotRefused, Message::PreVoteResponse { .. }) => Some(()),
            _ => None,
        }
    }
}
