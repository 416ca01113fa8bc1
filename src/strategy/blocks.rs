//! Gives the cases of a search consecutive seeds, so that they share the starts of their clusters, and are
//! dealt each cluster size and setting early.
//!
//! A regression file of proptest repeats a case from its random numbers alone. So the cases of a test with
//! such a file must not depend on each other, and each bootstraps its own cluster.

use crate::testing::{RunningTest, environment};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use seaworthy_node::Declaration;
use sim_core::RandomStream;
use std::sync::{Arc, Mutex, PoisonError};

/// Returns proptest's settings for a search of `count` cases: `#![proptest_config(cases(20))]`.
///
/// They turn off proptest's regression file, because a failure leaves a capsule. The cases of a server can
/// then share their starts. In `proptest!`, the variable `PROPTEST_CASES` replaces the count.
///
/// If nextest retries the test, each attempt gets the same cases. A retry thus cannot hide a failure.
#[must_use]
pub fn cases(count: u32) -> Config {
    let mut config = without_file(count);
    if let (RngSeed::Random, Some(name)) = (config.rng_seed, environment::name_under_nextest()) {
        // A test may make several searches.
        let number = RunningTest::with(|test| test.configurations.replace(test.configurations.get() + 1));
        config.rng_seed = RngSeed::Fixed(RandomStream::new(number, &name, 0).bits());
    }
    config
}

/// Returns settings without a regression file.
pub(super) fn without_file(count: u32) -> Config {
    Config { failure_persistence: None, ..Config::with_cases(count) }
}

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

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_node::Program;

    /// Returns the seeds of 66 cases, for which proptest draws 1,000, 2,000 and so on.
    fn seeds(shares_starts: bool, has_file: bool) -> Vec<u64> {
        let mut program = Program::default();
        program.shares_starts = shares_starts;
        let node = Declaration::new("server", "1").with_program(program);

        let runner = TestRunner::new(if has_file { Config::default() } else { cases(66) });
        let blocks = Blocks::default();
        (1..=66).map(|case| blocks.next_seed(case * 1_000, Some(&node), &runner)).collect()
    }

    #[test]
    fn cases_get_the_seeds_of_a_block_only_if_that_helps_and_no_file_must_repeat_them() {
        assert_eq!(seeds(true, false), Vec::from_iter((960..1_024).chain(64_960..64_962)));

        let drawn = Vec::from_iter((1..=66).map(|case| case * 1_000));
        assert_eq!(seeds(true, true), drawn);
        assert_eq!(seeds(false, false), drawn);
    }
}
