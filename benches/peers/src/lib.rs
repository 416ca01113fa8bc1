//! What the programs in `src/bin/` share: the workloads, the Raft node, and the measurement.
//!
//! Each program takes the arguments `w1`, `w2` or `w3 [SEEDS]`, and `--virtual-seconds N`, as
//! `benches/workloads/main.rs` of Seaworthy does. That file describes the workloads.

mod node;

pub use node::Node;
pub use raft::eraftpb::Message;

use std::ops::{Range, RangeInclusive};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// The ids of the nodes.
pub const NODES: RangeInclusive<u64> = 1..=5;
/// The time between two calls of [`Node::tick`].
pub const TICK: Duration = Duration::from_millis(10);
/// The time between two proposals of [`Workload::Commands`].
pub const PROPOSAL_INTERVAL: Duration = Duration::from_millis(1);
/// The range of the uniform one-way delay.
pub const LATENCY: Range<Duration> = Duration::from_millis(1)..Duration::from_millis(5);
/// When [`Workload::Partition`] cuts its links.
pub const PARTITION: Range<Duration> = Duration::from_secs(2)..Duration::from_secs(4);

/// What happens to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// W1: nothing.
    Idle,
    /// W2: the leader gets a command every millisecond.
    Commands,
    /// W3: nodes 1 and 2 are cut off for two seconds.
    Partition,
}

/// One run of a cluster.
#[derive(Clone, Copy, Debug)]
pub struct Run {
    /// What happens.
    pub workload: Workload,
    /// The virtual time to simulate.
    pub length: Duration,
    /// The seed of the simulator. The `raft` crate draws its election timeouts from the operating system.
    pub seed: u64,
}

impl Run {
    /// Returns whether a message that is sent at `now` is lost, for simulators without a network.
    pub fn loses(&self, message: &Message, now: Duration) -> bool {
        self.workload == Workload::Partition && PARTITION.contains(&now) && is_cut(message.from, message.to)
    }
}

fn is_cut(from: u64, to: u64) -> bool {
    (from <= 2) != (to <= 2)
}

/// Returns the links that the partition cuts, each in both directions.
pub fn cut_links() -> impl Iterator<Item = (u64, u64)> {
    NODES.flat_map(|from| NODES.map(move |to| (from, to))).filter(|(from, to)| is_cut(*from, *to))
}

/// Returns the index of a node in a list of all nodes.
pub fn index(id: u64) -> usize {
    id as usize - 1
}

/// Returns the first run and the number of seeds.
fn parse(arguments: &[&str]) -> Option<(Run, u64)> {
    let (arguments, seconds) = match arguments {
        [rest @ .., "--virtual-seconds", seconds] => (rest, Some(seconds.parse().ok()?)),
        _ => (arguments, None),
    };
    let (workload, seconds, seeds) = match (arguments, seconds) {
        (["w1"], _) => (Workload::Idle, seconds.unwrap_or(600), 1),
        (["w2"], _) => (Workload::Commands, seconds.unwrap_or(60), 1),
        (["w3"], None) => (Workload::Partition, 10, 300),
        (["w3", seeds], None) => (Workload::Partition, 10, seeds.parse().ok()?),
        _ => return None,
    };
    Some((Run { workload, length: Duration::from_secs(seconds), seed: 0 }, seeds))
}

/// Simulates the runs that the command line asks for, and prints the wall time and the work done.
pub fn measure(simulate: impl Fn(Run)) -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let Some((run, seeds)) = parse(&arguments.iter().map(String::as_str).collect::<Vec<_>>()) else {
        eprintln!("expected `w1` or `w2`, each with an optional `--virtual-seconds N`, or `w3 [SEEDS]`");
        return ExitCode::from(2);
    };
    let begin = Instant::now();
    for seed in 0..seeds {
        simulate(Run { seed, ..run });
    }
    let wall = begin.elapsed().as_secs_f64();
    println!("wall {wall:.4} s | delivered {} | applied {}", node::DELIVERED.get(), node::APPLIED.get());
    ExitCode::SUCCESS
}

/// Returns the number after a word of a report, such as `wall`. Seaworthy's benchmark has the same words.
pub fn figure(report: &str, word: &str) -> Option<f64> {
    report.split_whitespace().skip_while(|found| *found != word).nth(1)?.parse().ok()
}
