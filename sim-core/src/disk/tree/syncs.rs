//! What a sync makes durable in a tree, and what becomes durable by itself.
//!
//! - The sync of a file stores its truncations, and its writes to the pages that the sync is for.
//! - The sync of a directory stores the changes of its entries.
//! - Unless it [is strict](Scope::is_strict), a sync also stores the new names of its file or directory.
//!   `fdatasync` stores a rename or a link only if it has to commit the journal anyway.
//! - A failed sync can drop writes, but no other change.

use super::contents::{PAGE, position};
use super::journal::Commit;
use super::{Change, Coverage, Entry, Inode, PendingChange, Scope, Tree};
use crate::VirtualTime;
use crate::disk::{SyncOutcome, Unsynced};
use crate::order::set_of;
use crate::small_map::SmallSet;
use core::ops::Range;
use std::collections::BTreeSet;

impl Coverage {
    /// Returns the bytes of the pages that it is for.
    fn pages(self) -> Range<u64> {
        self.start - self.start % PAGE..self.end.checked_next_multiple_of(PAGE).unwrap_or(u64::MAX)
    }

    /// Returns whether a change writes to one of its pages.
    pub(super) fn overlaps(self, change: &Change) -> bool {
        let Some(written) = change.written() else { return false };
        let pages = self.pages();
        pages.contains(&written.start) || written.contains(&pages.start)
    }
}

impl Tree {
    /// Returns for each pending change whether it is `chosen`, or a chosen one needs it.
    pub(super) fn with_earlier(&self, mut chosen: Vec<bool>) -> Vec<bool> {
        let mut names: BTreeSet<&Entry> = BTreeSet::new();
        // A directory is emptied before its removal, and has its name before a file moves into it.
        let mut removed = BTreeSet::new();
        let mut homes = BTreeSet::new();

        for (one, is_chosen) in self.pending.iter().zip(&mut chosen).rev() {
            let [from, to] = one.change.entries();
            let is_home = to.is_some() && homes.contains(&one.inode);
            let is_needed = |entry: &Entry| names.contains(entry) || removed.contains(&entry.directory);
            *is_chosen |= is_home || from.into_iter().chain(to).any(is_needed);
            if !*is_chosen {
                continue;
            }

            names.extend(from.into_iter().chain(to));
            match (from, to) {
                (Some(_), None) => _ = removed.insert(one.inode),
                (_, Some(to)) if is_home || from.is_some_and(|from| from.directory != to.directory) => {
                    homes.insert(to.directory);
                }
                _ => {}
            }
        }
        chosen
    }

    /// Returns for each pending change whether the sync of the operation `number` covers it.
    pub(super) fn covered(&self, number: u64, coverage: Coverage) -> Vec<bool> {
        let Scope { inode, is_strict } = coverage.scope;
        let commit_point = self.commit_point(number, coverage);
        // The inode, and the new directories that lead to it.
        let mut new = set_of((!is_strict).then_some(inode));
        // A write from this offset on must not outlast the later truncation that cuts it off.
        let mut cut = u64::MAX;

        let mut covers = |one: &PendingChange| match &one.change {
            _ if inode == Inode::ALL => true,
            Change::Write { offset, .. } if one.inode == inode => {
                coverage.overlaps(&one.change) || *offset >= cut
            }
            Change::Resize(size) if one.inode == inode => {
                cut = cut.min(*size);
                true
            }
            Change::Allocate { .. } => one.inode == inode,
            Change::Move { to: Some(entry), .. }
                if one.inode == inode && !is_strict && one.number < commit_point =>
            {
                new.insert(entry.directory);
                true
            }
            Change::Create { entry, .. } if new.contains(&one.inode) => {
                new.insert(entry.directory);
                true
            }
            change => change.is_in(inode),
        };

        let mut covered: Vec<bool> =
            self.pending.iter().rev().map(|one| one.number < number && covers(one)).collect();
        covered.reverse();
        self.with_earlier(covered)
    }

