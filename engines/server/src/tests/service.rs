//! When a cluster must serve: at its start, in a step, as a bare quorum, and after healing.

use super::clients::PUT;
use super::script::Act::{self, Exit, Forget, UnsupportedCall};
use super::script::Answer::*;
use super::script::When::*;
use super::script::{Fake, fake};
use super::{SLEEP, assert_runs};
use crate::EventLines;
use crate::fixtures::shown;
use seaworthy_node::ClientOperation::{self, *};
use seaworthy_node::FaultTolerance;
use seaworthy_record::record::DeclaredEvents;

const ALL: &str = "012";
const AWAIT_SERVICE: &str = "{ 'sleep': '3s' }, { 'await_service': 'all' }";

pub(super) fn with_workload(operations: &[ClientOperation], keys: &str) -> Fake {
    let workload =
        format!("'workload': {{ 'clients': 1, 'operations': 12, 'think': ['10ms', '20ms'] {keys} }}");
    fake().with(|it| it.client.operations = operations.into()).keys(&workload)
}

#[test]
fn a_new_cluster_must_serve_unless_it_begins_with_a_fault() {
    let late = || fake().answers(ALL, "*", ..100, Refused);
    let sleep = "{ 'sleep': '100s' }";
    assert_runs([
        (fake().answers(ALL, "*", ..55, Refused), "", "passed"),
        (late(), sleep, "no_first_write"),
        (late().keys("'down': [2]"), sleep, "passed"),
        (late().keys("'network': { 'loss': '1%' }"), sleep, "passed"),
        (late().during_bootstrap(), sleep, "passed"),
        (late().acts("1", Start(1), UnsupportedCall), sleep, "no_verdict@1"),
        (fake().answers("1", "*", .., Silent), "", "no_first_write@1"),
        (fake().offers(&[Setup]).answers(ALL, "setup", .., Refused), "", "no_first_write"),
        (fake().offers(&[Setup]).answers("01", "setup", .., Refused), "", "passed"),
        (fake().answers(ALL, "*", .., Killed), "", "no_verdict"),
    ]);
}

#[test]
fn each_member_of_a_healed_cluster_must_answer() {
    let kill = "{ 'sleep': '3s' }, { 'kill': 1 }";
    let remove =
        "{ 'administer': { 'operation': 'remove', 'nodes': 1, 'may_fail': true } }, { 'sleep': '3s' }";
    let silent = || fake().answers("1", "*", 1.., Silent);
    assert_runs([
        (fake().answers(ALL, "*", 1.., Refused), SLEEP, "no_service"),
        (fake().answers(ALL, "*", 1..60, Refused), SLEEP, "passed"),
        (
            fake().answers(ALL, "*", 1..60, Refused).keys("'end': { 'live': { 'within': '9s' } }"),
            SLEEP,
            "no_service",
        ),
        (fake().answers(ALL, "*", 1.., Unsupported), SLEEP, "no_verdict"),
        (silent(), SLEEP, "no_service@1"),
        (silent(), kill, "not_restarted@1"),
        (silent(), remove, "passed"),
        (silent().answers("02", "remove", .., Unknown), remove, "passed"),
        (fake().answers(ALL, "remove", .., Refused).answers("1", "*", 1.., Silent), remove, "no_service@1"),
        (fake().may_exit().acts("1", Restart, Exit), kill, "not_restarted@1, supervised_exit@1"),
    ]);
}

#[test]
fn each_kind_of_call_must_succeed_again_and_hang_nowhere() {
    let steps = &*format!("{PUT}, {SLEEP}");
    assert_runs([
        (fake().answers("2", "put", 1.., Silent), steps, "operation_hangs@2"),
        (fake().answers("2", "put", 1.., Refused), steps, "passed, refusing_node@2"),
        (fake().answers("2", "put", 1..5, Refused), steps, "passed"),
        (fake().answers("12", "put", .., Refused), steps, "passed"),
        (fake().answers("2", "get", .., Refused), steps, "passed, limited_client, refusing_node@2"),
        (fake().offers(&[State]).answers("2", "get", .., Refused), steps, "passed, refusing_node@2"),
        (fake().answers(ALL, "get", 1.., Refused), steps, "no_service"),
        (fake().answers("2", "get", 1.., Refused), steps, "no_service@2"),
        (fake().answers("12", "get", 1.., Refused), steps, "no_service@1"),
        (fake().answers("2", "get", 1..50, Refused).offers(&[State]), steps, "passed"),
    ]);
}

