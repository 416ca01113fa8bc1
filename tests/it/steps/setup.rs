//! Each field of a scenario sets up the nodes, disks, clocks and links that it names, and no others.

use super::script::check;
use crate::support::passes;

#[test]
fn an_initial_disk_has_its_term_vote_snapshot_and_log() {
    check(
        r#""nodes": 3, "initial": { "0": { "term": 5, "vote": 2, "log": [1, 3] },
            "1": { "snapshot": { "index": 1, "term": 1 }, "log": [3] } }"#,
        r#"
        yes { "term": { "of": 0, "equals": 5 } }
        yes { "term": { "of": 1, "equals": 3 } }
        yes { "vote": { "of": 0, "is": 2 } }
        no  { "vote": { "of": 1, "is": 2 } }
        yes { "last_entry": { "of": [0, 1], "index": 2, "term": 3 } }
        yes { "index": { "of": 1, "which": "base", "equals": 1 } }
        yes { "last_index": { "of": 2, "equals": 0 } }
        { "elect": 0 }, { "propose": "x" }, { "sleep": "200ms" }
        yes { "commit_index": { "of": "all", "equals": 3 } }
        "#,
    );
}

#[test]
fn a_past_fills_the_disks_of_members_as_far_as_each_has_got() {
    check(
        r#""nodes": 6, "members": { "voters": [0, 1, 2, 3, 5] },
        "past": { "term": 7, "index": 20, "entries": 5, "behind": { "1": 2, "2": 8, "3": 20 } }"#,
        r#"
        yes { "last_entry": { "of": 0, "index": 20, "term": 7 } }
        yes { "last_index": { "of": 1, "equals": 18 } }
        yes { "index": { "of": [0, 1], "which": "base", "equals": 15 } }
        yes { "index": { "of": 2, "which": "base", "equals": 12 } }
        yes { "last_index": { "of": [3, 4], "equals": 0 } }
        yes { "term": { "of": [0, 1, 2], "equals": 7 } }
        yes { "term": { "of": [3, 4], "equals": 0 } }
        "#,
    );
}

#[test]
fn a_clock_drifts_only_on_its_node() {
    check(
        r#""nodes": 3, "raft": { "election_timeout": ["200ms", "200ms"] },
        "clocks": { "0": { "drift": "25%" }, "2": { "drift": "-20%" } }"#,
        r#"
        { "isolate": "all" }, { "sleep": "170ms" }
        yes { "term": { "of": 0, "equals": 1 } }
        yes { "term": { "of": [1, 2], "equals": 0 } }
        { "sleep": "70ms" }
        yes { "term": { "of": 1, "equals": 1 } }
        yes { "term": { "of": 2, "equals": 0 } }
        "#,
    );
}

#[test]
fn a_pin_drops_only_the_messages_that_it_describes() {
    // Three heartbeats come before the entry.
    for (pin, last_index) in [
        (r#""from": 0, "to": 1, "with_entries": true"#, 0),
        (r#""from": 0, "to": 2, "with_entries": true"#, 1),
        (r#""from": 2, "to": 1, "with_entries": true"#, 1),
        (r#""from": 0, "to": 1, "count": 1"#, 1),
        (r#""from": 0, "to": 1, "count": 1, "with_entries": true"#, 0),
        (r#""from": 0, "to": 1, "with_entries": true, "term": 1"#, 0),
        (r#""from": 0, "to": 1, "with_entries": true, "term": 2"#, 1),
        (r#""from": 0, "to": 1, "with_entries": true, "nth": 3"#, 0),
        (r#""from": 0, "to": 1, "with_entries": true, "nth": 4"#, 1),
    ] {
        check(
            &format!(r#""pins": [{{ "message": {{ {pin}, "kind": "AppendEntries", "drop": true }} }}]"#),
            &format!(
                r#"{{ "elect": 0 }}, {{ "sleep": "110ms" }}, {{ "propose": "x" }}, {{ "sleep": "2ms" }}
                yes {{ "last_index": {{ "of": 1, "equals": {last_index} }} }}"#
            ),
        );
    }
}

#[test]
fn each_disk_has_its_own_speed_and_capacity() {
    let disks = r#"{ "1": { "write": { "constant": "30ms" } }, "2": { "capacity": 1000 } }"#;
    passes(&format!(
        r#""nodes": 5, "storage": {{ "write": {{ "constant": "1ms" }}, "nodes": {disks} }},
        "network": {{ "latency": {{ "constant": "1ms" }} }}, "end": {{ "stop": "checked" }},
        "steps": [{{ "elect": 0 }}, {{ "sleep": "100ms" }},
            {{ "propose": {{ "command": "x", "bytes": 2000 }} }}, {{ "sleep": "20ms" }},
            {{ "assert": {{ "durable": [0, 3, 4] }} }}, {{ "assert": {{ "not": {{ "durable": 1 }} }} }},
            {{ "assert": {{ "halted": 2 }} }}, {{ "assert": {{ "up": 4 }} }}]"#
    ));
}

#[test]
fn links_are_counted_wherever_a_step_asks_for_one() {
    let sent = r#"{ "messages": { "to": 1, "at_least": 1 } }"#;
    let assert = format!(r#"{{ "assert": {sent} }}"#);
    for step in [
        format!(r#"{{ "until": {{ "that": {sent} }} }}"#),
        format!(r#"{{ "assert": {{ "all": [{sent}] }} }}"#),
        format!(r#"{{ "repeat": {{ "times": 1, "steps": [{assert}] }} }}"#),
        format!(r#"{{ "if": {{ "that": {{ "up": 3 }}, "then": [{assert}] }} }}"#),
        format!(r#"{{ "if": {{ "that": {{ "up": 2 }}, "then": [{{ "crash": 0 }}], "else": [{assert}] }} }}"#),
        format!(r#"{{ "choose": [{{ "steps": [{assert}] }}, {{ "steps": [{assert}] }}] }}"#),
        r#"{ "assert": { "message_bytes": { "to": 1, "at_least": 1 } } }"#.to_string(),
        r#"{ "assert": { "messages": { "with_entries": false, "at_least": 1 } } }"#.to_string(),
    ] {
        check(r#""nodes": 3"#, &format!("{{ \"elect\": 0 }}\n{step}"));
    }
}

#[test]
fn a_key_that_only_a_predicate_names_is_no_other_key() {
    let absent = r#"{ "value": { "of": 0, "key": "other", "absent": true } }"#;
    for step in [
        format!(r#"{{ "until": {{ "that": {absent} }} }}"#),
        format!(
            r#"{{ "if": {{ "that": {{ "not": {absent} }}, "then": [{{ "assert": {{ "up": 0 }} }}] }} }}"#
        ),
    ] {
        let put = r#"{ "elect": 0 }, { "call": { "put": { "key": "k", "value": "1" } } }"#;
        check(r#""nodes": 1"#, &format!("{put}\n{step}"));
    }
}
