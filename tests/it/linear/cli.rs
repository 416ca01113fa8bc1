//! `seaworthy check-history` on files and standard input.

use crate::support::{program, root, text};
use serde_json::Value;
use std::io::Write;
use std::process::{Output, Stdio};

fn check_history(arguments: &[&str], input: &[u8]) -> Output {
    let mut child = program()
        .current_dir(root().join("tests/histories"))
        .arg("check-history")
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    // The program may exit before it has read all of its input.
    let _ = child.stdin.take().expect("standard input is piped").write_all(input);
    child.wait_with_output().expect("the program exits")
}

/// Expects this exit code, and returns standard output and standard error.
#[track_caller]
pub(super) fn run(arguments: &[&str], input: &[u8], code: i32) -> (String, String) {
    let output = check_history(arguments, input);
    let out = text(&output.stdout);
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {out}{error}");
    (out, error)
}

#[test]
fn linearizable_histories_pass() {
    let (out, _) = run(&["linearizable.ndjson", "late_write.ndjson"], b"", 0);
    assert_eq!(
        out,
        "PASS linearizable.ndjson  linearizable  8 operations on 2 keys\n\
         PASS late_write.ndjson  linearizable  4 operations on 1 key\n"
    );
    let (out, error) = run(&["register.ndjson", "--model", "register"], b"", 0);
    assert_eq!(out, "PASS register.ndjson  linearizable  5 operations on 1 key\n");
    assert!(error.contains("1 failed cas without `seen`"), "{error}");
}

#[test]
fn stale_reads_are_explained_in_a_few_lines() {
    let (out, _) = run(&["stale_read.ndjson"], b"", 1);
    assert_eq!(
        out,
        "FAIL stale_read.ndjson  not linearizable on key \"x\"  3 of 3 operations:\n  \
           process 1  put \"old\"  called #2 at 100.000ms  returned #3 at 110.000ms  ok\n  \
           process 2  put \"new\"  called #4 at 300.000ms  returned #5 at 320.000ms  ok\n  \
           process 3  get        called #6 at 400.000ms  returned #7 at 405.000ms  read \"old\"\n  \
           get #6 returned \"old\", although it began after put #4 of \"new\" had completed, \
         and put #4 of \"new\" began after put #2 of \"old\" had completed\n  \
           get #6 fits nowhere: the history is linearizable until it returns \"old\" at #7\n"
    );
}

#[test]
fn lost_updates_and_lost_appends_are_explained() {
    let (out, _) = run(&["lost_update.ndjson"], b"", 1);
    assert!(out.contains("cas #4 to 11 and cas #5 to 12 both replaced the value of put #2 of 10"), "{out}");
    let (out, _) = run(&["append.ndjson"], b"", 1);
    assert!(out.contains("#8 and #10 saw different values right before #5"), "{out}");
}

#[test]
fn one_violation_in_many_files_decides_the_exit_code() {
    let (out, _) = run(&["linearizable.ndjson", "stale_read.ndjson", "late_write.ndjson"], b"", 1);
    let words: Vec<&str> =
        out.lines().filter(|line| !line.starts_with(' ')).filter_map(|line| line.split(' ').next()).collect();
    assert_eq!(words, ["PASS", "FAIL", "PASS"]);
}

#[test]
fn json_output_is_one_document() {
    let files = ["linearizable.ndjson", "stale_read.ndjson", "--format", "json"];
    let (out, _) = run(&files, b"", 1);
    let document: Value = serde_json::from_str(&out).expect("one JSON document");
    assert_eq!(document["schema_version"], 1);
    let histories = &document["histories"];
    assert_eq!(histories[0]["verdict"], "linearizable");
    let violation = &histories[1]["violation"];
    assert_eq!(violation["key"], "x");
    assert_eq!(violation["operations"][2]["op"], "get");
    assert_eq!(violation["operations"][2]["answer"], "old");
    assert_eq!(violation["operations"][2]["call"], serde_json::json!({ "event": 6, "time_ns": 400_000_000 }));
}

#[test]
fn standard_input_can_be_checked() {
    let history = std::fs::read(root().join("tests/histories/stale_read.ndjson")).expect("the file exists");
    let (out, _) = run(&["-"], &history, 1);
    assert!(out.starts_with("FAIL standard input"), "{out}");
}

#[test]
fn the_initial_value_can_be_set() {
    let history = br#"{"process": 1, "type": "invoke", "op": "read"}
{"process": 1, "type": "ok", "value": 0}
{"process": 1, "type": "invoke", "op": "write", "value": 1}"#;
    run(&["-", "--model", "register"], history, 1);
    run(&["-", "--model", "register", "--initial", "0"], history, 0);
}

