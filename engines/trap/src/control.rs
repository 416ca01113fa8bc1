//! The control area: memory that the stub of one process shares with its owner.
//!
//! Its first word says whose turn it is, and only that side touches the rest. All areas are slots of one file
//! in memory, which every stub has open. So a copy of a process can map its own area without any help.

use crate::error::HostError;
use core::ffi::CStr;
use core::ptr;
use core::sync::atomic::{AtomicU32, Ordering};
use std::fs::File;
use std::os::fd::{AsRawFd, FromRawFd};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

/// The end of the addresses that a guest may use. The stub begins here.
pub const GUEST_END: u64 = 0x6000_0000_0000;

/// The address of the area in its process, and its size.
pub(crate) const ADDRESS: u64 = GUEST_END + 0x1_0000;
pub(crate) const SIZE: usize = 0x1_0000;

/// The number of system calls in the table at [`offset::POINTERS`].
pub(crate) const CALLS: usize = 0x200;

/// The values at [`offset::COMMAND`].
pub(crate) mod command {
    pub(crate) const CALL: u64 = 0;
    pub(crate) const RESUME: u64 = 1;
    pub(crate) const FORK: u64 = 2;
}

/// The positions in an area.
pub(crate) mod offset {
    pub(crate) const COMMAND: usize = 8;
    /// The number of a call, and then its six arguments. For a fork, the position of the copy's area.
    pub(crate) const CALL: usize = 16;
    pub(crate) const RESULT: usize = 72;
    /// The address of the `siginfo_t` of the last stop, or 0 after a shortcut.
    pub(crate) const SIGNAL_INFO: usize = 80;
    /// The address of the general registers of the thread that has stopped.
    pub(crate) const SAVED_REGISTERS: usize = 88;
    pub(crate) const FS_BASE: usize = 96;
    /// The id of the owner's process.
    pub(crate) const OWNER: usize = 104;
    /// The fields of a [`SharedClock`](super::SharedClock).
    pub(crate) const NOW: usize = 112;
    pub(crate) const WALL_OFFSET: usize = 120;
    pub(crate) const READS_LEFT: usize = 128;
    pub(crate) const CORE: usize = 136;
    /// The address of the vector registers of the thread that has stopped.
    pub(crate) const SAVED_VECTORS: usize = 144;
    /// How often the stub yields before it sleeps.
    pub(crate) const YIELDS: usize = 152;
    /// The general registers from which a thread resumes.
    pub(crate) const FRAME: usize = 0xa0;
    /// For each call, the position of the register from which the stub fills a window, or 0.
    pub(crate) const POINTERS: usize = 0x140;
    /// The vector registers from which a thread resumes, and to which a shortcut saves them.
    pub(crate) const VECTORS: usize = 0x340;
    /// The [windows and the writes](crate::transfers).
    pub(crate) const WINDOWS: usize = 0x1000;
    pub(crate) const WRITES: usize = 0x1440;
    /// What the arguments of a call point to, such as a path.
    pub(crate) const BUFFER: usize = 0x6000;
    /// The stack of the stub, up to the end.
    pub(crate) const STACK: usize = 0x8000;
}

/// The clock that a guest reads without a system call, through [`clock_code`](crate::clock_code).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SharedClock {
    /// The monotonic time in nanoseconds. Each read advances it by [`Self::READ_NANOS`].
    pub now: u64,
    /// What the wall clock adds to that.
    pub wall_offset: u64,
    /// The number of reads before one becomes a system call.
    pub reads_left: u64,
    /// The core on which the thread runs, for `getcpu`.
    pub core: u32,
}

impl SharedClock {
    /// The time that a read takes.
    pub const READ_NANOS: u64 = 50;
}

/// Creates a file in memory.
pub(crate) fn memory_file(name: &CStr) -> Result<File, HostError> {
    // SAFETY: the name ends with a zero.
    let descriptor = unsafe { libc::memfd_create(name.as_ptr(), libc::MFD_CLOEXEC) };
    if descriptor < 0 {
        return Err(HostError::last("create a file in memory"));
    }
    // SAFETY: the descriptor is new, so nothing else owns it.
    Ok(unsafe { File::from_raw_fd(descriptor) })
}

