//! Visits and removes the steps and drills of a drawn scenario.

use seaworthy_scenario::{Drill, End, Scenario, Step};

/// Keeps the steps that `keep` accepts, also inside conditions. Strategies draw no other nested steps.
pub(crate) fn retain_steps(steps: &mut Vec<Step>, keep: &mut dyn FnMut(&mut Step) -> bool) {
    steps.retain_mut(|step| {
        let Step::If(condition) = step else {
            assert!(step.blocks().is_empty(), "strategies nest steps only in `if`");
            return keep(step);
        };

        retain_steps(&mut condition.then, keep);
        retain_steps(&mut condition.otherwise, keep);
        !condition.then.is_empty() || !condition.otherwise.is_empty()
    });
}

/// Visits all steps, also inside conditions.
pub(crate) fn for_each_step(steps: &mut Vec<Step>, mut visit: impl FnMut(&mut Step)) {
    retain_steps(steps, &mut |step| {
        visit(step);
        true
    });
}

/// Keeps the drills that `keep` accepts.
pub(crate) fn retain_drills(scenario: &mut Scenario, keep: impl Fn(Drill) -> bool) {
    if let End::Live(live) = &mut scenario.end {
        live.drills.retain(|drill| keep(*drill));
    }
}
