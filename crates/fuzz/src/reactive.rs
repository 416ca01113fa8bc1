//! The strategy `reactive`: faults that react to the protocol, in a cluster in which little else goes wrong.
//!
//! A run has two to four `provoke` steps. Each is a chain: it waits for a trigger, such as a new leader,
//! answers with a reaction, such as a crash, and waits for the next trigger. That reaches bugs that need
//! several faults in order, which random times rarely give. Fewer chains would make a run cheaper, but rare
//! bugs would take longer to find.
//!
//! Each run uses a random part of the triggers and reactions, so that the remaining ones meet more often.
//! Some runs end with a leader's comeback, and some have one fault that lasts through all their chains.

use crate::shares::weighted;
use crate::swarm::{self, Features, MS};
use crate::{random_node, stream_for};
use seaworthy_scenario::{
    ClockOptions, Crash, DiskOptions, End, LinkRule, NetworkOptions, NodeKey, Provoke, Reaction, Scenario,
    Step, Target, Trigger,
};
use sim_core::order::map_of;
use sim_core::{Latency, RandomStream, Ratio, Span};

/// The numbers of triggers in a chain, each with its weight. Long chains cost more, but reach the bugs that
/// need several faults in order. Shorter chains find bugs no sooner.
const CHAIN_LENGTHS: [(u32, u32); 5] = [(1, 3), (2, 3), (3, 2), (4, 1), (5, 1)];

/// The share of the runs that include each revealing choice, in eighths. It exceeds the share of every other
/// choice, because these choices expose the damage that the others cause.
const REVEALING_EIGHTHS: u64 = 6;

/// One of this many runs has a fault from its start to its liveness check. This fault was designed for a
/// known bug. It is rare because the chains work best in an otherwise healthy cluster.
const LASTING_FAULT_ONE_IN: u64 = 12;

/// A fault of one node that no chain repairs.
#[derive(Clone, Copy)]
enum LastingFault {
    SlowDisk,
    SlowLinks,
    LossyLinks,
    DeadLinks,
}

/// Draws the scenario of a seed.
#[must_use]
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let mut stream = stream_for(seed, "reactive");
    let drawn = Features::draw(seed).without_faults();
    let features = Features { uneven: false, members: stream.coin(), clients: stream.one_in(3), ..drawn };
    let mut scenario = swarm::cluster(seed, nodes, features);

    // Fast links let more happen within a lease or a timeout. Drills are harder on slow ones.
    let has_drill = matches!(&scenario.end, End::Live(live) if !live.drills.is_empty());
    let latency = Latency::Uniform(MS(1), MS(if has_drill { 10 } else { *stream.pick(&[1, 2, 5]) }));
    let duplicate = if stream.one_in(4) { scenario.network.duplicate } else { Ratio::ZERO };
    scenario.network = NetworkOptions { latency, duplicate, ..NetworkOptions::default() };

    if let Some(workload) = &mut scenario.workload {
        workload.start = Span::ZERO;
        workload.timeout = MS(stream.between(20, 80));
        workload.think.1 = MS(*stream.pick(&[10, 40, 100]));
    }

    if !features.mixed && stream.one_in(5) {
        scenario.raft.check_quorum = true;
        scenario.raft.lease_reads = true;
    }
    if scenario.raft.lease_reads {
        scenario.raft.clock_drift_max = Ratio::from_percent(*stream.pick(&[1, 10, 30]));
        // Leaves room to set clocks back.
        let late = || ClockOptions { offset: Some(Span::from_secs(86_400)), ..ClockOptions::default() };
        scenario.clocks = map_of((0..scenario.nodes).map(|node| (NodeKey(node), late())));
    }

    let on = part(&mut stream, Trigger::USUAL, &[Trigger::TwoLeaders, Trigger::OldMessage]);
    let with = part(&mut stream, Reaction::ALL, &[Reaction::Deliver]);
    // Options that matter only together with a trigger or an action.
    if with.contains(&Reaction::HoldApplies) && stream.coin() {
        scenario.raft.unapplied_entries = Some(stream.between(1, 3));
    }
    if on.contains(&Trigger::Snapshot) && !features.snapshots {
        scenario.raft.snapshot_chunk = scenario.raft.snapshot_chunk.min(*stream.pick(&[65_536, 16]));
        if stream.coin() {
            // Followers then compact their logs while a snapshot may still be on its way. A late snapshot
            // causes damage only if its receiver compacted beyond it.
            scenario.raft.snapshot_after = Some(stream.between(1, 2));
            scenario.raft.snapshot_keep = 0;
        }
    }

    for later in (0..stream.between(2, 4)).rev() {
        // Some liveness checks begin in the middle of a chain.
        let stop_after = (later == 0 && stream.coin()).then(|| stream.span(MS(5), MS(400)));
        let length = weighted(&mut stream, CHAIN_LENGTHS);
        scenario.steps.push(Step::Provoke(Provoke {
            length,
            on: on.clone(),
            with: with.clone(),
            stop_after,
            ..Provoke::default()
        }));
    }

    add_comeback(&mut stream_for(seed, "comeback"), &mut scenario);
    add_lasting_fault(&mut stream_for(seed, "lasting"), &mut scenario);

    if stream.one_in(3) {
        // The cluster must also recover from its disks alone.
        scenario.steps.push(Step::Crash(Crash::of(Target::All)));
    }
    scenario
}

