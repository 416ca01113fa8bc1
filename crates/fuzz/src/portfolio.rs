//! Draws the scenario of a seed with the strategy that it picks. No strategy is told which bug is injected.
//!
//! For another node than the built-in one, the strategy draws as usual. `programs` then adds what only a
//! whole program has, and the runner's `adapt` removes what the node cannot do. A server shares no strategy
//! with the others: `servers` draws its scenarios.

use crate::{
    Strategy, aimed, backlog, crashes, dense, ending, explore, operations, priority, programs, race,
    reactive, servers, sizes, splice, stream_for, swarm,
};
use seaworthy_node::Declaration;
use seaworthy_scenario::Scenario;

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
        Strategy::Backlog => backlog::draw(seed, nodes),
    };
    ending::vary(seed, &mut scenario);
    scenario.name = format!("fuzz_{strategy}");
    scenario.origin = strategy.origin().into();
    scenario
}

/// Draws the scenario of a seed for a node, without what that node cannot do. A whole program also gets
/// stalls, kills and its own settings. For a node with a previous version, three of four scenarios have a
/// rolling upgrade or downgrade. A server has one strategy of its own.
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
    if node.previous().is_some() && !stream_for(seed, "versions").one_in(4) {
        operations::add_upgrade(seed, &mut scenario);
    }

    programs::restrict(&mut scenario, node);
    programs::extend(seed, &mut scenario, node);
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
    #[ignore = "slow"]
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
    #[ignore = "slow"]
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
    #[ignore = "slow"]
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
    #[ignore = "slow"]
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
