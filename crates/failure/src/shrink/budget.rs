//! The budget of a shrink. It counts runs and events, not time, so that every machine gives the same result.

use crate::cost::{Meter, SET_UP};
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Watcher, Watching};
use seaworthy_scenario::Scenario;
use std::sync::Arc;

/// The most runs of a shrink, besides a few that verify the results. A livelock may take twice as many. The
/// limit trades a shorter result against the wait for it.
pub const REPLAYS_MAX: u32 = 7_000;

/// The most events of all candidates after the first: some seconds. Setting up a run counts as 300 events.
/// Unlike a time limit, this gives the same result on every machine.
pub const EVENTS_MAX: u64 = 8_000_000;

/// The events for work that may bring no result: a random search, or shrinking one more run. The share is
/// small, so that most of the budget remains for removing events.
pub(super) const SHARE: u64 = EVENTS_MAX / 20;

/// Returns whether the user wants the best result so far.
pub type IsStopped = Arc<dyn Fn() -> bool + Send + Sync>;

/// What a shrink has spent, and what its current pass may still spend.
pub(super) struct Budget {
    pub(super) runs: u32,
    /// The events of all runs so far, as the meter counts them.
    pub(super) events: u64,
    /// The value of `events` at which the current pass ends.
    until: u64,
    meter: Meter,
    /// The number of runs in a row without progress that ends a pass.
    pub(super) idle_max: Option<u32>,
    /// The runs of the current pass since its last progress.
    idle: u32,
    pub(super) stop: IsStopped,
}

impl Budget {
    /// Returns a full budget for the nodes of a scenario.
    pub(super) fn of(scenario: &Scenario) -> Self {
        Self {
            runs: 0,
            events: 0,
            until: EVENTS_MAX,
            meter: Meter::of(scenario),
            idle_max: None,
            idle: 0,
            stop: Arc::new(|| false),
        }
    }

    /// Forgets what was spent.
    pub(super) fn renew(&mut self, scenario: &Scenario) {
        *self = Self { stop: Arc::clone(&self.stop), ..Self::of(scenario) };
    }

    pub(super) fn is_stopped(&self) -> bool {
        (self.stop)()
    }

    /// Abandons the runs of a server once the user wants the best result so far.
    pub(super) fn watch(&self) -> Watching {
        let stop = Arc::clone(&self.stop);
        Watcher::abandon_when(move || stop())
    }

    /// Gives up all of the budget except this many events.
    pub(super) fn keep(&mut self, events: u64) {
        self.events = self.events.max(EVENTS_MAX.saturating_sub(events));
    }

    /// Allows this many events from now on, or as many as remain.
    pub(super) fn allow(&mut self, events: u64) {
        self.until = EVENTS_MAX.min(self.events + events);
        self.idle = 0;
    }

    /// Notes that a simpler candidate has failed in the same way.
    pub(super) const fn note_progress(&mut self) {
        self.idle = 0;
    }

    /// Counts the run that has just ended.
    pub(super) fn pay(&mut self, scenario: &Scenario, outcome: &Outcome) {
        let cost = SET_UP + self.meter.cost(scenario, outcome);
        self.pay_cost(cost);
    }

    /// Counts a run whose cost is known.
    pub(super) const fn pay_cost(&mut self, cost: u64) {
        self.runs += 1;
        self.idle += 1;
        self.events += cost;
    }

    /// Returns the events that are still allowed.
    pub(super) const fn left(&self) -> u64 {
        self.until.saturating_sub(self.events)
    }

    pub(super) fn is_spent(&self) -> bool {
        let has_stalled = self.idle_max.is_some_and(|idle_max| self.idle >= idle_max);
        self.runs >= REPLAYS_MAX || self.left() == 0 || has_stalled || self.is_stopped()
    }

    /// Returns whether the shrink was so cheap until now that it may try for a second result.
    pub(super) const fn was_cheap(&self) -> bool {
        self.events < EVENTS_MAX / 9
    }
}
