//! Tests of the node through its public interface.
//!
//! The tests that name an etcd test come from etcd-io/raft, most of them from its `raft_test.go` and
//! `raft_paper_test.go`.

mod chaos;
mod durability;
mod election;
mod follower;
mod host;
mod invalid_input;
mod leader;
mod membership;
#[cfg(feature = "mutations")]
mod mutations;
mod options;
mod reads;
mod service;
mod snapshot;
mod snapshot_chunks;
mod spec;
mod timers;
mod transfer;
