//! Files and directories, for a process that brings its own storage code.
//!
//! Each has the contents that the process reads and those that are durable. The changes between the two are
//! pending. `syncs.rs` decides which of them a sync makes durable, and `durability.rs` which a crash keeps.
//! `limits.rs` bounds their number.

mod cache;
mod contents;
mod durability;
mod errors;
mod journal;
mod limits;
mod syncs;
#[cfg(test)]
mod tests;

pub use contents::{Attributes, Bytes, Contents, Entry, Inode};
pub use durability::{Fate, Survival};
pub use errors::ErrorCursor;

use crate::bits::multiply_high;
use crate::order::set_of;
use crate::small_map::SmallMap;
use crate::{FileId, Span, VirtualTime};
use core::ops::Range;
use journal::Commit;
use std::collections::{BTreeMap, BTreeSet};

/// A change of one file or directory.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// Creates it.
    Create {
        /// Its name.
        entry: Entry,
        /// Whether it is a directory.
        is_directory: bool,
    },
    /// Gives it a name, takes one away, or does both at once. What had the new name loses it.
    Move {
        /// The name that it loses.
        from: Option<Entry>,
        /// The name that it gets.
        to: Option<Entry>,
    },
    /// Writes to a file.
    Write {
        /// The position of the first byte.
        offset: u64,
        /// The bytes.
        bytes: Vec<u8>,
    },
    /// Sets the size of a file.
    Resize(u64),
    /// Reserves room for a file, so that later writes need none.
    Allocate {
        /// The offset up to which the file has room.
        end: u64,
        /// Whether a shorter file stays as short.
        keeps_size: bool,
    },
}

impl Change {
    /// Returns the entry that it removes, and the one that it sets.
    #[must_use]
    pub const fn entries(&self) -> [Option<&Entry>; 2] {
        match self {
            Self::Create { entry, .. } => [None, Some(entry)],
            Self::Move { from, to } => [from.as_ref(), to.as_ref()],
            Self::Write { .. } | Self::Resize(_) | Self::Allocate { .. } => [None, None],
        }
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        if let Self::Write { bytes, .. } = self { bytes } else { &[] }
    }

    /// Returns the offsets of the bytes of a write.
    fn written(&self) -> Option<Range<u64>> {
        let Self::Write { offset, bytes } = self else { return None };
        Some(*offset..*offset + bytes.len() as u64)
    }

    const fn is_write(&self) -> bool {
        matches!(self, Self::Write { .. })
    }

    /// Returns whether it changes an entry of a directory.
    fn is_in(&self, directory: Inode) -> bool {
        self.entries().into_iter().flatten().any(|entry| entry.directory == directory)
    }
}

/// What a sync is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Scope {
    /// The file whose bytes, or the directory whose entries, become durable.
    pub inode: Inode,
    /// Whether a new name of the file needs a sync of its directory too.
    pub is_strict: bool,
}

/// What a sync is for, if that is less than its whole [`Scope`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Coverage {
    /// The file or directory.
    pub scope: Scope,
    /// The offset of the first byte. The sync stores whole pages.
    pub start: u64,
    /// The offset after the last byte.
    pub end: u64,
    /// Whether it stores only what is needed to read the data, as `fdatasync` does.
    pub is_data_only: bool,
}

impl From<Scope> for Coverage {
    fn from(scope: Scope) -> Self {
        Self { scope, start: 0, end: u64::MAX, is_data_only: false }
    }
}

/// A change that is not durable.
#[derive(Clone, Debug, Hash)]
struct PendingChange {
    /// The number of its storage operation.
    number: u64,
    inode: Inode,
    change: Change,
    /// The size of the file before it.
    size_before: u64,
    /// Whether it is a write that needs a new size or a new page.
    takes_room: bool,
    /// Whether a lying disk has reported it as durable.
    is_claimed: bool,
    commit: Commit,
    /// The offset at which a misdirected write lands.
    landed: Option<u64>,
    /// The time at which it becomes durable by itself, if any.
    due: Option<VirtualTime>,
}

/// The contents of all files and directories.
#[derive(Clone, Debug, Default, Hash)]
struct Image(BTreeMap<Inode, Contents>);

