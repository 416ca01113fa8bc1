//! Builds the cluster of a scenario.

pub mod clients;
pub(crate) mod clocks;
pub mod disks;
pub(crate) mod keys;
mod kinds;
mod names;
mod past;

#[doc(hidden)]
pub use crate::compat::build::*;
pub use kinds::kinds;
pub use names::{
    Unavailable, abilities, implementation, injected_bug, mutation, named_implementation, node_of,
    unknown_name,
};

use crate::adapter::{
    Config, Configuration, ELECTION, NodeConfig, NodeId, NodeOptions, ServiceOptions, SharedModel, members,
    node_id,
};
use crate::idle::Trigger;
use crate::kind::{Kinds, NodeKind};
use crate::run_stats::{Disruptions, LinkTraffic};
use crate::{Cluster, DynObserver, Observers, RequestTracker, StatsCollector};
use clients::Clients;
use seaworthy_checker::cluster_state::Differences;
use seaworthy_checker::oracles::{Judge, MessageLimits, SendLimits};
use seaworthy_checker::record::{Directive, NodeRules};
use seaworthy_kv as kv;
use seaworthy_node::{BUILTIN, Convention, Difference, Feature};
use seaworthy_scenario::{Fate, Pin, RaftOptions, Scenario, Target};
use sim_core::{Fault, ProcessId, Settings, Simulation};

/// An injected bug, if there is one.
type OptionalBug = Option<names::Bug>;

/// Returns the configuration with one voter.
pub(crate) fn alone(voter: NodeId) -> Configuration {
    Configuration::new(&[voter], &[], &[], &[], false).expect("one voter is a configuration")
}

/// Returns the initial configuration.
pub(super) fn first_membership(scenario: &Scenario) -> Configuration {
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
    founders: &Configuration,
    options: &RaftOptions,
    bug: OptionalBug,
) -> NodeConfig {
    let raft =
        Config { id: node_id(node), membership: founders.clone(), options: node_options(options, bug) };
    NodeConfig { raft, service: service_options(options, bug) }
}

/// Returns how a node is checked.
pub(crate) fn rules(kind: &dyn NodeKind, raft: &RaftOptions, is_strict: bool) -> NodeRules {
    let node = kind.declaration();
    NodeRules {
        is_lenient: (!is_strict && node.name() != BUILTIN) || node.abilities().has_inferred_records,
        program: node.recognition().cloned(),
        unreported: kind.unreported().to_vec(),
        differences: Differences::of(|difference| node.differs(difference)),
        send_limits: node.has(Feature::FlowControl).then(|| SendLimits {
            messages: if node.has(Feature::InFlightMessages) {
                raft.in_flight_messages.into()
            } else {
                u64::MAX
            },
            bytes: raft.in_flight_bytes.filter(|_| node.has(Feature::InFlightBytes)).unwrap_or(u64::MAX),
            overdue: raft.election_timeout.1,
            message: node.has(Feature::Operations).then(|| MessageLimits {
                entries: if node.has(Feature::EntriesPerAppend) { raft.entries_per_append } else { u32::MAX },
                bytes: raft
                    .bytes_per_append
                    .filter(|_| node.has(Feature::BytesPerAppend))
                    .unwrap_or(u64::MAX),
                chunk: if node.has(Feature::SnapshotChunks) { raft.snapshot_chunk } else { u32::MAX },
            }),
        }),
    }
}

/// What a simulation is built for. This decides what it tracks, and changes no event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Executes only the steps of its scenario.
    Run,
    /// May be cloned, and asked for any predicate.
    Inspection,
    /// Executes steps that are not known yet.
    Recording,
}

