//! The command line: output, errors and exit codes.

use crate::support::{program, root, text};
use serde_json::Value;
use std::path::PathBuf;
use std::process::Output;

const SCENARIO: &str = "scenarios/leader_disconnect_reconnect_5.json";

fn seaworthy(arguments: &[&str]) -> Output {
    program().args(arguments).output().expect("the program starts")
}

fn temporary(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name)
}

/// Runs the program, which must exit with `code` and print `expected` on standard error.
#[track_caller]
fn expect(arguments: &[&str], code: i32, expected: &str) {
    let output = seaworthy(arguments);
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {error}");
    assert!(error.contains(expected), "{arguments:?}: {expected:?} is not in {error}");
}

#[test]
fn verbose_runs_print_the_options_the_table_the_verdict_and_a_replay_line() {
    let output = seaworthy(&["run", SCENARIO, "--seed", "7", "-v"]);
    assert_eq!(output.status.code(), Some(0));
    let out = text(&output.stdout);
    let error = text(&output.stderr);
    assert!(error.starts_with("leader_disconnect_reconnect_5  seed 0x7\n"), "{error}");
    for option in ["heartbeat 50ms", "election timeout 150ms..300ms", "uniform", "write", "end", "expect"] {
        assert!(error.contains(option), "{option} is not in {error}");
    }
    assert!(out.contains("PASS leader_disconnect_reconnect_5"), "{out}");
    assert!(out.contains("is cut off"), "the overview has the faults: {out}");
    assert!(!out.contains('\x1b'), "no colours in a pipe");
    let line = out.lines().find(|line| line.starts_with("replay: ")).expect("a replay line");
    let words: Vec<&str> = line.split_whitespace().skip(2).collect();
    let again = seaworthy(&words);
    assert_eq!(again.status.code(), Some(0), "{}", text(&again.stderr));
    assert!(text(&again.stdout).contains("  reproduced"));
}

#[test]
fn replays_with_another_digest_end_with_5_and_the_first_difference() {
    let output = seaworthy(&["run", SCENARIO, "--view", "none", "-v"]);
    let out = text(&output.stdout);
    let digest =
        out.split("--digest ").nth(1).and_then(|rest| rest.lines().next()).expect("a digest").to_string();
    // Another digest, and another last checkpoint.
    let flipped = |digit: &str| if digit == "0" { "1" } else { "0" };
    let first = &digest[..1];
    let last = &digest[digest.len() - 1..];
    let tampered = format!("{}{}{}", flipped(first), &digest[1..digest.len() - 1], flipped(last));
    let arguments = ["replay", "0", "--scenario", SCENARIO, "--view", "none", "--digest", tampered.as_str()];
    expect(&arguments, 5, "the first difference is between records");
    expect(
        &["replay", "1", "--scenario", SCENARIO, "--view", "none", "--digest", &digest],
        5,
        "between records 0 and",
    );
    expect(
        &["replay", "0", "--scenario", SCENARIO, "--view", "none", "--digest", "nonsense"],
        2,
        "not a digest",
    );
}

#[test]
#[ignore = "slow"]
fn errors_have_the_documented_exit_codes() {
    expect(&["run", "no_such_file.json"], 3, "error: no_such_file.json: No such file");
    expect(&["run", "crates/view"], 4, "no scenario files in crates/view (*.json");
    expect(&["run"], 2, "required");
    expect(&["run", SCENARIO, "--seed", "x"], 2, "seed");
    expect(&["run", SCENARIO, "--seeds", "5..5"], 2, "is empty");
    expect(&["run", SCENARIO, "--seed", "1", "--seeds", "0..5"], 2, "cannot be used");
    expect(&["run", SCENARIO, "--seeds", "0..5", "--trace", "x"], 2, "--trace");
    expect(&["run", SCENARIO, "--trace", "/no/such/folder/x"], 3, "/no/such/folder/x");

    // The result is printed even if the trace cannot be written.
    let full = seaworthy(&["run", SCENARIO, "--trace", "/dev/full", "--view", "none"]);
    if cfg!(target_os = "linux") {
        assert_eq!(full.status.code(), Some(3), "{}", text(&full.stderr));
        assert!(text(&full.stdout).starts_with("PASS "), "{}", text(&full.stdout));
        assert!(text(&full.stderr).contains("/dev/full"), "{}", text(&full.stderr));
    }

    for arguments in [&["run", SCENARIO][..], &["fuzz", "--runs", "1"], &["replay", "1"]] {
        expect(&[arguments, &["--mutation", "no_such_bug"]].concat(), 2, "injected bug `no_such_bug`");
    }
    expect(&["fuzz", "--runs", "0"], 2, "0");
    expect(&["show", "Cargo.toml"], 3, "line 1");

    let large = temporary("large.ndjson");
    let endless = temporary("large.json");
    for (file, bytes) in [(&large, (1 << 30) + 1), (&endless, (1 << 20) + 1)] {
        // A file that begins with zeros is refused as no text.
        std::fs::write(file, " ".repeat(100)).expect("the file can be written");
        let file = std::fs::OpenOptions::new().write(true).open(file).expect("the file exists");
        file.set_len(bytes).expect("sparse files can be created");
    }
    expect(
        &["show", large.to_str().expect("the path is UTF-8")],
        3,
        "a line of more than 64 MiB, expected a trace",
    );
    let zeros = endless.to_str().expect("the path is UTF-8");
    expect(&["fuzz", "--runs", "1", "--results", zeros], 3, "this is not a results file");

    expect(&["frobnicate"], 2, "frobnicate");
    expect(&["validate", SCENARIO], 0, "");
    expect(&["--help"], 0, "");
}

