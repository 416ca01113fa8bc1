//! Programs print the same on a simulated machine as on Linux, where they use only loopback.

use crate::programs::{Program, run};
use seaworthy_kernel::Setup;
use std::process::{Command, Stdio};
use tempfile::TempDir;
use test_host::{needs, skipped, skips_until_night};

/// The seeds with which each program runs. Its output must not depend on the order of threads.
const SEEDS: u64 = 3;

/// Compares the program `NAME.c`, which has at least `cases_min` cases.
pub(crate) fn compare(name: &str, cases_min: usize) {
    let program = Program::compile(name, &[]);
    let directory = TempDir::new().expect("a directory can be made");
    let expected = on_linux(Command::new(program.path()).env_clear().current_dir(&directory), cases_min);
    for seed in 0..SEEDS {
        assert_prints(&expected, program.setup(&[]), seed);
    }
}

/// Returns the output of a program on this machine.
fn on_linux(command: &mut Command, cases_min: usize) -> String {
    let real = command.stdin(Stdio::null()).output().expect("the program starts");
    let output = String::from_utf8_lossy(&real.stdout).into_owned();
    assert!(real.status.success(), "on Linux: {}\n{output}", real.status);
    assert!(output.lines().count() >= cases_min, "{output}");
    for line in output.lines().filter(|line| is_skipped(line)) {
        skipped(line);
    }
    output
}

/// Returns whether a line is that of a case that this machine cannot show.
fn is_skipped(line: &str) -> bool {
    line.contains(r#": "skipped: "#)
}

fn assert_prints(expected: &str, setup: Setup, seed: u64) {
    let log = run(setup, seed);
    let pairs = expected.lines().zip(&log.lines);
    let pairs = pairs.filter(|(expected, found)| expected != found && !is_skipped(expected));
    let differences: String =
        pairs.map(|(expected, found)| format!("Linux: {expected}\n here: {found}\n")).collect();
    assert!(differences.is_empty(), "seed {seed}\n{differences}");
    assert_eq!(log.output().len(), expected.lines().count(), "seed {seed}");
}

#[test]
fn signals_timers_and_clocks_work_as_on_linux() {
    needs!(native_engine);
    compare("signals", 55);
}

#[test]
fn threads_processes_and_memory_work_as_on_linux() {
    needs!(native_engine);
    compare("tasks", 50);
}

#[test]
fn permissions_limits_and_priorities_work_as_on_linux() {
    needs!(native_engine);
    compare("permissions", 70);
}

#[test]
fn inotify_works_as_on_linux() {
    needs!(native_engine);
    compare("watches", 50);
}

#[test]
fn splice_descriptors_of_processes_and_returned_datagrams_work_as_on_linux() {
    needs!(native_engine);
    compare("relays", 60);
}

#[test]
#[ignore = "slow"]
fn the_cases_of_the_go_engine_work_as_on_linux() {
    needs!(native_engine);
    const SLOW: &str = "random files,polling,runtime: sorts";

    let Some(program) = Program::of_go_engine() else { return skipped("there is no Go 1.26") };
    let (omitted, cases_min) = if skips_until_night(SLOW) { (SLOW, 230) } else { ("", 3_200) };

    let directory = TempDir::new().unwrap();
    let mut command = Command::new(program.path());
    let expected = on_linux(command.arg(directory.path()).env_clear().env("OMIT", omitted), cases_min);

    let environment = vec![("OMIT".into(), omitted.into())];
    assert_prints(&expected, Setup { environment, ..program.setup(&["/tmp"]) }, 0);
}
