//! Runs unchanged Linux programs in the simulator: the servers of `examples/native` and `examples/stores`.

mod findings;
mod go_tests;
mod known_bugs;
mod library;
mod packages;
mod repeat;
mod rust_client;
mod stores;

use super::lints;
use crate::builds;
use crate::job::{Job, files, output, root};
use crate::program::{Program, number};
use crate::tools;
use anyhow::{Context, Result, ensure};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::Path;
use std::time::Duration;

pub(crate) use findings::run as findings;
pub(crate) use go_tests::run as go_tests;
pub(crate) use known_bugs::{check_scenarios as known_scenarios, measure as known_bugs};
pub(crate) use library::run as library;
pub(crate) use repeat::run as servers;
pub(crate) use rust_client::run as rust_client;
pub(crate) use stores::run as stores;

/// Lints the store on openraft, searches it for failures, and runs its own tests with and without its bugs.
pub(crate) fn openraft_store(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    lints::deny_warnings(job, builds::cargo_for_openraft_store(job, "clippy"))?;

    let copy = job.temporary("");
    copy_examples(job, &copy)?;
    packages::get(job, "openraft")?.copy_to(job, &copy)?;
    let program = Program::new(job, &builds::seaworthy(job)?);
    let project = format!("--project $TMP/{}/seaworthy.toml", builds::OPENRAFT_STORE);
    program.passes(&format!("check-node {project}"))?;

    let runs = job.size.pick([1, 20, 200]);
    let ran = program.run(&format!("fuzz {project} --seed 1 --runs {runs} --no-capsule --format json"))?;
    let report = ran.json()?;
    ensure!(
        ran.code == Some(0),
        "the store fails: {}\nreplay: {}",
        report["failures"],
        report["runs"][0]["replay"]
    );
    ran.check(number(&report, "runs_done")? == runs, &format!("the campaign did not make {runs} runs"))?;
    job.say(format!("check-node and {runs} random runs pass"));

    let mut tests = builds::cargo_for_openraft_store(job, "test");
    job.run(tests.env("PROPTEST_CASES", runs.to_string()))?;
    for scenario in files(format!("{}/scenarios", builds::OPENRAFT_STORE), ".json")? {
        shows_its_bug(job, &scenario)?;
    }
    Ok(())
}

/// Checks that a scenario of the store fails with the bug of its name.
fn shows_its_bug(job: &Job, scenario: &Path) -> Result<()> {
    let bug = scenario.file_stem().context("a file has a name")?;
    let mut test = builds::cargo_for_openraft_store(job, "test");
    test.args(["--test", "simulation", "the_scenarios_pass"]);
    let ran = test.env("BUG", bug).env("SEAWORTHY_FILE", root().join(scenario)).output()?;

    let printed = String::from_utf8_lossy(&ran.stdout);
    let finding = printed.lines().find(|line| line.starts_with("FAIL "));
    job.say(finding.with_context(|| format!("{} does not fail:\n{printed}", scenario.display()))?);
    Ok(())
}

/// Lints and tests the crate for applications on openraft.
pub(crate) fn for_openraft(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    let cargo = |arguments: &str| builds::cargo_for_openraft_crate(job, arguments);

    // The gate lints both features together.
    for feature in ["v0_9", "v0_10"] {
        lints::deny_warnings(job, cargo(&format!("clippy --features {feature}")))?;
    }
    let cases = job.size.pick([1, 20, 500]).to_string();
    let test = |arguments: &str| {
        let mut command = cargo(&format!("test --all-features {arguments}"));
        job.run(command.env("PROPTEST_CASES", &cases).env("PROPTEST_RNG_SEED", "1")).map(drop)
    };
    test("")?;
    // On 0.9, a feature of openraft chooses the kind of leader id.
    test("--features openraft_0_9/single-term-leader --test stores on_0_9::")
}

/// Returns whether this system runs native servers. If not, notes that the task is skipped.
fn is_supported(job: &Job) -> bool {
    let is_supported = cfg!(all(target_os = "linux", target_arch = "x86_64"));
    if !is_supported {
        job.skip("native servers need Linux on x86-64");
    }
    is_supported
}

/// Returns the servers that `--only` selects.
fn selected<'a>(job: &Job, names: &[&'a str]) -> Result<Vec<&'a str>> {
    let selected: Vec<&str> = names.iter().copied().filter(|name| job.options.selects(name)).collect();
    ensure!(!selected.is_empty(), "--only names none of {}", names.join(", "));
    Ok(selected)
}

/// Checks every server, also after a failure.
fn check_each(job: &Job, names: &[&str], check: impl Fn(&str) -> Result<()>) -> Result<()> {
    let mut failed = Vec::new();
    for name in names {
        if let Err(error) = check(name) {
            job.say(format!("{name}: {error:#}"));
            failed.push(*name);
        }
    }
    ensure!(failed.is_empty(), "failed: {}", failed.join(", "));
    Ok(())
}

/// Copies the project files and clients of `examples/native` to the same paths below another root.
fn copy_examples(job: &Job, copy: &Path) -> Result<()> {
    // The simulator takes Python from the system, not from `PATH`.
    tools::file(job, "/usr/bin/python3")?;

    // Without the build that a user may have in the example's directory.
    let archive = "--create --file $TMP/examples.tar --exclude target examples/native templates/server";
    output(&mut job.command("tar", archive))?;
    fs::create_dir_all(copy)?;
    output(job.command("tar", "--extract --file $TMP/examples.tar --directory").arg(copy)).map(drop)
}

/// Returns `NAME=VALUE`, for `env`.
fn assignment(name: &str, value: impl AsRef<OsStr>) -> OsString {
    let mut assignment = OsString::from(format!("{name}="));
    assignment.push(value);
    assignment
}

/// Returns the rate of runs, in wall time.
fn rate(runs: u64, time: Duration) -> String {
    format!("{:.1} runs a minute", runs as f64 * 60.0 / time.as_secs_f64())
}
