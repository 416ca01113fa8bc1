//! Chaos tests: lost, duplicated and reordered messages, slow disks, crashes, configuration changes and
//! drifting clocks. The invariants of Raft must hold after every step, and the cluster must converge when the
//! faults end.

mod convergence;
mod invariants;
mod state_machine;
mod wal_disk;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::host::{Host, MS, Rng};
use raft_node::{
    Change, ChangeRequest, Configuration, Durable, Entry, Input, LocalTime, LogIndex, Message, NodeId,
    Options, Output, Payload, PersistId, ReadId, ReadMode, Timer, Transition,
};
use state_machine::StateMachine;
use wal_disk::WalDisk;

/// A cluster with its network, and everything that was observed.
pub(crate) struct Chaos {
    hosts: Vec<Host>,
    /// The state machine of each host.
    machines: Vec<StateMachine>,
    /// A disk with a write-ahead log for each host, in half of the runs. Otherwise every write is atomic.
    wal_disks: Vec<Option<WalDisk>>,
    /// Durable writes that were not reported to the node yet.
    unreported: Vec<Vec<PersistId>>,
    /// The deadline and the last drawn delay of each timer. Used only by the convergence check.
    timers: Vec<[(Option<LocalTime>, u64); 3]>,
    /// The rate of each clock in millionths of true time.
    rates: Vec<u64>,
    /// True time, in nanoseconds.
    time: u64,
    network: Vec<(NodeId, NodeId, Message)>,
    /// The node that is cut off from all others.
    isolated: Option<NodeId>,
    rng: Rng,
    leaders: BTreeMap<u64, NodeId>,
    /// The first entry that was applied at each index, and the state machine after it.
    applied: Vec<Entry>,
    machine_after: Vec<StateMachine>,
    /// The highest commit index of any node.
    committed: u64,
    /// Whether the configuration never changes.
    is_configuration_fixed: bool,
    /// The last applied configuration.
    configuration: Arc<Configuration>,
    /// Unanswered reads, and the highest commit index when each began.
    reads: BTreeMap<ReadId, u64>,
    pub(crate) counts: Counts,
    proposals: u64,
    read_ids: u64,
    /// The first violation.
    broken: Option<String>,
}

/// What happened in a run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) installed: u32,
    pub(crate) taken: u32,
    pub(crate) reads: u32,
    pub(crate) lease_reads: u32,
    pub(crate) changes: u32,
    pub(crate) joint: u32,
    pub(crate) handed_over: u32,
}

/// The number of nodes, and the rates of faults: each happens once in this many steps.
#[derive(Clone, Copy)]
pub(crate) struct Faults {
    /// The number of voters at the start.
    pub(crate) nodes: u16,
    /// The number of nodes that can be added.
    pub(crate) joiners: u16,
    pub(crate) crash: u64,
    pub(crate) election: u64,
    pub(crate) lost: u64,
    pub(crate) duplicated: u64,
    /// The rate of requests other than proposals; zero for none.
    pub(crate) requests: u64,
}

pub(crate) const DEFAULT_FAULTS: Faults =
    Faults { nodes: 5, joiners: 0, crash: 150, election: 60, lost: 10, duplicated: 5, requests: 0 };

impl Chaos {
    /// Creates a cluster whose nodes have the same options.
    pub(crate) fn new(seed: u64, faults: Faults, options: &Options) -> Self {
        Self::mixed(seed, faults, |_| options.clone())
    }

    /// Creates a cluster in which each node has its own options.
    pub(crate) fn mixed(seed: u64, faults: Faults, mut options: impl FnMut(&mut Rng) -> Options) -> Self {
        let mut rng = Rng::new(seed);
        let has_bytes = setup_rng(seed, 1).one_in(2);
        let initial_members = crate::host::voters(&(0..faults.nodes).collect::<Vec<_>>());
        let count = faults.nodes + faults.joiners;
        let hosts: Vec<Host> = (0..count)
            .map(|id| {
                let founds = id < faults.nodes;
                let membership = if founds { initial_members.clone() } else { Configuration::default() };
                Host::boot(id, membership, Durable::default(), options(&mut rng))
            })
            .collect();

        let drift =
            u64::from(hosts.iter().map(|host| host.config.options.clock_drift_max_ppm).min().unwrap_or(0));
        let count = usize::from(count);
        let mut chaos = Self {
            machines: vec![StateMachine::default(); count],
            // Half of the runs use a write-ahead log.
            wal_disks: (0..count).map(|_| (faults.requests > 0 && has_bytes).then(WalDisk::new)).collect(),
            unreported: vec![Vec::new(); count],
            timers: vec![[(None, 0); 3]; count],
            rates: (0..count).map(|_| 1_000_000 - drift + rng.below(2 * drift + 1)).collect(),
            time: 1_000_000 * MS,
            network: Vec::new(),
            isolated: None,
            rng,
            leaders: BTreeMap::new(),
            applied: Vec::new(),
            machine_after: Vec::new(),
            committed: 0,
            is_configuration_fixed: faults.requests == 0,
            configuration: Arc::new(initial_members),
            reads: BTreeMap::new(),
            counts: Counts::default(),
            proposals: 0,
            read_ids: 0,
            broken: None,
            hosts,
        };

        for node in 0..count {
            chaos.tick(node);
            let out = chaos.hosts[node].restart();
            chaos.note_timers(node, &out);
            chaos.note_writes(node, &out);
        }
        chaos
    }

