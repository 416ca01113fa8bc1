//! Shrinks, stores and reports failures of Raft clusters.
//!
//! A run that fails is minimized ([`shrink`]) and saved in a [`capsule`], from which it can be replayed. The
//! crate `seaworthy-campaign` searches for such runs.
//!
//! Owns what the commands and the tests of users do with a failure. Must not know the command line or a
//! terminal. It starts no thread, and only the feature `cli` uses the wall clock and child processes.

// | module | contents |
// |---|---|
// | `fingerprint.rs` | the digest of a run, with its checkpoints |
// | `replay/` | one run with its records |
// | `determinism.rs` | two runs of one seed; which verdicts need a replay |
// | `recordings.rs` | the replay that confirms a verdict, and the records that all analyses share |
// | `undecided.rs` | how many runs of a search may be undecided |
// | `shrink/`, `cost.rs` | minimal reproductions; what a run costs the budget of a search |
// | `capsule/`, `save.rs` | the file of a failure and its replay; the one way to save a failure |
// | `impact/` | searches on from a broken rule for a lost write, a wrong answer or two states |
// | `point_of_no_return/` | finds when a failure became certain |
// | `report/` | a run as text, JSON and HTML; the conditions of a server's failure |
// | `file_kind/` | recognizes files by their contents; which of them an output may replace |
// | `stored/` | finds and loads scenario files and capsules, and chooses their node |
//
// To add a way to simplify a failure, write its module in `shrink/simplify/`. List it in `mod.rs` there, and
// in `shrink/phases.rs` if it also suits nodes that own their timers.

pub mod capsule;
mod cost;
pub mod determinism;
pub mod file_kind;
pub mod fingerprint;
pub mod impact;
pub mod point_of_no_return;
pub mod recordings;
#[cfg(feature = "cli")]
pub mod replay;
pub mod report;
pub mod save;
pub mod shrink;
pub mod stored;
pub mod undecided;
pub mod words;

/// The version of what a seed means. It rises whenever the digest of any run changes, so that seeds and
/// digests of other versions are recognized.
pub const SIM_VERSION: u32 = 58;
