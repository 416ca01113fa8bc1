//! The command line: every command, its options and their help texts.

mod batch;
mod explore;

pub(crate) use batch::{Fuzz, Merge, Regress, ReportOptions, Run};
pub(crate) use explore::Explore;

use crate::cli::exit::Exit;
use crate::cli::nodes::NodeArgs;
use crate::cli::score::ScoreArgs;
use crate::cli::subject::SubjectArgs;
use crate::cli::{check_history::CheckHistory, debug::Debug, import::Import, judge::Judge, show::Show};
use crate::execute::{Unavailable, build};
use crate::fingerprint::Fingerprint;
use crate::fuzz::Strategy;
use crate::scenario::Seed;
use crate::view::diff::SHOWN;
use clap::{Args, CommandFactory, Parser, Subcommand, ValueEnum};
use core::ops::Range;
use core::str::FromStr;
use std::path::PathBuf;

/// Deterministic simulator for Raft clusters: injects faults, checks every property, replays every run
#[derive(Debug, Parser)]
#[command(name = "seaworthy", version, after_help = after_help(), max_term_width = 100)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) common: Common,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Returns the end of the help. Options hide their environment variables (`hide_env`), which are listed here once.
fn after_help() -> String {
    let environment = "\
Environment:
  SEAWORTHY_FORMAT, SEAWORTHY_VIEW, SEAWORTHY_JOBS, SEAWORTHY_COLOR and SEAWORTHY_QUIET
                           defaults for the options of these names
  NO_COLOR, CLICOLOR_FORCE respected by `--color auto`";
    format!("`seaworthy COMMAND --help` lists the options of a command.\n\n{environment}\n\n{}", Exit::TABLE)
}

/// The commands as `--help` groups them.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Run and search", &["run", "fuzz", "explore", "merge", "replay", "score"]),
    ("Work on a failure", &["explain", "shrink", "debug", "regress"]),
    ("Scenario files", &["check", "list", "schema", "mutations"]),
    ("Traces", &["show", "diff"]),
    ("Other Raft implementations", &["nodes", "judge", "import", "check-history"]),
    ("Installation", &["completions", "man"]),
];

/// Returns the command line, with the commands grouped in its help.
pub(crate) fn command() -> clap::Command {
    let command = Cli::command();
    let styles = command.get_styles().clone();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_string();
    for (heading, names) in GROUPS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for name in names {
            let about = command.find_subcommand(name).and_then(clap::Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            template += &format!("  {literal}{name:<14}{literal:#} {about}\n");
        }
    }
    template += &format!("\n{header}Global options:{header:#}\n{{options}}{{after-help}}");
    command.help_template(template)
}

#[derive(Args, Debug)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Common {
    /// Print only failures and errors
    #[arg(short, long, global = true, env = "SEAWORTHY_QUIET", hide_env = true)]
    #[arg(value_parser = clap::builder::FalseyValueParser::new())]
    pub(crate) quiet: bool,
    /// Also print options, statistics and digests
    #[arg(short, long, global = true)]
    pub(crate) verbose: bool,
    /// When to use colour: auto, always or never
    #[arg(long, global = true, value_name = "WHEN", value_enum, default_value_t = Color::Auto)]
    #[arg(env = "SEAWORTHY_COLOR", hide_env = true, hide_possible_values = true)]
    pub(crate) color: Color,
    /// Width of tables and text in columns [default: the terminal's; in a pipe, 120 for tables]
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
    "What to draw: auto (shortens a long run), table (folds heartbeats), full (every record) or none";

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
    /// Run scenario files and check every property of Raft
    Run(Run),
    /// Search for failures with random scenarios, or one scenario and random seeds
    Fuzz(Fuzz),
    /// Try every order of the next events, from dangerous states of a run
    Explore(Explore),
    /// Merge the results of a sharded campaign
    Merge(Merge),
    /// Replay a seed or a capsule, and check that the run is the same
    Replay(Replay),
    /// Measure availability, traffic and latency, and compare options or nodes
    Score(ScoreArgs),
    /// Shrink a failure to a minimal reproduction
    Shrink(Shrink),
    /// Replay capsules: fixed bugs must stay fixed, injected bugs must still fail
    Regress(Regress),
    /// Explain a failure: its events, the broken rule and the point of no return
    Explain(Explain),
    /// Step through a run in both directions and try what-if changes
    Debug(Debug),
    /// Validate scenario files without running them
    Check(Check),
    /// List the scenarios in a directory
    List(List),
    /// Draw a run, or convert it for other tools
    Show(Show),
    /// Show where two traces diverge
    Diff(Diff),
    /// Check whether client histories are linearizable
    CheckHistory(CheckHistory),
    /// Check the events of any Raft implementation (docs/judge.md)
    Judge(Judge),
    /// Convert a log of Go's Raft tests to events for `judge`
    Import(Import),
    /// Print the scenario format as a JSON schema or a reference
    Schema(Schema),
    /// List the bugs that `--mutation` can inject
    Mutations(NodeArgs),
    /// List the Raft implementations that `--node` can run, with their features
    Nodes(NodeArgs),
    /// Print shell completions
    Completions {
        /// Shell to complete for
        shell: clap_complete::Shell,
    },
    /// Print the manual page
    Man,
}

