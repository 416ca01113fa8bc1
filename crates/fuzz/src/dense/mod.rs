//! Draws scenarios that are dense with faults, for a costly node. Knows only what the node declares.
//!
//! Such a run costs a hundred times as much as one of a state machine, so it has more faults, and a short
//! liveness check. Its bugs need a goroutine that stalls, or a call that is late, for as long as an election
//! takes. All times are multiples of the shortest election timeout. As in `swarm`, each run leaves out a
//! random part of the faults.

use crate::swarm::work::{self, if_any, if_follows, if_led};
use crate::swarm::{faults, members};
use crate::timeline::Timeline;
use crate::{random_node, step_of, stream_for};
use seaworthy_node::{Declaration, Feature, Storage};
use seaworthy_scenario::{
    Answer, Change, Crash, CrashAt, DiskOperation, End, FailWrite, Isolate, Keep, KillAt, Live, MemberChange,
    MemberChanges, NetworkOptions, Nodes, Propose, Scenario, Seed, StallRandomly, Step, StorageOptions,
    Target, Transfer,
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
}

/// Each happening, with the feature that it needs.
const HAPPENINGS: [(Happening, Option<Feature>); 13] = [
    (Happening::Partition, None),
    (Happening::Isolate, None),
    (Happening::CutOneWay, None),
    (Happening::Heal, None),
    (Happening::Crash, None),
    (Happening::CrashInWrite, None),
    (Happening::Pause, None),
    (Happening::Campaign, None),
    (Happening::Transfer, Some(Feature::Transfer)),
    (Happening::Change, Some(Feature::ConfigurationChanges)),
    (Happening::Snapshot, Some(Feature::Snapshots)),
    (Happening::PowerLoss, None),
    (Happening::DiskError, None),
];

impl Happening {
    /// Returns whether it tells anything about a node, and is among the faults that the node has to survive.
    fn suits(self, node: &Declaration) -> bool {
        let has_files = node.abilities().storage == Storage::OwnFiles;
        match self {
            Self::CutOneWay | Self::Pause | Self::Campaign => !node.has_course_faults(),
            Self::Crash | Self::CrashInWrite => !node.lacks_persistence(),
            Self::PowerLoss => has_files || (node.has_course_faults() && !node.lacks_persistence()),
            Self::DiskError => has_files,
            Self::Partition | Self::Isolate | Self::Heal | Self::Transfer | Self::Change | Self::Snapshot => {
                true
            }
        }
    }
}

/// Returns whether a kill can leave a node or its peers in a state that no crash does.
fn has_kills(node: &Declaration) -> bool {
    node.abilities().storage == Storage::OwnFiles || node.abilities().has_sockets
}

struct Drawing {
    stream: RandomStream,
    scenario: Scenario,
    timeline: Timeline,
    /// Decides which crashes are only kills, in a run that has any.
    kills: Option<RandomStream>,
    /// Decides which requests an operator repeats.
    retries: RandomStream,
}

/// Draws the scenario of a seed.
pub(super) fn draw(seed: u64, nodes: Option<u16>, node: &Declaration) -> Scenario {
    let mut stream = stream_for(seed, "program");
    let nodes = nodes.unwrap_or_else(|| *stream.pick(&[3, 3, 5]));
    let mut scenario = Scenario::new("fuzz_portfolio", nodes);
    scenario.seed = Seed(seed);
    scenario.attachments.set(seaworthy_scenario::Drawn);
    if let Some((heartbeat, timeout)) = node.fixed_timing() {
        scenario.raft.heartbeat = Span::from_nanos(heartbeat);
        scenario.raft.election_timeout = (Span::from_nanos(timeout.min_ns), Span::from_nanos(timeout.max_ns));
    }

    let mut kills = stream_for(seed, "kills");
    let kills = (has_kills(node) && kills.coin()).then_some(kills);

    let retries = stream_for(seed, "retries");
    let mut drawing = Drawing { stream, scenario, timeline: Timeline::default(), kills, retries };
    let horizon = drawing.between(1_500, 3_500);
    drawing.options(node);
    drawing.environment(node);
    if node.abilities().can_stall {
        drawing.stalls();
    }
    if !node.lacks_commands() {
        drawing.commands(horizon);
    }
    drawing.happenings(node, horizon);

    // A node may retry less and less often while the faults last.
    let within = Some(horizon.times(2).plus(drawing.percent(6_000)));
    let end = End::Live(Live { within, stable_for: Some(drawing.percent(100)), ..Live::default() });
    Scenario { steps: drawing.timeline.steps(horizon), end, ..drawing.scenario }
}

