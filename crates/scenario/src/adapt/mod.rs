//! Fits a scenario to the declaration of a node, or says why it cannot hold for that node.
//!
//! Nodes differ in features, abilities and conventions. Fitting removes what a node lacks: options, steps,
//! learners and kinds of read. What follows depends on where the scenario comes from:
//!
//! - A *written* scenario is about something. [`fit`] refuses it if it would lose that: one with a `transfer`
//!   is skipped for a node without leadership transfer. One that only sets `entries_per_append` runs without
//!   that limit, if the built-in node still passes it then.
//! - A *drawn* scenario is about nothing in particular, so [`adapt`] never refuses it.
//!
//! Owns all knowledge of which step and which option needs what of a node. Must not know how a scenario runs:
//! the runner passes in a [`Runner`], and offers these functions to users.

// To add a step that some nodes cannot do, give it an arm in `steps.rs` (a feature), `abilities.rs` (an
// ability) or `servers.rs` (a server). To add a feature, list its options in `options.rs`. A difference that
// the built-in node can imitate has a row in `IMITATIONS` there. A key that some nodes ignore needs a rule in
// `unused.rs`.

mod abilities;
mod blocks;
mod hidden;
mod labs;
mod options;
mod own;
mod reason;
mod roles;
mod runner;
mod servers;
mod steps;
#[cfg(test)]
mod tests;
mod unused;

pub use own::{lacking_setting, misdeclared, with_known_settings, wrong_restart};
pub use roles::{assign_roles, wrong_roles};
pub use runner::Runner;
pub use steps::{can_do, deep_refusal, reads_lines, refusal};
pub use unused::unused;

use crate::{End, Scenario};
use seaworthy_node::{Declaration, Feature, NodeRole};

/// Returns a written scenario as it runs on a node.
///
/// # Errors
///
/// Why the scenario cannot hold for the node, or would show nothing about it.
pub fn fit(scenario: &Scenario, node: &Declaration, runner: &Runner) -> Result<Scenario, String> {
    if let Some(reason) = reason::to_skip(scenario, node, runner) {
        return Err(reason);
    }

    let mut fitted = scenario.clone();
    adapt_written(&mut fitted, node, runner);
    Ok(fitted)
}

/// Makes the changes of [`fit`], without asking whether the scenario still holds.
pub fn adapt_written(scenario: &mut Scenario, node: &Declaration, runner: &Runner) {
    if let Some(fixed) = runner.without_builtin_bug(scenario, node) {
        *scenario = fixed;
    }
    labs::relax(scenario, node);

    let written = scenario.clone();
    remove_lacking(scenario, node);
    unused::note_removed(&written, scenario, node);
}

/// Removes from a drawn scenario what a node cannot do, and the drills that the node does not declare.
pub fn adapt(scenario: &mut Scenario, node: &Declaration) {
    remove_lacking(scenario, node);
    if let End::Live(live) = &mut scenario.end
        && !node.has(Feature::Drills)
    {
        live.drills.retain(|drill| node.drills().contains(&drill.to_string()));
    }
}

fn remove_lacking(scenario: &mut Scenario, node: &Declaration) {
    let node = &*node.with_settings(&scenario.program.settings);
    scenario.implementation = node.label_in_files();
    assign_roles(scenario, node, &NodeRole::usual_count);
    for feature in lacking_features(node) {
        options::remove(scenario, feature, node);
    }
    for change in abilities::changes(node) {
        (change.apply)(scenario, node);
    }
    steps::retain(&mut scenario.steps, node);
}

fn lacking_features(node: &Declaration) -> impl Iterator<Item = Feature> {
    Feature::ALL.iter().copied().filter(|feature| !node.has(*feature))
}

/// Returns whether a scenario names this node, in any version.
fn is_for(scenario: &Scenario, node: &Declaration) -> bool {
    scenario.implementation.as_ref().is_some_and(|own| own.split('@').next() == Some(node.name()))
}
