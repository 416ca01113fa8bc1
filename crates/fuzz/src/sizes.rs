//! The strategy `sizes`: old clusters and large data.
//!
//! A run is one of `reactive` or `swarm`, with some sizes near a power of two, where an integer or a buffer
//! overflows. For example, a log begins at index 65,533, and the run crosses 65,536.
//!
//! High terms and indexes cost nothing, so most runs have them. Long logs and large values cost time, so few
//! do.
//!
//! Empty values are drawn for the held-out bug `cas_confuses_empty_and_absent`.

use crate::insert::insert;
use crate::shares::weighted;
use crate::swarm::MS;
use crate::swarm::work::if_led;
use crate::{random_node, reactive, stream_for, swarm};
use seaworthy_scenario::{
    Core, Drill, End, LinkRule, Live, NodeKey, Nodes, Past, Propose, Scenario, Sleep, Step, Target,
};
use sim_core::{Bandwidth, RandomStream};

/// The bits of the usual integer types, signed or not, and of variable-length integers. The widths 8, 16 and
/// 32 appear twice, because terms and indexes are usually unsigned.
const BITS: [u32; 12] = [7, 8, 8, 14, 15, 16, 16, 24, 31, 32, 32, 48];

/// The most messages that a log or a snapshot should need, and the most snapshots of one node. More would
/// spend the events of a run on repeating the same transfer step.
const PARTS_MAX: u64 = 24;

/// Draws the scenario of a seed.
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let stream = &mut stream_for(seed, "sizes");
    let is_reactive = !stream.one_in(3);
    let mut scenario = if is_reactive { reactive::draw(seed, nodes) } else { swarm::draw(seed, nodes) };
    scenario.storage.capacity = None;
    for disk in scenario.storage.nodes.values_mut() {
        disk.capacity = None;
    }

    if !stream.one_in(4) {
        scenario.past = Some(past(stream, &mut scenario));
    }

    let mut entries = scenario.past.as_ref().map_or(0, |past| past.entries);
    if scenario.past.is_none() || stream.one_in(4) {
        for number in 1..=stream.between(1, 2) {
            let propose = commands(stream, number);
            entries += propose.count.unwrap_or(1);
            let mut groups = vec![vec![if_led(vec![Step::Propose(propose)])]];
            if is_reactive && stream.coin() {
                // What was written is read again.
                let nodes = Target::node(random_node(stream, scenario.nodes));
                groups.push(vec![Step::Sleep(Sleep::For(MS(20))), Step::Reboot(Nodes { nodes })]);
            }
            insert(stream, &mut scenario.steps, groups);
        }
    }
    if is_reactive && stream.one_in(16) {
        entries += long_session(stream, &mut scenario);
    }

    if stream.one_in(5) {
        scenario.network.bandwidth = bandwidth(stream);
    }
    if stream.one_in(5) {
        scenario.storage.bandwidth = bandwidth(stream);
    }

    if stream.one_in(8)
        && let End::Live(live) = &mut scenario.end
    {
        *live = Live { core: Core::All, drills: vec![Drill::Idle], ..live.clone() };
    }

    raise_limits(stream, &mut scenario, entries.into());
    slow_node(stream, &mut scenario);
    if stream.one_in(6)
        && let Some(workload) = &mut scenario.workload
    {
        workload.mix.put_empty = workload.mix.put;
    }
    scenario
}

/// Draws a number just below two to the power of `bits`, so that the run crosses it, or just above.
fn near(stream: &mut RandomStream, bits: u32, below: u64) -> u64 {
    ((1 << bits) + 2 - stream.below(below + 3)).max(1)
}

/// Draws a size near one of these powers of two, each with its weight. The power 0 stands for the size 0.
fn size(stream: &mut RandomStream, powers: &[(u32, u32)]) -> u32 {
    let weights: Vec<u32> = powers.iter().map(|(_, weight)| *weight).collect();
    let size = match powers[stream.weighted(&weights)].0 {
        0 => 0,
        bits if stream.coin() => near(stream, bits, 2),
        bits => stream.between(1 << bits, 5 << (bits - 2)),
    };
    u32::try_from(size).unwrap_or(u32::MAX)
}

