//! Invalid, truncated and impossible traces: every format of `show` refuses them with a clear error, or shows
//! what is there.

use crate::support::{INTERNAL_ERROR, program, text};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::OnceLock;

const FORMATS: [&str; 10] =
    ["table", "mermaid", "shiviz", "chrome", "json", "state", "timeline", "svg", "logs", "html"];

/// Returns a path in a directory for this process.
fn file(name: &str) -> PathBuf {
    let directory =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("show_hostile-{}", std::process::id()));
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    directory.join(name)
}

/// Returns the first lines of a real trace with clients. It is written only once, because tests run in
/// parallel.
fn lines() -> &'static [String] {
    static LINES: OnceLock<Vec<String>> = OnceLock::new();
    LINES.get_or_init(|| {
        let path = file("real.ndjson");
        let arguments = ["run", "scenarios/kv/basic_put_get_single_client.json", "--view", "none", "--trace"];
        let output = program().args(arguments).arg(&path).output().expect("the program starts");
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        let trace = std::fs::read_to_string(&path).expect("the file exists");
        trace.lines().take(400).map(str::to_string).collect()
    })
}

fn show(path: &Path, format: &str) -> Output {
    let output =
        program().arg("show").arg(path).args(["--format", format]).output().expect("the program starts");
    let error = text(&output.stderr);
    assert_ne!(output.status.code(), Some(INTERNAL_ERROR), "{format}: {error}");
    assert!(error.len() < 700 && !error.contains("panicked at"), "{format}: {error}");
    assert!(error.chars().all(|c| c == '\n' || !c.is_control()), "{error:?}");
    output
}

/// Expects an error that contains `expected`, in every format.
#[track_caller]
fn refused(name: &str, bytes: &[u8], expected: &str) {
    let path = file(name);
    std::fs::write(&path, bytes).expect("the file can be written");
    for format in FORMATS {
        let output = show(&path, format);
        let error = text(&output.stderr);
        assert_eq!((output.status.code(), output.stdout.len()), (Some(3), 0), "{name} as {format}: {error}");
        assert!(error.contains(&format!("{name}: {expected}")), "{expected:?} is not in {error}");
        assert!(!error.contains(" at line "), "JSON errors must not have their own line number: {error}");
    }
}

/// Expects output in every format, and returns it.
#[track_caller]
fn show_all(name: &str, trace: &str) -> Vec<String> {
    let path = file(name);
    std::fs::write(&path, trace).expect("the file can be written");
    let one = |format: &&str| {
        let output = show(&path, format);
        assert_eq!(output.status.code(), Some(0), "{name} as {format}: {}", text(&output.stderr));
        text(&output.stdout)
    };
    FORMATS.iter().map(one).collect()
}

