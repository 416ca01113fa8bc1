//! Finds what sets the runs with one kind of failure apart from those that have passed.
//!
//! Only random runs count, on both sides. Trials inherit the faults of the few runs that they repeat, so what
//! they share says little about a cause. A failed trial can still rule a feature out.

use super::{CampaignResults, Group};
use core::fmt;
use seaworthy_outcome::Activity;
use seaworthy_record::text::escaped;
use serde::Serialize;
use sim_core::order::sort_by_key;

/// The most features that are named for a kind of failure.
const NAMED_MAX: usize = 3;

/// The highest chance, in millionths, that as many runs have a feature in common for no reason. It is low
/// because a run has dozens of features.
const CHANCE_MAX: u64 = 20_000;

/// Something that all runs with one kind of failure have, and that is rare among the passes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CommonFeature {
    /// The fault, operation, setting or size, as a phrase.
    pub feature: String,
    /// The number of runs with the failure.
    pub failures: u64,
    /// The number of runs that have passed.
    pub passes: u64,
    /// How many of those have the feature too.
    pub passes_with_it: u64,
}

impl CommonFeature {
    /// Returns the chance, in millionths, that as many passes would all have it.
    fn chance(&self) -> u64 {
        // By Laplace's rule, so that a few passes prove little.
        let with_it = u128::from(self.passes_with_it) + 1;
        let all = u128::from(self.passes) + 2;
        let chance = (0..self.failures).fold(1_000_000, |chance, _| chance * with_it / all);
        u64::try_from(chance).unwrap_or(u64::MAX)
    }
}

impl fmt::Display for CommonFeature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { feature, failures, passes, passes_with_it } = self;
        let feature = escaped(feature);
        write!(
            f,
            "all {failures} runs have {feature}, against {passes_with_it} of the {passes} runs that passed"
        )
    }
}

impl Group<'_> {
    /// Returns what sets these runs of a server apart from those that have passed, the rarest first.
    #[must_use]
    pub fn common_features(&self, results: &CampaignResults) -> Vec<CommonFeature> {
        let mut passed = Activity::default();
        for chunk in results.chunks() {
            passed.merge(&chunk.tally.activity);
        }

        let of_passes = passed.features();
        let is_common = |feature: &&String| self.all.iter().all(|run| run.features.contains(*feature));
        let counted = |feature: &String| CommonFeature {
            feature: feature.clone(),
            failures: self.all.iter().filter(|run| run.trial.is_none()).count() as u64,
            passes: passed.runs,
            passes_with_it: of_passes.get(feature).copied().unwrap_or(0),
        };

        let mut found = Vec::from_iter(self.shortest.features.iter().filter(is_common).map(counted));
        found.retain(|it| it.failures > 1 && it.passes > 0 && it.chance() <= CHANCE_MAX);
        sort_by_key(&mut found, |it| it.passes_with_it);
        found.truncate(NAMED_MAX);
        found
    }
}