/// Returns the number of processors.
pub(crate) fn processors() -> usize {
    std::thread::available_parallelism().map_or(1, core::num::NonZero::get)
}

#[derive(Args, Debug)]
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
pub(crate) struct Replay {
    /// Seed as it was printed, or path of a capsule
    #[arg(value_name = "SEED|CAPSULE")]
    pub(crate) what: SeedOrCapsule,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    /// Follow the recorded schedule by nearest match, even if the seed gives the same run
    #[arg(long, alias = "nearly", help_heading = "Options for a capsule")]
    pub(crate) approximate: bool,
    /// Scenario that failed [default: drawn from the seed, as by `fuzz`]
    #[arg(long, value_name = "FILE", help_heading = "Options for a seed")]
    pub(crate) scenario: Option<PathBuf>,
    /// Strategy that drew the scenario [default: portfolio]
    #[arg(long, value_name = "NAME", conflicts_with = "scenario", help_heading = "Options for a seed")]
    pub(crate) strategy: Option<Strategy>,
    /// Inject a bug into every node; `seaworthy mutations` lists them
    #[arg(long, value_name = "NAME", value_parser = injected_bug, help_heading = "Options for a seed")]
    pub(crate) mutation: Option<String>,
    /// Digest to expect: its 16 digits, or all that the replay line has
    #[arg(long, help_heading = "Options for a seed")]
    pub(crate) digest: Option<Fingerprint>,
    #[arg(long, help = VIEWS, value_enum, default_value_t = View::Auto, env = "SEAWORTHY_VIEW", hide_env = true)]
    #[arg(hide_possible_values = true, help_heading = "Options for a seed")]
    pub(crate) view: View,
    /// Write a trace for `show` and `diff`, one JSON record per line
    #[arg(long, value_name = "FILE", help_heading = "Options for a seed")]
    pub(crate) trace: Option<PathBuf>,
    /// Write an HTML report: messages, and the state of every node at every moment
    #[arg(long, value_name = "FILE", help_heading = "Options for a seed")]
    pub(crate) html: Option<PathBuf>,
    /// Write the drawn scenario to this file
    #[arg(long, value_name = "FILE", conflicts_with = "scenario", help_heading = "Options for a seed")]
    pub(crate) save: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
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
            Err(_) if text.contains(['/', '.', '\\']) => Ok(Self::Capsule(PathBuf::from(text))),
            Err(error) => Err(format!("{error}; for a capsule, give its path, such as ./failure.json")),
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
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

#[derive(Args, Debug)]
pub(crate) struct Explain {
    /// Capsule, or scenario or seed that fails
    #[arg(value_name = "CAPSULE|SCENARIO|SEED")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

#[derive(Args, Debug)]
pub(crate) struct Check {
    /// Scenario files, or directories of them
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct List {
    /// Directory of scenario files
    #[arg(value_name = "DIR", default_value = "scenarios")]
    pub(crate) folder: PathBuf,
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
        let (from, to) = (seed(from)?, seed(to)?);
        if from < to { Ok(Self(from..to)) } else { Err(format!("the range {from}..{to} is empty")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_lists_every_command_in_one_group() {
        let mut listed: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
        let command = Cli::command();
        let mut commands: Vec<&str> = command.get_subcommands().map(clap::Command::get_name).collect();
        listed.sort_unstable();
        commands.sort_unstable();
        assert_eq!(listed, commands);
    }
}
