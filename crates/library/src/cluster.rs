//! Describes the cluster of a test to Seaworthy.

use crate::TestNode;
use crate::parts::server_of;
use seaworthy::prelude::{Builder, Cluster, Server, millis, secs};

/// Returns a cluster whose nodes run this test.
///
/// # Panics
///
/// As [`server`] does, and on a system that cannot run servers.
#[track_caller]
pub fn cluster(node: impl Fn() -> TestNode + Copy) -> Builder {
    Cluster::builder().server(server(node))
}

/// Returns the server that runs this test on each node. Use it in place of [`cluster`] to change the server
/// configuration: `Cluster::builder().server(server(node).sizes([3]))`.
///
/// It has 3, 4 or 5 nodes, a heartbeat of 200 ms, and election timeouts from 1 to 2 s.
///
/// # Panics
///
/// If `node` is not the name of a function with `#[test]`, or if that test panics.
#[track_caller]
pub fn server(node: impl Fn() -> TestNode + Copy) -> Server {
    // Faults and time limits scale with the election timeout. So few heartbeats in it make a run cheap.
    let timed = server_of(node).heartbeat(millis(200)).election_timeout(secs(1), secs(2));
    timed.sizes([3, 4, 5]).compares_replicas(true)
}
