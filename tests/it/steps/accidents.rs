//! A step whose predicate holds only by accident gets a line, and its sound neighbour gets none.

use crate::support::{fails, passes, play, scenario};

const COMMIT: &str = r#"{ "propose": "x" }, { "until": { "committed": "x" } }"#;
const APART: &str = r#"{ "partition": [[0], [1], [2]] }"#;

/// Returns the lines of a passing run, in which node 0 leads before these steps. Two runs must agree.
#[track_caller]
fn lines(steps: &str) -> Vec<String> {
    let fields = format!(
        r#""may_do_nothing": ["heal", "isolate", "partition", "pause"], "end": {{ "stop": "checked" }},
        "steps": [{{ "elect": 0 }}, {{ "sleep": "100ms" }}, {steps}]"#
    );
    let outcome = passes(&fields);
    assert_eq!(outcome, play(&scenario(&fields)));
    outcome.idle_steps().iter().map(ToString::to_string).collect()
}

#[track_caller]
fn assert_line(steps: &str, expected: &str) {
    let lines = lines(steps);
    assert!(lines.len() == 1 && lines[0].contains(expected), "{steps}: {lines:?}");
}

#[track_caller]
fn assert_no_line(steps: &str) {
    assert_eq!(lines(steps), [""; 0], "{steps}");
}

