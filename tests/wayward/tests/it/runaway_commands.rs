//! On the command line.

use crate::{printed, replay_line};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

const SCENARIO: &str =
    r#"{ "name": "waits", "nodes": 3, "end": { "stop": "no Raft" }, "steps": [{ "sleep": "400ms" }] }"#;

/// A directory with the scenario `waits.json`.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("wayward").join(name);
        drop(fs::remove_dir_all(&path));
        fs::create_dir_all(&path).unwrap();
        fs::write(path.join("waits.json"), SCENARIO).unwrap();
        Self(path)
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_wayward"));
        command.current_dir(&self.0).args(arguments.split(' '));
        command
    }

    #[track_caller]
    fn run(&self, arguments: &str, code: i32) -> String {
        printed(&self.command(arguments).output().unwrap(), code)
    }

    /// Returns the JSON report of a runaway.
    #[track_caller]
    fn runaway(&self, arguments: &str) -> Value {
        let output = self.command(arguments).args(["--format", "json"]).output().unwrap();
        printed(&output, 1);
        serde_json::from_slice::<Value>(&output.stdout).unwrap()["runaway"].take()
    }

    /// Runs a replay line, which must fail.
    #[track_caller]
    fn paste(&self, line: &str) -> String {
        printed(&Command::new("sh").current_dir(&self.0).args(["-c", line]).output().unwrap(), 1)
    }
}

#[test]
#[ignore = "slow"]
fn each_way_to_run_away_names_the_node_and_the_event() {
    let folder = Folder::new("each");
    for (node, kind, words) in [
        ("spins --node-timeout 100ms", "hang", "processor time"),
        ("grows", "out_of_memory", "1 GiB"),
        ("deadlocks --node-timeout 100ms", "fatal", "deadlocked"),
        ("aborts", "fatal", "aborted"),
        ("overreaches", "fatal", "aborted"),
        ("recurses", "fatal", "stack overflow"),
        ("exits", "fatal", "`exit`"),
    ] {
        let found = folder.runaway(&format!("run waits.json --seed 7 --node {node}"));
        assert_eq!(
            (&found["node"], &found["kind"], &found["seed"]),
            (&1.into(), &kind.into(), &"0x7".into())
        );
        assert_eq!(found["event"], "on the election timer");
        assert!(found["message"].as_str().unwrap().contains(words), "{found}");
    }
    assert_eq!(
        folder.runaway("run waits.json --node lingers --node-timeout 100ms")["event"],
        "when it is dropped"
    );
}

#[test]
#[ignore = "slow"]
fn the_line_of_a_search_on_several_threads_replays_the_same_seed() {
    let folder = Folder::new("search");
    for search in ["fuzz --seed 1", "fuzz waits.json --seed 1", "run waits.json --seeds 5..50"] {
        for node in ["spins --node-timeout 100ms", "recurses"] {
            let text = folder.run(&format!("{search} --jobs 3 --node {node}"), 1);
            let finding =
                |text: &str| text[text.find("FAIL").unwrap()..text.rfind("replay:").unwrap()].to_string();
            assert!(finding(&text).contains("seed 0x"), "{text}");
            assert_eq!(finding(&folder.paste(replay_line(&text))), finding(&text));
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_loop_that_calls_the_host_is_an_ordinary_failure_with_a_capsule() {
    for node in ["calls", "polls"] {
        let folder = Folder::new(node);
        let text = folder.run(&format!("fuzz waits.json --seed 1 --no-shrink --node {node}"), 1);
        assert!(text.contains("node 1") && text.contains("on the election timer"), "{text}");
        assert!(folder.paste(replay_line(&text)).contains("reproduced"));
        assert!(fs::read_dir(folder.0.join(".seaworthy")).unwrap().count() > 0);
    }
}

#[test]
#[ignore = "slow"]
fn a_hang_while_shrinking_names_the_first_failure_and_the_drawn_seed() {
    let folder = Folder::new("shrinking");
    let found = folder.runaway("fuzz waits.json --node worsens --node-timeout 100ms");
    assert!(found["while_shrinking"].as_str().unwrap().contains("the first failure"), "{found}");

    let line = found["replay"].as_str().unwrap();
    assert!(line.contains("--seed 0x"), "{line}");
    assert!(folder.paste(line).contains("while_shrinking"));
}

#[test]
#[ignore = "slow"]
fn a_build_server_gets_a_failed_test_and_an_annotation() {
    let folder = Folder::new("reports");
    let text = folder.run("fuzz --seed 1 --node aborts --junit report.xml --github", 1);
    assert!(text.contains("::error title=seaworthy: no_panic::"), "{text}");

    let report = fs::read_to_string(folder.0.join("report.xml")).unwrap();
    assert!(report.contains("<failure") && report.contains("seaworthy.fuzz") && report.contains("replay: "));
}

#[test]
#[ignore = "slow"]
fn the_limit_holds_for_each_event_and_not_for_their_sum() {
    Folder::new("slow").run("run waits.json --seeds 0..5 --jobs 1 --node dawdles --node-timeout 600ms", 0);
}

#[test]
#[ignore = "slow"]
#[expect(clippy::disallowed_methods, reason = "another process needs time")]
fn a_process_that_is_stopped_within_an_event_is_not_accused() {
    let folder = Folder::new("stopped");
    let mut command =
        folder.command("run waits.json --seeds 0..4 --jobs 1 --node dawdles --node-timeout 500ms");
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    for (millis, signal) in [(500, "STOP"), (2_000, "CONT")] {
        std::thread::sleep(Duration::from_millis(millis));
        let kill = format!("kill -s {signal} {}", child.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }
    printed(&child.wait_with_output().unwrap(), 0);
}
