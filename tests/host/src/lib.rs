//! Finds out what this machine offers to Seaworthy's own tests, and skips aloud those that it cannot run.
//!
//! A test takes only Rust for granted, and on Unix `sh` with the utilities of POSIX. It states anything else
//! with [`needs!`]. Add each such program to the task `tests`, so that the gate installs it.
//!
//! The tests of all packages also share [`assert_omits`].

mod wording;

pub use wording::assert_omits;

use std::io::Write;
use std::panic::Location;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

/// Skips the rest of a test unless this machine has all that it needs.
///
/// A need is `native_engine`, `system_python`, or the name of a program as a string.
#[macro_export]
macro_rules! needs {
    (@lacks native_engine) => { $crate::lacks_native_engine() };
    (@lacks system_python) => { $crate::lacks_system_python() };
    (@lacks $program:literal) => { $crate::lacks($program) };
    ($($need:tt),+) => {
        if $($crate::needs!(@lacks $need))||+ {
            return;
        }
    };
}

/// Reports a test or a part of it as skipped. `cargo xtask` lists these lines in its summary.
#[track_caller]
pub fn skipped(reason: &str) {
    // The test harness would hide the output of `eprintln!`, because the test passes.
    let line = format!("SKIPPED: {}: {}\n", Location::caller(), reason.trim());
    std::io::stderr().write_all(line.as_bytes()).expect("the standard error is open");
}

/// Returns whether a command starts and exits with 0.
pub fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}

/// Returns whether this machine lacks a program, and then reports the test as skipped.
#[track_caller]
pub fn lacks(program: &str) -> bool {
    let question = if program == "go" { "version" } else { "--version" };
    // macOS and pyenv have a `python3` that only says that there is none.
    let works = succeeds(Command::new(program).arg(question));
    if !works {
        skipped(&format!("this test needs {program}"));
    }
    !works
}

/// Returns whether simulated machines lack a Python for the client of `init`, and then reports a skip.
#[track_caller]
pub fn lacks_system_python() -> bool {
    let check = "import sys; sys.exit(sys.version_info < (3, 10))";
    let works = succeeds(Command::new("/usr/bin/python3").args(["-c", check]));
    if !works {
        skipped("this test needs Python 3.10 as /usr/bin/python3");
    }
    !works
}

/// Returns whether this machine cannot run the native engine or compile its tests, and then reports a skip.
#[track_caller]
pub fn lacks_native_engine() -> bool {
    static PROBE: LazyLock<Result<(), String>> = LazyLock::new(probe_system_calls);

    let Err(reason) = &*PROBE else { return false };
    assert!(!is_strict(), "the gate must test the native engine, but {reason}");
    skipped(&format!("this test needs the native engine, but {reason}"));
    true
}

/// Runs `probe.c`. It shares no code with the engine, so a bug in the engine cannot skip the tests.
fn probe_system_calls() -> Result<(), String> {
    let tests = std::env::current_exe().expect("the tests have a program");
    let probe = tests.with_file_name(format!("probe-{}", std::process::id()));
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/probe.c");
    if !succeeds(c_compiler().arg(source).arg("-o").arg(&probe)) {
        return Err("`cc` cannot compile a C program with glibc".to_string());
    }

    let output = Command::new(&probe).output().expect("the probe starts");
    std::fs::remove_file(probe).expect("the probe can be removed");
    if output.status.success() {
        return Ok(());
    }
    let calls = String::from_utf8_lossy(&output.stdout);
    Err(format!("this machine refuses {}", calls.lines().last().unwrap_or("to run a C program")))
}

/// Returns whether the gate runs the tests. It accepts no warning about C, and must test the native engine.
fn is_strict() -> bool {
    std::env::var_os("SEAWORTHY_STRICT_TESTS").is_some()
}

/// Returns the C compiler. Warnings fail only the gate, because each new compiler has new ones.
pub fn c_compiler() -> Command {
    let mut compiler = Command::new("cc");
    if is_strict() {
        compiler.args(["-Wall", "-Werror"]);
    }
    compiler
}

/// Runs a compiler, and fails the test with its messages unless it succeeds.
#[track_caller]
pub fn assert_compiles(compiler: &mut Command) {
    let output = compiler.output().expect("the compiler starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Returns the size of a bulk test: `full` if `SEAWORTHY_FULL_TESTS` is set, as it is every night, and
/// `short` otherwise.
pub fn bulk<T>(short: T, full: T) -> T {
    if std::env::var_os("SEAWORTHY_FULL_TESTS").is_some() { full } else { short }
}

/// Returns whether `part` of a test must wait for the night, and then reports it as skipped.
#[track_caller]
pub fn skips_until_night(part: &str) -> bool {
    let is_skipped = bulk(true, false);
    if is_skipped {
        skipped(&format!("only with SEAWORTHY_FULL_TESTS=1: {part}"));
    }
    is_skipped
}
