//! The parts of any test whose program is also its nodes and its clients. Must not know a library or a store.

pub mod api;
pub mod launch;
pub mod ledger;
pub mod process;
pub mod report;
pub mod wire;

use launch::Launch;
use seaworthy::prelude::Server;
use std::marker::PhantomData;
use std::process::{ExitCode, Termination};

/// RocksDB reserves more than Seaworthy's default for its first log.
const DISK_MIB: u64 = 1_024;

/// The result of the test that each node runs. `C` tells the tests of different applications apart.
pub struct TestNode<C = ()>(PhantomData<fn() -> C>);

impl<C> Termination for TestNode<C> {
    fn report(self) -> ExitCode {
        ExitCode::SUCCESS
    }
}

/// What the simulator has started this test as.
pub enum Part {
    /// A node, with its arguments.
    Node(Launch),
    /// A client.
    Client,
}

impl<C> TestNode<C> {
    /// Plays the part of this process, if the simulator has started it. Among the other tests, it has none.
    pub fn play(play: impl FnOnce(Part)) -> Self {
        if let Some(launch) = Launch::of_this_process() {
            play(Part::Node(launch));
        } else if is_client() {
            play(Part::Client);
        }
        Self(PhantomData)
    }
}

/// Returns whether the simulator has started this process as a client.
#[must_use]
pub fn is_client() -> bool {
    std::env::var_os("SEAWORTHY_CLIENT").is_some_and(|value| value == "1")
}

/// Returns the server whose nodes and clients run this test.
///
/// # Panics
///
/// If `node` is not the name of a function with `#[test]`, or if that test panics.
#[track_caller]
pub fn server_of<C>(node: impl Fn() -> TestNode<C> + Copy) -> Server {
    // A mistake in that test shows here, and not as a node that cannot start.
    _ = node();

    Server::from_test(node, [launch::TEMPLATE]).client(node).disk_mib(DISK_MIB)
}
