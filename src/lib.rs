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
//! | search for failures with proptest | [`strategy`] |
//! | run a scenario, and observe its records | [`Scenario`], [`Run`], [`Outcome`] |
//! | connect your own Raft implementation | [`node`], then `main` for the command line |
//! | repeat a run of `seaworthy fuzz`, shrink it, and keep it | [`fuzz`], [`shrink`], [`capsule`] |
//! | check the notes of a node on `sim-core` | [`oracles`] |
//! | check a history of client calls | [`linear`] |
//! | check what another Raft implementation did | [`external`] |
//! | simulate a protocol without Raft | the crate [`sim-core`](sim_core) |
//!
//! The command `seaworthy` does all of this without a program; `cargo run --release -- --help` lists its
//! commands.

#[doc(hidden)]
pub mod campaign_results;
pub mod capsule;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod cli;
mod compat;
mod cost;
#[doc(hidden)]
pub mod debug;
#[doc(hidden)]
pub mod fingerprint;
#[doc(hidden)]
pub mod harm;
#[cfg(feature = "cli")]
mod node_check;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod parallel;
#[doc(hidden)]
pub mod point_of_no_return;
pub mod prelude;
#[cfg(feature = "cli")]
mod replay;
#[doc(hidden)]
pub mod report;
#[doc(hidden)]
pub mod score;
#[cfg(feature = "cli")]
mod search;
pub mod shrink;
#[doc(hidden)]
pub mod stored;
#[cfg(feature = "strategy")]
pub mod strategy;
pub mod testing;
#[cfg(feature = "cli")]
mod words;

#[cfg(feature = "cli")]
#[doc(inline)]
pub use cli::main_with as main;
pub use seaworthy_checker::{external, linear, oracles, record, violation};
pub use seaworthy_fuzz as fuzz;
pub use seaworthy_kv as kv;
pub use seaworthy_node as node;
pub use seaworthy_runner::{Limits, Outcome, Run, Unavailable, Verdict, adapt, skip_reason};
pub use seaworthy_scenario::{self as scenario, Scenario};
pub use sim_core;

// For the program, and for programs that build their own simulation or views.
#[doc(hidden)]
pub use seaworthy_checker::cluster_state;
#[doc(hidden)]
pub use seaworthy_runner::{self as execute, adapter};
#[doc(hidden)]
pub use seaworthy_text as text;
#[doc(hidden)]
pub use seaworthy_view as view;

#[doc(hidden)]
pub use compat::*;

/// The version of what a seed means. It rises whenever the digest of any run changes, so that seeds and
/// digests of other versions are recognized.
pub const SIM_VERSION: u32 = 31;
