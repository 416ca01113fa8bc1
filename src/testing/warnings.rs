//! Says what a passing run has not shown.

use super::environment;
use crate::execute::{IdleStep, Outcome};
use crate::fuzz::Warnings;
use crate::record::Cause;
use crate::scenario::Scenario;
use core::cell::Cell;
use core::fmt::Display;
use std::collections::BTreeSet;

/// What tells the warnings of two runs apart, without their nodes and times.
#[derive(PartialEq, Eq)]
struct Kind {
    cause: Option<Cause>,
    has_broken_a_rule: bool,
    has_lost_an_entry: bool,
    has_skipped_liveness: bool,
}

thread_local! {
    /// The warnings that the running test has printed. A test of many runs prints each kind once.
    static PRINTED: Cell<Vec<Kind>> = const { Cell::new(Vec::new()) };
    /// The idle steps that it has printed.
    static PRINTED_STEPS: Cell<BTreeSet<String>> = const { Cell::new(BTreeSet::new()) };
}

/// Prints the warnings about a run, unless an earlier run of the test had the same kind.
pub(crate) fn print(run: impl Display, outcome: &Outcome) {
    let mut lines = Warnings::of_run(outcome);
    lines.extend(outcome.excused.iter().map(|why| format!("liveness was not checked: {why}")));
    let kind = Kind {
        cause: outcome.causes.first().map(|(cause, _)| *cause),
        has_broken_a_rule: !outcome.tolerated.is_empty(),
        has_lost_an_entry: outcome.lost_entry.is_some(),
        has_skipped_liveness: outcome.excused.is_some(),
    };

    let mut printed = PRINTED.take();
    if !lines.is_empty() && !printed.contains(&kind) {
        for line in lines {
            environment::warn(&format!("{run}: {line}"));
        }
        printed.push(kind);
    }
    PRINTED.set(printed);
}

/// Prints the steps that did nothing, unless an earlier run of the test had the same.
pub(crate) fn print_idle(scenario: &Scenario, steps: &[IdleStep]) {
    let mut printed = PRINTED_STEPS.take();
    let is_new = |idle: &&IdleStep| {
        // A test may draw its steps, so without a file only the verb identifies one.
        printed.insert(
            scenario.location_of(&idle.step).map_or_else(|| idle.verb.clone(), |line| line + &idle.step),
        )
    };
    let new: Vec<IdleStep> = steps.iter().filter(is_new).cloned().collect();
    PRINTED_STEPS.set(printed);

    for line in IdleStep::lines(&new, scenario) {
        environment::warn(&line);
    }
}
