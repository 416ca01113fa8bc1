//! The heading of an HTML report.

use crate::execute::build::disks::beginnings;
use crate::execute::{Limits, Outcome, Unavailable};
use crate::inevitable::inevitable_in_story;
use crate::record::Record;
use crate::scenario::{Scenario, Seed};
use crate::view::{About, since};
use crate::violation::Property;
use sim_core::Stamp;

/// Returns the heading for any run of a scenario.
#[must_use]
pub fn about_scenario(scenario: &Scenario) -> About {
    About {
        name: super::title(scenario),
        shows: scenario.shows.clone(),
        captions: scenario.captions(),
        disks: beginnings(scenario).collect(),
        ..About::default()
    }
}

/// Returns the heading for a run. `inevitable` is the result of [`inevitable`], if it was computed.
#[must_use]
pub fn about(
    scenario: &Scenario,
    outcome: &Outcome,
    replay: String,
    inevitable: Option<(u64, String)>,
) -> About {
    About {
        inevitable,
        verdict: verdict(outcome.verdict.word(), outcome.violation().map(|violation| violation.property)),
        failed: !outcome.verdict.as_expected(),
        seed: Seed(outcome.seed).to_string(),
        digest: format!("{:016x}", outcome.digest),
        replay,
        violations: outcome.violations.clone(),
        ..about_scenario(scenario)
    }
}

/// Returns the verdict of a run in words, with the first violated property.
#[must_use]
pub fn verdict(word: &str, property: Option<Property>) -> String {
    match property {
        Some(property) if word == "PASS" => format!("BUG FOUND: violates {property}, as expected"),
        Some(property) => format!("{word} {property}"),
        None => word.to_string(),
    }
}

/// Returns the point of no return of a failure, as a record and in words. `story` must be written step by step, like a minimal
/// reproduction: for other scenarios this can take long.
///
/// # Errors
///
/// If the scenario names a node or an injected bug that this build does not have.
pub fn inevitable(
    story: &Scenario,
    limits: Limits,
    lines: &[(Stamp, Record)],
) -> Result<Option<(u64, String)>, Unavailable> {
    let found = inevitable_in_story(story, limits)?;
    Ok(found.and_then(|found| since(story.nodes, lines, &found)))
}
