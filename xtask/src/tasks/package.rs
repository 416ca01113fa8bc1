//! The package that `init --adapter rust` writes builds from the output of `cargo package` and from a git URL, and works.

use crate::builds;
use crate::job::{Job, files, output, read, root, write};
use crate::program::{Program, same};
use crate::tasks::install::{repository, without_optimisation};
use anyhow::{Context, Result, ensure};
use serde_json::json;

pub(crate) fn run(job: &Job) -> Result<()> {
    let version = builds::package_field(job, "version")?;
    job.cargo(
        "package --quiet --workspace --allow-dirty --no-verify --exclude-lockfile --target-dir $TMP/target",
    )?;
    for archive in files(job.temporary("target/package"), ".crate")? {
        output(job.command("tar", "-C $TMP/ -xzf").arg(archive))?;
    }
    // The unpacked crates take the place of the registry's.
    let mut patches = String::from("\n[patch.crates-io]\n");
    for member in builds::members(job)? {
        let name = member["name"].as_str().context("a package has no name")?;
        patches += &format!("{name}.path = \"../{name}-{version}\"\n");
    }
    build_and_run(job, "from-package", &format!("version = \"={version}\""), &patches)?;
    let (url, commit) = repository(job)?;
    build_and_run(job, "from-git", &format!("git = {}, rev = \"{commit}\"", json!(url)), "")
}

/// Builds the package with another `source` of Seaworthy than the checkout.
fn build_and_run(job: &Job, name: &str, source: &str, patches: &str) -> Result<()> {
    let (directory, ours) = (job.temporary(name), Program::new(job, &builds::sized(job)?.program));
    ours.passes(&format!("init --adapter rust $TMP/{name}"))?;
    let (manifest, checkout) = (read(directory.join("Cargo.toml"))?, format!("path = {}", json!(root())));
    ensure!(manifest.contains(&checkout), "the package does not depend on the checkout:\n{manifest}");
    write(directory.join("Cargo.toml"), manifest.replace(&checkout, source) + patches)?;
    // The same versions of other crates, so that they are compiled once.
    write(directory.join("Cargo.lock"), read("Cargo.lock")?)?;
    job.run(without_optimisation(&mut job.command("cargo", "build --quiet")).current_dir(&directory))?;

    let outside = Program::new(job, &builds::side_target("outside").join("debug/my-raft"));
    outside.passes("check-node")?;
    outside.passes("fuzz --seed 1 --runs 100")?;
    let arguments = "run scenarios/leader_disconnect_reconnect_5.json --seeds 0..2 -v";
    outside.passes(arguments)?.prints("PASS")?;
    same(&ours.passes(arguments)?.stdout, &outside.with_node("builtin").passes(arguments)?.stdout)?;
    job.say(format!("{name} passes its checks, and runs the built-in node with our digest"));
    Ok(())
}
