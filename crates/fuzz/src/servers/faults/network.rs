//! Partitions of every shape, bad links and reset connections.

use super::group;
use crate::servers::Drawing;
use crate::servers::steps::{partition_into, with_peers};
use crate::servers::victims::one_of;
use crate::shares::{Percent, weighted};
use seaworthy_scenario::{Cut, Ends, Held, HeldLinks, Hold, Isolate, LinkRule, Links, Nodes, Step, Target};
use sim_core::{Bandwidth, InFlight, Latency, RandomStream, Ratio, Span};

/// The most times that a link goes down in one fault. More flaps would hit more stages of a reconnection, but
/// each adds two steps to shrink.
const FLAPS_MAX: u64 = 6;

/// The links that a partition breaks. Clients reach all nodes, except in `Isolated`.
#[derive(Clone, Copy)]
enum Shape {
    /// Those between one node and its peers.
    OneNode,
    /// All of one node, also those to clients.
    Isolated,
    /// Those to one node, or those from it.
    OneWay,
    /// Those between the largest minority and the others.
    Halves,
    /// Those between two halves, which both still reach one node.
    Bridge,
    /// Those between distant nodes of a ring, so that each node reaches a majority of its own.
    Ring,
    /// One link, in one direction or both.
    Link,
    /// All between nodes.
    All,
    /// Those of one node, again and again.
    Flapping,
    /// Those of one node, which deliver all their messages at the end.
    Held,
}

impl Shape {
    /// Each shape with its weight, and the fewest nodes with which it differs from the others. The clean
    /// splits weigh most, because a majority keeps writing while clients still reach the stale side. One
    /// broken link changes little, and with all links broken nothing commits.
    const WEIGHTS: [(Self, u32, usize); 10] = [
        (Self::OneNode, 8, 2),
        (Self::Isolated, 2, 2),
        (Self::OneWay, 3, 2),
        (Self::Halves, 5, 4),
        (Self::Bridge, 3, 3),
        (Self::Ring, 3, 5),
        (Self::Link, 1, 3),
        (Self::All, 1, 3),
        (Self::Flapping, 2, 2),
        (Self::Held, 3, 2),
    ];
}

/// Returns the step that ends a `partition`, and leaves cut and held links as they are.
pub(in crate::servers) fn end_of_partition() -> Step {
    partition_into(vec![Target::All])
}

