//! Predicates about what a program does not show.

use super::script::Script;
use seaworthy_record::violation::RuleId;

const DISK_BYTES: &str = r#"{ "disk_bytes": { "nodes": 0, "at_least": 1000000 } }"#;

#[test]
fn a_predicate_about_what_a_program_does_not_show_is_an_error() {
    for step in [
        format!(r#"{{ "assert": {{ "not": {DISK_BYTES} }} }}"#),
        format!(r#"{{ "until": {{ "any": [{{ "up": 3 }}, {DISK_BYTES}] }} }}"#),
        format!(r#"{{ "if": {{ "that": {DISK_BYTES}, "then": ["heal"] }} }}"#),
    ] {
        let run = Script::raft().step(&step).breaks(RuleId::StepImpossible);
        let what = &run.outcome.violations[0].what;
        let advice = "has its own format on disk: put the predicate under `builtin_only`";
        assert!(what.contains("cannot be evaluated") && what.contains(advice), "{what}");
    }
}

#[test]
fn builtin_only_leaves_out_a_predicate_about_what_a_program_does_not_show() {
    let own = format!(r#"{{ "builtin_only": {{ "that": {DISK_BYTES}, "why": "its format" }} }}"#);
    Script::raft().step(&format!(r#"{{ "assert": {own} }}"#)).wait(1).passes();
}