#[test]
fn histories_without_a_verdict_do_not_pass() {
    // All appends overlap, and the get misses most of them.
    let mut lines = Vec::new();
    for process in 0..24 {
        let letter = char::from(b'a' + process);
        lines.push(format!(
            r#"{{"process": {process}, "type": "invoke", "op": "append", "key": "x", "value": "{letter}"}}"#
        ));
    }
    // The value "a" is written twice, so the zones do not apply.
    lines.push(r#"{"process": 24, "type": "invoke", "op": "append", "key": "x", "value": "a"}"#.to_string());
    lines.extend((0..25).map(|process| format!(r#"{{"process": {process}, "type": "ok"}}"#)));
    lines.push(r#"{"process": 1, "type": "invoke", "op": "get", "key": "x"}"#.to_string());
    lines.push(r#"{"process": 1, "type": "ok", "value": "aab"}"#.to_string());
    let history = lines.join("\n");
    let (out, _) = run(&["-", "--budget", "20000"], history.as_bytes(), 6);
    assert!(out.starts_with("UNDECIDED standard input  no verdict in 2"), "{out}");
    assert!(out.contains("on 1 key: \"x\""), "{out}");
    let (out, _) =
        run(&["-", "--budget", "20000", "--format", "json", "stale_read.ndjson"], history.as_bytes(), 1);
    let document: Value = serde_json::from_str(&out).expect("one JSON document");
    assert_eq!(document["histories"][0]["verdict"], "undecided");
    assert_eq!(document["histories"][0]["undecided_keys"], serde_json::json!(["x"]));
}

#[test]
#[ignore = "slow"]
fn invalid_files_end_with_3_and_a_position() {
    let (out, error) = run(&["linearizable.ndjson", "no_such_file.ndjson"], b"", 3);
    assert!(
        out.is_empty() && error.contains("no_such_file.ndjson"),
        "all files are read before the first is checked: {error}"
    );
    let (_, error) = run(&["-"], b"{\"process\": 1, \"type\": \"invoke\", \"op\": \"pat\"}", 3);
    for part in
        ["standard input:1:40", "found the operation `pat`", "expected one of get, put", "did you mean"]
    {
        assert!(error.contains(part), "{part} is not in {error}");
    }
    for (input, part) in [
        (&b"\xfe\xfe"[..], "not UTF-8"),
        (b"\0", "U+0000"),
        (b"", "no event"),
        (include_bytes!("../../histories/no_operations.log"), "the log has no operation"),
        (&vec![b'['; 10_000_000], "a line of 10000000 bytes"),
    ] {
        let (_, error) = run(&["-"], input, 3);
        assert!(error.contains(part), "{part} is not in {error}");
    }
    run(&["."], b"", 3);
    run(&[], b"", 2);
    run(&["-", "--budget", "0"], b"", 2);
    run(&["-", "--model", "queue"], b"", 2);
}

#[test]
fn jepsen_histories_are_checked_unchanged() {
    let stale = "{:process 0 :type :invoke :f :write :value [\"k\" 1]}\n\
                 {:process 0 :type :ok :f :write :value [\"k\" 1]}\n\
                 {:process 0 :type :invoke :f :write :value [\"k\" 2]}\n\
                 {:process 0 :type :ok :f :write :value [\"k\" 2]}\n\
                 {:process 1 :type :invoke :f :read :value [\"k\" nil]}\n\
                 {:process 1 :type :ok :f :read :value [\"k\" 1]}\n";
    for model in ["kv", "register"] {
        let (out, _) = run(&["-", "--model", model], stale.as_bytes(), 1);
        assert!(
            out.starts_with("FAIL standard input  not linearizable on key \"k\"  3 of 3 operations"),
            "{out}"
        );
        assert!(out.contains("each key was checked separately: the values are [key, value]"), "{out}");
        // The other key was not written.
        let other = stale.replace(":read :value [\"k\" ", ":read :value [\"l\" ");
        let (out, _) = run(&["-", "--model", model], other.as_bytes(), 1);
        assert!(
            out.contains("not linearizable on key \"l\"") && out.contains("with --initial 1, no"),
            "{out}"
        );
        let (out, _) = run(&["-", "--model", model, "--initial", "1"], other.as_bytes(), 0);
        assert!(out.contains("PASS standard input  linearizable  3 operations on 2 keys"), "{out}");
        run(&["-", "--model", model, "--initial", "0"], other.as_bytes(), 1);
    }
}

/// Returns calls of one client as Jepsen's `history.txt`. Each is an operation, a key and a value.
fn columns(calls: &[(&str, &str, &str)]) -> Vec<u8> {
    let lines = |(f, key, value): &(&str, &str, &str)| {
        let asked = if *f == "read" { "nil" } else { value };
        format!("5 :invoke :{f} [{key} {asked}]\n5 :ok :{f} [{key} {value}]\n")
    };
    calls.iter().map(lines).collect::<String>().into_bytes()
}

/// Returns the text with `--quiet` and the JSON document of a history on standard input.
#[track_caller]
pub(super) fn reports(options: &[&str], history: &[u8], code: i32) -> (String, Value) {
    let (json, _) = run(&[&["-", "--format", "json"], options].concat(), history, code);
    let document: Value = serde_json::from_str(&json).expect("one JSON document");
    (run(&[&["-", "--quiet"], options].concat(), history, code).0, document["histories"][0].clone())
}

const DEPENDS: &str = "the verdict depends on the initial value";

#[test]
fn a_pass_that_rests_on_a_guess_says_so_in_every_report() {
    let history = columns(&[("read", "8", "-4"), ("write", "8", "6"), ("read", "8", "6")]);
    let (out, document) = reports(&[], &history, 0);
    assert!(out.contains(DEPENDS) && out.contains("--initial -4 or --initially-absent"), "{out}");
    assert!(document["depends_on_initial"] == true && document["assumed"]["initial"] == "-4", "{document}");
    for (options, code) in [(&["--initial", "-4"][..], 0), (&["--initially-absent"], 1)] {
        let (out, document) = reports(options, &history, code);
        assert!(!out.contains("--initial") && document["depends_on_initial"] == false, "{out}{document}");
    }
    run(&["-", "--initial", "1", "--initially-absent"], &history, 2);
}

#[test]
fn a_failure_that_another_initial_value_removes_names_that_value() {
    let history = columns(&[("read", "8", "2"), ("write", "8", "6"), ("write", "8", "2")]);
    let (out, document) = reports(&[], &history, 1);
    assert!(out.contains(DEPENDS) && out.contains("with --initial 2, no violation is found"), "{out}");
    assert!(document["depends_on_initial"] == true && document["passes_with_initial"] == "2", "{document}");
    assert_eq!(reports(&["--initial", "2"], &history, 0).0, "");
    let stale = [history, columns(&[("read", "8", "6")])].concat();
    let (out, document) = reports(&[], &stale, 1);
    assert!(!out.contains(DEPENDS) && out.contains("--initial 2 shows another violation"), "{out}");
    assert_eq!(document["depends_on_initial"], false);
}

#[test]
fn a_value_that_follows_a_read_of_nil_is_no_initial_value() {
    for other_key in [&[("write", "9", "7")][..], &[]] {
        let history = columns(&[other_key, &[("read", "8", "nil"), ("read", "8", "7")]].concat());
        for options in [&[][..], &["--null-is-absent"]] {
            let (out, document) = reports(options, &history, 1);
            let blamed = document["violation"]["operations"].as_array().expect("a list");
            assert!(blamed.len() == 1 && blamed[0]["answer"] == "7" && !out.contains("--initial"), "{out}");
        }
    }
}

#[test]
fn times_that_contradict_the_order_of_lines_are_named() {
    let call = |process: u64, op: &str, value: &str, [call, end]: [u64; 2]| {
        let (asked, answer) = if op == "get" { ("null", value) } else { (value, "null") };
        let event = |kind: &str, value: &str, ms: u64| {
            format!(
                r#"{{"process":{process},"type":"{kind}","op":"{op}","key":"q","value":{value},"time":{ms}000000}}"#
            )
        };
        event("invoke", asked, call) + "\n" + &event("ok", answer, end) + "\n"
    };
    let old = call(1, "put", "10", [1, 2]);
    let new = call(2, "put", "20", [30, 40]);

    // The log of each client follows that of the one before.
    for (read, is_last, code, by_time, effect) in [
        (
            call(3, "get", "10", [70, 80]),
            false,
            0,
            false,
            "by 50ms from #4 to #5\n  sorted by time, the history is NOT",
        ),
        (
            call(3, "get", "10", [5, 6]),
            true,
            1,
            true,
            "by 35ms from #4 to #5\n  sorted by time, the history is lin",
        ),
        (
            call(3, "get", "20", [35, 45]),
            true,
            0,
            true,
            "by 5ms from #4 to #5\n  sorted by time, the history has the same",
        ),
    ] {
        let history = if is_last { format!("{old}{new}{read}") } else { format!("{old}{read}{new}") };
        let (out, document) = reports(&[], history.as_bytes(), code);
        assert!(out.contains("the times contradict the order") && out.contains(effect), "{out}");
        assert_eq!(document["time_goes_back"]["linearizable_by_time"], by_time);
    }

    let (out, document) = reports(&[], format!("{old}{new}{}", call(3, "get", "20", [40, 41])).as_bytes(), 0);
    assert!(out.is_empty() && document["time_goes_back"].is_null(), "{out}");
}

#[test]
fn a_history_that_passes_only_without_its_reads_of_null_is_undecided() {
    let lost = columns(&[("write", "8", "1"), ("read", "8", "1"), ("read", "8", "nil")]);
    let after_a_guess = columns(&[("read", "7", "0"), ("write", "8", "1"), ("read", "8", "nil")]);
    for (history, initial) in [(&lost, &[][..]), (&lost, &["--initial", "0"]), (&after_a_guess, &[])] {
        let (out, document) = reports(initial, history, 6);
        assert!(out.starts_with("UNDECIDED"), "{out}");
        assert!(out.contains("--null-is-absent") && out.contains("--null-is-unknown"), "{out}");
        assert!(document["verdict"] == "undecided" && document["depends_on_null"] == true, "{document}");
        assert_eq!(document["undecided_keys"], serde_json::json!(["8"]));

        run(&[&["-", "--null-is-absent"], initial].concat(), history, 1);
        let (out, _) = run(&[&["-", "--null-is-unknown"], initial].concat(), history, 0);
        assert!(out.contains("PASS") && out.contains("not checked: 1 read of null"), "{out}");
    }
    run(&["-", "--null-is-absent", "--null-is-unknown"], &lost, 2);
}

#[test]
fn reads_of_null_that_change_no_verdict_need_no_option() {
    let calls = [("read", "8", "nil"), ("write", "8", "1"), ("write", "8", "2")];
    run(&["-"], &columns(&[&calls[..], &[("read", "8", "2")]].concat()), 0);
    run(&["-"], &columns(&[&calls[..], &[("read", "8", "nil"), ("read", "8", "1")]].concat()), 1);
    // No other read is left to check.
    run(&["-", "--null-is-unknown"], &columns(&[("write", "8", "1"), ("read", "8", "nil")]), 6);
}

#[test]
fn a_cas_to_nil_empties_the_register() {
    for (last, code) in [(("read", "8", "nil"), 0), (("cas", "8", "[nil 3]"), 0), (("read", "8", "1"), 1)] {
        reports(&[], &columns(&[("write", "8", "1"), ("cas", "8", "[1 nil]"), last]), code);
    }
    reports(&[], &columns(&[("write", "8", "1"), ("cas", "8", "[2 nil]")]), 1);
}

#[test]
fn histories_with_nothing_to_check_do_not_pass() {
    let call = r#"{"process": 1, "type": "invoke", "op": "get", "key": "x"}"#;
    let put = r#"{"process": 2, "type": "invoke", "op": "put", "key": "x", "value": 1}"#;
    let end = r#"{"process": 2, "type": "ok"}"#;
    let read = r#"{"process": 1, "type": "ok", "value": null}"#;
    for (lines, why) in [
        (vec![call, put], "no call returned a result that is known"),
        (vec![put, end], "no call read anything"),
        (vec![call, read], "no call wrote anything"),
    ] {
        let (out, _) = run(&["-", "--quiet"], lines.join("\n").as_bytes(), 6);
        assert!(out.starts_with(&format!("UNDECIDED standard input  nothing to check: {why}")), "{out}");
        let (out, _) = run(&["-", "--format", "json"], lines.join("\n").as_bytes(), 6);
        let document: Value = serde_json::from_str(&out).expect("one JSON document");
        assert_eq!(document["histories"][0]["nothing_to_check"], why);
        assert_eq!(document["histories"][0]["verdict"], "undecided");

        run(&["linearizable.ndjson", "-", "late_write.ndjson"], lines.join("\n").as_bytes(), 6);
        run(&["stale_read.ndjson", "-"], lines.join("\n").as_bytes(), 1);
    }
}

#[test]
fn reads_of_unwritten_values_suggest_the_initial_option() {
    let history = br#"{"process": 1, "type": "invoke", "op": "get", "key": "x"}
{"process": 1, "type": "ok", "value": 0}"#;
    let (out, _) = run(&["-"], history, 1);
    assert!(out.contains("with --initial 0, no violation is found"), "{out}");
    // This cannot be the initial value, because another value was written before.
    let write = |value| format!("0 :invoke :write [\"k\" {value}]\n0 :ok :write [\"k\" {value}]\n");
    let read = "0 :invoke :read [\"k\" nil]\n0 :ok :read [\"k\" 2]\n";
    let missing = "no call in this file wrote 2 there: if events are missing, this is no violation";
    let (out, _) = run(&["-"], (write(1) + read).as_bytes(), 1);
    assert!(out.contains(missing), "{out}");
    let (out, _) = run(&["-"], (write(2) + &write(1) + read).as_bytes(), 1);
    assert!(!out.contains(missing), "{out}");
}
