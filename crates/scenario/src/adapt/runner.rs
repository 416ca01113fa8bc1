//! What fitting asks the runner: which injected bugs exist, and whether a scenario holds.
//!
//! No rule says whether a scenario depends on an option such as `batch_delay`. So the built-in node stands in
//! for the other one, and runs the scenario with and without the option. If a seed holds only with the
//! option, the scenario depends on it.

use crate::adapt::blocks::for_each_block;
use crate::adapt::is_for;
use crate::{Always, Assert, End, Expect, If, Predicate, Scenario, Step, Until};
use seaworthy_node::{BUILTIN, Declaration};

/// The number of seeds, besides its own, that are tried to see whether a scenario depends on an option.
const TRIALS: u64 = 8;

/// The functions of the runner that fitting needs.
#[derive(Clone, Copy, Debug)]
pub struct Runner {
    /// Returns whether a scenario ends as it expects, with this seed.
    pub holds: fn(&Scenario, u64) -> bool,
    /// Returns why the node that a scenario names cannot have its injected bug.
    pub bug_refusal: fn(&Scenario) -> Option<String>,
    /// Returns whether the built-in node has an injected bug of this name.
    pub is_builtin_bug: fn(&str) -> bool,
}

impl Runner {
    /// Returns why a node cannot have the injected bug of a scenario.
    pub(crate) fn lacks_bug(&self, scenario: &Scenario, node: &Declaration) -> Option<String> {
        (self.bug_refusal)(&Scenario { implementation: Some(node.label()), ..scenario.clone() })
    }

    /// Returns a scenario without its injected bug and the violation that it expects, if only the built-in
    /// node can have that bug.
    pub(crate) fn without_builtin_bug(&self, scenario: &Scenario, node: &Declaration) -> Option<Scenario> {
        let name = scenario.mutation.as_ref()?;
        if name.starts_with("tamper_") {
            return None;
        }

        let is_builtin_bug = if node.abilities().owns_bugs {
            // One of its own bugs may have the name of a built-in one.
            !is_for(scenario, node) && (self.is_builtin_bug)(name)
        } else {
            self.lacks_bug(scenario, node).is_some()
        };
        if !is_builtin_bug || scenario.expect == Expect::Pass || node.name() == BUILTIN {
            return None;
        }
        Some(Scenario { mutation: None, expect: Expect::Pass, ..scenario.clone() })
    }

    /// Returns whether the built-in node fails a scenario after a change, with a seed that held before it.
    pub(crate) fn is_spoiled(&self, trial: &Scenario, change: impl FnOnce(&mut Scenario)) -> bool {
        let Some(changed) = changed(trial, change) else { return false };
        let mut seeds = [trial.seed.0].into_iter().chain(1..=TRIALS);
        seeds.any(|seed| !(self.holds)(&changed, seed) && (self.holds)(trial, seed))
    }
}

/// Returns a scenario after a change, or `None` if that leaves it as it is.
pub(crate) fn changed(scenario: &Scenario, change: impl FnOnce(&mut Scenario)) -> Option<Scenario> {
    let mut changed = scenario.clone();
    change(&mut changed);
    (changed != *scenario).then_some(changed)
}

/// Returns a scenario in which the built-in node stands in for another, and need not keep its own promises.
pub(crate) fn on_builtin(scenario: &Scenario) -> Scenario {
    let mut trial = Scenario { implementation: None, ..scenario.clone() };
    waive_builtin_only(&mut trial.steps);
    // The built-in node passes the liveness check with any options, and that check takes most of the time.
    if trial.expect == Expect::Pass && matches!(&trial.end, End::Live(live) if live.drills.is_empty()) {
        trial.end = End::Stop("a trial".to_owned());
    }
    trial
}

/// Leaves out each `builtin_only` of these steps.
fn waive_builtin_only(steps: &mut [Step]) {
    for step in steps {
        match step {
            Step::Until(Until { that, .. })
            | Step::TryUntil(Until { that, .. })
            | Step::Assert(Assert { that, .. })
            | Step::Always(Always { that, .. }) => that.leave_out_builtin_only(true),
            Step::If(If { that, .. }) => assume_builtin_only(that),
            _ => {}
        }
        for_each_block(step, |steps| waive_builtin_only(steps));
    }
}

/// Makes each `builtin_only` of a condition true, so that a `not` around it swaps the branches.
fn assume_builtin_only(predicate: &mut Predicate) {
    match predicate {
        Predicate::BuiltinOnly(_) => *predicate = Predicate::All(Vec::new()),
        Predicate::All(parts) | Predicate::Any(parts) => parts.iter_mut().for_each(assume_builtin_only),
        Predicate::Not(inner) => assume_builtin_only(inner),
        _ => {}
    }
}