impl Image {
    fn file(&mut self, inode: Inode) -> &mut Bytes {
        let Some(Contents::File(bytes)) = self.0.get_mut(&inode) else { panic!("only a file has bytes") };
        bytes
    }

    fn directory(&mut self, inode: Inode) -> &mut BTreeMap<Vec<u8>, Inode> {
        let Some(Contents::Directory(names)) = self.0.get_mut(&inode) else {
            panic!("only a directory has entries")
        };
        names
    }

    fn apply(&mut self, inode: Inode, change: &Change) {
        match change {
            Change::Write { offset, bytes } => self.file(inode).write(*offset, bytes),
            Change::Resize(length) => self.file(inode).resize(*length),
            Change::Allocate { end, keeps_size } => self.file(inode).allocate(*end, *keeps_size),
            Change::Create { .. } | Change::Move { .. } => {
                let [from, to] = change.entries();
                if let Some(from) = from {
                    self.directory(from.directory).remove(&from.name);
                }
                if let Some(to) = to {
                    self.directory(to.directory).insert(to.name.clone(), inode);
                }
            }
        }
    }

    /// Returns all that can be reached from these inodes, themselves included.
    fn reachable(&self, from: impl IntoIterator<Item = Inode>) -> BTreeSet<Inode> {
        let mut seen = BTreeSet::new();
        let mut next = Vec::from_iter(from);
        while let Some(inode) = next.pop() {
            if seen.insert(inode)
                && let Some(Contents::Directory(names)) = self.0.get(&inode)
            {
                next.extend(names.values());
            }
        }
        seen
    }
}

/// The files and directories of one process. See [`Effects::mount`](crate::Effects::mount).
#[derive(Clone, Debug, Hash)]
pub struct Tree {
    /// The file for which it stands in faults and records.
    pub(crate) file: FileId,
    current: Image,
    durable: Image,
    cache: cache::Cache,
    pub(crate) errors: errors::SyncErrors,
    attributes: SmallMap<Inode, Attributes>,
    last_inode: Inode,
    /// The most bytes in its files.
    pub(crate) limit: u64,
    /// Oldest first.
    pending: Vec<PendingChange>,
    load: limits::Load,
    /// The age at which a change becomes durable by itself, if any.
    pub(crate) age_max: Option<Span>,
    /// The time at which the next change reaches that age.
    next_due: Option<VirtualTime>,
    /// The syncs in progress, by the numbers of their operations.
    pub(crate) syncs: SmallMap<u64, Coverage>,
    /// The last sync that is one system call with the write before it, and the number of its operation.
    pub(crate) bound_sync: Option<(u64, Coverage)>,
    last_crash: Vec<Fate>,
    is_damaged: bool,
    /// The number of misdirected writes that have reached the disk.
    pub(super) misdirected: u64,
}

impl Tree {
    /// The most bytes in the files of a tree, unless its process [sets](crate::Effects::set_tree_limit)
    /// another limit.
    pub const DEFAULT_LIMIT: u64 = 64 << 20;

    /// Returns a tree whose root has these empty directories.
    pub(crate) fn new(file: FileId, directories: &[&str]) -> Self {
        let inodes = || (Inode::ROOT.0 + 1..).map(Inode).take(directories.len());
        let names = directories.iter().map(|name| name.as_bytes().to_vec()).zip(inodes());
        let root = (Inode::ROOT, Contents::Directory(names.collect()));
        let image = Image(inodes().map(|inode| (inode, Contents::empty(true))).chain([root]).collect());

        Self {
            file,
            current: image.clone(),
            durable: image,
            cache: cache::Cache::default(),
            errors: errors::SyncErrors::default(),
            attributes: SmallMap::new(),
            last_inode: inodes().last().unwrap_or(Inode::ROOT),
            limit: Self::DEFAULT_LIMIT,
            pending: Vec::new(),
            load: limits::Load::default(),
            age_max: None,
            next_due: None,
            syncs: SmallMap::new(),
            bound_sync: None,
            last_crash: Vec::new(),
            is_damaged: false,
            misdirected: 0,
        }
    }

    /// Returns the contents that the process reads.
    ///
    /// # Panics
    ///
    /// If the inode has no name and is not [open](crate::Effects::keep_only_open).
    #[must_use]
    pub fn contents(&self, inode: Inode) -> &Contents {
        &self.current.0[&inode]
    }

