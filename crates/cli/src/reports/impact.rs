//! Describes the client-visible impact of a failure.

use crate::failures::impact::Impact;
use crate::failures::saving::SavedCapsule;
use crate::reports::capsules;
use seaworthy_failure::words::{counted, shown};
use seaworthy_outcome::Outcome;
use seaworthy_record::text::{escaped, time};
use seaworthy_scenario::Scenario;
use serde_json::{Value, json};

/// Describes the impact, or says that none was found.
pub(crate) fn summary(impact: &Impact) -> String {
    let Some((kind, SavedCapsule { capsule, .. })) = &impact.found else {
        return format!("none found in {}", counted(impact.runs, "run"));
    };
    let Scenario { nodes, steps, .. } =
        capsule.reproduction.as_ref().map_or(&capsule.scenario, |it| &it.scenario);
    format!("{}, in {} on {}", kind.phrase(), counted(steps.len(), "step"), counted(*nodes, "node"))
}

/// Returns the result and its files as lines of text.
pub(crate) fn lines(impact: &Impact) -> Vec<String> {
    let path = impact.found.as_ref().and_then(|(_, saved)| saved.path.as_deref());
    let files = [("impact capsule", path), ("its HTML report", impact.page())];
    let files = files.into_iter().filter_map(|(what, path)| Some(format!("  {what}: {}", shown(path?))));
    [format!("impact: {}", summary(impact))].into_iter().chain(files).collect()
}

/// Returns the result as JSON.
pub(crate) fn json(impact: &Impact) -> Value {
    let found = impact.found.as_ref();
    json!({
        "runs": impact.runs,
        "kind": found.map(|(kind, _)| kind.name()),
        "capsule": found.map(|(_, saved)| capsules::about(saved.path.as_deref(), &saved.capsule)),
    })
}

/// Returns a line about the first rule that a run with `check_only` broke before it failed.
pub(crate) fn broken_rule(scenario: &Scenario, outcome: &Outcome) -> Option<String> {
    if scenario.check_only.is_empty() {
        return None;
    }
    let first = *outcome.tolerated().first()?;
    let at = time(first.at.nanos());
    let what = escaped(&first.first_line());
    Some(format!("The first rule broke at {at} ({}): {what}.", first.property))
}
