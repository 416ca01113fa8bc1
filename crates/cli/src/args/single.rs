//! The options of the commands that work on a single run.

use crate::args::node::STORE_FILES;
use crate::args::{Format, NodeArgs, OverrideArgs, VIEWS, View};
use clap::{Args, ValueEnum};
use core::str::FromStr;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_fuzz::Strategy;
use seaworthy_fuzz::trials::Trial;
use seaworthy_scenario::Seed;
use std::path::{Path, PathBuf};

/// The options that select a run. With them, every replay line also works with another command in place of
/// `replay`.
#[derive(Args, Debug)]
#[command(next_help_heading = "Which run")]
pub(crate) struct SubjectArgs {
    /// Seed with which to run a scenario file [default: the one in the file]
    #[arg(long)]
    pub(crate) seed: Option<Seed>,
    #[command(flatten)]
    pub(crate) overrides: OverrideArgs,
    /// Scenario to run with the given seed [default: drawn from the seed, as by `fuzz`]
    #[arg(long, value_name = "FILE")]
    pub(crate) scenario: Option<PathBuf>,
    /// Strategy that drew the scenario from the seed [default: portfolio]
    #[arg(long, value_name = "NAME", conflicts_with = "scenario")]
    pub(crate) strategy: Option<Strategy>,
    /// Trial (a run that injects one targeted fault) to repeat, from its replay line
    #[arg(long, conflicts_with = "scenario")]
    pub(crate) trial: Option<Trial>,
    /// Digest that the run must have, from its replay line
    #[arg(long)]
    pub(crate) digest: Option<Fingerprint>,
    /// Take the original run, not its minimal reproduction (`shrink` always does)
    #[arg(long)]
    pub(crate) whole: bool,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

impl SubjectArgs {
    /// Returns whether any of these options is set.
    pub(crate) const fn is_used(&self) -> bool {
        let Self { seed, overrides, scenario, strategy, trial, digest, whole, node } = self;
        let selects = seed.is_some() || overrides.is_used() || scenario.is_some() || strategy.is_some();
        selects || trial.is_some() || digest.is_some() || *whole || node.is_used()
    }
}

const ONE_RUN: &str = "For a seed or a capsule";

const ONE_SEED: &str = "For a seed";

#[derive(Args, Debug)]
pub(crate) struct Replay {
    /// Seed of a run, or a capsule; to check a fix, use `regress`
    #[arg(value_name = "SEED|CAPSULE")]
    pub(crate) what: SeedOrCapsule,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    #[arg(long, help = VIEWS, value_enum, default_value_t = View::Auto)]
    #[arg(env = "SEAWORTHY_VIEW", hide_env = true)]
    #[arg(help_heading = ONE_RUN)]
    pub(crate) view: View,
    /// Write a trace for `show` and `diff`, one JSON record per line
    #[arg(long, value_name = "FILE", help_heading = ONE_RUN)]
    pub(crate) trace: Option<PathBuf>,
    /// Write an HTML report: messages, and the state of every node at every moment
    #[arg(long, value_name = "FILE", help_heading = ONE_RUN)]
    pub(crate) html: Option<PathBuf>,
    /// Write the system calls of a Linux server's nodes, like strace
    #[arg(long, value_name = "FILE", help_heading = ONE_RUN)]
    pub(crate) strace: Option<PathBuf>,
    /// Write the scenario of the run to this file
    #[arg(long, value_name = "FILE", conflicts_with = "scenario", help_heading = ONE_RUN)]
    pub(crate) output: Option<PathBuf>,
    /// Follow the events that a capsule has recorded as closely as possible, even if its seed still gives
    /// the same run
    #[arg(long, help_heading = ONE_RUN)]
    pub(crate) approximate: bool,
    /// Scenario of the run [default: drawn from the seed, as by `fuzz`]
    #[arg(long, value_name = "FILE", help_heading = ONE_SEED)]
    pub(crate) scenario: Option<PathBuf>,
    /// Strategy that drew the scenario [default: portfolio]
    #[arg(long, value_name = "NAME", conflicts_with = "scenario", help_heading = ONE_SEED)]
    pub(crate) strategy: Option<Strategy>,
    /// Trial (a run that injects one targeted fault) to repeat, from its replay line
    #[arg(long, conflicts_with = "scenario", help_heading = ONE_SEED)]
    pub(crate) trial: Option<Trial>,
    /// Digest that the run must have, from its replay line
    #[arg(long, help_heading = ONE_SEED)]
    pub(crate) digest: Option<Fingerprint>,
    #[command(flatten, next_help_heading = ONE_SEED)]
    pub(crate) overrides: OverrideArgs,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

impl Replay {
    /// Returns the capsule to replay; none for a seed.
    pub(crate) const fn capsule(&self) -> Option<&PathBuf> {
        match &self.what {
            SeedOrCapsule::Seed(_) => None,
            SeedOrCapsule::Capsule(path) => Some(path),
        }
    }
}

/// What `replay` replays.
#[derive(Clone, Debug)]
pub(crate) enum SeedOrCapsule {
    Seed(Seed),
    Capsule(PathBuf),
}

impl FromStr for SeedOrCapsule {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.parse() {
            Ok(seed) => Ok(Self::Seed(seed)),
            // No seed contains these characters.
            Err(_) if text.contains(['/', '.', '\\', ':']) || Path::new(text).exists() => {
                Ok(Self::Capsule(text.into()))
            }
            Err(error) => Err(format!("{error}; no capsule has this name either")),
        }
    }
}

#[derive(Args, Debug)]
pub(crate) struct Shrink {
    /// Capsule, scenario or seed of a failed run. A capsule is updated with the minimal reproduction
    #[arg(value_name = "CAPSULE|SCENARIO|SEED")]
    pub(crate) file: PathBuf,
    /// Write the minimal reproduction to this scenario file instead of printing it
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// For a capsule: do not search for the client-visible impact of the broken rule, such as a lost write
    #[arg(long = "no-harm", id = "no_harm")]
    pub(crate) no_impact: bool,
    #[arg(long, help = STORE_FILES)]
    pub(crate) store_files: bool,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

#[derive(Args, Debug)]
pub(crate) struct Explain {
    /// Failure to explain. A folder stands for its newest capsule. The run of a seed is shrunk first
    #[arg(value_name = "CAPSULE|FOLDER|SCENARIO|SEED", default_value = Explain::FOLDER)]
    pub(crate) file: PathBuf,
    /// Do not search for the point at which the failure became inevitable; that search takes many runs
    #[arg(long)]
    pub(crate) quick: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

impl Explain {
    /// The folder into which `fuzz` writes capsules by default.
    pub(crate) const FOLDER: &str = ".seaworthy";
}

/// The arguments of `debug`.
#[derive(Args, Debug)]
#[command(after_help = "\
Type `help` for the commands (see `seaworthy manual debugger`), or pipe them in, one per line. \
The exit code is 0; 2 if a piped command failed; 3 if a file could not be read or written.")]
pub(crate) struct Debug {
    /// Run to step through. A capsule opens its minimal reproduction if it has one
    #[arg(value_name = "SCENARIO|CAPSULE|SEED")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

/// The formats of `show`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum ShowFormat {
    Table,
    Mermaid,
    Shiviz,
    Chrome,
    Json,
    Html,
    State,
    Svg,
    Logs,
    Timeline,
}

impl ShowFormat {
    const fn about(self) -> &'static str {
        match self {
            Self::Table => "a lane for each node, and what happens; --view selects how much",
            Self::Mermaid => "sequence diagram for issues: 120 events up to the violation",
            Self::Shiviz => "log with vector clocks, for ShiViz",
            Self::Chrome => "trace events, for Chrome and Perfetto",
            Self::Json => "all records as one document",
            Self::Html => "report for a browser: messages, and all nodes at every moment",
            Self::State => "the state of every node after the last selected record, as JSON",
            Self::Svg => "image of the last 120 events up to the violation",
            Self::Logs => "image (SVG) of all logs after each note or leader change",
            Self::Timeline => "client calls on a time axis",
        }
    }

