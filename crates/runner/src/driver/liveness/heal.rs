//! Heals a core, and cuts off all other nodes for good.

use super::Liveness;
use super::core::Core;
use crate::adapter::Request;
use crate::driver::{Driver, Halt};
use crate::kind::{RunningNode, running};
use crate::observers::all_nodes;
use crate::setup::disks;
use seaworthy_scenario::{Nodes, Step, Target};
use sim_core::{
    Bandwidth, ClockChange, DiskQuality, Fault, InFlight, Latency, LinkQuality, ProcessId, Ratio, Span,
};

impl Liveness<'_, '_> {
    /// Heals the nodes of the core and the clients: links, held messages, crashes, pauses, pins, disks,
    /// clocks and held state machines. Clients finish what they began and start nothing new. All other nodes
    /// stay as broken as they are, and are cut off.
    pub(super) fn heal(&mut self, core: &Core) -> Result<(), Halt> {
        self.driver.sim.unpin_all();
        self.driver.inject(&Fault::Heal)?;
        self.cut_off(core)?;

        let clients: Vec<ProcessId> =
            (self.driver.scenario.nodes..self.driver.sim.count()).map(ProcessId).collect();
        for process in core.nodes.iter().chain(&clients).copied() {
            self.heal_process(process)?;
        }

        let quality = healed_link(self.driver);
        let healed: Vec<ProcessId> = core.nodes.iter().chain(&clients).copied().collect();
        for from in healed.iter().copied() {
            for to in healed.iter().copied().filter(|to| *to != from) {
                if self.driver.sim.quality(from, to) != quality {
                    self.driver.inject(&Fault::SetQuality { from, to, quality })?;
                }
            }
        }

        for client in self.driver.memory.clients.workers() {
            self.driver.request(client, Request::Stop);
        }
        self.shorten_queues();
        Ok(())
    }

    /// Lets the clients of `call` steps drop the calls beyond the scenario's limit. The check waits for the
    /// others.
    fn shorten_queues(&mut self) {
        let Some(length) = self.live.queued_calls_max else { return };
        for client in self.driver.memory.clients.callers() {
            if !self.driver.open_calls.expects_result(client) {
                self.driver.request(client, Request::ShortenQueue(length as usize));
            }
        }
    }

    /// Drops all messages in flight, and lets paused nodes process what has arrived. Otherwise such input
    /// could give the core a configuration that it was not chosen for.
    ///
    /// TCP sends its bytes again. A core with such bytes gets every link, and grows if it needs to.
    pub(super) fn settle(&mut self) -> Result<(), Halt> {
        let everything = Fault::DropPending { from: None, to: None, kind: None };
        self.driver.inject(&everything)?;
        for process in all_nodes(&self.driver.sim) {
            if self.driver.sim.is_paused(process) {
                self.driver.inject(&Fault::Resume { process })?;
            }
        }
        self.driver.run_to(self.driver.sim.now(), |_| false)?;
        self.driver.inject(&everything)
    }

    /// Cuts off the nodes outside the core, and crashes each with a chance of one half.
    fn cut_off(&mut self, core: &Core) -> Result<(), Halt> {
        let nodes: Vec<ProcessId> = all_nodes(&self.driver.sim).collect();
        let speaks = |node: ProcessId| core.links.iter().any(|(from, to)| *from == node || *to == node);
        let outside: Vec<ProcessId> = nodes.iter().copied().filter(|node| !core.contains(*node)).collect();
        let in_flight = InFlight::Drop;

        let mut draws = self.driver.draws_for(&"the end");
        for node in outside {
            if core.killed.contains(&node) {
                // Its peers see either refused connections or silence.
                if draws.coin() {
                    self.driver.inject(&Fault::Isolate { process: node, in_flight })?;
                }
                self.driver.inject(&Fault::Kill { process: node })?;
                continue;
            }

            if draws.coin() {
                self.driver.inject(&Fault::Crash { process: node })?;
            }
            if !speaks(node) {
                self.driver.inject(&Fault::Isolate { process: node, in_flight })?;
                continue;
            }
            for client in self.driver.memory.clients.all() {
                self.driver.inject(&Fault::Cut { from: client, to: node, in_flight })?;
                self.driver.inject(&Fault::Cut { from: node, to: client, in_flight })?;
            }
        }

        // A core of one node has no links to nodes, and must keep those to its clients.
        for from in nodes.iter().copied().filter(|node| speaks(*node)) {
            for to in nodes.iter().copied().filter(|to| *to != from && speaks(*to)) {
                if !core.links.contains(&(from, to)) {
                    self.driver.inject(&Fault::Cut { from, to, in_flight })?;
                }
            }
        }
        Ok(())
    }

