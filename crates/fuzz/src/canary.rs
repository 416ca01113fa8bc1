//! An injected bug that every strategy must find. A search that misses it is broken.

use crate::{LIMITS, Strategy, draw_by, run_seed};
use seaworthy_runner::Run;

/// The injected bug: a node does not persist its vote, a common mistake in Raft implementations.
pub const CANARY: &str = "vote_not_persisted";

/// The most runs in which the bug must be found. Every strategy needs at most 30. The wide margin prevents
/// false alarms, and costs time only if the search is broken.
pub const CANARY_RUNS: u64 = 500;

/// A seed that campaigns are unlikely to use.
const SEED: u64 = 0xca_0a_71;

/// Returns the number of the run, from 1, in which a strategy finds the bug. Returns `None` if it does not,
/// or if this build has no injected bugs ([`has_canary`]). The result is the same for every campaign.
#[must_use]
pub fn canary(strategy: Strategy) -> Option<u64> {
    if !has_canary() {
        return None;
    }
    let fails = |index: &u64| {
        let seed = run_seed(SEED, *index);
        let mut scenario = draw_by(strategy, seed);
        scenario.mutation = Some(CANARY.to_string());
        Run::unchecked(&scenario)
            .seed(seed)
            .limits(LIMITS)
            .run()
            .is_ok_and(|outcome| !outcome.verdict.as_expected())
    };
    (0..CANARY_RUNS).find(fails).map(|index| index + 1)
}

/// Returns whether this build has injected bugs.
#[must_use]
pub const fn has_canary() -> bool {
    cfg!(feature = "mutations")
}

#[cfg(all(test, feature = "mutations"))]
mod tests {
    use super::*;

    #[test]
    fn every_strategy_finds_the_canary_soon() {
        for strategy in Strategy::ALL {
            let run = canary(strategy);
            assert!(run.is_some_and(|run| run <= 30), "{strategy}: {run:?}");
            assert_eq!(canary(strategy), run);
        }
    }
}
