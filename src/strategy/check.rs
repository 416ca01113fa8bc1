//! The check at the end of a property test of a cluster.

use super::repeats::Repeats;
use super::seeds::DrawnFrom;
use super::speed;
use super::summary::Summary;
use crate::capsule::Capsule;
use crate::execute::{CaveatKind, Limits, Outcome, Run, Unavailable, Verdict};
use crate::fuzz::{FaultKind, Scope};
use crate::scenario::{Expect, Scenario, Validator};
use crate::stored::{Fitted, Stored};
use crate::testing::command::command_of;
use crate::testing::environment::NamedRun;
use crate::testing::failure::{Failure, needs_test, run_name};
use crate::testing::replay::Source;
use crate::testing::{FOLDER, environment, files, inspection, used_seeds, warnings};
use core::fmt::Display;
use core::panic::Location;
use proptest::test_runner::TestCaseError;
use seaworthy_failure::recordings::Recordings;
use std::path::Path;

/// Runs `scenario` with its own seed. All safety properties must hold, and the cluster must converge after
/// healing, unless the scenario expects something else.
///
/// # Errors
///
/// If the scenario is invalid, or a check fails. The failure is shrunk, and its capsule and its report are
/// written to [`FOLDER`]. The last line of the message replays it. The first cases of a test with your Raft
/// or state machine run twice, and fail if the runs differ.
///
/// If a check gives up on a scenario that no search has drawn. A search counts such cases instead, and panics
/// when it is dropped if they are more than a tenth.
#[track_caller]
pub fn check(scenario: &Scenario) -> Result<(), TestCaseError> {
    check_in(scenario, Path::new(FOLDER))
}

/// Runs [`check`] with another directory for failures.
///
/// # Errors
///
/// See [`check`].
#[track_caller]
pub fn check_in(scenario: &Scenario, folder: &Path) -> Result<(), TestCaseError> {
    let result = run_case(scenario, folder);
    if result.is_err()
        && let Some(summary) = Summary::of(scenario)
    {
        summary.note_failure();
    }
    result
}

#[track_caller]
fn run_case(scenario: &Scenario, folder: &Path) -> Result<(), TestCaseError> {
    let (scenario, source) = to_run(scenario)?;
    if !Repeats::has_passed(&scenario) {
        run_new_case(scenario.clone(), source, folder)?;
        Repeats::note_pass(&scenario);
    }
    Ok(())
}

#[track_caller]
fn run_new_case(mut scenario: Scenario, mut source: Source, folder: &Path) -> Result<(), TestCaseError> {
    let scope = scenario.attachments.get::<Scope>().cloned();
    match (&scope, source) {
        (Some(scope), Source::Seed(seed)) => scenario = explored(scope, seed, scenario),
        // A test that draws its scenario in another way has the line `seaworthy replay`, where that works.
        (None, _) if !needs_test(&scenario) => source = Source::File,
        _ => {}
    }

    let failure = Failure {
        scenario: &scenario,
        limits: Limits::of(&scenario),
        recordings: Recordings::default(),
        source,
        number: used_seeds::count_run(scenario.seed.0),
        folder,
        caller: Location::caller(),
    };

    conclude(&failure, Run::unchecked(&scenario).run())
}

/// Confirms the result of a case, and reports its failure or counts its pass.
pub(super) fn conclude(
    failure: &Failure<'_>,
    result: Result<Outcome, Unavailable>,
) -> Result<(), TestCaseError> {
    let Failure { scenario, source, .. } = *failure;
    let scope = scenario.attachments.get::<Scope>();
    let no_verdict = |why| failed(failure.of_no_verdict(&why));
    let outcome = result.map_err(no_verdict)?;
    failure.confirm(&outcome).map_err(no_verdict)?;
    speed::count_case(&outcome);

    if outcome.verdict.as_expected() {
        failure.check_determinism(&outcome).map_err(failed)?;
        let expected = failure.number.expected().or_else(|| scenario.attachments.get().copied());
        failure.check_nearby(&outcome, expected).map_err(failed)?;
        print_warnings(scenario, source, scope, &outcome);
        return Ok(());
    }

    if outcome.verdict == Verdict::Undecided
        && let Some(summary) = Summary::of(scenario)
    {
        summary.note_undecided(&outcome, || failure.of_outcome(&outcome));
        print_warnings(scenario, source, scope, &outcome);
        return Ok(());
    }

    Err(failed(failure.of_outcome(&outcome)))
}

