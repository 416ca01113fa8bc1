//! Fails a test whose scenario file has a step that does nothing in every run.

use crate::EXAMPLES;
use crate::execute::{Limits, Outcome, StepEffects, Unavailable};
use crate::scenario::Scenario;
use seaworthy_campaign::{Accepted, IdleCheck, IdleFinding};

/// Checks a scenario after a run that has passed, with further seeds if a step did nothing in it.
pub(crate) fn finding(scenario: &Scenario, outcome: &Outcome) -> Result<Option<IdleFinding>, Unavailable> {
    if outcome.idle_steps.is_empty() {
        return Ok(None);
    }
    let Some(check) = IdleCheck::of(scenario, &StepEffects::of(outcome), 1, EXAMPLES) else {
        return Ok(None);
    };
    check.conclude(Limits::of(scenario), &Accepted::default(), &|_| {})
}
