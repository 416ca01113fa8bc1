//! Shares of an election timeout, and choices with weights.
//!
//! Nodes have different timeouts, so some strategies give their times as shares of the shortest one. With a
//! timeout of 150 to 300 ms, `Percent(50)..=Percent(250)` stands for 75 to 375 ms.

use core::ops::RangeInclusive;
use seaworthy_scenario::Scenario;
use sim_core::{RandomStream, Span};

/// A share of the shortest election timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Percent(pub(crate) u64);

impl Percent {
    /// Draws a whole percentage.
    pub(crate) fn draw(stream: &mut RandomStream, range: RangeInclusive<Self>) -> Self {
        Self(stream.between(range.start().0, range.end().0))
    }

    /// Returns this share of a scenario's shortest election timeout. One percent is rounded down.
    pub(crate) const fn of_timeout(self, scenario: &Scenario) -> Span {
        Span::from_nanos(scenario.raft.election_timeout.0.nanos() / 100 * self.0)
    }
}

/// Draws one of the choices, with a probability proportional to its weight.
pub(crate) fn weighted<T: Copy, const N: usize>(stream: &mut RandomStream, choices: [(T, u32); N]) -> T {
    let weights = choices.map(|(_, weight)| weight);
    choices[stream.weighted(&weights)].0
}
