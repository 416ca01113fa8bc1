//! Finds and builds Go packages.

use crate::cli::context::Started;
use crate::cli::edition::{Edition, GoNode, Lab};
use crate::cli::terminal::output::Output;
use crate::cli::{Exit, Failure};
use crate::text::escaped;
use std::path::{Path, PathBuf};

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
    edition: Edition,
    output: &mut Output,
) -> Result<Started, Failure> {
    let build = edition.go(what)?.load;
    let built = build(directory, lab, &mut |line| output.info(&escaped(line)));
    let GoNode { node, digest } = built.map_err(|why| failure(what, &why))?;
    Ok(Started { node, program: None, package_digest: Some(digest) })
}

/// Returns whether a directory holds Go files or the root of a module.
pub(crate) fn is_package(directory: &Path) -> bool {
    let is_go = |name: &str| name == "go.mod" || name == "go.work" || name.ends_with(".go");
    let entries = || directory.read_dir().into_iter().flatten().flatten();
    entries().any(|entry| is_go(&entry.file_name().to_string_lossy()))
}

/// Returns the package that a command line without a node means: the current directory, anywhere in a Go
/// module, or above the module of the Raft lab.
pub(crate) fn implied(edition: Edition, output: &mut Output) -> Option<PathBuf> {
    if !edition.has_go() {
        return None;
    }

    let is_in_module = |here: PathBuf| here.ancestors().any(|directory| directory.join("go.mod").is_file());
    if is_package(Path::new("."))
        || Path::new("src/labrpc").is_dir()
        || std::env::current_dir().is_ok_and(is_in_module)
    {
        return Some(".".into());
    }
    output.warn(
        "warning: no Go package is here, so the default node is Seaworthy's own; add --go DIR for yours",
    );
    None
}
