//! `seaworthy regress`: fixed bugs must stay fixed, and injected bugs must still fail.

use crate::capsule::Answer;
use crate::cli::args::{Format, Regress};
use crate::cli::capsules::{about, explained, read, word};
use crate::cli::nodes::Nodes;
use crate::cli::output::{Output, counted, shown};
use crate::cli::{Exit, Failure, files};
use crate::text::escaped;
use crate::view::printable;
use serde_json::{Value, json};
use std::path::Path;

pub(crate) fn regress(args: &Regress, output: &mut Output) -> Result<Exit, Failure> {
    let paths = files::find_capsules(&args.files)?;
    let nodes = Nodes::for_any_file(&args.node, output)?;
    let mut exits = Vec::new();
    let mut rows = Vec::new();
    for path in &paths {
        // An invalid capsule does not stop the others.
        let (exit, what, row) = match check(path, &nodes) {
            Ok(checked) => (checked.exit, format!("{}  {}", shown(path), checked.result), checked.row),
            Err(failure) => {
                let row = json!({ "capsule": { "file": path.to_string_lossy() }, "error": failure.message });
                (failure.exit, failure.message, row)
            }
        };
        exits.push(exit);
        rows.push(row);
        let verdict = if exit == Exit::Clean { "ok  " } else { "FAIL" };
        if args.format == Format::Text && (exit != Exit::Clean || !output.quiet) {
            output.line(&format!("{verdict} {what}"))?;
        }
    }
    let failed = exits.iter().filter(|exit| **exit != Exit::Clean).count();
    let broken = exits.iter().filter(|exit| **exit == Exit::BadInput).count();
    if args.format == Format::Json {
        let document = json!({ "schema_version": 1, "failed": failed, "broken": broken, "capsules": rows });
        output.line(&printable(&document.to_string()))?;
    } else {
        let checked = counted(paths.len() - broken, "capsule");
        let unexpected = counted(failed - broken, "unexpected result");
        let others = if broken == 0 { String::new() } else { format!("; {broken} could not be checked") };
        output.info(&format!("{checked} checked, {unexpected}{others}"));
    }
    let worst = [Exit::Violation, Exit::BadInput, Exit::NotReproduced];
    Ok(worst.into_iter().find(|exit| exits.contains(exit)).unwrap_or(Exit::Clean))
}

/// The result of one capsule in a regression suite.
struct Checked {
    exit: Exit,
    result: String,
    row: Value,
}

fn check(path: &Path, nodes: &Nodes) -> Result<Checked, Failure> {
    let capsule = read(path, nodes)?;
    let mut replayed = capsule.replay().map_err(|error| Failure::file(path, error))?;
    // An injected bug must still fail; every other bug was fixed.
    let is_injected = capsule.scenario.mutation.is_some();
    if matches!(replayed.answer, Answer::Differs { .. }) && !is_injected {
        // After a fix the same seed gives another run, so follow the recorded schedule instead.
        let nearly = capsule.replay_nearly().map_err(|error| Failure::file(path, error))?;
        if matches!(nearly.answer, Answer::Fixed | Answer::StillFails | Answer::FailsOtherwise { .. }) {
            replayed = nearly;
        }
    }
    let (mut result, _) = explained(&replayed.answer, &capsule);
    if let Some(note) = capsule.version_note() {
        result = format!("{result} ({})", escaped(&note));
    }
    let exit = match (&replayed.answer, is_injected) {
        (Answer::Reproduced | Answer::StillFails, true) | (Answer::Fixed, false) => Exit::Clean,
        (Answer::Reproduced | Answer::StillFails, false)
        | (Answer::Fixed, true)
        | (Answer::FailsOtherwise { .. }, _) => Exit::Violation,
        (
            Answer::Differs { .. }
            | Answer::StoryDiffers { .. }
            | Answer::OtherViolation
            | Answer::Edited { .. }
            | Answer::NotPossible { .. },
            _,
        ) => Exit::NotReproduced,
    };
    let row = json!({
        "capsule": about(Some(path), &capsule),
        "answer": word(&replayed.answer),
        "as_it_should": exit == Exit::Clean,
    });
    Ok(Checked { exit, result, row })
}
