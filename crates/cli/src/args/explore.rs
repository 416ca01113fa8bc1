//! The options of `explore`.

use super::{Format, Jobs};
use crate::args::SubjectArgs;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, value_parser};
use seaworthy_fuzz::stepwise::explore::Variation;
use sim_core::Span;
use std::path::PathBuf;

const STARTS: &str = "Start states (by default, dangerous moments of the run)";

#[derive(Args, Debug)]
pub(crate) struct Explore {
    /// Run whose states the search starts from
    #[arg(value_name = "SCENARIO|CAPSULE|SEED")]
    pub(crate) file: PathBuf,
    /// Maximum number of events after a start state [default: as many as the budget allows]
    #[arg(long, value_name = "K", value_parser = value_parser!(u32).range(1..=i64::from(Self::DEPTH_MAX)))]
    pub(crate) depth: Option<u32>,
    /// Maximum number of timeouts, crashes, waits, proposals, reads and duplicates among these events
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = value_parser!(u8).range(..=100))]
    pub(crate) interventions: u8,
    /// What to vary besides message order and loss [default: writes,timeouts,crashes; with check_quorum also
    /// waits]
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_parser = variation())]
    pub(crate) vary: Vec<Variation>,
    /// Maximum number of states to visit; each takes about 50 bytes
    #[arg(long, value_name = "STATES", default_value_t = 200_000)]
    #[arg(value_parser = value_parser!(u32).range(1..=1_000_000_000))]
    pub(crate) budget: u32,
    /// Write the scenario of a violation to this file [default: NAME-DIGEST.json]
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    pub(crate) format: Format,
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    /// Start where the scenario first sets this mark; can be repeated
    #[arg(long, value_name = "NAME", help_heading = STARTS)]
    pub(crate) at_mark: Vec<String>,
    /// Start before this step of the scenario, counted from 0; can be repeated
    #[arg(long, value_name = "N", help_heading = STARTS)]
    pub(crate) at_step: Vec<usize>,
    /// Start at this time of the run, such as 250ms; can be repeated
    #[arg(long, value_name = "TIME", help_heading = STARTS)]
    pub(crate) at_time: Vec<Span>,
    /// Start from at most N dangerous moments, such as just before an election or after a restart
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = value_parser!(u16).range(1..=1_000))]
    #[arg(conflicts_with_all = ["at_mark", "at_step", "at_time"], help_heading = STARTS)]
    pub(crate) starts: u16,
    #[command(flatten)]
    pub(crate) run: SubjectArgs,
}

impl Explore {
    /// The greatest depth. A thread keeps one copy of the cluster for each event of a branch.
    pub(crate) const DEPTH_MAX: u32 = 200;
}

fn variation() -> impl TypedValueParser<Value = Variation> {
    PossibleValuesParser::new(Variation::ALL.map(Variation::name)).map(|name| {
        Variation::ALL
            .into_iter()
            .find(|variation| variation.name() == name)
            .expect("the name is one of these")
    })
}
