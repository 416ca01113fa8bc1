//! What the state machine of a node shows: applied entries and snapshots.
//!
//! An applied entry is committed, and so are all before it. A library need not apply an entry without a
//! command, such as a leader's no-op. So if a node applies index 1 and then 3, and entry 2 has no command,
//! the records show it applied in between.

use super::{NodeInference, ObservedApply};
use seaworthy_record::inference::Evidence;
use seaworthy_record::record::{Effect, Hash64, Note, ProgramNote, SnapshotFacts};

/// The number of committed entries kept below every log, for a node that goes back to an old snapshot.
const OLD_ENTRIES: u64 = 4_096;

impl NodeInference<'_> {
    /// Returns the last index of the node's snapshot.
    pub(super) fn covered(&self) -> u64 {
        self.node().snapshot.as_ref().map_or(0, |snapshot| snapshot.index)
    }

    /// The node has applied the entries up to `index`, or says that it may.
    pub(super) fn commit(&mut self, index: u64) {
        let has_advanced = self.infer(Evidence::Applied { index, batch_end: index });
        if !has_advanced {
            return;
        }
        self.check_commit_is_on_voters(index);

        let log = &self.all.cluster.nodes[self.id.index()].log;
        let committed = &mut self.all.committed;
        let last = committed.last_index();
        if log.prefix_at(last) == Some(committed.last_prefix()) {
            for cell in log.run(last + 1, index.saturating_sub(last)) {
                committed.push(cell.term, cell.command);
            }
            assert_eq!(
                log.prefix_at(committed.last_index()),
                Some(committed.last_prefix()),
                "the committed entries are a prefix of the log that extends them"
            );
        }
    }

    fn note_apply(&mut self, index: u64, term: u64, command: Hash64, state: Hash64, effect: Effect) {
        self.commit(index.min(self.node().log.last_index()));
        self.note(Note::Apply { index, term, command, state, effect });
        self.all.states.entry(index).or_insert(state);
    }

    /// Returns the term and the command at an index of the node's log, or below it.
    fn entry(&self, index: u64) -> Option<(u64, Hash64)> {
        let log = &self.node().log;
        let log = if index <= log.base() { &self.all.committed } else { log };
        let cell = log.get(index)?;
        Some((cell.term, cell.command))
    }

    /// Applies the entries up to `last` that have no command, which a node need not report.
    pub(super) fn apply_empty_entries(&mut self, last: u64, state: Hash64) {
        while (self.history().has_state || self.node().applied == 0) && self.node().applied < last {
            let index = self.node().applied + 1;
            let Some((term, command)) = self.entry(index) else { return };
            if command != Hash64::NOOP && !self.all.configurations.contains_key(&(index, term)) {
                return;
            }
            self.history().has_state = true;
            self.note_apply(index, term, command, state, Effect::Carried);
            assert_eq!(self.node().applied, index, "each round applies an entry, so the loop ends");
        }
    }

    /// The node applies an entry. `leader_term` is the highest term of a leader whose call it handles.
    pub(crate) fn applies(&mut self, entry: ObservedApply, leader_term: u64) {
        let ObservedApply { index, command, before, after, effect } = entry;
        self.follows(leader_term);
        let had_state = core::mem::replace(&mut self.history().has_state, true);
        if !had_state && self.node().applied > 0 {
            self.note(ProgramNote::Rewound { index: 0, state: Hash64::default() });
        }
        if !self.shows.stores {
            self.find_applied(index, command);
        }

        let last_empty = if command == Hash64::NOOP { index } else { index.saturating_sub(1) };
        self.apply_empty_entries(last_empty, before);
        if command != Hash64::NOOP || index > self.node().applied {
            let term = self.entry(index).map_or_else(|| self.node().term, |(term, _)| term);
            self.note_apply(index, term, command, after, effect);
        }
        if self.shows.stores {
            self.apply_empty_entries(self.node().commit, after);
        }
    }

    /// Advances the node to the term of a leader whose call it may not have answered yet. If a commit seemed
    /// to be of an earlier term, the leaders in between would be blamed for lacking it.
    pub(super) fn follows(&mut self, leader_term: u64) {
        if leader_term > self.node().term {
            self.uses_term(leader_term);
        }
    }

    /// Puts the entry that the node applies into its log.
    fn find_applied(&mut self, index: u64, command: Hash64) {
        let last = self.all.committed.last_index();
        let differs = self.all.committed.get(index).is_some_and(|cell| cell.command != command);
        let is_new = index > last || (differs && self.follows_calls());

        if is_new && let Some(term) = self.all.sent.term_of(index, command) {
            self.adopt_applied_entry(index, term, command);
        } else if index <= last {
            self.adopt_committed(index);
        } else if index - last < OLD_ENTRIES {
            // No call has shown it, nor the empty entries before it.
            self.adopt_committed(last);
            let term = self.node().term.max(self.node().log.last_term());
            for empty in self.node().log.last_index() + 1..index {
                self.put(empty, term, Hash64::NOOP);
            }
            self.put(index, term, command);
        }
    }

    /// Commits the entries up to a snapshot that ends beyond every known commit, if all of them are empty. No
    /// node need have reported those as applied.
    fn commit_empty_entries(&mut self, index: u64) {
        if self.all.sent.has_any_at(index) && self.all.sent.term_of(index, Hash64::NOOP).is_none() {
            return;
        }
        self.find_applied(index, Hash64::NOOP);
        let mut unreported = self.all.committed.last_index() + 1..=index;
        if unreported.all(|index| self.entry(index).is_some_and(|(_, command)| command == Hash64::NOOP)) {
            self.commit(index);
        }
    }

    fn snapshot_facts(&self, index: u64, state: Hash64) -> Box<SnapshotFacts> {
        let committed = &self.all.committed;
        let members = self
            .all
            .configuration(committed, index)
            .map_or(&self.all.initial_members, |(_, members)| members);
        Box::new(SnapshotFacts {
            index,
            term: committed.term_at(index).unwrap_or(0),
            log: committed.prefix_at(index).unwrap_or_default(),
            state,
            members: members.clone(),
            joint_entry: None,
        })
    }

    /// The node has a snapshot of what it had applied at `index`. It is checked when a node restores it.
    pub(crate) fn took_snapshot(&mut self, index: u64) {
        if index <= self.covered() {
            return;
        }
        let Some(state) = self.all.states.get(&index).copied() else { return };
        self.note(Note::Snapshot(self.snapshot_facts(index, state)));
        self.forget_old_entries();
    }

    /// Forgets what lies more than [`OLD_ENTRIES`] below every log.
    fn forget_old_entries(&mut self) {
        let floor = self.all.cluster.floor().saturating_sub(OLD_ENTRIES);
        if floor > self.all.committed.base() {
            let all = &mut self.all.configurations;
            let committed = &mut self.all.committed;
            all.retain(|(index, term), _| {
                *index > floor || committed.term_at(*index).is_none_or(|its| its == *term)
            });
            committed.compact(floor);
            self.all.sent.forget(floor);
            self.all.states = self.all.states.split_off(&floor);
        }
    }

    /// The node has replaced its state machine by a snapshot.
    pub(crate) fn restores(&mut self, index: u64, state: Hash64, leader_term: u64) {
        self.follows(leader_term);
        let had_state = core::mem::replace(&mut self.history().has_state, true);
        if !self.shows.stores && index > self.all.committed.last_index() {
            self.commit_empty_entries(index);
        }

        let node = self.node();
        let is_wrong = self.all.states.get(&index).is_some_and(|first| *first != state);
        if index > node.applied.max(node.log.base()) || is_wrong {
            self.note(Note::Installed(self.snapshot_facts(index, state)));
            self.follow_configuration();
        } else if had_state || index != node.applied || state != node.state {
            self.note(ProgramNote::Rewound { index, state });
            // The log has caught up between the write of the snapshot and its use.
            if self.history().received.contains(&index) {
                self.took_snapshot(index);
            }
        }
        if self.shows.stores {
            self.apply_empty_entries(self.node().commit, state);
        }
    }
}
