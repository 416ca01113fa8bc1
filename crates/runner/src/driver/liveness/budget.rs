//! Computes the time limits of the liveness check from the options of the cluster.

use super::Liveness;
use super::heal::{delay_max, healed_disk, healed_link};
use crate::driver::Driver;
use crate::kind::running;
use crate::observers::{all_nodes, state_of};
use seaworthy_scenario::{File, RaftOptions};
use sim_core::Span;

impl Liveness<'_, '_> {
    /// Returns the time within which all nodes must agree and all clients must be answered. It is the sum of:
    ///
    /// - 400 election rounds. In the smallest core only one node may have a log that can win, and its timeout
    ///   must expire before all others by a write and a message, which take up to three tenths of the range
    ///   of timeouts. With n voters that happens in 0.7^n / n of the rounds, 6% for 4. All 400 rounds then
    ///   fail in one run out of 10^10, and for 3 voters in one out of 10^20;
    /// - a round trip (messages in both directions, and a write at both ends) for each batch of entries and
    ///   each part of a snapshot that a follower may lack, and twenty more for probes, leaving a joint
    ///   configuration and closing sessions;
    /// - twenty heartbeats, which pass on what a leader learns late;
    /// - the time to apply each entry, if applying takes time;
    /// - for clients, the time until they give up, and the timeouts of four more requests.
    ///
    /// Calls can queue up at a client, and snapshots on a disk. If the longest queues of both kinds can take
    /// more than half of that time, the limit grows by the rest.
    pub(super) fn budget(&self) -> Span {
        let longest = |span: fn(&RaftOptions) -> Span| {
            let spans = all_nodes(&self.driver.sim).map(|node| span(&self.driver.options_of(node.0)));
            spans.max().unwrap_or_default()
        };
        let write = all_nodes(&self.driver.sim).map(|node| {
            let disk = healed_disk(self.driver, node);
            disk.write.longest().plus(disk.notice.longest())
        });
        let gathered = longest(|raft| raft.batch_delay);
        let round_trip = healed_link(self.driver)
            .latency
            .longest()
            .plus(write.max().unwrap_or_default())
            .times(2)
            .plus(gathered);
        let logs = all_nodes(&self.driver.sim).map(|node| {
            let node = state_of(&self.driver.sim, node);
            [&node.log, &node.durable.log]
                .map(|log| log.last_index() - log.base())
                .into_iter()
                .max()
                .unwrap_or(0)
        });
        let entries = logs.max().unwrap_or_default() + 20;
        let batch =
            |raft: RaftOptions| if raft.bytes_per_append.is_some() { 1 } else { raft.entries_per_append };
        let batch = all_nodes(&self.driver.sim).map(|node| batch(self.driver.options_of(node.0))).min();
        let batches = entries / u64::from(batch.unwrap_or(1).max(1)) + 20;
        let clients = self
            .driver
            .scenario
            .workload
            .as_ref()
            .map_or(Span::ZERO, |workload| workload.give_up.plus(workload.timeout.times(4)));
        let applying = longest(|raft| raft.apply_delay.map_or(Span::ZERO, |delay| delay.longest()));
        let elections = longest(|raft| raft.election_timeout.1).plus(round_trip).times(400);
        let passing_on = longest(|raft| raft.heartbeat).times(20);
        let replication = round_trip.times(batches + snapshot_parts(self.driver));
        let usual = elections.plus(replication).plus(passing_on).plus(applying.times(entries)).plus(clients);

        let calls =
            self.driver.memory.clients.all().map(|client| self.driver.open_calls.longest(client)).max();
        // A round trip is enough for a snapshot and for the compaction that follows it.
        let writes = round_trip.times(self.longest_write_queue(entries));
        let queued = calls.unwrap_or_default().plus(writes);
        usual.max(Span::from_nanos(usual.nanos() / 2).plus(queued))
    }

    /// Returns the most writes that can wait at one node: those that are pending, and the snapshots that it
    /// takes while it applies this many entries.
    fn longest_write_queue(&self, entries: u64) -> u64 {
        let queues = all_nodes(&self.driver.sim).map(|node| {
            let pending = state_of(&self.driver.sim, node).pending_writes() as u64;
            let interval = self.driver.options_of(node.0).snapshot_after;
            pending + interval.map_or(0, |interval| entries / interval.max(1))
        });
        queues.max().unwrap_or(0)
    }

    /// Returns how long a leader must keep its leadership.
    pub(super) fn leadership_min(&self) -> Span {
        if let Some(span) = self.live.stable_for {
            return span;
        }
        let shortest =
            all_nodes(&self.driver.sim).map(|node| self.driver.options_of(node.0).election_timeout.0).min();
        shortest.unwrap_or_default().times(10)
    }

    /// Returns how long only heartbeats may be sent: four times the longest heartbeat interval.
    pub(super) fn quiet_min(&self) -> Span {
        let heartbeat =
            all_nodes(&self.driver.sim).map(|node| self.driver.options_of(node.0).heartbeat).max();
        heartbeat.unwrap_or_default().times(4)
    }

    /// Whether heartbeats arrive before any follower times out. With different options per node this can
    /// fail: then no leader lasts, and the check does not ask for one that does.
    pub(super) fn heartbeats_suffice(&self) -> bool {
        let options = || all_nodes(&self.driver.sim).map(|node| self.driver.options_of(node.0));
        let heartbeat = options().map(|raft| raft.heartbeat).max().unwrap_or_default();
        let shortest = options().map(|raft| raft.election_timeout.0).min().unwrap_or_default();
        heartbeat.plus(delay_max(self.driver)) < shortest
    }
}

/// Returns the maximum number of parts of a snapshot: twice the size of the largest one, because it may have
/// grown.
pub(crate) fn snapshot_parts(driver: &Driver<'_>) -> u64 {
    let stored = |node| Some(driver.sim.file(node, driver.kinds[node].file(File::Snapshot)?).len());
    let largest = all_nodes(&driver.sim).filter_map(stored).max();
    let machine = |node| Some(running(&driver.sim, node)?.store()?.snapshot().len());
    let machines = all_nodes(&driver.sim).filter_map(machine).max();
    let bytes = 2 * (largest.unwrap_or(0).max(machines.unwrap_or(0)) as u64) + 1_024;
    // A step may have requested a snapshot even if nodes take none by themselves.
    let parts = all_nodes(&driver.sim).filter_map(|node| {
        let raft = driver.options_of(node.0);
        let is_possible = raft.snapshot_after.is_some() || largest.is_some_and(|largest| largest > 0);
        is_possible.then(|| bytes / u64::from(raft.snapshot_chunk.max(1)))
    });
    parts.max().unwrap_or(0)
}
