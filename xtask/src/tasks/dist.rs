//! Writes the release archive for this machine, and tries it.

use crate::builds;
use crate::job::{Job, files, output, root, write};
use crate::program::Program;
use crate::tools;
use anyhow::{Context, Result};
use sha2::{Digest as _, Sha256};
use std::env::consts::EXE_SUFFIX;
use std::fs;

/// Files of the archive, each with the command that prints it.
const GENERATED: [(&str, &str); 5] = [
    ("seaworthy.1", "man"),
    ("completions/seaworthy.bash", "completions bash"),
    ("completions/_seaworthy", "completions zsh"),
    ("completions/seaworthy.fish", "completions fish"),
    ("completions/seaworthy.ps1", "completions powershell"),
];

pub(crate) fn run(job: &Job) -> Result<()> {
    let built = builds::sized(job)?;
    let compiler = output(&mut job.command("rustc", "-vV"))?;
    let host =
        compiler.lines().find_map(|line| line.strip_prefix("host: ")).context("rustc names no host")?;
    let name = format!("seaworthy-{}-{host}", builds::package_field(job, "version")?);
    let content = job.temporary(&name);
    let program = format!("seaworthy{EXE_SUFFIX}");

    for (file, arguments) in GENERATED {
        write(content.join(file), Program::new(job, built).passes(arguments)?.stdout)?;
    }
    let go_program = content.join(format!("seaworthy-go{EXE_SUFFIX}"));
    fs::copy(built, content.join(&program))?;
    fs::copy(builds::seaworthy_go(job)?, &go_program)?;
    write(content.join("playground.html"), super::playground::page(job)?)?;
    let documents = ["README.md", "CHANGELOG.md", "LICENSE"].map(|file| root().join(file));
    for path in files("scenarios", "")?.iter().chain(&documents) {
        write(content.join(path.strip_prefix(root())?), fs::read(path)?)?;
    }

    // Relative paths, because GNU tar takes the drive of a Windows path for a host.
    let archive = format!("{name}.tar.gz");
    let tar = |arguments: &str| output(job.command("tar", arguments).current_dir(job.temporary("")));
    tar(&format!("-czf {archive} {name}"))?;
    fs::remove_dir_all(&content)?;
    tar(&format!("-xzf {archive}"))?;
    Program::new(job, &content.join(program)).passes(&format!("run $TMP/{name}/scenarios"))?;
    super::go::try_on_example(job, &go_program, &tools::path_with_go(job)?)?;

    let directory = job.options.output.clone().unwrap_or_else(|| builds::target().join("dist"));
    let bytes = fs::read(job.temporary(&archive))?;
    let checksum: String = Sha256::digest(&bytes).iter().map(|byte| format!("{byte:02x}")).collect();
    write(directory.join(format!("{archive}.sha256")), format!("{checksum}  {archive}\n"))?;
    write(directory.join(&archive), &bytes)?;
    job.say(format!("{}: {} KB", directory.join(archive).display(), bytes.len() / 1000));
    Ok(())
}
