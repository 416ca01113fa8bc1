//! The strategy `explore`: a short exhaustive search from a dangerous moment of a drawn run.
//!
//! The run is the first chain of faults of `reactive`, without clients. [`explored`] then tries every order
//! of the next few events, up to a number of states. A branch that fails replaces the drawn scenario.

use crate::stepwise::explore::probe;
use crate::{LIMITS, Strategy, crashes, reactive, stream_for};
use seaworthy_scenario::Scenario;

/// The states of a search in the portfolio. Seven cost about as much as a run. More would take time from
/// strategies that find more for their cost.
const STATES_IN_PORTFOLIO: u32 = 25;

/// The states of a search with `--strategy explore`. No other strategy competes for the time, so the value
/// only trades depth against the number of start states.
const STATES_IF_ASKED: u32 = 400;

/// In the portfolio, one in this many runs of `crashes` tries every crash point, at the cost of 30 runs. More
/// sweeps would cover each scenario better, but leave time for fewer scenarios.
const SWEEP_ONE_IN: u64 = 20;

/// Draws a short run with few messages in flight, so that a small budget covers several events.
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let mut scenario = Scenario { workload: None, ..reactive::draw(seed, nodes) };
    scenario.steps.truncate(1);
    scenario
}

/// Finishes a drawn scenario that has its node and its injected bug. If the seed belongs to
/// [`Strategy::Explore`] or [`Strategy::Crashes`], searches around its run, and returns the scenario of a
/// failing branch if there is one.
///
/// The portfolio explores only the built-in node: most others must be rebuilt for every event.
#[must_use]
pub fn explored(strategy: Strategy, seed: u64, scenario: Scenario) -> Scenario {
    let is_asked = strategy != Strategy::Portfolio;
    let drawn_by = if is_asked { None } else { Strategy::of_scenario(&scenario) };
    match drawn_by.unwrap_or_else(|| strategy.of(seed)) {
        Strategy::Crashes if is_asked || stream_for(seed, "sweep").one_in(SWEEP_ONE_IN) => {
            return crashes::sweep(&scenario, seed).unwrap_or(scenario);
        }
        Strategy::Explore if is_asked || scenario.implementation.is_none() => {}
        _ => return scenario,
    }

    let states = if is_asked { STATES_IF_ASKED } else { STATES_IN_PORTFOLIO };
    // The run itself reports a node that is not available.
    probe(&scenario, seed, LIMITS, states).ok().flatten().unwrap_or(scenario)
}
