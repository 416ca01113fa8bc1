//! States that differ only in their order fail, unless the test says `ignore_order`.

use crate::failure_of;
use crate::map::Request;
use crate::v0_9::{Machine, Types, open_stores};
use seaworthy_for_openraft::v0_9::*;
use std::collections::HashSet;

fn keys(machine: &Machine) -> HashSet<u8> {
    machine.map.0.keys().copied().collect()
}

#[test]
fn usual_node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?))
        .state(async |machine| Ok(Vec::from_iter(keys(machine))))
        .serve()
}

#[test]
fn lenient_node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?))
        .state(async |machine| Ok(Vec::from_iter(keys(machine))))
        .ignore_order()
        .serve()
}

#[test]
fn strict_node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?))
        .state(async |machine| Ok(Vec::from_iter(keys(machine))))
        .compare_order()
        .serve()
}

#[test]
fn node_with_hash_set() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?)).state(async |machine| Ok(keys(machine))).serve()
}

/// Writes eight keys, and returns the warnings about order.
fn warnings(node: impl Fn() -> TestNode<Types> + Copy) -> Vec<String> {
    let mut cluster = cluster(node).shrink(false).start();
    for key in 0..8 {
        cluster.call(Request(key, Some(1))).unwrap();
    }

    let mut warnings = cluster.finish().outcome.caveats;
    warnings.retain(|warning| warning.warning_kind() == Some(WarningKind::AssertionWarning));
    warnings.iter().map(ToString::to_string).collect()
}

#[test]
fn a_test_can_ignore_the_order() {
    assert_eq!(warnings(lenient_node), [""; 0]);
}

#[test]
fn another_order_fails_the_run() {
    for report in [failure_of(|| warnings(usual_node)), failure_of(|| warnings(strict_node))] {
        assert!(report.contains("the same entries give the same state"), "{report}");
        assert!(
            report.contains("only in their order, so sort the items or use `.ignore_order()`"),
            "{report}"
        );
    }
}

#[test]
fn the_order_of_a_hash_set_never_counts() {
    assert_eq!(warnings(node_with_hash_set), [""; 0]);
}
