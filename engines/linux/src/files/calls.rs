//! The system calls for files. They have no numbers, because those differ between processors.

use sim_core::disk::tree::Attributes;

/// An open file or directory: what Linux calls an open description. The engine maps the descriptors of its
/// program to these, so the descriptors that `dup` makes share one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Handle(pub u64);

impl Handle {
    /// The root directory, which is open from the start.
    pub const ROOT: Self = Self(0);
}

/// A system call. Each is made for a [`Handle`]: that of its file, or of the directory at which its path
/// begins. An empty path means the handle itself.
#[derive(Clone, Copy, Debug)]
pub enum FileCall<'a> {
    /// Closes the handle.
    Close,
    /// Leaves the disk as it is.
    Query(Query<'a>),
    /// Can change something. The number is the time on the program's wall clock, which `stat` later shows.
    Update(Update<'a>, i64),
    /// Makes changes durable.
    Sync(SyncCall),
}

/// A call that makes changes durable.
#[derive(Clone, Copy, Debug)]
pub enum SyncCall {
    /// `fsync`.
    File,
    /// `fdatasync`, or `msync` for a part of the file.
    Data {
        /// The offset of the first byte.
        start: u64,
        /// The offset after the last byte, or `u64::MAX`.
        end: u64,
    },
    /// `syncfs`.
    FileSystem,
    /// `sync`, which reports no failure of an earlier sync.
    Machine,
}

/// A call that leaves the disk as it is.
#[derive(Clone, Copy, Debug)]
pub enum Query<'a> {
    /// `read` or `pread`.
    Read {
        /// Where it begins. Without an offset, it uses and advances the position of the handle.
        offset: Option<u64>,
        /// The most bytes.
        count: u64,
    },
    /// Reads bytes for a mapping. No fault fails it.
    Load {
        /// Where it begins.
        offset: u64,
        /// The most bytes.
        count: u64,
    },
    /// `lseek`.
    Seek {
        /// The offset.
        by: i64,
        /// What the offset counts from. `None` stands for a number that Linux refuses.
        whence: Option<Whence>,
    },
    /// `fstatat`.
    Status {
        /// The file.
        path: &'a [u8],
        /// Whether it follows a symbolic link at the end of the path.
        follows: bool,
    },
    /// `statfs` for a path.
    Space(&'a [u8]),
    /// `getdents64` with a buffer of this many bytes.
    List(u64),
    /// Finds a path, without following a link at its end. Unlike `Status`, it does not search the whole disk
    /// to count names.
    Find(&'a [u8]),
    /// Returns the path of the handle, as `getcwd` needs it.
    Path,
    /// `readlinkat`.
    ReadLink(&'a [u8]),
}

/// What the offset of a seek counts from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Whence {
    /// `SEEK_SET`.
    Start,
    /// `SEEK_CUR`.
    Current,
    /// `SEEK_END`.
    End,
    /// `SEEK_DATA`.
    Data,
    /// `SEEK_HOLE`.
    Hole,
}

impl Whence {
    /// Returns the one that has this number on Linux.
    #[must_use]
    pub const fn from_number(number: u64) -> Option<Self> {
        match number {
            0 => Some(Self::Start),
            1 => Some(Self::Current),
            2 => Some(Self::End),
            3 => Some(Self::Data),
            4 => Some(Self::Hole),
            _ => None,
        }
    }
}

/// A call that can change a file or a directory.
#[derive(Clone, Copy, Debug)]
pub enum Update<'a> {
    /// `openat`.
    Open {
        /// The file or directory.
        path: &'a [u8],
        /// How it is opened.
        flags: Flags,
        /// The permissions of a new file.
        mode: u16,
    },
    /// `write` or `pwrite`.
    Write {
        /// Where it begins. Without an offset, it uses and advances the position of the handle.
        offset: Option<u64>,
        /// The flags of the handle as `fcntl` has left them, with those that this call adds.
        flags: Flags,
        /// The data.
        bytes: &'a [u8],
    },
    /// Writes bytes that the program has stored in a shared mapping. Only a full disk fails it, and no crash
    /// falls on it: the program has made the store already, so a kill must keep it.
    Store {
        /// Where it begins.
        offset: u64,
        /// The data.
        bytes: &'a [u8],
    },
    /// `ftruncate` to this size.
    Resize(i64),
    /// `fallocate`.
    Allocate {
        /// The offset up to which the file gets disk space.
        end: u64,
        /// `FALLOC_FL_KEEP_SIZE`.
        keeps_size: bool,
    },
    /// `mkdirat`.
    MakeDirectory {
        /// The new directory.
        path: &'a [u8],
        /// Its permissions.
        mode: u16,
    },
    /// Creates a directory that the program expects at its start: durably at once, and without any fault.
    ProvideDirectory(&'a [u8]),
    /// Creates something that programs have seen at its path from the start: durably at once, and without
    /// any fault. Unlike [`Self::ProvideDirectory`], it makes no other change durable.
    Provide {
        /// A name that the disk has never had.
        path: &'a [u8],
        /// Its permissions, its times, and the target of a symbolic link.
        attributes: &'a Attributes,
        /// The size of a file, which is one hole. A directory has none.
        size: Option<u64>,
    },
    /// Gives such a file bytes in the same way, before any program has written to it.
    Fill {
        /// Where they begin.
        offset: u64,
        /// The data.
        bytes: &'a [u8],
    },
    /// Makes the changes of a file and of its names durable at once, and without any fault.
    WriteBack(&'a [u8]),
    /// Lets every crash empty a directory of the disk.
    KeepInMemory(&'a [u8]),
    /// Mounts the files in memory on a directory, like a `tmpfs`. They outlast a kill, but no crash. Call it
    /// at each start, always for the same directory.
    MountMemory(&'a [u8]),
    /// From now on, sets the change time of a file when it gets or loses a name.
    StampNames,
    /// Opens a second directory in memory, to which no path leads. It needs [`Self::MountMemory`].
    OpenHidden,
    /// `memfd_create`, with the text that [`Query::Path`] returns. It needs [`Self::MountMemory`].
    OpenUnnamed(&'a [u8]),
    /// `mkfifoat`.
    MakePipe {
        /// The new pipe.
        path: &'a [u8],
        /// Its permissions.
        mode: u16,
    },
    /// `unlinkat`.
    Remove {
        /// The name to remove.
        path: &'a [u8],
        /// `AT_REMOVEDIR`.
        is_directory: bool,
    },
    /// `renameat2`.
    Rename {
        /// The old name.
        from: &'a [u8],
        /// The directory at which `to` begins.
        base: Handle,
        /// The new name.
        to: &'a [u8],
        /// Whether it may replace what has the new name.
        replaces: bool,
    },
    /// `linkat`.
    Link {
        /// The existing file.
        from: &'a [u8],
        /// The directory at which `to` begins.
        base: Handle,
        /// The new name.
        to: &'a [u8],
        /// Whether it follows a symbolic link at the end of `from`.
        follows: bool,
    },
    /// `symlinkat`.
    SymbolicLink {
        /// The new link.
        path: &'a [u8],
        /// The path to which it leads.
        target: &'a [u8],
    },
    /// `fchmodat`. Permissions are stored, but never checked.
    SetMode {
        /// The file or directory.
        path: &'a [u8],
        /// Its new permissions.
        mode: u16,
    },
    /// `utimensat`. `None` leaves a time as it is.
    SetTimes {
        /// The file or directory.
        path: &'a [u8],
        /// The time of its last access.
        accessed: Option<i64>,
        /// The time of its last change.
        modified: Option<i64>,
        /// Whether a symbolic link at the end of the path is followed.
        follows: bool,
    },
}

/// How a file is opened. The default is `O_RDONLY`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Flags {
    /// Whether the handle reads, writes, or both.
    pub access: Access,
    /// `O_CREAT`.
    pub creates: bool,
    /// `O_EXCL`.
    pub is_exclusive: bool,
    /// `O_TRUNC`.
    pub truncates: bool,
    /// `O_APPEND`.
    pub appends: bool,
    /// `O_DIRECTORY`.
    pub needs_directory: bool,
    /// `O_NOFOLLOW`.
    pub refuses_link: bool,
    /// The sync with which each write ends, if any.
    pub sync: Option<WriteSync>,
}

/// What a handle may do with the bytes of its file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Access {
    /// `O_RDONLY`.
    #[default]
    Read,
    /// `O_WRONLY`.
    Write,
    /// `O_RDWR`.
    ReadWrite,
}

impl Access {
    pub(super) const fn reads(self) -> bool {
        !matches!(self, Self::Write)
    }

    pub(super) const fn writes(self) -> bool {
        !matches!(self, Self::Read)
    }
}

/// What a synchronous write makes durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteSync {
    /// `O_DSYNC`: its pages, and what is needed to read them.
    Data,
    /// `O_SYNC`: also the other metadata of its file.
    All,
}
