//! Steps for configuration changes and leadership.

use super::{Example, assert_effects, fails, passes};
use crate::support::{play, scenario};

pub(crate) const EXAMPLES: &[Example] = &[
    ("elect", r#""steps": [LED, { "elect": "f" }, { "assert": { "leader_is": "f" } }]"#),
    (
        "elect",
        r#""raft": { "check_quorum": true, "pre_vote": true }, "steps": [LED, { "mark": "m" }, { "elect": "f" },
        { "assert": { "leader_is": "f" } }, { "elect": "f" },
        { "assert": { "messages": { "kind": "PreVote", "since": "m", "at_most": 2 } } }]"#,
    ),
    (
        "change",
        r#""nodes": 4, "members": { "voters": [0, 1, 2] }, "raft": { "noop_on_election": true }, "steps": [LED,
        { "change": { "changes": "+3", "expect": "accepted" } },
        { "until": { "that": { "in_config": { "nodes": 3, "of": "all", "as": "voter" } } } }]"#,
    ),
    (
        "change",
        r#""nodes": 4, "members": { "voters": [0, 1, 2] }, "raft": { "noop_on_election": true }, "steps": [LED,
        { "change": { "changes": "learner +3" } },
            { "until": { "that": { "in_config": { "nodes": 3, "of": "all", "as": "learner" } } } },
        { "change": "-f" }, { "until": { "that": { "not_in_config": { "nodes": "f" } } } },
        { "assert": { "count": { "of": "members", "equals": 3 } } }, { "stop": "f is no member" }]"#,
    ),
    (
        "leave_joint",
        r#""nodes": 5, "members": { "voters": [0, 1, 2] }, "raft": { "noop_on_election": true }, "steps": [LED,
        { "change": { "changes": ["+3", "+4"], "transition": "explicit" } },
            { "until": { "that": { "joint": { "of": "all" } } } },
        { "sleep": "200ms" }, { "assert": { "joint": { "of": "l" } } },
            { "leave_joint": { "to": "leader", "expect": "accepted" } },
        { "until": { "that": { "not": { "joint": { "of": "l" } } } } }]"#,
    ),
    ("transfer", r#""steps": [LED, { "transfer": "f" }, { "until": { "that": { "leader_is": "f" } } }]"#),
    (
        "forget_leader",
        r#""steps": [LED, { "forget_leader": "f" }, { "read": { "at": "f", "kind": "follower", "expect": "refused" } }]"#,
    ),
    (
        "campaign",
        r#""steps": [LED, { "campaign": "f" }, { "until": { "that": { "leader_is": "f" }, "within": "100ms" } }]"#,
    ),
    (
        "report_unreachable",
        r#""steps": [LED, { "report_unreachable": { "at": "l", "of": "f" } }, { "mark": "m" },
        { "propose": { "command": "x", "count": 3 } },
        { "assert": { "messages": { "from": "l", "kind": "AppendEntries", "since": "m", "at_most": 4 } } }]"#,
    ),
];

#[test]
fn every_step_has_an_effect() {
    assert_effects(EXAMPLES);
}

#[test]
fn refused_requests_get_the_expected_answers() {
    let cluster = r#""nodes": 4, "members": { "voters": [0, 1, 2] },
            "raft": { "noop_on_election": true, "uncommitted_bytes": 8 }"#;
    for step in [
        r#"{ "propose": { "to": "f", "command": "x", "expect": "not_leader" } }"#,
        r#"{ "propose": { "to": "f", "command": "x", "expect": "refused" } }"#,
        r#"{ "change": { "to": "f", "changes": "+3", "expect": "not_leader" } }"#,
        r#"{ "change": "+3" }, { "change": { "changes": "-3", "expect": "change_pending" } }"#,
        r#"{ "leave_joint": { "to": "l", "expect": "bad_change" } }"#,
        r#"{ "transfer": { "to": 3, "expect": "refused" } }"#,
        r#"{ "isolate": "f" }, { "transfer": { "to": "f", "expect": "accepted" } },
            { "propose": { "command": "x", "expect": "transferring" } }"#,
        r#"{ "propose": { "command": "x", "bytes": 100, "expect": "accepted" } },
            { "propose": { "command": "y", "expect": "too_much_uncommitted" } }"#,
    ] {
        passes(&format!("{cluster}, \"steps\": [LED, {step}, \"heal\", {{ \"stop\": \"enough\" }}]"));
    }

    let eager = r#""nodes": 4, "members": { "voters": [0, 1, 2] }"#;
    passes(&format!(
        r#"{eager}, "steps": [LED, {{ "propose": "a" }}, {{ "sleep": "99ms" }}, {{ "isolate": "l" }},
        {{ "until": {{ "that": {{ "single_leader": {{ "not": "l" }} }}, "bind": "new" }} }},
            {{ "propose": {{ "to": "new", "command": "b" }} }},
        {{ "change": {{ "to": "new", "changes": "+3", "expect": "no_commit_in_term" }} }}, {{ "stop": "enough" }}]"#
    ));

    passes(
        r#""raft": { "forward_proposals": true }, "steps": [LED,
            { "propose": { "to": "f", "command": "x", "expect": "forwarded" } },
        { "until": { "that": { "committed": { "command": "x" } } } }]"#,
    );
}

