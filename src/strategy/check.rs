//! The check at the end of a property test of a cluster.

use super::speed;
use crate::testing::case::{Summary, TestCase};
use crate::testing::environment::NamedRun;
use crate::testing::failure::{Failure, needs_test};
use crate::testing::replay::Source;
use crate::testing::{FOLDER, environment, files, idle, inspection, runaway, used_seeds, warnings};
use core::fmt::Display;
use core::panic::Location;
use proptest::test_runner::TestCaseError;
use seaworthy_campaign::IdleFinding;
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report;
use seaworthy_failure::stored::{Fitted, Stored};
use seaworthy_fuzz::{FaultKind, Scope};
use seaworthy_outcome::{Outcome, RunWarningKind, Verdict};
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{Expect, Scenario, Validator};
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
/// If the scenario was read from a file, and one of its steps does nothing with any seed.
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
    let case = TestCase::of(scenario);
    let result = run_case(scenario, &case, folder);
    if result.is_err()
        && let Some(summary) = case.summary.upgrade()
    {
        summary.note_failure();
    }
    result
}

#[track_caller]
fn run_case(given: &Scenario, case: &TestCase, folder: &Path) -> Result<(), TestCaseError> {
    let run = PlannedRun::of(given, case)?;
    let Some(repeats) = &case.repeats else { return run_new_case(&run, case, folder) };
    if !repeats.has_passed(&run.scenario) {
        run_new_case(&run, case, folder)?;
        repeats.note_pass(&run.scenario);
    }
    Ok(())
}

#[track_caller]
fn run_new_case(run: &PlannedRun, case: &TestCase, folder: &Path) -> Result<(), TestCaseError> {
    let mut scenario = run.scenario.clone();
    let mut source = run.source;
    let _watched = runaway::watch(case, source, &scenario);
    match (&case.search_scope, source) {
        (Some(scope), Source::Seed(seed)) => scenario = explored(scope, seed, scenario),
        // A test that draws its scenario in another way has the line `seaworthy replay`, where that works.
        (None, _) if !needs_test(&scenario) => source = Source::File,
        _ => {}
    }

    let failure = Failure {
        scenario: &scenario,
        case,
        limits: Limits::of(&scenario),
        recordings: Recordings::default(),
        source,
        number: used_seeds::count_run(scenario.seed.0),
        folder,
        caller: Location::caller(),
    };

    conclude(&failure, run.capsule.as_deref(), Run::unchecked(&scenario).run())
}

/// Confirms the result of a case, and reports its failure or counts its pass.
/// `replayed` is the capsule that the scenario comes from, if any.
fn conclude(
    failure: &Failure<'_>,
    replayed: Option<&Capsule>,
    result: Result<Outcome, Unavailable>,
) -> Result<(), TestCaseError> {
    let no_verdict = |why| failed(failure.of_no_verdict(&why));
    let outcome = result.map_err(no_verdict)?;
    if let Some(capsule) = replayed.filter(|capsule| !capsule.files.is_empty()) {
        files::say_which_run(capsule, environment::file().as_deref(), &outcome);
    }
    failure.confirm(&outcome).map_err(no_verdict)?;
    conclude_confirmed(failure, replayed, &outcome)
}

/// Does the same for a run whose verdict needs no further replay.
pub(super) fn conclude_confirmed(
    failure: &Failure<'_>,
    replayed: Option<&Capsule>,
    outcome: &Outcome,
) -> Result<(), TestCaseError> {
    speed::count_case(outcome);

    if outcome.verdict.as_expected() {
        failure.check_determinism(outcome).map_err(failed)?;
        let expected = failure.number.expected().or_else(|| recorded_run(replayed?));
        failure.check_nearby(outcome, expected).map_err(failed)?;
        // A replay line asks only whether its run still fails.
        if replayed.is_none() && expected.is_none() {
            check_idle_steps(failure, outcome).map_err(failed)?;
        }
        print_warnings(failure, outcome);
        return Ok(());
    }

    if outcome.verdict == Verdict::Undecided
        && let Some(summary) = failure.case.summary.upgrade()
    {
        summary.note_undecided(outcome, || failure.of_outcome(outcome));
        print_warnings(failure, outcome);
        return Ok(());
    }

    Err(failed(failure.of_outcome(outcome)))
}

