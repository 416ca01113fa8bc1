//! Lets frequent system calls enter the stub without a signal. The signal costs a third of a turn.
//!
//! A *shortcut* replaces the instructions right before a `syscall` by a jump. That leads to a *slot* on a
//! page of ours nearby, which executes those instructions and then jumps into the stub. The `syscall` itself
//! stays, so a call that begins again there still stops the thread.
//!
//! The owner sees only the page of the slots. Reads show the original bytes, no thread ever stops in a slot,
//! and a shortcut is removed before its page changes. A guest that reads its own code can see the jump. So
//! single steps, which the real clock may decide, leave every shortcut as it is.

use crate::child::Child;
use crate::error::HostError;
use crate::stub::SHORTCUT_ADDRESS;
use core::ops::Range;

const PAGE: u64 = 4_096;
const READ_EXECUTE: i32 = libc::PROT_READ | libc::PROT_EXEC;

/// The size of a slot, and the most bytes that a shortcut replaces.
const SLOT: u64 = 64;
const REPLACED_MAX: usize = 32;

/// The length of `syscall`, and that of the jump.
const CALL_LENGTH: u64 = 2;
const JUMP_LENGTH: u64 = 5;

#[derive(Clone, Debug)]
struct Shortcut {
    start: u64,
    original: Vec<u8>,
    slot: u64,
}

impl Shortcut {
    /// Returns the address of its `syscall`.
    const fn end(&self) -> u64 {
        self.start + self.original.len() as u64
    }

    fn jump(&self) -> Option<Vec<u8>> {
        let distance = i32::try_from(self.slot.wrapping_sub(self.start + JUMP_LENGTH).cast_signed()).ok()?;
        Some([&[0xe9], &distance.to_le_bytes()[..]].concat())
    }

    fn slot_code(&self) -> Vec<u8> {
        // As `syscall` does, this may overwrite `rcx` and `r11`.
        let load_rcx = [&[0x48, 0xb9], &(self.end() + CALL_LENGTH).to_le_bytes()[..]].concat();
        let load_r11 = [&[0x49, 0xbb], &SHORTCUT_ADDRESS.to_le_bytes()[..]].concat();
        let jump_to_r11 = [0x41, 0xff, 0xe3];
        [&self.original[..], &load_rcx, &load_r11, &jump_to_r11].concat()
    }
}

/// The shortcuts of one process.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shortcuts {
    /// They are sorted by their addresses.
    all: Vec<Shortcut>,
    /// The pages that are mapped for their slots.
    pages: Vec<u64>,
}

impl Shortcuts {
    /// Returns those that have replaced a byte in a range.
    fn within(&self, range: Range<u64>) -> impl Iterator<Item = &Shortcut> {
        let first = self.all.partition_point(|shortcut| shortcut.end() <= range.start);
        self.all[first..].iter().take_while(move |shortcut| shortcut.start < range.end)
    }

    /// Returns whether the `syscall` at an address has one.
    pub(crate) fn has(&self, call: u64) -> bool {
        self.all.binary_search_by_key(&call, Shortcut::end).is_ok()
    }

    /// Adds one in place of the bytes at `start`, unless `page` is full or out of reach.
    pub(crate) fn add(
        &mut self,
        child: &mut Child,
        start: u64,
        original: &[u8],
        page: u64,
    ) -> Result<(), HostError> {
        assert!((JUMP_LENGTH as usize..=REPLACED_MAX).contains(&original.len()), "a jump and a slot fit");
        let is_free = |slot: &u64| self.all.iter().all(|other| other.slot != *slot);
        let Some(slot) = (page..page + PAGE).step_by(SLOT as usize).find(is_free) else { return Ok(()) };
        let shortcut = Shortcut { start, original: original.to_vec(), slot };
        let Some(jump) = shortcut.jump() else { return Ok(()) };
        if self.within(start..shortcut.end()).next().is_some() {
            return Ok(());
        }

        if !self.pages.contains(&page) {
            let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED;
            let arguments = [page, PAGE, READ_EXECUTE as u64, flags as u64, u64::MAX];
            child.call("map memory for a guest", libc::SYS_mmap, &arguments)?;
            self.pages.push(page);
        }
        change_code(child, slot, &shortcut.slot_code())?;
        change_code(child, start, &jump)?;

        let index = self.all.partition_point(|other| other.start < start);
        self.all.insert(index, shortcut);
        Ok(())
    }

    /// Leaves nothing of ours in a range that is about to change.
    pub(crate) fn clear(&mut self, child: &mut Child, range: &Range<u64>) -> Result<(), HostError> {
        let is_hit = |it: &Shortcut| {
            range.contains(&it.slot) || (it.start < range.end && range.start < it.end() + CALL_LENGTH)
        };
        while let Some(index) = self.all.iter().position(is_hit) {
            let shortcut = self.all.remove(index);
            change_code(child, shortcut.start, &shortcut.original)?;
        }

        while let Some(index) = self.pages.iter().position(|page| range.contains(page)) {
            let page = self.pages.remove(index);
            child.call("unmap memory of a guest", libc::SYS_munmap, &[page, PAGE])?;
        }
        Ok(())
    }

    /// Returns the place of an instruction in its slot, if a shortcut has replaced it.
    pub(crate) fn slot_of(&self, address: u64) -> Option<u64> {
        let shortcut = self.within(address..address.saturating_add(1)).next()?;
        Some(shortcut.slot + (address - shortcut.start))
    }

    /// Returns the original place of an instruction, if it is in a slot.
    pub(crate) fn origin_of(&self, address: u64) -> Option<u64> {
        let shortcut = self.all.iter().find(|it| (it.slot..it.slot + SLOT).contains(&address))?;
        Some(shortcut.end().min(shortcut.start + (address - shortcut.slot)))
    }

    /// Puts the original instructions into bytes that were read at an address.
    pub(crate) fn hide(&self, address: u64, bytes: &mut [u8]) {
        for shortcut in self.within(address..address + bytes.len() as u64) {
            for (place, original) in (shortcut.start..).zip(&shortcut.original) {
                if let Some(byte) = bytes.get_mut(place.wrapping_sub(address) as usize) {
                    *byte = *original;
                }
            }
        }
    }
}

/// Writes to pages that can only be read and executed.
pub(crate) fn change_code(child: &mut Child, address: u64, bytes: &[u8]) -> Result<(), HostError> {
    const PURPOSE: &str = "change the code of a guest";
    let start = address - address % PAGE;
    let length = address + bytes.len() as u64 - start;

    child.call(PURPOSE, libc::SYS_mprotect, &[start, length, (libc::PROT_READ | libc::PROT_WRITE) as u64])?;
    if child.write(address, bytes).map_err(|error| HostError::new(PURPOSE, &error))? < bytes.len() {
        return Err(HostError(format!("this machine cannot {PURPOSE}; it may be out of memory")));
    }
    child.call(PURPOSE, libc::SYS_mprotect, &[start, length, READ_EXECUTE as u64]).map(drop)
}
