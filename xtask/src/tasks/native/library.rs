//! Checks `seaworthy-library`: the test that `init --library` writes, and the bridge for Maelstrom's nodes.

use super::{assignment, is_supported};
use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::program::Program;
use crate::tools;
use anyhow::{Context, Result, ensure};

const PACKAGES: &[&str] = &["library-test", "maelstrom-bridge", "seaworthy-library"];

/// The bugs in the template's Raft that its search must find.
const BUGS: [&str; 4] = ["log_not_synced", "vote_forgotten", "truncates_at_late_message", "half_commits"];

pub(crate) fn run(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    let selection = builds::selecting(job, PACKAGES);
    job.cargo(&format!("test --quiet --locked {selection}"))?;
    if job.size >= Size::Night {
        search_template(job, &selection)?;
    }
    check_maelstrom(job, &selection)
}

/// Searches the template's Raft without a bug, and with each.
fn search_template(job: &Job, selection: &str) -> Result<()> {
    let search = || {
        let test = "--test simulation -- --ignored the_search_finds_no_failure";
        let mut command = job.command("cargo", &format!("test --quiet --locked {selection} {test}"));
        command.env("PROPTEST_RNG_SEED", "1").env("SEAWORTHY_SHRINK", "0");
        command
    };

    job.run(&mut search())?;
    for bug in BUGS {
        let printed = search().env("BUG", bug).output()?.stdout;
        ensure!(String::from_utf8_lossy(&printed).contains("replay: "), "the search has missed `{bug}`");
    }
    Ok(())
}

fn check_maelstrom(job: &Job, selection: &str) -> Result<()> {
    tools::program(job, "python3")?;
    let bridge = builds::build(job, &format!("build {selection}"))?.program("maelstrom-bridge")?;
    let path = tools::path_with(bridge.parent().context("a program is in a directory")?)?;
    let launcher = vec!["env".into(), assignment("PATH", path)];
    let program = Program::new(job, &builds::seaworthy(job)?).of_example("maelstrom").through(launcher);

    program.passes("check-node")?.prints("leaves out the faults of the kind `crashes`")?;
    let scenario = "run examples/maelstrom/late_append.json --view none";
    program.repeats(scenario)?;
    program.fails(&format!("{scenario} --mutation truncates"))?.prints("FAIL linearizability")?;
    if job.size >= Size::Night {
        program.passes("fuzz --seed 1 --runs 16")?.prints("were left out: crashes")?;
        program.fails("fuzz --seed 1 --runs 40 --mutation truncates --no-capsule")?;
    }
    Ok(())
}
