//! Adds calls of a user's state machine to a drawn scenario.

use crate::fuzz::spread;
use crate::node::{Declaration, Feature};
use crate::scenario::{Call, Operation, ReadKind, Scenario, Step};
use crate::testing::environment;
use core::cell::Cell;
use core::ops::RangeInclusive;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Reason, TestRunner};
use sim_core::RandomStream;

const CALLS_MAX: u64 = 10_000;

const CLIENTS_MAX: u64 = 4;

/// The events that each call adds to the limit of a run, for each node.
const EVENTS_PER_CALL: u64 = 500;

thread_local! {
    /// Whether the running test has said that it makes no query.
    static HAS_WARNED: Cell<bool> = const { Cell::new(false) };
}

/// The calls to draw. Commands and queries are JSON.
#[derive(Clone)]
pub(super) struct Calls {
    pub(super) commands: Option<BoxedStrategy<String>>,
    pub(super) queries: Option<BoxedStrategy<String>>,
    pub(super) count: RangeInclusive<u64>,
}

impl Default for Calls {
    fn default() -> Self {
        Self { commands: None, queries: None, count: 10..=300 }
    }
}

impl Calls {
    /// Draws the calls, and spreads them over the time of the scenario's faults.
    pub(super) fn add_to(
        &self,
        scenario: &mut Scenario,
        node: Option<&Declaration>,
        runner: &mut TestRunner,
    ) -> Result<(), Reason> {
        let commands = self
            .commands
            .as_ref()
            .ok_or("your state machine would get no command: add `.commands(STRATEGY)`")?;
        if self.queries.is_none() && !HAS_WARNED.replace(true) {
            environment::warn(
                "the search makes no query, so `Machine::query` is not tested: add `.queries(STRATEGY)`",
            );
        }
        let (min, max) = self.count.clone().into_inner();
        if min > max || !(1..=CALLS_MAX).contains(&max) {
            return Err(format!(
                "{min} to {max} calls: the maximum must be from 1 to {CALLS_MAX}, and at least the minimum"
            )
            .into());
        }

        let seed = scenario.seed.0;
        let mut draws = RandomStream::new(seed, "calls", 0);
        let count = draws.between(min, max);
        let clients = draws.between(1, CLIENTS_MAX);
        let reads = read_kinds(scenario, node);
        // With the short limit, clients give up during faults, and their commands may take effect later.
        let within = scenario.raft.election_timeout.1.times(*draws.pick(&[2, 16]));

        let mut steps = Vec::new();
        for _ in 0..count {
            let (operation, kind) = match &self.queries {
                Some(queries) if draws.one_in(3) => {
                    (Operation::Query(queries.new_tree(runner)?.current()), *draws.pick(&reads))
                }
                _ => (Operation::Execute(commands.new_tree(runner)?.current()), None),
            };
            let client = format!("user{}", draws.below(clients)).parse().expect("this is a name");
            steps.push(Step::Call(Call { client, kind, within, wait: false, ..Call::of(operation) }));
        }

        spread(scenario, seed, steps);
        scenario.retry_after = Some(scenario.raft.election_timeout.0);
        let more_events = count * EVENTS_PER_CALL * u64::from(scenario.nodes);
        scenario.events_max = scenario.events_max.map(|events| events + more_events);
        Ok(())
    }
}

/// Returns the linearizable kinds of read that the nodes can serve. `None` is a read through the log.
fn read_kinds(scenario: &Scenario, node: Option<&Declaration>) -> Vec<Option<ReadKind>> {
    let has = |feature| node.is_none_or(|node| node.has(feature));
    let mut kinds = vec![None];
    if has(Feature::Reads) {
        kinds.push(Some(ReadKind::ReadIndex));
        kinds.extend(has(Feature::FollowerReads).then_some(Some(ReadKind::Follower)));
        kinds.extend(scenario.raft.lease_reads.then_some(Some(ReadKind::Lease)));
    }
    kinds
}
