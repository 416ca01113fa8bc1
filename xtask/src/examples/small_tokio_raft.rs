//! Checks `seaworthy-tokio`, and the Raft of `init --adapter tokio` in `examples/small-tokio-raft`.

use crate::artifacts::Artifacts;
use crate::job::{Job, output};
use crate::options::Size;
use crate::program::Program;
use crate::tasks::{lints, one_build};
use crate::{builds, tokio_flag};
use anyhow::Result;

/// The nodes of `shapes.rs` that have no bug.
const CORRECT_SHAPES: [&str; 9] = [
    "by-names",
    "no-status",
    "no-term",
    "only-commands",
    "no-status-only-commands",
    "undescribed",
    "shows-nothing",
    "group-commit",
    "closure",
];

/// Runs in which a leader gets a late vote before its acknowledgements, or is elected again after a commit.
const HIDDEN_COMMITS: [(&str, &str); 2] =
    [("only-commands", "0xebc97cb649b0746b"), ("no-status-only-commands", "0xebcf5fd201ea8010")];

pub(crate) fn check(job: &Job) -> Result<()> {
    let build = "build --message-format=json-render-diagnostics";
    let built = Artifacts::parse(&output(&mut tokio_flag::cargo(job, build)?)?);
    if job.size == Size::Gate {
        one_build::check_shared(builds::slow_tier(job)?, &built, "the packages on tokio")?;
        lints::deny_warnings(job, tokio_flag::cargo(job, "clippy --quiet")?)?;
    }
    let tiers: &[&str] = if job.size == Size::Gate { &[] } else { &["--", "--include-ignored"] };
    job.run(tokio_flag::cargo(job, "test --quiet")?.args(tiers))?;

    let program = Program::new(job, &built.program("small-tokio-raft")?);
    if job.size == Size::Gate {
        program.passes("check-node")?;
    } else {
        program.scenarios("scenarios", job.size.pick([1, 2, 20]), 100)?;
        program.finds_tamperings(2_000, 9)?;
    }
    let unseeded = program.fails("check-node --node unseeded")?;
    unseeded.after("mistake: not_deterministic")?;
    unseeded.prints("seaworthy_tokio::random()")?;

    program.repeats(&format!("fuzz --seed 2 --runs {}", job.size.pick([10, 1_000, 1_000])))?;
    program.campaign(job.size.pick([30, 3_000, 50_000]))?;
    the_bug_is_found_and_reproduced(&program)?;
    correct_shapes_pass(&program)?;
    wrong_shapes_get_their_verdicts(&program)
}

fn correct_shapes_pass(program: &Program) -> Result<()> {
    for shape in CORRECT_SHAPES {
        let program = program.with_node(shape);
        program.passes("check-node")?;
        program.passes(&format!("fuzz --seed 1 --runs {}", program.job.size.pick([10, 1_000, 10_000])))?;
        if program.job.size > Size::Gate {
            program.passes("run example:all --view none")?;
        }
    }
    for (shape, seed) in HIDDEN_COMMITS {
        program.passes(&format!("replay {seed} --node {shape}"))?;
    }
    Ok(())
}

fn wrong_shapes_get_their_verdicts(program: &Program) -> Result<()> {
    let search = "fuzz --seed 1 --runs 50 --no-shrink --no-capsule --node";
    for (shape, property) in [("unawaited-closure", "message_sanity"), ("join-error", "no_panic")] {
        let found = program.fails(&format!("{search} {shape}"))?;
        found.prints(&format!("FAIL {property}"))?;
        program.run(&found.replay_arguments()?)?.after("  reproduced")?;
    }

    // The simulator waits for ten seconds before it gives up.
    if program.job.size > Size::Gate {
        let limited = program.run("run example:leader_disconnect_reconnect_5 --node waiting-closure")?;
        limited.prints("must not wait for a task")?;
        limited.check(limited.code == Some(3), "a limit of the simulator has given a verdict")?;
    }
    Ok(())
}

fn the_bug_is_found_and_reproduced(program: &Program) -> Result<()> {
    // Shrinking takes too long with an unoptimised tokio.
    let shrinking = program.job.size.pick(["--no-shrink", "", ""]);
    let options = format!("--seed 1 --runs 1000 --capsules $TMP/capsules {shrinking}");
    let found = program.fails(&format!("fuzz --node small-tokio-with-bug {options}"))?;
    program.run(&found.replay_arguments()?)?.after("  reproduced")?;

    let capsule = program.capsule_in("capsules")?;
    program.run(&format!("replay {capsule}"))?.after("  reproduced")?;
    program.passes(&format!("explain {capsule}"))?;
    let debugged = program.attempt(&format!("debug {capsule}"), "step 5\nback 2\nqueue\n")?;
    debugged.check(debugged.code == Some(0), "the debugger fails")
}
