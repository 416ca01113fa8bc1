//! The reports, views and debugger with real programs.

use crate::support::{CommandOutput, go, program, root};
use serde_json::Value;
use std::fs::{self, File};
use tempfile::TempDir;
use test_host::assert_omits;

/// The leader stalls before it stores a command, and a step then demands the impossible.
const STALLED: &str = r#"{ "name": "stalled", "nodes": 3, "steps": [
    { "until": { "that": "single_leader" } }, { "sleep": "50ms" },
    { "stall": { "nodes": "leader", "before": "StoreLogs", "for": "420ms" } }, { "propose": "x" },
    { "sleep": "600ms" }, { "assert": "no_leader" }] }"#;

const STALL: &str = ": stalled for 420 ms before `StoreLogs` at raft.go:";

/// A directory with some files, and the option for one of the example programs.
struct Project {
    directory: TempDir,
    option: String,
}

impl Project {
    fn new(example: &str, files: &[(&str, &str)]) -> Self {
        let directory = TempDir::new().expect("there is a temporary directory");
        for (name, text) in files {
            fs::write(directory.path().join(name), text).expect("the file is written");
        }
        Self { directory, option: format!("--go={}", root().join("examples").join(example).display()) }
    }

    fn command(&self, arguments: &str) -> std::process::Command {
        let mut command = program(self.directory.path(), arguments);
        command.arg(&self.option);
        command
    }

    fn go(&self, arguments: &str) -> CommandOutput {
        CommandOutput::of(&mut self.command(arguments))
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.directory.path().join(name)).expect("the file was written")
    }
}

#[test]
fn a_stall_and_the_log_of_a_program_are_in_its_reports() {
    let project = Project::new("hashicorp", &[("s.json", STALLED)]);
    let ran = project.go("run s.json --trace t.ndjson --html t.html").ends(1, &["after its stall"]);
    assert_eq!(ran.stdout.matches(STALL).count(), 2, "in the overview and below the verdict: {}", ran.stdout);
    assert!(
        [STALL, "entering leader state", "not checked, because"]
            .iter()
            .all(|it| project.read("t.html").contains(it))
    );
    let explain = || {
        project
            .go("explain s.json")
            .ends(0, &[STALL, "(*Raft).dispatchLogs", "The goroutine went on at", "printed:"])
    };
    assert_eq!(explain().stdout, explain().stdout);
    // A trace needs no program.
    let table = go(project.directory.path(), "show t.ndjson --view table");
    assert_omits(&table.ends(0, &["prints \"entering leader state", "; 1 stall; "]).stdout, &["timer"]);
}

#[test]
fn the_debugger_shows_goroutines_goes_back_and_adds_a_stall() {
    let commands = "next fault\nlist\ngoroutines 0\ngoroutines 1\ngoroutines 2\nback\nstall leader 77ms\n";
    let project = Project::new("hashicorp", &[("s.json", STALLED), ("commands", commands)]);
    let input = File::open(project.directory.path().join("commands")).unwrap();
    let ran = CommandOutput::of(project.command("debug s.json").stdin(input));
    let ran = ran.ends(0, &["before `StoreLogs`", "(*Raft).runFollower", "run 1: what if {\"stall\""]);
    assert_eq!(ran.stdout.matches("  1 is stalled:").count(), 1, "{}", ran.stdout);
    assert_omits(&ran.stdout, &["no visible change"]);
}

#[test]
fn a_deadlock_and_an_endless_loop_are_plain_in_the_short_report() {
    let project = Project::new("threaded", &[]);
    let fuzz = |bug: &str| {
        project
            .go(&format!("fuzz --mutation {bug} --seed 1 --runs 500 --jobs 1 --no-shrink --capsules {bug}"))
    };
    fuzz("blocking_wake_up").ends(1, &["wait for a lock", "waits to send on a channel at leader.go:"]);
    project.go("explain blocking_wake_up --quick").ends(
        0,
        &[
            "goroutines:\n",
            "for a lock",
            "(*Node).wakeLeader\n",
            "1 waits to send on a channel, with a lock held:",
        ],
    );
    let ran =
        fuzz("endless_search").ends(1, &["hung in an endless or busy loop", "  (*Node).startOfConflict\n"]);
    assert!(!ran.stdout.contains("panicked"), "{}", ran.stdout);
}

#[test]
fn a_wrong_vote_reply_or_entry_is_explained_with_its_line() {
    for (bug, file, code) in [
        ("missing_sync", "election.go", "reply.Granted = true"),
        ("reply_before_write", "follower.go", "reply.Success = true"),
        ("racing_appliers", "applier.go", "Machine.Apply("),
    ] {
        let source = fs::read_to_string(root().join("examples/threaded").join(file)).unwrap();
        let line = 1 + source.lines().position(|line| line.contains(code)).unwrap();
        go("examples/threaded", &format!("explain scenarios/{bug}.json --mutation {bug} --quick"))
            .ends(0, &[&format!("\n    {file}:{line} ")]);
    }
}

#[test]
fn what_is_not_checked_is_said_once_and_is_no_warning() {
    let [one, two] = ["one", "two"].map(|name| format!(r#"{{ "name": "{name}", "nodes": 3, "steps": [] }}"#));
    let project = Project::new("threaded", &[("1.json", &one), ("2.json", &two)]);

    let texts = [
        "run 1.json",
        "run 1.json 2.json --junit j.xml",
        "run 1.json --seeds 0..2",
        "fuzz 1.json --runs 2 --results r",
    ];
    let texts = texts.map(|arguments| project.go(arguments));
    for ran in texts.into_iter().chain([go(project.directory.path(), "merge r")]) {
        let text = ran
            .ends(0, &["terms and votes in RequestVote", "not checked, because the program does not say"])
            .stdout;
        assert_eq!(text.matches("recognised: ").count(), 1, "{text}");
        assert_eq!(text.matches("commit_legality").count(), 1, "{text}");
        assert_omits(&text, &["waive", "warning"]);
    }
    assert!(project.read("j.xml").contains("<skipped message=\"not checked: "));
    assert_omits(&project.read("j.xml"), &["waived"]);

    for arguments in ["run 1.json 2.json --format json", "fuzz 1.json --runs 2 --format json"] {
        let text = project.go(arguments).ends(0, &[]).stdout;
        let document: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(document["recognition"]["not_checked"][0]["property"], "commit_legality", "{text}");
        assert!(text.matches("\"recognised\"").count() == 1 && !text.contains("missing_reports"), "{text}");
    }
}
