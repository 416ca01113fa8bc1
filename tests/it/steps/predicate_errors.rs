//! A predicate that cannot be evaluated fails its step wherever it stands, and `validate` reports it.

use crate::support::{directory_with, fails, passes, play, printed, scenario};
use seaworthy::Run;
use seaworthy_debug::{Debugger, Renderer, Reply};
use seaworthy_outcome::{IdleStep, Verdict};
use seaworthy_record::violation::RuleId;
use seaworthy_runner::Limits;
use seaworthy_scenario::{Predicate, Scenario, Step};
use sim_core::VirtualTime;

const ON_MAJORITY: &str = r#"{ "committed": { "command": "x", "nodes": "majority" } }"#;
const COMMIT: &str = r#"{ "elect": 0 }, { "propose": "x" }, { "until": { "committed": "x" } }"#;
const COMPACTED: &str = r#""initial": { "0": { "snapshot": { "index": 3, "term": 1 } },
    "1": { "snapshot": { "index": 3, "term": 1 } } }"#;

/// Returns the steps that have this predicate in each possible place, in a cluster whose nodes are up.
fn steps_with(predicate: &str) -> Vec<String> {
    let predicates = [
        predicate.to_string(),
        format!(r#"{{ "not": {predicate} }}"#),
        format!(r#"{{ "any": [{{ "up": 3 }}, {predicate}] }}"#),
        format!(r#"{{ "any": [{predicate}, {{ "up": 3 }}] }}"#),
        format!(r#"{{ "not": {{ "all": [{{ "up": 0 }}, {{ "not": {predicate} }}] }} }}"#),
        format!(r#"{{ "builtin_only": {{ "not": {predicate}, "why": "a test" }} }}"#),
    ];
    let steps = predicates.iter().flat_map(|that| {
        [
            format!(r#"{{ "assert": {that} }}"#),
            format!(r#"{{ "until": {{ "that": {that} }} }}"#),
            format!(r#"{{ "always": {{ "that": {that}, "for": "1s" }} }}"#),
            format!(r#"{{ "if": {{ "that": {that}, "then": ["heal"] }} }}"#),
        ]
    });
    steps.collect()
}

#[test]
fn an_error_fails_its_step_at_once_wherever_it_stands() {
    let cases = [
        (ON_MAJORITY, "a random target, such as `majority`: give its nodes a name with `bind` first"),
        (r#"{ "single_leader": { "not": ["leader", "all but random"] } }"#, "a random target"),
        (r#"{ "entries": { "nodes": 0, "count": 0 } }"#, "node 0 has compacted index 3"),
        (r#"{ "committed_at": { "command": "x", "index": 2 } }"#, "node 0 has compacted index 2"),
    ];
    for (predicate, cause) in cases {
        for step in steps_with(predicate) {
            let outcome = fails(&format!(r#"{COMPACTED}, "steps": [{step}, {{ "propose": "x" }}]"#), cause);
            assert_eq!(outcome.violations[0].rule_id(), Some(RuleId::StepImpossible), "{step}");
            assert_eq!(outcome.at, VirtualTime::ZERO, "{step}");
            assert_eq!(outcome.idle_steps(), [], "the failure says it once");
        }
    }
}

#[test]
fn a_name_or_a_mark_that_no_step_gives_is_an_error_in_an_unchecked_scenario() {
    let cases = [
        (r#"{ "no_leader": ["leader", "old"] }"#, "no node is named `old` yet"),
        (r#"{ "single_leader": { "term_above": "old" } }"#, "no node is named `old` yet"),
        (r#"{ "index": { "nodes": "leader", "which": "last", "equals": "m" } }"#, "no mark `m` is set yet"),
        (r#"{ "messages": { "from": "leader", "since": "m", "at_most": 1 } }"#, "no mark `m` is set yet"),
        (r#"{ "clients_done": "client 0" }"#, "there is no client 0"),
    ];
    for (predicate, cause) in cases {
        for step in steps_with(predicate) {
            let scenario = Scenario::new("unchecked", 3).steps([Step::from_json(&step).expect("a step")]);
            let outcome = Run::unchecked(&scenario).run().expect("the node is built in");
            assert!(outcome.violation().is_some_and(|it| it.what.contains(cause)), "{step}");
        }
    }
}

#[test]
fn an_error_that_arises_during_a_wait_ends_it() {
    // Node 2 has no entries, until it gets the snapshot.
    let step = r#"{ "always": { "not": { "entries": { "nodes": 2, "end_with": ["x"] } }, "for": "1h" } }"#;
    let outcome = fails(&format!(r#"{COMPACTED}, "steps": [{step}]"#), "node 2 has compacted index 3");
    assert!(outcome.at > VirtualTime::ZERO && outcome.at.nanos() < 5_000_000_000, "{:?}", outcome.at);
}

#[test]
fn a_wait_outlasts_a_target_that_is_missing_for_now() {
    for predicate in [
        r#"{ "role": { "nodes": "leader", "is": "leader" } }"#,
        r#"{ "term": { "nodes": "leader of term 1", "equals": 1 } }"#,
        r#"{ "role": { "nodes": "candidates", "is": "candidate" } }"#,
        r#"{ "in_config": 2 }"#,
    ] {
        passes(&format!(r#""steps": [{{ "until": {predicate} }}]"#));
    }
}

#[test]
fn an_error_gets_a_line_if_its_step_never_runs_or_may_fail() {
    let unreached = format!(r#"{{ "if": {{ "up": 0, "then": [{{ "assert": {ON_MAJORITY} }}] }} }}"#);
    let outcome = passes(&format!(r#""may_do_nothing": ["assert"], "steps": [{COMMIT}, {unreached}]"#));
    assert_eq!(outcome.idle_steps()[0].step, "steps[3].then[0]");
    assert!(outcome.idle_steps()[0].to_string().starts_with("`assert` cannot be evaluated: only a step"));

    let step = r#"{ "assert": { "entries": { "nodes": 0, "count": 0 } } }"#;
    let outcome = play(&scenario(&format!(
        r#"{COMPACTED}, "expect": {{ "violation": "expectation" }}, "steps": [{step}]"#
    )));
    assert!(outcome.idle_steps()[0].to_string().starts_with("`assert` cannot be evaluated: node 0"));
}

#[test]
fn a_file_with_an_error_opens_and_fails_and_validate_refuses_it() {
    let text = format!(
        "{{ \"name\": \"not_majority\", \"nodes\": 3, \"steps\": [{COMMIT},\n{{ \"assert\": {{ \"not\": \
         {ON_MAJORITY} }} }}] }}"
    );
    let directory = directory_with("predicate_errors", &[("a.json", &text)]);
    assert!(printed(&directory, "run a.json", 1).contains("cannot be evaluated"));
    let report = printed(&directory, "validate a.json", 3);
    assert!(report.contains("a.json:2: steps[3] `assert` cannot be evaluated"), "{report}");
}

#[test]
fn validate_prints_each_line_that_the_file_alone_shows() {
    let file = |fields: &str| {
        format!(
            r#"{{ "name": "lines", "nodes": 3, {fields} "raft": {{ "priority": 5 }}, "steps": [
            {{ "assert": {{ "all": [{{ "not_committed": "typo" }}, {{ "up": {{ "at_most": 3 }} }}] }} }}] }}"#
        )
    };
    let null = r#"{ "name": "null", "nodes": 3, "steps": [{ "call": { "get": "x", "expect": null } }] }"#;
    let files = [
        ("a.json", &*file("")),
        ("allowed.json", &file(r#""may_do_nothing": ["assert"],"#)),
        ("strict.json", &file(r#""check_steps": true,"#)),
        ("null.json", null),
    ];
    let directory = directory_with("validate_lines", &files);

    for (arguments, code) in
        [("validate a.json", 3), ("validate -q allowed.json", 0), ("validate strict.json", 3)]
    {
        let report = printed(&directory, arguments, code);
        for line in [".json:2: steps[0] `assert` names \"typo\"", "`raft.priority`"] {
            assert!(report.contains(line), "{arguments}: {report}");
        }
        assert_eq!(report.contains("bounds cannot fail"), code == 3, "{arguments}: {report}");
    }
    assert!(printed(&directory, "validate null.json", 3).contains(r#"write "not_found""#));
    assert!(printed(&directory, "run null.json", 1).contains(r#"write "not_found""#));
}

#[test]
fn validate_lists_errors_before_any_number_of_other_lines() {
    let typos = r#"{ "assert": { "not_committed": "typo" } }, "#.repeat(120);
    let text =
        format!(r#"{{ "name": "many", "nodes": 3, "steps": [{typos}{{ "assert": {ON_MAJORITY} }}] }}"#);
    let report = printed(&directory_with("validate_many", &[("a.json", &text)]), "validate a.json", 3);
    assert!(report.contains("steps[120] `assert` cannot be evaluated"), "{report}");
    assert!(report.contains("and 22 more"), "{report}");
}

#[test]
fn null_as_an_expected_value_is_refused_with_the_answer_for_no_value() {
    let error = Step::from_json(r#"{ "call": { "get": "x", "expect": { "value": null } } }"#).unwrap_err();
    assert!(error.contains(r#""expect": "not_found""#), "{error}");
}

#[test]
fn a_null_that_reads_like_an_expectation_is_named_in_any_step() {
    let call = r#"{ "call": { "get": "x", "expect": null } }"#;
    let members = r#""members": { "nodes": 0, "voters": "all", "learners": null }"#;
    let scenario = scenario(&format!(
        r#""steps": [{call}, {{ "repeat": {{ "times": 2, "steps": ["heal", {call}] }} }},
        {{ "choose": [[{call}], {{ "steps": [{call}] }}] }},
        {{ "if": {{ "any": ["synced", {{ "not": {{ {members} }} }}], "then": [], "else": [{call}] }} }},
        {{ "assert": {{ "vote": {{ "nodes": 0, "is": null }} }} }},
        {{ "call": {{ "cas": {{ "key": "x", "expected": null, "value": "1" }}, "to": null }} }}]"#
    ));

    let paths: Vec<String> = IdleStep::written(&scenario).into_iter().map(|idle| idle.step).collect();
    let expected = [
        "steps[0]",
        "steps[1].repeat.steps[1]",
        "steps[2].choose[0].steps[0]",
        "steps[2].choose[1].steps[0]",
        "steps[3]",
        "steps[3].else[0]",
    ];
    assert_eq!(paths, expected);
}

#[test]
fn the_debugger_refuses_a_breakpoint_that_it_can_never_evaluate() {
    let scenario =
        scenario(r#""steps": [LED, { "crash": "l" }, { "sleep": "1s" }], "end": { "stop": "enough" }"#);
    let renderer = Renderer { width: 200, color: false, ascii: true };
    let mut debugger = Debugger::new(scenario, 1, Limits::default(), renderer).expect("no bug is named");

    let reply = debugger.execute(r#"break { "not": { "no_leader": "majority" } }"#);
    assert!(matches!(&reply, Reply::Refused(why) if why.contains("a random target")), "{reply:?}");

    for (predicate, expected) in [
        // It is not true before the name is bound.
        (r#"{ "not": { "role": { "nodes": "l", "is": "leader" } } }"#, "becomes true at"),
        (r#"{ "value": { "nodes": 0, "key": "unused", "equals": "1" } }"#, "never becomes true"),
    ] {
        let reply = debugger.execute(&format!("break {predicate}"));
        assert!(matches!(&reply, Reply::Told(text) if text.contains(expected)), "{reply:?}");
    }
}

#[test]
fn a_test_that_drives_a_cluster_gets_the_same_error() {
    let mut recorder =
        seaworthy_fuzz::stepwise::Recorder::start(Scenario::new("driven", 3)).expect("a cluster");
    let predicate = Predicate::from_json(ON_MAJORITY).expect("a predicate");
    for predicate in [predicate.clone(), predicate.negated()] {
        assert!(recorder.evaluator().evaluate(&predicate).is_err());
    }

    let step = Step::from_json(&format!(r#"{{ "assert": {{ "not": {ON_MAJORITY} }} }}"#)).expect("a step");
    assert!(recorder.step(step).is_err());
}

#[test]
fn a_failed_wait_says_why_an_entry_of_an_earlier_term_stays_uncommitted() {
    let split = |fields: &str, predicate: &str| {
        scenario(&format!(
            r#""nodes": 4, {fields} "steps": [{{ "elect": 0 }}, {{ "partition": [[0, 1], [2, 3]] }},
            {{ "propose": {{ "to": 0, "command": "x" }} }}, {{ "sleep": "3s" }}, "heal", {{ "until": {predicate} }}]"#
        ))
    };

    for predicate in [r#"{ "committed": "x" }"#, r#""synced""#, r#"{ "all": [{ "committed_at": 1 }] }"#] {
        let what = &play(&split("", predicate)).violations[0].what;
        assert!(what.contains("commits entries of earlier terms only with one of its own"), "{what}");
        assert!(what.contains(r#""noop_on_election": true"#), "{what}");

        let corrected = split(r#""raft": { "noop_on_election": true },"#, predicate);
        assert_eq!(play(&corrected).verdict, Verdict::Passed);
    }

    let what = &play(&split("", r#"{ "committed": "y" }"#)).violations[0].what;
    assert!(!what.contains("earlier terms"), "{what}");
}
