//! The search of `seaworthy fuzz` as a strategy for proptest.

mod timed;

use super::blocks::Blocks;
use super::calls::Calls;
use super::seeds::draw_seed;
use crate::testing::case::{Repeats, Summary, TestCase};
use crate::testing::machine::to_json;
use crate::testing::warnings::HeldWarnings;
use crate::testing::{Builder, Cluster, Machine, Store, drawn_calls, files};
#[cfg(feature = "servers")]
use crate::testing::{Service, ServiceModel};
use core::fmt;
use core::ops::RangeInclusive;
use core::panic::Location;
use proptest::prelude::*;
use proptest::strategy::NewTree;
use proptest::test_runner::TestRunner;
use seaworthy_fuzz as fuzz;
use seaworthy_fuzz::{FaultKind, Scope};
use seaworthy_node::{Declaration, Implementation};
use seaworthy_scenario::{Operation, RaftOptions, Scenario};
use sim_core::Span;
use std::sync::Arc;

/// Draws the scenarios of `seaworthy fuzz` for the built-in node. [`Builder::search`] does so for yours.
#[track_caller]
pub fn search() -> Search {
    Cluster::builder().search()
}

/// A strategy that draws whole scenarios: cluster, options, clients, faults and seed.
/// Run each with [`check`](super::check()).
///
/// ```
/// # use seaworthy::prelude::*;
/// proptest!(cases(10), |(scenario in search().nodes([3, 5]).duration_max(secs(2)))| {
///     check(&scenario)?;
/// });
/// ```
///
/// Make it the first argument of a test: the printed seed then replays your other arguments too. proptest
/// does not shrink the scenario, because `check` does.
///
/// A search on a server prints a summary of its runs when it is dropped, unless one has failed. Any search
/// panics then if a check has given up in more than a tenth of its runs.
#[derive(Clone)]
#[must_use = "strategies do nothing unless used"]
pub struct Search<M = Store> {
    builder: Builder<M>,
    scope: Scope,
    calls: Calls,
    created_at: &'static Location<'static>,
    warnings: HeldWarnings,
    summary: Arc<Summary>,
    repeats: Repeats,
    blocks: Blocks,
}

impl<M> Builder<M> {
    /// Returns a strategy that draws the scenarios of `seaworthy fuzz`, and keeps to what this builder sets.
    ///
    /// It draws no fault that waives a guarantee, unless [`Search::faults`] has [`FaultKind::DataLoss`].
    #[track_caller]
    pub fn search(self) -> Search<M> {
        // A drill may wipe a disk without a waiver, which the code of a test need not expect.
        let within_model =
            || FaultKind::ALL.into_iter().filter(|kind| *kind != FaultKind::DataLoss).collect();
        let scope = Scope {
            nodes: self.settings.nodes.map(|count| vec![count]),
            options: self.settings.options.clone(),
            faults: (!self.settings.case.code.names().is_empty()).then(within_model),
            ..Scope::default()
        };
        Search {
            builder: self,
            scope,
            calls: Calls::default(),
            created_at: Location::caller(),
            warnings: HeldWarnings::default(),
            summary: Arc::default(),
            repeats: Repeats::default(),
            blocks: Blocks::default(),
        }
    }
}

impl<M> Search<M> {
    /// Draws only clusters of these sizes, such as `[3, 5]`.
    pub fn nodes(mut self, sizes: impl IntoIterator<Item = u16>) -> Self {
        self.scope.nodes = Some(sizes.into_iter().collect());
        self
    }

    /// Fixes Raft options, as [`Builder::options`] does.
    /// The search draws the others, and fits its times to your timeouts.
    pub fn options(mut self, change: impl Fn(&mut RaftOptions) + Send + Sync + 'static) -> Self {
        self.builder = self.builder.options(change);
        self.scope.options.clone_from(&self.builder.settings.options);
        self
    }

    /// Draws only these kinds of fault. [`FaultKind::ALL`] gives those of `fuzz --beyond-model`.
    pub fn faults(mut self, kinds: impl IntoIterator<Item = FaultKind>) -> Self {
        self.scope.faults = Some(kinds.into_iter().collect());
        self
    }

    /// Ends the faults after about this much virtual time. The liveness check follows.
    pub fn duration_max(mut self, span: impl Into<Span>) -> Self {
        self.scope.duration_max = Some(span.into());
        self
    }

    /// Pads the search's own commands to at most this size.
    pub const fn command_bytes_max(mut self, bytes: u64) -> Self {
        self.scope.command_bytes_max = Some(bytes);
        self
    }

    /// Uses one strategy in place of the portfolio, as `fuzz --strategy` does. The branches that `Explore`
    /// and `Crashes` try run without invariants.
    pub const fn strategy(mut self, strategy: fuzz::Strategy) -> Self {
        self.scope.strategy = strategy;
        self
    }
}

impl<M: Machine> Search<M> {
    /// Draws the commands for your state machine. Clients send them during the faults, and retry.
    pub fn commands(mut self, commands: impl Strategy<Value = M::Command> + 'static) -> Self {
        self.calls.commands =
            Some(commands.prop_map(|command| Operation::Execute(to_json(&command))).boxed());
        self
    }

