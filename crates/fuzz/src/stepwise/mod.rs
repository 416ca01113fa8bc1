//! Operates a cluster with steps that no file lists: a search or a test chooses each next step.
//!
//! | module | who chooses | result |
//! |---|---|---|
//! | `explore/` | a search tries every next event | a violation, or a depth without one |
//! | `recorder/` | the code of a test | the outcome of the run |
//!
//! Both give their steps to the runner's executor and write them down, so what they find is an ordinary
//! scenario that reproduces it. They must not change the simulation in any other way. `never.rs` has a
//! branch for such a scenario that never runs.
//!
//! This module is not optimised. What a search does for every event (copying, hashing and freeing a cluster)
//! is in the runner, as [`BranchState`](seaworthy_runner::internals::BranchState).

pub mod explore;
mod never;
mod recorder;

pub use recorder::{Ended, Recorder};
