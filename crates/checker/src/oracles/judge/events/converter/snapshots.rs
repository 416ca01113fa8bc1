//! Converts snapshots and compactions. An event names only the last entry that a snapshot covers.

use super::{Converter, ENDS_MAX};
use seaworthy_record::events::Covered;
use seaworthy_record::events::initial_state::facts_of;
use seaworthy_record::record::{Hash64, MessageFacts, Note};
use sim_core::{Observer, ProcessId, VirtualTime};

impl<O: Observer<MessageFacts, Note>> Converter<O> {
    /// Returns the hash of the log that ends with an entry. The committed log comes first: a leader that goes
    /// on in its term after a restart may have lost another entry with that index and term.
    pub(super) fn known_prefix(&self, index: u64, term: u64) -> Option<Hash64> {
        let committed = self.judge.committed_log();
        let prefix = if committed.term_at(index) == Some(term) { committed.prefix_at(index) } else { None };
        prefix.or_else(|| self.prefixes.get(&(index, term)).copied())
    }

    pub(super) fn snapshot(&mut self, at: VirtualTime, node: ProcessId, covered: &Covered, installs: bool) {
        if !installs {
            self.skip_unseen_entries(node, covered.index);
        }

        let own = &self.node(node).log;
        let committed = self.judge.committed_log();
        let own = if installs { None } else { own.prefix_at(covered.index) };
        let known = self.known_prefix(covered.index, covered.term);
        // If the event has no configuration, the current one applies.
        let members = committed.members_at(covered.index).unwrap_or(&self.node(node).members).clone();
        let facts = Box::new(facts_of(covered, own.or(known), &members));
        let index = facts.index;
        let prefix = facts.log;
        self.prefixes.entry((covered.index, covered.term)).or_insert(prefix);
        self.keep_end(covered.index, covered.term);
        self.note(at, node, if installs { Note::Installed(facts) } else { Note::Snapshot(facts) });
        self.write_with(at, node, None, None, &|write| Note::PersistSnapshot { write, index });
    }

    pub(super) fn compact(&mut self, at: VirtualTime, node: ProcessId, base: u64) {
        self.skip_unseen_entries(node, base);
        if let Some(term) = self.node(node).log.term_at(base) {
            self.keep_end(base, term);
        }
        self.note(at, node, Note::Compacted { base });
        self.write_with(at, node, None, None, &|write| Note::PersistCompacted { write, base });
        self.forget_prefixes();
    }

    fn keep_end(&mut self, index: u64, term: u64) {
        self.ends.insert((index, term));
        if self.ends.len() > ENDS_MAX {
            self.ends.pop_first();
        }
    }
}
