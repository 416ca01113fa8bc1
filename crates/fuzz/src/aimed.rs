//! The strategy `aimed`: few faults, each aimed at messages of one kind and one term (after Winter et al.,
//! "Randomized testing of Byzantine fault tolerant algorithms", OOPSLA 2023, which aims at rounds).
//!
//! A run has one to five pins. Each drops or delays such messages, for example all votes that node 1 sends in
//! term 2. Half of the runs also crash nodes at storage operations. Nothing else goes wrong, so the effects
//! come from these faults alone.

use crate::swarm::{self, Features, MS, faults, interventions, leads_again, work};
use crate::timeline::Timeline;
use crate::{random_node, stream_for};
use seaworthy_record::record::STANDARD_KINDS;
use seaworthy_scenario::{Fate, MessageKind, MessagePin, Pin, Scenario, Target};
use sim_core::{Latency, RandomStream, Ratio};

/// Draws the scenario of a seed.
#[must_use]
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let features = Features::draw(seed).without_faults();
    let mut scenario = swarm::cluster(seed, nodes, features);
    let mut stream = stream_for(seed, "aimed");
    let horizon = swarm::horizon(&mut stream, &scenario, 200..=1_000);
    let nodes = scenario.nodes;

    let network = &mut scenario.network;
    network.latency = Latency::Uniform(MS(1), MS(*stream.pick(&[3, 5, 10])));
    network.loss = Ratio::ZERO;
    network.corrupt = Ratio::ZERO;
    network.duplicate = Ratio::ZERO;
    network.reorder = Ratio::ZERO;

    for _ in 0..stream.between(1, 5) {
        let pin = pin(&mut stream, &scenario);
        scenario.pins.push(Pin::Message(pin));
    }

    let mut timeline = Timeline::default();
    work::proposals(&mut timeline, &mut stream_for(seed, "proposals"), features, nodes, horizon);
    work::campaigns(&mut timeline, &mut stream_for(seed, "campaigns"), nodes, horizon);
    let mut writes = stream_for(seed, "writes");
    if writes.coin() {
        faults::in_writes(&mut timeline, &mut writes, nodes, horizon);
    }
    if features.reads {
        interventions::reads(&mut timeline, &mut stream_for(seed, "reads"), nodes, horizon);
    }
    swarm::changes(&mut timeline, seed, features, nodes, horizon);
    leads_again::draw(&mut timeline, &mut stream_for(seed, "staged"), &scenario, horizon);

    scenario.steps = timeline.steps(horizon);
    scenario
}

/// The kinds of messages that decide elections and commits. AppendEntries and its response appear twice, so
/// that replication gets as many faults as votes and pre-votes together.
const DECISIVE: [u8; 8] = [0, 1, 2, 3, 2, 3, 4, 5];

/// Loses messages of one kind in one of the first terms, or delays them by about an election timeout.
fn pin(stream: &mut RandomStream, scenario: &Scenario) -> MessagePin {
    let nodes = scenario.nodes;
    let from = random_node(stream, nodes);
    let other = u16::try_from(stream.between(1, u64::from(nodes.max(2)) - 1)).unwrap_or(1);
    let (from, to) = match stream.below(4) {
        0 => (Target::node(from), Target::All),
        1 => (Target::All, Target::node(from)),
        _ if nodes < 2 => (Target::All, Target::All),
        _ => (Target::node(from), Target::node((from + other) % nodes)),
    };

    let any = u8::try_from(stream.index(STANDARD_KINDS)).unwrap_or(0);
    let kind = if !stream.one_in(4) { *stream.pick(&DECISIVE) } else { any };
    let kind = MessageKind::from_index(kind).expect("it is a place in the list of kinds");

    let (shortest, longest) = scenario.raft.election_timeout;
    let fate = match stream.below(3) {
        0 => Fate::Drop,
        1 => Fate::Latency(stream.span(MS(10), shortest)),
        _ => Fate::Latency(stream.span(shortest, longest.plus(longest))),
    };

    let term = Some(stream.between(1, 6));
    let nth = stream.coin().then(|| u32::try_from(stream.below(6)).unwrap_or(0));
    MessagePin { term, nth, ..MessagePin::new(from, to, kind, fate) }
}
