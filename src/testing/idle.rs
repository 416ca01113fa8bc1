//! Fails a test whose scenario file has a step that does nothing in every run.

use crate::EXAMPLES;
use seaworthy_campaign::{Accepted, IdleCheck, IdleFinding};
use seaworthy_outcome::{Outcome, StepEffects};
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;

/// Checks a scenario after a run that has passed, with further seeds if a step did nothing in it.
pub(crate) fn finding(scenario: &Scenario, outcome: &Outcome) -> Result<Option<IdleFinding>, Unavailable> {
    if outcome.idle_steps().is_empty() {
        return Ok(None);
    }
    let Some(check) = IdleCheck::of(scenario, &StepEffects::of(outcome), 1, EXAMPLES) else {
        return Ok(None);
    };
    check.conclude(Limits::of(scenario), &Accepted::default(), &|_| {})
}
