//! The summary of a run.

use super::trace::{Trace, isolate, p};
use crate::Records;
use seaworthy_record::record::{Note, Role};
use sim_core::{Fault, InFlight};

fn leaders(trace: &Trace) -> String {
    Records::whole(trace.nodes, &trace.lines).summary().lines().next().unwrap().to_string()
}

fn elect(trace: &mut Trace, millis: u64, node: u16, term: u64) -> &mut Trace {
    trace.at(millis * 1_000).note(node, Note::Term { term }).role(node, Role::Leader, term)
}

#[test]
fn a_fault_is_named_only_if_the_leader_did_not_get_over_it() {
    let mut trace = Trace::elected();
    trace.at(200_000).fault(isolate(1)).at(210_000).fault(Fault::Heal);
    assert_eq!(leaders(&trace), "node 1 has led since 152.000ms");
    trace.at(300_000).fault(isolate(1));
    elect(&mut trace, 500, 0, 2).fault(Fault::Heal).role(1, Role::Follower, 2);
    assert_eq!(
        leaders(&trace),
        "node 1 led from 152.000ms and was cut off at 300.000ms; node 0 has led since 500.000ms"
    );
    trace.at(600_000).crash(0, 0);
    assert!(
        leaders(&trace)
            .ends_with("node 0 led from 500.000ms and went down at 600.000ms; no node leads at the end")
    );
    assert_eq!(leaders(Trace::new(3).boot_all()), "no node became leader");
}

#[test]
fn a_partition_cuts_a_leader_off_only_on_the_side_without_a_quorum() {
    for (side, expected) in [
        (vec![p(1), p(2)], "has led since 152.000ms"),
        (vec![p(1)], "was cut off from a quorum at 200.000ms"),
    ] {
        let mut trace = Trace::elected();
        trace.at(200_000).fault(Fault::Partition { groups: vec![side], in_flight: InFlight::Drop });
        assert!(leaders(&trace).ends_with(expected), "{}", leaders(&trace));
    }
}

#[test]
fn a_leader_loses_its_quorum_when_its_followers_are_cut_off_or_down() {
    let mut trace = Trace::elected();
    assert_eq!(leaders(trace.at(200_000).fault(isolate(0))), "node 1 has led since 152.000ms");
    assert_eq!(
        leaders(trace.at(300_000).crash(2, 0)),
        "node 1 led from 152.000ms and lost its quorum at 300.000ms"
    );
}

#[test]
fn a_run_of_any_length_has_a_short_summary() {
    let mut trace = Trace::elected();
    for term in 2..=1_000 {
        elect(trace.fired(1, true), term * 100, 1, term);
    }
    assert!(leaders(&trace).contains("; 997 more elections were won; "), "{}", leaders(&trace));
}
