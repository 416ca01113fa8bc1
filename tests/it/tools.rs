//! Skips tests that need more than this machine has. `tests/released` uses this file too.

use std::process::Command;

/// Says that this machine cannot do a part of a test. `cargo xtask` lists these lines in its summary.
#[track_caller]
pub(crate) fn skipped(reason: &str) {
    // The test harness would hide the output of `eprintln!`, because the test passes.
    let line = format!("SKIPPED: {}: {}\n", std::panic::Location::caller(), reason.trim());
    std::io::Write::write_all(&mut std::io::stderr(), line.as_bytes()).expect("the standard error is open");
}

/// Returns whether this machine lacks a program, and then says that the test is skipped.
///
/// Tests take only `sh` and the basic utilities of the system for granted. Add any other program to the task
/// `tests`.
#[track_caller]
pub(crate) fn lacks(program: &str) -> bool {
    // macOS and pyenv have a `python3` that only says that there is none.
    let works = succeeds(Command::new(program).arg("--version"));
    if !works {
        skipped(&format!("this test needs {program}"));
    }

    !works
}

/// Returns whether a command starts and ends with 0.
pub(crate) fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}
