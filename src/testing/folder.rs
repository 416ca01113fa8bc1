//! Runs scenario files and capsules with the code of a test.

use super::case::TestCase;
use super::command::TestCommand;
use super::environment::{NEARBY, NamedRun};
use super::explanation::{ExplainedRun, conditions};
use super::failure::{FOLDER, Failure, PROGRESS_EVERY, file_line};
use super::files::{attach, load, prepare};
use super::replay::Source;
use super::{determinism, environment, idle, inspection, replay, runaway, used_seeds, warnings};
use core::error::Error;
use core::panic::Location;
use seaworthy_campaign::{Accepted, CheckedRegression, IdleFinding, NearbyRuns, RegressionCheck};
use seaworthy_failure::capsule::{Answer, Capsule, NearbySearch, Regression, Standing};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::{self, Tool, page};
use seaworthy_failure::stored::{self, Fitted, Stored};
use seaworthy_failure::words::counted;
use seaworthy_outcome::Outcome;
use seaworthy_record::text::escaped;
use seaworthy_runner::{Limits, Run, Unavailable, build};
use seaworthy_scenario::{Scenario, Seed};
use std::path::Path;

/// The most files that a message lists after the first, which it explains.
const LISTED_MAX: usize = 4;

enum FileResult {
    Passed,
    /// The node cannot run the scenario, for this reason.
    Skipped(String),
    Failed(FileFailure),
}

#[derive(Default)]
struct FileFailure {
    /// What is wrong.
    lines: Vec<String>,
    /// The lines that explain and debug the run.
    offers: Vec<String>,
    /// The digest for the replay line of a scenario. A capsule holds its own.
    digest: Option<u64>,
}

/// Runs the files at a path with the code and the injected bug of a test. Returns the message if they fail.
pub(super) fn failures(path: &Path, test: &Scenario, case: &TestCase) -> Option<String> {
    // An invalid variable is reported also if no capsule needs it.
    environment::nearby_runs();

    let files = stored::files_in(path);
    let mut passed = 0;
    let mut failed = Vec::new();
    for (index, file) in files.iter().enumerate() {
        // A file takes seconds or minutes on a server.
        if case.code.node.as_ref().is_some_and(|node| node.declaration().abilities().is_opaque) {
            environment::warn(&format!("checking file {} of {}: {}", index + 1, files.len(), shown(file)));
        }
        match check_file(file, test, case) {
            Ok(FileResult::Passed) => passed += 1,
            Ok(FileResult::Skipped(reason)) => {
                environment::warn(&format!("skipped {}: {reason}", file.display()))
            }
            Ok(FileResult::Failed(failure)) => failed.push((file, failure)),
            Err(error) => {
                let lines = error.to_string().lines().take(20).map(report::clipped).collect();
                failed.push((file, FileFailure { lines, ..FileFailure::default() }));
            }
        }
    }

    let Some(((first, FileFailure { lines, offers, digest }), others)) = failed.split_first() else {
        return (passed == 0).then(|| format!("{}: no scenario file or capsule has run", shown(path)));
    };
    let mut message =
        vec![format!("{} of {} files failed, first {}", failed.len(), files.len(), shown(first))];
    message.extend(lines.iter().cloned());
    for (file, failure) in others.iter().take(LISTED_MAX) {
        message.push(format!("also failed: {}", shown(file)));
        message.extend(failure.offers.iter().map(|line| format!("  {line}")));
    }

    message.extend(offers.iter().cloned());
    message.push(format!("replay: {}", command(case, *digest).with_file(first)));
    Some(message.join("\n"))
}

fn command(case: &TestCase, digest: Option<u64>) -> TestCommand {
    let mut command = case.command.clone();
    if let Some(runs) = environment::nearby_runs() {
        command.set(NEARBY, &runs.to_string());
    }
    match digest {
        Some(digest) => command.expecting(NamedRun::only(digest)),
        None => command,
    }
}

fn shown(path: &Path) -> String {
    escaped(&path.to_string_lossy())
}

fn check_file(path: &Path, test: &Scenario, case: &TestCase) -> Result<FileResult, Box<dyn Error>> {
    let file = path.to_path_buf();
    let _watched = runaway::watch_with(command(case, None), move |command, _| command.with_file(&file));
    match load(path, test, case)? {
        Stored::Scenario(scenario) => Ok(check_scenario(path, *scenario, test, case)?),
        Stored::Capsule(capsule) => check_capsule(path, *capsule, test, case),
    }
}

