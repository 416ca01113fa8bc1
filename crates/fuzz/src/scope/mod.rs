//! Narrows the search to some cluster sizes, options, kinds of fault and sizes.
//!
//! The strategies know only the number of nodes. This module narrows the scenario that they have drawn to
//! the rest of the scope, and draws again if it cannot. So no strategy can override the scope, and a search
//! without one pays nothing. For example, a scope without `Clocks` removes the drawn drifts and jumps.
//!
//! A scope says what a test wants, not what a node can do. For that it asks the runner's `adapt`.

mod error;
mod options;
mod sizes;
#[cfg(test)]
mod tests;

pub use error::ScopeError;

use crate::portfolio::{draw_sized, draw_sized_for};
use crate::servers::dealer::Dealer;
use crate::{FaultKind, Strategy, crashes, duration, fault_kinds, servers, stream_for};
use core::fmt;
use seaworthy_node::{Declaration, ServerOffer};
use seaworthy_scenario::{NODES_MAX, RaftOptions, Scenario, Seed, Step};
use sim_core::Span;
use std::sync::Arc;

/// The most draws for one seed. If one draw in ten fits a scope, one seed in 10^11 finds none.
const DRAWS_MAX: usize = 256;

/// The number of draws that keep the strategy of the seed, so that conflicts do not change the shares of the
/// portfolio. The remaining draws may use any strategy, in case this one never fits.
const DRAWS_OF_OWN_STRATEGY: usize = 32;

/// A function that changes drawn options. It is called several times for a scenario, and must depend only on
/// its argument.
pub type OptionsChange = Arc<dyn Fn(&mut RaftOptions) + Send + Sync>;

/// The scenarios that a search may draw. The default is all that `seaworthy fuzz` draws.
#[derive(Clone, Default)]
pub struct Scope {
    /// How scenarios are drawn.
    pub strategy: Strategy,
    /// The cluster sizes, from 1 to 255. Each entry is equally likely.
    pub nodes: Option<Vec<u16>>,
    /// Changes the drawn options. What it sets holds on every node for the whole run.
    ///
    /// All drawn times, such as latencies and sleeps, change in proportion to the shortest election timeout.
    pub options: Option<OptionsChange>,
    /// The only kinds of fault that may occur. An empty list allows none, and [`FaultKind::ALL`] those of
    /// `fuzz --beyond-model`. Without a list, faults stay [`within_model`](crate::within_model).
    pub faults: Option<Vec<FaultKind>>,
    /// The most bytes that a command is padded to.
    pub command_bytes_max: Option<u64>,
    /// About how long the steps may last, in virtual time. The liveness check and its drills follow.
    pub duration_max: Option<Span>,
}

impl Scope {
    /// Draws the scenario of a seed, for the built-in node or for `node`.
    ///
    /// # Errors
    ///
    /// No scenario fits the scope.
    pub fn draw(&self, seed: u64, node: Option<&Declaration>) -> Result<Scenario, ScopeError> {
        self.check()?;

        let nodes = self.draw_size(seed, node);
        let mut conflict = None;
        for candidate in self.candidates(seed, nodes, node) {
            let mut scenario = match node {
                Some(node) => draw_sized_for(self.strategy, candidate, nodes, node),
                None => draw_sized(self.strategy, candidate, nodes),
            };

            match self.narrow(&mut scenario, node) {
                Ok(()) => return Ok(scenario.seeded(Seed(seed))),
                Err(error) => conflict = Some(error),
            }
        }

        Err(conflict.expect("there is at least one draw"))
    }

    /// Does the search of [`explored`](crate::explored) for the scenario of a seed, unless it needs an
    /// excluded kind of fault.
    #[must_use]
    pub fn explored(&self, seed: u64, scenario: Scenario) -> Scenario {
        let strategy = Strategy::of_scenario(&scenario).unwrap_or_else(|| self.strategy.of(seed));
        match self.check_strategy(strategy, Some(scenario.nodes)) {
            Ok(()) => crate::explored(self.strategy, seed, scenario),
            Err(_) => scenario,
        }
    }

    /// Returns whether the steps of a trial keep to the kinds of fault and to the duration.
    pub(crate) fn admits(&self, trial: &Scenario) -> bool {
        self.allows_steps(&trial.steps)
            && self.duration_max.is_none_or(|max| duration::of_steps(trial) <= max)
    }

    /// Returns whether a run may end with only a quorum healed.
    pub(crate) fn allows_quorum_end(&self) -> bool {
        fault_kinds::OF_QUORUM_ENDING.iter().all(|kind| self.allows(*kind))
    }

    /// Returns whether a scenario that this scope has drawn may begin with calls to a deposed leader.
    #[must_use]
    pub fn allows_stranded_calls(&self, scenario: &Scenario, server: &ServerOffer) -> bool {
        let kinds = [FaultKind::Partitions, FaultKind::Crashes, FaultKind::Operations];
        let allows_faults = kinds.into_iter().all(|kind| self.allows(kind));
        let can_depose = server.names_leader() && server.roles.len() <= 1 && scenario.nodes >= 3;
        allows_faults && can_depose && self.duration_max.is_none() && !scenario.program.while_forming
    }

    fn allows_steps(&self, steps: &[Step]) -> bool {
        // Every trial restarts the nodes that are down, which is no fault.
        steps.iter().filter(|step| !matches!(step, Step::Restart(_))).all(|step| {
            fault_kinds::of_step(step).iter().all(|kind| self.allows(*kind))
                && step.blocks().into_iter().all(|block| self.allows_steps(block))
        })
    }

