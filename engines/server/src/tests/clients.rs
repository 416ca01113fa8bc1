//! Which tasks the clients get, and what the steps on members and leaders do.

use super::script::Answer::*;
use super::script::{Fake, fake};
use super::{Ran, SLEEP, assert_runs};
use crate::{Launch, Placement, Task};
use seaworthy_node::ClientOperation::Leader;
use std::sync::Arc;

pub(super) const PUT: &str = "{ 'call': { 'put': { 'key': 'a', 'value': '1' } } }";

const ALL: &str = "012";

/// Returns the tasks of the first client, which is not the admin client.
fn tasks(ran: &Ran) -> Vec<&Task> {
    ran.journal.tasks.iter().filter(|(client, _)| client.0 == 3).map(|(_, task)| task).collect()
}

/// Returns the nodes that have got an operation, as digits.
fn asked(ran: &Ran, operation: &str) -> String {
    let tasks = ran.journal.tasks.iter().filter(|(_, task)| task.job.name().eq_ignore_ascii_case(operation));
    tasks.map(|(_, task)| task.node.0.to_string()).collect()
}

fn administer(operation: &str, node: u16) -> String {
    format!("{{ 'administer': {{ 'operation': '{operation}', 'nodes': {node}, 'within': '1s' }} }}")
}

#[test]
fn a_call_step_tries_again_unless_it_could_take_effect_twice() {
    let put = "'put': { 'key': 'a', 'value': '1' }";
    for (call, answer, nodes) in [
        (put, Refused, "0120"),
        (put, Unknown, "0"),
        (put, Silent, "0"),
        ("'get': 'a'", Unknown, "0120"),
        ("'get': 'a', 'to': 2", Refused, "2222"),
    ] {
        let steps = format!("{{ 'sleep': '1s' }}, {{ 'call': {{ {call}, 'within': '450ms' }} }}");
        let ran = fake().answers(ALL, "*", 1..2, answer).run(&steps);
        let found = String::from_iter(tasks(&ran).iter().map(|task| task.node.0.to_string()));
        assert_eq!(found, nodes, "{call}, {answer:?}");
    }
}

#[test]
fn a_call_step_avoids_the_nodes_that_it_cannot_reach() {
    for fault in ["kill", "pause", "isolate"] {
        let ran = fake().run(&format!("{{ '{fault}': 0 }}, {PUT}"));
        assert_eq!(Vec::from_iter(tasks(&ran).iter().map(|task| task.node.0)), [1], "{fault}");
    }
}

#[test]
fn a_workload_repeats_an_uncertain_write_only_with_its_identifier() {
    let writer = |deduplicates, mix: &str| {
        let keys =
            "'clients': 1, 'operations': 1, 'start': '1s', 'give_up': '200ms', 'server': { 'retries': 2 }";
        let fake = fake().keys(&format!("'workload': {{ {keys}, 'mix': {{ '{mix}': 1 }} }}"));
        fake.with(|it| it.client.deduplicates = deduplicates)
    };

    for (deduplicates, mix, answer, attempts) in [
        (true, "put", Unknown, 3),
        (true, "put", Silent, 3),
        (true, "put", Refused, 1),
        (true, "get", Unknown, 1),
        (false, "put", Unknown, 1),
    ] {
        let ran = writer(deduplicates, mix).answers(ALL, "*", 1..3, answer).run(SLEEP);
        let tasks = tasks(&ran);
        assert_eq!(tasks.len(), attempts, "{deduplicates}, {mix}, {answer:?}");
        assert_eq!(tasks[0].id.is_some(), deduplicates && mix == "put");
        assert!(tasks.iter().all(|task| task.id == tasks[0].id));
    }

    let stop = format!("{{ 'sleep': '1150ms' }}, 'stop_clients', {SLEEP}");
    assert_eq!(tasks(&writer(true, "put").answers(ALL, "*", 1..3, Silent).run(&stop)).len(), 1);
}

#[test]
fn a_repeated_write_stays_uncertain_after_a_refusal() {
    let keys =
        "'clients': 1, 'operations': 1, 'start': '950ms', 'think': ['1ms', '1ms'], 'mix': { 'put': 1 }";
    let fake = fake()
        .keys(&format!("'workload': {{ {keys}, 'server': {{ 'retries': 2 }} }}"))
        .with(|it| it.client.deduplicates = true)
        .answers("0", "put", ..1, Applied)
        .answers(ALL, "put", 1..2, Refused);

    let ran = fake.run(SLEEP);
    assert_eq!(tasks(&ran).len(), 3);
    assert!(ran.outcome.violations.is_empty(), "{}", ran.summary());
}

#[test]
fn a_workload_runs_only_between_its_start_and_its_stop() {
    let worker = || fake().keys("'workload': { 'clients': 1, 'operations': 5, 'think': ['1s', '1s'] }");
    let sleep = "{ 'sleep': '2500ms' }";
    for (fake, steps, calls) in [
        (worker(), "{ 'sleep': '9s' }".to_string(), 5),
        (worker(), format!("{sleep}, 'stop_clients', {sleep}"), 2),
        (worker(), format!("'stop_clients', {sleep}, 'start_clients', {sleep}"), 2),
        (worker().during_bootstrap(), sleep.to_string(), 0),
        (worker().during_bootstrap(), "{ 'pause': 'client 0' }, 'start_clients'".to_string(), 0),
        (worker().during_bootstrap(), format!("'start_clients', {sleep}"), 2),
    ] {
        assert_eq!(tasks(&fake.run(&steps)).len(), calls, "{steps}");
    }
}

