//! Tells apart the causes of a failed step. Its signature is not enough: an `assert` that comes too early
//! after `heal` fails with the same words if `heal` is removed, and one about a lost command if the command
//! is never proposed.
//!
//! Two failures have the same cause if the same repairs make the step pass.

use super::Reducer;
use crate::shrink::plan;
use seaworthy_record::violation::{Facts, Property, Violation};
use seaworthy_scenario::{Family, Scenario, Sleep, Step, document, index_of_step};

/// Ends the faults that last.
const HEAL_ALL: &str = r#"["heal", { "release": "all" }, { "release_timers": "all" }, { "resume": "all" },
    { "release_writes": "all" }, { "restart": "crashed" }]"#;

/// Ends the stalls of threads.
const END_STALLS: &str =
    r#"[{ "stall_randomly": { "nodes": "all", "sites": "0%" } }, { "release_threads": "all" }]"#;

/// How long a repair waits, in longest election timeouts. That lets a healthy cluster recover even after a
/// few split votes.
const TIMEOUTS: u64 = 10;

/// The most earlier steps that are dropped because they fail in a repaired scenario. Each one costs another
/// run.
const DROPPED_MAX: usize = 8;

/// Why a step of the scenario fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cause {
    /// Whether a number is above its bounds, and not below them.
    is_too_high: bool,
    /// Whether the step passes if it comes later.
    passes_later: bool,
    /// Whether it passes if it comes later, and all faults have ended.
    passes_healed: bool,
    /// Whether it passes without the faults before it.
    passes_without_faults: bool,
}

impl Cause {
    /// Tries the repairs on a scenario that has this violation. Returns `None` unless a step of the scenario
    /// has failed.
    pub(crate) fn of(reducer: &mut Reducer, scenario: &Scenario, violation: &Violation) -> Option<Self> {
        let (before, rest) = scenario.steps.split_at_checked(failed_step(violation)?)?;
        let failed = rest.first()?;
        let wait = [Step::Sleep(Sleep::For(scenario.raft.election_timeout.1.times(TIMEOUTS)))];
        let mut heal: Vec<Step> = document(HEAL_ALL).expect("these are steps");
        if reducer.abilities.can_stall {
            heal.extend(document::<Vec<Step>>(END_STALLS).expect("these are steps"));
        }
        let mut passes = |steps: Vec<Step>| passes_after(reducer, scenario, steps, failed);
        Some(Self {
            is_too_high: violation.facts.as_deref().and_then(Facts::detail).is_some_and(|it| it.is_too_high),
            passes_later: passes([before, &wait].concat()),
            passes_healed: passes([before, &heal, &wait].concat()),
            passes_without_faults: passes(before.iter().filter(|step| !is_fault(step)).cloned().collect()),
        })
    }
}

/// Returns the index of the step that has failed, or that contains it.
fn failed_step(violation: &Violation) -> Option<usize> {
    if violation.property != Property::Expectation {
        return None;
    }
    index_of_step(violation.step.as_deref()?)
}

fn is_fault(step: &Step) -> bool {
    matches!(step.family(), Family::Links | Family::Messages | Family::Processes | Family::Disks)
        || step.blocks().into_iter().flatten().any(is_fault)
}

/// Returns whether `last` passes after `steps`. A step that waits for the effect of a fault fails without it,
/// and is dropped.
fn passes_after(reducer: &mut Reducer, scenario: &Scenario, mut steps: Vec<Step>, last: &Step) -> bool {
    steps.push(last.clone());
    let mut repaired = Scenario { steps, end: plan::over(), ..scenario.clone() };
    for _ in 0..=DROPPED_MAX {
        let Some(outcome) = reducer.outcome(&repaired) else { return false };
        let Some(violation) = outcome.violation() else { return true };
        match failed_step(violation).filter(|index| index + 1 < repaired.steps.len()) {
            Some(index) => {
                repaired.steps.remove(index);
            }
            None => return false,
        }
    }
    false
}
