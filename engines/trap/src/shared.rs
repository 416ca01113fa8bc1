//! Memory that any process can map, any number of times, and that its owner can write and copy.
//!
//! Each piece is a slot of one sparse file in memory, which every stub has open. So a stub needs no right to
//! open a file for writing. A page takes real memory once it is written, or read through a mapping.

use crate::control::memory_file;
use crate::error::HostError;
use core::ops::Range;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

/// The descriptor of the file in a stub.
pub(crate) const DESCRIPTOR: u64 = 1;

/// The bytes that are copied at once.
const PORTION: usize = 64 << 10;

/// Returns the file that has all slots.
pub(crate) fn file() -> Result<&'static File, HostError> {
    static FILE: OnceLock<Result<File, HostError>> = OnceLock::new();
    FILE.get_or_init(|| memory_file(c"seaworthy-shared")).as_ref().map_err(Clone::clone)
}

fn failure(error: io::Error) -> HostError {
    HostError::new("provide the memory of a mapped file", &error)
}

struct Slots {
    /// The size of the file.
    end: u64,
    /// The positions of the slots that are not in use. They have only zeros.
    free: Vec<u64>,
}

fn slots() -> MutexGuard<'static, Slots> {
    static SLOTS: Mutex<Slots> = Mutex::new(Slots { end: 0, free: Vec::new() });
    SLOTS.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Slots {
    fn take(&mut self, file: &File) -> Result<u64, HostError> {
        if let Some(position) = self.free.pop() {
            return Ok(position);
        }

        // Linux would end this process with SIGXFSZ.
        let end = self.end + SharedMemory::SIZE;
        let mut limit = libc::rlimit { rlim_cur: libc::RLIM_INFINITY, rlim_max: 0 };
        // SAFETY: Linux writes one `rlimit`.
        unsafe { libc::getrlimit(libc::RLIMIT_FSIZE, &raw mut limit) };
        if end > limit.rlim_cur {
            return Err(failure(io::Error::other("the size of files is limited; run `ulimit -f unlimited`")));
        }

        file.set_len(end).map_err(failure)?;
        Ok(core::mem::replace(&mut self.end, end))
    }
}

/// [`Self::SIZE`] bytes that begin as zeros. Once it is dropped, no process that still maps it may run.
#[derive(Debug)]
pub struct SharedMemory {
    file: &'static File,
    start: u64,
}

impl SharedMemory {
    /// The size of every piece.
    pub const SIZE: u64 = 1 << 44;

    /// Returns new memory.
    ///
    /// # Errors
    ///
    /// If this machine refuses it.
    pub fn new() -> Result<Self, HostError> {
        let file = file()?;
        Ok(Self { file, start: slots().take(file)? })
    }

    /// Returns the position of some bytes in the file. Panics unless they lie in this slot.
    pub(crate) fn position(&self, offset: u64, length: u64) -> u64 {
        assert!(offset <= Self::SIZE && length <= Self::SIZE - offset, "the range lies in the shared memory");
        self.start + offset
    }

    /// Writes bytes, which all mappings show at once.
    ///
    /// # Errors
    ///
    /// If this machine has no memory for them.
    pub fn write(&mut self, offset: u64, bytes: &[u8]) -> Result<(), HostError> {
        self.file.write_all_at(bytes, self.position(offset, bytes.len() as u64)).map_err(failure)
    }

    /// Sets all bytes from an offset on to zero, and frees their pages.
    ///
    /// # Errors
    ///
    /// If this machine refuses.
    pub fn clear_from(&mut self, offset: u64) -> Result<(), HostError> {
        let start = self.position(offset, 1).cast_signed();
        let length = (Self::SIZE - offset).cast_signed();
        let mode = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
        // SAFETY: the call has no pointers, and this process does not map the file.
        let result = unsafe { libc::fallocate(self.file.as_raw_fd(), mode, start, length) };
        if result == 0 { Ok(()) } else { Err(failure(io::Error::last_os_error())) }
    }

    /// Returns the offset of the next data or the next hole, or else the end.
    fn seek(&self, offset: u64, whence: i32) -> Result<u64, HostError> {
        // SAFETY: the call has no pointers. Nothing uses the position that it leaves in the file.
        let found =
            unsafe { libc::lseek(self.file.as_raw_fd(), self.position(offset, 0).cast_signed(), whence) };
        match u64::try_from(found).map_err(|_| io::Error::last_os_error()) {
            Ok(position) => Ok((position - self.start).min(Self::SIZE)),
            Err(error) if error.raw_os_error() == Some(libc::ENXIO) => Ok(Self::SIZE),
            Err(error) => Err(failure(error)),
        }
    }

    fn resident_ranges(&self) -> Result<Vec<Range<u64>>, HostError> {
        let mut ranges = Vec::new();
        let mut start = self.seek(0, libc::SEEK_DATA)?;
        while start < Self::SIZE {
            let end = self.seek(start, libc::SEEK_HOLE)?;
            ranges.push(start..end);
            start = self.seek(end, libc::SEEK_DATA)?;
        }
        Ok(ranges)
    }

    /// Returns the bytes of real memory that it takes. The real machine decides that number.
    #[must_use]
    pub fn resident_bytes(&self) -> Option<u64> {
        Some(self.resident_ranges().ok()?.iter().map(|range| range.end - range.start).sum())
    }

    /// Returns new memory with the same bytes.
    ///
    /// # Errors
    ///
    /// If this machine refuses it.
    pub fn copy(&self) -> Result<Self, HostError> {
        let mut copy = Self::new()?;
        let mut buffer = vec![0; PORTION];
        for range in self.resident_ranges()? {
            for offset in range.clone().step_by(PORTION) {
                let bytes = &mut buffer[..PORTION.min((range.end - offset) as usize)];
                self.file.read_exact_at(bytes, self.start + offset).map_err(failure)?;
                copy.write(offset, bytes)?;
            }
        }
        Ok(copy)
    }
}

impl Drop for SharedMemory {
    fn drop(&mut self) {
        if self.clear_from(0).is_ok() {
            slots().free.push(self.start);
        }
    }
}
