//! Pins what fitting refuses, removes and reports. No scenario runs here: the runner has those tests.

mod needs;
mod rewriting;

use super::*;
use crate::Step;
use seaworthy_node::ClientOperation::{self, *};
use seaworthy_node::{Convention, Difference, Program, ServerOffer, Setting};

const SLEEP: &str = r#"{ "sleep": "1s" }"#;

/// A runner on which every scenario holds.
const LENIENT: Runner = Runner { holds: |_, _| true, bug_refusal: |_| None, is_builtin_bug: |_| true };

fn scenario(fields: &str, steps: &str) -> Scenario {
    let comma = if fields.is_empty() { "" } else { "," };
    let text = format!(r#"{{ "name": "a", "nodes": 3, {fields}{comma} "steps": [{steps}] }}"#);
    Scenario::parse("a", &text).unwrap_or_else(|error| panic!("{text}: {error}"))
}

fn step(text: &str) -> Step {
    Step::from_json(text).unwrap_or_else(|error| panic!("{text}: {error}"))
}

/// Returns a library without any feature.
fn plain() -> Declaration {
    Declaration::new("own", "1")
}

fn without(lacking: Feature) -> Declaration {
    plain().with_features(Feature::ALL.iter().copied().filter(|feature| *feature != lacking))
}

fn complete() -> Declaration {
    plain().with_features(Feature::ALL.iter().copied())
}

fn program(change: impl FnOnce(&mut Program)) -> Declaration {
    let mut program = Program::default();
    change(&mut program);
    complete().with_program(program)
}

fn server_of(offer: ServerOffer) -> Declaration {
    program(|program| {
        program.has_files = true;
        program.has_sockets = true;
        program.server = Some(offer);
    })
}

fn server(operations: &[ClientOperation]) -> Declaration {
    server_of(ServerOffer { operations: operations.into(), ..ServerOffer::default() })
}

/// Returns the keys of a scenario that have no effect after fitting.
fn unused_keys(fields: &str, steps: &str, node: &Declaration) -> String {
    let mut scenario = scenario(fields, steps);
    adapt_written(&mut scenario, node, &LENIENT);
    let sentences = unused(&scenario, node, |_| {});
    Vec::from_iter(sentences.iter().filter_map(|sentence| sentence.split('`').nth(1))).join(" ")
}

#[test]
fn a_step_needs_its_features() {
    for (text, feature) in [
        (r#"{ "transfer": 1 }"#, Feature::Transfer),
        (r#"{ "compact": 1 }"#, Feature::Snapshots),
        (r#"{ "send_snapshot": { "from": 0, "to": 2 } }"#, Feature::Snapshots),
        (r#"{ "send_snapshot": { "from": 0, "to": 2 } }"#, Feature::SendSnapshot),
        (r#"{ "forget_leader": 1 }"#, Feature::ForgetLeader),
        (r#"{ "change": { "to": 0, "changes": "-2" } }"#, Feature::ConfigurationChanges),
        (r#"{ "change": { "to": 0, "changes": "learner +2" } }"#, Feature::Learners),
        (r#"{ "read": { "nodes": 0, "kind": "read_index" } }"#, Feature::Reads),
        (r#"{ "read": { "nodes": 0, "kind": "follower" } }"#, Feature::FollowerReads),
    ] {
        assert!(can_do(&step(text), &complete()), "{text}");
        assert!(!can_do(&step(text), &without(feature)), "{text} without {feature}");
    }
}

#[test]
fn the_kind_of_a_node_rules_out_steps() {
    let nodes = [complete(), program(|_| {}), program(|it| it.has_files = true), server(&[Put, Get, Leader])];
    // The letters stand for a library, a Go program, one with files, and a server.
    for (text, able) in [
        (r#"{ "kill": "leader" }"#, "lgfs"),
        (r#"{ "hold_timers": "all" }"#, "l---"),
        (r#"{ "hold_applies": 0 }"#, "l---"),
        (r#"{ "compact": 0 }"#, "l---"),
        (r#"{ "backup": 1 }"#, "l---"),
        (r#"{ "transfer": 1 }"#, "lgf-"),
        (r#"{ "propose": { "to": 0, "command": "x" } }"#, "lgf-"),
        (r#"{ "kill": "candidates" }"#, "lgf-"),
        (r#"{ "rot": { "nodes": 1, "file": "log", "at": 5 } }"#, "l-fs"),
        (r#"{ "rot": { "nodes": 1, "file": "tail", "at": 5 } }"#, "l---"),
        (r#"{ "lose_file": { "nodes": 1, "file": "log" } }"#, "l--s"),
        (r#"{ "lose_file": { "nodes": 1, "file": "snapshot" } }"#, "l---"),
        (r#"{ "await_service": "all" }"#, "---s"),
        (r#"{ "assert": { "up": 0 } }"#, "lgfs"),
        (r#"{ "assert": { "not": { "printed": "a" } } }"#, "-gfs"),
        (r#"{ "assert": { "not": { "single_leader": { "term_above": "old" } } } }"#, "lgf-"),
        (r#"{ "administer": { "operation": "compact", "nodes": 0 } }"#, "----"),
        (r#"{ "restart_with": { "nodes": 0, "version": "previous" } }"#, "----"),
    ] {
        let letter = |(node, letter)| if can_do(&step(text), node) { letter } else { '-' };
        assert_eq!(String::from_iter(nodes.iter().zip("lgfs".chars()).map(letter)), able, "{text}");
    }
}

#[test]
fn a_server_takes_only_the_calls_that_its_client_has() {
    let cases: [(_, &[_], _); 15] = [
        (r#""get": "a""#, &[Put, Get], true),
        (r#""get": "a""#, &[Execute], false),
        (r#""get": "a""#, &[Append, Read], false),
        (r#""get": "k7""#, &[Append, Read], true),
        (r#""get": "a""#, &[Enqueue, Dequeue], false),
        (r#""get": "queue""#, &[Enqueue, Dequeue], true),
        (r#""delete": "queue""#, &[Enqueue, Dequeue], false),
        (r#""delete": "queue""#, &[Enqueue, Dequeue, Acknowledge], true),
        (r#""delete": "a""#, &[Put, Get], false),
        (r#""delete": "a""#, &[Put, Get, Delete], true),
        (r#""put": { "key": "a", "value": "" }"#, &[Put, Get], false),
        (r#""append": { "key": "a", "value": "b" }"#, &[Put, Get], false),
        (r#""append": { "key": "a", "value": "b" }"#, &[Publish, Read], true),
        (r#""cas": { "key": "a", "expected": "b", "value": "c" }"#, &[Put, Get], false),
        (r#""cas": { "key": "a", "expected": "b", "value": "c" }"#, &[Put, Get, CompareAndSwap], true),
    ];
    for (call, operations, is_taken) in cases {
        let step = step(&format!(r#"{{ "call": {{ {call} }} }}"#));
        assert_eq!(can_do(&step, &server(operations)), is_taken, "{call} with {operations:?}");
    }
}

#[test]
fn a_step_names_the_leader_of_a_server_only_if_a_client_or_events_show_it() {
    let kill = step(r#"{ "kill": "leader" }"#);
    assert!(!can_do(&kill, &server(&[Put, Get])));
    assert!(can_do(&kill, &server_of(ServerOffer { prints_events: true, ..ServerOffer::default() })));
}

#[test]
fn only_an_engine_that_offers_it_stalls_at_a_file_site_but_any_program_releases_its_threads() {
    let stall = step(r#"{ "stall": { "nodes": 0, "site": { "action": "sync" } } }"#);
    assert!(can_do(&stall, &server_of(ServerOffer { stalls_at_sites: true, ..ServerOffer::default() })));
    assert!(!can_do(&stall, &server(&[Put, Get])));
    assert!(!can_do(&stall, &program(|it| it.has_files = true)));

    let release = step(r#"{ "release_threads": 0 }"#);
    assert!(can_do(&release, &program(|_| {})));
    assert!(!can_do(&release, &complete()));
}

#[test]
fn adapting_removes_steps_inside_blocks_and_leaves_no_block_empty() {
    let repeat = r#"{ "repeat": { "times": 2, "steps": [{ "transfer": 1 }] } }"#;
    assert!(refusal(&step(repeat), &plain()).is_none() && deep_refusal(&step(repeat), &plain()).is_some());

    let mut drawn = scenario("", &format!(r#"{{ "compact": 0 }}, {repeat}, {SLEEP}"#));
    adapt(&mut drawn, &plain());
    assert_eq!(Vec::from_iter(drawn.all_steps().into_iter().map(Step::verb)), ["repeat", "sleep", "note"]);
    assert_eq!(drawn.implementation, plain().label_in_files());
}

#[test]
fn adapting_resets_the_options_of_a_lacking_feature() {
    let reads = |mix| format!(r#""workload": {{ "reads": {{ {mix} }} }}"#);
    let all_reads = reads(r#""log": 1, "read_index": 2, "follower": 4"#);
    for (feature, written, adapted) in [
        (Feature::PreVote, r#""raft": { "pre_vote": true }"#, ""),
        (Feature::PreVote, r#""node_options": { "1": { "pre_vote": true } }"#, ""),
        (Feature::PreVote, r#""raft": { "check_quorum": true }"#, r#""raft": { "check_quorum": true }"#),
        (Feature::CheckQuorum, r#""raft": { "check_quorum": true, "lease_reads": true }"#, ""),
        (Feature::Snapshots, r#""raft": { "snapshot_after": 5 }"#, ""),
        (Feature::ConfigurationChanges, r#""members": { "voters": [0, 1] }"#, ""),
        (
            Feature::Learners,
            r#""members": { "voters": [0, 2], "learners": [1] }"#,
            r#""members": { "voters": [0, 1, 2] }"#,
        ),
        (Feature::FollowerReads, &all_reads, &reads(r#""log": 5, "read_index": 2"#)),
        (Feature::Reads, &all_reads, &reads(r#""log": 7"#)),
    ] {
        let mut drawn = scenario(written, SLEEP);
        adapt(&mut drawn, &without(feature));
        assert_eq!(Scenario { implementation: None, ..drawn }, scenario(adapted, SLEEP), "{written}");
    }
}

#[test]
fn a_written_scenario_is_refused_if_it_would_lose_its_subject() {
    let duplicate = r#"{ "duplicate_pending": { "from": 0, "to": 2 } }"#;
    for (fields, steps, unfit) in [
        ("", r#"{ "transfer": 1 }"#, without(Feature::Transfer)),
        ("", duplicate, complete().with_conventions([Convention::OrderedTransport])),
        (r#""raft": { "pre_vote": true }"#, SLEEP, without(Feature::PreVote)),
        (r#""needs": ["snapshots"]"#, SLEEP, without(Feature::Snapshots)),
        (
            r#""not_for": ["always_pre_votes"]"#,
            SLEEP,
            complete().with_differences([Difference::AlwaysPreVotes]),
        ),
        (r#""storage": { "capacity": 100000 }"#, SLEEP, program(|_| {})),
        (r#""workload": {}"#, SLEEP, program(|it| it.lacks_commands = true)),
        ("", r#"{ "crash": 0 }"#, program(|it| it.lacks_persistence = true)),
    ] {
        let written = scenario(fields, steps);
        assert!(fit(&written, &complete(), &LENIENT).is_ok(), "{fields}{steps}");
        assert!(fit(&written, &unfit, &LENIENT).is_err(), "{fields}{steps}");
    }
    assert!(fit(&scenario(r#""builtin_only": "why""#, SLEEP), &complete(), &LENIENT).is_err());
}

#[test]
fn a_tuning_option_matters_only_if_some_seed_holds_only_with_it() {
    type Holds = fn(&Scenario, u64) -> bool;
    let cases: [(Holds, _); 4] = [
        (|_, _| true, true),
        (|_, _| false, true),
        (|scenario, _| !scenario.raft_keys().is_empty(), false),
        (|scenario, seed| !scenario.raft_keys().is_empty() || seed != 8, false),
    ];
    let written = scenario(r#""raft": { "entries_per_append": 1 }"#, SLEEP);
    for (holds, fits) in cases {
        let runner = Runner { holds, ..LENIENT };
        assert_eq!(fit(&written, &without(Feature::EntriesPerAppend), &runner).is_ok(), fits);
    }
}

#[test]
fn a_difference_rules_out_a_scenario_unless_that_was_written_for_the_node() {
    let runner = Runner { holds: |scenario, _| !scenario.raft.pre_vote, ..LENIENT };
    let node = complete().with_differences([Difference::AlwaysPreVotes]);
    for (implementation, fits) in [(None, false), (Some("other@1"), false), (Some("own@0"), true)] {
        let written = Scenario { implementation: implementation.map(Into::into), ..scenario("", SLEEP) };
        assert_eq!(fit(&written, &node, &runner).is_ok(), fits, "{implementation:?}");
    }
}

#[test]
fn the_keys_without_an_effect_on_a_node_are_reported() {
    let keys = server(&[Put, Get]);
    let log = server(&[Append, Read]);
    for (fields, node, expected) in [
        (r#""raft": { "entries_per_append": 1 }"#, &plain(), "raft.entries_per_append"),
        (r#""raft": { "entries_per_append": 1 }"#, &complete(), ""),
        (r#""raft": { "entries_per_append": 1 }"#, &keys, "raft.entries_per_append"),
        (r#""workload": { "server": { "range": 1 } }"#, &complete(), "workload.server"),
        (r#""program": { "while_forming": true }"#, &complete(), "program.while_forming"),
        (r#""program": { "while_forming": true }"#, &keys, ""),
        (r#""strict": true"#, &keys, "strict"),
        (r#""strict": true"#, &complete(), ""),
        (r#""workload": { "keys": 2 }"#, &keys, ""),
        (r#""workload": { "keys": 2 }"#, &log, "workload.keys"),
        (r#""workload": { "keys": 2 }"#, &server(&[Enqueue, Dequeue]), "workload.keys"),
        (r#""workload": { "timeout": "1s" }"#, &keys, "workload.timeout"),
        (r#""workload": { "timeout": "1s", "give_up": "1s" }"#, &keys, ""),
        (r#""workload": { "reads": { "local": 1 } }"#, &keys, "workload.reads"),
        (r#""workload": { "mix": { "cas": 1 } }"#, &keys, "workload.mix.cas"),
        (r#""workload": { "mix": { "append": 1 } }"#, &keys, "workload.mix.append"),
        (r#""workload": { "mix": { "append": 1 } }"#, &log, ""),
    ] {
        assert_eq!(unused_keys(fields, SLEEP, node), expected, "{fields}");
    }
}

#[test]
fn each_role_of_a_server_needs_an_initial_member() {
    let voter = NodeRole { name: "store".into(), ..NodeRole::default() };
    let proxy = NodeRole { name: "proxy".into(), votes: false, counts: vec![2], ..NodeRole::default() };
    let node = server_of(ServerOffer { roles: vec![voter, proxy], ..ServerOffer::default() });

    let mut assigned = scenario("", SLEEP);
    assign_roles(&mut assigned, &node, &NodeRole::usual_count);
    assert_eq!(assigned.nodes, 5);
    assert_eq!(wrong_roles(&assigned, &node), None);
    assert!(
        wrong_roles(&assigned, &server(&[])).is_some() && fit(&assigned, &server(&[]), &LENIENT).is_err()
    );

    for (roles, is_right) in [
        ("store store proxy", true),
        ("store store store", false),
        ("store proxy other", false),
        ("store proxy", false),
    ] {
        let roles = roles.split(' ').map(|role| crate::Name::of_role(role).unwrap()).collect();
        assert_eq!(wrong_roles(&Scenario { roles, ..scenario("", SLEEP) }, &node).is_none(), is_right);
    }
}

#[test]
fn a_scenario_may_choose_only_declared_values_of_settings() {
    let sync = || Setting { name: "sync".into(), values: vec!["on".into(), "off".into()] };
    let node = program(|program| program.settings = vec![sync()]);
    for (choice, is_known) in
        [(r#""sync": "off""#, true), (r#""sync": "half""#, false), (r#""other": "on""#, false)]
    {
        let written = scenario(&format!(r#""program": {{ "settings": {{ {choice} }} }}"#), SLEEP);
        assert_eq!(lacking_setting(&written, &node).is_none(), is_known, "{choice}");
        assert_eq!(with_known_settings(written, &node).program.settings.len(), usize::from(is_known));
    }

    assert_eq!(misdeclared(&node), None);
    assert!(misdeclared(&program(|program| program.settings = vec![sync(), sync()])).is_some());
    assert!(misdeclared(&program(|program| program.drills = vec!["unknown".into()])).is_some());
}

#[test]
fn a_solution_of_a_course_gets_ten_seconds_for_each_expectation() {
    let until = |within| format!(r#"{{ "until": {{ "that": {{ "up": 0 }}, "within": "{within}" }} }}"#);
    for (written, relaxed) in
        [(r#"{ "assert": { "up": 0 } }"#.into(), "10s"), (until("1s"), "10s"), (until("20s"), "20s")]
    {
        let mut written = scenario("", &written);
        adapt_written(&mut written, &program(|program| program.is_lab = true), &LENIENT);
        assert_eq!(written.steps, [step(&until(relaxed))]);
    }
}
