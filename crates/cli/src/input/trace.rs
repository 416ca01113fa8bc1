//! Reads a trace part by part, so that a trace of any length needs little memory.

use crate::Failure;
use crate::args::processors;
use crate::input::text_file::{Lines, Text, open_lines};
use seaworthy_campaign::parallel::{Flow, in_order};
use seaworthy_record::record::{MessageFacts, Note, Record, migrate, parse_line};
use serde::Deserialize;
use sim_core::trace::migrate::OldMarks;
use sim_core::trace::{End, Header, Line, Trace, TraceError};
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// The number of bytes that a thread parses at a time.
const PART: usize = 1 << 19;

/// The longest line of a trace in bytes. The first line holds a scenario.
pub const LINE_MAX: usize = 64 << 20;

/// The last line of a complete trace.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct EndLine {
    end: End,
}

/// A trace that is being read.
pub(crate) struct TraceReader {
    pub(crate) path: PathBuf,
    /// The first line.
    pub(crate) header: Header,
    /// The last line, once it was read; `None` if the trace is cut off.
    pub(crate) end: Option<End>,
    input: Lines<Text>,
    /// What was read but not parsed yet.
    rest: Vec<u8>,
    is_over: bool,
    /// The number of lines so far.
    lines: usize,
    /// The last record.
    last: Stamp,
    /// Whether the last line is incomplete.
    pub(crate) is_torn: bool,
    /// Finds the kinds of the marks, if the trace is too old to have them.
    old_marks: Option<OldMarks>,
}

impl TraceReader {
    /// Opens a trace and reads its first line.
    pub(crate) fn open(path: &Path) -> Result<Self, Failure> {
        let bad = |error: &dyn core::fmt::Display| Failure::file(path, error);
        let mut input = open_lines(path).map_err(|error| bad(&error))?;
        let mut rest = Vec::new();
        let mut is_over = false;
        while !is_over && !rest.contains(&b'\n') {
            is_over = fill(&mut input, &mut rest, PART).map_err(|error| bad(&error))?;
        }

        let first = rest.iter().position(|byte| *byte == b'\n').map_or(rest.len(), |end| end + 1);
        let line = String::from_utf8_lossy(&rest[..first]).into_owned();
        let (Trace { header, .. }, _) =
            Trace::<MessageFacts, Note>::begin(&line).map_err(|error| bad(&error))?;
        let processes = header.processes;
        let most = ProcessId::COUNT_MAX;
        if processes == 0 || processes > most {
            return Err(bad(&format!("line 1: {processes} processes, expected 1 to {most}")));
        }

        rest.drain(..first);
        let last = Stamp { number: 0, at: VirtualTime::ZERO };
        let path = path.to_path_buf();
        let old_marks = OldMarks::of(&header);
        Ok(Self { path, header, end: None, input, rest, is_over, lines: 1, last, is_torn: false, old_marks })
    }

    /// Returns the last record so far; number 0 before the first.
    pub(crate) const fn last(&self) -> Stamp {
        self.last
    }

    /// Returns the next records, in today's form; none at the end of the trace.
    pub(crate) fn next(&mut self) -> Result<Option<Vec<(Stamp, Record)>>, Failure> {
        let mut records = self.next_as_written()?;
        for (_, record) in records.iter_mut().flatten() {
            if let Some(old_marks) = &self.old_marks {
                old_marks.upgrade(record);
            }
            migrate::upgrade(record);
        }
        Ok(records)
    }

    /// Returns the next records as the file has them; none at the end of the trace.
    pub(crate) fn next_as_written(&mut self) -> Result<Option<Vec<(Stamp, Record)>>, Failure> {
        let mut records = Vec::new();
        while records.is_empty() {
            if self.is_over && self.rest.is_empty() {
                return Ok(None);
            }
            self.block(&mut records)?;
        }
        Ok(Some(records))
    }

    /// Reads and parses a block on all processors.
    fn block(&mut self, records: &mut Vec<(Stamp, Record)>) -> Result<(), Failure> {
        let threads = processors().min(16);
        let mut whole = None;
        while whole.is_none() && !self.is_over {
            self.is_over = fill(&mut self.input, &mut self.rest, threads * PART)
                .map_err(|error| Failure::file(&self.path, error))?;
            whole = memchr::memrchr(b'\n', &self.rest).map(|end| end + 1);
        }

        let end = if self.is_over { self.rest.len() } else { whole.unwrap_or_default() };
        let later = self.rest.split_off(end);
        let block = core::mem::replace(&mut self.rest, later);

        let parts = split(&block);
        let read = |index: u64| usize::try_from(index).ok().map(|index| Part::read(parts[index]));
        let mut outcome = Ok(());
        in_order(parts.len() as u64, threads.min(parts.len()).max(1), read, |_, part| {
            outcome = self.take(part, records);
            if outcome.is_ok() { Flow::Continue } else { Flow::Stop }
        });
        outcome.map_err(|error| Failure::file(&self.path, error))
    }

