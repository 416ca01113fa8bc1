//! Prints the progress of shrinking and the errors of saving, and describes capsules and their replay.

use crate::context::Context;
use crate::reports::pages;
use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{Answer, Capsule, KeepError, MinimalReproduction, Standing, stored_files};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::page::Heading;
use seaworthy_failure::save::Saved;
use seaworthy_failure::search::Accepted;
use seaworthy_failure::shrink::EVENTS_MAX;
use seaworthy_failure::words::counted;
use seaworthy_runner::Unavailable;
use seaworthy_scenario::Scenario;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// A capsule and the files that were written for it.
pub(crate) struct SavedCapsule {
    pub(crate) capsule: Capsule,
    /// The file of the capsule; none if it could not be written.
    pub(crate) path: Option<PathBuf>,
    /// The HTML report next to it.
    pub(crate) page: Option<PathBuf>,
}

impl SavedCapsule {
    /// Notes the files that could not be written. The program reports those errors at its end.
    pub(crate) fn of(Saved { capsule, path, files, page }: Saved, output: &mut Output) -> Self {
        written(files, output);
        Self { capsule, path: written(path, output), page: written(page, output).flatten() }
    }
}

/// Returns the result of a write, or notes its error for the end of the program.
pub(crate) fn written<T>(result: Result<T, KeepError>, output: &mut Output) -> Option<T> {
    result.map_err(|KeepError { path, error }| output.not_written(Failure::file(&path, error))).ok()
}

/// Returns what makes the headings of reports. A capsule without a file gets no report.
pub(crate) fn headings(context: &Context) -> impl Fn(&Capsule, Option<&Path>) -> Option<Heading> {
    move |_, path| Some(pages::heading(path?, context))
}

/// Prints the entry that would accept a failure, if there is one.
pub(crate) fn print_entry(
    entry: Option<String>,
    lacks_verdict: bool,
    accepted: &Accepted,
    output: &mut Output,
) -> std::io::Result<()> {
    if output.quiet {
        return Ok(());
    }
    let Some(entry) = entry else { return Ok(()) };
    let what = if lacks_verdict { "such runs" } else { "this failure" };
    output.line(&format!("to accept {what}, add these lines and a reason to {}:", accepted.file()))?;
    // Not wrapped: they are for copying.
    output.raw(format!("  {}\n", entry.replace('\n', "\n  ")).as_bytes())
}

/// Returns the size of a minimal reproduction as its scenario file has it, and that of the original run.
pub(crate) fn length(capsule: &Capsule, reproduction: &MinimalReproduction) -> String {
    let Scenario { nodes, steps, .. } = &reproduction.scenario;
    let qualifier = if reproduction.one_minimal { "" } else { "; a shorter one may exist" };
    let nodes = counted(*nodes, "node");
    let steps = counted(steps.len(), "step");
    format!(
        "{steps} on {nodes}, shrunk from a run of {}{qualifier}",
        counted(capsule.violation.record, "record")
    )
}

/// Returns a capsule as JSON, with its whole reproduction if it has no file.
pub(crate) fn about(path: Option<&Path>, capsule: &Capsule) -> Value {
    let reproduction = capsule.story.as_ref().map(|reproduction| {
        let mut about = json!({
            "violation": reproduction.violation,
            "size": reproduction.size,
            "replays": reproduction.replays,
            "one_minimal": reproduction.one_minimal,
        });
        if let Some(trial) = reproduction.milder_disk {
            about["milder_disk"] = json!(trial);
        }
        if path.is_none() {
            about["scenario"] = json!(reproduction.scenario);
        }
        about
    });

    let file = path.map(Path::to_string_lossy);
    let mut about = json!({
        "file": file,
        "implementation": capsule.scenario.implementation,
        "signature": capsule.signature,
        "size": capsule.size,
        "story": reproduction,
    });
    if let Some(files) = path.and_then(stored_files) {
        about["stored_files"] = json!(files.to_string_lossy());
    }
    about
}

/// Returns the exit code for the result of a replay.
pub(crate) const fn exit_of(standing: Standing) -> Exit {
    match standing {
        Standing::AsExpected => Exit::Clean,
        Standing::Unexpected => Exit::Violation,
        Standing::NotReproduced => Exit::NotReproduced,
        Standing::Undecided => Exit::Undecided,
        Standing::NoVerdict => Exit::BadInput,
    }
}

/// Returns the result of a replay as JSON has it.
pub(crate) fn word(answer: &Answer, standing: Standing) -> &'static str {
    match answer {
        _ if standing == Standing::Undecided => "undecided",
        Answer::Reproduced => "reproduced",
        Answer::StillFails => "still_fails",
        Answer::FailsOtherwise { .. } => "fails_otherwise",
        Answer::Fixed => "fixed",
        Answer::NotPossible { .. } => "not_possible",
        Answer::Differs { .. } => "differs",
        Answer::StoryDiffers { .. } => "story_differs",
        Answer::OtherViolation => "other_violation",
        Answer::Edited { .. } => "edited",
    }
}

/// Shrinks a capsule with a spinner on a terminal, and elsewhere with a line now and then. Returns whether it
/// has shrunk.
pub(crate) fn shrink_with_spinner(
    capsule: &mut Capsule,
    recordings: &Recordings,
    output: &mut Output,
) -> Result<bool, Unavailable> {
    if capsule.lacks_verdict() {
        return Ok(false);
    }
    shrink_until(|| false, capsule, recordings, output)
}

/// Shrinks as [`shrink_with_spinner`] does, and keeps the best result so far once `stop` is set.
pub(crate) fn shrink_until(
    stop: impl Fn() -> bool + Send + Sync + 'static,
    capsule: &mut Capsule,
    recordings: &Recordings,
    output: &mut Output,
) -> Result<bool, Unavailable> {
    let runs_max = capsule.shrinking_runs_max();
    if !output.draws_progress() {
        output.info(&match runs_max {
            Some(runs) => {
                format!("shrinking the failure in at most about {runs} runs; this may take minutes")
            }
            None => "shrinking the failure; this may take some seconds".to_string(),
        });
    }

    let progress = Progress::described("shrinking the failure", output);
    let line = progress.line();
    capsule.shrink_until(stop, EVENTS_MAX, recordings, move |done| line.describe(done.line(runs_max)))
}
