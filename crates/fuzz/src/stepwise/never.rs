//! A branch that never runs. It lets a scenario mention clients and keys, or evaluate a predicate, and do
//! nothing else.

use seaworthy_scenario::{If, Predicate, Step};

/// Returns a step that evaluates `asked`, and skips `steps` whatever the result is.
pub(crate) fn step(asked: Predicate, steps: Vec<Step>) -> Step {
    Step::If(If { that: contradiction(asked), then: steps, otherwise: Vec::new() })
}

/// Returns whether [`step`] has made this step of `asked`.
pub(crate) fn asks(step: &Step, asked: Predicate) -> bool {
    matches!(step, Step::If(condition) if condition.that == contradiction(asked))
}

fn contradiction(predicate: Predicate) -> Predicate {
    Predicate::All(vec![predicate.clone(), predicate.negated()])
}