#[test]
fn unexpected_answers_are_reported() {
    let refused = r#"{ "propose": { "to": "f", "command": "x", "expect": "transferring" } }"#;
    fails(&format!("\"steps\": [LED, {refused}]"), "refuses \"x\": it does not lead");
    let down = r#"{ "crash": "f" }, { "propose": { "to": "f", "command": "x", "expect": "refused" } }"#;
    fails(&format!("\"steps\": [LED, {down}]"), "is down and does not answer");
    fails(r#""steps": [LED, { "crash": "f" }, { "campaign": "f" }]"#, "`restart` it first");
}

#[test]
fn minorities_and_majorities_consist_of_voters() {
    passes(
        r#""nodes": 7, "members": { "voters": [4, 5, 6], "learners": [0, 1] }, "steps": [LED,
        { "bind": { "name": "few", "to": "minority" } }, { "bind": { "name": "many", "to": "majority with leader" } },
        { "assert": { "count": { "of": "few", "equals": 1 } } },
            { "assert": { "in_config": { "nodes": "few", "as": "voter" } } },
        { "assert": { "count": { "of": "many", "equals": 2 } } },
            { "assert": { "in_config": { "nodes": "many", "as": "voter" } } },
        { "assert": { "leader_is": "many" } }, { "stop": "2 and 3 are nobody" }]"#,
    );
}

#[test]
fn elect_fails_for_a_node_that_cannot_win() {
    fails(
        r#""steps": [LED, { "isolate": "f" }, { "elect": "f" }]"#,
        "did not win 5 elections: it is candidate in term",
    );
    fails(r#""steps": [LED, { "crash": "f" }, { "elect": "f" }]"#, "is down and cannot be elected");
}

#[test]
fn replace_names_a_removed_node_that_still_runs() {
    let scenario = |before: &str| {
        format!(
            r#""nodes": 5, "members": {{ "voters": [0, 1, 2] }}, "raft": {{ "preset": "production" }}, "steps": [
            {{ "elect": 0 }}, {{ "until": {{ "synced": "members" }} }}, {{ "change": ["+3", "-2"] }},
            {{ "sleep": "500ms" }}, {before} {{ "replace": 1 }}]"#
        )
    };

    // Node 4 was never a member, and may go on running.
    fails(&scenario(""), "node 2 was removed but still runs");
    fails(&scenario(""), r#"add `{ "shutdown": 2 }` before this step"#);
    passes(&scenario(r#"{ "shutdown": 2 },"#));
}

/// Returns the lines of a run in which node 0 leads the voters 0 to 2 and the learner 3.
#[track_caller]
fn lines(steps: &str) -> Vec<String> {
    let scenario = scenario(&format!(
        r#""nodes": 5, "members": {{ "voters": [0, 1, 2], "learners": [3] }}, "raft": {{ "noop_on_election": true }},
        "steps": [{{ "elect": 0 }}, {{ "until": {{ "synced": "members" }} }}, {steps}]"#
    ));
    let outcome = play(&scenario);
    assert_eq!(outcome.violation(), None, "{steps}");
    outcome.idle_steps().iter().map(ToString::to_string).collect()
}

#[test]
fn a_change_that_is_already_made_gets_a_line() {
    let cases = [
        (r#""-4""#, "did not remove node 4: it is no member"),
        (r#""+1""#, "did not add node 1: it is a voter already"),
        (r#""learner +3""#, "did not add node 3: it is a learner already"),
        (r#""-[2, 4]""#, "did not remove node 4: it is no member"),
        (r#"["+3", "-4"]"#, "did not remove node 4: it is no member"),
        (r#"{ "changes": "+1", "expect": "accepted" }"#, "did not add node 1: it is a voter already"),
    ];
    for (change, line) in cases {
        assert_eq!(lines(&format!(r#"{{ "change": {change} }}"#)), [format!("`change` {line}")]);
    }

    let paused =
        r#"{ "pause": 0 }, { "change": { "to": 0, "changes": "-4" } }, { "sleep": "1ms" }, { "resume": 0 }"#;
    assert_eq!(lines(paused), ["`change` did not remove node 4: it is no member"]);
}

#[test]
fn a_change_that_changes_something_once_gets_no_line() {
    let repeated = r#"{ "repeat": { "times": 2, "steps": [{ "change": "+4" }, { "sleep": "100ms" }] } }"#;
    for steps in
        [r#"{ "change": "+3" }"#, r#"{ "change": "learner +2" }"#, r#"{ "change": "+members" }"#, repeated]
    {
        assert_eq!(lines(steps), [""; 0], "{steps}");
    }
}

#[test]
fn a_transfer_without_a_successor_says_what_is_wrong() {
    assert_eq!(lines(r#"{ "transfer": 0 }"#), ["`transfer` had no effect: node 0 already leads"]);
    assert_eq!(
        lines(r#"{ "transfer": 3 }"#),
        ["`transfer` was refused by node 0: the successor is no voter, or is not ready to lead"]
    );
    assert_eq!(
        lines(r#"{ "hand_over": { "among": 0 } }"#),
        ["`hand_over` had no effect: node 0 already leads"]
    );
    assert_eq!(lines(r#"{ "transfer": { "to": 0, "expect": "refused" } }"#), [""; 0]);
    assert_eq!(
        lines(r#"{ "hand_over": { "among": "crashed", "expect": "refused" } }"#),
        ["`hand_over` is about `crashed`, which matched no node"]
    );
}
