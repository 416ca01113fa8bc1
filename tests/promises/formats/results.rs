//! Reads and merges the stored results of campaigns.

use crate::program::{directory, printed, read};
use seaworthy_campaign::results::CampaignResults;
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
    assert_eq!(document["tally"], json!(whole.tally()));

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