    /// Returns the attributes of an inode.
    #[must_use]
    pub fn attributes(&self, inode: Inode) -> &Attributes {
        static INITIAL: Attributes = Attributes::new(0o755, 0);
        self.attributes.get(&inode).unwrap_or(&INITIAL)
    }

    pub(crate) fn set_attributes(&mut self, inode: Inode, attributes: Attributes) {
        self.attributes.insert(inode, attributes);
    }

    /// Returns the number of entries that lead to an inode.
    #[must_use]
    pub fn name_count(&self, inode: Inode) -> usize {
        let count = |contents: &Contents| match contents {
            Contents::Directory(names) => names.values().filter(|other| **other == inode).count(),
            Contents::File(_) => 0,
        };
        self.current.0.values().map(count).sum()
    }

    /// Returns the inode that [`Change::Create`] needs.
    #[must_use]
    pub const fn next_inode(&self) -> Inode {
        Inode(self.last_inode.0 + 1)
    }

    /// Returns the entry by which an inode is known, if it has one.
    #[must_use]
    pub fn entry_of(&self, inode: Inode) -> Option<Entry> {
        self.current.0.iter().find_map(|(directory, contents)| {
            let Contents::Directory(names) = contents else { return None };
            let (name, _) = names.iter().find(|(_, other)| **other == inode)?;
            Some(Entry { directory: *directory, name: name.clone() })
        })
    }

    /// Returns the number of the oldest operation that is not durable.
    #[must_use]
    pub fn oldest_pending(&self) -> Option<u64> {
        self.pending.first().map(|oldest| oldest.number)
    }

    /// Returns the cursor for the [errors](crate::Effects::take_sync_error) of an inode that is opened now.
    #[must_use]
    pub fn error_cursor(&self, inode: Inode) -> ErrorCursor {
        self.errors.cursor(inode)
    }

    /// Returns whether a file may show data of a failed sync, which no later sync stores.
    #[must_use]
    pub fn has_failed_writes(&self, inode: Inode) -> bool {
        self.cache.has(inode)
    }

    /// Returns what the last crash did to each change that was not durable, oldest first.
    #[must_use]
    pub fn last_crash(&self) -> &[Fate] {
        &self.last_crash
    }

    /// Returns whether a fault has ever changed or lost data that was reported as durable.
    #[must_use]
    pub const fn is_damaged(&self) -> bool {
        self.is_damaged
    }

    /// Returns the room that the files with a name take.
    #[must_use]
    pub fn bytes_used(&self) -> u64 {
        let named = self.current.reachable([Inode::ROOT]);
        named
            .iter()
            .filter_map(|inode| self.contents(*inode).file())
            .map(Bytes::room_used)
            .fold(0, u64::saturating_add)
    }

    /// Returns the free room that a change needs.
    pub(crate) fn growth(&self, inode: Inode, change: &Change) -> u64 {
        match (self.current.0.get(&inode).and_then(Contents::file), change) {
            (Some(file), Change::Write { offset, bytes }) => file.room_needed(*offset, bytes.len() as u64),
            (Some(file), Change::Allocate { end, .. }) => file.room_with(*end) - file.room_used(),
            _ => 0,
        }
    }

    /// Returns whether the tree is within its limit of data after a write. The caller keeps this limit of the
    /// simulator, which must not look like a full disk.
    #[must_use]
    pub fn can_hold(&self, inode: Inode, offset: u64, count: u64) -> bool {
        let held: usize = self.current.0.values().flat_map(Contents::written).map(Vec::len).sum();
        held as u64 + self.contents(inode).file().map_or(0, |file| file.added(offset, count, 0)) <= self.limit
    }

    /// Makes the change of the operation `number`. `landed` is where it lands if it is misdirected.
    pub(crate) fn change(&mut self, number: u64, inode: Inode, change: Change, landed: Option<u64>) {
        self.add_inode(inode, &change);
        let size_before = self.contents(inode).file().map_or(0, Bytes::size);
        let takes_room = change.written().is_some_and(|written| {
            !self.current.file(inode).has_pages(&written) || !self.durable.file(inode).has_pages(&written)
        });
        self.current.apply(inode, &change);
        self.pending.push(PendingChange {
            number,
            inode,
            change,
            size_before,
            takes_room,
            is_claimed: false,
            commit: Commit::Open,
            landed,
            due: self.next_due,
        });
        self.keep_limits();
    }

