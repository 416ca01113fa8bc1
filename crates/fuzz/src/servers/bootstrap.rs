//! Faults during bootstrap: the first writes to each disk, the first election and the setup.

use super::Drawing;
use super::faults::Fault;
use crate::shares::Percent;
use crate::stream_for;
use crate::timeline::Timeline;
use core::mem::{replace, take};
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{ClientSet, Nodes, Step, Target};
use sim_core::Span;

/// One in this many start seeds gets faults during bootstrap. A larger share would test bootstrap better, but
/// delay the workload in more runs.
const BOOTSTRAP_ONE_IN: u64 = 10;

/// The period in which these faults begin. It is about as long as a first election takes.
const BOOTSTRAP: Percent = Percent(200);

/// Crashes and partitions weigh most, because they interrupt the first writes and the first election.
const WEIGHTS: [(Fault, u32); 9] = [
    (Fault::Kill, 4),
    (Fault::PowerLoss, 5),
    (Fault::Shutdown, 1),
    (Fault::Pause, 1),
    (Fault::Partition, 4),
    (Fault::BadLinks, 1),
    (Fault::Reset, 2),
    (Fault::FullDisk, 1),
    (Fault::DiskError, 1),
];

/// Returns whether the runs of a start seed get faults during bootstrap. A single node that never serves
/// would not show whether the simulator can run it. A node that bootstraps the cluster only at its first
/// start might never finish.
pub(super) fn is_drawn(start_seed: u64, nodes: u16, server: &ServerOffer) -> bool {
    nodes > 1 && !server.restarts_differently && stream_for(start_seed, "forming").one_in(BOOTSTRAP_ONE_IN)
}

impl Drawing<'_> {
    /// Draws the steps up to the first write. Only one node crashes or has a bad disk: if it never starts
    /// again, the others show that the simulator can run the server, and so the run has a verdict.
    pub(super) fn bootstrap(&mut self) -> Vec<Step> {
        let end = self.of_timeout(BOOTSTRAP);
        let timeline = take(&mut self.timeline);
        let horizon = replace(&mut self.horizon, end);
        let stretch = replace(&mut self.stretch, 1);
        self.only = Some(self.any_node());

        let mut at = Span::ZERO;
        for _ in 0..self.stream.between(1, 3) {
            let kind = self.draw_kind(WEIGHTS);
            self.add_fault(at, kind);
            at = self.stream.span(at, end);
        }

        self.only = None;
        self.stretch = stretch;
        self.horizon = horizon;
        let mut steps = Timeline::steps(replace(&mut self.timeline, timeline), Span::ZERO);
        steps.push(Step::Disarm(Nodes { nodes: Target::All }));
        steps.push(Step::Restart(Nodes { nodes: Target::Crashed }));
        steps.push(Step::StartClients(ClientSet::default()));
        steps
    }
}
