//! Campaigns, stalls and shrinking on a server.

use super::{HTTPSTORE, httpstore, with_scenario};
use crate::support::{CommandOutput, Package, program};
use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};
use test_host::{assert_omits, skips_until_night};

/// Only the kill at the end of a stall leaves the lock file behind.
const KILLED_IN_A_STALL: &str = r#"{ "name": "killed", "nodes": 1, "mutation": "stale_lock_file",
    "implementation": "httpstore", "workload": { "clients": 1, "operations": 5 },
    "steps": [{ "stall_randomly": { "nodes": 0, "sites": "50%", "longest": "5ms", "kills": "30%" } },
        { "sleep": "200ms" }, { "pause": 0 }, { "sleep": "10ms" }, { "resume": 0 }, { "restart": 0 }] }"#;

/// The write takes too long if some of its sites drag.
const DRAGGED: &str = r#"{ "name": "dragged", "nodes": 1, "end": { "stop": "the call decides" },
    "steps": [{ "stall_randomly": { "nodes": 0, "sites": "100%", "longest": "2s", "drag": true } },
        { "call": { "client": "a", "op": { "put": { "key": "x", "value": "1" } }, "within": "300ms",
            "expect": "ok" } }] }"#;

/// Runs the program. An argument that begins with `@` is a path among the `files`.
fn with_files(files: &Package, arguments: &str) -> CommandOutput {
    let expand =
        |word: &str| word.strip_prefix('@').map_or_else(|| word.into(), |name| files.path().join(name));
    CommandOutput::of(program(HTTPSTORE, "").args(arguments.split(' ').map(expand)))
}

#[test]
fn random_stalls_shrink_to_the_one_that_ends_in_a_kill() {
    let shrunk = with_scenario("shrink", KILLED_IN_A_STALL).ends(0, &[".go:", "\"kill\": true"]).stdout;
    assert_eq!(shrunk.matches("\"stall").count(), 1, "{shrunk}");
    assert!(!shrunk.contains("pause"), "{shrunk}");
    with_scenario("run", &shrunk).ends(1, &[]);
}

#[test]
fn drags_repeat_exactly_and_shrink_to_few_source_lines() {
    let run = || with_scenario("run", DRAGGED).ends(1, &["--digest"]).stdout;
    assert_eq!(
        run().split("--digest").last().map(first_word),
        run().split("--digest").last().map(first_word)
    );

    let shrunk = with_scenario("shrink", DRAGGED).ends(0, &[".go:"]).stdout;
    assert!((1..=3).contains(&shrunk.matches("\"drag\"").count()), "{shrunk}");
}

fn first_word(text: &str) -> &str {
    text.split_whitespace().next().expect("a digest follows")
}

#[test]
fn a_signal_ends_a_shrink_with_a_scenario_that_fails() {
    let files = Package::new(&[("killed.json", KILLED_IN_A_STALL)]);
    let mut command = program(HTTPSTORE, "shrink");
    command.arg(files.path().join("killed.json")).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();

    let mut errors = BufReader::new(child.stderr.take().unwrap());
    assert!(errors.by_ref().lines().any(|line| line.unwrap().contains("shrinking the failure")));
    assert!(Command::new("sh").args(["-c", &format!("kill {}", child.id())]).status().unwrap().success());

    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130));
    with_scenario("run", &String::from_utf8(output.stdout).unwrap()).ends(1, &[]);
}

#[test]
fn shards_of_a_few_runs_merge_to_the_whole_campaign() {
    let idle = r#"{ "name": "idle", "nodes": 1, "end": { "stop": "it has started" } }"#;
    let files = Package::new(&[("idle.json", idle)]);
    let fuzz = "fuzz @idle.json --seed 1 --runs 6 -j1 -v";
    for (index, verdict) in ["PASS 4 runs", "PASS 2 runs"].into_iter().enumerate() {
        let shard = format!("--shard-count 2 --shard-index {index} --results @{index}");
        with_files(&files, &format!("{fuzz} {shard}")).ends(0, &[verdict]);
    }

    let whole = with_files(&files, fuzz).ends(0, &["PASS 6 runs"]).stdout;
    assert_omits(&whole, &["elections", "kinds of state"]);
    let digest = whole.lines().find(|line| line.contains("digest of all runs")).unwrap();
    with_files(&files, "merge -v @0 @1").ends(0, &["PASS 6 runs", digest]);
}

#[test]
fn a_reproduction_may_expect_unequal_replicas_at_a_live_end() {
    let fields = r#""name": "unequal", "nodes": 3, "expect": { "violation": "replica_consistency" }"#;
    with_scenario("validate", &format!("{{ {fields} }}")).ends(0, &[]);
    let stopped = format!(r#"{{ {fields}, "end": {{ "stop": "early" }} }}"#);
    with_scenario("validate", &stopped).ends(3, &["only checked at a live end"]);
}

#[test]
fn options_that_need_the_inside_of_a_raft_are_refused() {
    httpstore("fuzz --strategy reactive").ends(2, &["--strategy", "for a server"]);
}

#[test]
fn the_search_finds_a_bug_and_its_capsule_replays() {
    let files = Package::new(&[]);
    with_files(
        &files,
        "fuzz --mutation stale_lock_file --seed 1 --runs 20 -j1 --no-shrink --capsules @found",
    )
    .ends(1, &["capsule: "]);
    with_files(&files, "regress @found").ends(0, &["still found"]);
}

#[test]
fn the_search_finds_and_shrinks_every_bug() {
    if skips_until_night("searches for the bugs of httpstore") {
        return;
    }

    let files = Package::new(&[]);
    let options = "--seed 1 --runs 100 --capsules @found";
    let bugs = "local_read short_snapshot skipped_changes forgotten_count panic_when_deposed stale_lock_file \
                drains_for_ever local_index";
    for bug in bugs.split(' ') {
        with_files(&files, &format!("fuzz --mutation {bug} {options}")).ends(1, &["minimal reproduction: "]);
    }
}
