//! The limits of pending changes, which bound the memory and the time that a tree needs.
//!
//! A change that becomes durable without a sync can hide a bug. So each file has limits of its own, and so
//! has each directory for its entries. A change beyond a limit makes only older changes of the same file or
//! directory durable. For example, no number of lines in a log file stores an unsynced vote in another file.
//!
//! The exception is a disk that is full of removed files, which makes all renames and removals durable. The
//! tree counts how often it reaches a limit, so that the run can get a warning.

use super::journal::Commit;
use super::{Change, Inode, PendingChange, Tree};
use crate::small_map::SmallMap;

/// The most that can be pending for one file or directory.
const OWN_MAX: Amount = Amount { changes: 1_024, bytes: 64 << 20 };

/// The most that can be pending in a whole tree, besides the newest change of each file or directory.
const TOTAL_MAX: Amount = Amount { changes: 16_384, bytes: 256 << 20 };

/// A number of changes, and of the bytes that they write.
#[derive(Clone, Copy, Debug, Default, Hash)]
struct Amount {
    changes: usize,
    bytes: usize,
}

impl Amount {
    fn add(&mut self, change: &Change) {
        self.changes += 1;
        self.bytes += change.bytes().len();
    }

    fn remove(&mut self, change: &Change) {
        self.changes -= 1;
        self.bytes -= change.bytes().len();
    }

    const fn exceeds(self, limit: Self) -> bool {
        self.changes > limit.changes || self.bytes > limit.bytes
    }
}

/// Estimates of what is pending. They ignore syncs, and are counted again when one exceeds its limit.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Load {
    by_owner: SmallMap<Inode, Amount>,
    total: Amount,
    /// How often a limit has made changes durable.
    write_backs: u64,
}

impl Load {
    pub(super) fn retain(&mut self, is_kept: impl Fn(&Inode) -> bool) {
        self.by_owner.retain(|inode, _| is_kept(inode));
    }
}

impl Change {
    /// Returns the file or directory against whose limits it counts, if it is a change of `inode`.
    #[must_use]
    pub fn owner(&self, inode: Inode) -> Inode {
        let [from, to] = self.entries();
        to.or(from).map_or(inode, |entry| entry.directory)
    }
}

impl PendingChange {
    fn owner(&self) -> Inode {
        self.change.owner(self.inode)
    }
}

impl Tree {
    /// Returns how often a limit has made changes durable without a sync.
    #[must_use]
    pub const fn write_backs(&self) -> u64 {
        self.load.write_backs
    }

    /// Counts the newest change, and stores the oldest ones of its owner while a limit is exceeded.
    pub(super) fn keep_limits(&mut self) {
        let newest = self.pending.last().expect("a change was just made");
        let owner = newest.owner();
        let own = self.load.by_owner.get_or_default(owner);
        own.add(&newest.change);
        self.load.total.add(&newest.change);
        if !own.exceeds(OWN_MAX) && !self.load.total.exceeds(TOTAL_MAX) {
            return;
        }

        let total = &mut self.load.total;
        *own = Amount::default();
        *total = Amount::default();
        for one in &self.pending {
            total.add(&one.change);
            if one.owner() == owner {
                own.add(&one.change);
            }
        }

        let mut chosen = vec![false; self.pending.len()];
        // The newest change always stays, so that busy files cannot make the only change of another durable.
        let older = &self.pending[..self.pending.len() - 1];
        for (index, one) in older.iter().enumerate().filter(|(_, one)| one.owner() == owner) {
            if !own.exceeds(OWN_MAX) && !total.exceeds(TOTAL_MAX) {
                break;
            }
            own.remove(&one.change);
            total.remove(&one.change);
            chosen[index] = true;
        }
        self.store_chosen(chosen);
    }

    /// Stores all renames and removals, and the changes of the files that have no name any more. Those files
    /// can then be [freed](Self::keep_only).
    pub(crate) fn store_removals(&mut self) {
        let named = self.current.reachable([Inode::ROOT]);
        let frees =
            |one: &PendingChange| matches!(one.change, Change::Move { .. }) || !named.contains(&one.inode);
        self.store_chosen(self.pending.iter().map(frees).collect());
    }

    /// Stores the changes of a file, and those of its names.
    pub(crate) fn store_file(&mut self, inode: Inode) {
        self.store_chosen(self.pending.iter().map(|one| one.inode == inode).collect());
    }

    /// Stores the chosen changes, and those that they need.
    fn store_chosen(&mut self, mut chosen: Vec<bool>) {
        let all =
            || self.pending.iter().zip(&chosen).filter(|(_, is_chosen)| **is_chosen).map(|(one, _)| one);
        if all().next().is_none() {
            return;
        }
        self.load.write_backs += 1;

        // Storing any change but an overwrite commits an ordered journal up to that change.
        let in_journal = all().rfind(|one| one.takes_room || !one.change.is_write());
        let commit_point = in_journal.map_or(0, |one| one.number);
        if all().any(|one| one.owner() != one.inode) {
            chosen = self.with_earlier(chosen);
        }
        self.commit(commit_point, Commit::Done);

        let mut pending = core::mem::take(&mut self.pending);
        let mut chosen = chosen.into_iter();
        pending.retain(|one| {
            let is_chosen = chosen.next() == Some(true);
            if is_chosen {
                self.store(one);
            }
            !is_chosen
        });
        self.pending = pending;
    }
}