/// Returns the message if a step of a scenario file does nothing in every run, or if a further seed fails.
fn check_idle_steps(failure: &Failure<'_>, outcome: &Outcome) -> Result<(), String> {
    let scenario = failure.scenario;
    // proptest may have drawn any other steps.
    if scenario.steps_in_file() != Some(&scenario.steps) {
        return Ok(());
    }

    let run = match idle::finding(scenario, outcome).map_err(|why| failure.of_no_verdict(&why))? {
        None => return Ok(()),
        Some(IdleFinding::Steps(idle)) => return Err(report::always_idle_lines(scenario, &idle).join("\n")),
        Some(IdleFinding::Run(run)) => run,
    };
    let message = if run.outcome.lacks_verdict() {
        report::verdict_lines(&run.scenario, &run.outcome).join("\n")
    } else {
        let recordings = run.recordings.clone();
        Failure { scenario: &run.scenario, recordings, source: Source::File, ..*failure }
            .of_outcome(&run.outcome)
    };
    Err(format!("{}:\n{message}", IdleFinding::WHY_FURTHER))
}

/// Returns the run that a capsule has recorded, unless `SEAWORTHY_SEED` asks for another one.
fn recorded_run(capsule: &Capsule) -> Option<NamedRun> {
    environment::seed().is_none().then(|| NamedRun::only(capsule.digest.digest))
}

/// Prints the warnings of a case that passed, and adds the case to the summary of its search.
pub(super) fn print_warnings(run: &Failure<'_>, outcome: &Outcome) {
    let Failure { scenario, case, source, .. } = *run;
    // A search leaves Raft's fault model in a few runs. That is news only to a user who has asked for it.
    let faults = case.search_scope.as_ref().and_then(|scope| scope.faults.as_ref());
    let has_asked = source == Source::File || faults.is_some_and(|it| it.contains(&FaultKind::DataLoss));
    // Any other scenario may have steps that proptest has drawn.
    let is_from_file = scenario.location_of("steps[0]").is_some();

    let summary = case.summary.upgrade();
    if let Some(summary) = &summary {
        summary.add(scenario, case, outcome);
    }

    warnings::print(case.run_name(scenario.seed), scenario, outcome, |warning| match warning.kind() {
        RunWarningKind::IdleStep => !is_from_file,
        _ if summary.is_some() && Summary::covers(outcome, warning) => true,
        kind => kind.is_serious() && !has_asked,
    });
}

/// Searches around the run of a drawn scenario for a failing branch, where `fuzz` does.
/// That search cannot evaluate invariants.
pub(super) fn explored(scope: &Scope, seed: u64, mut scenario: Scenario) -> Scenario {
    let invariants = core::mem::take(&mut scenario.test_code.invariants);
    let mut found = scope.explored(seed, scenario);
    found.test_code.invariants = invariants;
    found
}

/// The run that a case makes.
pub(super) struct PlannedRun {
    /// A valid scenario, to which the case is attached.
    pub(super) scenario: Scenario,
    /// What replays it.
    pub(super) source: Source,
    /// The capsule that it comes from, if `SEAWORTHY_FILE` names one.
    pub(super) capsule: Option<Box<Capsule>>,
}

impl PlannedRun {
    /// Returns the run of the given scenario, or that of `SEAWORTHY_FILE`.
    #[track_caller]
    pub(super) fn of(given: &Scenario, case: &TestCase) -> Result<Self, TestCaseError> {
        inspection::open_file(given, case);
        if let Some(path) = environment::file() {
            return Self::of_file(&path, given, case);
        }

        if let Err(error) = Validator::of(given) {
            let replay = case.drawn_from.map(|seed| format!("\nreplay: {}", case.command.with_seed(seed)));
            return Err(failed(format!("{error}{}", replay.unwrap_or_default())));
        }
        let source = case.drawn_from.map_or(Source::File, Source::Seed);
        Ok(Self { scenario: given.clone().with_valid_labels(), source, capsule: None })
    }

    /// Returns the run in a file, with the code of a test whose own scenario is `test`.
    fn of_file(path: &Path, test: &Scenario, case: &TestCase) -> Result<Self, TestCaseError> {
        let (mut scenario, capsule) = match files::load(path, test, case).map_err(failed)? {
            Stored::Scenario(scenario) => (*scenario, None),
            Stored::Capsule(mut capsule) => {
                files::attach(&mut capsule, test, case);
                let mut scenario = Scenario { expect: Expect::Pass, ..capsule.scenario.clone() };
                // A limit that the scenario did not have would replace that for floods.
                if Limits::of(&scenario).events_max != capsule.events_max {
                    scenario.events_max = Some(capsule.events_max);
                }
                (scenario, Some(capsule))
            }
        };

        match files::prepare(&mut scenario, test, case).map_err(failed)? {
            Fitted::Ready => Ok(Self { scenario, source: Source::File, capsule }),
            Fitted::Skipped(reason) => {
                Err(failed(format!("the file of SEAWORTHY_FILE cannot run: {reason}")))
            }
        }
    }
}

/// Returns the error of a case. proptest appends a full stop, which must not end up in the command to paste.
pub(super) fn failed(message: impl Display) -> TestCaseError {
    TestCaseError::fail(format!("{message}\n"))
}
