//! The strategy `race`: no faults, but messages overtake each other, and several nodes campaign at once.
//!
//! Faults slow a cluster down and hide races between healthy nodes. So links lose nothing and reorder 10 to
//! 70 % of their messages, and a third of the runs have slow disks. In half of the runs, most nodes get
//! almost the same first election timeouts.

use crate::stream_for;
use crate::swarm::{self, Features, MS, interventions, work};
use crate::timeline::Timeline;
use seaworthy_scenario::{Pin, Scenario, Step, TimeoutPin};
use sim_core::{Latency, RandomStream, Ratio, Span};

/// Draws the scenario of a seed.
#[must_use]
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let mut stream = stream_for(seed, "race");
    let mut features = Features::draw(seed).without_faults();
    // A snapshot that is overtaken by entries is a race too.
    features.snapshots |= stream.coin();
    let mut scenario = swarm::cluster(seed, nodes, features);
    let horizon = swarm::horizon(&mut stream, &scenario, 200..=1_000);

    let percent = |stream: &mut RandomStream, least, most| {
        Ratio::from_percent(u32::try_from(stream.between(least, most)).unwrap_or(0))
    };
    scenario.network.latency = Latency::Uniform(MS(1), MS(*stream.pick(&[5, 20, 60, 150])));
    scenario.network.loss = Ratio::ZERO;
    scenario.network.corrupt = Ratio::ZERO;
    scenario.network.reorder = percent(&mut stream, 10, 70);
    scenario.network.reorder_by = MS(stream.between(20, 400));
    scenario.network.fifo = false;
    scenario.network.duplicate = if stream.coin() { percent(&mut stream, 10, 50) } else { Ratio::ZERO };
    if stream.one_in(3) {
        scenario.storage.write = Latency::Uniform(Span::ZERO, MS(stream.between(5, 60)));
    }

    let mut timeline = Timeline::default();
    rivals(&mut timeline, &mut stream_for(seed, "rivals"), &scenario);
    work::campaigns(&mut timeline, &mut stream_for(seed, "campaigns"), scenario.nodes, horizon);
    work::proposals(&mut timeline, &mut stream_for(seed, "proposals"), features, scenario.nodes, horizon);
    if features.reads {
        interventions::reads(&mut timeline, &mut stream_for(seed, "reads"), scenario.nodes, horizon);
    }
    if features.applies {
        interventions::applies(&mut timeline, &mut stream_for(seed, "applies"), scenario.nodes, horizon);
    }
    swarm::changes(&mut timeline, seed, features, scenario.nodes, horizon);

    scenario.steps = timeline.steps(horizon);
    scenario
}

/// Gives some nodes almost the same first election timeouts.
fn rivals(timeline: &mut Timeline, stream: &mut RandomStream, scenario: &Scenario) {
    if stream.coin() {
        return;
    }
    let (shortest, longest) = scenario.raft.election_timeout;
    let delay = stream.span(shortest, longest);
    for node in 0..scenario.nodes {
        if !stream.one_in(3) {
            let delays = (0..stream.between(1, 3)).map(|_| delay.plus(MS(stream.below(3)))).collect();
            timeline.at(Span::ZERO, Step::Pin(Pin::ElectionTimeout(TimeoutPin { node, delays })));
        }
    }
}
