//! Files as Windows, editors, terminals and build servers save them: each command reads them, or says what is
//! wrong.

use crate::support::{program, text};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Stdio;

const EVENTS: &str = r#"{"format":"seaworthy-events","version":1,"nodes":["œst","b","c"],"tells":["role","vote"]}
{"at":1,"node":"b","event":"role","role":"candidate","term":1}
{"at":2,"node":"œst","event":"vote","term":1,"for":"b"}
{"at":3,"node":"b","event":"role","role":"leader","term":1}
"#;
const LOG: &str = "=== RUN   TestÉlection
17:06:31.407632 [0] listening at 127.0.0.1:44927
17:06:31.408077 [1] listening at 127.0.0.1:40215
17:06:31.408170 [2] listening at 127.0.0.1:42203
17:06:31.609541 [1] becomes Candidate (currentTerm=1); log=[]
17:06:31.612633 [2] RequestVote: {Term:1 CandidateId:1 LastLogIndex:0 LastLogTerm:0} \
    [currentTerm=0, votedFor=-1]
17:06:31.612715 [2] becomes Follower with term=1; log=[]
17:06:31.612740 [2] RequestVote reply: &{Term:1 VoteGranted:true}
17:06:31.613115 [1] becomes Leader; term=1, log=[]
";
const HISTORY: &str = r#"{"process":0,"type":"invoke","op":"put","key":"é","value":"1"}
{"process":0,"type":"ok","op":"put","key":"é"}
{"process":1,"type":"invoke","op":"get","key":"é"}
{"process":1,"type":"ok","op":"get","key":"é","value":"1"}
"#;
const SCENARIO: &str = r#"// A comment ends with its line.
{ "name": "plain", "shows": "société", "nodes": 3, "steps": [{ "sleep": "1s" }] }
"#;

/// Saves a file in a directory of this test, so that its name is the same for each form.
fn save(form: &str, name: &str, bytes: &[u8]) -> PathBuf {
    let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("text_files").join(form);
    std::fs::create_dir_all(&directory).expect("the directory can be made");
    std::fs::write(directory.join(name), bytes).expect("the file can be written");
    directory
}

/// Returns the exit code and output of the program in a directory.
fn run(directory: &Path, arguments: &[&str], input: &[u8]) -> (Option<i32>, String, String) {
    let mut command = program();
    command.current_dir(directory).args(arguments);
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    // The program may exit before it has read everything.
    let _ = child.stdin.take().expect("standard input is piped").write_all(input);
    let output = child.wait_with_output().expect("the program exits");
    (output.status.code(), text(&output.stdout), text(&output.stderr))
}

fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(to_bytes).collect()
}

/// Returns the forms in which any text may be saved.
fn encodings(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let marked = format!("\u{feff}{text}");
    vec![
        ("mark", marked.clone().into_bytes()),
        ("utf16le", utf16(&marked, u16::to_le_bytes)),
        ("utf16be", utf16(&marked, u16::to_be_bytes)),
        ("crlf", text.replace('\n', "\r\n").into_bytes()),
        ("utf16-crlf", utf16(&marked.replace('\n', "\r\n"), u16::to_le_bytes)),
        ("end", text.trim_end().as_bytes().to_vec()),
    ]
}

/// Returns further forms for files of lines. All keep the line numbers.
fn additions(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let each = |add: &dyn Fn(usize, &str) -> String| {
        text.lines()
            .enumerate()
            .map(|(number, line)| add(number, line) + "\n")
            .collect::<String>()
            .into_bytes()
    };
    let time = |number: usize| format!("2024-01-01T00:00:{number:02}.0000000Z");
    vec![
        ("blank-end", format!("{text}\n  \n\r\n").into_bytes()),
        ("colour", each(&|_, line| format!("\u{1b}[32m{line}\u{1b}[0m"))),
        ("github", each(&|number, line| format!("{} {line}", time(number)))),
        ("gh", each(&|number, line| format!("build\tRun tests\t\u{feff}{} {line}", time(number)))),
        ("gitlab", each(&|number, line| format!("{} 01O {line}", time(number)))),
        ("jenkins", each(&|number, line| format!("[2024-01-01T00:00:{number:02}.123Z] {line}"))),
        ("zone", each(&|number, line| format!("2024-01-01T00:00:{number:02}+01:00 {line}"))),
    ]
}

/// Expects the same result for each form of a file, as a file and through a pipe.
#[track_caller]
fn same(name: &str, content: &str, forms: Vec<(&str, Vec<u8>)>, arguments: &[&str]) {
    let plain = run(&save("plain", name, content.as_bytes()), arguments, b"");
    assert_eq!(plain.0, Some(0), "{}{}", plain.1, plain.2);
    for (form, bytes) in forms {
        assert_eq!(run(&save(form, name, &bytes), arguments, b""), plain, "{arguments:?}, {form}");
    }
}

#[test]
#[ignore = "slow"]
fn files_of_lines_are_read_in_every_form() {
    let both = |text: &str| [encodings(text), additions(text)].concat();
    same("events.ndjson", EVENTS, both(EVENTS), &["check-events", "events.ndjson"]);
    same("go.log", LOG, both(LOG), &["import", "go.log"]);
    same("history.ndjson", HISTORY, both(HISTORY), &["check-history", "history.ndjson"]);
}

