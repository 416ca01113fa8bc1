//! Reads the files of users as text. Every command reads its input here.
//!
//! Owns what editors, Windows, terminals and build servers do to a text: byte-order marks, UTF-16, line ends, colours, blank
//! lines and times before each line. Text is decoded while it is read, so a file of gigabytes is never in memory as a whole.

use anstream::adapter::strip_bytes;
use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE};
use std::fs::File;
use std::io::{self, BufRead, ErrorKind, Read};
use std::path::Path;

/// The number of bytes that are decoded at a time.
const CHUNK: usize = 1 << 16;

/// Opens a file, or standard input for `-`, as UTF-8.
pub(crate) fn open(path: &Path) -> io::Result<Text> {
    if path == Path::new("-") {
        return Text::new(Box::new(io::stdin()));
    }
    Text::new(Box::new(open_file(path)?))
}

fn open_file(path: &Path) -> io::Result<File> {
    let file = File::open(path)?;
    if file.metadata()?.is_dir() {
        return Err(io::Error::other("this is a directory, expected a file"));
    }
    Ok(file)
}

/// Opens a file of lines, or standard input for `-`: see [`Lines`].
pub(crate) fn open_lines(path: &Path) -> io::Result<Lines<Text>> {
    Ok(Lines::new(open(path)?))
}

/// Reads a text of at most `most` bytes: a pipe or a device may be endless.
pub(crate) fn read_text(path: &Path, most: u64) -> io::Result<String> {
    text_of(open_file(path)?, most)
}