    /// Finds the mistakes that need no draw.
    ///
    /// # Errors
    ///
    /// If its parts contradict each other.
    pub fn check(&self) -> Result<(), ScopeError> {
        if self.nodes.as_ref().is_some_and(Vec::is_empty) {
            return Err(ScopeError::NoClusterSize);
        }

        let sizes = self.nodes.iter().flatten().copied();
        if let Some(nodes) = sizes.clone().find(|nodes| !(1..=NODES_MAX).contains(nodes)) {
            return Err(ScopeError::ClusterSize { nodes });
        }

        if self.allows(FaultKind::DataLoss) && !self.allows(FaultKind::Crashes) {
            return Err(ScopeError::DataLossNeedsCrashes);
        }

        self.check_strategy(self.strategy, sizes.min())
    }

    /// Checks that a strategy has the faults and the nodes that it is about.
    fn check_strategy(&self, strategy: Strategy, nodes: Option<u16>) -> Result<(), ScopeError> {
        if let Some(&kind) = fault_kinds::of_strategy(strategy).iter().find(|kind| !self.allows(**kind)) {
            return Err(ScopeError::StrategyNeedsFault { strategy, kind });
        }

        let min = crashes::NODES_MIN;
        if strategy == Strategy::Crashes && nodes.is_some_and(|nodes| nodes < min) {
            return Err(ScopeError::StrategyNeedsNodes { strategy, min });
        }

        Ok(())
    }

    fn allows(&self, kind: FaultKind) -> bool {
        self.faults.as_ref().is_none_or(|faults| faults.contains(&kind))
    }

    /// Returns the cluster size of a seed, unless the strategy draws it. A server keeps the size that is
    /// dealt to the seed, also if the scenario must be drawn again.
    fn draw_size(&self, seed: u64, node: Option<&Declaration>) -> Option<u16> {
        if let Some(node) = node
            && let Some(server) = node.server()
        {
            let dealer = Dealer { seed, abilities: node.abilities() };
            return match &self.nodes {
                Some(sizes) => Some(dealer.size_in_turn(sizes)),
                None => dealer.declared_size(&server.sizes),
            };
        }

        let sizes = self.nodes.as_ref()?;
        Some(*stream_for(seed, "scope size").pick(sizes))
    }

    /// Returns the seeds to try, beginning with `seed` if its strategy suits the scope.
    fn candidates(
        &self,
        seed: u64,
        nodes: Option<u16>,
        node: Option<&Declaration>,
    ) -> impl Iterator<Item = u64> {
        let seeds = |name| {
            let mut stream = stream_for(seed, name);
            core::iter::repeat_with(move || stream.bits())
        };

        let strategy_of = move |seed| self.strategy.of_node(seed, node);
        let own = strategy_of(seed);
        let alike = seeds("scope alike").filter(move |other| strategy_of(*other) == own);
        let preferred = core::iter::once(seed).chain(alike).take(DRAWS_OF_OWN_STRATEGY);

        // This ends: `check` has accepted a single strategy, and most of the portfolio suits every scope.
        // A server has its own strategy, which suits each size.
        let is_server = node.is_some_and(|node| node.server().is_some());
        let nodes = if is_server { None } else { nodes };
        let suits = move |other: &u64| self.check_strategy(strategy_of(*other), nodes).is_ok();
        preferred.chain(seeds("scope any")).filter(suits).take(DRAWS_MAX)
    }

    /// Changes a drawn scenario so that it is within the scope.
    fn narrow(&self, scenario: &mut Scenario, node: Option<&Declaration>) -> Result<(), ScopeError> {
        // A chain without its partitions would have no load, and hardly any faults.
        if !self.allows(FaultKind::Partitions) && servers::is_chain(scenario) {
            return Err(ScopeError::StrategyNeedsFault {
                strategy: self.strategy,
                kind: FaultKind::Partitions,
            });
        }

        if let Some(change) = &self.options {
            options::apply(scenario, change, node)?;
        }

        if let Some(kinds) = &self.faults {
            fault_kinds::retain(scenario, kinds);
        }
        // A server need not notice that its files are corrupt, so for it that is data loss.
        let is_server = node.is_some_and(|node| node.server().is_some());
        if self.faults.is_none() || (is_server && !self.allows(FaultKind::DataLoss)) {
            fault_kinds::retain_within_model(scenario);
        }

        if let Some(max) = self.command_bytes_max {
            sizes::limit_commands(scenario, max);
        }

        if let Some(duration) = self.duration_max {
            let election_timeout = scenario.raft.election_timeout.0;
            if duration < election_timeout {
                return Err(ScopeError::ShortDuration { duration, election_timeout });
            }
            duration::limit(scenario, duration);
        }

        if self.options.is_some() || self.nodes.is_some() {
            validate(scenario)?;
        }

        Ok(())
    }
}

impl fmt::Debug for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scope")
            .field("strategy", &self.strategy)
            .field("nodes", &self.nodes)
            .field("options", &self.options.as_ref().map(|_| format_args!("<function>")))
            .field("faults", &self.faults)
            .field("command_bytes_max", &self.command_bytes_max)
            .field("duration_max", &self.duration_max)
            .finish()
    }
}

fn validate(scenario: &Scenario) -> Result<(), ScopeError> {
    scenario.check().map_err(|problems| ScopeError::Invalid { problems })
}
