//! What a path or a descriptor can name.

use crate::call::{Incomplete, Result};
use crate::descriptors::Pseudo;
use crate::inventory::{RealKind, RealStatus};
use crate::memory::SpaceId;
use crate::{Current, TaskId};
use seaworthy_linux::{FileKind, Handle, is_in_memory};
use sim_core::Digest;
use sim_core::disk::tree::Inode;
use sim_core::program::Death;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use syscalls::Errno;

/// The minor numbers of the devices that hold the disk, the mounts, pipes and sockets, and files in memory.
const DISK: u64 = 1;
const MOUNTS: u64 = 2;
const STREAMS: u64 = 3;
const MEMORY: u64 = 4;

/// A file, a directory or a symbolic link.
#[derive(Clone, Debug)]
pub(super) enum Node {
    Disk(DiskNode),
    Fixed(Fixed),
}

/// A node on the disk, or in memory: `seaworthy-linux` has the same calls for both.
#[derive(Clone, Debug)]
pub(super) struct DiskNode {
    pub(super) at: DiskPath,
    pub(super) inode: Inode,
    pub(super) kind: FileKind,
}

/// A path on the disk that passes no link and no mount. An empty one means the handle itself.
#[derive(Clone, Debug)]
pub(super) struct DiskPath {
    pub(super) base: Handle,
    pub(super) path: Vec<u8>,
}

impl DiskPath {
    pub(super) const fn of(base: Handle) -> Self {
        Self { base, path: Vec::new() }
    }

    pub(super) fn join(&self, name: &[u8]) -> Self {
        Self {
            base: self.base,
            path: if self.path.is_empty() { name.to_vec() } else { join(&self.path, name) },
        }
    }

    /// Returns its directory and its last name, unless that is missing, `.` or `..`.
    pub(super) fn split(&self) -> Option<(Self, &[u8])> {
        let path = self.path.strip_suffix(b"/").unwrap_or(&self.path);
        let start = path.iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1);
        let directory = Self { base: self.base, path: path[..start.saturating_sub(1)].to_vec() };
        let name = &path[start..];
        (!matches!(name, b"" | b"." | b"..")).then_some((directory, name))
    }
}

/// A node that is not on the disk. Only a copy of it can change.
#[derive(Clone, Debug)]
pub(super) struct Fixed {
    /// Its absolute path without links.
    pub(super) path: Vec<u8>,
    pub(super) source: Source,
}

/// Where the contents of a [`Fixed`] node come from.
#[derive(Clone, Debug)]
pub(super) enum Source {
    /// A directory that has only mounts.
    Directory,
    /// A regular file or a directory of the real machine.
    Real(Real),
    Text {
        bytes: Arc<[u8]>,
        permissions: u16,
    },
    /// A symbolic link with its target.
    Link(Vec<u8>),
    Device(Device),
    /// The directory `/proc`.
    Processes,
    /// A directory in `/proc` about a thread, or about the process whose id it has.
    Task(TaskId, TaskPart),
    /// A file whose text changes.
    Live(TaskId, Writer),
    /// The file `mem` of a process.
    Memory(SpaceId),
    /// The link to the file of a descriptor.
    Descriptor(i32),
    /// A descriptor that is no file, such as a pipe.
    Stream {
        number: i32,
        mode: u32,
        inode: u64,
    },
}

#[derive(Clone, Debug)]
pub(super) struct Real {
    pub(super) path: PathBuf,
    pub(super) status: RealStatus,
    pub(super) origin: Origin,
}

/// What a real file belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    System,
    /// The [root](crate::Root).
    Image,
    /// A mount of the user.
    User,
}

/// A device, with its minor number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Device {
    Null = 3,
    Zero = 5,
    Full = 7,
    Random = 8,
    UnlimitedRandom = 9,
    /// Linux has neither of these devices.
    Assertions = 13,
    Ledger = 14,
}

/// A directory about a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TaskPart {
    Directory,
    Threads,
    /// An entry of that. It does not list the threads again.
    Thread,
    Descriptors,
    /// The directory `fdinfo`.
    Positions,
}

