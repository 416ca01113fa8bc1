//! The command line: every command, its options and their help texts.

mod batch;
mod exec;
mod explore;
mod external;
pub(crate) mod help;
pub(crate) mod node;
mod score;
mod setup;
mod single;

pub(crate) use batch::{Fuzz, Merge, NearbyOptions, Regress, ReportOptions, Run};
pub(crate) use exec::Exec;
pub(crate) use explore::Explore;
pub(crate) use external::{CheckEvents, CheckHistory, Import, ModelName};
pub(crate) use node::NodeArgs;
pub(crate) use score::ScoreArgs;
pub(crate) use setup::{Adapter, CheckNode, Init, Language};
pub(crate) use single::{Debug, Explain, Replay, SeedOrCapsule, Show, ShowFormat, Shrink, SubjectArgs};

use clap::{Args, Parser, Subcommand, ValueEnum};
use core::ops::Range;
use core::str::FromStr;
use seaworthy_failure::replay::Overrides;
use seaworthy_fuzz::FaultKinds;
use seaworthy_runner::{Unavailable, build};
use seaworthy_scenario::Seed;
use seaworthy_view::diff::SHOWN;
use std::path::PathBuf;

/// Simulates Raft clusters under faults, checks every property, replays every run
#[derive(Debug, Parser)]
#[command(name = "seaworthy", version, max_term_width = 80)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) common: Common,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Args, Debug)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Common {
    /// Print only failures, warnings and errors
    #[arg(short, long, global = true, env = "SEAWORTHY_QUIET", hide_env = true)]
    #[arg(value_parser = clap::builder::FalseyValueParser::new())]
    pub(crate) quiet: bool,
    /// Also print options, statistics and digests
    #[arg(short, long, global = true)]
    pub(crate) verbose: bool,
    /// When to use colour
    #[arg(long, global = true, value_name = "WHEN", value_enum, default_value_t = Color::Auto)]
    #[arg(env = "SEAWORTHY_COLOR", hide_env = true)]
    pub(crate) color: Color,
    /// Width in columns [default: the terminal's, or 120]
    #[arg(long, global = true, value_name = "N", value_parser = clap::value_parser!(u16).range(40..=1000))]
    pub(crate) width: Option<u16>,
    /// Draw with ASCII characters only
    #[arg(long, global = true)]
    pub(crate) ascii: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Color {
    Auto,
    Always,
    Never,
}

/// The help of `--view`.
pub(crate) const VIEWS: &str =
    "What to draw: an overview, all messages but heartbeats, every record, or nothing";

/// What a table shows: see [`VIEWS`].
// The variants have no doc comments: clap would print a line for each, in the help of five
// commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum View {
    Auto,
    Table,
    Full,
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Text,
    Json,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Write a first scenario, adapter, server setup or test
    Init(Init),
    /// Find the mistakes in your adapter or server setup
    CheckNode(CheckNode),
    /// Run one Linux command on a simulated machine
    Exec(Exec),
    /// Run scenarios, and check every property of Raft
    Run(Run),
    /// Search for failures with random scenarios or seeds
    Fuzz(Fuzz),
    /// Try every order of events from the dangerous states of a run
    Explore(Explore),
    /// Merge the results of a sharded campaign
    Merge(Merge),
    /// Repeat a run from its seed or its capsule (a saved failure)
    Replay(Replay),
    /// Measure availability, traffic and latency
    Score(ScoreArgs),
    /// Shrink a failure to a minimal reproduction
    Shrink(Shrink),
    /// Check that the failures saved in capsules are fixed
    Regress(Regress),
    /// Explain a failure, event by event
    Explain(Explain),
    /// Step through a run in both directions, and try changes
    Debug(Debug),
    /// Find the errors in scenario files without running them
    Validate(Validate),
    /// List the scenarios in a directory, or the examples
    List(List),
    /// Draw a run, or convert it for other tools
    Show(Show),
    /// Show where two traces diverge
    Diff(Diff),
    /// Check whether a history of client calls is linearizable
    CheckHistory(CheckHistory),
    /// Check the events that any Raft implementation has logged
    CheckEvents(CheckEvents),
    /// Convert a log of Go's Raft tests to events
    Import(Import),
    /// Print the scenario format as a JSON schema or a reference
    Schema(Schema),
    /// List the bugs that --mutation can inject
    Mutations(Mutations),
    /// List the Raft implementations that --node can run
    Nodes(NodeArgs),
    /// Print a page of the manual, or list the pages
    Manual {
        /// Page, such as tutorial
        page: Option<String>,
    },
    /// Print shell completions
    Completions {
        /// Shell to complete for
        shell: clap_complete::Shell,
    },
    /// Print the man page
    Man,
}

