//! Infers the reports that a node leaves out.
//!
//! Oracles read reports: a node advanced its term, voted, appended, committed. Few sources give all of them.
//! This module owns the rules that derive the missing ones from what a source does show, for simulated nodes,
//! whole programs and event files alike:
//!
//! | [`Evidence`] | [`Inferred`] reports | if [`Rules`] have |
//! |---|---|---|
//! | the node uses a higher term | it advanced to that term | `terms` |
//! | it is in another term, even a lower one | it changed to that term | |
//! | it has voted, in any term | it voted | |
//! | it holds a new term or vote | it advanced to that term; it voted | |
//! | it is a candidate | it voted for itself | `own_votes` |
//! | it stores entries | it truncated its log where they differ; it appended the rest | `log` from the store |
//! | it applies an entry beyond its log | it appended the entry | `log` from applied entries |
//! | it applies an entry beyond its commit index | it committed the entry | `commits` |
//! | it deletes a range of its log | it compacted or truncated the log | |
//!
//! A source calls [`Rules::infer`] with each piece of evidence and with what is [`Known`] about the node. It
//! passes the results on in order, before the event that was the evidence. The rules use only terms and
//! indexes, so entries, snapshots and configurations stay with the source, in its own types. A new kind of
//! evidence is a variant here, which every source can use.
//!
//! A source that sees nodes only from outside gets its evidence late and out of order. It passes its
//! observations to `cluster::ClusterInference`, which compares those of all nodes, decides what they are
//! evidence of, and applies the same rules.
//!
//! Must not check anything: evidence that no correct Raft would give is taken as it is, and the oracles
//! report it.
//!
//! ```
//! use seaworthy_record::inference::{Evidence, Inferred, Known, LogSource, Rules};
//!
//! // This source sees nothing but applied entries.
//! let rules = Rules { log: LogSource::Applied, commits: true, ..Rules::default() };
//! let evidence = Evidence::Applied { index: 1, batch_end: 1 };
//! let inferred: Vec<_> = rules.infer(Known::default(), evidence).collect();
//! assert_eq!(inferred, [Inferred::Append { from: 1 }, Inferred::Commit { index: 1 }]);
//! ```

mod rules;
#[cfg(test)]
mod tests;

pub use rules::{Evidence, Inferred, Known, LogSource, Rules};
pub use sim_core::ProcessId;
