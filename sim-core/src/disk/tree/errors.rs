//! The errors of failed syncs, as Linux reports them since 4.13.
//!
//! Each description that is open at the failure gets the error once, from its next sync. One that is opened
//! later gets it only if none has got it yet. [`Inode::ALL`] has the errors of all files, for `syncfs`.

use super::Inode;
use crate::small_map::SmallMap;

/// The failures of one inode that an open description need not report any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ErrorCursor {
    inode: Inode,
    count: u64,
}

#[derive(Clone, Copy, Debug, Default, Hash)]
struct Failures {
    count: u64,
    /// Whether no call has returned the last one yet.
    is_unreported: bool,
}

/// The failed syncs since the machine has started.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct SyncErrors(SmallMap<Inode, Failures>);

impl SyncErrors {
    /// Notes a failure for an inode. It `is_reported` if it ends a sync of this very inode.
    pub(super) fn record(&mut self, inode: Inode, is_reported: bool) {
        let failures = self.0.get_or_default(inode);
        failures.count += 1;
        failures.is_unreported = !is_reported;
    }

    /// Returns the cursor of a description that is opened now.
    pub(super) fn cursor(&self, inode: Inode) -> ErrorCursor {
        let failures = self.0.get(&inode).copied().unwrap_or_default();
        ErrorCursor { inode, count: failures.count - u64::from(failures.is_unreported) }
    }

    /// Moves a cursor past all failures. Returns whether there were any.
    pub(crate) fn take(&mut self, cursor: &mut ErrorCursor) -> bool {
        let Some(failures) = self.0.get_mut(&cursor.inode) else { return false };
        let has_failed = cursor.count < failures.count;
        cursor.count = failures.count;
        failures.is_unreported = false;
        has_failed
    }

    /// Forgets the inodes that were freed.
    pub(super) fn retain(&mut self, exists: impl Fn(&Inode) -> bool) {
        self.0.retain(|inode, _| *inode == Inode::ALL || exists(inode));
    }
}
