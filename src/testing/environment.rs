//! All that a test takes from its environment: the variables that replay a failure, and its command.
//!
//! They choose a seed or a file. No run reads them.

use crate::report::{argument, quoted};
use crate::scenario::Seed;
use crate::text::{escaped, short};
use std::io::Write;
use std::path::{Path, PathBuf};

const SEED: &str = "SEAWORTHY_SEED";
const FILE: &str = "SEAWORTHY_FILE";

/// Returns the value of a variable without surrounding spaces, unless it is empty.
pub(super) fn variable(name: &str) -> Option<String> {
    let value = std::env::var_os(name)?.to_string_lossy().trim().to_string();
    Some(value).filter(|value| !value.is_empty())
}

/// Returns the seed to replay.
///
/// # Panics
///
/// If the variable holds no seed: a run with another one could pass.
#[track_caller]
pub(crate) fn seed() -> Option<u64> {
    let text = variable(SEED)?;
    match text.parse() {
        Ok(Seed(seed)) => Some(seed),
        Err(error) => panic!("{SEED}={}: {error}", escaped(&short(&text))),
    }
}

/// Returns the file to replay.
pub(crate) fn file() -> Option<PathBuf> {
    std::env::var_os(FILE).filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// Returns the path of the running test, such as `elections::a_leader_is_elected`.
/// The harness names its thread after it.
#[expect(clippy::disallowed_methods, reason = "the name is only for messages and files")]
fn test_path() -> Option<String> {
    let thread = std::thread::current();
    let is_path =
        |name: &&str| *name != "main" && name.chars().all(|c| c.is_alphanumeric() || "_:#".contains(c));
    thread.name().filter(is_path).map(str::to_string)
}

/// Returns the name of the running test as the name of a scenario.
pub(super) fn scenario_name() -> String {
    const LENGTH_MAX: usize = 80;
    let path = test_path().unwrap_or_else(|| "test".to_string()).replace("::", "_");
    let spelled = |c: char| match c {
        'a'..='z' | 'A'..='Z' | '0'..='9' | '_' => c.to_ascii_lowercase().to_string(),
        other => format!("u{:x}", u32::from(other)),
    };
    let name: String = path.chars().map(spelled).collect();
    name[name.len().saturating_sub(LENGTH_MAX)..].to_string()
}

/// Prints a line that the harness does not capture, so that it shows although the test passes.
pub(crate) fn warn(line: &str) {
    let test = test_path().unwrap_or_else(|| "seaworthy".to_string());
    // A closed pipe must not fail the test.
    drop(writeln!(std::io::stderr(), "{test}: {}", escaped(line)));
}

/// The command that runs the current test again.
#[derive(Clone, Debug, Default)]
pub(crate) struct TestCommand {
    /// The variables that the test depends on, as `NAME=value`.
    variables: Vec<String>,
}

impl TestCommand {
    pub(super) fn set(&mut self, name: &str, value: &str) {
        self.variables.push(format!("{name}={}", quoted(value)));
    }

    /// Returns the line that runs the test with one seed.
    pub(crate) fn with_seed(&self, seed: u64) -> String {
        format!("{SEED}={} {}", Seed(seed), self.line())
    }

    /// Returns the line that runs the test with one file.
    /// A relative path begins at the package, where Cargo starts tests.
    pub(crate) fn with_file(&self, path: &Path) -> String {
        let line = format!("{FILE}={} {}", quoted(&argument(path)), self.line());
        match seed() {
            Some(seed) => format!("{SEED}={} {line}", Seed(seed)),
            None => line,
        }
    }

    /// Returns the line that runs the whole test.
    pub(super) fn line(&self) -> String {
        let mut words = self.variables.clone();
        words.push("cargo test".to_string());
        words.extend(variable("CARGO_PKG_NAME").map(|package| format!("-p {}", quoted(&package))));

        if let Some(test) = test_path() {
            words.push(format!("{} -- --exact", quoted(&test)));
            if std::env::args_os().any(|word| word == "--ignored" || word == "--include-ignored") {
                words.push("--include-ignored".to_string());
            }
        }
        words.join(" ")
    }
}
