//! The strategies that draw scenarios, and the portfolio that mixes them.
//!
//! Owns their names and shares. No strategy knows about injected bugs.

use crate::{
    aimed, crashes, dense, explore, operations, priority, programs, race, reactive, servers, sizes, splice,
    stream_for, swarm,
};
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
}

impl Strategy {
    /// Every strategy, the portfolio first.
    pub const ALL: [Self; 12] = [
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
    ];

    /// The shares of the strategies in the portfolio, in percent. `reactive` finds the bugs that need several
    /// steps in order. Only `swarm` has all faults of disks, and each of the others is the fastest for some
    /// bugs.
    pub const SHARES: [(Self, u32); 11] = [
        (Self::Swarm, 20),
        (Self::Priority, 3),
        (Self::Race, 7),
        (Self::Aimed, 6),
        (Self::Splice, 3),
        (Self::Reactive, 43),
        (Self::Dense, 1),
        (Self::Explore, 1),
        (Self::Sizes, 6),
        (Self::Operations, 7),
        (Self::Crashes, 3),
    ];

    /// The shares for a costly node. Its bugs often need a thread that stalls for as long as an election
    /// takes, which is likely only in the long runs of `dense`. Those of `crashes` are the cheapest.
    const COSTLY_SHARES: [(Self, u32); 11] = [
        (Self::Swarm, 6),
        (Self::Priority, 1),
        (Self::Race, 2),
        (Self::Aimed, 2),
        (Self::Splice, 1),
        (Self::Reactive, 31),
        (Self::Dense, 36),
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
        let weights = shares.map(|(_, weight)| weight);
        let picked = shares[stream_for(seed, "portfolio").weighted(&weights)].0;
        node.map_or(picked, |node| picked.or_substitute(node))
    }

