//! `seaworthy regress`: fixed bugs must stay fixed, and injected bugs must still fail.

use crate::capsule::{Answer, Capsule, Replayed};
use crate::cli::args::{Format, Regress};
use crate::cli::capsules::{about, explained, read, word};
use crate::cli::junit::{self, Finding, Package};
use crate::cli::nodes::Nodes;
use crate::cli::output::{Output, counted, shown};
use crate::cli::progress::Watch;
use crate::cli::run::program;
use crate::cli::{Exit, Failure, files};
use crate::report::quoted;
use crate::text::escaped;
use quick_junit::TestCase;
use serde_json::{Value, json};
use std::path::Path;

pub(crate) fn regress(args: &Regress, output: &mut Output) -> Result<Exit, Failure> {
    junit::reporting(args.junit.as_deref(), Package::Regress, output, |junit, output| {
        check_all(args, junit, output)
    })
}

fn check_all(args: &Regress, junit: &mut junit::Report, output: &mut Output) -> Result<Exit, Failure> {
    let paths = files::find_capsules(&args.files)?;
    let nodes = Nodes::for_any_file(&args.node, output)?;
    let mut exits = Vec::new();
    let mut rows = Vec::new();
    for path in &paths {
        let watch = Watch::start();
        // An invalid capsule does not stop the others.
        let (exit, what, row, test) = match check(path, &nodes) {
            Ok(checked) => {
                (checked.exit, format!("{}  {}", shown(path), checked.result), checked.row, checked.test)
            }
            Err(failure) => {
                let row = json!({ "capsule": { "file": path.to_string_lossy() }, "error": failure.message });
                let test = junit::error("capsule", &failure.message);
                (failure.exit, failure.message, row, test)
            }
        };
        junit.add(
            &path.file_stem().unwrap_or_default().to_string_lossy(),
            Some(path),
            vec![test],
            watch.elapsed(),
        );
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
        output.json(&document)?;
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
    test: TestCase,
}

fn check(path: &Path, nodes: &Nodes) -> Result<Checked, Failure> {
    let capsule = read(path, nodes)?;
    let mut replayed = capsule.replay().map_err(|error| Failure::file(path, error))?;
    // An injected bug must still fail; every other bug was fixed.
    let is_injected = capsule.scenario.mutation.is_some();
    if matches!(replayed.answer, Answer::Differs { .. }) && !is_injected {
        // After a fix the same seed gives another run, so follow the recorded schedule instead.
        let approximate = capsule.replay_approximately().map_err(|error| Failure::file(path, error))?;
        if matches!(approximate.answer, Answer::Fixed | Answer::StillFails | Answer::FailsOtherwise { .. }) {
            replayed = approximate;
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
    let name = capsule.violation.property.name();
    let test = if exit == Exit::Clean {
        junit::passed(name, &result)
    } else {
        let finding =
            finding(&capsule, &replayed, &result).with("replay", replay_line(path, &capsule, nodes));
        junit::failed(name, &[finding.with("capsule", shown(path))])
    };
    Ok(Checked { exit, result, row, test })
}

/// Describes an unexpected result for the JUnit report.
fn finding(capsule: &Capsule, replayed: &Replayed, result: &str) -> Finding {
    let recorded = &capsule.violation;
    match &replayed.answer {
        Answer::Reproduced | Answer::StillFails => {
            let found = replayed.outcome.violations.iter().find(|found| found.property == recorded.property);
            Finding::of(found.unwrap_or(recorded)).with("result", result)
        }
        Answer::FailsOtherwise { violation } => Finding::of(violation).with("result", result),
        Answer::Fixed => Finding::new("The injected bug is no longer found".to_string())
            .with("recorded", recorded.details()),
        Answer::Differs { .. }
        | Answer::StoryDiffers { .. }
        | Answer::OtherViolation
        | Answer::Edited { .. }
        | Answer::NotPossible { .. } => Finding::new(result.to_string()).with("recorded", recorded.details()),
    }
}

/// Returns the command that checks only this capsule.
fn replay_line(path: &Path, capsule: &Capsule, nodes: &Nodes) -> String {
    let path = path.to_string_lossy();
    let here = if path.starts_with('-') { "./" } else { "" };
    let mut words = vec![program(), "regress".to_string(), format!("{here}{path}")];
    words.extend(nodes.arguments(capsule.scenario.implementation.as_deref()));
    words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
}
