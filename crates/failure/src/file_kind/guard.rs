//! Decides whether an output may replace a file.
//!
//! In `--html *.edn`, the shell makes an input the value of the option. So no output replaces a file of a
//! kind that Seaworthy reads, unless it is an earlier output of the same kind, or nothing is lost.

use super::{FileKind, start_of};
use crate::stored;
use core::fmt;
use seaworthy_scenario::Scenario;
use std::path::Path;

/// What is about to be written to a file.
#[derive(Clone, Copy, Debug)]
pub enum Contents<'a> {
    /// Something that Seaworthy never reads, such as JUnit, HTML or a log.
    Report,
    /// A trace, which replaces an earlier trace.
    Trace,
    /// The events of `import`, which replace those of an earlier import.
    ImportedEvents,
    /// A scenario whose text is not known yet, or that the debugger saves. It may replace a generated one,
    /// but none that a person has written or edited.
    SomeScenario,
    /// The text of a scenario, which replaces only the same text.
    Scenario(&'a str),
    /// The results of a campaign. The caller must compare them with the results in the file.
    Results,
    /// Further results of a campaign. They replace nothing, and their writer refuses any other kind of file.
    Appended,
}

/// The kind of a file that must not be replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Protected(pub FileKind);

impl fmt::Display for Protected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "would replace {}", self.0.name())
    }
}

impl core::error::Error for Protected {}

/// Checks that `contents` may replace the file at `path`, if there is one.
///
/// # Errors
///
/// If an input of some command would be lost.
pub fn check(path: &Path, contents: Contents<'_>) -> Result<(), Protected> {
    // As an output, `-` is an ordinary name.
    let path = Path::new(".").join(path);
    let Some(kind) = FileKind::of(&path) else { return Ok(()) };

    let may_replace = match (kind, contents) {
        (FileKind::Report, _)
        | (_, Contents::Appended)
        | (FileKind::Trace, Contents::Trace)
        | (FileKind::Results, Contents::Results) => true,
        (FileKind::Events, Contents::ImportedEvents) => is_imported(&path),
        (FileKind::Scenario, Contents::SomeScenario) => is_generated(&path),
        (FileKind::Scenario, Contents::Scenario(text)) => {
            stored::read_text(&path).is_ok_and(|old| old == text)
        }
        _ => false,
    };
    if may_replace { Ok(()) } else { Err(Protected(kind)) }
}

/// Returns whether an event file has the header that `import` writes.
fn is_imported(path: &Path) -> bool {
    let text = start_of(path).unwrap_or_default();
    let header = text.lines().next().unwrap_or_default();
    header.contains(r#""log":""#) && header.contains(r#""sends_are_late":true"#)
}

/// Returns whether a scenario has exactly a layout that Seaworthy writes.
fn is_generated(path: &Path) -> bool {
    let Ok(text) = stored::read_text(path) else { return false };
    Scenario::parse("the file", &text).is_ok_and(|read| read.to_text() == text || read.to_json() == text)
}
