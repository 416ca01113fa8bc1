//! The strategy `operations`: what operators do to a cluster that has faults.
//!
//! A run is one of `reactive`, or sometimes of `swarm`, with one [`Procedure`]. The steps of a procedure form
//! groups, and faults may come between two groups. For example, a backup is one group, and the crash, restore
//! and restart of that node are a second one.

use crate::insert::insert;
use crate::shares::weighted;
use crate::swarm::faults::crash_at;
use crate::swarm::work::if_led;
use crate::swarm::{self, MS, options, service};
use crate::{one, random_node, reactive, stream_for};
use seaworthy_scenario::{
    Answer, Change, Core, Crash, Drill, End, FailRead, Fate, File, HandOver, Live, LoseFile, MemberChange,
    MemberChanges, MessageKind, MessagePin, Nodes, Pin, Propose, RaftChange, Redirect, Replace, RestartWith,
    Scenario, Sleep, Step, Target, Unpin, Version,
};
use sim_core::RandomStream;

/// Steps that follow each other at once. Other steps may come between two groups.
type Groups = Vec<Vec<Step>>;

/// What an operator does in one run.
#[derive(Clone, Copy)]
enum Procedure {
    Drill,
    OtherOptions,
    Replacement,
    NewCluster,
    Backup,
    LostFile,
    HandOver,
    FailedRead,
    Redirect,
    EntriesLost,
}

impl Procedure {
    /// `Drill` gets the largest weight because many drills share it. The other weights are close, so that no
    /// procedure is rare.
    const WEIGHTS: [(Self, u32); 10] = [
        (Self::Drill, 12),
        (Self::OtherOptions, 4),
        (Self::Replacement, 3),
        (Self::NewCluster, 3),
        (Self::Backup, 1),
        (Self::LostFile, 2),
        (Self::HandOver, 2),
        (Self::FailedRead, 2),
        (Self::Redirect, 2),
        (Self::EntriesLost, 2),
    ];

    /// Returns whether it is safe among the faults of `swarm`, which may have damaged a disk.
    const fn fits_random_faults(self) -> bool {
        matches!(
            self,
            Self::OtherOptions | Self::Replacement | Self::FailedRead | Self::Redirect | Self::EntriesLost
        )
    }
}

/// Draws the scenario of a seed.
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let stream = &mut stream_for(seed, "operations");
    let kind = weighted(stream, Procedure::WEIGHTS);
    let mut scenario = if kind.fits_random_faults() && stream.one_in(3) {
        swarm::draw(seed, nodes)
    } else {
        reactive::draw(seed, nodes)
    };

    let node = random_node(stream, scenario.nodes);
    let nodes = scenario.nodes;
    let groups = match kind {
        Procedure::Drill => return with_drill(stream, scenario),
        Procedure::OtherOptions => other_options(stream, &mut scenario),
        Procedure::Replacement => replacement(stream, node, nodes),
        Procedure::NewCluster => new_cluster(stream, node, nodes),
        Procedure::Backup => vec![vec![Step::Backup(one(node))], stopped(node, Step::Restore(one(node)))],
        Procedure::LostFile => {
            let file = *stream.pick(&[File::Log, File::Tail, File::Snapshot]);
            vec![stopped(node, Step::LoseFile(LoseFile { nodes: Target::node(node), file }))]
        }
        Procedure::HandOver => hand_over(stream, &mut scenario),
        Procedure::FailedRead => {
            let fail = Step::FailRead(FailRead { nodes: Target::node(node), after: stream.below(3) });
            vec![stopped(node, fail), vec![Step::Restart(one(node))]]
        }
        Procedure::Redirect if nodes == 1 => Vec::new(),
        Procedure::Redirect => {
            let to = Target::node(node);
            let reaches = Target::node(other_node(stream, node, nodes));
            vec![vec![Step::Redirect(Redirect { from: Target::All, to, reaches })], vec![Step::Heal]]
        }
        Procedure::EntriesLost => entries_lost(stream, node, nodes),
    };

    insert(stream, &mut scenario.steps, groups);
    scenario
}

