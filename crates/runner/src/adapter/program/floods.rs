//! Tells a flood of messages or of printed events from the work of a long or busy run.
//!
//! A total cannot do that, so each source has a leaky [`Bucket`]. Simulated time and the calls of clients
//! drain it. Its size grows with the calls too, because a node may have to catch up with all of them at once.
//! Nothing else counts, so a run floods at the same event on every machine.
//!
//! `observers/stats/floods/` counts the messages. The events are counted here, before they are recorded,
//! because a single step of a program can print millions of them. So are the segments that a node sends to
//! itself, which have no records.

use super::{Fx, page};
use seaworthy_record::text::{short, time};
use seaworthy_record::violation::Hindrance;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span, VirtualTime};

/// The messages that two processes may exchange in a second, and in a heartbeat interval if that is more.
const MESSAGES_PER_SECOND: u64 = 5_000;
const MESSAGES_PER_HEARTBEAT: u64 = 20;

/// The further messages for each call of any client, and those that a call adds to a burst.
const MESSAGES_PER_CALL: u64 = 50;
const BURST_PER_CALL: u64 = 10;

/// A call counts once more for each multiple of this in the size of the workload's values.
const VALUE_BYTES_PER_CALL: u64 = 50_000;

/// The bursts of a run without calls. Each takes a few seconds of processor time at most.
const MESSAGE_BURST: u64 = 20_000;
const PING_PONG_BURST: u64 = 100_000;
const EVENT_BURST: u64 = 200_000;

/// An event counts once more for each multiple of this in its length, which bounds the memory of a burst.
const BYTES_PER_EVENT: u64 = 500;

/// How often a node may print the value of each call in one burst.
const PRINTS_PER_VALUE: u64 = 4;

/// A flood that has ended a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Flood {
    pub(crate) hindrance: Hindrance,
    /// A node that takes part in it.
    pub(crate) node: Option<ProcessId>,
    /// The flood in words.
    pub(crate) what: String,
}

/// How far a run has come.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Progress {
    pub(crate) now: VirtualTime,
    /// The calls that clients have begun, including the admin client.
    pub(crate) calls: u64,
}

/// How much one source may produce.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Allowance {
    per_second: u64,
    per_call: u64,
    burst: u64,
    burst_per_call: u64,
}

impl Allowance {
    /// Returns the messages between two processes, for a workload whose values have up to `value_size` bytes.
    pub(crate) fn of_messages(heartbeat: Span, value_size: u32) -> Self {
        let heartbeats = Span::from_secs(1).nanos().checked_div(heartbeat.nanos()).unwrap_or(0);
        let weight = 1 + u64::from(value_size) / VALUE_BYTES_PER_CALL;
        Self {
            per_second: MESSAGES_PER_SECOND.max(MESSAGES_PER_HEARTBEAT * heartbeats),
            per_call: MESSAGES_PER_CALL * weight,
            burst: MESSAGE_BURST,
            burst_per_call: BURST_PER_CALL * weight,
        }
    }

    /// Returns how many of those messages may belong to an exchange that no timer paces.
    pub(crate) const fn for_ping_pong(self) -> Self {
        Self { per_second: 0, burst: PING_PONG_BURST, ..self }
    }

    /// Returns the events of one node, which may report its messages with all others. It may also print each
    /// value of `value_size` bytes, when it stores or applies that value.
    pub(crate) fn for_events(self, nodes: u16, value_size: u32) -> Self {
        let links = u64::from(nodes);
        let for_values = PRINTS_PER_VALUE * (u64::from(value_size) / BYTES_PER_EVENT);
        Self {
            per_second: self.per_second * links,
            per_call: self.per_call * links,
            burst: EVENT_BURST,
            burst_per_call: self.burst_per_call + for_values,
        }
    }

    /// Returns all that time and calls have drained since the run began.
    fn drained(self, Progress { now, calls }: Progress) -> u64 {
        let by_time = (now.nanos() / Span::from_millis(1).nanos()).saturating_mul(self.per_second) / 1_000;
        by_time.saturating_add(calls * self.per_call)
    }
}

/// What one source has produced beyond its allowance.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Bucket {
    level: u64,
    /// [`Allowance::drained`] at the last item.
    drained: u64,
    /// When it was last empty, and the number of items since.
    since: Progress,
    items: u64,
}

impl Bucket {
    /// Adds an item that counts `weight` times. Returns whether the bucket overflows.
    pub(crate) fn add(&mut self, weight: u64, allowance: Allowance, progress: Progress) -> bool {
        let drained = allowance.drained(progress);
        self.level = self.level.saturating_sub(drained - self.drained);
        self.drained = drained;
        if self.level == 0 {
            self.since = progress;
            self.items = 0;
        }

        self.level += weight;
        self.items += 1;
        self.level > allowance.burst + allowance.burst_per_call * progress.calls
    }

    /// Describes the items since the bucket was last empty. `noun` is their plural.
    pub(crate) fn describe(&self, noun: &str, progress: Progress) -> String {
        let span = time(progress.now.since(self.since.now).nanos());
        let calls = match progress.calls - self.since.calls {
            0 => "no call".to_string(),
            1 => "1 call".to_string(),
            count => format!("{count} calls"),
        };
        format!("{} {noun} in {span}, while the clients made {calls}", self.items)
    }
}

