//! The strategy `swarm`: draws cluster, options, configuration, network, disks, clocks, clients, faults and
//! proposals. Most other strategies begin with its [`cluster`].
//!
//! This is swarm testing: each run leaves out a random part of the features (Groce et al., "Swarm testing",
//! ISSTA 2012), because faults that all come at once hide each other's effects. There are many short runs
//! with few commands instead of a few long ones. Many faults hit the leader, because Raft bugs cluster around
//! leader changes. A correct node survives all of it. One scenario in fifty has faults outside Raft's model
//! (disks that ignore syncs or are wiped), and the runner then waives the properties that they break.
//!
//! Each purpose has its own random stream, so a new draw does not change the others.

mod disks;
mod environment;
pub(crate) mod faults;
pub(crate) mod interventions;
pub(crate) mod leads_again;
pub(crate) mod members;
pub(crate) mod options;
pub(crate) mod service;
pub(crate) mod work;

use crate::shares::weighted;
use crate::stream_for;
use crate::timeline::Timeline;
use core::ops::RangeInclusive;
use seaworthy_scenario::{Connectivity, Core, End, Live, Quorum, Scenario};
use sim_core::{RandomStream, Span};

pub(crate) const MS: fn(u64) -> Span = Span::from_millis;

/// The numbers of nodes, each with its share of the runs in percent. Three nodes are the cheapest cluster
/// that survives a crash, and some bugs need five. The other sizes cover the edge cases of quorums.
const SIZES: [(u16, u32); 6] = [(1, 1), (2, 3), (3, 54), (4, 6), (5, 33), (7, 3)];

/// The features of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Features {
    /// Clients with a workload.
    pub(crate) clients: bool,
    /// Configuration changes.
    pub(crate) members: bool,
    /// Snapshots and short logs.
    pub(crate) snapshots: bool,
    /// Options that differ between nodes.
    pub(crate) mixed: bool,
    /// Leadership transfers, and followers that forget their leader.
    pub(crate) transfers: bool,
    /// Disks that are slow, stall, report late, or keep part of unsynced writes after a crash.
    pub(crate) disks: bool,
    /// Clocks that drift or jump.
    pub(crate) clocks: bool,
    /// Held, lost, duplicated and reordered messages.
    pub(crate) messages: bool,
    /// Reads without a client.
    pub(crate) reads: bool,
    /// Timers that fire early or have fixed timeouts.
    pub(crate) timers: bool,
    /// State machines that pause.
    pub(crate) applies: bool,
    /// Links and disks that differ from the others.
    pub(crate) uneven: bool,
    /// Failed writes and full disks.
    pub(crate) failing: bool,
    /// Corruption on a minority of the disks.
    pub(crate) rotting: bool,
    /// Disks that ignore syncs or are wiped, which breaks Raft's fault model.
    pub(crate) data_loss: bool,
}

impl Features {
    pub(crate) fn draw(seed: u64) -> Self {
        let mut stream = stream_for(seed, "features");
        Self {
            clients: stream.one_in(2),
            members: stream.one_in(3),
            snapshots: stream.one_in(3),
            mixed: stream.one_in(4),
            transfers: stream.one_in(4),
            disks: stream.one_in(2),
            clocks: stream.one_in(4),
            messages: stream.one_in(4),
            reads: stream.one_in(4),
            timers: stream.one_in(5),
            applies: stream.one_in(8),
            uneven: stream.one_in(4),
            failing: stream.one_in(6),
            rotting: stream.one_in(8),
            data_loss: stream.one_in(50),
        }
    }

    /// Returns the features without disk and clock faults and without interventions.
    pub(crate) const fn without_faults(self) -> Self {
        let none = false;
        Self {
            clocks: none,
            messages: none,
            timers: none,
            failing: none,
            rotting: none,
            data_loss: none,
            ..self
        }
    }
}

/// Draws a cluster with its options, links, disks, clocks, clients and configuration. It has no steps yet.
pub(crate) fn cluster(seed: u64, nodes: Option<u16>, features: Features) -> Scenario {
    let mut size = stream_for(seed, "size");
    let nodes = nodes.unwrap_or_else(|| weighted(&mut size, SIZES));
    let mut scenario = Scenario::new("fuzz", nodes);
    scenario.seed = seaworthy_scenario::Seed(seed);

    options::draw(&mut stream_for(seed, "options"), features, &mut scenario);
    environment::draw(&mut stream_for(seed, "world"), features, &mut scenario);
    if features.uneven {
        environment::uneven(&mut stream_for(seed, "uneven"), features, &mut scenario);
    }
    if features.clients {
        scenario.workload = Some(work::workload(&mut stream_for(seed, "clients"), &scenario));
    }
    if features.members {
        scenario.members = members::initial(&mut stream_for(seed, "initial"), nodes);
    }

    scenario.end = end(&mut stream_for(seed, "end"), &scenario);
    service::draw(&mut stream_for(seed, "service"), &mut scenario);
    scenario
}