    /// Splits the writes that the sync of the operation `number` covers only in part.
    fn split_writes(&mut self, number: u64, coverage: Coverage) {
        let pages = coverage.pages();
        if pages == (0..u64::MAX) {
            return;
        }

        let mut borders = SmallSet::from([pages.start, pages.end]);
        for mut one in core::mem::take(&mut self.pending).into_iter().rev() {
            match &mut one.change {
                _ if one.inode != coverage.scope.inode || one.number >= number || one.landed.is_some() => {}
                Change::Resize(size) => _ = borders.insert(*size),
                Change::Write { offset, bytes } => {
                    for border in borders.range(*offset..*offset + bytes.len() as u64).rev() {
                        if *border > *offset {
                            let rest = bytes.split_off(position(*border - *offset));
                            let change = Change::Write { offset: *border, bytes: rest };
                            self.pending.push(PendingChange { change, ..one });
                        }
                    }
                }
                _ => {}
            }
            self.pending.push(one);
        }
        self.pending.reverse();
    }

    /// Makes a change durable.
    pub(super) fn store(&mut self, PendingChange { inode, change, landed, .. }: &PendingChange) {
        self.cache.follow(*inode, change);
        let (Change::Write { offset, bytes }, Some(landed)) = (change, *landed) else {
            return self.durable.apply(*inode, change);
        };
        let file = self.durable.file(*inode);
        file.resize(file.size().max(offset + bytes.len() as u64));
        let fitting = usize::try_from(file.size().saturating_sub(landed)).unwrap_or(usize::MAX);
        file.write(landed, &bytes[..bytes.len().min(fitting)]);
        self.misdirected += 1;
        self.is_damaged = true;
    }

    pub(crate) fn write_back(&mut self) {
        for one in core::mem::take(&mut self.pending) {
            self.store(&one);
        }
    }

    /// Sets the time, and makes the changes durable that are old enough.
    pub(crate) fn advance(&mut self, now: VirtualTime) {
        self.next_due = self.age_max.map(|age| now.after(age));
        let count = self.pending.iter().take_while(|one| one.due.is_some_and(|due| due <= now)).count();
        for one in Vec::from_iter(self.pending.drain(..count)) {
            self.store(&one);
        }
    }

    /// Ends the sync of the operation `number`. Returns false if that is no sync of this tree.
    pub(in crate::disk) fn end_sync(&mut self, number: u64, outcome: SyncOutcome) -> bool {
        let Some(coverage) = self.syncs.remove(&number) else { return false };
        self.split_writes(number, coverage);
        let covered = self.covered(number, coverage);

        let commit = match outcome {
            SyncOutcome::Honest => Commit::Done,
            SyncOutcome::Lie => Commit::Claimed,
            SyncOutcome::Failure(fate) => {
                self.fail_sync(coverage.scope.inode, &covered, fate);
                return true;
            }
        };
        self.commit(self.commit_point(number, coverage), commit);

        for (mut one, is_covered) in core::mem::take(&mut self.pending).into_iter().zip(covered) {
            if is_covered && outcome == SyncOutcome::Honest {
                self.store(&one);
            } else {
                one.is_claimed |= is_covered;
                self.pending.push(one);
            }
        }
        self.cache.note_sync(coverage.scope.inode, &self.durable);
        true
    }

    /// Notes the failure of a sync of `inode`, and drops the `covered` writes if that is their `fate`.
    fn fail_sync(&mut self, inode: Inode, covered: &[bool], fate: Unsynced) {
        self.errors.record(Inode::ALL, false);
        if inode != Inode::ALL {
            self.errors.record(inode, true);
        }

        for (one, is_covered) in core::mem::take(&mut self.pending).into_iter().zip(covered) {
            let is_failed = *is_covered && !one.is_claimed;
            if is_failed && inode == Inode::ALL && one.change.is_write() {
                self.errors.record(one.inode, false);
            }

            match one.change {
                _ if !is_failed || fate == Unsynced::Kept => self.pending.push(one),
                Change::Write { .. } => self.cache.keep(one.inode, &one.change, fate, &self.durable),
                // A size is in the journal, not in the pages that have failed.
                Change::Resize(_) | Change::Allocate { .. } => {
                    self.commit(one.number, Commit::Done);
                    self.store(&one);
                }
                Change::Create { .. } | Change::Move { .. } => self.pending.push(one),
            }
        }
    }
}
