//! Finds the events in a file, whatever format it has.

use crate::json::{self, Field, Flaw, Within};
use crate::readers::history::clojure::Notation;
use crate::readers::history::{LINE_MAX, columns, edn};
use crate::text::short;
use core::ops::Range;

/// What an event in JSON looks like, for errors.
const EVENT: &str = "an event, {\"process\": …, \"type\": …}";

/// An event as it is written.
pub(super) struct RawEvent<'t> {
    pub(super) fields: Vec<Field<'t>>,
    pub(super) range: Range<usize>,
    /// The line on which it begins, from 1.
    pub(super) line: u64,
}

/// How the events of a file are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Format {
    /// One JSON object a line.
    Lines,
    /// JSON objects that may take several lines, alone or in an array.
    Json,
    /// Maps in EDN, alone or in a vector or list.
    Edn,
    /// The lines of Jepsen's `history.txt`.
    Columns,
    /// The same lines after the name of a logger, among other lines: `jepsen.log`.
    Log,
}

/// The events of a file, in their order.
pub(super) struct Events<'t> {
    text: &'t str,
    format: Format,
    at: usize,
    /// The number of the line that contains `counted`.
    line: u64,
    counted: usize,
    /// The closing bracket of the array, while it is open.
    closing: Option<u8>,
    /// Whether an event was found.
    begun: bool,
    /// Whether the next line may be no event: the error of the last one may continue on it.
    may_be_other: bool,
}

/// Returns the position of the first character that is neither white space nor in a comment.
fn content(text: &str, mut at: usize) -> usize {
    loop {
        at = text.len() - text[at..].trim_start().len();
        if !text[at..].starts_with("//") && !text[at..].starts_with(';') {
            return at;
        }
        at = text[at..].find('\n').map_or(text.len(), |end| at + end);
    }
}

fn line_at(text: &str, at: usize) -> Range<usize> {
    at..text[at..].find('\n').map_or(text.len(), |end| at + end)
}

/// Returns whether the map at `at` is written in EDN: its first name is a keyword, or a string without a
/// colon after it.
fn is_edn_map(text: &str, at: usize) -> bool {
    let inside = text[at + 1..].trim_start();
    match inside.strip_prefix('"') {
        None => inside.starts_with([':', '#', ';']),
        Some(name) => {
            let after = name.find('"').map_or("", |end| name[end + 1..].trim_start());
            match after.strip_prefix(':') {
                // A keyword, unless it is the colon of JSON and a word.
                Some(word) => {
                    word.starts_with(|c: char| c.is_ascii_alphabetic())
                        && !["true", "false", "null"].iter().any(|json| word.starts_with(json))
                }
                None => after.starts_with(|c: char| c.is_ascii_digit() || "\"[{-n".contains(c)),
            }
        }
    }
}

fn format(text: &str, at: usize) -> Format {
    let rest = &text[at..];
    let line = line_at(text, at);

    match rest.as_bytes().first() {
        Some(b'{') if is_edn_map(text, at) => Format::Edn,
        Some(b'{') if text[line.clone()].trim() == "{" => Format::Json,
        Some(b'{') if columns::is_json_log(&text[line.clone()]) => Format::Log,
        Some(b'#' | b'(') => Format::Edn,
        Some(b'[') => {
            let first = content(text, at + 1);
            match text.as_bytes().get(first) {
                Some(b'{') if is_edn_map(text, first) => Format::Edn,
                Some(b'#') => Format::Edn,
                Some(b'{' | b']') => Format::Json,
                _ if columns::is_log(rest) => Format::Log,
                _ => Format::Lines,
            }
        }
        Some(_) if columns::is_event(text, line) => Format::Columns,
        Some(first) if *first != b'{' && columns::is_log(rest) => Format::Log,
        _ => Format::Lines,
    }
}

impl<'t> Events<'t> {
    /// Returns the events from `begin` on.
    pub(super) fn new(text: &'t str, begin: usize) -> Self {
        let first = content(text, begin);
        let format = format(text, first);
        let mut events = Self {
            text,
            format,
            at: begin,
            line: 1,
            counted: 0,
            closing: None,
            begun: false,
            may_be_other: false,
        };

        if matches!(format, Format::Json | Format::Edn) {
            events.at = first;
            events.closing = match text.as_bytes()[first] {
                b'[' => Some(b']'),
                b'(' => Some(b')'),
                _ => None,
            };
            events.at += usize::from(events.closing.is_some());
        }
        events
    }

    /// Returns the notation of the values.
    pub(super) const fn notation(&self) -> Notation {
        match self.format {
            Format::Lines | Format::Json => Notation::Json,
            Format::Edn => Notation::Edn,
            Format::Columns | Format::Log => Notation::Columns,
        }
    }

