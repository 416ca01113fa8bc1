//! Tells a long search in an unoptimised build how to become fast.

use crate::testing::{RunningTest, environment};
use seaworthy_outcome::Outcome;
use seaworthy_runner::IS_OPTIMISED;
use std::sync::Once;

/// The cases after which a search is long. The template's 256 cases take only seconds.
const CASES_OF_LONG_SEARCH: u32 = 1_000;

/// The approximate cost of a server run, as a multiple of any other case.
const CASES_PER_SERVER_RUN: u32 = 20;

const ADVICE: &str = "this is a debug build of the simulator; `cargo test --release` is many times faster";

/// Counts a case. The first long search of a test program prints the advice.
pub(super) fn count_case(outcome: &Outcome) {
    static ADVISED: Once = Once::new();

    let weight = if outcome.run_stats.server.is_some() { CASES_PER_SERVER_RUN } else { 1 };
    let cases = RunningTest::with(|test| {
        test.weighted_cases.update(|cases| cases.saturating_add(weight));
        test.weighted_cases.get()
    });
    if !IS_OPTIMISED && cases >= CASES_OF_LONG_SEARCH {
        ADVISED.call_once(|| environment::warn(ADVICE));
    }
}
