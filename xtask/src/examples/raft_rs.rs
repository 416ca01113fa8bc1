//! Checks `examples/raft-rs`.

use crate::builds;
use crate::job::Job;
use crate::program::{Program, number};
use anyhow::{Result, ensure};

pub(super) fn program<'a>(job: &'a Job) -> Result<Program<'a>> {
    Ok(Program::new(job, &builds::example(job, "seaworthy-raft-rs")?).of_example("raft-rs"))
}

pub(super) fn unguarded<'a>(job: &'a Job) -> Result<Program<'a>> {
    Ok(program(job)?.with_node("raft-rs-unguarded"))
}

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = program(job)?;
    program.scenarios("scenarios", job.size.pick([1, 3, 100]), 275)?;

    let findings = program.shows_findings("raft-rs")?;
    let prevented = program.with_node("raft-rs").prevented_findings("raft-rs")?;
    ensure!(prevented == findings, "a guard does not prevent its finding");

    program.passes("run examples/raft-rs/tests")?;
    program.repeats(&format!("fuzz --seed 2 --runs {}", job.size.pick([20, 300, 300])))?;
    program.campaign(job.size.pick([100, 5_000, 1_000_000]))?;
    program.finds_tamperings(20_000, 11)?;

    program.with_node("raft-rs-blocking").campaign(job.size.pick([50, 500, 5_000]))?;

    let report = unguarded(job)?.campaign(job.size.pick([100, 500, 20_000]))?;
    ensure!(number(&report, "accepted_runs")? > 0, "the search finds nothing without the guards");
    unguarded(job)?.finds_tamperings(20_000, 11)
}
