//! Durable state: what a node needs after a crash, and the writes that change it.

use std::sync::Arc;

use crate::entry::{Entries, Entry};
use crate::membership::Configuration;
use crate::types::{LogIndex, NodeId, Term};

/// The durable term and vote (Raft, figure 2). They are always written together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct HardState {
    /// The latest term that the node has seen.
    pub term: Term,
    /// The candidate that received the node's vote in that term.
    pub vote: Option<NodeId>,
}

/// A snapshot of the state machine. It replaces the log up to its index (Raft §7).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Snapshot {
    /// The index of the last entry that the snapshot covers.
    pub index: LogIndex,
    /// The term of that entry.
    pub term: Term,
    /// The configuration in force at that index.
    pub membership: Arc<Configuration>,
    /// The state machine, in the host's own encoding.
    pub data: Arc<[u8]>,
}

/// A snapshot without its data.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SnapshotMeta {
    /// The index of the last entry that the snapshot covers.
    pub index: LogIndex,
    /// The term of that entry.
    pub term: Term,
    /// The configuration in force at that index.
    pub membership: Arc<Configuration>,
}

impl Snapshot {
    /// Returns the snapshot without its data.
    #[must_use]
    pub fn meta(&self) -> SnapshotMeta {
        SnapshotMeta { index: self.index, term: self.term, membership: Arc::clone(&self.membership) }
    }
}

/// The state that survives a crash. The default is that of a node that never ran.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Durable {
    /// The term and the vote.
    pub hard: HardState,
    /// The latest snapshot, taken here or installed from a leader.
    pub snapshot: Option<Arc<Snapshot>>,
    /// The index before the first entry of the log, and the term of the entry at that index. Never above the
    /// snapshot, and zero without one.
    pub base: (LogIndex, Term),
    /// The log. Its first entry follows the base.
    pub log: Vec<Entry>,
}

/// A change of the durable log: `entries`, which may be empty, replace everything from `first` on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LogWrite {
    /// The first index that changes. It is above the base, and at most one past the last entry.
    pub first: LogIndex,
    /// The entries from there on.
    pub entries: Entries,
}

/// A write. The host applies its parts in the order of these fields, and must write all of them or none.
///
/// It is atomic because a new term without its vote, or a vote without its term, could elect two leaders
/// after a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Write {
    /// The new term and vote, if they changed.
    pub hard: Option<HardState>,
    /// The new snapshot, if there is one. A log that has the snapshot's last entry keeps its entries. Any
    /// other log is cleared, and continues after the snapshot (Raft figure 13, steps 6 and 7).
    pub snapshot: Option<Arc<Snapshot>>,
    /// The change of the log, if it changed.
    pub log: Option<LogWrite>,
    /// The index up to which the snapshot covers the log, and the entries can be dropped; zero for none.
    pub compact: LogIndex,
}

impl Durable {
    /// Applies a write. Writes must be applied in the order in which they were requested.
    pub fn apply(&mut self, write: Write) {
        let Write { hard, snapshot, log, compact } = write;
        if let Some(hard) = hard {
            self.hard = hard;
        }
        if let Some(snapshot) = snapshot {
            self.follow_snapshot(snapshot.index, snapshot.term);
            self.snapshot = Some(snapshot);
        }
        if let Some(LogWrite { first, entries }) = log {
            self.log.truncate(self.position(first).unwrap_or(0));
            self.log.extend_from_slice(entries.as_slice());
        }
        if let Some(term) = self.term_at(compact) {
            self.log.drain(..=self.position(compact).unwrap_or(0));
            self.base = (compact, term);
        }
    }

    /// Clears the log if a snapshot with this last entry requires it; see [`Write::snapshot`].
    pub(crate) fn follow_snapshot(&mut self, index: LogIndex, term: Term) {
        if index > self.base.0 && self.term_at(index) != Some(term) {
            self.log.clear();
            self.base = (index, term);
        }
    }

    /// Returns the position of an index in the log, which may be past the end. None up to the base.
    fn position(&self, index: LogIndex) -> Option<usize> {
        let offset = index.0.checked_sub(self.base.0.next().0)?;
        Some(usize::try_from(offset).unwrap_or(usize::MAX))
    }

