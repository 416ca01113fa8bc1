//! The ordered journal of ext4 and XFS: what both promise with their default options. Each of them keeps more
//! in some cases, which reports name.
//!
//! - The journal has all changes except writes: names, truncations and allocations. A crash keeps them up to
//!   some time, across all files.
//! - A sync commits the journal up to the last change of its file. `fdatasync` ignores overwrites and the
//!   file's own renames and links.
//! - A write that needs a new size or a new page enters the journal when it reaches the disk. So its sync
//!   commits all that came before the sync, and it survives a crash only with all that came before the write.
//! - The journal stores no data. A rename or a truncation can survive without the writes around it.
//!
//! Every tree notes what its syncs commit, but only a crash with [`Journal::Ordered`](crate::disk::Journal)
//! looks at that. A run is therefore the same with and without a journal until its first crash.

use super::{Change, Coverage, Inode, PendingChange, Tree};

/// Whether an ordered journal has stored a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Commit {
    Open,
    /// A lying disk has reported the commit.
    Claimed,
    Done,
}

impl Tree {
    /// Returns the number of the first operation that the sync of the operation `number` does not commit.
    pub(super) fn commit_point(&self, number: u64, coverage: Coverage) -> u64 {
        let inode = coverage.scope.inode;
        if inode == Inode::ALL {
            return number;
        }

        let mut point = 0;
        for one in self.pending.iter().take_while(|one| one.number < number) {
            let is_awaited = match &one.change {
                change if one.inode != inode => change.is_in(inode),
                change if one.takes_room && coverage.overlaps(change) => return number,
                Change::Write { .. } | Change::Move { .. } => !coverage.is_data_only,
                Change::Create { .. } | Change::Resize(_) | Change::Allocate { .. } => true,
            };
            if is_awaited {
                point = one.number + 1;
            }
        }
        point
    }

    /// Commits the journal up to the operation `point`, which stays open.
    pub(super) fn commit(&mut self, point: u64, commit: Commit) {
        for one in self.pending.iter_mut().filter(|one| one.number < point && !one.change.is_write()) {
            one.commit = one.commit.max(commit);
        }
    }

    /// Adds to the `kept` changes those that the journal has stored before them, or has committed. `ends` has
    /// a value for each write of which a part survives.
    pub(super) fn keep_journal(&self, kept: &mut [bool], ends: &[Option<u64>]) {
        let is_stored = |index: usize, one: &PendingChange| {
            if one.change.is_write() {
                one.takes_room && ends[index].is_some()
            } else {
                kept[index] || one.commit == Commit::Done
            }
        };
        let last = self.pending.iter().enumerate().rposition(|(index, one)| is_stored(index, one));

        for (one, is_kept) in self.pending.iter().zip(kept).take(last.map_or(0, |last| last + 1)) {
            *is_kept |= !one.change.is_write();
        }
    }
}
