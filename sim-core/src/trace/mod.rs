//! Traces: the records of a run as a text file with one JSON document per line.
//!
//! ```text
//! {"format":"sim-core-trace","schema_version":3,"processes":3,"kinds":…,"timers":…,"files":…,"about":…}
//! {"n":1,"t":0,"record":{"booted":{"process":0,"life":1}}}
//! {"end":{"records":1,"digest":"0123456789abcdef","about":{…}}}
//! ```
//!
//! The first line is a header, the last one marks the end, and each line between them is a record. `n` is the
//! number of the record, from 1, and `t` its time in nanoseconds. `about` has information about the run that
//! the writer of the trace chooses. 64-bit hashes and seeds are hexadecimal strings, because many JSON
//! readers round large numbers.

#[doc(hidden)]
pub mod migrate;

use crate::trace::migrate::{OLDEST_VERSION, OldMarks};
use crate::{Observer, Process, Record, Stamp, VirtualTime};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, Write};

/// The version of the trace format. Readers also accept version 2, and reject all others.
pub const SCHEMA_VERSION: u32 = 3;
/// The name of the trace format.
pub const FORMAT: &str = "sim-core-trace";

/// The first line of a trace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// The name of the format, [`FORMAT`].
    pub format: String,
    /// The version of the format, [`SCHEMA_VERSION`].
    pub schema_version: u32,
    /// The number of processes that the run is about. Records can also mention processes with higher numbers,
    /// such as clients.
    pub processes: u16,
    /// The names of the kinds of message.
    pub kinds: Vec<String>,
    /// The names of the timers.
    pub timers: Vec<String>,
    /// The names of the files.
    pub files: Vec<String>,
    /// Information about the run.
    pub about: serde_json::Value,
}

impl Header {
    /// Creates the header for a run with `processes` processes of type `P`.
    #[must_use]
    pub fn of<P: Process>(processes: u16, about: serde_json::Value) -> Self {
        let names = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        Self {
            format: FORMAT.to_string(),
            schema_version: SCHEMA_VERSION,
            processes,
            kinds: names(P::KINDS),
            timers: names(P::TIMERS),
            files: names(P::FILES),
            about,
        }
    }
}

/// A line with a record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Line<R> {
    /// The number of the record, from 1.
    pub n: u64,
    /// The time of the record.
    pub t: VirtualTime,
    /// The record.
    pub record: R,
}

/// The last line of a trace. If it is missing, the trace is incomplete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct End {
    /// The number of records.
    pub records: u64,
    /// The digest of the run as 16 hexadecimal digits.
    pub digest: String,
    /// Information about how the run ended.
    pub about: serde_json::Value,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct EndLine {
    end: End,
}

/// An observer that writes a trace.
///
/// If writing fails, the run continues without a trace, and [`Self::finish`] returns the error.
#[derive(Debug)]
pub struct TraceWriter<W: Write> {
    sink: W,
    outcome: io::Result<()>,
}

impl<W: Write> TraceWriter<W> {
    /// Creates the writer and writes the header.
    pub fn new(sink: W, header: &Header) -> Self {
        let mut writer = Self { sink, outcome: Ok(()) };
        writer.line(header);
        writer
    }

    fn line(&mut self, line: &impl Serialize) {
        if self.outcome.is_ok() {
            let written = serde_json::to_writer(&mut self.sink, line).map_err(io::Error::from);
            self.outcome = written.and_then(|()| self.sink.write_all(b"\n"));
        }
    }

    /// Writes the last line and returns the sink.
    ///
    /// # Errors
    ///
    /// If writing to the sink has failed, now or earlier. Returns the first error.
    pub fn finish(mut self, end: End) -> io::Result<W> {
        self.line(&EndLine { end });
        self.outcome.and_then(|()| self.sink.flush())?;
        Ok(self.sink)
    }
}

impl<W: Write, F: Serialize + Clone, N: Serialize + Clone> Observer<F, N> for TraceWriter<W> {
    fn observe(&mut self, stamp: Stamp, record: &Record<F, N>) {
        self.line(&Line { n: stamp.number, t: stamp.at, record });
    }
}

/// A complete trace in memory.
#[derive(Clone, Debug, PartialEq)]
pub struct Trace<F, N> {
    /// The first line.
    pub header: Header,
    /// The records.
    pub lines: Vec<(Stamp, Record<F, N>)>,
    /// The last line, or `None` if the trace is incomplete.
    pub end: Option<End>,
}

/// Why a text is not a valid trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceError {
    /// The line, from 1.
    pub line: usize,
    /// The column, from 1, or 0 if the error is about the whole line.
    pub column: usize,
    /// What was found and what was expected.
    pub message: String,
}

impl core::fmt::Display for TraceError {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column.max(1), self.message)
    }
}

impl core::error::Error for TraceError {}

impl<F: DeserializeOwned, N: DeserializeOwned> Trace<F, N> {
    /// Parses a trace. Records must be numbered without gaps, and time must not go back.
    ///
    /// # Errors
    ///
    /// If a line is invalid. Returns the first such line.
    pub fn parse(text: &str) -> Result<Self, TraceError> {
        let (mut trace, rest) = Self::begin(text)?;
        parts(rest, PART).try_for_each(|part| trace.take(Part::read(part)))?;
        Ok(trace)
    }