/// Returns the file that has all areas.
pub(crate) fn pool_file() -> Result<&'static File, HostError> {
    static FILE: OnceLock<Result<File, HostError>> = OnceLock::new();
    FILE.get_or_init(|| memory_file(c"seaworthy-control")).as_ref().map_err(Clone::clone)
}

/// A part of that file, and the address at which the owner has mapped it for good.
#[derive(Clone, Copy, Debug)]
struct Slot {
    position: u64,
    address: usize,
}

struct Slots {
    count: u64,
    free: Vec<Slot>,
}

fn slots() -> MutexGuard<'static, Slots> {
    static SLOTS: Mutex<Slots> = Mutex::new(Slots { count: 0, free: Vec::new() });
    SLOTS.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Slots {
    fn add(&mut self) -> Result<Slot, HostError> {
        const PURPOSE: &str = "share memory with a guest";
        let file = pool_file()?;
        let position = self.count * SIZE as u64;
        file.set_len(position + SIZE as u64).map_err(|error| HostError::new(PURPOSE, &error))?;

        let access = libc::PROT_READ | libc::PROT_WRITE;
        let start = position.cast_signed();
        // SAFETY: Linux chooses the address, so the mapping replaces nothing.
        let address =
            unsafe { libc::mmap(ptr::null_mut(), SIZE, access, libc::MAP_SHARED, file.as_raw_fd(), start) };
        if address == libc::MAP_FAILED {
            return Err(HostError::last(PURPOSE));
        }

        self.count += 1;
        Ok(Slot { position, address: address.expose_provenance() })
    }
}

/// The owner's side of an area. Drop it only after its process has ended.
#[derive(Debug)]
pub(crate) struct ControlArea(Slot);

impl ControlArea {
    /// Returns an area in which it is the turn of a stub that is about to start. That is the turn 0.
    pub(crate) fn new() -> Result<Self, HostError> {
        let mut slots = slots();
        let slot = match slots.free.pop() {
            Some(slot) => slot,
            None => slots.add()?,
        };

        let mut area = Self(slot);
        area.set_word(offset::OWNER, std::process::id().into());
        area.set_word(offset::YIELDS, 0);
        area.write(offset::POINTERS, &[0; CALLS]);
        area.turn().store(0, Ordering::Release);
        Ok(area)
    }

    /// Returns its position in the file of all areas.
    pub(crate) const fn position(&self) -> u64 {
        self.0.position
    }

    /// Returns a pointer to `length` bytes. Panics unless they lie in the area, after its first word.
    fn pointer(&self, offset: usize, length: usize) -> *mut u8 {
        assert!((offset::COMMAND..=SIZE).contains(&offset) && length <= SIZE - offset);
        ptr::with_exposed_provenance_mut(self.0.address + offset)
    }

    pub(crate) fn read(&self, offset: usize, bytes: &mut [u8]) {
        // SAFETY: the source is mapped, and no reference points into it. The stub waits for its turn.
        unsafe { bytes.as_mut_ptr().copy_from_nonoverlapping(self.pointer(offset, bytes.len()), bytes.len()) }
    }

    pub(crate) fn write(&mut self, offset: usize, bytes: &[u8]) {
        // SAFETY: the destination is mapped, and no reference points into it. The stub waits for its turn.
        unsafe { self.pointer(offset, bytes.len()).copy_from_nonoverlapping(bytes.as_ptr(), bytes.len()) }
    }

    pub(crate) fn word(&self, offset: usize) -> u64 {
        let mut bytes = [0; 8];
        self.read(offset, &mut bytes);
        u64::from_le_bytes(bytes)
    }

    pub(crate) fn set_word(&mut self, offset: usize, word: u64) {
        self.write(offset, &word.to_le_bytes());
    }

    pub(crate) fn set_words(&mut self, offset: usize, words: &[u64]) {
        for (index, word) in words.iter().enumerate() {
            self.set_word(offset + 8 * index, *word);
        }
    }

    /// Returns the word that says whose [turn](crate::turns) it is.
    pub(crate) fn turn(&self) -> &AtomicU32 {
        // SAFETY: the word begins a page that stays mapped, and both sides access it only as a whole.
        unsafe { AtomicU32::from_ptr(ptr::with_exposed_provenance_mut(self.0.address)) }
    }
}

impl Drop for ControlArea {
    fn drop(&mut self) {
        slots().free.push(self.0);
    }
}
