//! Draws the settings of links, disks and clocks.

use super::{Features, MS};
use crate::random_node;
use crate::shares::weighted;
use seaworthy_scenario::{
    ClockOptions, DiskOptions, Drift, Keep, LinkRule, NetworkOptions, NodeKey, Periodic, Scenario,
    StorageOptions, Target,
};
use sim_core::{Latency, RandomStream, Ratio, Span};
use std::collections::BTreeMap;

pub(crate) fn draw(stream: &mut RandomStream, features: Features, scenario: &mut Scenario) {
    scenario.network = network(stream);
    scenario.storage = storage(stream, features);
    if features.clocks {
        scenario.clocks = clocks(stream, scenario);
    }
}

/// Gives some links and disks other settings, and limits the size of some disks.
pub(crate) fn uneven(stream: &mut RandomStream, features: Features, scenario: &mut Scenario) {
    let nodes = scenario.nodes;
    for _ in 0..stream.between(0, 3) {
        let from = random_node(stream, nodes);
        let to = (from + 1) % nodes;
        let slow = Latency::Uniform(MS(1), MS(stream.between(5, 120)));
        let some = |stream: &mut RandomStream, rate: Ratio| stream.coin().then_some(rate);
        let rule = LinkRule {
            latency: stream.coin().then_some(slow),
            loss: some(stream, Ratio::from_percent(30)),
            duplicate: some(stream, Ratio::from_percent(30)),
            reorder: some(stream, Ratio::from_percent(30)),
            reorder_by: stream.coin().then(|| MS(stream.between(5, 100))),
            corrupt: some(stream, Ratio::from_percent(5)),
            fifo: stream.coin().then_some(!scenario.network.fifo),
            ..LinkRule::new(Target::node(from), Target::node(to))
        };
        if from != to && !rule.is_empty() {
            scenario.network.links.push(rule);
        }
    }

    if !features.disks {
        return;
    }
    for _ in 0..stream.between(0, 2) {
        let latency =
            |stream: &mut RandomStream, most| Latency::Uniform(Span::ZERO, MS(stream.between(1, most)));
        let disk = DiskOptions {
            write: stream.coin().then(|| latency(stream, 30)),
            notice: stream.coin().then(|| latency(stream, 30)),
            crash: Some(*stream.pick(&[Keep::Lose, Keep::Prefix, Keep::Any])),
            torn: stream.coin().then(|| stream.coin()),
            capacity: stream.one_in(4).then(|| stream.between(1_000, 20_000)),
            ..DiskOptions::default()
        };
        scenario.storage.nodes.insert(NodeKey(random_node(stream, nodes)), disk);
    }

    if stream.one_in(8) {
        scenario.storage.capacity = Some(stream.between(4_000, 40_000));
    }
}

/// Returns zero for half of the runs, else a rate up to `percent_max`.
fn rate(stream: &mut RandomStream, percent_max: u64) -> Ratio {
    if stream.coin() {
        return Ratio::ZERO;
    }
    Ratio::from_ppm(u32::try_from(stream.between(1_000, percent_max * 10_000)).unwrap_or(0))
}

/// The latencies of a network.
#[derive(Clone, Copy)]
enum Links {
    Fast,
    Slow,
    HeavyTail,
    Bimodal,
    Constant,
}

impl Links {
    /// Fast links are the most frequent, because the cluster then gets the most work done between faults. The
    /// slower kinds trade that work for late messages and timeouts.
    const WEIGHTS: [(Self, u32); 5] =
        [(Self::Fast, 4), (Self::Slow, 2), (Self::HeavyTail, 2), (Self::Bimodal, 1), (Self::Constant, 1)];
}

fn network(stream: &mut RandomStream) -> NetworkOptions {
    let latency = match weighted(stream, Links::WEIGHTS) {
        Links::Fast => Latency::Uniform(MS(1), MS(5)),
        Links::Slow => Latency::Uniform(MS(1), MS(stream.between(10, 60))),
        Links::HeavyTail => Latency::HeavyTail { min: MS(1), typical: MS(3), max: MS(500) },
        Links::Bimodal => Latency::Bimodal {
            fast: (MS(1), MS(4)),
            slow: (MS(50), MS(400)),
            slow_share: Ratio::from_percent(10),
        },
        Links::Constant => Latency::Constant(MS(stream.between(1, 10))),
    };
    NetworkOptions {
        latency,
        loss: rate(stream, 20),
        duplicate: rate(stream, 30),
        reorder: rate(stream, 30),
        reorder_by: MS(stream.between(5, 200)),
        corrupt: if stream.one_in(4) { rate(stream, 10) } else { Ratio::ZERO },
        fifo: stream.one_in(5),
        ..NetworkOptions::default()
    }
}

fn storage(stream: &mut RandomStream, features: Features) -> StorageOptions {
    let write = match stream.below(4) {
        0 => Latency::Constant(Span::ZERO),
        1 => Latency::Uniform(Span::ZERO, MS(20)),
        _ => Latency::Uniform(Span::from_micros(100), MS(1)),
    };
    let mut storage = StorageOptions { write, ..StorageOptions::default() };
    if features.disks {
        if stream.coin() {
            storage.notice = Latency::Uniform(Span::ZERO, MS(stream.between(1, 20)));
        }
        storage.crash = *stream.pick(&[Keep::Lose, Keep::Prefix, Keep::Any]);
        storage.torn = storage.crash != Keep::Lose && stream.coin();
    }
    storage
}

/// Draws clocks whose errors stay within the limit that nodes are configured for.
fn clocks(stream: &mut RandomStream, scenario: &Scenario) -> BTreeMap<NodeKey, ClockOptions> {
    let most = scenario.raft.clock_drift_max.ppm();
    let mut clocks = BTreeMap::new();
    for node in 0..scenario.nodes {
        let ppm = u32::try_from(stream.between(0, u64::from(most))).unwrap_or(0);
        let signed = i32::try_from(ppm).unwrap_or(0);
        let offset = stream.coin().then(|| MS(stream.between(0, 100_000)));

        let clock = match stream.below(4) {
            0 => ClockOptions { drift: Some(Drift::from_ppm(signed)), offset, ..ClockOptions::default() },
            1 => ClockOptions { drift: Some(Drift::from_ppm(-signed)), offset, ..ClockOptions::default() },
            2 => {
                let period = MS(stream.between(10, 1_000));
                let periodic = Some(Periodic { amplitude: Ratio::from_ppm(ppm), period });
                ClockOptions { periodic, offset, ..ClockOptions::default() }
            }
            _ => continue,
        };
        clocks.insert(NodeKey(node), clock);
    }
    clocks
}