    /// Parses the first line, and returns the rest of the text. Split it into [`parts`], read each with
    /// [`Part::read`], possibly in parallel, and add them in order with [`Self::take`].
    ///
    /// # Errors
    ///
    /// If the first line is not a header of a known version.
    pub fn begin(text: &str) -> Result<(Self, &str), TraceError> {
        let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
        let header = if text.is_empty() {
            Err("an empty file, not a trace".to_string().into())
        } else {
            header(first)
        };
        let header = header.map_err(|wrong| wrong.at(1))?;
        Ok((Self { header, lines: Vec::new(), end: None }, rest))
    }

    /// Adds the next lines.
    ///
    /// # Errors
    ///
    /// If one of them is invalid. Returns the first such line.
    pub fn take(&mut self, part: Part<F, N>) -> Result<(), TraceError> {
        let Part { lines, end, wrong } = part;
        if self.end.is_some() && !(lines.is_empty() && end.is_none() && wrong.is_none()) {
            return Err(LineError::behind_the_end().at(self.lines.len() + 3));
        }

        let mut last = self.lines.last().map_or(VirtualTime::ZERO, |(stamp, _)| stamp.at);
        self.lines.reserve(lines.len());
        let old_marks = OldMarks::of(&self.header);
        for Line { n, t, mut record } in lines {
            let wrong = |message: String| Err(LineError::from(message).at(self.lines.len() + 2));
            let expected = self.lines.len() as u64 + 1;
            if n != expected {
                return wrong(format!("record {n}, expected record {expected}"));
            }
            if t < last {
                return wrong(format!("time goes back from {last} to {t}"));
            }
            last = t;

            if let Some(old_marks) = &old_marks {
                old_marks.upgrade(&mut record);
            }
            self.lines.push((Stamp { number: n, at: t }, record));
        }

        let found = self.lines.len();
        if let Some(end) = end {
            if end.records != found as u64 {
                let message = format!("the footer counts {} records, but there are {found}", end.records);
                return Err(LineError::from(message).at(found + 2));
            }
            self.end = Some(end);
        }
        wrong.map_or(Ok(()), |wrong| Err(wrong.at(found + 2 + usize::from(self.end.is_some()))))
    }
}

/// The size of the parts that [`Trace::parse`] reads, in bytes.
const PART: usize = 1 << 16;

/// Splits a text into parts of whole lines. Each part has more than `size` bytes, except the last one.
pub fn parts(text: &str, size: usize) -> impl Iterator<Item = &str> {
    let mut rest = text;
    core::iter::from_fn(move || {
        let end = rest.as_bytes().iter().skip(size).position(|byte| *byte == b'\n');
        let (part, behind) = rest.split_at(end.map_or(rest.len(), |end| size + end + 1));
        rest = behind;
        (!part.is_empty()).then_some(part)
    })
}

/// Some lines of a trace after the first one. Parts can be read in parallel.
#[derive(Clone, Debug)]
pub struct Part<F, N> {
    lines: Vec<Line<Record<F, N>>>,
    end: Option<End>,
    /// The error in the line after `lines`.
    wrong: Option<LineError>,
}

impl<F: DeserializeOwned, N: DeserializeOwned> Part<F, N> {
    /// Reads lines up to the first invalid one. [`Trace::take`] reports the error with its line number.
    #[must_use]
    pub fn read(text: &str) -> Self {
        let mut part = Self { lines: Vec::new(), end: None, wrong: None };
        part.wrong = text.lines().try_for_each(|line| part.line(line)).err();
        part
    }

    fn line(&mut self, text: &str) -> Result<(), LineError> {
        if self.end.is_some() {
            return Err(LineError::behind_the_end());
        }
        if text.starts_with("{\"end\"") {
            let EndLine { end } = serde_json::from_str(text)?;
            self.end = Some(end);
        } else {
            self.lines.push(serde_json::from_str(text)?);
        }
        Ok(())
    }
}

fn header(text: &str) -> Result<Header, LineError> {
    let header: Header = serde_json::from_str(text)?;
    if header.format != FORMAT {
        return Err(format!("the format is {:?}, expected {FORMAT:?}", header.format).into());
    }
    if !(OLDEST_VERSION..=SCHEMA_VERSION).contains(&header.schema_version) {
        let found = header.schema_version;
        let known = format!("{OLDEST_VERSION} to {SCHEMA_VERSION}");
        return Err(format!("schema version {found}: this program reads {known}").into());
    }
    Ok(header)
}

/// An error in a line whose number is not known yet.
#[derive(Clone, Debug)]
struct LineError {
    column: usize,
    message: String,
}

impl LineError {
    fn behind_the_end() -> Self {
        "something follows the end".to_string().into()
    }

    fn at(self, line: usize) -> TraceError {
        TraceError { line, column: self.column, message: self.message }
    }
}

impl From<String> for LineError {
    fn from(message: String) -> Self {
        Self { column: 0, message }
    }
}

impl From<serde_json::Error> for LineError {
    /// The JSON reader sees only one line, so its message ends with a wrong line number. Removes it.
    fn from(error: serde_json::Error) -> Self {
        let message = error.to_string();
        let column = error.column();
        let place = format!(" at line {} column {column}", error.line());
        Self { column, message: shortened(message.strip_suffix(&place).unwrap_or(&message)) }
    }
}

/// Shortens what was found to 100 characters, and keeps what was expected. Without this, a message can be as
/// long as the line.
fn shortened(message: &str) -> String {
    let expected = message.rfind(", expected").map_or("", |at| &message[at..]);
    let found = &message[..message.len() - expected.len()];
    match found.char_indices().nth(100) {
        Some((end, _)) => format!("{}…{expected}", &found[..end]),
        None => message.to_string(),
    }
}
