//! Old names, kept for programs that use them. No other code of this crate may use them.
//!
//! The module `x` re-exports the names in `in_x`.

use crate::capsule::{Capsule, Replayed, Schedule};
use seaworthy_runner::{Limits, Outcome, Unavailable};
use seaworthy_scenario::Scenario;

pub(crate) mod in_capsule {
    pub use crate::capsule::MinimalReproduction as Story;
}

pub(crate) mod in_fingerprint {
    pub use crate::fingerprint::Fingerprint as Chain;
}

pub(crate) mod in_point_of_no_return {
    pub use crate::point_of_no_return::{
        BRANCHES as FUTURES, BRANCHES_PROOF as FUTURES_PROOF, PointOfNoReturn as Inevitable,
        point_of_no_return as inevitable, point_of_no_return_by_hand as inevitable_in_story,
    };
}

pub(crate) mod in_report {
    pub use crate::report::point_of_no_return as inevitable;
}

#[doc(hidden)]
impl Capsule {
    pub fn with_story(
        scenario: &Scenario,
        outcome: &Outcome,
        limits: Limits,
    ) -> Result<Option<Self>, Unavailable> {
        Self::with_reproduction(scenario, outcome, limits)
    }

    pub fn replay_nearly(&self) -> Result<Replayed, Unavailable> {
        self.replay_approximately()
    }
}

#[doc(hidden)]
impl Schedule {
    #[must_use]
    pub fn told(&self, number: usize) -> Option<String> {
        self.event(number)
    }
}
