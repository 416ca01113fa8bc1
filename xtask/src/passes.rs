//! Remembers which tasks have passed on which tree, so that `nightly` can resume.
//!
//! A pass counts for the same files, the same last commit and the same options. It is written as soon as its
//! task ends, so a night that is killed loses only the tasks that were running.

use crate::job::output;
use anyhow::{Context, Result};
use serde_json::{Value, json};
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

/// What a task has left when it passed.
#[derive(Debug, PartialEq)]
pub(crate) struct Pass {
    pub(crate) seconds: u64,
    /// The parts of the task that this machine cannot run.
    pub(crate) skipped: Vec<String>,
    pub(crate) notes: Vec<String>,
}

/// The passes on the files of a repository as they are now.
pub(crate) struct Passes {
    /// Has one line of JSON for each pass, on any tree.
    file: PathBuf,
    repository: PathBuf,
    tree: String,
    /// The options that decide what a task checks.
    options: String,
}

impl Passes {
    pub(crate) fn open(file: PathBuf, repository: &Path, options: String) -> Result<Self> {
        Ok(Self { file, repository: repository.into(), tree: tree_of(repository)?, options })
    }

    /// Returns the last pass of a task, unless the task has failed since.
    pub(crate) fn find(&self, task: &str) -> Option<Pass> {
        let text = fs::read_to_string(&self.file).ok()?;
        // A line that was cut off by a kill is no JSON.
        let lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let is_ours = |line: &Value| {
            line["task"] == task && line["tree"] == *self.tree && line["options"] == *self.options
        };

        let last = lines.rev().find(is_ours)?;
        let skipped = serde_json::from_value(last["skipped"].clone()).ok()?;
        let notes = serde_json::from_value(last["notes"].clone()).ok()?;
        Some(Pass { seconds: last["seconds"].as_u64()?, skipped, notes })
    }

    /// Records the end of a task: its pass, or `None` for a failure. Records nothing if a file has changed
    /// while it ran.
    pub(crate) fn record(&self, task: &str, pass: Option<&Pass>) -> Result<()> {
        if tree_of(&self.repository)? != self.tree {
            return Ok(());
        }

        let mut line = json!({ "task": task, "tree": self.tree, "options": self.options });
        line["passed"] = pass.is_some().into();
        if let Some(pass) = pass {
            line["seconds"] = pass.seconds.into();
            line["skipped"] = pass.skipped.clone().into();
            line["notes"] = pass.notes.clone().into();
        }

        fs::create_dir_all(self.file.parent().context("the file is in a directory")?)?;
        let mut file = OpenOptions::new().create(true).append(true).open(&self.file)?;
        // The first line end closes a line that was cut off.
        Ok(file.write_all(format!("\n{line}\n").as_bytes())?)
    }
}

/// Returns git's hash of the files in a repository. If they are not all committed, the hash of those in the
/// last commit follows, because some tasks install that commit.
fn tree_of(repository: &Path) -> Result<String> {
    let directory = tempfile::tempdir()?;
    let git = |arguments: &[&str]| {
        let mut command = Command::new("git");
        command.args(arguments).current_dir(repository);
        command.env("GIT_INDEX_FILE", directory.path().join("index"));
        output(&mut command).map(|printed| printed.trim().to_string())
    };

    let committed = git(&["rev-parse", "HEAD^{tree}"])?;
    git(&["read-tree", &committed])?;
    git(&["add", "--all"])?;
    let files = git(&["write-tree"])?;
    Ok(if files == committed { files } else { format!("{files} on {committed}") })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::write;
    use tempfile::TempDir;

    struct Repository(TempDir);

    impl Repository {
        fn new() -> Self {
            let repository = Self(TempDir::new().expect("a directory can be made"));
            repository.git("init --quiet");
            repository.write(".gitignore", "/target");
            repository.write("source", "first");
            repository.commit();
            repository
        }

        fn git(&self, arguments: &str) {
            let mut git = Command::new("git");
            output(git.args(arguments.split(' ')).current_dir(&self.0)).expect("git works");
        }

        fn commit(&self) {
            self.git("add --all");
            self.git("-c user.name=test -c user.email=test@example.com commit --quiet --no-gpg-sign -m test");
        }

        fn write(&self, name: &str, text: &str) {
            write(self.0.path().join(name), text).expect("a file can be written");
        }

        fn passes(&self, options: &str) -> Passes {
            let file = self.0.path().join("target/passes");
            Passes::open(file, self.0.path(), options.into()).expect("the repository has a commit")
        }
    }

    fn pass() -> Pass {
        Pass { seconds: 7, skipped: vec!["no terminal".into()], notes: vec!["9 seconds".into()] }
    }

    #[test]
    fn a_pass_counts_only_for_its_task_options_files_and_commit() {
        let repository = Repository::new();
        repository.passes("night").record("search", Some(&pass())).unwrap();
        assert_eq!(repository.passes("night").find("search"), Some(pass()));
        assert_eq!(repository.passes("night").find("campaign"), None);
        assert_eq!(repository.passes("full").find("search"), None);

        repository.write("source", "second");
        assert_eq!(repository.passes("night").find("search"), None);
        repository.write("source", "first");
        assert_eq!(repository.passes("night").find("search"), Some(pass()));

        repository.write("untracked", "");
        assert_eq!(repository.passes("night").find("search"), None);
        repository.passes("night").record("install", Some(&pass())).unwrap();
        repository.commit();
        assert_eq!(repository.passes("night").find("install"), None);
    }

    #[test]
    fn a_later_failure_ends_a_pass() {
        let repository = Repository::new();
        let passes = repository.passes("night");
        passes.record("search", Some(&pass())).unwrap();
        passes.record("search", None).unwrap();
        assert_eq!(passes.find("search"), None);
    }

    #[test]
    fn a_task_during_which_a_file_changed_has_passed_on_no_tree() {
        let repository = Repository::new();
        let passes = repository.passes("night");
        repository.write("source", "second");
        passes.record("search", Some(&pass())).unwrap();
        assert_eq!(passes.find("search"), None);
        assert_eq!(repository.passes("night").find("search"), None);
    }

    #[test]
    fn a_line_that_was_cut_off_hides_no_other() {
        let repository = Repository::new();
        repository.write("target/passes", r#"{"task":"sea"#);
        let passes = repository.passes("night");
        passes.record("search", Some(&pass())).unwrap();
        assert_eq!(passes.find("search"), Some(pass()));
    }
}