    /// Checks that lines follow those before them, and adds their records.
    fn take(&mut self, part: Part, records: &mut Vec<(Stamp, Record)>) -> Result<(), TraceError> {
        let Part { lines, end, wrong, length } = part;
        let before = self.lines;
        let error =
            |line: usize, message: String| Err(TraceError { line: before + line, column: 0, message });
        if let (Some(_), Some((line, _))) = (&self.end, lines.first()) {
            return error(*line, "something follows the end".to_string());
        }

        for (line, Line { n, t, record }) in lines {
            let expected = self.last.number + 1;
            if n != expected {
                return error(line, format!("record {n}, expected record {expected}"));
            }
            if t < self.last.at {
                return error(line, format!("time goes back from {} to {t}", self.last.at));
            }
            self.last = Stamp { number: n, at: t };
            records.push((self.last, record));
        }

        if let Some((line, end)) = end {
            let found = self.last.number;
            if self.end.is_some() {
                return error(line, "something follows the end".to_string());
            }
            if end.records != found {
                return error(
                    line,
                    format!("the footer counts {} records, but there are {found}", end.records),
                );
            }
            self.end = Some(end);
        }

        self.lines += length;
        let Some(LineError { line, column, message, is_torn }) = wrong else { return Ok(()) };
        // A program that was killed leaves half a line.
        if is_torn && self.is_over && self.rest.is_empty() {
            self.is_torn = true;
            return Ok(());
        }
        Err(TraceError { line: before + line, column, message })
    }
}

/// Adds about `size` bytes of a file. Returns whether it is at its end.
fn fill(input: &mut impl Read, bytes: &mut Vec<u8>, size: usize) -> io::Result<bool> {
    if bytes.len() > LINE_MAX {
        let message = format!("a line of more than {} MiB, expected a trace", LINE_MAX >> 20);
        return Err(io::Error::other(message));
    }
    match input.take(size as u64).read_to_end(bytes) {
        // The file ends within a character: a program that was killed leaves half a line.
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(true),
        read => Ok(read? < size),
    }
}

/// Splits a text into parts of whole lines.
fn split(text: &[u8]) -> Vec<&[u8]> {
    let mut parts = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let end =
            rest.iter().skip(PART).position(|byte| *byte == b'\n').map_or(rest.len(), |end| PART + end + 1);
        let (part, later) = rest.split_at(end);
        parts.push(part);
        rest = later;
    }
    parts
}

/// Some lines of a trace, with their positions from 1.
struct Part {
    lines: Vec<(usize, Line<Record>)>,
    end: Option<(usize, End)>,
    /// The error in the line after these.
    wrong: Option<LineError>,
    /// The number of lines.
    length: usize,
}

struct LineError {
    line: usize,
    column: usize,
    message: String,
    /// Whether the line ends too early, without a line break.
    is_torn: bool,
}

impl Part {
    fn read(mut text: &[u8]) -> Self {
        let mut part = Self { lines: Vec::new(), end: None, wrong: None, length: 0 };
        while !text.is_empty() {
            let (line, rest) = text.split_at(memchr::memchr(b'\n', text).map_or(text.len(), |end| end + 1));
            text = rest;
            part.length += 1;

            let is_whole = line.ends_with(b"\n");
            let line = line.trim_ascii();
            if line.is_empty() {
                continue;
            }

            if let Err(error) = part.line(line) {
                let is_torn = !is_whole && (error.is_eof() || core::str::from_utf8(line).is_err());
                let column = error.column();
                let message = without_position(&error);
                part.wrong = Some(LineError { line: part.length, column, message, is_torn });
                break;
            }
        }
        part
    }

    fn line(&mut self, text: &[u8]) -> serde_json::Result<()> {
        if text.starts_with(b"{\"end\"") && self.end.is_none() {
            let EndLine { end } = serde_json::from_slice(text)?;
            self.end = Some((self.length, end));
        } else {
            let line = parse_line(text)?;
            if self.end.is_some() {
                return Err(serde::de::Error::custom("something follows the end"));
            }
            self.lines.push((self.length, line));
        }
        Ok(())
    }
}

/// The most characters of what was found that an error repeats.
const FOUND_MAX: usize = 100;

/// Returns an error without its position: the JSON reader sees a single line.
fn without_position(error: &serde_json::Error) -> String {
    let message = error.to_string();
    let position = format!(" at line {} column {}", error.line(), error.column());
    let message = message.strip_suffix(&position).unwrap_or(&message);
    let expected = message.rfind(", expected").map_or("", |at| &message[at..]);
    let found = &message[..message.len() - expected.len()];
    match found.char_indices().nth(FOUND_MAX) {
        Some((end, _)) => format!("{}…{expected}", &found[..end]),
        None => message.to_string(),
    }
}

/// How much of the end of a file is searched for the last line, in bytes.
const END_MAX: u64 = 1 << 20;

/// Returns the last line of a complete trace without reading the rest; `None` for a pipe, or if the trace is
/// cut off.
pub(crate) fn end_of(path: &Path) -> Option<End> {
    let mut file = File::open(path).ok().filter(|file| file.metadata().is_ok_and(|there| there.is_file()))?;
    let length = file.metadata().ok()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(END_MAX))).ok()?;
    let mut bytes = Vec::new();
    file.take(END_MAX).read_to_end(&mut bytes).ok()?;
    let line = bytes.trim_ascii_end().rsplit(|byte| *byte == b'\n').next()?;
    serde_json::from_slice(line).ok().map(|EndLine { end }| end)
}
