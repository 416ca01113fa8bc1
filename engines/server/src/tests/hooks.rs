//! Which hooks run, and what their failures mean.

use super::script::Answer::*;
use super::script::{Act, Fake, When, fake};
use super::{SLEEP, assert_runs};
use crate::Launch;
use crate::Occasion::*;
use sim_core::Span;
use std::sync::Arc;

const ALL: &str = "012";

fn with_backup() -> Fake {
    fake().hook(Administer("backup".into()))
}

#[test]
fn the_first_node_runs_setup_once_and_each_start_runs_after_start() {
    let fake = fake().hook(Setup).hook(Setup).hook(AfterStart).hook(AfterStart);
    let hooks = fake.run("{ 'reboot': [0, 1] }").journal.hooks;
    let of = |node| Vec::from_iter(hooks.iter().filter(|it| it.0 == node).map(|it| it.1));
    assert_eq!([of(0), of(1), of(2)], [vec![0, 2, 1, 3, 2, 3], vec![2, 3, 2, 3], vec![2, 3]]);
}

#[test]
fn setup_goes_on_after_a_restart_with_the_command_that_has_not_succeeded() {
    let fake = fake().hook(Setup).hook(Setup).during_bootstrap().answers("0", "setup", 1..2, Silent);
    let ran = fake.run("{ 'sleep': '100000001ns' }, { 'reboot': 0 }");
    assert_eq!((ran.summary().as_str(), ran.journal.hooks), ("passed", vec![(0, 0), (0, 1)]));
}

#[test]
fn a_hook_that_never_succeeds_is_a_mistake_unless_a_fault_or_a_limit_explains_it() {
    let setup = || fake().hook(Setup);
    let after_start = || fake().hook(AfterStart);
    assert_runs([
        (setup().answers("0", "setup", ..65, Unknown), "", "passed"),
        (setup().answers("0", "setup", ..20, Silent), "", "passed"),
        (setup().answers("0", "setup", .., Unknown), "", "mistake@0"),
        (setup().answers("0", "setup", .., Silent), "", "mistake@0"),
        (
            setup().answers("0", "setup", .., Unknown).acts("2", When::Start(1), Act::UnsupportedCall),
            "",
            "no_verdict@0",
        ),
        (
            after_start().answers("1", "after_start", .., Unknown).keys("'down': [2]"),
            "",
            "passed, unfinished_command@1",
        ),
        (setup().answers("0", "setup", .., Killed), "", "no_verdict@0"),
        (setup().answers("0", "setup", .., Unsupported), "", "no_verdict@0"),
        (setup().answers("0", "setup", .., Unknown).during_bootstrap(), SLEEP, "mistake@0"),
        (setup().answers("0", "setup", .., Unknown).during_bootstrap(), "{ 'reboot': 0 }", "passed, excused"),
        (after_start().answers("1", "after_start", ..65, Unknown), "", "passed"),
        (after_start().answers("1", "after_start", .., Unknown), "", "mistake@1"),
        (after_start().answers("1", "after_start", .., Killed), "", "no_verdict@1, unfinished_command@1"),
    ]);
}

#[test]
fn a_hook_that_has_succeeded_before_explains_no_outage() {
    let failing = |answer| fake().hook(AfterStart).answers("1", "after_start", 1.., answer);
    let reboot = "{ 'sleep': '1s' }, { 'reboot': 1 }";
    assert_runs([
        (failing(Unknown), reboot, "passed, unfinished_command@1"),
        (fake().hook(AfterStart).answers("1", "after_start", 1..30, Unknown), reboot, "passed"),
        (failing(Unknown).answers("1", "get", 1.., Silent), reboot, "no_service@1"),
        (failing(Killed).answers("1", "get", 1.., Silent), reboot, "no_verdict@1, unfinished_command@1"),
        (failing(Unsupported).answers("1", "get", 1.., Silent), reboot, "no_verdict@1, unfinished_command@1"),
    ]);
}

#[test]
fn the_pauses_between_the_attempts_of_a_hook_double_up_to_two_seconds() {
    // The attempts begin after 0.1, 0.3, 0.7, 1.5, 3.1, 5.1, 7.1 and 9.1 seconds.
    let ran = fake().hook(Setup).answers("0", "setup", ..9, Unknown).run("");
    assert_eq!(ran.journal.hooks.len(), 8);
}

