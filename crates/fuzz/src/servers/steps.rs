//! Builds the steps that random runs and trials share.

use crate::shares::Percent;
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{
    Administer, Ends, Name, Partition, Predicate, Scenario, SingleLeader, Sleep, Step, Target, Until,
};
use sim_core::{InFlight, Span};

/// How long an administrative operation may take. That leaves time for an election. A longer wait for a stuck
/// membership change would delay all later steps.
const OPERATION_MAX: Percent = Percent(300);

/// A wait for a leader ends after this many of the longest election timeouts. That allows for a lease and a
/// split vote. Some faults prevent any election, so a longer wait would mostly cost heartbeats.
const LEADER_TIMEOUTS: u64 = 3;

pub(crate) fn name(text: &str) -> Name {
    text.parse().expect("that is a name")
}

/// Returns the time that most elections take. Some nodes first let the lease of their leader end.
pub(crate) const fn election_time(scenario: &Scenario) -> Span {
    scenario.raft.election_timeout.1.times(2).plus(Percent(50).of_timeout(scenario))
}

/// Returns the step that waits for a leader `among` some nodes, and binds it. If the client cannot name the
/// leader, or none is elected, the step only lets time pass.
pub(crate) fn await_leader(
    among: Target,
    bind: Option<Name>,
    server: &ServerOffer,
    scenario: &Scenario,
) -> Step {
    if !server.names_leader() {
        return Step::Sleep(Sleep::For(election_time(scenario)));
    }

    try_leader(among, bind, scenario.raft.election_timeout.1.times(LEADER_TIMEOUTS))
}

/// Returns the step that waits at most this long for a leader `among` some nodes, and binds it.
pub(crate) fn try_leader(among: Target, bind: Option<Name>, within: Span) -> Step {
    let that = Predicate::SingleLeader(SingleLeader { among: Some(among), ..SingleLeader::default() });
    Step::TryUntil(Until { that, within, bind })
}

/// Returns the administrative operations that leave the members as they are.
pub(crate) fn plain_operations(server: &ServerOffer) -> Vec<&str> {
    server
        .administration
        .iter()
        .map(String::as_str)
        .filter(|name| !ServerOffer::MEMBERSHIP.contains(name))
        .collect()
}

/// Returns the step that begins an operation. It waits for the end only if the operation changes the members.
pub(crate) fn administer(name: &str, node: Target, scenario: &Scenario) -> Step {
    let operation = name.parse().expect("the names of operations are checked when a client connects");
    let within = OPERATION_MAX.of_timeout(scenario);
    Step::Administer(Administer {
        operation,
        node,
        within,
        wait: ServerOffer::MEMBERSHIP.contains(&name),
        may_fail: true,
    })
}

/// Returns the step that lets messages pass only within each group, and among the other nodes.
pub(crate) const fn partition_into(groups: Vec<Target>) -> Step {
    Step::Partition(Partition { groups, in_flight: InFlight::Drop })
}

/// Returns the links between a node and its peers, without those to the clients.
pub(crate) fn with_peers(node: Target) -> Ends {
    Ends::Between(node.clone(), Target::all_but(node))
}
