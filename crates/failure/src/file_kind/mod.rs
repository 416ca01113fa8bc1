//! Recognizes the kinds of file that Seaworthy reads and writes, by their contents.
//!
//! A file counts even if it has errors, because its owner wants to keep it all the same.

pub mod guard;
#[cfg(test)]
mod tests;

use seaworthy_record::text::file::{Text, is_executable};
use std::io::Read;
use std::path::Path;

/// How many bytes at the start of a file decide its kind.
const START: u64 = 1 << 20;

/// How a call begins in JSON and in EDN, in lower case and without white space.
const CALLS: [&str; 6] = [
    r#""type":"invoke""#,
    r#""type":":invoke""#,
    r#""type":invoke"#,
    r#""type""invoke""#,
    ":type:invoke",
    r#":type"invoke""#,
];

/// The loggers in `jepsen.log`. Its first call may come after a long setup.
const JEPSEN_LOGGERS: [&str; 4] = ["jepsen.cli", "jepsen.core", "jepsen.print", "jepsen.util"];

/// A kind of file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// A scenario, or a list of them.
    Scenario,
    /// A saved failure.
    Capsule,
    /// The records of a run.
    Trace,
    /// The results of a campaign.
    Results,
    /// The events of a cluster that ran elsewhere.
    Events,
    /// The calls of clients, in any notation.
    History,
    /// An HTML report.
    Report,
    /// A project file.
    Project,
    /// The list of a server's stored files.
    StoredFiles,
    /// The JSON document of `score`.
    Scorecard,
    /// The output of `go test`, which `import` reads.
    TestLog,
    /// A program, a library or a script.
    Program,
}

impl FileKind {
    /// Returns what a file seems to be. Leaves a pipe alone, because it can be read only once.
    #[must_use]
    pub fn of(path: &Path) -> Option<Self> {
        if !path.is_file() || path == Path::new("-") {
            return None;
        }
        if is_executable(path) {
            return Some(Self::Program);
        }
        Self::of_text(&start_of(path)?)
    }

    fn of_text(text: &str) -> Option<Self> {
        let lines = || text.lines().map(str::trim).filter(|line| !line.starts_with("//"));
        let dense: String = lines().flat_map(str::split_whitespace).collect();

        // Most kinds contain a scenario, so that comes after them.
        Some(match () {
            () if dense.starts_with('<') => {
                return dense.contains(r#"content="seaworthy""#).then_some(Self::Report);
            }
            () if dense.contains(r#""format":"sim-core-trace""#) => Self::Trace,
            () if dense.contains(r#""format":"seaworthy-events""#) => Self::Events,
            () if dense.contains(r#""capsule_version":"#) => Self::Capsule,
            () if dense.starts_with(r#"{"campaign":{"#) => Self::Results,
            () if dense.contains(r#""files_version":"#) => Self::StoredFiles,
            // The events of a history may each have a field of this name.
            () if dense.matches(r#""schema_version":"#).count() == 1 => {
                return dense.contains(r#""situations":["#).then_some(Self::Scorecard);
            }
            () if has_call(&dense) => Self::History,
            () if lines().any(is_project_line) => Self::Project,
            () if is_scenario(&dense) => Self::Scenario,
            () if lines().any(is_jepsen_line) => Self::History,
            () if dense.contains(r#""Action":"output""#) || lines().any(is_test_line) => Self::TestLog,
            () => return None,
        })
    }

    /// Returns the name of the kind, with its article.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Scenario => "a scenario",
            Self::Capsule => "a capsule",
            Self::Trace => "a trace",
            Self::Results => "the results file of a campaign",
            Self::Events => "an event file",
            Self::History => "a client history",
            Self::Report => "an HTML report",
            Self::Project => "a project file",
            Self::StoredFiles => "a list of stored files",
            Self::Scorecard => "a scorecard",
            Self::TestLog => "a log of Go tests",
            Self::Program => "a program",
        }
    }
}

/// Returns the first [`START`] bytes of a file as text, in whichever encoding it has.
fn start_of(path: &Path) -> Option<String> {
    let mut bytes = Vec::new();
    Text::open(path).ok()?.replacing().take(START).read_to_end(&mut bytes).ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns whether JSON without white space has steps, or a name and a number of nodes.
fn is_scenario(dense: &str) -> bool {
    let counts_nodes =
        dense.split(r#""nodes":"#).skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    dense.contains(r#""steps":["#) || (counts_nodes && dense.contains(r#""name":"#))
}

fn has_call(dense: &str) -> bool {
    let dense = dense.to_ascii_lowercase();
    CALLS.iter().any(|call| dense.contains(call))
}

fn is_project_line(line: &str) -> bool {
    let dense: String = line.split_whitespace().collect();
    let beginnings = ["[node.", "[node]", "[[accept]]", "node={", "accept=["];
    beginnings.iter().any(|beginning| dense.starts_with(beginning))
        || (dense.starts_with("node.") && dense.contains('='))
}

/// Returns a line up to its first quote. A log of system calls quotes whatever a program has written.
fn unquoted(line: &str) -> &str {
    line.split('"').next().unwrap_or(line)
}

/// Returns whether two consecutive words of a line, outside quotes, pass a test.
fn has_pair(line: &str, is_wanted: impl Fn(&str, &str) -> bool) -> bool {
    let words = || unquoted(line).split_whitespace();
    words().zip(words().skip(1)).any(|(first, second)| is_wanted(first, second))
}

/// Returns whether a line is one of Jepsen's `history.txt` or `jepsen.log`.
fn is_jepsen_line(line: &str) -> bool {
    let is_call = |process: &str, kind: &str| {
        process.parse::<u64>().is_ok() && kind.trim_start_matches(':') == "invoke"
    };
    has_pair(line, is_call) || JEPSEN_LOGGERS.iter().any(|logger| unquoted(line).contains(logger))
}

/// Returns whether a line starts a Go test, is a node's line in it, or heads the table of such lines.
fn is_test_line(line: &str) -> bool {
    let is_time = |word: &str| word.split(':').count() == 3 && word.starts_with(|c: char| c.is_ascii_digit());
    let is_node = |word: &str| word.strip_prefix('[').is_some_and(|rest| rest.starts_with(char::is_numeric));
    has_pair(line, |first, second| {
        matches!((first, second), ("===", "RUN") | ("│", "TIME")) || (is_time(first) && is_node(second))
    })
}
