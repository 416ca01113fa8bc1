//! The calls that leave the disk as it is.
//!
//! They see every change, also those that are not durable. A directory lists its names in an order that the
//! seed decides, so a program that expects `1.log` before `2.log` fails as it would on ext4.

use super::OpenFile;
use super::answers::{DirectoryEntry, FileAnswer, FileKind, FileResult, PIPE_MARK, Status};
use super::calls::{Query, Whence};
use super::paths::{self, ResolvedPath};
use crate::errno::Errno;
use crate::host::Host;
use crate::memory::{MEMORY_FILES_MAX, View, is_in_memory};
use sim_core::disk::tree::{Bytes, Contents, Inode};
use sim_core::{Digest, Effects};

/// The purpose of the draws that order a directory.
const DIRECTORY_ORDER: u32 = 30;

/// The most bytes of one read.
const READ_MAX: u64 = 64 << 20;

/// The free bytes that a disk without a capacity reports.
const FREE_MAX: u64 = 1 << 40;

/// The size that a directory reports.
const DIRECTORY_SIZE: u64 = 4_096;

impl OpenFile {
    pub(super) fn query<H: Host>(
        &mut self,
        query: Query<'_>,
        tree: View<'_>,
        fx: &Effects<'_, H::Process>,
    ) -> FileResult {
        let find = |path, follows| ResolvedPath::at(tree, self.inode, path, follows)?.existing();

        Ok(match query {
            Query::Read { offset, count } => FileAnswer::Bytes(self.read(tree, offset, count)?),
            Query::Load { offset, count } => {
                let file = self.file(tree)?;
                if let Some(node) = tree.in_memory(self.inode) {
                    let count = count.min(READ_MAX).min(node.written_end().saturating_sub(offset));
                    return Ok(FileAnswer::Loaded {
                        size: node.size,
                        bytes: node.read(offset, count),
                        has_failed_writes: false,
                        growth: 0,
                        free_space: fx.room(),
                    });
                }

                let growth = file.room_needed(offset, count.min(READ_MAX));
                let count = count.min(READ_MAX).min(file.written_end().saturating_sub(offset));
                let has_failed_writes = tree.disk.has_failed_writes(self.inode);
                FileAnswer::Loaded {
                    size: file.size(),
                    bytes: file.read(offset, count),
                    has_failed_writes,
                    growth,
                    free_space: fx.room(),
                }
            }
            Query::Seek { by, whence } => {
                let whence = whence.ok_or(Errno::Invalid)?;
                FileAnswer::Position(self.seek(by, whence, size(tree, self.inode))?)
            }
            Query::List(count) => {
                if self.position == 0 || self.listing.is_empty() {
                    self.listing =
                        listing(tree, self.inode, &|hash| fx.draw(DIRECTORY_ORDER, hash, u64::MAX))?;
                }
                FileAnswer::Entries(self.next_entries(count)?)
            }

            Query::Status { path, follows } => FileAnswer::Status(status(tree, find(path, follows)?)),
            Query::Find(path) => {
                let inode = find(path, false)?;
                let permissions = tree.attributes(inode).mode & !PIPE_MARK;
                FileAnswer::Found { inode, kind: kind(tree, inode), permissions }
            }
            Query::ReadLink(path) => {
                let target = tree.attributes(find(path, false)?).target.clone();
                FileAnswer::Bytes(target.ok_or(Errno::Invalid)?)
            }
            Query::Space(path) => {
                if is_in_memory(find(path, true)?) {
                    return Ok(FileAnswer::Space { size: MEMORY_FILES_MAX, free: tree.memory.free_space() });
                }
                let free = fx.room().min(FREE_MAX);
                FileAnswer::Space { size: tree.disk.bytes_used().saturating_add(free), free }
            }
            Query::Path => {
                if let Some(label) = tree.in_memory(self.inode).and_then(|node| node.label.clone()) {
                    return Ok(FileAnswer::Bytes(label));
                }
                Errno::NotFound.when(paths::is_removed(tree, self.inode))?;
                FileAnswer::Bytes(paths::of_inode(tree, self.inode).into_bytes())
            }
        })
    }

