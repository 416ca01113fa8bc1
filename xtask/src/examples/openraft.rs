//! Checks `examples/openraft`.

use super::REFERENCE;
use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::program::{Program, array, number};
use anyhow::{Result, ensure};
use serde_json::Value;

const FINDINGS: &str = "examples/openraft/findings";

const BUGS: [&str; 8] = [
    "tamper_ack_before_write",
    "tamper_vote_not_persisted",
    "tamper_term_not_persisted",
    "tamper_vote_before_write",
    "tamper_last_entry_forgotten",
    "tamper_replay_skips_entry",
    "tamper_read_without_quorum",
    "tamper_old_configuration_in_snapshot",
];

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = Program::new(job, &builds::example(job, "seaworthy-openraft")?);
    program.shows_findings("openraft")?;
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
        ran.check(ran.lines("PASS").count() == 4, &format!("{name} does not pass all four scenarios"))?;
    }
    let node = program.with_node("openraft");
    node.finds(5_000, &BUGS)?;
    if job.size >= Size::Night {
        program.scenarios("openraft", "scenarios", job.size.pick([1, 1, 20]), 140)?;
        few_random_runs_fail(&node, job.size.pick([500, 500, 100_000]))?;
        tools_work_without_clones(&node)?;
    }
    Ok(())
}

/// The known kinds of failure are broad, so a defect of the adapter could hide among them. This bounds their number.
fn few_random_runs_fail(node: &Program, runs: u64) -> Result<()> {
    node.repeats("fuzz --seed 2 --runs 50 --max-fail 50 --no-capsule")?;
    let report = node.campaign(runs, Some("examples/openraft/fuzz-failures.txt"))?;
    at_most(&report, runs / 30 + 5, runs / 35 + 5)?;
    // `reactive` runs into two of the findings often. The bound is tighter without it.
    let options =
        format!("--runs {} --max-fail {runs} --no-capsule --format json --strategy swarm", runs / 2);
    at_most(&node.run(&format!("fuzz --seed 1 {options}"))?.json()?, runs / 150 + 3, runs / 200 + 2)
}

/// The second bound leaves out snapshots that are confirmed too early, whose rate depends on how many the search draws.
fn at_most(report: &Value, all_max: u64, others_max: u64) -> Result<()> {
    let all = number(report, "failed")?;
    let early = array(report, "failures")?
        .iter()
        .filter(|failure| failure["signature"] == "message_sanity: ack_not_durable");
    let others = all - early.filter_map(|failure| failure["count"].as_u64()).sum::<u64>();
    ensure!(all <= all_max, "{all} runs fail, expected at most {all_max}");
    ensure!(
        others <= others_max,
        "{others} runs fail without confirming a snapshot too early, expected at most {others_max}"
    );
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
