//! What the end of a process means, and a node that does not end.

use super::clients::PUT;
use super::script::Act::*;
use super::script::When::*;
use super::script::{Answer, Fake, fake};
use super::{SLEEP, assert_runs};
use crate::WarningKind;
use seaworthy_record::violation::{RuleId, Violation};

const FAIL_SYNC: &str = "{ 'fail_write': { 'nodes': 1, 'what': 'fsync' } }";
const LOSSY_CLIENTS: &str = "{ 'set_link': { 'from': 2, 'to': 'clients', 'loss': '1%' } }";
const SHUTDOWN: &str = "{ 'shutdown': 1 }";
const REMOVE: &str =
    "{ 'administer': { 'operation': 'remove', 'nodes': 1, 'may_fail': true } }, { 'sleep': '3s' }";

#[test]
fn a_member_of_a_serving_cluster_must_not_end() {
    let later = |act| fake().acts("1", At(2), act);
    assert_runs([
        (later(Nothing), SLEEP, "passed"),
        (later(Exit), SLEEP, "panicked@1"),
        (later(Panic), SLEEP, "panicked@1"),
        (later(ChildCrash), SLEEP, "panicked@1"),
        (later(ExceedLimit), SLEEP, "no_verdict@1"),
        (fake().acts("1", Restart, FailBefore), "{ 'reboot': 1 }", "no_verdict@1"),
    ]);
}

#[test]
fn a_dead_thread_fails_the_run_at_its_end_unless_the_server_catches_panics() {
    let later = |act| fake().acts("1", At(2), act);
    let failing_on = |kind| later(CatchPanic).with(|it| it.server.fail_on = vec![kind]);
    assert_runs([
        (later(SurvivePanic), SLEEP, "panicked@1"),
        (fake().acts("012", Start(1), SurvivePanic), SLEEP, "panicked@0"),
        (later(SurvivePanic).acts("1", At(1), UnsupportedCall), SLEEP, "no_verdict@1"),
        (later(SurvivePanic).keys("'check_only': ['linearizability']"), SLEEP, "passed"),
        (later(CatchPanic), SLEEP, "passed, survived_panic@1"),
        (failing_on(WarningKind::SurvivedPanic), SLEEP, "panicked@1"),
        (failing_on(WarningKind::EarlyExit), SLEEP, "passed, survived_panic@1"),
    ]);

    // It hides no later failure.
    let ran = later(SurvivePanic).answers("2", "*", 1.., Answer::Silent).run(SLEEP);
    let rules = Vec::from_iter(ran.outcome.violations.iter().filter_map(Violation::rule_id));
    assert_eq!(rules, [RuleId::NoService, RuleId::Panicked]);
}

#[test]
fn only_a_new_unsupported_call_of_the_same_node_explains_a_crash() {
    let crashing = |fake: Fake| fake.acts("1", At(2), Crash);
    let calling = |node, when| fake().acts(node, when, UnsupportedCall);
    assert_runs([
        (crashing(calling("1", At(1))), SLEEP, "no_verdict@1"),
        (crashing(calling("2", At(1))), SLEEP, "panicked@1"),
        (crashing(calling("1", At(1)).acts("1", At(1), WorkAround)), SLEEP, "panicked@1"),
        (crashing(calling("1", Start(1))), SLEEP, "panicked@1"),
        (crashing(calling("1", At(1)).acts("2", Start(1), UnsupportedCall)), SLEEP, "panicked@1"),
    ]);
}

#[test]
fn an_end_during_bootstrap_fails_the_run_only_if_the_cluster_serves_later() {
    let early = |nodes, act| fake().acts(nodes, Start(1), act);
    assert_runs([
        (early("1", Exit), "", "no_verdict@1"),
        (early("1", Panic), "", "panicked@1, early_exit@1"),
        (early("12", Panic), "", "no_verdict@2, early_exit@1"),
        (early("1", Panic).with(|it| it.quorum = 3), "", "no_verdict@1, early_exit@1"),
        (
            fake().answers("2", "get", .., Answer::Silent).acts("12", At(1), Panic),
            "",
            "panicked@1, early_exit@1, early_exit@2",
        ),
        (
            fake().during_bootstrap().answers("012", "*", .., Answer::Refused).acts("1", Restart, Exit),
            "{ 'reboot': 1 }",
            "no_service, early_exit@1",
        ),
        (early("1", ChildCrash), "", "panicked@1, early_exit@1"),
        (early("1", FailBefore), "", "mistake@1"),
        (early("1", FailBeforeAfterUnsupportedCall), "", "no_verdict@1"),
        (early("1", FailBefore).during_bootstrap(), "", "no_verdict@1"),
        (early("1", Exit).during_bootstrap(), "", "passed, early_exit@1"),
        (early("12", Panic).during_bootstrap(), "", "panicked@1, early_exit@1, early_exit@2"),
        (
            early("12", Exit).acts("12", Restart, Exit).during_bootstrap(),
            "",
            "no_verdict@1, early_exit@1, early_exit@2",
        ),
    ]);
}

