//! The process of a guest: runs its threads, changes its memory, and copies it.

use crate::child::{BUFFER, Child};
use crate::context::{Context, Registers, on_stack};
use crate::control::{GUEST_END, SharedClock, command, offset};
use crate::error::HostError;
use crate::shared::{self, SharedMemory};
use crate::{filter, origin, stub};
use core::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

const PR_SET_SYSCALL_USER_DISPATCH: u64 = 59;
const PR_SYS_DISPATCH_ON: u64 = 1;
const ARCH_SET_CPUID: u64 = 0x1012;
const PAGE: u64 = 4_096;

/// The flag that the processor sets at a fault, to continue the instruction.
const RESUME_FLAG: u64 = 0x1_0000;

/// The positions in a `siginfo_t`, and the end of those.
const SIGNAL_CODE: usize = 8;
const SIGNAL_ADDRESS: usize = 16;
const CALL_NUMBER: usize = 24;
const CALL_ARCHITECTURE: usize = 28;
const SIGNAL_INFO_END: usize = 40;

/// The bit of a call's architecture that marks one of 64 bits.
const IS_64_BIT: u64 = 0x8000_0000;

/// Why a thread has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// It makes the system call with the number in `rax`. `rip` is past the instruction.
    Call,
    /// It makes a system call of 32-bit Linux, with `int 0x80`.
    LegacyCall,
    /// The processor has stopped it: at a fault, a breakpoint, a single step, `rdtsc`, or a trapped `cpuid`.
    Signal {
        /// The signal, such as `SIGSEGV`.
        number: i32,
        /// Its `si_code`.
        code: i32,
        /// Its `si_addr`.
        address: u64,
    },
    /// The process has computed for another [`Process::TICK_MILLIS`]. The real machine decides when this
    /// comes, so nothing that a guest can see may depend on it.
    Tick,
}

/// What new memory contains.
#[derive(Clone, Copy, Debug)]
pub enum Backing<'a> {
    /// Zeros.
    Zeros,
    /// Zeros that later [copies](Process::fork) share with this process.
    SharedZeros,
    /// A part of some shared memory, which must not reach beyond its end.
    Memory {
        /// The memory.
        memory: &'a SharedMemory,
        /// The position of the first byte.
        offset: u64,
        /// Whether a store changes the memory. Otherwise it changes a copy of its page.
        is_shared: bool,
    },
    /// The bytes of a real file. Changes stay in the process.
    File {
        /// Its absolute path.
        path: &'a Path,
        /// The position of the first byte.
        offset: u64,
    },
}

/// An address space in which guest code runs. Dropping it kills its real process.
///
/// All ranges are whole pages below [`GUEST_END`]. A protection has the bits of `mmap`.
#[derive(Debug)]
pub struct Process(pub(crate) Child);

impl Process {
    /// The processor time between two [ticks](Stop::Tick).
    pub const TICK_MILLIS: u64 = 10;

    /// Starts a process without any memory.
    ///
    /// # Errors
    ///
    /// If this machine lacks something that guests need, or has no room for another process.
    pub fn new() -> Result<Self, HostError> {
        Self::intercept(origin::empty_process()?)
    }

    /// Returns a process with a copy of this one's memory.
    ///
    /// # Errors
    ///
    /// If this machine has no room for another process.
    pub fn fork(&mut self) -> Result<Self, HostError> {
        Self::intercept(self.0.fork()?)
    }

    /// Switches on what a copy does not inherit.
    fn intercept(mut child: Child) -> Result<Self, HostError> {
        let dispatch = [PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, GUEST_END, stub::SIZE as u64];
        let intercepted = child.call("intercept system calls", libc::SYS_prctl, &dispatch);
        intercepted.map_err(|error| error.needs("prctl(PR_SET_SYSCALL_USER_DISPATCH)"))?;

        let micros = Self::TICK_MILLIS * 1_000;
        child.area.set_words(offset::BUFFER, &[0, micros, 0, micros]);
        child.call("set a timer", libc::SYS_setitimer, &[libc::ITIMER_VIRTUAL as u64, BUFFER])?;
        Ok(Self(child))
    }

