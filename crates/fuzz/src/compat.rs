//! Old names, kept for programs that use them. No other code of this crate may use them.

use crate::trials::{InjectionPoints, ObservedRun, TrialPlanner};

/// The names that `trials` re-exports.
pub(crate) mod in_trials {
    pub use crate::trials::{InjectionPoints as Moments, TrialContext as Field, TrialPlanner as Aiming};
}

#[doc(hidden)]
impl TrialPlanner {
    #[must_use]
    pub fn moments_of(run: ObservedRun<'_>) -> InjectionPoints {
        Self::points_of(run)
    }
}
