//! The scenario of one run of a campaign. It depends only on the campaign and the seed of the run.

use crate::results::Campaign;
use seaworthy_failure::replay::Overrides;
use seaworthy_fuzz::{LIMITS, Strategy, draw_by, draw_for, limits_for};
use seaworthy_node::watchdog;
use seaworthy_runner::Limits;
use seaworthy_scenario::Scenario;

/// Returns the scenario and the limits of one run of a campaign. A written scenario keeps its own seed.
pub fn scenario_of(campaign: &Campaign, strategy: Strategy, seed: u64) -> (Scenario, Limits) {
    let node = campaign.implementation.as_deref().and_then(seaworthy_node::find);
    let (mut scenario, limits) = match (&campaign.scenario, node) {
        (Some(scenario), _) => ((**scenario).clone(), Limits::of(scenario)),
        (None, Some(node)) => (draw_for(strategy, seed, node.declaration()), limits_for(node.declaration())),
        // If this program lacks the node, the run reports it.
        (None, None) => {
            (Scenario { implementation: campaign.implementation.clone(), ..draw_by(strategy, seed) }, LIMITS)
        }
    };

    let overrides = Overrides {
        mutation: campaign.mutation.clone(),
        beyond_model: campaign.is_beyond_model(),
        check_anyway: campaign.check_anyway,
        check_steps: campaign.check_steps,
        strict: campaign.strict,
    };
    if campaign.scenario.is_none() {
        // A strategy may run the nodes to complete its scenario.
        let _seed = watchdog::Context::with_seed(seed);
        return (overrides.complete(scenario, strategy, seed), limits);
    }
    overrides.apply(&mut scenario);
    (scenario, limits)
}
