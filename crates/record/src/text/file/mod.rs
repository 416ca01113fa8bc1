//! Reads the files of users as text.
//!
//! Reads UTF-8, and UTF-16 with a byte-order mark. Text is decoded while it is read, so a file of gigabytes
//! is never in memory as a whole.

mod checks;
#[cfg(test)]
mod tests;

use checks::Checks;
use encoding_rs_io::DecodeReaderBytesBuilder;
use std::fs::File;
use std::io::{self, BufRead, Cursor, Read};
use std::path::Path;

/// The number of bytes that are decoded at a time.
const CHUNK: usize = 1 << 16;

/// The first bytes of a script, and of a program or library for Linux and macOS.
const PROGRAM_STARTS: [&[u8]; 3] = [b"#!", b"\x7fELF", b"\xcf\xfa\xed\xfe"];

/// Returns whether a file begins like a script, a program or a library. Does not read from a pipe.
#[must_use]
pub fn is_executable(path: &Path) -> bool {
    if !path.is_file() {
        return false;
    }
    let mut start = [0; 4];
    let is_read = File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok();
    is_read && PROGRAM_STARTS.iter().any(|known| start.starts_with(known))
}

fn open_file(path: &Path) -> io::Result<File> {
    // Windows refuses to open a directory, with an error about permissions.
    if path.is_dir() {
        return Err(io::Error::other("this is a directory, expected a file"));
    }
    File::open(path)
}

/// Reads a text of at most `most` bytes: a pipe or a device may be endless.
///
/// # Errors
///
/// If the file cannot be read, is too large, or is no text.
pub fn read_text(path: &Path, most: u64) -> io::Result<String> {
    let file = open_file(path)?;
    let length = file.metadata()?.len();
    whole(Text::new(Box::new(file))?, length, most)
}

fn whole(source: impl Read, length: u64, most: u64) -> io::Result<String> {
    let too_large = || io::Error::other(format!("too large: expected at most {} MiB", most >> 20));
    if length > most {
        return Err(too_large());
    }
    // One more byte, to notice a pipe or a device that holds too much: they report no length.
    let mut text = String::with_capacity(usize::try_from(length).unwrap_or_default() + 1);
    source.take(most + 1).read_to_string(&mut text)?;
    if text.len() as u64 > most { Err(too_large()) } else { Ok(text) }
}

/// Text from any source, as UTF-8 without a byte-order mark.
///
/// Reading returns all the text before a flaw, and then an error with its line and column. The error's kind
/// is `UnexpectedEof` if UTF-8 ends within a character, and otherwise `InvalidData`.
pub struct Text {
    decoder: Box<dyn Read>,
    checks: Option<Checks>,
    /// Decoded bytes: consumed up to `used`, checked up to `checked`, and present up to `filled`.
    bytes: Vec<u8>,
    used: usize,
    checked: usize,
    filled: usize,
    /// Whether the source has ended. A terminal would wait for input again if it were read after that.
    has_ended: bool,
}

impl Text {
    /// Opens a file.
    ///
    /// # Errors
    ///
    /// If the file cannot be read.
    pub fn open(path: &Path) -> io::Result<Self> {
        Self::new(Box::new(open_file(path)?))
    }

    /// Begins to read a source.
    ///
    /// # Errors
    ///
    /// If the source cannot be read.
    pub fn new(mut source: Box<dyn Read>) -> io::Result<Self> {
        // The decoder waits for three bytes, but a program that types into the debugger may send only two. It
        // also does not say which mark it has found.
        let mut first = Vec::new();
        Read::take(&mut source, 1).read_to_end(&mut first)?;
        let is_ascii = first.is_ascii();
        let is_utf16 = matches!(first[..], [0xfe | 0xff]);

        let mut decoder: Box<dyn Read> = Box::new(Cursor::new(first).chain(source));
        if !is_ascii {
            let mut builder = DecodeReaderBytesBuilder::new();
            decoder = Box::new(builder.utf8_passthru(true).strip_bom(true).build(decoder));
        }
        Ok(Self {
            decoder,
            checks: Some(Checks::new(is_utf16)),
            bytes: vec![0; CHUNK],
            used: 0,
            checked: 0,
            filled: 0,
            has_ended: false,
        })
    }

    /// Refuses nothing, for a caller that replaces invalid bytes with [`String::from_utf8_lossy`].
    #[must_use]
    pub fn replacing(self) -> Self {
        Self { checks: None, ..self }
    }

    /// Decodes more bytes. Of the others it keeps only the unchecked ones, which begin a character.
    fn read_more(&mut self) -> io::Result<()> {
        self.bytes.copy_within(self.checked..self.filled, 0);
        self.filled -= self.checked;
        self.checked = 0;
        self.used = 0;

        let read = self.decoder.read(&mut self.bytes[self.filled..])?;
        self.filled += read;
        self.has_ended = read == 0;
        Ok(())
    }
}

impl BufRead for Text {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.used == self.checked {
            let unchecked = &self.bytes[self.checked..self.filled];
            self.checked += match &mut self.checks {
                Some(checks) => checks.accept(unchecked, self.has_ended)?,
                None => unchecked.len(),
            };
            if self.used < self.checked || self.has_ended {
                break;
            }
            self.read_more()?;
        }
        Ok(&self.bytes[self.used..self.checked])
    }

    fn consume(&mut self, amount: usize) {
        self.used += amount;
    }
}

impl Read for Text {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(buffer)?;
        self.consume(read);
        Ok(read)
    }
}