/// The run state extension that counts the Raft events of the nodes, and their messages to themselves.
#[derive(Clone, Debug, Default)]
pub(crate) struct EventMeter {
    allowance: Allowance,
    /// The same for the messages, unless the scenario has a limit of its own.
    own_messages: Option<Allowance>,
    calls: u64,
    buckets: SmallMap<ProcessId, Bucket>,
    loopbacks: SmallMap<ProcessId, Bucket>,
    pub(crate) flood: Option<Flood>,
}

impl EventMeter {
    pub(crate) fn new(allowance: Allowance, own_messages: Option<Allowance>) -> Self {
        Self { allowance, own_messages, ..Self::default() }
    }

    fn count_own_message(&mut self, node: ProcessId, now: VirtualTime) {
        let Some(allowance) = self.own_messages else { return };
        let progress = Progress { now, calls: self.calls };
        let bucket = self.loopbacks.get_or_default(node);
        if self.flood.is_none() && bucket.add(1, allowance, progress) {
            let what = format!("node {node} and itself exchanged {}", bucket.describe("messages", progress));
            self.flood = Some(Flood { hindrance: Hindrance::MessageFlood, node: Some(node), what });
        }
    }

    /// Counts the line of an event. Returns false from the first flood on.
    fn admit(&mut self, node: ProcessId, line: &str, now: VirtualTime) -> bool {
        let progress = Progress { now, calls: self.calls };
        let bucket = self.buckets.get_or_default(node);
        let weight = 1 + line.len() as u64 / BYTES_PER_EVENT;
        if self.flood.is_none() && bucket.add(weight, self.allowance, progress) {
            let amount = bucket.describe("Raft events", progress);
            let last = short(line);
            let what = format!("node {node} printed {amount}, so Seaworthy killed it; its last line: {last}");
            self.flood = Some(Flood { hindrance: Hindrance::EventFlood, node: Some(node), what });
        }
        self.flood.is_none()
    }
}

/// Notes that a client begins a call, for which the nodes may print more events.
pub fn count_call(fx: Fx<'_, '_>) {
    page::<EventMeter>(fx).calls += 1;
}

/// Counts an event of a connection from a node to itself. A flood ends the run without a verdict.
pub fn count_own_message(fx: Fx<'_, '_>) {
    let node = fx.id();
    let now = fx.now();
    page::<EventMeter>(fx).count_own_message(node, now);
}

/// Counts the line of a Raft event, and returns whether it may be recorded. A flood kills the process,
/// and ends the run without a verdict.
pub fn admit_event(line: &str, fx: Fx<'_, '_>) -> bool {
    let node = fx.id();
    let now = fx.now();
    let is_admitted = page::<EventMeter>(fx).admit(node, line, now);
    if !is_admitted && !fx.has_stopped() {
        fx.keep_machine_running();
        fx.stop();
    }
    is_admitted
}

#[cfg(test)]
mod tests {
    use super::{Allowance, EventMeter, Hindrance, ProcessId, Span, VirtualTime};

    const NODE: ProcessId = ProcessId(1);

    fn meter() -> EventMeter {
        EventMeter::new(Allowance::of_messages(Span::from_millis(100), 0).for_events(3, 0), None)
    }

    /// Returns how many of `count` events are admitted, if one is printed every `gap` nanoseconds.
    fn admitted(meter: &mut EventMeter, count: u64, length: usize, gap: u64) -> usize {
        let line = "x".repeat(length);
        (0..count).filter(|index| meter.admit(NODE, &line, VirtualTime::from_nanos(index * gap))).count()
    }

    #[test]
    fn a_burst_of_events_ends_by_their_number_and_size() {
        let mut short = meter();
        assert_eq!(admitted(&mut short, 200_010, 30, 0), 200_000);
        let flood = short.flood.unwrap();
        assert_eq!((flood.hindrance, flood.node), (Hindrance::EventFlood, Some(NODE)));
        assert!(flood.what.starts_with("node 1 printed 200001 Raft events in "), "{}", flood.what);

        assert_eq!(admitted(&mut meter(), 1_000, 1_000_000, 0), 99);
    }

    #[test]
    fn events_over_many_steps_flood_only_above_the_rate() {
        assert_eq!(admitted(&mut meter(), 300_000, 30, 100_000), 300_000);
        assert!(admitted(&mut meter(), 300_000, 30, 10_000) < 250_000);
    }

    #[test]
    fn a_node_that_catches_up_may_print_each_large_value() {
        let size = 300_000;
        let mut meter =
            EventMeter::new(Allowance::of_messages(Span::from_millis(100), size).for_events(3, size), None);
        meter.calls = 1_000;
        assert_eq!(admitted(&mut meter, 2_000, size as usize, 0), 2_000);
    }

    #[test]
    fn a_node_floods_itself_only_above_the_rate_of_messages() {
        let floods = |gap: u64| {
            let mut meter =
                EventMeter::new(Allowance::default(), Some(Allowance::of_messages(Span::ZERO, 0)));
            (0..100_000)
                .for_each(|index| meter.count_own_message(NODE, VirtualTime::from_nanos(index * gap)));
            meter.flood.map(|flood| flood.hindrance)
        };
        assert_eq!(floods(50_000), Some(Hindrance::MessageFlood));
        assert_eq!(floods(200_000), None);
    }

    #[test]
    fn a_restart_may_report_the_entries_of_all_calls_again() {
        let mut meter = meter();
        meter.calls = 100_000;
        assert_eq!(admitted(&mut meter, 300_000, 30, 0), 300_000);
    }
}
