//! Campaigns that are killed, run out of space or lose their files end with the same report as undisturbed
//! ones, or say at once what is wrong. `SEAWORTHY_KILLS` is the number of kills (default 4),
//! `SEAWORTHY_KILL_SEED` decides their moments.

use crate::support::{interruptible_program, kill, program, text};
use core::time::Duration;
use serde_json::Value;
use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use test_host::{assert_omits, bulk, skipped};

/// Creates an empty directory with a scenario that fails with some seeds: no leader is elected within 200 ms.
pub(crate) fn directory(name: &str) -> PathBuf {
    let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("interruptions").join(name);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).expect("a directory can be made");
    let scenario = r#"{ "name": "sometimes_fails", "nodes": 3, "end": { "stop": "only the election matters" },
        "steps": [{ "until": { "that": "single_leader", "within": "200ms" } }] }"#;
    fs::write(directory.join("scenario.json"), scenario).expect("it can be written");
    directory
}

/// Some seconds in a debug build.
const SHORT: u64 = 3_000;

/// Ends with a signal only.
pub(crate) const ENDLESS: u64 = 1_000_000_000;

/// Returns a campaign with failures.
fn campaign(directory: &Path, runs: u64) -> Command {
    let mut command = interruptible_program();
    command.current_dir(directory).args(["fuzz", "scenario.json", "--seed", "9", "--jobs", "2"]);
    command.args(["--max-fail", "1000000000", "--no-capsule", "--no-shrink", "--format", "json"]);
    command.args(["--runs", &runs.to_string()]);
    command
}

fn resumable(directory: &Path, runs: u64) -> Command {
    let mut command = campaign(directory, runs);
    command.args(["--results", "results.ndjson"]);
    command
}

fn document(output: &Output) -> Value {
    let error = text(&output.stderr);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("no JSON document: {error}"))
}

/// Returns the report of a campaign that finds failures.
#[track_caller]
fn report(mut command: Command) -> Value {
    let output = command.output().expect("the program starts");
    assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));
    document(&output)
}

fn start(mut command: Command) -> Child {
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts")
}

#[expect(clippy::disallowed_methods, reason = "another process needs time")]
pub(crate) fn sleep(time: Duration) {
    std::thread::sleep(time);
}

#[track_caller]
fn send(signal: &str, child: &Child) {
    assert!(kill(signal, child.id()));
}

/// Returns the number of lines in the results file.
fn lines(directory: &Path) -> usize {
    let text = fs::read(directory.join("results.ndjson")).unwrap_or_default();
    text.iter().filter(|byte| **byte == b'\n').count()
}

/// Waits until the results file has more than `few` lines.
fn wait_for_more_than(few: usize, directory: &Path) {
    for _ in 0..6_000 {
        if lines(directory) > few {
            return;
        }
        sleep(Duration::from_millis(10));
    }
    panic!("there are no results after a minute");
}

/// The lines before the first chunk.
const HEAD: usize = 2;

#[expect(clippy::disallowed_methods, reason = "a longer test is the same test")]
fn variable(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().expect("a number"))
}

#[test]
#[ignore = "slow"]
fn killed_campaigns_can_be_resumed_to_the_same_report() {
    let directory = directory("killed");
    let results = directory.join("results.ndjson");
    let whole = report(campaign(&directory, SHORT));
    let kills = variable("SEAWORTHY_KILLS", bulk(4, 16));
    let seed = variable("SEAWORTHY_KILL_SEED", 1);
    for kill in 0..kills {
        let signal = ["INT", "TERM", "HUP", "KILL"][usize::try_from(kill % 4).expect("it is small")];
        let moment = seaworthy_fuzz::run_seed(seed, kill) % 400;
        let child = start(resumable(&directory, SHORT));
        sleep(Duration::from_millis(moment));
        send(signal, &child);
        let output = child.wait_with_output().expect("it ends");
        let context = format!("SIG{signal} after {moment} ms: {} {}", output.status, text(&output.stderr));
        match output.status.code() {
            // It was killed, perhaps before it handled signals.
            None => assert!(output.status.signal().is_some(), "{context}"),
            Some(code) => {
                assert!([1, 130].contains(&code), "{context}");
                assert!(document(&output)["holes"].is_array(), "{context}");
            }
        }
        if kill % 4 == 3 || lines(&directory) > 10 {
            assert_eq!(report(resumable(&directory, SHORT)), whole, "{context}");
            fs::remove_file(&results).expect("it was written");
        }
    }

    // A longer campaign that is killed after a new chunk. Each chunk has a line, so some runs are left on any
    // machine.
    let before = lines(&directory).max(HEAD);
    let child = start(resumable(&directory, ENDLESS));
    wait_for_more_than(before, &directory);
    send("KILL", &child);
    child.wait_with_output().expect("it ends");
    let runs = seaworthy_campaign::results::CHUNK * lines(&directory) as u64 + 100;
    let mut rest = report(resumable(&directory, runs));
    // The results remember how many runs were planned.
    assert_eq!(rest["holes"].as_array_mut().map(|holes| core::mem::take(holes).len()), Some(1));
    let warning = rest["warnings"].as_array_mut().expect("it is a list").remove(0);
    assert!(warning.as_str().is_some_and(|text| text.starts_with("missing runs: ")), "{warning}");
    assert_eq!(rest, report(campaign(&directory, runs)));
}

