//! Programs print the same on a simulated machine as on Linux, where they use only loopback.

use crate::programs::{Program, run};
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// The seeds with which each program runs. Its output must not depend on the order of threads.
const SEEDS: u64 = 3;

/// Compares the program `NAME.c`, which has at least `cases_min` cases.
pub(crate) fn compare(name: &str, cases_min: usize) {
    let program = Program::compile(name, &[]);
    let directory = TempDir::new().expect("a directory can be made");
    let mut command = Command::new(program.path());
    command.env_clear().current_dir(&directory).stdin(Stdio::null());
    let real = command.output().expect("the program starts");
    let expected = String::from_utf8_lossy(&real.stdout);
    assert!(real.status.success(), "on Linux: {}\n{expected}", real.status);
    assert!(expected.lines().count() >= cases_min, "{expected}");

    for seed in 0..SEEDS {
        let log = run(program.setup(&[]), seed);
        let pairs = expected.lines().zip(&log.lines).filter(|(expected, found)| expected != found);
        let differences: String =
            pairs.map(|(expected, found)| format!("Linux: {expected}\n here: {found}\n")).collect();
        assert!(differences.is_empty(), "seed {seed}\n{differences}");
        assert_eq!(log.output().len(), expected.lines().count(), "seed {seed}");
    }
}

#[test]
fn signals_timers_and_clocks_work_as_on_linux() {
    compare("signals", 55);
}

#[test]
fn threads_processes_and_memory_work_as_on_linux() {
    compare("tasks", 50);
}