    /// Makes `cpuid` fault in this process and its copies. Returns false if the processor cannot do that.
    pub fn trap_cpuid(&mut self) -> bool {
        self.0.call("trap `cpuid`", libc::SYS_arch_prctl, &[ARCH_SET_CPUID, 0]).is_ok()
    }

    /// Runs a thread until it stops, and updates its registers and the clock that it may have read.
    ///
    /// # Errors
    ///
    /// If the real process has ended.
    pub fn run(&mut self, context: &mut Context, clock: &mut SharedClock) -> Result<Stop, HostError> {
        let area = &mut self.0.area;
        area.set_words(offset::NOW, &[clock.now, clock.wall_offset, clock.reads_left, clock.core.into()]);
        context.write_frame(area);

        self.0.command(command::RESUME)?;

        clock.now = self.0.area.word(offset::NOW);
        clock.reads_left = self.0.area.word(offset::READS_LEFT);
        self.read_stop(context)
            .ok_or_else(|| HostError("a guest has overwritten the simulator's memory".into()))
    }

    fn read_stop(&self, context: &mut Context) -> Option<Stop> {
        let area = &self.0.area;
        context.read_frame(area)?;
        let registers = &mut context.registers;
        registers.flags &= !(RESUME_FLAG | Registers::SINGLE_STEP);

        let info = on_stack(area.word(offset::SIGNAL_INFO), SIGNAL_INFO_END)?;
        let integer = |position| area.word(info + position) as i32;
        Some(match integer(0) {
            libc::SIGVTALRM => Stop::Tick,
            libc::SIGSYS if area.word(info + CALL_ARCHITECTURE) & IS_64_BIT == 0 => Stop::LegacyCall,
            libc::SIGSYS => {
                registers.rax = integer(CALL_NUMBER).cast_unsigned().into();
                // The instruction has copied the flags to this register.
                registers.r11 &= !Registers::SINGLE_STEP;
                Stop::Call
            }
            number => {
                Stop::Signal { number, code: integer(SIGNAL_CODE), address: area.word(info + SIGNAL_ADDRESS) }
            }
        })
    }

    /// Checks that the real process exists. Otherwise a read or a write has failed through no fault of the
    /// guest.
    ///
    /// # Errors
    ///
    /// If it has ended.
    pub fn check(&mut self) -> Result<(), HostError> {
        self.0.call("reach a guest", libc::SYS_getppid, &[]).map(drop)
    }

    /// Reads memory up to the first page that the guest may not read. Returns the number of bytes.
    #[must_use]
    pub fn read(&self, address: u64, bytes: &mut [u8]) -> usize {
        let length = within_guest(address, bytes.len());
        // If the process has ended, its next run says so.
        self.0.read(address, &mut bytes[..length]).unwrap_or(0)
    }

    /// Writes memory up to the first page that the guest may not write. Returns the number of bytes.
    #[must_use]
    pub fn write(&mut self, address: u64, bytes: &[u8]) -> usize {
        self.0.write(address, &bytes[..within_guest(address, bytes.len())]).unwrap_or(0)
    }

