//! Pastes the `explain:` and `debug:` lines of failed tests into a shell.
//!
//! There, `cargo` is a script that starts this program. `pasting.rs` uses the real one.

use crate::support::{assert_has, capsule_path, folder, line};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;
use test_host::assert_omits;

/// Drops the arguments before the name of the test, and the `--` after it. The test may be a slow one.
const CARGO: &str = r#"#!/bin/sh
until [ "$2" = -- ]; do shift; done
name=$1
shift 2
case "$*" in *--include-ignored*) ;; *) set -- "$@" --include-ignored ;; esac
exec "$TEST_PROGRAM" "$name" "$@"
"#;

/// A shell in a new folder, in which the tests have their bugs.
pub(crate) struct Shell {
    pub(crate) folder: PathBuf,
}

impl Shell {
    pub(crate) fn new(name: &str) -> Self {
        let folder = folder(&format!("shell/{name}"));
        fs::write(folder.join("cargo"), CARGO).unwrap();
        fs::set_permissions(folder.join("cargo"), PermissionsExt::from_mode(0o755)).unwrap();
        Self { folder }
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("exec 2>&1\nPATH=$PWD:$PATH\n{line}")]).current_dir(&self.folder);
        command.env("TEST_PROGRAM", std::env::current_exe().unwrap()).env_remove("NEXTEST");
        command.envs([
            ("WITH_BUGS", "1"),
            ("PROPTEST_RNG_SEED", "1"),
            ("RUST_BACKTRACE", "0"),
            ("TERM", "xterm"),
        ]);
        command
    }

    /// Runs a line that must end with `code`, and returns both outputs.
    #[track_caller]
    pub(crate) fn run(&self, line: &str, code: i32) -> String {
        let output = self.command(line).output().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        assert_eq!(output.status.code(), Some(code), "{line}\n{printed}");
        printed
    }

    #[track_caller]
    pub(crate) fn fail(&self, test: &str) -> String {
        self.run(&format!("cargo test {test} -- --exact"), 101)
    }

    /// Asserts that both lines of a message show these parts, the same each time, and search nothing.
    #[track_caller]
    pub(crate) fn assert_opens(&self, message: &str, parts: &[&str]) {
        for (label, own) in [("explain: ", " 1. "), ("debug: ", "(debug) goto end")] {
            let pasted = |seed| format!("echo goto end | PROPTEST_RNG_SEED={seed} {}", line(message, label));
            let printed = self.run(&pasted(2), 0);
            assert_has(&printed, &[parts, &[own]].concat());
            assert_omits(&printed, &["shrink", "warning: "]);
            assert_eq!(self.run(&pasted(3), 0), printed);
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_lines_of_a_search_open_its_minimal_reproduction_with_the_code_of_the_test() {
    let shell = Shell::new("search");
    let findings = [
        ("invariant", "the queue is short"),
        ("panic", "the queue is full"),
        ("machine", "the answer to Pop"),
        ("raft", "commit_legality"),
    ];
    for (test, finding) in findings {
        shell.assert_opens(&shell.fail(&format!("failing::{test}")), &["The minimal reproduction", finding]);
    }
}

#[test]
#[ignore = "slow"]
fn the_lines_of_a_failed_assertion_show_the_run_up_to_it() {
    let shell = Shell::new("assertion");
    let failed = shell.fail("failing::assertion");
    shell.assert_opens(&failed, &["it panicked at "]);

    let end = shell.run(&format!("printf 'goto end\nnode 4' | {}", line(&failed, "debug: ")), 0);
    assert_has(end.split_once("(debug) goto end").unwrap().1, &["down", "leader"]);
}

#[test]
#[ignore = "slow"]
fn a_line_says_what_has_become_of_its_capsule() {
    let shell = Shell::new("changed");
    let failed = shell.fail("failing::machine");
    let explain = line(&failed, "explain: ");
    assert_has(
        &shell.run(&format!("SEAWORTHY_SHRINK=0 {explain}"), 0),
        &["The run of ", "the answer to Pop"],
    );
    assert_has(&shell.run(&format!("unset WITH_BUGS; {explain}"), 101), &["no longer has the failure"]);
    assert_has(&shell.run(&explain.replace("--exact", ""), 101), &["they have not passed"]);

    let capsule = capsule_path(&failed);
    let commands = format!("save {}\nsave other.json", capsule.display());
    let saved = shell.run(&format!("echo '{commands}' | {}", line(&failed, "debug: ")), 101);
    assert_has(&saved, &["this is the file that you are debugging"]);
    let reopen = line(&saved, "saved; run it with ").trim_matches('`');
    assert_has(&shell.run(&format!("echo continue | {reopen}"), 0), &["the answer to Pop"]);

    fs::remove_file(capsule).unwrap();
    assert_has(&shell.run(explain, 101), &["its `replay:` line writes the file"]);
    shell.run(line(&failed, "replay: "), 101);
    shell.run(explain, 0);
}

#[test]
fn the_lines_of_a_scenario_file_keep_its_seed() {
    let shell = Shell::new("folder");
    let hasty =
        r#"{ "name": "hasty", "nodes": 3, "steps": [{ "crash": 0 }, { "assert": "single_leader" }] }"#;
    fs::write(shell.folder.join("it's here.json"), hasty).unwrap();
    let test = "cargo test readme::the_scenario_files_pass -- --exact";
    let failed = shell.run(&format!("SEAWORTHY_SEED=0x2a SEAWORTHY_FILE=. {test}"), 101);
    shell.assert_opens(&failed, &["hasty with seed 0x2a", "expectation"]);
}

#[test]
#[ignore = "slow"]
fn the_debugger_of_a_test_has_the_terminal() {
    let shell = Shell::new("terminal");
    let command = shell.command(line(&shell.fail("failing::machine"), "debug: "));
    let mut terminal = rexpect::session::spawn_command(command, Some(60_000)).unwrap();

    // Tab completes a command, and an empty line repeats it.
    for (typed, answer) in [("", "event 1 of"), ("ste\t\r", "event 2 of"), ("\r", "event 3 of")] {
        terminal.send(typed).and_then(|_| terminal.flush()).unwrap();
        terminal.exp_string(answer).and_then(|_| terminal.exp_string("(debug) ")).unwrap();
    }
    terminal.send_control('d').unwrap();
    terminal.exp_eof().unwrap();
}

#[cfg(feature = "cli")]
#[test]
#[ignore = "slow"]
fn the_program_names_the_lines_for_the_capsule_of_a_test_but_no_command_from_the_file() {
    let shell = Shell::new("program");
    for test in ["failing::machine", "failing::raft"] {
        let failed = shell.fail(test);
        let path = capsule_path(&failed);
        let refusal = |verb| {
            shell.run(&format!("'{}' {verb} '{}'", env!("CARGO_BIN_EXE_seaworthy"), path.display()), 3)
        };

        let advice = refusal("explain");
        shell.assert_opens(&advice, &["The minimal reproduction"]);
        // Such a line would pass after the test is renamed.
        assert_omits(&advice, &["replay: "]);
        for verb in ["debug", "replay", "regress"] {
            assert_eq!(line(&refusal(verb), "debug: "), line(&advice, "debug: "));
        }

        fs::write(path, fs::read_to_string(path).unwrap().replace("\"--test\"", "\"--config\"")).unwrap();
        assert!(line(&refusal("explain"), "explain: ").ends_with(" cargo test NAME"));
    }
}