/// Lets the nodes begin with the previous version and change to the current one, one after the other. Some
/// runs go the other way, stop halfway, or return.
pub(crate) fn add_upgrade(seed: u64, scenario: &mut Scenario) {
    let stream = &mut stream_for(seed, "upgrade");
    let restart = |nodes, version| {
        Step::RestartWith(RestartWith { nodes, raft: None, settings: None, version: Some(version) })
    };
    let old = Version::Previous;
    let new = Version::Current;
    let (first, second) = if stream.one_in(4) { (new, old) } else { (old, new) };

    let mut order: Vec<u16> = (0..scenario.nodes).collect();
    stream.shuffle(&mut order);
    if stream.one_in(3) {
        order.truncate(1 + stream.index(order.len()));
    }
    let back = if stream.one_in(4) { &order[..] } else { &[] };

    let turns = order.iter().map(|node| (*node, second)).chain(back.iter().map(|node| (*node, first)));
    let groups =
        turns.map(|(node, version)| vec![restart(Target::node(node), version), pause(stream, 60)]).collect();
    insert(stream, &mut scenario.steps, groups);
    if first == Version::Previous {
        scenario.steps.insert(0, restart(Target::All, first));
    }
}

fn other_node(stream: &mut RandomStream, node: u16, nodes: u16) -> u16 {
    (node + 1 + random_node(stream, nodes.max(2) - 1)) % nodes
}

fn pause(stream: &mut RandomStream, most_ms: u64) -> Step {
    Step::Sleep(Sleep::For(MS(stream.between(1, most_ms))))
}

fn write(name: &str, number: u16) -> Step {
    if_led(vec![Step::Propose(Propose::to_leader(format!("{name}{number}")))])
}

/// Returns the steps that do something to a node while it is down.
fn stopped(node: u16, step: Step) -> Vec<Step> {
    vec![Step::Crash(Crash::of(Target::node(node))), step, Step::Restart(one(node))]
}

/// Keeps one chain of faults, and ends with one of the drills that need the feature `operations`.
fn with_drill(stream: &mut RandomStream, mut scenario: Scenario) -> Scenario {
    let drill = *stream.pick(&service::RARE_DRILLS);
    scenario.steps.truncate(1);
    if let End::Live(live) = &mut scenario.end {
        *live = Live { core: Core::All, drills: vec![drill], ..live.clone() };
    }

    scenario.raft.transfer_on_shutdown |= matches!(drill, Drill::RollingUpgrade | Drill::StuckFollower);
    match drill {
        Drill::Overload => {
            scenario.raft.uncommitted_bytes = Some(stream.between(1, 600));
            scenario.raft.forward_proposals |= stream.coin();
        }
        Drill::Outage | Drill::Restarts if !stream.one_in(4) => {
            scenario.raft.snapshot_after = Some(stream.between(2, 8));
            scenario.raft.snapshot_keep = *stream.pick(&[0, 0, 2, 20]);
            scenario.raft.snapshot_chunk = *stream.pick(&[8, 16, 65_536]);
        }
        Drill::SteadyLoad if stream.coin() => {
            scenario.raft.batch_delay = MS(stream.between(1, 10)).min(scenario.raft.heartbeat)
        }
        Drill::Growth => scenario.raft.snapshot_after = scenario.raft.snapshot_after.and(Some(10)),
        _ => {}
    }
    scenario
}