#[test]
#[ignore = "slow"]
fn documents_are_read_in_every_encoding() {
    let forms = || encodings(SCENARIO);
    same("scenario.json", SCENARIO, forms(), &["run", "scenario.json"]);
    same("scenario.json", SCENARIO, forms(), &["validate", "scenario.json"]);
    same("scenario.json", SCENARIO, forms(), &["replay", "1", "--scenario", "scenario.json"]);
    same("scenario.json", SCENARIO, forms(), &["debug", "scenario.json"]);
}

#[test]
#[ignore = "slow"]
fn traces_are_read_in_every_form() {
    let directory = save("plain", "traced.json", SCENARIO.as_bytes());
    let (code, _, error) = run(&directory, &["run", "traced.json", "--trace", "trace.ndjson"], b"");
    assert_eq!(code, Some(0), "{error}");
    let trace = std::fs::read_to_string(directory.join("trace.ndjson")).expect("the trace is there");
    let forms = || [encodings(&trace), additions(&trace)].concat();
    same("trace.ndjson", &trace, forms(), &["show", "trace.ndjson", "--to", "40"]);
    same("trace.ndjson", &trace, forms(), &["diff", "trace.ndjson", "trace.ndjson"]);
}

#[test]
#[ignore = "slow"]
fn results_are_merged_in_every_encoding() {
    let directory = save("plain", "results.ndjson", b"");
    let arguments = ["fuzz", "--runs", "20", "--seed", "1", "--results", "results.ndjson"];
    let (code, _, error) = run(&directory, &arguments, b"");
    assert_eq!(code, Some(0), "{error}");
    let results = std::fs::read_to_string(directory.join("results.ndjson")).expect("the results are there");
    same("results.ndjson", &results, encodings(&results), &["merge", "results.ndjson"]);
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn capsules_are_replayed_in_every_encoding() {
    let path = crate::support::root().join("tests/capsules/commit_legality-7361a9772ec721a2.json");
    let capsule = std::fs::read_to_string(path).expect("the capsule is there");
    same("capsule.json", &capsule, encodings(&capsule), &["regress", "capsule.json"]);
}

#[test]
#[ignore = "slow"]
fn standard_input_is_read_in_every_form() {
    let directory = save("plain", "scenario.json", SCENARIO.as_bytes());
    for (command, content) in [("check-events", EVENTS), ("import", LOG), ("check-history", HISTORY)] {
        let plain = run(&directory, &[command, "-"], content.as_bytes());
        assert_eq!(plain.0, Some(0), "{}", plain.2);
        for (form, bytes) in [encodings(content), additions(content)].concat() {
            assert_eq!(run(&directory, &[command, "-"], &bytes), plain, "{command}, {form}");
        }
    }
    let commands = "step 3\nwhere\n";
    let plain = run(&directory, &["debug", "scenario.json"], commands.as_bytes());
    for (form, bytes) in encodings(commands) {
        assert_eq!(run(&directory, &["debug", "scenario.json"], &bytes), plain, "debug, {form}");
    }
}

#[test]
#[ignore = "slow"]
fn other_encodings_are_reported_with_a_position() {
    let latin =
        |text: &str| text.chars().map(|c| u8::try_from(u32::from(c)).unwrap_or(b'?')).collect::<Vec<u8>>();
    let cases: [(&str, &[u8], &str); 8] = [
        ("gzip", b"\x1f\x8b\x08\0\0\0", "line 1, column 2: byte 0x8b is not UTF-8: expected text in UTF-8"),
        ("utf32", b"\xff\xfe\0\0{\0\0\0", "line 1, column 1: found the control character U+0000"),
        ("utf16le-without-mark", b"{\0}\0", "line 1, column 2: found the control character U+0000"),
        ("utf16be-without-mark", b"\0{\0}", "line 1, column 1: found the control character U+0000"),
        ("cr", b"{\r}\r", "line 1, column 3: no line feed follows the carriage return"),
        ("latin", &latin("\n{\"é\": 1}"), "line 2, column 3: byte 0xe9 is not UTF-8"),
        (
            "latin-end",
            &latin("\n{} é"),
            "line 2, column 4: ends within a character: the file is cut off or not UTF-8",
        ),
        ("half", b"\xff\xfe{\0\0\xdc}\0", "line 1, column 2: found invalid UTF-16"),
    ];

    for (form, bytes, expected) in cases {
        let directory = save(form, "file.json", bytes);
        for command in
            ["check-events", "import", "check-history", "show", "replay", "regress", "run", "debug", "merge"]
        {
            // Traces and results may be cut off.
            if form == "latin-end" && matches!(command, "show" | "merge") {
                continue;
            }
            let (code, out, error) = run(&directory, &[command, "file.json"], b"");
            assert_eq!(code, Some(3), "{command}, {form}: {out}{error}");
            assert!(
                format!("{out}{error}").contains(&format!("file.json: {expected}")),
                "{command}: {out}{error}"
            );
        }
    }
}
