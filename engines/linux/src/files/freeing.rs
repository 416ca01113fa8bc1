//! Frees removed files, without looking at all handles in each call.
//!
//! A file in memory is freed as soon as it has neither a name nor a handle. The disk must search its whole
//! tree for such files, because a crash can bring a name back. So it searches only after a removal, and less
//! often if many files are open. No program can tell, because a write at the disk's limit searches first.

use super::Files;
use super::calls::Handle;
use crate::host::{Fx, Host};
use crate::memory::is_in_memory;
use sim_core::disk::tree::Inode;
use std::collections::BTreeMap;

/// The disk is searched once there is one removal for this many open files.
const OPEN_FILES_PER_REMOVAL: usize = 16;

/// The handles of one file or directory.
#[derive(Clone, Copy, Debug, Default)]
struct Held {
    handles: usize,
    has_lost_name: bool,
}

/// The files and directories that are open.
#[derive(Clone, Debug, Default)]
pub(super) struct Holders {
    on_disk: BTreeMap<Inode, Held>,
    in_memory: BTreeMap<Inode, Held>,
    /// The number of files of the disk that may have become unused since the last search.
    removals: usize,
}

impl Holders {
    const fn like(&mut self, inode: Inode) -> &mut BTreeMap<Inode, Held> {
        if is_in_memory(inode) { &mut self.in_memory } else { &mut self.on_disk }
    }

    /// Counts a new handle.
    pub(super) fn add(&mut self, inode: Inode) {
        self.like(inode).entry(inode).or_default().handles += 1;
    }

    /// Forgets a handle. Returns whether it was the last one of a file that has lost a name.
    fn remove(&mut self, inode: Inode) -> bool {
        let all = self.like(inode);
        // The first handle of the root is not counted.
        let Some(held) = all.get_mut(&inode) else { return false };
        held.handles -= 1;
        held.handles == 0 && all.remove(&inode).is_some_and(|held| held.has_lost_name)
    }
}

impl<H: Host> Files<H> {
    pub(super) fn close(&mut self, handle: Handle, fx: Fx<'_, '_, H>) {
        let Some(open) = self.open.remove(&handle) else { return };
        if open.flags.access.writes() {
            Self::pending(fx).note_close(open.inode);
        }
        if self.holders.remove(open.inode) {
            self.note_lost_name(open.inode, fx);
        }
    }

    /// Notes that a file or a directory may have no name, so that it is freed once it has no handle.
    pub(super) fn note_lost_name(&mut self, inode: Inode, fx: Fx<'_, '_, H>) {
        if let Some(held) = self.holders.like(inode).get_mut(&inode) {
            held.has_lost_name = true;
        } else if is_in_memory(inode) {
            self.memory.free_if_unnamed(inode);
        } else {
            self.holders.removals += 1;
            if self.holders.removals * OPEN_FILES_PER_REMOVAL >= self.holders.on_disk.len() {
                self.free_on_disk(fx);
            }
        }
    }

    /// Frees the removed files of the disk that no handle keeps, and that no crash can bring back.
    pub(super) fn free_on_disk(&mut self, fx: Fx<'_, '_, H>) {
        self.holders.removals = 0;
        fx.keep_only_open(self.holders.on_disk.keys().copied());
    }
}
