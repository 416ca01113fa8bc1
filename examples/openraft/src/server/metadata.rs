//! The durable state that a `Write` has no field for.

use crate::types::{LogId, log_id};
use seaworthy::node::{LogIndex, NodeId, Term};

pub(crate) struct Metadata {
    /// The last committed vote: the term and its leader. It replaces openraft's vote in that term, but not
    /// Raft's.
    pub(crate) leader: Option<(Term, NodeId)>,
    pub(crate) commit: u64,
    /// The last index that a persistent state machine holds.
    pub(crate) applied: u64,
    /// Whether the guards allow this node to resume its leadership.
    pub(crate) may_restore: bool,
    /// The index of a snapshot, and the entry that holds its configuration.
    pub(crate) snapshot_configuration: (LogIndex, LogId),
}

impl Metadata {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let (snapshot, entry) = self.snapshot_configuration;
        let words = [
            self.commit,
            self.applied,
            self.may_restore.into(),
            snapshot.0,
            entry.index,
            entry.leader_id.term,
        ];
        let leader = self.leader.into_iter().flat_map(|(term, node)| [term.0, node.0.into()]);
        words.into_iter().chain(leader).flat_map(u64::to_le_bytes).collect()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Self {
        let mut words = bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes);
        let [commit, applied, may_restore, snapshot, index, term] =
            [0; 6].map(|zero| words.next().unwrap_or(zero));
        Self {
            leader: words.next().zip(words.next()).map(|(term, node)| (Term(term), NodeId(node as u16))),
            commit,
            applied,
            may_restore: may_restore == 1,
            snapshot_configuration: (LogIndex(snapshot), log_id(LogIndex(index), Term(term))),
        }
    }
}