#[test]
fn a_healed_cluster_must_serve_an_operation_that_has_never_worked() {
    let deleting = || with_workload(&[Put, Get, Delete], ", 'mix': { 'put': 1, 'delete': 1 }");
    assert_runs([
        (deleting().answers(ALL, "delete", .., Refused), SLEEP, "operation_fails"),
        (deleting().brief().answers(ALL, "delete", .., Refused), SLEEP, "operation_fails"),
        (deleting().answers(ALL, "delete", ..50, Refused), SLEEP, "passed"),
    ]);
}

#[test]
fn the_final_reads_find_what_any_node_has_lost() {
    let steps = &*format!("{PUT}, {SLEEP}");
    let forgetting = |fake: Fake| fake.acts("0", At(2), Forget);
    let stale = || fake().with(|it| it.client.has_stale_reads = true);
    assert_runs([
        (forgetting(fake()), steps, "not_linearizable"),
        (fake().answers("2", "get", 1.., Value("")), steps, "not_linearizable"),
        (fake().answers("2", "get", 1..9, Value("")), steps, "not_linearizable"),
        (stale().answers("2", "get", 1..9, Value("")), steps, "passed"),
        (stale().answers("2", "get", 1.., Value("")), steps, "no_service@2"),
        (forgetting(stale()), steps, "not_linearizable"),
        (with_workload(&[Append, Read], ""), SLEEP, "passed"),
        (forgetting(with_workload(&[Append, Read], "")), SLEEP, "position_reused@0"),
        (with_workload(&[Append, Read], "").answers("2", "read", 1..9, Value("")), SLEEP, "entry_lost@2"),
        (with_workload(&[Publish, Read], ""), SLEEP, "passed"),
        (forgetting(with_workload(&[Publish, Read], "")), SLEEP, "entry_lost@1"),
    ]);
}

#[test]
fn a_queue_must_deliver_each_message_in_the_end() {
    let queue = || with_workload(&[Enqueue, Dequeue, Acknowledge], ", 'mix': { 'put': 1 }");
    assert_runs([
        (queue(), SLEEP, "passed"),
        (queue().acts("0", At(2), Forget), SLEEP, "message_lost@2"),
        (queue().answers(ALL, "dequeue", 1..30, Value("")), SLEEP, "passed"),
        (queue().answers(ALL, "dequeue", 1.., Value("")), SLEEP, "message_lost@2"),
        (queue().answers("0", "dequeue", 1.., Refused), SLEEP, "no_service@0"),
    ]);
}

#[test]
fn a_lease_must_last_for_its_lifetime_and_then_end() {
    let leases = || with_workload(&[Put, Get, Lease], ", 'server': { 'lease': 100 }");
    let sleep = "{ 'sleep': '1100ms' }";
    assert_runs([
        (leases(), sleep, "passed"),
        (leases().acts("0", At(1), Act::StopExpiry), sleep, "lease_never_ends, suspicious_answer"),
        (leases().acts("0", At(1), Forget), sleep, "lease_ended_early@0"),
        (leases().answers(ALL, "lease", 1.., Refused), sleep, "operation_fails"),
        (with_workload(&[Put, Get], ", 'server': { 'lease': 100 }"), sleep, "passed, limited_client"),
    ]);
}

#[test]
fn a_healed_cluster_must_settle_on_one_state_and_one_leader() {
    assert_runs([
        (fake().offers(&[State]).answers("2", "state", ..50, Value("other")), "", "passed"),
        (fake().offers(&[State]).answers("2", "state", .., Value("other")), "", "quiet_replicas_differ@2"),
        (fake().offers(&[State]).answers("2", "state", .., Refused), "", "no_service@2"),
        (fake().offers(&[Leader]).answers("2", "leader", ..50, Value("true")), "", "passed"),
        (fake().offers(&[Leader]).answers("2", "leader", .., Value("true")), "", "no_progress"),
    ]);
}