    /// Puts new memory in place of what a range had.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory, or cannot read the file.
    pub fn map(&mut self, range: Range<u64>, protection: i32, backing: Backing<'_>) -> Result<(), HostError> {
        const NO_FILE: u64 = u64::MAX;
        let [start, length] = start_and_length(&range);
        let mmap = |child: &mut Child, flags: i32, file, offset| {
            let flags = flags | libc::MAP_FIXED | libc::MAP_NORESERVE;
            let arguments = [start, length, protection as u64, flags as u64, file, offset];
            child.call("map memory for a guest", libc::SYS_mmap, &arguments).map(drop)
        };

        match backing {
            Backing::Zeros => mmap(&mut self.0, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS, NO_FILE, 0),
            Backing::SharedZeros => mmap(&mut self.0, libc::MAP_SHARED | libc::MAP_ANONYMOUS, NO_FILE, 0),
            Backing::Memory { memory, offset, is_shared } => {
                let flags = if is_shared { libc::MAP_SHARED } else { libc::MAP_PRIVATE };
                mmap(&mut self.0, flags, shared::DESCRIPTOR, memory.position(offset, length))
            }
            Backing::File { path, offset } => {
                let file = self.open(path)?;
                let mapped = mmap(&mut self.0, libc::MAP_PRIVATE, file, offset);
                self.0.call("close a file", libc::SYS_close, &[file])?;
                mapped
            }
        }
    }

    fn open(&mut self, path: &Path) -> Result<u64, HostError> {
        // Linux refuses a path that is this long, so the rest makes no difference.
        let mut bytes: Vec<u8> = path.as_os_str().as_bytes().iter().copied().take(PAGE as usize).collect();
        bytes.push(0);
        self.0.area.write(offset::BUFFER, &bytes);
        self.0.call(&format!("open {}", path.display()), libc::SYS_open, &[BUFFER, filter::OPEN_FLAGS.into()])
    }

    /// Removes the memory of a range.
    ///
    /// # Errors
    ///
    /// If that splits a mapping, and this machine allows no more of them.
    pub fn unmap(&mut self, range: Range<u64>) -> Result<(), HostError> {
        self.0.call("unmap memory of a guest", libc::SYS_munmap, &start_and_length(&range)).map(drop)
    }

    /// Changes what the guest may do with a range that is mapped.
    ///
    /// # Errors
    ///
    /// If this machine refuses.
    pub fn protect(&mut self, range: Range<u64>, protection: i32) -> Result<(), HostError> {
        let [start, length] = start_and_length(&range);
        self.0
            .call("protect memory of a guest", libc::SYS_mprotect, &[start, length, protection as u64])
            .map(drop)
    }

    /// Gives a mapped range its first contents again, unless it is shared.
    ///
    /// # Errors
    ///
    /// If this machine refuses.
    pub fn discard(&mut self, range: Range<u64>) -> Result<(), HostError> {
        let [start, length] = start_and_length(&range);
        let arguments = [start, length, libc::MADV_DONTNEED as u64];
        self.0.call("discard memory of a guest", libc::SYS_madvise, &arguments).map(drop)
    }

    /// Moves the memory of a range to another one of the same size. It must be all or a part of what one call
    /// has mapped, with one protection.
    ///
    /// # Errors
    ///
    /// If this machine refuses.
    pub fn move_to(&mut self, range: Range<u64>, target: u64) -> Result<(), HostError> {
        let [start, length] = start_and_length(&range);
        let [target, _] = start_and_length(&(target..target + length));
        let flags = (libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) as u64;
        self.0
            .call("move memory of a guest", libc::SYS_mremap, &[start, length, length, flags, target])
            .map(drop)
    }

    /// Returns the bytes of real memory that the process has written. The real machine decides that number.
    #[must_use]
    pub fn resident_bytes(&self) -> Option<u64> {
        let line = std::fs::read_to_string(format!("/proc/{}/statm", self.0.id())).ok()?;
        let mut pages = line.split_whitespace().skip(1).map(str::parse::<u64>);
        let resident = pages.next()?.ok()?;
        let of_files = pages.next()?.ok()?;
        Some(resident.saturating_sub(of_files) * PAGE)
    }
}

/// Returns how many of `length` bytes at an address belong to the guest.
fn within_guest(address: u64, length: usize) -> usize {
    length.min(GUEST_END.saturating_sub(address) as usize)
}

fn start_and_length(range: &Range<u64>) -> [u64; 2] {
    assert!(range.start < range.end && range.end <= GUEST_END, "the range belongs to the guest");
    [range.start, range.end - range.start]
}
