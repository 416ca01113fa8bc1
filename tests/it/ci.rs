//! `.ci/storm`, which checks that a campaign tested everything, and the build that `.ci/run` tests.

use crate::support::{program, root, text};
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;

/// Returns the report of a campaign of 1,000 runs in which every fault happened, and every property was checked.
fn complete_report() -> Value {
    let output = program().args(["fuzz", "--seed", "1", "--runs", "1", "--format", "json"]).output();
    let mut document: Value =
        serde_json::from_slice(&output.expect("the program starts").stdout).expect("one JSON document");
    let tally = document["tally"].as_object_mut().expect("the report has a tally");
    for (name, count) in tally.iter_mut() {
        match count {
            Value::Object(counts) => counts.values_mut().for_each(|count| *count = json!(20)),
            _ if name == "digest" => {}
            _ => *count = json!(1_000),
        }
    }
    tally.insert("committed".to_string(), json!(900));
    tally.insert("excused".to_string(), json!(10));
    document
}

/// Returns the problems that the script finds in this report.
fn problems(document: &Value) -> Vec<String> {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("storm.json");
    std::fs::write(&file, document.to_string()).expect("the file can be written");
    let output = Command::new(root().join(".ci/storm")).arg("1000").arg(file).output();
    let output = output.expect("the script starts");
    let out = text(&output.stdout);
    let problems: Vec<String> =
        out.lines().filter_map(|line| line.strip_prefix("WRONG: ")).map(ToString::to_string).collect();
    assert_eq!(output.status.success(), problems.is_empty(), "{out}{}", text(&output.stderr));
    assert!(!output.status.success() || out.contains("fail_write fsync 20"), "the tally is printed: {out}");
    problems
}

#[test]
fn campaigns_that_miss_a_fault_or_a_property_fail() {
    assert_eq!(problems(&complete_report()), [""; 0]);
    for (part, name, count, why) in [
        ("", "runs", 999, "999 runs were done"),
        ("", "committed", 899, "fewer than nine runs in ten"),
        ("", "excused", 11, "more than one run in a hundred"),
        ("judged", "durability", 0, "durability was never checked"),
        ("judged", "convergence", 0, "convergence was never checked"),
        ("disk_faults", "rot", 0, "rot never happened"),
        ("disk_faults", "fail_write fsync", 0, "fail_write fsync never happened"),
    ] {
        let mut document = complete_report();
        let tally = &mut document["tally"];
        let counts = if part.is_empty() { tally } else { &mut tally[part] };
        assert!(counts[name].is_u64(), "{name} is counted");
        counts[name] = json!(count);
        let problems = problems(&document);
        assert!(problems.iter().any(|line| line.contains(why)), "{why}: {problems:?}");
    }
    let mut document = complete_report();
    document["tally"]["judged"].as_object_mut().expect("counts").remove("read_safety");
    assert_eq!(problems(&document), ["not every property is counted"]);
    assert_eq!(problems(&json!({})).len(), 1);
}

#[test]
fn the_examples_build_seaworthy_with_its_own_release_profile() {
    let settings = |manifest: &str| -> Vec<String> {
        let text = std::fs::read_to_string(root().join(manifest)).expect("the manifest can be read");
        let tables = text.split("\n[").filter(|table| table.starts_with("profile.release"));
        tables.flat_map(str::lines).filter(|line| line.contains(" = ")).map(String::from).collect()
    };
    let only_there =
        ["raft.", "raft-proto.", "seaworthy-raft-rs.", "seaworthy-openraft.", "seaworthy-runtime."];
    let mut shared = settings("examples/Cargo.toml");
    shared.retain(|line| !only_there.iter().any(|package| line.starts_with(package)));
    let mut own = settings("Cargo.toml");
    own.retain(|line| !line.starts_with("regex-syntax."));
    assert_eq!(shared, own);
}
