//! The project file, `seaworthy.toml`: short names for commands, Go packages and servers, the kinds of
//! fault to draw, and the failures that the user accepts.
//!
//! Finding and reading the file starts and builds no program. Only [`Nodes`](crate::nodes::Nodes) does,
//! for `--node NAME` or for the only node of the file.

mod near_miss;
mod read;
mod search;
mod server;
#[cfg(test)]
mod tests;

pub(crate) use server::Server;

use crate::terminal::output::Output;
use crate::{Exit, Failure};
use search::{Nearest, Unread, UnreadReason, is_strangers_below, name_in, nearest};
use seaworthy_campaign::accepted::{Accepted, Finding};
use seaworthy_failure::report::{argument, quoted};
use seaworthy_failure::words::shown;
use seaworthy_fuzz::FaultKinds;
use seaworthy_node::BUILTIN;
use seaworthy_record::text::diagnostics::FileError;
use seaworthy_record::text::{escaped, file};
use seaworthy_scenario::project::FILE_SIZE_MAX;
use sim_core::Span;
use sim_core::order::sort;
use std::path::{Path, PathBuf};

/// The name of the file.
const NAME: &str = "seaworthy.toml";

/// The contents of a project file. Without a file, it is empty.
#[derive(Debug, Default)]
pub(crate) struct Project {
    path: Option<PathBuf>,
    #[cfg_attr(not(feature = "servers"), expect(dead_code, reason = "only servers are checked later"))]
    pub(super) text: String,
    pub(crate) nodes: Vec<NamedNode>,
    findings: Vec<Finding>,
    /// The only kinds of fault that the nodes must survive.
    pub(crate) faults: Option<FaultKinds>,
    /// Whether the command line names the file.
    is_named: bool,
    /// The nearest file, if it is not read.
    pub(super) unread: Option<Unread>,
}

/// A `[node.NAME]` table.
#[derive(Debug)]
pub(crate) struct NamedNode {
    pub(crate) name: String,
    pub(crate) source: Source,
}

/// Where the node of a `[node.NAME]` table comes from.
#[derive(Debug)]
pub(crate) enum Source {
    Command {
        command: String,
        timeout: Option<Span>,
    },
    /// The directory of a Go package, from that of the file.
    Go(String),
    Server(Box<Server>),
}

impl NamedNode {
    pub(crate) fn server(&self) -> Option<&Server> {
        match &self.source {
            Source::Server(server) => Some(server),
            Source::Command { .. } | Source::Go(_) => None,
        }
    }
}

/// Returns the only one of these nodes, or the one that all others are `like`.
pub(super) fn main_node<'a>(nodes: &[&'a NamedNode]) -> Option<&'a NamedNode> {
    let declared = |node: &'a NamedNode| node.server().map_or(&node.name, |server| &server.name);
    match nodes {
        [only] => Some(only),
        _ => nodes.iter().copied().find(|main| nodes.iter().all(|other| *declared(other) == main.name)),
    }
}

fn failure(path: &Path, error: &FileError, output: &Output) -> Failure {
    let rendered = error.render(output.error_color, output.width);
    Failure::new(Exit::BadInput, format!("{}\n{}", shown(path), rendered.trim_end())).about(path)
}

fn misnamed(path: &Path) -> Failure {
    let message = format!(
        "{} is not read: the project file is called `{NAME}`, and is written in TOML\n\
         rename it, or add `--project {}`",
        shown(path),
        escaped(&quoted(&argument(path)))
    );
    Failure::new(Exit::Usage, message)
}

/// Returns the file of `--project`, or else the nearest one if it may be read.
pub(crate) fn locate(named: Option<&Path>) -> Option<PathBuf> {
    match find(named)? {
        Nearest::Trusted(path) => Some(path),
        Nearest::Unread(_) | Nearest::Misnamed(_) => None,
    }
}

fn find(named: Option<&Path>) -> Option<Nearest> {
    named.map(|path| Nearest::Trusted(path.to_path_buf())).or_else(|| nearest(Path::new("")))
}

/// Returns whether the file that [`locate`] finds has a server.
pub(crate) fn has_server(named: Option<&Path>) -> bool {
    locate(named).is_some_and(|path| is_file_with_server(&path))
}

fn is_file_with_server(path: &Path) -> bool {
    path.is_file()
        && file::read_text(path, FILE_SIZE_MAX)
            .is_ok_and(|text| seaworthy_scenario::project::has_server(&text))
}

impl Unread {
    /// Returns the option that names the file on purpose.
    pub(super) fn option(&self) -> String {
        format!("--project {}", quoted(&argument(&self.path)))
    }

    /// Says why the file is not read.
    pub(super) fn reason(&self) -> String {
        match self.why {
            UnreadReason::NoRepository => {
                "outside a repository, a project file above this directory is not read".into()
            }
            UnreadReason::Stranger => {
                format!("{} belongs to another user, and is not read", shown(&self.path))
            }
        }
    }

    /// Warns of a stranger's file. A run without it may lack its nodes and its accepted failures.
    fn warn(&self, output: &Output) {
        if self.why == UnreadReason::Stranger {
            let advice = format!("It can start commands: if you trust it, add `{}`", self.option());
            output.for_messages().warn(&format!("warning: {}. {advice}", self.reason()));
        }
    }
}

