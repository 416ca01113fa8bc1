//! Fresh bugs in writes and restarts.

use super::{Rules, correctly};
use crate::entry::Entries;
use crate::membership::{ConfigurationHistory, MemberIndex};
use crate::message::Message;
use crate::node::RaftNode;
use crate::step::{Event, Output, Outputs};
use crate::storage::HardState;
use crate::types::{LogIndex, NodeId};
use std::sync::Arc;

pub(super) struct VotePersistedOnlyWithTerm;

impl Rules for VotePersistedOnlyWithTerm {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::RequestVote { term, last_log_index, last_log_term, priority, .. } = *message else {
            return None;
        };
        if node.hard_state == (HardState { term, vote: None })
            && node.may_lead((last_log_term, last_log_index), priority)
        {
            node.hard_state.vote = Some(from);
            out.push(Output::Event(Event::Vote { term, candidate: from }));
        }
        None
    }
}

pub(super) struct OldWriteConfirmsNewEntries;

impl Rules for OldWriteConfirmsNewEntries {
    fn merge(&self, node: &mut RaftNode, prev: LogIndex, entries: &Entries, out: &mut Outputs) -> Option<()> {
        let writes = node.durability.in_progress.clone();
        correctly(node, |node| node.merge(prev, entries.clone(), out));
        node.durability.in_progress = writes;
        Some(())
    }
}

pub(super) struct RepeatedVoteSentAtOnce;

impl Rules for RepeatedVoteSentAtOnce {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::RequestVote { term, .. } = *message else { return None };
        let message = Message::RequestVoteResponse { term, granted: true };
        (node.hard_state == HardState { term, vote: Some(from) })
            .then(|| out.push(Output::Send { to: from, message }))
    }
}

pub(super) struct SnapshotWriteOmitsTerm;

impl Rules for SnapshotWriteOmitsTerm {
    fn finish_step(&self, _: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        if let Some(Output::Persist { write, .. }) = out.last_mut()
            && write.snapshot.is_some()
        {
            write.hard = None;
        }
        None
    }
}

pub(super) struct RestartReplaysKeptEntries;

impl Rules for RestartReplaysKeptEntries {
    fn finish_boot(&self, node: &mut RaftNode) -> Option<()> {
        node.applied_index = node.log.base().0;
        None
    }
}

pub(super) struct RestartUsesSnapshotMembers;

impl Rules for RestartUsesSnapshotMembers {
    fn finish_boot(&self, node: &mut RaftNode) -> Option<()> {
        let snapshot = node.snapshot.as_ref()?;
        node.configurations = ConfigurationHistory::new(snapshot.index, Arc::clone(&snapshot.membership));
        node.members = MemberIndex::new(&snapshot.membership);
        node.position = node.members.position(node.id);
        None
    }
}
