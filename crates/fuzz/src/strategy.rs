//! The names of the strategies, and their shares in the portfolio. Must not know how they draw.
//!
//! Each seed picks one strategy, by its share. If that strategy does not suit the node, another one gets its
//! share: `explore` cannot order the timers of a Go program, so such a seed draws with `reactive`.

use crate::shares::weighted;
use crate::stream_for;
use core::fmt;
use core::str::FromStr;
use seaworthy_node::{Declaration, Feature};
use seaworthy_scenario::{Origin, Scenario};

/// How scenarios are drawn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Strategy {
    /// Each seed picks one of the other strategies, some more often than others.
    #[default]
    Portfolio,
    /// Every kind of fault, with a random part switched off (Groce et al., "Swarm testing", ISSTA 2012).
    Swarm,
    /// Links with priorities, a few of which change during the run.
    Priority,
    /// No faults, only reordered messages and rival candidates.
    Race,
    /// Few faults, each aimed at messages of one kind and one term.
    Aimed,
    /// Combines and varies two scenarios of other strategies.
    Splice,
    /// Chains of faults that react to the state of the protocol.
    Reactive,
    /// Every order of the next few events at a dangerous moment. [`explored`](crate::explored) tries them.
    Explore,
    /// Old clusters, large commands and snapshots, and limited bandwidths.
    Sizes,
    /// What operators do: other options, replaced nodes, backups and more.
    Operations,
    /// A crash within an operation with several writes. [`explored`](crate::explored) tries every point and
    /// outcome.
    Crashes,
    /// Long runs with a fault or a request every election timeout or two, at nodes in any role.
    Dense,
    /// Large and small commands under tight limits, while followers cannot take them or are removed.
    Backlog,
}

impl Strategy {
    /// Every strategy, the portfolio first.
    pub const ALL: [Self; 13] = [
        Self::Portfolio,
        Self::Swarm,
        Self::Priority,
        Self::Race,
        Self::Aimed,
        Self::Splice,
        Self::Reactive,
        Self::Explore,
        Self::Sizes,
        Self::Operations,
        Self::Crashes,
        Self::Dense,
        Self::Backlog,
    ];

    /// The shares of the strategies in the portfolio, in percent. `reactive` finds the bugs that need several
    /// steps in order. Only `swarm` draws all disk faults, and each of the others is the fastest for some
    /// bugs. `explore` gets a small share because it finds little for its cost.
    pub const SHARES: [(Self, u32); 12] = [
        (Self::Swarm, 20),
        (Self::Priority, 3),
        (Self::Race, 7),
        (Self::Aimed, 6),
        (Self::Splice, 3),
        (Self::Reactive, 39),
        (Self::Backlog, 4),
        (Self::Dense, 1),
        (Self::Explore, 1),
        (Self::Sizes, 6),
        (Self::Operations, 7),
        (Self::Crashes, 3),
    ];

    /// The shares for a costly node. Its bugs often need a thread that stalls for as long as an election
    /// takes, which is likely only in the long runs of `dense`. Those of `crashes` are the cheapest.
    pub(crate) const COSTLY_SHARES: [(Self, u32); 12] = [
        (Self::Swarm, 6),
        (Self::Priority, 1),
        (Self::Race, 2),
        (Self::Aimed, 2),
        (Self::Splice, 1),
        (Self::Reactive, 31),
        (Self::Backlog, 3),
        (Self::Dense, 33),
        (Self::Explore, 1),
        (Self::Sizes, 1),
        (Self::Operations, 3),
        (Self::Crashes, 16),
    ];

    /// Returns the name on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Portfolio => "portfolio",
            Self::Swarm => "swarm",
            Self::Priority => "priority",
            Self::Race => "race",
            Self::Aimed => "aimed",
            Self::Splice => "splice",
            Self::Reactive => "reactive",
            Self::Explore => "explore",
            Self::Sizes => "sizes",
            Self::Operations => "operations",
            Self::Crashes => "crashes",
            Self::Dense => "dense",
            Self::Backlog => "backlog",
        }
    }

    /// Returns the strategy that has drawn a scenario; `None` for a written or a shrunk one.
    #[must_use]
    pub fn of_scenario(scenario: &Scenario) -> Option<Self> {
        let Origin::Drawn(strategy) = &*scenario.origin else { return None };
        strategy.parse().ok()
    }

    /// Returns the origin of the scenarios that it draws.
    #[must_use]
    pub fn origin(self) -> Origin {
        Origin::Drawn(self.name().to_string())
    }

    /// Returns the strategy that draws the scenario of `seed`: itself, or the one that the portfolio picks.
    #[must_use]
    pub fn of(self, seed: u64) -> Self {
        self.of_node(seed, None)
    }

    /// Like [`Strategy::of`], for the built-in node or for `node`.
    pub(crate) fn of_node(self, seed: u64, node: Option<&Declaration>) -> Self {
        if self != Self::Portfolio {
            return self;
        }

        let is_costly = node.is_some_and(|node| node.abilities().is_costly);
        let shares = if is_costly { Self::COSTLY_SHARES } else { Self::SHARES };
        let picked = weighted(&mut stream_for(seed, "portfolio"), shares);
        node.map_or(picked, |node| picked.or_substitute(node))
    }

    /// Returns this strategy if it suits a node, and otherwise the one that gets its share.
    fn or_substitute(self, node: &Declaration) -> Self {
        match self {
            Self::Backlog | Self::Sizes if node.lacks_commands() => Self::Swarm,
            Self::Sizes if !node.has(Feature::Operations) => Self::Backlog,
            Self::Operations if !node.has(Feature::Operations) => Self::Swarm,
            // These make timers fire early.
            Self::Reactive | Self::Explore | Self::Crashes if node.has_course_faults() => Self::Dense,
            Self::Crashes if node.lacks_persistence() => Self::Dense,
            Self::Explore if !node.abilities().can_be_explored() => Self::Reactive,
            _ => self,
        }
    }
}

impl fmt::Display for Strategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Strategy {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let named = Self::ALL.into_iter().find(|strategy| strategy.name() == text);
        named.ok_or_else(|| {
            let names = Self::ALL.map(Self::name).join(", ");
            format!("unknown strategy `{text}`: expected one of {names}")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_strategy_is_parsed_by_its_name() {
        for strategy in Strategy::ALL {
            assert_eq!(strategy.name().parse(), Ok(strategy));
        }
        let error = "mutant".parse::<Strategy>().expect_err("there is no such strategy");
        assert!(error.contains("portfolio, swarm, priority, race, aimed, splice"), "{error}");
        assert_eq!(Strategy::default(), Strategy::Portfolio);
    }
}