fn past(stream: &mut RandomStream, scenario: &mut Scenario) -> Past {
    let mut past = Past {
        entries: size(stream, &[(0, 28), (3, 14), (6, 8), (8, 8), (10, 2), (12, 1)]),
        bytes: size(stream, &[(0, 60), (8, 4), (12, 8), (16, 12), (20, 2)]),
        ..Past::default()
    };
    if stream.one_in(4) {
        scenario.raft.sessions_max = size(stream, &[(2, 4), (6, 4), (8, 6), (10, 1)]).max(1);
        past.sessions = scenario.raft.sessions_max - u32::from(stream.one_in(3));
    }

    let term_bits = *stream.pick(&BITS);
    let index_bits = *stream.pick(&BITS);
    past.term = if stream.coin() { near(stream, term_bits, 2) } else { stream.between(1, 9) };
    past.index = near(stream, index_bits, 8).max(past.commands() + u64::from(past.entries));

    let voters =
        scenario.members.as_ref().map_or_else(|| scenario.nodes.into(), |members| members.voters.len());
    for _ in 0..(voters - 1) / 2 {
        let entries = u64::from(past.entries);
        let bits = *stream.pick(&BITS);
        let lacks = [
            0,
            entries,
            stream.between(0, entries),
            entries + 1,
            entries + near(stream, bits, 2),
            past.index,
        ];
        let node = NodeKey(random_node(stream, scenario.nodes));
        let lacks = *stream.pick(&lacks);
        if lacks > 0 {
            past.behind.insert(node, lacks);
        }
    }
    past
}

/// The commands of one proposal.
#[derive(Clone, Copy)]
enum Commands {
    Empty,
    Large,
    Many,
}

impl Commands {
    /// Large commands get most of the weight, because they have the most size boundaries to cross.
    const WEIGHTS: [(Self, u32); 3] = [(Self::Empty, 2), (Self::Large, 8), (Self::Many, 2)];
}

/// Draws an empty command, a few large ones, or many at once.
fn commands(stream: &mut RandomStream, number: u64) -> Propose {
    let small = Propose::to_leader(format!("size{number}x"));
    match weighted(stream, Commands::WEIGHTS) {
        Commands::Empty => Propose { bytes: Some(0), ..Propose::to_leader("") },
        Commands::Large => {
            let bytes = size(stream, &[(5, 4), (8, 8), (12, 12), (16, 24), (20, 3)]).min(1 << 20);
            let count = (bytes < 1 << 17 && stream.one_in(3)).then_some(3);
            Propose { bytes: Some(bytes), count, ..small }
        }
        Commands::Many => Propose { count: Some(size(stream, &[(4, 4), (6, 6), (8, 3)])), ..small },
    }
}

/// Lets one client make hundreds of calls, so that its numbers and its values grow. Returns how many.
fn long_session(stream: &mut RandomStream, scenario: &mut Scenario) -> u32 {
    let Some(workload) = &mut scenario.workload else { return 0 };
    workload.clients = 1;
    workload.keys = 1;
    workload.operations = 400;
    workload.think = (MS(0), MS(1));
    scenario.steps.extend([Step::Heal, Step::Sleep(Sleep::For(MS(stream.between(2_000, 6_000))))]);
    workload.operations
}

/// Sometimes limits the bandwidth of the links to one node, or of its disk, so that it falls behind.
fn slow_node(stream: &mut RandomStream, scenario: &mut Scenario) {
    let node = random_node(stream, scenario.nodes);
    if scenario.nodes > 1 && stream.one_in(10) {
        let links = LinkRule::new(Target::All, Target::node(node));
        scenario.network.links.push(LinkRule { bandwidth: Some(bandwidth(stream)), ..links });
    }
    if stream.one_in(10) {
        scenario.storage.nodes.entry(NodeKey(node)).or_default().bandwidth = Some(bandwidth(stream));
    }
}

fn bandwidth(stream: &mut RandomStream) -> Bandwidth {
    Bandwidth::per_second(*stream.pick(&[100_000, 1_000_000, 10_000_000]))
}

/// Raises the limits that would cut large data into many parts, and so make the run long.
fn raise_limits(stream: &mut RandomStream, scenario: &mut Scenario, entries: u64) {
    let state = scenario.past.as_ref().map_or(0, |past| u64::from(past.bytes) + 8 * u64::from(past.sessions));
    let Scenario { raft, node_options, .. } = scenario;

    if entries > PARTS_MAX {
        raft.entries_per_append =
            (*stream.pick(&[64, 256, 10_000])).max(u32::try_from(entries / PARTS_MAX).unwrap_or(1));
        raft.bytes_per_append = raft.bytes_per_append.and(Some(4_096));
        raft.in_flight_bytes = None;
        raft.unapplied_entries = raft.unapplied_entries.map(|max| max + entries / 4);
        raft.apply_window = raft.apply_window.and(Some(64));
    }
    if state > 500 {
        let least = u32::try_from(state / PARTS_MAX).unwrap_or(u32::MAX);
        raft.snapshot_chunk = (*stream.pick(&[256, 4_096, 65_536, 1 << 20])).max(least);
    }

    if entries > PARTS_MAX || state > 500 {
        raft.snapshot_after = raft.snapshot_after.map(|after| after.max(3 + entries / PARTS_MAX));
        node_options.clear();
    }
}
