//! What a capsule repeats its failure from, once its seed gives another run.

use seaworthy_runner::build::abilities;
use seaworthy_scenario::Scenario;

/// What a capsule keeps of its run. This is the only place where capsules ask for the kind of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Basis {
    /// The cluster is seen from inside, so the capsule lists its deliveries, timers and faults.
    Schedule,
    /// Only clients see the cluster. Its messages have no names, so the scenario is all there is, and each
    /// change draws the rest of the run again. A run takes about a second.
    Scenario,
}

impl Basis {
    pub(super) fn of(scenario: &Scenario) -> Self {
        if abilities(scenario).is_opaque { Self::Scenario } else { Self::Schedule }
    }
}
