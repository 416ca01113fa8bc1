//! What the system calls for files return.

use super::calls::Handle;
use crate::errno::Errno;
use sim_core::disk::tree::Inode;

/// The bytes of a `linux_dirent64` before its name: inode, next position, length and type.
const ENTRY_HEADER: usize = 8 + 8 + 2 + 1;

/// The multiple of bytes to which a `linux_dirent64` is padded.
const ENTRY_ALIGNMENT: usize = 8;

/// The bits of a mode below those of the type.
const PERMISSION_BITS: u32 = 12;

/// The disk has no type for a named pipe. It is an empty file with this bit in its permissions.
pub(super) const PIPE_MARK: u16 = 0o1_0000;

/// The result of a [`FileCall`](super::FileCall).
pub type FileResult = Result<FileAnswer, Errno>;

/// What a successful call returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileAnswer {
    /// The call returns nothing.
    Done,
    /// The answer to `Open`.
    Opened {
        /// The new handle.
        handle: Handle,
        /// Its file or directory.
        inode: Inode,
        /// Whether it is a directory.
        is_directory: bool,
    },
    /// The answer to `Read`, `Path` and `ReadLink`.
    Bytes(Vec<u8>),
    /// The answer to `Load`.
    Loaded {
        /// The size of the file.
        size: u64,
        /// The bytes, without the zeros after the last one that was ever written.
        bytes: Vec<u8>,
        /// Whether the file may show data of a failed sync, which no later sync stores.
        has_failed_writes: bool,
        /// The space that a write to the whole range would take.
        growth: u64,
        /// The free space of the disk.
        free_space: u64,
    },
    /// The answer to `Write`.
    Written {
        /// The position of the first byte.
        offset: u64,
        /// The number of bytes that have fitted on the disk.
        count: u64,
    },
    /// The answer to `Find`.
    Found {
        /// The file or directory.
        inode: Inode,
        /// Its type.
        kind: FileKind,
        /// Its permissions.
        permissions: u16,
    },
    /// The answer to `Seek`: the new position.
    Position(u64),
    /// The answer to `Status`.
    Status(Status),
    /// The answer to `Space`.
    Space {
        /// The size of the disk in bytes.
        size: u64,
        /// Its free bytes.
        free: u64,
    },
    /// The answer to `List`: the next entries, and none at the end of the directory.
    Entries(Vec<DirectoryEntry>),
}

/// The type of a file, with its number in the entry of a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// `DT_FIFO`. The engine moves its bytes.
    Pipe = 1,
    /// `DT_CHR`. Only an engine has devices.
    Device = 2,
    /// `DT_DIR`.
    Directory = 4,
    /// `DT_REG`.
    Regular = 8,
    /// `DT_LNK`.
    SymbolicLink = 10,
}

/// What `stat` shows. Times are those that the updates have given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// The number of the file.
    pub inode: Inode,
    /// Its type.
    pub kind: FileKind,
    /// Its permissions.
    pub permissions: u16,
    /// The number of its names.
    pub links: u64,
    /// Its size in bytes.
    pub size: u64,
    /// The bytes that it takes on the disk.
    pub allocated: u64,
    /// The time of the last access.
    pub accessed: i64,
    /// The time of the last change of the contents.
    pub modified: i64,
    /// The time of the last change of the contents or the attributes.
    pub changed: i64,
}

impl Status {
    /// Returns `st_mode`: the type and the permissions.
    #[must_use]
    pub fn mode(&self) -> u64 {
        (self.kind as u64) << PERMISSION_BITS | u64::from(self.permissions)
    }
}

/// A name in a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectoryEntry {
    /// The name.
    pub name: Vec<u8>,
    /// The file that has it.
    pub inode: Inode,
    /// The type of that file.
    pub kind: FileKind,
    /// The position of the next entry.
    pub next: u64,
}

impl DirectoryEntry {
    /// Returns the size of its `linux_dirent64`, in which the name ends with a zero.
    pub(super) const fn length(&self) -> usize {
        (ENTRY_HEADER + self.name.len() + 1).next_multiple_of(ENTRY_ALIGNMENT)
    }

    /// Appends its `linux_dirent64`, which is the same on x86-64 and on arm64.
    pub fn write(&self, out: &mut Vec<u8>) {
        let end = out.len() + self.length();
        let length = u16::try_from(self.length()).expect("a name has at most 255 bytes");

        out.extend(self.inode.0.to_le_bytes());
        out.extend(self.next.to_le_bytes());
        out.extend(length.to_le_bytes());
        out.push(self.kind as u8);
        out.extend(&self.name);
        out.resize(end, 0);
    }
}
