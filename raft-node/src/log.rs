//! The log in memory (Raft §5.3).
//!
//! It starts after its base, the last index that was compacted away.

use crate::entry::{Entries, Entry};
use crate::message::Conflict;
use crate::types::{LogIndex, Term};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Log {
    /// The index before the first entry; zero if nothing was ever compacted.
    base: LogIndex,
    /// The term of the entry at `base`.
    base_term: Term,
    entries: Vec<Entry>,
}

impl Log {
    pub(crate) fn new(base: (LogIndex, Term), mut entries: Vec<Entry>) -> Self {
        let (base, base_term) = base;
        entries.reserve(32);
        Self { base, base_term, entries }
    }

    /// Returns the index before the first entry, and the term of the entry at that index.
    #[inline]
    pub(crate) fn base(&self) -> (LogIndex, Term) {
        (self.base, self.base_term)
    }

    #[inline]
    pub(crate) fn entries(&self) -> &[Entry] {
        &self.entries
    }

    #[inline]
    pub(crate) fn last_index(&self) -> LogIndex {
        self.base.advanced_by(self.entries.len())
    }

    /// Returns the term of the last entry, or of the base if the log is empty.
    #[inline]
    pub(crate) fn last_term(&self) -> Term {
        self.entries.last().map_or(self.base_term, |entry| entry.term)
    }

    /// Returns the position of an index in `entries`, which may be past the end. None up to the base.
    #[inline]
    fn position(&self, index: LogIndex) -> Option<usize> {
        usize::try_from(index.0.checked_sub(self.base.0)?.checked_sub(1)?).ok()
    }

    /// Returns the index of the entry at a position.
    #[inline]
    fn index(&self, position: usize) -> LogIndex {
        self.base.advanced_by(position).next()
    }

    #[inline]
    pub(crate) fn get(&self, index: LogIndex) -> Option<&Entry> {
        self.entries.get(self.position(index)?)
    }

