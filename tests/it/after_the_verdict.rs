//! A command prints its first failure at once. A signal after that leaves the reports and exit code 1.

use crate::interruptions::{ENDLESS, directory, sleep};
use crate::support::{interruptible_program, kill, printed};
use core::time::Duration;
use serde_json::Value;
use std::fs;
use std::io::{self, BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// Starts a command, and sends a signal once it has printed a line with this beginning. Returns the lines up
/// to that one and the lines after it, from both outputs, and the exit code.
fn interrupt_at(
    start: &str,
    signal: &str,
    directory: &Path,
    arguments: &str,
) -> (String, String, Option<i32>) {
    let (reader, writer) = io::pipe().expect("a pipe can be made");
    let mut child = interruptible_program()
        .current_dir(directory)
        .args(arguments.split(' '))
        .stdout(writer.try_clone().expect("a pipe can be shared"))
        .stderr(writer)
        .spawn()
        .expect("the program starts");

    let mut reader = BufReader::new(reader);
    let mut before = String::new();
    while !before.lines().any(|line| line.starts_with(start)) {
        assert!(reader.read_line(&mut before).expect("it is text") > 0, "no `{start}` in:\n{before}");
    }
    assert!(kill(signal, child.id()));
    let after = io::read_to_string(reader).expect("it is text");
    (before, after, child.wait().expect("it ends").code())
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn a_signal_after_the_verdict_leaves_the_capsule_the_reports_and_exit_code_1() {
    // The search for an impact of this bug finds none, so it is still going on at each signal.
    let search = "fuzz --seed 1 --jobs 1 --mutation commit_goes_back --junit report.xml --html report.html";
    let whole = printed(&directory("undisturbed"), search, 1);
    assert!(whole.contains("\nimpact: none found"), "{whole}");

    for (start, signal) in [("replay: ", "INT"), ("replay: ", "TERM"), ("minimal reproduction: ", "INT")] {
        let directory = directory("after_verdict");
        let (before, after, code) = interrupt_at(start, signal, &directory, search);
        let output = format!("{before}{after}");
        assert_eq!(code, Some(1), "{output}");
        assert!(!output.contains("\nimpact: "), "{output}");

        let verdict = Vec::from_iter(before.lines().skip_while(|line| !line.starts_with("FAIL ")).take(2));
        assert!(after.ends_with(&format!("{}\n", verdict.join("\n"))), "{output}");
        let (_, replay) = verdict[1].split_once(" replay ").expect("the replay line follows the verdict");
        assert!(printed(&directory, &format!("replay {replay}"), 1).contains("reproduced"));

        let capsule = output.lines().find_map(|line| line.strip_prefix("capsule: ")).expect("it is saved");
        assert!(printed(&directory, &format!("replay {capsule}"), 1).contains("reproduced"));
        assert!(directory.join(capsule).with_extension("html").is_file(), "{output}");
        for report in ["report.xml", "report.html"] {
            let report = fs::read_to_string(directory.join(report)).expect("it is written");
            assert!(report.contains("commit_monotonic"), "{report}");
        }
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn a_signal_during_a_shrink_leaves_the_json_report() {
    let directory = directory("json_after_verdict");
    let search = "fuzz --seed 1 --jobs 1 --mutation commit_goes_back --format json";
    let (before, after, code) = interrupt_at("saved the whole run: ", "TERM", &directory, search);
    assert!(before.contains("FAIL commit_monotonic") && before.contains("\nreplay: "), "{before}");
    assert_eq!(code, Some(1), "{after}");

    let document = &after[after.find('{').expect("there is a document")..];
    let document: Value = serde_json::from_str(document).expect("it is JSON");
    assert_eq!(document["verdict"], "FAIL");
    assert_eq!(document["runs"][0]["harm"], Value::Null);
    let capsule = document["runs"][0]["capsule"]["file"].as_str().expect("it is saved");
    assert!(printed(&directory, &format!("replay {capsule}"), 1).contains("reproduced"));
}

#[test]
#[ignore = "slow"]
fn a_range_of_seeds_shows_its_first_failure_at_once_and_reports_it_after_a_signal() {
    let directory = directory("range");
    let endless = format!("run scenario.json --seeds 0..{ENDLESS} --jobs 2 --junit report.xml");
    let (before, after, code) = interrupt_at("replay: ", "INT", &directory, &endless);
    assert!(before.starts_with("FAIL expectation"), "{before}");
    assert!(printed(&directory, "run scenario.json --seeds 0..100 --jobs 1", 1).starts_with(&before));

    assert_eq!(code, Some(1), "{after}");
    let (_, rest) = after.split_once("interrupted after ").expect("it says why it has ended");
    let (done, all) = rest.split_once(" of ").expect("it counts the seeds");
    assert_eq!(all, format!("{ENDLESS} seeds\n"));
    let whole = printed(&directory, &format!("run scenario.json --seeds 0..{done}"), 1);
    assert!(format!("{before}{after}").starts_with(&whole), "{whole}\n{before}{after}");

    let report = fs::read_to_string(directory.join("report.xml")).expect("it is written");
    assert!(report.contains("<failure") && report.contains("interrupted after"), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_signal_after_a_failed_scenario_leaves_out_the_unfinished_ones() {
    let directory = directory("list");
    // Each of its runs takes a thousand times as long as one of the first scenario.
    let long = r#"{ "name": "long", "nodes": 5, "steps": [{ "sleep": "600s" }] }"#;
    fs::write(directory.join("the_long_one.json"), long).expect("it can be written");

    let list = "run scenario.json the_long_one.json --seeds 0..2000 --jobs 1 --junit report.xml";
    let (_, after, code) = interrupt_at("FAIL sometimes_fails", "TERM", &directory, list);
    assert_eq!(code, Some(1), "{after}");
    assert!(after.contains("\nreplay: ") && after.contains("interrupted in scenario 2 of 2"), "{after}");

    let report = fs::read_to_string(directory.join("report.xml")).expect("it is written");
    assert!(report.contains("<failure") && !report.contains("the_long_one.json"), "{report}");
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn a_signal_after_a_failed_capsule_ends_the_search_near_the_next_one() {
    let directory = directory("suite");
    printed(&directory, "fuzz --seed 1 --mutation vote_not_persisted --no-shrink", 1);
    let mut files = fs::read_dir(directory.join(".seaworthy")).expect("it is there").flatten();
    let path =
        files.find(|file| file.path().extension() == Some("json".as_ref())).expect("it is saved").path();
    let mut capsule: Value =
        serde_json::from_slice(&fs::read(path).expect("it is saved")).expect("it is JSON");

    // The injected bug of the first capsule no longer shows, and the second one needs nearby runs.
    capsule["scenario"]["mutation"] = "snapshot_never_done".into();
    fs::write(directory.join("a.json"), capsule.to_string()).expect("it can be written");
    capsule["scenario"].as_object_mut().expect("it is an object").remove("mutation");
    capsule["sim_version"] = 1.into();
    fs::write(directory.join("b.json"), capsule.to_string()).expect("it can be written");

    let suite = format!("regress a.json b.json --nearby {ENDLESS} --junit report.xml");
    let (_, after, code) = interrupt_at("FAIL ", "INT", &directory, &suite);
    assert_eq!(code, Some(5), "the first capsule is not reproduced: {after}");
    assert!(after.contains("interrupted after 1 of 2 capsules"), "{after}");

    let report = fs::read_to_string(directory.join("report.xml")).expect("it is written");
    assert!(report.contains("a.json") && !report.contains("b.json"), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_list_and_json_announce_their_first_failure() {
    let directory = directory("announced");
    fs::write(directory.join("passes.json"), r#"{ "name": "passes", "nodes": 3 }"#)
        .expect("it can be written");
    for rest in ["passes.json", "--format json"] {
        let endless = format!("run scenario.json {rest} --seeds 0..{ENDLESS} --jobs 1");
        let (before, after, code) = interrupt_at("replay: ", "INT", &directory, &endless);
        assert!(before.starts_with("FAIL expectation"), "{before}");
        assert!(code == Some(1) && after.contains("interrupted "), "{after}");
    }
}

/// Starts a list whose second scenario takes minutes, and waits for the failure of the first.
fn stuck_after_a_failure(name: &str) -> Child {
    let directory = directory(name);
    let fails = r#"{ "name": "fails", "nodes": 3, "steps": [{ "until": { "that": "single_leader", "within": "1ms" } }] }"#;
    let long = r#"{ "name": "long", "nodes": 9, "steps": [{ "sleep": "100000s" }] }"#;
    fs::write(directory.join("a.json"), fails).expect("it can be written");
    fs::write(directory.join("b.json"), long).expect("it can be written");

    let mut command = interruptible_program();
    command
        .current_dir(directory)
        .args(["run", "a.json", "b.json"])
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    let mut child = command.spawn().expect("the program starts");
    let mut reader = BufReader::new(child.stdout.as_mut().expect("it is piped"));
    reader.read_line(&mut String::new()).expect("it prints a row");
    child
}

#[test]
#[ignore = "slow"]
fn only_a_later_signal_ends_the_program_at_once() {
    let mut child = stuck_after_a_failure("two_signals");
    sleep(Duration::from_millis(500));
    // This is what `timeout` does.
    let twice = format!("kill -TERM {0}; kill -INT {0}", child.id());
    assert!(Command::new("sh").args(["-c", &twice]).status().expect("there is a shell").success());
    sleep(Duration::from_millis(500));
    assert_eq!(child.try_wait().expect("it is our child"), None);

    while child.try_wait().expect("it is our child").is_none() {
        kill("INT", child.id());
        sleep(Duration::from_millis(100));
    }
    assert_eq!(child.wait().expect("it has ended").code(), Some(130));
}
