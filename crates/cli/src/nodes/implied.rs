//! Finds the default node for a command line that names none. It starts and builds nothing. The node's
//! program starts only when a run needs it.
//!
//! A program that has registered its own Raft means that one. Otherwise the candidates are, in this order: a
//! server of the project file for this directory, a Go Raft in this directory, the only node of the project
//! file, and any Go package here. If the user has a Raft and none of these applies, the answer is an error
//! with the choices, so that a pass of the built-in node is never taken for a pass of theirs.

use super::project::{NamedNode, Project, main_node, projects_below};
use super::{go, server};
use crate::edition::Edition;
use seaworthy_failure::report::{argument, quoted};
use seaworthy_failure::words::shown;
use seaworthy_node::{BUILTIN, Implementation};
use std::path::Path;

/// The most choices that an error lists.
const CHOICES_MAX: usize = 20;

/// The node for runs that name none.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Implied {
    /// The [`usual`] node of this program.
    Usual,
    /// The only node of the project file, or its server for the current directory.
    Named(String),
    /// The Go package in the current directory.
    Package,
    /// The user has a Raft, but must choose it. The text says how.
    Unclear(String),
}

/// Returns the first node that this program has registered, or else the built-in one.
pub(crate) fn usual() -> Implementation {
    seaworthy_node::registered().into_iter().take(2).next_back().expect("there is a built-in node")
}

impl Implied {
    pub(crate) fn find(project: &Project, edition: Edition) -> Self {
        let here = Self::find_here(project, edition);
        let is_open = here == Self::Usual && !project.exists() && usual().declaration().name() == BUILTIN;
        let below = if is_open { projects_below() } else { Vec::new() };
        if below.is_empty() {
            return here;
        }

        let choices = below.iter().map(|directory| format!("cd {}", quoted(&argument(directory))));
        Self::unclear("there is a project below this directory", choices)
    }

    /// Does the same, but ignores the projects below the current directory.
    fn find_here(project: &Project, edition: Edition) -> Self {
        let all: Vec<&NamedNode> = project.nodes.iter().collect();
        let servers_here = server::all_in(project, Path::new("."));
        let has_server = all.iter().any(|node| node.server().is_some());
        let has_only_servers = all.iter().all(|node| node.server().is_some());

        match &project.nodes[..] {
            _ if usual().declaration().name() != BUILTIN => Self::Usual,
            _ if !servers_here.is_empty() => {
                Self::one_of(if has_only_servers { &servers_here } else { &all }, project)
            }
            _ if edition.has_go() && go::is_raft_here() => Self::Package,
            [only] => Self::Named(only.name.clone()),
            _ if edition.has_go() && !has_server && go::is_in_module() => Self::Package,
            [] => Self::without_named_node(project, edition),
            _ => Self::one_of(&all, project),
        }
    }

    fn one_of(nodes: &[&NamedNode], project: &Project) -> Self {
        if let Some(main) = main_node(nodes) {
            return Self::Named(main.name.clone());
        }
        let choices = nodes.iter().map(|node| format!("--node {}", node.name));
        Self::unclear(&format!("{} has several nodes", project.name()), choices)
    }

    fn without_named_node(project: &Project, edition: Edition) -> Self {
        let packages = if edition.has_go() { go::packages_below() } else { Vec::new() };
        if !packages.is_empty() {
            let choices = packages.iter().map(|package| format!("--go {}", quoted(&argument(package))));
            return Self::unclear("there are Go packages below this directory", choices);
        }
        if go::is_raft_here() {
            return Self::unclear(
                "this directory has a Raft in Go",
                ["the program `seaworthy-go`".to_string()],
            );
        }

        if let Some(unread) = &project.unread {
            return Self::unclear(&unread.reason(), [unread.option()]);
        }

        let own_program = "`cargo run --release --` in place of this program, for a node in Rust";
        let adapter = project.directory().unwrap_or_else(|| Path::new("")).join("src/adapter.rs");
        if project.exists() && adapter.is_file() {
            return Self::unclear(
                &format!("this program lacks the node of {}", shown(&adapter)),
                [own_program.to_string()],
            );
        }
        if project.is_named_and_empty() {
            let why = format!("{} is empty: it has no `[node.NAME]`", project.name());
            return Self::unclear(&why, ["--project with another file".to_string()]);
        }
        project.other_subject().map_or(Self::Usual, |node| {
            let why = format!("{} accepts failures of {node}, which this program lacks", project.name());
            Self::unclear(&why, ["--node-command COMMAND", "--go DIR", own_program].map(String::from))
        })
    }

    fn unclear(why: &str, choices: impl IntoIterator<Item = String>) -> Self {
        let mut choices = choices.into_iter();
        let mut lines = vec![format!("cannot tell which Raft to test: {why}\nuse one of:")];
        lines.extend(choices.by_ref().take(CHOICES_MAX));
        let more = choices.count();
        if more > 0 {
            lines.push(format!("({more} more)"));
        }
        lines.push(format!("--node {BUILTIN}, for Seaworthy's own node"));
        Self::Unclear(lines.join("\n  "))
    }
}