#[test]
fn an_earlier_proposal_that_decides_a_predicate_is_named() {
    let earlier = r#"counted an earlier proposal of "x", and not the latest: give each proposal its own"#;
    for step in [
        r#"{ "until": { "committed": "x" } }"#,
        r#"{ "assert": { "committed": { "command": "x", "on": { "at_least": 1 } } } }"#,
        r#"{ "assert": { "all": [{ "up": 3 }, { "not": { "not_committed": "x" } }] } }"#,
        r#"{ "always": { "committed": "x", "for": "10ms" } }"#,
        r#"{ "if": { "committed": "x", "then": ["heal"] } }"#,
    ] {
        assert_line(&format!(r#"{COMMIT}, {APART}, {{ "propose": "x" }}, {step}"#), earlier);
    }

    assert_line(&format!(r#"{{ "repeat": {{ "times": 2, "steps": [{COMMIT}] }} }}"#), earlier);
    // The first entry is not applied yet when the second is proposed.
    let held = r#"{ "hold_applies": "all" }, { "propose": "x" }, { "sleep": "100ms" }"#;
    assert_line(&format!(r#"{held}, {APART}, {{ "release_applies": "all" }}, {COMMIT}"#), earlier);
}

#[test]
fn a_repeated_proposal_gets_no_line_if_it_is_applied_or_refused() {
    let committed = r#"{ "assert": { "committed": "x" } }"#;
    assert_no_line(&format!(r#"{COMMIT}, {{ "propose": "x" }}, {{ "sleep": "200ms" }}, {committed}"#));
    let refused = r#"{ "propose": { "to": 1, "command": "x", "expect": "refused" } }"#;
    assert_no_line(&format!("{COMMIT}, {refused}, {committed}"));

    // The second proposal gets the index of the first, which is lost.
    let lost = r#"{ "isolate": 0 }, { "propose": "x" }, { "until": "single_leader" }, "heal""#;
    assert_no_line(&format!("{lost}, {COMMIT}"));
}

#[test]
fn a_leader_below_the_highest_term_is_named() {
    let later = format!(r#"{APART}, {{ "sleep": "2s" }}"#);
    let higher = "took node 0 for the leader, although node 1 was in a higher term";
    assert_line(&format!(r#"{later}, {{ "assert": "single_leader" }}"#), higher);
    assert_line(&format!(r#"{later}, {{ "until": {{ "leader_is": 0 }} }}"#), higher);
    assert_line(
        &format!(r#"{APART}, {{ "always": {{ "that": "single_leader", "for": "2s" }} }}"#),
        "higher term",
    );

    assert_no_line(&format!(r#"{later}, {{ "assert": {{ "single_leader": {{ "nodes": 0 }} }} }}"#));
    assert_no_line(&format!(r#"{later}, {{ "assert": {{ "any": ["single_leader", {{ "up": 3 }}] }} }}"#));
    let never = r#"{ "if": { "all": ["single_leader", { "not": "single_leader" }], "then": ["heal"] } }"#;
    assert_no_line(&format!("{later}, {never}"));
}

#[test]
fn nodes_that_are_synced_before_they_apply_their_logs_are_named() {
    let held = r#"{ "hold_applies": "all" }, { "propose": "x" }, { "sleep": "200ms" }"#;
    let synced = r#"{ "until": "synced" }"#;
    assert_line(&format!("{held}, {synced}"), "node 0 had not applied its log");
    assert_no_line(&format!(r#"{held}, {{ "release_applies": "all" }}, {{ "sleep": "100ms" }}, {synced}"#));
}

#[test]
fn a_predicate_that_holds_because_something_is_missing_is_named() {
    let no_leader = r#"{ "crash": 0 }"#;
    let one_down = &format!(r#"{COMMIT}, {{ "crash": 2 }}"#);
    let all_down = &format!(r#"{COMMIT}, {{ "crash": "all" }}"#);
    let compacted = &format!(r#"{COMMIT}, {{ "snapshot": 0 }}, {{ "sleep": "50ms" }}"#);
    let cases = [
        (no_leader, r#"{ "not": { "in_config": 1 } }"#, "`leader`, which matched no node"),
        (no_leader, r#"{ "not": { "term": { "at_least": 1 } } }"#, "`leader`, which matched no node"),
        (no_leader, r#"{ "not": { "synced": "all but leader" } }"#, "`all but leader`, which matched no"),
        (COMMIT, r#"{ "not": { "role": { "nodes": "crashed", "is": "leader" } } }"#, "`crashed`, which"),
        (COMMIT, r#"{ "single_leader": { "not": "isolated" } }"#, "`isolated`, which matched no node"),
        (r#"{ "isolate": "all" }"#, r#""no_leader""#, "`connected`, which matched no node"),
        (one_down, r#"{ "not": { "committed": "x" } }"#, "node 2, which was down"),
        (one_down, r#"{ "not_committed": { "command": "x", "nodes": 2 } }"#, "node 2, which was down"),
        (one_down, r#"{ "commit_index": { "nodes": 2, "equals": 0 } }"#, "node 2, which was down"),
        (one_down, r#"{ "not": { "durable": "all" } }"#, "node 2, which was down"),
        (one_down, r#"{ "members": { "nodes": 2, "at": 1, "absent": true } }"#, "node 2, which was down"),
        (all_down, r#"{ "logs_equal": "all" }"#, "node 0, which was down"),
        (all_down, r#"{ "not": { "committed_at": 1 } }"#, "node 0, which was down"),
        (all_down, r#"{ "not_committed": "x" }"#, "node 0, which was down"),
        (
            r#"{ "propose": "x" }, { "until": { "committed": { "command": "x", "nodes": 0 } } }, { "crash": 0 }"#,
            r#"{ "not_committed": "x" }"#,
            "holds only because a crash resets",
        ),
        (COMMIT, r#"{ "not": { "vote": { "nodes": 0, "is": "followers" } } }"#, "which are several nodes"),
        (COMMIT, r#"{ "logs_equal": "leader" }"#, "compares node 0 only with itself"),
        (compacted, r#"{ "members": { "nodes": 0, "at": 1, "absent": true } }"#, "node 0 has compacted"),
        (
            r#"{ "call": { "get": "k" } }, { "mark": "m" }, { "sleep": "1s" }"#,
            r#"{ "without_service": { "since": "m", "at_most": "1ms" } }"#,
            "no client waited",
        ),
        (
            r#"{ "crash": 2 }, { "bind": { "name": "old", "to": "crashed" } }"#,
            r#"{ "single_leader": { "term_above": "old" } }"#,
            "`old` remembers term 0",
        ),
    ];
    for (steps, predicate, expected) in cases {
        assert_line(&format!(r#"{steps}, {{ "assert": {predicate} }}"#), expected);
    }

    assert_line(
        r#"{ "assert": { "not": { "committed": "x" } } }, { "propose": "x" }"#,
        "not proposed before",
    );
}

#[test]
fn something_missing_gets_no_line_if_the_result_does_not_rest_on_it() {
    for step in [
        r#"{ "assert": { "not": "single_leader" } }"#,
        r#"{ "assert": { "not": { "role": { "nodes": 0, "is": "leader" } } } }"#,
        r#"{ "assert": { "not": { "count": { "nodes": "leader", "at_least": 1 } } } }"#,
        r#"{ "assert": { "any": [{ "not": { "in_config": 1 } }, "no_leader"] } }"#,
        r#"{ "assert": { "not": { "term": { "nodes": "all", "at_least": 9 } } } }"#,
        r#"{ "assert": { "members": { "nodes": 1, "learners": "learners" } } }"#,
        r#"{ "if": { "not": { "in_config": 1 }, "then": ["heal"] } }"#,
        // There is a leader for a part of the time.
        r#"{ "always": { "not": { "not_in_config": 1 }, "for": "2s" } }"#,
    ] {
        assert_no_line(&format!(r#"{{ "crash": 0 }}, {step}"#));
    }
}

#[test]
fn bounds_that_give_the_same_result_in_every_run_are_named() {
    for (predicate, expected) in [
        (r#"{ "messages": { "at_least": 0 } }"#, "`messages` whose bounds cannot fail"),
        (r#"{ "messages": { "kind": "ClientRequest", "at_most": 0 } }"#, r#"add "from": "clients""#),
        (r#"{ "elapsed": { "at_least": "0s" } }"#, "`elapsed` whose bounds cannot fail"),
        (r#"{ "term": { "at_least": 0 } }"#, "`term` whose bounds cannot fail"),
        (r#"{ "index": { "nodes": 0, "which": "last", "at_least": 0 } }"#, "`index` whose bounds cannot"),
        (r#"{ "up": { "at_most": 3 } }"#, "`up` whose bounds cannot fail"),
        (r#"{ "count": { "nodes": "leader", "at_most": 1 } }"#, "`count` whose bounds cannot fail"),
        (r#"{ "committed": { "command": "x", "nodes": [0, 1], "on": { "at_most": 2 } } }"#, "cannot fail"),
        (r#"{ "not": { "committed": { "command": "x", "nodes": [0, 1], "on": 3 } } }"#, "never holds"),
        (r#"{ "not": { "vote": { "nodes": 0, "is": [0, 1] } } }"#, "a `vote` for several nodes"),
    ] {
        assert_line(&format!(r#"{COMMIT}, {{ "assert": {predicate} }}"#), expected);
    }

    assert_no_line(r#"{ "assert": { "messages": { "kind": "PreVote", "at_least": 0, "at_most": 0 } } }"#);
    assert_no_line(r#"{ "crash": 1 }, { "assert": { "up": { "at_most": 2 } } }"#);
}

#[test]
fn an_index_that_no_served_read_has_checked_is_named() {
    let read = |fields: &str| {
        format!(r#"{COMMIT}, {{ "read": {{ "kind": "read_index", "at_least_index": 1, {fields} }} }}"#)
    };
    assert_line(&read(r#""within": "0ms""#), "did not check `at_least_index`");
    assert_line(&read(r#""nodes": [0, 1]"#), "node 1 served no read");
    assert_no_line(&read(r#""nodes": 0"#));
}

#[test]
fn silence_is_no_result_of_a_node_that_is_down() {
    let read =
        r#"{ "read": { "nodes": 0, "kind": "read_index", "expect": "unanswered", "within": "50ms" } }"#;
    assert_line(&format!(r#"{{ "crash": 0 }}, {read}"#), "did not reach node 0: it is down");
    assert_no_line(&format!(r#"{{ "isolate": 0 }}, {read}"#));
}

#[test]
fn a_wait_for_clients_that_have_made_no_call_is_named() {
    let call = r#"{ "call": { "get": "k", "wait": false } }"#;
    for wait in [r#""await_clients""#, r#"{ "until": "clients_done" }"#] {
        assert_line(&format!(r#"{wait}, {call}, {{ "sleep": "1s" }}"#), "no client waited");
        assert_no_line(&format!("{call}, {wait}"));
    }
}

#[test]
fn a_command_stays_committed_long_after_its_entry_is_compacted() {
    let check = |predicate: &str| {
        format!(
            r#""nodes": 1, "end": {{ "stop": "checked" }}, "steps": [{{ "elect": 0 }}, {COMMIT},
            {{ "propose": {{ "command": "y", "count": 4200 }} }}, {{ "until": "synced" }},
            {{ "snapshot": 0 }}, {{ "sleep": "1s" }}, {{ "compact": 0 }}, {{ "assert": {predicate} }}]"#
        )
    };
    passes(&check(r#"{ "all": [{ "committed": "x" }, { "committed_at": 1 }] }"#));
    fails(&check(r#"{ "not_committed": "x" }"#), "node 0 has applied");
    fails(&check(r#"{ "not": { "committed_at": { "command": "x", "index": 1 } } }"#), "not known any more");
}
