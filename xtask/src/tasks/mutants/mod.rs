//! A benchmark of the checks: how many mechanical mutants of a Raft library the default search detects.
//!
//! One build of the library's example holds all mutants, and the variable `MUTANT` switches one on.
//! CONTRIBUTING.md says how to use the task.

mod build;
mod campaign;
mod mutate;
mod sample;
mod schema;
mod syntax;
#[cfg(test)]
#[cfg(unix)]
mod tests;

use crate::builds;
use crate::job::{Job, read, write};
use crate::tools;
use anyhow::{Context, Result, ensure};
use build::{Mutated, Tree};
use campaign::{Campaign, Stage};
use sample::{Class, Classes, TUNING_SEED, TUNING_SIZE};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Mutex;
use std::thread;

/// The runs that each mutant gets, unless `--runs` says otherwise.
const RUNS: u64 = 500;

/// A library from crates.io that an example runs.
struct Library {
    name: &'static str,
    example: &'static str,
    /// The files in `src` that contain the protocol. Their order decides the numbers of the mutants.
    files: &'static [&'static str],
}

const LIBRARIES: [Library; 2] = [
    Library {
        name: "raft",
        example: "raft-rs",
        files: &[
            "raft.rs",
            "raft_log.rs",
            "log_unstable.rs",
            "raw_node.rs",
            "read_only.rs",
            "tracker.rs",
            "tracker/inflights.rs",
            "tracker/progress.rs",
            "quorum/joint.rs",
            "quorum/majority.rs",
            "confchange/changer.rs",
            "confchange/restore.rs",
        ],
    },
    Library {
        name: "noraft",
        example: "noraft",
        files: &["node.rs", "log.rs", "quorum.rs", "config.rs", "message.rs", "action.rs"],
    },
];

impl Library {
    fn package(&self) -> String {
        format!("seaworthy-{}", self.example)
    }

    fn classes(&self) -> Result<Classes> {
        let path = format!("examples/{}/mutants.tsv", self.example);
        Classes::parse(&read(&path)?).context(path)
    }
}

/// Measures each library that `--only` selects.
pub(crate) fn run(job: &Job) -> Result<()> {
    if !cfg!(target_os = "linux") {
        job.skip("the limits of a mutant need Linux");
        return Ok(());
    }
    for name in &job.options.only {
        ensure!(LIBRARIES.iter().any(|library| library.name == name), "there is no library `{name}`");
    }
    ensure!(job.options.mutant.is_empty() || job.options.only.len() == 1, "--mutant needs one --only");
    tools::program(job, "protoc")?;

    let directory = job.options.output.clone().unwrap_or_else(|| builds::side_target("mutants"));
    let tree = Tree::select(job, &directory)?;
    for library in LIBRARIES.iter().filter(|library| job.options.selects(library.name)) {
        measure(job, library, &tree, &directory).context(library.name)?;
    }
    Ok(())
}

fn measure(job: &Job, library: &Library, tree: &Tree, directory: &Path) -> Result<()> {
    let classes = library.classes()?;
    let mut mutated = Mutated::new(job, library, directory)?;
    let program = mutated.build(job, tree)?;
    let all = mutated.numbers();
    job.say(format!("{} has {} mutants; MUTANT=N switches one on", program.display(), all.len()));

    let sample = select(job, &all)?;
    let project = tree.sources.join("examples").join(library.example).join("seaworthy.toml");
    let campaign = Campaign::new(job, &program, &project, job.options.runs.unwrap_or(RUNS))?;
    let stages = try_all(&campaign, &sample)?;

    let mut rows = String::new();
    for (number, stage) in &stages {
        let class = classes.of(*number);
        let row = format!("{number}\t{}\t{}\t{stage}", mutated.schema.mutants[*number], class.name());
        rows += &format!("{row}\n");
        // A harmless mutant that fails is a false alarm, or has the wrong class.
        if matches!(stage, Stage::Detected(_)) == (class == Class::Harmless) {
            job.say(row);
        }
    }

    let table = tree.results.join(format!("{}.tsv", library.name));
    write(&table, rows)?;
    job.say(format!("{} has the result of each mutant", table.display()));
    job.note(&format!("{}: detected {}", library.name, shares(&stages, &classes)));
    Ok(())
}

/// Returns the mutants of `--mutant`, or else a sample.
fn select(job: &Job, all: &[usize]) -> Result<Vec<usize>> {
    let options = job.options;
    if options.mutant.is_empty() {
        let seed = options.seed.unwrap_or(TUNING_SEED);
        let sample = sample::draw(all, seed, options.sample.unwrap_or(TUNING_SIZE));
        ensure!(!sample.is_empty(), "the samples of lower seeds leave no mutant for the seed {seed}");
        return Ok(sample);
    }

    for number in &options.mutant {
        ensure!(all.contains(number), "there is no mutant {number}");
    }
    Ok(options.mutant.clone())
}

/// Tries mutants on all processors.
fn try_all(campaign: &Campaign<'_>, numbers: &[usize]) -> Result<BTreeMap<usize, Stage>> {
    let waiting = Mutex::new(numbers.iter().copied());
    let next = || waiting.lock().expect("taking a number does not panic").next();
    let work = || -> Result<Vec<_>> {
        std::iter::from_fn(next).map(|number| Ok((number, campaign.try_mutant(number)?))).collect()
    };

    let processors = thread::available_parallelism()?.get();
    thread::scope(|scope| {
        let mut stages = BTreeMap::new();
        for worker in Vec::from_iter((0..processors).map(|_| scope.spawn(work))) {
            stages.extend(worker.join().expect("a worker does not panic")?);
        }
        Ok(stages)
    })
}

/// Says how many mutants of each class are detected.
fn shares(stages: &BTreeMap<usize, Stage>, classes: &Classes) -> String {
    let share = |class: Class| {
        let members = stages.iter().filter(|(number, _)| classes.of(**number) == class);
        let count = members.clone().count();
        let detected = members.filter(|(_, stage)| matches!(stage, Stage::Detected(_))).count();
        let percent = (100 * detected).checked_div(count).map(|percent| format!(" ({percent} %)"));
        format!("{detected} of {count} {}{}", class.name(), percent.unwrap_or_default())
    };
    Class::ALL.map(share).join(", ")
}
