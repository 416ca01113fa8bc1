//! Runs of other Raft implementations: a file of events that any implementation can write. The same oracles
//! and views work for it as for a run of the simulator.
//!
//! Owns the conclusions that events allow, and the verdict. Properties that a file has too few events for are
//! reported as not checked. Must not depend on the simulation: no node runs here. The file format is in
//! docs/formats.md, and `seaworthy-cli` reads the files.

mod ahead;
#[cfg(test)]
mod tests;
mod verdict;

pub use verdict::{Cause, Judged, judge, judge_while_reading};
