//! The system calls for files, as `go/internal/linux/files.go` makes them. Flags and errors have the numbers
//! of Linux on arm64.

use crate::value::Value;
use sim_core::DiskError;

/// A system call. Each also has a descriptor: of its file, or of the directory at which its path begins. An
/// empty path means the descriptor itself.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Call<'a> {
    Close,
    Query(Query<'a>),
    /// A call that can change something, with the time on the program's wall clock.
    Update(Update<'a>, i64),
    Sync(SyncCall),
}

/// A call that makes changes durable.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SyncCall {
    /// `fsync`.
    File,
    /// `fdatasync`, or `msync` for the bytes between two offsets.
    Data { start: u64, end: u64 },
    /// `syncfs`.
    FileSystem,
    /// `sync`, which returns no error.
    Machine,
}

/// A call that leaves the disk as it is.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Query<'a> {
    /// Without an offset, a read or a write uses the position of the descriptor.
    Read {
        offset: Option<u64>,
        count: u64,
    },
    /// Returns the size of the file, and bytes for a mapping without the zeros after the last write.
    Load {
        offset: u64,
        count: u64,
    },
    Seek {
        by: i64,
        whence: u64,
    },
    Status {
        path: &'a [u8],
        follows: bool,
    },
    /// Returns the size of the disk, and its free bytes.
    Space(&'a [u8]),
    /// Returns the next entries of a directory, in at most this many bytes.
    List(u64),
    Path,
    ReadLink(&'a [u8]),
}

/// A call that can change a file or a directory.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Update<'a> {
    /// Returns the descriptor, the inode, and whether it is a directory.
    Open {
        path: &'a [u8],
        flags: Flags,
        mode: u16,
    },
    /// Returns the number of bytes that fitted, and their offset. Has the current flags of the description,
    /// and those that the call adds.
    Write {
        offset: Option<u64>,
        flags: Flags,
        bytes: &'a [u8],
    },
    /// A negative size is `None`.
    Resize(Option<u64>),
    Allocate {
        end: u64,
        keeps_size: bool,
    },
    MakeDirectory {
        path: &'a [u8],
        mode: u16,
    },
    Remove {
        path: &'a [u8],
        is_directory: bool,
    },
    /// `to` begins at the descriptor `base`, also for a link.
    Rename {
        from: &'a [u8],
        base: u64,
        to: &'a [u8],
        replaces: bool,
    },
    Link {
        from: &'a [u8],
        base: u64,
        to: &'a [u8],
        follows: bool,
    },
    SymbolicLink {
        path: &'a [u8],
        target: &'a [u8],
    },
    SetMode {
        path: &'a [u8],
        mode: u16,
    },
    SetTimes {
        path: &'a [u8],
        accessed: Option<i64>,
        modified: Option<i64>,
    },
}