fn other_options(stream: &mut RandomStream, scenario: &mut Scenario) -> Groups {
    // A change is drawn against the options that all nodes share.
    scenario.node_options.clear();
    let mut change = options::change(stream, &scenario.raft);
    change.snapshot_keep = stream.coin().then(|| *stream.pick(&[0, 2, 100]));
    change.snapshot_after = change.snapshot_after.or_else(|| stream.one_in(3).then(|| stream.between(1, 5)));
    change.in_flight_messages = stream.one_in(3).then(|| *stream.pick(&[1, 256]));
    change.apply_window = stream.one_in(4).then_some(2);
    change.uncommitted_bytes = stream.one_in(4).then(|| stream.between(1, 200));

    let mut order: Vec<u16> = (0..scenario.nodes).collect();
    stream.shuffle(&mut order);
    order.truncate(1 + stream.index(order.len()));
    let back = stream.coin().then(|| (order[0], RaftChange::default()));
    let turns = order.into_iter().map(|node| (node, change.clone())).chain(back);

    let mut restart = |node, raft| {
        let restart = RestartWith {
            nodes: Target::node(node),
            raft: Some(Box::new(raft)),
            settings: None,
            version: None,
        };
        vec![Step::RestartWith(restart), write("options", node), pause(stream, 40)]
    };
    turns.map(|(node, raft)| restart(node, raft)).collect()
}

fn replacement(stream: &mut RandomStream, node: u16, nodes: u16) -> Groups {
    let with = (nodes > 1 && stream.one_in(3)).then(|| Target::node(other_node(stream, node, nodes)));
    let within = MS(if stream.coin() { stream.between(5, 100) } else { 600 });
    let mut steps = Vec::new();
    if stream.one_in(3) {
        let victim = Target::node(random_node(stream, nodes));
        steps.push(Step::CrashAt(crash_at(victim, stream.between(1, 20), stream)));
    }
    steps.push(Step::Replace(Replace { node: Target::node(node), with, within, may_fail: true }));
    vec![steps, vec![Step::Restart(Nodes { nodes: Target::All })]]
}

/// Forces a new cluster from a node or from its backup, and adds the other nodes to it.
fn new_cluster(stream: &mut RandomStream, node: u16, nodes: u16) -> Groups {
    let mut groups = Vec::new();
    let mut steps = Vec::new();
    if stream.one_in(3) {
        groups.push(vec![Step::Backup(one(node))]);
        steps.extend([Step::Crash(Crash::of(Target::node(node))), Step::Restore(one(node))]);
    }

    let all = Nodes { nodes: Target::All };
    steps.extend([
        Step::Heal,
        Step::ForceNewCluster(one(node)),
        Step::Restart(all),
        Step::Sleep(Sleep::For(MS(1))),
    ]);
    steps.push(swarm::work::if_follows(Target::node(node), vec![Step::Campaign(Target::node(node))]));

    for other in (0..nodes).filter(|other| *other != node) {
        let add = Change::of_leader(MemberChanges(vec![MemberChange::AddVoter(Target::node(other))]));
        steps.extend([
            pause(stream, 60),
            write("forced", other),
            pause(stream, 60),
            if_led(vec![Step::Change(add)]),
        ]);
    }

    groups.push(steps);
    groups
}

fn hand_over(stream: &mut RandomStream, scenario: &mut Scenario) -> Groups {
    scenario.raft.transfer_on_shutdown = true;
    let hand_over =
        || Step::HandOver(HandOver { from: Target::Leader, among: Target::All, expect: Answer::Any });
    (0..2).map(|_| vec![if_led(vec![hand_over()]), pause(stream, 20)]).collect()
}

/// Loses the entries for one node or for all, while heartbeats arrive.
fn entries_lost(stream: &mut RandomStream, node: u16, nodes: u16) -> Groups {
    let to = if nodes > 1 && stream.coin() { Target::node(node) } else { Target::All };
    let pin = MessagePin {
        from: Target::All,
        to,
        kind: MessageKind::APPEND_ENTRIES,
        term: None,
        nth: None,
        count: None,
        with_entries: true,
        fate: Fate::Drop,
    };
    let first = vec![Step::Pin(Pin::Message(pin)), write("lost", 1), write("lost", 2), pause(stream, 200)];
    vec![first, vec![Step::Unpin(Unpin { of: None })]]
}
