//! Runs the commands of docs/install.md, and the installation step of docs/ci.md, in a temporary home.
//!
//! The git URL is that of this repository, so it installs the last commit.

use crate::builds::without_optimisation;
use crate::job::{Job, output, read, root};
use crate::program::Program;
use crate::tools;
use anyhow::{Context, Result, ensure};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

const COMPLETE_AN_OPTION: &str = r#". ~/.local/share/bash-completion/completions/seaworthy
COMP_WORDS=(seaworthy regress --ju) COMP_CWORD=2
_seaworthy seaworthy --ju regress
echo "${COMPREPLY[*]}""#;

/// Returns the lines in the `sh` blocks of a page.
fn shell_lines(page: &str) -> impl Iterator<Item = &str> {
    page.split("```sh\n").skip(1).flat_map(|block| block.lines().take_while(|line| *line != "```"))
}

/// Returns the URL of this repository, and its last commit.
pub(crate) fn repository(job: &Job) -> Result<(String, String)> {
    let commit = output(&mut job.command("git", "rev-parse HEAD"))?;
    Ok((format!("file://{}", root().display()), commit.trim().to_string()))
}

/// Runs a `cargo install` without optimisation.
pub(crate) fn install_quickly(job: &Job, command: &mut Command) -> Result<()> {
    // Cargo takes the program from the shared target directory after it has unlocked that.
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    job.run(without_optimisation(command)).map(drop)
}

pub(crate) fn run(job: &Job) -> Result<()> {
    let man = tools::program(job, "man")?;
    let home = job.temporary("");
    let (url, commit) = repository(job)?;
    let installed = home.join(".cargo/bin/seaworthy");
    let path = tools::path_with(&home.join(".cargo/bin"))?;
    let shell = |line: &str| {
        let mut command = job.command("bash", "-ec");
        command.arg(line).env("PATH", &path).env("CARGO_INSTALL_ROOT", home.join(".cargo"));
        command.env("SEAWORTHY_GIT", &url).env("SEAWORTHY_REV", &commit);
        command
    };

    let page = read("docs/install.md")?;
    let guide = read("docs/ci.md")?;
    let step = guide.lines().find_map(|line| line.find("cargo install ").map(|start| &line[start..]));
    let mut ways = 0;
    for line in shell_lines(&page).chain([step.context("docs/ci.md installs nothing")?]) {
        if !line.starts_with("cargo install ") {
            output(shell(line).env("HOME", &home))?;
            continue;
        }
        // `dist` tries the optimised programs.
        let mut install = shell(&format!("{line} --quiet --debug"));
        if line.ends_with("engines/go") {
            install_quickly(job, &mut install)?;
            job.run(&mut shell("seaworthy-go --quiet run example:figure_8 --node builtin"))?;
            continue;
        }
        if installed.exists() {
            std::fs::remove_file(&installed)?;
        }
        install_quickly(job, &mut install)?;
        Program::new(job, &installed).passes("--quiet run scenarios/leader_disconnect_reconnect_5.json")?;
        if line.contains("--rev") {
            super::first_use::three_jobs(job, &installed)?;
        }
        ways += 1;
    }
    ensure!(ways == 3, "expected three ways to install, found {ways}");

    let completed = output(shell(COMPLETE_AN_OPTION).env("HOME", &home))?;
    ensure!(completed.trim() == "--junit", "bash completes `--ju` to `{completed}`");
    let mut manual = job.command(man, "seaworthy");
    manual.env("PATH", &path).env_remove("MANPATH").env("LC_ALL", "C.UTF-8");
    for (name, text) in [
        ("the completions of zsh", read(home.join(".zfunc/_seaworthy"))?),
        ("the completions of fish", read(home.join(".config/fish/completions/seaworthy.fish"))?),
        ("the manual page", output(&mut manual)?),
    ] {
        ensure!(text.contains("shard-index"), "an option is missing in {name}");
    }
    job.run(&mut shell("cargo uninstall --quiet seaworthy"))?;
    ensure!(!installed.exists(), "the program is still installed");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_shell_blocks_are_run() {
        let page = "a\n```sh\nb\nc\n```\nd\n```text\ne\n```\n```sh\nf\n```\n";
        assert_eq!(shell_lines(page).collect::<Vec<_>>(), ["b", "c", "f"]);
    }
}