    /// Returns this strategy if it suits a node, and otherwise the one that gets its share.
    fn or_substitute(self, node: &Declaration) -> Self {
        match self {
            Self::Sizes | Self::Operations if !node.has(Feature::Operations) => Self::Swarm,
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

/// Draws the scenario of a seed with the portfolio.
#[must_use]
pub fn draw(seed: u64) -> Scenario {
    draw_by(Strategy::Portfolio, seed)
}

/// Draws the scenario of a seed with one strategy. The scenario's name contains the name of the strategy.
#[must_use]
pub fn draw_by(strategy: Strategy, seed: u64) -> Scenario {
    draw_sized(strategy, seed, None)
}

/// Draws like [`draw_by`], with this number of nodes if one is given.
pub(crate) fn draw_sized(strategy: Strategy, seed: u64, nodes: Option<u16>) -> Scenario {
    let strategy = strategy.of(seed);
    let mut scenario = match strategy {
        Strategy::Portfolio => unreachable!("a seed picks one of the others"),
        Strategy::Swarm => swarm::draw(seed, nodes),
        Strategy::Priority => priority::draw(seed, nodes),
        Strategy::Race => race::draw(seed, nodes),
        Strategy::Aimed => aimed::draw(seed, nodes),
        Strategy::Splice => splice::draw(seed, nodes),
        Strategy::Reactive => reactive::draw(seed, nodes),
        Strategy::Explore => explore::draw(seed, nodes),
        Strategy::Sizes => sizes::draw(seed, nodes),
        Strategy::Operations => operations::draw(seed, nodes),
        Strategy::Crashes => crashes::draw(seed, nodes),
        Strategy::Dense => dense::draw(seed, nodes),
    };
    scenario.name = format!("fuzz_{strategy}");
    scenario.origin = strategy.origin().into();
    scenario
}

/// Draws the scenario of a seed for a node, without what that node cannot do. A whole program also gets
/// stalls, kills and its own settings. For a node with a previous version, three of four scenarios have a
/// rolling upgrade or downgrade. A whole server has one strategy of its own.
#[must_use]
pub fn draw_for(strategy: Strategy, seed: u64, node: &Declaration) -> Scenario {
    draw_sized_for(strategy, seed, None, node)
}

/// Draws like [`draw_for`], with this number of nodes if one is given.
pub(crate) fn draw_sized_for(
    strategy: Strategy,
    seed: u64,
    nodes: Option<u16>,
    node: &Declaration,
) -> Scenario {
    if let Some(server) = node.server() {
        return servers::draw(seed, nodes, node, server);
    }

    // The parts come first, because they decide which faults a node can have.
    let parts = programs::parts(seed, node);
    let node = &*node.with_settings(&parts);

    let nodes = nodes.or_else(|| programs::size(seed, node));
    let mut scenario = draw_sized(strategy.of_node(seed, Some(node)), seed, nodes);
    if node.previous().is_some() && stream_for(seed, "versions").below(4) > 0 {
        operations::add_upgrade(seed, &mut scenario);
    }

    programs::fit(seed, &mut scenario, node);
    scenario.program.settings.extend(parts);
    seaworthy_runner::adapt(&mut scenario, node);
    scenario
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{LIMITS, run_seed};
    use seaworthy_runner::Run;

    #[test]
    fn a_strategy_is_parsed_by_its_name() {
        for strategy in Strategy::ALL {
            assert_eq!(strategy.name().parse(), Ok(strategy));
        }
        let error = "mutant".parse::<Strategy>().expect_err("there is no such strategy");
        assert!(error.contains("portfolio, swarm, priority, race, aimed, splice"), "{error}");
        assert_eq!(Strategy::default(), Strategy::Portfolio);
    }

    #[test]
    fn the_portfolio_picks_each_strategy_according_to_its_share() {
        for shares in [Strategy::SHARES, Strategy::COSTLY_SHARES] {
            assert_eq!(shares.iter().map(|(_, share)| share).sum::<u32>(), 100);
        }
        let picked: Vec<Strategy> =
            (0..10_000).map(|index| Strategy::Portfolio.of(run_seed(1, index))).collect();
        for (strategy, share) in Strategy::SHARES {
            let count = picked.iter().filter(|one| **one == strategy).count() as u64;
            let least = u64::from(share) * 85;
            let most = u64::from(share) * 115;
            assert!((least..=most).contains(&count), "{strategy}: {count} of 10,000, share {share}");
        }
        for seed in 0..200 {
            let alone = Strategy::Portfolio.of(seed);
            assert_eq!(draw(seed), draw_by(alone, seed));
            assert_eq!(draw(seed).name, format!("fuzz_{alone}"));
        }
    }

    #[test]
    fn every_strategy_draws_valid_and_reproducible_scenarios() {
        for strategy in Strategy::ALL {
            for index in 0..150 {
                let seed = run_seed(11, index);
                let scenario = draw_by(strategy, seed);
                assert_eq!(scenario, draw_by(strategy, seed));
                let text = scenario.to_json();
                let read = Scenario::parse("drawn.json", &text)
                    .unwrap_or_else(|error| panic!("{strategy} {seed:#x}: {}", error.render(false, 100)));
                assert_eq!(read, scenario);
            }
        }
    }

    #[test]
    fn a_run_of_any_strategy_can_be_repeated() {
        for strategy in Strategy::ALL {
            for index in 0..25 {
                let seed = run_seed(12, index);
                let scenario = draw_by(strategy, seed);
                let one = Run::new(&scenario).seed(seed).limits(LIMITS).run().unwrap();
                assert_eq!(Run::new(&scenario).seed(seed).limits(LIMITS).run().unwrap(), one);
            }
        }
    }

    #[test]
    fn every_operation_and_empty_values_are_drawn() {
        let texts = |strategy| (0..400).map(|seed| draw_by(strategy, seed).to_text()).collect::<String>();
        let operations = texts(Strategy::Operations);
        let words = "restart_with hand_over replace force_new_cluster redirect fail_read lose_file \
                     backup restore with_entries";
        for word in words.split(' ') {
            assert!(operations.contains(&format!("\"{word}\":")), "{word}");
        }
        assert!(texts(Strategy::Sizes).contains("\"put_empty\":"));
    }
}
