//! Reads and merges the stored results of campaigns.

use crate::program::{directory, printed, read};
use seaworthy_campaign::results::CampaignResults;
use seaworthy_outcome::RunWarningKind;
use serde_json::{Value, json};
use std::fs;

fn results(name: &str) -> CampaignResults {
    CampaignResults::parse(&read(name)).expect("they are results")
}

#[test]
fn results_keep_their_failures() {
    let failed = |name: &str| results(name).failed().count();
    assert_eq!(failed("results/failed_v14.ndjson"), 7);
    assert_eq!(failed("results/failed_v14_shard0.ndjson") + failed("results/failed_v14_shard1.ndjson"), 7);
    assert_eq!(failed("results/to_resume_v14.ndjson"), 0);
}

#[test]
fn older_counts_of_warnings_join_the_sum() {
    for (name, kind, runs) in [
        ("results/passed_v7_shard0.ndjson", RunWarningKind::LivenessSkipped, 1),
        ("results/operations_v19.ndjson", RunWarningKind::SkippedDrill, 2),
        ("results/operations_v19.ndjson", RunWarningKind::LostEntry, 2),
        ("results/idle_step_v30.ndjson", RunWarningKind::IdleStep, 4),
        ("results/waived_v30.ndjson", RunWarningKind::Waiver, 4),
        ("results/passed_v56.ndjson", RunWarningKind::SkippedDrill, 1),
        ("results/derived_without_sum.ndjson", RunWarningKind::LostWrite, 1),
        ("results/derived_without_sum.ndjson", RunWarningKind::LostEntry, 2),
        ("results/derived_without_sum.ndjson", RunWarningKind::Breach, 3),
        ("results/derived_without_sum.ndjson", RunWarningKind::NodeStayedDown, 1),
        ("results/derived_without_sum.ndjson", RunWarningKind::Note, 2),
    ] {
        let older = results(name);
        assert_eq!(older.tally().warnings.runs(kind), runs, "{kind:?} in {name}");
        assert!(!older.text().contains("\"excused\":"), "{name}");
        assert_eq!(CampaignResults::parse(&older.text()), Ok(older));
    }
}

/// Asserts that `merge` with these arguments gives the results in the file `whole`.
fn assert_merge_gives(whole: &str, arguments: &[&str], exit: i32) {
    let directory = directory(&whole.replace('/', "_"));
    let options = "--output merged.ndjson --format json --no-capsule";
    let document = printed(&format!("seaworthy merge {options} {}", arguments.join(" ")), &directory, exit);
    let document: Value = serde_json::from_str(&document).expect("it prints JSON");

    let whole = results(whole);
    assert_eq!(document["runs_done"], 600);
    assert_eq!(document["failed"], whole.failed().count());
    assert_eq!(document["holes"], json!([]));
    for (key, value) in json!(whole.tally()).as_object().expect("a tally has fields") {
        assert_eq!(document["tally"][key], *value, "{key}");
    }

    let merged = fs::read_to_string(directory.join("merged.ndjson")).expect("it was written");
    assert_eq!(CampaignResults::parse(&merged).expect("they are results"), whole);
}

#[test]
fn passed_shards_merge_to_the_whole_campaign() {
    let shards = [
        "results/passed_v7_shard0.ndjson",
        "results/passed_v7_shard1.ndjson",
        "results/passed_v7_shard2.ndjson",
    ];
    assert_merge_gives("results/passed_v7.ndjson", &shards, 0);
}

#[test]
fn failed_shards_merge_to_the_whole_campaign() {
    let arguments = [
        "results/failed_v7_shard0.ndjson",
        "results/failed_v7_shard1.ndjson",
        "results/failed_v7_shard2.ndjson",
        "--scenario",
        "scenarios/elects_within_270ms.json",
    ];
    assert_merge_gives("results/failed_v7.ndjson", &arguments, 1);
}