#[test]
#[ignore = "slow"]
fn a_deleted_results_file_is_written_again() {
    let directory = directory("deleted");
    let child = start(resumable(&directory, ENDLESS));
    wait_for_more_than(HEAD + 1, &directory);
    fs::remove_file(directory.join("results.ndjson")).expect("it can be removed");
    wait_for_more_than(HEAD + 1, &directory);
    send("TERM", &child);
    let first = document(&child.wait_with_output().expect("it ends"));
    let again = resumable(&directory, 256).output().expect("the program starts");
    let expected = format!("resuming after {} runs", first["runs_done"]);
    assert!(text(&again.stderr).contains(&expected), "{expected}: {}", text(&again.stderr));
    assert_eq!(document(&again)["tally"], first["tally"]);
}

#[test]
#[ignore = "slow"]
fn files_that_replace_the_results_are_not_overwritten() {
    let directory = directory("replaced");
    let results = directory.join("results.ndjson");
    let child = start(resumable(&directory, ENDLESS));
    wait_for_more_than(HEAD, &directory);
    fs::write(directory.join("other"), "not results").expect("it can be written");
    fs::rename(directory.join("other"), &results).expect("it can be renamed");
    let output = child.wait_with_output().expect("it ends");
    assert_eq!(output.status.code(), Some(3), "{}", text(&output.stderr));
    assert!(text(&output.stderr).contains("another file took the place"), "{}", text(&output.stderr));
    assert_eq!(fs::read_to_string(&results).expect("it is there"), "not results");
}

#[test]
#[ignore = "slow"]
fn a_second_command_with_the_same_results_file_is_refused() {
    let directory = directory("second");
    let first = start(resumable(&directory, ENDLESS));
    wait_for_more_than(HEAD, &directory);
    let second = resumable(&directory, SHORT).output().expect("the program starts");
    let error = text(&second.stderr);
    assert_eq!((second.status.code(), text(&second.stdout).as_str()), (Some(3), ""), "{error}");
    assert!(error.contains("results.ndjson: another command is writing to this results file"), "{error}");
    send("TERM", &first);
    let output = first.wait_with_output().expect("it ends");
    assert!(
        text(&output.stderr).contains("run the same command again to resume"),
        "{}",
        text(&output.stderr)
    );
}

