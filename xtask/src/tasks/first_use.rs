//! The three jobs of the README, with an installed program and outside the checkout.

use crate::builds::without_optimisation;
use crate::job::{Job, output, read, root, write};
use crate::program::same;
use anyhow::{Context, Result, ensure};
use std::path::Path;
use std::process::Command;

/// Runs a scenario file, searches with proptest, and replays the failures of both kinds of search.
pub(crate) fn three_jobs(job: &Job, program: &Path) -> Result<()> {
    let directory = job.temporary("first-use");
    std::fs::create_dir(&directory)?;
    let seaworthy = |arguments: &str| {
        let mut command = job.command(program, arguments);
        command.current_dir(&directory);
        command
    };

    output(&mut seaworthy("init"))?;
    let printed = output(&mut seaworthy("run scenarios/first.jsonc"))?;
    ensure!(printed.contains("\nPASS first "), "the first scenario does not pass:\n{printed}");

    let found = failure(&mut seaworthy("fuzz --seed 1 --mutation vote_not_persisted --no-shrink"))?;
    let (_, arguments) = replay_line(&found)?.rsplit_once(" replay ").context("the line does not replay")?;
    let replayed = failure(&mut seaworthy(&format!("replay {arguments}")))?;
    ensure!(replayed.contains("reproduced: the digest is the same"), "the seed does not replay:\n{replayed}");

    output(&mut seaworthy("init --proptest"))?;
    property_test(job, &directory.join("raft-tests"))?;
    job.say(format!("{} does the three jobs of the README", program.display()));
    Ok(())
}

fn property_test(job: &Job, package: &Path) -> Result<()> {
    let manifest = read(package.join("Cargo.toml"))?;
    let checkout = format!("path = {}", serde_json::json!(root()));
    ensure!(!manifest.contains(&checkout), "the package uses the checkout:\n{manifest}");
    // The same versions of other crates, so that they are compiled once.
    write(package.join("Cargo.lock"), read("Cargo.lock")?)?;

    let paste = |line: &str| {
        let mut shell = if cfg!(windows) { job.command("pwsh", "-Command") } else { job.command("sh", "-c") };
        without_optimisation(shell.arg(line)).current_dir(package).env("PWD", package);
        shell
    };
    output(paste("cargo test").env("PROPTEST_CASES", "20"))?;
    let found = failure(paste("cargo test").env("BUG", "vote_not_persisted"))?;
    let replayed = failure(&mut paste(replay_line(&found)?))?;
    same(replay_line(&found)?, replay_line(&replayed)?)
}

/// Runs a command that must report a violation, and returns its standard output.
pub(super) fn failure(command: &mut Command) -> Result<String> {
    let result = command.output()?;
    let [printed, errors] = [&result.stdout, &result.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    ensure!(!result.status.success() && printed.contains("FAIL "), "expected a failure:\n{printed}{errors}");
    Ok(printed.into_owned())
}

pub(super) fn replay_line(printed: &str) -> Result<&str> {
    let line = printed.lines().find_map(|line| line.strip_prefix("replay: "));
    line.with_context(|| format!("there is no replay line:\n{printed}"))
}
