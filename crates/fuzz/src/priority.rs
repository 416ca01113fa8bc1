//! The strategy `priority`: each directed link is a causal chain with a priority, and a few links change
//! theirs during the run (after Ozkan et al., "Randomized testing of distributed systems with probabilistic
//! guarantees", OOPSLA 2018).
//!
//! There is no scheduler, so a priority is a class of latency. Each class is twice as slow as the one before,
//! so messages on a fast link arrive before those on a slow one. Each of the d - 1 change points moves one
//! link, or all links from or to a node, to another class. This is enough for bugs that need d messages in a
//! certain order.

use crate::swarm::{self, Features, MS, faults, interventions, work};
use crate::timeline::Timeline;
use crate::{random_node, stream_for};
use seaworthy_scenario::{LinkRule, Scenario, Step, Target};
use sim_core::{Latency, RandomStream, Ratio, Span};

/// Draws the scenario of a seed.
#[must_use]
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let features = Features::draw(seed).without_faults();
    let mut scenario = swarm::cluster(seed, nodes, features);
    let mut stream = stream_for(seed, "priority");
    let horizon = swarm::horizon(&mut stream, &scenario, 200..=1_000);
    let nodes = scenario.nodes;

    // Only the classes may reorder messages.
    scenario.network.loss = Ratio::ZERO;
    scenario.network.corrupt = Ratio::ZERO;
    scenario.network.reorder = Ratio::ZERO;

    // The slowest class is between barely noticeable and longer than an election timeout.
    let slowest = stream.between(3, 8);
    for from in 0..nodes {
        for to in (0..nodes).filter(|to| *to != from) {
            let rule = LinkRule::new(Target::node(from), Target::node(to));
            let latency = Some(class(&mut stream, slowest));
            scenario.network.links.push(LinkRule { latency, ..rule });
        }
    }

    let mut timeline = Timeline::default();
    let depth = *stream.pick(&[2, 3, 5]);
    for _ in 1..depth {
        let at = stream.span(MS(50), horizon);
        let from = random_node(&mut stream, nodes);
        let to = random_node(&mut stream, nodes);
        let latency = Some(class(&mut stream, slowest));
        let (from, to) = match stream.below(4) {
            0 => (Target::node(from), Target::All),
            1 => (Target::All, Target::node(to)),
            _ if from == to => continue,
            _ => (Target::node(from), Target::node(to)),
        };
        timeline.at(at, Step::SetLink(LinkRule { latency, ..LinkRule::new(from, to) }));
    }

    work::proposals(&mut timeline, &mut stream_for(seed, "proposals"), features, nodes, horizon);
    work::campaigns(&mut timeline, &mut stream_for(seed, "campaigns"), nodes, horizon);
    let mut timers = stream_for(seed, "timers");
    if timers.coin() {
        interventions::timers(&mut timeline, &mut timers, &scenario, horizon);
    }
    let mut crashes = stream_for(seed, "writes");
    if crashes.one_in(3) {
        faults::in_writes(&mut timeline, &mut crashes, nodes, horizon);
    }
    if features.reads {
        interventions::reads(&mut timeline, &mut stream_for(seed, "reads"), nodes, horizon);
    }
    swarm::changes(&mut timeline, seed, features, nodes, horizon);

    scenario.steps = timeline.steps(horizon);
    scenario
}

/// Draws a class up to the slowest. Latencies within a class differ little.
fn class(stream: &mut RandomStream, slowest: u64) -> Latency {
    let least = MS(1 << stream.between(0, slowest));
    Latency::Uniform(least, least.plus(Span::from_nanos(least.nanos() / 2)))
}
