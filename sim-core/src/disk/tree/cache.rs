//! The data of failed syncs. Linux marks their pages as clean: they can be read until they are evicted, and
//! no later sync stores them.

use super::{Change, Image, Inode};
use crate::Unsynced;
use std::collections::BTreeSet;

/// The files of which the operating system has other contents than the disk, apart from pending changes.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Cache {
    files: Image,
    /// Those that stay until the machine stops. The others are evicted when the process ends.
    lasting: BTreeSet<Inode>,
    /// Those that have outlasted the process whose sync failed.
    inherited: BTreeSet<Inode>,
    /// Those that a later process has synced without an error. To that process, the disk has lied.
    claimed: BTreeSet<Inode>,
}

impl Cache {
    /// Keeps a change whose sync has failed.
    pub(super) fn keep(&mut self, inode: Inode, change: &Change, fate: Unsynced, durable: &Image) {
        self.lasting.extend((fate == Unsynced::Cached).then_some(inode));
        self.files.0.entry(inode).or_insert_with(|| durable.0[&inode].clone());
        self.files.apply(inode, change);
    }

    /// Follows a change that becomes durable.
    pub(super) fn follow(&mut self, inode: Inode, change: &Change) {
        if self.files.0.contains_key(&inode) && change.entries() == [None, None] {
            self.files.apply(inode, change);
        }
    }

    /// Returns whether it has a file.
    pub(super) fn has(&self, inode: Inode) -> bool {
        self.files.0.contains_key(&inode)
    }

    /// Notes that the process ends, and its machine runs on.
    pub(super) fn note_kill(&mut self) {
        self.files.0.retain(|inode, _| self.lasting.contains(inode));
        self.inherited.extend(self.files.0.keys());
    }

    /// Notes a sync without an error, and forgets the files that were repaired or freed.
    pub(super) fn note_sync(&mut self, synced: Inode, durable: &Image) {
        self.files.0.retain(|inode, cached| durable.0.get(inode).is_some_and(|stored| stored != cached));
        for inodes in [&mut self.lasting, &mut self.inherited, &mut self.claimed] {
            inodes.retain(|inode| self.files.0.contains_key(inode));
        }
        self.claimed.extend(self.inherited.iter().filter(|inode| synced == Inode::ALL || synced == **inode));
    }

    /// Replaces the durable contents in an image by those that a process reads.
    pub(super) fn cover(&self, image: &mut Image) {
        image.0.extend(self.files.0.clone());
    }

    /// Empties the cache. Returns whether a file loses data that a sync has reported as durable.
    pub(super) fn crash(&mut self, durable: &Image) -> bool {
        let claimed = core::mem::take(self).claimed;
        !claimed.is_empty() && !claimed.is_disjoint(&durable.reachable([Inode::ROOT]))
    }
}
