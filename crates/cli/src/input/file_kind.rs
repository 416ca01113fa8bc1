//! Recognizes the kinds of file that this program reads and writes, and names the right command for each.

use crate::Failure;
use crate::edition::quoted_program;
use crate::input::text_file;
use seaworthy_failure::report::quoted;
use std::io::Read;
use std::path::Path;

/// How many bytes at the start of a file decide its kind.
const START: u64 = 64 << 10;

/// A kind of file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    Scenario,
    Capsule,
    Trace,
    Results,
    Events,
    History,
    Report,
}

impl FileKind {
    /// Returns what a file seems to be, valid or not. Leaves a pipe alone, because it can be read only once.
    pub(crate) fn of(path: &Path) -> Option<Self> {
        if !path.is_file() || path == Path::new("-") {
            return None;
        }

        let mut bytes = Vec::new();
        text_file::open(path).ok()?.replacing().take(START).read_to_end(&mut bytes).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        let lines = text.lines().filter(|line| !line.trim_start().starts_with("//"));
        let text: String = lines.flat_map(str::split_whitespace).collect();

        // Most kinds contain a scenario, so that comes last.
        Some(match () {
            () if text.starts_with('<') => {
                return text.contains(r#"content="seaworthy""#).then_some(Self::Report);
            }
            () if text.contains(r#""format":"sim-core-trace""#) => Self::Trace,
            () if text.contains(r#""format":"seaworthy-events""#) => Self::Events,
            () if text.contains(r#""capsule_version":"#) => Self::Capsule,
            () if text.starts_with(r#"{"campaign":{"#) => Self::Results,
            () if text.contains(r#""type":"invoke""#) || text.contains(":type:invoke") => Self::History,
            () if is_scenario(&text) => Self::Scenario,
            () => return None,
        })
    }

    pub(crate) const fn name(self) -> &'static str {
        self.words().0
    }

    /// Returns the name of the kind, and the command for it.
    const fn words(self) -> (&'static str, Option<&'static str>) {
        match self {
            Self::Scenario => ("a scenario", Some("run")),
            Self::Capsule => ("a capsule", Some("explain")),
            Self::Trace => ("a trace", Some("show")),
            Self::Results => ("the results file of a campaign", Some("merge")),
            Self::Events => ("an event file", Some("check-events")),
            Self::History => ("a client history", Some("check-history")),
            Self::Report => ("an HTML report", None),
        }
    }
}

/// Returns whether JSON without white space has two of the main fields of a scenario. A list of scenarios has
/// them too.
fn is_scenario(text: &str) -> bool {
    let counts_nodes =
        text.split(r#""nodes":"#).skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    counts_nodes
        && (text.contains(r#""name":"#) || text.contains(r#""steps":"#))
        && !text.contains(r#""schema_version":"#)
}

/// Returns the error for a file that is of a known kind, but not of an expected one.
pub(crate) fn mismatch(path: &Path, expected: &[FileKind]) -> Option<Failure> {
    let (name, command) = FileKind::of(path).filter(|kind| !expected.contains(kind))?.words();
    let expected: Vec<&str> = expected.iter().map(|kind| kind.name()).collect();
    let expected = expected.join(" or ").replacen(" or", ",", expected.len().saturating_sub(2));
    let advice = command.map_or_else(
        || "open it in a browser".to_string(),
        |command| format!("try: {} {command} {}", quoted_program(), quoted(&path.to_string_lossy())),
    );
    Some(Failure::file(path, format!("this is {name}, expected {expected}\n{advice}")))
}
