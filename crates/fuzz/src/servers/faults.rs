//! The faults of a server's run, each with the step that ends it.

use super::Drawing;
use crate::random_node;
use crate::shares::{Percent, weighted};
use crate::swarm::faults::crash_at;
use seaworthy_node::ClientOperation;
use seaworthy_scenario::{
    Crash, CrashPoint, Cut, Ends, If, Isolate, KillAt, Nodes, OperationRef, Partition, Predicate,
    SingleLeader, SlowDisk, StallRandomly, Step, Target,
};
use sim_core::{InFlight, Latency, RandomStream, Ratio, Span};

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Kill,
    PowerLoss,
    Shutdown,
    Pause,
    Partition,
    SlowDisk,
}

impl Fault {
    const WEIGHTS: [(Self, u32); 6] = [
        (Self::Kill, 5),
        (Self::PowerLoss, 4),
        (Self::Shutdown, 1),
        (Self::Pause, 2),
        (Self::Partition, 4),
        (Self::SlowDisk, 1),
    ];

    /// Draws the kinds of one run.
    pub(super) fn draw_kinds(stream: &mut RandomStream, nodes: u16) -> Vec<Self> {
        let needs_peers = |kind| matches!(kind, Self::Pause | Self::Partition);
        let weights = Self::WEIGHTS
            .map(|(kind, weight)| (kind, if nodes == 1 && needs_peers(kind) { 0 } else { weight }));

        let count = *stream.pick(&[1, 1, 2, 2, 3]);
        (0..count).map(|_| weighted(stream, weights)).collect()
    }

    pub(super) const fn is_crash(self) -> bool {
        matches!(self, Self::Kill | Self::PowerLoss)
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
    const WEIGHTS: [(Self, u32); 3] = [(Self::InWrite, 3), (Self::OneNode, 3), (Self::AllNodes, 2)];
}

/// How a partition separates a node from the others.
#[derive(Clone, Copy)]
enum Separation {
    /// Clients still reach both sides.
    FromPeers,
    /// It can still send to the others.
    OneWay,
    /// Not even clients reach it.
    FromAll,
}

impl Separation {
    const WEIGHTS: [(Self, u32); 3] = [(Self::FromPeers, 6), (Self::OneWay, 1), (Self::FromAll, 1)];
}

impl Drawing<'_> {
    /// Adds drags, long stalls or neither. Both slow a server, and so hide the bugs that need many writes.
    pub(super) fn stalls(&mut self) {
        let sites = Ratio::from_percent(*self.stream.pick(&[3, 6, 12]));
        let long =
            StallRandomly::of(Target::All, sites, self.one_share_of_timeout(&[30, 100, 200].map(Percent)));
        let step = match weighted(&mut self.stream, Stalls::WEIGHTS) {
            Stalls::None => return,
            Stalls::Drags => StallRandomly {
                longest: Some(self.one_share_of_timeout(&[1, 3, 3, 6].map(Percent))),
                drag: true,
                ..long
            },
            Stalls::Long => long,
            Stalls::LongWithKills => {
                for at in self.moments(Percent(200)) {
                    self.timeline.at(at, Step::Restart(Nodes { nodes: Target::Crashed }));
                }
                StallRandomly { kills: Some(Ratio::from_percent(10)), ..long }
            }
        };
        self.timeline.at(Span::ZERO, Step::StallRandomly(step));
    }

    /// Cuts one node off while the others take many writes, in a fifth of the runs with peers. The node then
    /// has to catch up, perhaps from a snapshot. Returns when that absence ends.
    pub(super) fn absence(&mut self, stream: &mut RandomStream) -> Span {
        if self.scenario.nodes < 3 || !stream.one_in(5) {
            return Span::ZERO;
        }

        let node = Target::node(random_node(stream, self.scenario.nodes));
        let groups = vec![node.clone(), Target::AllBut(Box::new(node))];
        let begin = self.of_timeout(Percent::draw(stream, Percent(10)..=Percent(50)));
        let end = begin.plus(self.of_timeout(Percent::draw(stream, Percent(400)..=Percent(550))));
        self.timeline.at(begin, Step::Partition(Partition { groups, in_flight: InFlight::Drop }));
        self.timeline.at(end, Step::Heal);

        // Clients must not wait long for that node.
        let think = self.of_timeout(Percent(10));
        let give_up = self.of_timeout(Percent(50));
        if let Some(workload) = &mut self.scenario.workload {
            workload.think.1 = think;
            workload.timeout = give_up;
            workload.give_up = give_up;
        }
        end
    }