    /// Draws the queries, which are then a third of the calls.
    /// They use every linearizable kind of read that the nodes have.
    pub fn queries(mut self, queries: impl Strategy<Value = M::Query> + 'static) -> Self {
        self.calls.queries = Some(queries.prop_map(|query| Operation::Query(to_json(&query))).boxed());
        self
    }

    /// Sets the number of commands and queries in a run, at most 10,000. All of them are made, although the
    /// faults may end first. By default, a run draws 10 to 300, and drops most that would meet no fault.
    pub const fn calls(mut self, count: RangeInclusive<u64>) -> Self {
        self.calls.count = Some(count);
        self
    }

    /// Sets the number of clients that share the calls of a run, at most 200. The default is 1 to 4, and in a
    /// quarter of the runs 10 to 48. In half of the runs with more than four, they come and go.
    pub const fn clients(mut self, count: RangeInclusive<u64>) -> Self {
        self.calls.clients = Some(count);
        self
    }
}

#[cfg(feature = "servers")]
impl<S: ServiceModel> Search<Service<S>> {
    /// Draws the commands for your server. Clients send them during the faults, in place of the usual
    /// work on keys, a log or a queue. A command is sent again only if it has certainly had no effect.
    pub fn commands(mut self, commands: impl Strategy<Value = S::Command> + 'static) -> Self {
        self.calls.commands =
            Some(commands.prop_map(|command| Operation::Execute(to_json(&command))).boxed());
        self
    }

    /// Draws the queries, which are then a third of the calls. Up to 32 are asked again at the end.
    pub fn queries(mut self, queries: impl Strategy<Value = S::Query> + 'static) -> Self {
        self.calls.queries = Some(queries.prop_map(|query| Operation::Query(to_json(&query))).boxed());
        self
    }

    /// Sets the number of commands and queries in a run, at most 10,000. All of them are made, although the
    /// faults may end first. By default, a run draws 30 to 100, and drops most that would meet no fault. Some
    /// runs then begin with about 300 further commands, or with a few that stay on a deposed leader.
    pub const fn calls(mut self, count: RangeInclusive<u64>) -> Self {
        self.calls.count = Some(count);
        self
    }

    /// Sets the number of clients that share the calls of a run, at most 200. The default is three. Each is a
    /// process, and only runs with the same number can share a bootstrap.
    pub const fn clients(mut self, count: RangeInclusive<u64>) -> Self {
        self.calls.clients = Some(count);
        self
    }
}

impl<M> Strategy for Search<M> {
    type Tree = Just<Scenario>;
    type Value = Scenario;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        let seed = self.next_seed(runner);
        Ok(Just(self.complete(self.draw(seed, runner)?)))
    }
}

impl<M> Search<M> {
    fn node(&self) -> Option<&Declaration> {
        self.builder.settings.case.code.node.as_ref().map(Implementation::declaration)
    }

    fn next_seed(&self, runner: &mut TestRunner) -> u64 {
        self.warnings.hold();
        draw_seed(runner, |drawn, runner| {
            // The seed of a replayed capsule draws its calls again, so that their values can shrink.
            let replayed =
                self.builder.settings.case.code.machine.and_then(|_| files::seed_of_replayed_capsule());
            replayed.unwrap_or_else(|| self.blocks.next_seed(drawn, self.node(), runner))
        })
    }

    /// Draws the faults and the calls of a seed. The generator of `runner` must begin at that seed.
    fn draw(&self, seed: u64, runner: &mut TestRunner) -> Result<Scenario, String> {
        let located = |error: &dyn fmt::Display| format!("the search at {}: {error}", self.created_at);
        let settings = &self.builder.settings;
        let node = self.node();

        let mut scenario = self.scope.draw(seed, node).map_err(|error| located(&error))?;
        scenario.events_max = Some(node.map_or(fuzz::LIMITS, fuzz::limits_for).events_max);
        if settings.case.code.machine.is_some() || settings.case.code.service.is_some() {
            self.calls.add_to(&mut scenario, node, &self.scope, runner).map_err(|error| located(&error))?;
        }
        Ok(scenario)
    }

    /// Gives a drawn scenario the changes of the test, and attaches a case that links it to this search.
    fn complete(&self, mut scenario: Scenario) -> Scenario {
        let settings = &self.builder.settings;
        let has_machine_calls = settings.case.code.machine.is_some() && settings.server().is_none();
        let case = TestCase {
            drawn_from: Some(scenario.seed.0),
            search_scope: Some(self.scope.clone()),
            repeats: Some(self.repeats.clone()),
            summary: self.summary.link(),
            simpler_calls: has_machine_calls.then_some(drawn_calls::simplify),
            abbreviates_scenario: true,
            ..settings.case.clone()
        };
        settings.complete(&mut scenario, case);
        scenario
    }
}

impl<M> fmt::Debug for Search<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Search").field("scope", &self.scope).finish_non_exhaustive()
    }
}
