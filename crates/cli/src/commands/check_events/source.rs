//! Reads an event file once for the verdict, and again to find the differences that would explain a failure.

use crate::input::text_file::{Lines, Text, open_lines};
use std::io::{self, BufRead, Read};
use std::path::Path;

/// The number of bytes that are kept of a pipe. A failure beyond them gets no advice about differences.
const COPY_MAX: usize = 16 << 20;

/// The lines of a file or a pipe.
pub(super) struct Source<'a> {
    path: &'a Path,
    lines: Lines<Text>,
    /// The beginning of a pipe, which cannot be opened again.
    copy: Option<Vec<u8>>,
}

impl<'a> Source<'a> {
    /// Opens a file, or standard input for `-`.
    pub(super) fn open(path: &'a Path) -> io::Result<Self> {
        let is_pipe = path == Path::new("-") || !path.is_file();
        Ok(Self { path, lines: open_lines(path)?, copy: is_pipe.then(Vec::new) })
    }

    /// Returns the lines from the beginning.
    pub(super) fn reopen(&self) -> io::Result<Box<dyn BufRead + '_>> {
        match &self.copy {
            Some(copy) => Ok(Box::new(copy.as_slice())),
            None => Ok(Box::new(open_lines(self.path)?)),
        }
    }
}

impl BufRead for Source<'_> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.lines.fill_buf()
    }

    fn consume(&mut self, amount: usize) {
        // The bytes are in the buffer, so `fill_buf` reads nothing.
        if let Some(copy) = &mut self.copy
            && amount > 0
            && copy.len() < COPY_MAX
            && let Ok(bytes) = self.lines.fill_buf()
        {
            copy.extend_from_slice(&bytes[..amount]);
        }
        self.lines.consume(amount);
    }
}

impl Read for Source<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(buffer)?;
        self.consume(read);
        Ok(read)
    }
}
