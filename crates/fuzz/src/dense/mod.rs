//! The strategy `dense`: runs of 15 to 35 election timeouts, with a fault or a request in most of them.
//!
//! They suit bugs that need a thread that stalls, or a call that is late, for as long as an election takes.
//! Each run draws a weight for each [`Happening`], often 0, so it leaves out a random part of them as `swarm`
//! does. All times are shares of the shortest election timeout.

use crate::shares::Percent;
use crate::swarm::work::{self, if_any, if_follows, if_led, if_role};
use crate::swarm::{faults, members, service};
use crate::timeline::Timeline;
use crate::{random_node, step_of, stream_for};
use core::ops::RangeInclusive;
use seaworthy_record::record::Role;
use seaworthy_scenario::{
    Answer, Change, Connectivity, Core, Crash, DiskOperation, End, FailWrite, Isolate, Keep, Live,
    MemberChange, MemberChanges, NetworkOptions, Nodes, Propose, Quorum, Read, ReadKind, Scenario, Seed,
    Step, Target, Transfer,
};
use sim_core::{Fault, InFlight, Latency, ProcessId, RandomStream, Ratio, Span};

/// What can happen to a cluster at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Happening {
    Partition,
    Isolate,
    CutOneWay,
    Heal,
    Crash,
    CrashInWrite,
    Pause,
    Campaign,
    Transfer,
    Change,
    Snapshot,
    PowerLoss,
    DiskError,
    Shutdown,
}

/// Each run draws its own weights for these and leaves some out, so that the rest coincide more often. `Heal`
/// is never left out, because the cluster must make progress between faults.
const HAPPENINGS: [Happening; 14] = [
    Happening::Partition,
    Happening::Isolate,
    Happening::CutOneWay,
    Happening::Heal,
    Happening::Crash,
    Happening::CrashInWrite,
    Happening::Pause,
    Happening::Campaign,
    Happening::Transfer,
    Happening::Change,
    Happening::Snapshot,
    Happening::PowerLoss,
    Happening::DiskError,
    Happening::Shutdown,
];

struct Drawing {
    stream: RandomStream,
    scenario: Scenario,
    timeline: Timeline,
    /// Decides which requests an operator repeats.
    retries: RandomStream,
}

/// Draws the scenario of a seed.
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let mut stream = stream_for(seed, "program");
    let nodes = nodes.unwrap_or_else(|| *stream.pick(&[3, 3, 5]));
    let scenario = Scenario::new("fuzz", nodes).seeded(Seed(seed));

    let retries = stream_for(seed, "retries");
    let mut drawing = Drawing { stream, scenario, timeline: Timeline::default(), retries };
    let horizon = drawing.share_of_timeout(Percent(1_500)..=Percent(3_500));
    drawing.options();
    drawing.environment();
    drawing.commands(horizon);
    drawing.reads(horizon);
    drawing.happenings(horizon);
    drawing.end();

    service::draw(&mut stream_for(seed, "service"), &mut drawing.scenario);
    Scenario { steps: drawing.timeline.steps(horizon), ..drawing.scenario }
}

/// Returns the nodes that act as leaders, also those that have lost their leadership.
fn leaders() -> Target {
    let others = Target::List(vec![Target::Followers, Target::Candidates, Target::Crashed]);
    Target::AllBut(Box::new(others))
}

impl Drawing {
    /// Returns a share of the shortest election timeout.
    const fn of_timeout(&self, share: Percent) -> Span {
        share.of_timeout(&self.scenario)
    }

    /// Draws one of these shares of the shortest election timeout.
    fn one_share_of_timeout(&mut self, shares: &[Percent]) -> Span {
        let share = *self.stream.pick(shares);
        self.of_timeout(share)
    }

    /// Draws a share of the shortest election timeout.
    fn share_of_timeout(&mut self, range: RangeInclusive<Percent>) -> Span {
        let share = Percent::draw(&mut self.stream, range);
        self.of_timeout(share)
    }

    fn node(&mut self) -> u16 {
        random_node(&mut self.stream, self.scenario.nodes)
    }

    fn options(&mut self) {
        let Self { stream, scenario, .. } = self;
        let raft = &mut scenario.raft;
        raft.pre_vote = stream.one_in(4);
        raft.check_quorum = stream.coin();
        raft.noop_on_election = stream.coin();
        raft.entries_per_append = *stream.pick(&[2, 64]);
        raft.snapshot_after = *stream.pick(&[None, Some(2), Some(2), Some(8)]);
        raft.snapshot_keep = *stream.pick(&[0, 1, 3, 10]) * u64::from(raft.snapshot_after.is_some());
    }