impl Drawing<'_> {
    /// Cuts one voter off while the others take many writes, in a fifth of the runs with peers. The node then
    /// has to catch up, perhaps from a snapshot. Returns when that absence ends.
    pub(in crate::servers) fn absence(&mut self, stream: &mut RandomStream) -> Span {
        if !self.victims.has_minority() || !stream.one_in(5) {
            return Span::ZERO;
        }

        let node = Target::node(one_of(&self.victims.voters, stream));
        let begin = self.of_timeout(Percent::draw(stream, Percent(10)..=Percent(50)));
        let end = begin.plus(self.of_timeout(Percent::draw(stream, Percent(400)..=Percent(550))));
        self.timeline.at(begin, partition_into(vec![node.clone(), Target::all_but(node)]));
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

    pub(super) fn partition(&mut self, at: Span) {
        let count = |shape| match shape {
            Shape::Halves | Shape::Bridge | Shape::Ring => self.victims.voters.len(),
            Shape::Link => self.victims.all.len(),
            _ => self.scenario.nodes.into(),
        };
        let shapes =
            Shape::WEIGHTS.map(|(shape, weight, min)| (shape, if count(shape) < min { 0 } else { weight }));
        let end = self.end_of(at, Percent(100)..=Percent(500));

        let mut nodes = self.victims.all.clone();
        self.stream.shuffle(&mut nodes);
        let voters = Vec::from_iter(nodes.iter().copied().filter(|node| self.victims.voters.contains(node)));
        let (half, rest) = voters.split_at(voters.len() / 2);

        match weighted(&mut self.stream, shapes) {
            Shape::OneNode => self.separate(at, end),
            Shape::Isolated => self.isolate(at, end),
            Shape::OneWay => self.cut_one_way(at, end),
            Shape::Halves => self.cut(at, end, Ends::Between(group(half), group(rest))),
            Shape::Bridge => self.cut(at, end, Ends::Between(group(half), group(&rest[1..]))),
            Shape::Ring => self.ring(at, end, &voters),
            Shape::Link => {
                let [from, to] = [nodes[0], nodes[1]].map(Target::node);
                let ends =
                    if self.stream.coin() { Ends::Between(from, to) } else { Ends::OneWay { from, to } };
                self.cut(at, end, ends);
            }
            Shape::All => self.cut(at, end, Ends::Between(self.victims.target(), Target::All)),
            Shape::Flapping => self.flap(at, end),
            Shape::Held => self.hold(at, end),
        }
    }

    pub(super) fn cut(&mut self, at: Span, end: Span, ends: Ends) {
        self.timeline.at(at, Step::Cut(Cut { ends: ends.clone(), in_flight: InFlight::Drop }));
        self.timeline.at(end, Step::Join(Links { ends }));
    }

    fn separate(&mut self, at: Span, end: Span) {
        let victim = self.victim();
        if victim != Target::Leader {
            return self.cut(at, end, with_peers(victim));
        }

        // By the end, another node leads.
        self.add(at, &victim, partition_into(vec![Target::Leader, Target::all_but(Target::Leader)]));
        self.timeline.at(end, end_of_partition());
    }

    fn isolate(&mut self, at: Span, end: Span) {
        let victim = self.victim();
        self.add(at, &victim, Step::Isolate(Isolate { nodes: victim.clone(), in_flight: InFlight::Drop }));

        let nodes = if victim == Target::Leader { Target::Isolated } else { victim };
        self.timeline.at(end, Step::Reconnect(Nodes { nodes }));
    }

    /// Draws the links from a node to its peers, or the other way.
    fn one_way(&mut self, node: &Target) -> [Target; 2] {
        let mut ends = [node.clone(), Target::all_but(node.clone())];
        self.stream.shuffle(&mut ends);
        ends
    }

    fn cut_one_way(&mut self, at: Span, end: Span) {
        let victim = self.victim();
        let [from, to] = self.one_way(&victim);
        let ends = Ends::OneWay { from, to };
        self.add(at, &victim, Step::Cut(Cut { ends: ends.clone(), in_flight: InFlight::Drop }));

        let ends = if victim == Target::Leader { Ends::Between(Target::All, Target::All) } else { ends };
        self.timeline.at(end, Step::Join(Links { ends }));
    }

    fn ring(&mut self, at: Span, end: Span, nodes: &[u16]) {
        let reach = (nodes.len() / 2).div_ceil(2);
        for (index, node) in nodes.iter().enumerate() {
            let last = (index + nodes.len() - reach).min(nodes.len());
            let distant = nodes.get(index + reach + 1..last).unwrap_or_default();
            if !distant.is_empty() {
                self.cut(at, end, Ends::Between(Target::node(*node), group(distant)));
            }
        }
    }

    fn flap(&mut self, mut at: Span, end: Span) {
        let ends = with_peers(self.any_node());
        for _ in 0..FLAPS_MAX {
            let back = at.plus(self.share_of_timeout(Percent(20)..=Percent(150)));
            self.cut(at, back, ends.clone());
            at = back.plus(self.share_of_timeout(Percent(10)..=Percent(60)));
            if at > end {
                return;
            }
        }
    }

    fn hold(&mut self, at: Span, end: Span) {
        let victim = self.victim();
        let links = if self.stream.coin() {
            Held::Of(victim.clone())
        } else {
            let [from, to] = self.one_way(&victim);
            Held::OneWay { from, to }
        };
        self.add(at, &victim, Step::Hold(Hold { links: links.clone(), capture: true }));

        let links = if victim == Target::Leader { Held::Of(Target::All) } else { links };
        self.timeline.at(end, Step::Release(HeldLinks { links }));
    }

    /// Makes links slow, lossy or narrow: those of a node in one direction, or all between nodes.
    pub(super) fn bad_links(&mut self, at: Span) {
        let node = self.one_or_all(4);
        let mut ends = [node, if self.scenario.nodes == 1 { Target::Clients } else { Target::All }];
        self.stream.shuffle(&mut ends);
        let [from, to] = ends;

        let mut bad = LinkRule::new(from, to);
        let mut good = bad.clone();
        match self.stream.below(3) {
            0 => {
                let longest = self.one_share_of_timeout(&[10, 40, 120].map(Percent));
                bad.latency = Some(Latency::Uniform(self.of_timeout(Percent(2)), longest));
                good.latency = Some(self.scenario.network.latency);
            }
            1 => {
                bad.loss = Some(Ratio::from_percent(*self.stream.pick(&[5, 20, 50])));
                good.loss = Some(Ratio::ZERO);
            }
            _ => {
                bad.bandwidth = Some(Bandwidth::per_second(*self.stream.pick(&[10_000, 100_000])));
                good.bandwidth = Some(Bandwidth::UNLIMITED);
            }
        }

        let end = self.end_of(at, Percent(100)..=Percent(500));
        self.timeline.at(at, Step::SetLink(bad));
        self.timeline.at(end, Step::SetLink(good));
    }

    /// Resets the connections of nodes with their peers or their clients, a few times in a row.
    pub(super) fn reset_connections(&mut self, mut at: Span) {
        let nodes = self.one_or_all(3);
        let has_peers = self.scenario.nodes > 1;
        let others = if has_peers && !self.stream.one_in(3) { Target::All } else { Target::Clients };
        let ends = Ends::Between(nodes, others);

        for _ in 0..self.stream.between(1, 4) {
            self.timeline.at(at, Step::ResetConnections(Links { ends: ends.clone() }));
            at = at.plus(self.share_of_timeout(Percent(1)..=Percent(40)));
        }
    }
}
