//! The log of a node: its entries, each with the hash of the log up to it.
//!
//! So one comparison tells whether two logs are equal up to an index, even if one of them has compacted the
//! entries before it.

mod cells;

use super::{Hash64, SnapshotFacts};
use cells::Cells;

/// One entry of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LogCell {
    /// The entry's term.
    pub term: u64,
    /// The hash of its command.
    pub command: Hash64,
    /// The hash of the log up to and including this entry (see [`Hash64::then`]).
    pub prefix: Hash64,
}

/// A log. Its first entry has index 1.
///
/// Of the compacted entries, only the last index, its term and its hash are kept: the base.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LogState {
    base_term: u64,
    base_prefix: Hash64,
    cells: Cells,
}

impl LogState {
    /// Returns the last compacted index, or 0.
    #[inline]
    #[must_use]
    pub const fn base(&self) -> u64 {
        self.cells.base()
    }

    /// Returns the index of the last entry, or 0 if the log has always been empty.
    #[inline]
    #[must_use]
    pub fn last_index(&self) -> u64 {
        self.cells.last_index()
    }

    /// Returns the term of the last entry, or 0 if the log has always been empty.
    #[inline]
    #[must_use]
    pub fn last_term(&self) -> u64 {
        self.cells.last().map_or(self.base_term, |cell| cell.term)
    }

    /// Returns the entry at `index`.
    #[inline]
    #[must_use]
    pub fn get(&self, index: u64) -> Option<&LogCell> {
        self.cells.get(index)
    }

    /// Returns the term of the entry at `index`. The last compacted entry counts too.
    #[inline]
    #[must_use]
    pub fn term_at(&self, index: u64) -> Option<u64> {
        if index == self.base() { Some(self.base_term) } else { self.get(index).map(|cell| cell.term) }
    }

    /// Returns the hash of the log up to `index`: 0 for the empty log, `None` past the end or below the base.
    #[inline]
    #[must_use]
    pub fn prefix_at(&self, index: u64) -> Option<Hash64> {
        if index == self.base() { Some(self.base_prefix) } else { self.get(index).map(|cell| cell.prefix) }
    }

    /// Returns the hash of the whole log.
    #[inline]
    #[must_use]
    pub fn last_prefix(&self) -> Hash64 {
        self.cells.last().map_or(self.base_prefix, |cell| cell.prefix)
    }

    /// Iterates over at most `count` entries from `first` on.
    #[inline]
    pub fn run(&self, first: u64, count: u64) -> impl Iterator<Item = &LogCell> {
        self.cells.iter_from(first).take(usize::try_from(count).unwrap_or(usize::MAX))
    }

    /// Returns the same as a slice, if the entries are at the end of the log. Most callers ask for those.
    #[inline]
    pub fn late_run(&self, first: u64, count: u64) -> Option<&[LogCell]> {
        self.cells.late_run(first, count)
    }

    /// Iterates over the entries in order.
    #[inline]
    pub fn cells(&self) -> impl Iterator<Item = &LogCell> {
        self.cells.iter()
    }

    /// Returns the last index whose entry can be shared with other logs.
    #[inline]
    pub const fn full(&self) -> u64 {
        self.cells.full()
    }

    /// Shares the entries that `other` has too. Returns whether it shares the last full chunk now.
    #[inline]
    pub fn share(&mut self, other: &Self) -> bool {
        self.cells.share(&other.cells)
    }

    /// Appends an entry.
    #[inline]
    pub fn push(&mut self, term: u64, command: Hash64) {
        let prefix = self.last_prefix().then(term, command);
        self.cells.push(LogCell { term, command, prefix });
    }

    /// Removes the entry at `from` and all later ones.
    #[inline]
    pub fn truncate_from(&mut self, from: u64) {
        // Entries below the base are gone already.
        self.cells.truncate(from.saturating_sub(1).max(self.base()));
    }

    /// Drops the entries up to `base`. Does nothing if `base` is not in the log.
    #[inline]
    pub fn compact(&mut self, base: u64) {
        // There is nothing to drop after the end.
        let Some(cell) = self.get(base).copied() else { return };
        self.cells.compact(base);
        self.base_term = cell.term;
        self.base_prefix = cell.prefix;
    }

    /// Begins the log after a snapshot.
    /// Entries after the snapshot are kept if the log holds the snapshot's last entry.
    #[inline]
    pub fn install(&mut self, facts: &SnapshotFacts) {
        if self.term_at(facts.index) == Some(facts.term) {
            self.compact(facts.index);
        } else {
            self.cells = Cells::after(facts.index);
            self.base_term = facts.term;
            self.base_prefix = facts.log;
        }
    }

    /// Makes the log end at `index` with this hash, without any entries.
    #[inline]
    pub fn end_at(&mut self, index: u64, prefix: Hash64) {
        self.cells = Cells::after(index);
        self.base_term = 0;
        self.base_prefix = prefix;
    }

    /// Removes everything.
    #[inline]
    pub fn clear(&mut self) {
        *self = Self::default();
    }

