//! The strategy `backlog`: commands keep arriving while followers cannot take them.
//!
//! The other strategies propose a few commands, which fill no window and reach no limit. Here a healthy
//! cluster with an established leader goes through one of three [`Plot`]s. No command follows the last one,
//! and the cluster must agree without another: a new command would repair most stalls.

use crate::shares::weighted;
use crate::stream_for;
use crate::swarm::work::{if_any, if_follows, if_led};
use crate::swarm::{self, Features, MS};
use crate::walk::for_each_step;
use seaworthy_node::{Declaration, Feature};
use seaworthy_scenario::{
    Change, Core, Crash, End, Fate, Isolate, MemberChange, MemberChanges, MessageKind, MessagePin,
    NetworkOptions, Nodes, Pin, Propose, RaftOptions, ReportUnreachable, Scenario, Sleep, Step, Target,
    Unpin,
};
use sim_core::{InFlight, Latency, RandomStream, Span};

/// The commands of a long fault. Each can cost a message, so they overflow a window of 64, and some of 128.
const LONG_COMMANDS: [u64; 4] = [72, 80, 96, 136];

/// What happens in a run.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Plot {
    /// Bursts of large and small commands overflow tight limits, each during a short fault.
    Bursts,
    /// One fault lasts until a window is full that no option makes small.
    LongFault,
    /// The members are removed one by one, so the quorum shrinks while commands are in flight.
    Removals,
}

impl Plot {
    /// `Bursts` has the most combinations of limits and faults. `LongFault` costs the most.
    const WEIGHTS: [(Self, u32); 3] = [(Self::Bursts, 5), (Self::LongFault, 3), (Self::Removals, 2)];
}

/// What keeps followers from taking commands.
#[derive(Clone, Copy)]
enum Obstacle {
    LostEntries,
    LostAnswers,
    HeldWrites,
    Isolation,
    Pause,
    Crash,
}

impl Obstacle {
    /// Lost entries and answers weigh the most: heartbeats still arrive, so no election resets the leader.
    const WEIGHTS: [(Self, u32); 6] = [
        (Self::LostEntries, 6),
        (Self::LostAnswers, 3),
        (Self::HeldWrites, 2),
        (Self::Isolation, 1),
        (Self::Pause, 1),
        (Self::Crash, 2),
    ];

    /// Returns the step that puts it in the way of some followers, and the step that ends it.
    fn steps(self, followers: Target) -> (Step, Step) {
        let all = Nodes { nodes: Target::All };
        let lose = |from, to, kind, with_entries| {
            let pin = MessagePin { with_entries, ..MessagePin::new(from, to, kind, Fate::Drop) };
            (Step::Pin(Pin::Message(pin)), Step::Unpin(Unpin { of: None }))
        };

        match self {
            Self::LostEntries => lose(Target::All, followers, MessageKind::APPEND_ENTRIES, true),
            Self::LostAnswers => lose(followers, Target::All, MessageKind::APPEND_ENTRIES_RESPONSE, false),
            Self::HeldWrites => (Step::HoldWrites(Nodes { nodes: followers }), Step::ReleaseWrites(all)),
            Self::Isolation => {
                (Step::Isolate(Isolate { nodes: followers, in_flight: InFlight::Drop }), Step::Heal)
            }
            Self::Pause => (Step::Pause(Nodes { nodes: followers }), Step::Resume(all)),
            Self::Crash => {
                (Step::Crash(Crash::of(followers)), Step::Restart(Nodes { nodes: Target::Crashed }))
            }
        }
    }
}

struct Drawing {
    stream: RandomStream,
    scenario: Scenario,
    /// The size around which commands are padded. Without one, all are small.
    bytes: Option<u64>,
    /// The number of commands so far.
    commands: u32,
}

/// Draws the scenario of a seed.
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let mut stream = stream_for(seed, "backlog");
    let plot = weighted(&mut stream, Plot::WEIGHTS);
    let sizes: &[u16] = if plot == Plot::LongFault { &[3] } else { &[2, 3, 3, 3, 4, 5] };
    let nodes = nodes.unwrap_or_else(|| *stream.pick(sizes));

    let drawn = Features::draw(seed).without_faults();
    let snapshots = drawn.snapshots && plot != Plot::LongFault;
    let features =
        Features { clients: false, members: false, mixed: false, uneven: false, snapshots, ..drawn };
    let mut scenario = swarm::cluster(seed, Some(nodes), features);
    let latency = Latency::Uniform(MS(1), MS(*stream.pick(&[1, 2, 5])));
    scenario.network = NetworkOptions { latency, fifo: scenario.network.fifo, ..NetworkOptions::default() };
    if let End::Live(live) = &mut scenario.end {
        live.core = Core::All;
        live.agree_first = true;
    }

    let mut drawing = Drawing { stream, scenario, bytes: None, commands: 0 };
    drawing.establish_leader();
    match plot {
        Plot::Bursts => drawing.bursts(),
        Plot::LongFault => drawing.long_fault(),
        Plot::Removals => drawing.removals(),
    }
    drawing.scenario
}

/// Removes the padding for a node that has no limit in bytes, and has not asked for large commands.
pub(crate) fn restrict(scenario: &mut Scenario, node: &Declaration) {
    let reasons =
        [Feature::BytesPerAppend, Feature::InFlightBytes, Feature::UncommittedBytes, Feature::Operations];
    if reasons.into_iter().any(|feature| node.has(feature)) {
        return;
    }

    for_each_step(&mut scenario.steps, |step| {
        if let Step::Propose(propose) = step {
            propose.bytes = None;
        }
    });
}

