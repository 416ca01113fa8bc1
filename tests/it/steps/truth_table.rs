//! Each predicate, with a case in which it holds and one in which it does not.

use crate::support::{play, scenario};
use seaworthy_record::violation::RuleId;
use seaworthy_scenario::{Predicate, Step};
use std::collections::BTreeSet;

/// After one command is committed, the first predicate of each pair holds, and the second does not.
const ONE_COMMITTED: &[(&str, &str)] = &[
    (
        r#"{ "index": { "of": "all", "which": "commit", "equals": 1 } }"#,
        r#"{ "index": { "of": "l", "which": "commit", "at_least": 2 } }"#,
    ),
    (
        r#"{ "index": { "of": "all", "which": "applied", "at_least": "m", "at_most": 1 } }"#,
        r#"{ "index": { "of": "l", "which": "last", "at_most": "m" } }"#,
    ),
    (
        r#"{ "index": { "of": "all", "which": "base", "equals": 0 } }"#,
        r#"{ "index": { "of": "f", "which": "base", "equals": 1 } }"#,
    ),
    (
        r#"{ "last_entry": { "of": "all", "index": 1, "term": 1 } }"#,
        r#"{ "last_entry": { "of": "f", "index": 1, "term": 2 } }"#,
    ),
    (r#"{ "log_length": { "of": "all", "equals": 1 } }"#, r#"{ "log_length": { "of": "f", "at_most": 0 } }"#),
    (
        r#"{ "disk_bytes": { "of": "all", "file": "log", "at_least": 10 } }"#,
        r#"{ "disk_bytes": { "of": "all", "file": "snapshot", "at_least": 1 } }"#,
    ),
    (
        r#"{ "disk_bytes": { "of": "all", "at_least": 20 } }"#,
        r#"{ "disk_bytes": { "of": "f", "at_most": 1 } }"#,
    ),
    (
        r#"{ "storage_operations": { "of": "all", "at_least": 3 } }"#,
        r#"{ "storage_operations": { "of": "f", "equals": 1 } }"#,
    ),
    (r#"{ "not": { "halted": { "of": "f" } } }"#, r#"{ "halted": { "of": "f" } }"#),
    (
        r#"{ "members": { "of": "all", "voters": [0, 1, 2], "outgoing": [], "learners": [] } }"#,
        r#"{ "members": { "of": "f", "voters": [0, 1] } }"#,
    ),
    (
        r#"{ "members": { "of": "all", "at": 1, "absent": true } }"#,
        r#"{ "members": { "of": "all", "at": 1, "voters": [0, 1, 2] } }"#,
    ),
    (r#"{ "not": { "joint": { "of": "f" } } }"#, r#"{ "joint": { "of": "f" } }"#),
    (
        r#"{ "in_config": { "nodes": "all", "as": "voter" } }"#,
        r#"{ "in_config": { "nodes": "all", "as": "learner" } }"#,
    ),
    (
        r#"{ "not_in_config": { "nodes": "all", "as": "learner" } }"#,
        r#"{ "not_in_config": { "nodes": "f" } }"#,
    ),
    (r#""machine_equal""#, r#"{ "not": "machine_equal" }"#),
    (
        r#"{ "value": { "of": "all", "key": "k1", "absent": true } }"#,
        r#"{ "value": { "of": "l", "key": "k1", "equals": "" } }"#,
    ),
    (
        r#"{ "count": { "of": "voters", "equals": 3 } }"#,
        r#"{ "count": { "of": "learners", "at_least": 1 } }"#,
    ),
    (r#"{ "committed_at": { "command": "x", "index": 1 } }"#, r#"{ "committed_at": { "index": 2 } }"#),
    (
        r#"{ "messages": { "to": "f", "with_entries": true, "at_least": 1, "at_most": 1 } }"#,
        r#"{ "messages": { "to": "l", "with_entries": true, "at_least": 1 } }"#,
    ),
    (
        r#"{ "messages": { "to": "f", "kind": "RequestVote", "at_least": 1 } }"#,
        r#"{ "messages": { "to": "f", "kind": "RequestVote", "since": "m", "at_least": 1 } }"#,
    ),
    (
        r#"{ "messages": { "to": "f", "with_entries": false, "at_least": 3 } }"#,
        r#"{ "messages": { "with_entries": true, "at_least": 3 } }"#,
    ),
    (
        r#"{ "message_bytes": { "from": "l", "with_entries": true, "at_least": 9 } }"#,
        r#"{ "message_bytes": { "from": "f", "with_entries": true, "at_least": 1 } }"#,
    ),
    (
        r#"{ "message_bytes": { "kind": "PreVote", "at_most": 0 } }"#,
        r#"{ "message_bytes": { "to": "f", "at_most": 0 } }"#,
    ),
    (
        r#"{ "leaders_elected": { "at_least": 1, "at_most": 1 } }"#,
        r#"{ "leaders_elected": { "since": "m", "at_least": 1 } }"#,
    ),
    (
        r#"{ "builtin_only": { "that": "synced", "why": "timing" } }"#,
        r#"{ "builtin_only": { "that": "no_leader", "why": "timing" } }"#,
    ),
    (r#"{ "synced": {} }"#, r#"{ "reads": { "at_least": 1 } }"#),
    (r#"{ "single_leader": { "is": "l", "same_term_as": "m" } }"#, r#"{ "single_leader": { "not": "l" } }"#),
    (r#"{ "no_leader": ["f", "g"] }"#, r#""no_leader""#),
    (r#"{ "leader_is": "l" }"#, r#"{ "leader_is": "f" }"#),
    (r#"{ "term": { "equals": "m" } }"#, r#"{ "term": { "nodes": "all", "above": "m" } }"#),
    (
        r#"{ "role": { "nodes": "f", "is": "follower" } }"#,
        r#"{ "role": { "nodes": "all", "is": "follower" } }"#,
    ),
    (r#"{ "vote": { "nodes": "l", "is": "l" } }"#, r#"{ "vote": { "nodes": "l", "is": null } }"#),
    (r#"{ "committed": "x" }"#, r#"{ "committed": { "command": "x", "on": 2 } }"#),
    (
        r#"{ "entries": { "nodes": "all", "are": ["x"] } }"#,
        r#"{ "entries": { "nodes": "all", "count": 2 } }"#,
    ),
    (
        r#"{ "commit_index": { "nodes": "all", "equals": 1 } }"#,
        r#"{ "commit_index": { "nodes": "l", "at_least": 2 } }"#,
    ),
    (
        r#"{ "last_index": { "nodes": "all", "equals": 1 } }"#,
        r#"{ "last_index": { "nodes": "l", "at_least": 2 } }"#,
    ),
    (r#"{ "up": 3 }"#, r#"{ "up": { "at_most": 2 } }"#),
    (
        r#"{ "elapsed": { "since": "m", "at_least": "150ms" } }"#,
        r#"{ "elapsed": { "since": "m", "at_most": "149ms" } }"#,
    ),
    (r#"{ "all": ["synced", "single_leader"] }"#, r#"{ "all": ["synced", "no_leader"] }"#),
    (r#"{ "any": ["no_leader", "synced"] }"#, r#"{ "any": ["no_leader", { "up": 2 }] }"#),
];

/// The steps that lead to the state of [`ONE_COMMITTED`].
const COMMIT: &str = r#"{ "mark": "m" }, { "propose": "x" }, { "sleep": "150ms" }"#;

/// Steps, a predicate that holds after them, and one that does not.
const AFTER_STEPS: &[(&str, &str, &str)] = &[
    (
        r#"{ "isolate": "f" }, { "propose": "x" }, { "sleep": "400ms" }"#,
        r#"{ "not_committed": { "command": "x", "nodes": "f" } }"#,
        r#"{ "not_committed": "x" }"#,
    ),
    (r#"{ "isolate": "f" }, { "sleep": "400ms" }"#, r#""terms_agree""#, r#"{ "terms_agree": "all" }"#),
    (r#"{ "propose": "x" }"#, r#"{ "logs_equal": "followers" }"#, r#""logs_equal""#),
    (r#"{ "propose": "x" }"#, r#"{ "synced": "followers" }"#, r#""synced""#),
    (r#"{ "propose": "x" }"#, r#"{ "durable": "followers" }"#, r#"{ "durable": "l" }"#),
    (
        r#"{ "fail_write": { "nodes": "f", "what": "fsync" } }, { "propose": "x" }, { "sleep": "100ms" }"#,
        r#"{ "halted": "f" }"#,
        r#"{ "halted": "all" }"#,
    ),
    (
        r#"{ "propose": "x" }, { "until": "synced" },
        { "change": { "changes": "-f", "transition": "explicit" } }"#,
        r#"{ "joint": "l" }"#,
        r#"{ "joint": "g" }"#,
    ),
    (
        r#"{ "hold_applies": "f" }, { "call": { "put": { "key": "k", "value": "1" } } }, { "sleep": "100ms" }"#,
        r#"{ "machine_equal": ["l", "g"] }"#,
        r#""machine_equal""#,
    ),
    (
        r#"{ "call": { "get": "k", "client": "a" } }, { "call": { "get": "k", "client": "b", "wait": false } }"#,
        r#"{ "clients_done": "client a" }"#,
        r#""clients_done""#,
    ),
    (
        r#"{ "call": { "get": "k" } }"#,
        r#"{ "calls": { "outcome": "not_found", "at_least": 1 } }"#,
        r#"{ "calls": { "outcome": "ok", "at_least": 1 } }"#,
    ),
    (
        r#"{ "call": { "get": "k" } }"#,
        r#"{ "without_service": { "at_most": "1s" } }"#,
        r#"{ "without_service": { "at_least": "1s" } }"#,
    ),
    (
        r#"{ "read": "local" }"#,
        r#"{ "reads": { "outcome": "served", "at_least": 1 } }"#,
        r#"{ "reads": { "at_most": 0 } }"#,
    ),
    (
        r#"{ "crash": "l" }"#,
        r#"{ "count": { "nodes": "leader", "equals": 0 } }"#,
        r#"{ "count": { "nodes": "leader", "at_least": 1 } }"#,
    ),
];

/// Asserts a predicate after some steps. Returns its name, and the rule that the run breaks.
fn assert_after(steps: &str, predicate: &str) -> (&'static str, Option<RuleId>) {
    let scenario = scenario(&format!(
        r#""end": {{ "stop": "checked" }}, "steps": [LED, {steps}, {{ "assert": {predicate} }}]"#
    ));
    let Some(Step::Assert(assert)) = scenario.steps.last() else { panic!("the last step asserts") };
    (assert.that.name(), play(&scenario).violation().and_then(|violation| violation.rule_id()))
}

#[test]
#[ignore = "slow"]
fn every_predicate_has_a_case_that_holds_and_one_that_does_not() {
    let one_committed = ONE_COMMITTED.iter().map(|(holds, does_not)| (COMMIT, *holds, *does_not));
    let mut were_true = BTreeSet::new();
    let mut were_false = BTreeSet::new();
    for (steps, holds, does_not) in one_committed.chain(AFTER_STEPS.iter().copied()) {
        let (name, broken) = assert_after(steps, holds);
        assert_eq!(broken, None, "{holds} after {steps}");
        were_true.insert(name);

        let (name, broken) = assert_after(steps, does_not);
        assert_eq!(broken, Some(RuleId::AssertFailed), "{does_not} after {steps}");
        were_false.insert(name);
    }

    // The built-in node prints nothing, so `servers/moments.rs` has the cases of `printed`.
    let all = BTreeSet::from_iter(Predicate::NAMES.iter().copied().filter(|name| *name != "printed"));
    assert_eq!(were_true, all);
    assert_eq!(were_false, all);
}
