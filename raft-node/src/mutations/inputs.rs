//! Wrong handling of the inputs and messages that are outside the hot path.

use super::Mutation;
use super::flow_control::admit_without_limit;
use super::helpers::values;
use super::operations::{count_stranger, hand_over_by_next_index};
use crate::membership::quorum::majority;
use crate::message::Message;
use crate::node::RaftNode;
use crate::node::snapshot::Receipt;
use crate::role::Role;
use crate::step::{Event, Input, Output, Outputs};
use crate::storage::HardState;
use crate::types::NodeId;
use std::sync::Arc;

impl Mutation {
    #[cold]
    pub(crate) fn on_rare_input(self, node: &mut RaftNode, input: &Input, out: &mut Outputs) -> Option<()> {
        match (self, input) {
            (Self::SnapshotLabelledAhead, Input::Snapshot { data, .. }) => {
                node.on_snapshot(node.applied_index, Arc::clone(data), out);
                Some(())
            }
            (Self::SnapshotOmitsOutgoingVoters, Input::Snapshot { index, data }) => {
                let before = node.snapshot.clone();
                node.on_snapshot(*index, Arc::clone(data), out);
                if node.snapshot != before
                    && let Some(snapshot) = &mut node.snapshot
                    && snapshot.membership.is_joint()
                {
                    Arc::make_mut(snapshot).membership = Arc::new(snapshot.membership.left());
                    node.durability.snapshot_taken(Arc::clone(snapshot));
                }
                Some(())
            }

            (Self::MatchIndexesNotMoved, Input::Change(request)) => {
                let before = values(node, |_| true, |progress| progress.matched);
                node.on_change(request, out);
                if let Role::Leader(leader) = &mut node.role {
                    for (progress, matched) in leader.progress.iter_mut().zip(before) {
                        if progress.matched != matched {
                            progress.matched = matched;
                            progress.next = progress.next.max(matched.next());
                        }
                    }
                }
                Some(())
            }
            (Self::CampaignEndsLeasePromise, Input::Campaign) => {
                node.leader_heard_at = None;
                None
            }
            (Self::HandOverByNextIndex, Input::HandOver { among }) => {
                hand_over_by_next_index(node, among, out)
            }

            (Self::ApplyWindowNotRefilled, Input::Applied(index)) => {
                // With this commit index, no entry waits.
                let commit_index = core::mem::replace(&mut node.commit_index, node.applied_index);
                node.on_applied(*index, out);
                node.commit_index = commit_index;
                Some(())
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn on_rare_message(
        self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let current = node.hard_state.term;
        match (self, message) {
            (
                Self::VotePersistedOnlyWithTerm,
                &Message::RequestVote { term, last_log_index, last_log_term, priority, .. },
            ) if node.hard_state == (HardState { term, vote: None })
                && node.may_lead((last_log_term, last_log_index), priority) =>
            {
                node.hard_state.vote = Some(from);
                out.push(Output::Event(Event::Vote { term, candidate: from }));
                None
            }
            (Self::RepeatedVoteSentAtOnce, &Message::RequestVote { term, .. }) => {
                let message = Message::RequestVoteResponse { term, granted: true };
                if node.hard_state == (HardState { term, vote: Some(from) }) {
                    out.push(Output::Send { to: from, message });
                    return Some(());
                }
                None
            }
            (Self::ForcedRequestOverridesVote, &Message::RequestVote { term, forced: true, .. })
                if term == current =>
            {
                node.hard_state.vote.take_if(|candidate| *candidate != from);
                None
            }
            (Self::SuccessorLogTrusted, &Message::RequestVote { term, forced: true, priority, .. }) => {
                if term > current {
                    node.adopt_term(term, out);
                }
                node.on_request_vote(
                    from,
                    term,
                    (node.log.last_term(), node.log.last_index()),
                    priority,
                    out,
                );
                Some(())
            }
            (Self::LateRefusalKeepsLeader, &Message::RequestVoteResponse { term, .. }) => {
                if term > current && matches!(node.role, Role::Leader(_)) {
                    node.enter_term(term, out);
                    node.durability.hard_state_changed();
                    return Some(());
                }
                None
            }
            (Self::JointVotesPooled, &Message::RequestVoteResponse { term, granted }) => {
                if term == current && node.members.is_joint() {
                    pool_vote(node, from, granted, out);
                    return Some(());
                }
                None
            }
            (Self::DemotedSuccessorCampaigns, &Message::TimeoutNow { term }) => {
                if term == current && !node.is_voter() && matches!(node.role, Role::Follower(_)) {
                    node.become_candidate(true, out);
                    return Some(());
                }
                None
            }

            (Self::ReadIndexCappedAtOwnLog, &Message::ReadIndexResponse { term, id, index: Some(index) }) => {
                node.on_read_index_response(term, id, Some(index.min(node.log.last_index())), out);
                None
            }
            (
                Self::ReadIndexCommitsUnchecked,
                &Message::ReadIndexResponse { term, index: Some(index), .. },
            ) if term == current && index <= node.log.last_index() => {
                node.commit_to(index, out);
                None
            }
            (Self::ReadIndexSharedByLaterReads, &Message::ReadIndexResponse { term, id, index })
                if node.forwarded_reads.iter().any(|(read, _)| *read == id) =>
            {
                for (read, _) in node.forwarded_reads.clone() {
                    node.on_read_index_response(term, read, index, out);
                }
                None
            }

            (
                Self::SnapshotAckMeansLatest,
                &Message::InstallSnapshotResponse { term, round, received, done: true, .. },
            ) => {
                let latest = node.snapshot.as_ref()?.index;
                if term == current {
                    let receipt = Receipt { index: latest, received, done: true };
                    node.on_install_snapshot_response(from, term, round, receipt, out);
                    return Some(());
                }
                None
            }
            (
                Self::SnapshotOffsetNeverRewinds,
                &Message::InstallSnapshotResponse { term, received, done: false, .. },
            ) => {
                let Role::Leader(leader) = &node.role else { return None };
                let transfer = leader.progress[node.members.position(from)?].snapshot.as_ref()?;
                (term == current && received < transfer.offset).then_some(())
            }

            (Self::StrangerVoteCounted, &Message::RequestVoteResponse { term, granted: true })
                if term == current && node.members.position(from).is_none() =>
            {
                count_stranger(node, out)
            }
            (Self::ForwardedCommandsNotLimited, Message::Forward { term, payload }) => {
                if *term == current {
                    admit_without_limit(node, payload, out);
                    return Some(());
                }
                None
            }
            _ => None,
        }
    }
}

/// Counts a vote, and elects the candidate once a majority of all voters together has granted one.
fn pool_vote(node: &mut RaftNode, from: NodeId, granted: bool, out: &mut Outputs) {
    if granted {
        node.on_vote_response(from, node.hard_state.term, true, out);
    }
    if let Role::Candidate(candidate) = &node.role
        && candidate.predecessor.is_none()
    {
        let mut votes = candidate.poll.answered;
        let voters = (0..node.members.len()).filter(|position| node.members.is_voter(*position));
        if voters.clone().filter(|position| !votes.insert(*position)).count() >= majority(voters.count()) {
            node.become_leader(out);
        }
    }
}
