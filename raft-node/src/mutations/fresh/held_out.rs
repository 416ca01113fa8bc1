//! The held-out bugs. Do not read them while you work on the search.

use super::{Rules, correctly, reached, values};
use crate::message::{AppendResult, Conflict, Message};
use crate::node::RaftNode;
use crate::node::append::AppendRequest;
use crate::progress::{InFlightMax, ProgressState};
use crate::quorum::majority;
use crate::role::Role;
use crate::step::{Input, Outputs};
use crate::storage::SnapshotMeta;
use crate::types::{LogIndex, NodeId, Term};
use std::sync::Arc;

pub(super) struct LastTermLostByCompaction;

impl Rules for LastTermLostByCompaction {
    fn may_lead(&self, node: &RaftNode, last: (Term, LogIndex)) -> Option<bool> {
        (node.log.entries().is_empty() && last.0 > Term::ZERO).then_some(true)
    }
}

pub(super) struct ForcedRequestOverridesVote;

impl Rules for ForcedRequestOverridesVote {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        _: &mut Outputs,
    ) -> Option<()> {
        let Message::RequestVote { term, forced: true, .. } = *message else { return None };
        if term == node.hard_state.term {
            node.hard_state.vote.take_if(|candidate| *candidate != from);
        }
        None
    }
}

pub(super) struct CommitChecksLastTerm;

impl Rules for CommitChecksLastTerm {
    fn may_commit_by_counting(&self, node: &RaftNode) -> Option<bool> {
        Some(node.log.last_term() == node.hard_state.term)
    }
}

pub(super) struct ConflictingTermRemoved;

impl Rules for ConflictingTermRemoved {
    fn append_if_consistent(
        &self,
        node: &mut RaftNode,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
        let (prev, prev_term) = request.prev;
        if node.log.get(prev)?.term != prev_term {
            node.truncate(node.log.conflict(prev).index, out);
        }
        None
    }
}

pub(super) struct FullWindowNeverFreed;

impl Rules for FullWindowNeverFreed {
    fn on_rejected(&self, node: &mut RaftNode, position: usize, _: Conflict) -> Option<()> {
        let Role::Leader(leader) = &node.role else { return None };
        let progress = &leader.progress[position];
        let max = InFlightMax {
            messages: node.options.in_flight_messages_max,
            bytes: node.options.in_flight_bytes_max,
        };
        (progress.state == ProgressState::Replicate && !progress.has_room(max)).then_some(())
    }
}

pub(super) struct RepeatedAppendAckedAtOnce;

impl Rules for RepeatedAppendAckedAtOnce {
    fn accept_entries(&self, node: &mut RaftNode, request: &AppendRequest, out: &mut Outputs) -> Option<()> {
        let AppendRequest { from, round, prev: (prev, _), entries, .. } = request;
        (!entries.is_empty() && node.log.shared(*prev, entries.as_slice()) == entries.len()).then(|| {
            let result = AppendResult::Accepted { match_index: prev.advanced_by(entries.len()) };
            let (term, holds) = (node.hard_state.term, node.options.lease_reads);
            node.send_in_term(
                *from,
                Message::AppendEntriesResponse { term, round: *round, holds, result },
                out,
            );
        })
    }
}

pub(super) struct OwnVoteDroppedAtRestart;

impl Rules for OwnVoteDroppedAtRestart {
    fn finish_boot(&self, node: &mut RaftNode) -> Option<()> {
        node.hard_state.vote.take_if(|candidate| *candidate == node.id);
        None
    }
}

pub(super) struct SnapshotDropsMatchingTail;

impl Rules for SnapshotDropsMatchingTail {
    fn has_contents_of(&self, node: &RaftNode, snapshot: &SnapshotMeta) -> Option<bool> {
        Some(snapshot.index <= node.commit_index)
    }
}

pub(super) struct SnapshotOffsetNeverRewinds;

impl Rules for SnapshotOffsetNeverRewinds {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        _: &mut Outputs,
    ) -> Option<()> {
        let Message::InstallSnapshotResponse { term, received, done: false, .. } = *message else {
            return None;
        };
        let Role::Leader(leader) = &node.role else { return None };
        let transfer = leader.progress[node.members.position(from)?].snapshot.as_ref()?;
        (term == node.hard_state.term && received < transfer.offset).then_some(())
    }
}

pub(super) struct SnapshotOmitsOutgoingVoters;

