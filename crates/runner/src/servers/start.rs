//! Starts a cluster of servers, and waits until it serves.

use super::{Outage, Service};
use crate::adapter::program::Standing;
use crate::adapter::{self, Request};
use crate::build::disks;
use crate::{Driver, Halt, all_nodes};
use seaworthy_checker::violation::Facts;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Ratio, Span};

impl Driver<'_> {
    /// Starts the clients and the founders, waits for a first write, and starts the workload.
    pub(crate) fn boot_servers(&mut self) -> Result<(), Halt> {
        let founders = adapter::members(&self.founders());
        let standing = |node| if founders.contains(node) { Standing::Member } else { Standing::Spare };
        self.knowledge().standings = all_nodes(&self.sim).map(standing).collect();

        for process in ProcessId::all(self.sim.count()).skip(self.scenario.nodes.into()) {
            self.inject(&Fault::Restart { process })?;
        }
        let mut starting = self.knowledge().serving();
        starting.retain(|node| !self.scenario.down.contains(&node.0));
        let interval = self.server().server.start_interval;
        for process in starting.iter().copied() {
            self.inject(&Fault::Restart { process })?;
            if interval > Span::ZERO {
                self.advance(interval)?;
            }
        }
        self.check()?;

        if starting.len() * 2 > founders.voters.len() {
            let must_serve = starting.len() == founders.voters.len() && self.begins_healthy();
            self.await_first_write(starting, must_serve)?;
        }
        for client in self.memory.clients.workers() {
            self.request(client, Request::Start);
        }
        self.check()
    }

    /// Forgets that a server has led. Returns whether it may start: one without a cluster needs a `join`.
    pub(crate) fn prepare_start(&mut self, node: ProcessId) -> bool {
        let known = self.knowledge();
        known.leaders.retain(|leader| *leader != node);
        known.standings[node.index()] != Standing::Spare
    }

    fn await_first_write(&mut self, nodes: Vec<ProcessId>, must_serve: bool) -> Result<(), Halt> {
        let within = self.patience();
        let mut service = Service::new(self, nodes, within);
        match service.await_write().and_then(|probe| service.await_nodes(&probe)) {
            Ok(()) => self.annotate(MarkKind::Check, "waited until the cluster serves"),
            Err(Outage::Halted(halt)) => return Err(halt),
            Err(Outage::Unserved { node, error }) if must_serve => {
                return Err(self.failed_at("", node, Facts::NoFirstWrite { within, error }));
            }
            Err(Outage::Unserved { .. }) => {
                self.annotate(MarkKind::Action, "the cluster does not serve with its initial faults");
            }
        }
        Ok(())
    }

    /// Returns whether the links and disks are good enough from the start that the cluster must serve.
    fn begins_healthy(&self) -> bool {
        let delay_max = Span::from_nanos(self.server().server.timing.1.min_ns / 10);
        let link = self.scenario.network.quality();
        let has_good_disk = |node| {
            let disk = self.scenario.storage.of(node);
            disk.capacity.is_none() && disks::quality(&disk).write.longest() <= delay_max
        };

        link.loss == Ratio::ZERO
            && link.corrupt == Ratio::ZERO
            && link.bandwidth == sim_core::Bandwidth::UNLIMITED
            && link.latency.longest() <= delay_max
            && self.scenario.network.links.is_empty()
            && self.scenario.pins.is_empty()
            && (0..self.scenario.nodes).all(has_good_disk)
    }

    /// Returns how long healthy servers may take to serve. A back-off grows with the outage before it, which
    /// is no longer than the run; that of gRPC ends at 144 s.
    pub(crate) fn patience(&self) -> Span {
        let back_off = Span::from_nanos(self.sim.now().nanos()).min(Span::from_secs(150));
        self.election_timeout().times(30).max(Span::from_secs(60)).plus(back_off)
    }
}
