//! A deterministic simulator for Raft clusters.
//!
//! Seaworthy runs a whole cluster and its clients in one thread, on a virtual clock. It injects network,
//! disk, clock and process faults from a seed, and checks every safety property of Raft after every event.
//! The same scenario and seed always give the same run.
//!
//! ```
//! use seaworthy::prelude::*;
//!
//! Cluster::builder().nodes(5).run_seeds(0..20, |cluster| {
//!     let old = cluster.wait_for_leader();
//!     cluster.isolate(old);
//!     assert_ne!(cluster.wait_for_leader(), old);
//! });
//! ```
//!
//! | to | use |
//! |---|---|
//! | drive a cluster from a test, with your state machine, Raft or invariants | [`prelude`], [`testing`] |
//! | run your own server, unchanged, in a test | `testing::Server` and `client`, with the feature `servers` |
//! | search for failures with proptest | [`strategy`] |
//! | run a scenario, and observe its records | [`Scenario`], [`Run`], [`Outcome`] |
//! | see what a passing run has not checked | [`Outcome::caveats`], [`Caveat`], [`CaveatKind`] |
//! | connect your own Raft implementation | [`node`], then `main` for the command line |
//! | repeat a run of `seaworthy fuzz`, shrink it, and keep it | [`fuzz`], [`shrink`], [`capsule`] |
//! | check the notes of a node on `sim-core` | [`oracles`] |
//! | check a history of client calls | [`linear`] |
//! | check what another Raft implementation did | [`external`] |
//! | simulate a protocol without Raft | the crate [`sim-core`](sim_core) |
//!
//! The command `seaworthy` does all of this without a program; `cargo run -- --help` lists its
//! commands.

#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod cli;
mod compat;
mod listed;
pub mod prelude;
#[cfg(feature = "strategy")]
pub mod strategy;
pub mod testing;

#[cfg(feature = "cli")]
#[doc(inline)]
pub use cli::main_with as main;
#[cfg(feature = "servers")]
pub use listed::client;
pub use listed::{fuzz, kv, node, scenario};
pub use seaworthy_checker::{external, linear, oracles, record, violation};
#[doc(inline)]
pub use seaworthy_failure::{SIM_VERSION, capsule, shrink};
pub use seaworthy_runner::{
    Caveat, CaveatFacts, CaveatKind, IdleReason, IdleStep, Limits, Outcome, Run, ServerWarning, Unavailable,
    Verdict, WarningKind, adapt, skip_reason,
};
pub use seaworthy_scenario::Scenario;
pub use sim_core;

// For the program, and for programs that build their own simulation or views.
#[doc(hidden)]
pub use listed::{debug, execute, score, text, view};
#[doc(hidden)]
pub use seaworthy_checker::cluster_state;
#[doc(hidden)]
pub use seaworthy_failure::{fingerprint, harm, point_of_no_return, report, stored};
#[doc(hidden)]
pub use seaworthy_runner::adapter;

#[doc(hidden)]
pub use compat::{chain, foreign, inevitable, mirror};

/// The example scenarios, as `build.rs` has listed them.
static EXAMPLES: stored::Examples<'_> = include!(concat!(env!("OUT_DIR"), "/examples.rs"));
