//! Draws random Raft scenarios from seeds.
//!
//! A drawn scenario is an ordinary one: it can be saved to a file, and the same runner executes it.
//!
//! ```
//! use seaworthy_fuzz::{LIMITS, Tally, draw, run_seed, within_model};
//! use seaworthy_runner::Run;
//!
//! let mut tally = Tally::default();
//! for index in 0..20 {
//!     let seed = run_seed(1, index);
//!     let scenario = within_model(draw(seed));
//!     let outcome = Run::new(&scenario).seed(seed).limits(LIMITS).run().expect("no bug is named");
//!     assert!(outcome.verdict.as_expected(), "seed {seed:#x}: {:?}", outcome.violation());
//!     tally.add(&outcome, true);
//! }
//! println!("{}", tally.text());
//! ```
//!
//! [`draw`] mixes all strategies, and [`draw_by`] uses one [`Strategy`]. [`Tally`] counts what the runs have
//! covered. A [`Scope`] narrows what is drawn.
//!
//! A drawn scenario may have faults that Raft need not survive. [`within_model`] removes them.

// Owns what a seed draws. Must not know injected bugs, except in `canary.rs`, nor files, threads or reports.
//
// | module | contents |
// |---|---|
// | `strategy.rs`, `portfolio.rs` | the strategies' names and shares; the draw for a seed and a node |
// | `swarm/`, `reactive.rs`, `dense/`, … | one module for each strategy, which opens with its model |
// | `ending.rs` | how the runs of every strategy end |
// | `programs/`, `servers/` | what whole programs get in addition; the one strategy for servers |
// | `trials/` | single faults at the injection points that runs of a native server reveal |
// | `scope/`, `fault_kinds/`, `timing.rs`, `duration.rs` | narrow a drawn scenario to what a test allows |
// | `stepwise/` | runs whose steps are chosen one at a time: the exhaustive search, and tests |
// | `tally/`, `coverage.rs` | what the runs have reached |
//
// The weights, odds and budgets are judgements, unless a comment derives them. Their comments say what they
// trade off. `DESIGN.md` explains how to measure a change.
//
// To add a strategy, write its module. Add its row and its shares in `strategy.rs`, and its arm in
// `portfolio.rs` and in `fault_kinds/mod.rs`. Describe it in `DESIGN.md`.

mod aimed;
mod backlog;
mod canary;
#[cfg(test)]
mod checksums;
mod coverage;
mod crashes;
mod dense;
mod duration;
mod ending;
mod explore;
mod fault_kinds;
mod insert;
mod operations;
mod plan;
mod portfolio;
mod priority;
mod programs;
mod race;
mod reactive;
mod scope;
mod servers;
mod shares;
mod sizes;
mod splice;
mod spread;
pub mod stepwise;
mod strategy;
mod swarm;
mod tally;
mod timeline;
mod timing;
pub mod trials;
mod walk;

pub use canary::{CANARY, CANARY_RUNS, canary, has_canary};
pub use coverage::{Coverage, States};
pub use explore::explored;
pub use fault_kinds::{FaultKind, FaultKinds, within_model};
pub use plan::step_of;
pub use portfolio::{draw, draw_by, draw_for};
pub use scope::{OptionsChange, Scope, ScopeError};
pub use servers::{prepend_calls, prepend_stranded_calls, replace_workload};
pub use splice::splice;
pub use spread::spread;
pub use strategy::Strategy;
pub use tally::Tally;
pub use timeline::Timeline;

use seaworthy_node::Declaration;
use seaworthy_runner::Limits;
use sim_core::{Digest, RandomStream};

/// The limits of a drawn run. Drawn runs are short, so a low limit ends a livelock cheaply. Too low a limit
/// would mistake a busy run for a livelock.
pub const LIMITS: Limits = Limits { events_max: 200_000 };

/// Returns the limits of a run that was drawn for a node. A server has an event for each segment and drag.
#[must_use]
pub fn limits_for(node: &Declaration) -> Limits {
    if node.server().is_some() { Limits { events_max: 4_000_000 } } else { LIMITS }
}

/// Returns the seed of run `index` of a campaign.
#[must_use]
pub fn run_seed(seed: u64, index: u64) -> u64 {
    RandomStream::new(seed, "campaign", index).bits()
}

/// Returns the random stream for one purpose, so that a new draw does not change those of other purposes.
///
/// The names are part of what a seed means, so they never change, even where the code has a newer name.
fn stream_for(seed: u64, name: &str) -> RandomStream {
    let mut digest = Digest::new();
    digest.text(name);
    // The name is in the stream's number, because only the first bytes of a stream's purpose count.
    RandomStream::new(seed, "room", digest.value())
}

fn one(node: u16) -> seaworthy_scenario::Nodes {
    seaworthy_scenario::Nodes { nodes: seaworthy_scenario::Target::node(node) }
}

fn random_node(stream: &mut RandomStream, nodes: u16) -> u16 {
    u16::try_from(stream.below(u64::from(nodes))).unwrap_or(0)
}
