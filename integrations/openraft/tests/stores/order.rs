//! States that differ only in their order get a warning, and fail with `compare_order`.

use crate::failure_of;
use crate::map::Request;
use crate::v0_9::{Machine, Types, open_stores};
use seaworthy_for_openraft::v0_9::*;
use std::collections::HashSet;

fn keys(machine: &Machine) -> HashSet<u8> {
    machine.map.0.keys().copied().collect()
}

#[test]
fn lenient_node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?))
        .state(async |machine| Ok(Vec::from_iter(keys(machine))))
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
    stores(async |directory| Ok(open_stores(directory)?))
        .state(async |machine| Ok(keys(machine)))
        .compare_order()
        .serve()
}

/// Writes eight keys, and returns the warnings about order.
fn warnings(node: impl Fn() -> TestNode<Types> + Copy) -> Vec<String> {
    let mut cluster = cluster(node).shrink(false).start();
    for key in 0..8 {
        cluster.call(Request(key, Some(1))).unwrap();
    }

    let mut caveats = cluster.finish().outcome.caveats;
    caveats.retain(|caveat| caveat.warning_kind() == Some(WarningKind::AssertionWarning));
    caveats.iter().map(ToString::to_string).collect()
}

#[test]
fn without_the_setting_a_warning_names_it() {
    let found = warnings(lenient_node);
    assert!(found[0].contains("only in their order, so add `.compare_order()`"), "{found:?}");
    assert_eq!(found, warnings(lenient_node));
}

#[test]
fn with_the_setting_the_run_fails() {
    let report = failure_of(|| warnings(strict_node));
    assert!(report.contains("the same entries give the same state"), "{report}");
    assert!(report.contains("only in their order"), "{report}");
}

#[test]
fn the_order_of_a_hash_set_never_counts() {
    assert_eq!(warnings(node_with_hash_set), [""; 0]);
}