    /// Returns the term of the entry at an index, from the base to the last entry. The term at index zero is
    /// zero.
    #[inline]
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.base { Some(self.base_term) } else { self.get(index).map(|entry| entry.term) }
    }

    /// Returns the entries from `first` on; none if the log ends before `first` or starts after it.
    #[inline]
    pub(crate) fn rest(&self, first: LogIndex) -> &[Entry] {
        self.position(first).and_then(|start| self.entries.get(start..)).unwrap_or_default()
    }

    /// As [`Log::rest`], but returns at most `max` entries.
    #[inline]
    pub(crate) fn run(&self, first: LogIndex, max: usize) -> Entries {
        let rest = self.rest(first);
        Entries::from_slice(&rest[..rest.len().min(max)])
    }

    /// As [`Log::run`], but returns at most `bytes_max` bytes of entries, and always the first entry.
    pub(crate) fn run_of_bytes(&self, first: LogIndex, max: usize, bytes_max: u64) -> Entries {
        let rest = self.rest(first);
        let mut bytes = 0_u64;
        let fits = |entry: &&Entry| {
            bytes = bytes.saturating_add(u64::from(entry.bytes()));
            bytes <= bytes_max
        };
        let count = rest.iter().take(max).take_while(fits).count().max(1).min(rest.len());
        Entries::from_slice(&rest[..count])
    }

    pub(crate) fn append(&mut self, entries: &[Entry]) {
        self.entries.extend_from_slice(entries);
    }

    /// Removes the entry at `first` and all later ones.
    pub(crate) fn truncate(&mut self, first: LogIndex) {
        if let Some(position) = self.position(first) {
            self.entries.truncate(position);
        }
    }

    /// Drops the entries up to `base`, if the log has the entry at `base`.
    pub(crate) fn compact(&mut self, base: LogIndex) {
        let Some(term) = self.term_at(base) else { return };
        if let Some(position) = self.position(base) {
            self.entries.drain(..=position);
            self.base = base;
            self.base_term = term;
        }
    }

    /// Drops all entries, and starts again after `base`.
    pub(crate) fn reset(&mut self, base: LogIndex, term: Term) {
        self.entries.clear();
        self.base = base;
        self.base_term = term;
    }

    /// Returns how many of `entries`, which follow `prev`, are already in the log. An entry with the same
    /// index and term is the same entry, and so are all entries before it (Log Matching, Raft §5.3).
    #[inline]
    pub(crate) fn shared(&self, prev: LogIndex, entries: &[Entry]) -> usize {
        self.rest(prev.next())
            .iter()
            .zip(entries)
            .take_while(|(ours, theirs)| ours.term == theirs.term)
            .count()
    }

    /// Returns the hint for a leader whose entry at `prev` is not in this log.
    pub(crate) fn conflict(&self, prev: LogIndex) -> Conflict {
        match self.get(prev) {
            Some(entry) => Conflict { term: Some(entry.term), index: self.first_index_of(entry.term) },
            None => Conflict { term: None, index: self.last_index().next() },
        }
    }

    /// Returns the first index of a term that the log contains.
    fn first_index_of(&self, term: Term) -> LogIndex {
        // Terms never decrease along a log.
        self.index(self.entries.partition_point(|entry| entry.term < term))
    }

    /// Returns the last index of a term; none if no entry from the base on has that term.
    pub(crate) fn last_index_of(&self, term: Term) -> Option<LogIndex> {
        let after = self.entries.partition_point(|entry| entry.term <= term);
        match after.checked_sub(1) {
            Some(position) => (self.entries[position].term == term).then(|| self.index(position)),
            None => (self.base_term == term).then_some(self.base),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Log;
    use crate::entry::{Entry, EntryKind};
    use crate::message::Conflict;
    use crate::types::{LogIndex, Term};

    fn entries(terms: &[u64]) -> Vec<Entry> {
        terms.iter().map(|term| Entry { term: Term(*term), kind: EntryKind::Noop }).collect()
    }

    fn log(terms: &[u64]) -> Log {
        Log::new((LogIndex::ZERO, Term::ZERO), entries(terms))
    }

    fn terms(log: &Log) -> Vec<u64> {
        log.entries().iter().map(|entry| entry.term.0).collect()
    }

    #[test]
    fn an_empty_log_ends_at_index_zero() {
        let log = log(&[]);
        assert_eq!(log.last_index(), LogIndex::ZERO);
        assert_eq!(log.last_term(), Term::ZERO);
        assert_eq!(log.term_at(LogIndex::ZERO), Some(Term::ZERO));
        assert_eq!(log.term_at(LogIndex(1)), None);
    }

    #[test]
    fn the_term_is_known_from_the_base_to_the_last_index() {
        let log = log(&[1, 1, 4]);
        let terms = [0, 1, 2, 3, 4, u64::MAX].map(|index| log.term_at(LogIndex(index)).map(|term| term.0));
        assert_eq!(terms, [Some(0), Some(1), Some(1), Some(4), None, None]);
    }

    /// etcd-io/raft `TestFindConflict`: the log is 1/1, 2/2, 3/3.
    #[test]
    fn the_shared_prefix_ends_at_the_first_missing_or_conflicting_entry() {
        let log = log(&[1, 2, 3]);
        let rows: [(u64, &[u64], usize); 13] = [
            (0, &[], 0),
            (0, &[1, 2, 3], 3),
            (1, &[2, 3], 2),
            (2, &[3], 1),
            (0, &[1, 2, 3, 4, 4], 3),
            (1, &[2, 3, 4, 5], 2),
            (2, &[3, 4, 4], 1),
            (3, &[4, 4], 0),
            (0, &[4, 4], 0),
            (1, &[1, 4, 4], 0),
            (2, &[1, 2, 4, 4], 0),
            (u64::MAX, &[1], 0),
            (u64::MAX - 1, &[1], 0),
        ];
        for (prev, theirs, expected) in rows {
            assert_eq!(log.shared(LogIndex(prev), &entries(theirs)), expected, "{prev} {theirs:?}");
        }
    }

    #[test]
    fn a_conflict_names_the_term_and_its_first_index_or_the_end_of_the_log() {
        let log = log(&[2, 2, 5, 5, 5]);
        let rows = [
            (0, None, 6),
            (1, Some(2), 1),
            (2, Some(2), 1),
            (3, Some(5), 3),
            (5, Some(5), 3),
            (6, None, 6),
            (u64::MAX, None, 6),
        ];
        for (prev, term, index) in rows {
            let expected = Conflict { term: term.map(Term), index: LogIndex(index) };
            assert_eq!(log.conflict(LogIndex(prev)), expected, "prev {prev}");
        }
    }

    #[test]
    fn the_last_index_of_a_term_is_found_if_the_log_has_the_term() {
        let log = log(&[2, 2, 5, 5, 5]);
        let found = [0, 1, 2, 3, 5, 6].map(|term| log.last_index_of(Term(term)).map(|index| index.0));
        assert_eq!(found, [Some(0), None, Some(2), None, Some(5), None]);
    }

    #[test]
    fn truncating_removes_an_entry_and_all_later_ones() {
        let rows: [(u64, &[u64]); 6] =
            [(0, &[1, 2, 3]), (1, &[]), (2, &[1]), (3, &[1, 2]), (4, &[1, 2, 3]), (u64::MAX, &[1, 2, 3])];
        for (first, expected) in rows {
            let mut log = log(&[1, 2, 3]);
            log.truncate(LogIndex(first));
            assert_eq!(terms(&log), expected, "from {first}");
        }
    }

    #[test]
    fn a_run_ends_at_its_limit_or_at_the_end_of_the_log() {
        let log = log(&[1, 2, 3]);
        let rows: [(u64, usize, &[u64]); 7] = [
            (1, 9, &[1, 2, 3]),
            (2, 9, &[2, 3]),
            (2, 1, &[2]),
            (3, 2, &[3]),
            (4, 9, &[]),
            (0, 9, &[]),
            (u64::MAX, 9, &[]),
        ];
        for (first, max, expected) in rows {
            assert_eq!(log.run(LogIndex(first), max).as_slice(), entries(expected), "{first} {max}");
        }
    }

    #[test]
    fn a_run_of_bytes_has_its_first_entry_and_those_that_fit() {
        let log = log(&[1, 2, 3]);
        let one = u64::from(entries(&[1])[0].bytes());
        let rows: [(u64, usize, u64, usize); 7] = [
            (1, 9, 0, 1),
            (1, 9, one, 1),
            (1, 9, 2 * one, 2),
            (1, 9, 3 * one - 1, 2),
            (1, 2, u64::MAX, 2),
            (3, 9, u64::MAX, 1),
            (4, 9, u64::MAX, 0),
        ];
        for (first, max, bytes, expected) in rows {
            assert_eq!(log.run_of_bytes(LogIndex(first), max, bytes).len(), expected, "{first} {bytes}");
        }
    }

    #[test]
    fn compacting_drops_the_first_entries_and_keeps_the_indexes() {
        for base in 0..=5 {
            let mut log = log(&[1, 1, 2, 2, 3]);
            log.compact(LogIndex(base));
            assert_eq!(log.base().0.0, base);
            assert_eq!(log.last_index().0, 5);
            assert_eq!(log.last_term().0, 3);
            let known: Vec<u64> = (0..9).filter(|index| log.term_at(LogIndex(*index)).is_some()).collect();
            assert_eq!(known, (base..=5).collect::<Vec<_>>());
            let first = log.get(LogIndex(base + 1)).map(|entry| entry.term.0);
            assert_eq!(first, [1, 1, 2, 2, 3].get(usize::try_from(base).unwrap()).copied());
            for invalid in [0, base, 6, u64::MAX] {
                let before = log.clone();
                log.compact(LogIndex(invalid));
                assert_eq!(log, before);
            }
            log.truncate(LogIndex(base + 2));
            assert_eq!(log.last_index().0, (base + 1).min(5));
            log.append(&entries(&[7]));
            assert_eq!(log.term_at(log.last_index()), Some(Term(7)));
        }
    }

    #[test]
    fn hints_of_a_compacted_log_stop_at_its_base() {
        let mut log = log(&[2, 2, 5, 5, 5]);
        log.compact(LogIndex(4));
        assert_eq!(log.conflict(LogIndex(5)), Conflict { term: Some(Term(5)), index: LogIndex(5) });
        assert_eq!([2, 5].map(|term| log.last_index_of(Term(term))), [None, Some(LogIndex(5))]);
        log.reset(LogIndex(9), Term(6));
        assert_eq!(log.last_index(), LogIndex(9));
        assert_eq!(log.last_term(), Term(6));
        assert_eq!(log.last_index_of(Term(6)), Some(LogIndex(9)));
    }

    #[test]
    fn appending_advances_the_last_index() {
        let mut log = log(&[1]);
        log.append(&entries(&[2, 2]));
        assert_eq!(terms(&log), [1, 2, 2]);
        assert_eq!(log.last_index(), LogIndex(3));
        assert_eq!(log.last_term(), Term(2));
        assert_eq!(log.get(LogIndex(2)).map(|entry| entry.term), Some(Term(2)));
    }
}
