//! Tests the log store and the state machine of an application on openraft, under the faults of Seaworthy.
//!
//! Switch on the feature for your version of openraft, `v0_9` or `v0_10`, and import that module with `*`.
//! One test opens your stores, and the simulator runs it on each node. This crate adds the transport, the
//! bootstrap and the client. `docs/applications.md` in Seaworthy's repository is the guide.
//!
//! | module | job |
//! |---|---|
//! | `stores.rs` | what a test says about its stores |
//! | `cluster.rs`, `client.rs` | the server configuration and the client |
//! | `node/` | one node: its start, its connections, and access to its state machine |
//! | `v0_9/`, `v0_10/` | openraft's traits, which pass each call to the monitor and to the application |
//! | `monitor/` | checks the storage contract, compares the replicas, and prints Raft's events |
//! | `facts.rs` | openraft's data in a form that is the same for all versions and type configurations |
//! | `sample/` | compares the application's entries, answers and states |
//! | `wire.rs`, `snapshots.rs` | the requests between processes; the bytes of a snapshot |
//!
//! The processes, their connections and the ledger are the parts of `seaworthy-library`.

#![cfg_attr(not(any(feature = "v0_9", feature = "v0_10")), allow(dead_code, reason = "no version uses it"))]

mod client;
mod cluster;
mod facts;
mod monitor;
mod node;
mod sample;
mod snapshots;
mod stores;
#[cfg(feature = "v0_10")]
pub mod v0_10;
#[cfg(feature = "v0_9")]
pub mod v0_9;
mod wire;

pub use cluster::{NoModel, UncheckedAnswer, server};
pub use node::Application;
pub use seaworthy;
pub use seaworthy_library::TestNode;
pub use stores::Stores;

/// The result of a function that a test supplies. `?` converts any error.
pub type Result<T, E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;

type BoxFuture<'a, T> = std::pin::Pin<Box<dyn Future<Output = T> + Send + 'a>>;
type LocalFuture<'a, T> = std::pin::Pin<Box<dyn Future<Output = T> + 'a>>;
