//! Searches for failures with many runs: a campaign in chunks, or one scenario with a range of seeds.
//!
//! Owns which runs are made, when a search ends, and which failures are accepted. [`seaworthy_fuzz`] draws
//! the scenarios, and [`crate::campaign_results`] holds the results. Must not know the command line.

pub mod accepted;
mod campaign;
mod clock;
mod counter;
pub mod evidence;
mod examples;
mod failure;
mod known;
mod rate;
mod runs;
mod shard;
mod start;
mod sweep;
mod toml;

pub use accepted::{Accepted, Review};
pub use campaign::{AbandonedRun, Ending, Plan, Seeds, Summary};
pub use clock::{StopFlag, Watch};
pub use counter::Count;
pub use examples::Examples;
pub use failure::{NewFailure, OnFailure, ReplayedFailure, failed_run};
pub use known::AcceptedRuns;
pub use rate::Rate;
pub use runs::scenario_of;
pub use shard::Shard;
pub use start::CANNOT_START;
pub use sweep::{SHOWN_MAX, Sweep, WithheldRuns};
