//! Wrong versions of the rules for snapshots and compaction.

use super::Mutation;
use crate::membership::Configuration;
use crate::node::RaftNode;
use crate::node::replicate::Sender;
use crate::node::snapshot::Chunk;
use crate::progress::Progress;
use crate::step::Outputs;
use crate::storage::SnapshotMeta;
use crate::types::NodeId;
use std::sync::Arc;

impl Mutation {
    #[cold]
    pub(crate) fn configuration_at(self, node: &RaftNode) -> Option<&Arc<Configuration>> {
        (self == Self::SnapshotOfLatestMembers).then(|| node.configurations.current())
    }

    #[cold]
    pub(crate) fn on_compact(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        if self == Self::CompactedBeyondSnapshot {
            node.compact_when_durable(node.applied_index, out);
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn send_chunk(self, _: &Sender<'_>) -> Option<()> {
        (self == Self::SnapshotNotSent).then_some(())
    }

    /// Keeps the leader's wrong belief about a follower, which it would otherwise correct as if that had lost
    /// its disk.
    #[cold]
    pub(crate) fn refill(self, _: &RaftNode) -> Option<()> {
        matches!(
            self,
            Self::SnapshotAckMeansLatest | Self::MatchIndexesNotMoved | Self::SnapshotDropsMatchingTail
        )
        .then_some(())
    }

    #[cold]
    pub(crate) fn repeat_chunk(self, _: &Sender<'_>, progress: &mut Progress) -> Option<()> {
        let transfer = progress.snapshot.as_mut()?;
        if self == Self::SnapshotRestartsOnTimeout && transfer.is_overdue {
            transfer.offset = 0;
        }
        None
    }

    #[cold]
    pub(crate) fn on_snapshot_done(self, node: &mut RaftNode, to: NodeId, out: &mut Outputs) -> Option<()> {
        if self == Self::SnapshotNeverDone
            && node.view().peers().any(|peer| peer.id == to && peer.gets_snapshot)
        {
            node.on_send_snapshot(to, out);
        }
        None
    }

    #[cold]
    pub(crate) fn has_contents_of(self, node: &RaftNode, snapshot: &SnapshotMeta) -> Option<bool> {
        match self {
            Self::OldSnapshotInstalled => Some(node.log.term_at(snapshot.index) == Some(snapshot.term)),
            Self::SnapshotMatchedByIndex => Some(snapshot.index <= node.log.last_index()),
            Self::SnapshotDropsMatchingTail => Some(snapshot.index <= node.commit_index),
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn receive(
        self,
        node: &mut RaftNode,
        from: NodeId,
        chunk: &Chunk,
        out: &mut Outputs,
    ) -> Option<(u64, bool)> {
        if self == Self::SnapshotRestartsOnTimeout && chunk.offset == 0 {
            node.incoming_snapshot = None;
        }
        if self == Self::ChunksOfTwoSnapshotsMixed
            && let Some(incoming) = &mut node.incoming_snapshot
            && incoming.bytes.len() as u64 <= chunk.total
        {
            incoming.meta = Arc::clone(&chunk.meta);
            incoming.total = chunk.total;
        }

        let incoming = node.incoming_snapshot.as_ref();
        let same = incoming.filter(|incoming| incoming.continues_with(from, node.hard_state.term, chunk));
        let offset = same.map_or(0, |incoming| incoming.bytes.len() as u64);
        if self == Self::PartsInAnyOrder && chunk.offset != offset {
            return Some(node.receive(from, Chunk { offset, ..chunk.clone() }, out));
        }
        None
    }

    #[cold]
    pub(crate) fn install(self, node: &mut RaftNode) -> Option<()> {
        if self == Self::TailSurvivesInstall {
            node.commit_index = node.log.last_index();
        }
        None
    }

    #[cold]
    pub(crate) fn install_configuration(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        if self == Self::MembersNotInstalled {
            node.configuration_changed(out);
            return Some(());
        }
        None
    }
}
