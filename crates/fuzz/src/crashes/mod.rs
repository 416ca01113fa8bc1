//! The strategy `crashes`: a crash in the middle of an operation with several writes (Pillai et al., "All
//! file systems are not created equal", OSDI 2014).
//!
//! The cluster has no other faults. One node crashes at one storage operation, restarts, writes and restarts
//! again. In half of the runs it is in an election, and otherwise in an [`Operation`]. A [`sweep`] repeats
//! the run with the crash at each storage operation in turn, and with each outcome that the disk allows.

mod election;

use crate::shares::weighted;
use crate::swarm::work::{if_any, if_follows, if_led};
use crate::swarm::{self, Features, MS};
use crate::{LIMITS, one, stream_for};
use seaworthy_runner::Run;
use seaworthy_scenario::{
    Change, Compact, CrashAt, CrashPoint, End, Isolate, Live, MemberChange, MemberChanges, NetworkOptions,
    Nodes, OperationRef, Propose, Scenario, Sleep, Step, StorageOptions, Target,
};
use sim_core::{InFlight, Latency, RandomStream};

/// The number of nodes that the steps name, and the usual size of the cluster.
pub(crate) const NODES_MIN: u16 = 3;

/// The most storage operations of one sweep. Each one costs several runs, so the limit gives up the later
/// crash points to bound that cost.
const OPERATIONS_MAX: u64 = 64;

/// Up to this many operations that are not durable, a sweep tries every subset. Each further operation would
/// double the number of runs.
const SUBSETS_UP_TO: u32 = 5;

/// The size of a command of which three exceed the usual buffer of 64 KiB.
const LARGE: u32 = 40_000;

/// What the node that crashes is doing.
#[derive(Clone, Copy)]
enum Operation {
    /// It installs a snapshot.
    Install,
    /// It enters a new term, and replaces entries by others or by a snapshot.
    Replace,
    /// It takes a snapshot and compacts its log, while it appends.
    Compact,
    /// It recovers from a torn write.
    Recover,
    /// It votes, as the old leader, a follower or the candidate.
    Vote,
    /// It changes the configuration.
    Reconfigure,
}

impl Operation {
    /// The weights lean towards replacement and compaction, which remove stored entries while they write new
    /// ones. They are otherwise close, so that a short campaign interrupts each kind.
    const WEIGHTS: [(Self, u32); 6] = [
        (Self::Install, 2),
        (Self::Replace, 3),
        (Self::Compact, 3),
        (Self::Recover, 2),
        (Self::Vote, 2),
        (Self::Reconfigure, 1),
    ];
}

fn sleep(ms: u64) -> Step {
    Step::Sleep(Sleep::For(MS(ms)))
}

fn write(stream: &mut RandomStream, node: u16, command: &str) -> Step {
    let count = u32::try_from(stream.between(1, 3)).ok();
    Step::Propose(Propose { to: Target::node(node), count, ..Propose::to_leader(command) })
}

fn campaign(node: u16) -> Step {
    if_follows(Target::node(node), vec![Step::Campaign(Target::node(node))])
}

/// Returns a step that runs unless a node is down. A node with a bug may have stopped early.
fn if_all_up(nodes: u16, step: Step) -> Step {
    if_any(Target::Up, nodes.into(), vec![step])
}

fn compact(node: u16, nodes: u16) -> [Step; 3] {
    let compact = Step::Compact(Compact { nodes: Target::node(node), keep: 0 });
    [if_all_up(nodes, Step::Snapshot(one(node))), sleep(5), if_all_up(nodes, compact)]
}