/// Prints the warnings of a case that passed, and adds the case to the summary of its search.
pub(super) fn print_warnings(scenario: &Scenario, source: Source, scope: Option<&Scope>, outcome: &Outcome) {
    // A search leaves Raft's fault model in a few runs. That is news only to a user who has asked for it.
    let faults = scope.and_then(|scope| scope.faults.as_ref());
    let has_asked = source == Source::File || faults.is_some_and(|it| it.contains(&FaultKind::DataLoss));
    // Any other scenario may have steps that proptest has drawn.
    let is_from_file = scenario.location_of("steps[0]").is_some();

    let summary = Summary::of(scenario);
    if let Some(summary) = &summary {
        summary.add(scenario, outcome);
    }

    warnings::print(run_name(scenario.seed, scenario), scenario, outcome, |caveat| match caveat.kind() {
        CaveatKind::IdleStep => !is_from_file,
        _ if summary.is_some() && Summary::covers(outcome, caveat) => true,
        kind => kind.is_warning() && !has_asked,
    });
}

/// Searches around the run of a drawn scenario for a failing branch, where `fuzz` does.
/// That search cannot evaluate invariants.
fn explored(scope: &Scope, seed: u64, mut scenario: Scenario) -> Scenario {
    let invariants = core::mem::take(&mut scenario.test_code.invariants);
    let mut found = scope.explored(seed, scenario);
    found.test_code.invariants = invariants;
    found
}

/// Returns the scenario in a file, with the code of the scenario `test`.
fn of_file(path: &Path, test: &Scenario) -> Result<Scenario, TestCaseError> {
    let mut scenario = match files::load(path, test).map_err(failed)? {
        Stored::Scenario(scenario) => *scenario,
        Stored::Capsule(capsule) => {
            let mut scenario = capsule.scenario.clone();
            scenario.attachments.set(Capsule::clone(&capsule));
            // `SEAWORTHY_SEED` asks for another run than that of the capsule.
            if environment::seed().is_none() {
                scenario.attachments.set(NamedRun::only(capsule.digest.digest));
            }
            // A limit that the scenario did not have would replace that for floods.
            if Limits::of(&scenario).events_max != capsule.events_max {
                scenario.events_max = Some(capsule.events_max);
            }
            Scenario { expect: Expect::Pass, ..scenario }
        }
    };

    match files::prepare(&mut scenario, test).map_err(failed)? {
        Fitted::Ready => Ok(scenario),
        Fitted::Skipped(reason) => Err(failed(format!("the file of SEAWORTHY_FILE cannot run: {reason}"))),
    }
}

/// Returns the valid scenario to run, and what replays it: the given one, or that of `SEAWORTHY_FILE`.
#[track_caller]
pub(super) fn to_run(given: &Scenario) -> Result<(Scenario, Source), TestCaseError> {
    inspection::open_file(given);
    if let Some(path) = environment::file() {
        return Ok((of_file(&path, given)?, Source::File));
    }

    let seed = given.attachments.get().map(|DrawnFrom(seed)| *seed);
    if let Err(error) = Validator::of(given) {
        let replay = seed.map(|seed| format!("\nreplay: {}", command_of(given).with_seed(seed)));
        return Err(failed(format!("{error}{}", replay.unwrap_or_default())));
    }
    Ok((given.clone().with_valid_labels(), seed.map_or(Source::File, Source::Seed)))
}

/// Returns the error of a case. proptest appends a full stop, which must not end up in the command to paste.
pub(super) fn failed(message: impl Display) -> TestCaseError {
    TestCaseError::fail(format!("{message}\n"))
}
