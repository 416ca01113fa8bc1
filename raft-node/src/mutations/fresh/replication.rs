//! Fresh bugs in replication and commits.

use super::Rules;
use crate::message::{AppendResult, Conflict, Message};
use crate::node::RaftNode;
use crate::node::append::AppendRequest;
use crate::role::Role;
use crate::step::Outputs;
use crate::types::{NodeId, Term};

pub(super) struct EarlierTermAckCounted;

impl Rules for EarlierTermAckCounted {
    fn discard_response(&self, node: &RaftNode, from: NodeId) -> Option<Option<usize>> {
        matches!(node.role, Role::Leader(_)).then(|| node.members.position(from))
    }
}

pub(super) struct RejectionSetsMatch;

impl Rules for RejectionSetsMatch {
    fn on_rejected(&self, node: &mut RaftNode, position: usize, conflict: Conflict) -> Option<()> {
        let Role::Leader(leader) = &mut node.role else { return None };
        let progress = &mut leader.progress[position];
        if conflict.term.is_none() {
            progress.matched = progress.matched.max(conflict.index.min(progress.next).prev());
        }
        None
    }
}

pub(super) struct BacklogAcksUncheckedLog;

impl Rules for BacklogAcksUncheckedLog {
    fn on_append_entries(
        &self,
        node: &mut RaftNode,
        term: Term,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
        let mut round = request.round;
        (term == node.hard_state.term && node.is_backlogged() && node.follow(request.from, &mut round, out))
            .then(|| {
                let match_index = node.durability.durable_index();
                node.respond(request.from, round, AppendResult::Accepted { match_index }, out);
            })
    }
}

pub(super) struct ReadIndexCommitsUnchecked;

impl Rules for ReadIndexCommitsUnchecked {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        _: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::ReadIndexResponse { term, index: Some(index), .. } = *message else { return None };
        if term == node.hard_state.term && index <= node.log.last_index() {
            node.commit_to(index, out);
        }
        None
    }
}
