//! Long faults with which some runs begin, if their clients have leases or watch large values.
//!
//! The usual faults are too short to outlast a lease, or to fill the buffers between a server and a watch.

use crate::servers::Drawing;
use crate::shares::Percent;
use seaworthy_node::ClientOperation;
use seaworthy_scenario::{Client, Nodes, Step, Target};
use sim_core::Span;

/// One in this many runs with leases begins with a stalled leader. The stall uses up time in which the other
/// faults would meet those leases.
const STALL_ONE_IN: u64 = 3;

/// One in this many runs with large values begins with a slow watch, which costs as much as a busy run.
const SLOW_WATCH_ONE_IN: u64 = 4;

/// The length of the stall, in longest election timeouts. It must outlast a lease, which lasts two of them,
/// rounded up to seconds.
const STALL_TIMEOUTS: u64 = 3;

/// The shortest stall. A lease lasts at least 3 s.
const STALL_MIN: Span = Span::from_secs(5);

/// A few values of this size fill a connection.
const LARGE_VALUE: u32 = 64 << 10;

/// The calls that then fill the server's own queue. More would fill a larger queue, but cost more.
const SLOW_WATCH_CALLS: u64 = 1_200;

impl Drawing<'_> {
    /// Adds an opening to some runs. Returns when the other faults may begin.
    pub(in crate::servers) fn opening(&mut self) -> Span {
        if self.stretch > 1 || self.has_damage() {
            return Span::ZERO;
        }

        let work = self.scenario.workload.as_ref().map(|workload| workload.server).unwrap_or_default();
        let renews = work.lease > 0 && self.server.offers(ClientOperation::Renew);
        let watches_much = work.value_size >= LARGE_VALUE && self.server.offers(ClientOperation::Watch);
        if renews && self.knows_leader() && self.stream.one_in(STALL_ONE_IN) {
            self.stall_leader()
        } else if watches_much && self.stream.one_in(SLOW_WATCH_ONE_IN) {
            self.let_watch_fall_behind()
        } else {
            Span::ZERO
        }
    }

    /// Stops the leader or its disk, until a lease can only be alive if another node has renewed it.
    fn stall_leader(&mut self) -> Span {
        let begin = self.share_of_timeout(Percent(150)..=Percent(250));
        let end = begin.plus(self.scenario.raft.election_timeout.1.times(STALL_TIMEOUTS).max(STALL_MIN));

        let leader = Nodes { nodes: Target::Leader };
        let all = Nodes { nodes: Target::All };
        if self.stream.coin() {
            self.add(begin, &Target::Leader, Step::Pause(leader));
            self.timeline.at(end, Step::Resume(all));
        } else {
            self.add(begin, &Target::Leader, Step::HoldWrites(leader));
            self.timeline.at(end, Step::ReleaseWrites(all));
        }
        end.plus(self.of_timeout(Percent(100)))
    }

    /// Pauses a whole client, so that no library reads for it, while the others make many calls.
    fn let_watch_fall_behind(&mut self) -> Span {
        let begin = self.of_timeout(Percent(10));
        let end = self.of_timeout(Percent(800));
        self.horizon = self.of_timeout(Percent(1_000));
        self.pace(SLOW_WATCH_CALLS, Percent(50));

        let nodes = Target::Client(Client::Number(0));
        self.timeline.at(begin, Step::Pause(Nodes { nodes: nodes.clone() }));
        self.timeline.at(end, Step::Resume(Nodes { nodes }));
        end
    }
}
