//! Finds the reads that are wrong in every order, without a search.
//!
//! A read is wrong if each write of what it has found comes after it, or is overwritten before it. One
//! operation comes before another if it has ended before that one began, or if it has a lower rank. The order
//! of two writes never rests on another read, so a wrong read does not make a right one look wrong.

use super::model::{Model, Operation};
use seaworthy_record::record::Pair;

/// A key that an operation cannot have found in this state.
pub(super) struct Misread<'a> {
    pub(super) reader: usize,
    pub(super) found: &'a Pair,
    pub(super) flaw: Flaw<'a>,
}

/// Why a read is wrong.
#[derive(Clone, Copy)]
pub(super) enum Flaw<'a> {
    /// No call had begun to write the value.
    Unwritten,
    /// This write of the value has a later revision.
    Early(&'a Operation),
    /// This operation had replaced it by this state.
    Missed(&'a Operation, &'a Pair),
}

/// What puts a write before a read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    Revisions,
    RevisionsOrTime,
}

impl Model {
    /// Returns the wrong reads of an operation.
    pub(super) fn misreads(&self, reader: usize, evidence: Evidence) -> Vec<Misread<'_>> {
        let access = &self.operations[reader].access;
        if access.answered.is_none() {
            return Vec::new();
        }
        let check = |found| Some(Misread { reader, found, flaw: self.flaw(reader, found, evidence)? });
        access.reads.iter().filter_map(check).collect()
    }

    fn flaw(&self, index: usize, found: &Pair, evidence: Evidence) -> Option<Flaw<'_>> {
        let reader = &self.operations[index];
        let mut sources = Vec::from_iter(self.writers(found).filter(|it| it.start < reader.access.end()));
        let first = sources.first().copied();
        sources.retain(|source| source.bounds.low <= reader.named.high);
        if sources.is_empty() && found.1.is_some() {
            return Some(first.map_or(Flaw::Unwritten, Flaw::Early));
        }

        let mut earlier = Vec::new();
        for other in self.keys[&found.0].iter().filter(|other| **other != index) {
            let other = &self.operations[*other];
            let has_ended = evidence == Evidence::RevisionsOrTime && other.settled < reader.start;
            if has_ended || other.bounds.high <= reader.named.low {
                let write = other.access.writes.iter().find(|write| write.0 == found.0 && *write != found);
                earlier.extend(write.map(|write| (other, write)));
            }
        }

        // An acknowledged write is the better proof.
        let acknowledged = earlier.iter().copied().filter(|(other, _)| other.access.answered.is_some());
        missed(&sources, &Vec::from_iter(acknowledged)).or_else(|| missed(&sources, &earlier))
    }

    /// Returns whether a later call has found a state of the key that the store must have had during a wrong
    /// read. `is_right` says which operations count.
    pub(super) fn has_survived(&self, misread: &Misread<'_>, is_right: &[bool]) -> bool {
        let began = self.operations[misread.reader].access.began.number;
        let key = &misread.found.0;
        let shows_older_write = |later: &Operation| {
            let is_new = |it: &Operation| began < it.settled && it.start < later.access.end();
            let mut others = later.access.reads.iter().filter(|it| it.0 == *key && *it != misread.found);
            others.any(|state| !self.writers(state).any(is_new))
        };

        let right = self.keys[key].iter().filter(|it| is_right[**it]).map(|it| &self.operations[*it]);
        right.filter(|it| began < it.start && it.access.answered.is_some()).any(shows_older_write)
    }
}

/// Returns the last of the `earlier` writes, if each of the `sources` comes before one of them.
fn missed<'a>(sources: &[&Operation], earlier: &[(&'a Operation, &'a Pair)]) -> Option<Flaw<'a>> {
    let start = earlier.iter().map(|(other, _)| other.start).max()?;
    let &(last, write) = earlier.iter().max_by_key(|(other, _)| (other.bounds.low, other.start))?;
    let is_replaced =
        |source: &&Operation| source.access.end() < start || source.bounds.high < last.bounds.low;
    sources.iter().all(is_replaced).then_some(Flaw::Missed(last, write))
}
