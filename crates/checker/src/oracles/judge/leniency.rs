//! Holds nodes only to the rules that Raft needs, and follows the commits that such a node acts on before it
//! reports them.

use super::Judge;
use crate::oracles::{Seen, commit_legality};
use crate::violation::Violation;
use sim_core::ProcessId;

impl Judge {
    /// Holds all nodes only to the rules that Raft [needs](crate::violation::Necessity).
    /// Other breaches become [`Judge::notes`].
    pub fn be_lenient(&mut self) {
        self.violations.set_lenient(self.cluster.those(|_| true).collect());
    }

    /// Returns whether a node must keep only the rules that Raft needs.
    #[must_use]
    pub fn is_lenient(&self, node: ProcessId) -> bool {
        self.violations.is_lenient(node)
    }

    /// Returns the first harmless breach of each rule by a lenient node, in the order of the records.
    /// None of them fails the run.
    #[must_use]
    pub fn notes(&self) -> &[Violation] {
        self.violations.notes()
    }

    /// Extends the committed log if a lenient leader treats `index` as committed, and may do so. Its
    /// followers then commit the index too, and later leaders must have it.
    #[inline]
    pub(super) fn imply_commit(&mut self, process: ProcessId, index: u64) {
        if index > self.committed.last_index() && !self.has_inferred_records {
            self.imply_own_commit(process, index);
        }
    }

    /// Does the same for the first entry of the leader's term from `index` on: earlier entries are committed
    /// only with it.
    #[cold]
    pub(super) fn imply_own_commit(&mut self, process: ProcessId, index: u64) {
        let Some(node) = self.cluster.node(process).filter(|node| node.leads() && self.is_lenient(process))
        else {
            return;
        };
        let seen = Seen::new(&self.cluster, &self.committed);
        let own = (index.max(node.log.base())..=node.log.last_index())
            .find(|index| node.log.term_at(*index) == Some(node.term));
        if let Some(own) = own.filter(|own| commit_legality::is_legal(node, *own, seen)) {
            self.committed.extend_to(node, own);
        }
    }
}