    /// Explains why the file has no operation, which is so if its only events are those of the nemesis.
    pub(super) fn no_operation(mut self) -> Flaw {
        let is_log = self.format == Format::Log;
        if is_log && let Some(call) = columns::unknown_call(self.text) {
            let message = "found a call in a log of an unknown layout: expected it after the name of the \
                logger, jepsen.util or jepsen.print\ncheck the test's history.edn instead";
            return Flaw::new(call, message);
        }

        let file = if is_log { "log" } else { "history" };
        let message = match self.next() {
            Ok(Some(_)) => {
                format!("the {file} has no operation, only nemesis events: expected client calls")
            }
            _ if is_log => {
                "the log has no operation: expected lines such as `jepsen.util: 0 :invoke :read nil`\n\
                the test may have ended before its first call"
                    .to_string()
            }
            _ => "found no event: expected one on each line, {\"process\": …, \"type\": …}, or a Jepsen \
                history"
                .to_string(),
        };
        Flaw::new(0..0, message)
    }

    /// Returns the next event.
    pub(super) fn next(&mut self) -> Result<Option<RawEvent<'t>>, Flaw> {
        match self.format {
            Format::Lines | Format::Columns | Format::Log => self.next_line(),
            Format::Json => self.next_object(),
            Format::Edn => self.next_map(),
        }
    }

    fn raw(&mut self, fields: Vec<Field<'t>>, range: Range<usize>) -> Result<Option<RawEvent<'t>>, Flaw> {
        if range.len() > LINE_MAX {
            let message =
                format!("found an event of {} bytes: expected at most {LINE_MAX} (1 MiB)", range.len());
            return Err(Flaw::new(range.start..range.start, message));
        }
        let newlines =
            self.text.as_bytes()[self.counted..range.start].iter().filter(|byte| **byte == b'\n').count();
        self.line += u64::try_from(newlines).expect("a length fits in 64 bits");
        self.counted = range.start;
        self.begun = true;
        Ok(Some(RawEvent { fields, range, line: self.line }))
    }

    fn next_line(&mut self) -> Result<Option<RawEvent<'t>>, Flaw> {
        while self.at < self.text.len() {
            let range = line_at(self.text, self.at);
            self.at = range.end + 1;
            let content = self.text[range.clone()].trim();
            if content.is_empty() || content.starts_with("//") {
                continue;
            }

            if self.format == Format::Log {
                // Jepsen's checker may print events again, without a logger.
                let Some(event) = columns::logged(self.text, range) else { continue };
                return self.raw(columns::event(self.text, event.clone())?, event);
            }

            if range.len() > LINE_MAX {
                let message =
                    format!("found a line of {} bytes: expected at most {LINE_MAX} (1 MiB)", range.len());
                return Err(Flaw::new(range.start..range.start, message));
            }
            if self.format == Format::Lines {
                let fields = json::object(self.text, range.clone(), EVENT)?;
                return self.raw(fields, range);
            }

            if !columns::is_event(self.text, range.clone()) {
                if self.may_be_other {
                    continue;
                }
                let message = format!(
                    "found `{}`: expected an event, as in Jepsen's history.txt: process, type, operation and \
                     value",
                    short(content)
                );
                return Err(Flaw::new(range, message));
            }
            let fields = columns::event(self.text, range.clone())?;
            self.may_be_other = fields.len() < 4;
            return self.raw(fields, range);
        }
        Ok(None)
    }

    fn next_object(&mut self) -> Result<Option<RawEvent<'t>>, Flaw> {
        let end = self.text.len();
        self.at = content(self.text, self.at);

        if let Some(closing) = self.closing {
            let next = self.text.as_bytes().get(self.at).copied();
            if next == Some(closing) {
                self.closing = None;
                self.at = content(self.text, self.at + 1);
                return self.nothing_more();
            }
            if self.begun {
                if next != Some(b',') {
                    let expected = "a comma or the closing bracket of the array";
                    return Err(json::unexpected(self.text, self.at..end, Within::File, expected));
                }
                self.at = content(self.text, self.at + 1);
            }
        } else if self.at == end {
            return Ok(None);
        }

        let start = self.at;
        let (fields, after) = json::event(self.text, start..end, Within::File, EVENT)?;
        self.at = after;
        self.raw(fields, start..after)
    }

    fn next_map(&mut self) -> Result<Option<RawEvent<'t>>, Flaw> {
        let end = self.text.len();
        let mut scanner = edn::Scanner::new(self.text, self.at..end, Within::File);
        scanner.gap()?;

        if let Some(closing) = self.closing {
            if scanner.skip(closing)? {
                self.closing = None;
                scanner.gap()?;
                self.at = scanner.at;
                return self.nothing_more();
            }
            if scanner.at == end {
                return Err(scanner.unexpected(&format!("an event or `{}`", char::from(closing))));
            }
        } else if scanner.at == end {
            return Ok(None);
        }

        let start = scanner.at;
        let fields = scanner.event()?;
        self.at = scanner.at;
        self.raw(fields, start..self.at)
    }

    /// Requires the end of the file after an array.
    fn nothing_more(&mut self) -> Result<Option<RawEvent<'t>>, Flaw> {
        if self.at == self.text.len() {
            return Ok(None);
        }
        Err(json::unexpected(
            self.text,
            self.at..self.text.len(),
            Within::File,
            "the end of the file after the array",
        ))
    }
}
