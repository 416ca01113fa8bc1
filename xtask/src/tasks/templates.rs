//! Builds the packages of `init --adapter` and `init --library` as a user does, and times the adapters.

use crate::builds;
use crate::job::{Job, read, write};
use crate::processor_time;
use crate::program::Program;
use anyhow::{Result, ensure};
use std::env::consts::EXE_SUFFIX;
use std::path::PathBuf;

const RUNS: u64 = 2_000;

/// The fewest runs that a template may make in a second of processor time.
const RATE_MIN: u128 = 100;

pub(crate) fn run(job: &Job) -> Result<()> {
    for template in ["rust", "tokio"] {
        let program = build(job, template)?;
        program.passes("check-node")?;
        program.repeats("fuzz --seed 2 --runs 1000")?;

        let before = processor_time::of_ended_children()?;
        program.passes(&format!("fuzz --seed 1 --runs {RUNS} --jobs 1"))?;
        let time = processor_time::of_ended_children()? - before;
        let rate = u128::from(RUNS) * 1000 / time.as_millis().max(1);
        job.note(&format!("--adapter {template}: {rate} runs per processor second; 1,000 runs repeat"));
        ensure!(rate >= RATE_MIN, "expected at least {RATE_MIN} runs per processor second");
    }

    let directory = init(job, "--library", "library")?;
    let mut cargo = builds::cargo_in(job, "template-library", "test --quiet");
    job.run(cargo.current_dir(directory).env("PROPTEST_RNG_SEED", "1")).map(drop)
}

/// Writes a package, and returns its directory.
fn init(job: &Job, options: &str, name: &str) -> Result<PathBuf> {
    Program::new(job, &builds::seaworthy(job)?).passes(&format!("init {options} $TMP/{name}"))?;
    let directory = job.temporary(name);
    write(directory.join("Cargo.lock"), read("Cargo.lock")?)?;
    Ok(directory)
}

/// Writes the package of an adapter, runs its test, and returns its release build.
fn build<'a>(job: &'a Job<'a>, template: &str) -> Result<Program<'a>> {
    let directory = init(job, &format!("--adapter {template}"), template)?;

    if template == "tokio" {
        // Users get the latest tokio, and we rely on its unstable hooks.
        job.run(job.command("cargo", "update --quiet tokio").current_dir(&directory))?;
    }

    let target = format!("template-{template}");
    for arguments in ["build --quiet --release", "test --quiet --release"] {
        let mut cargo = builds::cargo_in(job, &target, arguments);
        job.run(cargo.current_dir(&directory).env_remove("RUSTFLAGS"))?;
    }
    Ok(Program::new(job, &builds::side_target(&target).join(format!("release/my-raft{EXE_SUFFIX}"))))
}
