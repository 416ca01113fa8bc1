//! Fresh bugs in snapshots.

use super::Rules;
use crate::message::Message;
use crate::node::RaftNode;
use crate::node::append::AppendRequest;
use crate::step::{Input, Outputs};
use crate::storage::SnapshotMeta;
use crate::types::NodeId;
use std::sync::Arc;

pub(super) struct SnapshotMatchedByIndex;

impl Rules for SnapshotMatchedByIndex {
    fn has_contents_of(&self, node: &RaftNode, snapshot: &SnapshotMeta) -> Option<bool> {
        Some(snapshot.index <= node.log.last_index())
    }
}

pub(super) struct SnapshotAckMeansLatest;

impl Rules for SnapshotAckMeansLatest {
    fn on_rare_message(
        &self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        let Message::InstallSnapshotResponse { term, round, received, done: true, .. } = *message else {
            return None;
        };
        let latest = node.snapshot.as_ref()?.index;
        (term == node.hard_state.term)
            .then(|| node.on_install_snapshot_response(from, (term, round), latest, received, true, out))
    }
}

pub(super) struct CompactedEntriesAppendedAgain;

impl Rules for CompactedEntriesAppendedAgain {
    fn append_if_consistent(
        &self,
        node: &mut RaftNode,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
        let base = node.log.base();
        (request.prev.0 < base.0 && !request.entries.is_empty())
            .then(|| node.accept_entries(&mut AppendRequest { prev: base, ..request.clone() }, out))
    }
}

pub(super) struct SnapshotLabelledAhead;

impl Rules for SnapshotLabelledAhead {
    fn on_rare_input(&self, node: &mut RaftNode, input: &Input, out: &mut Outputs) -> Option<()> {
        let Input::Snapshot { data, .. } = input else { return None };
        node.on_snapshot(node.applied_index, Arc::clone(data), out);
        Some(())
    }
}
