//! Draws the scenarios of the impact search. All use the node and the injected bug of the failure, and fail
//! only for linearizability.

use super::rounds::Rounds;
use crate::capsule::Capsule;
use seaworthy_fuzz::{Strategy, draw_by, draw_for};
use seaworthy_node::{Declaration, find};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{End, Expect, NetworkOptions, Scenario, Seed, StorageOptions};
use sim_core::{Latency, ProcessId, RandomStream, Span};

/// Returns an end without the liveness check, which would cost more than the steps.
fn stop() -> End {
    End::Stop("only safety matters here".to_string())
}

/// The source of the scenarios of one search.
pub(super) struct Candidates<'a> {
    capsule: &'a Capsule,
    /// The node, unless it is the built-in one.
    node: Option<Declaration>,
    /// The number of scenarios that were drawn.
    count: u64,
}

impl<'a> Candidates<'a> {
    pub(super) fn new(capsule: &'a Capsule) -> Self {
        let node = capsule.scenario.implementation.as_deref().and_then(find);
        Self { capsule, node: node.map(|node| node.declaration().clone()), count: 0 }
    }

    /// Returns the run of the capsule, and its minimal reproduction.
    pub(super) fn of_capsule(&self) -> Vec<Scenario> {
        let original = self.capsule.scenario.clone().seeded(self.capsule.seed);
        let minimal = self.capsule.reproduction.iter().map(|reproduction| reproduction.scenario.clone());
        minimal.chain([original]).map(|scenario| self.watched(scenario)).collect()
    }

    /// Returns a new scenario: one that `fuzz` could draw, or rounds of leaders with the failure's options.
    pub(super) fn drawn(&mut self) -> Scenario {
        let mut draws = self.next_draws();
        let seed = draws.bits();
        // A scenario of `fuzz` costs several times as much, but it has every kind of fault and operation.
        if draws.one_in(3) {
            let scenario = match &self.node {
                Some(node) => draw_for(Strategy::Portfolio, seed, node),
                None => draw_by(Strategy::Portfolio, seed),
            };
            return self.watched(self.narrowed(Scenario { end: stop(), ..scenario.seeded(Seed(seed)) }));
        }
        let cluster = self.calm_cluster(&mut draws).seeded(Seed(seed));
        let steps = Rounds::new(&cluster, draws).on_new_cluster();
        self.fitted(self.narrowed(cluster.steps(steps)))
    }

    /// Returns a scenario with more steps. `start` ends where `culprit` breaks a rule.
    pub(super) fn continued(&mut self, start: &Scenario, culprit: Option<ProcessId>) -> Scenario {
        let steps = Rounds::new(start, self.next_draws()).after_breach(culprit);
        // The steps of `start` all stay, because they also spell out ordinary deliveries and timers.
        let steps = self.narrowed(Scenario::new("rounds", start.nodes).steps(steps)).steps;
        self.fitted(Scenario { end: stop(), ..start.clone() }.steps(steps))
    }

    fn next_draws(&mut self) -> RandomStream {
        self.count += 1;
        RandomStream::new(self.capsule.seed.0, "harm", self.count)
    }

    /// Returns a cluster of voters with fast links and disks. It has the options of the failure, which the
    /// bug may need.
    fn calm_cluster(&self, draws: &mut RandomStream) -> Scenario {
        let model = match &self.capsule.reproduction {
            Some(reproduction) if !draws.one_in(4) => &reproduction.scenario,
            _ => &self.capsule.scenario,
        };
        let fast = Latency::Uniform(Span::from_micros(800), Span::from_millis(1));
        Scenario {
            raft: model.raft.clone(),
            program: model.program.clone(),
            network: NetworkOptions { latency: fast, ..NetworkOptions::default() },
            storage: StorageOptions { write: fast, ..StorageOptions::default() },
            end: stop(),
            ..Scenario::new("harm", *draws.pick(&[3, 3, 3, 5]))
        }
    }

    /// Removes the faults that the user has left out.
    fn narrowed(&self, mut scenario: Scenario) -> Scenario {
        if let Some(faults) = self.capsule.faults {
            faults.narrow(&mut scenario);
        }
        scenario
    }

    /// Removes what the node cannot do.
    fn fitted(&self, mut scenario: Scenario) -> Scenario {
        if let Some(node) = &self.node {
            seaworthy_runner::adapt(&mut scenario, node);
        }
        self.watched(scenario)
    }

    /// Gives a scenario the node and the bug of the failure, and lets it go on after a broken rule.
    fn watched(&self, scenario: Scenario) -> Scenario {
        let Scenario { implementation, mutation, strict, .. } = &self.capsule.scenario;
        Scenario {
            implementation: implementation.clone(),
            mutation: mutation.clone(),
            strict: *strict,
            check_only: vec![Property::Linearizability],
            check_anyway: Vec::new(),
            expect: Expect::Pass,
            ..scenario
        }
    }
}
