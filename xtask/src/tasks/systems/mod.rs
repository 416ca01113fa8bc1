//! Checks other systems from Linux on x86-64. docs/install.md says what each check shows.

mod minimal_root;
mod wine;

pub(crate) use minimal_root::run as minimal_root;
pub(crate) use wine::run as wine;

use crate::builds;
use crate::job::Job;
use crate::tools;
use anyhow::{Result, ensure};
use std::path::PathBuf;
use std::process::Command;

const ARM: &str = "aarch64-unknown-linux-gnu";
const MACOS: &str = "aarch64-apple-darwin";
const WINDOWS: &str = "x86_64-pc-windows-msvc";
const MUSL: &str = "x86_64-unknown-linux-musl";

/// The targets whose standard library conda-forge has. For the others, Cargo compiles it.
const PREBUILT: [&str; 3] = [ARM, MACOS, WINDOWS];

/// The tests that compare runs with the committed digests. They start no other program.
const DIGEST_TESTS: [&str; 2] = [
    "golden::the_digests_of_twenty_runs_are_unchanged",
    "example_scenarios::every_scenario_gives_the_expected_result_and_the_committed_digests",
];

/// Checks that the program and its tests compile without a warning. It links nothing.
pub(crate) fn cross(job: &Job) -> Result<()> {
    for target in [MACOS, WINDOWS, ARM, MUSL] {
        let mut check = cargo_for(job, target, "check --tests --bins --keep-going")?;
        job.run(check.env("RUSTFLAGS", "-Dwarnings"))?;
    }

    // A team that has this dev-dependency must still be able to compile its other tests everywhere.
    let check = format!("check --tests --all-features --manifest-path {}/Cargo.toml", builds::FOR_OPENRAFT);
    for target in [MACOS, WINDOWS] {
        job.run(cargo_for(job, target, &check)?.env("RUSTFLAGS", "-Dwarnings"))?;
    }
    Ok(())
}

pub(crate) fn arm(job: &Job) -> Result<()> {
    let linker = tools::program(job, "aarch64-linux-gnu-gcc")?;
    let emulator = tools::program(job, "qemu-aarch64")?;
    tools::file(job, "/usr/aarch64-linux-gnu/lib/libc.so")?;

    let mut tests = cargo_for(job, ARM, "test -p seaworthy --test it")?;
    tests.env(setting(ARM, "LINKER"), linker).env(setting(ARM, "RUNNER"), emulator);
    pass_by_name(job, tests.env("QEMU_LD_PREFIX", "/usr/aarch64-linux-gnu"), &DIGEST_TESTS)
}

/// Returns the directory with the programs of a Rust that can build for all these targets.
fn toolchain(job: &Job) -> Result<PathBuf> {
    tools::conda_programs(job, &format!("rust=1.94.0 rust-src rust-std-{}", PREBUILT.join(" rust-std-")))
}

fn cargo_for(job: &Job, target: &str, arguments: &str) -> Result<Command> {
    let arguments = format!("{arguments} --quiet --locked --target {target}");
    let mut cargo = tools::cargo_of(job, &toolchain(job)?, &arguments)?;
    cargo.env("CARGO_TARGET_DIR", builds::side_target("systems"));
    // Build scripts watch this variable, so all targets get it, although only `build-std` needs it.
    cargo.env("RUSTC_BOOTSTRAP", "1");
    if !PREBUILT.contains(&target) {
        cargo.arg("-Zbuild-std");
    }
    Ok(cargo)
}

/// Returns the variable for one of Cargo's settings for a target.
fn setting(target: &str, key: &str) -> String {
    format!("CARGO_TARGET_{}_{key}", target.to_uppercase().replace('-', "_"))
}

/// Runs these tests of one program. Cargo alone would also succeed if one has been renamed.
fn pass_by_name(job: &Job, cargo: &mut Command, tests: &[&str]) -> Result<()> {
    let printed = job.run(cargo.args(["--", "--include-ignored", "--exact"]).args(tests))?;
    ensure!(printed.contains(&format!("ok. {} passed", tests.len())), "not all of {tests:?} have run");
    Ok(())
}
