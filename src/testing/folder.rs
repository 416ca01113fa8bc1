//! Runs scenario files and capsules with the code of a test.

use super::command::TestCommand;
use super::environment::NamedRun;
use super::explanation::{ExplainedRun, conditions};
use super::failure::{FOLDER, PROGRESS_EVERY, command_of, file_line};
use super::{determinism, environment, replay, warnings};
use crate::capsule::{Answer, Capsule, NearbySearch, Standing};
use crate::execute::{Limits, Run, Unavailable, UserCode, build};
use crate::node::Builtin;
use crate::report::{self, page};
use crate::scenario::{Scenario, Seed};
use crate::stored::{self, Fitted, Stored};
use crate::text::escaped;
use core::error::Error;
use seaworthy_failure::recordings::Recordings;
use std::path::Path;

/// The most files that a message lists after the first, which it explains.
const LISTED_MAX: usize = 4;

enum FileResult {
    Passed,
    /// The node cannot run the scenario, for this reason.
    Skipped(String),
    /// These lines say what is wrong. The run of a scenario has a digest for its replay line, and a capsule
    /// holds its own.
    Failed(Vec<String>, Option<u64>),
}

/// Runs the files at a path with the code and the injected bug of the scenario `test`.
/// Returns the message if they fail.
pub(super) fn failures(path: &Path, test: &Scenario) -> Option<String> {
    let files = stored::files_in(path);
    let mut passed = 0;
    let mut failed = Vec::new();
    for (index, file) in files.iter().enumerate() {
        // A file takes seconds or minutes on a whole server.
        if build::abilities(test).is_opaque {
            environment::warn(&format!("checking file {} of {}: {}", index + 1, files.len(), shown(file)));
        }
        match check_file(file, test) {
            Ok(FileResult::Passed) => passed += 1,
            Ok(FileResult::Skipped(reason)) => {
                environment::warn(&format!("skipped {}: {reason}", file.display()))
            }
            Ok(FileResult::Failed(lines, digest)) => failed.push((file, lines, digest)),
            Err(error) => {
                failed.push((file, error.to_string().lines().take(20).map(report::clipped).collect(), None))
            }
        }
    }

    let Some(((first, lines, digest), others)) = failed.split_first() else {
        return (passed == 0).then(|| format!("{}: no scenario file or capsule has run", shown(path)));
    };
    let mut message =
        vec![format!("{} of {} files failed, first {}", failed.len(), files.len(), shown(first))];
    message.extend(lines.iter().cloned());
    message.extend(others.iter().take(LISTED_MAX).map(|(file, ..)| format!("also failed: {}", shown(file))));

    message.push(format!("replay: {}", command(test, *digest).with_file(first)));
    Some(message.join("\n"))
}

fn command(test: &Scenario, digest: Option<u64>) -> TestCommand {
    match digest {
        Some(digest) => command_of(test).expecting(NamedRun::only(digest)),
        None => command_of(test),
    }
}

fn shown(path: &Path) -> String {
    escaped(&path.to_string_lossy())
}

fn check_file(path: &Path, test: &Scenario) -> Result<FileResult, Box<dyn Error>> {
    match Stored::load(path)? {
        Stored::Scenario(scenario) => Ok(check_scenario(path, *scenario, test)?),
        Stored::Capsule(capsule) => check_capsule(path, *capsule, test),
    }
}

/// Gives the scenario of a file the code, the node and the injected bug of the scenario `test`.
pub(crate) fn prepare(scenario: &mut Scenario, test: &Scenario) -> Result<Fitted, Unavailable> {
    scenario.attachments.include(&test.attachments);
    scenario.test_code.include(&test.test_code);
    scenario.seed = environment::seed().map_or(scenario.seed, Seed);

    let attached = test.attachments.get::<UserCode>().and_then(|code| code.node.clone());
    let node = attached.or_else(|| build::node_of(test));
    stored::fit(scenario, node.as_ref(), &Builtin::implementation(), test.mutation.as_deref())
}

