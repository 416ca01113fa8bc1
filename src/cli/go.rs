//! What the command line knows of Go packages. Only the program `seaworthy-go` can build one, and hands over a [`Go`] for that.

use crate::cli::output::Output;
use crate::cli::{Exit, Failure};
use crate::node::Implementation;
use crate::text::escaped;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// What `seaworthy-go` adds to the command line. An error may have several lines, which the command line escapes.
#[derive(Clone, Copy, Debug)]
pub struct Go {
    /// Builds the package in a directory.
    pub load: fn(&Path, Option<Lab>, Progress<'_>) -> Result<GoNode, String>,
    /// Returns the text of a first adapter for the package in a directory.
    pub adapter: fn(&Path) -> Result<String, String>,
    /// The path and the text of each file of the Go module `seaworthy`.
    pub module: &'static [(&'static str, &'static str)],
}

/// What to test of a solution of the Raft lab of MIT 6.5840. Each includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum Lab {
    /// Part A
    #[value(alias = "A", alias = "2A", alias = "3A")]
    Elections,
    /// Part B
    #[value(alias = "B", alias = "2B", alias = "3B")]
    Log,
    /// Part C
    #[value(alias = "C", alias = "2C", alias = "3C")]
    Persistence,
    /// Part D
    #[value(alias = "D", alias = "2D", alias = "3D")]
    Snapshots,
    /// All parts, with more faults than the course assumes
    AllFaults,
}

/// A package that was built.
#[derive(Debug)]
pub struct GoNode {
    /// Its node.
    pub node: Implementation,
    /// A hash of its program, which is the same on every machine that builds it.
    pub digest: String,
}

/// Prints a line for the user who waits.
pub type Progress<'a> = &'a mut dyn FnMut(&str);

pub(super) static GO: OnceLock<Go> = OnceLock::new();

/// The digest of the package that was built, if any.
pub(super) static DIGEST: OnceLock<String> = OnceLock::new();

/// Returns the name under which this program is installed.
pub(super) fn program_name() -> &'static str {
    if GO.get().is_some() { "seaworthy-go" } else { "seaworthy" }
}

/// Makes the commands that one of our texts suggests begin with the name of this program.
pub(super) fn with_program_name(text: &str) -> String {
    text.replace("`seaworthy ", &format!("`{} ", program_name()))
}

/// Returns the support for Go, or says that `what` needs another program.
pub(super) fn support(what: &str) -> Result<&'static Go, Failure> {
    GO.get().ok_or_else(|| {
        let advice = "it is in each release; to build it, see `seaworthy manual install`";
        Failure::new(Exit::Usage, format!("{what}: Go packages need the program `seaworthy-go`\n{advice}"))
    })
}

/// Returns an error about a package. Further lines are indented, so that a compiler cannot forge a line of the output.
pub(super) fn failure(what: &str, why: &str) -> Failure {
    let lines: Vec<String> = why.lines().map(|line| escaped(&line.replace('\t', "    "))).collect();
    Failure::new(Exit::BadInput, format!("{what}: {}", lines.join("\n  ")))
}

/// Builds the package in a directory, and returns its node. `what` names the option that asks for it.
pub(super) fn load(
    what: &str,
    directory: &Path,
    lab: Option<Lab>,
    output: &mut Output,
) -> Result<Implementation, Failure> {
    let GoNode { node, digest } =
        (support(what)?.load)(directory, lab, &mut |line| output.info(&escaped(line)))
            .map_err(|why| failure(what, &why))?;
    DIGEST.get_or_init(|| digest);
    Ok(node)
}

/// Returns whether this program can build Go packages, and a directory holds Go files or the root of a module.
pub(super) fn is_package(directory: &Path) -> bool {
    let is_go = |name: &str| name == "go.mod" || name == "go.work" || name.ends_with(".go");
    let entries = || directory.read_dir().into_iter().flatten().flatten();
    GO.get().is_some() && entries().any(|entry| is_go(&entry.file_name().to_string_lossy()))
}

/// Returns the package that a command line without a node means: the current directory, anywhere in a Go module, or above
/// the module of the Raft lab.
pub(super) fn implied(output: &mut Output) -> Option<PathBuf> {
    GO.get()?;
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
