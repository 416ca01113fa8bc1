//! Fits a scenario to a node. `scenario::adapt` has the rules, and this module gives it the runs that it
//! needs.

#[cfg(test)]
mod tests;

use crate::build;
use crate::run::Run;
use seaworthy_node::{Builtin, Declaration, Implementation};
use seaworthy_scenario::adapt::Runner;
use seaworthy_scenario::{Scenario, Step};

const RUNNER: Runner = Runner {
    holds: |scenario, seed| {
        Run::unchecked(scenario).seed(seed).run().is_ok_and(|run| run.verdict.as_expected())
    },
    bug_refusal: |scenario| build::mutation(scenario).err().map(|error| error.message),
    is_builtin_bug: |name| build::injected_bug(name).is_ok(),
};

/// Returns a user's scenario as it runs on a node: without the options that the node cannot follow, and with
/// its drills.
///
/// A scenario that demonstrates an injected bug of the built-in node loses that bug, and must then pass.
///
/// # Errors
///
/// Why the scenario cannot hold for the node, or would show nothing about it: see [`skip_reason`].
pub fn fit(scenario: &Scenario, node: &Declaration) -> Result<Scenario, String> {
    seaworthy_scenario::adapt::fit(scenario, node, &RUNNER)
}

/// Returns why a scenario cannot hold for a node, or would show nothing about it.
///
/// A scenario may set a limit or a timeout that the node does not follow, or leave out the empty entry that
/// the node always appends. It is then skipped only if the built-in node fails it after the same change.
#[must_use]
pub fn skip_reason(scenario: &Scenario, node: &Declaration) -> Option<String> {
    fit(scenario, node).err()
}

/// Makes the changes of [`fit()`] in place, without asking whether the scenario still holds.
pub fn adapt_written(scenario: &mut Scenario, node: &Declaration) {
    seaworthy_scenario::adapt::adapt_written(scenario, node, &RUNNER);
}

/// Makes a scenario run on another node, and removes what that node cannot do: options, steps, learners and
/// kinds of read.
///
/// This suits drawn scenarios. It also removes their drills, unless the node declares them, or
/// [`Feature::Drills`](seaworthy_node::Feature::Drills).
pub fn adapt(scenario: &mut Scenario, node: &Declaration) {
    seaworthy_scenario::adapt::adapt(scenario, node);
}

/// Returns why a node cannot execute a step. `None` stands for the built-in node.
#[must_use]
pub fn step_skip_reason(step: &Step, node: Option<&Implementation>) -> Option<String> {
    match node {
        Some(node) => seaworthy_scenario::adapt::deep_refusal(step, node.declaration()),
        None => seaworthy_scenario::adapt::deep_refusal(step, Builtin::implementation().declaration()),
    }
}