impl Drawing {
    fn add(&mut self, step: Step) {
        self.scenario.steps.push(step);
    }

    fn sleep(&mut self, span: Span) {
        if span > Span::ZERO {
            self.add(Step::Sleep(Sleep::For(span)));
        }
    }

    fn sleep_up_to(&mut self, longest: Span) {
        let span = self.stream.span(Span::ZERO, longest);
        self.sleep(span);
    }

    /// Draws a proposal: a small command, or one with a third of the size, the size, or twice as much.
    fn proposal(&mut self) -> Step {
        self.commands += 1;
        let size = self.bytes.unwrap_or(0);
        let bytes = *self.stream.pick(&[0, 0, 0, size / 3, size, 2 * size]);
        let bytes = u32::try_from(bytes).ok().filter(|bytes| *bytes > 0);
        let propose = Propose { bytes, ..Propose::to_leader(format!("b{}", self.commands)) };
        if_led(vec![Step::Propose(propose)])
    }

    fn propose(&mut self) {
        let proposal = self.proposal();
        self.add(proposal);
    }

    /// Waits for an election, and lets the leader find out where the logs of its followers end.
    fn establish_leader(&mut self) {
        self.sleep(self.scenario.raft.election_timeout.1);
        self.propose();
        self.sleep(self.scenario.raft.heartbeat);
    }

    /// Adds an obstacle for these followers, and returns the step that ends it.
    fn obstruct(&mut self, followers: Target) -> Step {
        let (begin, end) = weighted(&mut self.stream, Obstacle::WEIGHTS).steps(followers);
        self.add(if_any(Target::Followers, 1, vec![begin]));
        end
    }

    /// Sets most of the limits, so low that a burst reaches them. With all, one would hide the others.
    fn tighten_limits(&mut self) {
        let Self { stream, scenario, .. } = self;
        let bytes = stream.between(48, 256);
        let raft = &mut scenario.raft;
        raft.bytes_per_append = (!stream.one_in(4)).then_some(bytes);
        raft.in_flight_messages = *stream.pick(&[1, 2, 4, 256]);
        raft.in_flight_bytes = stream.coin().then(|| stream.between(bytes, 3 * bytes));
        raft.uncommitted_bytes = stream.coin().then(|| stream.between(bytes, 4 * bytes));
        self.bytes = Some(bytes);
    }

    fn bursts(&mut self) {
        self.tighten_limits();
        let heartbeat = self.scenario.raft.heartbeat;

        for later in (0..self.stream.between(1, 3)).rev() {
            // Without any follower, nothing is committed.
            let followers = if self.stream.coin() { Target::Followers } else { Target::Follower(0) };
            let end = self.obstruct(followers);
            let count = self.stream.between(6, 12);
            self.burst(count);
            self.sleep_up_to(heartbeat);
            if later == 0 && self.stream.coin() {
                self.keep_fault();
                return;
            }

            // New commands meet the old ones that the leader sends again.
            self.add(end);
            let count = self.stream.between(0, 5);
            self.burst(count);
            self.sleep_up_to(heartbeat.times(2));
        }
    }

    /// Lets a fault outlast the last command in half of the runs, so that a leader may give up its retries.
    fn keep_fault(&mut self) {
        if self.stream.coin() {
            let timeout = self.scenario.raft.election_timeout.1;
            let span = self.stream.span(timeout, timeout.times(3));
            self.sleep(span);
        }
    }

    /// Adds commands in quick succession. A transport may report a failed link between them.
    fn burst(&mut self, count: u64) {
        let gap = MS(*self.stream.pick(&[0, 2, 10]));
        let has_reports = self.stream.coin();
        for _ in 0..count {
            if has_reports && self.stream.one_in(3) {
                let report = ReportUnreachable { at: Target::Leader, of: Target::Followers };
                self.add(if_led(vec![Step::ReportUnreachable(report)]));
            }
            self.propose();
            self.sleep_up_to(gap);
        }
    }

    fn long_fault(&mut self) {
        let raft = &mut self.scenario.raft;
        let RaftOptions { entries_per_append, in_flight_messages, .. } = RaftOptions::default();
        raft.entries_per_append = entries_per_append;
        raft.in_flight_messages = *self.stream.pick(&[64, in_flight_messages]);
        raft.bytes_per_append = None;
        raft.in_flight_bytes = None;

        // Some leaders send at most one message for each heartbeat.
        let gap = if self.stream.one_in(3) { raft.heartbeat } else { MS(1).plus(raft.batch_delay) };
        self.obstruct(Target::Follower(0));
        for _ in 0..*self.stream.pick(&LONG_COMMANDS) {
            self.propose();
            self.sleep(gap);
        }
        self.keep_fault();
    }

    /// Removes each follower, and in some runs the leader. Commands follow each request.
    fn removals(&mut self) {
        let mut nodes: Vec<u16> = (0..self.scenario.nodes).collect();
        self.stream.shuffle(&mut nodes);
        let remove = |node| {
            let change = Change::of_leader(MemberChanges(vec![MemberChange::Remove(node)]));
            if_led(vec![Step::Change(change)])
        };

        for node in nodes {
            let mut request = vec![remove(Target::node(node))];
            for _ in 0..self.stream.between(1, 2) {
                request.push(Step::Sleep(Sleep::For(self.stream.span(Span::from_micros(1), MS(4)))));
                request.push(self.proposal());
            }

            if self.stream.one_in(4) {
                self.scenario.steps.extend(request);
            } else {
                self.add(if_follows(Target::node(node), request));
            }
            self.sleep(self.scenario.raft.heartbeat);
        }
    }
}

#[cfg(test)]
mod tests;
