//! Searches for failures of Raft clusters with many runs, for the command line and for Rust tests.
//!
//! Owns which runs are made, when a search ends, and which failures are accepted. `seaworthy-fuzz` draws the
//! scenarios, and `seaworthy-failure` shrinks a failure and defines the stored files. Must not know the options
//! of the command line, a terminal or proptest.
//!
//! Programs use this crate through `seaworthy`. Its own items may change in any release.

pub mod accepted;
mod chunks;
mod clock;
pub mod comparison;
mod draw;
pub mod evidence;
mod examples;
mod failure;
mod shard;
mod start;
mod sweep;
#[cfg(test)]
mod tests;
mod toml;
mod trial_runner;

pub use accepted::{Accepted, AcceptedRuns, Rate, Review};
pub use chunks::{AbandonedRun, Count, Ending, Plan, Seeds, Summary};
pub use clock::{StopFlag, Watch};
pub use draw::scenario_of;
pub use examples::Examples;
pub use failure::{NewFailure, OnFailure, ReplayedFailure, failed_run};
pub use shard::Shard;
pub use start::CANNOT_START;
pub use sweep::{RunsWithoutVerdict, SHOWN_MAX, Sweep};
pub use trial_runner::TrialRunner;
