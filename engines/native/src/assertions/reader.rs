//! Finds the assertions in what the SDKs write.
//!
//! An object ends at its closing brace, because some SDKs write the end of the line separately or not at all.
//! A brace in the first column always begins a new object, so a damaged one does not hide the next.
//!
//! The `details` are cut out before an object is parsed. They hold the server's own data, which may have any
//! length and depth, or words such as `NaN` that JSON lacks. None of that may hide a violation.

use seaworthy_record::record::{Assertion, AssertionKind};
use serde::Deserialize;
use sim_core::small_map::SmallMap;

/// The most bytes of an object without its details.
pub(super) const OBJECT_MAX: usize = 64 << 10;

/// The most bytes that are kept of the details, and of a message or a location.
pub(super) const DETAILS_MAX: usize = 2_000;
const TEXT_MAX: usize = 500;

/// The most processes that are in the middle of an object.
const WRITERS_MAX: usize = 64;

/// The depth of an assertion's fields.
const FIELDS: u64 = 2;

/// The SDK for Go fails this assertion at each start of a program without cgo. It is not about the server.
const ABOUT_BUILD: &str = "Go application under test compiled with CGO enabled";

/// What an object says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Event {
    Declared {
        kind: AssertionKind,
        message: Box<str>,
    },
    Reached(Assertion),
    /// An assertion that must also hold after a disk error is reached.
    ReachedStrict(Assertion),
    /// An assertion that only warns is false.
    Warning(Assertion),
    Unreadable,
}

/// The unfinished object of each process.
#[derive(Clone, Debug, Default)]
pub(super) struct Reader(SmallMap<i32, Object>);

impl Reader {
    /// Returns the events that these bytes of a process complete.
    pub(super) fn read(&mut self, process: i32, bytes: &[u8]) -> Vec<Event> {
        let mut object = self.0.remove(&process).unwrap_or_default();
        let mut events = Vec::new();
        for &byte in bytes {
            if byte == b'{' && object.is_after_line {
                events.extend(core::mem::take(&mut object).event());
            }
            if object.depth > 0 || byte == b'{' {
                object.push(byte);
                if object.depth == 0 {
                    events.extend(core::mem::take(&mut object).event());
                }
            }
        }

        if object.depth > 0 {
            if self.0.len() == WRITERS_MAX {
                self.0.pop_first();
                events.push(Event::Unreadable);
            }
            self.0.insert(process, object);
        }
        events
    }
}

/// The start of an object, without the spaces between its tokens.
#[derive(Clone, Debug, Default)]
struct Object {
    /// Its text, with `0` in place of the details.
    text: Vec<u8>,
    details: Vec<u8>,
    depth: u64,
    is_in_details: bool,
    is_in_string: bool,
    is_after_backslash: bool,
    is_after_line: bool,
}

impl Object {
    fn push(&mut self, byte: u8) {
        self.is_after_line = byte == b'\n';
        if self.is_in_string {
            self.is_in_string = byte != b'"' || self.is_after_backslash;
            self.is_after_backslash = byte == b'\\' && !self.is_after_backslash;
            return self.keep(if byte.is_ascii_control() { b' ' } else { byte });
        }

        if self.depth == FIELDS && matches!(byte, b',' | b'}') {
            self.is_in_details = false;
        }
        if !byte.is_ascii_whitespace() {
            self.keep(byte);
        }

        match byte {
            b'"' => self.is_in_string = true,
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth -= 1,
            b':' if self.depth == FIELDS && self.text.ends_with(b"\"details\":") => {
                self.keep(b'0');
                self.is_in_details = true;
            }
            _ => {}
        }
    }

    fn keep(&mut self, byte: u8) {
        if self.is_in_details {
            // One more byte shows that they were longer.
            if self.details.len() <= DETAILS_MAX {
                self.details.push(byte);
            }
        } else if self.text.len() < OBJECT_MAX {
            self.text.push(byte);
        }
    }

    /// Returns `None` for other objects than assertions, such as guidance.
    fn event(&self) -> Option<Event> {
        let text = String::from_utf8_lossy(&self.text);
        if !text.contains("\"antithesis_assert\":") {
            return None;
        }
        let Ok(Envelope { antithesis_assert: fields }) = serde_json::from_str(&text) else {
            return Some(Event::Unreadable);
        };
        if fields.message == ABOUT_BUILD {
            return None;
        }

        let (kind, holds) = match fields.assert_type {
            Type::Always => (AssertionKind::Always, fields.condition),
            Type::Agreement => (AssertionKind::Agreement, fields.condition),
            Type::Sometimes => (AssertionKind::Sometimes, fields.condition),
            Type::Reachability if fields.must_hit => (AssertionKind::Reachable, true),
            Type::Reachability => (AssertionKind::Unreachable, false),
        };
        let message = one_line(fields.message.as_bytes(), TEXT_MAX);
        if !fields.hit {
            // No run needs to reach an `alwaysOrUnreachable`.
            let is_optional = kind == AssertionKind::Always && !fields.must_hit;
            return (!is_optional).then_some(Event::Declared { kind, message });
        }

        let location = one_line(fields.location.map(Location::text).unwrap_or_default().as_bytes(), TEXT_MAX);
        let is_empty = matches!(self.details.as_slice(), b"null" | b"{}");
        let details = if is_empty { Box::default() } else { one_line(&self.details, DETAILS_MAX) };
        let assertion = Assertion { kind, message, holds, location, details, is_excused: false };
        if fields.warn && assertion.is_broken() {
            return Some(Event::Warning(assertion));
        }
        Some(if fields.strict { Event::ReachedStrict(assertion) } else { Event::Reached(assertion) })
    }
}

/// Returns at most `max` bytes as a text without control characters.
fn one_line(bytes: &[u8], max: usize) -> Box<str> {
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(max)]).replace(char::is_control, " ");
    if bytes.len() > max {
        return format!("{}…", text.trim_end_matches('\u{fffd}')).into();
    }
    text.trim().into()
}

#[derive(Deserialize)]
struct Envelope {
    antithesis_assert: Fields,
}

#[derive(Deserialize)]
struct Fields {
    assert_type: Type,
    message: String,
    condition: bool,
    /// False for an entry of the catalog.
    hit: bool,
    must_hit: bool,
    location: Option<Location>,
    /// This field and the next are our own, which no SDK writes.
    #[serde(default)]
    strict: bool,
    #[serde(default)]
    warn: bool,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Type {
    Always,
    Sometimes,
    Reachability,
    /// Our own, which no SDK writes.
    Agreement,
}

#[derive(Deserialize)]
struct Location {
    file: Option<String>,
    begin_line: Option<i64>,
    function: Option<String>,
}

impl Location {
    fn text(self) -> String {
        let line =
            self.begin_line.filter(|line| *line > 0).map(|line| format!(":{line}")).unwrap_or_default();
        // The SDK for Java writes these placeholders for code that was not instrumented.
        let file = self.file.filter(|file| !matches!(file.as_str(), "" | "file"));
        let function = self.function.filter(|function| !matches!(function.as_str(), "" | "function"));
        let file = file.map(|file| format!("{file}{line}"));
        Vec::from_iter(file.into_iter().chain(function)).join(" in ")
    }
}
