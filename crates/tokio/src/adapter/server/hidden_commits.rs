//! Finds out which entries without a command are committed, for an adapter that does not show that.
//!
//! Such an adapter hands over only commands, and has no [`Status::applied`](super::Status::applied). The
//! empty entry of a new leader would then never count as applied. So the servers follow Raft's rule
//! themselves: a leader's entry is committed once a quorum has stored it in that term (Raft §5.4.2). They
//! never apply a command, so the checks still see what the library commits.

use super::packet::Sender;
use super::storage::Storage;
use crate::sight::Hidden;
use seaworthy_node::{LogIndex, MessageFacts, NodeId, Term};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct HiddenCommits {
    /// The last entry that each node is known to have stored in the term of that entry.
    stored: BTreeMap<NodeId, (Term, LogIndex)>,
    /// The last entry that is known to be committed.
    committed: (LogIndex, Term),
    shows_acknowledgements: bool,
}

impl HiddenCommits {
    /// Returns nothing for an adapter that shows its empty entries.
    pub(super) fn of(hidden: Hidden) -> Option<Self> {
        hidden
            .empty_entries
            .then(|| Self { shows_acknowledgements: !hidden.acknowledgements, ..Self::default() })
    }

    /// Learns the state of a packet's sender. If the checks see acknowledgements, only those may count.
    pub(super) fn note_packet(&mut self, from: NodeId, facts: MessageFacts, sender: Sender) {
        let counts = |(index, stored_in): &(LogIndex, Term)| match facts {
            MessageFacts::AppendEntriesAccepted { term, match_index } => {
                term == stored_in.0 && match_index >= index.0
            }
            _ => !self.shows_acknowledgements,
        };
        let stored = sender.stored.filter(counts);
        self.note(from, Sender { stored, ..sender });
    }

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
