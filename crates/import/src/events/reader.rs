//! Reads an events file line by line, within limits.

use crate::events::fields::column_of;
use crate::events::{Event, EventError, Header};
use sim_core::VirtualTime;
use std::io::{BufRead, ErrorKind, Read};

/// The maximum length of a line, in bytes.
pub const LINE_MAX: usize = 65_536;
/// The maximum number of events that [`Events::read`] holds in memory. [`EventReader`] has no limit.
pub const EVENTS_MAX: usize = 100_000_000;

/// An events file in memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Events {
    /// The first line.
    pub header: Header,
    /// The events in the order of the file, with their line numbers, from 1.
    pub list: Vec<(u64, Event)>,
}

/// Reads lines of limited length from any source.
#[derive(Debug)]
pub(crate) struct Lines<R> {
    source: R,
    number: u64,
    bytes: Vec<u8>,
    /// Whether the last line has no line break.
    is_open: bool,
}

impl<R: BufRead> Lines<R> {
    pub(crate) const fn new(source: R) -> Self {
        Self { source, number: 0, bytes: Vec::new(), is_open: false }
    }

    /// Returns the next line without its line break, and its number.
    pub(crate) fn next(&mut self) -> Result<Option<(u64, &str)>, EventError> {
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

/// What to do with a log.
const NO_EVENTS: &str = "expected the header of an events file; `import` converts logs of Go's Raft tests";

/// Reads an events file one event at a time, so that it may have any length.
#[derive(Debug)]
pub struct EventReader<R> {
    lines: Lines<R>,
    header: Header,
    /// The line and time of the last event.
    last: Option<(u64, VirtualTime)>,
    /// The first line that could have a state, and whether it has one.
    has_state: Option<(u64, bool)>,
    is_cut_off: bool,
}

impl<R: BufRead> EventReader<R> {
    /// Reads the header.
    ///
    /// # Errors
    ///
    /// If the first line that is not empty is no header.
    pub fn new(source: R) -> Result<Self, EventError> {
        let mut lines = Lines::new(source);
        while let Some((line, text)) = lines.next()? {
            if !text.trim().is_empty() {
                let is_json = text.trim_start().starts_with('{');
                let header = Header::read(text, line).map_err(|error| match is_json {
                    true => error,
                    false => EventError { message: format!("{}; {NO_EVENTS}", error.message), ..error },
                })?;
                return Ok(Self { lines, header, last: None, has_state: None, is_cut_off: false });
            }
        }
        Err(EventError { line: 1, column: 1, message: "an empty file, expected a header".to_string() })
    }

    /// Returns the header.
    #[must_use]
    pub const fn header(&self) -> &Header {
        &self.header
    }

    /// Asks for every rule, as [`Header::strict`] does.
    pub const fn be_strict(&mut self) {
        self.header.strict = true;
    }

    /// Returns whether the last line was cut off, as by a program that was killed. It counts as absent.
    #[must_use]
    pub const fn is_cut_off(&self) -> bool {
        self.is_cut_off
    }

    /// Reads the next event, with its line number, from 1. Empty lines are skipped.
    fn read(&mut self) -> Result<Option<(u64, Event)>, EventError> {
        while let Some((line, text)) = self.lines.next()? {
            if text.trim().is_empty() {
                continue;
            }
            let event = match Event::read(text, line, &self.header) {
                Ok(event) => event,
                Err(error) => {
                    let is_whole = text.trim_end().ends_with('}');
                    if is_whole || !self.lines.is_open {
                        return Err(error);
                    }
                    self.is_cut_off = true;
                    return Ok(None);
                }
            };

            let wrong = |field: &str, message: String| {
                let column = column_of(text, field).unwrap_or(1);
                Err(EventError { line, column, message: format!("`{field}`: {message}") })
            };
            if let Some((before, last)) = self.last
                && event.at < last
            {
                return wrong("at", format!("time goes back from {last} on line {before} to {}", event.at));
            }
            self.last = Some((line, event.at));

            if let Some(has) = event.what.has_state() {
                // States can be compared only if all events have them, or none.
                let (first, had) = *self.has_state.get_or_insert((line, has));
                if had != has {
                    let (here, there) = if has { ("given", "not") } else { ("not given", "given") };
                    let message = format!("{here} here, but {there} on line {first}: expected all or none");
                    return wrong("state", message);
                }
            }

            return Ok(Some((line, event)));
        }
        Ok(None)
    }

    /// Adds the column to an error about a field of the last event.
    #[doc(hidden)]
    pub fn located(&self, error: EventError) -> EventError {
        if error.line != self.lines.number {
            return error;
        }
        let field = error.message.strip_prefix('`').and_then(|message| message.split_once('`'));
        let text = core::str::from_utf8(&self.lines.bytes).ok();
        match (field, text) {
            (Some((field, _)), Some(text)) => {
                EventError { column: column_of(text, field).unwrap_or(error.column), ..error }
            }
            _ => error,
        }
    }
}

impl<R: BufRead> Iterator for EventReader<R> {
    type Item = Result<(u64, Event), EventError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}

impl Events {
    /// Reads an events file into memory. Empty lines are skipped.
    ///
    /// # Errors
    ///
    /// The first line that is invalid.
    pub fn read(source: impl BufRead) -> Result<Self, EventError> {
        let mut reader = EventReader::new(source)?;
        let mut list = Vec::new();
        while let Some((line, event)) = reader.read()? {
            if list.len() == EVENTS_MAX {
                return Err(EventError {
                    line,
                    column: 1,
                    message: format!("more than {EVENTS_MAX} events"),
                });
            }
            list.push((line, event));
        }
        Ok(Self { header: reader.header, list })
    }
}