#[test]
fn a_node_that_does_not_vote_must_work_too() {
    let proxy = || fake().with_extra_node(true);
    let worker = || fake().with_extra_node(false);
    assert_runs([
        (proxy().answers("3", "*", 1.., Silent), SLEEP, "no_service@3"),
        (proxy().answers("3", "*", 1.., Refused), SLEEP, "no_service@3"),
        (proxy().offers(&[State]).answers("3", "state", .., Value("other")), SLEEP, "passed"),
        (proxy().with(|it| it.client.has_stale_reads = true), PUT, "passed, limited_client"),
        (worker().answers("3", "*", .., Silent), SLEEP, "passed"),
        (worker().acts("3", At(4), Act::Panic), "{ 'kill': 3 }", "panicked@3"),
    ]);
}

#[test]
fn a_node_whose_disk_has_failed_is_asked_before_its_restart() {
    let steps = &*format!("{PUT}, {{ 'fail_write': {{ 'nodes': 1, 'what': 'fsync' }} }}, {SLEEP}");
    let failed = || fake().acts("1", At(1), Act::Sync);
    let asked = |fake: Fake| {
        let tasks = fake.run(steps).journal.tasks;
        tasks.iter().filter(|(_, task)| task.node.0 == 1 && task.job.name() == "Put").count()
    };
    assert_eq!(asked(failed()), asked(fake()) + 1);
    assert_runs([
        (failed().answers("1", "*", 1..20, Silent), steps, "passed"),
        (failed().answers("1", "*", 1.., Silent), steps, "not_restarted@1"),
        (failed().answers("1", "put", 1..4, Value("")), steps, "not_linearizable"),
    ]);
}

#[test]
fn a_step_finds_a_stuck_node_only_in_a_healthy_group() {
    let stuck = |nodes, answer| {
        let tolerant = fake().with(|it| it.server.fault_tolerance = FaultTolerance::Minority);
        tolerant.answers(nodes, "*", 1.., answer).keys("'end': { 'stop': 'only the step counts' }")
    };
    let after = |fault| format!("{fault}, {AWAIT_SERVICE}");
    let remove = "{ 'administer': { 'operation': 'remove', 'nodes': 1, 'may_fail': true } }";

    assert_runs([
        (stuck("", Silent), AWAIT_SERVICE, "passed"),
        (stuck("1", Silent), AWAIT_SERVICE, "stuck@1"),
        (stuck("1", Silent), "{ 'sleep': '3s' }, { 'await_service': 2 }", "passed"),
        (stuck(ALL, Refused), AWAIT_SERVICE, "stuck"),
        (
            stuck("", Silent)
                .answers("1", "get", 1.., Value("probe.1;"))
                .with(|it| it.client.has_stale_reads = true),
            AWAIT_SERVICE,
            "stuck@1",
        ),
        (stuck("1", Silent).answers(ALL, "remove", .., Unknown), &after(remove), "passed"),
        (stuck("1", Refused), AWAIT_SERVICE, "stuck@1"),
        (stuck("1", Silent), &after("{ 'kill': 2 }"), "passed, partial_service@1"),
        (stuck("1", Silent), &after("{ 'pause': 2 }"), "passed, partial_service@1"),
        (stuck(ALL, Refused), &after("{ 'kill': 2 }"), "no_quorum_service"),
        (stuck(ALL, Refused), &after("{ 'kill': [1, 2] }"), "passed"),
        (stuck("1", Silent), &after("{ 'set_link': { 'from': 0, 'to': 2, 'loss': '1%' } }"), "passed"),
        (stuck("1", Silent), &after("{ 'fill_disk': { 'nodes': 2 } }"), "passed"),
        (stuck("1", Silent), &after("{ 'set_clock': { 'nodes': 2, 'drift': '20%' } }"), "passed"),
        (stuck(ALL, Refused), &after("{ 'set_clock': { 'nodes': 2, 'drift': '20%' } }"), "passed"),
        (stuck("1", Silent), &after("{ 'set_clock': { 'nodes': 2, 'wall': '9s' } }"), "passed"),
        (
            stuck("1", Silent).acts("2", At(1), Act::Sync),
            &after("{ 'fail_write': { 'nodes': 2, 'what': 'fsync' } }"),
            "passed",
        ),
    ]);
}

