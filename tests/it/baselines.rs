//! Campaigns that are compared with those of an earlier build. An injected bug stands for the change.

use crate::support::{directory_with, printed};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

const CALM: &str = r#"{ "name": "calm", "nodes": 3, "steps": [{ "sleep": "1s" }], "end": { "stop": "nothing is checked" } }"#;

/// Followers then depose their leader again and again, which is safe.
const WORSE: &str = "fuzz calm.json --baseline before --mutation leader_not_heard";

fn with_baseline(name: &str) -> PathBuf {
    let directory = directory_with(&format!("baselines/{name}"), &[("calm.json", CALM)]);
    printed(&directory, "fuzz calm.json --seed 5 --runs 40 --results before", 0);
    directory
}

#[track_caller]
fn comparison(directory: &Path, arguments: &str, code: i32) -> Value {
    let output = printed(directory, &format!("{arguments} --format json"), code);
    let report: Value = serde_json::from_str(output.lines().next().unwrap_or_default()).expect("it is JSON");
    report["baseline"].clone()
}

#[test]
#[ignore = "slow"]
fn the_same_build_takes_the_seed_and_the_runs_of_its_baseline_and_does_not_differ() {
    let directory = directory_with("baselines/same", &[]);
    printed(&directory, "fuzz --seed 3 --runs 30 --results before", 0);

    let same = json!({ "runs": 30, "measured_runs": 30, "differences": 0, "figures": [], "failures": [] });
    assert_eq!(comparison(&directory, "fuzz --baseline before --fail-on-difference", 0), same);
}

#[test]
#[ignore = "slow"]
fn a_comparison_names_the_node_of_the_baseline_if_that_is_another() {
    let directory = directory_with("baselines/other_node", &[]);
    printed(&directory, "fuzz --seed 3 --runs 2 --results before", 0);
    assert!(!printed(&directory, "fuzz --baseline before", 0).contains("the baseline ran on"));

    let results = fs::read_to_string(directory.join("before")).unwrap();
    let other = results.replacen(r#""strategy":"#, r#""implementation":"old@1","strategy":"#, 1);
    fs::write(directory.join("other"), other).unwrap();
    assert!(printed(&directory, "fuzz --baseline other", 0).contains("the baseline ran on old@1"));
}

#[test]
#[ignore = "slow"]
fn worse_service_is_a_difference_with_a_seed_that_shows_it() {
    let directory = with_baseline("worse");
    let found = comparison(&directory, &format!("{WORSE} --results now"), 0);
    assert_eq!(found, comparison(&directory, &format!("{WORSE} --jobs 1"), 0));
    assert_eq!(found, comparison(&directory, "merge now --baseline before --fail-on-difference", 1));

    let elections = &found["figures"][0];
    assert_eq!((&elections["figure"], &elections["lower_in"]), (&json!("elections"), &json!(0)));

    let text = printed(&directory, WORSE, 0);
    let command =
        text.lines().find_map(|line| line.find("run calm.json --seed").map(|at| &line[at..])).unwrap();
    assert_eq!(printed(&directory, command, 0).matches(" wins term ").count(), elections["in_seed"]["now"]);
}

#[test]
#[ignore = "slow"]
fn the_time_to_recover_runs_from_the_healing_to_the_first_write() {
    let scenario = r#"{ "name": "down", "nodes": 3, "steps": [{ "sleep": "5s" }, { "crash": "all" }] }"#;
    let directory = directory_with("baselines/recovery", &[("down.json", scenario)]);
    printed(&directory, "fuzz down.json --seed 1 --runs 1 --results now", 0);

    let results = fs::read_to_string(directory.join("now")).unwrap();
    let last: Value = serde_json::from_str(results.lines().last().unwrap()).unwrap();
    let micros = last["chunk"]["figures"][0][1][2].as_u64().unwrap();
    assert!((150_000..400_000).contains(&micros), "one election takes {micros} µs");
}

#[test]
#[ignore = "slow"]
fn every_report_has_the_difference_and_fails_only_with_the_switch() {
    let directory = with_baseline("reports");
    for (switch, code, annotation) in
        [("-q", 0, "::warning title"), ("--fail-on-difference", 1, "::error title")]
    {
        let text =
            printed(&directory, &format!("{WORSE} {switch} --github --junit r.xml --html r.html"), code);
        let [junit, page] = ["r.xml", "r.html"].map(|name| fs::read_to_string(directory.join(name)).unwrap());

        assert!(text.contains(annotation), "{text}");
        for (report, failure) in [(text, "DIFFERENT"), (junit, "<failure"), (page, "DIFFERENT")] {
            assert!(report.contains("elections: +") && report.contains("need not be a fault"), "{report}");
            assert_eq!(report.contains(failure), code == 1, "{report}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_comparison_that_can_show_nothing_does_not_pass() {
    let directory = with_baseline("nothing");
    let other_shard = "--runs 257 --shard-count 2 --shard-index 1 --fail-on-difference";
    for (arguments, code, why) in [
        ("fuzz calm.json --baseline before --seed 6", 3, "seed 0x5 there, 0x6 here"),
        ("fuzz --baseline before", 3, "scenario calm there, drawn here"),
        ("fuzz --baseline calm.json", 3, "not a results file"),
        ("fuzz calm.json --baseline before --results before", 2, "must not name an input"),
        ("fuzz --fail-on-difference", 2, "--baseline"),
        (&format!("fuzz calm.json --baseline before {other_shard}"), 6, "too few runs"),
        ("fuzz calm.json --baseline before --runs 15 --fail-on-difference", 6, "too little to compare"),
    ] {
        let output = printed(&directory, arguments, code);
        assert!(output.contains(why), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_takes_the_range_of_seeds_of_its_baseline() {
    let directory = directory_with("baselines/range", &[("calm.json", CALM)]);
    printed(&directory, "fuzz calm.json --seeds 7..27 --results before", 0);

    for (option, runs) in [("-q", 20), ("--runs 5", 5), ("--runs 50", 20)] {
        let found = comparison(&directory, &format!("fuzz calm.json --baseline before {option}"), 0);
        assert_eq!((&found["runs"], &found["differences"]), (&json!(runs), &json!(0)));
    }
}

#[test]
#[ignore = "slow"]
fn a_baseline_that_is_cut_off_says_so() {
    let directory = directory_with("baselines/cut", &[("calm.json", CALM)]);
    for (runs, code, why) in [(9, 3, "the file is cut off"), (260, 0, "only 256 of its 260 planned runs")] {
        printed(&directory, &format!("fuzz calm.json --seed 1 --jobs 1 --runs {runs} --results r{runs}"), 0);
        let whole = fs::read(directory.join(format!("r{runs}"))).unwrap();
        fs::write(directory.join("cut"), &whole[..whole.len() - 9]).unwrap();

        let output = printed(&directory, "fuzz calm.json --baseline cut --runs 9", code);
        assert!(output.contains(why), "{output}");
    }
}
