//! Moves a few bytes to and from a guest without a system call.
//!
//! Most calls point to a few bytes on the stack or behind one argument. At each stop, the stub copies those
//! two places into *windows* in the control area. In the other direction, the owner leaves a list of *writes*
//! there, which the stub makes before its next command. A guest can spoil both, but that harms only itself.

use crate::control::{ControlArea, offset};
use core::ops::Range;

/// The most bytes that a window shows.
pub(crate) const WINDOW: usize = 512;

/// The positions in a window, and its size.
pub(crate) mod window {
    pub(crate) const ADDRESS: usize = 0;
    pub(crate) const LENGTH: usize = 8;
    pub(crate) const BYTES: usize = 16;
    pub(crate) const SIZE: usize = BYTES + super::WINDOW;
}

/// The positions of the windows in the area.
const WINDOWS: [usize; 2] = [offset::WINDOWS, offset::WINDOWS + window::SIZE];

/// The size of the length and the address before the bytes of a write. The length 0 ends the list.
const HEAD: usize = 16;

/// The most writes in the list. Each read looks at all of them.
const WRITES_MAX: usize = 16;

/// Some memory of the guest, and the position of its bytes in the area.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Piece {
    pub(crate) address: u64,
    pub(crate) length: usize,
    pub(crate) position: usize,
}

impl Piece {
    fn of_window(area: &ControlArea, position: usize) -> Self {
        let length = area.word(position + window::LENGTH).min(WINDOW as u64) as usize;
        Self { address: area.word(position + window::ADDRESS), length, position: position + window::BYTES }
    }

    /// Returns the part of `length` bytes at an address that this piece has too, and its position in the
    /// area.
    fn overlap(self, address: u64, length: usize) -> Option<(Range<usize>, usize)> {
        let start = address.max(self.address);
        let end = address.saturating_add(length as u64).min(self.address.saturating_add(self.length as u64));
        let part = || (start - address) as usize..(end - address) as usize;
        (start < end).then(|| (part(), self.position + (start - self.address) as usize))
    }
}

/// The writes that the stub has still to make, in their order.
#[derive(Debug, Default)]
pub(crate) struct Transfers {
    writes: Vec<Piece>,
}

impl Transfers {
    /// Prepares a command. The stub makes the writes, and the guest may change what the windows show.
    pub(crate) fn before_command(&mut self, area: &mut ControlArea) {
        area.set_word(self.end(), 0);
        self.writes.clear();
        close_windows(area);
    }

    /// Returns the position after the last write.
    fn end(&self) -> usize {
        self.writes.last().map_or(offset::WRITES, |last| last.position + last.length)
    }

    /// Adds a write to the list, unless that has no room for it.
    pub(crate) fn add_write(&mut self, area: &mut ControlArea, address: u64, bytes: &[u8]) -> bool {
        let head = self.end();
        let position = head + HEAD;
        if bytes.is_empty()
            || self.writes.len() == WRITES_MAX
            || position + bytes.len() + HEAD > offset::BUFFER
        {
            return false;
        }

        area.set_words(head, &[bytes.len() as u64, address]);
        area.write(position, bytes);
        self.writes.push(Piece { address, length: bytes.len(), position });
        true
    }

    /// Changes bytes that were read from the guest, as the list will change them.
    pub(crate) fn show_writes(&self, area: &ControlArea, address: u64, bytes: &mut [u8]) {
        for write in &self.writes {
            if let Some((part, position)) = write.overlap(address, bytes.len()) {
                area.read(position, &mut bytes[part]);
            }
        }
    }

    /// Takes note of bytes that were written directly, so that no window or earlier write has older ones.
    pub(crate) fn note_direct_write(&self, area: &mut ControlArea, address: u64, bytes: &[u8]) {
        close_windows(area);
        for write in &self.writes {
            if let Some((part, position)) = write.overlap(address, bytes.len()) {
                area.write(position, &bytes[part]);
            }
        }
    }
}

/// Empties the windows.
pub(crate) fn close_windows(area: &mut ControlArea) {
    for position in WINDOWS {
        area.set_word(position + window::LENGTH, 0);
    }
}

/// Reads from a window. Returns false unless one shows all these bytes.
pub(crate) fn read_window(area: &ControlArea, address: u64, bytes: &mut [u8]) -> bool {
    for position in WINDOWS {
        if let Some((part, position)) = Piece::of_window(area, position).overlap(address, bytes.len())
            && part.len() == bytes.len()
        {
            area.read(position, bytes);
            return true;
        }
    }
    false
}