/// Reads an open file as [`read_text`] does.
pub(crate) fn text_of(file: File, most: u64) -> io::Result<String> {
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
pub(crate) struct Text {
    source: Box<dyn Read>,
    decoder: Decoder,
    /// The bytes that were read, and the range that is not decoded yet.
    bytes: Vec<u8>,
    rest: core::ops::Range<usize>,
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

/// What ends the lines of a text. After the first line feed, a carriage return alone is part of its line, as in a progress bar.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LineEnds {
    /// There was no line feed yet.
    Unknown,
    /// The same, and the last character was a carriage return.
    AfterReturn,
    Feeds,
}

impl Text {
    /// Reads the first bytes, and recognizes the encoding by them.
    pub(crate) fn new(mut source: Box<dyn Read>) -> io::Result<Self> {
        let mut bytes = vec![0; CHUNK];
        let mut length = 0;
        loop {
            let read = read_some(&mut source, &mut bytes[length..])?;
            length += read;
            // The user may be typing: wait for more only if the meaning of these bytes depends on it.
            let may_be_mark =
                MARKS.iter().any(|(mark, _)| mark.len() > length && mark.starts_with(&bytes[..length]));
            if read == 0 || !may_be_mark {
                break;
            }
        }
        let encoding =
            encoding(&bytes[..length]).map_err(|what| io::Error::new(ErrorKind::InvalidData, what))?;
        Ok(Self {
            source,
            decoder: encoding.new_decoder_with_bom_removal(),
            bytes,
            rest: 0..length,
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
    pub(crate) fn replacing(self) -> Self {
        Self { replaces: true, ..self }
    }

    /// Decodes the next bytes into `text`.
    fn decode(&mut self) -> io::Result<()> {
        if let Some((kind, what)) = &self.wrong {
            return Err(io::Error::new(*kind, what.clone()));
        }
        if self.rest.is_empty() {
            self.rest = 0..read_some(&mut self.source, &mut self.bytes)?;
        }
        let is_last = self.rest.is_empty();
        self.text.clear();
        self.used = 0;
        let bytes = &self.bytes[self.rest.clone()];
        let (result, read) =
            self.decoder.decode_to_string_without_replacement(bytes, &mut self.text, is_last);
        self.end_lines_at_returns();
        match memchr::memrchr(b'\n', self.text.as_bytes()) {
            Some(last) => {
                self.line += memchr::memchr_iter(b'\n', self.text.as_bytes()).count();
                self.column = self.text[last + 1..].chars().count();
            }
            None => self.column += self.text.chars().count(),
        }
        match result {
            DecoderResult::Malformed(..) if self.replaces => self.text.push('\u{fffd}'),
            DecoderResult::Malformed(length, behind) => {
                let first = read
                    .checked_sub(usize::from(length + behind))
                    .map(|index| self.bytes[self.rest.start + index]);
                self.wrong = Some(self.malformed(first, is_last));
            }
            DecoderResult::InputEmpty | DecoderResult::OutputFull => {}
        }
        self.rest.start += read;
        self.ended = is_last && result == DecoderResult::InputEmpty;
        Ok(())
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

    /// Describes bytes that are no character.
    fn malformed(&self, first: Option<u8>, is_last: bool) -> (ErrorKind, String) {
        let position = format!("line {}, column {}", self.line + 1, self.column + 1);
        let name = self.decoder.encoding().name();
        if is_last {
            let what = format!("{position}: ends within a character: the file is cut off or not {name}");
            return (ErrorKind::UnexpectedEof, what);
        }
        let byte = first.map_or_else(|| "a byte".to_string(), |byte| format!("byte {byte:#04x}"));
        let hint = match self.decoder.encoding() == UTF_8 {
            true => ": if the file has an older encoding, such as Windows-1252, save it as UTF-8",
            false => "",
        };
        (ErrorKind::InvalidData, format!("{position}: {byte} is not {name}{hint}"))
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
        copy(self, buffer)
    }
}

fn copy(source: &mut impl BufRead, buffer: &mut [u8]) -> io::Result<usize> {
    let read = source.fill_buf()?.read(buffer)?;
    source.consume(read);
    Ok(read)
}

fn read_some(source: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    loop {
        match source.read(buffer) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            read => return read,
        }
    }
}

/// What the first bytes of a file say about the rest.
#[derive(Clone, Copy)]
enum Kind {
    Encoding(&'static Encoding),
    Packed(&'static str),
    Utf32,
}

const MARKS: [(&[u8], Kind); 11] = [
    (b"\xef\xbb\xbf", Kind::Encoding(UTF_8)),
    (b"\xff\xfe\0\0", Kind::Utf32),
    (b"\0\0\xfe\xff", Kind::Utf32),
    (b"\xff\xfe", Kind::Encoding(UTF_16LE)),
    (b"\xfe\xff", Kind::Encoding(UTF_16BE)),
    (b"\x1f\x8b", Kind::Packed("gzip")),
    (b"PK\x03\x04", Kind::Packed("zip")),
    (b"\x28\xb5\x2f\xfd", Kind::Packed("zstd")),
    (b"\xfd7zXZ\0", Kind::Packed("xz")),
    (b"BZh9", Kind::Packed("bzip2")),
    (b"7z\xbc\xaf\x27\x1c", Kind::Packed("7z")),
];

/// Returns the encoding of a text, or says why these bytes are no text.
fn encoding(bytes: &[u8]) -> Result<&'static Encoding, String> {
    match MARKS.iter().find(|(mark, _)| bytes.starts_with(mark)) {
        Some((_, Kind::Encoding(encoding))) => return Ok(encoding),
        Some((_, Kind::Packed(name))) => {
            return Err(format!("this is a {name} file, expected text: unpack it first"));
        }
        Some((_, Kind::Utf32)) => return Err("this text is in UTF-32: save it as UTF-8".to_string()),
        None => {}
    }
    // Without a mark, the zeros of the first letter give UTF-16 away.
    Ok(match bytes {
        [first, 0, second, 0, ..] if *first != 0 && *second != 0 => UTF_16LE,
        [0, first, 0, second, ..] if *first != 0 && *second != 0 => UTF_16BE,
        _ => UTF_8,
    })
}

/// Lines without colours, carriage returns, and the time that a build server put before each of them. Blank lines stay, so that
/// line numbers are right.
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
        copy(self, buffer)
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