    fn environment(&mut self) {
        let usual = self.one_share_of_timeout(&[1, 3, 10, 25].map(Percent));
        let least = Span::from_micros(100);
        let slow = self.of_timeout(Percent(350));
        let write = self.one_share_of_timeout(&[1, 3, 8].map(Percent));
        let slow_write = self.of_timeout(Percent(250));

        let Self { stream, scenario, .. } = self;
        let mut mostly =
            |usual: Span, slow: Span, shares: &[u32]| match Ratio::from_percent(*stream.pick(shares)) {
                Ratio::ZERO => Latency::Uniform(least.min(usual), usual),
                slow_share => {
                    Latency::Bimodal { fast: (least.min(usual), usual), slow: (usual, slow), slow_share }
                }
            };
        let latency = mostly(usual, slow, &[0, 1, 4, 15]);
        scenario.storage.write = mostly(write, slow_write, &[0, 1, 3]);

        scenario.storage.crash = *stream.pick(&[Keep::Lose, Keep::Prefix, Keep::Any]);
        scenario.storage.torn = stream.coin() && scenario.storage.crash != Keep::Lose;

        let loss = Ratio::from_percent(*stream.pick(&[0, 0, 2, 10]));
        scenario.network = NetworkOptions { latency, loss, ..NetworkOptions::default() };
    }

    /// Heals only a quorum in some runs.
    fn end(&mut self) {
        let quorum = Core::Quorum(Quorum { connectivity: Connectivity::Full });
        let core = if self.stream.one_in(4) { quorum } else { Core::All };
        self.scenario.end =
            End::Live(Live { core, stable_for: Some(self.of_timeout(Percent(100))), ..Live::default() });
    }

    /// Adds proposals, also to nodes that have lost their leadership, and in some runs clients.
    fn commands(&mut self, horizon: Span) {
        if self.stream.one_in(3) {
            let mut workload = work::workload(&mut self.stream, &self.scenario);
            let timeout = self.share_of_timeout(Percent(50)..=Percent(300));
            workload.timeout = timeout;
            workload.give_up = timeout.times(4);
            workload.operations *= 3;
            self.scenario.workload = Some(workload);
        }

        let gap = *self.stream.pick(&[20, 60, 150, 400].map(Percent));
        let mut at = self.of_timeout(Percent(100));
        for number in 1.. {
            at = at.plus(self.share_of_timeout(Percent(0)..=gap));
            if at >= horizon {
                break;
            }

            let propose = Propose { to: leaders(), ..Propose::to_leader(format!("x{number}")) };
            self.timeline.at(at, if_any(leaders(), 1, vec![Step::Propose(propose)]));
        }
    }

    /// Adds reads in half of the runs, each at one node that acts as a leader.
    fn reads(&mut self, horizon: Span) {
        let Some(gap) = *self.stream.pick(&[None, None, Some(Percent(30)), Some(Percent(100))]) else {
            return;
        };
        let mut at = self.of_timeout(Percent(200));
        while at < horizon {
            let node = Target::node(self.node());
            let read = Read { at: node.clone(), within: Span::ZERO, ..Read::at_leader(ReadKind::ReadIndex) };
            self.timeline.at(at, if_role(node, Role::Leader, vec![Step::Read(read)]));
            at = at.plus(self.share_of_timeout(Percent(1)..=gap));
        }
    }

    fn happenings(&mut self, horizon: Span) {
        let weights = HAPPENINGS.map(|happening| match happening {
            Happening::Heal => *self.stream.pick(&[4, 8, 16]),
            _ => *self.stream.pick(&[0, 0, 1, 2, 8]),
        });
        let mut weighted = HAPPENINGS.iter().zip(weights);
        if weighted.any(|(happening, weight)| *happening == Happening::Change && weight > 0) {
            self.scenario.members = members::initial(&mut self.stream, self.scenario.nodes);
        }

        let gap = *self.stream.pick(&[80, 200, 600].map(Percent));
        let mut at = self.of_timeout(Percent(200));
        loop {
            at = at.plus(self.share_of_timeout(Percent(0)..=gap));
            if at >= horizon {
                break;
            }
            let happening = HAPPENINGS[self.stream.weighted(&weights)];
            self.happen(happening, at, horizon);
        }
    }

    /// Returns a request to the leader, or in some cases to a node in any role.
    fn request(&mut self, to: impl Fn(Target) -> Step) -> Step {
        if !self.stream.one_in(5) {
            return if_led(vec![to(Target::Leader)]);
        }

        let node = Target::node(self.node());
        let asked = |role| if_role(node.clone(), role, vec![to(node.clone())]);
        asked(*self.stream.pick(&[Role::Follower, Role::Candidate, Role::Leader]))
    }

