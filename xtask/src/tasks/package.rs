//! A package outside the checkout builds from the output of `cargo package` and from a git URL, and runs a scenario.

use crate::builds;
use crate::job::{Job, files, output, read, write};
use crate::program::{Program, same};
use crate::tasks::install::{repository, without_optimisation};
use anyhow::{Context, Result};
use serde_json::json;

/// The example brings a Raft of its own to the whole command line, so it needs every crate.
const SOURCES: [&str; 2] = ["main.rs", "raft.rs"];

pub(crate) fn run(job: &Job) -> Result<()> {
    let version = builds::package_field(job, "version")?;
    job.cargo(
        "package --quiet --workspace --allow-dirty --no-verify --exclude-lockfile --target-dir $TMP/target",
    )?;
    for archive in files(job.temporary("target/package"), ".crate")? {
        output(job.command("tar", "-C $TMP/ -xzf").arg(archive))?;
    }
    // The unpacked crates take the place of the registry's.
    let mut packaged = format!("seaworthy = \"={version}\"\n\n[patch.crates-io]\n");
    for member in builds::members(job)? {
        let name = member["name"].as_str().context("a package has no name")?;
        packaged += &format!("{name}.path = \"../{name}-{version}\"\n");
    }
    build_and_run(job, "from-package", &packaged)?;
    let (url, commit) = repository(job)?;
    build_and_run(job, "from-git", &format!("seaworthy = {{ git = {}, rev = \"{commit}\" }}\n", json!(url)))
}

fn build_and_run(job: &Job, name: &str, dependency: &str) -> Result<()> {
    let directory = job.temporary(name);
    let manifest =
        format!("[package]\nname = \"{name}\"\nedition = \"2024\"\n\n[dependencies]\n{dependency}");
    write(directory.join("Cargo.toml"), manifest)?;
    // The same versions of other crates, so that they are compiled once.
    write(directory.join("Cargo.lock"), read("Cargo.lock")?)?;
    for file in SOURCES {
        write(directory.join("src").join(file), read(format!("examples/small-raft/src/{file}"))?)?;
    }
    job.run(without_optimisation(&mut job.command("cargo", "build --quiet")).current_dir(&directory))?;

    let outside = Program::new(job, &builds::side_target("outside").join("debug").join(name));
    let arguments = "run scenarios/leader_disconnect_reconnect_5.json --seeds 0..2 -v";
    outside.passes(arguments)?.prints("PASS")?;
    let ours = Program::new(job, &builds::sized(job)?.program).passes(arguments)?;
    same(&ours.stdout, &outside.with_node("builtin").passes(arguments)?.stdout)?;
    job.say(format!("{name} runs a scenario on its own node, and on the built-in one with our digest"));
    Ok(())
}
