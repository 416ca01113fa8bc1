//! Formats the result of each capsule of a regression suite, and the conclusion of the suite.

use crate::Failure;
use crate::conclusion::Conclusion;
use crate::conclusion::suite::{CheckedCapsule, Counts};
use crate::reports::junit::{self, FailureText, TestCase};
use crate::reports::{capsules, warnings};
use crate::terminal::output::Output;
use core::time::Duration;
use seaworthy_failure::capsule::{Answer, Capsule, OtherFailure, Regression, Replayed, Standing};
use seaworthy_failure::report::{self, Replay, Sentences};
use seaworthy_failure::words::{counted, shown};
use seaworthy_outcome::Verdict;
use seaworthy_scenario::Seed;
use serde_json::{Value, json};
use std::path::Path;

/// The result of a capsule, or why it could not be read or run.
type CapsuleResult = Result<CheckedCapsule, Failure>;

/// Prints the line of a capsule.
pub(crate) fn print_row(path: &Path, result: &CapsuleResult, output: &mut Output) -> std::io::Result<()> {
    let checked = match result {
        Ok(checked) => checked,
        Err(failure) => return output.line(&format!("{} {}", Verdict::Failed.word(), failure.message)),
    };
    let Regression { standing, reason, search, .. } = &checked.regression;
    let has_passed = *standing == Standing::AsExpected;
    let warnings = checked.warnings.clone().unwrap_or_default();
    if output.quiet && has_passed && !warnings.is_urgent() {
        return Ok(());
    }

    let word = if has_passed { "ok  " } else { standing.verdict().word() };
    output.line(&warnings::row(format!("{word} {}  {reason}", shown(path)), &warnings))?;
    output.offer(&checked.inspection_lines)?;
    capsules::print_others(search.as_ref(), &checked.replay, output)
}

/// Returns the lines below those of the capsules.
pub(crate) fn summary(conclusion: &Conclusion, counts: Counts) -> String {
    let Counts { failed, broken, .. } = counts;
    let all = counted(counts.all, "capsule");
    let result = if counts.undecided + counts.without_verdict == 0 { "failed" } else { "did not pass" };
    let first = if failed == 0 { format!("{all} passed") } else { format!("{failed} of {all} {result}") };

    let broken = (broken > 0).then(|| format!("{broken} could not be read or run"));
    let notes = broken.into_iter().chain(warnings::lines(&conclusion.warnings));
    notes.fold(first, |text, note| format!("{text}\n  {note}"))
}

/// Returns the result of a capsule as JSON.
pub(crate) fn json_row(path: &Path, result: &CapsuleResult) -> Value {
    let CheckedCapsule { capsule, regression, warnings, replay, .. } = match result {
        Ok(checked) => checked,
        Err(failure) => {
            return json!({ "capsule": { "file": path.to_string_lossy() }, "error": failure.message });
        }
    };
    let Regression { standing, replayed, search, .. } = regression;

    let mut row = json!({
        "capsule": capsules::about(Some(path), capsule),
        "answer": capsules::word(&replayed.answer, *standing),
        "verdict": standing.verdict().word(),
        "as_it_should": *standing == Standing::AsExpected,
    });
    capsules::add_search(&mut row, capsule, &replayed.outcome, search.as_ref(), replay);
    if warnings.is_some() {
        report::add_warnings(&mut row, None, &replayed.outcome);
    }
    row
}

/// Returns the JSON document around the rows.
pub(crate) fn document(conclusion: &Conclusion, counts: Counts, rows: &[Value]) -> Value {
    let document = json!({
        "schema_version": 1,
        "failed": counts.failed,
        "broken": counts.broken,
        "undecided": counts.undecided,
        "without_verdict": counts.without_verdict,
        "capsules": rows,
    });
    warnings::with_conclusion(document, conclusion)
}

/// Adds the test of a capsule, whose check took `time`.
pub(crate) fn add_to_junit(report: &mut junit::Report, path: &Path, result: &CapsuleResult, time: Duration) {
    let test = match result {
        Ok(checked) => test(path, checked),
        Err(failure) => junit::error("capsule", &failure.message),
    };
    let suite =
        report.add(&path.file_stem().unwrap_or_default().to_string_lossy(), Some(path), vec![test], time);
    if let Ok(CheckedCapsule { warnings: Some(warnings), .. }) = result {
        junit::annotate(suite, &Sentences::of(&warnings.lines(None, 1)));
    }
}

fn test(path: &Path, checked: &CheckedCapsule) -> TestCase {
    let Regression { standing, reason, replayed, search } = &checked.regression;
    let name = checked.capsule.violation.label();
    let replay = checked.replay.command("replay", None);
    let must_fail = checked.capsule.scenario.mutation.is_some();

    match standing {
        Standing::AsExpected => junit::passed(name, reason),
        Standing::Undecided | Standing::NoVerdict => {
            junit::error(name, &format!("{reason}\nreplay: {replay}"))
        }
        Standing::Unexpected | Standing::NotReproduced => {
            let others = search.iter().flat_map(|search| &search.others);
            let mut texts = Vec::from_iter(others.map(|other| other_text(other, &checked.replay)));
            if texts.is_empty() || Standing::of(replayed, None, must_fail) != Standing::AsExpected {
                let text = failure_text(&checked.capsule, replayed, reason).with("replay", replay);
                texts.insert(0, text.with("capsule", shown(path)));
            }
            junit::failed(name, &texts)
        }
    }
}

/// Describes another failure of a nearby run for the JUnit report.
fn other_text(other: &OtherFailure, replay: &Replay) -> FailureText {
    let text = FailureText::of(other.violation()).with("nearby runs of this kind", other.runs);
    let text = text.with("seed", Seed(other.outcome.seed));
    match other.capsule.as_ref().zip(capsules::replay_line(other, replay)) {
        Some((path, line)) => text.with("replay", line).with("capsule", shown(path)),
        None => text,
    }
}

/// Describes an unexpected result for the JUnit report.
fn failure_text(capsule: &Capsule, replayed: &Replayed, result: &str) -> FailureText {
    let recorded = &capsule.violation;
    match &replayed.answer {
        Answer::Reproduced | Answer::StillFails => {
            let found = replayed.outcome.violations.iter().find(|found| found.property == recorded.property);
            FailureText::of(found.unwrap_or(recorded)).with("result", result)
        }
        Answer::FailsOtherwise { violation } => FailureText::of(violation).with("result", result),
        Answer::Fixed => FailureText::new("The injected bug is no longer found".to_string())
            .with("recorded", recorded.details()),
        Answer::Differs { .. }
        | Answer::ReproductionDiffers { .. }
        | Answer::OtherViolation
        | Answer::Edited { .. }
        | Answer::NotPossible { .. } => {
            FailureText::new(result.to_string()).with("recorded", recorded.details())
        }
    }
}
