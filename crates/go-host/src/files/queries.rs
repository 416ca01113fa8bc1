//! The calls that leave the disk as it is.

use super::Descriptor;
use super::calls::{CallResult, Errno, Flags, Query, words};
use super::paths::{self, ResolvedPath};
use seaworthy_runner::adapter::program::Fx;
use sim_core::Digest;
use sim_core::disk::tree::{Bytes, Contents, Inode, Tree};

/// The purpose of the draws that order a directory.
const DIRECTORY_ORDER: u32 = 30;

/// The most bytes of one read.
const READ_MAX: u64 = 64 << 20;

/// The free bytes that a disk without a capacity reports.
const FREE_MAX: u64 = 1 << 40;

/// The size that a directory reports.
const DIRECTORY_SIZE: u64 = 4_096;

impl Descriptor {
    pub(super) fn query(&mut self, query: Query<'_>, fx: Fx<'_, '_>) -> CallResult {
        let tree = fx.tree();
        let find = |path, follows| ResolvedPath::at(tree, self.inode, path, follows)?.existing();

        let bytes = match query {
            Query::Read { offset, count } => {
                Errno::BadDescriptor.when(self.flags.has(Flags::ONLY_WRITES))?;
                let bytes = self.file(tree)?.read(offset.unwrap_or(self.position), count.min(READ_MAX));
                self.position += if offset.is_none() { bytes.len() as u64 } else { 0 };
                bytes
            }
            Query::Load { offset, count } => {
                let file = self.file(tree)?;
                let count = count.min(READ_MAX).min(file.written_end().saturating_sub(offset));
                return Ok((file.size(), file.read(offset, count)));
            }
            Query::Seek { by, whence } => return self.seek(by, whence, size(tree, self.inode)),
            Query::List(count) => self.list(count, fx)?,

            Query::Status { path, follows } => status(tree, find(path, follows)?),
            Query::ReadLink(path) => {
                tree.attributes(find(path, false)?).target.clone().ok_or(Errno::Invalid)?
            }
            Query::Space(path) => {
                find(path, true)?;
                let free = fx.room().min(FREE_MAX);
                words([tree.bytes_used().saturating_add(free), free])
            }
            Query::Path => {
                Errno::NotFound.when(paths::is_removed(tree, self.inode))?;
                paths::of_inode(tree, self.inode).into_bytes()
            }
        };
        Ok((0, bytes))
    }

    pub(super) fn file<'a>(&self, tree: &'a Tree) -> Result<&'a Bytes, Errno> {
        tree.contents(self.inode).file().ok_or(Errno::IsDirectory)
    }

    fn seek(&mut self, by: i64, whence: u64, size: u64) -> CallResult {
        // A file system may report a whole file as data, with its only hole at the end.
        const DATA: u64 = 3;
        const HOLE: u64 = 4;

        let position = match whence {
            DATA | HOLE if by.cast_unsigned() >= size => return Err(Errno::BeyondEnd),
            0 | DATA => by.try_into().ok(),
            1 => self.position.checked_add_signed(by),
            2 => size.checked_add_signed(by),
            HOLE => Some(size),
            _ => None,
        };
        self.position = position.filter(|it| i64::try_from(*it).is_ok()).ok_or(Errno::Invalid)?;
        Ok((self.position, Vec::new()))
    }

    fn list(&mut self, count: u64, fx: Fx<'_, '_>) -> Result<Vec<u8>, Errno> {
        if self.position == 0 || self.listing.is_empty() {
            self.listing = listing(self.inode, fx)?;
        }

        let mut bytes = Vec::new();
        for entry in self.listing.iter().skip(self.position.try_into().unwrap_or(usize::MAX)) {
            if (bytes.len() + entry.len()) as u64 > count {
                Errno::Invalid.when(bytes.is_empty())?;
                break;
            }
            bytes.extend(entry);
            self.position += 1;
        }
        Ok(bytes)
    }
}

/// Returns the entries of a directory. As on ext4, a hash of the names orders them, seeded by the node.
fn listing(directory: Inode, fx: Fx<'_, '_>) -> Result<Vec<Vec<u8>>, Errno> {
    let tree = fx.tree();
    let Contents::Directory(names) = tree.contents(directory) else { return Err(Errno::NotDirectory) };
    Errno::NotFound.when(paths::is_removed(tree, directory))?;

    let mut entries =
        vec![(&b"."[..], directory), (b"..", paths::parent(tree, directory).unwrap_or(directory))];
    entries.extend(names.iter().map(|(name, inode)| (&name[..], *inode)));
    entries.sort_by_cached_key(|(name, _)| {
        let mut digest = Digest::new();
        digest.bytes(name);
        fx.draw(DIRECTORY_ORDER, digest.value(), u64::MAX)
    });
    Ok((1..).zip(entries).map(|(next, (name, inode))| listed(tree, name, inode, next)).collect())
}

/// Returns a `linux_dirent64`. `next` is the position of the entry after it.
fn listed(tree: &Tree, name: &[u8], inode: Inode, next: u64) -> Vec<u8> {
    let length = (20 + name.len()).next_multiple_of(8);
    let mut entry =
        [&words([inode.0, next]), &length.to_le_bytes()[..2], &[kind(tree, inode)], name].concat();
    entry.resize(length, 0);
    entry
}

/// Returns the type of a file, as in the entry of a directory and in the high bits of a mode.
fn kind(tree: &Tree, inode: Inode) -> u8 {
    match tree.contents(inode) {
        Contents::Directory(_) => 4,
        Contents::File(_) if tree.attributes(inode).target.is_some() => 10,
        Contents::File(_) => 8,
    }
}

fn size(tree: &Tree, inode: Inode) -> u64 {
    match &tree.attributes(inode).target {
        Some(target) => target.len() as u64,
        None => tree.contents(inode).file().map_or(DIRECTORY_SIZE, Bytes::size),
    }
}

fn status(tree: &Tree, inode: Inode) -> Vec<u8> {
    let (links, room) = match tree.contents(inode) {
        Contents::File(bytes) => (tree.name_count(inode), bytes.room_used()),
        Contents::Directory(_) if paths::is_removed(tree, inode) => (0, 0),
        Contents::Directory(names) => {
            (2 + names.values().filter(|inner| paths::is_directory(tree, **inner)).count(), DIRECTORY_SIZE)
        }
    };

    let attributes = tree.attributes(inode);
    let mode = u64::from(kind(tree, inode)) << 12 | u64::from(attributes.mode);
    let times = [attributes.accessed, attributes.modified, attributes.changed].map(i64::cast_unsigned);
    [words([inode.0, mode, links as u64, size(tree, inode), room]), words(times)].concat()
}
