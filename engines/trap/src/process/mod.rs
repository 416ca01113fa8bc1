//! The process of a guest: runs its threads, changes its memory, and copies it.

mod probes;

use crate::breakpoints::Breakpoints;
use crate::child::{BUFFER, Child};
use crate::context::{ARGUMENTS, Context, Registers, in_area};
use crate::control::{CALLS, GUEST_END, SharedClock, command, offset};
use crate::error::HostError;
use crate::shared::{self, SharedMemory};
use crate::shortcuts::Shortcuts;
use crate::{cpuid, filter, origin, stub};
use core::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

const PR_SET_SYSCALL_USER_DISPATCH: u64 = 59;
const PR_SYS_DISPATCH_ON: u64 = 1;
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
pub struct Process {
    pub(crate) child: Child,
    traps_cpuid: bool,
    shortcuts: Shortcuts,
    breakpoints: Breakpoints,
    probes: Breakpoints,
}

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
        let mut copy = Self::intercept(self.child.fork()?)?;
        copy.traps_cpuid = self.traps_cpuid;
        copy.shortcuts = self.shortcuts.clone();
        copy.breakpoints = self.breakpoints.clone();
        copy.probes = self.probes.clone();

        let mut pointers = [0; CALLS];
        self.child.area.read(offset::POINTERS, &mut pointers);
        copy.child.area.write(offset::POINTERS, &pointers);
        Ok(copy)
    }

    /// Switches on what a copy does not inherit.
    fn intercept(mut child: Child) -> Result<Self, HostError> {
        let dispatch = [PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, GUEST_END, stub::SIZE as u64];
        let intercepted = child.call("intercept system calls", libc::SYS_prctl, &dispatch);
        intercepted.map_err(|error| error.needs("prctl(PR_SET_SYSCALL_USER_DISPATCH)"))?;

        let micros = Self::TICK_MILLIS * 1_000;
        child.area.set_words(offset::BUFFER, &[0, micros, 0, micros]);
        child.call("set a timer", libc::SYS_setitimer, &[libc::ITIMER_VIRTUAL as u64, BUFFER])?;
        Ok(Self {
            child,
            traps_cpuid: false,
            shortcuts: Shortcuts::default(),
            breakpoints: Breakpoints::default(),
            probes: Breakpoints::default(),
        })
    }

    /// Makes `cpuid` fault in this process and its copies. Returns false if the processor cannot do that.
    pub fn trap_cpuid(&mut self) -> bool {
        let trapped = self.child.call("trap `cpuid`", libc::SYS_arch_prctl, &[cpuid::ARCH_SET_CPUID, 0]);
        self.traps_cpuid = trapped.is_ok();
        self.traps_cpuid
    }

    /// Says that one of the first four arguments of a call points to bytes that the owner will read. The
    /// process and its copies then copy the start of those bytes at each stop, for [`Self::read_own`].
    ///
    /// # Panics
    ///
    /// If there is no such call or argument.
    pub fn expect_pointer(&mut self, call: usize, argument: usize) {
        assert!(call < CALLS, "Linux has the call");
        self.child.area.write(offset::POINTERS + call, &[ARGUMENTS[argument]]);
    }

    /// Returns whether the `syscall` at an address has a [shortcut](Self::add_shortcut).
    #[must_use]
    pub fn has_shortcut(&self, call: u64) -> bool {
        self.shortcuts.has(call)
    }

    /// Lets a `syscall` stop its thread much faster, if it is reached through the instructions right before
    /// it.
    ///
    /// `original` has those instructions, which begin at `start`. They must work at any address, and nothing
    /// may jump between them. Their private pages must be only readable and executable. `page` must be free,
    /// and we give it up as soon as it is needed. Does nothing if it is full or more than 2 GiB away.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory.
    ///
    /// # Panics
    ///
    /// Unless `original` has 5 to 32 bytes.
    pub fn add_shortcut(&mut self, start: u64, original: &[u8], page: u64) -> Result<(), HostError> {
        let is_taken = |address| self.breakpoints.has(address) || self.probes.has(address);
        if (start..=start + original.len() as u64).any(is_taken) {
            return Ok(());
        }
        self.shortcuts.add(&mut self.child, start, original, page)
    }

    /// Puts `int3` at these addresses, and removes it from those of earlier calls. No read shows it, and a
    /// change of its page removes it. The pages must be private, and only readable and executable.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory.
    pub fn set_breakpoints(&mut self, addresses: &[u64]) -> Result<(), HostError> {
        self.breakpoints.retain(&mut self.child, 0..GUEST_END, &|address| addresses.contains(&address))?;
        for address in addresses.iter().copied() {
            if !self.breakpoints.has(address) && self.read(address, &mut [0]) == 1 {
                self.shortcuts.clear(&mut self.child, &(address..address + 1))?;
                self.probes.clear(&mut self.child, address..address + 1)?;
                self.breakpoints.add(&mut self.child, &[address])?;
            }
        }
        Ok(())
    }

    /// Runs a thread until it stops, and updates its registers and the clock that it may have read.
    ///
    /// # Errors
    ///
    /// If the real process has ended.
    pub fn run(&mut self, context: &mut Context, clock: &mut SharedClock) -> Result<Stop, HostError> {
        let Registers { rip, flags, .. } = context.registers;
        // The processor would report this fault in the stub.
        if !is_canonical(rip) {
            return Ok(Stop::Signal { number: libc::SIGSEGV, code: libc::SI_KERNEL, address: 0 });
        }
        context.registers.rip = self.shortcuts.slot_of(rip).unwrap_or(rip);
        if self.traps_cpuid {
            cpuid::trap_in_this_thread();
        }

        loop {
            let stop = self.resume(context, clock)?;
            if stop == Stop::Call {
                return Ok(stop);
            }

            let Some(origin) = self.shortcuts.origin_of(context.registers.rip) else { return Ok(stop) };
            // The end of a slot has no original place, so a thread runs on from there. No step reaches it.
            if stop != Stop::Tick || flags & Registers::SINGLE_STEP != 0 {
                context.registers.rip = origin;
                return Ok(stop);
            }
        }
    }

    fn resume(&mut self, context: &mut Context, clock: &mut SharedClock) -> Result<Stop, HostError> {
        let area = &mut self.child.area;
        area.set_words(offset::NOW, &[clock.now, clock.wall_offset, clock.reads_left, clock.core.into()]);
        context.write_frame(area);

        self.child.command(command::RESUME)?;

        let stop = self.read_clock(clock).and_then(|()| self.read_stop(context));
        stop.ok_or_else(|| HostError("a guest has overwritten the simulator's memory".into()))
    }

    /// Takes the time from the guest, unless no reads of the clock can have led to it.
    fn read_clock(&self, clock: &mut SharedClock) -> Option<()> {
        let now = self.child.area.word(offset::NOW);
        let reads_left = self.child.area.word(offset::READS_LEFT);

        // The last stop may have fallen into the middle of a read.
        let reads_max = clock.reads_left.checked_sub(reads_left)?.saturating_add(1);
        if now.checked_sub(clock.now)? > reads_max.saturating_mul(SharedClock::READ_NANOS) {
            return None;
        }

        clock.now = now;
        clock.reads_left = reads_left;
        Some(())
    }

    fn read_stop(&self, context: &mut Context) -> Option<Stop> {
        let area = &self.child.area;
        context.read_frame(area)?;
        let registers = &mut context.registers;
        registers.flags &= !(RESUME_FLAG | Registers::SINGLE_STEP);

        let info = area.word(offset::SIGNAL_INFO);
        if info == 0 {
            // Linux ignores the upper half of the number.
            registers.rax &= u64::from(u32::MAX);
            return Some(Stop::Call);
        }

        let info = in_area(info, SIGNAL_INFO_END)?;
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
        self.child.call("reach a guest", libc::SYS_getppid, &[]).map(drop)
    }

    /// Reads memory up to the first page that the guest may not read. Returns the number of bytes.
    #[must_use]
    pub fn read(&self, address: u64, bytes: &mut [u8]) -> usize {
        let length = within_guest(address, bytes.len());
        // If the process has ended, its next run says so.
        let count = self.child.read(address, &mut bytes[..length]).unwrap_or(0);
        if count > 0 {
            self.shortcuts.hide(address, &mut bytes[..count]);
            self.breakpoints.hide(address, &mut bytes[..count]);
            self.probes.hide(address, &mut bytes[..count]);
        }
        count
    }

    /// Does the same for data that only this process can change. That often needs no system call.
    #[must_use]
    pub fn read_own(&self, address: u64, bytes: &mut [u8]) -> usize {
        let length = bytes.len();
        if within_guest(address, length) == length && self.child.read_window(address, bytes) {
            return length;
        }
        self.read(address, bytes)
    }

    /// Writes memory up to the first page that the guest may not write. Returns the number of bytes.
    #[must_use]
    pub fn write(&mut self, address: u64, bytes: &[u8]) -> usize {
        self.child.write(address, &bytes[..within_guest(address, bytes.len())]).unwrap_or(0)
    }

    /// Does the same for memory that no other process sees, and that the guest may write to its end. A few
    /// bytes need no system call.
    #[must_use]
    pub fn write_own(&mut self, address: u64, bytes: &[u8]) -> usize {
        let length = bytes.len();
        if within_guest(address, length) == length && self.child.write_later(address, bytes) {
            return length;
        }
        self.write(address, bytes)
    }

    /// Returns the start and the length of a range that is about to change.
    fn prepare(&mut self, range: &Range<u64>) -> Result<[u64; 2], HostError> {
        assert!(range.start < range.end && range.end <= GUEST_END, "the range belongs to the guest");
        self.shortcuts.clear(&mut self.child, range)?;
        self.breakpoints.clear(&mut self.child, range.clone())?;
        self.probes.clear(&mut self.child, range.clone())?;
        Ok([range.start, range.end - range.start])
    }

    /// Puts new memory in place of what a range had.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory, or cannot read the file.
    pub fn map(&mut self, range: Range<u64>, protection: i32, backing: Backing<'_>) -> Result<(), HostError> {
        const NO_FILE: u64 = u64::MAX;
        let [start, length] = self.prepare(&range)?;
        let mmap = |child: &mut Child, flags: i32, file, offset| {
            let flags = flags | libc::MAP_FIXED | libc::MAP_NORESERVE;
            let arguments = [start, length, protection as u64, flags as u64, file, offset];
            child.call("map memory for a guest", libc::SYS_mmap, &arguments).map(drop)
        };

        match backing {
            Backing::Zeros => mmap(&mut self.child, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS, NO_FILE, 0),
            Backing::SharedZeros => mmap(&mut self.child, libc::MAP_SHARED | libc::MAP_ANONYMOUS, NO_FILE, 0),
            Backing::Memory { memory, offset, is_shared } => {
                let flags = if is_shared { libc::MAP_SHARED } else { libc::MAP_PRIVATE };
                mmap(&mut self.child, flags, shared::DESCRIPTOR, memory.position(offset, length))
            }
            Backing::File { path, offset } => {
                let file = self.open(path)?;
                let mapped = mmap(&mut self.child, libc::MAP_PRIVATE, file, offset);
                self.child.call("close a file", libc::SYS_close, &[file])?;
                mapped
            }
        }
    }

    fn open(&mut self, path: &Path) -> Result<u64, HostError> {
        // Linux refuses a path that is this long, so the rest makes no difference.
        let mut bytes: Vec<u8> = path.as_os_str().as_bytes().iter().copied().take(PAGE as usize).collect();
        bytes.push(0);
        self.child.area.write(offset::BUFFER, &bytes);
        self.child.call(
            &format!("open {}", path.display()),
            libc::SYS_open,
            &[BUFFER, filter::OPEN_FLAGS.into()],
        )
    }

    /// Removes the memory of a range.
    ///
    /// # Errors
    ///
    /// If that splits a mapping, and this machine allows no more of them.
    pub fn unmap(&mut self, range: Range<u64>) -> Result<(), HostError> {
        let arguments = self.prepare(&range)?;
        self.child.call("unmap memory of a guest", libc::SYS_munmap, &arguments).map(drop)
    }

    /// Changes what the guest may do with a range that is mapped.
    ///
    /// # Errors
    ///
    /// If this machine refuses.
    pub fn protect(&mut self, range: Range<u64>, protection: i32) -> Result<(), HostError> {
        let [start, length] = self.prepare(&range)?;
        self.child
            .call("protect memory of a guest", libc::SYS_mprotect, &[start, length, protection as u64])
            .map(drop)
    }

    /// Gives a mapped range its first contents again, unless it is shared.
    ///
    /// # Errors
    ///
    /// If this machine refuses.
    pub fn discard(&mut self, range: Range<u64>) -> Result<(), HostError> {
        let [start, length] = self.prepare(&range)?;
        let arguments = [start, length, libc::MADV_DONTNEED as u64];
        self.child.call("discard memory of a guest", libc::SYS_madvise, &arguments).map(drop)
    }

    /// Moves the memory of a range to another one of the same size. It must be all or a part of what one call
    /// has mapped, with one protection.
    ///
    /// # Errors
    ///
    /// If this machine refuses.
    pub fn move_to(&mut self, range: Range<u64>, target: u64) -> Result<(), HostError> {
        let [start, length] = self.prepare(&range)?;
        let [target, _] = self.prepare(&(target..target + length))?;
        let flags = (libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) as u64;
        self.child
            .call("move memory of a guest", libc::SYS_mremap, &[start, length, length, flags, target])
            .map(drop)
    }

    /// Returns the bytes of real memory that the process has written. The real machine decides that number.
    #[must_use]
    pub fn resident_bytes(&self) -> Option<u64> {
        let line = std::fs::read_to_string(format!("/proc/{}/statm", self.child.id())).ok()?;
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

/// Returns whether an address has the form that the processor demands: its upper 17 bits are equal.
const fn is_canonical(address: u64) -> bool {
    matches!(address.cast_signed() >> 47, 0 | -1)
}
