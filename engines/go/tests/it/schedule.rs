//! Stalls as steps, in the schedules of capsules, and in minimal reproductions.

use crate::support::{CommandOutput, go};
use serde_json::Value;
use std::path::{Path, PathBuf};
use test_host::skips_until_night;

pub(crate) const MISSED_STALL: &str = "never reached";

/// Returns an empty directory for one test.
fn directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("schedule").join(name);
    drop(std::fs::remove_dir_all(&directory));
    std::fs::create_dir_all(&directory).expect("the directory can be made");
    directory
}

/// Runs a command in `directory` on an example program.
fn on(example: &str, directory: &Path, command: &str) -> CommandOutput {
    go(
        directory,
        &format!("{command} --go {}", crate::support::root().join("examples").join(example).display()),
    )
}

fn write(directory: &Path, fields: &str) {
    std::fs::write(directory.join("s.json"), format!(r#"{{ "name": "s", "nodes": 3, {fields} }}"#))
        .expect("it is written");
}

fn read(path: &Path) -> Value {
    serde_json::from_str(&std::fs::read_to_string(path).expect("the file exists")).expect("it is JSON")
}

#[test]
fn a_stall_that_no_thread_reaches_is_named() {
    let directory = directory("missed");
    let steps = |stall: &str| {
        format!(r#""steps": [{{ "stall": {{ "nodes": 1, {stall}, "for": "1ms" }} }}, {{ "sleep": "1s" }}]"#)
    };
    let missed = steps(r#""before": "Lock", "at": "raft.go:99999""#);
    write(&directory, &format!(r#"{missed}, "may_do_nothing": ["stall"]"#));
    on("threaded", &directory, "run s.json")
        .ends(0, &[&format!("node 1 {MISSED_STALL} its stall before `Lock` at raft.go:99999")]);
    write(&directory, &missed);
    on("threaded", &directory, "run s.json").ends(1, &["`stall` never fired"]);
    on("threaded", &directory, "run s.json --check-steps").ends(1, &["`stall` never fired"]);
    write(&directory, &steps(r#""before": "Lock""#));
    let reached = on("threaded", &directory, "run s.json --check-steps");
    assert!(!reached.ends(0, &["PASS"]).stdout.contains(MISSED_STALL));
}

#[test]
fn a_leader_that_stalls_with_its_lock_is_replaced() {
    let directory = directory("step");
    let run = |stall: &str| {
        let replaced = r#"{ "until": { "that": { "single_leader": { "not": 0 } }, "within": "1500ms" } }"#;
        let steps = format!(
            r#"{{ "elect": 0 }}, {{ "sleep": "99ms" }}, {{ "stall": {stall} }}, {{ "propose": "x" }}, {replaced}"#
        );
        write(&directory, &format!(r#""steps": [{steps}]"#));
        on("threaded", &directory, "run s.json")
    };
    let stall = r#"{ "nodes": 0, "before": "Write", "at": "Propose", "for": "2s" }"#;
    let first = run(stall).ends(0, &["before `Write` at "]);
    assert_eq!(first.stdout, run(stall).stdout);
    for (own, other) in
        [("Propose", "AppendEntries"), (r#""for""#, r#""nth": 2, "for""#), ("2s", "2ms"), (": 0", ": 1")]
    {
        run(&stall.replace(own, other)).ends(1, &["expected within 1500ms that"]);
    }
}

#[test]
fn a_stall_without_a_length_lasts_until_its_release() {
    let directory = directory("release");
    let run = |release: &str| {
        let stall = r#"{ "stall": { "nodes": 0, "before": "Write", "at": "Propose" } }, { "propose": "x" }"#;
        let follows = r#"{ "until": { "role": { "nodes": 0, "is": "follower" } } }"#;
        let steps = format!(r#"{{ "elect": 0 }}, {stall}, {{ "sleep": "9s" }}, {release}, {follows}"#);
        write(&directory, &format!(r#""steps": [{steps}]"#));
        on("threaded", &directory, "run s.json")
    };
    let release = r#"{ "release_threads": 0 }"#;
    assert_eq!(run(release).ends(0, &["until its release"]).stdout, run(release).stdout);
    run(r#""heal""#).ends(1, &["expected within 5s that"]);
}

#[test]
fn any_node_of_a_program_can_be_elected() {
    let directory = directory("elect");
    let elect = |node| {
        format!(r#"{{ "elect": {node} }}, {{ "sleep": "200ms" }}, {{ "assert": {{ "leader_is": {node} }} }}"#)
    };
    write(&directory, &format!(r#""steps": [{}, {}, {{ "crash": 1 }}, {}]"#, elect(0), elect(1), elect(2)));
    for example in ["threaded", "hashicorp"] {
        on(example, &directory, "run s.json --seeds 0..4").ends(0, &[]);
    }
}

#[test]
fn explore_refuses_a_program() {
    let directory = directory("explore");
    write(&directory, r#""steps": [{ "sleep": "1s" }]"#);
    for command in ["explore s.json", "fuzz --strategy explore"] {
        let ran = on("threaded", &directory, command);
        assert!(ran.code > 1 && ran.stderr.contains("Go program"), "{ran:?}");
    }
}

#[test]
fn random_stalls_are_written_out_and_shrunk() {
    let directory = directory("shrink");
    let stalls = r#"{ "stall_randomly": { "nodes": "all", "sites": "30%", "longest": "400ms" } }"#;
    write(&directory, &format!(r#""steps": [{stalls}, {{ "sleep": "1s" }}], "end": {{ "stop": "enough" }}"#));
    let run = |command: &str| on("threaded", &directory, command);
    run("fuzz s.json --seed 1 --mutation stale_vote --runs 2000 --jobs 1 --no-shrink --capsules found")
        .ends(1, &["election_safety"]);
    let files = std::fs::read_dir(directory.join("found")).unwrap().map(|file| file.unwrap().path());
    let path = files.into_iter().find(|path| path.extension().is_some_and(|end| end == "json")).unwrap();
    let name = format!("found/{}", path.file_name().unwrap().display());

    // With another version, the schedule runs by itself.
    let mut capsule = read(&path);
    let schedule = capsule["schedule"].to_string();
    assert!(schedule.contains(r#"{\"stall\":"#) && !schedule.contains("stall_randomly"), "{schedule}");
    capsule["scenario"]["implementation"] = "threaded@earlier".into();
    capsule["scenario"]["steps"] = Value::Array(Vec::new());
    let replay = |text: String| {
        std::fs::write(directory.join("earlier.json"), text).unwrap();
        run("replay earlier.json")
    };
    replay(capsule.to_string()).ends(1, &["election_safety"]);
    replay(capsule.to_string().replace(".go:", ".go:99")).ends(5, &["can no longer be repeated", "stall"]);

    let unshrunk = std::fs::read(&path).unwrap();
    let shrink = || {
        std::fs::write(&path, &unshrunk).unwrap();
        run(&format!("shrink {name} --output small.json")).ends(0, &[]);
        read(&directory.join("small.json"))
    };
    let shrunk = shrink();
    if !skips_until_night("shrinking twice gives the same scenario") {
        assert_eq!(shrink(), shrunk);
    }

    let steps = shrunk["steps"].to_string();
    assert!(shrunk["steps"].as_array().unwrap().len() <= 12 && !steps.contains("stall_randomly"), "{steps}");
    run("run small.json").ends(1, &["election_safety"]);
}
