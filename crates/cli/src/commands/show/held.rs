//! Holds back the beginning of a JSON document, so that nothing is printed if the input is invalid.

use seaworthy_view::printable;
use std::io::{self, Write};

/// The most bytes that are held back. A longer document is written while it is made.
const HELD_MAX: usize = 32 << 20;

/// A writer that passes nothing on before it holds [`HELD_MAX`] bytes or is released.
pub(super) struct HeldWriter<'a, W: Write> {
    bytes: Vec<u8>,
    out: &'a mut W,
}

impl<'a, W: Write> HeldWriter<'a, W> {
    pub(super) const fn new(out: &'a mut W) -> Self {
        Self { bytes: Vec::new(), out }
    }

    /// Passes on what is held.
    pub(super) fn release(&mut self) -> io::Result<()> {
        self.out.write_all(&self.bytes)?;
        self.bytes.clear();
        Ok(())
    }
}

impl<W: Write> Write for HeldWriter<'_, W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.bytes.len() + bytes.len() > HELD_MAX {
            self.release()?;
        }
        match core::str::from_utf8(bytes) {
            Ok(json) => self.bytes.extend_from_slice(printable(json).as_bytes()),
            Err(_) => self.bytes.extend_from_slice(bytes),
        }
        Ok(bytes.len())
    }

    /// Does nothing: what is held stays held.
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
