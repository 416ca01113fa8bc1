//! All reports of a command have its verdict and its warnings. `crates/cli/src/reports/tests/warnings.rs`
//! checks each kind of warning in each format.

use crate::support::{directory_with, printed, program, text};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

const CALM: &str = r#"{ "name": "calm", "nodes": 1, "end": { "stop": "short" } }"#;
const HASTY: &str = r#"{ "name": "hasty", "nodes": 3, "steps": [{ "assert": "single_leader" }] }"#;
const ENTRY: &str = "[[accept]]\nnode = 'builtin'\nscenario = 'hasty'\nreason = 'too early'\n";

/// The reports of one command.
pub(crate) struct Reports {
    pub(crate) json: Value,
    #[cfg_attr(not(all(target_os = "linux", target_arch = "x86_64")), expect(dead_code, reason = "servers"))]
    pub(crate) junit: String,
    /// The name and the text of each report, with those two.
    all: Vec<(&'static str, String)>,
}

impl Reports {
    /// Runs a command once for text and once for its other formats. It must end with `code` and `verdict`.
    #[track_caller]
    pub(crate) fn of(directory: &Path, command: &str, code: i32, verdict: &str) -> Self {
        let is_campaign = command.starts_with("fuzz") || command.starts_with("merge");
        let mut all = vec![("text", printed(directory, command, code))];

        let mut formats = program();
        formats
            .current_dir(directory)
            .args(command.split(' '))
            .args(["--format", "json", "--junit", "out.xml"]);
        if is_campaign {
            formats.args(["--html", "out.html", "--github", "--width", "40"]);
        }
        let output = formats.output().expect("the program starts");
        let errors = text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{command}: {errors}");

        let read = |name: &str| fs::read_to_string(directory.join(name)).expect("the report was written");
        let json: Value = serde_json::from_slice(&output.stdout).expect("it is one document");
        let junit = read("out.xml");
        assert_eq!(json["verdict"], verdict, "{command}");
        assert!(junit.contains(&format!(r#"<property name="verdict" value="{verdict}"/>"#)), "{junit}");
        assert_eq!(junit.contains("<failure") || junit.contains("<error"), code != 0, "{junit}");
        all.push(("JSON", format!("{} {}", json["warnings"], json["caveats"])));
        all.push(("JUnit", junit.clone()));

        if is_campaign {
            let page = read("out.html");
            let annotations =
                String::from_iter(errors.split_inclusive('\n').filter(|it| it.starts_with("::")));
            assert!(page.contains(&format!(">{verdict}</span>")), "{page}");
            assert_eq!(annotations.contains("::error "), code != 0, "{annotations}");
            all.extend([("HTML", page), ("annotations", annotations.replace("%25", "%"))]);
        }
        Self { json, junit, all }
    }

    /// Asserts that every report has these words among its warnings.
    #[track_caller]
    pub(crate) fn warn_of(&self, words: &str) {
        for (format, report) in &self.all {
            assert!(report.contains(words), "{format}: no `{words}` in\n{report}");
        }
    }
}

fn directory(name: &str) -> PathBuf {
    directory_with(&format!("conclusions/{name}"), &[("calm.json", CALM), ("hasty.json", HASTY)])
}

/// Runs both shards of a campaign into the files `0` and `1`, and returns the text of the first.
fn shards(directory: &Path) -> String {
    for shard in 0..2 {
        let options = format!("--shard-count 2 --shard-index {shard} --results {shard}");
        printed(directory, &format!("fuzz calm.json --seed 1 --runs 300 {options}"), 0);
    }
    fs::read_to_string(directory.join("0")).expect("it was written")
}

#[test]
#[ignore = "slow"]
fn every_command_has_a_verdict_that_fits_its_exit_code() {
    let directory = directory("verdicts");
    for (command, code, verdict) in [
        ("run calm.json", 0, "PASS"),
        ("run hasty.json", 1, "FAIL"),
        ("run calm.json --seeds 0..2", 0, "PASS"),
        ("run hasty.json calm.json", 1, "FAIL"),
        ("fuzz calm.json --seeds 0..2", 0, "PASS"),
        ("fuzz hasty.json --seeds 0..2 --no-shrink --capsules found --results failed", 1, "FAIL"),
        ("merge failed --scenario hasty.json --no-capsule", 1, "FAIL"),
        ("fuzz calm.json --runs 2 --shard-count 2 --shard-index 1", 4, "NOTHING RUN"),
        ("regress found", 1, "FAIL"),
        ("regress calm.json", 3, "NO VERDICT"),
    ] {
        Reports::of(&directory, command, code, verdict);
    }
}

#[test]
#[ignore = "slow"]
fn every_command_warns_of_accepted_failures() {
    let directory = directory("accepted");
    fs::write(directory.join("seaworthy.toml"), ENTRY).unwrap();

    for command in ["run hasty.json", "run hasty.json --seeds 0..2", "run hasty.json calm.json"] {
        Reports::of(&directory, command, 0, "PASS").warn_of("may hide another bug");
    }
    printed(&directory, "run hasty.json --html run.html", 0);
    assert!(fs::read_to_string(directory.join("run.html")).unwrap().contains("may hide another bug"));

    let campaign = Reports::of(&directory, "fuzz hasty.json --seeds 0..2", 6, "INCOMPLETE");
    campaign.warn_of("may hide another bug");
    campaign.warn_of("most runs end in an accepted failure");
}

#[test]
#[ignore = "slow"]
fn a_shard_whose_file_is_lost_empty_or_cut_off_counts_as_missing() {
    let directory = directory("shards");
    let first = shards(&directory);
    Reports::of(&directory, "merge 1", 6, "INCOMPLETE").warn_of("missing runs: 1 to 256");

    let head = first.find('\n').unwrap();
    for (length, words) in [
        (0, "has no results"),
        (20, "has no results"),
        (head + 4, "is cut off"),
        (first.len() - 9, "is cut off"),
    ] {
        fs::write(directory.join("killed"), &first[..length]).unwrap();
        for files in ["killed 1", "1 killed"] {
            let reports = Reports::of(&directory, &format!("merge {files}"), 6, "INCOMPLETE");
            reports.warn_of(&format!("killed {words}"));
            reports.warn_of("missing runs: 1 to 256");
            assert_eq!(reports.json["runs_done"], 44);
        }
        Reports::of(&directory, "merge killed 0 1", 0, "PASS").warn_of(&format!("killed {words}"));
    }

    fs::write(directory.join("killed"), "").unwrap();
    printed(&directory, "merge killed killed", 3);
}

#[test]
#[ignore = "slow"]
fn an_empty_file_makes_a_campaign_without_a_planned_size_incomplete() {
    let directory = directory("timed");
    fs::write(directory.join("timed"), shards(&directory).replace(r#"{"bound":300}"#, r#"{"bound":null}"#))
        .unwrap();
    fs::write(directory.join("killed"), "").unwrap();

    Reports::of(&directory, "merge timed", 0, "PASS");
    Reports::of(&directory, "merge timed killed", 6, "INCOMPLETE").warn_of("killed has no results");
}

#[test]
#[ignore = "slow"]
fn a_failure_is_saved_and_named_before_it_is_shrunk() {
    let directory = directory("progress");
    let output = printed(&directory, "fuzz hasty.json --seeds 0..2", 1);
    let (before, _) = output.split_once("shrinking the failure").unwrap();
    let after = |label| before.lines().find_map(|line| line.strip_prefix(label)).unwrap();

    assert_eq!(after("saved the whole run: "), after("capsule: "));
    assert_eq!(printed(&directory, "fuzz hasty.json --seeds 0..2", 1), output);
}
