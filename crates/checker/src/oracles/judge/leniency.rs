//! Holds nodes only to the rules that Raft needs, and follows what such a node does not report: its first
//! configuration, the commits that it acts on, and the entries that its state machine never sees.

use super::Judge;
use crate::oracles::{Seen, commit_legality};
use seaworthy_record::record::Hash64;
use seaworthy_record::violation::Violation;
use sim_core::ProcessId;

impl Judge {
    /// Holds all nodes only to the rules that Raft [needs](seaworthy_record::violation::Necessity).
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

    /// Gives an initial configuration to nodes that report none: that of another node, or all nodes.
    pub(crate) const fn use_default_voters(&mut self) {
        self.committed.use_default_initial();
    }

    /// Allows for commits that are inferred from applied entries, and so come late.
    pub(crate) const fn expect_inferred_commits(&mut self) {
        self.oracles.durability.has_inferred_commits = true;
    }

    /// Counts the next entries of a node as applied, up to `index` or to the first command.
    pub(crate) fn skip_entries_without_command(&mut self, process: ProcessId, index: u64) {
        let Some(node) = self.cluster.node(process) else { return };
        let skipped = (node.applied + 1..=index).take_while(|index| self.lacks_command(process, *index));
        if let Some(last) = skipped.last() {
            self.cluster.skip_to(process, last);
        }
    }

    /// Removes the entries of a node from `first` on, in memory and on disk. No oracle sees that.
    pub(crate) fn cut_log(&mut self, process: ProcessId, first: u64) {
        let node = &mut self.cluster.nodes[process.index()];
        node.log.truncate_from(first);
        node.durable.log.truncate_from(first);
    }

    /// Returns whether the log of a node holds a no-op or a configuration at `index`.
    pub(crate) fn lacks_command(&self, process: ProcessId, index: u64) -> bool {
        let Some(node) = self.cluster.node(process) else { return false };
        // Founding entries come before all commands, and no state machine has seen them.
        let may_be_founding = node.applied == 0 && self.committed.applied(index).is_none();
        node.log.get(index).is_some_and(|entry| {
            entry.command == Hash64::NOOP
                || self.committed.configuration(index, entry.prefix).is_some()
                || (may_be_founding && self.cluster.is_founding_entry(node, index, Some(entry.term)))
        })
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