    /// Adds the inode that a change creates, if any.
    fn add_inode(&mut self, inode: Inode, change: &Change) {
        if let Change::Create { is_directory, .. } = *change {
            assert_eq!(inode, self.next_inode(), "a new file gets the next inode");
            self.last_inode = inode;
            self.current.0.insert(inode, Contents::empty(is_directory));
            self.durable.0.insert(inode, Contents::empty(is_directory));
        }
    }

    /// Makes a change that is durable at once. What is pending stays so.
    pub(crate) fn provide(&mut self, inode: Inode, change: &Change) {
        self.add_inode(inode, change);
        self.current.apply(inode, change);
        self.durable.apply(inode, change);
    }

    /// Creates a directory, and makes it durable together with all that is pending.
    pub(crate) fn provide_directory(&mut self, entry: Entry) {
        // No record shows the number, because the change is never pending at a crash.
        self.change(0, self.next_inode(), Change::Create { entry, is_directory: true }, None);
        self.write_back();
    }

    /// Frees what has no name, cannot get one back in a crash, and is not open.
    pub(crate) fn keep_only(&mut self, open: impl IntoIterator<Item = Inode>) {
        let directories = |one: &PendingChange| one.change.entries().map(|entry| Some(entry?.directory));
        let pending =
            self.pending.iter().flat_map(|one| directories(one).into_iter().flatten().chain([one.inode]));
        let mut kept = set_of(
            pending.chain(self.syncs.values().map(|sync| sync.scope.inode)).chain(open).chain([Inode::ROOT]),
        );
        loop {
            let more = self.durable.reachable(self.current.reachable(kept.iter().copied()));
            if core::mem::replace(&mut kept, more).len() == kept.len() {
                break;
            }
        }

        for image in [&mut self.current, &mut self.durable] {
            image.0.retain(|inode, _| kept.contains(inode));
        }
        self.attributes.retain(|inode, _| kept.contains(inode));
        self.errors.retain(|inode| kept.contains(inode));
        self.load.retain(|inode| kept.contains(inode));
    }

    /// Returns the durable bytes of all files, from the oldest file to the newest.
    pub(super) fn durable_bytes(&self) -> Vec<u8> {
        let named = self.durable.reachable([Inode::ROOT]);
        named.iter().flat_map(|inode| self.durable.0[inode].written()).flatten().copied().collect()
    }

    /// Flips bits of one of the [durable bytes](Self::durable_bytes).
    pub(super) fn flip(&mut self, mut offset: usize, bits: u8) {
        self.is_damaged = true;
        for inode in self.durable.reachable([Inode::ROOT]) {
            let Some(Contents::File(file)) = self.durable.0.get_mut(&inode) else { continue };
            for chunk in file.chunks.values_mut() {
                match offset.checked_sub(chunk.len()) {
                    Some(rest) => offset = rest,
                    None => return chunk[offset] ^= bits,
                }
            }
        }
    }

    /// Deletes one file that has data, or cuts off its end. All pending changes become durable first.
    pub(super) fn lose_file(&mut self, which: u64, how: u64) {
        self.write_back();
        let mut files = self.durable.reachable([Inode::ROOT]);
        files.retain(|inode| self.durable.0[inode].written().next().is_some());
        let index = contents::position(multiply_high(which, files.len() as u64));
        let Some(lost) = files.into_iter().nth(index) else { return };

        if how.is_multiple_of(2) {
            let file = self.durable.file(lost);
            file.resize(multiply_high(how, file.written_end()));
        } else {
            for contents in self.durable.0.values_mut() {
                if let Contents::Directory(entries) = contents {
                    entries.retain(|_, inode| *inode != lost);
                }
            }
        }
        self.is_damaged = true;
        self.reload();
    }

    /// Lets the process read what is durable, cached or pending.
    pub(super) fn reload(&mut self) {
        self.current.clone_from(&self.durable);
        self.cache.cover(&mut self.current);
        for one in &self.pending {
            self.current.apply(one.inode, &one.change);
        }
        self.keep_only([]);
    }
}
