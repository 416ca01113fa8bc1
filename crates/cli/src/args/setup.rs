//! The options of the commands that connect a Raft: `init` and `check-node`.

use crate::args::{Format, NodeArgs};
use crate::node_check;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum};
use seaworthy_record::text::diagnostics::did_you_mean;
use std::path::PathBuf;

#[derive(Args, Debug)]
pub(crate) struct Init {
    /// Directory for the files [default: scenarios; with --adapter, my-raft, or . for Go; with --proptest or
    /// --library, raft-tests; with --server, .; with --go-module, .seaworthy-go]
    #[arg(value_name = "DIR")]
    pub(crate) folder: Option<PathBuf>,
    /// Copy this example in place of the first scenario, such as example:figure_8
    #[arg(long, value_name = "EXAMPLE", conflicts_with = "proptest")]
    pub(crate) from: Option<String>,
    /// Write a Cargo package with a property test. With --server, write a test that runs your server
    #[arg(long, conflicts_with = "client")]
    pub(crate) proptest: bool,
    /// Write a Cargo package that tests a Raft library unchanged, around a small Raft for you to replace
    #[arg(long, conflicts_with_all = ["from", "proptest", "adapter", "server", "go_module"])]
    pub(crate) library: bool,
    /// Write an adapter around a small Raft for you to replace. For Go, write one file into your package
    #[arg(long, value_name = "LANGUAGE", conflicts_with_all = ["from", "proptest"])]
    pub(crate) adapter: Option<Adapter>,
    /// Connect a server: a Linux program, or the main package of one in pure Go
    #[arg(long, value_name = "PROGRAM", value_parser = NonEmptyStringValueParser::new())]
    #[arg(conflicts_with_all = ["from", "adapter", "go_module"])]
    pub(crate) server: Option<String>,
    /// Language of the server's client: python, rust or go [default: python]
    #[arg(long, value_name = "LANGUAGE", requires = "server", hide_possible_values = true)]
    pub(crate) client: Option<Language>,
    /// Write or update the Go module that adapters import, for your editor; a build does not need it
    #[arg(long, conflicts_with_all = ["from", "proptest", "adapter"])]
    pub(crate) go_module: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Language {
    Rust,
    Python,
    Go,
}

/// The adapters that `init` writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Adapter {
    Rust,
    Tokio,
    Python,
    Go,
}

#[derive(Args, Debug)]
pub(crate) struct CheckNode {
    /// Skip these steps, for example a step that fails because of a known bug in your Raft
    #[arg(long, value_name = "STEP", value_delimiter = ',', value_parser = step_name)]
    pub(crate) skip: Vec<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

fn step_name(name: &str) -> Result<String, String> {
    let names = || node_check::steps().map(|step| step.name);
    let known = names().find(|known| *known == name).map(String::from);
    known.ok_or_else(|| format!("there is no such step{}", did_you_mean(name, names())))
}
