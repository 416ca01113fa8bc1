//! Writes the release archive for this machine, and tries it.

use crate::builds;
use crate::job::{Job, output, root, write};
use crate::program::Program;
use crate::tasks::{first_use, licenses};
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
    let builds = [
        ("Cargo.toml", host),
        ("engines/go/Cargo.toml", host),
        ("crates/playground/Cargo.toml", tools::WASM),
    ];
    write(content.join("THIRD-PARTY-LICENSES.txt"), licenses::collect(job, &builds)?)?;
    for file in ["README.md", "CHANGELOG.md", "LICENSE"] {
        fs::copy(root().join(file), content.join(file))?;
    }
    // The Rust packages that `init` writes depend on these.
    for file in output(&mut job.command("git", "ls-files -z"))?.split_terminator('\0') {
        let copy = content.join("source").join(file);
        fs::create_dir_all(copy.parent().unwrap_or(&content))?;
        fs::copy(root().join(file), copy).with_context(|| format!("{file} cannot be copied"))?;
    }

    // Relative paths, because GNU tar takes the drive of a Windows path for a host.
    let archive = format!("{name}.tar.gz");
    let tar = |arguments: &str| output(job.command("tar", arguments).current_dir(job.temporary("")));
    tar(&format!("-czf {archive} {name}"))?;
    fs::remove_dir_all(&content)?;
    tar(&format!("-xzf {archive}"))?;
    Program::new(job, &content.join(&program)).passes("run example:all")?;
    first_use::three_jobs(job, &content.join(&program))?;
    super::go::try_on_example(job, &go_program, &tools::path_with_go(job)?)?;

    let directory = job.options.output.clone().unwrap_or_else(|| builds::target().join("dist"));
    let bytes = fs::read(job.temporary(&archive))?;
    let checksum: String = Sha256::digest(&bytes).iter().map(|byte| format!("{byte:02x}")).collect();
    write(directory.join(format!("{archive}.sha256")), format!("{checksum}  {archive}\n"))?;
    write(directory.join(&archive), &bytes)?;
    job.say(format!("{}: {} KB", directory.join(archive).display(), bytes.len() / 1000));
    Ok(())
}
