//! Tests as a user of Seaworthy writes them. None depends on a digest or on the wording of a sentence.

mod files;
mod imperative;
mod invariant;
mod machine;
mod node;
mod protocol;
mod runs;
mod strategies;
mod typed_steps;
mod user_tests;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestError, TestRng, TestRunner};
use std::path::PathBuf;

/// Runs a property test with fixed randomness, and without shrinking by proptest.
fn search<S: Strategy>(
    cases: u32,
    inputs: S,
    test: impl Fn(S::Value) -> Result<(), TestCaseError>,
) -> Result<(), TestError<S::Value>> {
    let config = Config { cases, max_shrink_iters: 0, failure_persistence: None, ..Config::default() };
    TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha)).run(&inputs, test)
}

/// Returns a folder for capsules that does not exist yet.
fn folder(name: &str) -> PathBuf {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("released/package").join(name);
    let _ = std::fs::remove_dir_all(&folder);
    folder
}
