//! The options of the commands that read the files of other systems.

use crate::args::{Format, VIEWS, View};
use clap::{Args, ValueEnum};
use seaworthy_checker::linear::BUDGET_MAX;
use std::path::PathBuf;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum ModelName {
    Register,
    Kv,
}

#[derive(Args, Debug)]
pub(crate) struct CheckHistory {
    /// History files: JSON, or Jepsen's history.edn, history.txt or jepsen.log; `-` for standard input. See
    /// `seaworthy manual formats`
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// What the clients use: one register with get, put and cas, or keys that also have append and delete
    #[arg(long, value_enum, default_value_t = ModelName::Kv)]
    pub(crate) model: ModelName,
    /// Initial value of the register or of every key, in EDN for a Jepsen history [default: none]
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub(crate) initial: Option<String>,
    /// Assume that the register or the keys start without a value; do not guess one for a Jepsen history
    #[arg(long, conflicts_with = "initial")]
    pub(crate) initially_absent: bool,
    /// In a Jepsen history of a register, a read of null means that it had no value
    #[arg(long)]
    pub(crate) null_is_absent: bool,
    /// A read of null means that the value is not known, as in Knossos; do not check such reads
    #[arg(long, conflicts_with = "null_is_absent")]
    pub(crate) null_is_unknown: bool,
    /// Steps after which a search stops undecided; a step looks at one event, or at 32 bytes of an appended
    /// value. The default takes a few seconds
    #[arg(long, value_name = "STEPS", value_parser = clap::value_parser!(u64).range(1..))]
    #[arg(default_value_t = BUDGET_MAX)]
    pub(crate) budget: u64,
    /// Write an HTML page with the calls, their longest valid order, and the call that breaks linearizability
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
}

#[derive(Args, Debug)]
pub(crate) struct CheckEvents {
    /// Events, one per line (see `seaworthy manual formats`); `-` for standard input
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// Write a trace for `show` and `diff`
    #[arg(long, value_name = "FILE")]
    pub(crate) trace: Option<PathBuf>,
    /// Also fail on legal but unusual behaviour, which by default gives only a note
    #[arg(long)]
    pub(crate) strict: bool,
    #[arg(long, help = VIEWS, value_enum, default_value_t = View::None)]
    #[arg(env = "SEAWORTHY_VIEW", hide_env = true)]
    pub(crate) view: View,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
}

#[derive(Args, Debug)]
pub(crate) struct Import {
    /// Output of `go test -v` or `go test -json`, or the table drawn from it; `-` for standard input
    #[arg(value_name = "LOG")]
    pub(crate) log: PathBuf,
    /// Write the events to this file instead of printing them
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Test to convert, if the log has several
    #[arg(long, value_name = "NAME")]
    pub(crate) test: Option<String>,
}