    /// Adds the faults of the run, but none before `first`.
    pub(super) fn add_faults(&mut self, first: Span) {
        let gap_max = *self.stream.pick(&[150, 300, 400].map(Percent));

        for at in self.moments(gap_max).into_iter().filter(|at| *at >= first) {
            match *self.stream.pick(&self.faults) {
                kind @ (Fault::Kill | Fault::PowerLoss) => self.crash(at, kind),
                Fault::Shutdown => {
                    let nodes = self.victim();
                    self.add(at, &nodes, Step::Shutdown(Nodes { nodes: nodes.clone() }));
                    self.restart_after(at, nodes);
                }

                Fault::Pause => self.pause(at),
                Fault::Partition => self.partition(at),
                Fault::SlowDisk => {
                    let node = self.any_node();
                    let end = at.plus(self.share_of_timeout(Percent(50)..=Percent(400)));
                    self.slow_disk(at, end, &node);
                }
            }
        }
    }

    /// Draws one node, or the leader if the client can name it.
    fn victim(&mut self) -> Target {
        let has_leader = self.scenario.nodes > 1 && self.server.offers(ClientOperation::Leader);
        if has_leader && self.stream.one_in(3) { Target::Leader } else { self.any_node() }
    }

    /// Adds a step. One about the leader runs only if there is a leader.
    fn add(&mut self, at: Span, victim: &Target, mut step: Step) {
        if *victim == Target::Leader {
            let that = Predicate::SingleLeader(SingleLeader::default());
            step = Step::If(If { that, then: vec![step], otherwise: Vec::new() });
        }
        self.timeline.at(at, step);
    }

    fn restart_after(&mut self, at: Span, victim: Target) {
        let nodes = if victim == Target::Leader { Target::Crashed } else { victim };
        let end = at.plus(self.one_share_of_timeout(&[5, 20, 50, 100, 300].map(Percent)));
        self.timeline.at(end, Step::Restart(Nodes { nodes }));
    }

    fn crash(&mut self, mut at: Span, kind: Fault) {
        let nodes = match weighted(&mut self.stream, CrashSite::WEIGHTS) {
            CrashSite::InWrite => {
                let node = self.any_node();
                return self.crash_in_write(at, kind, node);
            }
            CrashSite::OneNode => self.victim(),
            CrashSite::AllNodes => Target::All,
        };

        // A slow disk has more to lose.
        if kind == Fault::PowerLoss && nodes != Target::Leader && self.stream.coin() {
            let end = at.plus(self.share_of_timeout(Percent(20)..=Percent(80)));
            self.slow_disk(at, end, &nodes);
            at = end;
        }

        let step = if kind == Fault::Kill {
            Step::Kill(Nodes { nodes: nodes.clone() })
        } else {
            Step::Crash(Crash::of(nodes.clone()))
        };
        self.add(at, &nodes, step);
        self.restart_after(at, nodes);
    }

    /// Ends a node at one of its next file operations.
    pub(super) fn crash_in_write(&mut self, at: Span, kind: Fault, node: Target) {
        let most = *self.stream.pick(&[8, 40]);
        let coming = self.stream.between(1, most);
        let step = if kind == Fault::Kill {
            let when = *self.stream.pick(&[CrashPoint::Before, CrashPoint::After]);
            Step::KillAt(KillAt { node, operation: OperationRef::Coming(coming), when })
        } else {
            Step::CrashAt(crash_at(node, coming, &mut self.stream))
        };
        self.timeline.at(at, step);

        // This also starts a node whose operation came after the restart that was meant for it.
        self.restart_after(at.plus(self.of_timeout(Percent(50))), Target::Crashed);
    }

    fn pause(&mut self, at: Span) {
        let victim = self.victim();
        self.add(at, &victim, Step::Pause(Nodes { nodes: victim.clone() }));

        let nodes = if victim == Target::Leader { Target::All } else { victim };
        let end = at.plus(self.share_of_timeout(Percent(50)..=Percent(400)));
        self.timeline.at(end, Step::Resume(Nodes { nodes }));
    }

    fn partition(&mut self, at: Span) {
        let victim = self.victim();
        let nodes = victim.clone();
        let others = Target::AllBut(Box::new(victim.clone()));
        let in_flight = InFlight::Drop;
        let step = match weighted(&mut self.stream, Separation::WEIGHTS) {
            Separation::FromPeers => Step::Partition(Partition { groups: vec![nodes, others], in_flight }),
            Separation::OneWay => {
                Step::Cut(Cut { ends: Ends::OneWay { from: others, to: nodes }, in_flight })
            }
            Separation::FromAll => Step::Isolate(Isolate { nodes, in_flight }),
        };
        self.add(at, &victim, step);

        let end = at.plus(self.share_of_timeout(Percent(100)..=Percent(500)));
        self.timeline.at(end, Step::Heal);
    }

    fn slow_disk(&mut self, at: Span, end: Span, nodes: &Target) {
        let slow =
            Latency::Uniform(self.of_timeout(Percent(1)), self.one_share_of_timeout(&[10, 30].map(Percent)));
        for (at, write) in [(at, slow), (end, self.scenario.storage.write)] {
            let step = SlowDisk { nodes: nodes.clone(), write: Some(write), notice: None, bandwidth: None };
            self.timeline.at(at, Step::SlowDisk(step));
        }
    }
}