    /// Becomes equal to `other`, reusing its own memory.
    #[inline]
    pub fn copy_from(&mut self, other: &Self) {
        self.base_term = other.base_term;
        self.base_prefix = other.base_prefix;
        self.cells.copy_from(&other.cells);
    }

    /// Appends entries whose hashes continue a log with the hash `before`.
    #[inline]
    pub fn extend(&mut self, before: Option<Hash64>, cells: impl Iterator<Item = LogCell>) {
        if before == Some(self.last_prefix()) {
            for cell in cells {
                self.cells.push(cell);
            }
        } else {
            // The entries come from a log with another beginning, because the node did not write what it had
            // changed there. So their hashes must be computed again.
            for cell in cells {
                self.push(cell.term, cell.command);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(terms: &[u64]) -> LogState {
        let mut log = LogState::default();
        for term in terms {
            log.push(*term, Hash64(*term * 10));
        }
        log
    }

    #[test]
    fn indices_start_at_one_and_the_empty_log_hashes_to_zero() {
        let log = log(&[1, 1, 2]);
        assert_eq!(log.last_index(), 3);
        assert_eq!(log.last_term(), 2);
        assert_eq!(log.get(0), None);
        assert_eq!(log.get(1).map(|cell| cell.term), Some(1));
        assert_eq!(log.get(4), None);
        assert_eq!(log.prefix_at(0), Some(Hash64(0)));
        assert_eq!(log.prefix_at(1), Some(Hash64(0).then(1, Hash64(10))));
        assert_eq!(log.prefix_at(4), None);
    }

    #[test]
    fn prefixes_agree_exactly_as_far_as_logs_do() {
        let a = log(&[1, 1, 2, 3]);
        let b = log(&[1, 1, 3, 3]);
        let equal: Vec<bool> = (0..=4).map(|index| a.prefix_at(index) == b.prefix_at(index)).collect();
        assert_eq!(equal, [true, true, true, false, false]);
    }

    #[test]
    fn a_truncated_log_equals_one_that_never_had_the_entries() {
        let mut cut = log(&[1, 1, 2, 3]);
        cut.truncate_from(3);
        assert_eq!(cut, log(&[1, 1]));
        cut.truncate_from(9);
        assert_eq!(cut, log(&[1, 1]));
        cut.truncate_from(0);
        assert_eq!(cut, log(&[]));
    }

    fn facts(index: u64, term: u64) -> SnapshotFacts {
        let log = Hash64(7);
        let state = Hash64(8);
        SnapshotFacts { index, term, log, state, members: crate::raft::Members::default(), joint_entry: None }
    }

    #[test]
    fn a_compacted_log_has_the_hash_of_the_whole_log() {
        let whole = log(&[1, 1, 2, 3]);
        let mut rest = whole.clone();
        rest.compact(2);
        rest.compact(1);
        rest.compact(9);
        assert_eq!(rest.base(), 2);
        assert_eq!(rest.last_index(), 4);
        assert_eq!(rest.last_term(), 3);
        assert_eq!(rest.get(2), None);
        assert_eq!(rest.term_at(2), Some(1));
        assert_eq!(rest.term_at(1), None);
        assert_eq!(rest.prefix_at(1), None);
        assert_eq!(rest.prefix_at(2), whole.prefix_at(2));
        assert_eq!(rest.run(2, 9).next(), None);
        rest.push(3, Hash64(30));
        rest.truncate_from(4);
        rest.push(3, Hash64(30));
        assert_eq!(rest.last_prefix(), whole.last_prefix());
        rest.compact(4);
        rest.truncate_from(1);
        assert_eq!(rest.last_index(), 4, "the base stays");
        assert_eq!(rest.last_term(), 3, "the base stays");
    }

    #[test]
    fn an_installed_snapshot_keeps_what_follows_its_last_entry_and_nothing_else() {
        let mut kept = log(&[1, 1, 2, 3]);
        kept.install(&facts(2, 1));
        assert_eq!(kept.base(), 2);
        assert_eq!(kept.last_index(), 4);
        assert_eq!(kept.last_prefix(), log(&[1, 1, 2, 3]).last_prefix());
        for other in [facts(2, 2), facts(5, 3)] {
            let mut replaced = log(&[1, 1, 2, 3]);
            replaced.install(&other);
            assert_eq!(replaced.base(), other.index);
            assert_eq!(replaced.last_index(), other.index);
            assert_eq!(replaced.last_term(), other.term);
            assert_eq!(replaced.last_prefix(), Hash64(7));
        }
    }

    #[test]
    fn a_run_ends_where_the_log_ends() {
        let log = log(&[1, 2, 3]);
        let terms = |first, count| log.run(first, count).map(|cell| cell.term).collect::<Vec<_>>();
        assert_eq!(terms(2, 1), [2]);
        assert_eq!(terms(2, 9), [2, 3]);
        assert_eq!(terms(2, 0), [] as [u64; 0]);
        assert_eq!(terms(4, 1), [] as [u64; 0]);
        assert_eq!(terms(0, 1), [] as [u64; 0]);
    }
}
