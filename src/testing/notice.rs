//! Names a failure while it is being shrunk, so that a test does not look hung.

#![expect(clippy::disallowed_types, reason = "the wall clock decides only when a line is printed")]

use super::environment;
use core::time::Duration;
use seaworthy_runner::build;
use seaworthy_scenario::Scenario;
use std::time::Instant;

/// A shorter shrink needs no notice, because the report follows at once.
const DELAY: Duration = Duration::from_secs(1);

/// The lines about a failure that is not reported yet.
pub(super) struct Notice {
    due: Instant,
    /// A heading and the lines below it. They are gone once they are printed.
    lines: Vec<String>,
}

impl Notice {
    /// Returns whether a time limit may end the shrink of a scenario, or already its first run takes long.
    pub(super) fn is_urgent(scenario: &Scenario) -> bool {
        environment::may_time_out() || build::abilities(scenario).is_costly
    }

    /// Creates a notice, and prints it if it is urgent.
    pub(super) fn new(scenario: &Scenario, lines: Vec<String>) -> Self {
        let delay = if Self::is_urgent(scenario) { Duration::ZERO } else { DELAY };
        let mut notice = Self { due: Instant::now() + delay, lines };
        notice.print_if_due();
        notice
    }

    /// Prints the lines once, past the harness.
    pub(super) fn print_if_due(&mut self) {
        if Instant::now() >= self.due
            && let Some((heading, others)) = core::mem::take(&mut self.lines).split_first()
        {
            environment::warn(heading);
            others.iter().for_each(|line| environment::print(line));
        }
    }
}