/// Draws the length of the run: mostly short, sometimes long.
pub(crate) fn horizon(stream: &mut RandomStream, scenario: &Scenario, short_ms: RangeInclusive<u64>) -> Span {
    let storm =
        MS(if stream.one_in(50) { 8_000 } else { stream.between(*short_ms.start(), *short_ms.end()) });
    // With long election timeouts, the first election must fit in.
    storm.plus(scenario.raft.election_timeout.1)
}

/// Draws the scenario of a seed.
#[must_use]
pub(crate) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let features = Features::draw(seed);
    let stream_for = |name: &str| stream_for(seed, name);
    let mut stream = stream_for("swarm");
    let mut scenario = cluster(seed, nodes, features);
    let nodes = scenario.nodes;
    let horizon = horizon(&mut stream, &scenario, 500..=1_600);

    let mut timeline = Timeline::default();
    faults::plan(&mut timeline, &mut stream_for("faults"), features, &scenario, horizon);
    if stream.coin() {
        faults::storm(&mut timeline, &mut stream_for("storm"), features, nodes, horizon);
    }
    if features.disks && stream.coin() {
        faults::in_writes(&mut timeline, &mut stream_for("writes"), nodes, horizon);
    }

    if !features.clients || !stream.one_in(3) {
        work::proposals(&mut timeline, &mut stream_for("proposals"), features, nodes, horizon);
    }
    if stream.coin() {
        work::campaigns(&mut timeline, &mut stream_for("campaigns"), nodes, horizon);
    }
    changes(&mut timeline, seed, features, nodes, horizon);
    intervene(&mut timeline, stream_for, features, &scenario, horizon);
    leads_again::draw(&mut timeline, &mut stream_for("staged"), &scenario, horizon);

    scenario.steps = timeline.steps(horizon);
    scenario
}

/// Adds membership changes, leader changes and snapshots. None of them is a fault.
pub(crate) fn changes(timeline: &mut Timeline, seed: u64, features: Features, nodes: u16, horizon: Span) {
    if features.members {
        members::changes(timeline, &mut stream_for(seed, "changes"), nodes, horizon);
    }
    if features.transfers {
        members::transfers(timeline, &mut stream_for(seed, "transfers"), nodes, horizon);
    }
    if features.snapshots {
        work::snapshots(timeline, &mut stream_for(seed, "snapshots"), nodes, horizon);
    }
}

/// Adds disk faults and interventions, each from its own stream.
fn intervene(
    timeline: &mut Timeline,
    stream_for: impl Fn(&str) -> RandomStream,
    features: Features,
    scenario: &Scenario,
    horizon: Span,
) {
    let nodes = scenario.nodes;
    if features.failing {
        disks::failing(timeline, &mut stream_for("failing"), nodes, horizon);
    }
    if features.rotting {
        disks::rotting(timeline, &mut stream_for("rotting"), nodes, horizon);
    }
    if features.data_loss {
        disks::data_loss(timeline, &mut stream_for("faithless"), nodes, horizon);
    }
    let mut shutdowns = stream_for("shutdowns");
    if shutdowns.one_in(8) {
        disks::shutdowns(timeline, &mut shutdowns, nodes, horizon);
    }

    if features.messages {
        interventions::messages(timeline, &mut stream_for("messages"), nodes, horizon);
    }
    if features.reads {
        interventions::reads(timeline, &mut stream_for("reads"), nodes, horizon);
    }
    if features.timers {
        interventions::timers(timeline, &mut stream_for("timers"), scenario, horizon);
    }
    if features.applies {
        interventions::applies(timeline, &mut stream_for("applies"), nodes, horizon);
    }
    if features.snapshots {
        interventions::compactions(timeline, &mut stream_for("compactions"), nodes, horizon);
    }

    let mut breaks = stream_for("breaks");
    if features.clients && breaks.one_in(4) {
        interventions::breaks(timeline, &mut breaks, horizon);
    }
    let mut jumps = stream_for("jumps");
    if features.clocks && !scenario.raft.lease_reads && jumps.coin() {
        interventions::jumps(timeline, &mut jumps, nodes, horizon);
    }
}

fn end(stream: &mut RandomStream, scenario: &Scenario) -> End {
    let connectivity = *stream.pick(&[
        Connectivity::Full,
        Connectivity::Bridge,
        Connectivity::Chain,
        Connectivity::Ring,
        Connectivity::OneWayExtras,
    ]);
    let core = if stream.coin() { Core::All } else { Core::Quorum(Quorum { connectivity }) };
    // Within the longest election timeout every timer has fired. A few runs wait longer, for slower trouble.
    let longest = (0..scenario.nodes).map(|node| scenario.options_of(node).election_timeout.1).max();
    let stable_for = if longest.is_some() && !stream.one_in(8) { longest } else { None };
    End::Live(Live { core, stable_for, ..Live::default() })
}

#[cfg(test)]
mod tests;
