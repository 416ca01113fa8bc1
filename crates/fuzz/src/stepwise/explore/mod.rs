//! Tries every order of the next events, from states that a run has reached. `docs/campaigns.md` describes
//! the result.
//!
//! A [`Course`] lists the moments of a run. At each chosen one, steps hold all links, disks and Raft timers,
//! so that nothing happens by itself. Every further event is a scenario step too, and the executor executes
//! it. The path to a violation is therefore a scenario. Nothing here starts a thread: the caller of `search`
//! may [`Spread`] the work.

mod course;
mod danger;
mod event;
mod origin;
mod probe;
mod search;
mod state;
#[cfg(test)]
mod tests;

pub use course::{Course, Start};
pub use origin::Finding;
pub use probe::probe;
pub use search::{Batch, Ending, Exploration, Spread, one_by_one, search};

use seaworthy_scenario::Scenario;

/// What a search may vary besides message order and loss. All but `Writes` add interventions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variation {
    /// Each disk write completes as an event of its own, and not with the event that begins it.
    Writes,
    /// An election or heartbeat timer fires.
    Timeouts,
    /// A node crashes and restarts.
    Crashes,
    /// More than the longest election timeout passes.
    Waits,
    /// A leader gets a new command.
    Proposals,
    /// A leader gets a read.
    Reads,
    /// A copy of a message arrives.
    Duplicates,
}

impl Variation {
    /// Every variation.
    pub const ALL: [Self; 7] = [
        Self::Writes,
        Self::Timeouts,
        Self::Crashes,
        Self::Waits,
        Self::Proposals,
        Self::Reads,
        Self::Duplicates,
    ];

    /// Returns the name on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Writes => "writes",
            Self::Timeouts => "timeouts",
            Self::Crashes => "crashes",
            Self::Waits => "waits",
            Self::Proposals => "proposals",
            Self::Reads => "reads",
            Self::Duplicates => "duplicates",
        }
    }

    /// Returns the defaults. With `check_quorum` they include waits: followers ignore candidates until time
    /// has passed.
    #[must_use]
    pub fn defaults(scenario: &Scenario) -> Vec<Self> {
        let needs_time = (0..scenario.nodes).any(|node| scenario.options_of(node).check_quorum);
        [Self::Writes, Self::Timeouts, Self::Crashes]
            .into_iter()
            .chain(needs_time.then_some(Self::Waits))
            .collect()
    }

    /// Whether the node of a scenario can handle it.
    #[must_use]
    pub fn fits(self, scenario: &Scenario) -> bool {
        let node = seaworthy_runner::build::implementation(scenario).ok().flatten();
        self != Self::Reads || node.is_none_or(|node| node.declaration().has(seaworthy_node::Feature::Reads))
    }
}

/// The bounds of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// The most events after a start state.
    pub depth: u32,
    /// The most interventions among these events.
    pub interventions: u8,
    /// The most distinct states. Start states count, but are always visited.
    pub states: u32,
    /// What is varied. Each must [fit](Variation::fits) the scenario.
    pub variations: Vec<Variation>,
}

impl Bounds {
    /// Whether the search varies this.
    #[must_use]
    pub fn varies(&self, variation: Variation) -> bool {
        self.variations.contains(&variation)
    }
}
