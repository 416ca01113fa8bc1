//! Checks the disk model with storage engines that are known to be correct. Each must keep its commits
//! through kills and power losses, and lose one without syncs.

use super::{assignment, check_each, is_supported, rate, selected};
use crate::builds;
use crate::job::Job;
use crate::program::{Program, array, number};
use crate::tools;
use anyhow::{Context, Result};
use std::fs;
use std::time::Instant;

const STORES: [&str; 3] = ["sqlite", "rocksdb", "redb"];

const SCENARIO: &str = "examples/stores/crashes.json";

/// The number of runs in which a store without syncs must lose a commit.
const RUNS_WITHOUT_SYNCS: u64 = 20;

pub(crate) fn run(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    let names = selected(job, &STORES)?;
    copy_from_cargo(job, "stores-client")?;
    for name in &names {
        build(job, name)?;
    }

    let launcher = vec!["env".into(), assignment("PATH", tools::path_with(&job.temporary(""))?)];
    let program = Program::new(job, &builds::seaworthy(job)?).of_example("stores").through(launcher);
    check_each(job, &names, |name| check(&program, name))
}

/// Puts the server of a store into the temporary directory.
fn build(job: &Job, name: &str) -> Result<()> {
    let (library, header) = match name {
        "sqlite" => ("sqlite3", "/usr/include/sqlite3.h"),
        "rocksdb" => ("rocksdb", "/usr/include/rocksdb/c.h"),
        _ => return copy_from_cargo(job, &format!("{name}-store")),
    };
    tools::file(job, header)?;

    let sources = format!("examples/stores/src/serve.c examples/stores/src/{name}.c");
    let arguments = format!("-O2 -Wall -Wextra -Werror -o $TMP/{name}-store {sources} -l{library}");
    job.run(&mut job.command("cc", &arguments)).map(drop)
}

fn copy_from_cargo(job: &Job, program: &str) -> Result<()> {
    fs::copy(builds::of_stores(job, program)?, job.temporary(program))?;
    Ok(())
}

fn check(program: &Program<'_>, name: &str) -> Result<()> {
    let job = program.job;
    let runs = job.options.seeds.unwrap_or_else(|| job.size.pick([4, 100, 2_000]));
    let start = Instant::now();
    let ran = program.with_node(name).passes(&format!("run {SCENARIO} --seeds 0..{runs}"))?;
    ran.after("PASS ")?;
    job.say(format!("{name}: {runs} runs lose no commit; {}", rate(runs, start.elapsed())));

    let careless = program.with_node(&format!("{name}-no-sync"));
    let report =
        careless.fails(&format!("run {SCENARIO} --seeds 0..{RUNS_WITHOUT_SYNCS} --format json"))?.json()?;
    let broken = &array(&report, "runs")?.last().context("the scenario did not run")?["broken"];
    let losses = number(broken, "stream_consistency").context("no commit is lost without syncs")?;
    job.say(format!("{name} without syncs: {losses} of {RUNS_WITHOUT_SYNCS} runs lose a commit"));
    Ok(())
}
