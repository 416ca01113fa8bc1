//! The package of `init --client rust` builds, and passes `check-node`. The test of `init --server NAME
//! --proptest` passes clippy. They are too large for the gate.

use super::is_supported;
use crate::builds;
use crate::job::{Job, read, write};
use crate::program::Program;
use crate::tasks::lints;
use anyhow::{Context, Result};
use std::fs;

pub(crate) fn run(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    job.run(&mut job.command("cc", "-O1 -o $TMP/store tests/it/servers/store.c"))?;
    let program = Program::new(job, &builds::seaworthy(job)?);
    program.passes("init $TMP/ --server store --client rust")?;
    adapt_server_config(job)?;

    let cargo = |subcommand: &str| {
        let arguments = format!("{subcommand} --quiet --manifest-path $TMP/seaworthy/Cargo.toml");
        builds::cargo_in(job, "rust-client", &arguments)
    };
    lints::deny_warnings(job, cargo("clippy"))?;
    job.run(&mut cargo("build --release"))?;

    let directory = job.temporary("seaworthy/target/release");
    fs::create_dir_all(&directory)?;
    fs::copy(builds::side_target("rust-client").join("release/client"), directory.join("client"))?;
    program.passes("check-node --project $TMP/seaworthy.toml")?.prints("PASS restart")?;

    lint_test(job, &program)
}

/// Writes the test into a new package, with the lines that `init` prints for its manifest.
fn lint_test(job: &Job, program: &Program<'_>) -> Result<()> {
    let manifest = job.temporary("team/Cargo.toml");
    let package = "[workspace]\n[package]\nname = \"store\"\nedition = \"2024\"\n";
    fs::create_dir_all(job.temporary("team/src"))?;
    write(job.temporary("team/src/main.rs"), "fn main() {}\n")?;
    write(&manifest, package)?;

    let printed = program.passes("init $TMP/team --server store --proptest")?.stdout;
    let lines = printed.lines().skip_while(|line| *line != "[dev-dependencies]");
    let lines: Vec<&str> = lines.take_while(|line| !line.is_empty()).collect();
    let profile = read(job.temporary("team/.seaworthy/profile.toml"))?;
    write(&manifest, format!("{package}{}{profile}", lines.join("\n")))?;

    let arguments = "clippy --quiet --manifest-path $TMP/team/Cargo.toml";
    lints::deny_warnings(job, builds::cargo_in(job, "rust-client", arguments))
}

/// Gives the server configuration the command line of the store, which has one node.
fn adapt_server_config(job: &Job) -> Result<()> {
    let file = job.temporary("seaworthy.toml");
    let config = read(&file)?.replace("sizes = [3]", "sizes = [1]");
    let (before, rest) = config.split_once("arguments = [").context("the server has no arguments")?;
    let (_, after) = rest.split_once("\n]").context("the arguments do not end")?;
    let own = "arguments = ['serve', '/', 'on']\nbefore = [['store', 'format', '/']]";
    write(&file, format!("{before}{own}{after}"))
}
