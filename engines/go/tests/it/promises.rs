//! What a program declares, and the profile of its code. `examples/threaded` has another adapter here.

use crate::support::{CommandOutput, Package, go, program, root};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use test_host::assert_omits;

/// The package, compiled once for all tests.
static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("promises");
    fs::create_dir_all(&directory).expect("the directory is ours");
    for file in root().join("examples/threaded").read_dir().expect("it is there").flatten() {
        if file.path().is_file() {
            fs::copy(file.path(), directory.join(file.file_name())).expect("the directory is ours");
        }
    }

    let adapter = include_str!("../promises/seaworthy.go");
    fs::write(directory.join("seaworthy.go"), adapter).expect("the directory is ours");
    go(&directory, "nodes").ends(0, &[]);
    directory
});

/// Runs a scenario of three nodes with these further fields.
fn run(fields: &str, options: &str) -> CommandOutput {
    let package = Package::new(&[("s.json", &format!(r#"{{ "name": "s", "nodes": 3, {fields} }}"#))]);
    CommandOutput::of(program(&*PROGRAM, &format!("run {options}")).arg(package.path().join("s.json")))
}

#[test]
fn a_request_must_end_once_the_cluster_has_recovered() {
    let steps = r#""steps": [{ "elect": 0 }, { "propose": { "to": 1, "command": "x" } }],
        "may_do_nothing": ["propose"]"#;
    run(steps, "").ends(0, &["PASS"]);
    run(steps, "--mutation follower_waits").ends(1, &["`Propose` had not returned on node 1"]);
}

#[test]
fn only_a_cluster_with_pre_vote_must_recover_in_few_elections() {
    let with =
        |pre_vote| format!(r#""raft": {{ "pre_vote": {pre_vote} }}, "steps": [{{ "sleep": "10ms" }}]"#);
    run(&with(true), "").ends(0, &["PASS"]);
    run(&with(true), "--mutation mute_leaders").ends(1, &["FAIL leader_stability", "11 times are allowed"]);
    run(&with(false), "--mutation mute_leaders").ends(0, &["PASS"]);
}

#[test]
fn a_leader_may_change_before_the_drills_only_while_lost_calls_can_be_open() {
    // The drills begin after about 2.6 s. With the bug, the leader is deposed after about 3 s.
    let with = |call_timeout: &str, early: &str, late: &str| {
        let steps = format!(r#"{{ "elect": 0 }}, {early} {{ "sleep": "2s" }}, {late} {{ "sleep": "20ms" }}"#);
        format!(
            r#""program": {{ "call_timeout": "{call_timeout}" }}, "steps": [{steps}],
            "end": {{ "live": {{ "stable_for": "500ms", "drills": ["requests"] }} }}"#
        )
    };
    let fails = |fields: String| {
        run(&fields, "--mutation mute_later")
            .ends(1, &["FAIL leader_stability", "node 0 lost the leadership"]);
    };
    let skips = |fields: String| {
        run(&fields, "--mutation mute_later --width 300")
            .ends(0, &["the leader changed soon after a crash, or a lost or late message"]);
    };
    let cut = r#"{ "isolate": 2 }, { "sleep": "100ms" }, "heal","#;

    assert_omits(&run(&with("1s", "", cut), "").ends(0, &["PASS"]).stdout, &["skipped"]);
    fails(with("2s", "", ""));
    fails(with("1s", cut, ""));
    skips(with("2s", cut, ""));
    skips(with("1s", "", cut));

    // These faults lose no message.
    fails(with("2s", "", r#"{ "pause": 2 }, { "sleep": "100ms" }, { "resume": 2 },"#));
    fails(with("2s", "", "") + r#", "network": { "bandwidth": "1GB/s", "duplicate": "10%" }"#);
}

#[test]
fn a_leader_may_change_for_one_election_timeout_after_a_late_message() {
    // The pinned heartbeat is sent at about 2.05 s, and the leader is deposed at 3.06 s.
    let with = |latency| {
        let fields = format!(
            r#""program": {{ "call_timeout": "100ms" }}, "steps": [{{ "elect": 0 }}, {{ "sleep": "2s" }},
            {{ "pin": {{ "message": {{ "from": 0, "to": 2, "kind": "AppendEntries", "latency": "{latency}" }} }} }},
            {{ "sleep": "60ms" }}], "end": {{ "live": {{ "stable_for": "700ms", "drills": ["requests"] }} }}"#
        );
        run(&fields, "--mutation mute_later --seed 0 --width 300")
    };
    with("800ms").ends(1, &["FAIL leader_stability"]);
    with("890ms").ends(0, &["the leader changed soon after a crash, or a lost or late message"]);
}

#[test]
fn a_goroutine_that_outlives_the_stop_is_named() {
    let steps = r#""steps": [{ "elect": 0 }, { "shutdown": 1 }]"#;
    run(steps, "").ends(1, &["FAIL bounded_state", "node 1 still has a goroutine in "]);
}

#[test]
fn a_step_gets_the_result_of_its_operation() {
    let step = |name: &str, more: &str| {
        let operation = format!(r#"{{ "operation": "{name}", "node": 1, "within": "1s"{more} }}"#);
        let steps = format!(r#""steps": [{{ "administer": {operation} }}]"#);
        run(&format!(r#"{steps}, "may_do_nothing": ["administer"]"#), "--view table")
    };

    step("greet", "").ends(0, &["hello", "PASS"]);
    step("refuse", "").ends(1, &["`refuse` failed: not today"]);
    step("refuse", r#", "may_fail": true"#).ends(0, &["PASS"]);
    step("hang", "").ends(1, &["no result within 1s"]);
    step("hang", r#", "wait": false"#).ends(1, &["`hang` had not returned on node 1"]);
    assert!(step("other", "").stdout.contains("has no such operation"));
}

#[test]
fn a_profile_is_read_by_go_and_changes_no_run() {
    let files = Package::new(&[("s.json", r#"{ "name": "s", "nodes": 3, "steps": [{ "elect": 0 }] }"#)]);
    let file = |name| files.path().join(name);
    let fuzz = || {
        let mut fuzz = program(&*PROGRAM, "fuzz --seed 1 --runs 4 -v");
        fuzz.arg(file("s.json"));
        fuzz
    };
    let digest = |ran: &CommandOutput| {
        let mut lines = ran.stdout.lines().chain(ran.stderr.lines());
        lines.find(|line| line.contains("digest of all runs")).expect("it is verbose").to_string()
    };
    let counted = || {
        let ran =
            CommandOutput::of(fuzz().arg("--cover-profile").arg(file("p")).arg("--html").arg(file("h")));
        (digest(&ran.ends(0, &["the runs executed "])), fs::read_to_string(file("p")).unwrap())
    };

    let first = counted();
    assert_eq!(first.0, digest(&CommandOutput::of(&mut fuzz())));
    assert_eq!(first, counted());

    let mut cover = Command::new("go");
    let read =
        CommandOutput::of(cover.args(["tool", "cover", "-func"]).arg(file("p")).current_dir(&*PROGRAM));
    let share = |name: &str| {
        let row = read.stdout.lines().find(|row| row.split_whitespace().nth(1) == Some(name));
        row.and_then(|row| row.split_whitespace().last())
    };
    assert_eq!(share("InstallSnapshot"), Some("0.0%"), "{read:?}");
    assert!(share("RequestVote").is_some_and(|share| share != "0.0%"), "{read:?}");

    let page = fs::read_to_string(file("h")).unwrap();
    assert!(page.contains("(*Node).InstallSnapshot") && !page.contains("(*Node).RequestVote"));
    CommandOutput::of(&mut program(files.path(), "fuzz --node builtin --runs 1 --cover-profile p"))
        .ends(2, &["--cover-profile needs a Go package"]);
}
