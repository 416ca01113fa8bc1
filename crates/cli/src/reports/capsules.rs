//! Describes capsules and the results of their replays.

use crate::terminal::output::Output;
use seaworthy_campaign::Accepted;
use seaworthy_failure::capsule::{
    Answer, Capsule, MinimalReproduction, NearbySearch, OtherFailure, Standing, stored_files,
};
use seaworthy_failure::report::{self, Replay};
use seaworthy_failure::words::{counted, shown};
use seaworthy_outcome::Outcome;
use seaworthy_record::text::json::value_of;
use seaworthy_scenario::{Scenario, Seed};
use serde_json::{Value, json};
use std::path::Path;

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
    let reproduction = capsule.reproduction.as_ref().map(|reproduction| {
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
            about["scenario"] = value_of(&reproduction.scenario);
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
        Answer::ReproductionDiffers { .. } => "story_differs",
        Answer::OtherViolation => "other_violation",
        Answer::Edited { .. } => "edited",
    }
}

/// Returns the command that replays another failure of a search, if it has a capsule.
pub(crate) fn replay_line(other: &OtherFailure, replay: &Replay) -> Option<String> {
    Some(Replay { capsule: Some(other.capsule.clone()?), ..replay.clone() }.command("replay", None))
}

/// Prints the other failures of a search. `replay` has the options of the capsule near which they are.
pub(crate) fn print_others(
    search: Option<&NearbySearch>,
    replay: &Replay,
    output: &mut Output,
) -> std::io::Result<()> {
    for other in search.iter().flat_map(|search| &search.others) {
        let violation = other.violation();
        let runs = counted(other.runs, "nearby run");
        output.line(&format!(
            "  {} in {runs}, such as seed {}",
            violation.property,
            Seed(other.outcome.seed)
        ))?;

        let mut lines = report::finding(violation);
        lines.extend(other.capsule.iter().map(|path| format!("  capsule: {}", shown(path))));
        for line in lines {
            output.line(&format!("  {line}"))?;
        }
        if let Some(line) = replay_line(other, replay) {
            output.line(&format!("replay: {line}"))?;
        }
    }
    Ok(())
}

/// Adds the result of a search, and the binaries of a run that are not those of its capsule.
pub(crate) fn add_search(
    document: &mut Value,
    capsule: &Capsule,
    run: &Outcome,
    search: Option<&NearbySearch>,
    replay: &Replay,
) {
    let describe = |other: &OtherFailure| {
        json!({
            "property": other.violation().property,
            "signatures": other.outcome.signatures(),
            "violations": other.outcome.violations,
            "count": other.runs,
            "seed": Seed(other.outcome.seed),
            "capsule": other.capsule.as_ref().map(|path| path.to_string_lossy()),
            "replay": replay_line(other, replay),
        })
    };

    if let Some(search) = search {
        document["nearby"] = json!({
            "runs": search.runs,
            "is_found": search.found.is_some(),
            "capsule": search.capsule.as_ref().map(|path| path.to_string_lossy()),
            "other_failures": search.other_failures,
            "failures": Vec::from_iter(search.others.iter().map(describe)),
        });
    }

    if !capsule.files.is_empty() {
        document["changed_files"] = json!(run.files.changed_since(&capsule.files));
    }
}