    /// Runs `steps` random steps. Returns the first violation.
    pub(crate) fn run(&mut self, faults: Faults, steps: u32) -> Option<String> {
        for _ in 0..steps {
            self.random_step(faults);
            if self.broken.is_some() {
                break;
            }
        }
        self.broken.take()
    }

    fn random_step(&mut self, faults: Faults) {
        let node = self.rng.index(self.hosts.len());
        if faults.requests > 0 {
            self.time += self.rng.below(6 * MS);
            if self.rng.one_in(100) {
                let other = self.rng.index(self.hosts.len());
                self.isolated = self.rng.one_in(2).then(|| self.hosts[other].config.id);
            }
            // Too many messages in flight would all be late, so drop some.
            while self.network.len() > 30 {
                self.network.remove(0);
            }
        }

        if self.rng.one_in(faults.crash) {
            return self.crash(node);
        }
        if self.rng.one_in(faults.election) {
            return self.deliver(node, Input::TimerFired(Timer::Election));
        }
        if faults.requests > 0 && self.rng.one_in(faults.requests) {
            return self.request(node);
        }

        match self.rng.below(10) {
            0 => self.deliver(node, Input::TimerFired(Timer::Heartbeat)),
            1 => self.propose(node),
            2 | 3 => {
                let count = self.rng.index(self.hosts[node].writes.len() + 1);
                self.write(node, count);
                if !self.unreported[node].is_empty() {
                    let position = self.rng.index(self.unreported[node].len());
                    let id = self.unreported[node].swap_remove(position);
                    self.deliver(node, Input::Persisted(id));
                }
            }
            _ if self.network.is_empty() => {}
            _ => {
                // Mostly in order, so that the cluster makes progress.
                let among = if self.rng.one_in(4) { self.network.len() } else { self.network.len().min(4) };
                let position = self.rng.index(among);
                let (from, to, message) = if self.rng.one_in(faults.duplicated) {
                    self.network[position].clone()
                } else {
                    self.network.remove(position)
                };
                let is_lost = self.isolated.is_some_and(|node| node == from || node == to);
                if !self.rng.one_in(faults.lost) && !is_lost {
                    self.deliver(usize::from(to.0), Input::Message { from, message });
                }
            }
        }
    }

    fn crash(&mut self, node: usize) {
        let kept = self.rng.index(self.hosts[node].writes.len() + 1);
        self.write(node, kept);
        if let Some(wal_disk) = &mut self.wal_disks[node] {
            let Host { disk, writes, .. } = &mut self.hosts[node];
            match wal_disk.crash(disk, writes, &mut self.rng) {
                Ok(recovered) => *disk = recovered,
                Err(broken) => return self.violate(broken),
            }
        }
        self.unreported[node].clear();
        self.machines[node] = StateMachine::default();
        self.tick(node);
        let out = self.hosts[node].restart();
        self.machines[node].follow(&out);
        self.note_timers(node, &out);
        self.note_writes(node, &out);
        self.check_restart(node);
    }

    fn propose(&mut self, node: usize) {
        self.proposals += 1;
        let command = Payload::new(&self.proposals.to_le_bytes());
        self.deliver(node, Input::Propose(command));
    }

    /// Makes a request other than a proposal.
    fn request(&mut self, node: usize) {
        let other = NodeId(u16::try_from(self.rng.index(self.hosts.len())).expect("an id fits"));
        let input = match self.rng.below(12) {
            0 | 1 => Input::Change(self.draw_change()),
            2 => Input::Transfer { to: other },
            3 => Input::ForgetLeader,
            4 | 5 => return self.read(node, ReadMode::Index),
            6 | 7 => return self.read(node, ReadMode::Lease),
            8 | 9 => Input::Snapshot { index: self.machines[node].index, data: self.machines[node].bytes() },
            10 => Input::Unreachable(other),
            _ => Input::SendSnapshot { to: other },
        };
        self.deliver(node, input);
        let handed_out = self.machines[node].index;
        self.deliver(node, Input::Applied(handed_out));
        if self.rng.one_in(2) {
            self.deliver(node, Input::TimerFired(Timer::Batch));
        }
    }