/// Returns the beginning of the real trace, followed by these records.
fn with(kept: usize, records: &[&str]) -> String {
    let mut all = lines()[..=kept].to_vec();
    for record in records {
        all.push(format!(r#"{{"n":{},"t":9000000000,"record":{record}}}"#, all.len()));
    }
    all.join("\n") + "\n"
}

#[test]
#[ignore = "slow"]
fn other_files_are_refused() {
    let real = lines();
    let header = &real[0];
    refused("empty.ndjson", b"", "line 1, column 1: an empty file, not a trace");
    refused("packed.ndjson", b"\x1f\x8b\x08\x00\x00\x00", "");
    refused("page.ndjson", b"<html><script>alert(1)</script>", "line 1, column 1: expected value");
    refused(
        "version.ndjson",
        header.replace(r#""schema_version":3"#, r#""schema_version":99"#).as_bytes(),
        "line 1, column 1: schema version 99: this program reads 2 to 3",
    );
    refused(
        "other.ndjson",
        header.replace("sim-core-trace", r"a\u001b[2J").as_bytes(),
        "line 1, column 1: the format is",
    );
    for processes in ["0", "65535", "-1", "1e9"] {
        let wrong = header.replace(r#""processes":3"#, &format!(r#""processes":{processes}"#));
        refused("processes.ndjson", wrong.as_bytes(), "line 1");
    }
    let deep = format!("{{\"about\":{}", "[".repeat(100_000));
    refused("deep.ndjson", deep.as_bytes(), "line 1, column");
    let long = format!(
        "{header}\n{{\"n\":1,\"t\":0,\"record\":{{\"marked\":{{\"text\":\"{}",
        "x".repeat(10_000_000)
    );
    refused("long.ndjson", (long + "\n").as_bytes(), "line 2, column");
}

#[test]
#[ignore = "slow"]
fn invalid_records_are_refused() {
    let real = lines();
    let after_one = |line: &str| format!("{}\n{}\n{line}\n", real[0], real[1]);
    let cases = [
        ("negative", r#"{"n":2,"t":-5,"record":{"marked":{"text":"x"}}}"#, "column 13: invalid value"),
        ("large", r#"{"n":2,"t":99999999999999999999,"record":{"marked":{"text":"x"}}}"#, "column"),
        (
            "again",
            r#"{"n":1,"t":0,"record":{"marked":{"text":"x"}}}"#,
            "column 1: record 1, expected record 2",
        ),
        ("gap", r#"{"n":7,"t":0,"record":{"marked":{"text":"x"}}}"#, "column 1: record 7, expected record 2"),
        ("unknown", r#"{"n":2,"t":0,"record":{"exploded":{"process":0}}}"#, "column 33: unknown variant"),
        ("more", r#"{"n":2,"t":0,"record":{"marked":{"text":"x"}},"x":1}"#, "column"),
        ("half", r#"{"n":2,"t":0,"record":{"mar"#, "column"),
        (
            "end",
            r#"{"end":{"records":9,"digest":"00","about":null}}"#,
            "column 1: the footer counts 9 records, but there are 1",
        ),
    ];
    for (name, line, expected) in cases {
        refused(&format!("{name}.ndjson"), after_one(line).as_bytes(), &format!("line 3, {expected}"));
    }

    let back = format!(
        "{}{}\n",
        with(20, &[r#"{"marked":{"text":"x"}}"#]),
        r#"{"n":22,"t":1,"record":{"marked":{"text":"y"}}}"#
    );
    refused("back.ndjson", back.as_bytes(), "line 23, column 1: time goes back");
}

#[test]
#[ignore = "slow"]
fn truncated_traces_are_shown_up_to_their_end() {
    let real = lines();
    let views = show_all("cut.ndjson", &(real[..300].join("\n") + "\n"));
    assert!(views[0].contains("CUT OFF"), "{}", views[0]);
    let header = show_all("header.ndjson", &real[0]);
    assert!(header[0].contains("CUT OFF"));
}

#[test]
#[ignore = "slow"]
fn an_incomplete_last_line_is_reported_and_ignored() {
    let real = lines();
    let whole = show_all("whole.ndjson", &(real[..300].join("\n") + "\n"));
    let cases = [1, real[300].len() / 2, real[300].len() - 1];
    for (place, length) in cases.into_iter().enumerate() {
        let name = format!("torn{place}.ndjson");
        assert_eq!(
            show_all(&name, &(real[..300].join("\n") + "\n" + &real[300][..length])),
            whole,
            "{length}"
        );
        let error = text(&show(&file(&name), "table").stderr);
        assert!(
            error.contains("the last line is incomplete: the trace is cut off after record 299"),
            "{error}"
        );
    }
    // A character of several bytes may be torn too.
    let mut bytes =
        (real[..300].join("\n") + "\n{\"n\":300,\"t\":0,\"record\":{\"marked\":{\"text\":\"").into_bytes();
    bytes.push(0xe2);
    std::fs::write(file("torn.ndjson"), bytes).expect("the file can be written");
    assert_eq!(text(&show(&file("torn.ndjson"), "table").stdout), whole[0]);
}

#[test]
#[ignore = "slow"]
fn a_window_without_records_is_refused() {
    let path = file("window.ndjson");
    std::fs::write(&path, lines()[..300].join("\n") + "\n").expect("the file can be written");
    for format in FORMATS {
        for (window, expected) in [
            (&["--from", "10", "--to", "5"][..], "expected --from to be at most --to"),
            (&["--from", "300"], "--from 300 is after the last record, 299"),
        ] {
            let show = program().arg("show").arg(&path).args(["--format", format]).args(window).output();
            let output = show.expect("the program starts");
            let error = text(&output.stderr);
            assert_eq!((output.status.code(), output.stdout.len()), (Some(2), 0), "{format}: {error}");
            assert!(error.contains(expected), "{format}: {error}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn impossible_records_are_shown() {
    let id = r#"{"from":0,"to":1,"kind":2,"copy":0,"ordinal":900,"epoch":1}"#;
    let unknown =
        r#"{"from":900,"to":65535,"kind":255,"copy":255,"ordinal":4294967295,"epoch":18446744073709551615}"#;
    let impossible = [
        // Delivered before it was sent, sent twice, dropped afterwards.
        r#"{"delivered":{"id":ID,"facts":FACTS}}"#,
        r#"{"sent":{"id":ID,"facts":FACTS,"bytes":1}}"#,
        r#"{"sent":{"id":ID,"facts":FACTS,"bytes":1}}"#,
        r#"{"delivered":{"id":ID,"facts":FACTS}}"#,
        r#"{"duplicated":{"id":ID}}"#,
        // Messages and faults of processes that do not exist.
        r#"{"sent":{"id":UNKNOWN,"facts":FACTS,"bytes":4294967295}}"#,
        r#"{"delivered":{"id":UNKNOWN,"facts":FACTS}}"#,
        r#"{"released":{"id":UNKNOWN}}"#,
        r#"{"booted":{"process":65535,"life":1}}"#,
        r#"{"timer_fired":{"process":900,"timer":255}}"#,
        r#"{"injected":{"fault":{"isolate":{"process":900,"in_flight":"drop"}}}}"#,
        r#"{"injected":{"fault":{"partition":{"groups":[[0,900],[0,65535]],"in_flight":"drop"}}}}"#,
        // Processes that start twice, and resume without a pause.
        r#"{"booted":{"process":0,"life":4294967295}}"#,
        r#"{"booted":{"process":0,"life":0}}"#,
        r#"{"resumed":{"process":1}}"#,
        r#"{"write_durable":{"process":2,"write":18446744073709551615}}"#,
    ];

    let real = lines();
    let sent = real.iter().find_map(|line| line.split_once(r#""facts":"#)).expect("a message is sent").1;
    let mut ends = sent.match_indices('}').map(|(at, _)| &sent[..=at]);
    let facts = ends.find(|text| serde_json::from_str::<serde_json::Value>(text).is_ok()).expect("an object");
    let records =
        impossible.map(|record| record.replace("FACTS", facts).replace("UNKNOWN", unknown).replace("ID", id));
    let records: Vec<&str> = records.iter().map(String::as_str).collect();
    show_all("circles.ndjson", &with(200, &records));
}

#[test]
#[ignore = "slow"]
fn names_and_texts_in_traces_are_never_treated_as_markup() {
    let markup = r"</script><script>alert(1)</script><img src=x onerror=alert(2)>\u001b[2J";
    let marked = format!(r#"{{"marked":{{"text":"{markup}"}}}}"#);
    let name = lines()[0]
        .split_once(r#""name":""#)
        .expect("the scenario has a name")
        .1
        .split('"')
        .next()
        .map(str::to_string);
    let trace = with(200, &[&marked])
        .replace(&format!(r#""name":"{}""#, name.expect("the name ends")), &format!(r#""name":"{markup}""#));
    let views = show_all("harm.ndjson", &trace);
    for (view, format) in views.iter().zip(FORMATS) {
        assert!(!view.contains('\u{1b}'), "{format}");
        if ["svg", "html"].contains(&format) {
            assert!(!view.contains("<script>alert") && !view.contains("<img"), "{format}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_violation_of_an_unknown_rule_is_shown_by_its_text() {
    let violation = r#"{"property":"durable_vote","record":2,"at":0,"node":0,"what":"x","cause":null,"facts":{"rule":"new"}}"#;
    let end = format!(
        r#"{{"end":{{"records":5,"digest":"0","about":{{"verdict":"FAIL","violations":[{violation}]}}}}}}"#
    );
    let shown = show_all("unknown_rule", &(with(5, &[]) + &end));
    assert!(shown[0].contains("FAIL durable_vote"), "{}", shown[0]);
}