#[test]
fn an_administrative_hook_runs_once_and_its_failure_fails_the_step() {
    let backup = "{ 'administer': { 'operation': 'backup', 'nodes': 1, 'within': '1s' } }";
    let may_fail = &*backup.replace("'within'", "'may_fail': true, 'within'");
    assert_runs([
        (with_backup(), backup, "passed"),
        (with_backup().answers("1", "backup", .., Unknown), backup, "step_impossible"),
        (with_backup().answers("1", "backup", .., Silent), backup, "step_impossible"),
        (with_backup().answers("1", "backup", .., Unsupported), backup, "no_verdict@1"),
        (with_backup().answers("1", "backup", .., Unsupported), may_fail, "passed"),
        (with_backup(), &format!("{{ 'kill': 1 }}, {backup}"), "step_impossible"),
    ]);

    assert_eq!(with_backup().answers("1", "backup", .., Unknown).run(may_fail).journal.hooks, [(1, 0)]);
    let late = format!("{{ 'pause': 1 }}, {may_fail}, {SLEEP}, {{ 'resume': 1 }}");
    assert_eq!(with_backup().run(&late).journal.hooks, []);
}

#[test]
fn a_failed_hook_has_had_no_effect_only_if_it_says_so() {
    for (answer, nodes) in [(Refused, &[0, 1][..]), (Unknown, &[0]), (Killed, &[0])] {
        let fake = fake().with(|it| it.client.can_remove = false).hook(Administer("remove".into()));
        let steps = "{ 'administer': { 'operation': 'remove', 'nodes': 2, 'may_fail': true } }";
        let hooks = fake.answers("0", "remove", .., answer).run(steps).journal.hooks;
        assert_eq!(Vec::from_iter(hooks.iter().map(|it| it.0)), nodes, "{answer:?}");
    }
}

#[test]
fn a_node_leads_if_its_hook_succeeds() {
    let leading = |answer| fake().hook(Leader).answers("02", "leader", .., answer);
    let steps = "{ 'assert': 'single_leader' }, { 'assert': { 'leader_is': 1 } }";
    assert_runs([
        (leading(Unknown), steps, "passed"),
        (leading(Silent), steps, "passed"),
        (leading(Killed), steps, "passed"),
        (fake().hook(Leader), "", "no_progress"),
    ]);
}

#[test]
fn templates_get_the_last_output_of_a_success_without_its_line_break() {
    let backup = "{ 'administer': { 'operation': 'backup', 'nodes': 0, 'may_fail': true } }";
    let steps = format!("{backup}, {}, {{ 'reboot': 2 }}", backup.replace('0', "1"));
    let mut fake = with_backup().answers("0", "backup", .., Value(" a\r\n")).answers("1", "*", .., Refused);
    fake.server.launch = Arc::new(|start| {
        Ok(Launch { arguments: start.outputs.values().cloned().collect(), ..Launch::default() })
    });
    assert_eq!(fake.run(&steps).journal.launches[3].1.arguments, [" a"]);
}

#[test]
fn a_hook_waits_for_the_output_that_it_reads() {
    let reading = |output: &'static str| {
        let mut fake = fake().hook(Setup).hook(AfterStart).answers(ALL, "setup", ..2, Unknown);
        fake.server.operator.as_mut().unwrap().launch = Arc::new(move |index, start| {
            let must_wait = index == 1 && !start.outputs.contains_key(output);
            Ok(Launch { awaited: must_wait.then(|| output.into()), ..Launch::default() })
        });
        fake.run("")
    };

    let ran = reading("setup");
    assert!(ran.journal.hooks.is_sorted_by_key(|(_, index)| *index));
    assert_eq!(ran.summary(), "passed");
    assert!(reading("other").outcome.violations[0].signature().blames_config());
}

#[test]
fn the_end_of_an_earlier_hook_does_not_end_the_current_step() {
    let steps = "{ 'administer': { 'operation': 'backup', 'nodes': 0, 'within': '1s', 'wait': false } },
        { 'administer': { 'operation': 'backup', 'nodes': 1, 'within': '3s' } }";
    let ran = with_backup().answers(ALL, "backup", .., Silent).run(steps);
    assert!(ran.outcome.violations[0].at.nanos() > Span::from_secs(2).nanos());
}
