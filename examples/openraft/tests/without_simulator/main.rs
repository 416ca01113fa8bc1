//! Confirms findings on openraft alone: without the simulator and the adapter, on a runtime that passes
//! openraft's own suite. Each test asserts the faulty behaviour.

#[path = "../../src/binding/mod.rs"]
mod binding;
mod cluster;

use cluster::Cluster;
use openraft::{Config, ReadPolicy};
use seaworthy_runtime::{Runtime, sleep, timeout};
use std::time::Duration;

#[test]
fn the_binding_passes_the_runtime_suite_of_openraft() {
    openraft::rt::testing::Suite::<binding::Deterministic>::test_all();
}

#[test]
fn a_lease_read_misses_a_write_of_the_only_voter() {
    Runtime::new(0).block_on(async {
        let cluster = Cluster::start(2, Config::default()).await;
        cluster.node(0).change_membership([1], false).await.expect("node 0 leads");
        cluster.cut_all_links();
        sleep(Duration::from_millis(30)).await;

        let written = cluster.node(1).client_write("x".into()).await.expect("node 1 has elected itself");
        let read = cluster.node(0).ensure_linearizable(ReadPolicy::LeaseRead).await;
        assert!(read.expect("node 0 trusts its lease").index() < written.log_id.index);
    });
}

#[test]
fn a_full_notification_channel_stops_the_node() {
    for (size, answers) in [(1, false), (64, true)] {
        Runtime::new(0).block_on(async {
            let config = Config { notification_channel_size: Some(size), ..Config::default() };
            let node = Cluster::start(1, config).await.node(0);
            let answer = timeout(Duration::from_secs(10), node.is_initialized()).await;
            assert_eq!(answer.is_ok(), answers);
        });
    }
}

#[test]
#[cfg_attr(debug_assertions, should_panic(expected = "Only leader is allowed to call"))]
fn a_removed_leader_takes_a_change_that_a_debug_assertion_forbids() {
    Runtime::new(0).block_on(async {
        let leader = Cluster::start(3, Config::default()).await.node(0);
        leader.change_membership([1, 2], false).await.expect("node 0 leads");
        leader.add_learner(0, (), false).await.expect("node 0 still leads");
    });
}
