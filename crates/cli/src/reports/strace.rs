//! The file of `--strace`: the system calls of one run or one command.

use crate::nodes::engines;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_runner::build::abilities;
use seaworthy_scenario::Scenario;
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
    match path {
        Some(path) => engines::log_calls(path, output, run),
        None => Ok(run(output)),
    }
}
