//! What a file or a directory holds.

use core::ops::Range;
use std::collections::BTreeMap;

/// The bytes of a chunk of a file.
const CHUNK: u64 = 64 << 10;

/// The bytes that the operating system copies at once.
pub(super) const PAGE: u64 = 4_096;

/// The number of a file or a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Inode(pub u64);

impl Inode {
    /// The root directory.
    pub const ROOT: Self = Self(1);

    /// The [scope](super::Scope) of a sync of the whole tree.
    pub const ALL: Self = Self(0);
}

/// A name in a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Entry {
    /// The directory.
    pub directory: Inode,
    /// The name.
    pub name: Vec<u8>,
}

/// The contents of a file or a directory.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Contents {
    /// A file.
    File(Bytes),
    /// A directory, with its entries by name.
    Directory(BTreeMap<Vec<u8>, Inode>),
}

impl Contents {
    pub(super) fn empty(is_directory: bool) -> Self {
        if is_directory { Self::Directory(BTreeMap::new()) } else { Self::File(Bytes::default()) }
    }

    /// Returns the bytes of a file, or `None` for a directory.
    #[must_use]
    pub const fn file(&self) -> Option<&Bytes> {
        if let Self::File(bytes) = self { Some(bytes) } else { None }
    }

    /// Returns the bytes that take memory.
    pub(super) fn written(&self) -> impl Iterator<Item = &Vec<u8>> {
        self.file().into_iter().flat_map(|file| file.chunks.values())
    }
}

/// What an inode has besides its contents. Times are nanoseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Attributes {
    /// The permissions.
    pub mode: u16,
    /// The time of the last access.
    pub accessed: i64,
    /// The time of the last change of the contents.
    pub modified: i64,
    /// The time of the last change of the contents or the attributes.
    pub changed: i64,
    /// The path to which the file leads, if it is a symbolic link.
    pub target: Option<Vec<u8>>,
    /// Whether it is a directory that every crash empties.
    pub is_in_memory: bool,
}

impl Attributes {
    /// Returns those of a file or a directory that is created at a time.
    #[must_use]
    pub const fn new(mode: u16, time: i64) -> Self {
        Self { mode, accessed: time, modified: time, changed: time, target: None, is_in_memory: false }
    }
}

/// The bytes of a file. Large holes take no memory, so a log can reserve much at no cost.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Bytes {
    /// The chunks by offset, each up to its last written byte.
    pub(super) chunks: BTreeMap<u64, Vec<u8>>,
    length: u64,
    /// The offset up to which the file has room on the disk, written or not.
    allocated: u64,
}

pub(super) fn position(offset: u64) -> usize {
    usize::try_from(offset).unwrap_or(usize::MAX)
}

/// Splits a range of bytes at the multiples of `unit`. Returns each part with the multiple at or before it.
pub(super) fn split(offset: u64, count: u64, unit: u64) -> impl Iterator<Item = (u64, Range<u64>)> {
    let end = if count == 0 { 0 } else { offset.saturating_add(count) };
    let bases = (offset - offset % unit..end).step_by(position(unit));
    bases.map(move |base| (base, base.max(offset)..base.saturating_add(unit).min(end)))
}

/// Returns the positions of a range in a buffer that begins at the offset `base`.
pub(super) fn within(range: &Range<u64>, base: u64) -> Range<usize> {
    position(range.start - base)..position(range.end - base)
}

impl Bytes {
    /// Returns the size of the file.
    #[must_use]
    pub const fn size(&self) -> u64 {
        self.length
    }

    /// Returns the parts of the file between its holes, each with its offset.
    pub fn parts(&self) -> impl Iterator<Item = (u64, &[u8])> {
        self.chunks.iter().map(|(offset, chunk)| (*offset, chunk.as_slice()))
    }

    /// Returns the offset after the last written byte.
    #[must_use]
    pub fn written_end(&self) -> u64 {
        self.chunks.last_key_value().map_or(0, |(base, chunk)| base + chunk.len() as u64)
    }

