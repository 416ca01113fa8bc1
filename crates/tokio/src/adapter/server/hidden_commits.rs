//! Finds out which entries without a command are committed, for an adapter that does not show that.
//!
//! Such an adapter hands over only commands, and has no [`Status::applied`](super::Status::applied). The
//! empty entry of a new leader would then never count as applied. So the servers follow Raft's rule
//! themselves: a leader's entry is committed once a quorum has stored it in that term (Raft §5.4.2). They
//! never apply a command, so the checks still see what the library commits.

use super::packet::Sender;
use super::storage::Storage;
use seaworthy_node::{LogIndex, NodeId, Term};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct HiddenCommits {
    /// The last entry that each node is known to have stored in the term of that entry.
    stored: BTreeMap<NodeId, (Term, LogIndex)>,
    /// The last entry that is known to be committed.
    committed: (LogIndex, Term),
}

impl HiddenCommits {
    /// Learns the state of a node.
    pub(super) fn note(&mut self, node: NodeId, state: Sender) {
        if let Some((index, term)) = state.stored {
            let known = self.stored.entry(node).or_insert((term, index));
            *known = (*known).max((term, index));
        }
        self.committed = self.committed.max(state.applied.unwrap_or_default());
    }

    /// Commits the last entry of a leader, if a quorum has stored it.
    pub(super) fn count(&mut self, led: Term, storage: &Storage) {
        let (last, term) = storage.last_entry();
        let has_last = |node| self.stored.get(&node) == Some(&(led, last));
        if term == led && last > self.committed.0 && storage.configuration().is_quorum(has_last) {
            self.committed = (last, term);
        }
    }

    /// Returns the last index of this log that is known to be committed.
    pub(super) fn index_in(&self, storage: &Storage) -> Option<LogIndex> {
        let (index, term) = self.committed;
        storage.entry(index).is_some_and(|entry| entry.term == term).then_some(index)
    }
}
