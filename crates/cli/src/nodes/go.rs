//! Finds and builds Go packages.

use crate::context::{Context, Started};
use crate::edition::{Edition, GoNode, Lab};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_record::text::escaped;
use sim_core::order::sort_by_key;
use std::collections::VecDeque;
use std::path::{Path, PathBuf};

/// The most directories in which to look for packages.
const DIRECTORIES_MAX: usize = 2_000;

/// Directories that hold no package of the user.
const IGNORED: [&str; 4] = ["vendor", "testdata", "target", "node_modules"];

/// Returns an error about a package. Further lines are indented, so that a compiler cannot forge a line of
/// the output.
pub(crate) fn failure(what: &str, why: &str) -> Failure {
    let lines: Vec<String> = why.lines().map(|line| escaped(&line.replace('\t', "    "))).collect();
    Failure::new(Exit::BadInput, format!("{what}: {}", lines.join("\n  ")))
}

/// Builds the package in a directory, and returns its node. `what` names the option that asks for it.
pub(crate) fn load(
    what: &str,
    directory: &Path,
    lab: Option<Lab>,
    context: &Context,
    output: &mut Output,
) -> Result<Started, Failure> {
    let progress = &mut |line: &str| output.info(&escaped(line));
    let built = (context.edition.go(what)?.package)(directory, lab, context.counting(), progress);
    let GoNode { node, digest } = built.map_err(|why| failure(what, &why))?;
    Ok(Started { node, program: None, package_digest: Some(digest) })
}

/// Returns whether a directory holds Go files or the root of a module.
pub(crate) fn is_package(directory: &Path) -> bool {
    let is_go = |name: &str| name == "go.mod" || name == "go.work" || name.ends_with(".go");
    let entries = || directory.read_dir().into_iter().flatten().flatten();
    entries().any(|entry| is_go(&entry.file_name().to_string_lossy()))
}

/// Returns whether the current directory has an adapter, or belongs to the Raft lab.
pub(super) fn is_raft_here() -> bool {
    ["seaworthy.go", "src/labrpc", "labrpc", "../labrpc"].iter().any(|path| Path::new(path).exists())
}

/// Returns whether the current directory is a package, or anywhere in a Go module.
pub(super) fn is_in_module() -> bool {
    let has_module = |here: PathBuf| here.ancestors().any(|directory| directory.join("go.mod").is_file());
    is_package(Path::new(".")) || std::env::current_dir().is_ok_and(has_module)
}

/// Returns the directories with Go files below the current one, the nearest first.
pub(super) fn packages_below() -> Vec<PathBuf> {
    let mut packages = Vec::new();
    let mut pending = VecDeque::from([PathBuf::new()]);
    for _ in 0..DIRECTORIES_MAX {
        let Some(directory) = pending.pop_front() else { break };
        let mut entries: Vec<_> =
            Path::new(".").join(&directory).read_dir().into_iter().flatten().flatten().collect();
        sort_by_key(&mut entries, std::fs::DirEntry::file_name);

        for entry in &entries {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_ignored = name.starts_with(['.', '_']) || IGNORED.contains(&name.as_str());
            if !is_ignored && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                pending.push_back(directory.join(entry.file_name()));
            }
        }
        if entries.iter().any(|entry| entry.path().extension().is_some_and(|it| it == "go")) {
            packages.push(directory);
        }
    }
    packages
}

/// Warns a user of `seaworthy-go` that the built-in node runs.
pub(crate) fn warn_of_builtin(edition: Edition, output: &mut Output) {
    if edition.has_go() {
        output.warn(
            "warning: no Go package is here, so the default node is Seaworthy's own; add --go DIR for yours",
        );
    }
}
