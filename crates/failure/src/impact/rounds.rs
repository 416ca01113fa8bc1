//! Draws the steps that turn a broken rule into a client-visible impact: rounds in which a part of the
//! cluster elects a leader and takes writes, and reads at the end.
//!
//! Raft's rules keep what one leader has committed safe from the next one. So each round has another leader,
//! whose voters have often missed the round before. All faults are within the fault model.

use seaworthy_record::record::Role;
use seaworthy_scenario::{
    Call, Crash, DropAfter, If, KeyValue, Keyed, Nodes, Operation, Partition, Pending, Predicate, Propose,
    Provoke, RoleIs, Scenario, Sleep, Step, Target,
};
use sim_core::{InFlight, ProcessId, RandomStream, Span};

/// The number of clients that take turns. Each makes one call at a time. Several are needed, so that writes
/// continue while one client waits for an old leader.
const CLIENTS: usize = 3;

/// The key of all calls. It is the first key of a workload, so a read also shows the lost writes of that.
const KEY: &str = "k0";

/// Steps that are being drawn for a cluster.
pub(super) struct Rounds<'a> {
    scenario: &'a Scenario,
    draws: RandomStream,
    steps: Vec<Step>,
    /// The longest usual time for a request and its answer, with a write at both ends.
    round_trip: Span,
    /// Whether clients write, or the steps only propose commands. A proposal needs no session, and so no
    /// earlier commit.
    has_clients: bool,
    /// The node of the last round.
    last: Option<u16>,
    writes: usize,
}

const fn all() -> Nodes {
    Nodes { nodes: Target::All }
}

fn leads(node: u16) -> Predicate {
    Predicate::Role(RoleIs { of: Target::Node(node), is: Role::Leader, term: None })
}

impl<'a> Rounds<'a> {
    pub(super) fn new(scenario: &'a Scenario, mut draws: RandomStream) -> Self {
        let one_way = scenario.network.latency.longest().plus(scenario.storage.write.longest());
        let round_trip = one_way.times(2).min(scenario.raft.election_timeout.0).max(Span::from_millis(1));
        let has_clients = !draws.one_in(4);
        Self { scenario, draws, steps: Vec::new(), round_trip, has_clients, last: None, writes: 0 }
    }

    /// Returns the steps for a cluster that has just started.
    pub(super) fn on_new_cluster(mut self) -> Vec<Step> {
        if self.has_clients || self.draws.coin() {
            // Opens the sessions of the clients.
            let node = self.any_node();
            self.elect(node);
            for _ in 0..CLIENTS {
                self.write(node);
            }
            self.sleep(self.round_trip.times(4));
            self.last = Some(node);

            if !self.draws.one_in(4) {
                self.separate(&[node]);
                self.write(node);
                self.sleep(self.round_trip);
            }
        }

        for _ in 0..self.draws.between(2, 4) {
            self.round();
        }
        self.finish()
    }

    /// Returns the steps for a cluster in which `culprit` has just broken a rule.
    pub(super) fn after_breach(mut self, culprit: Option<ProcessId>) -> Vec<Step> {
        let culprit = culprit.map(|node| node.0).filter(|node| *node < self.scenario.nodes);
        let culprit = culprit.unwrap_or_else(|| self.any_node());
        let node = Target::Node(culprit);

        // Keeps later messages and writes from repairing the breach.
        match self.draws.below(6) {
            0 => self.steps.push(Step::Reboot(Nodes { nodes: node })),
            1 => self.steps.push(Step::Crash(Crash::of(node))),
            2 | 3 => {
                self.steps.push(Step::DropPending(Pending { from: Some(node), to: None, kind: None }));
                self.separate(&[culprit]);
                self.sleep(self.round_trip);
            }
            4 => self.write_and_wait(culprit),
            _ => self.pause(),
        }
        self.last = Some(culprit);

        self.steps.extend([
            Step::Disarm(all()),
            Step::Resume(all()),
            Step::ReleaseWrites(all()),
            Step::ReleaseApplies(all()),
            Step::ReleaseTimers(all()),
        ]);

        if self.draws.one_in(6) {
            self.steps.extend([Step::Heal, Step::Provoke(Provoke::default())]);
        } else {
            for _ in 0..self.draws.below(3) {
                self.round();
            }
        }
        self.finish()
    }

