//! The scenario of one run of a campaign. It depends only on the campaign and the seed of the run.

use crate::results::Campaign;
use seaworthy_failure::replay::Overrides;
use seaworthy_fuzz::{LIMITS, Strategy, limits_for};
use seaworthy_node::{Implementation, watchdog};
use seaworthy_runner::Limits;
use seaworthy_scenario::Scenario;

impl Campaign {
    /// Returns its changes to each scenario.
    #[must_use]
    pub fn overrides(&self) -> Overrides {
        Overrides {
            mutation: self.mutation.clone(),
            beyond_model: self.is_beyond_model(),
            faults: self.faults,
            check_anyway: self.check_anyway,
            check_steps: self.check_steps,
            strict: self.strict,
        }
    }
}

/// Returns the scenario and the limits of one run of a campaign. A written scenario keeps its own seed.
///
/// # Panics
///
/// If the strategy needs a kind of fault that the campaign leaves out.
pub fn scenario_of(campaign: &Campaign, strategy: Strategy, seed: u64) -> (Scenario, Limits) {
    let overrides = campaign.overrides();
    if let Some(written) = &campaign.scenario {
        let mut scenario = (**written).clone();
        overrides.apply(&mut scenario);
        return (scenario, Limits::of(written));
    }

    let node = campaign.implementation.as_deref().and_then(seaworthy_node::find);
    let node = node.as_ref().map(Implementation::declaration);
    // A strategy may run the nodes to complete its scenario.
    let _seed = watchdog::Context::with_seed(seed);
    let mut scenario = overrides.draw(strategy, seed, node);
    if node.is_none() {
        // If this program lacks the node, the run reports it.
        scenario.implementation.clone_from(&campaign.implementation);
    }
    (scenario, node.map_or(LIMITS, limits_for))
}
