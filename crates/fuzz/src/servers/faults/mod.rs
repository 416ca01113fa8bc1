//! The faults of a server's run, each with its own end, so that faults of different kinds can overlap.
//!
//! | module | faults |
//! |---|---|
//! | `processes.rs` | kills, power losses, shutdowns, pauses of nodes and clients, stalled threads |
//! | `network.rs` | partitions, bad links, reset connections |
//! | `disks.rs`, `damage.rs` | slow, full and failing disks; damaged and lost files |
//! | `clocks.rs` | jumps and drift |
//! | `openings.rs` | a long outage; an even split; a stalled leader; a slow watch |

mod clocks;
mod damage;
mod disks;
mod network;
mod openings;
mod processes;

pub(super) use network::end_of_partition;

use super::Drawing;
use crate::shares::{Percent, weighted};
use core::ops::RangeInclusive;
use seaworthy_scenario::{If, Predicate, SingleLeader, Step, Target};
use sim_core::Span;
use sim_core::order::sort;

/// One of this many runs with three or more voters has only [`Fault::Damage`]. The share is small because
/// these runs test no other fault, and damage files only with `--beyond-model`.
const DAMAGE_ONE_IN: u64 = 8;

/// One in this many faults lasts longer, so that other faults overlap it. More long faults would leave the
/// cluster less time to take writes.
const LONG_ONE_IN: u64 = 8;

/// How many times longer a long fault lasts. A higher factor would give more overlap, but fill most of a
/// usual run.
const LONG_FACTOR: u64 = 3;

/// A fault ends at most this long after the horizon. That leaves a late fault time to cause an election, and
/// bounds the cost of the run.
const OVERTIME: Percent = Percent(300);

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Kill,
    PowerLoss,
    Shutdown,
    Pause,
    PausedClient,
    Partition,
    BadLinks,
    Reset,
    SlowDisk,
    FullDisk,
    DiskError,
    Clock,
    Damage,
}

impl Fault {
    /// Crashes and partitions weigh most, because their effect depends on timing and shape, so they need many
    /// tries. Every other kind keeps enough weight to occur in a campaign of a few hundred runs.
    const WEIGHTS: [(Self, u32); 12] = [
        (Self::Kill, 13),
        (Self::PowerLoss, 11),
        (Self::Shutdown, 2),
        (Self::Pause, 4),
        (Self::PausedClient, 2),
        (Self::Partition, 9),
        (Self::BadLinks, 2),
        (Self::Reset, 2),
        (Self::SlowDisk, 2),
        (Self::FullDisk, 2),
        (Self::DiskError, 3),
        (Self::Clock, 2),
    ];

    pub(super) const fn is_crash(self) -> bool {
        matches!(self, Self::Kill | Self::PowerLoss)
    }
}

impl Drawing<'_> {
    /// Draws the kinds of fault of the run.
    pub(super) fn draw_kinds(&mut self) -> Vec<Fault> {
        // Other faults would keep the cluster from confining the damage, which waives most checks.
        if self.can_have(Fault::Damage) && !self.has_replacement() && self.stream.one_in(DAMAGE_ONE_IN) {
            return vec![Fault::Damage];
        }

        let count = *self.stream.pick(&[1, 1, 2, 2, 3]);
        (0..count).map(|_| self.draw_kind(Fault::WEIGHTS)).collect()
    }

    /// Draws one of these kinds that the cluster can have.
    pub(super) fn draw_kind<const N: usize>(&mut self, kinds: [(Fault, u32); N]) -> Fault {
        let weights = kinds.map(|(kind, weight)| (kind, if self.can_have(kind) { weight } else { 0 }));
        weighted(&mut self.stream, weights)
    }

    fn can_have(&self, kind: Fault) -> bool {
        match kind {
            Fault::Damage => self.victims.has_minority() && self.server.voters_hold_all_data(),
            Fault::Pause | Fault::Partition => self.scenario.nodes > 1,
            _ => true,
        }
    }

    /// Adds the faults of the run, but none before `first`.
    pub(super) fn add_faults(&mut self, first: Span) {
        let gap_max = *self.stream.pick(&[150, 300, 400].map(Percent));
        for at in self.times(first, gap_max) {
            self.add_any_fault(at);
        }
    }

    /// Adds a fault of one of the run's kinds.
    pub(super) fn add_any_fault(&mut self, at: Span) {
        let kind = *self.stream.pick(&self.faults);
        self.add_fault(at, kind);
    }

    pub(super) fn add_fault(&mut self, at: Span, kind: Fault) {
        match kind {
            Fault::Kill | Fault::PowerLoss => self.crash(at, kind),
            Fault::Shutdown => self.shutdown(at),
            Fault::Pause => self.pause(at),
            Fault::PausedClient => self.pause_client(at),
            Fault::Partition => self.partition(at),
            Fault::BadLinks => self.bad_links(at),
            Fault::Reset => self.reset_connections(at),
            Fault::SlowDisk => self.slow_or_hanging_disk(at),
            Fault::FullDisk => self.full_disk(at),
            Fault::DiskError => self.disk_error(at),
            Fault::Clock => self.wrong_clock(at),

            // This is a sequence, and a second one would undo the first.
            Fault::Damage if at < self.sequence_end => {}
            Fault::Damage => self.sequence_end = self.damage(at),
        }
    }

    /// Returns whether the run has damaged files, and so must have no other fault.
    pub(super) fn has_damage(&self) -> bool {
        self.faults.contains(&Fault::Damage)
    }

    /// Draws the end of a fault that usually has this length. In a long run, half of them grow with it.
    fn end_of(&mut self, at: Span, usual: RangeInclusive<Percent>) -> Span {
        if let Some(end) = self.fixed_end {
            return end;
        }

        let long = if self.stream.one_in(LONG_ONE_IN) { LONG_FACTOR } else { 1 };
        let stretch = if self.stream.coin() { self.stretch } else { 1 };
        let end = at.plus(self.share_of_timeout(usual).times(long * stretch));
        end.min(self.horizon.max(at).plus(self.of_timeout(OVERTIME)))
    }

    fn knows_leader(&self) -> bool {
        self.victims.voters.len() > 1 && self.server.names_leader()
    }

    /// Draws one node, or the leader if the client can name it.
    fn victim(&mut self) -> Target {
        if self.only.is_none() && self.knows_leader() && self.stream.one_in(3) {
            Target::Leader
        } else {
            self.any_node()
        }
    }

    /// Draws one node, or all in one of `count` cases.
    fn one_or_all(&mut self, count: u64) -> Target {
        if self.only.is_none() && self.stream.one_in(count) { self.victims.target() } else { self.any_node() }
    }

    /// Returns the numbers of the voters in a random order.
    pub(super) fn shuffled_voters(&mut self) -> Vec<u16> {
        let mut nodes = self.victims.voters.clone();
        self.stream.shuffle(&mut nodes);
        nodes
    }

    /// Adds a step. One about the leader runs only if there is a leader.
    fn add(&mut self, at: Span, victim: &Target, mut step: Step) {
        if *victim == Target::Leader {
            let that = Predicate::SingleLeader(SingleLeader::default());
            step = Step::If(If { that, then: vec![step], otherwise: Vec::new() });
        }
        self.timeline.at(at, step);
    }
}

/// Returns the target for these nodes, in its shortest form.
fn group(nodes: &[u16]) -> Target {
    let mut nodes = nodes.to_vec();
    sort(&mut nodes);
    if let [node] = nodes[..] { Target::node(node) } else { Target::nodes(nodes) }
}
