//! A trial that the planner has chosen, and the order of the trials in a group.

use crate::trials::actions::Action;
use crate::trials::overlaps::Work;
use crate::trials::points::{Kind, Sighting};
use crate::trials::{Injection, Trial};
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};
use sim_core::order::sort_by_key;

/// A trial that is yet to be made. Results store it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Planned {
    pub(super) seed: Seed,
    pub(super) trial: Trial,
    /// The injection point of a fault.
    #[serde(rename = "moment")]
    pub(super) point: Option<(String, Kind)>,
    /// The work that an overlap holds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) held: Option<Work>,
    /// The cost of the steps that it shares with the trial before it.
    pub(super) shared_cost: u64,
}

impl Planned {
    /// Returns the trial that adds an action to the parent of a sighting.
    pub(super) fn at(Sighting { seed, parent, place, .. }: &Sighting, action: Action, round: u64) -> Self {
        let trial = parent.with(Injection { action, round, place: place.clone() });
        Self { seed: *seed, trial, point: None, held: None, shared_cost: 0 }
    }
}

/// Returns trials with a common parent as a group, the latest place first. One copy of the cluster moves
/// along the parent, so a group pays for its shared steps once, and a job holds only one copy.
pub(super) fn in_order<'a>(trials: impl Iterator<Item = (&'a Sighting, Planned)>) -> Vec<Planned> {
    let mut trials = Vec::from_iter(trials);
    sort_by_key(&mut trials, |(sighting, _)| (sighting.place.step, sighting.place.offset));

    let mut group = Vec::new();
    let mut shared_cost = 0;
    for (sighting, planned) in trials {
        group.push(Planned { shared_cost, ..planned });
        shared_cost = sighting.cost;
    }
    group.reverse();
    group
}