    /// Lets a part of the cluster elect a leader, which then takes a write.
    fn round(&mut self) {
        let mut others: Vec<u16> = (0..self.scenario.nodes).collect();
        let count = others.len();
        let size = if self.draws.one_in(6) { 1 + self.draws.index(count) } else { count / 2 + 1 };
        if size < count && !self.draws.one_in(4) {
            others.retain(|node| Some(*node) != self.last);
        }
        let side: Vec<u16> = (0..size).map(|_| others.swap_remove(self.draws.index(others.len()))).collect();
        let node = side[0];

        self.steps.extend([Step::Heal, Step::Restart(Nodes { nodes: Target::Crashed })]);
        self.separate(&side);
        if self.draws.one_in(4) {
            let nodes = Target::Node(*self.draws.pick(&side));
            self.steps.push(Step::Reboot(Nodes { nodes }));
        }
        if self.draws.one_in(3) {
            // The leader reaches its voters only with its first messages.
            let count = u32::from(self.scenario.nodes - 1) * *self.draws.pick(&[1, 1, 2, 2, 3, 4]);
            self.steps.push(Step::DropAfter(DropAfter { from: Target::Node(node), count }));
        }

        self.elect(node);
        if self.draws.one_in(4) {
            self.separate(&[node]);
        }
        if !self.draws.one_in(4) {
            self.write_and_wait(node);
        } else {
            self.sleep(self.round_trip.times(2));
        }
        self.last = Some(node);
    }

    /// Lets a node campaign. Its first election may only tell it the current term.
    fn elect(&mut self, node: u16) {
        let raft = &self.scenario.raft;
        if raft.lease_reads {
            self.sleep(raft.election_timeout.0);
        }
        if raft.check_quorum || raft.pre_vote {
            self.steps.push(Step::ForgetLeader(all()));
        }
        let wait = Step::Sleep(Sleep::For(self.round_trip.times(1 + u64::from(raft.pre_vote))));
        let campaign = vec![Step::Campaign(Target::Node(node)), wait];
        let unless_leader = Step::If(If { that: leads(node), then: Vec::new(), otherwise: campaign });
        self.steps.extend([unless_leader.clone(), unless_leader]);
    }

    /// Heals the cluster, and reads from its leader. A last write makes the leader commit all of its log.
    fn finish(mut self) -> Vec<Step> {
        self.steps.extend([Step::Heal, Step::Restart(Nodes { nodes: Target::Crashed })]);
        let node = self.any_node();
        self.elect(node);
        self.steps.push(Step::Propose(Propose::to_leader("last".to_string())));
        self.sleep(self.round_trip.times(2));
        if self.has_clients || self.scenario.workload.is_some() || !self.scenario.callers().is_empty() {
            let get = Call::of(Operation::Get(Keyed { key: KEY.parse().expect("it is a key") }));
            self.steps.push(Step::Call(Call {
                to: Some(Target::Leader),
                within: self.round_trip.times(6),
                ..get
            }));
        }
        self.steps
    }

    /// Writes at a node, and waits until the write is on its way, or until it can be done.
    fn write_and_wait(&mut self, node: u16) {
        self.write(node);
        if self.draws.coin() { self.pause() } else { self.sleep(self.round_trip.times(3)) }
    }

    /// Sends a new value to a node. A client appends it, so that any later read shows its loss.
    fn write(&mut self, node: u16) {
        self.writes += 1;
        let to = Target::Node(node);
        let value = format!("w{}", self.scenario.steps.len() + self.writes);
        self.steps.push(if self.has_clients {
            let append = Operation::Append(KeyValue { key: KEY.parse().expect("it is a key"), value });
            let client = format!("writer{}", self.writes % CLIENTS).parse().expect("it is a name");
            // A client that waits through the next rounds may get a late answer, but makes no other call
            // meanwhile.
            let within = self.round_trip.times(*self.draws.pick(&[6, 30]));
            Step::Call(Call { client, to: Some(to), within, wait: false, ..Call::of(append) })
        } else {
            Step::Propose(Propose { to, ..Propose::to_leader(value) })
        });
    }

    /// Cuts some nodes off from the others.
    fn separate(&mut self, side: &[u16]) {
        let rest: Vec<u16> = (0..self.scenario.nodes).filter(|node| !side.contains(node)).collect();
        let groups = [side, &rest].into_iter().filter(|group| !group.is_empty());
        let groups = groups.map(|group| Target::nodes(group.iter().copied())).collect();
        self.steps.push(Step::Partition(Partition { groups, in_flight: InFlight::Drop }));
    }

    /// Waits for a random part of a round trip and a half.
    fn pause(&mut self) {
        let span = Span::from_nanos(self.round_trip.nanos() / 8 * self.draws.between(1, 12));
        self.sleep(span);
    }

    fn sleep(&mut self, span: Span) {
        self.steps.push(Step::Sleep(Sleep::For(span)));
    }

    fn any_node(&mut self) -> u16 {
        u16::try_from(self.draws.below(self.scenario.nodes.into())).expect("it is below the number of nodes")
    }
}
