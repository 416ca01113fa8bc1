//! Reports what the README's commands cost from cold, and lists the quick tests that have become slow.
//!
//! Times depend on the machine, so only a command that fails can fail this task.

use crate::builds;
use crate::job::{Job, output};
use crate::processor_time;
use crate::tasks::first_use::failure;
use crate::tasks::one_build::readme_property_test;
use anyhow::{Context, Result, ensure};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The time from which a quick test is listed. It allows for a slow machine, and for the first test that
/// compiles a program for the others.
const SLOW: Duration = Duration::from_secs(2);

pub(crate) fn run(job: &Job) -> Result<()> {
    job.cargo("fetch --quiet --locked")?;
    let paste = |line: &str| {
        let mut shell = job.command("sh", "-c");
        shell.arg(line).env("CARGO_TARGET_DIR", job.temporary("target")).env_remove("CARGO_INCREMENTAL");
        shell
    };

    let first = format!("cargo {}", builds::readme_command("run")?);
    report_cost(job, &first, || output(&mut paste(&first)))?;
    let property_test = readme_property_test()?;
    report_cost(job, &property_test, || failure(&mut paste(&property_test)))?;
    let tests = format!("cargo {}", builds::readme_command("test")?);
    let times = report_cost(job, &tests, || time_each_test(&mut paste(&tests)))?;

    for (test, time) in times.iter().filter(|(_, time)| *time >= SLOW) {
        job.note(&format!("a quick test takes {} s: {test}", time.as_secs()));
    }
    Ok(())
}

/// This task runs alone, so no other task adds to the time.
fn report_cost<T>(job: &Job, command: &str, run: impl FnOnce() -> Result<T>) -> Result<T> {
    let before = processor_time::of_ended_children()?;
    let result = run()?;
    let time = processor_time::of_ended_children()? - before;
    job.note(&format!("{} processor seconds: {command}", time.as_secs()));
    Ok(result)
}

/// Runs one test at a time, so that the time between two lines of output is that of one test.
fn time_each_test(tests: &mut Command) -> Result<Vec<(String, Duration)>> {
    let mut child = tests.env("RUST_TEST_THREADS", "1").stdout(Stdio::piped()).spawn()?;
    let mut times = Vec::new();
    let mut other_lines = Vec::new();
    let mut start = Instant::now();
    for line in BufReader::new(child.stdout.take().context("the output is piped")?).split(b'\n') {
        let line = String::from_utf8_lossy(&line?).into_owned();
        match line.strip_prefix("test ").and_then(|rest| rest.split_once(" ... ")) {
            Some((test, _)) => times.push((test.to_string(), start.elapsed())),
            None => other_lines.push(line),
        }
        start = Instant::now();
    }
    ensure!(child.wait()?.success(), "the tests fail:\n{}", other_lines.join("\n"));
    Ok(times)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn each_test_gets_a_time_and_a_failure_is_an_error() {
        let run = |script| time_each_test(Command::new("sh").args(["-c", script]));
        let times =
            run("echo running 2 tests; echo test a::b ... ok; echo test c ... ok; echo test result: ok");
        assert_eq!(Vec::from_iter(times.unwrap().into_iter().map(|(test, _)| test)), ["a::b", "c"]);
        assert!(run("echo why; exit 101").unwrap_err().to_string().ends_with("why"));
    }
}
