//! Reads scenario files, and reports what is wrong where.

mod advice;
mod lexical;
mod nulls;
mod step_line;
mod syntax;

pub use step_line::{index_of_step, line_of_step};

use crate::document::{Scenario, check};
use crate::read::advice::{Advisor, Help, Respelt};
use crate::steps::checker::Finding;
use crate::steps::checker::Lack;
use crate::tree::{Clue, Located};
use crate::{Predicate, Step};
use core::fmt;
use core::ops::Range;
use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use seaworthy_record::text::diagnostics::{Excerpt, FileError, Problem};
use serde::de::DeserializeOwned;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// The largest scenario file, in bytes.
pub const SIZE_MAX: usize = 1 << 20;

/// How far a text was understood.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// It is not JSON.
    Syntax,
    /// It does not have the form of a scenario.
    Types,
    /// It contradicts itself.
    Sense,
}

/// Something wrong at a position in the text.
#[derive(Clone, Debug)]
pub(crate) struct Flaw {
    range: Range<usize>,
    message: String,
    label: String,
    stage: Stage,
    clue: Clue,
}

impl Flaw {
    pub(crate) const fn new(range: Range<usize>, message: String) -> Self {
        Self { range, message, label: String::new(), stage: Stage::Syntax, clue: Clue::None }
    }

    pub(crate) fn label(mut self, label: impl Into<String>) -> Self {
        self.label = label.into();
        self
    }

    const fn at(mut self, stage: Stage) -> Self {
        self.stage = stage;
        self
    }

    pub(crate) const fn expecting(mut self, clue: Clue) -> Self {
        self.clue = clue;
        self
    }

    /// Returns whether the scenario itself lacks a field.
    fn lacks_top_field(&self) -> bool {
        matches!(self.clue, Clue::Missing(_)) && self.label.is_empty()
    }

    /// Adds help. A line to write makes general advice superfluous.
    fn helped(mut self, help: Option<Help>) -> Self {
        const GENERAL: [&str; 5] =
            ["`seaworthy schema", "text needs", "did you mean", "bind it before", "put `"];
        let Some(help) = help else { return self };
        let mut lines = self.message.lines();
        let mut message = format!("{}\n{help}", lines.next().unwrap_or_default());
        let is_useful = |line: &&str| {
            matches!(help, Help::Example(_)) || !GENERAL.iter().any(|start| line.starts_with(start))
        };
        for line in lines.filter(is_useful) {
            message.extend(["\n", line]);
        }
        self.message = message;
        self
    }

    fn problem(&self, file: &str, text: &str) -> Problem {
        let label = if self.label.is_empty() { "here" } else { &self.label };
        Problem::new(&self.message, label, Excerpt::new(file, text, self.range.start, self.range.end))
    }
}

/// Removes the byte-order mark that some editors write. UTF-8 does not need it.
#[must_use]
pub fn without_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

/// A check of the caller: returns the field that is wrong, and why.
pub type ExtraCheck = fn(&Scenario) -> Option<(&'static str, String)>;

/// A key or value that is not written in the regular way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spelling {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// The text in the file.
    pub found: String,
    /// The text to write instead.
    pub regular: String,
}

impl Scenario {
    /// Reads the scenario file at `path`.
    ///
    /// # Errors
    ///
    /// If it cannot be read, or is not a scenario: see [`Scenario::parse`].
    pub fn read(path: impl AsRef<Path>) -> Result<Self, FileError> {
        let path = path.as_ref();
        let wrong = |message: &str| whole_file(&path.display().to_string(), message);
        if path.is_dir() {
            return Err(wrong(DIRECTORY));
        }
        let file = File::open(path).map_err(|error| wrong(&format!("cannot be read: {error}")))?;
        let bytes = bytes_of(&file).map_err(|message| wrong(&message))?;
        Self::of_bytes(path, &bytes, |_| None)
    }

    /// Reads a scenario from the content of the file at `path`, with a check of the caller.
    ///
    /// # Errors
    ///
    /// See [`Scenario::parse`].
    pub fn of_bytes(path: &Path, bytes: &[u8], extra: ExtraCheck) -> Result<Self, FileError> {
        let name = path.display().to_string();
        if bytes.len() > SIZE_MAX {
            return Err(whole_file(&name, &too_large(bytes.len() as u64)));
        }
        let text = text_of(&name, bytes)?;
        Ok(Self::parse_with(&name, text, extra)?.with_source_file(name, text))
    }

