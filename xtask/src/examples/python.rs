//! Checks `examples/python`.

use super::REFERENCE;
use crate::builds;
use crate::job::{Job, files, root};
use crate::options::Size;
use crate::program::Program;
use crate::tools;
use anyhow::{Result, ensure};

pub(crate) fn check(job: &Job) -> Result<()> {
    tools::program(job, "python3")?;
    let program = Program::new(job, &builds::seaworthy(job)?);
    let fixed = program.with_node_command("python3 examples/python/raft.py --fixed");
    let mut some = String::from("scenarios/eliben scenarios/kv scenarios/tour");
    for path in files("scenarios", ".json")? {
        let path = path.strip_prefix(root())?.to_string_lossy();
        if path.starts_with("scenarios/leader_") {
            some += &format!(" {path}");
        }
    }
    match job.size {
        Size::Gate => fixed.scenarios(REFERENCE, 2, 1)?,
        Size::Night => fixed.scenarios(&some, 1, 55)?,
        Size::Full => fixed.scenarios("scenarios", 1, 170)?,
    };
    fixed.repeats(&format!("fuzz --seed 2 --runs {}", job.size.pick([2, 5, 5])))?;
    fixed.campaign(job.size.pick([5, 50, 1_000]))?;
    fixed.finds_tamperings(200, 9)?;
    ensure!(fixed.prevented_findings("python")? > 0, "--fixed has the bug too");

    let faulty = program.with_node_command("python3 examples/python/raft.py");
    faulty.shows_findings("python")?;
    if job.size >= Size::Night {
        the_bug_is_found_and_shrunk(&faulty)?;
    }
    Ok(())
}

fn the_bug_is_found_and_shrunk(faulty: &Program) -> Result<()> {
    let found = faulty.fails("fuzz --seed 1 --runs 200 --jobs 1 --capsules $TMP/capsules --format json")?;
    let messages = found.json()?["runs"][0]["capsule"]["story"]["size"]["deliveries"].as_u64();
    found
        .check(messages.is_some_and(|count| count < 20), "the bug is not shrunk to fewer than 20 messages")?;
    let capsule = faulty.capsule_in("capsules")?;
    faulty.run(&format!("replay {capsule}"))?.after("  reproduced")?;
    let debugged = faulty.attempt(&format!("debug {capsule}"), "step 8\nback 3\nstep 2\n")?;
    debugged.check(debugged.code == Some(0), "the debugger fails")
}
