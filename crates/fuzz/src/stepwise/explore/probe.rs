//! A small search at one dangerous moment of a run, for campaigns.

use super::{Bounds, Course, Ending, Variation, one_by_one, search};
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::RandomStream;

/// The most events after the moment. The budget of states usually ends the search earlier.
const DEPTH: u32 = 32;

/// Searches at most `states` states, on this thread. Returns a scenario that fails with `seed`, if it finds
/// one: the given one if its own steps fail. The seed picks the moment and what is varied.
///
/// # Errors
///
/// If the scenario names a node or an injected bug that this build does not have, or if the node's program
/// does not start.
pub fn probe(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    states: u32,
) -> Result<Option<Scenario>, Unavailable> {
    let course = Course::of(scenario, seed, limits)?;
    if course.violation.is_some() {
        return Ok(Some(scenario.clone()));
    }

    // A small budget reaches further with few variations, so each search takes a part of them.
    let mut stream = RandomStream::new(seed, "probe", 0);
    let variations =
        Variation::ALL.into_iter().filter(|variation| stream.coin() && variation.fits(scenario)).collect();
    let interventions = if stream.coin() { 2 } else { 1 };
    let bounds = Bounds { depth: DEPTH, interventions, states, variations };

    Ok(match search(&course, &course.dangerous(1), &bounds, &one_by_one, &mut |_, _| {})?.ending {
        Ending::Violation(finding) if finding.is_reproduced() => Some(finding.scenario),
        _ => None,
    })
}
