//! The errors of system calls.

use sim_core::DiskError;
use sim_core::tcp::Failure;

/// Why a call fails. The numbers are those of Linux, on x86-64 and on arm64.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Errno {
    /// `EPERM`.
    NotPermitted = 1,
    /// `ENOENT`.
    NotFound = 2,
    /// `EIO`.
    Device = 5,
    /// `ENXIO`.
    BeyondEnd = 6,
    /// `EBADF`.
    BadDescriptor = 9,
    /// `EBUSY`.
    Busy = 16,
    /// `EEXIST`.
    Exists = 17,
    /// `EXDEV`.
    CrossDevice = 18,
    /// `ENOTDIR`.
    NotDirectory = 20,
    /// `EISDIR`.
    IsDirectory = 21,
    /// `EINVAL`.
    Invalid = 22,
    /// `EMFILE`.
    TooManyOpen = 24,
    /// `EFBIG`.
    TooLarge = 27,
    /// `ENOSPC`.
    NoSpace = 28,
    /// `ENAMETOOLONG`.
    NameTooLong = 36,
    /// `ENOTEMPTY`.
    NotEmpty = 39,
    /// `ELOOP`.
    TooManyLinks = 40,
    /// `ECONNRESET`.
    ConnectionReset = 104,
    /// `ETIMEDOUT`.
    TimedOut = 110,
    /// `ECONNREFUSED`.
    ConnectionRefused = 111,
    /// `EHOSTUNREACH`.
    HostUnreachable = 113,
    /// The simulator cannot hold the data. No program may see this: the engine ends the run without a
    /// verdict.
    BeyondLimit = 4096,
    /// The same for the files [in memory](crate::MEMORY_FILES_MAX).
    BeyondMemory = 4097,
    /// The call has had no effect, because its thread [must stall](crate::Host::stalls_before). No program
    /// may see this: the engine makes the call again after the stall.
    Stalls = 4098,
}

impl Errno {
    /// Returns the number of the error.
    #[must_use]
    pub const fn number(self) -> u64 {
        self as u64
    }

    /// Fails with this error if a condition holds.
    pub(crate) const fn when(self, condition: bool) -> Result<(), Self> {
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

impl From<Failure> for Errno {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Refused => Self::ConnectionRefused,
            Failure::Reset => Self::ConnectionReset,
            Failure::TimedOut => Self::TimedOut,
        }
    }
}
