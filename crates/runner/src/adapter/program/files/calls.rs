//! The system calls for files, as `crates/wasm/overlay/syscall.go` makes them. Errors and results have the
//! forms of WASI.

use super::super::value::Value;
use sim_core::DiskError;
use sim_core::disk::tree::{Contents, Inode};

/// A system call. Each also has a descriptor: of its file, or of the directory at which its path begins.
#[derive(Clone, Copy, Debug)]
pub(in crate::adapter::program) enum Call<'a> {
    Close,
    /// Without an offset, a read or a write uses the position of the descriptor.
    Read {
        offset: Option<u64>,
        count: u64,
    },
    Seek {
        by: i64,
        whence: u64,
    },
    /// An empty path means the descriptor itself.
    Status(&'a [u8]),
    /// Lists a directory from its entry `first` on, in at most `count` bytes.
    List {
        first: u64,
        count: u64,
    },
    Open(&'a [u8], Flags),
    Write {
        offset: Option<u64>,
        bytes: &'a [u8],
    },
    Resize(i64),
    MakeDirectory(&'a [u8]),
    Remove {
        path: &'a [u8],
        is_directory: bool,
    },
    /// A rename or a link. `to` begins at the descriptor `base`.
    Move {
        from: &'a [u8],
        base: u64,
        to: &'a [u8],
        is_link: bool,
    },
    Sync,
}

impl<'a> Call<'a> {
    /// Reads the number of the call, the descriptor, two numbers and two texts.
    pub(in crate::adapter::program) fn read(fields: &[Value<'a>]) -> Option<(u64, Self)> {
        let [call, descriptor, Value::Number(signed), second, text, other] = fields else { return None };
        let offset = u64::try_from(*signed).ok();
        let second = second.number();
        let text = text.bytes();
        let first = offset.unwrap_or(0);

        let call = match call.number() {
            0 => Self::Close,
            1 => Self::Read { offset, count: second },
            2 => Self::Seek { by: *signed, whence: second },
            3 => Self::Status(text),
            4 => Self::List { first, count: second },
            5 => Self::Open(text, Flags(first)),
            6 => Self::Write { offset, bytes: text },
            7 => Self::Resize(*signed),
            8 => Self::MakeDirectory(text),
            call @ (9 | 10) => Self::Remove { path: text, is_directory: call == 10 },
            call @ (11 | 12) => {
                Self::Move { from: text, base: first, to: other.bytes(), is_link: call == 12 }
            }
            13 => Self::Sync,
            _ => return None,
        };
        Some((descriptor.number(), call))
    }
}

/// How a file is opened.
#[derive(Clone, Copy, Debug)]
pub(in crate::adapter::program) struct Flags(pub(super) u64);

impl Flags {
    pub(super) const CREATES: u64 = 1;
    pub(super) const DIRECTORY: u64 = 2;
    pub(super) const EXCLUSIVE: u64 = 4;
    pub(super) const TRUNCATES: u64 = 8;
    pub(super) const READS: u64 = 16;
    pub(super) const WRITES: u64 = 32;
    pub(super) const APPENDS: u64 = 64;
    pub(super) const SYNCS: u64 = 128;

    /// Returns whether any of these flags is set.
    pub(super) const fn has(self, flags: u64) -> bool {
        self.0 & flags != 0
    }
}

/// Why a call fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Errno {
    BadDescriptor = 8,
    Exists = 20,
    Invalid = 28,
    Device = 29,
    IsDirectory = 31,
    TooManyOpen = 33,
    NameTooLong = 37,
    NotFound = 44,
    NoSpace = 51,
    NotDirectory = 54,
    NotEmpty = 55,
    NotPermitted = 63,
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

const fn kind(contents: &Contents) -> u8 {
    if matches!(contents, Contents::Directory(_)) { 3 } else { 4 }
}

pub(super) const fn size(contents: &Contents) -> u64 {
    if let Contents::File(bytes) = contents { bytes.size() } else { 0 }
}

/// Returns the status of a file. All its times are 0, and it counts as having one name.
pub(super) fn status(inode: Inode, contents: &Contents) -> Vec<u8> {
    [1, inode.0, kind(contents).into(), 1, size(contents), 0, 0, 0].map(u64::to_le_bytes).concat()
}

/// Returns an entry of a directory, which is at `position` in its list.
pub(super) fn listed(position: u64, name: &[u8], inode: Inode, contents: &Contents) -> Vec<u8> {
    let head = [position + 1, inode.0, name.len() as u64 | u64::from(kind(contents)) << 32];
    [head.map(u64::to_le_bytes).as_flattened(), name].concat()
}
