//! The options that choose a node.

use crate::edition::Lab;
use clap::Args;
use sim_core::Span;
use std::path::PathBuf;

/// The options that choose a node.
#[derive(Args, Debug)]
pub(crate) struct NodeArgs {
    /// Raft implementation or server to run; `nodes` lists them [default: the node that the file names, or
    /// the only node of this program or project]
    #[arg(long, value_name = "NAME", help_heading = "Raft implementation")]
    pub(crate) node: Option<String>,
    /// Shell command that starts a Raft implementation in any language; see `seaworthy manual node-protocol`
    #[arg(long, value_name = "COMMAND", help_heading = "Raft implementation", value_parser = command)]
    pub(crate) node_command: Option<String>,
    /// Directory of a Go package to build and run [default: the current one]
    #[arg(long, value_name = "DIR", help_heading = "Raft implementation", conflicts_with = "node_command")]
    pub(crate) go: Option<PathBuf>,
    /// Test a solution of the Raft lab up to this part; see `seaworthy manual go` [default: the last part
    /// that has code]
    #[arg(long, value_name = "PART", help_heading = "Raft implementation")]
    #[arg(conflicts_with_all = ["node", "node_command"])]
    #[arg(value_enum, ignore_case = true)]
    pub(crate) lab: Option<Lab>,
    /// Previous version of the node, for rolling upgrades. Give it in the same form as the current version: a
    /// command, a directory or a name
    #[arg(long, value_name = "NODE", help_heading = "Raft implementation", value_parser = command)]
    pub(crate) previous: Option<String>,
    /// Run the server that --store-files saved, in place of --node and --previous. FILE is the `.files` file
    /// next to a capsule. This runs its programs, so use only files that you trust
    #[arg(long, value_name = "FILE", help_heading = "Raft implementation")]
    #[arg(conflicts_with_all = ["node_command", "go", "lab", "node_timeout"])]
    pub(crate) use_files: Option<PathBuf>,
    /// Time limit for each event of a node [default: 1s for a command; 10s of processor time for a Rust
    /// adapter]
    #[arg(long, value_name = "DURATION", help_heading = "Raft implementation")]
    #[arg(value_parser = timeout)]
    pub(crate) node_timeout: Option<Span>,
    #[arg(long, value_name = "FILE", help = PROJECT, help_heading = "Raft implementation")]
    #[arg(overrides_with = "project")]
    pub(crate) project: Option<PathBuf>,
}

/// The help of `--store-files`.
pub(crate) const STORE_FILES: &str = "Store a Linux server's programs, libraries and configuration next to \
    its capsules, for --use-files on another machine. They may hold secrets";

/// The help of `--project`.
pub(crate) const PROJECT: &str =
    "Project file, which defines nodes and accepted failures [default: the nearest seaworthy.toml]";

pub(crate) fn command(text: &str) -> Result<String, &'static str> {
    if text.trim().is_empty() {
        Err("expected a command, such as \"python3 raft.py\"")
    } else {
        Ok(text.into())
    }
}

pub(crate) fn timeout(text: &str) -> Result<Span, String> {
    let span = text.parse::<Span>().map_err(|error| error.to_string())?;
    if span < Span::from_millis(1) { Err("expected at least 1ms".into()) } else { Ok(span) }
}

impl NodeArgs {
    pub(crate) const fn is_used(&self) -> bool {
        self.node.is_some()
            || self.node_command.is_some()
            || self.go.is_some()
            || self.lab.is_some()
            || self.use_files.is_some()
    }
}
