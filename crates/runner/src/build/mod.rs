//! Builds the cluster of a scenario.
//!
//! `names.rs` looks up its implementation and its injected bug. `kinds.rs` then chooses, once for the run,
//! what runs on each node and how the cluster is seen: from `inside.rs`, or as a `program.rs` says.
//! [`cluster`] makes the simulation from that.

mod inside;
mod kinds;
mod names;
mod program;
mod test_code;

pub use crate::setup::{clients, disks};
pub use crate::unavailable::Unavailable;
pub use inside::Inside;
pub use kinds::kinds;
pub use names::{
    abilities, implementation, injected_bug, mutation, named_implementation, node_of, unknown_name,
};
pub use program::{Choices, ForeignProgram, InvalidTiming, implementation_of, own_timing};

use crate::adapter::program::{Allowance, EventMeter, Notebook};
use crate::adapter::{SharedModel, members};
use crate::driver::Kinds;
use crate::observers::caller::DynObserver;
use crate::observers::idle::IdleTracker;
use crate::observers::requests::RequestTracker;
use crate::observers::stats::{Disruptions, LinkTraffic, MessageMeter, PrintedLines, StatsCollector};
use crate::observers::{Cluster, Observers};
use crate::setup::{Link, clocks, first_membership, node_config, rules, set_pin};
use clients::Clients;
use seaworthy_checker::oracles::Judge;
use seaworthy_node::{Convention, Difference};
use seaworthy_record::record::Directive;
use seaworthy_scenario::{Pin, Scenario, Target};
use sim_core::{Fault, ProcessId, Settings, Simulation, Span};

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
    let seed = kinds.start_seed(seed);
    let initial_members = first_membership(scenario);
    let (nodes, node_rules): (Vec<_>, Vec<_>) = ProcessId::all(scenario.nodes)
        .map(|node| {
            let kind = &kinds[node];
            let options = scenario.options_of(node.0);
            let config = node_config(node, &initial_members, &options, kinds.bug);
            (kind.process(config, purpose == Purpose::Inspection), rules(scenario, node, kind, &options))
        })
        .unzip();

    let clients = Clients::of(scenario);
    let mut configs = nodes;
    let own = Vec::from_iter(clients.configs(scenario));
    configs.extend(kinds.cluster.clients(scenario.nodes, &members(&initial_members), own));
    let bystanders = u16::try_from(configs.len()).unwrap_or(u16::MAX) - scenario.nodes;
    let settings = Settings { link: scenario.network.quality(), bystanders, ..Settings::default() };

    let tracks_servers = purpose == Purpose::Recording || clients::binds_an_answering_node(&scenario.steps);
    let mut requests = RequestTracker::new(scenario.nodes, tracks_servers);
    // A process after the clients of the scenario is the admin client.
    requests.admin_client =
        (bystanders > clients.count()).then(|| ProcessId(scenario.nodes + clients.count()));
    let disks = (0..scenario.nodes).map(|node| scenario.storage.of(node));
    let mut stats = StatsCollector::new(disks.map(|disk| (disks::quality(&disk), disks::crash_mode(&disk))));
    stats.links =
        (purpose != Purpose::Run || LinkTraffic::is_needed_by(&scenario.steps)).then(LinkTraffic::default);
    let prints = kinds.declarations().any(|node| node.abilities().can_stall);
    let keeps_lines = prints && (purpose != Purpose::Run || scenario.has_step(&PrintedLines::are_needed_by));
    stats.lines = PrintedLines::new(scenario.nodes, keeps_lines);
    let makes_calls = kinds.declarations().any(|node| node.abilities().makes_calls);
    stats.disruptions = makes_calls.then(|| Disruptions::new(scenario.nodes));
    stats.admin_client = requests.admin_client;
    stats.server = requests.admin_client.map(|_| Box::new(seaworthy_outcome::ServerObserver::new(scenario)));
    let allowance = stats.server.is_some().then(|| message_allowance(scenario, kinds));
    stats.messages = allowance.map(|allowance| Box::new(MessageMeter::new(scenario.nodes, allowance)));
    stats.bootstraps = kinds.any_differs(Difference::Bootstraps);
    if kinds.any_differs(Difference::ConfigurationOnApply) {
        stats.expect_configurations_on_apply();
    }

    let idle = IdleTracker::new(scenario, purpose != Purpose::Run);
    let observer = Observers { judge: Judge::new(scenario.nodes), requests, stats, idle, caller: observer };
    let mut sim = Simulation::new(&settings, configs, seed, observer);
    if let Some(allowance) = allowance {
        let for_events = allowance.for_events(scenario.nodes, value_size(scenario));
        let own_messages = crate::Limits::chosen_by(scenario).is_none().then_some(allowance);
        *sim.notebook_mut::<Notebook>().page_mut() = EventMeter::new(for_events, own_messages);
    }
    if let Some(replicas) = test_code::replicas(scenario)? {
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

/// Returns how many messages two processes of a server's run may exchange.
fn message_allowance(scenario: &Scenario, kinds: &Kinds) -> Allowance {
    let heartbeats = kinds.declarations().filter_map(|node| Some(node.fixed_timing()?.0));
    Allowance::of_messages(Span::from_nanos(heartbeats.min().unwrap_or(0)), value_size(scenario))
}

fn value_size(scenario: &Scenario) -> u32 {
    scenario.workload.as_ref().map_or(0, |workload| workload.server.value_size)
}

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
