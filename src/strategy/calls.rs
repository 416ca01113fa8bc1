//! Adds calls of a user's state machine or server to a drawn scenario.

use crate::testing::drawn_calls::DrawnCalls;
use crate::testing::{RunningTest, environment};
use core::ops::RangeInclusive;
use proptest::prelude::*;
use proptest::test_runner::{Reason, TestRunner};
use seaworthy_fuzz::{Scope, prepend_calls, prepend_stranded_calls, replace_workload, spread};
use seaworthy_node::{ClientOperation, Declaration, Feature, ServerOffer};
use seaworthy_scenario::{Call, End, Name, Operation, ReadKind, Scenario, Step};
use sim_core::RandomStream;

const CALLS_MAX: u64 = 10_000;
const CLIENTS_MAX: u64 = 200;

/// The default numbers of calls to a state machine, and to a server.
const CALLS: RangeInclusive<u64> = 10..=300;
const SERVER_CALLS: RangeInclusive<u64> = 30..=100;

/// The default numbers of clients of a state machine: usually a few, and in some runs a crowd.
const FEW_CLIENTS: RangeInclusive<u64> = 1..=4;
const CROWD: RangeInclusive<u64> = 10..=48;
const CROWD_ONE_IN: u64 = 4;

/// The default for a server. It is fixed, because only runs with the same clients can share a bootstrap.
const SERVER_CLIENTS: RangeInclusive<u64> = 3..=3;

/// The further commands with which some runs of a server begin. Its log then passes index 256.
const LONG_LOG: RangeInclusive<u64> = 240..=320;
const LONG_LOG_ONE_IN: u64 = 6;

/// The commands that some runs of a server first leave on a deposed leader. They must outnumber the entries
/// that the next leader writes by itself.
const STRANDED: RangeInclusive<u64> = 4..=6;
const STRANDED_ONE_IN: u64 = 5;

/// The most queued calls that all clients together begin after the healing. They test the replicas that have
/// only just caught up.
const LATE_CALLS: u64 = 8;

/// The events that each call adds to the limit of a run, for each node.
const EVENTS_PER_CALL: u64 = 500;

/// The calls to draw.
#[derive(Clone, Default)]
pub(super) struct Calls {
    pub(super) commands: Option<BoxedStrategy<Operation>>,
    pub(super) queries: Option<BoxedStrategy<Operation>>,
    pub(super) count: Option<RangeInclusive<u64>>,
    pub(super) clients: Option<RangeInclusive<u64>>,
}

impl Calls {
    /// Draws the calls, and spreads them over the time of the scenario's faults.
    pub(super) fn add_to(
        &self,
        scenario: &mut Scenario,
        node: Option<&Declaration>,
        scope: &Scope,
        runner: &mut TestRunner,
    ) -> Result<(), Reason> {
        let server = node.and_then(Declaration::server);
        let subject = if server.is_some() { "server" } else { "state machine" };
        let no_command = || format!("your {subject} would get no command: add `.commands(STRATEGY)`");
        let commands = self.commands.as_ref().ok_or_else(no_command)?;
        self.check_queries(server)?;

        let seed = scenario.seed.0;
        let mut draws = RandomStream::new(seed, "calls", 0);
        let usual = if server.is_some() { SERVER_CALLS } else { CALLS };
        let count = draw_number(self.count.as_ref().unwrap_or(&usual), CALLS_MAX, "calls", &mut draws)?;
        let clients = self.draw_clients(server.is_some(), &mut draws)?;
        let reads = read_kinds(scenario, node);
        // With the short limit, clients give up during faults, and their commands may take effect later.
        // The client of a server repeats no command, so it waits in vain for all of its limit.
        let timeouts = if server.is_some() { [1, 2] } else { [2, 16] };
        let within = scenario.raft.election_timeout.1.times(*draws.pick(&timeouts));
        let call = |client, operation| Call { client, within, wait: false, ..Call::of(operation) };

        let mut calls = DrawnCalls::default();
        let mut steps = Vec::new();
        for position in 0..count {
            let (operation, kind) = match &self.queries {
                Some(queries) if draws.one_in(3) => (calls.draw(queries, runner)?, *draws.pick(&reads)),
                _ => (calls.draw(commands, runner)?, None),
            };
            let client = clients.draw(position, count, &mut draws);
            steps.push(Step::Call(Call { kind, ..call(client, operation) }));
        }

        let mut earlier = Vec::new();
        if let Some(server) = server {
            replace_workload(scenario, seed, steps);
            for _ in 0..self.draw_log_length(scenario, &mut draws) {
                earlier.push(calls.draw(commands, runner)?);
            }

            let may_strand = self.count.is_none() && scope.allows_stranded_calls(scenario, server);
            if may_strand && draws.one_in(STRANDED_ONE_IN) {
                let client = scenario.callers().swap_remove(0);
                let mut stranded = Vec::new();
                for _ in 0..draws.between(*STRANDED.start(), *STRANDED.end()) {
                    stranded.push(call(client.clone(), calls.draw(commands, runner)?));
                }
                prepend_stranded_calls(scenario, server, stranded);
            }
        } else {
            calls.remember();
            spread(scenario, seed, steps);
            scenario.retry_after = Some(scenario.raft.election_timeout.0);
        }

        let more_events = (count + earlier.len() as u64) * EVENTS_PER_CALL * u64::from(scenario.nodes);
        scenario.events_max = scenario.events_max.map(|events| events + more_events);
        let callers = scenario.callers().into_iter().cycle();
        prepend_calls(scenario, callers.zip(earlier).map(|(client, it)| call(client, it)).collect());
        self.limit_late_calls(scenario, clients);
        Ok(())
    }

