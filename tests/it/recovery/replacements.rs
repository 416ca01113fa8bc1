//! The step `replace`, after other operations and faults.

use super::by_the_book::join;
use super::{PRODUCTION, checked_in_full, put};
use crate::support::fails;
use test_host::bulk;

#[test]
fn a_retired_node_does_not_block_a_second_replacement() {
    for before in ["", r#"{ "crash": 0 },"#] {
        let fields = format!(
            r#""nodes": 4, "members": {{ "voters": [0, 1, 2] }}, {PRODUCTION},
            "steps": [{before} {{ "replace": {{ "node": 0, "with": 3 }} }}, {{ "replace": 1 }}, {{ "replace": 2 }}]"#
        );
        for seed in 0..bulk(5, 30) {
            checked_in_full(&fields, seed);
        }
    }
}

#[test]
fn the_initial_member_of_a_forced_cluster_can_be_replaced() {
    let forced = format!(r#"{}, {{ "force_new_cluster": 0 }}, {}"#, put("v"), join([1, 2]));
    let fields = format!(r#"{PRODUCTION}, "steps": [{forced}, {{ "replace": 0 }}, {{ "replace": 0 }}]"#);
    for seed in 0..bulk(5, 100) {
        checked_in_full(&fields, seed);
    }
}

#[test]
fn the_faults_of_a_disk_end_with_its_replacement() {
    for fault in [
        r#"{ "fill_disk": 2 }"#,
        r#"{ "hold_writes": 2 }"#,
        r#"{ "lie_about_fsync": 2 }"#,
        r#"{ "slow_disk": { "nodes": 2, "write": { "constant": "10s" } } }"#,
    ] {
        let steps =
            format!(r#"{{ "elect": 0 }}, {fault}, {}, {{ "replace": 2 }}, {{ "reboot": 2 }}"#, put("v"));
        checked_in_full(&format!(r#"{PRODUCTION}, "steps": [{steps}]"#), 1);
    }
}

#[test]
fn a_replacement_before_the_first_election_checks_its_nodes() {
    fails(r#""steps": [{ "replace": { "node": 1, "with": 2 } }]"#, "node 2 is a voter already");
}
