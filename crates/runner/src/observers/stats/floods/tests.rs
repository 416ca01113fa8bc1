//! Plays traffic of known shapes.

use super::MessageMeter;
use crate::adapter::program::Allowance;
use sim_core::{MessageId, ProcessId, Span, VirtualTime};

const MICROSECOND: u64 = 1_000;
const MILLISECOND: u64 = 1_000_000;

/// Three nodes with a heartbeat of 100 ms, and the number of their messages so far.
struct Traffic {
    meter: MessageMeter,
    sent: u32,
}

impl Traffic {
    fn new() -> Self {
        Self::with(Span::from_millis(100), 0)
    }

    fn with(heartbeat: Span, value_size: u32) -> Self {
        Self { meter: MessageMeter::new(3, Allowance::of_messages(heartbeat, value_size)), sent: 0 }
    }

    /// Sends a message at a time in nanoseconds, and delivers it `latency` later.
    fn send(&mut self, from: u16, to: u16, at: u64, latency: u64) {
        let id = MessageId {
            from: ProcessId(from),
            to: ProcessId(to),
            kind: 0,
            copy: 0,
            ordinal: self.sent,
            epoch: 0,
        };
        self.sent += u32::from(self.meter.flood.is_none());
        self.meter.send(VirtualTime::from_nanos(at), id);
        self.meter.deliver(VirtualTime::from_nanos(at + latency), id);
    }

    /// Sends `count` messages from node 0 to node 1, one every `gap` nanoseconds.
    fn stream(mut self, count: u64, gap: u64) -> Self {
        for index in 0..count {
            self.send(0, 1, index * gap, 1);
        }
        self
    }

    /// Lets two processes answer each other `count` times, each time `pause` after the last arrival.
    fn ping_pong(mut self, ends: [u16; 2], count: u64, pause: u64) -> Self {
        let [mut from, mut to] = ends;
        for index in 0..count {
            self.send(from, to, index * (MILLISECOND + pause), MILLISECOND);
            core::mem::swap(&mut from, &mut to);
        }
        self
    }

    fn flood(&self) -> Option<&str> {
        self.meter.flood.as_ref().map(|flood| flood.what.as_str())
    }
}

#[test]
fn a_high_rate_is_a_flood_and_a_long_run_is_none() {
    assert_eq!(Traffic::new().stream(150_000, 250 * MICROSECOND).flood(), None);

    let fast = Traffic::new().stream(50_000, 100 * MICROSECOND);
    assert!(fast.flood().unwrap().starts_with("node 0 and node 1 exchanged 39996 messages in 3999.500ms"));
    assert_eq!(fast.sent, 39_996);
}

#[test]
fn a_message_that_circles_among_three_nodes_is_a_flood() {
    let mut traffic = Traffic::new();
    for (index, from) in (0..400_000).zip((0..3).cycle()) {
        traffic.send(from, (from + 1) % 3, index * MILLISECOND, MILLISECOND);
    }
    assert!(traffic.flood().unwrap().contains("immediate replies"));
}

#[test]
fn a_quiet_past_does_not_delay_the_end_of_a_flood() {
    let mut traffic = Traffic::new();
    for _ in 0..30_000 {
        traffic.send(2, 1, 3_600_000 * MILLISECOND, 1);
    }
    assert_eq!(traffic.sent, 20_001);
}

#[test]
fn a_short_heartbeat_allows_a_higher_rate() {
    assert_eq!(Traffic::with(Span::from_millis(1), 0).stream(50_000, 100 * MICROSECOND).flood(), None);
}

#[test]
fn each_pair_of_processes_has_its_own_allowance() {
    let mut traffic = Traffic::new();
    for _ in 0..10_000 {
        for other in 1..5 {
            traffic.send(0, other, 0, 1);
        }
    }
    assert_eq!(traffic.flood(), None);
}

#[test]
fn calls_and_large_values_explain_messages() {
    let floods = |value_size: u32, messages_per_call: u32| {
        let mut traffic = Traffic::with(Span::from_millis(100), value_size);
        for _ in 0..300 {
            traffic.meter.calls += 1;
            for _ in 0..messages_per_call {
                traffic.send(0, 1, 0, 1);
            }
        }
        traffic.flood().is_some()
    };
    assert!(!floods(0, 100));
    assert!(floods(0, 300));
    assert!(!floods(300_000, 300));
}

#[test]
fn a_node_may_catch_up_with_all_earlier_calls_at_once() {
    let mut traffic = Traffic::new();
    traffic.meter.calls = 10_000;
    assert_eq!(traffic.stream(100_000, 0).flood(), None);
}

#[test]
fn a_slow_exchange_is_a_flood_only_if_no_timer_paces_it() {
    assert_eq!(Traffic::new().ping_pong([0, 1], 102_000, MICROSECOND).flood(), None);

    let endless = Traffic::new().ping_pong([4, 2], 102_000, 0);
    assert!(endless.flood().unwrap().starts_with("node 2 and a client exchanged 100001 immediate replies"));
    assert_eq!(endless.meter.flood.unwrap().node, Some(ProcessId(2)));
}
