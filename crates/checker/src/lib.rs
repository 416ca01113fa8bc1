//! Checks what a Raft cluster did: the safety properties of its nodes, and whether its clients saw a
//! linearizable store.
//!
//! The crate runs no cluster. It reads what happened: a history of client calls from any system, and events
//! from any Raft implementation. Seaworthy's simulator uses the same checks while a run happens.
//!
//! ```
//! use seaworthy_checker::external::{Events, judge};
//! use seaworthy_checker::linear::{BUDGET_DEFAULT, History, Model, Verdict, check};
//!
//! fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     // What clients called and got back, one event per line.
//!     let history = r#"
//!         {"process": 1, "type": "invoke", "op": "put", "key": "x", "value": "new"}
//!         {"process": 1, "type": "ok"}
//!         {"process": 2, "type": "invoke", "op": "get", "key": "x"}
//!         {"process": 2, "type": "ok", "value": null}"#;
//!     let history = History::parse("history", history.as_bytes(), &Model::kv())?;
//!     match check(&history, &Model::kv(), BUDGET_DEFAULT).verdict {
//!         Verdict::Linearizable => println!("linearizable"),
//!         Verdict::Violation(why) => println!("not linearizable:\n{}", why.render(&history)),
//!         Verdict::Undecided { steps, .. } => println!("undecided after {steps} steps"),
//!     }
//!
//!     // What the nodes did. The header lists the nodes, and the kinds of event that the file records.
//!     let events = r#"{"format":"seaworthy-events","version":1,"nodes":["a","b","c"],"tells":["role","vote"],"unit":"ms"}
//!         {"at":1,"node":"a","event":"role","role":"candidate","term":1}
//!         {"at":2,"node":"b","event":"vote","term":1,"for":"a"}
//!         {"at":3,"node":"a","event":"role","role":"leader","term":1}
//!         {"at":4,"node":"c","event":"role","role":"leader","term":1}"#;
//!     let run = judge(&Events::read(events.as_bytes())?, ())?;
//!     let what = &run.violations[0].what;
//!     assert_eq!(what, "term 1 has two leaders: node \"a\" (since 3.000ms) and node \"c\"");
//!     Ok(())
//! }
//! ```
//!
//! # Where to start
//!
//! | To check | use |
//! |---|---|
//! | a history of client calls | [`linear::History`] and [`linear::check`] |
//! | a file of events from any Raft | [`external::Events`] and [`external::judge`] |
//! | records while a run happens | [`oracles::Judge`], an observer of [`record::Record`]s |
//!
//! [`violation::Property`] lists the properties with their sources. [`cluster_state::ClusterState`] is the
//! state of a cluster after the records so far. [`inference`] derives the reports that a node leaves out.
//! [`oracles`] says how to add a check.
//!
//! This crate holds the checks, which run for every event, so optimise it in every profile. The types that
//! they read come from two crates that need no optimisation: `seaworthy-record` has records and violations,
//! and `seaworthy-import` reads files. Both are re-exported here.

pub mod cluster_state;
pub mod external;
pub mod linear;
pub mod oracles;
