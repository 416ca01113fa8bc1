//! `seaworthy import` and `seaworthy check-events` on the log of another implementation.

mod libraries;
mod zero_values;

use crate::support::{program, root, text};
use seaworthy_checker::oracles::Judge;
use serde_json::Value;
use std::path::PathBuf;
use std::process::Output;

/// A log of a test run of another Raft, the first file that this project checked.
const LOG: &str = "tests/it/logs/leader-disconnect-reconnect-5.txt";
const LEADERS: &str =
    "node 2 leads term 1 from 171.722ms to 631.061ms; node 3 leads term 2 from 485.981ms to 918.550ms";

fn temporary(name: &str, bytes: &[u8]) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, bytes).expect("the file can be written");
    path
}

fn seaworthy(arguments: &[&str]) -> Output {
    program().args(arguments).output().expect("the program starts")
}

fn log() -> Vec<String> {
    let log = std::fs::read_to_string(root().join(LOG)).expect("the file exists");
    log.lines().map(ToString::to_string).collect()
}

/// Imports a log and checks its events. Returns the exit code and output of `check-events`, and the messages
/// of `import`.
#[track_caller]
fn import_and_judge(name: &str, log: &str) -> (Option<i32>, String, String) {
    let path = temporary(&format!("{name}.txt"), log.as_bytes());
    let out = path.with_extension("ndjson");
    let path = path.to_str().expect("the path is UTF-8");
    let out = out.to_str().expect("the path is UTF-8");
    let imported = seaworthy(&["import", path, "--output", out]);
    let messages = text(&imported.stderr);
    assert_eq!(imported.status.code(), Some(0), "{messages}");
    assert_eq!(text(&imported.stdout), "");
    let judged = seaworthy(&["check-events", out]);
    assert_eq!(text(&judged.stderr), "");
    (judged.status.code(), text(&judged.stdout), messages)
}

/// Draws such a log as a table: a row for each line, with sentences wrapped after 30 characters.
fn table(log: &[String]) -> String {
    const WIDTH: usize = 30;
    let rule = |ends: [&str; 3]| {
        let columns = vec!["─".repeat(WIDTH + 2); 5].join(ends[1]);
        format!("{}{}{}{columns}{}\n", ends[0], "─".repeat(17), ends[1], ends[2])
    };
    let row = |time: &str, cells: [&str; 5]| {
        let cells = cells.map(|cell| format!(" {cell:WIDTH$} ")).join("│");
        format!("│ {time:15} │{cells}│\n")
    };
    let mut drawn = "PASS TestTable map[0:true] ; entries: 341\n".to_string();
    drawn += &rule(["┌", "┬", "┐"]);
    drawn += &row("TIME", ["0", "1", "2", "3", "4"]);
    for line in log {
        let Some((time, rest)) = line.split_once(" [") else { continue };
        let (node, sentence) = rest.split_once("] ").expect("a node and a sentence");
        drawn += &rule(["├", "┼", "┤"]);
        let letters: Vec<char> = sentence.chars().collect();
        for (index, part) in letters.chunks(WIDTH).enumerate() {
            let part: String = part.iter().collect();
            let mut cells = [""; 5];
            cells[node.parse::<usize>().expect("a number")] = &part;
            drawn += &row(if index == 0 { time } else { "" }, cells);
        }
        drawn += &row("", [""; 5]);
    }
    drawn + &rule(["└", "┴", "┘"])
}

#[test]
fn a_correct_log_passes_and_its_leaders_are_listed() {
    let (code, out, messages) = import_and_judge("reference", &log().join("\n"));
    assert_eq!(code, Some(0), "{out}");
    assert_eq!(messages, format!("294 events from 5 nodes: {LEADERS}\n"));
    assert!(out.starts_with("PASS "), "{out}");
    assert!(out.contains(&format!("\n  leaders: {LEADERS}\n")), "{out}");
    assert!(out.contains("checked: election_safety 2, durable_vote 24, log_matching"), "{out}");
    assert!(
        out.contains(
            "not checked: state_machine_safety (needs apply), message_sanity (the header sets sends_are_late)"
        ),
        "{out}"
    );
}