/// The options that change a scenario.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct OverrideArgs {
    /// Inject a bug into every node; `seaworthy mutations` lists them
    #[arg(long, value_name = "NAME", value_parser = injected_bug)]
    pub(crate) mutation: Option<String>,
    /// Let random scenarios lose and corrupt durable data, which Raft need not survive
    #[arg(long)]
    pub(crate) beyond_model: bool,
    /// Draw only these kinds of fault, such as partitions,messages
    ///
    /// The kinds are partitions, messages, crashes, pauses, disks, clocks, membership, operations and
    /// data_loss. `none` draws no fault.
    #[arg(long, value_name = "KINDS", conflicts_with = "beyond_model")]
    pub(crate) faults: Option<FaultKinds>,
    /// Keep all checks on after a fault that Raft need not survive, such as a wiped disk
    #[arg(long)]
    pub(crate) check_anyway: bool,
    /// Fail each run in which a step does nothing, even if it works with other seeds
    #[arg(long)]
    pub(crate) check_steps: bool,
    /// Also fail if a Raft breaks a rule harmlessly, which by default gives only a note
    #[arg(long)]
    pub(crate) strict: bool,
}

impl OverrideArgs {
    pub(crate) const fn is_used(&self) -> bool {
        let changes_faults = self.beyond_model || self.faults.is_some();
        self.mutation.is_some() || changes_faults || self.check_anyway || self.check_steps || self.strict
    }

    /// Returns why an option cannot apply to a random scenario, or to a written one.
    pub(crate) const fn misuse(&self, is_drawn: bool) -> Option<&'static str> {
        match is_drawn {
            true if self.check_steps => {
                Some("--check-steps needs a scenario file: random steps often do nothing")
            }
            false if self.beyond_model => {
                Some("--beyond-model needs random scenarios: a file has its own faults")
            }
            false if self.faults.is_some() => {
                Some("--faults needs random scenarios: a file has its own faults")
            }
            _ => None,
        }
    }

    pub(crate) fn to_overrides(&self) -> Overrides {
        Overrides {
            mutation: self.mutation.clone(),
            beyond_model: self.beyond_model,
            faults: self.faults,
            check_anyway: self.check_anyway,
            check_steps: self.check_steps,
            strict: self.strict,
        }
    }
}

/// Returns the number of processors.
pub(crate) fn processors() -> usize {
    std::thread::available_parallelism().map_or(1, core::num::NonZero::get)
}

#[derive(Args, Debug, Default)]
pub(crate) struct Jobs {
    /// Number of threads; results do not depend on it [default: all processors]
    #[arg(short, long, value_name = "N", env = "SEAWORTHY_JOBS", hide_env = true)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
}

impl Jobs {
    pub(crate) fn count(&self) -> usize {
        self.jobs.map_or_else(processors, usize::from)
    }
}

#[derive(Args, Debug)]
pub(crate) struct Mutations {
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

#[derive(Args, Debug)]
pub(crate) struct Validate {
    /// Scenario files, or directories of them
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct List {
    /// Directory of scenario files, or example:all [default: scenarios if it exists, or else the examples]
    #[arg(value_name = "DIR")]
    pub(crate) folder: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum SchemaFormat {
    Json,
    Markdown,
}

#[derive(Args, Debug)]
pub(crate) struct Schema {
    /// Output format: a JSON schema for editors, or a reference in Markdown
    #[arg(long, value_enum, default_value_t = SchemaFormat::Json)]
    pub(crate) format: SchemaFormat,
    /// Take the examples of the reference from the scenarios in this directory
    #[arg(long, value_name = "DIR")]
    pub(crate) examples: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct Diff {
    /// First trace file
    #[arg(value_name = "A")]
    pub(crate) one: PathBuf,
    /// Second trace file
    #[arg(value_name = "B")]
    pub(crate) other: PathBuf,
    /// Number of records to show of each trace, from where they diverge
    #[arg(long, value_name = "N", default_value_t = SHOWN)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=2_000))]
    pub(crate) records: u64,
    /// Also write the comparison to this file as HTML
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
}

/// Checks that this build has the injected bug.
pub(crate) fn injected_bug(name: &str) -> Result<String, Unavailable> {
    build::injected_bug(name).map(|_| name.to_string())
}

/// Seeds from A to B, excluding B.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SeedRange(pub(crate) Range<u64>);

impl FromStr for SeedRange {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (from, to) = text.split_once("..").ok_or("expected a range such as 0..1000")?;
        let seed = |text: &str| text.parse::<Seed>().map(|seed| seed.0).map_err(|error| error.to_string());
        let from = seed(from)?;
        let to = seed(to)?;
        if from < to { Ok(Self(from..to)) } else { Err(format!("the range {from}..{to} is empty")) }
    }
}
