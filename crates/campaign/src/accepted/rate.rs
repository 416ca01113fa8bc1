//! How often an accepted finding usually occurs, and how often is too often.
//!
//! An entry may state a rate. With "12 in 1000", a campaign of 1,000 runs may have 42 such failures: three
//! times the expected number, and six more. With more, the entry accepts nothing, because it may hide a new
//! bug.

use core::fmt;
use core::str::FromStr;

/// A search may have this many times the expected failures, and [`SLACK`] more.
///
/// At the true rate, the count ever passes that line with a probability below `exp(-1.9 * SLACK)`, or 1 in
/// 89,000, however long the search is (Lundberg's inequality; `exp(1.9) - 1 < FACTOR * 1.9`).
const FACTOR: u128 = 3;
const SLACK: u128 = 6;

/// A number of failures in a number of runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    /// The most failures in `runs` runs.
    pub failures: u64,
    /// The number of runs.
    pub runs: u64,
}

impl Rate {
    /// Returns whether chance does not explain this rate, given the `usual` one.
    pub(super) fn is_far_above(self, usual: Self) -> bool {
        let allowed = (u128::from(usual.failures) * u128::from(self.runs)).saturating_mul(FACTOR);
        u128::from(self.failures).saturating_sub(SLACK) * u128::from(usual.runs) > allowed
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {}", self.failures, self.runs)
    }
}

impl FromStr for Rate {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let numbers = text.split_once(" in ").map(|(failures, runs)| (failures.parse(), runs.parse()));
        match numbers {
            Some((Ok(failures), Ok(runs))) if (1..=runs).contains(&failures) => Ok(Self { failures, runs }),
            _ => Err("expected at least one failure in at least as many runs, such as \"12 in 1000\""),
        }
    }
}