/// Returns the simulation of a scenario, before any process starts.
pub fn cluster<'w>(
    scenario: &Scenario,
    kinds: &Kinds,
    seed: u64,
    observer: DynObserver<'w>,
    purpose: Purpose,
) -> Result<Cluster<'w>, Unavailable> {
    let mutation = mutation(scenario)?;
    let founders = first_membership(scenario);
    let (nodes, node_rules): (Vec<_>, Vec<_>) = ProcessId::all(scenario.nodes)
        .map(|node| {
            let kind = &kinds[node];
            let options = scenario.options_of(node.0);
            let config = node_config(node, &founders, &options, mutation);
            (kind.process(config, purpose == Purpose::Inspection), rules(kind, &options, scenario.strict))
        })
        .unzip();

    let clients = Clients::of(scenario);
    let mut configs = nodes;
    let own = Vec::from_iter(clients.configs(scenario));
    configs.extend(kinds.cluster.clients(scenario.nodes, &members(&founders), own));
    let bystanders = u16::try_from(configs.len()).unwrap_or(u16::MAX) - scenario.nodes;
    let settings = Settings { link: scenario.network.quality(), bystanders, ..Settings::default() };

    let tracks_servers = purpose == Purpose::Recording || clients::binds_an_answering_node(&scenario.steps);
    let mut requests = RequestTracker::new(scenario.nodes, tracks_servers);
    // A process after the clients of the scenario is the operator.
    requests.operator = (bystanders > clients.count()).then(|| ProcessId(scenario.nodes + clients.count()));
    let disks = (0..scenario.nodes).map(|node| scenario.storage.of(node));
    let mut stats = StatsCollector::new(disks.map(|disk| (disks::quality(&disk), disks::crash_mode(&disk))));
    stats.links =
        (purpose != Purpose::Run || LinkTraffic::is_needed_by(&scenario.steps)).then(LinkTraffic::default);
    let makes_calls = kinds.declarations().any(|node| node.abilities().makes_calls);
    stats.disruptions = makes_calls.then(|| Disruptions::new(scenario.nodes));
    stats.operator = requests.operator;
    stats.bootstraps = kinds.any_differs(Difference::Bootstraps);
    if kinds.any_differs(Difference::ConfigurationOnApply) {
        stats.expect_configurations_on_apply();
    }

    let idle = crate::IdleTracker::new(scenario, purpose != Purpose::Run);
    let observer = Observers { judge: Judge::new(scenario.nodes), requests, stats, idle, caller: observer };
    let mut sim = Simulation::new(&settings, configs, seed, observer);
    if let Some(replicas) = crate::user_code::replicas(scenario)? {
        *sim.notebook_mut() = SharedModel::with(Some(replicas));
    }

    sim.declare(Directive::Rules(node_rules).into());
    let initial = disks::initial(scenario);
    for node in ProcessId::all(scenario.nodes) {
        let disk = initial.iter().find(|(owner, _)| *owner == node).map(|(_, disk)| disk);
        disks::set_up(&mut sim, scenario, node, &kinds[node], disk, seed);
        clocks::set_up(&mut sim, scenario, node);
        if kinds[node].declaration().follows(Convention::OrderedTransport) {
            for to in ProcessId::all(scenario.nodes) {
                sim.keep_order(node, to);
            }
        }
    }

    for rule in &scenario.network.links {
        for (from, to) in links(scenario, &clients, &rule.from, &rule.to) {
            let quality = rule.over(sim.quality(from, to));
            sim.inject(&Fault::SetQuality { from, to, quality }).expect("the scenario was checked");
        }
    }

    for pin in &scenario.pins {
        let links = match pin {
            Pin::Message(pin) => links(scenario, &clients, &pin.from, &pin.to),
            Pin::ElectionTimeout(_) => Vec::new(),
        };
        set_pin(&mut sim, pin, &links);
    }
    Ok(sim)
}

/// A link: sender and receiver.
pub(crate) type Link = (ProcessId, ProcessId);

/// Returns the links of a link rule or a pin. Before the run, targets can only be numbers, `all` and clients.
fn links(scenario: &Scenario, clients: &Clients, from: &Target, to: &Target) -> Vec<Link> {
    let to = ends(scenario, clients, to);
    let pairs =
        ends(scenario, clients, from).into_iter().flat_map(|from| to.iter().map(move |to| (from, *to)));
    pairs.filter(|(from, to)| from != to).collect()
}

fn ends(scenario: &Scenario, clients: &Clients, target: &Target) -> Vec<ProcessId> {
    let all = || ProcessId::all(scenario.nodes);
    match target {
        Target::All => all().collect(),
        Target::AllBut(other) => {
            let excluded = ends(scenario, clients, other);
            all().filter(|node| !excluded.contains(node)).collect()
        }
        Target::Clients => clients.all().collect(),
        Target::Client(client) => clients.process(client).into_iter().collect(),
        Target::List(items) => items.iter().flat_map(|item| ends(scenario, clients, item)).collect(),
        target => {
            let numbers =
                target.literal().expect("the scenario was checked, which refuses other targets here");
            numbers.into_iter().map(ProcessId).collect()
        }
    }
}

/// Sets a pin. A pin for messages is set on each of `links`.
pub(crate) fn set_pin(sim: &mut Cluster<'_>, pin: &Pin, links: &[Link]) {
    match pin {
        Pin::ElectionTimeout(pin) => {
            sim.timer(ProcessId(pin.node), ELECTION).pin(pin.delays.iter().copied());
            sim.observer_mut().idle.wait_for(Trigger::PinnedTimeout(ProcessId(pin.node)));
        }
        Pin::Message(pin) => {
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

                sim.pin_message(pin);
                sim.observer_mut().idle.wait_for(Trigger::PinnedMessage(pin));
            }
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
