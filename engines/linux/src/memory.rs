//! The files that a machine keeps in memory, like a `tmpfs`, and the [`View`] that joins them with its disk.
//!
//! A change of such a file is no storage operation: it has no record, no fault hits it, and it needs no sync.
//! It does not count towards the limits on unsynced changes. The files are part of the run state, so they
//! survive a kill. To notice a crash, we leave a marker in the directory of the disk that they hide, which
//! every crash empties.

use crate::errno::Errno;
use core::ops::Range;
use sim_core::disk::tree::{Attributes, Bytes, Change, Contents, Entry, Inode, Tree};
use std::collections::BTreeMap;

/// The most bytes in the files that one machine keeps in memory.
pub const MEMORY_FILES_MAX: u64 = 1 << 30;

const PAGE: u64 = 4_096;

/// The directory that is mounted. All inodes of the disk are lower, and all others in memory are higher.
pub(crate) const MOUNTED: Inode = Inode(1 << 40);

/// The directory to which no path leads.
pub(crate) const HIDDEN: Inode = Inode(MOUNTED.0 + 1);

/// Returns whether a file or a directory is [in memory](crate::Update::MountMemory), and not on the disk.
#[must_use]
pub const fn is_in_memory(inode: Inode) -> bool {
    inode.0 >= MOUNTED.0
}

/// Splits a range of a file at its pages. Returns the number of each page, and the part of it.
fn parts(offset: u64, count: u64) -> impl Iterator<Item = (u64, Range<usize>)> {
    let end = offset + count;
    (offset / PAGE..end.div_ceil(PAGE)).map(move |page| (page, within(page, offset)..within(page, end)))
}

/// Returns the index in a page that is nearest to an offset in its file.
fn within(page: u64, offset: u64) -> usize {
    usize::try_from(offset.saturating_sub(page * PAGE).min(PAGE)).expect("a page is small")
}

/// A file or a directory in memory.
#[derive(Clone, Debug)]
pub(crate) struct MemoryNode {
    /// The entries of a directory. For a file, it has no bytes: those are in `pages`.
    contents: Contents,
    pub(crate) attributes: Attributes,
    /// The pages that were written, by their numbers.
    pages: BTreeMap<u64, Vec<u8>>,
    pub(crate) size: u64,
    pub(crate) name_count: usize,
    /// What stands for the path of a file that never had a name.
    pub(crate) label: Option<Vec<u8>>,
}

impl MemoryNode {
    pub(crate) fn bytes_used(&self) -> u64 {
        self.pages.len() as u64 * PAGE
    }

    /// Returns the offset after the last page that was written.
    pub(crate) fn written_end(&self) -> u64 {
        self.pages.last_key_value().map_or(0, |(page, _)| (page + 1) * PAGE)
    }

    pub(crate) fn read(&self, offset: u64, count: u64) -> Vec<u8> {
        let mut bytes = Vec::new();
        for (page, part) in parts(offset, count.min(self.size.saturating_sub(offset))) {
            match self.pages.get(&page) {
                Some(page) => bytes.extend_from_slice(&page[part]),
                None => bytes.append(&mut vec![0; part.len()]),
            }
        }
        bytes
    }

    fn write(&mut self, offset: u64, mut bytes: &[u8]) {
        self.size = self.size.max(offset + bytes.len() as u64);
        for (page, part) in parts(offset, bytes.len() as u64) {
            let (piece, rest) = bytes.split_at(part.len());
            self.pages.entry(page).or_insert_with(|| vec![0; within(0, PAGE)])[part].copy_from_slice(piece);
            bytes = rest;
        }
    }

    fn resize(&mut self, size: u64) {
        self.size = size;
        drop(self.pages.split_off(&size.div_ceil(PAGE)));
        if let Some(last) = self.pages.get_mut(&(size / PAGE)) {
            last[within(size / PAGE, size)..].fill(0);
        }
    }
}

/// All files of a machine that are in memory.
#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryFiles {
    nodes: BTreeMap<Inode, MemoryNode>,
    /// The bytes in the pages of all nodes.
    used: u64,
    /// The number of nodes that have been added.
    added: u64,
}

impl MemoryFiles {
    /// Returns the two directories, both empty.
    pub(crate) fn new(time: i64) -> Self {
        let mut files = Self::default();
        for root in [MOUNTED, HIDDEN] {
            files.add(true, Attributes::new(0o1777, time));
            files.node(root).name_count = 1;
        }
        files
    }

    pub(crate) fn node(&mut self, inode: Inode) -> &mut MemoryNode {
        self.nodes.get_mut(&inode).expect("a name or a handle keeps a file")
    }

