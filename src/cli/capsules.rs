//! Reads and writes capsules, and describes the result of their replay.

use crate::capsule::{self, Answer, Capsule, KeepError, MinimalReproduction, Standing};
use crate::cli::file_kind::{FileKind, mismatch};
use crate::cli::nodes::Nodes;
use crate::cli::output::{Output, counted, shown};
use crate::cli::{Exit, Failure, files, pages, shrink};
use crate::execute::{Limits, Outcome, Unavailable};
use crate::scenario::Scenario;
use crate::text::escaped;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// Reads a capsule.
pub(crate) fn read(path: &Path, nodes: &Nodes) -> Result<Capsule, Failure> {
    let text = files::read_text(path)?;
    if !Capsule::is_meant_by(&text)
        && let Some(failure) = mismatch(path, &[FileKind::Capsule])
    {
        return Err(failure);
    }
    parse(path, &text, nodes)
}

/// Parses a capsule that was read from `path`.
pub(crate) fn parse(path: &Path, text: &str, nodes: &Nodes) -> Result<Capsule, Failure> {
    let capsule = Capsule::parse(text).map_err(|error| Failure::file(path, escaped(&error.to_string())))?;
    nodes.check_recorded(path, capsule.scenario.implementation.as_deref())?;
    nodes.check_started(path, capsule.scenario.implementation.as_deref())?;
    Ok(capsule)
}

/// Returns whether the seed of a capsule still gives its run. Fails if the capsule contradicts that run.
pub(crate) fn is_reproduced(path: &Path, capsule: &Capsule) -> Result<bool, Failure> {
    let answer = capsule.replay().map_err(|error| Failure::file(path, error))?.answer;
    if matches!(answer, Answer::OtherViolation | Answer::Edited { .. } | Answer::StoryDiffers { .. }) {
        let (what, exit) = explained(&answer, capsule);
        return Err(Failure::new(exit, format!("{}: {what}", shown(path))));
    }
    Ok(answer == Answer::Reproduced)
}

/// A capsule and the files that were written for it.
pub(crate) struct Saved {
    pub(crate) capsule: Capsule,
    /// The file of the capsule; none if it could not be written.
    pub(crate) path: Option<PathBuf>,
    /// The HTML report next to it.
    pub(crate) page: Option<PathBuf>,
}

/// Writes the HTML report of a capsule. If that fails, the program continues and reports the error at the end.
pub(crate) fn write_page(path: &Path, capsule: &Capsule, output: &mut Output) -> Option<PathBuf> {
    pages::next_to(path, capsule).unwrap_or_else(|failure| {
        output.not_written(failure);
        None
    })
}

/// Makes a capsule of a failed run, shrinks it if `shrinks` is set, and writes it into a directory. A capsule that cannot be
/// written is returned too, because shrinking took long; the program reports the error at the end.
pub(crate) fn save(
    folder: &Path,
    scenario: &Scenario,
    outcome: &Outcome,
    limits: Limits,
    shrinks: bool,
    output: &mut Output,
) -> Result<Option<Saved>, Unavailable> {
    let Some(mut capsule) = Capsule::of(scenario, outcome, limits)? else { return Ok(None) };
    if shrinks {
        shrink::with_progress(&mut capsule, output)?;
    }
    let path = match capsule::keep(folder, &capsule) {
        Ok(path) => Some(path),
        Err(KeepError { path, error }) => {
            output.not_written(Failure::file(&path, error));
            None
        }
    };
    let page = path.as_deref().and_then(|path| write_page(path, &capsule, output));
    Ok(Some(Saved { capsule, path, page }))
}

/// Returns the size of a minimal reproduction as its scenario file has it, and that of the original run.
pub(crate) fn length(capsule: &Capsule, reproduction: &MinimalReproduction) -> String {
    let Scenario { nodes, steps, .. } = &reproduction.scenario;
    let doubt = if reproduction.one_minimal { "" } else { "; a shorter one may exist" };
    let nodes = counted(*nodes, "node");
    let steps = counted(steps.len(), "step");
    format!("{steps} on {nodes}, shrunk from a run of {}{doubt}", counted(capsule.violation.record, "record"))
}

/// Returns a capsule as JSON, with its whole reproduction if it has no file.
pub(crate) fn about(path: Option<&Path>, capsule: &Capsule) -> Value {
    let reproduction = capsule.story.as_ref().map(|reproduction| {
        let mut about =
            json!({ "size": reproduction.size, "replays": reproduction.replays, "one_minimal": reproduction.one_minimal });
        if path.is_none() {
            about["scenario"] = json!(reproduction.scenario);
        }
        about
    });
    let file = path.map(Path::to_string_lossy);
    json!({
        "file": file,
        "implementation": capsule.scenario.implementation,
        "signature": capsule.signature,
        "size": capsule.size,
        "story": reproduction,
    })
}

/// Returns the result of a replay in words, and its exit code.
pub(crate) fn explained(answer: &Answer, capsule: &Capsule) -> (String, Exit) {
    (answer.describe(capsule), exit_of(Standing::of(answer, false)))
}

/// Returns the exit code for the result of a replay.
pub(crate) const fn exit_of(standing: Standing) -> Exit {
    match standing {
        Standing::AsExpected => Exit::Clean,
        Standing::Unexpected => Exit::Violation,
        Standing::NotReproduced => Exit::NotReproduced,
    }
}

/// Returns the result of a replay as JSON has it.
pub(crate) const fn word(answer: &Answer) -> &'static str {
    match answer {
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