impl<'a> Call<'a> {
    /// Reads the number of the call, the descriptor, two numbers and two texts. The second text of an update
    /// begins with the time.
    pub(crate) fn read(fields: &[Value<'a>]) -> Option<(u64, Self)> {
        let [call, descriptor, Value::Number(first), Value::Number(second), text, other] = fields else {
            return None;
        };
        let numbers = [*first, *second];

        let call = match call.number() {
            0 => Self::Close,
            call @ 1..=8 => Self::Query(Query::read(call, numbers, text.bytes())),
            20 => Self::Sync(SyncCall::File),
            21 => Self::Sync(SyncCall::Data { start: first.cast_unsigned(), end: second.cast_unsigned() }),
            22 => Self::Sync(SyncCall::FileSystem),
            23 => Self::Sync(SyncCall::Machine),
            call => {
                let (time, other) = other.bytes().split_first_chunk()?;
                Self::Update(Update::read(call, numbers, text.bytes(), other)?, i64::from_le_bytes(*time))
            }
        };
        Some((descriptor.number(), call))
    }
}

impl<'a> Query<'a> {
    fn read(call: u64, signed: [i64; 2], path: &'a [u8]) -> Self {
        let [first, second] = signed.map(i64::cast_unsigned);
        match call {
            1 => Self::Read { offset: signed[0].try_into().ok(), count: second },
            2 => Self::Load { offset: first, count: second },
            3 => Self::Seek { by: signed[0], whence: second },
            4 => Self::Status { path, follows: first == 0 },
            5 => Self::Space(path),
            6 => Self::List(first),
            7 => Self::Path,
            _ => Self::ReadLink(path),
        }
    }
}

impl<'a> Update<'a> {
    fn read(call: u64, signed: [i64; 2], path: &'a [u8], other: &'a [u8]) -> Option<Self> {
        let [first, second] = signed.map(i64::cast_unsigned);
        let offset = signed[0].try_into().ok();
        let mode = |number: u64| (number & 0o7777) as u16;
        let [accessed, modified] = signed.map(|time| (time != i64::MAX).then_some(time));

        Some(match call {
            9 => Self::Open { path, flags: Flags(first), mode: mode(second) },
            10 => Self::Write { offset, flags: Flags(second), bytes: path },
            11 => Self::Resize(offset),
            12 => Self::Allocate { end: first, keeps_size: second != 0 },
            13 => Self::MakeDirectory { path, mode: mode(first) },
            14 => Self::Remove { path, is_directory: first != 0 },
            15 => Self::Rename { from: path, base: first, to: other, replaces: second == 0 },
            16 => Self::Link { from: path, base: first, to: other, follows: second != 0 },
            17 => Self::SymbolicLink { path, target: other },
            18 => Self::SetMode { path, mode: mode(first) },
            19 => Self::SetTimes { path, accessed, modified },
            _ => return None,
        })
    }
}

/// How a file is opened.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Flags(pub(super) u64);

impl Flags {
    pub(super) const ONLY_WRITES: u64 = 1;
    pub(super) const WRITES: u64 = 3;
    pub(super) const CREATES: u64 = 0x40;
    pub(super) const EXCLUSIVE: u64 = 0x80;
    pub(super) const TRUNCATES: u64 = 0x200;
    pub(super) const APPENDS: u64 = 0x400;
    /// `O_DSYNC`, which is a part of `O_SYNC`.
    pub(super) const SYNCS: u64 = 0x1000;
    pub(super) const DIRECTORY: u64 = 0x4000;
    pub(super) const NO_FOLLOW: u64 = 0x8000;
    /// The rest of `O_SYNC`.
    pub(super) const SYNCS_METADATA: u64 = 0x10_0000;

    /// Returns whether any of these flags is set.
    pub(super) const fn has(self, flags: u64) -> bool {
        self.0 & flags != 0
    }
}

/// Why a call fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Errno {
    NotPermitted = 1,
    NotFound = 2,
    Device = 5,
    BeyondEnd = 6,
    BadDescriptor = 9,
    Busy = 16,
    Exists = 17,
    NotDirectory = 20,
    IsDirectory = 21,
    Invalid = 22,
    TooManyOpen = 24,
    TooLarge = 27,
    NoSpace = 28,
    NameTooLong = 36,
    NotEmpty = 39,
    TooManyLinks = 40,
    /// The simulator cannot hold the data. No program sees this: its run ends with an error of the tool.
    BeyondLimit = 4096,
}

impl Errno {
    /// Fails with this error if a condition holds.
    pub(super) const fn when(self, condition: bool) -> Result<(), Self> {
        if condition { Err(self) } else { Ok(()) }
    }
}

impl From<DiskError> for Errno {
    fn from(error: DiskError) -> Self {
        match error {
            DiskError::NoSpace => Self::NoSpace,
            DiskError::Device => Self::Device,
        }
    }
}

/// The number and the bytes that a call returns.
pub(super) type CallResult = Result<(u64, Vec<u8>), Errno>;

/// The result of a call that returns nothing.
pub(super) const DONE: CallResult = Ok((0, Vec::new()));

/// Returns numbers as the bytes of a result.
pub(super) fn words<const COUNT: usize>(numbers: [u64; COUNT]) -> Vec<u8> {
    numbers.map(u64::to_le_bytes).concat()
}

/// Returns the answer to a call, as the program reads it.
pub(super) fn answer(returned: CallResult) -> Vec<u8> {
    let (errno, number, bytes) = match returned {
        Ok((number, bytes)) => (0, number, bytes),
        Err(errno) => (errno as u64, 0, Vec::new()),
    };
    let mut answer = Vec::new();
    Value::list([errno.into(), number.into(), Value::Bytes(&bytes)]).write(&mut answer);
    answer
}
