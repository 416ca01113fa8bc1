//! What the brief liveness check must still find, and which calls it leaves out.

use super::clients::PUT;
use super::script::Act::{Forget, StopExpiry};
use super::script::Answer::*;
use super::script::When::At;
use super::script::{Fake, fake};
use super::service::with_workload;
use super::{SLEEP, assert_runs};
use crate::fixtures::shown;
use seaworthy_node::ClientOperation::*;

const ALL: &str = "012";

impl Fake {
    pub(super) fn brief(self) -> Self {
        self.keys("'end': { 'live': { 'brief': true } }")
    }
}

/// Returns a server with ranges, whose workload writes several keys in its first second.
fn with_keys() -> Fake {
    with_workload(&[Put, Get, Range, State], ", 'keys': 6, 'mix': { 'put': 1 }")
}

#[test]
fn the_brief_check_finds_a_lost_write() {
    let steps = &*format!("{PUT}, {SLEEP}");
    let forgetting = |fake: Fake| fake.brief().acts("0", At(2), Forget);
    let leases = with_workload(&[Put, Get, Lease], ", 'server': { 'lease': 100 }");
    assert_runs([
        (fake().brief(), steps, "passed"),
        (forgetting(fake()), steps, "not_linearizable"),
        (fake().brief().answers("2", "get", 1.., Value("")), steps, "not_linearizable"),
        (forgetting(fake().with(|it| it.client.has_stale_reads = true)), steps, "not_linearizable"),
        (with_keys().brief(), SLEEP, "passed"),
        (forgetting(with_keys()), SLEEP, "not_linearizable"),
        (forgetting(with_workload(&[Publish, Read], "")), SLEEP, "entry_lost@1"),
        (leases.brief().acts("0", At(1), Forget), "{ 'sleep': '1100ms' }", "lease_ended_early@0"),
    ]);
}

#[test]
fn a_range_that_fails_or_is_wrong_neither_hides_a_lost_write_nor_invents_one() {
    for answer in [Refused, Silent, Value("")] {
        let broken = || with_keys().brief().answers(ALL, "range", .., answer);
        assert_runs([
            (broken(), SLEEP, "passed"),
            (broken().acts("0", At(2), Forget), SLEEP, "not_linearizable"),
        ]);
    }
}

#[test]
fn the_brief_check_finds_a_member_that_does_not_serve_and_replicas_that_differ() {
    let steps = &*format!("{PUT}, {SLEEP}");
    let with_state = || fake().brief().offers(&[State]);
    assert_runs([
        (fake().brief().answers(ALL, "*", 1.., Refused), SLEEP, "no_service"),
        (fake().brief().answers(ALL, "get", 1.., Refused), steps, "no_service"),
        (with_keys().brief().answers("1", "get", 1.., Silent), SLEEP, "no_service@1"),
        (fake().brief().answers("2", "put", 1.., Silent), steps, "operation_hangs@2"),
        (with_state().answers("2", "get", .., Refused), steps, "passed, refusing_node@2"),
        (with_state().answers("2", "state", ..50, Value("other")), "", "passed"),
        (with_state().answers("2", "state", .., Value("other")), "", "quiet_replicas_differ@2"),
    ]);
}

#[test]
fn the_brief_check_repeats_a_further_kind_of_call_only_if_its_last_one_has_failed() {
    let workload = "'workload': { 'clients': 1, 'operations': 12, 'think': ['200ms', '210ms'], \
        'server': { 'lease': 100 } }";
    let failing_from =
        |second| fake().offers(&[Lease]).keys(workload).answers(ALL, "lease", second.., Refused);
    let sleep = "{ 'sleep': '5s' }";
    assert_runs([
        (failing_from(1).brief(), sleep, "operation_fails"),
        (failing_from(4).brief(), sleep, "passed"),
        (failing_from(4), sleep, "operation_fails"),
    ]);
}

#[test]
fn only_the_full_check_waits_until_the_leases_expire() {
    let lasting =
        || with_workload(&[Put, Get, Lease], ", 'server': { 'lease': 100 }").acts("0", At(1), StopExpiry);
    let sleep = "{ 'sleep': '1100ms' }";
    assert_runs([
        (lasting().brief(), sleep, "passed"),
        (lasting(), sleep, "lease_never_ends, suspicious_answer"),
    ]);
}

#[test]
fn one_range_replaces_the_gets_of_the_brief_check_in_the_same_way_each_time() {
    let calls =
        |fake: Fake| Vec::from_iter(fake.run(SLEEP).journal.tasks.iter().map(|(_, task)| shown(&task.job)));
    let count = |calls: &[String], start| calls.iter().filter(|call| call.starts_with(start)).count();

    let brief = calls(with_keys().brief());
    let full = calls(with_keys());
    assert_eq!([count(&brief, "Range k"), count(&brief, "Get k")], [1, 0], "{brief:?}");
    assert!(count(&full, "Get k") >= 6, "{full:?}");
    assert_eq!(brief, calls(with_keys().brief()));
}