#[test]
fn a_node_may_exit_if_its_role_says_so_or_if_it_may_be_removed() {
    let exiting = || fake().acts("1", At(2), Exit);
    assert_runs([
        (exiting().may_exit(), SLEEP, "passed, supervised_exit@1"),
        (exiting().may_exit(), "{ 'sleep': '3s' }, { 'assert': { 'up': 3 } }", "passed, supervised_exit@1"),
        (exiting().may_exit(), REMOVE, "passed"),
        (exiting().may_exit().answers("02", "remove", .., Answer::Unknown), REMOVE, "passed"),
        (exiting(), REMOVE, "passed"),
        (exiting().answers("02", "remove", .., Answer::Unknown), REMOVE, "passed"),
        (fake().acts("1", At(2), Panic), REMOVE, "panicked@1"),
        (fake().may_exit().acts("1", At(2), Panic), SLEEP, "panicked@1"),
        (fake().may_exit().acts("1", Start(1), Exit), "", "passed"),
        (fake().may_exit(), "{ 'shutdown': 1 }, { 'assert': { 'up': 2 } }", "passed"),
    ]);
}

#[test]
fn a_supervisor_does_not_start_a_removed_node() {
    let ran = fake().may_exit().acts("1", At(2), Exit).run(REMOVE);
    assert_eq!(ran.journal.launches.len(), 3);
}

#[test]
fn a_disk_error_excuses_an_end_until_the_node_has_stored_data_and_served_a_write() {
    let failed = || fake().acts("1", At(1), Sync);
    let recovered = || failed().acts("1", At(2), Sync).acts("1", At(4), Panic);
    let idle = format!("{FAIL_SYNC}, {{ 'sleep': '5s' }}");
    let put = |node| {
        let call = format!("{{ 'call': {{ 'put': {{ 'key': 'a', 'value': '1' }}, 'to': {node} }} }}");
        format!("{FAIL_SYNC}, {SLEEP}, {call}, {SLEEP}")
    };

    assert_runs([
        (failed().acts("1", At(2), Exit), &*idle, "passed, after_disk_fault@1"),
        (failed().acts("1", At(2), Panic), &idle, "passed, after_disk_fault@1"),
        (failed().acts("1", At(2), BusError), &idle, "passed, after_disk_fault@1"),
        (failed().acts("1", At(2), ChildCrash), &idle, "passed, after_disk_fault@1"),
        (failed().acts("1", At(2), SurvivePanic), &idle, "passed, after_disk_fault@1"),
        (failed().acts("1", At(2), Crash), &idle, "panicked@1"),
        (failed().acts("1", At(2), ExceedLimit), &idle, "no_verdict@1"),
        (failed().acts("2", At(2), Panic), &idle, "panicked@2"),
        (failed().acts("1", At(4), Panic), &put(1), "passed, after_disk_fault@1"),
        (recovered(), &idle, "passed, after_disk_fault@1"),
        (recovered(), &put(0), "passed, after_disk_fault@1"),
        (recovered(), &put(1), "panicked@1"),
    ]);
}

#[test]
fn a_disk_error_excuses_an_assertion_unless_that_is_strict() {
    for (node, act, excused) in
        [("1", FailAssertion, 1), ("1", FailStrictAssertion, 0), ("2", FailAssertion, 0)]
    {
        let ran = fake().acts("1", At(1), Sync).acts(node, At(2), act).run(&format!("{FAIL_SYNC}, {SLEEP}"));
        assert_eq!(ran.journal.excused_assertions, excused, "{node}, {act:?}");
    }
}

#[test]
fn a_node_must_serve_no_write_after_an_assertion_that_a_disk_error_has_excused() {
    let asserting = || fake().acts("1", At(1), Sync).acts("1", At(2), FailAssertion);
    let steps = &*format!("{FAIL_SYNC}, {SLEEP}");
    let restart = &*format!("{steps}, {{ 'reboot': 1 }}");
    assert_runs([
        (asserting(), steps, "server_assertion@1, after_disk_fault@1"),
        (asserting().acts("1", At(2), Exit), steps, "passed, after_disk_fault@1"),
        (asserting(), restart, "passed, after_disk_fault@1"),
    ]);
}

