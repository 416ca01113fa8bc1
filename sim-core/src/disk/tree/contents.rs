//! What a file or a directory holds.

use std::collections::BTreeMap;

/// The number of a file or a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Inode(pub u64);

impl Inode {
    /// The root directory.
    pub const ROOT: Self = Self(1);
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

    /// Returns the bytes that take room.
    pub(super) fn written(&self) -> &[u8] {
        match self {
            Self::File(bytes) => &bytes.written,
            Self::Directory(_) => &[],
        }
    }
}

/// The bytes of a file. The zeros after the last write take no room, so a log can reserve much at no cost.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Bytes {
    pub(super) written: Vec<u8>,
    length: u64,
}

fn position(offset: u64) -> usize {
    usize::try_from(offset).unwrap_or(usize::MAX)
}

impl Bytes {
    /// Returns the size of the file.
    #[must_use]
    pub const fn size(&self) -> u64 {
        self.length
    }

    /// Returns up to `count` bytes from `offset` on.
    #[must_use]
    pub fn read(&self, offset: u64, count: u64) -> Vec<u8> {
        let count = position(count.min(self.length.saturating_sub(offset)));
        let written = self.written.get(position(offset)..).unwrap_or_default();
        let mut bytes = written[..count.min(written.len())].to_vec();
        bytes.resize(count, 0);
        bytes
    }

    pub(super) fn write(&mut self, offset: u64, bytes: &[u8]) {
        if bytes.is_empty() {
            return;
        }
        let end = position(offset) + bytes.len();
        self.written.resize(end.max(self.written.len()), 0);
        self.written[position(offset)..end].copy_from_slice(bytes);
        self.length = self.length.max(end as u64);
    }

    pub(super) fn resize(&mut self, length: u64) {
        self.written.truncate(position(length));
        self.length = length;
    }
}