impl Drawing {
    /// Returns a part of the shortest election timeout.
    fn percent(&self, percent: u64) -> Span {
        Span::from_nanos(self.scenario.raft.election_timeout.0.nanos() / 100 * percent)
    }

    fn one_of(&mut self, percents: &[u64]) -> Span {
        let percent = *self.stream.pick(percents);
        self.percent(percent)
    }

    fn between(&mut self, min: u64, max: u64) -> Span {
        let percent = self.stream.between(min, max);
        self.percent(percent)
    }

    fn node(&mut self) -> u16 {
        random_node(&mut self.stream, self.scenario.nodes)
    }

    fn options(&mut self, node: &Declaration) {
        let call_timeout = self.one_of(&[100, 100, 300, 800]);
        let Self { stream, scenario, .. } = self;
        if node.abilities().makes_calls && call_timeout != scenario.raft.election_timeout.0 {
            scenario.program.call_timeout = Some(call_timeout);
        }

        for setting in node.settings() {
            if setting.values.len() > 1 && stream.below(5) < 2 {
                let value = stream.pick(&setting.values[1..]);
                scenario.program.settings.insert(setting.name.clone(), value.clone());
            }
        }

        let raft = &mut scenario.raft;
        raft.pre_vote = stream.below(4) == 0;
        raft.check_quorum = stream.coin();
        raft.noop_on_election = stream.coin();
        raft.entries_per_append = *stream.pick(&[2, 64]);
        raft.snapshot_after = *stream.pick(&[None, Some(2), Some(2), Some(8)]);
        raft.snapshot_keep = *stream.pick(&[0, 1, 3, 10]) * u64::from(raft.snapshot_after.is_some());
    }

    fn environment(&mut self, node: &Declaration) {
        let usual = self.one_of(if node.has_course_faults() { &[1, 3, 6] } else { &[1, 3, 10, 25] });
        let least = Span::from_micros(100);
        let slow = self.percent(350);
        let write = self.one_of(&[1, 3, 8]);
        let slow_write = self.percent(250);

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

        scenario.storage.crash = *stream.pick(&[Keep::Lose, Keep::Prefix]);
        if node.abilities().storage == Storage::OwnFiles {
            scenario.storage.crash = *stream.pick(&[Keep::Lose, Keep::Prefix, Keep::Any]);
            scenario.storage.torn = stream.coin();
        } else if node.has_course_faults() {
            scenario.storage =
                StorageOptions { write: Latency::Constant(Span::from_micros(1)), ..Default::default() };
        }

        let loss = Ratio::from_percent(*stream.pick(&[0, 0, 2, 10]));
        scenario.network = NetworkOptions { latency, loss, ..NetworkOptions::default() };
    }

    fn stalls(&mut self) {
        let sites = Ratio::from_percent(*self.stream.pick(&[0, 3, 6, 12]));
        let longest = self.one_of(&[100, 500, 500]);
        if sites != Ratio::ZERO {
            self.timeline.at(Span::ZERO, Step::StallRandomly(StallRandomly::of(Target::All, sites, longest)));
        }
    }

    /// Adds proposals, also to nodes that have lost their leadership, and in some runs clients.
    fn commands(&mut self, horizon: Span) {
        if self.stream.below(3) == 0 {
            let mut workload = work::workload(&mut self.stream, &self.scenario);
            let timeout = self.between(50, 300);
            workload.timeout = timeout;
            workload.give_up = timeout.times(4);
            workload.operations *= 3;
            self.scenario.workload = Some(workload);
        }

        let gap = *self.stream.pick(&[20, 60, 150, 400]);
        let mut at = self.percent(100);
        for number in 1.. {
            at = at.plus(self.between(0, gap));
            if at >= horizon {
                break;
            }

            let others = Target::List(vec![Target::Followers, Target::Candidates, Target::Crashed]);
            let leaders = Target::AllBut(Box::new(others));
            let propose = Propose { to: leaders.clone(), ..Propose::to_leader(format!("x{number}")) };
            self.timeline.at(at, if_any(leaders, 1, vec![Step::Propose(propose)]));
        }
    }