#[test]
fn a_bare_quorum_must_serve_if_the_server_promises_that() {
    let needing = |quorum, tolerance| {
        let fake = fake().with(|it| it.quorum = quorum).with(|it| it.server.fault_tolerance = tolerance);
        fake.keys("'end': { 'live': { 'core': 'quorum' } }")
    };
    assert_runs([
        (needing(2, FaultTolerance::Minority), SLEEP, "passed"),
        (needing(3, FaultTolerance::Minority), SLEEP, "no_quorum_service"),
        (needing(3, FaultTolerance::Voters(0)), SLEEP, "passed"),
        (needing(3, FaultTolerance::Minority).during_bootstrap(), SLEEP, "passed"),
        (
            needing(2, FaultTolerance::Minority).answers(ALL, "get", 1.., Refused),
            SLEEP,
            "no_quorum_service, refusing_node@2",
        ),
    ]);

    // Each of the two rounds takes another voter.
    let launches = needing(2, FaultTolerance::Minority).run("").journal.launches;
    let [_, _, _, (first, _), (second, _)] = &launches[..] else { panic!("{launches:?}") };
    assert_ne!(first, second);
}

#[test]
fn a_server_that_declares_events_must_print_them_all() {
    let declared = DeclaredEvents { tells: DeclaredEvents::USUAL.into(), differences: Vec::new() };
    let lines = EventLines { prefix: "EVENT ".into(), declared };
    let printing = || fake().with(|it| it.server.events = Some(lines.clone()));
    assert_runs([
        (printing(), "", "no_verdict@0"),
        (printing().acts("1", Start(1), Act::Print("an ordinary line")), "", "no_verdict@0"),
        (printing().acts("1", Start(1), Act::DropLines), "", "mistake@1"),
        (fake().acts("1", Start(1), Act::DropLines), "", "passed"),
    ]);
}

#[test]
fn a_watch_must_report_the_writes_of_a_healed_cluster() {
    let watching = || with_workload(&[Append, Read, Watch], ", 'server': { 'watches': 1 }");
    assert_runs([
        (watching(), SLEEP, "passed, limited_client"),
        (watching().answers(ALL, "watch", 2..40, Silent), SLEEP, "passed, limited_client"),
        (watching().answers(ALL, "watch", 2.., Silent), SLEEP, "watch_silent@0, limited_client"),
        (
            watching().answers(ALL, "watch", .., Silent),
            SLEEP,
            "watch_silent@0, limited_client, unserved_operation",
        ),
    ]);
}

#[test]
fn after_a_fault_the_last_reads_wait_for_a_failover_unless_one_leader_is_known() {
    let forgetting = || fake().acts("0", At(29), Forget);
    let reboot = &*format!("{PUT}, {{ 'reboot': 1 }}");
    assert_runs([
        (forgetting(), reboot, "not_linearizable"),
        (forgetting(), PUT, "passed"),
        (forgetting().offers(&[Leader]), reboot, "passed"),
    ]);
}

#[test]
fn states_replace_the_final_reads_of_all_replicas_but_one_and_of_no_proxy() {
    // Later checks read the first key through each node.
    let steps = format!("{PUT}, {}", PUT.replace("'a'", "'b'"));
    for (operations, expected) in [(&[][..], 4), (&[State], 2)] {
        let tasks = fake().with_extra_node(true).offers(operations).run(&steps).journal.tasks;
        let is_read = |node| tasks.iter().any(|(_, task)| task.node.0 == node && shown(&task.job) == "Get b");
        assert_eq!((0..4).filter(|node| is_read(*node)).count(), expected);
        assert!(is_read(3));
    }
}

#[test]
fn a_share_of_no_sites_ends_both_random_stalls_and_drags() {
    for drag in [false, true] {
        let begin = format!("{{ 'stall_randomly': {{ 'nodes': 1, 'sites': '5%', 'drag': {drag} }} }}");
        let end = "{ 'stall_randomly': { 'nodes': 1, 'sites': '0%' } }";
        let fake = fake().acts("1", At(2), Act::NoteStalls).acts("1", At(5), Act::NoteStalls);
        assert_eq!(fake.run(&[&begin, SLEEP, end, SLEEP].join(",")).journal.may_stall, [true, false]);
    }
}
