//! Reads an events file line by line, within limits.

#[cfg(test)]
mod tests;

use crate::events::{Event, EventError, Header, column_of};
use crate::readers::lines::Lines;
use sim_core::VirtualTime;
use std::io::BufRead;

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
                    if is_whole || !self.lines.is_open() {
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
    pub fn located(&self, error: EventError) -> EventError {
        let field = error.message.strip_prefix('`').and_then(|message| message.split_once('`'));
        let text = self.lines.current(error.line);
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