fn check_scenario(path: &Path, mut scenario: Scenario, test: &Scenario) -> Result<FileResult, Unavailable> {
    if let Fitted::Skipped(reason) = prepare(&mut scenario, test)? {
        return Ok(FileResult::Skipped(reason));
    }

    let outcome = Run::unchecked(&scenario).run()?;
    let recordings = &Recordings::default();
    recordings.confirm(&scenario, Limits::of(&scenario), &outcome)?;
    if outcome.verdict.as_expected()
        && let Some(lines) = determinism::finding(&scenario, Limits::of(&scenario), &outcome)
    {
        return Ok(FileResult::Failed(lines, None));
    }

    let expected = environment::file().and_then(|_| environment::named_run()).map(|run| run.digest);
    if !outcome.verdict.as_expected() {
        if let Some(expected) = expected {
            replay::compare_failure(expected, outcome.digest);
        }
        let digest = Some(outcome.digest);
        let mut lines = report::verdict_lines(&scenario, &outcome);
        lines.extend(explanation(path, &scenario, Limits::of(&scenario), recordings, digest)?);
        return Ok(FileResult::Failed(lines, digest));
    }
    if let Some(found) = replay::after_pass(&scenario, &outcome, expected) {
        let mut lines = vec![found.heading()];
        lines.extend(report::verdict_lines(&found.scenario, &found.outcome));
        lines.extend(explanation(path, &found.scenario, Limits::of(&scenario), &found.recordings, expected)?);
        return Ok(FileResult::Failed(lines, expected));
    }

    warnings::print(path.display(), &scenario, &outcome, |_| false);
    Ok(FileResult::Passed)
}

fn check_capsule(path: &Path, mut capsule: Capsule, test: &Scenario) -> Result<FileResult, Box<dyn Error>> {
    capsule.scenario.attachments = test.attachments.clone();
    if let Some(reproduction) = &mut capsule.story {
        reproduction.scenario.attachments = test.attachments.clone();
    }

    let recordings = &Recordings::default();
    let regression = capsule.regress_with(recordings, || search_nearby(&capsule))?;
    if regression.standing == Standing::AsExpected {
        if regression.replayed.answer == Answer::Fixed {
            warnings::print(path.display(), &capsule.scenario, &regression.replayed.outcome, |_| false);
        }
        return Ok(FileResult::Passed);
    }
    if regression.standing == Standing::NotReproduced && is_gone(&capsule)? {
        let path = path.display();
        let runs = capsule.nearby_runs();
        environment::warn(&format!(
            "{path}: its events can no longer happen, and {runs} similar runs do not find its failure"
        ));
        return Ok(FileResult::Passed);
    }

    let mut lines = vec![format!("{} {}", regression.standing.verdict().word(), capsule.violation.label())];
    lines.extend(regression.reason.lines().take(1).map(|line| format!("  {line}")));
    lines.extend(explanation_with_finding(path, &capsule, recordings)?);
    Ok(FileResult::Failed(lines, None))
}

/// Returns whether a code change has made the events of a capsule impossible, and its failure with them.
fn is_gone(capsule: &Capsule) -> Result<bool, Unavailable> {
    Ok(capsule.scenario.mutation.is_none()
        && matches!(capsule.replay_approximately()?.answer, Answer::NotPossible { .. })
        && search_nearby(capsule)?.found.is_none())
}

/// Looks for the failure of a capsule in similar runs. Shows the progress for a whole server.
fn search_nearby(capsule: &Capsule) -> Result<NearbySearch, Unavailable> {
    let is_slow = build::abilities(&capsule.scenario).is_opaque;
    let runs = capsule.nearby_runs();
    capsule.search_nearby_with_progress(runs, |done| {
        if is_slow && done.is_multiple_of(PROGRESS_EVERY.into()) {
            environment::warn(&format!("looking for the failure in similar runs: {done} of {runs} done"));
        }
    })
}

/// Explains the failure of a capsule, if its shortest run still has it.
fn explanation_with_finding(
    path: &Path,
    capsule: &Capsule,
    recordings: &Recordings,
) -> Result<Vec<String>, Unavailable> {
    let scenario = page::shown_run(capsule);
    let outcome = recordings.outcome(&scenario, scenario.seed.0, capsule.limits())?;
    let Some(violation) = outcome.violation().filter(|found| capsule.is_same_failure(found)) else {
        return Ok(Vec::new());
    };
    let conditions = conditions(&scenario, &outcome, capsule.milder_disk());
    Ok([
        report::finding(violation),
        conditions,
        explanation(path, &scenario, capsule.limits(), recordings, None)?,
    ]
    .concat())
}

/// Writes the report of a failing run. Returns its decisive events and the path of the report.
/// `digest` is for its replay line.
fn explanation(
    path: &Path,
    scenario: &Scenario,
    limits: Limits,
    recordings: &Recordings,
    digest: Option<u64>,
) -> Result<Vec<String>, Unavailable> {
    let run = ExplainedRun::of(scenario, limits, recordings)?;
    let mut lines = run.lines("the run");
    let ExplainedRun { outcome, kept, .. } = run;

    let about = report::about(scenario, &outcome, command(scenario, digest).with_file(path), None);
    let name = format!("{}-{:016x}.html", scenario.name, outcome.digest);
    lines.push(file_line("report", page::write(Path::new(FOLDER).join(name), &kept, &about)));
    Ok(lines)
}
