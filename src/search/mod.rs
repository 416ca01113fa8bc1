//! Searches for failures with many runs: a campaign in chunks, or one scenario with a range of seeds.
//!
//! Owns which runs are made, when a search ends, and which failures are accepted. [`crate::fuzz`] draws the
//! scenarios, and [`crate::campaign_results`] holds the results. Must not know the command line.

pub(crate) mod accepted;
mod campaign;
mod clock;
pub(crate) mod evidence;
mod failure;
mod known;
mod rate;
mod shard;
mod sweep;

pub(crate) use accepted::Accepted;
pub(crate) use campaign::{Ending, Plan, Seeds, scenario_of};
pub(crate) use clock::{StopFlag, Watch};
pub(crate) use failure::{ReplayedFailure, failed_run};
pub(crate) use known::AcceptedRuns;
pub(crate) use rate::Rate;
pub(crate) use shard::Shard;
pub(crate) use sweep::{SHOWN_MAX, Sweep};
