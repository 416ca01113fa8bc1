//! What the clients of a server do in one run.

use super::Drawing;
use crate::shares::Percent;
use seaworthy_kv::{Mix, ServerWork, Workload};
use seaworthy_node::ClientOperation;
use seaworthy_scenario::{ClientSet, Step};
use sim_core::Span;

/// In one of this many usual runs, the clients work in bursts. Pauses expose the bugs that a next write would
/// hide, but leave fewer calls to check.
const BURSTS_ONE_IN: u64 = 6;

impl Drawing<'_> {
    pub(super) fn workload(&mut self) {
        // A stale read shows on few keys. A lost write shows on many, where no later write hides it.
        let (keys, get) = *self.stream.pick(&[(3, 8), (20, 4), (200, 1)]);
        let cas = *self.stream.pick(&[0, 2]);
        let delete = *self.stream.pick(&[0, 0, 2]);
        let give_up = self.one_share_of_timeout(&[50, 100, 100, 300].map(Percent));

        let server = self.server_work();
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

    /// Draws each further kind of work that the client offers, in some of the runs. Each takes calls from the
    /// others, and so a run has few kinds.
    fn server_work(&mut self) -> ServerWork {
        let Self { server, stream, .. } = self;
        let mut draw = |is_offered: bool, one_in: u64, amounts: &[u32]| {
            let amount = *stream.pick(amounts);
            if stream.one_in(one_in) && is_offered { amount } else { 0 }
        };

        let mut work = ServerWork {
            range: draw(server.offers(ClientOperation::Range), 3, &[1, 3]),
            range_at: draw(server.offers(ClientOperation::RangeAt), 3, &[1, 3]),
            transaction: draw(server.offers(ClientOperation::Transact), 3, &[3, 10]),
            lease: draw(server.offers(ClientOperation::Lease), 4, &[4, 12]),
            permission: draw(server.offers(ClientOperation::Permit), 5, &[3, 8]),
            watches: draw(server.offers(ClientOperation::WatchFrom), 2, &[1, 2, 2, 6]),
            watch_pause: Span::ZERO,
            retries: draw(server.deduplicates, 2, &[1, 3]),
            value_size: draw(server.value_max > 0, 4, &[5_000, 70_000, 300_000]).min(server.value_max),
        };
        if work.watches > 1 && self.stream.coin() {
            work.watch_pause = self.one_share_of_timeout(&[2, 10, 50].map(Percent));
        }
        work
    }
}