#[test]
#[ignore = "slow"]
fn an_ignored_signal_stays_ignored() {
    let directory = directory("ignored");
    let command = resumable(&directory, ENDLESS);
    let mut shell = Command::new("sh");
    shell.args(["-c", r#"trap "" HUP; exec "$@""#, "sh"]).arg(command.get_program());
    shell.args(command.get_args());
    shell.current_dir(&directory);
    let child = start(shell);
    wait_for_more_than(HEAD, &directory);
    send("HUP", &child);
    // The chunks in progress would still be written.
    wait_for_more_than(lines(&directory) + 4, &directory);
    send("TERM", &child);
    let output = child.wait_with_output().expect("it ends");
    assert!(document(&output)["runs_done"].as_u64() > Some(4 * 256));
}

/// Runs a command through a shell line, in which `"$@"` stands for it.
fn through(line: &str, command: &Command) -> Output {
    let mut shell = Command::new("sh");
    shell.args(["-c", line, "sh"]).arg(command.get_program()).args(command.get_args());
    shell.current_dir(command.get_current_dir().expect("it has one")).output().expect("there is a shell")
}

#[test]
#[ignore = "slow"]
fn a_full_disk_is_reported_and_the_campaign_can_be_resumed() {
    let directory = directory("full");
    let whole = report(campaign(&directory, SHORT));
    let check = |output: Output, file: &str| {
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{error}");
        assert!(error.contains(file), "{error}");
        let part = document(&output);
        assert!(part["runs_done"].as_u64() < whole["runs_done"].as_u64(), "it ends at once: {part}");
        assert_eq!(report(resumable(&directory, SHORT)), whole);
        fs::remove_file(directory.join("results.ndjson")).expect("it can be removed");
    };

    // 16 blocks have 8 or 16 KiB.
    check(
        through(r#"ulimit -f 16; exec "$@""#, &resumable(&directory, SHORT)),
        "results.ndjson: File too large",
    );

    let line = r#"mkdir disk && mount -t tmpfs -o size=8k tmpfs disk || exit 99
        "$@" --results disk/results.ndjson; code=$?; cp disk/results.ndjson . ; exit $code"#;
    let mount = format!("exec unshare --mount sh -c '{line}' sh \"$@\"");
    let output = through(&mount, &campaign(&directory, SHORT));
    if [Some(99), Some(1), Some(127)].contains(&output.status.code()) && output.stdout.is_empty() {
        skipped(&format!("no file system can be mounted here: {}", text(&output.stderr)));
    } else {
        check(output, "disk/results.ndjson: No space left on device");
    }

    #[cfg(target_os = "linux")]
    {
        let output = campaign(&directory, SHORT).args(["--results", "/dev/full"]).output();
        let output = output.expect("the program starts");
        assert_eq!((output.status.code(), text(&output.stdout).as_str()), (Some(3), ""));
    }
}

#[test]
#[ignore = "slow"]
fn junit_reports_an_error_for_unfinished_campaigns() {
    let directory = directory("junit");
    fs::write(directory.join("scenario.json"), r#"{ "name": "passes", "nodes": 3 }"#)
        .expect("it can be written");
    for (signal, message) in
        [("KILL", "the command did not end"), ("TERM", "the campaign was interrupted before its last run")]
    {
        let _ = fs::remove_file(directory.join("results.ndjson"));
        let mut command = program();
        command.current_dir(&directory).args(["fuzz", "scenario.json", "--seed", "9", "--runs", "100000000"]);
        command.args(["--results", "results.ndjson", "--junit", "report.xml"]);
        let child = start(command);
        wait_for_more_than(HEAD, &directory);
        send(signal, &child);
        let output = child.wait_with_output().expect("it ends");
        let report = fs::read_to_string(directory.join("report.xml")).expect("it was written");
        assert!(report.contains("errors=\"1\"") && report.contains(message), "{report}");
        assert_omits(&text(&output.stdout), &["PASS"]);
    }
}

/// The terminal is gone, and so is the place for the report on the screen.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn a_campaign_whose_terminal_closes_ends_cleanly() {
    // Only the `script` of util-linux has `--version`, and the options below.
    test_host::needs!("script");
    let directory = directory("terminal");
    let mut command = resumable(&directory, ENDLESS);
    command.args(["--junit", "report.xml"]);
    let words: Vec<_> = command.get_args().map(|word| word.to_string_lossy()).collect();
    let line = format!("exec '{}' {}", command.get_program().to_string_lossy(), words.join(" "));
    let mut terminal = Command::new("script");
    terminal.args(["-qec", &line, "/dev/null"]).current_dir(&directory).stdin(Stdio::null());
    let mut terminal = terminal.stdout(Stdio::null()).spawn().expect("it starts");
    wait_for_more_than(HEAD, &directory);
    terminal.kill().and_then(|()| terminal.wait()).expect("it can be killed");
    for _ in 0..6_000 {
        let report = fs::read_to_string(directory.join("report.xml")).expect("it was written");
        if report.contains("<failure") {
            return assert!(report.contains("the campaign was interrupted before its last run"), "{report}");
        }
        sleep(Duration::from_millis(10));
    }
    panic!("the campaign did not end");
}

#[test]
#[ignore = "slow"]
fn results_of_other_builds_are_kept_and_old_results_are_resumed() {
    let directory = directory("builds");
    let results = directory.join("results.ndjson");
    let whole = report(resumable(&directory, SHORT));
    let written = fs::read_to_string(&results).expect("it was written");
    let (_, build) = written.split_once("\"build\":\"").expect("it names the build");
    let build = &build[..16];
    let again = |text: &str| {
        fs::write(&results, text).expect("it can be written");
        let output = resumable(&directory, SHORT).output().expect("the program starts");
        assert_eq!(document(&output), whole);
        self::text(&output.stderr)
    };
    let without = again(&written.replace(&format!("\"build\":\"{build}\","), ""));
    assert!(without.contains("resuming after"), "{without}");
    let other = written.replace(build, "0123456789abcdef");
    let error = again(&other);
    assert!(!error.contains("resuming after") && error.contains("another build"), "{error}");
    let kept = directory.join("results.ndjson.0123456789abcdef");
    assert_eq!(fs::read_to_string(kept).expect("it was kept"), other);
    assert_eq!(fs::read_to_string(&results).expect("it is new").matches(build).count(), 1);
}
