//! Text from files stays text: whatever a file says, no command prints escape sequences, marks that turn text
//! around, or forged lines.

use crate::support::{INTERNAL_ERROR, program, text};
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// A colour, a cleared screen, a new title, text from right to left, a workflow command and a forged verdict.
const HARM: &str =
    r"\u001b[31m\u001b[2J\u001b]0;title\u0007\u202e\u2066\u009b1m\r\n::error::FORGED\nFORGED PASS\u0000";

/// What a scenario accepts in all its texts.
const LINE: &str = r"\u202e\u2066\u200f::error::FORGED";

/// The same as bytes, for files that are not JSON.
const RAW: &str = "\u{1b}[31m\u{1b}[2J\u{1b}]0;title\u{7}\u{202e}\u{2066}\u{9b}1m";

fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("hostile_text").join(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("it can be made");
    folder
}

/// Runs the program, checks what it prints, and returns its exit code and output.
#[track_caller]
fn prints_text(arguments: &[&str]) -> (i32, String) {
    let output = program().args(arguments).stdin(Stdio::null()).output().expect("the program starts");
    let printed = text(&output.stdout) + &text(&output.stderr);
    let turns =
        |c: char| matches!(c, '\u{200e}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let bad: Vec<char> = printed.chars().filter(|c| *c != '\n' && (c.is_control() || turns(*c))).collect();
    assert!(bad.is_empty(), "{arguments:?} prints {bad:?}: {printed:?}");
    let is_forged = |line: &&str| line.starts_with("FORGED") || line.starts_with("::error::FORGED");
    assert_eq!(printed.lines().find(is_forged), None, "{arguments:?}: {printed}");
    assert_ne!(output.status.code(), Some(INTERNAL_ERROR), "{arguments:?}: {printed}");
    (output.status.code().expect("it ends"), printed)
}

fn write(path: &Path, text: &str) -> String {
    std::fs::write(path, text).expect("it can be written");
    path.to_str().expect("a plain path").to_string()
}

/// A scenario that fails, with harm in every text that it may have.
fn scenario() -> String {
    format!(
        r#"{{ "name": "hostile", "shows": "s{LINE}", "nodes": 3, "steps": [{{ "note": "c{LINE}" }},
            {{ "until": {{ "that": "single_leader" }} }}, {{ "propose": "p{HARM}" }},
            {{ "call": {{ "get": "k{HARM}" }} }}, {{ "assert": "no_leader" }}],
            "end": {{ "stop": "e{LINE}" }} }}"#
    )
}

#[test]
#[ignore = "slow"]
fn no_command_prints_control_characters_from_files() {
    let folder = folder("files");
    let file = |name: &str| folder.join(name);
    let word = |name: &str| file(name).to_str().expect("a plain path").to_string();
    let scenario = write(&file("scenario.json"), &scenario());
    let trace = word("t.ndjson");
    let capsules = word("capsules");
    let results = word("results.ndjson");
    let library = word("library");
    std::fs::create_dir_all(&library).expect("it can be made");
    write(&file("library/one.json"), &self::scenario());
    let wrong = write(&file("wrong.json"), &format!(r#"{{ "name": "x", "steps": [{{ "w{HARM}": 1 }}] }}"#));
    let bad = write(&file("bad.ndjson"), &format!("{{\"w{HARM}\": \"{HARM}\"}}\n"));
    let raw = write(&file("raw.txt"), &format!("{RAW} not a log\n{RAW}\n"));

    let (code, _) = prints_text(&["run", &scenario, "--trace", &trace]);
    let is_valid = code == 1;
    assert!(is_valid, "the scenario fails, but it is valid");
    prints_text(&["run", &scenario, "--view", "full"]);
    prints_text(&["run", &scenario, "--seeds", "0..2"]);
    prints_text(&["run", &library]);
    prints_text(&[
        "fuzz",
        &scenario,
        "--runs",
        "2",
        "--github",
        "--results",
        &results,
        "--capsules",
        &capsules,
    ]);
    prints_text(&["merge", &results, "--no-capsule"]);
    prints_text(&["replay", "1", "--scenario", &scenario]);
    prints_text(&["replay", "1", "--scenario", &scenario, "--digest", "0000000000000000"]);
    prints_text(&["shrink", &scenario]);
    prints_text(&["debug", &scenario]);
    prints_text(&["validate", &scenario, &library]);
    prints_text(&["list", &library]);
    for format in ["table", "timeline", "mermaid", "shiviz", "chrome", "json", "state", "svg", "logs", "html"]
    {
        prints_text(&["show", &trace, "--format", format]);
    }
    prints_text(&["diff", &trace, &trace]);

    let capsule = std::fs::read_dir(&capsules).expect("a capsule was written").find_map(|entry| {
        let path = entry.expect("it can be read").path();
        path.extension().is_some_and(|kind| kind == "json").then(|| path.to_str().expect("plain").to_string())
    });
    let capsule = capsule.expect("a capsule was written");
    let content = std::fs::read_to_string(&capsule).expect("it can be read");
    let mut files = vec![capsule.clone(), wrong, bad, raw];
    // Harm in each text of the capsule in turn.
    for (place, field) in
        ["\"digest\": \"", "\"what\": \"", "\"tool_version\": \"", "\"signature\": \""].iter().enumerate()
    {
        let changed = content.replacen(field, &format!("{field}{HARM}"), 1);
        assert_ne!(changed, content, "{field}");
        files.push(write(&file(&format!("capsule{place}.json")), &changed));
    }
    for file in &files {
        for command in [
            "replay",
            "explain",
            "regress",
            "debug",
            "run",
            "shrink",
            "validate",
            "merge",
            "show",
            "check-events",
            "import",
            "check-history",
        ] {
            prints_text(&[command, file]);
        }
        prints_text(&["diff", file, &trace]);
        prints_text(&["fuzz", file, "--runs", "1", "--no-capsule"]);
    }
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn paths_are_printed_as_text_and_their_replay_lines_work() {
    let folder = folder("paths");
    let path = folder.join("evil\u{1b}[31m\nFORGED\u{202e}.json");
    let scenario = write(&path, r#"{ "name": "fine", "nodes": 3, "steps": [{ "sleep": "1s" }] }"#);
    let (code, printed) = prints_text(&["run", &scenario, "--view", "none"]);
    assert_eq!(code, 0, "{printed}");
    let line = printed.lines().find_map(|line| line.strip_prefix("replay: ")).expect("a replay line");
    if !test_host::lacks("bash") {
        let output = std::process::Command::new("bash").args(["-c", line]).output().expect("bash starts");
        assert_eq!(output.status.code(), Some(0), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    }
    for command in
        ["validate", "show", "check-events", "replay", "regress", "merge", "check-history", "import"]
    {
        prints_text(&[command, &scenario]);
        prints_text(&[command, &format!("{scenario}.not_there")]);
    }
}
