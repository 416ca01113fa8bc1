//! A benchmark with known answers: how soon the default search finds published bugs of released servers.
//!
//! Each campaign has a folder with its program, its examples, its results and their times. A folder that is
//! complete is only scored again. `README.md` has the table, and says how each entry is recognised.

mod campaign;
mod causes;
mod entries;
mod run;
mod score;
#[cfg(test)]
mod tests;

use super::{assignment, check_each, copy_examples, is_supported, packages, selected};
use crate::builds;
use crate::job::{Job, output, read, root, write};
use crate::options::Size;
use crate::program::Program;
use crate::tools::{self, Missing};
use anyhow::{Context, Result, bail, ensure};
use campaign::{Campaign, FailedRun};
use entries::{Entry, VERSIONS, Version};
use run::Run;
use score::{PAGE, Score, TABLE_HEAD, with_times};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::time::Duration;

/// The name of the program in a campaign's folder. Only the same build can replay the campaign's runs.
const PROGRAM: &str = "seaworthy";

/// The number of seeds with which a scenario is tried.
const SEEDS_MAX: u64 = 20;

/// Runs and scores a campaign for each version, and prints the table. With the usual seed, length and
/// program, it also writes the times to `README.md`.
pub(crate) fn measure(job: &Job) -> Result<()> {
    let rows = RefCell::new(vec![TABLE_HEAD.to_string()]);
    let result = for_each_version(job, |version| {
        rows.borrow_mut().extend(measure_version(job, version)?);
        Ok(())
    });
    let rows = rows.into_inner();
    job.say(rows.join("\n"));

    let options = &job.options;
    if options.seed.is_none() && options.minutes.is_none() && options.built.is_none() {
        write(PAGE, with_times(&read(PAGE)?, &rows))?;
    }
    result
}

/// Checks that each scenario shows its own bug and no other, and passes on the version with the fix.
pub(crate) fn check_scenarios(job: &Job) -> Result<()> {
    for_each_version(job, |version| {
        let path = builds::seaworthy(job)?;
        let program_for = |node: &str| prepare(job, &path, root(), version.example, node);
        let program = program_for(version.node)?;

        let mut fixed = BTreeMap::new();
        for entry in version.entries {
            fixed.entry(entry.fixed).or_insert_with(|| program_for(entry.fixed));
        }

        let scenarios = Vec::from_iter(version.entries.iter().map(|entry| entry.scenario));
        check_each(job, &scenarios, |scenario| {
            let entry = version.entries.iter().find(|it| it.scenario == scenario).context("it is listed")?;
            let arguments = show_bug(&program, version, entry)?;
            job.say(format!("{}: `{arguments}` shows its bug", version.node));

            match &fixed[entry.fixed] {
                Ok(fixed) => {
                    fixed.passes(&arguments)?;
                    job.say(format!("{}: {scenario} passes", entry.fixed));
                }
                Err(error) if error.is::<Missing>() => job.skip(&format!("{} {error}", entry.fixed)),
                Err(error) => bail!("{error:#}"),
            }
            Ok(())
        })
    })
}

/// Returns the arguments with which an entry's scenario shows its bug. Some bugs depend on timing, and each
/// `SIM_VERSION` gives the seeds another meaning.
fn show_bug(program: &Program<'_>, version: &Version, entry: &Entry) -> Result<String> {
    for seed in 0..SEEDS_MAX {
        let arguments = format!("run bugs/{}.json --seed {seed} --view none", entry.scenario);
        let stem = program.job.temporary(&format!("{}-{seed}", entry.scenario));
        let run = record(program, version, &arguments, &stem)?;

        let matches = version.entries.iter().filter(|other| other.explains(&run));
        let numbers = Vec::from_iter(matches.map(Entry::number));
        if !numbers.is_empty() {
            ensure!(numbers == [entry.number()], "`{arguments}` is recognised as {numbers:?}");
            return Ok(arguments);
        }
    }
    bail!("none of {SEEDS_MAX} seeds shows the bug")
}

