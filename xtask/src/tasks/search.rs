//! The search finds each injected bug from several seeds, and two builds replay the failures and the
//! capsules.

use crate::builds;
use crate::job::Job;
use crate::program::Program;
use anyhow::{Result, ensure};
use std::sync::Mutex;

pub(crate) fn run(job: &Job) -> Result<()> {
    let programs = [builds::sized(job)?, builds::gate(job)?].map(|path| Program::new(job, path));
    let listed = programs[0].passes("mutations")?;
    let bugs: Vec<&str> =
        listed.stdout.lines().filter_map(|line| Some(line.split_once(" breaks ")?.0.trim())).collect();
    ensure!(bugs.len() >= 78, "only {} injected bugs are listed", bugs.len());

    // One bug for each processor: shrinking and replaying use only one.
    let queue = Mutex::new(bugs.into_iter().step_by(job.size.pick([25, 1, 1])));
    let next = || queue.lock().expect("no search runs under this lock").next();
    std::thread::scope(|scope| {
        let work = || std::iter::from_fn(next).try_for_each(|bug| find(&programs, bug));
        let count = std::thread::available_parallelism().map_or(1, usize::from);
        let workers: Vec<_> = (0..count).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| worker.join().expect("a search does not panic"))
    })?;

    for program in &programs {
        for directory in ["$TMP/capsules", "tests/capsules"] {
            let ran = program.passes(&format!("regress {directory}"))?;
            job.say(format!("{} capsules replay: {directory}", ran.lines("ok").count()));
        }
    }
    Ok(())
}

/// Searches for a bug from the seeds 1 to 5, and shrinks and replays the first failure. The tests search from
/// seed 0.
fn find(programs: &[Program; 2], bug: &str) -> Result<()> {
    let search = |seed: u32, options: &str| {
        programs[0]
            .fails(&format!("--quiet fuzz --seed {seed} --runs 20000 --jobs 1 --mutation {bug} {options}"))
    };
    let found = search(1, "--capsules $TMP/capsules")?;
    for seed in 2..=5 {
        search(seed, "--no-capsule --no-shrink")?;
    }
    for program in programs {
        program.fails(&format!("--quiet {} --view none", found.replay_arguments()?))?;
    }
    programs[0].job.say(format!("{bug}: {}", found.after("minimal reproduction: ").unwrap_or("not shrunk")));
    Ok(())
}