    /// Reads a scenario from `text`; `name` stands for the file in errors.
    ///
    /// # Errors
    ///
    /// If the text is too large, is not JSON with comments, does not have the form of a scenario, or
    /// contradicts itself. The problems are reported together, at most the first hundred.
    pub fn parse(name: &str, text: &str) -> Result<Self, FileError> {
        Self::parse_with(name, text, |_| None)
    }

    /// Returns the spellings in a text that [`Scenario::parse`] reads although they are not the regular ones,
    /// such as `"2 s"`. The JSON schema may refuse them.
    #[must_use]
    pub fn irregular_spellings(text: &str) -> Vec<Spelling> {
        let text = without_mark(text);
        let read = |text: &str| flaws_in(text, |_| None);
        let mut respelt = Respelt::new(text);
        // The spellings before an error count too.
        let _ = respelt.read(|_| None, &mut Advisor::new(&read));
        let spelling = |(range, regular): (Range<usize>, &str)| {
            let Excerpt { line, column, .. } = Excerpt::new("", text, range.start, range.end);
            Spelling { line, column, found: text[range].to_owned(), regular: regular.to_owned() }
        };
        respelt.replacements().into_iter().map(spelling).collect()
    }

    fn parse_with(name: &str, text: &str, extra: ExtraCheck) -> Result<Self, FileError> {
        if text.len() > SIZE_MAX {
            return Err(whole_file(name, &too_large(text.len() as u64)));
        }
        let text = without_mark(text);
        advice::read_all(text, extra).map_err(|(flaws, omitted)| {
            FileError::new(flaws.iter().map(|flaw| flaw.problem(name, text)).collect(), omitted)
        })
    }

    /// Checks a scenario that was built rather than read. Each text of the error says where and what.
    ///
    /// # Errors
    ///
    /// The problems that [`Scenario::parse`] would report.
    pub fn check(&self) -> Result<(), Vec<String>> {
        let findings = self.findings();
        if findings.is_empty() { Ok(()) } else { Err(findings.iter().map(ToString::to_string).collect()) }
    }

    /// Returns the problems of [`Scenario::check`] as data.
    #[doc(hidden)]
    #[must_use]
    pub fn findings(&self) -> Vec<Finding> {
        check(self).0
    }
}

/// A scenario, or what is wrong and the number of further problems.
type Reading = Result<Scenario, (Vec<Flaw>, usize)>;

fn flaws_in(text: &str, extra: ExtraCheck) -> Vec<Flaw> {
    read_once(text, extra).err().map(|(flaws, _)| flaws).unwrap_or_default()
}

/// Reads a text as it is.
fn read_once(text: &str, extra: ExtraCheck) -> Reading {
    let tree = syntax::parse(text, lexical::DEPTH_MAX).map_err(|flaw| (vec![flaw], 0))?;
    let mut flaws = Vec::new();
    syntax::repeated_keys(&tree, &mut flaws);
    if !flaws.is_empty() {
        return Err((flaws, 0));
    }
    let mut scenario: Scenario = typed(&tree).map_err(|flaw| (vec![flaw], 0))?;
    one_session_each(&mut scenario, &tree);
    scenario.remember_nulls(&tree);
    let (mut findings, omitted) = check(&scenario);
    findings.extend(extra(&scenario).map(|(field, message)| Finding::of_field(field, message)));
    let flaws: Vec<Flaw> = findings.iter().map(|finding| located_flaw(finding, &tree)).collect();
    if flaws.is_empty() { Ok(scenario) } else { Err((flaws, omitted)) }
}

/// Gives each client a session if the workload has more clients than there are sessions by default. Otherwise
/// clients would end each other's sessions.
fn one_session_each(scenario: &mut Scenario, tree: &Value<'_>) {
    let raft = tree.as_object().and_then(|fields| fields.get_object("raft"));
    let is_set = raft.is_some_and(|raft| raft.get("sessions_max").is_some());
    let clients = scenario.workload.as_ref().map_or(0, |workload| u32::from(workload.clients));
    if !is_set && clients > scenario.raft.sessions_max {
        let callers = u32::try_from(scenario.callers().len()).unwrap_or(u32::MAX);
        scenario.raft.sessions_max = clients.saturating_add(callers).min(65_536);
    }
}

/// How deep a scenario may be nested in another document.
const WITHIN: usize = 8;

/// Reads a document that contains scenarios or parts of them, without checking them for contradictions.
///
/// All such documents use this one reader: its generated code is a large part of the program, and a second
/// reader, such as that of `serde_json`, would double it.
///
/// # Errors
///
/// What is wrong, and at which line and column.
pub fn document<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    parse_document(text).map_err(|error| error.to_string())
}

/// What is wrong in a document, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DocumentError {
    /// The path of the value, if it is known, and the problem, on one line.
    pub message: String,
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
}

