//! Faults with which some runs begin, most for a habit of the clients.
//!
//! The usual faults are too short to outlast a server's own timeouts or a lease, or to fill the buffers
//! between a server and a watch. They also follow each other too soon for a consumer that holds a message.

use super::{Fault, group};
use crate::servers::Drawing;
use crate::servers::steps::election_time;
use crate::shares::Percent;
use seaworthy_node::ClientOperation;
use seaworthy_scenario::{Client, Ends, Nodes, Step, Target};
use sim_core::Span;

/// How long the clients wait for an answer in a run with an outage. Many client libraries wait this long.
const PATIENCE: Span = Span::from_secs(30);

/// The seconds of an outage. They pass timeouts of 5, 10 and 15 s, and the last also that of the clients.
const OUTAGE_SECONDS: [u64; 3] = [8, 17, 33];

/// At most one in this many runs has an outage.
const OUTAGE_ONE_IN: u64 = 12;

/// Heartbeats make an outage cost more the shorter the election timeout is. So outages are rare enough that
/// [`PATIENCE`] in each adds at most this share of that timeout to the mean run.
const OUTAGE_BUDGET: Percent = Percent(500);

/// The faults of those outages that do not pause all voters. Pauses and partitions weigh most, because they
/// leave calls without an answer.
const OUTAGE_WEIGHTS: [(Fault, u32); 6] = [
    (Fault::Pause, 5),
    (Fault::Partition, 5),
    (Fault::PausedClient, 1),
    (Fault::SlowDisk, 1),
    (Fault::Kill, 1),
    (Fault::PowerLoss, 1),
];

/// One in this many runs with leases begins with a stalled leader. The stall uses up time in which the other
/// faults would meet those leases.
const STALL_ONE_IN: u64 = 3;

/// One in this many runs with large values begins with a slow watch, which costs as much as a busy run.
const SLOW_WATCH_ONE_IN: u64 = 4;

/// A few values of this size fill a connection.
const LARGE_VALUE: u32 = 64 << 10;

/// The calls that then fill the server's own queue. More would fill a larger queue, but cost more.
const SLOW_WATCH_CALLS: u64 = 1_200;

impl Drawing<'_> {
    /// Begins a few runs with one long fault, through which the clients wait for their answers. Returns when
    /// the rest of the run begins.
    pub(in crate::servers) fn outage(&mut self) -> Span {
        let one_in = OUTAGE_ONE_IN.max(PATIENCE.nanos() / self.of_timeout(OUTAGE_BUDGET).nanos());
        if self.stretch > 1 || self.has_damage() || !self.stream.one_in(one_in) {
            return Span::ZERO;
        }
        if let Some(workload) = &mut self.scenario.workload {
            workload.give_up = workload.give_up.max(PATIENCE);
            workload.timeout = workload.give_up;
        }

        // The clients begin calls only near both ends of the fault, because the others would mostly add cost.
        let begin = self.share_of_timeout(Percent(100)..=Percent(200));
        let rest = begin.plus(self.of_timeout(Percent(200)));
        let back = rest.max(begin.plus(Span::from_secs(*self.stream.pick(&OUTAGE_SECONDS))));
        let end = back.plus(self.share_of_timeout(Percent(0)..=Percent(100)));
        self.lull(rest, back);

        if self.stream.coin() {
            self.pause_voters(begin, end);
        } else {
            let kind = self.draw_kind(OUTAGE_WEIGHTS);
            self.fixed_end = Some(end);
            self.add_fault(begin, kind);
            self.fixed_end = None;
        }

        // The recovery gets the time of an election before the next fault.
        let recovered = end.plus(self.scenario.raft.election_timeout.1);
        self.horizon = self.horizon.plus(recovered);
        recovered
    }

    /// Leaves every call without an answer, which a fault of one node rarely does. Paused nodes cost nothing.
    fn pause_voters(&mut self, begin: Span, end: Span) {
        let voters = Nodes { nodes: group(&self.victims.voters) };
        self.timeline.at(begin, Step::Pause(voters.clone()));
        self.timeline.at(end, Step::Resume(voters));
    }

    /// Adds another opening to some runs. Returns when the other faults may begin.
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
        } else if self.has_slow_consumers() && self.knows_leader() && self.stream.coin() {
            self.change_leader()
        } else if self.has_even_voters() && self.stream.coin() {
            self.split_evenly()
        } else {
            Span::ZERO
        }
    }

    const fn has_even_voters(&self) -> bool {
        self.victims.has_minority() && self.victims.voters.len().is_multiple_of(2)
    }

    /// Splits the voters in halves for the time of an election. Neither half may commit anything.
    fn split_evenly(&mut self) -> Span {
        let begin = self.share_of_timeout(Percent(50)..=Percent(100));
        let end = begin.plus(election_time(&self.scenario));
        let voters = self.shuffled_voters();
        let (half, rest) = voters.split_at(voters.len() / 2);
        self.cut(begin, end, Ends::Between(group(half), group(rest)));
        end
    }

    /// Pauses the leader until another one serves, so that slow consumers hold messages across an election.
    fn change_leader(&mut self) -> Span {
        let begin = self.share_of_timeout(Percent(100)..=Percent(200));
        let end = begin.plus(self.scenario.raft.election_timeout.1.times(2));
        self.add(begin, &Target::Leader, Step::Pause(Nodes { nodes: Target::Leader }));
        self.timeline.at(end, Step::Resume(Nodes { nodes: Target::All }));

        // The usual faults come later, because they would return the held messages or close connections.
        let calm_end = end.plus(self.horizon);
        self.horizon = calm_end;
        calm_end
    }

    /// Stops the leader or its disk, until a lease can only be alive if another node has renewed it.
    fn stall_leader(&mut self) -> Span {
        let begin = self.share_of_timeout(Percent(150)..=Percent(250));
        let end = begin.plus(self.beyond_lease());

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