    /// Returns the room that the file takes on the disk.
    #[must_use]
    pub fn room_used(&self) -> u64 {
        self.room_with(0)
    }

    /// Returns the room that the file takes once it is allocated up to `end`.
    pub(super) fn room_with(&self, end: u64) -> u64 {
        let end = end.max(self.allocated);
        let beyond = self
            .chunks
            .iter()
            .map(|(base, chunk)| (base + chunk.len() as u64).saturating_sub(end.max(*base)));
        end + beyond.sum::<u64>()
    }

    fn chunk_end(&self, base: u64) -> u64 {
        base + self.chunks.get(&base).map_or(0, |chunk| chunk.len() as u64)
    }

    /// Returns whether a range is within the file, and in pages with data. Small holes count as data.
    pub(super) fn has_pages(&self, range: &Range<u64>) -> bool {
        let mut parts = split(range.start, range.end - range.start, CHUNK);
        range.end <= self.length
            && parts.all(|(base, part)| part.end <= self.chunk_end(base).next_multiple_of(PAGE))
    }

    /// Returns the bytes that a write adds from the offset `first` on.
    pub(super) fn added(&self, offset: u64, count: u64, first: u64) -> u64 {
        split(offset, count, CHUNK)
            .map(|(base, part)| part.end.saturating_sub(self.chunk_end(base).max(first)))
            .sum()
    }

    /// Returns the room that a write takes.
    #[must_use]
    pub fn growth(&self, offset: u64, count: u64) -> u64 {
        self.added(offset, count, self.allocated)
    }

    /// Returns the free room without which a write fails. A page that has data already has its room.
    #[must_use]
    pub fn room_needed(&self, offset: u64, count: u64) -> u64 {
        if self.has_pages(&(offset..offset.saturating_add(count))) { 0 } else { self.growth(offset, count) }
    }

    /// Returns how many bytes of a write fit on a disk with this much room.
    #[must_use]
    pub fn fitting(&self, offset: u64, count: usize, mut room: u64) -> usize {
        for (_, part) in split(offset, count as u64, CHUNK) {
            let needed = self.growth(part.start, part.end - part.start);
            if needed > room {
                return position((part.end - (needed - room)).saturating_sub(offset));
            }
            room -= needed;
        }
        count
    }

    /// Returns up to `count` bytes from `offset` on.
    #[must_use]
    pub fn read(&self, offset: u64, count: u64) -> Vec<u8> {
        let count = count.min(self.length.saturating_sub(offset));
        let mut bytes = vec![0; position(count)];
        for (base, part) in split(offset, count, CHUNK) {
            let written = part.start..part.end.min(self.chunk_end(base));
            if !written.is_empty() {
                bytes[within(&written, offset)].copy_from_slice(&self.chunks[&base][within(&written, base)]);
            }
        }
        bytes
    }

    pub(super) fn write(&mut self, offset: u64, bytes: &[u8]) {
        for (base, part) in split(offset, bytes.len() as u64, CHUNK) {
            let chunk = self.chunks.entry(base).or_default();
            chunk.resize(chunk.len().max(position(part.end - base)), 0);
            chunk[within(&part, base)].copy_from_slice(&bytes[within(&part, offset)]);
            self.length = self.length.max(part.end);
        }
    }

    pub(super) fn resize(&mut self, length: u64) {
        if length <= self.length {
            self.allocated = self.allocated.min(length);
        }
        self.chunks.retain(|base, _| *base < length);
        if let Some((base, last)) = self.chunks.iter_mut().next_back() {
            last.truncate(position(length - base));
        }
        self.length = length;
    }

    pub(super) fn allocate(&mut self, end: u64, keeps_size: bool) {
        self.allocated = self.allocated.max(end);
        if !keeps_size {
            self.length = self.length.max(end);
        }
    }
}
