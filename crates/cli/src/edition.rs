//! Which of the two programs runs. Only `seaworthy-go` can build a Go package, and passes a [`Go`] for that.

use crate::{CodeCoverage, Exit, Failure};
use seaworthy_node::Implementation;
#[cfg(feature = "servers")]
use seaworthy_server::{ResolvedConfig, ServerError};
use std::path::Path;
use std::sync::Arc;

/// What `seaworthy-go` adds to the command line. An error may have several lines, and need not be escaped.
#[derive(Clone, Copy, Debug)]
pub struct Go {
    /// Builds the package in a directory.
    pub package: fn(&Path, Option<Lab>, Counting<'_>, Progress<'_>) -> Result<GoNode, String>,
    /// Builds a server in Go, and the client in a directory.
    #[cfg(feature = "servers")]
    pub server: fn(&Path, &ResolvedConfig, Counting<'_>, Progress<'_>) -> Result<GoNode, ServerError>,
    /// Returns the text of a first adapter for the package in a directory.
    pub adapter: fn(&Path) -> Result<String, String>,
    /// The path and the text of each file of the Go module `seaworthy`.
    pub module: &'static [(&'static str, &'static str)],
}

/// Where a program reports the blocks that run, if the user has asked for that.
pub type Counting<'a> = Option<&'a Arc<CodeCoverage>>;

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

/// A package that was built, or a server that was loaded.
#[derive(Debug)]
pub struct GoNode {
    /// Its node.
    pub node: Implementation,
    /// A hash of its program, which is the same on every machine that builds it.
    pub digest: String,
}

/// Prints a line for the user who waits.
pub type Progress<'a> = &'a mut dyn FnMut(&str);

/// One of the two programs.
#[derive(Clone, Copy, Debug)]
pub enum Edition {
    /// `seaworthy`, or a user's program with its command line.
    Plain,
    /// `seaworthy-go`.
    Go(Go),
}

impl Edition {
    pub(crate) const fn has_go(self) -> bool {
        matches!(self, Self::Go(_))
    }

    /// Returns the name under which this program is installed.
    pub(crate) const fn name(self) -> &'static str {
        if self.has_go() { "seaworthy-go" } else { "seaworthy" }
    }

    /// Makes the commands that one of our texts suggests begin with the name of this program.
    pub(crate) fn with_name(self, text: &str) -> String {
        text.replace("`seaworthy ", &format!("`{} ", self.name()))
    }

    /// Returns the support for Go, or says that `what` needs another program.
    pub(crate) fn go(self, what: &str) -> Result<Go, Failure> {
        if let Self::Go(go) = self {
            return Ok(go);
        }
        let advice = "to build it, see `seaworthy manual install`";
        let message = format!("{what}: Go packages need the program `seaworthy-go`\n{advice}");
        Err(Failure::new(Exit::Usage, message))
    }
}

/// Whether this program has the engines that run servers.
pub(crate) const HAS_SERVERS: bool = cfg!(feature = "servers");

/// Says that `what` needs a program with those engines.
pub(crate) fn lacks_servers(what: &str) -> Failure {
    let advice = "use the installed `seaworthy`, or add that feature to `seaworthy` in Cargo.toml";
    let message = format!("{what}: this program was built without the feature `servers`\n{advice}");
    Failure::new(Exit::Usage, message)
}

/// Returns the name of this program for a replay line.
pub(crate) fn program() -> String {
    std::env::args().next().filter(|name| !name.is_empty()).unwrap_or_else(|| "seaworthy".to_string())
}

/// Returns that name as the first word of a printed command.
pub(crate) fn quoted_program() -> String {
    seaworthy_failure::report::Shell::LOCAL.program(&program())
}
