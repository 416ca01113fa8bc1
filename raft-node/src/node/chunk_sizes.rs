//! The size of snapshot chunks on slow links.
//!
//! Heartbeats wait behind a chunk. One that takes an election timeout can therefore end the term, and the
//! next term starts the snapshot again. So the sender times its chunks, and keeps the result across terms.
//! The receiver cannot keep its chunks instead: a later snapshot of the same index may have other bytes.

use std::collections::BTreeMap;

use super::RaftNode;
use crate::progress::{Progress, SentChunk};
use crate::role::Role;
use crate::types::NodeId;

/// The size in bytes below which a slow answer is not blamed on the chunk.
pub(super) const CHUNK_MIN: u64 = 512;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ChunkSizes {
    /// The sizes that are below the one in the options.
    reduced: BTreeMap<NodeId, u64>,
    /// The chunks that were in flight when this node stopped leading.
    unanswered: BTreeMap<NodeId, SentChunk>,
}

impl ChunkSizes {
    /// Returns the size for a member in bytes, given the one in the options.
    pub(super) fn of(&self, member: NodeId, max: u32) -> u64 {
        self.reduced.get(&member).copied().unwrap_or_else(|| max.into())
    }

    /// Takes over the chunks in flight of a leader that steps down, and forgets former members.
    pub(super) fn end_term(&mut self, members: &[NodeId], progress: &[Progress]) {
        self.reduced.retain(|id, _| members.contains(id));
        self.unanswered.retain(|id, _| members.contains(id));
        let sent = |(id, progress): (&NodeId, &Progress)| Some((*id, progress.snapshot.as_ref()?.sent?));
        self.unanswered.extend(members.iter().zip(progress).filter_map(sent));
    }
}

impl RaftNode {
    /// Adapts the size for a member that has answered a chunk, in any term. Aims at half an election timeout.
    pub(super) fn time_chunk(&mut self, from: NodeId, received: u64, done: bool) {
        let earlier = self.chunk_sizes.unanswered.remove(&from);
        // The last answer also waits for the disk.
        if done {
            return;
        }
        let Some(sent) = self.chunk_in_flight(from).or(earlier) else { return };

        let timeout = self.options.election_timeout_ns.0;
        let elapsed = self.now.since(sent.at);
        let fitting = sent.bytes.saturating_mul(timeout / 2) / elapsed.max(1);
        let max = self.options.snapshot_chunk_bytes;
        let size = if elapsed >= timeout {
            fitting.max(CHUNK_MIN)
        } else if received == sent.end && !sent.is_repeat {
            // A distant follower answers late whatever the size is, so this must not reduce it.
            fitting.max(self.chunk_sizes.of(from, max))
        } else {
            return;
        };

        if size < u64::from(max) {
            self.chunk_sizes.reduced.insert(from, size);
        } else {
            self.chunk_sizes.reduced.remove(&from);
        }
    }

    fn chunk_in_flight(&self, to: NodeId) -> Option<SentChunk> {
        let Role::Leader(leader) = &self.role else { return None };
        leader.progress[self.members.position(to)?].snapshot.as_ref()?.sent
    }
}