#[test]
fn a_log_drawn_as_a_table_gives_the_same_events() {
    let without_lines = |bytes: &[u8]| {
        let mut events: Vec<Value> =
            text(bytes).lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
        events[0]["name"] = Value::Null;
        events[0]["log"] = Value::Null;
        for event in events.iter_mut() {
            event["line"] = Value::Null;
        }
        events
    };
    let drawn = temporary("drawn.txt", table(&log()).as_bytes());
    let of_table = seaworthy(&["import", drawn.to_str().expect("the path is UTF-8")]);
    assert_eq!(of_table.status.code(), Some(0), "{}", text(&of_table.stderr));
    let of_lines = seaworthy(&["import", LOG]);
    assert_eq!(without_lines(&of_table.stdout), without_lines(&of_lines.stdout));
    assert!(text(&of_table.stderr).contains(LEADERS));
    // The line number of an event is that of the first line of its row.
    assert!(text(&of_table.stdout).contains(r#""event":"role","line":40,"node":"2","role":"candidate""#));
}

/// Replaces a word in a line of the log, and expects this violation at that line.
#[track_caller]
fn change_line(line: usize, from: &str, to: &str, property: &str, what: &str) {
    let mut log = log();
    let changed = &mut log[line - 1];
    assert!(changed.contains(from), "{changed}");
    *changed = changed.replacen(from, to, 1);
    let name = format!("changed-{line}");
    let (code, out, _) = import_and_judge(&name, &log.join("\n"));
    assert_eq!(code, Some(1), "{out}");
    let violation = out.lines().nth(1).expect("a violation");
    assert!(violation.contains(&format!("{property} is violated at line ")), "{out}");
    assert!(violation.contains(&format!("(line {line} of \"{name}.txt\")")), "{out}");
    assert!(violation.contains(what), "{out}");
}

#[test]
fn a_second_leader_in_a_term_is_reported_at_its_line() {
    change_line(
        135,
        "term=2",
        "term=1",
        "election_safety",
        "term 1 has two leaders: node 2 (since 171.722ms) and node 3",
    );
}

#[test]
fn a_second_vote_in_a_term_is_reported_at_its_line() {
    let what = "node 3 voted for node 3 in term 1, but had already granted its vote to node 2";
    change_line(116, "currentTerm=2", "currentTerm=1", "durable_vote", what);
    // The node logs a vote for another candidate.
    let what = "node 4 voted for node 1 in term 1, but had already granted its vote to node 2";
    change_line(122, "votedFor=2", "votedFor=1", "durable_vote", what);
}

#[test]
fn an_inserted_second_vote_is_reported_at_its_line() {
    let mut log = log();
    let request = "RequestVote: {Term:1 CandidateId:4 LastLogIndex:0 LastLogTerm:0}";
    log.insert(
        48,
        format!("19:13:08.958113 [0] {request} [currentTerm=1, votedFor=2, log index/term=(0, 0)]"),
    );
    log.insert(49, "19:13:08.958114 [0] RequestVote reply: &{Term:1 VoteGranted:true}".to_string());
    let (code, out, _) = import_and_judge("twice", &log.join("\n"));
    assert_eq!(code, Some(1));
    assert!(
        out.contains("durable_vote is violated at line 45 (line 50 of \"twice.txt\"), at 174.075ms"),
        "{out}"
    );
    assert!(
        out.contains("node 0 voted for node 4 in term 1, but had already granted its vote to node 2"),
        "{out}"
    );
}

#[test]
fn other_violations_are_reported_at_their_lines() {
    let what = "node 3 became leader of term 3 with the vote of no node (0 of 5 voters)";
    change_line(135, "term=2", "term=3", "election_safety", what);
    change_line(
        142,
        "term=2",
        "term=0",
        "monotonic_durable_term",
        "the disk of node 0 went back from term 1 to term 0",
    );
    let what = "node 2 committed index 1, but its log ends at index 0";
    change_line(50, "commitIndex := 0", "commitIndex := 1", "commit_legality", what);
}

#[test]
fn conflicting_logs_and_a_decreasing_commit_index_are_reported() {
    let mut conflict = log();
    conflict[19] = conflict[19].replace("log=[]", "log=[{x 1}]");
    conflict[44] = conflict[44].replace("log=[]", "log=[{Command:y Term:1}]");
    let (code, out, _) = import_and_judge("conflict", &conflict.join("\n"));
    assert_eq!(code, Some(1));
    let violation = out
        .lines()
        .find(|line| line.contains("node 0 and node 3 both have index 1 of term 1"))
        .expect("a violation");
    assert!(
        violation.contains("log_matching is violated at line") && violation.contains("(line 45 of"),
        "{out}"
    );

    let mut back = log();
    back[49] = back[49].replace("commitIndex := 0", "commitIndex := 1");
    let (_, out, _) = import_and_judge("back", &back.join("\n"));
    let violation =
        out.lines().find(|line| line.contains("node 2 lowered its commit index from index 1 to index 0"));
    assert!(
        violation.is_some_and(|line| line.contains("note commit_decreased") && line.contains("at line")),
        "{out}"
    );
}

#[test]
#[ignore = "slow"]
fn invalid_logs_are_refused_with_a_position() {
    let long = format!("19:13:08.7 [0] {}", "x".repeat(10 << 20));
    let drawn = table(&log()[..4]);
    let both = drawn.replacen(
        "│ listening at [::]:35337        │                                │",
        "│ listening │ too │",
        1,
    );
    let cut: String = drawn.lines().map(|line| line.chars().take(60).collect::<String>() + "\n").collect();
    let cases: [(&str, &[u8], &str); 9] = [
        ("empty", b"", "line 1, column 1: no line in which a node says anything"),
        ("nothing", b"PASS\nok  raft 0.9s\n", "no line in which a node says anything"),
        ("long", long.as_bytes(), "line 1, column 1: longer than 65536 bytes"),
        ("many", b"19:13:08.7 [5000] becomes Dead\n", "line 1, column 1: node 5000, expected less than 1024"),
        ("huge", b"19:13:08.7 [99999999999999999999] becomes Dead\n", "node 65535, expected less than 1024"),
        ("back", b"19:13:08.7 [0] a\n19:12:08.7 [0] b\n", "line 2, column 1: time goes back by 60000 ms"),
        ("bytes", b"\n\xff\xfe", "line 2, column 1: byte 0xff is not UTF-8"),
        ("two", both.as_bytes(), "two nodes in one row of the table"),
        ("cut", cut.as_bytes(), "line 3, column 1: a row of the table that does not end in"),
    ];

    for (name, bytes, expected) in cases {
        let path = temporary(&format!("log-{name}.txt"), bytes);
        let output = seaworthy(&["import", path.to_str().expect("the path is UTF-8")]);
        let error = text(&output.stderr);
        assert_eq!((output.status.code(), output.stdout.len()), (Some(3), 0), "{name}: {error}");
        assert!(error.contains(expected), "{name}: {error}");
    }

    let two = b"=== RUN   TestA\n00:00:00.1 [0] x\n=== RUN   TestB\n00:00:00.1 [0] becomes Dead\n";
    let path = temporary("two-tests.txt", two);
    let path = path.to_str().expect("the path is UTF-8");
    let output = seaworthy(&["import", path]);
    assert!(
        text(&output.stderr).contains("2 tests, expected one to be named by --test: \"TestA\", \"TestB\"")
    );
    let output = seaworthy(&["import", path, "--test", "TestB"]);
    assert!(text(&output.stdout).contains(r#""event":"crash","line":4"#), "{}", text(&output.stdout));
    let output = seaworthy(&["import", path, "--test", "TestC"]);
    assert!(text(&output.stderr).contains("no test \"TestC\" in which a node says anything"));
}

/// Returns the first block in the documentation of `check-events` that begins with this line.
fn block(first_line: &str) -> String {
    let page = std::fs::read_to_string(root().join("docs/formats.md")).expect("the file exists");
    let after = page.split(first_line).nth(1).expect("the block exists");
    after.split("```").next().expect("the block has text").trim_start().to_string()
}

#[test]
fn the_example_in_the_documentation_passes_as_shown() {
    let path = temporary("run.ndjson", block("```ndjson").as_bytes());
    let output = program()
        .current_dir(path.parent().expect("the file has a parent"))
        .args(["check-events", "run.ndjson"])
        .output()
        .expect("the program starts");
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let out = text(&output.stdout);
    let shown = block("```text");
    assert_eq!(out.lines().count(), shown.lines().count(), "{out}");
    for (line, expected) in out.lines().zip(shown.lines()) {
        let expected = expected.trim_end_matches("...");
        assert!(line.starts_with(expected), "{line}\n{expected}");
    }
}

#[test]
#[ignore = "slow"]
fn checked_events_can_be_shown_in_every_view() {
    let events = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("views.ndjson");
    let trace = events.with_extension("trace");
    let events = events.to_str().expect("the path is UTF-8");
    let trace = trace.to_str().expect("the path is UTF-8");
    assert_eq!(seaworthy(&["import", LOG, "--output", events]).status.code(), Some(0));
    let judged = seaworthy(&["check-events", events, "--trace", trace, "--view", "table", "--width", "150"]);
    let drawn = text(&judged.stdout);
    assert_eq!(judged.status.code(), Some(0), "{}", text(&judged.stderr));
    assert!(drawn.contains("becomes leader in term 1") && drawn.contains("isolate node 2"), "{drawn}");
    let shown = seaworthy(&["show", trace, "--view", "table", "--width", "150"]);
    assert!(
        text(&shown.stdout).starts_with(&drawn[..drawn.rfind("PASS ").expect("a verdict")]),
        "the same table"
    );
    for format in ["mermaid", "shiviz", "chrome", "json", "html"] {
        let shown = seaworthy(&["show", trace, "--format", format]);
        assert_eq!(shown.status.code(), Some(0), "{format}: {}", text(&shown.stderr));
        assert!(shown.stdout.len() > 1_000, "{format}");
    }
    let document = seaworthy(&["check-events", events, "--format", "json"]);
    let document: Value = serde_json::from_slice(&document.stdout).expect("a document");
    assert_eq!(document["verdict"], "PASS");
    assert_eq!(document["reigns"][0]["leader"], "2");
    assert_eq!(document["reigns"][1]["from_ns"], 485_981_000);
    assert_eq!(document["properties"].as_array().expect("a list").len(), Judge::SAFETY.len());
    assert_eq!(seaworthy(&["check-events", events, "--trace", "/no/such/folder/t"]).status.code(), Some(3));
}
