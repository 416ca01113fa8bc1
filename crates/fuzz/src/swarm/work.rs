//! Draws client workloads, proposals and elections.

use super::{Features, MS};
use crate::random_node;
use crate::timeline::Timeline;
use seaworthy_kv::{Mix, ReadMix, Workload};
use seaworthy_record::record::Role;
use seaworthy_scenario::{CountOf, If, Nodes, Predicate, Propose, RoleIs, Scenario, Step, Target};
use sim_core::{RandomStream, Span};

/// Draws few clients with few operations on few keys.
pub(crate) fn workload(stream: &mut RandomStream, scenario: &Scenario) -> Workload {
    let small = |stream: &mut RandomStream, most: u64| u32::try_from(stream.between(0, most)).unwrap_or(0);
    let mut mix = Mix {
        get: small(stream, 3),
        put: small(stream, 2) + 1,
        cas: small(stream, 2),
        append: small(stream, 2),
        delete: small(stream, 1),
        put_empty: 0,
    };
    mix.get += u32::from(stream.coin());

    let mut reads = ReadMix {
        log: small(stream, 1),
        read_index: small(stream, 2),
        lease: if scenario.raft.lease_reads { small(stream, 3) } else { 0 },
        follower: small(stream, 2),
        local: 0,
    };
    reads.log += u32::from(reads == ReadMix { log: 0, read_index: 0, lease: 0, follower: 0, local: 0 });

    let timeout = MS(stream.between(40, 200));
    Workload {
        clients: u16::try_from(stream.between(1, 3)).unwrap_or(1),
        operations: u32::try_from(stream.between(2, 10)).unwrap_or(2),
        keys: u32::try_from(stream.between(1, 2)).unwrap_or(1),
        mix,
        reads,
        think: (Span::ZERO, MS(*stream.pick(&[5, 50, 200]))),
        timeout,
        give_up: timeout.times(stream.between(2, 6)),
        start: MS(stream.between(0, 300)),
        ..Workload::default()
    }
}

/// Adds a step that runs if there is a leader.
pub(crate) fn on_leader(timeline: &mut Timeline, at: Span, step: Step) {
    timeline.at(at, if_led(vec![step]));
}

/// Returns steps that run if there is a leader.
pub(crate) fn if_led(then: Vec<Step>) -> Step {
    if_any(Target::Leader, 1, then)
}

/// Returns steps that run if the target has at least `at_least` nodes.
pub(crate) fn if_any(of: Target, at_least: u64, then: Vec<Step>) -> Step {
    let count = CountOf { of, at_least: Some(at_least), at_most: None, equals: None };
    Step::If(If { that: Predicate::Count(count), then, otherwise: Vec::new() })
}

/// Returns steps that run if the node is a follower.
pub(crate) fn if_follows(of: Target, then: Vec<Step>) -> Step {
    if_role(of, Role::Follower, then)
}

/// Returns steps that run if the node has a role.
pub(crate) fn if_role(of: Target, is: Role, then: Vec<Step>) -> Step {
    let that = Predicate::Role(RoleIs { of, is, term: None });
    Step::If(If { that, then, otherwise: Vec::new() })
}

/// Adds a step that runs if the node is a follower.
pub(crate) fn on_follower(timeline: &mut Timeline, at: Span, node: &Target, step: Step) {
    timeline.at(at, if_follows(node.clone(), vec![step]));
}

pub(crate) fn proposals(
    timeline: &mut Timeline,
    stream: &mut RandomStream,
    features: Features,
    nodes: u16,
    horizon: Span,
) {
    let least = if features.clients { 1 } else { 3 };
    for number in 1..=stream.between(least, 8) {
        let at = stream.span(MS(100), horizon);
        let command = format!("x{number}");

        if stream.one_in(4) {
            let node = random_node(stream, nodes);
            let propose = Propose { to: Target::node(node), ..Propose::to_leader(command) };
            timeline.at(at, if_any(Target::Up, 1, vec![Step::Propose(propose)]));
        } else {
            on_leader(timeline, at, Step::Propose(Propose::to_leader(command)));
        }
    }
}

/// Adds early elections, some of them two at a time, so that rivals compete in one term.
pub(crate) fn campaigns(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 8) {
        let at = stream.span(Span::ZERO, horizon);
        for _ in 0..stream.between(1, 2) {
            let node = Target::node(random_node(stream, nodes));
            on_follower(timeline, at, &node, Step::Campaign(node.clone()));
        }
    }
}

/// Adds snapshots, and enough commands at once that slow nodes need one.
pub(crate) fn snapshots(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for number in 1..=stream.between(1, 3) {
        let at = stream.span(MS(150), horizon);
        let count = u32::try_from(stream.between(2, 12)).unwrap_or(2);
        let many = Propose { count: Some(count), ..Propose::to_leader(format!("many{number}x")) };
        on_leader(timeline, at, Step::Propose(many));
        let node = Target::node(random_node(stream, nodes));
        let snapshot = Step::Snapshot(Nodes { nodes: node.clone() });
        on_follower(timeline, at.plus(MS(stream.between(1, 200))), &node, snapshot);
    }
}
