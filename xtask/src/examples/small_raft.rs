//! Checks `examples/small-raft`, and the commands of docs/your-raft.md.

use crate::builds;
use crate::job::{Job, read};
use crate::program::Program;
use anyhow::{Result, ensure};

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = Program::new(job, &builds::example(job, "small-raft")?);
    program.scenarios("scenarios", job.size.pick([1, 2, 100]), 165)?;
    program.repeats(&format!("fuzz --seed 2 --runs {}", job.size.pick([20, 300, 300])))?;
    program.campaign(job.size.pick([100, 5_000, 100_000]))?;
    program.finds_tamperings(2_000, 9)?;
    program.find(2_000, "retry_applied")?;
    the_bug_is_found_and_reproduced(&program)?;
    an_injected_bug_is_not_blamed(&program)?;
    results_belong_to_one_node(&program)
}

fn the_bug_is_found_and_reproduced(program: &Program) -> Result<()> {
    const NODE: &str = "small-with-bug@1.0";
    let found = program.fails("fuzz --node small-with-bug --seed 1 --runs 1000 --capsules $TMP/capsules")?;
    found
        .check(found.after("FAIL commit_legality ")?.contains(NODE), "the failure does not name the node")?;
    program.run(&found.replay_arguments()?)?.after("  reproduced")?;

    let capsule = program.capsule_in("capsules")?;
    program.run(&format!("replay {capsule}"))?.after("  reproduced")?;
    let report = program.job.temporary(capsule.trim_start_matches("$TMP/")).with_extension("html");
    ensure!(read(report)?.contains(NODE), "the HTML report does not name the node");
    program.passes(&format!("explain {capsule}"))?;
    let debugged = program.attempt(&format!("debug {capsule}"), "step 5\nback 2\nqueue\n")?;
    debugged.check(debugged.code == Some(0), "the debugger fails")?;

    program.passes(&format!("shrink {capsule} --output $TMP/bug.json"))?;
    program.fails("run $TMP/bug.json")?.after("FAIL commit_legality ")?;
    // The steps of the reproduction may be impossible on the correct node, but it breaks no rule.
    let correct = program.run("run $TMP/bug.json --node small")?;
    correct.check(correct.lines("FAIL commit_legality ").count() == 0, "the correct node has the bug too")
}

fn an_injected_bug_is_not_blamed(program: &Program) -> Result<()> {
    let options = "--seed 1 --runs 1000 --capsules $TMP/own --no-shrink --mutation tamper_vote_forgotten";
    program.fails(&format!("fuzz --node small-with-bug {options}"))?.prints("the node's own")?;
    program.fails("regress $TMP/own").map(drop)
}

fn results_belong_to_one_node(program: &Program) -> Result<()> {
    program.passes("fuzz --seed 1 --runs 10 --results $TMP/results")?;
    program.passes("merge $TMP/results")?;
    let refused = program.attempt("fuzz --seed 1 --runs 20 --results $TMP/results --node builtin", "")?;
    refused.prints("node small@1.0 there, builtin here")
}
