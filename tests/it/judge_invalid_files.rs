//! Invalid event files: `check-events` refuses each with a short, clear error.

use crate::support::{not_found, program, text};
use std::io::Write;
use std::process::{Output, Stdio};

const HEADER: &str = concat!(
    r#"{"format":"seaworthy-events","version":1,"nodes":["a","b"],"#,
    r#""tells":["boot","role","term","append","apply","send","receive","config"]}"#
);
const BOOT: &str = r#"{"at":5,"node":"a","event":"boot"}"#;

/// Runs `check-events` on these bytes through a pipe.
fn judge(bytes: &[u8]) -> Output {
    let mut child = program()
        .args(["check-events", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut input = child.stdin.take().expect("standard input is piped");
    // The program may exit before it has read everything.
    let _ = input.write_all(bytes);
    drop(input);
    child.wait_with_output().expect("the program exits")
}

/// Expects a short error without control characters that contains `expected`.
#[track_caller]
fn refused(bytes: &[u8], expected: &str) {
    let output = judge(bytes);
    let error = text(&output.stderr);
    assert_eq!((output.status.code(), text(&output.stdout).as_str()), (Some(3), ""), "{error}");
    assert!(error.contains(expected), "{expected:?} is not in {error}");
    assert!(error.starts_with("error: standard input: line "), "{error}");
    assert!(error.len() < 700 && !error.contains("panicked"), "{error}");
    assert!(error.chars().all(|c| c == '\n' || !c.is_control()), "{error:?}");
}

/// Expects an error about an event after the header and the boot of `a`.
#[track_caller]
fn refused_event(event: &str, expected: &str) {
    refused(format!("{HEADER}\n{BOOT}\n{event}\n").as_bytes(), &format!("line 3, column {expected}"));
}

/// Expects an error about the header after replacing `from` by `to`.
#[track_caller]
fn refused_header(from: &str, to: &str, expected: &str) {
    assert!(HEADER.contains(from));
    refused(HEADER.replace(from, to).as_bytes(), &format!("line 1, column {expected}"));
}

#[test]
fn other_files_are_refused() {
    refused(b"", "line 1, column 1: an empty file, expected a header");
    refused(b"\n\n  \n", "an empty file, expected a header");
    refused(b"\0\0\0\0", "line 1, column 1: found the control character U+0000");
    refused(b"<html><script>alert(1)</script>", "line 1, column 1: found `<`: expected an object");
    refused(b"```json\n{}\n```", "line 1, column 1: found a Markdown fence");
    refused(b"[1,2]", "found `[`: expected an object");
    refused(&HEADER.as_bytes()[..60], "line 1, column 60: found a text without an end");
    let nested = "[".repeat(60_000);
    refused(format!("{{\"format\":{nested}").as_bytes(), "found the end of the line");
}

#[test]
fn invalid_headers_are_refused() {
    refused_header(
        "seaworthy-events",
        "sim-core-trace",
        "2: `format`: found \"sim-core-trace\", expected \"seaworthy-events\"",
    );
    refused_header(r#""version":1"#, r#""version":2"#, "30: `version`: found 2: this program reads 1");
    refused_header(
        r#""version":1"#,
        r#""version":"1""#,
        "30: `version`: found \"1\", expected a whole number",
    );
    refused_header(r#""version":1,"#, "", "1: `version`: missing");

    refused_header(r#"["a","b"]"#, "[]", "42: `nodes`: 0 nodes, expected 1 to 1024");
    refused_header(r#"["a","b"]"#, r#"["a","a"]"#, "42: `nodes`: two nodes are called \"a\"");
    refused_header(r#"["a","b"]"#, r#"["a",""]"#, "42: `nodes`: the name \"\" of a node, expected 1 to 64");
    refused_header(r#"["a","b"]"#, "[1,2]", "42: `nodes`: found 1 in the list, expected a list of texts");
    refused_header(r#"["a","b"]"#, r#"{"a":"b"}"#, "42: `nodes`: found an object, expected a list of texts");
    let many: Vec<String> = (0..1_025).map(|name| format!("\"{name}\"")).collect();
    refused_header(
        r#"["a","b"]"#,
        &format!("[{}]", many.join(",")),
        "42: `nodes`: 1025 nodes, expected 1 to 1024",
    );
    let long = format!("[\"{}\"]", "x".repeat(60_000));
    refused_header(r#"["a","b"]"#, &long, "42: `nodes`: the name \"xxx");

    refused_header(
        r#""boot""#,
        r#""reboot""#,
        "60: `tells`: found \"reboot\", expected kinds of events: boot, crash",
    );
    refused_header(
        r#""version""#,
        r#""unit":"min","version""#,
        "30: `unit`: found \"min\", expected one of ns, us, ms, s",
    );
    refused_header(r#""version""#, r#""voters":["c"],"version""#, "30: `voters`: there is no node \"c\"");
    refused_header(
        r#""version""#,
        r#""node":[],"version""#,
        "30: `node`: unknown field, expected one of format, version, nodes",
    );
}

#[test]
fn long_lines_are_refused() {
    let long =
        format!("{HEADER}\n{BOOT}\n{{\"at\":6,\"node\":\"a\",\"event\":\"{}\"}}\n", "x".repeat(10 << 20));
    refused(long.as_bytes(), "line 3, column 1: longer than 65536 bytes");
    refused("x".repeat(10 << 20).as_bytes(), "line 1, column 1: longer than 65536 bytes");
}

#[test]
fn invalid_times_and_numbers_are_refused() {
    let role = |at: &str, term: &str| {
        format!(r#"{{"at":{at},"node":"a","event":"role","role":"leader","term":{term}}}"#)
    };

    refused_event(&role("-1", "1"), "2: `at`: found -1, expected a whole number of ns from 0 to ");
    refused_event(&role("1.5", "1"), "2: `at`: found 1.5, expected a whole number of ns");
    refused_event(
        &role("1e3", "1"),
        "2: `at`: found 1e3 (write it without an exponent), expected a whole number of ns",
    );
    refused_event(&role("\"6\"", "1"), "2: `at`: found \"6\", expected a whole number of ns");
    refused_event(&role("18446744073709551615", "1"), "2: `at`: found 18446744073709551615, expected");
    refused_event(&role("99999999999999999999999", "1"), "2: `at`: found ");
    refused_event(&role("4", "1"), "2: `at`: time goes back from 0.000000005s on line 2 to 0.000000004s");

    refused_event(
        &role("6", "-1"),
        "51: `term`: found -1, expected a whole number from 0 to 9007199254740991",
    );
    refused_event(
        &role("6", "9007199254740992"),
        "51: `term`: found 9007199254740992, expected a whole number",
    );
    refused_event(&role("6", "null"), "51: `term`: missing, expected a whole number");

    let late = HEADER.replace(r#""version""#, r#""unit":"s","version""#);
    let event = role("9223372037", "1");
    refused(
        format!("{late}\n{event}").as_bytes(),
        "`at`: found 9223372037, expected a whole number of s from 0 to 9223372036",
    );
}

#[test]
fn invalid_events_are_refused() {
    refused_event(
        r#"{"at":6,"node":"a","event":"rôle"}"#,
        "20: `event`: found \"rôle\", expected one of boot, crash",
    );
    refused_event(
        r#"{"at":6,"node":"a","event":"crash"}"#,
        "20: `event`: found \"crash\", which the header does not list",
    );

    refused_event(r#"{"at":6,"node":"c","event":"boot"}"#, "9: `node`: there is no node \"c\" in the header");
    refused_event(r#"{"at":6,"event":"boot"}"#, "1: `node`: missing, expected the name of a node");
    refused_event(
        r#"{"at":6,"node":"a","event":"boot","trem":1}"#,
        "35: `trem`: unknown field, expected one of event, at, node, line",
    );
    refused_event(r#"{"at":6,"node":"a","event":"term","term":1,"term":2}"#, "44: `term` appears twice");
    refused_event(
        r#"{"at":6,"node":"a","event":"append","index":0,"term":1,"command":""}"#,
        "37: `index`: found 0, expected a whole number from 1",
    );
    refused_event(
        r#"{"at":6,"node":"a","event":"append","index":1,"term":1}"#,
        "1: `command`: missing, expected a text",
    );
    refused_event(
        r#"{"at":6,"node":"a","event":"config","index":0,"voters":["a","b","a"]}"#,
        "47: `voters`: \"a\" appears twice",
    );

    // Another field has the value `role`.
    refused_event(
        r#"{"at":6,"node":"a","event":"role","role":"boss","term":1}"#,
        "35: `role`: found \"boss\", expected one of follower",
    );
    refused_event(
        r#"{"at":6,"node":"a","event":"role","role":"leader""#,
        "50: found the end of the line: expected a comma or the closing brace",
    );
    refused_event(&format!("{BOOT}{BOOT}"), "35: found `{`: expected the end of the line");
}

#[test]
fn impossible_events_are_refused() {
    refused_event(
        r#"{"at":6,"node":"b","event":"term","term":1}"#,
        "20: `event`: \"b\" does not run here, expected a `boot`",
    );

    let message = |event: &str, rest: &str| {
        format!(r#"{{"at":6,"node":"a","event":"{event}",{rest},"message":"TimeoutNow","term":1}}"#)
    };
    let received = message("receive", r#""from":"b","id":7"#);
    refused_event(&received, "49: `id`: message 7 is received before it is sent");
    refused_event(&message("send", r#""to":"a""#), "9: `node`: a node sends nothing to itself");

    // A cycle: each message is sent after the other one is received.
    let to_b = message("send", r#""to":"b","id":8"#);
    let answer = r#"{"at":6,"node":"b","event":"send","to":"a","id":7,"message":"TimeoutNow","term":1}"#;
    let boot = BOOT.replace("\"a\"", "\"b\"");
    refused(
        format!("{HEADER}\n{BOOT}\n{boot}\n{received}\n{to_b}\n{answer}").as_bytes(),
        "line 4, column 49: `id`: message 7",
    );
    refused(
        format!("{HEADER}\n{BOOT}\n{to_b}\n{to_b}").as_bytes(),
        "line 4, column 44: `id`: message 8 was sent before",
    );

    let append = r#"{"at":6,"node":"a","event":"append","index":57,"term":1,"command":"x"}"#;
    refused_event(
        append,
        "37: `index`: found 57, where 1 is next: if the node begins with entries, set `snapshot_index` in \
         `boot`",
    );

    let apply = r#"{"at":6,"node":"a","event":"apply","index":1,"term":1,"command":"x","state":"s"}"#;
    let other = apply.replace(r#","state":"s""#, "");
    let both = format!("{HEADER}\n{BOOT}\n{apply}\n{other}");
    refused(
        both.as_bytes(),
        "line 4, column 1: `state`: not given here, but given on line 3: expected all or none",
    );
}

#[test]
#[ignore = "slow"]
fn names_and_texts_in_events_cannot_control_the_terminal() {
    let names = [
        "</script><script>alert(1)</script>",
        "<img src=x onerror=alert(1)>",
        "\\u001b[2J\\u001b]0;owned\\u0007",
        "\\u202egpj.exe",
        "\\\"}],\\\"verdict\\\":\\\"PASS",
        "a\\nFAIL b",
    ];
    for name in names {
        let header = HEADER.replace(r#"["a","b"]"#, &format!(r#"["a","{name}"]"#));
        // The file has nothing to check, but its names are printed.
        let output = judge(format!("{header}\n{BOOT}\n").as_bytes());
        let out = text(&output.stdout);
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        assert!(out.chars().all(|c| c == '\n' || !c.is_control()) && !out.contains('\u{202e}'), "{out:?}");
        assert!(!out.contains("\nFAIL"), "{out}");
        refused(format!("{header}\n{}", BOOT.replace("\"a\"", &format!("\"{name}!\""))).as_bytes(), "line 2");
        // The text of a panic is printed too.
        let panics = BOOT.replace(r#""boot""#, &format!(r#""panic","text":"{name}""#));
        let output = judge(format!("{}\n{BOOT}\n{panics}", header.replace("config", "panic")).as_bytes());
        assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));
        let out = text(&output.stdout);
        assert!(out.contains("no_panic is violated at line 3"), "{out}");
        assert!(out.chars().all(|c| c == '\n' || !c.is_control()) && !out.contains("\nFAIL b"), "{out:?}");
        refused(header.replace("boot", name).as_bytes(), "`tells`: found");
    }
}

#[test]
fn files_with_nothing_to_check_are_undecided() {
    let header = HEADER.replace(r#""boot","#, "");
    let output = judge(header.replace(r#""append","#, "").as_bytes());
    let out = text(&output.stdout);
    assert_eq!(output.status.code(), Some(6), "{out}");
    assert!(out.starts_with("UNDECIDED standard input  2 nodes, 0 events"), "{out}");
    assert!(out.contains("no event that can be checked: neither a pass nor a violation"), "{out}");
}

#[test]
fn missing_files_and_directories_are_reported() {
    for (path, expected) in [
        ("no/such/file", not_found("no/such/file").as_str()),
        ("src", "this is a directory, expected a file"),
    ] {
        let output = program().args(["check-events", path]).output().expect("the program starts");
        assert_eq!(output.status.code(), Some(3));
        assert!(text(&output.stderr).contains(expected), "{}", text(&output.stderr));
    }
}
