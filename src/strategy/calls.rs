//! Adds calls of a user's state machine or server to a drawn scenario.

use crate::fuzz::{replace_workload, spread};
use crate::node::{ClientOperation, Declaration, Feature, ServerOffer};
use crate::scenario::{Call, Operation, ReadKind, Scenario, Step};
use crate::testing::drawn_calls::DrawnCalls;
use crate::testing::{RunningTest, environment};
use core::ops::RangeInclusive;
use proptest::prelude::*;
use proptest::test_runner::{Reason, TestRunner};
use sim_core::RandomStream;

const CALLS_MAX: u64 = 10_000;

const CLIENTS_MAX: u64 = 4;

/// The default numbers of calls to a state machine, and to a server.
const CALLS: RangeInclusive<u64> = 10..=300;
const SERVER_CALLS: RangeInclusive<u64> = 30..=100;

/// The clients of a server.
const SERVER_CLIENTS: u64 = 3;

/// The events that each call adds to the limit of a run, for each node.
const EVENTS_PER_CALL: u64 = 500;

/// The calls to draw.
#[derive(Clone, Default)]
pub(super) struct Calls {
    pub(super) commands: Option<BoxedStrategy<Operation>>,
    pub(super) queries: Option<BoxedStrategy<Operation>>,
    pub(super) count: Option<RangeInclusive<u64>>,
}

impl Calls {
    /// Draws the calls, and spreads them over the time of the scenario's faults.
    pub(super) fn add_to(
        &self,
        scenario: &mut Scenario,
        node: Option<&Declaration>,
        runner: &mut TestRunner,
    ) -> Result<(), Reason> {
        let server = node.and_then(Declaration::server);
        let subject = if server.is_some() { "server" } else { "state machine" };
        let no_command = || format!("your {subject} would get no command: add `.commands(STRATEGY)`");
        let commands = self.commands.as_ref().ok_or_else(no_command)?;
        self.check_queries(server)?;

        let usual = if server.is_some() { SERVER_CALLS } else { CALLS };
        let (min, max) = self.count.clone().unwrap_or(usual).into_inner();
        if min > max || !(1..=CALLS_MAX).contains(&max) {
            return Err(format!(
                "{min} to {max} calls: the maximum must be from 1 to {CALLS_MAX}, and at least the minimum"
            )
            .into());
        }

        let seed = scenario.seed.0;
        let mut draws = RandomStream::new(seed, "calls", 0);
        let count = draws.between(min, max);
        let clients = if server.is_some() { SERVER_CLIENTS } else { draws.between(1, CLIENTS_MAX) };
        let reads = read_kinds(scenario, node);
        // With the short limit, clients give up during faults, and their commands may take effect later.
        // The client of a server repeats no command, so it waits in vain for all of its limit.
        let timeouts = if server.is_some() { [1, 2] } else { [2, 16] };
        let within = scenario.raft.election_timeout.1.times(*draws.pick(&timeouts));

        let mut calls = DrawnCalls::default();
        let mut steps = Vec::new();
        for _ in 0..count {
            let (operation, kind) = match &self.queries {
                Some(queries) if draws.one_in(3) => (calls.draw(queries, runner)?, *draws.pick(&reads)),
                _ => (calls.draw(commands, runner)?, None),
            };
            let client = format!("user{}", draws.below(clients)).parse().expect("this is a name");
            steps.push(Step::Call(Call { client, kind, within, wait: false, ..Call::of(operation) }));
        }

        if server.is_some() {
            replace_workload(scenario, seed, steps);
        } else {
            calls.remember();
            spread(scenario, seed, steps);
            scenario.retry_after = Some(scenario.raft.election_timeout.0);
        }
        let more_events = count * EVENTS_PER_CALL * u64::from(scenario.nodes);
        scenario.events_max = scenario.events_max.map(|events| events + more_events);
        Ok(())
    }

    /// Checks that the nodes can answer the queries, and warns if a state machine gets none.
    fn check_queries(&self, server: Option<&ServerOffer>) -> Result<(), Reason> {
        let can_answer = server.is_none_or(|offer| offer.offers(ClientOperation::Query));
        if self.queries.is_some() && !can_answer {
            return Err("`queries` needs a client with `query`".into());
        }

        // A server run reports this as a warning.
        let lacks_queries = self.queries.is_none() && server.is_none();
        if lacks_queries && !RunningTest::with(|test| test.has_warned_of_queries.replace(true)) {
            environment::warn(
                "the search makes no query, so `Machine::query` is not tested: add `.queries(STRATEGY)`",
            );
        }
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
