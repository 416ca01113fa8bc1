//! A deterministic simulator for Raft clusters.
//!
//! Seaworthy runs a whole cluster and its clients in one thread, on a virtual clock. It injects network, disk, clock and process
//! faults from a seed, and checks every safety property of Raft after every event. The same scenario and seed always give the
//! same run.
//!
//! ```
//! use seaworthy::{Run, Scenario};
//!
//! let text = r#"{ "name": "lost_leader", "nodes": 3, "steps": [
//!     { "until": { "that": "single_leader", "bind": "old" } },
//!     { "isolate": "old" },
//!     { "until": { "that": { "single_leader": { "not": "old" } } } }
//! ] }"#;
//! let scenario = Scenario::parse("lost_leader.json", text).expect("the scenario is valid");
//! for seed in 0..20 {
//!     let outcome = Run::new(&scenario).seed(seed).run().expect("the scenario names no injected bug");
//!     assert!(outcome.verdict.as_expected(), "seed {seed}: {:?}", outcome.violation());
//! }
//! ```
//!
//! | to | use |
//! |---|---|
//! | run a scenario | [`Scenario`], [`Run`], [`Outcome`] |
//! | run your own Raft implementation | [`node`], then `main` for the command line, or [`adapt`] and [`Run`] |
//! | test your state machine, node or protocol with proptest | [`strategy`] |
//! | check a history of client calls | [`linear`] |
//! | check what another Raft implementation did | [`external`] |
//! | simulate a protocol without Raft | the crate [`sim-core`](sim_core) |
//!
//! The command `seaworthy` does all of this without a program; `cargo run --release -- --help` lists its commands.

#[doc(hidden)]
pub mod campaign_results;
#[doc(hidden)]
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
#[doc(hidden)]
pub mod parallel;
#[doc(hidden)]
pub mod point_of_no_return;
#[doc(hidden)]
pub mod report;
#[doc(hidden)]
pub mod score;
#[doc(hidden)]
pub mod shrink;
#[doc(hidden)]
pub mod stored;
#[cfg(feature = "strategy")]
pub mod strategy;

#[cfg(feature = "cli")]
#[doc(inline)]
pub use cli::main_with as main;
pub use seaworthy_checker::{external, linear, record, violation};
pub use seaworthy_node as node;
pub use seaworthy_runner::{Limits, Outcome, Run, Verdict, adapt, skip_reason};
pub use seaworthy_scenario::{self as scenario, Scenario};

// For the program, and for programs that build their own simulation or views.
#[doc(hidden)]
pub use seaworthy_checker::{cluster_state, oracles};
#[doc(hidden)]
pub use seaworthy_fuzz as fuzz;
#[doc(hidden)]
pub use seaworthy_kv as kv;
#[doc(hidden)]
pub use seaworthy_runner::{self as execute, adapter};
#[doc(hidden)]
pub use seaworthy_text as text;
#[doc(hidden)]
pub use seaworthy_view as view;

#[doc(hidden)]
pub use compat::*;

/// The version of what a seed means. It rises whenever the digest of any run changes, so that seeds and digests of other versions
/// are recognized.
pub const SIM_VERSION: u32 = 19;
