//! The command line: every command, its options and their help texts.

mod batch;
mod explore;

pub(crate) use batch::{Fuzz, Merge, NearbyOptions, Regress, ReportOptions, Run};
pub(crate) use explore::Explore;

use crate::cli::check_node::CheckNode;
use crate::cli::init::Init;
use crate::cli::nodes::NodeArgs;
use crate::cli::score::ScoreArgs;
use crate::cli::subject::SubjectArgs;
use crate::cli::{check_history::CheckHistory, debug::Debug, import::Import, judge::Judge, show::Show};
use crate::execute::{Unavailable, build};
use crate::fingerprint::Fingerprint;
use crate::fuzz::Strategy;
use crate::scenario::{Scenario, Seed};
use crate::view::diff::SHOWN;
use crate::violation::Property;
use clap::{Args, Parser, Subcommand, ValueEnum};
use core::ops::Range;
use core::str::FromStr;
use std::path::{Path, PathBuf};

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
// The variants have no doc comments: clap would print each on a line of its own, in the help of five commands.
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
    /// Write a first scenario, adapter or property test
    Init(Init),
    /// Find the mistakes in the adapter of your Raft
    CheckNode(CheckNode),
    /// Run scenarios, and check every property of Raft
    Run(Run),
    /// Search for failures with random scenarios or seeds
    Fuzz(Fuzz),
    /// Try every order of events from the dangerous states of a run
    Explore(Explore),
    /// Merge the results of a sharded campaign
    Merge(Merge),
    /// Replay a seed, a capsule, or a directory of capsules
    Replay(Replay),
    /// Measure availability, traffic and latency
    Score(ScoreArgs),
    /// Shrink a failure to a minimal reproduction
    Shrink(Shrink),
    /// Check whether the failures of capsules are fixed
    Regress(Regress),
    /// Explain a failure, event by event
    Explain(Explain),
    /// Step through a run in both directions, and try changes
    Debug(Debug),
    /// Find the errors in scenario files without running them
    #[command(name = "validate", alias = "check")]
    Check(Check),
    /// List the scenarios in a directory, or the examples
    List(List),
    /// Draw a run, or convert it for other tools
    Show(Show),
    /// Show where two traces diverge
    Diff(Diff),
    /// Check whether the history of clients is linearizable
    CheckHistory(CheckHistory),
    /// Check the events that any Raft implementation has logged
    #[command(name = "check-events", alias = "judge")]
    Judge(Judge),
    /// Convert a log of Go's Raft tests to events
    Import(Import),
    /// Print the scenario format as a JSON schema or a reference
    Schema(Schema),
    /// List the bugs that --mutation can inject
    Mutations(NodeArgs),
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
#[derive(Args, Debug, Default)]
pub(crate) struct Overrides {
    /// Inject a bug into every node; `seaworthy mutations` lists them
    #[arg(long, value_name = "NAME", value_parser = injected_bug)]
    pub(crate) mutation: Option<String>,
    /// Waive nothing after a fault that Raft need not survive, such as a wiped disk
    #[arg(long)]
    pub(crate) check_anyway: bool,
    /// Hold another Raft to every rule, so that notes become failures
    #[arg(long)]
    pub(crate) strict: bool,
}

impl Overrides {
    pub(crate) const fn is_used(&self) -> bool {
        self.mutation.is_some() || self.check_anyway || self.strict
    }

