//! Opens the files in `files/`, which the first version wrote.

use crate::program::{Version, expect_exit, matches, run};
use seaworthy::capsule::Capsule;
use seaworthy::ledger::Ledger;
use seaworthy::scenario::Scenario;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

fn read(name: &str) -> String {
    Version::First.read(name)
}

fn directory(name: &str) -> PathBuf {
    Version::First.directory(name)
}

fn scenario(name: &str) -> Scenario {
    Scenario::parse(name, &read(name)).unwrap_or_else(|error| panic!("{}", error.render(false, 120)))
}

/// Returns what a command prints that ends with 0.
#[track_caller]
fn printed(command: &[&str], directory: &Path) -> String {
    let output = run(command, directory);
    assert_eq!(expect_exit(&output, 0), Ok(()), "{command:?}");
    String::from_utf8(output.stdout).expect("it prints UTF-8")
}

/// Asserts that what was read is written with the same fields and values; there may be new fields.
#[track_caller]
fn assert_same(old: &str, new: &Value) {
    let old: Value = serde_json::from_str(old).expect("the old file is JSON");
    assert_eq!(matches(&old, new, &Value::Null, ""), Ok(()));
}

#[test]
fn defaults_of_scenarios_are_the_same() {
    let written_out = scenario("scenarios/defaults_written_out.json");
    assert_eq!(scenario("scenarios/defaults.json"), written_out);
    // A capsule has every option of the scenario that ran.
    let capsule = Capsule::parse(&read("capsule_without_story.json")).expect("it is a capsule");
    assert_eq!(scenario("scenarios/fails.json").seeded(capsule.seed), capsule.scenario);
}

#[test]
fn capsules_are_read_and_written_the_same() {
    for name in ["capsule.json", "capsule_without_story.json"] {
        let capsule = Capsule::parse(&read(name)).expect("it is a capsule");
        assert_same(&read(name), &serde_json::from_str(&capsule.to_json()).expect("a capsule is JSON"));
    }
}

#[test]
fn traces_are_read_and_written_the_same() {
    let directory = directory("traces");
    for name in ["trace.ndjson", "every_record.ndjson"] {
        let trace = printed(&["seaworthy", "show", name, "--format", "json"], &directory);
        let trace: Value = serde_json::from_str(&trace).expect("it prints JSON");
        let records = trace["records"].as_array().expect("a list of records");
        let end = trace.get("end").filter(|end| !end.is_null()).map(|end| json!({ "end": end }));
        let new: Vec<&Value> = [&trace["header"]].into_iter().chain(records).chain(&end).collect();
        let old = read(name);
        assert_eq!(new.len(), old.lines().count(), "{name}");
        old.lines().zip(new).for_each(|(old, new)| assert_same(old, new));
    }
}

#[test]
fn logs_are_imported_as_the_same_events() {
    let new = printed(&["seaworthy", "import", "go_test.txt"], &directory("events"));
    let old = read("events.ndjson");
    assert_eq!(new.lines().count(), old.lines().count());
    for (old, new) in old.lines().zip(new.lines()) {
        assert_same(old, &serde_json::from_str(new).expect("an event is JSON"));
    }
}

/// Also in a version in which the same seed means another run.
#[test]
fn results_of_shards_merge_to_those_of_the_whole_campaign() {
    let directory = directory("results");
    let ledger = |text: &str| Ledger::parse(text).expect("they are results");
    for (name, scenario, exit) in
        [("campaign", None, 0), ("failures", Some("scenarios/sometimes_fails.json"), 1)]
    {
        let parts = [0, 1, 2].map(|part| format!("{name}_part{part}.ndjson"));
        let mut command =
            vec!["seaworthy", "merge", "--output", "merged.ndjson", "--format", "json", "--no-capsule"];
        command.extend(parts.iter().map(String::as_str));
        command.extend(scenario.iter().flat_map(|file| ["--scenario", file]));
        let output = run(&command, &directory);
        assert_eq!(expect_exit(&output, exit), Ok(()), "{name}");
        let document: Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
        let whole = ledger(&read(&format!("{name}.ndjson")));
        assert_eq!(document["runs_done"], 600);
        assert_eq!(document["failed"], whole.failed().count());
        assert_eq!(document["holes"], json!([]));
        assert_eq!(document["tally"], json!(whole.tally()));
        let merged = fs::read_to_string(directory.join("merged.ndjson")).expect("it was written");
        assert_eq!(ledger(&merged), whole, "{name}");
    }
}

/// Where a seed means another run, the schedule is followed by nearest match.
#[cfg(feature = "mutations")]
#[test]
fn capsules_of_another_version_still_fail() {
    let directory = directory("capsules_of_another_version");
    for name in ["capsule.json", "capsule_without_story.json"] {
        let text = read(name).replace("\"sim_version\": 7,", "\"sim_version\": 6,");
        fs::write(directory.join(name), text).expect("it can be written");
        let output = run(&["seaworthy", "replay", name, "--format", "json"], &directory);
        assert_eq!(expect_exit(&output, 1), Ok(()), "{name}");
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.contains(r#""answer":"still_fails""#), "{name}: {text}");
    }
}
