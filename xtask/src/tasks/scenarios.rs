//! The example scenarios with many seeds, and the same digests from different builds.

use crate::builds;
use crate::job::Job;
use crate::program::{Program, same};
use anyhow::{Context, Result};

pub(crate) fn many_seeds(job: &Job) -> Result<()> {
    let seeds = job.size.pick([2, 100, 1_000]);
    let arguments = format!("run scenarios --seeds 0..{seeds} --check-steps");
    let ran = Program::new(job, builds::sized(job)?).passes(&arguments)?;
    job.say(format!("{} scenarios pass with {seeds} seeds", ran.lines("PASS").count()));
    Ok(())
}

/// The tests compare the gate's build with the committed digests, so these hold for the release too.
pub(crate) fn determinism(job: &Job) -> Result<()> {
    let program = Program::new(job, builds::sized(job)?);
    let arguments = format!("run scenarios --seeds 0..{}", job.size.pick([1, 30, 100]));
    let optimised = program.repeats(&arguments)?;
    let gate = Program::new(job, builds::gate(job)?).passes(&format!("{arguments} -v"))?;
    same(&optimised.stdout, &gate.stdout).context("the gate's build gives other digests")?;
    job.say("the gate's build gives the same digests");
    let runs = job.size.pick([100, 10_000, 100_000]);
    let campaign = program.repeats(&format!("fuzz --seed 2 --runs {runs} --format json"))?;
    campaign.check(campaign.code == Some(0), "the correct node fails")
}
