//! Checks `examples/openraft`.

use super::REFERENCE;
use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::program::Program;
use anyhow::{Result, ensure};

const FINDINGS: &str = "examples/openraft/findings";

pub(super) fn program<'a>(job: &'a Job) -> Result<Program<'a>> {
    Ok(Program::new(job, &builds::example(job, "seaworthy-openraft")?).of_example("openraft"))
}

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = program(job)?;
    let findings = program.shows_findings("openraft")?;
    // Unequal election timeouts and early confirmations of reads have no guard, and one scenario needs a
    // leader that is restored.
    let prevented = program.with_node("openraft").prevented_findings("openraft")?;
    ensure!(prevented + 3 == findings, "a guard does not prevent its finding");

    // Any step can violate `expectation`. These findings must get as far as their last one.
    for (finding, text) in [
        ("transfer_never_ends", "it is transferring"),
        ("deaf_leader_blocks_elections", "within 30s"),
        ("entries_after_a_snapshot_stay_unapplied", "the applied index of node 2 is 2"),
    ] {
        program.run(&format!("run {FINDINGS}/{finding}.json --format json"))?.prints(text)?;
    }

    for name in ["openraft-ticks", "openraft"] {
        let arguments = format!(
            "run {REFERENCE} examples/openraft/scenarios --seeds 0..{}",
            job.size.pick([1, 5, 1_000])
        );
        let ran = program.with_node(name).repeats(&arguments)?;
        ran.check(ran.lines("PASS").count() == 6, &format!("{name} does not pass all six scenarios"))?;
    }

    let node = program.with_node("openraft");
    // With this seed, one follower gets snapshot after snapshot. Its log file must not grow.
    node.passes("run scenarios/mit/snapshot_install_3d.json --seed 3")?;
    node.finds_tamperings(5_000, 9)?;
    if job.size >= Size::Night {
        program.scenarios("scenarios", job.size.pick([1, 1, 20]), 256)?;
        node.repeats("fuzz --seed 2 --runs 50")?;
        node.campaign(job.size.pick([500, 500, 100_000]))?;
        let unguarded = program.with_node("openraft-unguarded");
        unguarded.campaign(job.size.pick([200, 200, 2_000]))?;
        tools_work_without_clones(&unguarded)?;
    }
    Ok(())
}

/// Shrinking, explaining and debugging work, although the node cannot be cloned.
fn tools_work_without_clones(node: &Program) -> Result<()> {
    let found = node.fails(
        "fuzz --seed 1 --runs 100 --jobs 1 --mutation tamper_vote_before_write --capsules $TMP/capsules",
    )?;
    found.prints(", shrunk from a run of ")?;
    node.run(&format!("explain -v {}", node.capsule_in("capsules")?))?.after("Point of no return")?;
    let arguments = format!("debug {FINDINGS}/lease_read_after_follower_restart.json");
    let debugged = node.attempt(&arguments, "continue\nback 20\ncontinue\n")?;
    let reached = debugged.stdout.lines().filter(|line| line.contains(" read_safety: node 0 ")).count();
    debugged.check(
        matches!(debugged.code, Some(0 | 1)) && reached == 2,
        "the debugger does not reach the violation twice",
    )
}
