//! Details of steps, predicates and the liveness check that are easy to get wrong.

use crate::support::{fails, passes, play, scenario};
use seaworthy_outcome::Verdict;
use seaworthy_record::record::{Note, Record};
use seaworthy_runner::Run;

#[test]
fn link_rules_apply_to_the_links_that_they_name() {
    for rule in
        [r#""from": "all but 0", "to": 0"#, r#""from": [1, 2], "to": [0]"#, r#""from": ["all"], "to": 0"#]
    {
        let network = format!(r#""network": {{ "links": [ {{ {rule}, "loss": "100%" }} ] }}"#);
        // Node 0 receives no messages, so it starts one election after another.
        let steps =
            r#""steps": [ { "sleep": "3s" }, { "assert": { "role": { "of": 0, "is": "candidate" } } } ]"#;
        passes(&format!("{network}, {steps}"));
    }
}

#[test]
fn predicates_about_no_node_fail() {
    for predicate in [
        r#"{ "role": { "of": "candidates", "is": "candidate" } }"#,
        r#"{ "term": { "of": "crashed", "equals": 99 } }"#,
        r#"{ "synced": { "among": "crashed" } }"#,
    ] {
        fails(
            &format!(r#""steps": [ LED, {{ "sleep": "100ms" }}, {{ "assert": {predicate} }} ]"#),
            "no node matches",
        );
    }
}

#[test]
fn a_mark_remembers_the_term() {
    let steps = r#"{ "mark": "then" }, { "isolate": "l" },
        { "until": { "that": { "single_leader": { "term_above": "then" } } } }"#;
    passes(&format!(r#""steps": [ LED, {steps} ]"#));
}

#[test]
fn the_round_is_that_of_the_innermost_repeat() {
    let inner = r#"{ "repeat": { "times": 3, "steps": [ { "propose": "c{round}" } ] } }"#;
    let steps = format!(
        r#"{{ "repeat": {{ "times": 2, "steps": [ {{ "if": {{ "that": {{ "up": 3 }}, "then": [ {inner} ] }} }} ] }} }}"#
    );
    let committed = r#"{ "until": { "that": { "committed": { "command": "c3" } } } }"#;
    passes(&format!(r#""steps": [ LED, {steps}, {committed} ]"#));
}

#[test]
fn paused_nodes_do_not_answer_and_padding_belongs_to_one_command() {
    let paused = r#"{ "pause": "l" }, { "propose": { "to": "l", "command": "z", "expect": "refused" } }"#;
    fails(&format!(r#""steps": [ LED, {paused} ]"#), "does not answer");
    let padded = r#"{ "propose": { "command": "x", "bytes": 100 } }, { "propose": "x" }, { "sleep": "1s" },
        { "assert": { "not_committed": "x" } }"#;
    fails(&format!(r#""steps": [ LED, {padded} ]"#), "has applied");
}

#[test]
fn binding_a_command_names_the_node_that_accepted_it() {
    let refused = r#"{ "propose": { "to": "follower 0", "command": "x", "bind": "who" } }"#;
    fails(&format!(r#""steps": [ LED, {refused} ]"#), "no node accepted the command");
    let all = r#"{ "propose": { "to": "all", "command": "x", "bind": "who" } }, { "assert": { "leader_is": "who" } }"#;
    passes(&format!(r#""steps": [ LED, {all} ]"#));
}

#[test]
fn failed_assertions_change_the_digest() {
    let with = play(&scenario(r#""steps": [ LED, { "assert": "no_leader" } ]"#));
    let without = play(&scenario(r#""steps": [ LED ], "end": { "stop": "nothing is asked" }"#));
    assert_eq!(with.verdict, Verdict::Failed);
    assert_ne!((with.digest, with.records), (without.digest, without.records));
}

#[test]
fn the_liveness_check_heals_slow_disks_pinned_timers_and_clogged_links() {
    passes(r#""storage": { "write": { "constant": "400ms" } }"#);
    passes(
        r#""pins": [ { "election_timeout": { "node": 0, "delays": ["99d", "99d"] } } ],
        "steps": [ { "crash": "all" }, { "restart": "all" } ]"#,
    );
    passes(
        r#""network": { "fifo": true }, "steps": [ { "clog": { "from": "all", "to": "all", "for": "1d" } }, { "sleep": "1s" } ]"#,
    );
}

#[test]
fn the_liveness_check_commits_a_new_command() {
    let taken = r#"{ "propose": "seaworthy probe 0" },
        { "until": { "that": { "committed": { "command": "seaworthy probe 0" } } } }"#;
    let scenario = scenario(&format!(r#""steps": [ LED, {taken} ]"#));
    let mut records = Vec::new();
    let outcome = Run::unchecked(&scenario).seed(1).observer(&mut records).run().expect("no bug is named");
    assert_eq!(outcome.verdict, Verdict::Passed);
    let second = |record: &Record| {
        matches!(record, sim_core::Record::Noted { note: Note::Apply { index: 2, .. }, .. })
    };
    let applied = records.iter().filter(|(_, record)| second(record)).count();
    assert_eq!(applied, 3, "all three nodes apply a second command, the probe");
}

/// With a window of 1, every applied entry triggers the next one. That must not be recursive.
#[test]
fn long_logs_are_applied_without_overflowing_the_stack() {
    passes(
        r#""nodes": 1, "raft": { "apply_window": 1 }, "steps": [
        { "until": { "that": "single_leader" } }, { "propose": { "to": 0, "command": "x", "count": 10000 } },
        { "sleep": "1s" }, { "crash": 0 }, { "restart": 0 }, { "sleep": "1s" } ]"#,
    );
}

#[test]
fn the_round_can_be_part_of_keys_and_names() {
    let rounds = r#"{ "repeat": { "times": 2, "steps": [
        { "call": { "client": "c{round}", "op": { "put": { "key": "row_{round}", "value": "v{round}" } }, "bind": "n{round}" } },
        { "assert": { "value": { "of": "n{round}", "key": "row_{round}", "equals": "v{round}" } } },
        { "assert": { "clients_done": { "clients": "client c{round}" } } }, { "mark": "m{round}" } ] } }"#;
    passes(&format!(
        r#""steps": [{rounds},
        {{ "call": {{ "client": "c2", "to": "n2", "op": {{ "get": "row_1" }}, "expect": {{ "value": "v1" }} }} }},
        {{ "repeat": {{ "times": 2, "steps": [
            {{ "call": {{ "op": {{ "get": "row_{{round}}" }}, "expect": {{ "value": "v{{round}}" }} }} }},
            {{ "assert": {{ "leaders_elected": {{ "since": "m{{round}}", "at_most": 0 }} }} }} ] }} }}]"#
    ));
    let crash = r#"{ "repeat": { "times": 3, "steps": [{ "crash": "n{round}" }] } }"#;
    let inner = rounds.replace(r#"{ "mark": "m{round}" }"#, crash);
    for steps in [format!(r#"{rounds}, {{ "crash": "n3" }}"#), format!("{rounds}, {crash}"), inner] {
        let text = format!(r#"{{ "name": "rounds", "nodes": 3, "steps": [{steps}] }}"#);
        let error = seaworthy::Scenario::parse("rounds.json", &text).unwrap_err();
        assert!(error.to_string().contains("is not bound here"), "{error}");
    }
}
