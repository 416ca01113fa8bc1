//! `seaworthy fuzz` and `seaworthy merge`: reports, results files, resuming and shards.

use crate::support::{directory_with, printed, program};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use test_host::{assert_omits, bulk};

/// The advice for a campaign that has nothing left to run.
pub(crate) const OTHER_SEED: &str = "use another --seed";

fn fuzz(arguments: &[&str]) -> Output {
    program().arg("fuzz").args(arguments).output().expect("the program starts")
}

fn document(arguments: &[&str]) -> Value {
    let output = fuzz(&[arguments, &["--format", "json"]].concat());
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).expect("one JSON document")
}

/// Returns the path of a file that does not exist yet.
fn new_file(name: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
    if path.exists() {
        std::fs::remove_file(&path).expect("the old file can be removed");
    }
    path
}

#[test]
#[ignore = "slow"]
fn the_number_of_jobs_does_not_change_the_result() {
    let tally = |jobs: &str| document(&["--runs", "120", "--seed", "9", "--jobs", jobs])["tally"].take();
    let one = tally("1");
    assert_eq!(one, tally("3"));
    assert_eq!(one["runs"], 120);
    assert!(one["judged"]["log_matching"].as_u64() > Some(1_000), "{one}");
    let text = crate::support::text(&fuzz(&["--runs", "120", "--seed", "9", "-v"]).stdout);
    assert!(text.contains("\nPASS 120 runs on builtin, "), "{text}");
    assert!(text.contains(one["digest"].as_str().expect("a digest is text")), "{text}");
}

#[test]
#[ignore = "slow"]
fn resumed_campaigns_give_the_same_report() {
    let path = new_file("campaign.ndjson");
    let path = path.to_str().expect("the path is UTF-8");
    let whole = document(&["--runs", "700", "--seed", "9"]);
    let part = document(&["--runs", "37", "--seed", "9", "--results", path]);
    assert_eq!(part["runs_done"], 37);
    // The seed comes from the file, and the number of jobs may change.
    let rest = ["--runs", "700", "--jobs", "3", "--results", path];
    assert_eq!(document(&rest), whole);
    // Now nothing is left to run: the results are the same, but the verdict and the exit code are not.
    let again = fuzz(&[&rest[..], &["--format", "json"]].concat());
    assert_eq!(again.status.code(), Some(4), "{}", String::from_utf8_lossy(&again.stderr));
    let mut again: Value = serde_json::from_slice(&again.stdout).expect("one JSON document");
    assert_eq!(core::mem::replace(&mut again["verdict"], "PASS".into()), "NOTHING RUN");
    assert!(again["reason"].take().is_string());
    assert_eq!(again, whole);
    let again = fuzz(&rest);
    assert_eq!(again.status.code(), Some(4));
    let [out, error] = [&again.stdout, &again.stderr].map(|text| String::from_utf8_lossy(text));
    assert!(out.contains("700 runs"), "{out}");
    assert_omits(&out, &["PASS"]);
    assert!(error.contains("nothing to run: ") && error.contains(OTHER_SEED), "{error}");
}