    fn draw_change(&mut self) -> ChangeRequest {
        let mut changes = Vec::new();
        for _ in 0..[0, 1, 1, 1, 2, 3][self.rng.index(6)] {
            let id = NodeId(u16::try_from(self.rng.index(self.hosts.len())).expect("an id fits"));
            changes.push(match self.rng.below(5) {
                0 | 1 => Change::AddVoter(id),
                2 | 3 => Change::AddLearner(id),
                _ => Change::Remove(id),
            });
        }
        let transition = [Transition::Auto, Transition::Implicit, Transition::Explicit][self.rng.index(3)];
        ChangeRequest { changes, transition }
    }

    fn read(&mut self, node: usize, mode: ReadMode) {
        self.read_ids += 1;
        let id = ReadId(self.read_ids);
        self.reads.insert(id, self.committed);
        self.deliver(node, Input::Read { id, mode });
    }

    /// Makes `count` writes durable, or with a write-ahead log the writes of `count` syncs.
    fn write(&mut self, node: usize, count: usize) {
        let Host { writes, disk, .. } = &mut self.hosts[node];
        let count = match &mut self.wal_disks[node] {
            Some(wal_disk) => (0..count).map(|_| wal_disk.sync().len()).sum(),
            None => count,
        };
        for (id, write) in writes.drain(..count) {
            disk.apply(write);
            self.unreported[node].push(id);
        }
    }

    fn note_writes(&mut self, node: usize, out: &[Output]) {
        if let Some(wal_disk) = &mut self.wal_disks[node] {
            wal_disk.take(&self.hosts[node], out);
        }
    }

    fn violate(&mut self, what: String) {
        self.broken.get_or_insert(what);
    }

    /// Sets the clock of a host to the current time.
    fn tick(&mut self, node: usize) {
        let now = u128::from(self.time) * u128::from(self.rates[node]) / 1_000_000;
        self.hosts[node].now = LocalTime(u64::try_from(now).expect("a run is short"));
    }

    fn deliver(&mut self, node: usize, input: Input) {
        self.tick(node);
        let before = invariants::StateBefore::of(&self.hosts[node]);
        let by_clock = matches!(input, Input::Read { mode: ReadMode::Lease, .. });
        let out = self.hosts[node].step(input);
        self.check_step(node, &before, by_clock, &out);
        self.machines[node].follow(&out);
        self.check_machine(node);
        self.check_configuration(node);
        self.note_timers(node, &out);
        self.note_writes(node, &out);
        let from = self.hosts[node].config.id;
        for output in out {
            if let Output::Send { to, message } = output {
                self.network.push((from, to, message));
            }
        }
    }

    fn note_timers(&mut self, node: usize, out: &[Output]) {
        let now = self.hosts[node].now;
        for output in out {
            match output {
                Output::SetTimer { timer, range } => {
                    let delay = range.min_ns + self.rng.below(range.max_ns - range.min_ns + 1);
                    self.timers[node][*timer as usize] = (Some(now.after(delay)), delay);
                }
                Output::RearmTimer(timer) => {
                    let (deadline, delay) = &mut self.timers[node][*timer as usize];
                    *deadline = Some(now.after(*delay));
                }
                Output::CancelTimer(timer) => self.timers[node][*timer as usize].0 = None,
                _ => {}
            }
        }
    }
}

/// Returns the random numbers for one purpose of the setup. With separate numbers, all combinations of their
/// results occur.
fn setup_rng(seed: u64, purpose: u64) -> Rng {
    Rng::new(Rng::new(seed).bits() ^ purpose)
}

/// Draws one of several values.
fn one_of<T: Copy>(values: &[T], rng: &mut Rng) -> T {
    values[rng.index(values.len())]
}

/// Runs a cluster with random faults and options, which `change` may alter. Returns the first violation too.
pub(crate) fn mixed_chaos(
    seed: u64,
    steps: u32,
    change: impl Fn(Options) -> Options,
) -> (Chaos, Option<String>) {
    let draw = &mut setup_rng(seed, 2);
    let faults = Faults {
        nodes: one_of(&[3, 5, 4, 1, 3], draw),
        joiners: one_of(&[2, 0, 1, 3], draw),
        requests: 15,
        lost: one_of(&[10, 40, 1000], draw),
        election: one_of(&[60, 200], draw),
        ..DEFAULT_FAULTS
    };
    let drift = one_of(&[0, 1_000], draw);
    let same = draw.one_in(3).then(|| crate::invalid_input::options(&mut Rng::new(seed)));
    let mut chaos = Chaos::mixed(seed, faults, |rng| {
        let drawn = crate::invalid_input::options(rng);
        change(Options { clock_drift_max_ppm: drift, ..same.clone().unwrap_or(drawn) })
    });
    let broken = chaos.run(faults, steps);
    (chaos, broken)
}