/// Draws a cluster without other faults, in which one node crashes at a random point of one operation.
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let nodes = nodes.unwrap_or(NODES_MIN);
    let stream = &mut stream_for(seed, "crashes");
    let features = Features {
        members: false,
        mixed: false,
        uneven: false,
        clients: false,
        ..Features::draw(seed).without_faults()
    };

    let mut scenario =
        Scenario { network: NetworkOptions::default(), ..swarm::cluster(seed, Some(nodes), features) };
    scenario.network.latency = Latency::Uniform(MS(1), MS(2));
    scenario.storage = StorageOptions::default();
    // Followers must vote although they have a leader.
    scenario.raft.check_quorum = false;
    scenario.raft.lease_reads = false;
    scenario.raft.snapshot_chunk = 65_536;
    scenario.end = End::Live(Live { stable_for: Some(MS(1)), ..Live::default() });

    let mut steps = vec![campaign(0), sleep(20), write(stream, 0, "a"), sleep(20)];
    let elections = &mut stream_for(seed, "crashes in elections");
    if elections.coin() {
        // Pre-votes keep most nodes with an old log from asking for votes.
        scenario.raft.pre_vote &= elections.one_in(3);
        steps.extend(election::draw(elections, nodes));
        return scenario.steps(steps);
    }

    if stream.coin() {
        steps.extend([
            if_all_up(nodes, Step::Snapshot(Nodes { nodes: Target::All })),
            write(stream, 0, "b"),
            sleep(20),
        ]);
    }

    let (victim, operation) = operation(stream, nodes, &mut steps);
    let when = *stream.pick(&[CrashPoint::Before, CrashPoint::Before, CrashPoint::Torn]);
    let keep = (when == CrashPoint::Before).then(|| positions(stream.below(16)));
    let coming = OperationRef::Coming(stream.between(1, 12));
    steps.push(Step::CrashAt(CrashAt {
        node: Target::node(victim),
        operation: coming,
        when,
        keep,
        site: None,
    }));
    steps.extend(operation);
    steps.extend([
        sleep(scenario.raft.heartbeat.nanos() / 1_000_000 + 15),
        Step::Disarm(one(victim)),
        Step::Restart(one(victim)),
    ]);

    // What it writes after its recovery must fit what it has found.
    let bytes = stream.one_in(4).then_some(LARGE);
    let after = if_led(vec![Step::Propose(Propose { bytes, ..Propose::to_leader("after") })]);
    for _ in 0..if bytes.is_some() { 3 } else { 1 } {
        steps.extend([after.clone(), sleep(*stream.pick(&[3, 60]))]);
    }
    steps.push(Step::Reboot(if stream.coin() { one(victim) } else { Nodes { nodes: Target::All } }));
    scenario.steps(steps)
}

/// Adds the steps that prepare an operation. Returns the node that writes, and the steps that start it.
fn operation(stream: &mut RandomStream, nodes: u16, steps: &mut Vec<Step>) -> (u16, Vec<Step>) {
    let any = *stream.pick(&[0, 1]);
    let in_flight = InFlight::Drop;
    let isolate = |node| Step::Isolate(Isolate { nodes: Target::node(node), in_flight });

    match weighted(stream, Operation::WEIGHTS) {
        Operation::Install => {
            steps.extend([isolate(2), write(stream, 0, "c"), sleep(20)]);
            steps.extend(compact(0, nodes));
            (2, vec![Step::Heal, write(stream, 0, "d")])
        }
        Operation::Replace => {
            steps.extend([
                isolate(0),
                write(stream, 0, "c"),
                campaign(1),
                sleep(20),
                write(stream, 1, "d"),
                sleep(20),
            ]);
            for step in compact(1, nodes) {
                if !stream.one_in(4) {
                    steps.push(step);
                }
            }
            (0, vec![Step::Heal, write(stream, 1, "e")])
        }
        Operation::Compact => {
            let [snapshot, pause, compact] = compact(any, nodes);
            (any, vec![snapshot, write(stream, 0, "c"), pause, compact])
        }
        Operation::Recover => {
            let operation = OperationRef::Coming(stream.between(1, 5));
            steps.push(Step::CrashAt(CrashAt {
                node: Target::node(any),
                operation,
                when: CrashPoint::Torn,
                keep: None,
                site: None,
            }));
            if stream.coin() {
                steps.push(if_all_up(nodes, Step::Snapshot(one(any))));
            }
            steps.extend([write(stream, 0, "c"), sleep(10)]);
            (any, vec![Step::Restart(one(any)), write(stream, 0, "d")])
        }
        Operation::Vote => (*stream.pick(&[0, 1, 2]), vec![campaign(2)]),
        Operation::Reconfigure => {
            let changes = MemberChanges(vec![MemberChange::AddLearner(Target::node(2))]);
            (any, vec![Step::Change(Change { to: Target::node(0), ..Change::of_leader(changes) })])
        }
    }
}

