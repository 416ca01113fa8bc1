//! Gives the cases of a search consecutive seeds, so that they share the starts of their clusters.
//!
//! A regression file of proptest repeats a case from its random numbers alone. So the cases of a test with
//! such a file must not depend on each other, and each forms its own cluster.

use crate::node::Declaration;
use proptest::test_runner::TestRunner;
use std::sync::{Arc, Mutex, PoisonError};

/// The number of cases that a search has drawn, and the seed that has chosen their current block.
#[derive(Clone, Default)]
pub(super) struct Blocks(Arc<Mutex<(u64, u64)>>);

impl Blocks {
    /// Returns the seed of the next case, for which proptest has drawn `drawn`.
    pub(super) fn next_seed(&self, drawn: u64, node: Option<&Declaration>, runner: &TestRunner) -> u64 {
        let abilities = node.map(Declaration::abilities).unwrap_or_default();
        if runner.config().failure_persistence.is_some() {
            return drawn;
        }

        let (cases, block) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if cases.is_multiple_of(abilities.seeds_per_block()) {
            *block = drawn;
        }
        *cases += 1;
        abilities.seed_in_block(*block, *cases - 1)
    }
}
