//! Scripts, which check many predicates on both sides of their conditions in one short run.

use crate::support::passes;

/// Runs a script on a cluster with these fields, in which a message and a write each take 1 ms.
///
/// A line is `yes` and a predicate that must hold, `no` and one that must not, or steps.
#[track_caller]
pub(super) fn check(fields: &str, script: &str) {
    let lines = script.lines().map(str::trim).filter(|line| !line.is_empty());
    let steps = Vec::from_iter(lines.map(steps_of)).join(",\n");
    passes(&format!(
        r#"{fields}, "network": {{ "latency": {{ "constant": "1ms" }} }},
        "storage": {{ "write": {{ "constant": "1ms" }} }}, "end": {{ "stop": "checked" }}, "steps": [{steps}]"#
    ));
}

fn steps_of(line: &str) -> String {
    match line.split_once(' ') {
        Some(("yes", predicate)) => format!(r#"{{ "assert": {predicate} }}"#),
        Some(("no", predicate)) => format!(r#"{{ "assert": {{ "not": {predicate} }} }}"#),
        _ => line.to_string(),
    }
}