    /// Changes a scenario as the options ask.
    pub(crate) fn apply(&self, scenario: &mut Scenario) {
        if self.mutation.is_some() {
            scenario.mutation.clone_from(&self.mutation);
        }
        if self.check_anyway {
            scenario.check_anyway = Property::ALL.to_vec();
        }
        scenario.strict |= self.strict;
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

const ONE_RUN: &str = "For one seed or capsule";
const ONE_SEED: &str = "For a seed";

#[derive(Args, Debug)]
pub(crate) struct Replay {
    /// Seed of a run; or a capsule; or several capsules or directories of them, as a regression suite: fixed bugs must stay
    /// fixed, and injected bugs must still fail. Name a suite by its directory: a glob may match only one capsule
    #[arg(required = true, value_name = "SEED|CAPSULE|DIR")]
    pub(crate) what: Vec<SeedOrCapsule>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    /// Write a JUnit report of a regression suite; one capsule is then a suite too
    #[arg(long, value_name = "FILE")]
    pub(crate) junit: Option<PathBuf>,
    #[arg(long, help = VIEWS, value_enum, default_value_t = View::Auto, env = "SEAWORTHY_VIEW", hide_env = true)]
    #[arg(help_heading = ONE_RUN)]
    pub(crate) view: View,
    /// Write a trace for `show` and `diff`, one JSON record per line
    #[arg(long, value_name = "FILE", help_heading = ONE_RUN)]
    pub(crate) trace: Option<PathBuf>,
    /// Write an HTML report: messages, and the state of every node at every moment
    #[arg(long, value_name = "FILE", help_heading = ONE_RUN)]
    pub(crate) html: Option<PathBuf>,
    /// Write the scenario of the run to this file
    #[arg(long = "output", alias = "save", value_name = "FILE", conflicts_with = "scenario", help_heading = ONE_RUN)]
    pub(crate) save: Option<PathBuf>,
    /// Follow a capsule's schedule by nearest match, even if its seed gives the same run
    #[arg(long, alias = "nearly", help_heading = ONE_RUN)]
    pub(crate) approximate: bool,
    /// Scenario of the run [default: drawn from the seed, as by `fuzz`]
    #[arg(long, value_name = "FILE", help_heading = ONE_SEED)]
    pub(crate) scenario: Option<PathBuf>,
    /// Strategy that drew the scenario [default: portfolio]
    #[arg(long, value_name = "NAME", conflicts_with = "scenario", help_heading = ONE_SEED)]
    pub(crate) strategy: Option<Strategy>,
    /// Digest that the run must have, from its replay line
    #[arg(long, help_heading = ONE_SEED)]
    pub(crate) digest: Option<Fingerprint>,
    #[command(flatten, next_help_heading = ONE_SEED)]
    pub(crate) overrides: Overrides,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

impl Replay {
    /// Returns the capsules and the directories among the arguments.
    pub(crate) fn paths(&self) -> Vec<PathBuf> {
        let path = |what: &SeedOrCapsule| match what {
            SeedOrCapsule::Seed(_) => None,
            SeedOrCapsule::Capsule(path) => Some(path.clone()),
        };
        self.what.iter().filter_map(path).collect()
    }
}

/// What `replay` replays.
#[derive(Clone, Debug)]
pub(crate) enum SeedOrCapsule {
    Seed(Seed),
    /// A capsule, or a directory of them.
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
            Err(error) => Err(format!("{error}; no capsule or directory has this name either")),
        }
    }
}

#[derive(Args, Debug)]
pub(crate) struct Shrink {
    /// Capsule, to which the reproduction is added; or scenario or seed that fails
    #[arg(value_name = "CAPSULE|SCENARIO|SEED")]
    pub(crate) file: PathBuf,
    /// Write the minimal reproduction to this scenario file instead of printing it
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Like --output, but the scenario expects the violation, so that `run` passes
    #[arg(long, value_name = "FILE", hide = true, conflicts_with = "output")]
    pub(crate) save: Option<PathBuf>,
    /// For a capsule: do not search for the harm of its broken rule, such as a lost write
    #[arg(long)]
    pub(crate) no_harm: bool,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

#[derive(Args, Debug)]
pub(crate) struct Explain {
    /// Capsule; folder, for its newest capsule; scenario; or seed, which is shrunk first
    #[arg(value_name = "CAPSULE|FOLDER|SCENARIO|SEED", default_value = Explain::FOLDER)]
    pub(crate) file: PathBuf,
    /// Skip the search for the point of no return, which repeats the run many times
    #[arg(long)]
    pub(crate) quick: bool,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

impl Explain {
    /// The folder into which `fuzz` writes capsules by default.
    pub(crate) const FOLDER: &str = ".seaworthy";
}

#[derive(Args, Debug)]
pub(crate) struct Check {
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
    #[arg(long, value_name = "N", default_value_t = SHOWN, value_parser = clap::value_parser!(u64).range(1..=2_000))]
    pub(crate) records: u64,
    /// Also write the comparison to this file as HTML
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
}

/// Checks that this build has the injected bug. The bugs of a Go package are known only once it is built.
pub(crate) fn injected_bug(name: &str) -> Result<String, Unavailable> {
    if super::go::GO.get().is_some() {
        return Ok(name.to_string());
    }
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
