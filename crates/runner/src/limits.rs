//! The limits of a run.

use seaworthy_scenario::Scenario;

/// Limits on a run. They count events and not wall time, so that a run ends at the same point on every
/// machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The number of events, at least 1, after which a run is stopped and counts as a livelock. A scenario
    /// may lower it, but not raise it: use [`Limits::of`] to let the scenario decide.
    pub events_max: u64,
}

impl Limits {
    /// Returns the limits that the scenario sets ([`Scenario::events_max`]), or the defaults.
    #[must_use]
    pub fn of(scenario: &Scenario) -> Self {
        scenario.events_max.map_or_else(Self::default, |events_max| Self { events_max })
    }

    /// Returns these limits, or those of the scenario if they are lower.
    #[must_use]
    pub fn within(self, scenario: &Scenario) -> Self {
        let own = scenario.events_max.unwrap_or(u64::MAX);
        Self { events_max: self.events_max.min(own) }
    }

    /// Returns the limit of events that a user has set in a scenario, and not a search. On a server, such a
    /// limit replaces that for a flood of messages.
    #[doc(hidden)]
    #[must_use]
    pub fn chosen_by(scenario: &Scenario) -> Option<u64> {
        if scenario.origin.is_drawn() { None } else { scenario.events_max }
    }
}

impl Default for Limits {
    /// 50 million events: more than a day of an idle cluster of five.
    fn default() -> Self {
        Self { events_max: 50_000_000 }
    }
}
