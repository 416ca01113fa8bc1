//! `merge` passes only campaigns that are complete, and reads what interrupted and concurrent commands left.

use crate::support::{directory_with, printed, program, root, text};
use std::fs;
use std::path::PathBuf;

/// Creates a directory with the results of both shards of a campaign, `0.ndjson` and `1.ndjson`.
fn directory(name: &str) -> PathBuf {
    let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("merging").join(name);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).expect("a directory can be made");
    fs::write(directory.join("scenario.json"), r#"{ "name": "short", "nodes": 1 }"#)
        .expect("it can be written");
    for shard in ["0", "1"] {
        let mut command = program();
        command.current_dir(&directory).args(["fuzz", "scenario.json", "--runs", "600", "--seed", "1"]);
        command.args(["--shard-count", "2", "--shard-index", shard, "--junit", "shard.xml"]);
        command.args(["--results", &format!("{shard}.ndjson")]);
        let output = command.output().expect("the program starts");
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        let report = fs::read_to_string(directory.join("shard.xml")).expect("it was written");
        assert!(report.contains("\"missing_runs\""), "{report}");
    }
    directory
}

/// Merges files, and returns the exit code, both outputs and the JUnit report.
fn merge(directory: &PathBuf, files: &[&str]) -> (Option<i32>, String, String, String) {
    let mut command = program();
    command.current_dir(directory).arg("merge").args(files).args(["--junit", "report.xml"]);
    let output = command.output().expect("the program starts");
    let report = fs::read_to_string(directory.join("report.xml")).expect("it was written");
    (output.status.code(), text(&output.stdout), text(&output.stderr), report)
}

#[test]
#[ignore = "slow"]
fn only_a_complete_campaign_passes() {
    let directory = directory("complete");
    let (code, out, error, report) = merge(&directory, &["1.ndjson", "0.ndjson"]);
    assert_eq!(code, Some(0), "{error}");
    assert!(
        out.starts_with("PASS 600 runs on builtin, ") && report.contains("errors=\"0\""),
        "{out}{report}"
    );

    let (code, out, error, report) = merge(&directory, &["0.ndjson"]);
    assert_eq!(code, Some(6), "{error}");
    assert!(out.starts_with("INCOMPLETE: 344 runs on builtin, "), "{out}");
    for text in [error, report] {
        assert!(text.contains("missing runs: 257 to 512"), "{text}");
    }

    let results = fs::read_to_string(directory.join("0.ndjson")).expect("it was written");
    for lines in [1, 2] {
        let begin: String = results.split_inclusive('\n').take(lines).collect();
        fs::write(directory.join("begun.ndjson"), begin).expect("it can be written");
        let (code, out, error, report) = merge(&directory, &["begun.ndjson"]);
        assert_eq!((code, out.as_str()), (Some(4), ""), "{error}");
        for text in [error, report] {
            assert!(text.contains("these results have no runs"), "{text}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn concatenated_results_are_merged_with_a_warning() {
    let directory = directory("concatenated");
    let read = |name: &str| fs::read_to_string(directory.join(name)).expect("it was written");
    let both = read("0.ndjson") + &read("1.ndjson");
    fs::write(directory.join("both.ndjson"), &both).expect("it can be written");
    let (code, out, error, _) = merge(&directory, &["both.ndjson", "--output", "clean.ndjson"]);
    assert_eq!(code, Some(0), "{error}");
    assert!(out.starts_with("PASS 600 runs on builtin, "), "{out}");
    assert!(error.contains("both.ndjson: the same campaign begins again in line 5"), "{error}");
    let (code, _, error, _) = merge(&directory, &["clean.ndjson"]);
    assert!(code == Some(0) && !error.contains("begins again"), "{error}");

    let (head, rest) = both.rsplit_once("\"seeds\":\"0x1\"").expect("it has seeds");
    fs::write(directory.join("both.ndjson"), format!("{head}\"seeds\":\"0x2\"{rest}"))
        .expect("it can be written");
    let (code, _, error, report) = merge(&directory, &["both.ndjson"]);
    assert_eq!(code, Some(3), "{error}");
    assert!(report.contains("a second campaign begins"), "the report of the last merge is gone: {report}");
    assert!(error.contains("line 5: a second campaign begins") && error.contains("its own file"), "{error}");
}

#[test]
#[ignore = "slow"]
fn results_of_two_builds_are_merged_with_a_warning() {
    let directory = directory("builds");
    let file = directory.join("1.ndjson");
    let results = fs::read_to_string(&file).expect("it was written");
    let (head, rest) = results.split_once("\"build\":\"").expect("it names the build");
    fs::write(&file, format!("{head}\"build\":\"0123456789abcdef{}", &rest[16..]))
        .expect("it can be written");
    let (code, _, error, _) = merge(&directory, &["0.ndjson", "1.ndjson"]);
    assert_eq!(code, Some(0), "{error}");
    assert!(error.contains("1.ndjson: another build of this program wrote these results"), "{error}");
}

/// Returns finished results of a planner that had half of today's budget.
fn older_results() -> String {
    include_str!("../promises/stored/results/smaller_budget_v51.ndjson").to_string()
}

#[test]
fn a_campaign_that_an_older_planner_has_finished_stays_complete() {
    let directory = directory_with("merging-older", &[("results", &older_results())]);
    for command in ["merge results --output merged", "merge merged"] {
        let output = printed(&directory, command, 0);
        assert!(output.contains("PASS 6 runs and 19 trials"), "{output}");
    }
}

#[test]
fn older_results_are_held_to_the_budget_of_their_planner_and_newer_ones_to_what_they_store() {
    let costs = r#""aimed_cost":95202,"#;
    for (old, new, code) in [
        (costs, r#""aimed_cost":90000,"#, 6),
        (costs, r#""aimed_cost":95202,"pieces":{"writes":{}},"#, 6),
        (costs, r#""aimed_cost":211000,"pieces":{"writes":{}},"#, 0),
        (r#""aiming":"#, r#""is_finished":false,"aiming":"#, 6),
        (r#""random_cost":119314"#, r#""random_cost":999999"#, 6),
    ] {
        let results = older_results().replacen(old, new, 1);
        assert_ne!(results, older_results());
        printed(&directory_with("merging-budgets", &[("results", &results)]), "merge results", code);
    }

    let finished = older_results().replacen(r#""aiming":"#, r#""is_finished":true,"aiming":"#, 1);
    let finished = finished.replacen(costs, r#""aimed_cost":1,"#, 1);
    printed(&directory_with("merging-budgets", &[("results", &finished)]), "merge results", 0);
}

#[test]
fn results_whose_trials_were_cut_short_are_incomplete() {
    let stored = fs::read_to_string(root().join("tests/promises/stored/results/trials_v46.ndjson")).unwrap();
    let mut lines = String::new();
    for line in stored.lines() {
        let mut line: serde_json::Value = serde_json::from_str(line).unwrap();
        // The search has stopped at its first failure.
        if let Some(failed) = line.pointer_mut("/chunk/trials/failed") {
            *failed = serde_json::json!([]);
        }
        lines += &format!("{line}\n");
    }

    let output = printed(&directory_with("merging-trials", &[("results", &lines)]), "merge results", 6);
    assert!(output.contains("missing trials, the first ones after run 4"), "{output}");
}
