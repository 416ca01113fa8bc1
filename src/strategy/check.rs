//! The check at the end of a property test of a cluster.

use crate::capsule::{Capsule, KeepError, keep};
use crate::execute::{Limits, Outcome, Run};
use crate::fingerprint::Fingerprint;
use crate::report::{Replay, text};
use crate::scenario::Scenario;
use proptest::test_runner::TestCaseError;
use sim_core::Digest;
use std::path::{Path, PathBuf};

/// The directory for failures, relative to the working directory: for `cargo test` that is the package's directory.
pub const FOLDER: &str = ".seaworthy";

/// Runs `scenario` with its own seed. All safety properties must hold, and the cluster must converge after healing, unless the
/// scenario expects something else.
///
/// # Errors
///
/// If a check fails. Writes a capsule with a minimal reproduction to [`FOLDER`]. The last line of the message replays it.
pub fn check(scenario: &Scenario) -> Result<(), TestCaseError> {
    check_in(scenario, Path::new(FOLDER))
}

/// Runs [`check`] with another directory for failures.
///
/// # Errors
///
/// See [`check`].
pub fn check_in(scenario: &Scenario, folder: &Path) -> Result<(), TestCaseError> {
    let limits = Limits::of(scenario);
    let outcome =
        Run::new(scenario).limits(limits).run().map_err(|error| TestCaseError::fail(error.to_string()))?;
    if outcome.verdict.as_expected() {
        return Ok(());
    }
    let capsule = Capsule::with_reproduction(scenario, &outcome, limits)
        .map_err(|error| TestCaseError::fail(error.to_string()))?;
    let message = match capsule {
        Some(capsule) => failure(scenario, &outcome, folder, &capsule),
        // An expected violation did not occur, so there is nothing to shrink.
        None => replay_of_scenario(scenario, &outcome, folder),
    };
    // proptest appends a full stop, which must not become part of the command to paste.
    Err(TestCaseError::fail(message + "\n"))
}

fn failure(scenario: &Scenario, outcome: &Outcome, folder: &Path, capsule: &Capsule) -> String {
    let path = match keep(folder, capsule) {
        Ok(path) => path,
        Err(error) => {
            // Without a file, the message is the only place for the scenario.
            let scenario_text =
                capsule.story.as_ref().map_or(scenario, |reproduction| &reproduction.scenario).to_text();
            return format!(
                "{:?}; could not write the capsule: {error}\n{scenario_text}",
                outcome.violations
            );
        }
    };
    // A test runs in the directory of its package, and the user may be in another one.
    let path = std::path::absolute(&path).unwrap_or(path);
    let replay =
        Replay { program: program(scenario).to_string(), capsule: Some(path.clone()), ..Replay::default() };
    let path = path.display();
    let summary = capsule.story.as_ref().map_or_else(
        || format!("capsule: {path}"),
        |reproduction| {
            format!(
                "capsule: {path} (shrunk to {} of {} events)",
                reproduction.size.events(),
                capsule.size.events()
            )
        },
    );
    format!("{}\n{summary}", text(scenario, outcome, &replay.command("replay", None)))
}

/// Returns the program that can replay a scenario. Another node exists only in a program that passes it to `seaworthy::main`.
const fn program(scenario: &Scenario) -> &'static str {
    if scenario.implementation.is_some() { "YOUR_PROGRAM" } else { "seaworthy" }
}

fn replay_of_scenario(scenario: &Scenario, outcome: &Outcome, folder: &Path) -> String {
    match write(scenario, folder) {
        Ok(path) => {
            let program = program(scenario).to_string();
            let replay = Replay { program, scenario: Some(path), ..Replay::default() };
            text(scenario, outcome, &replay.line(outcome.seed, &Fingerprint::of(outcome)))
        }
        Err(error) => {
            format!("expected a violation, but none occurred; could not write the scenario: {error}")
        }
    }
}

/// Writes a scenario to a file whose name contains a digest of its text.
fn write(scenario: &Scenario, folder: &Path) -> Result<PathBuf, KeepError> {
    let text = scenario.to_json();
    let mut digest = Digest::new();
    digest.text(&text);
    crate::capsule::write(folder, &format!("{}-{:016x}.json", scenario.name, digest.value()), &text)
}
