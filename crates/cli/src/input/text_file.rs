//! Opens files and standard input as streams of text or of lines.
//!
//! Owns what terminals and build servers do to a text: colours, and timestamps. [`Text`] decodes it.

pub(crate) use seaworthy_record::text::file::{Text, read_text};

use anstream::adapter::strip_bytes;
use std::io::{self, BufRead, Read};
use std::path::Path;

/// Opens a file, or standard input for `-`, as UTF-8.
pub(crate) fn open(path: &Path) -> io::Result<Text> {
    if path == Path::new("-") {
        return Text::new(Box::new(io::stdin()));
    }
    Text::open(path)
}

/// Opens a file of lines, or standard input for `-`: see [`Lines`].
pub(crate) fn open_lines(path: &Path) -> io::Result<Lines<Text>> {
    Ok(Lines::new(open(path)?))
}

/// Lines without colours, carriage returns, and the time that a build server put before each of them. Blank
/// lines stay, so that line numbers are right.
pub(crate) struct Lines<R> {
    source: R,
    line: Vec<u8>,
    used: usize,
    /// Whether `line` is the rest of a long line.
    continues: bool,
}

/// The maximum number of bytes of a line that are cleaned at a time.
const PIECE: u64 = 1 << 20;

impl<R: BufRead> Lines<R> {
    pub(crate) const fn new(source: R) -> Self {
        Self { source, line: Vec::new(), used: 0, continues: false }
    }

    /// Reads a line, or a piece of a long one. Returns false at the end.
    fn next(&mut self) -> io::Result<bool> {
        self.line.clear();
        self.used = 0;
        match Read::take(&mut self.source, PIECE).read_until(b'\n', &mut self.line) {
            // The source repeats the error after what it could read.
            Err(error) if self.line.is_empty() => return Err(error),
            _ => {}
        }
        if self.line.is_empty() {
            return Ok(false);
        }

        let has_end = self.line.pop_if(|last| *last == b'\n').is_some();
        while has_end && self.line.pop_if(|last| *last == b'\r').is_some() {}
        if memchr::memchr(b'\x1b', &self.line).is_some() {
            self.line = strip_bytes(&self.line).into_vec();
        }
        if !self.continues {
            self.line.drain(..added(&self.line));
        }

        if has_end {
            self.line.push(b'\n');
        }
        self.continues = !has_end;
        Ok(true)
    }
}

impl<R: BufRead> BufRead for Lines<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.used == self.line.len() && self.next()? {}
        Ok(&self.line[self.used..])
    }

    fn consume(&mut self, amount: usize) {
        self.used += amount;
    }
}

impl<R: BufRead> Read for Lines<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(buffer)?;
        self.consume(read);
        Ok(read)
    }
}

/// Returns the length of what a build server put before a line:
///
/// - `2024-01-01T00:00:00.0000000Z ` (GitHub, Azure, `docker logs --timestamps`)
/// - `build<TAB>Run tests<TAB>2024-01-01T00:00:00.0000000Z ` (`gh run view --log`)
/// - `2024-01-01T00:00:00.000000Z 01O ` (GitLab)
/// - `[2024-01-01T00:00:00.000Z] ` (Jenkins)
fn added(line: &[u8]) -> usize {
    if line.first() == Some(&b'{') {
        return 0;
    }

    let mut columns = line.splitn(3, |byte| *byte == b'\t');
    let text = match (columns.next(), columns.next(), columns.next()) {
        (Some(_), Some(_), Some(text)) if time(text).is_some() => text,
        _ => line,
    };

    // Joined files have a mark in the middle.
    let text = text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text);
    let text = match time(text) {
        Some([a, b, b'O' | b'E', b' ' | b'+', text @ ..])
            if a.is_ascii_hexdigit() && b.is_ascii_hexdigit() =>
        {
            text
        }
        Some(text) => text,
        None => text,
    };
    line.len() - text.len()
}

/// Returns what follows the date and time at the beginning of a text.
fn time(text: &[u8]) -> Option<&[u8]> {
    let text = text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text);
    let inner = text.strip_prefix(b"[");
    let (time, rest) = inner.unwrap_or(text).split_at_checked(SHAPE.len())?;
    let fits = |(byte, shape): (&u8, &u8)| if *shape == b'0' { byte.is_ascii_digit() } else { byte == shape };
    if !time.iter().zip(SHAPE).all(fits) {
        return None;
    }
    let end = rest.iter().position(|byte| !matches!(byte, b'0'..=b'9' | b'.' | b'+' | b'-' | b':' | b'Z'));
    let rest = &rest[end.unwrap_or(rest.len())..];
    let rest = if inner.is_some() { rest.strip_prefix(b"]")? } else { rest };
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix(b" ") }
}

const SHAPE: &[u8] = b"0000-00-00T00:00:00";