    fn draw_clients(&self, is_server: bool, draws: &mut RandomStream) -> Result<Clients, Reason> {
        let range = match &self.clients {
            Some(range) => range,
            None if is_server => &SERVER_CLIENTS,
            None if draws.one_in(CROWD_ONE_IN) => &CROWD,
            None => &FEW_CLIENTS,
        };
        if *range.start() == 0 {
            return Err("a run needs at least one client".into());
        }

        let count = draw_number(range, CLIENTS_MAX, "clients", draws)?;
        let takes_turns = count > *FEW_CLIENTS.end() && draws.coin();
        Ok(Clients { count, at_once: if takes_turns { draws.between(2, count / 2) } else { count } })
    }

    /// Returns the number of commands before the faults of a server's run.
    fn draw_log_length(&self, scenario: &Scenario, draws: &mut RandomStream) -> u64 {
        let may_be_long = self.count.is_none() && !scenario.program.while_forming;
        if may_be_long && draws.one_in(LONG_LOG_ONE_IN) {
            draws.between(*LONG_LOG.start(), *LONG_LOG.end())
        } else {
            0
        }
    }

    /// Drops most calls that are still queued at the healing, unless the test has asked for their number.
    fn limit_late_calls(&self, scenario: &mut Scenario, clients: Clients) {
        if let (None, End::Live(live)) = (&self.count, &mut scenario.end) {
            live.queued_calls_max = Some(u32::try_from(LATE_CALLS / clients.count).expect("it is small"));
        }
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

/// The clients of a run. If not all work at once, new ones take the places of the oldest as the run goes on.
#[derive(Clone, Copy)]
struct Clients {
    count: u64,
    at_once: u64,
}

impl Clients {
    /// Returns the client that makes the call at a `position` among `calls` calls.
    fn draw(self, position: u64, calls: u64, draws: &mut RandomStream) -> Name {
        let gone = position * (self.count - self.at_once + 1) / calls;
        format!("user{}", gone + draws.below(self.at_once)).parse().expect("this is a name")
    }
}

/// Draws the number of `things` in a run, unless its range is empty or goes beyond `limit`.
fn draw_number(
    range: &RangeInclusive<u64>,
    limit: u64,
    things: &str,
    draws: &mut RandomStream,
) -> Result<u64, Reason> {
    let (min, max) = range.clone().into_inner();
    if min > max || !(1..=limit).contains(&max) {
        let rule = format!("the maximum must be from 1 to {limit}, and at least the minimum");
        return Err(format!("{min} to {max} {things}: {rule}").into());
    }
    Ok(draws.between(min, max))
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