impl fmt::Display for DocumentError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (line {}, column {})", self.message, self.line, self.column)
    }
}

impl core::error::Error for DocumentError {}

/// Does the same as [`document`], but returns the error as data.
pub fn parse_document<T: DeserializeOwned>(text: &str) -> Result<T, DocumentError> {
    let describe = |flaw: &Flaw| {
        let Excerpt { line, column, .. } = Excerpt::new("", text, flaw.range.start, flaw.range.end);
        let within = if flaw.label.is_empty() { String::new() } else { format!("{}: ", flaw.label) };
        let message = flaw.message.replace('\n', "; ");
        DocumentError { message: format!("{within}{message}"), line, column }
    };

    let tree = syntax::parse(text, lexical::DEPTH_MAX + WITHIN).map_err(|flaw| describe(&flaw))?;
    let mut flaws = Vec::new();
    syntax::repeated_keys(&tree, &mut flaws);
    match flaws.first() {
        Some(flaw) => Err(describe(flaw)),
        None => typed(&tree).map_err(|flaw| describe(&flaw)),
    }
}

// An optimised crate that called `document` or serde itself would compile the readers and writers of all
// types again.
impl Step {
    /// Does the same as [`document`].
    #[doc(hidden)]
    pub fn from_json(text: &str) -> Result<Self, String> {
        document(text)
    }

    /// Returns the JSON that `Serialize` writes, on one line.
    #[doc(hidden)]
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("scenarios hold text, numbers, lists and objects only")
    }
}

impl Predicate {
    /// Does the same as [`document`].
    pub fn from_json(text: &str) -> Result<Self, String> {
        document(text)
    }

    /// Returns the JSON that `Serialize` writes, on one line.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("scenarios hold text, numbers, lists and objects only")
    }
}

fn typed<T: DeserializeOwned>(tree: &Value<'_>) -> Result<T, Flaw> {
    T::deserialize(Located(tree)).map_err(|fault| {
        let range = fault.range.unwrap_or_else(|| tree.range());
        let flaw = Flaw::new(range.start..range.end, fault.message.clone()).label(fault.path().to_string());
        flaw.at(Stage::Types).expecting(fault.clue)
    })
}

fn located_flaw(finding: &Finding, tree: &Value<'_>) -> Flaw {
    let (range, written) = finding.path.locate(tree, finding.at_key);
    let flaw = Flaw::new(range.start..range.end, finding.message.clone()).label(written.to_string());
    flaw.at(Stage::Sense).expecting(match finding.lack {
        Some(Lack::Definition) => Clue::Undefined,
        Some(Lack::Node) => Clue::MoreNodes,
        None => Clue::None,
    })
}

const DIRECTORY: &str = "this is a directory: expected a scenario file";

fn bytes_of(file: &File) -> Result<Vec<u8>, String> {
    let data = file.metadata().map_err(|error| format!("cannot be read: {error}"))?;
    if data.is_dir() {
        return Err(DIRECTORY.to_owned());
    }
    let mut bytes = Vec::new();
    // One byte more than the limit shows that the file is too large.
    let limit = SIZE_MAX as u64 + 1;
    file.take(limit).read_to_end(&mut bytes).map_err(|error| format!("cannot be read: {error}"))?;
    if bytes.len() > SIZE_MAX {
        // The length of a device is reported as 0.
        return Err(too_large(data.len().max(limit)));
    }
    Ok(bytes)
}

fn too_large(size: u64) -> String {
    format!("too large, {size} bytes: expected at most {SIZE_MAX} (1 MiB)")
}

fn text_of<'b>(name: &str, bytes: &'b [u8]) -> Result<&'b str, FileError> {
    core::str::from_utf8(bytes).map_err(|error| {
        let at = error.valid_up_to();
        let byte = bytes[at];
        let utf16 = bytes.starts_with(&[0xff, 0xfe]) || bytes.starts_with(&[0xfe, 0xff]);
        let hint = if utf16 { "\nit looks like UTF-16: save the file as UTF-8" } else { "" };
        let message = format!("not UTF-8: byte {byte:#04x} at offset {at}: expected text in UTF-8{hint}");
        let text = String::from_utf8_lossy(bytes);
        // Up to the bad byte nothing was replaced, so the offset is the same in the lossy text.
        FileError::new(vec![Flaw::new(at..at + 1, message).problem(name, &text)], 0)
    })
}

/// Returns an error about the file as a whole, shown at its first character.
fn whole_file(name: &str, message: &str) -> FileError {
    FileError::new(vec![Flaw::new(0..0, message.to_owned()).problem(name, "")], 0)
}
