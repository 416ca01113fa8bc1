//! What the clients of a server do in one run.

use super::Drawing;
use crate::shares::Percent;
use crate::stream_for;
use seaworthy_kv::{Mix, ServerWork, Workload};
use seaworthy_node::ClientOperation;
use seaworthy_node::operations::Share;
use seaworthy_scenario::{ClientSet, Step};
use sim_core::{RandomStream, Span};

/// In one of this many usual runs, the clients work in bursts. Pauses expose the bugs that a next write would
/// hide, but leave fewer calls to check.
const BURSTS_ONE_IN: u64 = 6;

/// In one of this many runs, the clients delete everything. That also removes the evidence of a lost write.
const PURGE_ONE_IN: u64 = 10;

/// In one of this many runs with leases, the clients keep working after the faults. Most runs are shorter
/// than a lease, so that only an idle cluster would see one expire.
const EXPIRY_ONE_IN: u64 = 3;

/// A time that outlasts a lease, in longest election timeouts and at least. A lease lasts two of those
/// timeouts, rounded up to seconds, and at least 3 s.
const BEYOND_LEASE_TIMEOUTS: u64 = 3;
const BEYOND_LEASE_MIN: Span = Span::from_secs(5);

impl Drawing<'_> {
    pub(super) fn workload(&mut self, server: ServerWork) {
        // A stale read shows on few keys. A lost write shows on many, where no later write hides it.
        let (keys, get) = *self.stream.pick(&[(3, 8), (20, 4), (200, 1)]);
        // A bare quorum under load must serve the kinds of call that have worked before, so its run has all.
        let least = if self.has_sustained_end() { 2 } else { 0 };
        let cas = self.dealer.deal_to_run("cas", [0, 0, 2, 2]).max(least);
        let delete = self.dealer.deal_to_run("delete", [0, 0, 0, 2]).max(least);
        let give_up = self.one_share_of_timeout(&[50, 100, 100, 300].map(Percent));

        self.scenario.workload = Some(Workload {
            clients: u16::try_from(self.victims.voters.len().clamp(3, 5)).expect("that is a small number"),
            // The clients work until the steps end.
            operations: 10_000,
            keys,
            mix: Mix { get, put: 6, cas, append: 0, delete, put_empty: 0 },
            think: (Span::ZERO, self.one_share_of_timeout(&[10, 20, 30].map(Percent))),
            timeout: give_up,
            give_up,
            server,
            ..Workload::default()
        });
    }

    /// Returns whether consumers hold some messages before they acknowledge them.
    pub(super) fn has_slow_consumers(&self) -> bool {
        self.server.offers(ClientOperation::Acknowledge)
            && self.dealer.deal_to_run("hold", [false, false, true, true])
    }

    /// Draws whether consumers are slow, and whether the clients delete everything.
    pub(super) fn habits(&mut self) {
        let is_slow = self.has_slow_consumers();
        // With two periods, the run ends without data.
        let period = Span::from_nanos(self.horizon.nanos() / self.stream.between(2, 5));
        let can_purge = self.server.offers(ClientOperation::Delete) || self.server.is_queue();

        let Some(workload) = &mut self.scenario.workload else { return };
        if is_slow {
            workload.server.hold = self.horizon;
        }
        if can_purge && self.stream.one_in(PURGE_ONE_IN) {
            workload.server.purge = period;
        }
    }

    /// Returns a time that outlasts a lease.
    pub(super) fn beyond_lease(&self) -> Span {
        self.scenario.raft.election_timeout.1.times(BEYOND_LEASE_TIMEOUTS).max(BEYOND_LEASE_MIN)
    }

    /// Lengthens some runs with leases, whose faults are drawn, until leases expire under load.
    pub(super) fn await_expiry(&mut self) {
        let has_leases = self.scenario.workload.as_ref().is_some_and(|workload| workload.server.lease > 0);
        if has_leases && self.stretch == 1 && self.stream.one_in(EXPIRY_ONE_IN) {
            self.horizon = self.horizon.plus(self.beyond_lease());
        }
    }

    /// Stops the clients again and again, in some runs. Faults then hit an idle cluster, where no next write
    /// wakes a waiting task or repairs the last one.
    pub(super) fn lulls(&mut self, first: Span) {
        if self.stretch > 1 || !self.stream.one_in(BURSTS_ONE_IN) {
            return;
        }
        for times in self.times(first, Percent(300)).chunks(2) {
            let end = times.get(1).copied().unwrap_or(self.horizon);
            self.lull(times[0], end.max(times[0]));
        }
    }

    /// Lets the clients begin no call between these times.
    pub(super) fn lull(&mut self, at: Span, end: Span) {
        self.timeline.at(at, Step::StopClients(ClientSet::default()));
        self.timeline.at(end, Step::StartClients(ClientSet::default()));
    }

    /// Draws each further kind of work that the client offers. Each kind takes calls from the others, and so
    /// a run has few kinds.
    pub(super) fn server_work(&self) -> ServerWork {
        let mut work = ServerWork::default();
        for asking in self.server.operations.iter().filter_map(|operation| operation.row().work) {
            *work.amount_mut(asking.key) = self.amount(asking.key, asking.share, asking.in_search);
        }
        if self.server.deduplicates {
            work.retries = self.amount("retries", Share::Half, &[1, 3]);
        }
        let value_size = self.amount("value_size", Share::Quarter, &[5_000, 70_000, 300_000]);
        work.value_size = value_size.min(self.server.value_max);

        let mut stream = self.stream_of_work("watch_pause");
        if work.watches > 1 && stream.coin() {
            let share = *stream.pick(&[2, 10, 50].map(Percent));
            work.watch_pause = self.of_timeout(share);
        }
        work
    }

    /// Draws the value of a key of `workload.server`. At least one start of each block gets one above 0.
    fn amount(&self, key: &str, share: Share, amounts: &[u32]) -> u32 {
        let mut stream = self.stream_of_work(key);
        let amount = *stream.pick(amounts);
        let has_second = match share {
            Share::Quarter => false,
            Share::Third => stream.one_in(3),
            Share::Half => true,
        };
        self.dealer.deal_to_start(key, [amount, amount * u32::from(has_second), 0, 0])
    }

    /// Returns the random stream for one key of `workload.server`. The runs of a start share it.
    fn stream_of_work(&self, key: &str) -> RandomStream {
        let start_seed = self.dealer.abilities.start_seed(self.dealer.seed);
        stream_for(start_seed, &format!("amount of {key}"))
    }
}