    /// Returns the term of the entry at an index; none up to the base and past the last entry.
    fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.log.get(self.position(index)?).map(|entry| entry.term)
    }

    /// Returns the index of the last entry, or the base if there is none.
    #[must_use]
    pub fn last_index(&self) -> LogIndex {
        self.base.0.advanced_by(self.log.len())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{Durable, HardState, LogWrite, Snapshot, Write};
    use crate::entry::{Entries, Entry, EntryKind};
    use crate::membership::Configuration;
    use crate::types::{LogIndex, NodeId, Term};

    fn entries(terms: &[u64]) -> Vec<Entry> {
        terms.iter().map(|term| Entry { term: Term(*term), kind: EntryKind::Noop }).collect()
    }

    fn snapshot(index: u64, term: u64) -> Option<Arc<Snapshot>> {
        let membership = Arc::new(Configuration::default());
        Some(Arc::new(Snapshot { index: LogIndex(index), term: Term(term), membership, data: [7].into() }))
    }

    #[test]
    fn a_log_write_replaces_only_the_entries_from_its_first_index_on() {
        let hard = HardState { term: Term(2), vote: Some(NodeId(1)) };
        let rows: [(u64, &[u64], &[u64]); 5] = [
            (4, &[2], &[1, 1, 1, 2]),
            (2, &[2, 2], &[1, 2, 2]),
            (3, &[], &[1, 1]),
            (1, &[], &[]),
            (1, &[9], &[9]),
        ];
        for base in [0, 10] {
            for (first, new, expected) in rows {
                let base = (LogIndex(base), Term(base.min(1)));
                let mut durable = Durable { hard, base, log: entries(&[1, 1, 1]), snapshot: None };
                let first = LogIndex(base.0.0 + first);
                let log = LogWrite { first, entries: Entries::from(entries(new)) };
                durable.apply(Write { log: Some(log), ..Write::default() });
                assert_eq!(durable, Durable { hard, base, log: entries(expected), snapshot: None });
            }
        }
    }

    #[test]
    fn a_write_of_the_hard_state_keeps_the_log() {
        let hard = HardState { term: Term(2), vote: None };
        let mut durable = Durable { log: entries(&[1]), ..Durable::default() };
        durable.apply(Write { hard: Some(hard), ..Write::default() });
        assert_eq!(durable, Durable { hard, log: entries(&[1]), ..Durable::default() });
    }

    #[test]
    fn a_snapshot_clears_a_log_that_lacks_its_last_entry() {
        // The snapshot; the base and the log after it. The log before is 1/1, 2/2, 3/2.
        type Row = ((u64, u64), (u64, u64), &'static [u64]);
        let rows: [Row; 5] = [
            ((2, 2), (0, 0), &[1, 2, 2]),
            ((3, 2), (0, 0), &[1, 2, 2]),
            ((2, 1), (2, 1), &[]),
            ((4, 2), (4, 2), &[]),
            ((9, 3), (9, 3), &[]),
        ];
        for ((index, term), base, expected) in rows {
            let mut durable = Durable { log: entries(&[1, 2, 2]), ..Durable::default() };
            durable.apply(Write { snapshot: snapshot(index, term), ..Write::default() });
            assert_eq!(durable.base, (LogIndex(base.0), Term(base.1)), "{index}/{term}");
            assert_eq!(durable.log, entries(expected), "{index}/{term}");
            assert_eq!(durable.snapshot, snapshot(index, term));
        }
        // Up to its base, the log cannot conflict with a snapshot.
        for index in [1, 2] {
            let base = (LogIndex(2), Term(2));
            let mut durable = Durable { base, log: entries(&[2]), ..Durable::default() };
            durable.apply(Write { snapshot: snapshot(index, 1), ..Write::default() });
            assert_eq!(durable.base, base, "{index}");
            assert_eq!(durable.log, entries(&[2]), "{index}");
        }
    }

    #[test]
    fn compacting_moves_the_base_and_keeps_the_later_entries() {
        let rows: [(u64, (u64, u64), &[u64]); 5] = [
            (0, (0, 0), &[1, 2, 3]),
            (1, (1, 1), &[2, 3]),
            (3, (3, 3), &[]),
            (4, (0, 0), &[1, 2, 3]),
            (u64::MAX, (0, 0), &[1, 2, 3]),
        ];
        for (index, base, expected) in rows {
            let mut durable = Durable { log: entries(&[1, 2, 3]), ..Durable::default() };
            durable.apply(Write { compact: LogIndex(index), ..Write::default() });
            assert_eq!(durable.base, (LogIndex(base.0), Term(base.1)), "{index}");
            assert_eq!(durable.log, entries(expected));
            assert_eq!(durable.last_index().0, base.0.max(3));
            durable.apply(Write { compact: LogIndex(1), ..Write::default() });
            assert_eq!(durable.last_index().0, base.0.max(3), "compacting below the base changes nothing");
        }
    }
}