    fn happenings(&mut self, node: &Declaration, horizon: Span) {
        let weights = HAPPENINGS.map(|(happening, needs)| match happening {
            _ if needs.is_some_and(|feature| !node.has(feature)) || !happening.suits(node) => 0,
            Happening::Heal => *self.stream.pick(&[4, 8, 16]),
            _ => *self.stream.pick(&[0, 0, 1, 2, 8]),
        });
        let mut weighted = HAPPENINGS.iter().zip(weights);
        if weighted.any(|((happening, _), weight)| *happening == Happening::Change && weight > 0) {
            self.scenario.members = members::initial(&mut self.stream, self.scenario.nodes);
        }

        let gap = *self.stream.pick(&[80, 200, 600]);
        let mut at = self.percent(200);
        loop {
            at = at.plus(self.between(0, gap));
            if at >= horizon {
                break;
            }
            let happening = HAPPENINGS[self.stream.weighted(&weights)].0;
            self.happen(happening, at, horizon);
        }
    }

    fn is_kill(&mut self) -> bool {
        self.kills.as_mut().is_some_and(|kills| kills.below(3) > 0)
    }

    fn crash_or_kill(&mut self, nodes: Target) -> Step {
        if self.is_kill() { Step::Kill(Nodes { nodes }) } else { Step::Crash(Crash::of(nodes)) }
    }

    /// Returns the step for a crash point. What a kill there leaves unsynced is at stake only until the next
    /// sync, so in some cases the power fails soon after the restart.
    fn crash_or_kill_at(&mut self, crash: CrashAt, restart: Span, horizon: Span) -> Step {
        if !self.is_kill() {
            return Step::CrashAt(crash);
        }
        let CrashAt { node, operation, when, .. } = crash;

        let delay = self.kills.as_mut().and_then(|kills| kills.coin().then(|| kills.between(1, 60)));
        if let Some(at) = delay.map(|delay| restart.plus(self.percent(delay))).filter(|at| *at < horizon) {
            let nodes = if node == Target::Leader { Target::All } else { node.clone() };
            self.timeline.at(at, Step::Reboot(Nodes { nodes }));
        }
        Step::KillAt(KillAt { node, operation, when })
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
            let before = Span::from_nanos(at.nanos() - self.percent(100).nanos());
            self.timeline.at(before, isolate(Target::node(node)));
        }

        let mut last = at;
        for _ in 0..tries {
            let gap = self.retries.between(101, 150);
            at = at.plus(self.percent(gap));
            if at < horizon {
                self.timeline.at(at, request.clone());
                last = at;
            }
        }

        if self.retries.coin() {
            self.timeline.at(last, if_led(vec![isolate(Target::Leader)]));
        }
        self.timeline.at(last.plus(self.percent(300)).min(horizon), Step::Heal);
    }

    fn happen(&mut self, happening: Happening, at: Span, horizon: Span) {
        let node = self.node();
        let hits_leader = self.stream.coin();
        let one = Target::node(node);
        let nodes = |nodes| Nodes { nodes };
        let victim = if hits_leader { Target::Leader } else { one.clone() };
        let aimed = |step| if hits_leader { if_led(vec![step]) } else { step };

        let in_flight = *self.stream.pick(&[InFlight::Drop, InFlight::Keep]);
        let longest = *self.stream.pick(&[5, 300]);
        let mut later = at.plus(self.between(1, longest));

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
                (Some(aimed(self.crash_or_kill(victim))), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::CrashInWrite => {
                later = later.plus(self.percent(100));
                let crash = faults::crash_at(victim.clone(), self.stream.between(1, 8), &mut self.stream);
                let step = self.crash_or_kill_at(crash, later, horizon);
                (Some(aimed(step)), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::PowerLoss => {
                (Some(self.crash_or_kill(Target::All)), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::DiskError => {
                later = later.plus(self.percent(100));
                let what = *self.stream.pick(&[DiskOperation::Append, DiskOperation::Fsync]);
                let fail = FailWrite { nodes: victim, what, after: self.stream.below(4) };
                (Some(aimed(Step::FailWrite(fail))), Some(Step::Restart(nodes(Target::Crashed))))
            }
            Happening::Pause => {
                later = at.plus(self.between(1, 500));
                (Some(aimed(Step::Pause(nodes(victim)))), Some(Step::Resume(nodes(Target::All))))
            }
            Happening::Campaign => (Some(if_follows(one.clone(), vec![Step::Campaign(one)])), None),
            Happening::Transfer => {
                let transfer = Transfer { from: Target::Leader, to: one, expect: Answer::Any };
                (Some(if_led(vec![Step::Transfer(transfer)])), None)
            }
            Happening::Change => {
                let kinds = [
                    MemberChange::AddVoter,
                    MemberChange::AddVoter,
                    MemberChange::AddLearner,
                    MemberChange::Remove,
                ];
                let change = Change::of_leader(MemberChanges(vec![self.stream.pick(&kinds)(one)]));
                (Some(if_led(vec![Step::Change(change)])), None)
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