/// Makes the present text of a file about a task. One about the machine ignores the task.
pub(super) type Writer = fn(&mut Current<'_>, TaskId) -> Vec<u8>;

impl Source {
    pub(super) fn text(text: impl AsRef<[u8]>) -> Self {
        Self::Text { bytes: text.as_ref().into(), permissions: 0o644 }
    }

    pub(super) fn link(target: &str) -> Self {
        Self::Link(target.into())
    }

    pub(super) fn kind(&self) -> FileKind {
        match self {
            Self::Real(real) if real.status.kind == RealKind::Directory => FileKind::Directory,
            Self::Real(_) | Self::Text { .. } | Self::Live(..) | Self::Memory(_) => FileKind::Regular,
            Self::Directory | Self::Processes | Self::Task(..) => FileKind::Directory,
            Self::Link(_) | Self::Descriptor(_) => FileKind::SymbolicLink,
            Self::Device(_) | Self::Stream { .. } => FileKind::Device,
        }
    }

    /// Returns the size that `stat` shows. That of a real directory depends on the real file system.
    pub(super) fn size(&self) -> u64 {
        match self {
            Self::Real(real) if real.status.kind == RealKind::Regular => real.status.size,
            Self::Text { bytes, .. } => bytes.len() as u64,
            Self::Link(target) => target.len() as u64,
            _ => 0,
        }
    }
}

impl Node {
    pub(super) const ROOT: Self = Self::Disk(DiskNode {
        at: DiskPath::of(Handle::ROOT),
        inode: Inode::ROOT,
        kind: FileKind::Directory,
    });

    pub(super) fn of_stream(number: i32, pseudo: Pseudo) -> Self {
        let Pseudo { mode, inode, name } = pseudo;
        Self::Fixed(Fixed { path: name.into_bytes(), source: Source::Stream { number, mode, inode } })
    }

    pub(super) fn kind(&self) -> FileKind {
        match self {
            Self::Disk(node) => node.kind,
            Self::Fixed(fixed) => fixed.source.kind(),
        }
    }

    pub(super) fn is_directory(&self) -> bool {
        self.kind() == FileKind::Directory
    }

    pub(super) fn identity(&self) -> Identity {
        match self {
            Self::Disk(node) if is_in_memory(node.inode) => Identity { device: MEMORY, inode: node.inode },
            Self::Disk(node) => Identity { device: DISK, inode: node.inode },
            Self::Fixed(Fixed { source: Source::Stream { inode, .. }, .. }) => {
                Identity { device: STREAMS, inode: Inode(*inode) }
            }
            Self::Fixed(fixed) => {
                let mut digest = Digest::new();
                digest.bytes(&fixed.path);
                // Some programs take it as signed.
                Identity { device: MOUNTS, inode: Inode(digest.value() >> 1) }
            }
        }
    }

    /// Returns the node for a call that changes it.
    pub(super) fn writable(self) -> Result<DiskNode> {
        match self {
            Self::Disk(node) => Ok(node),
            Self::Fixed(_) => Err(Errno::EROFS.into()),
        }
    }
}

/// The numbers by which a program tells files apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Identity {
    pub(super) device: u64,
    pub(super) inode: Inode,
}

/// Returns the path of a name in a directory.
pub(super) fn join(directory: &[u8], name: &[u8]) -> Vec<u8> {
    [directory.strip_suffix(b"/").unwrap_or(directory), name].join(&b'/')
}

/// Returns the error for a real file that cannot be read. It leaves the run without a verdict.
pub(super) fn unreadable(path: &Path, error: &io::Error) -> Incomplete {
    // Only files that were there before are read.
    let cause = if error.kind() == io::ErrorKind::NotFound { Death::HOST_CHANGED } else { "" };
    let path = path.to_string_lossy();
    Incomplete::Unsupported(format!("cannot read `{}`: {error}{cause}", path.escape_debug()))
}
