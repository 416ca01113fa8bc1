//! Checks `examples/noraft`.

use super::REFERENCE;
use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::program::Program;
use anyhow::Result;

/// The scenarios of what is legal but unusual, each with the rule of its note.
const NOTES: [(&str, &str); 3] = [
    ("leader_as_vote", "vote_after_sent_vote"),
    ("early_joint_configuration", "change_before_commit"),
    ("late_truncation", "leader_dropped_entries"),
];

pub(super) fn program<'a>(job: &'a Job) -> Result<Program<'a>> {
    Ok(Program::new(job, &builds::example(job, "seaworthy-noraft")?).of_example("noraft"))
}

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = program(job)?;
    program.shows_findings("noraft")?;
    program.passes("run examples/noraft/scenarios")?.prints("4 scenarios passed")?;

    for (scenario, rule) in NOTES {
        let run = format!("run examples/noraft/scenarios/{scenario}.json --view none");
        program.passes(&run)?.prints(&format!("note {rule} "))?;
        program.fails(&format!("{run} --strict --format json"))?.prints(rule)?;
    }

    program
        .repeats(&format!("run {REFERENCE} --seeds 0..{}", job.size.pick([1, 5, 1_000])))?
        .prints("PASS")?;
    program.finds_tamperings(5_000, 10)?;
    program.campaign(job.size.pick([50, 5_000, 100_000]))?;
    if job.size >= Size::Night {
        program.scenarios("scenarios", job.size.pick([1, 1, 20]), 215)?;
        program.repeats("fuzz --seed 2 --runs 200")?;
    }
    Ok(())
}
