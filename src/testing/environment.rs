//! All that a test takes from its environment: the variables that replay a failure, and its name.
//!
//! They choose a seed or a file, name the run that failed, open it in a tool, or bound a search. No other
//! module reads them, and neither does a run.

use core::fmt;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::report::Tool;
use seaworthy_record::text::{escaped, short};
use seaworthy_scenario::Seed;
use sim_core::Span;
use std::io::Write;
use std::path::PathBuf;

pub(super) const SEED: &str = "SEAWORTHY_SEED";
pub(super) const TRIAL: &str = "SEAWORTHY_TRIAL";
pub(super) const DIGEST: &str = "SEAWORTHY_DIGEST";
pub(super) const FILE: &str = "SEAWORTHY_FILE";
pub(super) const SHRINK: &str = "SEAWORTHY_SHRINK";
pub(super) const NEARBY: &str = "SEAWORTHY_NEARBY";
pub(super) const NODE_TIMEOUT: &str = "SEAWORTHY_NODE_TIMEOUT";
pub(super) const USE_FILES: &str = "SEAWORTHY_USE_FILES";

/// The value of a tool's variable that stands for the test's first failure, in place of a file.
pub(super) const FIRST_FAILURE: &str = "1";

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

/// Returns the trial to replay.
///
/// # Panics
///
/// If the variable holds no trial, or its seed is missing.
#[cfg(feature = "strategy")]
#[track_caller]
pub(crate) fn trial() -> Option<seaworthy_fuzz::trials::Trial> {
    let text = variable(TRIAL)?;
    assert!(seed().is_some(), "{TRIAL} needs the {SEED} of its replay line");
    match text.parse() {
        Ok(trial) => Some(trial),
        Err(error) => panic!("{TRIAL}={}: {error}", escaped(&short(&text))),
    }
}

/// The run that a replay line stands for. It is written as its digest, then `/2` for the second run.
#[derive(Clone, Copy)]
pub(crate) struct NamedRun {
    /// Its position among the runs that the line makes, from 1.
    pub(crate) number: u64,
    pub(crate) digest: u64,
}

impl NamedRun {
    /// Names the only run of a line.
    pub(crate) const fn only(digest: u64) -> Self {
        Self { number: 1, digest }
    }

    fn parse(text: &str) -> Option<Self> {
        let (digest, number) = text.split_once('/').unwrap_or((text, "1"));
        let digest = digest.parse::<Fingerprint>().ok()?.digest;
        let number = number.parse().ok().filter(|number| *number > 0)?;
        Some(Self { number, digest })
    }
}

impl fmt::Display for NamedRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.digest)?;
        if self.number > 1 {
            write!(f, "/{}", self.number)?;
        }
        Ok(())
    }
}

/// Returns the run that the replay must give.
///
/// # Panics
///
/// If the variable names none: another run could then pass in silence.
#[track_caller]
pub(super) fn named_run() -> Option<NamedRun> {
    let text = variable(DIGEST)?;
    let Some(run) = NamedRun::parse(&text) else {
        panic!("{DIGEST}={}: expected the 16 hexadecimal digits of a replay line", escaped(&short(&text)))
    };
    Some(run)
}

