//! Refuses the decoded text that a parser would misread, and names its line and column.

use std::io::{self, ErrorKind};

const EXPECTED: &str = "expected text in UTF-8, or in UTF-16 with a byte-order mark";

/// The number of first bytes that may not be zero. A log may have zeros later, such as after a power loss.
const START: usize = 8;

/// What the checks remember of the text that they have accepted.
#[derive(Default)]
pub(super) struct Checks {
    is_utf16: bool,
    /// The number of bytes.
    length: usize,
    /// The position of the next character, from 0.
    line: usize,
    column: usize,
    ends_with_return: bool,
}

/// A character that is refused although it is valid UTF-8.
#[derive(Clone, Copy)]
enum Flaw {
    /// UTF-32, and UTF-16 without a mark, pass the decoder with zeros between their letters.
    Zero,
    /// The decoder puts U+FFFD in the place of invalid UTF-16.
    Replacement,
    /// A text whose lines end in carriage returns would be read as one line.
    AfterLoneReturn,
}

impl Flaw {
    fn message(self) -> String {
        match self {
            Self::Zero => format!("found the control character U+0000: {EXPECTED}"),
            Self::Replacement => "found invalid UTF-16, or U+FFFD: save the file as UTF-8".into(),
            Self::AfterLoneReturn => {
                "no line feed follows the carriage return: end the lines with LF or CRLF".into()
            }
        }
    }
}

impl Checks {
    pub(super) fn new(is_utf16: bool) -> Self {
        Self { is_utf16, ..Self::default() }
    }

    /// Accepts the whole characters before the first flaw, and returns their length. Returns an error if the
    /// bytes begin with the flaw.
    pub(super) fn accept(&mut self, bytes: &[u8], is_last: bool) -> io::Result<usize> {
        let mut text = match str::from_utf8(bytes) {
            Ok(text) => text,
            Err(error) if error.valid_up_to() > 0 => {
                str::from_utf8(&bytes[..error.valid_up_to()]).expect("the error comes later")
            }
            Err(error) if error.error_len().is_some() => {
                let what = format!("byte {:#04x} is not UTF-8: {EXPECTED}", bytes[0]);
                return Err(self.error(ErrorKind::InvalidData, &what));
            }
            Err(_) if is_last => {
                let what = "ends within a character: the file is cut off or not UTF-8";
                return Err(self.error(ErrorKind::UnexpectedEof, what));
            }
            Err(_) => return Ok(0),
        };

        match self.first_flaw(text) {
            Some((0, flaw)) => return Err(self.error(ErrorKind::InvalidData, &flaw.message())),
            Some((at, _)) => text = &text[..at],
            None => {}
        }
        self.advance(text);
        Ok(text.len())
    }

    /// Returns the first flaw of a text, with its offset.
    fn first_flaw(&self, text: &str) -> Option<(usize, Flaw)> {
        let zero = text.bytes().take(START.saturating_sub(self.length)).position(|byte| byte == 0);
        let replacement = if self.is_utf16 { text.find(char::REPLACEMENT_CHARACTER) } else { None };
        let flaws = [
            zero.map(|at| (at, Flaw::Zero)),
            replacement.map(|at| (at, Flaw::Replacement)),
            self.after_lone_return(text).map(|at| (at, Flaw::AfterLoneReturn)),
        ];
        flaws.into_iter().flatten().min_by_key(|(at, _)| *at)
    }

    /// Returns the offset of text that follows a carriage return in the first line. In a later line, a
    /// carriage return is part of that line, as in a progress bar.
    fn after_lone_return(&self, text: &str) -> Option<usize> {
        if self.line > 0 {
            return None;
        }
        let line = text.split_once('\n').map_or(text, |(line, _)| line);
        let start = if self.ends_with_return { 0 } else { line.find('\r')? };
        line[start..].find(|c: char| c != '\r').map(|at| start + at)
    }

    fn advance(&mut self, text: &str) {
        let Some(last) = text.chars().next_back() else { return };
        self.ends_with_return = last == '\r';
        self.length = self.length.saturating_add(text.len());

        match memchr::memrchr(b'\n', text.as_bytes()) {
            Some(feed) => {
                self.line += memchr::memchr_iter(b'\n', text.as_bytes()).count();
                self.column = text[feed + 1..].chars().count();
            }
            None => self.column += text.chars().count(),
        }
    }

    fn error(&self, kind: ErrorKind, what: &str) -> io::Error {
        io::Error::new(kind, format!("line {}, column {}: {what}", self.line + 1, self.column + 1))
    }
}