/// Does some work for each version that `--only` selects and this machine can run.
fn for_each_version(job: &Job, work: impl Fn(&Version) -> Result<()>) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    let nodes = Vec::from_iter(VERSIONS.iter().map(|version| version.node));
    check_each(job, &selected(job, &nodes)?, |node| {
        match work(VERSIONS.iter().find(|version| version.node == node).context("it is listed")?) {
            Err(error) if error.is::<Missing>() => {
                job.skip(&format!("{node} {error}"));
                Ok(())
            }
            result => result,
        }
    })
}

/// Returns the rows of one version.
fn measure_version(job: &Job, version: &Version) -> Result<Vec<String>> {
    let seed = job.options.seed.unwrap_or(1);
    let parent = job.options.output.clone().unwrap_or_else(|| builds::side_target("known-bugs"));
    let folder = parent.join(format!("{}-seed-{seed}", version.node));
    let program = prepare(job, &folder.join(PROGRAM), &folder, version.example, version.node)?;

    if job.options.again || !Campaign::is_in(&folder) {
        fill_folder(job, &folder)?;
        let fuzz = program.command(&format!("fuzz --seed {seed} --jobs 1 --no-shrink --no-capsule"));
        let minutes = job.options.minutes.unwrap_or(version.minutes);
        campaign::run(job, fuzz, &folder, Duration::from_secs(60 * minutes))?;
    } else {
        job.note(&format!("scored the earlier campaign in {}; --again repeats it", folder.display()));
    }

    let campaign = Campaign::read(&folder)?;
    let replay = |failure: &FailedRun| {
        let arguments = format!("replay {} --digest {} --view none", failure.arguments, failure.digest);
        record(&program, version, &arguments, &folder.join("replays").join(failure.short_digest()))
    };
    let score = Score::of(&campaign, version.entries, job.size == Size::Full, replay)?;

    let list = folder.join("failures.tsv");
    write(&list, score.failures.concat())?;
    job.say(format!("{}: {} failed runs, listed in {}", version.node, score.failures.len(), list.display()));
    Ok(score.rows(version, &campaign))
}

/// Empties a campaign's folder, and copies the program and the examples into it.
fn fill_folder(job: &Job, folder: &Path) -> Result<()> {
    let program = builds::seaworthy(job)?;
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    copy_examples(job, folder)?;
    fs::copy(&program, folder.join(PROGRAM)).with_context(|| format!("cannot copy {}", program.display()))?;

    // An older program refuses the newer keys of a project file, so it may bring its own files.
    let own_examples = job.options.built.as_ref().map(|built| built.join("examples/native"));
    if let Some(examples) = own_examples.filter(|examples| examples.exists()) {
        output(job.command("cp", "--recursive").arg(examples).arg(folder.join("examples")))?;
    }
    Ok(())
}

/// Gets a server, and returns the program that runs it in an example below `root`.
fn prepare<'a>(job: &'a Job<'a>, path: &Path, root: &Path, example: &str, node: &str) -> Result<Program<'a>> {
    tools::file(job, "/usr/bin/python3")?;
    let directory = root.join("examples/native").join(example);
    let mut launcher = vec![OsString::from("env"), assignment("--chdir", directory)];
    launcher.extend(packages::get(job, node)?.copy_to(job, &job.temporary(""))?);
    Ok(Program::new(job, path).through(launcher).with_node(node))
}

/// Runs a command that must reach a verdict, and returns its run. Keeps its files under the name `stem`, and
/// only reads them if they exist.
fn record(program: &Program<'_>, version: &Version, arguments: &str, stem: &Path) -> Result<Run> {
    let [trace, strace] = ["trace", "strace"].map(|extension| stem.with_extension(extension));
    if !trace.exists() {
        let job = program.job;
        let extra = if version.needs_strace { "--strace $TMP/strace" } else { "" };
        program.run(&format!("{arguments} --trace $TMP/trace {extra}"))?;
        if version.needs_strace {
            write(&strace, read(job.temporary("strace"))?)?;
        }
        write(&trace, read(job.temporary("trace"))?)?;
    }
    Run::parse(&read(trace)?, if version.needs_strace { read(strace)? } else { String::new() })
}