    pub(super) fn file<'a>(&self, tree: View<'a>) -> Result<&'a Bytes, Errno> {
        tree.contents(self.inode).file().ok_or(Errno::IsDirectory)
    }

    fn read(&mut self, tree: View<'_>, offset: Option<u64>, count: u64) -> Result<Vec<u8>, Errno> {
        Errno::BadDescriptor.when(!self.flags.access.reads())?;
        let file = self.file(tree)?;
        let start = offset.unwrap_or(self.position);
        let bytes = match tree.in_memory(self.inode) {
            Some(node) => node.read(start, count.min(READ_MAX)),
            None => file.read(start, count.min(READ_MAX)),
        };
        if offset.is_none() {
            self.position += bytes.len() as u64;
        }
        Ok(bytes)
    }

    fn seek(&mut self, by: i64, whence: Whence, size: u64) -> Result<u64, Errno> {
        // A file system may report a whole file as data, with its only hole at the end.
        let position = match whence {
            Whence::Data | Whence::Hole if by.cast_unsigned() >= size => return Err(Errno::BeyondEnd),
            Whence::Start | Whence::Data => by.try_into().ok(),
            Whence::Current => self.position.checked_add_signed(by),
            Whence::End => size.checked_add_signed(by),
            Whence::Hole => Some(size),
        };
        self.position = position.filter(|it| i64::try_from(*it).is_ok()).ok_or(Errno::Invalid)?;
        Ok(self.position)
    }

    /// Returns the next entries of the listing that fit into a buffer of `count` bytes.
    fn next_entries(&mut self, count: u64) -> Result<Vec<DirectoryEntry>, Errno> {
        let mut entries = Vec::new();
        let mut length = 0;
        for entry in self.listing.iter().skip(self.position.try_into().unwrap_or(usize::MAX)) {
            length += entry.length() as u64;
            if length > count {
                Errno::Invalid.when(entries.is_empty())?;
                break;
            }
            entries.push(entry.clone());
            self.position += 1;
        }
        Ok(entries)
    }
}

/// Returns the entries of a directory. As on ext4, a seeded hash of the names orders them: `rank` adds the
/// seed to the hash of a name.
fn listing(
    tree: View<'_>,
    directory: Inode,
    rank: &dyn Fn(u64) -> u64,
) -> Result<Vec<DirectoryEntry>, Errno> {
    let Contents::Directory(names) = tree.contents(directory) else { return Err(Errno::NotDirectory) };
    Errno::NotFound.when(paths::is_removed(tree, directory))?;

    let parent = paths::parent(tree, directory).unwrap_or(directory);
    let mut entries = vec![(&b"."[..], directory), (b"..", parent)];
    entries.extend(names.iter().map(|(name, inode)| (&name[..], *inode)));
    entries.sort_by_cached_key(|(name, _)| {
        let mut digest = Digest::new();
        digest.bytes(name);
        rank(digest.value())
    });

    let mut listing = Vec::new();
    for (next, (name, inode)) in (1..).zip(entries) {
        listing.push(DirectoryEntry { name: name.to_vec(), inode, kind: kind(tree, inode), next });
    }
    Ok(listing)
}

pub(super) fn kind(tree: View<'_>, inode: Inode) -> FileKind {
    match tree.contents(inode) {
        Contents::Directory(_) => FileKind::Directory,
        Contents::File(_) if tree.attributes(inode).target.is_some() => FileKind::SymbolicLink,
        Contents::File(_) if tree.attributes(inode).mode & PIPE_MARK != 0 => FileKind::Pipe,
        Contents::File(_) => FileKind::Regular,
    }
}

fn size(tree: View<'_>, inode: Inode) -> u64 {
    match &tree.attributes(inode).target {
        Some(target) => target.len() as u64,
        None => tree.size(inode).unwrap_or(DIRECTORY_SIZE),
    }
}

fn status(tree: View<'_>, inode: Inode) -> Status {
    let (links, allocated) = match tree.contents(inode) {
        Contents::File(bytes) => match tree.in_memory(inode) {
            Some(node) => (node.name_count, node.bytes_used()),
            None => (tree.disk.name_count(inode), bytes.room_used()),
        },
        Contents::Directory(_) if paths::is_removed(tree, inode) => (0, 0),
        Contents::Directory(names) => {
            // A directory has its name, its own `.`, and the `..` of each directory in it.
            let directories = names.values().filter(|inner| paths::is_directory(tree, **inner)).count();
            (2 + directories, DIRECTORY_SIZE)
        }
    };

    let attributes = tree.attributes(inode);
    Status {
        inode,
        kind: kind(tree, inode),
        permissions: attributes.mode & !PIPE_MARK,
        links: links as u64,
        size: size(tree, inode),
        allocated,
        accessed: attributes.accessed,
        modified: attributes.modified,
        changed: attributes.changed,
    }
}