impl Rules for SnapshotOmitsOutgoingVoters {
    fn on_rare_input(&self, node: &mut RaftNode, input: &Input, out: &mut Outputs) -> Option<()> {
        let Input::Snapshot { index, data } = input else { return None };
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
}

pub(super) struct RemovedLeaderCountsOwnLog;

impl Rules for RemovedLeaderCountsOwnLog {
    fn finish_step(&self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        let configuration = node.configurations.current();
        if !matches!(node.role, Role::Leader(_)) || node.is_voter() || configuration.is_joint() {
            return None;
        }
        let mut stored = values(node, |id| configuration.is_voter(id), |progress| progress.matched);
        stored.push(node.durability.durable_index());
        let index = reached(stored, configuration.voters().len())?;
        (index > node.commit_index && node.may_commit_by_counting(index)).then(|| {
            node.commit_to(index, out);
            node.finish_configuration_change(out);
            correctly(node, |node| node.finish_step(out));
        })
    }
}

pub(super) struct JointVotesPooled;

impl Rules for JointVotesPooled {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::RequestVoteResponse { term, granted } = *message else { return None };
        if term != node.hard_state.term || !node.members.is_joint() {
            return None;
        }
        if granted {
            node.on_vote_response(from, term, true, out);
        }
        if let Role::Candidate(candidate) = &node.role
            && candidate.predecessor.is_none()
        {
            let mut votes = candidate.poll.answered;
            let voters = (0..node.members.len()).filter(|position| node.members.is_voter(*position));
            if voters.clone().filter(|position| !votes.insert(*position)).count() >= majority(voters.count())
            {
                node.become_leader(out);
            }
        }
        Some(())
    }
}

pub(super) struct MatchIndexesNotMoved;

impl Rules for MatchIndexesNotMoved {
    fn on_rare_input(&self, node: &mut RaftNode, input: &Input, out: &mut Outputs) -> Option<()> {
        let Input::Change(request) = input else { return None };
        let before = values(node, |_| true, |progress| progress.matched);
        node.on_change(request, out);
        if let Role::Leader(leader) = &mut node.role {
            for (progress, matched) in leader.progress.iter_mut().zip(before) {
                if progress.matched != matched {
                    (progress.matched, progress.next) = (matched, progress.next.max(matched.next()));
                }
            }
        }
        Some(())
    }
}

pub(super) struct SuccessorLogTrusted;

impl Rules for SuccessorLogTrusted {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::RequestVote { term, forced: true, priority, .. } = *message else { return None };
        if term > node.hard_state.term {
            node.adopt_term(term, out);
        }
        node.on_request_vote(from, term, (node.log.last_term(), node.log.last_index()), priority, out);
        Some(())
    }
}

pub(super) struct NewVotersConfirmRead;

impl Rules for NewVotersConfirmRead {
    fn confirmed_round(&self, node: &RaftNode) -> Option<Option<u64>> {
        let voters = node.configurations.current().voters();
        Some(reached(values(node, |id| voters.contains(&id), |progress| progress.round), voters.len()))
    }
}

pub(super) struct ReadIndexSharedByLaterReads;

impl Rules for ReadIndexSharedByLaterReads {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        _: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::ReadIndexResponse { term, id, index } = *message else { return None };
        if node.forwarded_reads.iter().any(|(read, _)| *read == id) {
            for (read, _) in node.forwarded_reads.clone() {
                node.on_read_index_response(term, read, index, out);
            }
        }
        None
    }
}

pub(super) struct FollowerReadBeforeOwnCommit;

impl Rules for FollowerReadBeforeOwnCommit {
    fn knows_commit_index(&self, node: &RaftNode) -> Option<bool> {
        let Role::Leader(leader) = &node.role else { return None };
        (!leader.reads.is_empty() && leader.reads.iter().all(|read| read.asker.is_some())).then_some(true)
    }
}

pub(super) struct LearnerRenewsLease;

impl Rules for LearnerRenewsLease {
    fn renew_lease(&self, node: &mut RaftNode) -> Option<()> {
        let configuration = node.configurations.current();
        if configuration.is_joint() {
            return None;
        }
        let confirmed =
            reached(values(node, |_| true, |progress| progress.lease_round), configuration.voters().len())?;
        let Role::Leader(leader) = &mut node.role else { return None };
        while let Some((round, start)) = leader.rounds.front().copied()
            && round <= confirmed
        {
            leader.lease_start = Some(start);
            leader.rounds.pop_front();
        }
        Some(())
    }
}

pub(super) struct CampaignEndsLeasePromise;

impl Rules for CampaignEndsLeasePromise {
    fn on_rare_input(&self, node: &mut RaftNode, input: &Input, _: &mut Outputs) -> Option<()> {
        if matches!(input, Input::Campaign) {
            node.leader_heard_at = None;
        }
        None
    }
}
