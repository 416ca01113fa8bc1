//! Reads the files of users as text.
//!
//! Owns what editors and Windows do to a text: byte-order marks, UTF-16 and line ends. Text is decoded while
//! it is read, so a file of gigabytes is never in memory as a whole.

mod encoding;
#[cfg(test)]
mod tests;

use encoding::{DecodeProgress, Encoding, may_be_mark};
use std::fs::File;
use std::io::{self, BufRead, ErrorKind, Read};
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
pub struct Text {
    source: Box<dyn Read>,
    encoding: Encoding,
    /// The bytes that were read, and the range that is not decoded yet.
    bytes: Vec<u8>,
    rest: core::ops::Range<usize>,
    /// Whether `rest` has no whole character.
    needs_bytes: bool,
    text: String,
    /// The number of bytes of `text` that were consumed.
    used: usize,
    /// The position after `text`: the line and the number of characters in it, both from 0.
    line: usize,
    column: usize,
    ended: bool,
    line_ends: LineEnds,
    /// Whether bytes that are no character are replaced instead of refused.
    replaces: bool,
    wrong: Option<(ErrorKind, String)>,
}

/// What ends the lines of a text. After the first line feed, a carriage return alone is part of its line, as
/// in a progress bar.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LineEnds {
    /// There was no line feed yet.
    Unknown,
    /// The same, and the last character was a carriage return.
    AfterReturn,
    Feeds,
}

impl Text {
    /// Opens a file.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or is no text.
    pub fn open(path: &Path) -> io::Result<Self> {
        Self::new(Box::new(open_file(path)?))
    }

    /// Reads the first bytes, and recognizes the encoding by them.
    ///
    /// # Errors
    ///
    /// If the source cannot be read, or is no text.
    pub fn new(mut source: Box<dyn Read>) -> io::Result<Self> {
        let mut bytes = vec![0; CHUNK];
        let mut length = 0;
        loop {
            let read = read_some(&mut source, &mut bytes[length..])?;
            length += read;
            // The user may be typing: wait for more only if the meaning of these bytes depends on it.
            if read == 0 || !may_be_mark(&bytes[..length]) {
                break;
            }
        }

        let (encoding, mark_length) = Encoding::of(&bytes[..length])?;
        Ok(Self {
            source,
            encoding,
            bytes,
            rest: mark_length..length,
            needs_bytes: false,
            // A character of two bytes in UTF-16 may have three in UTF-8.
            text: String::with_capacity(CHUNK * 2),
            used: 0,
            line: 0,
            column: 0,
            ended: length == 0,
            line_ends: LineEnds::Unknown,
            replaces: false,
            wrong: None,
        })
    }

    /// Replaces bytes that are no character, so that what is typed by hand ends no session.
    #[must_use]
    pub fn replacing(self) -> Self {
        Self { replaces: true, ..self }
    }

    /// Decodes the next bytes into `text`.
    fn decode(&mut self) -> io::Result<()> {
        if let Some((kind, what)) = &self.wrong {
            return Err(io::Error::new(*kind, what.clone()));
        }

        let is_last = self.needs_bytes && self.read_more()? == 0;
        self.text.clear();
        self.used = 0;

        let DecodeProgress { valid, invalid } =
            self.encoding.decode(&self.bytes[self.rest.clone()], &mut self.text);
        self.rest.start += valid;
        self.needs_bytes = invalid.is_none();
        self.end_lines_at_returns();
        self.advance_position();

        let is_cut_off = is_last && !self.rest.is_empty();
        let invalid = if is_cut_off { Some(self.rest.len()) } else { invalid };
        match invalid {
            Some(length) if self.replaces => {
                self.text.push('\u{fffd}');
                self.rest.start += length;
            }
            Some(_) => self.wrong = Some(self.malformed(is_last)),
            None => {}
        }

        self.ended = is_last && self.wrong.is_none();
        Ok(())
    }

    /// Reads more bytes after those that are not decoded yet, and returns their number.
    fn read_more(&mut self) -> io::Result<usize> {
        self.bytes.copy_within(self.rest.clone(), 0);
        self.rest = 0..self.rest.len();

        let read = read_some(&mut self.source, &mut self.bytes[self.rest.end..])?;
        self.rest.end += read;
        Ok(read)
    }

    /// Moves the position to the end of `text`.
    fn advance_position(&mut self) {
        match memchr::memrchr(b'\n', self.text.as_bytes()) {
            Some(last) => {
                self.line += memchr::memchr_iter(b'\n', self.text.as_bytes()).count();
                self.column = self.text[last + 1..].chars().count();
            }
            None => self.column += self.text.chars().count(),
        }
    }

    /// Turns the carriage returns before the first line feed into line feeds, unless they lead up to it.
    fn end_lines_at_returns(&mut self) {
        if self.line_ends == LineEnds::Feeds || self.text.is_empty() {
            return;
        }
        let feed = self.text.find('\n');
        if feed == Some(0) && self.line_ends == LineEnds::AfterReturn {
            self.text.remove(0);
            self.line_ends = LineEnds::Feeds;
            return;
        }
        self.line_ends = match feed {
            Some(_) => LineEnds::Feeds,
            None if self.text.ends_with('\r') => LineEnds::AfterReturn,
            None => LineEnds::Unknown,
        };
        let end = feed.map_or(self.text.len(), |feed| self.text[..feed].trim_end_matches('\r').len());
        let lines = self.text[..end].replace('\r', "\n");
        self.text.replace_range(..end, &lines);
    }

    /// Describes the bytes at the start of `rest`, which are no character.
    fn malformed(&self, is_last: bool) -> (ErrorKind, String) {
        let position = format!("line {}, column {}", self.line + 1, self.column + 1);
        let name = self.encoding.name();
        if is_last {
            let what = format!("{position}: ends within a character: the file is cut off or not {name}");
            return (ErrorKind::UnexpectedEof, what);
        }
        let byte = self.bytes[self.rest.start];
        let hint = match self.encoding == Encoding::Utf8 {
            true if self.bytes[..self.rest.end].contains(&0) => ": this is a binary file, expected text",
            true => ": if the file has an older encoding, such as Windows-1252, save it as UTF-8",
            false => "",
        };
        (ErrorKind::InvalidData, format!("{position}: byte {byte:#04x} is not {name}{hint}"))
    }
}

impl BufRead for Text {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.used == self.text.len() && !self.ended {
            self.decode()?;
        }
        Ok(&self.text.as_bytes()[self.used..])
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

fn read_some(source: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    loop {
        match source.read(buffer) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            read => return read,
        }
    }
}
