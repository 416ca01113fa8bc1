//! Gives scenario files and capsules the code of a test.

use super::environment;
use crate::capsule::Capsule;
use crate::execute::{Unavailable, UserCode, build};
use crate::node::Builtin;
use crate::scenario::{Scenario, Seed};
use crate::stored::{self, Fitted};

/// Gives the scenario of a file the code, the node and the injected bug of the scenario `test`.
pub(crate) fn prepare(scenario: &mut Scenario, test: &Scenario) -> Result<Fitted, Unavailable> {
    scenario.attachments.include(&test.attachments);
    scenario.test_code.include(&test.test_code);
    scenario.seed = environment::seed().map_or(scenario.seed, Seed);

    let attached = test.attachments.get::<UserCode>().and_then(|code| code.node.clone());
    let node = attached.or_else(|| build::node_of(test));
    stored::fit(scenario, node.as_ref(), &Builtin::implementation(), test.mutation.as_deref())
}

/// Gives both runs of a capsule the code of the scenario `test`.
pub(super) fn attach(capsule: &mut Capsule, test: &Scenario) {
    capsule.scenario.attachments = test.attachments.clone();
    if let Some(reproduction) = &mut capsule.story {
        reproduction.scenario.attachments = test.attachments.clone();
    }
}