/// Runs many clusters, checks that they converge, and adds up what happened.
fn run_many(seeds: std::ops::Range<u64>, steps: u32) -> (Counts, usize, usize) {
    let mut sum = Counts::default();
    let mut committed = 0;
    let mut elected = 0;
    for seed in seeds {
        let (mut chaos, broken) = mixed_chaos(seed, steps, |options| options);
        assert_eq!(broken, None, "seed {seed}");
        let applied = chaos.applied.len();
        let leaders = chaos.leaders.len();
        assert_eq!(chaos.check_convergence(), None, "seed {seed}");
        let Counts { installed, taken, reads, lease_reads, changes, joint, handed_over } = chaos.counts;
        sum.installed += installed;
        sum.taken += taken;
        sum.reads += reads;
        sum.lease_reads += lease_reads;
        sum.changes += changes;
        sum.joint += joint;
        sum.handed_over += handed_over;
        committed += applied;
        elected += leaders;
    }
    (sum, committed, elected)
}

#[test]
#[ignore = "slow"]
fn chaos_breaks_no_invariant_and_the_cluster_converges() {
    let mut committed = 0;
    let mut elected = 0;
    for seed in 0..300 {
        let draw = &mut setup_rng(seed, 2);
        let faults = Faults { nodes: one_of(&[3, 5, 4, 1, 7], draw), ..DEFAULT_FAULTS };
        let options = Options {
            noop_on_election: draw.one_in(2),
            entries_per_append_max: one_of(&[2, 64, 64], draw),
            ..Options::default()
        };
        let mut chaos = Chaos::new(seed, faults, &options);
        assert_eq!(chaos.run(faults, 1500), None, "seed {seed}");
        committed += chaos.applied.len();
        elected += chaos.leaders.len();
        assert_eq!(chaos.check_convergence(), None, "seed {seed}");
        for host in &chaos.hosts {
            assert_eq!(host.view().log, chaos.applied, "seed {seed}");
            assert_eq!(host.disk.log, chaos.applied, "seed {seed}");
        }
    }
    assert!(elected > 1000, "{elected} leaders: the faults are too frequent or too rare");
    assert!(committed > 1000, "{committed} entries: the faults are too frequent or too rare");
}

#[test]
#[ignore = "slow"]
fn chaos_with_any_options_breaks_no_invariant_and_the_cluster_converges() {
    let (counts, committed, elected) = run_many(0..300, 1500);
    assert!(elected > 500, "{elected} leaders: the faults are too frequent or too rare");
    assert!(committed > 2000, "{committed} entries: the faults are too frequent or too rare");
    let Counts { installed, taken, reads, lease_reads, changes, joint, handed_over } = counts;
    assert!(installed > 30 && taken > 100, "{counts:?}");
    assert!(reads > 300 && lease_reads > 30, "{counts:?}");
    assert!(changes > 100 && joint > 30 && handed_over > 30, "{counts:?}");
}

#[test]
fn equal_inputs_give_equal_outputs() {
    let faults = Faults { joiners: 2, requests: 15, ..DEFAULT_FAULTS };
    let run = || {
        let mut chaos = Chaos::mixed(1, faults, crate::invalid_input::options);
        assert_eq!(chaos.run(faults, 3000), None);
        chaos.hosts.into_iter().map(|host| host.node).collect::<Vec<_>>()
    };
    assert_eq!(run(), run());
}

/// For long manual runs: `SOAK=20000 cargo test --release -p raft-node --test it chaos_soak`.
#[test]
fn chaos_soak_runs_as_many_seeds_as_requested() {
    let seeds = option_env!("SOAK").map_or(4, |seeds| seeds.parse().expect("SOAK is a number"));
    let (counts, committed, elected) = run_many(1_000..1_000 + seeds, 3000);
    assert!(committed > 0 && elected > 0 && counts.reads > 0, "{counts:?}");
}

fn index(at: usize) -> LogIndex {
    LogIndex(u64::try_from(at).expect("an index fits"))
}

fn position(index: LogIndex) -> Option<usize> {
    usize::try_from(index.0.checked_sub(1)?).ok()
}

/// Returns whether a disk has the entry that was applied at `index`, in its log or in its snapshot.
fn holds(disk: &Durable, index: LogIndex, entry: &Entry) -> bool {
    let base = disk.base.0.0;
    match index.0.checked_sub(base + 1) {
        Some(offset) => disk.log.get(usize::try_from(offset).expect("an index fits")) == Some(entry),
        None => true,
    }
}
