//! What a running task has: its size, a temporary directory, a log, and commands.

use crate::options::{Options, Size};
use anyhow::{Context, Result, ensure};
use std::ffi::OsStr;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use tempfile::TempDir;

/// The start of a line of the log that the summary repeats.
pub(crate) const NOTE: &str = "NOTE: ";

/// Returns the root of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("xtask is in the repository")
}

/// Reads a text file. A relative path starts at the root of the repository.
pub(crate) fn read(path: impl AsRef<Path>) -> Result<String> {
    let path = root().join(path);
    std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))
}

/// Writes a file, and creates its directory.
pub(crate) fn write(path: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> Result<()> {
    let path = root().join(path);
    let created = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    created
        .and_then(|()| std::fs::write(&path, bytes))
        .with_context(|| format!("cannot write {}", path.display()))
}

/// Returns the files in a directory and below it whose names end with `ending`, sorted.
pub(crate) fn files(directory: impl AsRef<Path>, ending: &str) -> Result<Vec<PathBuf>> {
    let directory = root().join(directory);
    let mut found = Vec::new();
    for entry in directory.read_dir().with_context(|| format!("cannot read {}", directory.display()))? {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(files(&path, ending)?);
        } else if path.to_string_lossy().ends_with(ending) {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

pub(crate) struct Job<'a> {
    pub(crate) options: &'a Options,
    pub(crate) size: Size,
    is_nice: bool,
    /// Whether lines are printed at once. Otherwise the log is printed in one piece at the end.
    is_live: bool,
    log: Mutex<Vec<String>>,
    directory: TempDir,
}

impl<'a> Job<'a> {
    pub(crate) fn new(options: &'a Options, size: Size, is_nice: bool, is_live: bool) -> Result<Self> {
        Ok(Self { options, size, is_nice, is_live, log: Mutex::default(), directory: TempDir::new()? })
    }

    /// Returns a path in the job's temporary directory.
    pub(crate) fn temporary(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub(crate) fn say(&self, line: impl Into<String>) {
        let line = line.into();
        if self.is_live {
            println!("{line}");
        }
        self.log.lock().expect("logging does not panic").push(line);
    }

    /// Notes, for the summary, that this machine cannot run a part of the task.
    pub(crate) fn skip(&self, reason: &str) {
        self.say(format!("SKIPPED: {reason}"));
    }

    /// Adds a line to the summary.
    pub(crate) fn note(&self, line: &str) {
        self.say(format!("{NOTE}{line}"));
    }

    pub(crate) fn into_log(self) -> Vec<String> {
        self.log.into_inner().expect("logging does not panic")
    }

    /// Splits arguments at spaces. `$TMP/` at the start of one stands for the temporary directory.
    pub(crate) fn arguments(&self, text: &str) -> Vec<PathBuf> {
        let expand =
            |word: &str| word.strip_prefix("$TMP/").map_or_else(|| word.into(), |name| self.temporary(name));
        text.split_whitespace().map(expand).collect()
    }

    /// Returns a command that starts in the root of the repository, with these [arguments](Self::arguments).
    pub(crate) fn command(&self, program: impl AsRef<OsStr>, arguments: &str) -> Command {
        let is_nice = self.is_nice && cfg!(unix);
        let mut command = Command::new(if is_nice { OsStr::new("nice") } else { program.as_ref() });
        if is_nice {
            command.arg(program);
        }
        command.args(self.arguments(arguments)).current_dir(root()).stdin(Stdio::null());
        // These would change the output that the checks read.
        for name in ["FORMAT", "VIEW", "JOBS", "COLOR", "QUIET"] {
            command.env_remove(format!("SEAWORTHY_{name}"));
        }
        command.env_remove("CLICOLOR_FORCE");
        command
    }

    /// Runs a command that must succeed. Logs its output, and returns it.
    pub(crate) fn run(&self, command: &mut Command) -> Result<String> {
        let name = describe(command);
        self.say(format!("$ {name}"));
        let (reader, writer) = std::io::pipe()?;
        let child = command.stdout(writer.try_clone()?).stderr(writer).spawn();
        // The pipe ends only when the command has let go of it too.
        command.stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = child.with_context(|| format!("cannot start `{name}`"))?;
        let mut output = String::new();
        for line in BufReader::new(reader).split(b'\n') {
            let line = String::from_utf8_lossy(&line?).into_owned();
            output += &format!("{line}\n");
            self.say(line);
        }
        let status = child.wait()?;
        ensure!(status.success(), "`{name}` ended with {status}");
        Ok(output)
    }

    /// Runs Cargo, which must succeed.
    pub(crate) fn cargo(&self, arguments: &str) -> Result<()> {
        self.run(&mut self.command("cargo", arguments)).map(drop)
    }
}

/// Runs a command that must succeed, and returns its standard output.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let name = describe(command);
    let output = command.output().with_context(|| format!("cannot start `{name}`"))?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "`{name}` ended with {}\n{errors}", output.status);
    Ok(String::from_utf8(output.stdout)?)
}

/// Returns a command as a user would type it.
pub(crate) fn describe(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args()).map(OsStr::to_string_lossy);
    let words = words
        .skip_while(|word| word == "nice")
        .map(|word| word.lines().next().unwrap_or_default().to_string());
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_command_that_fails_is_an_error_and_both_its_outputs_are_logged() {
        let options = Options::default();
        let job = Job::new(&options, Size::Gate, true, false).unwrap();
        let error = job.run(job.command("sh", "-c").arg("echo out; echo err >&2; exit 3")).unwrap_err();
        assert!(error.to_string().ends_with("exit status: 3"), "{error}");
        assert_eq!(job.into_log()[1..], ["out", "err"]);
    }

    #[test]
    fn arguments_can_name_the_temporary_directory() {
        let options = Options::default();
        let job = Job::new(&options, Size::Gate, false, false).unwrap();
        write(job.temporary("a/b"), "text").unwrap();
        assert_eq!(output(&mut job.command("cat", "$TMP/a/b")).unwrap(), "text");
    }
}
