//! Translates a scenario into what nodes, clients, disks, clocks and oracles are set up with.
//!
//! `build/` uses it before a run. The driver and the steps use it again when they change an option or replace
//! a disk, so it must not know them.
//!
//! To add a Raft option, add it to `config.rs` and its rule in `raft-node`, to `raft/` in
//! `seaworthy-scenario`, and to `node_options` here.

pub mod clients;
pub(crate) mod clocks;
pub mod disks;
pub(crate) mod keys;
mod past;
mod rules;

pub(crate) use rules::rules;

use crate::adapter::{Config, Configuration, ELECTION, NodeConfig, NodeOptions, ServiceOptions, node_id};
use crate::observers::Cluster;
use crate::observers::idle::Trigger;
use seaworthy_kv as kv;
use seaworthy_scenario::{Fate, Pin, RaftOptions, Scenario};
use sim_core::ProcessId;

/// An injected bug.
#[cfg(feature = "mutations")]
pub(crate) type Bug = crate::adapter::Mutation;
#[cfg(not(feature = "mutations"))]
pub(crate) type Bug = core::convert::Infallible;

/// An injected bug, if there is one.
pub(crate) type OptionalBug = Option<Bug>;

/// Returns the initial configuration.
pub(crate) fn first_membership(scenario: &Scenario) -> Configuration {
    let ids = |numbers: &[u16]| numbers.iter().map(|number| node_id(ProcessId(*number))).collect::<Vec<_>>();
    let all: Vec<u16> = (0..scenario.nodes).collect();
    let (voters, learners): (&[u16], &[u16]) = match &scenario.members {
        Some(members) => (&members.voters, &members.learners),
        None => (&all, &[]),
    };
    Configuration::new(&ids(voters), &[], &ids(learners), &[], false).expect("the scenario was checked")
}

/// Returns the options of the Raft node.
fn node_options(raft: &RaftOptions, mutation: OptionalBug) -> NodeOptions {
    #[cfg(not(feature = "mutations"))]
    let _: OptionalBug = mutation;
    NodeOptions {
        heartbeat_ns: raft.heartbeat.nanos(),
        election_timeout_ns: (raft.election_timeout.0.nanos(), raft.election_timeout.1.nanos()),
        noop_on_election: raft.noop_on_election,
        entries_per_append_max: raft.entries_per_append,
        bytes_per_append_max: raft.bytes_per_append.unwrap_or(0),
        in_flight_messages_max: raft.in_flight_messages,
        in_flight_bytes_max: raft.in_flight_bytes.unwrap_or(0),
        uncommitted_bytes_max: raft.uncommitted_bytes.unwrap_or(0),
        batch_delay_ns: raft.batch_delay.nanos(),
        snapshot_keep: raft.snapshot_keep,
        catch_up_keep: raft.catch_up_keep,
        unapplied_entries_max: raft.unapplied_entries.unwrap_or(0),
        reports_applied: true,
        snapshot_chunk_bytes: raft.snapshot_chunk,
        pre_vote: raft.pre_vote,
        check_quorum: raft.check_quorum,
        lease_reads: raft.lease_reads,
        clock_drift_max_ppm: raft.clock_drift_max.ppm(),
        forward_proposals: raft.forward_proposals,
        step_down_on_removal: raft.step_down_on_removal,
        priority: i64::from(raft.priority),
        apply_window: raft.apply_window.unwrap_or(0),
        #[cfg(feature = "mutations")]
        mutation: mutation.and_then(crate::adapter::Mutation::of_node),
        #[cfg(not(feature = "mutations"))]
        mutation: None,
    }
}

fn service_options(raft: &RaftOptions, mutation: OptionalBug) -> ServiceOptions {
    #[cfg(not(feature = "mutations"))]
    let _: OptionalBug = mutation;
    ServiceOptions {
        machine: machine_options(raft),
        snapshot_after: raft.snapshot_after,
        apply_delay: raft.apply_delay,
        #[cfg(feature = "mutations")]
        mutation: mutation.and_then(crate::adapter::Mutation::of_host),
    }
}

pub(crate) fn machine_options(raft: &RaftOptions) -> kv::Config {
    kv::Config::new(raft.sessions_max).expect("the scenario was checked")
}

/// Returns what a node starts with, besides its disk.
pub(crate) fn node_config(
    node: ProcessId,
    initial_members: &Configuration,
    options: &RaftOptions,
    bug: OptionalBug,
) -> NodeConfig {
    let raft = Config {
        id: node_id(node),
        membership: initial_members.clone(),
        options: node_options(options, bug),
    };
    NodeConfig { raft, service: service_options(options, bug) }
}

/// A link: sender and receiver.
pub(crate) type Link = (ProcessId, ProcessId);

/// Sets a pin. A pin for messages is set on each of `links`.
pub(crate) fn set_pin(sim: &mut Cluster<'_>, pin: &Pin, links: &[Link]) {
    match pin {
        Pin::ElectionTimeout(pin) => {
            sim.timer(ProcessId(pin.node), ELECTION).pin(pin.delays.iter().copied());
            sim.observer_mut().idle.wait_for(Trigger::PinnedTimeout(ProcessId(pin.node)));
        }
        Pin::Message(pin) => {
            let mut pins = Vec::new();
            for (from, to) in links.iter().copied() {
                let pin = sim_core::MessagePin {
                    from,
                    to,
                    kind: pin.kind.index(),
                    epoch: pin.term,
                    ordinal: pin.nth,
                    only_data: pin.with_entries,
                    fate: match pin.fate {
                        Fate::Latency(latency) => sim_core::Fate::Latency(latency),
                        Fate::Drop => sim_core::Fate::Drop,
                    },
                };

                pins.push(pin);
                sim.observer_mut().idle.wait_for(Trigger::PinnedMessage(pin));
            }
            sim.pin_messages(pins, pin.count);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{NodeOptions, RaftOptions, node_options};

    #[test]
    fn the_production_preset_of_scenarios_is_that_of_the_node() {
        assert_eq!(node_options(&RaftOptions::production(), None), NodeOptions::production());
    }
}
