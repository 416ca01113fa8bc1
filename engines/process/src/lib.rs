//! Runs nodes in a child process: one JSON line in, one JSON line out. `docs/node-protocol.md` describes the
//! protocol.
//!
//! Owns the child processes and their time limits. Must not know scenarios or the command line.
//!
//! `wire/` has the protocol, and `child.rs` one process. `program/` runs nodes in such processes. Its
//! `pipeline.rs`, and `affinity/`, make the switches between processes fewer and cheaper. `code/` hashes what
//! a command runs.

mod affinity;
mod child;
mod code;
mod console;
mod group;
mod loss;
mod pipes;
mod program;
mod wire;

pub use child::stop_waiting_when;
pub use loss::Loss;
pub use program::{Pipeline, Program};