fn check_scenario(
    path: &Path,
    mut scenario: Scenario,
    test: &Scenario,
    case: &TestCase,
) -> Result<FileResult, Unavailable> {
    if let Fitted::Skipped(reason) = prepare(&mut scenario, test, case)? {
        return Ok(FileResult::Skipped(reason));
    }

    let outcome = Run::unchecked(&scenario).run()?;
    let recordings = &Recordings::default();
    recordings.confirm(&scenario, Limits::of(&scenario), &outcome)?;
    if outcome.verdict.as_expected()
        && let Some(lines) = determinism::finding(&scenario, case, Limits::of(&scenario), &outcome)
    {
        return Ok(FileResult::Failed(FileFailure { lines, ..FileFailure::default() }));
    }

    let expected = environment::file().and_then(|_| environment::named_run()).map(|run| run.digest);
    if !outcome.verdict.as_expected() {
        if let Some(expected) = expected {
            replay::compare_failure(expected, outcome.digest);
        }
        let digest = Some(outcome.digest);
        let mut lines = report::verdict_lines(&scenario, &outcome);
        let finding = lines.split_off(1);
        lines.extend(explanation(finding, path, &scenario, case, Limits::of(&scenario), recordings, digest)?);
        let command = case.command.clone().seeded(environment::seed());
        let offers = command.inspection_lines(Tool::all_for(&outcome), Some(path));
        return Ok(FileResult::Failed(FileFailure { lines, offers, digest }));
    }
    if let Some(found) = replay::after_pass(&scenario, &outcome, expected) {
        let mut lines = vec![replay::heading_of(&found)];
        lines.extend(report::verdict_lines(&found.scenario, &found.outcome));
        let finding = lines.split_off(2);
        lines.extend(explanation(
            finding,
            path,
            &found.scenario,
            case,
            Limits::of(&scenario),
            &found.recordings,
            expected,
        )?);
        let offers =
            case.command.clone().seeded(Some(found.outcome.seed)).inspection_lines(Tool::ALL, Some(path));
        return Ok(FileResult::Failed(FileFailure { lines, offers, digest: expected }));
    }

    // A replay line asks only whether its run still fails.
    if expected.is_none()
        && let Some(finding) = idle::finding(&scenario, &outcome)?
    {
        return Ok(FileResult::Failed(FileFailure::of_idle(&scenario, case, finding)?));
    }

    warnings::print(path.display(), &scenario, &outcome, |_| false);
    Ok(FileResult::Passed)
}

/// Replays a capsule. Nearby runs follow if the run of a server or a Go program changed, if the capsule's
/// events became impossible, or if a single-run capsule from another version passes.
fn check_capsule(
    path: &Path,
    mut capsule: Capsule,
    test: &Scenario,
    case: &TestCase,
) -> Result<FileResult, Box<dyn Error>> {
    attach(&mut capsule, test, case);
    let recordings = &Recordings::default();
    let check = RegressionCheck {
        nearby_runs: environment::nearby_runs().map_or(NearbyRuns::ShortFirst, NearbyRuns::Fixed),
        searches_after_impossible_events: true,
    };
    let CheckedRegression { regression, has_impossible_events } =
        check.check(&capsule, &Accepted::default(), recordings, &mut |runs| search_nearby(&capsule, runs))?;
    let Regression { standing, reason, replayed, search } = regression;

    if standing == Standing::AsExpected && has_impossible_events {
        let path = path.display();
        let runs = counted(search.map_or(0, |search| search.runs), "similar run");
        environment::warn(&format!(
            "{path}: its events can no longer happen, and its failure is not in {runs}"
        ));
        return Ok(FileResult::Passed);
    }
    if standing == Standing::AsExpected {
        if replayed.answer == Answer::Fixed {
            warnings::print(path.display(), &capsule.scenario, &replayed.outcome, |_| false);
        }
        return Ok(FileResult::Passed);
    }

    let mut failure = FileFailure::default();
    failure.lines.push(format!("{} {}", standing.verdict().word(), capsule.violation.label()));
    failure.lines.extend(reason.lines().take(1).map(|line| format!("  {line}")));

    let own = explanation_with_finding(path, &capsule, case, recordings)?;
    if !own.is_empty() {
        let tools = Tool::for_finding(&capsule.violation);
        failure.lines.extend(own);
        failure.offers = case.command.inspection_lines(tools, Some(path));
    } else if replayed.answer != Answer::Fixed
        && let Some((scenario, outcome)) = capsule.failing_run(&replayed, search.as_ref(), recordings)?
    {
        failure.add_new_run(&scenario, case, &outcome, capsule.limits())?;
    } else if let Some(violation) = search.as_ref().and_then(|search| search.found.as_ref()?.violation()) {
        failure.lines.extend(report::finding(violation));
    }

    for other in search.iter().flat_map(|search| &search.others) {
        let runs = counted(other.runs, "similar run");
        failure.lines.push(format!("another failure in {runs}, such as seed {}:", Seed(other.outcome.seed)));
        match &other.scenario {
            Some(scenario) => failure.add_new_run(scenario, case, &other.outcome, capsule.limits())?,
            None => failure.lines.extend(report::finding(other.violation())),
        }
    }
    Ok(FileResult::Failed(failure))
}

