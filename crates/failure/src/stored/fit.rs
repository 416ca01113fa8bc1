//! Chooses the node that runs the scenario of a file. The runner's `fit` then decides what that node can do.

use seaworthy_node::Implementation;
use seaworthy_runner::{Unavailable, build};
use seaworthy_scenario::{Expect, Scenario};

/// Whether a node can run a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Fitted {
    /// The scenario is ready to run.
    Ready,
    /// The node cannot run it, for this reason.
    Skipped(String),
}

/// Fits the scenario of a file to a node: the `chosen` one, or else the one that it names, or else the
/// `usual` one.
///
/// A `mutation` replaces its injected bug.
///
/// # Errors
///
/// When the scenario needs a node or an injected bug that this build does not have.
pub fn fit(
    scenario: &mut Scenario,
    chosen: Option<&Implementation>,
    usual: &Implementation,
    mutation: Option<&str>,
) -> Result<Fitted, Unavailable> {
    let own = scenario
        .implementation
        .as_deref()
        .map(|label| build::node_of(scenario).map_or_else(|| build::named_implementation(label), Ok));
    let node = match (chosen, &own) {
        (Some(node), _) | (None, Some(Ok(node))) => node.declaration(),
        (None, Some(Err(error))) => return Err(error.clone()),
        (None, None) => usual.declaration(),
    };

    if mutation.is_some() {
        scenario.mutation = None;
    }

    // A reproduction on this node runs strictly: shrinking may have added steps that the node ignores.
    let is_own = matches!(&own, Some(Ok(own)) if own.declaration() == node);
    if scenario.expect != Expect::Pass && is_own {
        scenario.implementation = node.label_in_files();
        seaworthy_scenario::adapt::assign_roles(scenario, node, &seaworthy_node::NodeRole::usual_count);
    } else {
        match seaworthy_runner::fit(scenario, node) {
            Ok(fitted) => *scenario = fitted,
            Err(reason) => return Ok(Fitted::Skipped(reason)),
        }
    }

    if let Some(mutation) = mutation {
        scenario.mutation = Some(mutation.to_string());
    }

    build::mutation(scenario)?;
    Ok(Fitted::Ready)
}