    /// Returns the list of all formats for the help.
    fn help() -> String {
        let row = |format: &Self| {
            Some(format!("\n  {:<10}{}", format.to_possible_value()?.get_name(), format.about()))
        };
        Self::value_variants().iter().filter_map(row).fold("Formats:".to_string(), |text, row| text + &row)
    }
}

#[derive(Args, Debug)]
#[command(after_help = ShowFormat::help())]
pub(crate) struct Show {
    /// A file that `--trace` has written, or a scenario, capsule or seed to run
    #[arg(value_name = "TRACE|SCENARIO|CAPSULE|SEED")]
    pub(crate) file: PathBuf,
    /// Output format, see below
    #[arg(long, value_enum, default_value_t = ShowFormat::Table, hide_possible_values = true)]
    pub(crate) format: ShowFormat,
    #[arg(long, help = VIEWS, value_enum, default_value_t = View::Auto)]
    #[arg(env = "SEAWORTHY_VIEW", hide_env = true)]
    pub(crate) view: View,
    /// First record to show
    #[arg(long, value_name = "RECORD")]
    pub(crate) from: Option<u64>,
    /// Last record to show
    #[arg(long, value_name = "RECORD")]
    pub(crate) to: Option<u64>,
    /// Write a report and the logs, files and traffic of servers to a new folder, up to the end or to --to
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["format", "from"])]
    pub(crate) export: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}