    /// Repeats some requests, as an operator does once they time out. Often their node is unreachable, which
    /// makes them last, or the leader is cut off during the last try.
    fn retry(&mut self, request: &Step, node: u16, mut at: Span, horizon: Span) {
        let tries = *self.retries.pick(&[0, 0, 0, 1, 2, 3]);
        if tries == 0 {
            return;
        }

        let isolate = |nodes| Step::Isolate(Isolate { nodes, in_flight: InFlight::Drop });
        if self.retries.coin() {
            let before = Span::from_nanos(at.nanos() - self.of_timeout(Percent(100)).nanos());
            self.timeline.at(before, isolate(Target::node(node)));
        }

        let mut last = at;
        for _ in 0..tries {
            let gap = Percent::draw(&mut self.retries, Percent(101)..=Percent(150));
            at = at.plus(self.of_timeout(gap));
            if at < horizon {
                self.timeline.at(at, request.clone());
                last = at;
            }
        }

        if self.retries.coin() {
            self.timeline.at(last, if_led(vec![isolate(Target::Leader)]));
        }
        self.timeline.at(last.plus(self.of_timeout(Percent(300))).min(horizon), Step::Heal);
    }

    fn happen(&mut self, happening: Happening, at: Span, horizon: Span) {
        let node = self.node();
        let hits_leader = self.stream.coin();
        let one = Target::node(node);
        let nodes = |nodes| Nodes { nodes };
        let victim = if hits_leader { Target::Leader } else { one.clone() };
        let aimed = |step| if hits_leader { if_led(vec![step]) } else { step };

        let in_flight = *self.stream.pick(&[InFlight::Drop, InFlight::Keep]);
        let longest = *self.stream.pick(&[5, 300].map(Percent));
        let mut later = at.plus(self.share_of_timeout(Percent(1)..=longest));

        let (step, undo) = match happening {
            Happening::Partition => {
                let group =
                    ProcessId::all(self.scenario.nodes).filter(|other| other.0 == node || self.stream.coin());
                (step_of(&Fault::Partition { groups: vec![group.collect()], in_flight }), None)
            }
            Happening::Isolate => (Some(aimed(Step::Isolate(Isolate { nodes: victim, in_flight }))), None),
            Happening::CutOneWay => {
                let from = ProcessId(node);
                let to = ProcessId(self.node());
                ((from != to).then_some(Fault::Cut { from, to, in_flight }).as_ref().and_then(step_of), None)
            }
            Happening::Heal => (Some(Step::Heal), None),
            Happening::Crash => {
                (Some(aimed(Step::Crash(Crash::of(victim)))), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::CrashInWrite => {
                later = later.plus(self.of_timeout(Percent(100)));
                let crash = faults::crash_at(victim, self.stream.between(1, 8), &mut self.stream);
                (Some(aimed(Step::CrashAt(crash))), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::PowerLoss => {
                (Some(Step::Crash(Crash::of(Target::All))), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::DiskError => {
                later = later.plus(self.of_timeout(Percent(100)));
                let what = *self.stream.pick(&[DiskOperation::Append, DiskOperation::Fsync]);
                let fail = FailWrite { nodes: victim, what, after: self.stream.below(4), site: None };
                (Some(aimed(Step::FailWrite(fail))), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::Shutdown => {
                (Some(aimed(Step::Shutdown(nodes(victim)))), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::Pause => {
                later = at.plus(self.share_of_timeout(Percent(1)..=Percent(500)));
                (Some(aimed(Step::Pause(nodes(victim)))), Some(Step::Resume(nodes(Target::All))))
            }
            Happening::Campaign => (Some(if_follows(one.clone(), vec![Step::Campaign(one)])), None),
            Happening::Transfer => {
                let transfer = |from| Step::Transfer(Transfer { from, to: one.clone(), expect: Answer::Any });
                (Some(self.request(transfer)), None)
            }
            Happening::Change => {
                let kinds = [
                    MemberChange::AddVoter,
                    MemberChange::AddVoter,
                    MemberChange::AddLearner,
                    MemberChange::Remove,
                ];
                let change = Change::of_leader(MemberChanges(vec![self.stream.pick(&kinds)(one)]));
                (Some(self.request(|to| Step::Change(Change { to, ..change.clone() }))), None)
            }
            Happening::Snapshot => (
                Some(aimed(Step::Snapshot(nodes(if hits_leader { victim } else { Target::Followers })))),
                None,
            ),
        };

        if let Some(step) = step {
            if matches!(happening, Happening::Transfer | Happening::Change) {
                self.retry(&step, node, at, horizon);
            }
            self.timeline.at(at, step);
        }
        if let Some(undo) = undo
            && later < horizon
        {
            self.timeline.at(later, undo);
        }
    }
}

#[cfg(test)]
mod tests;