impl FileFailure {
    /// Describes the steps that do nothing, or the run of a further seed that was tried for them.
    fn of_idle(scenario: &Scenario, case: &TestCase, finding: IdleFinding) -> Result<Self, Unavailable> {
        let mut failure = Self::default();
        match finding {
            IdleFinding::Steps(idle) => failure.lines = report::always_idle_lines(scenario, &idle),
            IdleFinding::Run(run) => {
                if run.outcome.lacks_verdict() {
                    failure.lines = report::verdict_lines(&run.scenario, &run.outcome);
                } else {
                    failure.add_new_run(&run.scenario, case, &run.outcome, Limits::of(scenario))?;
                }
                failure.lines.insert(1, format!("  {}", IdleFinding::WHY_FURTHER));
            }
        }
        Ok(failure)
    }

    /// Adds the report of a failed run that no file holds yet, and writes its capsule.
    fn add_new_run(
        &mut self,
        scenario: &Scenario,
        case: &TestCase,
        outcome: &Outcome,
        limits: Limits,
    ) -> Result<(), Unavailable> {
        let failure = Failure {
            scenario,
            case,
            limits,
            recordings: Recordings::default(),
            source: Source::File,
            number: used_seeds::count_run(scenario.seed.0),
            folder: Path::new(FOLDER),
            caller: Location::caller(),
        };
        inspection::open_failure(scenario, case, limits, &failure.recordings);

        let written = failure.shrink_and_write(outcome)?;
        self.lines.extend(written.lines);
        self.offers = written.offers;
        Ok(())
    }
}

/// Looks for the failure of a capsule in similar runs. Shows the progress for a server.
fn search_nearby(capsule: &Capsule, runs: u64) -> Result<NearbySearch, Unavailable> {
    let is_slow = build::abilities(&capsule.scenario).is_opaque;
    capsule.search_nearby_with_progress(runs, |done| {
        if is_slow && done > 0 && done.is_multiple_of(PROGRESS_EVERY.into()) {
            environment::warn(&format!("looking for the failure in similar runs: {done} of {runs} done"));
        }
    })
}

/// Explains the failure of a capsule, if its shortest run still has it.
fn explanation_with_finding(
    path: &Path,
    capsule: &Capsule,
    case: &TestCase,
    recordings: &Recordings,
) -> Result<Vec<String>, Unavailable> {
    let scenario = page::shown_run(capsule);
    let outcome = recordings.outcome(&scenario, scenario.seed.0, capsule.limits())?;
    let Some(violation) = outcome.violation().filter(|found| capsule.is_same_failure(found)) else {
        return Ok(Vec::new());
    };
    let conditions = conditions(&scenario, &outcome, capsule.milder_disk());
    let finding = [report::finding(violation), conditions].concat();
    explanation(finding, path, &scenario, case, capsule.limits(), recordings, None)
}

/// Writes the report of a failing run. Returns its `finding` with what explains it, and the path of the
/// report. `digest` is for its replay line.
fn explanation(
    finding: Vec<String>,
    path: &Path,
    scenario: &Scenario,
    case: &TestCase,
    limits: Limits,
    recordings: &Recordings,
    digest: Option<u64>,
) -> Result<Vec<String>, Unavailable> {
    inspection::open_failure(scenario, case, limits, recordings);
    let run = ExplainedRun::of(scenario, limits, recordings)?;
    let mut lines = run.lines(finding, "the run");

    let replay = command(case, digest).with_file(path);
    let name = format!("{}-{:016x}.html", scenario.name, run.outcome.digest);
    lines.push(file_line("report", run.write_page(Path::new(FOLDER).join(name), scenario, replay)));
    Ok(lines)
}
