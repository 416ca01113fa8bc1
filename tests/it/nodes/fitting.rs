//! Scenarios are fitted to what a node declares, or skipped.

use super::{node, on};
use crate::support::{example_scenarios, play, scenario};
use seaworthy::{Outcome, Run, Scenario};
use seaworthy_node::{Convention, Declaration, Difference};
use seaworthy_runner::{adapt_written, skip_reason};

#[test]
fn a_scenario_that_needs_a_missing_feature_is_skipped_with_the_reason() {
    for (fields, feature) in [
        (r#""raft": { "pre_vote": true }"#, "PreVote"),
        (r#""node_options": { "1": { "snapshot_after": 5 } }"#, "snapshots"),
        (r#""members": { "voters": [0, 1] }"#, "configuration changes"),
        (r#""members": { "voters": [0, 1], "learners": [2] }"#, "learners"),
        (r#""workload": { "reads": { "read_index": 1 } }"#, "reads that bypass the log"),
        (r#""steps": [{ "repeat": { "times": 2, "steps": [{ "snapshot": 0 }] } }]"#, "snapshots"),
    ] {
        let scenario = scenario(fields);
        assert_eq!(skip_reason(&scenario, &node("small")), Some(format!("small lacks {feature}")));
        assert_eq!(skip_reason(&scenario, &node("guest")), None);
        let adapted = on("small", scenario);
        assert_eq!(
            (skip_reason(&adapted, &node("small")), adapted.check().is_ok()),
            (None, true),
            "{fields}"
        );
    }
}

#[test]
fn a_limit_that_the_result_does_not_depend_on_skips_nothing() {
    assert_eq!(skip_reason(&scenario(r#""raft": { "entries_per_append": 1 }"#), &node("small")), None);
}

#[test]
fn a_scenario_can_exclude_a_difference() {
    let scenario = scenario(r#""not_for": ["late_sends"]"#);
    let late = Declaration::new("late", "1").with_differences([Difference::LateSends]);
    assert_eq!(skip_reason(&scenario, &late).unwrap(), "late sends queued messages late");
    assert_eq!(skip_reason(&scenario, &node("small")), None);
}

#[test]
fn a_scenario_can_be_for_the_built_in_node_only_or_need_a_feature() {
    let own = scenario(r#""builtin_only": "it counts messages""#);
    assert_eq!(skip_reason(&own, &node("guest")).unwrap(), "only for the built-in node: it counts messages");
    assert_eq!(skip_reason(&own, &node("builtin")), None);
    let needy = scenario(r#""needs": ["flow_control"]"#);
    assert_eq!(
        skip_reason(&needy, &node("small")).unwrap(),
        "small does not declare the feature `flow_control`"
    );
    assert_eq!(skip_reason(&needy, &node("guest")), None);
}

#[test]
fn a_negated_promise_of_the_built_in_node_is_a_false_condition_on_another() {
    let branching = scenario(
        r#""steps": [LED, { "if": { "that": { "not": { "builtin_only": { "that": "synced", "why": "timing" } } },
        "then": [{ "assert": "no_leader" }] } }]"#,
    );
    assert_eq!(play(&on("small", branching)).violation(), None);
}

#[test]
fn an_expectation_of_the_built_in_node_neither_fails_nor_skips_another() {
    let index = r#"{ "last_index": { "of": "l", "equals": 0 } }"#;
    let marked = format!(r#"{{ "builtin_only": {{ "that": {index}, "why": "it has no empty entry" }} }}"#);
    let with =
        |steps: &str, that: &str| scenario(&format!(r#""steps": [LED, {steps} {{ "assert": {that} }}]"#));
    let always = Declaration::new("always", "1").with_differences([Difference::AlwaysNoop]);
    assert_eq!(
        skip_reason(&with("", index), &always).unwrap(),
        "always always appends an entry after an election"
    );
    assert_eq!(skip_reason(&with("", &marked), &always), None);
    let unmet = with(r#"{ "propose": "x" },"#, &marked);
    assert!(!play(&unmet).verdict.as_expected());
    assert!(play(&on("small", unmet)).verdict.as_expected());

    let negated = format!(r#"{{ "not": {marked} }}"#);
    let lasting = |that| format!(r#"{{ "always": {{ "that": {that}, "during": "1ms" }} }},"#);
    let denied = with(&(lasting(&marked) + &lasting(&negated)), &negated);
    assert!(!play(&denied).verdict.as_expected());
    assert!(play(&on("small", denied)).verdict.as_expected());
}

#[test]
fn a_scenario_that_duplicates_or_reorders_a_message_is_skipped_for_an_ordered_transport() {
    let tcp = Declaration::new("tcp", "1").with_conventions([Convention::OrderedTransport]);
    for (fields, is_skipped) in [
        (
            r#""steps": [{ "repeat": { "times": 2, "steps": [{ "duplicate_pending": { "from": 0 } }] } }]"#,
            true,
        ),
        (
            r#""pins": [{ "message": { "from": 0, "to": 1, "kind": "AppendEntries", "nth": 1, "latency": "1s" } }]"#,
            true,
        ),
        (r#""not_for": ["ordered_transport"]"#, true),
        (r#""not_for": ["blocking_storage"], "network": { "duplicate": "5%" }"#, false),
        (r#""implementation": "tcp@1", "steps": [{ "shuffle": { "from": 0 } }]"#, false),
    ] {
        let expected = is_skipped.then(|| "tcp has an ordered transport".to_owned());
        assert_eq!(skip_reason(&scenario(fields), &tcp), expected, "{fields}");
        assert_eq!(skip_reason(&scenario(fields), &Declaration::new("plain", "1")), None, "{fields}");
    }
}

#[cfg(feature = "mutations")]
#[test]
fn another_node_runs_the_demonstration_of_an_injected_bug_without_it() {
    let mut shown = scenario(
        r#""mutation": "vote_answered_before_durable", "expect": { "violation": "message_sanity" }, "steps": [LED]"#,
    );
    assert_eq!(skip_reason(&shown, &node("small")), None);
    adapt_written(&mut shown, &node("small"));
    assert_eq!((&shown.mutation, play(&shown).verdict), (&None, seaworthy::Verdict::Passed));
    for fields in [
        r#""mutation": "vote_answered_before_durable""#,
        r#""mutation": "vote_answered_before_durable", "expect": { "violation": "message_sanity" },
            "steps": [{ "assert": "single_leader" }]"#,
    ] {
        assert!(
            skip_reason(&scenario(fields), &node("small")).unwrap().contains("only in the built-in node")
        );
    }
}

#[test]
fn the_built_in_node_gives_the_same_run_as_a_guest() {
    let scenario =
        scenario(r#""workload": { "operations": 20 }, "steps": [LED, { "reboot": "l" }, { "sleep": "1s" }]"#);
    assert_eq!(play(&on("guest", scenario.clone())).digest, play(&scenario).digest);
}

fn run_as_guest(mut scenario: Scenario) -> Outcome {
    adapt_written(&mut scenario, &node("guest"));
    Run::new(&scenario).run().expect("the guest is registered")
}

#[test]
#[ignore = "slow"]
fn the_built_in_node_passes_the_example_scenarios_as_a_guest() {
    let applicable =
        example_scenarios().into_iter().filter(|(_, one)| skip_reason(one, &node("guest")).is_none());
    let outcomes: Vec<_> = applicable.map(|(path, one)| (path, run_as_guest(one))).collect();
    assert!(outcomes.len() > 200);
    let failed = outcomes.iter().filter(|(_, outcome)| !outcome.verdict.as_expected());
    assert_eq!(failed.map(|(path, outcome)| (path, outcome.violation())).collect::<Vec<_>>(), []);
}
