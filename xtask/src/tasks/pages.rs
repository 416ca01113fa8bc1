//! The wasm module, and the pages in a browser. The tests themselves are in `tests/wasm` and `tests/browser`.

use crate::builds::{self, Shared};
use crate::job::{Job, files, write};
use crate::options::Size;
use crate::tasks::playground;
use crate::tools;
use anyhow::{Result, ensure};
use std::path::PathBuf;
use std::process::Command;

const SPEED_TEST: &str = "speed.test.mjs";

/// The files with the tests that are chosen by name, and the names of those that the gate runs.
const FILES: [&str; 5] = [
    "tests/browser/editor.test.mjs",
    "tests/browser/explanation.test.mjs",
    "tests/browser/pages.test.mjs",
    "tests/browser/play.test.mjs",
    "tests/browser/playground.test.mjs",
];
const GATE_TESTS: [&str; 12] = [
    "the report has the events of explain",
    "play moves the diagram and the cluster together",
    "a click crashes a node",
    "the diagram has the lanes and arrows of the trace",
    "a violation that was expected is announced in red",
    "each key jumps to the right event",
    "text from a run is never treated as markup",
    "the playground opens with the first lesson",
    "the report of a run is the same as the one from the command line",
    "no other script can run",
    "a search in the lesson with a bug finds the bug",
    "a run has the bug and the seed that were chosen last",
];

/// The tests that also run in Firefox at night.
const FIREFOX_TESTS: [&str; 8] = [
    "the report has the events of explain",
    "play moves the diagram and the cluster together",
    "a click crashes a node",
    "the diagram has the lanes and arrows of the trace",
    "the playground opens with the first lesson",
    "a run has the bug and the seed that were chosen last",
    "a click keeps edits that have not run",
    "after a run or a click the keys control the report",
];

pub(crate) fn wasm(job: &Job) -> Result<()> {
    if job.size == Size::Gate {
        // The crate is no default member, so `cargo test` leaves it out.
        job.cargo(&format!("test --quiet --locked {}", builds::selecting(job, &["seaworthy-playground"])))?;
    }

    let node = tools::program(job, "node")?;
    let mut command = job.command(node, "tests/wasm/check.mjs");
    command.arg(builds::wasm_module(job)?).arg(builds::sized(job)?);
    job.run(command.args((job.size >= Size::Night).then_some("long"))).map(drop)
}

/// Returns Node's test runner, with a browser, its driver and the program at hand.
fn test_runner(job: &Job) -> Result<Command> {
    static DRIVER: Shared<String> = Shared::new();
    let browser = tools::chromium(job)?;
    let npm = tools::program(job, "npm")?;
    DRIVER.get(|| {
        job.run(&mut job.command(npm, "ci --prefix tests/browser --prefer-offline --no-audit --no-fund"))
    })?;
    let mut command = job.command("node", "--test --test-concurrency=1 --test-reporter=tap");
    command.env("SEAWORTHY_BROWSER", browser).env("SEAWORTHY", builds::seaworthy(job)?);
    // The tests leave their pages behind.
    command.env("TMPDIR", job.temporary(""));
    Ok(command)
}

/// Returns the count in a closing line of the test runner, such as `# pass 7`.
fn count(report: &str, what: &str) -> Option<usize> {
    report.lines().rev().find_map(|line| line.strip_prefix(&format!("# {what} "))?.parse().ok())
}

fn run_all(job: &Job, command: &mut Command) -> Result<()> {
    let report = job.run(command)?;
    ensure!(count(&report, "pass") > Some(0) && count(&report, "skipped") == Some(0), "tests were skipped");
    Ok(())
}

/// Runs the tests whose names begin with these texts.
fn run_named(job: &Job, command: &mut Command, names: &[&str]) -> Result<()> {
    command.args(names.iter().map(|name| format!("--test-name-pattern=^{name}")));
    let report = job.run(command.args(FILES))?;
    ensure!(count(&report, "pass") == Some(names.len()), "expected {} tests to run", names.len());
    Ok(())
}

pub(crate) fn browser(job: &Job) -> Result<()> {
    let mut command = test_runner(job)?;
    let page = job.temporary("playground.html");
    write(&page, playground::page(job)?)?;
    command.env("SEAWORTHY_PLAYGROUND", &page);
    if job.size == Size::Gate {
        return run_named(job, &mut command, &GATE_TESTS);
    }

    tools::program(job, "python3")?;
    let tests = files("tests/browser", ".test.mjs")?;
    let is_ours = |file: &&PathBuf| file.parent().is_some_and(|parent| parent.ends_with("tests/browser"));
    run_all(job, command.args(tests.iter().filter(is_ours).filter(|file| !file.ends_with(SPEED_TEST))))?;

    let mut command = test_runner(job)?;
    command.env("SEAWORTHY_PLAYGROUND", &page);
    command.env("SEAWORTHY_BROWSER", tools::program(job, "firefox-esr")?);
    run_named(job, &mut command, &FIREFOX_TESTS)
}

/// Writes the picture of a report that the README shows.
pub(crate) fn picture(job: &Job) -> Result<()> {
    run_all(job, test_runner(job)?.arg("tests/browser/picture.mjs"))
}

pub(crate) fn speed(job: &Job) -> Result<()> {
    let mut command = test_runner(job)?;
    // The limits are those of a desktop computer.
    let slowness = std::env::var_os("SEAWORTHY_BROWSER_SLOW").unwrap_or_else(|| "3".into());
    run_all(job, command.env("SEAWORTHY_BROWSER_SLOW", slowness).arg(format!("tests/browser/{SPEED_TEST}")))
}
