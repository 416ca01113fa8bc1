//! The records say which steps were refused or had no effect.

use crate::support::{directory_with, printed, scenario};
use seaworthy::Run;
use seaworthy_record::record::{Directive, Refusal, StepRefusal, StepResult};
use sim_core::ProcessId;

/// Returns the fields of a scenario in which node 0 leads before these steps.
fn after_an_election(steps: &str) -> String {
    format!(r#""steps": [{{ "elect": 0 }}, {{ "sleep": "100ms" }}, {steps}]"#)
}

/// Returns the path and the result of each step that is not done. Both of two runs must have them.
fn results(steps: &str) -> Vec<(String, StepResult)> {
    let scenario = scenario(&after_an_election(steps));
    let [records, again] = [(); 2].map(|()| {
        let mut records = Vec::new();
        let outcome = Run::new(&scenario).observer(&mut records).run().expect("the node is built in");
        assert_eq!(outcome.violation(), None, "{steps}");
        records
    });
    assert!(records == again, "{steps}");

    let result = |(_, record): &_| match Directive::of(record)? {
        Directive::StepEnded { step, result } => Some((step.clone(), *result)),
        _ => None,
    };
    records.iter().filter_map(result).collect()
}

fn at(index: usize, result: StepResult) -> (String, StepResult) {
    (format!("steps[{index}]"), result)
}

fn refused(node: u16, why: StepRefusal) -> StepResult {
    StepResult::Refused { node: ProcessId(node), why }
}

#[test]
fn a_fault_and_its_repair_have_an_effect_only_the_first_time() {
    let pairs = [
        (r#"{ "crash": 1 }"#, r#"{ "restart": 1 }"#),
        (r#"{ "crash": { "nodes": 1, "torn": true } }"#, r#"{ "restart": "crashed" }"#),
        (r#"{ "pause": 1 }"#, r#"{ "resume": 1 }"#),
        (r#"{ "isolate": 1 }"#, r#"{ "reconnect": 1 }"#),
        (r#"{ "isolate": 1 }"#, r#""heal""#),
        (r#"{ "cut": { "from": 0, "to": 1 } }"#, r#"{ "join": { "from": 0, "to": 1 } }"#),
        (r#"{ "cut": { "from": 0, "to": 1 } }"#, r#"{ "reconnect": 1 }"#),
        (r#"{ "hold": { "from": 0, "to": 1 } }"#, r#"{ "release": { "from": 0, "to": 1 } }"#),
        (r#"{ "hold": { "from": 0, "to": 1 } }"#, r#""heal""#),
        (r#"{ "partition": [[0, 1], [2]] }"#, r#""heal""#),
        (r#"{ "hold_timers": 1 }"#, r#"{ "release_timers": 1 }"#),
        (r#"{ "fill_disk": 1 }"#, r#"{ "free_disk": 1 }"#),
        (r#"{ "hold_writes": 1 }"#, r#"{ "release_writes": 1 }"#),
        (r#"{ "hold_applies": 1 }"#, r#"{ "release_applies": 1 }"#),
    ];

    for (fault, repair) in pairs {
        let steps = [fault, fault, repair, repair].join(", ");
        assert_eq!(results(&steps), [at(3, StepResult::NoEffect), at(5, StepResult::NoEffect)], "{steps}");
    }
}

#[test]
fn a_step_about_messages_has_no_effect_without_one() {
    let link = r#"{ "from": 0, "to": 1 }"#;
    for verb in ["deliver", "drop_pending"] {
        let step = format!(r#"{{ "{verb}": {link} }}"#);
        let steps = format!(r#"{{ "hold": {link} }}, {{ "sleep": "100ms" }}, {step}, {step}"#);
        assert_eq!(results(&steps), [at(5, StepResult::NoEffect)], "{verb}");
    }
}

#[test]
fn a_refusal_names_the_node_and_its_reason() {
    let propose = r#"{ "propose": { "to": 1, "command": "a" } }"#;
    let read = r#"{ "read": { "at": 1, "kind": "read_index", "expect": "any" } }"#;
    let steps = [propose, read, r#"{ "crash": 1 }"#, propose, read].join(", ");

    let expected = [
        at(2, refused(1, StepRefusal::Answered(Refusal::NotLeader))),
        at(3, refused(1, StepRefusal::CannotRead)),
        at(5, refused(1, StepRefusal::Down)),
        at(6, refused(1, StepRefusal::Down)),
    ];
    assert_eq!(results(&steps), expected);
}

#[test]
fn disarm_needs_a_fault_that_is_still_to_come() {
    let faults = [
        r#"{ "crash_at": { "node": 1, "operation": "next" } }"#,
        r#"{ "fail_write": { "nodes": 1, "what": "append" } }"#,
        r#"{ "fail_write": { "nodes": 1, "what": "fsync" } }"#,
    ];

    for fault in faults {
        let steps = [fault, r#"{ "disarm": 1 }"#, r#"{ "disarm": 1 }"#].join(", ");
        assert_eq!(results(&steps), [at(4, StepResult::NoEffect)], "{fault}");
    }
}

#[test]
fn a_replacement_that_gives_up_is_unfinished() {
    let steps = r#"{ "crash": [1, 2] }, { "replace": { "node": 2, "within": "1s", "may_fail": true } }"#;
    assert_eq!(results(steps), [at(3, StepResult::Unfinished)]);
}

#[test]
fn a_step_is_done_if_a_part_of_it_is() {
    let steps = r#"{ "propose": { "to": "all", "command": "a" } }, { "crash": 1 }, { "restart": "all" }"#;
    assert_eq!(results(steps), []);

    // Two followers refuse before the leader accepts.
    assert_eq!(results(r#"{ "elect": 2 }, { "propose": { "to": "all", "command": "a" } }"#), []);
}

#[test]
fn an_inner_step_has_the_result_and_the_outer_one_has_none() {
    let steps = r#"{ "repeat": { "times": 2, "steps": [{ "crash": 1 }] } }"#;
    assert_eq!(results(steps), [("steps[2].repeat(2).steps[0]".to_string(), StepResult::NoEffect)]);
}

#[test]
fn the_full_table_of_a_trace_words_the_results() {
    let steps = r#"{ "propose": { "to": 1, "command": "a" } }, { "resume": 1 }"#;
    let file = scenario(&after_an_election(steps)).to_json();
    let directory = directory_with("step_results", &[("run.json", &file)]);
    printed(&directory, "run run.json --trace t.ndjson", 1);

    let table = printed(&directory, "show t.ndjson --view full", 0);
    assert!(table.contains("steps[2] is refused by node 1: "), "{table}");
    assert!(table.contains("steps[3] has no effect"), "{table}");
}