    fn heal_process(&mut self, process: ProcessId) -> Result<(), Halt> {
        let is_node = process.0 < self.driver.scenario.nodes;
        if is_node {
            self.driver.release_timers(process);
            self.driver.inject(&Fault::HealDisk { process })?;
            // Its threads go on at once, and must find the disk healed.
            self.driver.heal_threads_and_records(process);
            let quality = healed_disk(self.driver, process);
            if self.driver.sim.disk_quality(process) != quality {
                self.driver.inject(&Fault::SetDisk { process, quality: Box::new(quality) })?;
            }
        }

        self.driver.inject(&Fault::SetClock { process, clock: ClockChange::Drift { ppm: 0 } })?;
        if self.driver.sim.is_paused(process) {
            self.driver.inject(&Fault::Resume { process })?;
        }
        if !self.driver.sim.is_up(process) {
            self.driver.inject(&Fault::Restart { process })?;
        }

        if running(&self.driver.sim, process).is_some_and(RunningNode::is_held) {
            self.driver.log_action(Step::ReleaseApplies(Nodes { nodes: Target::Node(process.0) }));
            self.driver.request(process, Request::HoldApplies(false));
        }
        Ok(())
    }

    /// Returns the longest time that a message or write in progress may still take.
    pub(super) fn longest_delay(&self) -> Span {
        let link = |from, to| {
            let quality = self.driver.sim.quality(from, to);
            quality.latency.longest().plus(quality.reorder_by)
        };
        let all = || ProcessId::all(self.driver.sim.count());
        let links = all().flat_map(|from| all().filter(move |to| *to != from).map(move |to| (from, to)));
        let link = links.map(|(from, to)| link(from, to)).max().unwrap_or_default();
        let disk = |node| {
            let quality = self.driver.sim.disk_quality(node);
            quality.write.longest().max(self.driver.sim.disk_busy_for(node)).plus(quality.notice.longest())
        };
        link.plus(all_nodes(&self.driver.sim).map(disk).max().unwrap_or_default())
    }
}

/// Returns `usual` if it never exceeds `bound`, else a latency that does not.
pub(crate) fn fast_enough(usual: Latency, bound: Span) -> Latency {
    if usual.longest() <= bound { usual } else { Latency::Uniform(bound.min(Span::from_millis(1)), bound) }
}

/// Returns the quality of a healed link: the usual one without losses, and fast enough. Raft promises
/// liveness only if a message takes much less time than an election timeout (Raft §5.6), so it takes at most
/// a tenth of the shortest.
pub(crate) fn healed_link(driver: &Driver<'_>) -> LinkQuality {
    let usual = driver.scenario.network.quality();
    let latency = fast_enough(usual.latency, delay_max(driver));
    let never = Ratio::ZERO;
    LinkQuality {
        latency,
        loss: never,
        duplicate: never,
        reorder: never,
        corrupt: never,
        bandwidth: Bandwidth::UNLIMITED,
        ..usual
    }
}

/// Returns the quality of a healed disk: the usual one, and fast enough for the same reason.
pub(crate) fn healed_disk(driver: &Driver<'_>, node: ProcessId) -> DiskQuality {
    let usual = disks::quality(&driver.scenario.storage.of(node.0));
    let delay_max = delay_max(driver);
    DiskQuality {
        write: fast_enough(usual.write, delay_max),
        notice: fast_enough(usual.notice, delay_max),
        bandwidth: Bandwidth::UNLIMITED,
        ..usual
    }
}

/// Returns the maximum time for a message or a write after healing: a tenth of the shortest election timeout,
/// and of the range of timeouts, or most candidates would start at the same time.
pub(super) fn delay_max(driver: &Driver<'_>) -> Span {
    let timeouts = || all_nodes(&driver.sim).map(|node| driver.options_of(node.0).election_timeout);
    let shortest = timeouts().map(|(min, _)| min).min().unwrap_or_default().nanos();
    let range = timeouts().map(|(min, max)| max.nanos() - min.nanos()).filter(|range| *range > 0).min();
    Span::from_nanos(shortest.min(range.unwrap_or(shortest)) / 10)
}