#[test]
#[ignore = "slow"]
fn campaigns_can_be_resumed_with_another_kind_of_limit() {
    let path = new_file("longer.ndjson");
    let path = path.to_str().expect("the path is UTF-8");
    document(&["--runs", "37", "--seed", "9", "--results", path]);
    let longer = document(&["--time", "1s", "--results", path]);
    let runs = longer["runs_done"].as_u64().expect("a number");
    assert!(runs >= 256 && runs.is_multiple_of(256), "{runs}");
    let more = document(&["--runs", &(runs + 10).to_string(), "--results", path]);
    assert_eq!(more, document(&["--runs", &(runs + 10).to_string(), "--seed", "9"]));
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn campaigns_can_be_resumed_after_a_failure() {
    let run = |arguments: &[&str]| {
        let campaign =
            ["--runs", "1500", "--seed", "9", "--mutation", "duplicate_votes_counted", "--no-capsule"];
        let output = fuzz(&[&campaign[..], &["--format", "json"], arguments].concat());
        assert_eq!(output.status.code(), Some(1), "{}", String::from_utf8_lossy(&output.stderr));
        let mut report = serde_json::from_slice::<Value>(&output.stdout).expect("one JSON document");
        // A thread that is ahead may announce another kind of failure, which a warning then takes back.
        report["warnings"].take();
        report
    };
    for most in ["2", "5"] {
        let path = new_file("failures.ndjson");
        let path = path.to_str().expect("the path is UTF-8");
        let whole = run(&["--max-fail", most]);
        assert_eq!(run(&["--max-fail", "1", "--results", path])["failed"], 1);
        assert_eq!(run(&["--max-fail", most, "--results", path]), whole, "up to {most}");
        assert_eq!(run(&["--max-fail", most, "--results", path]), whole, "nothing more to run");
    }
}

#[test]
#[ignore = "slow"]
fn a_shard_can_be_completed_to_the_whole_campaign() {
    let path = new_file("filled.ndjson");
    let path = path.to_str().expect("the path is UTF-8");
    let shard = ["--shard-index", "1", "--shard-count", "3"];
    let part = document(&[&["--runs", "1300", "--seed", "9", "--results", path], &shard[..]].concat());
    assert_eq!(part["holes"], serde_json::json!([[0, 255], [512, 1_023], [1_280, 1_299]]));
    assert_eq!(
        document(&["--runs", "1300", "--results", path]),
        document(&["--runs", "1300", "--seed", "9"])
    );
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn results_can_be_written_to_a_device() {
    for device in ["/dev/null", "/dev/zero"] {
        let output = fuzz(&["--runs", "3", "--seed", "9", "--results", device]);
        assert_eq!(output.status.code(), Some(0), "{device}: {}", String::from_utf8_lossy(&output.stderr));
    }
}

/// A killed campaign leaves a truncated results file. The last line may be incomplete.
#[test]
#[ignore = "slow"]
fn campaigns_can_be_resumed_from_truncated_results() {
    let path = new_file("killed.ndjson");
    let name = path.to_str().expect("the path is UTF-8");
    let arguments = ["--runs", bulk("520", "1100"), "--seed", "9", "--results", name];
    let whole = document(&arguments);
    let bytes = std::fs::read(&path).expect("it was written");
    // One cut in each chunk.
    for tenth in bulk(vec![2, 5, 9], vec![1, 3, 5, 7, 9]) {
        std::fs::write(&path, &bytes[..bytes.len() * tenth / 10]).expect("the file can be written");
        assert_eq!(document(&arguments), whole, "{tenth} tenths");
    }
    std::fs::write(&path, "").expect("the file can be written");
    assert_eq!(document(&arguments), whole, "an empty file");
}

#[test]
fn control_characters_are_removed_from_reports_for_build_servers() {
    let scenario = new_file("hostile.json");
    let text = r#"{ "name": "hostile", "nodes": 3,
        "steps": [{ "assert": { "committed": { "command": "a\ufffeb\u009b", "on": 3 } } }] }"#;
    std::fs::write(&scenario, text).expect("the directory is writable");
    let [scenario, junit] = [scenario, new_file("hostile.xml")].map(|path| path.display().to_string());
    let output = fuzz(&[&scenario, "--seeds", "0..2", "--no-capsule", "--junit", &junit, "--github"]);
    assert_eq!(output.status.code(), Some(1), "{}", String::from_utf8_lossy(&output.stderr));
    let xml = std::fs::read_to_string(&junit).expect("it was written");
    let github = String::from_utf8_lossy(&output.stderr).into_owned();
    let line = github.lines().find(|line| line.starts_with("::error ")).expect("an annotation");
    for text in [xml.as_str(), line] {
        assert!(text.contains("a\u{fffd}b"), "{text}");
        assert!(!text.contains(['\u{fffe}', '\u{9b}']), "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn results_truncated_within_a_character_can_be_resumed() {
    let scenario = new_file("letters.json");
    let text = r#"{ "name": "letters", "nodes": 3, "steps": [{ "assert": { "committed": { "command": "日本語", "on": 3 } } }] }"#;
    std::fs::write(&scenario, text).expect("the directory is writable");
    let [scenario, results] = [scenario, new_file("letters.ndjson")].map(|path| path.display().to_string());
    let campaign = [&scenario, "--seeds", "0..4", "--no-capsule", "--max-fail", "9", "--results", &results];
    let whole = fuzz(&campaign);
    assert_eq!(whole.status.code(), Some(1));
    let bytes = std::fs::read(&results).expect("it was written");
    let cut = bytes.iter().rposition(|byte| *byte > 0x7f).expect("there is a multi-byte character");
    std::fs::write(&results, &bytes[..cut]).expect("it can be written");
    let again = fuzz(&campaign);
    assert_eq!(again.status.code(), Some(1), "{}", String::from_utf8_lossy(&again.stderr));
    assert_eq!(again.stdout, whole.stdout);
}

#[test]
fn shards_without_a_chunk_have_nothing_to_run() {
    let output = fuzz(&["--runs", "100", "--seed", "9", "--shard-index", "1", "--shard-count", "4"]);
    assert_eq!(output.status.code(), Some(4));
    assert!(
        String::from_utf8_lossy(&output.stderr)
            .contains("nothing to run: the campaign has fewer chunks than shards")
    );
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn merged_failures_of_a_scenario_are_replayed_with_its_file() {
    use seaworthy_scenario::{Expect, Scenario};
    let example = "scenarios/mutations/vote_not_persisted.json";
    let failing = new_file("failing.json");
    let text = std::fs::read_to_string(crate::support::root().join(example)).expect("the file exists");
    let scenario = Scenario::parse(example, &text).expect("it can be read");
    let scenario = Scenario { expect: Expect::Pass, ..scenario };
    std::fs::write(&failing, scenario.to_text()).expect("the directory is writable");
    let [failing, results] = [failing, new_file("of_scenario.ndjson")].map(|path| path.display().to_string());
    let output = fuzz(&[&failing, "--seeds", "0..20", "--no-capsule", "--results", &results]);
    assert_eq!(output.status.code(), Some(1), "{}", String::from_utf8_lossy(&output.stderr));
    let merge = |more: &[&str]| {
        let output = program().args(["merge", &results]).args(more).output().expect("the program starts");
        let printed =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        (output.status.code(), printed.concat())
    };
    let (code, printed) = merge(&[]);
    assert!(code == Some(2) && printed.contains("name it with --scenario"), "{code:?} {printed}");
    let (code, printed) = merge(&["--scenario", "scenarios/leader_disconnect_reconnect_5.json"]);
    assert!(code == Some(3) && printed.contains("the campaign ran another scenario"), "{code:?} {printed}");
    let (code, printed) = merge(&["--scenario", &failing]);
    assert_eq!(merge(&["--scenario", "/no/such/file.json"]).0, Some(3));
    assert!(
        matches!(code, Some(1 | 6)) && printed.contains(&format!("--scenario {failing}")),
        "{code:?} {printed}"
    );
}

#[test]
#[ignore = "slow"]
fn merged_shards_give_the_report_of_the_whole_campaign() {
    let names: Vec<String> = (0..4)
        .map(|shard| {
            new_file(&format!("shard{shard}.ndjson")).to_str().expect("the path is UTF-8").to_string()
        })
        .collect();
    let campaign = ["--runs", bulk("800", "2000"), "--seed", "9", "--max-fail", "1000000"];
    for (shard, name) in names.iter().enumerate() {
        let shard = shard.to_string();
        let own = ["--shard-index", shard.as_str(), "--shard-count", "4", "--results", name.as_str()];
        document(&[&campaign[..], &own].concat());
    }

    let merge = |names: &[&str]| {
        let output = program().arg("merge").args(names).args(["--format", "json"]).output();
        let output = output.expect("the program starts");
        let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
        (output.status.code(), document)
    };

    let [a, b, c, d] = [&names[0], &names[1], &names[2], &names[3]].map(String::as_str);
    let whole = document(&campaign);
    assert_eq!(merge(&[a, b, c, d]), (Some(0), whole.clone()));
    assert_eq!(merge(&[d, b, a, c, b]), (Some(0), whole.clone()), "the order and duplicates do not matter");

    let both = new_file("both.ndjson");
    let both = both.to_str().expect("the path is UTF-8");
    let (code, part) = merge(&[a, c, "--output", both]);
    assert_eq!((code, &part["holes"][0]), (Some(6), &serde_json::json!([256, 511])));
    assert_eq!(merge(&[both, d, b]), (Some(0), whole));

    let other = new_file("other_shard.ndjson");
    let other = other.to_str().expect("the path is UTF-8");
    document(&["--runs", "5", "--seed", "10", "--results", other]);
    let refused = program().args(["merge", a, other]).output().expect("the program starts");
    assert_eq!(refused.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("another campaign: seed 0xa there, 0x9 here"));
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn failures_are_grouped_and_the_shortest_come_first() {
    let junit = new_file("junit.xml");
    let junit = junit.to_str().expect("the path is UTF-8");
    let arguments = ["--runs", "600", "--seed", "9", "--mutation", "commit_not_capped", "--no-capsule"];
    let more = ["--max-fail", "20", "--junit", junit, "--github"];
    let output = fuzz(&[&arguments[..], &more, &["--format", "json", "--jobs", "1"]].concat());
    assert_eq!(output.status.code(), Some(1));
    let again = fuzz(&[&arguments[..], &more, &["--format", "json", "--jobs", "3"]].concat());
    assert_eq!(output.stdout, again.stdout, "the number of jobs does not matter");
    let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
    let failed = document["failed"].as_u64().expect("a number");
    assert!(failed >= 20, "{failed}");
    let kinds = document["failures"].as_array().expect("a list");
    let counts: u64 = kinds.iter().filter_map(|kind| kind["count"].as_u64()).sum();
    assert_eq!(counts, failed);
    let runs = document["runs"].as_array().expect("a list");
    let records: Vec<u64> = runs.iter().filter_map(|run| run["violations"][0]["record"].as_u64()).collect();
    assert!(records.is_sorted() && !records.is_empty(), "{records:?}");
    let report = std::fs::read_to_string(junit).expect("it was written");
    for run in runs {
        assert!(report.contains(run["replay"].as_str().expect("a command")), "{report}");
    }
    assert!(report.contains("type=\"commit_legality\""), "{report}");
    let annotations = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(annotations.matches("::error title=seaworthy: ").count(), runs.len(), "{annotations}");
    let text = String::from_utf8(fuzz(&[&arguments[..], &["--max-fail", "20"]].concat()).stdout);
    assert!(text.expect("the output is UTF-8").contains(" runs fail in this way: seeds 0x"));
}

#[cfg(feature = "mutations")]
#[test]
fn every_campaign_has_a_canary() {
    let error = String::from_utf8_lossy(&fuzz(&["--runs", "3", "--seed", "9", "-v"]).stderr).into_owned();
    assert!(error.contains("it finds the injected bug vote_not_persisted in run "), "{error}");
    let document = document(&["--runs", "3", "--seed", "9"]);
    assert_eq!(document["canary"]["bug"], "vote_not_persisted");
}

#[test]
#[ignore = "slow"]
fn scenarios_can_be_run_with_many_seeds() {
    let file = "scenarios/figure_8.json";
    let document = document(&[file, "--seeds", "0..40"]);
    assert_eq!(document["runs_done"], 40);
    let path = new_file("wrong.json");
    let scenario = r#"{ "name": "wrong", "nodes": 3, "steps": [{ "until": { "that": "single_leader" } },
        { "assert": { "leader_is": 0 } }] }"#;
    std::fs::write(&path, scenario).expect("the file can be written");
    let path = path.to_str().expect("the path is UTF-8");
    let output = fuzz(&[path, "--seed", "1", "--runs", "50", "--no-capsule"]);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert_eq!(output.status.code(), Some(1), "{text}");
    let line = text.lines().find_map(|line| line.strip_prefix("replay: ")).expect("there is a replay line");
    let again = program().args(line.split_whitespace().skip(1)).output().expect("the program starts");
    assert_eq!(again.status.code(), Some(1), "{}", String::from_utf8_lossy(&again.stderr));
    assert_eq!(fuzz(&[path, "--strategy", "race"]).status.code(), Some(2));
    // At first there is no leader, so the assertion fails, as this scenario expects.
    let scenario = r#"{ "name": "expects", "nodes": 3, "expect": { "violation": "expectation" },
        "steps": [{ "assert": "single_leader" }] }"#;
    std::fs::write(path, scenario).expect("the file can be written");
    let output = fuzz(&[path, "--seed", "3", "--runs", "4", "--no-capsule"]);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert_eq!(output.status.code(), Some(0), "{text}");
    assert!(text.contains("each with the demanded violation of expectation"), "{text}");
    assert_eq!(fuzz(&["no_such.json"]).status.code(), Some(3));
}

#[test]
fn invalid_shards_are_refused() {
    for wrong in
        [&["--shard-index", "4", "--shard-count", "4"][..], &["--shard-index", "1"], &["--shard-count", "0"]]
    {
        assert_eq!(fuzz(&[&["--runs", "5"], wrong].concat()).status.code(), Some(2), "{wrong:?}");
    }
}

#[cfg(unix)]
#[expect(clippy::disallowed_methods, reason = "the test kills another process at an arbitrary time")]
#[test]
#[ignore = "slow"]
fn ctrl_c_ends_a_campaign_cleanly() {
    let path = new_file("interrupted.ndjson");
    let name = path.to_str().expect("the path is UTF-8");
    let child = crate::support::interruptible_program()
        .args(["fuzz", "--runs", "1000000", "--seed", "9", "--results", name])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    // The first chunk follows a header of two lines. By then the program handles signals.
    let has_chunk = |_| std::fs::read_to_string(&path).is_ok_and(|results| results.lines().count() > 2);
    let pause = core::time::Duration::from_millis(10);
    let has_begun = (0..12_000).inspect(|_| std::thread::sleep(pause)).any(has_chunk);
    assert!(crate::support::kill("INT", child.id()));
    let output = child.wait_with_output().expect("it ends");
    assert!(has_begun, "there are no results after two minutes");
    assert_eq!(output.status.code(), Some(130), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(String::from_utf8_lossy(&output.stdout).starts_with("INTERRUPTED after "));
    assert!(String::from_utf8_lossy(&output.stderr).contains("run the same command again to resume"));
}

#[test]
#[ignore = "slow"]
fn results_of_another_campaign_are_refused_with_the_difference() {
    let path = new_file("other.ndjson");
    let path = path.to_str().expect("the path is UTF-8");
    document(&["--runs", "3", "--seed", "9", "--results", path]);
    let refused = |arguments: &[&str], because: &str| {
        let output = fuzz(&[arguments, &["--results", path]].concat());
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(3), "{error}");
        assert!(error.contains(because), "{error}");
    };

    refused(&["--runs", "5", "--seed", "10"], "another campaign: seed 0x9 there, 0xa here");
    refused(&["--seeds", "0..5"], "seed 0x9 there, 0x0..0x5 here");
    if cfg!(feature = "mutations") {
        let injected = ["--runs", "5", "--mutation", "retry_applied"];
        refused(&injected, "mutation none there, retry_applied here");
    }
    refused(&["--runs", "5", "--strategy", "race"], "strategy portfolio there, race here");
    std::fs::write(path, "half a line").expect("the file can be written");
    refused(&["--runs", "5", "--seed", "9"], "this is not a results file");

    // The scenario has changed since the first runs.
    let file = new_file("changed.json");
    let results = new_file("changed.ndjson");
    let [file, results] = [&file, &results].map(|path| path.to_str().expect("the path is UTF-8"));
    let mut error = Vec::new();
    for nodes in [3, 5] {
        let text = format!(r#"{{ "name": "changed", "nodes": {nodes}, "steps": [] }}"#);
        std::fs::write(file, text).expect("the file can be written");
        error = fuzz(&[file, "--seed", "1", "--runs", "3", "--results", results]).stderr;
    }
    let error = String::from_utf8_lossy(&error);
    assert!(error.contains("another campaign: the scenario has another `nodes` there"), "{error}");
}

#[test]
#[ignore = "slow"]
fn a_campaign_can_use_a_single_strategy() {
    let race = document(&["--runs", "30", "--seed", "9", "--strategy", "race"]);
    assert_eq!(race["strategy"], "race");
    assert_ne!(race["tally"]["digest"], document(&["--runs", "30", "--seed", "9"])["tally"]["digest"]);
    assert_eq!(race["tally"]["crashed_at_operation"], 0);
    let wrong = fuzz(&["--runs", "3", "--strategy", "chance"]);
    assert_eq!(wrong.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&wrong.stderr).contains("expected one of portfolio, swarm"));
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn replay_lines_name_the_strategy() {
    let found =
        fuzz(&["--runs", "200", "--seed", "1", "--strategy", "aimed", "--mutation", "vote_not_persisted"]);
    let text = String::from_utf8_lossy(&found.stdout).into_owned();
    let line = text.lines().find_map(|line| line.strip_prefix("replay: ")).expect("there is a replay line");
    assert!(line.contains(" --strategy aimed --mutation vote_not_persisted "), "{line}");
    let path = new_file("aimed.json");
    let words = line.split_whitespace().skip(1).chain(["--view", "none", "--output"]);
    let again = program().args(words).arg(&path).output().expect("the program starts");
    assert_eq!(again.status.code(), Some(1), "{}", String::from_utf8_lossy(&again.stderr));
    assert!(String::from_utf8_lossy(&again.stdout).contains("reproduced: the digest is the same"));
    assert!(std::fs::read_to_string(&path).expect("it was saved").contains("\"fuzz_aimed\""));
}

#[test]
fn campaigns_that_cannot_write_their_results_do_not_start() {
    let output = fuzz(&["--runs", "3", "--seed", "9", "--results", "/no/such/folder/campaign.ndjson"]);
    assert_eq!(output.status.code(), Some(3));
    assert!(output.stdout.is_empty());
    assert!(String::from_utf8_lossy(&output.stderr).contains("/no/such/folder/campaign.ndjson"));
}

/// Kills a campaign right after its first notice, whose command and capsule must then reproduce the failure.
pub(crate) fn assert_survives_kill(directory: &Path, options: &str) {
    let arguments = format!("fuzz {options} --seed 1 --time 1min --max-fail 999999999");
    let mut command = program();
    command.current_dir(directory).args(arguments.split(' ')).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the program starts");

    let mut lines = BufReader::new(child.stderr.take().expect("it is piped")).lines().map_while(Result::ok);
    let mut after = |label: &str| lines.find_map(|line| line.strip_prefix(label).map(str::to_string));
    let notice = after("  to replay it: ").zip(after("  saved as: "));
    child.kill().expect("it is our child");
    child.wait().expect("it is our child");

    let (line, capsule) = notice.expect("the failure is announced");
    for subject in [line.split_once(" replay ").expect("it is a command").1, capsule.as_str()] {
        let output = printed(directory, &format!("replay {subject}"), 1);
        assert!(output.contains("reproduced"), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_that_goes_on_saves_its_failure_at_once() {
    let scenario = r#"{ "name": "hasty", "nodes": 3, "steps": [{ "assert": "single_leader" }] }"#;
    assert_survives_kill(&directory_with("campaigns/killed", &[("hasty.json", scenario)]), "hasty.json -q");
}
