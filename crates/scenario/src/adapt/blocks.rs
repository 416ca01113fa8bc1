//! Changes the steps inside loops and conditions.

use crate::Step;

/// Calls `visit` with each list of steps directly inside a step.
pub(crate) fn for_each_block(step: &mut Step, mut visit: impl FnMut(&mut Vec<Step>)) {
    match step {
        Step::Repeat(repeat) => visit(&mut repeat.steps),
        Step::Choose(branches) => {
            for branch in branches {
                visit(&mut branch.steps);
            }
        }
        Step::If(condition) => {
            visit(&mut condition.then);
            visit(&mut condition.otherwise);
        }
        _ => {}
    }
}