/// Returns the positions of the bits that are set, from 1.
fn positions(bits: u64) -> Vec<u8> {
    (1..=64).filter(|position| bits >> (position - 1) & 1 == 1).collect()
}

/// Returns what may survive of `count` operations, besides nothing: every subset, or of many every prefix and
/// all but each one.
fn survivors(count: u32) -> Vec<u64> {
    if count <= SUBSETS_UP_TO {
        return (1..1 << count).collect();
    }
    let prefix = |length: u32| u64::MAX >> (64 - length);
    let count = count.min(64);
    (1..=count).map(prefix).chain((0..count - 1).map(|lost| prefix(count) ^ 1 << lost)).collect()
}

/// Moves the last `crash_at` of a scenario to each storage operation in turn, until the node reaches none.
/// Calls `fails` with the scenario for each outcome, and returns the first for which that is so. It also
/// returns the number of operations that the crash undid, or `None` if there was no crash.
fn sweep_with(
    scenario: &Scenario,
    mut fails: impl FnMut(&Scenario) -> (bool, Option<u32>),
) -> Option<Scenario> {
    let index = scenario.steps.iter().rposition(|step| matches!(step, Step::CrashAt(_)))?;
    let mut varied = scenario.clone();
    let mut attempt = |coming, when, keep: Option<u64>| {
        if let Step::CrashAt(crash) = &mut varied.steps[index] {
            crash.operation = OperationRef::Coming(coming);
            crash.when = when;
            crash.keep = keep.map(positions);
        }
        let (has_failed, undone) = fails(&varied);
        if has_failed { Err(Box::new(varied.clone())) } else { Ok(undone) }
    };

    let mut all = || {
        for coming in 1..=OPERATIONS_MAX {
            let Some(undone) = attempt(coming, CrashPoint::Before, Some(0))? else { break };
            for kept in survivors(undone) {
                attempt(coming, CrashPoint::Before, Some(kept))?;
            }
            attempt(coming, CrashPoint::Torn, None)?;
        }
        Ok(())
    };
    all().err().map(|failing: Box<Scenario>| *failing)
}

/// Returns the first failing variant of a scenario, if any, among those with its last crash at another point.
pub(super) fn sweep(scenario: &Scenario, seed: u64) -> Option<Scenario> {
    sweep_with(scenario, |varied| {
        // The run itself reports a node that is not available.
        let Ok(outcome) = Run::unchecked(varied).seed(seed).limits(LIMITS).run() else {
            return (false, None);
        };
        (!outcome.verdict.as_expected(), outcome.stats.lost_at_crash_point)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sweep_tries_each_operation_with_each_subset_and_a_torn_write() {
        let mut tried = Vec::new();
        let found = sweep_with(&draw(1, None), |varied| {
            let Some(Step::CrashAt(crash)) = varied.steps.iter().rfind(|step| step.verb() == "crash_at")
            else {
                panic!()
            };
            let OperationRef::Coming(coming) = crash.operation else { panic!() };
            tried.push((coming, crash.keep.clone()));
            (false, [Some(0), Some(2), None][usize::try_from(coming).unwrap() - 1])
        });
        let keep = |positions: &[u8]| Some(positions.to_vec());
        let second = [keep(&[]), keep(&[1]), keep(&[2]), keep(&[1, 2]), None].map(|keep| (2, keep));
        assert_eq!(tried, [&[(1, keep(&[])), (1, None)][..], &second, &[(3, keep(&[]))]].concat());
        assert_eq!(found, None);
        assert_eq!(survivors(6).len(), 11);
    }

    #[test]
    #[ignore = "slow"]
    fn every_sweep_ends_after_a_few_operations_and_finds_nothing_in_the_correct_node() {
        for seed in 0..12 {
            let mut runs = 0;
            let found = sweep_with(&draw(seed, None), |varied| {
                runs += 1;
                let outcome = Run::new(varied).seed(seed).run().unwrap();
                (!outcome.verdict.as_expected(), outcome.stats.lost_at_crash_point)
            });
            assert_eq!(found, None, "seed {seed}");
            assert!((8..400).contains(&runs), "seed {seed}: {runs} runs");
        }
    }
}