/// Returns the directories directly below this one whose project has a node or an adapter.
///
/// Leaves out those of other users in a shared directory: a command that runs there would read their file.
pub(super) fn projects_below() -> Vec<PathBuf> {
    let has_raft = |directory: &PathBuf| {
        let Some(name) = name_in(directory) else { return false };
        let path = directory.join(name);
        let has_node = |text: String| read::project(&path, &text).is_ok_and(|it| !it.nodes.is_empty());
        path.is_file()
            && !is_strangers_below(&path)
            && (directory.join("src/adapter.rs").is_file()
                || file::read_text(&path, FILE_SIZE_MAX).is_ok_and(has_node))
    };

    let entries = Path::new(".").read_dir().into_iter().flatten().flatten();
    let mut directories: Vec<PathBuf> =
        entries.map(|entry| entry.file_name().into()).filter(has_raft).collect();
    sort(&mut directories);
    directories
}

impl Project {
    /// Reads the file that [`locate`] finds.
    pub(crate) fn open(named: Option<&Path>, output: &Output) -> Result<Self, Failure> {
        let path = match find(named) {
            None => return Ok(Self::default()),
            Some(Nearest::Trusted(path)) => path,
            Some(Nearest::Misnamed(path)) => return Err(misnamed(&path)),
            Some(Nearest::Unread(unread)) => {
                unread.warn(output);
                return Ok(Self { unread: Some(unread), ..Self::default() });
            }
        };

        let text = file::read_text(&path, FILE_SIZE_MAX).map_err(|error| Failure::file(&path, error))?;
        let project = read::project(&path, &text).map_err(|error| failure(&path, &error, output))?;
        Ok(Self { is_named: named.is_some(), ..project })
    }

    /// Reads the file that a command in `directory` would find, if it has a server.
    pub(super) fn with_servers_near(directory: &Path, output: &Output) -> Result<Option<Self>, Failure> {
        match nearest(directory) {
            Some(Nearest::Trusted(path)) if is_file_with_server(&path) => {
                Self::open(Some(&path), output).map(Some)
            }
            Some(Nearest::Unread(unread)) if is_file_with_server(&unread.path) => {
                unread.warn(output);
                Ok(None)
            }
            Some(Nearest::Misnamed(path)) if is_file_with_server(&path) => Err(misnamed(&path)),
            _ => Ok(None),
        }
    }

    /// Returns the error for these bytes of the file.
    #[cfg(feature = "servers")]
    pub(super) fn failure_at(
        &self,
        span: core::ops::Range<usize>,
        message: &str,
        output: &Output,
    ) -> Failure {
        failure(self.path(), &read::located(self.path(), &self.text, span, message), output)
    }

    /// Returns the path of the file, or its usual name if there is none.
    pub(super) fn path(&self) -> &Path {
        self.path.as_deref().unwrap_or_else(|| Path::new(NAME))
    }

    /// Returns the directory that a `go` of this file names.
    pub(super) fn resolve(&self, directory: &str) -> PathBuf {
        self.directory().map_or_else(|| directory.into(), |own| own.join(directory))
    }

    /// Returns the path of the file for messages.
    pub(crate) fn name(&self) -> String {
        shown(self.path())
    }

    /// Returns the directory in which commands run; none for the current one.
    pub(crate) fn directory(&self) -> Option<&Path> {
        self.path.as_deref()?.parent().filter(|parent| !parent.as_os_str().is_empty())
    }

    /// Returns what the file accepts for a node with these names, the declared one first.
    pub(crate) fn accepted(&self, names: &[&str], scenario: Option<&str>, has_bug: bool) -> Accepted {
        let node = names.first().copied().filter(|name| *name != BUILTIN || self.path.is_some());
        Accepted::new(self.name(), &self.findings, names, node, scenario, has_bug)
    }

    pub(super) const fn exists(&self) -> bool {
        self.path.is_some()
    }

    /// Returns whether `--project` names a file that has no node, no entry and no faults.
    pub(super) const fn is_named_and_empty(&self) -> bool {
        self.is_named && self.nodes.is_empty() && self.findings.is_empty() && self.faults.is_none()
    }

    /// Returns the node of the first entry, unless an entry is for the built-in node.
    pub(super) fn other_subject(&self) -> Option<&str> {
        if self.findings.iter().any(|finding| finding.node == BUILTIN) {
            return None;
        }
        self.findings.first().map(|finding| finding.node.as_str())
    }

    /// Returns whether entries name this scenario, and all of them are for the built-in node.
    pub(super) fn is_for_builtin(&self, scenario: &str) -> bool {
        let mut own = self.findings.iter().filter(|it| it.scenario.as_deref() == Some(scenario)).peekable();
        own.peek().is_some() && own.all(|finding| finding.node == BUILTIN)
    }

    /// Returns the node for `name` or `name@version`.
    pub(crate) fn node(&self, label: &str) -> Option<&NamedNode> {
        self.nodes.iter().find(|node| label.split('@').next() == Some(&node.name))
    }
}
