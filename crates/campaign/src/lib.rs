//! Searches for failures of Raft clusters with many runs, for the command line and for Rust tests.
//!
//! Owns which runs are made, when a search ends, and which failures are accepted. `seaworthy-fuzz` draws the
//! scenarios, and `seaworthy-failure` shrinks a failure and saves its capsule. Must not know flags, a
//! terminal or proptest. Without the feature `cli`, a search starts no thread and writes no file.
//!
//! Programs use this crate through `seaworthy`. Its own items may change in any release.

// | module | contents |
// |---|---|
// | `plan.rs`, `front_end.rs` | the options of a campaign; what it needs from the command line or a test |
// | `chunks/` | the loop of a campaign: random runs, trials, and what happens to a finished chunk |
// | `results/` | the definition of a campaign, its results and their file |
// | `parallel/` | runs work on several threads, and returns the results in order |
// | `clock.rs`, `shard.rs` | when it ends; which chunks it runs |
// | `trial_runner.rs` | makes the runs and trials from which the targeted search learns |
// | `failure.rs`, `evidence/`, `examples.rs` | describe a failed run, and keep the shortest of each kind |
// | `accepted/`, `toml.rs` | the `[[accept]]` entries of the project file |
// | `start.rs` | whether a node can start at all |
// | `further_seeds.rs`, `regression.rs` | whether the failure of a replay line or a capsule is fixed |
// | `idle_steps.rs` | whether a step of a written scenario does nothing with every seed |
// | `command_line/` | campaigns and nearby runs on threads, ranges of seeds and baselines |
//
// The front ends differ only in the options that they set, and in their `FrontEnd`:
//
// | | command line | Rust test |
// |---|---|---|
// | `Plan::accepted` | the entries of the project file | none |
// | `Plan::scope` | the chosen kinds of fault | what the test's search allows |
// | `Plan::failures_max`, `counts_kinds` | several kinds of failure on a server | the first failure |
// | `Plan::shrinks_in_time`, `stop` | `--time` includes the shrinking; Ctrl-C ends it cleanly | neither |
// | `TimeLimit::overtime` | `Grace` | `FirstRun` |
// | `FrontEnd::allows_trials` | always | unless `configure` sets steps |
// | `FrontEnd::inspect` | goes on | applies the checks of a test, and ends at a run without a verdict |
// | `FurtherSeeds::counts_failed_steps` | yes | no |
// | `RegressionCheck` | full searches | short searches, also after impossible events |
//
// To add an option, give `Plan` a field, and set it in `commands/fuzz.rs` of `cli` and in
// `search/timed.rs` of the root package. If it changes which runs are made, put it into `Campaign` instead,
// so that a results file stores it. Add it to the table above if the front ends set it differently.

pub mod accepted;
mod chunks;
mod clock;
#[cfg(feature = "cli")]
mod command_line;
pub mod evidence;
mod examples;
mod failure;
mod front_end;
mod further_seeds;
mod idle_steps;
pub mod parallel;
mod plan;
mod regression;
pub mod results;
mod shard;
mod start;
#[cfg(all(test, feature = "cli"))]
mod tests;
mod toml;
mod trial_runner;

pub use accepted::{Accepted, AcceptedRuns, Rate, Review};
pub use chunks::{AbandonedRun, Count, StrayFailure, Summary};
pub use clock::{Overtime, StopFlag, TimeLimit, Watch};
#[cfg(feature = "cli")]
pub use command_line::{
    FirstRuns, ReplayedFailure, RunsWithoutVerdict, SHOWN_MAX, SavedSummary, Sweep, Threaded, comparison,
    scenario_of, search_nearby_in_parallel,
};
pub use examples::Examples;
pub use failure::{NewFailure, OnFailure, failed_run};
pub use front_end::{DrawnRun, EndedRun, FrontEnd};
pub use further_seeds::{FurtherRun, FurtherSeeds, TriedSeeds};
pub use idle_steps::{IdleCheck, IdleFinding};
pub use plan::{Ending, Plan, Seeds, shape_chunks};
pub use regression::{CheckedRegression, NearbyRuns, RegressionCheck, SearchNearby};
pub use shard::Shard;
pub use start::CANNOT_START;