#[test]
fn a_node_with_a_wiped_disk_may_crash_and_stays_down_at_the_end() {
    let wipe = |node| format!("{{ 'kill': {node} }}, {{ 'wipe': {node} }}, {{ 'restart': {node} }}, {SLEEP}");
    assert_runs([
        (fake().acts("1", Restart, Crash), &*wipe(1), "passed, after_disk_fault@1, partial_check"),
        (
            fake().acts("2", At(2), Forget),
            &format!("{}, {}", PUT, wipe(1)),
            "not_linearizable, partial_check",
        ),
        (fake().acts("2", At(2), Forget), &format!("{}, {}", PUT, wipe(0)), "passed"),
        (
            fake().with(|it| it.quorum = 3).keys("'check_anyway': ['linearizability']"),
            &wipe(1),
            "passed, partial_check",
        ),
        (
            fake()
                .answers("1", "*", 1.., Answer::Silent)
                .keys("'check_anyway': ['convergence', 'linearizability']"),
            &wipe(1),
            "no_service@1",
        ),
        (fake().answers("1", "*", 1.., Answer::Silent), &wipe(1), "passed, partial_check"),
        (fake().with(|it| it.quorum = 3), &wipe(1), "no_service, partial_check, partial_check@1"),
    ]);
}

#[test]
fn a_node_must_exit_after_sigterm_unless_a_fault_is_active() {
    let after = |fault: &str| (fake().acts("1", Signal(1), Nothing), format!("{fault}, {SHUTDOWN}"));
    for ((fake, steps), expected) in [
        (after(SLEEP), "sigterm_ignored@1"),
        (after("{ 'kill': 2 }"), "passed, slow_shutdown@1"),
        (after("{ 'pause': 2 }"), "passed, slow_shutdown@1"),
        (after("{ 'isolate': 2 }"), "passed, slow_shutdown@1"),
        (after("{ 'set_link': { 'from': 0, 'to': 2, 'loss': '1%' } }"), "passed, slow_shutdown@1"),
        (after(&format!("{PUT}, {LOSSY_CLIENTS}")), "passed, slow_shutdown@1"),
        (after("{ 'fill_disk': { 'nodes': 2 } }"), "passed, slow_shutdown@1"),
        (after("{ 'hold_writes': 2 }"), "passed, slow_shutdown@1"),
        (
            after("{ 'slow_disk': { 'nodes': 2, 'write': { 'constant': '101ms' } } }"),
            "passed, slow_shutdown@1",
        ),
        (after("{ 'slow_disk': { 'nodes': 2, 'write': { 'constant': '100ms' } } }"), "sigterm_ignored@1"),
        (after("{ 'set_clock': { 'nodes': 2, 'wall': '-50s' } }"), "passed, slow_shutdown@1"),
        (after("{ 'set_clock': { 'nodes': 1, 'drift': '-10%' } }"), "passed, slow_shutdown@1"),
        (after("{ 'set_clock': { 'nodes': 2, 'drift': '-10%' } }"), "sigterm_ignored@1"),
    ] {
        assert_eq!(fake.run(&steps).summary(), expected, "{steps}");
    }

    assert_runs([
        (fake(), SHUTDOWN, "passed"),
        (fake().acts("1", Signal(1), Panic), SHUTDOWN, "panicked@1"),
        (fake().acts("1", Signal(1), Nothing).acts("1", At(89), Exit), SHUTDOWN, "passed"),
        (fake().acts("1", Signal(1), Nothing), "{ 'shutdown': [0, 1] }", "sigterm_ignored@1"),
        (fake().acts("1", Signal(1), Nothing), "{ 'shutdown': 'all' }", "passed, slow_shutdown@1"),
    ]);
}

#[test]
fn a_node_gets_another_sigterm_only_for_a_disk_error_since_the_last_one() {
    for (errors, stays_up, signals, expected) in [
        (1, false, 2, "passed, slow_shutdown@1"),
        (1, true, 2, "sigterm_ignored@1, slow_shutdown@1"),
        (4, true, 4, "passed, slow_shutdown@1"),
    ] {
        let fake = (1..=errors).fold(fake(), |fake, signal| fake.acts("1", Signal(signal), CountDiskError));
        let ran = fake.acts("1", Signal(errors + 1), if stays_up { Nothing } else { Exit }).run(SHUTDOWN);
        assert_eq!((ran.summary().as_str(), ran.journal.signals), (expected, signals), "{errors} errors");
    }

    let failing = |when| fake().acts("1", when, Sync);
    let steps = &*format!("{FAIL_SYNC}, {SLEEP}, {SHUTDOWN}");
    assert_runs([
        (failing(Signal(1)), steps, "passed, slow_shutdown@1"),
        (failing(At(1)).acts("1", Signal(1), Nothing), steps, "sigterm_ignored@1"),
    ]);
}
