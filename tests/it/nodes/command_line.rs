//! `--node` in a program that has only the built-in node. `cargo xtask small-raft` covers a program with
//! more.

use crate::support::{program, text};
use std::path::Path;

/// Returns the exit code and all output.
fn run(arguments: &[&str]) -> (Option<i32>, String) {
    let output = program().args(arguments).output().expect("the program starts");
    (output.status.code(), text(&output.stdout) + &text(&output.stderr))
}

fn file(name: &str, fields: &str) -> String {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.json"));
    std::fs::write(&path, format!(r#"{{ "name": "{name}", "nodes": 3, {fields} }}"#))
        .expect("the file can be written");
    path.display().to_string()
}

#[test]
fn an_unknown_node_is_refused_with_the_known_ones() {
    let (code, output) = run(&["fuzz", "--node", "biultin"]);
    assert_eq!(code, Some(2));
    assert!(
        output.contains("no node `biultin`, only builtin") && output.contains("did you mean"),
        "{output}"
    );
}

#[test]
fn a_scenario_of_another_node_runs_on_the_built_in_one_only_on_request() {
    let path = file("of_another_node", r#""implementation": "theirs@2.0""#);
    assert_eq!(run(&["validate", &path]).0, Some(0));
    for command in ["run", "fuzz", "shrink", "debug"] {
        let (code, output) = run(&[command, &path]);
        assert!(code == Some(3) && output.contains("no node `theirs@2.0`"), "{command}: {output}");
    }
    let (code, output) = run(&["run", &path, "--node", "builtin"]);
    assert!(code == Some(0) && output.contains(" --node builtin --digest "), "{output}");
}

#[test]
fn invalid_names_in_a_scenario_are_refused() {
    for (fields, expected) in [
        (r#""implementation": "./node; true""#, "expected `name` or `name@version`"),
        (r#""not_for": ["late_send"]"#, "did you mean `late_sends`"),
        (r#""needs": ["drill"]"#, "did you mean `drills`"),
        (r#""builtin_only": " ""#, "no reason"),
        (r#""steps": [{ "elect": [0, 1] }]"#, "expected one node"),
        (r#""steps": [{ "assert": { "entries": { "of": 0 } } }]"#, "nothing to check"),
        (
            r#""steps": [{ "assert": { "entries": { "of": 0, "are": [], "count": 0 } } }]"#,
            "expected it alone",
        ),
        (
            r#""steps": [{ "assert": { "entries": { "of": 0, "end_with": ["x"], "count": 0 } } }]"#,
            "expected at least 1",
        ),
    ] {
        let (code, output) = run(&["validate", &file("invalid_names", fields), "--width", "1000"]);
        assert!(code == Some(3) && output.contains(expected), "{output}");
    }
}
