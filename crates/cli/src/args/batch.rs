//! The options of the commands that make many runs: `run`, `fuzz`, `merge` and `regress`.

use super::{Format, Jobs, OverrideArgs, SeedRange, VIEWS, View};
use crate::args::NodeArgs;
use crate::args::node::STORE_FILES;
use clap::Args;
use seaworthy_fuzz::Strategy;
use seaworthy_scenario::Seed;
use std::path::PathBuf;

const NO_ACCEPT: &str = "Also fail for the failures that the project file accepts";

#[derive(Args, Debug)]
pub(crate) struct Run {
    /// Scenario files, directories of them, or example:NAME (`seaworthy list` has the names)
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// Seed: decimal, 0x… or a 40-digit git hash [default: the scenario's]
    #[arg(long, conflicts_with = "seeds")]
    pub(crate) seed: Option<Seed>,
    /// Run with each seed from A to B, excluding B
    #[arg(long, value_name = "A..B")]
    pub(crate) seeds: Option<SeedRange>,
    #[command(flatten)]
    pub(crate) overrides: OverrideArgs,
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    #[arg(long, help = format!("{VIEWS} [default: auto for a single run]"), value_enum)]
    pub(crate) view: Option<View>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    /// Write a JUnit report
    #[arg(long, value_name = "FILE")]
    pub(crate) junit: Option<PathBuf>,
    #[arg(long, help = NO_ACCEPT)]
    pub(crate) no_accept: bool,
    /// Write a trace for `show` and `diff`, one JSON record per line
    #[arg(long, value_name = "FILE", help_heading = "Files of a single run (one scenario, one seed)")]
    pub(crate) trace: Option<PathBuf>,
    /// Write an HTML report: messages, and the state of every node at every moment
    #[arg(long, value_name = "FILE", help_heading = "Files of a single run (one scenario, one seed)")]
    pub(crate) html: Option<PathBuf>,
    /// Write the system calls of a Linux server's nodes, like strace
    #[arg(long, value_name = "FILE", help_heading = "Files of a single run (one scenario, one seed)")]
    pub(crate) strace: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

#[derive(Args, Debug)]
pub(crate) struct Fuzz {
    /// Scenario to run with random seeds [default: random scenarios]
    #[arg(value_name = "SCENARIO", conflicts_with = "strategy")]
    pub(crate) scenario: Option<PathBuf>,
    /// Stop after this time, such as 30s or 10min [default: 30s; 2min for a server]
    #[arg(long, value_name = "DURATION", conflicts_with_all = ["runs", "seeds"])]
    pub(crate) time: Option<sim_core::Span>,
    /// Stop after N runs; trials do not count
    #[arg(long, value_name = "N")]
    #[arg(conflicts_with = "seeds", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) runs: Option<u64>,
    /// Take the seeds of the runs from A to B, excluding B; for a file, prefer `run --seeds`
    #[arg(long, value_name = "A..B", conflicts_with = "seed")]
    pub(crate) seeds: Option<SeedRange>,
    /// Stop after N failed runs or trials; accepted failures do not count [default: 1; for random scenarios
    /// on a server, after 5 kinds of failure, and with --time never]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) max_fail: Option<u64>,
    /// Seed of the whole campaign. To repeat one failed run, give its seed to `replay` [default: random]
    #[arg(long)]
    pub(crate) seed: Option<Seed>,
    #[arg(long, value_name = "NAME", default_value_t = Strategy::Portfolio, help = strategy_help())]
    pub(crate) strategy: Strategy,
    #[command(flatten)]
    pub(crate) overrides: OverrideArgs,
    /// Make only random runs of a Linux server, and no trials (runs that inject one targeted fault)
    #[arg(long)]
    pub(crate) no_trials: bool,
    /// Write which code of a server or of a Go program has run, and which has not
    #[arg(long, value_name = "FILE", conflicts_with = "results")]
    pub(crate) cover_profile: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    /// Append the results to this file, or resume the campaign that it holds
    #[arg(long, value_name = "FILE", help_heading = "Resume and shard")]
    pub(crate) results: Option<PathBuf>,
    /// Shard to run, counted from 0
    #[arg(
        long,
        value_name = "I",
        default_value_t = 0,
        requires = "shard_count",
        help_heading = "Resume and shard"
    )]
    pub(crate) shard_index: u64,
    /// Number of shards
    #[arg(long, value_name = "N", default_value_t = 1, help_heading = "Resume and shard")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub(crate) shard_count: u64,
    #[command(flatten)]
    pub(crate) report: ReportOptions,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