#[test]
fn unknown_injected_bugs_are_reported_before_the_first_run() {
    let directory = temporary("planted");
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    for (file, bug) in [("a.json", ""), ("b.json", ", \"mutation\": \"no_such_bug\"")] {
        let scenario = format!("{{ \"name\": \"planted\", \"nodes\": 1{bug} }}");
        std::fs::write(directory.join(file), scenario).expect("the file can be written");
    }
    let output = seaworthy(&["run", directory.to_str().expect("the path is UTF-8"), "--seeds", "0..2"]);
    assert_eq!(output.status.code(), Some(3));
    assert_eq!(text(&output.stdout), "", "no scenario is run");
    let error = text(&output.stderr);
    assert!(error.contains("b.json") && error.contains("injected bug `no_such_bug`"), "{error}");
}

/// A build without injected bugs does not know their names, and accepts any.
#[test]
fn misspelt_injected_bugs_get_a_suggestion() {
    let path = temporary("misspelt.json");
    std::fs::write(&path, r#"{ "name": "planted", "nodes": 1, "mutation": "vote_not_persited" }"#)
        .expect("the file can be written");
    let check = ["validate", path.to_str().expect("the path is UTF-8")];
    if cfg!(feature = "mutations") {
        expect(&check, 3, "there is no injected bug `vote_not_persited`: expected one that");
        expect(&check, 3, "did you mean `vote_not_persisted`?");
        expect(&["fuzz", "--mutation", "vote_not_persited"], 2, "did you mean `vote_not_persisted`?");
    } else {
        expect(&check, 0, "");
        expect(&["fuzz", "--mutation", "vote_not_persisted"], 2, "`--features mutations`");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn output_that_cannot_be_written_ends_with_3() {
    for arguments in [&["--help"][..], &["--version"], &["run", "--help"], &["help", "run"], &["schema"]] {
        let full = std::fs::File::options().write(true).open("/dev/full").expect("the file exists");
        let output = program().args(arguments).stdout(full).output().expect("the program starts");
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{arguments:?}: {error}");
        assert!(error.contains("error: standard output: "), "{arguments:?}: {error}");
    }
}

#[test]
fn violations_end_with_1_and_a_short_report() {
    let path = temporary("impossible.json");
    let scenario =
        r#"{ "name": "impossible", "nodes": 3, "steps": [ { "sleep": "1s" }, { "assert": "no_leader" } ] }"#;
    std::fs::write(&path, scenario).expect("the file can be written");
    let output =
        seaworthy(&["run", path.to_str().expect("the path is UTF-8"), "--view", "none", "--seed", "0xabc"]);
    assert_eq!(output.status.code(), Some(1));
    let out = text(&output.stdout);
    assert!(out.lines().count() <= 15, "{out}");
    for part in [
        "FAIL expectation",
        "0xabc",
        "at 1000.000ms, record ",
        "steps[1]",
        "leads term",
        "replay: ",
        "--digest ",
    ] {
        assert!(out.contains(part), "{part} is not in {out}");
    }
}

#[test]
fn messages_of_each_client_are_counted_since_a_mark() {
    let path = temporary("asked.json");
    let scenario = r#"{ "name": "asked", "nodes": 3, "workload": { "clients": 2, "operations": 5 }, "steps": [
        { "call": { "client": "alice", "op": { "get": "x" } } }, { "await_clients": {} }, { "mark": "m" },
        { "assert": { "messages": { "from": "clients", "since": "m", "at_most": 0 } } },
        { "call": { "client": "alice", "op": { "get": "x" } } },
        { "assert": { "messages": { "from": "client alice", "since": "m", "at_least": 1 } } },
        { "assert": { "messages": { "from": "client 1", "since": "m", "at_most": 0 } } } ] }"#;
    std::fs::write(&path, scenario).expect("the file can be written");
    expect(&["run", path.to_str().expect("the path is UTF-8"), "--view", "none"], 0, "");
}

#[test]
fn json_output_is_one_document_with_seeds_as_strings() {
    let output = seaworthy(&["run", SCENARIO, "--format", "json", "--seed", "18446744073709551615"]);
    let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
    assert_eq!(document["schema_version"], 1);
    assert_eq!(document["runs"][0]["seed"], "0xffffffffffffffff");
    assert_eq!(document["runs"][0]["verdict"], "PASS");
    assert_eq!(document["runs"][0]["digest"].as_str().map(str::len), Some(16));
}

#[test]
#[ignore = "slow"]
fn the_number_of_jobs_does_not_change_the_output() {
    let sweep = |jobs: &str| {
        let output =
            seaworthy(&["run", SCENARIO, "scenarios/figure_8.json", "--seeds", "0..60", "--jobs", jobs]);
        assert_eq!(output.status.code(), Some(0));
        output.stdout
    };
    assert_eq!(sweep("1"), sweep("2"));
    assert_eq!(sweep("1"), sweep("7"));
    let fuzz = |jobs: &str| seaworthy(&["fuzz", "--seed", "3", "--runs", "300", "--jobs", jobs]).stdout;
    assert_eq!(fuzz("1"), fuzz("4"));
}

#[test]
#[ignore = "slow"]
fn traces_do_not_change_the_run_and_show_the_same_table() {
    let path = temporary("story.ndjson");
    let path = path.to_str().expect("the path is UTF-8");
    let traced = seaworthy(&["run", SCENARIO, "--trace", path]);
    let plain = seaworthy(&["run", SCENARIO]);
    assert_eq!(traced.stdout, plain.stdout);

    let shown = text(&seaworthy(&["show", path]).stdout);
    let plain = text(&plain.stdout);
    let is_of_command =
        |line: &&str| ["PASS ", "replay: ", "next: "].iter().any(|label| line.starts_with(label));
    assert_eq!(
        Vec::from_iter(shown.lines().skip(1)),
        Vec::from_iter(plain.lines().filter(|line| !is_of_command(line))),
        "the table and the warnings of the trace are the same"
    );

    let formats = ["mermaid", "shiviz", "chrome", "json"].map(|format| {
        let output = seaworthy(&["show", path, "--format", format]);
        assert_eq!(output.status.code(), Some(0), "{format}: {}", text(&output.stderr));
        assert_eq!(
            seaworthy(&["show", path, "--format", format]).stdout,
            output.stdout,
            "{format}: the output is deterministic"
        );
        text(&output.stdout)
    });
    assert!(formats[0].starts_with("sequenceDiagram\n    participant n0 as node 0\n"), "{}", formats[0]);
    assert_eq!(formats[1].lines().count() % 2, 0);
    let [chrome, json] =
        [2, 3].map(|index: usize| serde_json::from_str::<Value>(&formats[index]).expect("one JSON document"));
    assert!(chrome["traceEvents"].as_array().is_some_and(|events| !events.is_empty()));
    let trace = std::fs::read_to_string(path).expect("the file exists");
    assert_eq!(json["records"].as_array().map(Vec::len), Some(trace.lines().count() - 2));

    let few = text(&seaworthy(&["show", path, "--format", "json", "--from", "5", "--to", "7"]).stdout);
    let few: Value = serde_json::from_str(&few).expect("one JSON document");
    assert_eq!(few["records"].as_array().map(Vec::len), Some(3));
}

#[test]
fn seeds_can_be_decimal_hexadecimal_or_a_commit_hash() {
    let digest = |seed: &str| {
        let output = seaworthy(&["run", SCENARIO, "--seed", seed, "--format", "json"]);
        let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
        document["runs"][0]["digest"].to_string()
    };
    assert_eq!(digest("255"), digest("0xff"));
    assert_eq!(digest("00000000000000ff0123456789abcdef01234567"), digest("255"));
}

#[test]
fn drawn_scenarios_can_be_saved_and_run() {
    let output = seaworthy(&["fuzz", "--seeds", "5..6", "--format", "json"]);
    assert_eq!(output.status.code(), Some(0));
    let saved = crate::support::directory_with("drawn", &[]).join("drawn.json");
    let saved = saved.to_str().expect("the path is UTF-8");
    let replay = seaworthy(&["replay", "5", "--output", saved, "--format", "json"]);
    let text = std::fs::read_to_string(saved).expect("it was saved");
    assert!(text.contains("\"events_max\": 200000"), "the file has the event limit: {text}");
    let drawn = seaworthy(&["run", saved, "--seed", "5", "--format", "json"]);
    let digest = |output: &Output| {
        let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
        document["runs"][0]["digest"].to_string()
    };
    assert_eq!(digest(&replay), digest(&drawn), "the saved scenario gives the same run");
}

#[test]
fn campaigns_with_explicit_seeds_report_them() {
    let output = text(&seaworthy(&["fuzz", "--seeds", "5..8", "--format", "json"]).stdout);
    assert!(output.contains("\"seeds\":\"0x5..0x8\"") && output.contains("\"runs_done\":3"), "{output}");
    // There is no campaign seed, so the output does not contain a random one.
    assert!(!output.contains("campaign_seed"), "{output}");
    let drawn = text(&seaworthy(&["fuzz", "--seed", "5", "--runs", "3", "--format", "json"]).stdout);
    assert!(drawn.contains("\"campaign_seed\":\"0x5\"") && !drawn.contains("\"seeds\":\""), "{drawn}");
}

#[test]
fn small_commands_print_their_results() {
    let out = |arguments: &[&str]| text(&seaworthy(arguments).stdout);
    assert_eq!(
        out(&["schema"]),
        std::fs::read_to_string(root().join("scenarios/scenario.schema.json")).expect("the file exists")
    );
    assert!(out(&["list"]).contains("leader_disconnect_reconnect_5.json"));
    assert!(out(&["completions", "bash"]).contains("_seaworthy"));
    assert!(out(&["man"]).contains(".TH"));
    assert!(out(&["--version"]).starts_with("seaworthy "));
    assert!(out(&["--help"]).contains("Exit codes"));
    assert!(out(&["-q", "run", SCENARIO]).is_empty(), "--quiet hides passing runs");
}

/// Like `<(command)` in a shell. A program that opened the pipe twice would sometimes lose data or hang,
/// hence the repetitions.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn scenarios_can_be_read_from_a_pipe() {
    let pipe = temporary("pipe.json");
    let scenario = std::fs::read_to_string(root().join(SCENARIO)).expect("the file is readable");
    for _ in 0..30 {
        let output = crate::support::run_on_pipe("validate", pipe.as_ref(), scenario.clone());
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        assert!(text(&output.stdout).contains("leader_disconnect_reconnect_5"));
    }

    let capsule = std::fs::read_dir(root().join("tests/capsules")).expect("the directory is readable").next();
    let capsule = capsule.expect("there is a capsule").expect("the directory is readable").path();
    let mut shell = std::process::Command::new("sh");
    let script = r#"cat "$1" | "$0" run /dev/stdin"#;
    shell.args(["-c", script]).arg(program().get_program()).arg(capsule);
    let output = shell.output().expect("there is a shell");
    assert_eq!(output.status.code(), Some(3), "{}", text(&output.stdout));
    assert!(text(&output.stderr).contains("this is a capsule"), "{}", text(&output.stderr));
    let mut shell = std::process::Command::new("sh");
    let script = r#"printf '{ "name": "\377" }' | "$0" validate /dev/stdin"#;
    let output = shell.args(["-c", script]).arg(program().get_program()).output().expect("there is a shell");
    assert_eq!(output.status.code(), Some(3));
    let error = text(&output.stderr);
    assert!(error.contains("/dev/stdin: line 1, column 12: byte 0xff is not UTF-8"), "{error}");
}

#[test]
fn colours_can_be_switched_on_and_off() {
    assert!(text(&seaworthy(&["--color", "always", "run", SCENARIO]).stdout).contains('\x1b'));
    assert!(!text(&seaworthy(&["--color", "never", "run", SCENARIO]).stdout).contains('\x1b'));
}