/// Returns the file to replay.
pub(crate) fn file() -> Option<PathBuf> {
    std::env::var_os(FILE).filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// Returns whether the test runs for a replay line.
pub(super) fn is_replay() -> bool {
    variable(SEED).is_some() || variable(DIGEST).is_some()
}

/// Returns whether failures are shrunk, if the variable says so.
///
/// # Panics
///
/// If it holds neither 0 nor 1.
#[track_caller]
pub(super) fn shrinks() -> Option<bool> {
    switch(SHRINK)
}

/// Returns whether the failures of a server carry its real files. Panics as [`shrinks`] does.
#[cfg(feature = "servers")]
#[track_caller]
pub(super) fn stores_files() -> bool {
    switch("SEAWORTHY_STORE_FILES") == Some(true)
}

/// Returns the stored files that take the place of the test's server.
pub(super) fn stored_files() -> Option<PathBuf> {
    std::env::var_os(USE_FILES).filter(|path| !path.is_empty()).map(PathBuf::from)
}

#[track_caller]
fn switch(name: &str) -> Option<bool> {
    match variable(name)?.as_str() {
        "0" => Some(false),
        "1" => Some(true),
        text => panic!("{name}={}: expected 0 or 1", escaped(&short(text))),
    }
}

/// Returns the tool that the user has asked for, and its file. Without one, it opens the first failure.
pub(super) fn tool() -> Option<(Tool, Option<PathBuf>)> {
    Tool::ALL.iter().find_map(|tool| {
        let value = std::env::var_os(tool.variable()).filter(|value| !value.is_empty() && value != "0")?;
        Some((*tool, (value != FIRST_FAILURE).then(|| value.into())))
    })
}

/// Returns the number of runs near a capsule, if the variable sets it.
///
/// # Panics
///
/// If it holds no positive number: a long search could then be a short one in silence.
#[track_caller]
pub(super) fn nearby_runs() -> Option<u64> {
    let text = variable(NEARBY)?;
    match text.parse() {
        Ok(runs @ 1..) => Some(runs),
        _ => panic!("{NEARBY}={}: expected a number of runs, at least 1", escaped(&short(&text))),
    }
}

/// Returns the processor time for one event of a Rust node, if the variable sets it.
///
/// # Panics
///
/// If it holds no duration.
#[track_caller]
pub(super) fn node_timeout() -> Option<Span> {
    let text = variable(NODE_TIMEOUT)?;
    match text.parse() {
        Ok(limit) if limit > Span::ZERO => Some(limit),
        _ => panic!("{NODE_TIMEOUT}={}: expected a duration, such as 1min", escaped(&short(&text))),
    }
}

pub(super) fn is_under_nextest() -> bool {
    variable("NEXTEST").is_some()
}

/// Returns a name that all attempts of this test have in one run of nextest, and that nothing else has.
#[cfg(feature = "strategy")]
pub(crate) fn name_under_nextest() -> Option<String> {
    let run = variable("NEXTEST_RUN_ID")?;
    // A stress test repeats each test within one run.
    let parts = [variable("NEXTEST_STRESS_CURRENT"), variable("NEXTEST_BINARY_ID"), test_path()];
    Some(format!("{run} {}", parts.map(Option::unwrap_or_default).join(" ")))
}

/// Returns whether another process runs this one, and may end it after a time limit: nextest, or proptest
/// with `fork` or `timeout`.
pub(super) fn may_time_out() -> bool {
    is_under_nextest() || is_forked()
}

/// Returns whether proptest has started this process to run its cases.
pub(crate) fn is_forked() -> bool {
    variable("_PROPTEST_FORKFILE").is_some()
}

#[expect(clippy::disallowed_methods, reason = "the name is only for messages and files")]
fn thread_name() -> Option<String> {
    std::thread::current().name().map(str::to_string)
}

pub(super) fn is_main_thread() -> bool {
    thread_name().is_some_and(|name| name == "main")
}

/// Returns the path of the running test, such as `elections::a_leader_is_elected`.
/// The harness names its thread after it.
pub(super) fn test_path() -> Option<String> {
    let is_path = |name: &String| name.chars().all(|c| c.is_alphanumeric() || "_:#".contains(c));
    thread_name().filter(|name| name != "main" && is_path(name))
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
    warn_with_details(line, &[]);
}

/// Does the same, with indented lines below. One write keeps them together while other tests print.
pub(crate) fn warn_with_details(line: &str, details: &[String]) {
    warn_with_lines(line, &Vec::from_iter(details.iter().map(|detail| format!("  {detail}"))));
}

/// Does the same, with lines that are not indented, such as a verdict and its replay line.
pub(super) fn warn_with_lines(heading: &str, lines: &[String]) {
    let test = test_path().unwrap_or_else(|| "seaworthy".to_string());
    let mut text = escaped(&format!("{test}: {heading}")) + "\n";
    for line in lines {
        text += &format!("{}\n", escaped(line));
    }
    // A closed pipe must not fail the test.
    drop(std::io::stderr().write_all(text.as_bytes()));
}

/// Prints a line at once, past the harness.
pub(super) fn print(line: &str) {
    // A closed pipe must not fail the test.
    drop(writeln!(std::io::stderr(), "{}", escaped(line)));
}
