//! The file of `--strace`: the system calls of one run or one command.

use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::words::shown;
use seaworthy_runner::build::abilities;
use seaworthy_scenario::Scenario;
use seaworthy_server::call_log;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// Refuses a log of a scenario whose nodes make no system calls.
pub(crate) fn check(path: Option<&Path>, scenario: &Scenario) -> Result<(), Failure> {
    // Only programs on the real processor may diverge.
    if path.is_some() && !abilities(scenario).may_diverge {
        return Err(Failure::new(Exit::Usage, "--strace needs a server that is configured with a `program`"));
    }
    Ok(())
}

/// Calls `run`, and writes the calls of its nodes to `path`, if there is one.
pub(crate) fn record<T>(
    path: Option<&Path>,
    output: &mut Output,
    run: impl FnOnce(&mut Output) -> T,
) -> Result<T, Failure> {
    let Some(path) = path else { return Ok(run(output)) };
    // The real `strace` takes no file, so `exec --strace ./store test` is a likely mistake.
    if is_executable(path) {
        let what =
            format!("--strace takes the file for the log, and would replace a program: {}", shown(path));
        return Err(Failure::new(Exit::Usage, what));
    }
    let file = File::create(path).map_err(|error| Failure::file(path, error))?;

    let (result, error) = call_log::record(file, || run(output));
    if let Some(error) = error {
        output.not_written(Failure::file(path, error));
    }
    Ok(result)
}

/// Returns whether a file is a Linux program or a script. It does not read from a pipe or a terminal.
fn is_executable(path: &Path) -> bool {
    let mut head = [0; 4];
    let is_read = path.is_file() && File::open(path).and_then(|mut file| file.read_exact(&mut head)).is_ok();
    is_read && (head == *b"\x7fELF" || head.starts_with(b"#!"))
}
