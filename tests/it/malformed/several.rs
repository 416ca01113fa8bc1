//! Files with several mistakes: all come at once, and none that only follows from another.

use seaworthy::scenario::Scenario;
use test_host::assert_omits;

/// Asserts that the text has one problem at each `§`, and no other.
#[track_caller]
fn has_problems(marked: &str) {
    let mut expected = Vec::new();
    for (line, text) in (1..).zip(marked.lines()) {
        let columns = text.chars().zip(1..).filter(|(c, _)| *c == '§').map(|(_, column)| column);
        expected.extend(columns.enumerate().map(|(marks, column)| (line, column - marks)));
    }

    let error = Scenario::parse("several.json", &marked.replace('§', "")).expect_err(marked);
    let found: Vec<_> = error.problems().iter().map(|problem| (problem.line(), problem.column())).collect();
    assert_eq!(found, expected, "{}", error.render(false, 110));
}

#[track_caller]
fn steps_have_problems(steps: &str) {
    has_problems(&format!(r#"{{ "name": "x", "nodes": 3, "steps": [{steps}] }}"#));
}

#[test]
fn mistakes_of_every_kind_come_together() {
    has_problems(
        r#"{ "name": §"My Test", "nodes": 3, "seed": 1, §"seed": 2,
          "raft": { "heartbeat": §true, §"frobnicate": 1 },
          "network": { "loss": §0.1 },
          "down": [§7],
          "steps": [
            { §"wait_for": "single_leader" }§
            { "crash": §leader },
            { "sleep": "10 ms" },
            { §"größer": "🦀" },
            { "assert": { "all": [{ §"frob": 1 }, "synced", { "role": §true }] } },
            { "repeat": { "times": 2, "steps": [{ "sleep": §300 }, { "restart": §5 }] } }
          ] }"#,
    );
}

#[test]
fn the_paths_of_later_problems_are_those_of_the_file() {
    let steps = r#"{ "frob": 1 }, { "crash": 0, "restart": 0 }, { "pause": [0, 9] }"#;
    let text = format!(r#"{{ "name": "x", "nodes": 3, "steps": [{steps}] }}"#);
    let shown = Scenario::parse("paths.json", &text).unwrap_err().render(false, 110);
    assert!(shown.contains("━ steps[1]\n") && shown.contains("━ steps[2].pause[1]\n"), "{shown}");
}

#[test]
#[ignore = "slow"]
fn a_list_that_was_cut_short_says_so() {
    let is_cut_short = |count: usize| {
        let steps = vec![r#"{ "frob": 1 }"#; count].join(",");
        let text = format!(r#"{{ "name": "x", "nodes": 3, "steps": [{steps}] }}"#);
        Scenario::parse("x.json", &text).unwrap_err().render(false, 110).contains("may have more problems")
    };
    assert_eq!([3, 150, 5_000].map(is_cut_short), [false, true, true]);
}

#[test]
fn a_line_break_in_a_value_does_not_split_the_message() {
    for step in [
        r#""a\nb""#,
        r#"{ "call": { "get": "x", "a\nb": 1 } }"#,
        r#"{ "repeat": { "times": "a\nb", "steps": ["heal"] } }"#,
        r#"{ "mark": "a\nb" }"#,
    ] {
        let text = format!(r#"{{ "name": "x", "nodes": 3, "steps": [{step}] }}"#);
        let shown = Scenario::parse("x.json", &text).unwrap_err().render(false, 110);
        assert!(shown.lines().next().unwrap().contains(r"a\nb"), "{shown}");
    }
}

#[test]
fn a_missing_name_hides_nothing() {
    let error = Scenario::parse("x.json", r#"{ "nodes": 3, "steps": [{ "crash": 3 }] }"#).unwrap_err();
    let shown = error.render(false, 110);
    assert!(shown.contains("there is no node 3") && shown.contains("`name` is missing"), "{shown}");
}

#[test]
fn nothing_is_blamed_for_a_value_that_could_not_be_read() {
    steps_have_problems(r#"{ §"frob": { "bind": "old" } }, { "crash": "old" }, { "crash": §4 }"#);
    steps_have_problems(r#"{ "call": §true }, "await_clients""#);
    steps_have_problems(r#"{ "repeat": { "times": 2, "steps": [{ §"frob": 1 }] } }"#);
    steps_have_problems(r#"{ "assert": { "term": { "at_least": §true } } }"#);
    steps_have_problems(r#"{ "call": { "get": "x", "to": §true, "expect": "not_leader" } }"#);
    steps_have_problems(r#"{ §"kind": "frob", "node": 0 }"#);
    has_problems(
        r#"{ "name": "x", "nodes": 3, "raft": { "election_timeout": §true, "heartbeat": "1s" },
          "node_options": { "1": { "heartbeat": "2s" } } }"#,
    );
}

#[test]
fn a_value_without_a_name_hides_no_unbound_name() {
    steps_have_problems(r#"{ "crash": §"old" }, { "sleep": §"1x" }"#);
}

#[test]
fn a_field_beside_its_predicate_is_moved_into_it() {
    for (wrong, right) in [
        (r#""committed": "x", "nodes": "up""#, r#""committed": { "command": "x", "nodes": "up" }"#),
        (
            r#""single_leader": { "not": 0 }, "nodes": "up""#,
            r#""single_leader": { "not": 0, "nodes": "up" }"#,
        ),
        (
            r#""that": "single_leader", "is": 0, "within": "1s""#,
            r#""single_leader": { "is": 0 }, "within": "1s""#,
        ),
    ] {
        let text = format!(r#"{{ "name": "x", "nodes": 3, "steps": [{{ "until": {{ {wrong} }} }}] }}"#);
        let shown = Scenario::parse("x.json", &text).unwrap_err().render(false, 110);
        assert!(shown.contains(&format!(r#"write {{ "until": {{ {right} }} }}"#)), "{shown}");
    }
}

#[test]
fn a_step_that_can_be_repaired_still_binds_its_name() {
    steps_have_problems(
        r#"{ §"wait_until": { "that": "single_leader", "bind": "old" } }, { "crash": ["old", §"odl"] }"#,
    );
}

#[test]
fn a_line_to_write_never_lacks_a_value_that_was_left_out() {
    let text = r#"{ "name": "x", "nodes": 3, "steps": [{ "propose": { "frob": 1, "comand": "x" } }] }"#;
    let error = Scenario::parse("x.json", text).unwrap_err();
    assert_eq!(error.problems().len(), 2);
    assert_omits(&error.render(false, 110), &["help: write"]);
}

#[test]
fn a_field_has_only_one_of_its_names() {
    steps_have_problems(r#"{ "assert": { "synced": §{ "nodes": 0, "among": 1 } } }"#);
    steps_have_problems(r#"{ "until": { "synced": 0, §"that": "no_leader" } }"#);
    steps_have_problems(r#"{ "call": { "get": "x", §"delete": "x" } }"#);
}

#[test]
fn errors_point_into_short_forms_and_at_other_names() {
    steps_have_problems(
        r#"{ "until": { "synced": [0, §3], "within": §"0s" } }, { "propose": { "nodes": §3, "command": "x" } },
           { "always": { "role": { "nodes": §4, "is": "leader" }, "for": §"0s" } }, { "choose": [[{ "crash": §5 }]] }"#,
    );
}