#[test]
fn the_admin_client_checks_invariants_until_the_end() {
    let checking = || fake().with(|it| it.client.invariants = vec!["rule".into()]);
    assert_runs([
        (checking(), SLEEP, "passed"),
        (checking().answers(ALL, "rule", 2..3, Assertion), SLEEP, "client_assertion"),
        (checking().answers(ALL, "rule", 4.., Assertion), SLEEP, "client_assertion"),
        (
            checking().during_bootstrap().answers(ALL, "rule", .., Assertion),
            PUT,
            "client_assertion, unserved_operation",
        ),
        (checking().answers(ALL, "rule", .., Refused), SLEEP, "operation_fails, unserved_operation"),
        (checking().answers(ALL, "rule", ..30, Refused), SLEEP, "passed"),
        (checking().answers(ALL, "rule", 1.., Refused), SLEEP, "passed"),
    ]);
}

#[test]
fn steps_find_the_running_node_that_last_began_to_lead() {
    let asking = || fake().offers(&[Leader]);
    let leads = |node| format!("{{ 'assert': {{ 'leader_is': {node} }} }}");
    let contested = || asking().answers("2", "leader", 1..9, Value("true"));
    assert_runs([
        (asking(), &*leads(0), "passed"),
        (asking(), &format!("{{ 'kill': 'leader' }}, {{ 'sleep': '1ms' }}, {}", leads(1)), "passed"),
        (asking().answers("0", "leader", ..2, Value("false")), "{ 'until': { 'leader_is': 0 } }", "passed"),
    ]);

    let killed = contested().run(&format!("{}, {SLEEP}, {{ 'kill': 'leader' }}", leads(0)));
    assert_eq!(killed.journal.launches[3].0.0, 2);

    // The steps of one instant share a poll.
    assert_eq!(
        asked(&asking().keys("'end': { 'stop': 'idle' }").run(&[leads(0), leads(0)].join(",")), "leader"),
        ALL
    );
}

#[test]
fn a_membership_change_goes_to_each_member_until_one_may_have_taken_it() {
    for (fake, nodes, has_failed) in [
        (fake(), "1", false),
        (fake().answers("12", "remove", .., Refused), "120", false),
        (fake().answers("1", "remove", .., Unknown), "1", true),
        (fake().answers(ALL, "remove", .., Refused), "120120120", true),
    ] {
        let ran = fake.run(&administer("remove", 0));
        assert_eq!(asked(&ran, "remove"), nodes);
        assert_eq!(ran.outcome.violations.iter().any(|it| it.is_failed_step()), has_failed, "{nodes}");
    }
}

#[test]
fn a_node_is_told_how_it_starts_and_prepares_only_a_new_disk() {
    fn launch(start: &Placement) -> Launch {
        let kind = match (start.is_joining, start.is_restart) {
            (false, false) => "new",
            (false, true) => "restart",
            (true, false) => "join",
            (true, true) => "restart after join",
        };
        let arguments = vec![format!("{kind} {:?}", start.members)];
        Launch { arguments, before: vec![Vec::new()], ..Launch::default() }
    }
    let with_spare = |fake: Fake| {
        let fake =
            fake.with(|it| it.nodes = 4).with(|it| it.server.launch = Arc::new(|start| Ok(launch(start))));
        fake.keys("'members': { 'voters': [0, 1, 2] }")
    };
    let join = "{ 'administer': { 'operation': 'join', 'nodes': 3, 'within': '1s', 'may_fail': true } }";

    for (fake, steps, expected) in [
        (fake(), "{ 'restart': 3 }".to_string(), ("new [0, 1, 2]", 1)),
        (fake(), "{ 'reboot': 1 }".to_string(), ("restart [0, 1, 2]", 0)),
        (fake(), join.to_string(), ("join [0, 1, 2, 3]", 1)),
        (fake().answers(ALL, "join", .., Unknown), join.to_string(), ("join [0, 1, 2, 3]", 1)),
        (fake().answers(ALL, "join", .., Refused), join.to_string(), ("new [0, 1, 2]", 1)),
        (fake(), format!("{join}, {SLEEP}, {{ 'kill': 3 }}"), ("restart after join [0, 1, 2, 3]", 0)),
        (fake(), format!("{}, {join}", administer("remove", 0)), ("join [1, 2, 3]", 1)),
        (fake(), format!("{}, {}", administer("remove", 1), administer("join", 1)), ("join [0, 1, 2]", 1)),
    ] {
        let ran = with_spare(fake).run(&steps);
        let (_, last) = ran.journal.launches.last().unwrap();
        assert_eq!((last.arguments[0].as_str(), last.before.len()), expected, "{steps}");
        assert_eq!(ran.summary(), "passed", "{steps}");
    }
}

#[test]
fn an_outage_is_excused_if_a_quorum_may_need_an_uncertain_node() {
    let remove = |nodes| {
        format!(
            "{{ 'administer': {{ 'operation': 'remove', 'nodes': {nodes}, 'may_fail': true }} }}, {SLEEP}"
        )
    };
    let broken = || fake().answers(ALL, "remove", .., Unknown).answers(ALL, "*", 1.., Refused);
    assert_runs([
        (broken(), &*remove(1), "no_service"),
        (broken(), &format!("{}, {}", remove(1), remove(2)), "passed, excused"),
    ]);
}
