//! Runs Raft scenarios: simulates a cluster with its clients and faults, and checks every event.
//!
//! A [`Scenario`](seaworthy_scenario::Scenario) describes the cluster and the steps of a run. [`Run`]
//! executes it with a seed: the same scenario and seed always give the same run. The safety checks run after
//! every event, and the run stops at the first violation. After the last step the cluster is healed and must
//! make progress, unless the scenario says otherwise.
//!
//! ```
//! use seaworthy_runner::Run;
//! use seaworthy_scenario::Scenario;
//!
//! let text = r#"{ "name": "lost_leader", "nodes": 3, "steps": [
//!     { "until": { "that": "single_leader", "bind": "old" } },
//!     { "isolate": "old" },
//!     { "until": { "that": { "single_leader": { "not": "old" } } } }
//! ] }"#;
//! let scenario = Scenario::parse("lost_leader.json", text).expect("the scenario is valid");
//! let outcome = Run::new(&scenario).seed(7).run().expect("the scenario names no injected bug");
//! assert!(outcome.verdict.as_expected(), "{:?}", outcome.violation());
//! assert!(outcome.run_stats.elections >= 2);
//! ```
//!
//! | type | use |
//! |---|---|
//! | [`Run`] | configures and starts a run |
//! | [`Outcome`](seaworthy_outcome::Outcome) | what the run returns: verdict, violations, statistics, digest |
//! | [`Limits`] | bounds the number of events |
//! | [`adapt`], [`skip_reason`] | fit a scenario to another Raft implementation |
//!
//! The module [`adapter`] connects the Raft node to the simulator, for programs that build their own
//! simulation.
//!
//! # Layout
//!
//! Each module imports only those below it in this table.
//!
//! | module | job |
//! |---|---|
//! | `fit/` | fits a scenario to a node, by the rules of `scenario::adapt` |
//! | `run.rs` | builds the cluster, executes the steps and ends the run |
//! | `branch/` | copies and hashes a cluster, for a search; keeps starts for other runs |
//! | `ending/` | what follows the steps: the liveness check, the `drills/` and the outcome |
//! | `executor/` | executes `steps/`, and the reactive faults of `provoke/` |
//! | `build/` | chooses the kind of each node and of the cluster, and makes the simulation |
//! | `driver/` | injects faults, advances time, evaluates predicates, and stops at a violation |
//! | `setup/` | translates a scenario into options, clients, disks and clocks |
//! | `kind/` | the one interface to every kind of node |
//! | `observers/` | reads the records: the oracles, requests, statistics and idle steps |
//! | `adapter/` | the simulated processes: our server around a node, and the clients |
//! | `watcher.rs` | shows the progress of a slow run to its caller, which may abandon it |
//! | `limits.rs`, `unavailable.rs` | the limits of a run; the error of a scenario that cannot run |
//! | `internals.rs` | exports the parts on which our other crates build |
//!
//! Every build optimises this crate, so it holds only what a run needs while it runs. Data and sentences
//! belong in `seaworthy-outcome` or `seaworthy-scenario`, and code that chooses steps in `fuzz::stepwise`.
//!
//! The headers of `executor/steps/`, `driver/predicates/`, `ending/drills/`, `setup/` and `kind/` say how to
//! add a step, a predicate, a drill, a Raft option and a kind of node.

pub mod adapter;
mod branch;
pub mod build;
mod driver;
mod ending;
mod executor;
mod fit;
pub mod internals;
mod kind;
mod limits;
mod observers;
mod run;
mod setup;
mod unavailable;
mod watcher;

pub use build::unknown_name;
pub use driver::advance::Reseed;
pub use driver::log::{Done, How, Manner, Nearest};
pub use fit::{adapt, adapt_written, fit, skip_reason};
pub use limits::Limits;
pub use run::Run;
pub use unavailable::Unavailable;

pub use branch::Bookmark;
pub use driver::inspector::{Inspection, Inspector};
pub use driver::predicates::Evaluator;
pub use driver::user_code::{Invariant, ServiceCheck, UserCode};
pub use fit::step_skip_reason;
pub use observers::caller::DynObserver;
pub use observers::idle::IdleTracker;
pub use observers::requests::RequestTracker;
pub use observers::stats::{CallMeter, StatsCollector};
pub use observers::{Cluster, Observers};
pub use watcher::{Position, Watcher, Watching};

/// Whether this crate was compiled with optimisation. Without it, runs are many times slower.
pub const IS_OPTIMISED: bool = option_env!("SEAWORTHY_UNOPTIMISED").is_none();

/// Compiles the program in the README.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
