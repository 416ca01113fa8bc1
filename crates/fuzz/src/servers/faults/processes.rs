//! Faults that stop, pause or slow the processes of nodes and clients.
//!
//! A *drag* is a short stall at every visit of a site. It widens a window of microseconds until a timer or a
//! crash can fall into it.

use super::Fault;
use crate::random_node;
use crate::servers::Drawing;
use crate::shares::{Percent, weighted};
use crate::swarm::faults::crash_at;
use seaworthy_scenario::{
    Client, Crash, CrashPoint, KillAt, Nodes, OperationRef, StallRandomly, Step, Target,
};
use sim_core::{Ratio, Span};

/// One of this many restarts has a slow disk. That exposes a half-started node to requests, but delays its
/// recovery.
const SLOW_START_ONE_IN: u64 = 4;

impl Fault {
    /// Returns the step of a kill or a power loss.
    pub(in crate::servers) const fn step(self, nodes: Target) -> Step {
        if matches!(self, Self::Kill) { Step::Kill(Nodes { nodes }) } else { Step::Crash(Crash::of(nodes)) }
    }
}

/// What happens to the threads of a server in one run.
#[derive(Clone, Copy)]
enum Stalls {
    None,
    Drags,
    Long,
    LongWithKills,
}

impl Stalls {
    /// Almost half of the weight goes to no stalls, because stalls hide the bugs that need many writes. Drags
    /// come next, because they widen many windows in one run.
    const WEIGHTS: [(Self, u32); 4] =
        [(Self::None, 9), (Self::Drags, 6), (Self::Long, 2), (Self::LongWithKills, 3)];
}

/// Where a crash hits.
#[derive(Clone, Copy)]
enum CrashSite {
    InWrite,
    OneNode,
    AllNodes,
}

impl CrashSite {
    /// The weights are nearly even. A crash of all nodes is a little rarer, because it stops all writes.
    const WEIGHTS: [(Self, u32); 3] = [(Self::InWrite, 3), (Self::OneNode, 3), (Self::AllNodes, 2)];
}

impl Drawing<'_> {
    /// Adds drags, long stalls or neither. Both slow a server, and so hide the bugs that need many writes.
    pub(in crate::servers) fn stalls(&mut self, first: Span) {
        let sites = Ratio::from_percent(*self.stream.pick(&[3, 6, 12]));
        let long = StallRandomly::of(
            self.victims.target(),
            sites,
            self.one_share_of_timeout(&[30, 100, 200].map(Percent)),
        );
        let step = match weighted(&mut self.stream, Stalls::WEIGHTS) {
            Stalls::None => return,
            Stalls::Drags => StallRandomly {
                longest: Some(self.one_share_of_timeout(&[1, 3, 3, 6].map(Percent))),
                drag: true,
                ..long
            },
            Stalls::Long => long,
            Stalls::LongWithKills if self.has_damage() => long,
            Stalls::LongWithKills => {
                for at in self.times(first, Percent(200)) {
                    self.timeline.at(at, Step::Restart(Nodes { nodes: Target::Crashed }));
                }
                StallRandomly { kills: Some(Ratio::from_percent(10)), ..long }
            }
        };
        self.timeline.at(first, Step::StallRandomly(step));
    }

    pub(super) fn shutdown(&mut self, at: Span) {
        let nodes = self.victim();
        self.add(at, &nodes, Step::Shutdown(Nodes { nodes: nodes.clone() }));
        self.restart_after(at, nodes);
    }

    fn restart_after(&mut self, at: Span, victim: Target) {
        let nodes = if victim == Target::Leader { Target::Crashed } else { victim };
        let down = *self.stream.pick(&[5, 20, 50, 100, 300].map(Percent));
        let end = self.end_of(at, down..=down);

        // Clients and peers then meet a node that listens, but has not finished its start.
        if nodes != Target::Crashed && self.stream.one_in(SLOW_START_ONE_IN) {
            let warm = self.end_of(end, Percent(200)..=Percent(500));
            self.slow_disk(end, warm, &nodes);
        }
        self.timeline.at(end, Step::Restart(Nodes { nodes }));
    }

    pub(super) fn crash(&mut self, mut at: Span, kind: Fault) {
        let nodes = match weighted(&mut self.stream, CrashSite::WEIGHTS) {
            CrashSite::InWrite => {
                let node = self.any_node();
                return self.crash_in_write(at, kind, node);
            }
            CrashSite::OneNode => self.victim(),
            CrashSite::AllNodes => self.only.clone().unwrap_or_else(|| self.victims.target()),
        };

        // A slow disk has more to lose.
        if kind == Fault::PowerLoss && nodes != Target::Leader && self.stream.coin() {
            let end = at.plus(self.share_of_timeout(Percent(20)..=Percent(80)));
            self.slow_disk(at, end, &nodes);
            at = end;
        }

        self.add(at, &nodes, kind.step(nodes.clone()));
        self.restart_after(at, nodes);
    }

    /// Ends a node at one of its next file operations, and starts it again.
    pub(in crate::servers) fn crash_in_write(&mut self, at: Span, kind: Fault, node: Target) {
        let step = self.armed_crash(kind, node, &[8, 40]);
        self.timeline.at(at, step);

        // This also starts a node whose operation came after the restart that was meant for it.
        self.restart_after(at.plus(self.of_timeout(Percent(50))), Target::Crashed);
    }

    /// Returns a crash within the next N file operations of a node, with N drawn from `bounds`.
    pub(in crate::servers) fn armed_crash(&mut self, kind: Fault, node: Target, bounds: &[u64]) -> Step {
        let most = *self.stream.pick(bounds);
        let coming = self.stream.between(1, most);
        if kind == Fault::Kill {
            let when = *self.stream.pick(&[CrashPoint::Before, CrashPoint::After]);
            Step::KillAt(KillAt { node, operation: OperationRef::Coming(coming), when, site: None })
        } else {
            Step::CrashAt(crash_at(node, coming, &mut self.stream))
        }
    }

    pub(super) fn pause(&mut self, at: Span) {
        let victim = self.victim();
        self.add(at, &victim, Step::Pause(Nodes { nodes: victim.clone() }));

        let nodes = if victim == Target::Leader { Target::All } else { victim };
        let end = self.end_of(at, Percent(50)..=Percent(400));
        self.timeline.at(end, Step::Resume(Nodes { nodes }));
    }

    /// Pauses a client, which then reads neither answers nor its watch.
    pub(super) fn pause_client(&mut self, at: Span) {
        let Some(workload) = &self.scenario.workload else { return };
        let nodes = Target::Client(Client::Number(random_node(&mut self.stream, workload.clients)));

        let end = self.end_of(at, Percent(50)..=Percent(500));
        self.timeline.at(at, Step::Pause(Nodes { nodes: nodes.clone() }));
        self.timeline.at(end, Step::Resume(Nodes { nodes }));
    }
}