/// How to report the results of a campaign.
#[derive(Args, Debug)]
#[command(next_help_heading = "Output")]
pub(crate) struct ReportOptions {
    /// Directory for capsules, the files that reproduce a failure; each kind of failure gets one
    #[arg(long, value_name = "DIR", default_value = CAPSULES)]
    pub(crate) capsules: PathBuf,
    /// Write no capsules
    #[arg(long, conflicts_with = "capsules")]
    pub(crate) no_capsule: bool,
    #[arg(long, help = STORE_FILES, conflicts_with = "no_capsule")]
    pub(crate) store_files: bool,
    /// Do not shrink failures; implies --no-harm
    #[arg(long, help_heading = "Search")]
    pub(crate) no_shrink: bool,
    /// Do not search for the client-visible impact of the broken rule, such as a lost write
    #[arg(long = "no-harm", id = "no_harm")]
    pub(crate) no_impact: bool,
    /// Write a JUnit report
    #[arg(long, value_name = "FILE")]
    pub(crate) junit: Option<PathBuf>,
    /// Write an HTML page about the campaign, with links to the reports of its failures
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    #[arg(long, help = NO_ACCEPT)]
    pub(crate) no_accept: bool,
    /// Print failures and warnings as GitHub annotations to standard error
    #[arg(long)]
    pub(crate) github: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    /// Compare with the --results of an earlier build, on the same seeds
    #[arg(long, value_name = "FILE", help_heading = "Compare")]
    pub(crate) baseline: Option<PathBuf>,
    /// Fail if a statistic, such as the number of elections, differs from the baseline, or if
    /// a failure is more frequent
    #[arg(long, requires = "baseline", help_heading = "Compare")]
    pub(crate) fail_on_difference: bool,
}

#[derive(Args, Debug)]
pub(crate) struct Merge {
    /// Results files of `fuzz --results`
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// Write the merged results to this file
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Scenario file that the campaign ran, for the replay lines
    #[arg(long, value_name = "SCENARIO")]
    pub(crate) scenario: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) report: ReportOptions,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

#[derive(Args, Debug)]
pub(crate) struct Regress {
    /// Capsules, or directories of them
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// Write a JUnit report
    #[arg(long, value_name = "FILE")]
    pub(crate) junit: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    #[command(flatten)]
    pub(crate) nearby: NearbyOptions,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

const CAPSULES: &str = ".seaworthy";

/// How to search near the capsule of a program that was edited.
#[derive(Args, Debug)]
pub(crate) struct NearbyOptions {
    /// Number of nearby runs to search for the failure if the node's code has changed
    /// [default: 1000; 100 for a server]
    #[arg(long, value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) nearby: Option<u64>,
    /// Directory for the new capsule if a failure is still there
    #[arg(long, value_name = "DIR", default_value = CAPSULES)]
    pub(crate) capsules: PathBuf,
    #[command(flatten)]
    pub(crate) jobs: Jobs,
}

impl Default for NearbyOptions {
    fn default() -> Self {
        Self { nearby: None, capsules: CAPSULES.into(), jobs: Jobs::default() }
    }
}

fn strategy_help() -> String {
    let names = Strategy::SHARES.map(|(strategy, _)| strategy.name()).join(", ");
    format!("How to draw scenarios: {names}, or {} for a mix of all", Strategy::Portfolio)
}
