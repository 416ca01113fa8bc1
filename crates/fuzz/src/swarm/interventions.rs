//! Interventions: held, lost, duplicated and reordered messages, early and fixed timers, paused state
//! machines and clients, and clock jumps.

use super::{MS, work};
use crate::random_node;
use crate::timeline::Timeline;
use seaworthy_record::record::STANDARD_KINDS;
use seaworthy_scenario::{
    ClientSet, Compact, Deliver, DropAfter, Held, HeldLinks, Hold, HowMany, Jump, MessageKind, Nodes,
    Pending, Pin, Propose, Read, ReadKind, ReportUnreachable, Scenario, SetClock, Step, Target, Tick,
    TimeoutPin, TimerKind, Unpin,
};
use sim_core::{RandomStream, Span};

/// Changes messages in flight and the next ones from a node.
pub(crate) fn messages(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 6) {
        let at = stream.span(MS(50), horizon);
        let until = at.plus(MS(stream.between(10, 400)));

        let from = random_node(stream, nodes);
        let to = (from + 1 + random_node(stream, nodes.max(2) - 1)) % nodes;
        let kind = u8::try_from(stream.index(STANDARD_KINDS)).unwrap_or(0);
        let kind = if stream.coin() { None } else { MessageKind::from_index(kind) };
        let end =
            |stream: &mut RandomStream, node| if stream.coin() { None } else { Some(Target::node(node)) };
        let pending = Pending { from: end(stream, from), to: end(stream, to), kind };

        match stream.below(7) {
            0 | 1 if from != to => {
                let links = if stream.one_in(4) {
                    Held::Of(Target::node(from))
                } else {
                    Held::OneWay { from: Target::node(from), to: Target::node(to) }
                };
                timeline.at(at, Step::Hold(Hold { links: links.clone(), capture: stream.coin() }));
                if stream.coin() {
                    let Pending { from, to, kind } = pending;
                    timeline.at(until, Step::Deliver(Deliver { from, to, kind, count: HowMany::All }));
                }
                timeline.at(until, Step::Release(HeldLinks { links }));
            }
            2 => timeline.at(at, Step::DropPending(pending)),
            3 => timeline.at(at, Step::DuplicatePending(pending)),
            4 => timeline.at(at, Step::Shuffle(pending)),
            5 => timeline.at(at, Step::Heal),
            _ => {
                let count = u32::try_from(stream.between(0, 8)).unwrap_or(0);
                timeline.at(at, Step::DropAfter(DropAfter { from: Target::node(from), count }));
                timeline.at(until, Step::StopDropping(Nodes { nodes: Target::node(from) }));
            }
        }
    }
}

/// Reads without a client, which may fail.
pub(crate) fn reads(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 5) {
        let at = stream.span(MS(150), horizon);
        let kind = *stream.pick(&[ReadKind::ReadIndex, ReadKind::Lease, ReadKind::Follower, ReadKind::Local]);
        let node = random_node(stream, nodes);
        let read = Read { within: MS(stream.between(1, 60)), ..Read::at_leader(kind) };
        if stream.coin() {
            work::on_leader(timeline, at, Step::Read(read));
        } else {
            timeline.at(at, Step::Read(Read { at: Target::node(node), ..read }));
        }
    }
}

/// Fires timers early, gives several nodes the same timeouts, and reports nodes as unreachable to the leader.
pub(crate) fn timers(timeline: &mut Timeline, stream: &mut RandomStream, scenario: &Scenario, horizon: Span) {
    let nodes = scenario.nodes;
    let (min, max) = scenario.raft.election_timeout;

    for _ in 0..stream.between(1, 6) {
        let at = stream.span(MS(20), horizon);
        let node = random_node(stream, nodes);
        match stream.below(4) {
            0 => {
                let timer = *stream.pick(&[TimerKind::Election, TimerKind::Heartbeat]);
                timeline.at(at, Step::Tick(Tick { nodes: Target::node(node), timer }));
            }
            1 => {
                let delay = stream.span(min, max);
                for node in [node, random_node(stream, nodes)] {
                    let delays = vec![delay; 1 + stream.index(3)];
                    timeline.at(at, Step::Pin(Pin::ElectionTimeout(TimeoutPin { node, delays })));
                }
            }
            2 => timeline.at(at, Step::Unpin(Unpin { of: stream.coin().then(|| Target::node(node)) })),
            _ => {
                let report = ReportUnreachable { at: Target::Leader, of: Target::node(node) };
                work::on_leader(timeline, at, Step::ReportUnreachable(report));
            }
        }
    }
}

/// Pauses state machines for a while.
pub(crate) fn applies(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for number in 1..=stream.between(1, 3) {
        let at = stream.span(MS(100), horizon);
        let nodes = Nodes { nodes: Target::node(random_node(stream, nodes)) };
        timeline.at(at, Step::HoldApplies(nodes.clone()));
        work::on_leader(timeline, at, Step::Propose(Propose::to_leader(format!("held{number}"))));
        timeline.at(at.plus(MS(stream.between(10, 600))), Step::ReleaseApplies(nodes));
    }
}

/// Compacts logs as far as snapshots allow.
pub(crate) fn compactions(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 3) {
        let at = stream.span(MS(200), horizon);
        let keep = stream.between(0, 4);
        if stream.coin() {
            work::on_leader(timeline, at, Step::Compact(Compact { nodes: Target::Leader, keep }));
        } else {
            let node = Target::node(random_node(stream, nodes));
            work::on_follower(timeline, at, &node, Step::Compact(Compact { nodes: node.clone(), keep }));
        }
    }
}

/// Pauses clients for a while.
pub(crate) fn breaks(timeline: &mut Timeline, stream: &mut RandomStream, horizon: Span) {
    let at = stream.span(MS(100), horizon);
    let all = || ClientSet { clients: None };
    timeline.at(at, Step::StopClients(all()));
    timeline.at(at.plus(MS(stream.between(50, 500))), Step::StartClients(all()));
}

/// Makes clocks jump. Lease reads would not survive that.
pub(crate) fn jumps(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 3) {
        let at = stream.span(MS(50), horizon);
        let nodes = Target::node(random_node(stream, nodes));
        let jump = if stream.coin() {
            Jump::ahead(MS(stream.between(1, 60_000)))
        } else {
            Jump::back(MS(stream.between(1, 1_000)))
        };
        let set = SetClock { nodes, drift: None, periodic: None, step: Some(jump), wall: None };
        timeline.at(at, Step::SetClock(set));
    }
}
