//! Tests under `cargo test`: a cluster that a test drives, with your server, state machine or Raft.
//!
//! ```
//! use seaworthy::prelude::*;
//!
//! Cluster::builder().nodes(5).run_seeds(0..10, |cluster| {
//!     let old = cluster.wait_for_leader();
//!     cluster.put("x", "1").unwrap();
//!     cluster.crash(old);
//!     assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
//! });
//! ```
//!
//! A [`Builder`] describes what is tested. It then starts a [`Cluster`], runs a test with many seeds, checks
//! a folder of files, or becomes a strategy for proptest. A failed test prints the finding, the decisive
//! events, the path of a report, and the lines that explain, debug and replay it:
//!
//! | variable | effect |
//! |---|---|
//! | `SEAWORTHY_SEED` | replaces the seed that proptest draws, or else that of every cluster |
//! | `SEAWORTHY_TRIAL` | makes `Search::run_for` run this trial of that seed |
//! | `SEAWORTHY_DIGEST` | names the run that failed; if another one passes in its place, further seeds are tried |
//! | `SEAWORTHY_FILE` | runs this scenario file or capsule in place of a folder or of a drawn scenario |
//! | `SEAWORTHY_EXPLAIN` | explains this capsule or scenario file with the test's code; `1` explains the first failure |
//! | `SEAWORTHY_DEBUG` | opens the same run in the debugger |
//! | `SEAWORTHY_NEARBY` | sets the number of similar runs in which [`Builder::check_folder`] looks for a fixed bug |
//! | `SEAWORTHY_SHRINK` | `0` reports a failure without shrinking it; `1` shrinks it despite [`Builder::shrink`] |
//! | `SEAWORTHY_STORE_FILES` | `1` stores a Linux server's programs and configuration next to its capsule |
//! | `SEAWORTHY_USE_FILES` | runs the programs that this `.files` file lists, in place of those of the host |

mod arguments;
mod builder;
pub(crate) mod case;
pub(crate) mod cluster;
pub(crate) mod command;
mod determinism;
pub(crate) mod environment;
pub(crate) mod explanation;
pub(crate) mod failure;
pub(crate) mod files;
mod folder;
pub(crate) mod inspection;
pub(crate) mod machine;
mod notice;
#[cfg(feature = "servers")]
mod own_test;
pub(crate) mod replay;
mod replicas;
#[cfg(feature = "servers")]
mod server;
#[cfg(feature = "servers")]
mod server_operator;
#[cfg(feature = "servers")]
mod server_role;
#[cfg(feature = "servers")]
mod service;
pub(crate) mod used_seeds;
mod view;
pub(crate) mod warnings;

pub use arguments::{IntoNodes, IntoStep, ParseError, millis, secs};
pub use builder::Builder;
pub use cluster::{CallError, Cluster, Finished};
pub use failure::FOLDER;
pub use machine::{ApplyContext, Machine, Model, Store};
#[cfg(feature = "servers")]
pub use server::{Server, ServerFile};
#[cfg(feature = "servers")]
pub use server_operator::{ServerCommand, ServerOperator};
#[cfg(feature = "servers")]
pub use server_role::ServerRole;
#[cfg(feature = "servers")]
pub use service::{Service, ServiceModel};
pub use sim_core::Span;
pub use view::{LogEntry, NodeView, View};
