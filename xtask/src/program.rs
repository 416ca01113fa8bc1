//! Runs a program with Seaworthy's command line, and reads what it prints.

use crate::job::{Job, describe, files, write};
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A program, and the node that it runs.
#[derive(Clone)]
pub(crate) struct Program<'a> {
    pub(crate) job: &'a Job<'a>,
    path: PathBuf,
    /// The command that starts the program, such as `env`, or nothing.
    launcher: Vec<OsString>,
    node: Vec<String>,
    project: Option<String>,
}

/// The result of a command.
pub(crate) struct CommandOutput {
    pub(crate) command: String,
    pub(crate) code: Option<i32>,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl<'a> Program<'a> {
    pub(crate) fn new(job: &'a Job<'a>, path: &Path) -> Self {
        Self { job, path: path.to_path_buf(), launcher: Vec::new(), node: Vec::new(), project: None }
    }

    /// Starts the program as the last argument of another command.
    pub(crate) fn through(self, launcher: Vec<OsString>) -> Self {
        Self { launcher, ..self }
    }

    /// Uses the project file of an example.
    pub(crate) fn of_example(self, name: &str) -> Self {
        Self { project: Some(format!("--project=examples/{name}/seaworthy.toml")), ..self }
    }

    pub(crate) fn with_node(&self, name: &str) -> Self {
        Self { node: vec!["--node".into(), name.into()], ..self.clone() }
    }

    /// Runs the nodes with a shell command. The timeout is long, because other tasks keep the machine busy.
    pub(crate) fn with_node_command(&self, command: &str) -> Self {
        Self {
            node: ["--node-command", command, "--node-timeout", "60s"].map(String::from).into(),
            ..self.clone()
        }
    }

    /// Returns a command of the program. See [`Job::command`] for the arguments.
    pub(crate) fn command(&self, arguments: &str) -> Command {
        let mut words = self.launcher.clone();
        words.push(self.path.clone().into());
        let mut command = self.job.command(&words[0], "");
        command.args(&words[1..]).args(self.job.arguments(arguments));
        command.args(&self.node).args(&self.project);
        command
    }

    /// Runs a command with this standard input, and accepts any exit code.
    pub(crate) fn attempt(&self, arguments: &str, input: &str) -> Result<CommandOutput> {
        let mut command = self.command(arguments);
        if !input.is_empty() {
            write(self.job.temporary("input"), input)?;
            command.stdin(File::open(self.job.temporary("input"))?);
        }
        let output = command.output().with_context(|| format!("cannot start {}", self.path.display()))?;
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        Ok(CommandOutput { command: describe(&command), code: output.status.code(), stdout, stderr })
    }

    /// Runs a command that must reach a verdict: exit code 0 or 1.
    pub(crate) fn run(&self, arguments: &str) -> Result<CommandOutput> {
        let ran = self.attempt(arguments, "")?;
        ran.check(matches!(ran.code, Some(0 | 1)), &format!("exit code {:?}", ran.code))?;
        Ok(ran)
    }

    /// Runs a command that must pass.
    pub(crate) fn passes(&self, arguments: &str) -> Result<CommandOutput> {
        let ran = self.run(arguments)?;
        ran.check(ran.code == Some(0), "expected a pass")?;
        Ok(ran)
    }

    /// Runs a command that must report a failure.
    pub(crate) fn fails(&self, arguments: &str) -> Result<CommandOutput> {
        let ran = self.run(arguments)?;
        ran.check(ran.code == Some(1), "expected a failure")?;
        Ok(ran)
    }

    /// Checks that the output is the same in a new process with another number of threads.
    pub(crate) fn repeats(&self, arguments: &str) -> Result<CommandOutput> {
        let first = self.run(&format!("{arguments} -v --jobs 1"))?;
        let second = self.run(&format!("{arguments} -v --jobs 3"))?;
        first.prints("digest")?;
        same(&first.stdout, &second.stdout).with_context(|| format!("not deterministic: {arguments}"))?;
        self.job.say(format!("the same with 1 and 3 threads: {arguments}"));
        Ok(second)
    }

    /// Returns the argument for the only capsule in a temporary directory, ignoring the folder `harm`.
    pub(crate) fn capsule_in(&self, directory: &str) -> Result<String> {
        let mut found = files(self.job.temporary(directory), ".json")?;
        found.retain(|file| !file.parent().is_some_and(|folder| folder.ends_with("harm")));
        ensure!(found.len() == 1, "expected one capsule, found {found:?}");
        Ok(format!("$TMP/{directory}/{}", found[0].file_name().unwrap_or_default().display()))
    }
}

impl CommandOutput {
    /// Fails with the command, its failures and the end of its output, unless `holds`.
    pub(crate) fn check(&self, holds: bool, problem: &str) -> Result<()> {
        let end = |text: &str| {
            let lines: Vec<&str> = text.lines().collect();
            lines[lines.len().saturating_sub(15)..].join("\n")
        };
        let failures = || self.lines("FAIL").take(20).collect::<Vec<_>>().join("\n");
        ensure!(
            holds,
            "{problem}\n$ {}\n{}\n…\n{}\n{}",
            self.command,
            failures(),
            end(&self.stdout),
            end(&self.stderr)
        );
        Ok(())
    }