    /// Adds a file or a directory that has no name yet.
    pub(crate) fn add(&mut self, is_directory: bool, attributes: Attributes) -> Inode {
        let inode = Inode(MOUNTED.0 + self.added);
        self.added += 1;
        let contents = if is_directory {
            Contents::Directory(BTreeMap::new())
        } else {
            Contents::File(Bytes::default())
        };
        let node =
            MemoryNode { contents, attributes, pages: BTreeMap::new(), size: 0, name_count: 0, label: None };
        self.nodes.insert(inode, node);
        inode
    }

    pub(crate) const fn free_space(&self) -> u64 {
        MEMORY_FILES_MAX - self.used
    }

    pub(crate) fn apply(&mut self, inode: Inode, change: &Change) -> Result<(), Errno> {
        let node = self.node(inode);
        match change {
            Change::Write { offset, bytes } => {
                let new =
                    parts(*offset, bytes.len() as u64).filter(|(page, _)| !node.pages.contains_key(page));
                let growth = new.count() as u64 * PAGE;
                Errno::BeyondMemory.when(growth > self.free_space())?;
                self.node(inode).write(*offset, bytes);
                self.used += growth;
            }
            Change::Resize(size) => {
                let before = node.bytes_used();
                node.resize(*size);
                let freed = before - node.bytes_used();
                self.used -= freed;
            }
            Change::Allocate { keeps_size: true, .. } => {}
            Change::Allocate { end, .. } => node.size = node.size.max(*end),

            Change::Create { .. } | Change::Move { .. } => {
                let [from, to] = change.entries();
                if let Some(from) = from {
                    self.entries(from.directory).remove(&from.name);
                    self.node(inode).name_count -= 1;
                }
                if let Some(to) = to {
                    self.node(inode).name_count += 1;
                    if let Some(replaced) = self.entries(to.directory).insert(to.name.clone(), inode) {
                        self.node(replaced).name_count -= 1;
                    }
                }
            }
        }
        Ok(())
    }

    fn entries(&mut self, directory: Inode) -> &mut BTreeMap<Vec<u8>, Inode> {
        let Contents::Directory(names) = &mut self.node(directory).contents else {
            unreachable!("only a directory has entries")
        };
        names
    }

    /// Frees a file or a directory that is not open, unless it has a name.
    pub(crate) fn free_if_unnamed(&mut self, inode: Inode) {
        if self.node(inode).name_count == 0 {
            self.used -= self.node(inode).bytes_used();
            self.nodes.remove(&inode);
        }
    }

    /// Frees all that has no name. Nothing may be open.
    pub(crate) fn free_all_unnamed(&mut self) {
        for inode in Vec::from_iter(self.nodes.keys().copied()) {
            self.free_if_unnamed(inode);
        }
    }
}

/// The tree that a program sees: its disk, with the files in memory mounted on one directory.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(crate) disk: &'a Tree,
    pub(crate) memory: &'a MemoryFiles,
    pub(crate) mount_point: Option<Inode>,
}

impl<'a> View<'a> {
    pub(crate) fn in_memory(self, inode: Inode) -> Option<&'a MemoryNode> {
        self.memory.nodes.get(&inode)
    }

    /// Returns where an entry with this inode leads.
    pub(crate) fn enter(self, inode: Inode) -> Inode {
        if self.mount_point == Some(inode) { MOUNTED } else { inode }
    }

    /// Returns the entries of a directory, or the bytes that a file has on the disk.
    pub(crate) fn contents(self, inode: Inode) -> &'a Contents {
        self.in_memory(inode).map_or_else(|| self.disk.contents(inode), |node| &node.contents)
    }

    pub(crate) fn attributes(self, inode: Inode) -> &'a Attributes {
        self.in_memory(inode).map_or_else(|| self.disk.attributes(inode), |node| &node.attributes)
    }

    /// Returns the size of a file, or `None` for a directory.
    pub(crate) fn size(self, inode: Inode) -> Option<u64> {
        let on_disk = self.contents(inode).file()?.size();
        Some(self.in_memory(inode).map_or(on_disk, |node| node.size))
    }

    pub(crate) fn entry_of(self, inode: Inode) -> Option<Entry> {
        if inode == MOUNTED {
            return self.disk.entry_of(self.mount_point?);
        }
        if !is_in_memory(inode) {
            return self.disk.entry_of(inode);
        }
        self.memory.nodes.iter().find_map(|(directory, node)| {
            let Contents::Directory(names) = &node.contents else { return None };
            let (name, _) = names.iter().find(|(_, other)| **other == inode)?;
            Some(Entry { directory: *directory, name: name.clone() })
        })
    }
}
