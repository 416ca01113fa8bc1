//! Reads the lines of an event file or a log, and refuses one that is too long.

use crate::events::EventError;
use std::io::{BufRead, ErrorKind, Read};

/// The maximum length of a line of an event file or a log, in bytes.
pub const LINE_MAX: usize = 65_536;

/// Reads lines of limited length from any source.
#[derive(Debug)]
pub(super) struct Lines<R> {
    source: R,
    number: u64,
    bytes: Vec<u8>,
    is_open: bool,
}

impl<R: BufRead> Lines<R> {
    pub(super) const fn new(source: R) -> Self {
        Self { source, number: 0, bytes: Vec::new(), is_open: false }
    }

    /// Returns whether the line that was read last has no line break.
    pub(super) const fn is_open(&self) -> bool {
        self.is_open
    }

    /// Returns the line that was read last if it has this number, and is text.
    pub(super) fn current(&self, number: u64) -> Option<&str> {
        if number != self.number {
            return None;
        }
        core::str::from_utf8(&self.bytes).ok()
    }

    /// Returns the next line without its line break, and its number.
    pub(super) fn next(&mut self) -> Result<Option<(u64, &str)>, EventError> {
        self.bytes.clear();
        self.number += 1;
        let line = self.number;
        let wrong = |message: String| EventError { line, column: 1, message };

        // Two more bytes than allowed, for the line break.
        let most = u64::try_from(LINE_MAX + 2).unwrap_or(u64::MAX);
        let read = Read::take(&mut self.source, most).read_until(b'\n', &mut self.bytes);
        match read {
            Ok(0) => return Ok(None),
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::IsADirectory => {
                return Err(wrong("a folder, not a file".to_string()));
            }
            // The reader that decodes the text names the position itself.
            Err(error) if matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) => {
                return Err(EventError { line: 0, column: 0, message: error.to_string() });
            }
            Err(error) => return Err(wrong(format!("cannot be read: {error}"))),
        }

        self.is_open = !self.bytes.ends_with(b"\n");
        for end in [b'\n', b'\r'] {
            self.bytes.pop_if(|last| *last == end);
        }
        if self.bytes.len() > LINE_MAX {
            return Err(wrong(format!("longer than {LINE_MAX} bytes")));
        }

        match core::str::from_utf8(&self.bytes) {
            Ok(text) => Ok(Some((line, text))),
            Err(error) => {
                let before = core::str::from_utf8(&self.bytes[..error.valid_up_to()]).unwrap_or_default();
                Err(EventError { line, column: before.chars().count() + 1, message: "not UTF-8".to_string() })
            }
        }
    }
}