/// Adds a chain with a comeback, unless the last chain leaves its faults in place.
fn add_comeback(stream: &mut RandomStream, scenario: &mut Scenario) {
    let Some(Step::Provoke(last @ Provoke { stop_after: None, .. })) = scenario.steps.last() else { return };

    // Only from five nodes on can a leader have a follower while the others elect its successor.
    if scenario.nodes >= 5 || scenario.nodes >= 3 && stream.one_in(8) {
        let chain = Provoke { length: 1, on: vec![Trigger::Comeback], ..last.clone() };
        scenario.steps.push(Step::Provoke(chain));
    }
}

fn add_lasting_fault(stream: &mut RandomStream, scenario: &mut Scenario) {
    use LastingFault::{DeadLinks, LossyLinks, SlowDisk, SlowLinks};
    if scenario.nodes < 3 || !stream.one_in(LASTING_FAULT_ONE_IN) {
        return;
    }

    let node = random_node(stream, scenario.nodes);
    let others = (0..scenario.nodes).filter(|other| *other != node);
    let peers = if stream.coin() { Target::nodes(others) } else { Target::node((node + 1) % scenario.nodes) };
    let mut ends = [Target::node(node), peers];
    stream.shuffle(&mut ends);
    let [from, to] = ends;

    let slow = Some(Latency::Uniform(MS(5), MS(stream.between(20, 200))));
    let mut rule = LinkRule::new(from, to);
    match stream.pick(&[SlowDisk, SlowLinks, LossyLinks, DeadLinks]) {
        SlowDisk => {
            scenario
                .storage
                .nodes
                .insert(NodeKey(node), DiskOptions { write: slow, ..DiskOptions::default() });
            return;
        }
        SlowLinks => rule.latency = slow,
        LossyLinks => rule.loss = Some(Ratio::from_percent(30)),
        DeadLinks => rule.loss = Some(Ratio::from_percent(100)),
    }
    scenario.network.links.push(rule);
}

/// Draws a part of the choices. It mostly has those of `revealing`, which show what the others have done.
fn part<T: Copy + PartialEq>(stream: &mut RandomStream, all: &[T], revealing: &[T]) -> Vec<T> {
    let usual_eighths = stream.between(2, 5);
    let mut part = Vec::new();
    for choice in all {
        let eighths = if revealing.contains(choice) { REVEALING_EIGHTHS } else { usual_eighths };
        if stream.below(8) < eighths {
            part.push(*choice);
        }
    }
    part
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_runs_have_a_slow_disk_or_dead_links_from_their_start() {
        let count =
            |has: fn(&Scenario) -> bool| (0..1_000).map(|seed| draw(seed, Some(3))).filter(has).count();
        let slow = count(|it| !it.storage.nodes.is_empty());
        let dead =
            count(|it| it.network.links.iter().any(|rule| rule.loss == Some(Ratio::from_percent(100))));
        assert!((8..40).contains(&slow) && (8..40).contains(&dead), "{slow} and {dead}");
    }
}