    /// Checks that the standard output or the standard error has this text.
    pub(crate) fn prints(&self, text: &str) -> Result<()> {
        self.check(
            self.stdout.contains(text) || self.stderr.contains(text),
            &format!("`{text}` is not printed"),
        )
    }

    /// Returns the lines of the standard output that begin with `start`.
    pub(crate) fn lines(&self, start: &str) -> impl Iterator<Item = &str> {
        self.stdout.lines().filter(move |line| line.starts_with(start))
    }

    /// Returns the rest of the first line that begins with `start`.
    pub(crate) fn after(&self, start: &str) -> Result<&str> {
        let rest = self.stdout.lines().chain(self.stderr.lines()).find_map(|line| line.strip_prefix(start));
        self.check(rest.is_some(), &format!("no line begins with `{start}`"))?;
        Ok(rest.unwrap_or_default())
    }

    /// Returns the arguments in the `replay:` line.
    pub(crate) fn replay_arguments(&self) -> Result<String> {
        let (_, arguments) =
            self.after("replay: ")?.rsplit_once(" replay ").context("the line does not replay")?;
        Ok(format!("replay {arguments}"))
    }

    pub(crate) fn json(&self) -> Result<Value> {
        serde_json::from_str(&self.stdout).with_context(|| format!("`{}` printed no JSON", self.command))
    }
}

/// Returns the elements of an array in a report.
pub(crate) fn array<'a>(report: &'a Value, key: &str) -> Result<&'a [Value]> {
    Ok(report[key].as_array().with_context(|| format!("the report has no array `{key}`"))?)
}

/// Returns a number in a report.
pub(crate) fn number(report: &Value, key: &str) -> Result<u64> {
    report[key].as_u64().with_context(|| format!("the report has no number `{key}`"))
}

/// Checks that two outputs are equal, and names the first difference.
pub(crate) fn same(one: &str, other: &str) -> Result<()> {
    let (left, right) =
        one.lines().zip(other.lines()).find(|(left, right)| left != right).unwrap_or(("…", "…"));
    ensure!(one == other, "the outputs differ:\n{left}\n{right}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_replay_line_loses_its_program() {
        let stdout = "FAIL x\nreplay: /my files/seaworthy replay 0x1 --digest ab\n".to_string();
        let ran = CommandOutput { command: String::new(), code: Some(1), stdout, stderr: String::new() };
        assert_eq!(ran.replay_arguments().unwrap(), "replay 0x1 --digest ab");
        assert!(ran.after("reproduced").is_err() && ran.prints("PASS").is_err());
    }

    #[test]
    fn outputs_differ_in_a_line_or_in_length() {
        assert!(same("a\nb", "a\nb").is_ok());
        assert!(same("a\nb", "a\nc").unwrap_err().to_string().ends_with("b\nc"));
        assert!(same("a\n", "a\nb").is_err());
    }
}
