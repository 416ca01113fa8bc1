//! Chains: runs that pass the cluster from one quorum to the next, with few or no writes.
//!
//! Each quorum shares as few nodes as possible with the one before. Those nodes, the *pivots*, are all that
//! carries writes and votes across the change, so whatever they forget is lost.
//!
//! Under load, the next write soon repairs what a change of leader has left behind. So the workload rests,
//! and one client makes single calls. A run keeps its habits, such as "never write" or "always leave a write
//! on the old leader", because independent draws would seldom repeat a choice often enough.

mod rivals;

use super::faults::{Fault, end_of_partition};
use super::steps::{await_leader, name, partition_into};
use super::{Drawing, EXCLUSIVE};
use crate::shares::{Percent, weighted};
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{
    Bind, Call, ClientSet, Ends, Key, KeyValue, Keyed, Links, Nodes, Operation, Pick, Scenario, Sleep, Step,
    Target,
};
use sim_core::RandomStream;

/// The numbers of quorums. Figure 8 of the Raft paper needs five.
const QUORUMS: [u64; 8] = [3, 4, 5, 5, 6, 6, 7, 7];

/// The names of the nodes of the current quorum, of its leader, and of the pivots of the last change.
const QUORUM: &str = "quorum_nodes";
const LEADER: &str = "elected";
const PIVOTS: &str = "pivots";

/// The name of the node that crashes in the middle of its work.
const VICTIM: &str = "victim";

/// A leader is asked for this many of the latest keys.
const KEYS_READ: usize = 4;

/// A long backlog has this many writes of this many bytes, so that it may need several messages.
const BACKLOG: u64 = 16;
const BACKLOG_BYTES: u32 = 1_000;

/// The time for all writes to a leader that is cut off. It must still believe that it leads.
pub(super) const STRANDING: Percent = Percent(40);

/// Bounds for the file operations before a crash. A log needs three for a commit, and a B-tree a dozen. A
/// start or a catch-up needs more.
const OF_WRITE: [u64; 2] = [3, 12];
const OF_RECOVERY: [u64; 3] = [6, 18, 64];

/// How often a run does something, when it has the chance.
#[derive(Clone, Copy)]
enum Habit {
    Never,
    Sometimes,
    Always,
}

impl Habit {
    fn applies(self, stream: &mut RandomStream) -> bool {
        match self {
            Self::Never => false,
            Self::Sometimes => stream.coin(),
            Self::Always => true,
        }
    }
}

/// What a run does in each quorum, and between two of them.
#[derive(Clone, Copy)]
struct Habits {
    reads: Habit,
    writes: Habit,
    /// Whether a leader gets writes after it is cut off.
    strands: Habit,
    /// Whether it then gets a long backlog.
    has_backlog: bool,
    /// Whether a node crashes while it writes, starts, catches up or votes.
    interrupts: Habit,
    /// Whether nodes restart between two quorums.
    restarts: Habit,
    /// A kill or a power loss.
    crash: Fault,
    /// Whether a quorum begins with new connections. Otherwise TCP may deliver what an old leader has sent.
    resets: bool,
}

impl Habits {
    fn draw(stream: &mut RandomStream) -> Self {
        use Habit::{Always, Never, Sometimes};
        let writes = *stream.pick(&[Never, Never, Sometimes, Always]);
        // A run without any write has little to lose.
        let has_only_stranded = matches!(writes, Never) && !stream.one_in(4);
        Self {
            reads: *stream.pick(&[Sometimes, Always, Always, Always]),
            writes,
            strands: if has_only_stranded { Always } else { *stream.pick(&[Never, Sometimes, Always]) },
            has_backlog: stream.one_in(4),
            interrupts: *stream.pick(&[Never, Never, Sometimes, Always]),
            restarts: *stream.pick(&[Never, Sometimes, Always]),
            crash: *stream.pick(&[Fault::Kill, Fault::PowerLoss]),
            resets: !stream.one_in(4),
        }
    }
}

/// How the next quorum differs from the current one.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Change {
    LeaderLeaves,
    FollowersLeave,
    /// All voters meet, so that those who were away learn the current term.
    AllReturn,
}

/// A chain whose steps are being drawn.
struct Chain<'d, 'a> {
    drawing: &'d mut Drawing<'a>,
    habits: Habits,
    steps: Vec<Step>,
    /// The number of voters in the current quorum.
    size: usize,
    /// The key of each write so far.
    keys: Vec<Key>,
}

/// Returns whether a drawn scenario is a chain.
pub(crate) fn is_chain(scenario: &Scenario) -> bool {
    scenario.steps.iter().any(|step| matches!(step, Step::Pick(pick) if pick.name.as_str() == LEADER))
}

impl Drawing<'_> {
    /// Returns whether the run is a chain. Half of the runs with three or more voters are, because chains are
    /// cheap. Without cluster checkpoints, no trials add further faults, and only a quarter are chains.
    pub(super) fn deals_chain(&self) -> bool {
        let has_checkpoints = self.dealer.abilities.shares_starts;
        // A chain calls no operation, and the first runs of a campaign must call each.
        let owes_operations = has_checkpoints && self.dealer.is_early() && self.has_operations();
        let is_possible = self.victims.has_minority() && !self.has_damage() && !owes_operations;
        if self.dealer.is_early() {
            // A bare quorum must serve only the kinds of call that have worked before, and a chain makes few.
            return is_possible && self.dealer.deal_to_run(EXCLUSIVE, [false, false, true, has_checkpoints]);
        }
        is_possible && self.dealer.deal_to_run("chain", [true, has_checkpoints, false, false])
    }

    /// Draws the steps of a chain.
    pub(super) fn chain(&mut self) -> Vec<Step> {
        let habits = Habits::draw(&mut self.stream);
        let quorums = *self.stream.pick(&QUORUMS);
        let voters = self.victims.voters.clone();
        let mut chain =
            Chain { drawing: self, habits, steps: Vec::new(), size: voters.len(), keys: Vec::new() };

        chain.steps.push(Step::StopClients(ClientSet::default()));
        chain.put(None, 0, Percent(300));
        if chain.drawing.elects_rivals {
            chain.elect_rivals();
        }
        chain.bind(QUORUM, Target::nodes(voters));
        chain.serve();
        for _ in 1..quorums {
            chain.change();
            chain.serve();
        }
        chain.steps
    }
}

impl Chain<'_, '_> {
    /// Waits for the leader of the quorum, and makes the calls of the run's habits.
    fn serve(&mut self) {
        // Without a leader, the chain goes on with any node.
        self.pick(LEADER, 1, named(QUORUM));
        let Drawing { server, scenario, .. } = &*self.drawing;
        self.steps.push(await_leader(named(QUORUM), Some(name(LEADER)), server, scenario));

        let pause = *self.drawing.stream.pick(&[5, 100, 200].map(Percent));
        self.wait(pause);
        if self.has(self.habits.reads) {
            self.read();
        }
        if self.has(self.habits.writes) {
            self.write();
        }
    }

    fn read(&mut self) {
        // A `get` would take a message from a queue, and needs a position in a log.
        if self.drawing.server.is_queue() || self.drawing.server.is_log() {
            return;
        }
        let last_keys = self.keys[self.keys.len().saturating_sub(KEYS_READ)..].to_vec();
        for key in last_keys {
            self.call(Operation::Get(Keyed { key }), self.leader(), Percent(100));
        }
    }

    fn write(&mut self) {
        let is_interrupted = self.has(self.habits.interrupts);
        if is_interrupted {
            self.arm_crash(&OF_WRITE);
        }
        self.put(self.leader(), 0, Percent(100));
        if is_interrupted {
            self.end_crash();
        }
    }

    /// Passes the cluster to the next quorum.
    fn change(&mut self) {
        let change = self.draw_change();
        if change == Change::LeaderLeaves && self.has(self.habits.strands) {
            self.strand();
        }

        self.choose_quorum(change);
        if change != Change::AllReturn && self.has(self.habits.restarts) {
            self.stop_nodes(change);
        }

        let side = self.drawing.victims.with_other_roles(named(QUORUM));
        let partition =
            if change == Change::AllReturn { end_of_partition() } else { partition_into(vec![side]) };
        self.steps.push(partition);
        if self.habits.resets {
            let ends = Ends::Between(named(QUORUM), named(QUORUM));
            self.steps.push(Step::ResetConnections(Links { ends }));
        }

        if self.has(self.habits.interrupts) {
            self.interrupt_recovery();
        }
        self.restart_crashed();
        // An old leader needs time to learn that it is deposed.
        self.wait(Percent(50));
    }

    /// Draws a change. Most depose the leader, because only an election tests what the pivots remember.
    fn draw_change(&mut self) -> Change {
        let is_whole = self.size == self.drawing.victims.voters.len();
        let weights = [
            (Change::LeaderLeaves, 6),
            (Change::FollowersLeave, 1),
            (Change::AllReturn, if is_whole { 0 } else { 4 }),
        ];
        weighted(&mut self.drawing.stream, weights)
    }

    /// Cuts the leader off, and gives it writes that it cannot replicate.
    fn strand(&mut self) {
        let side = self.drawing.victims.with_other_roles(named(LEADER));
        self.steps.push(partition_into(vec![side]));

        let (count, bytes) = if self.habits.has_backlog { (BACKLOG, BACKLOG_BYTES) } else { (1, 0) };
        for _ in 0..count {
            self.put(self.leader(), bytes, Percent(STRANDING.0 / count));
        }
    }

    /// Binds the next quorum. A smallest one has all voters that were away, and as few others as possible.
    fn choose_quorum(&mut self, change: Change) {
        let voters = self.drawing.victims.voters.clone();
        if change == Change::AllReturn {
            self.size = voters.len();
            return self.bind(QUORUM, Target::nodes(voters));
        }

        let smallest = voters.len() / 2 + 1;
        let away = voters.len() - self.size;
        let keeps_leader = change == Change::FollowersLeave;
        let followers = smallest - away - usize::from(keeps_leader);
        self.size = smallest;

        let mut pivots = Vec::from_iter(keeps_leader.then(|| named(LEADER)));
        if followers > 0 {
            let others = Target::List(vec![named(LEADER), Target::all_but(named(QUORUM))]);
            self.pick(PIVOTS, followers, Target::all_but(others));
            pivots.push(named(PIVOTS));
        }
        if keeps_leader {
            self.bind(PIVOTS, Target::List(pivots));
        }

        let returning = Target::all_but(self.drawing.victims.with_other_roles(named(QUORUM)));
        self.bind(QUORUM, Target::List(vec![named(PIVOTS), returning]));
    }

    /// Stops the old leader, the pivots or both.
    fn stop_nodes(&mut self, change: Change) {
        let both = Target::List(vec![named(LEADER), named(PIVOTS)]);
        let nodes = if change == Change::LeaderLeaves {
            self.drawing.stream.pick(&[named(LEADER), named(PIVOTS), both]).clone()
        } else {
            named(PIVOTS)
        };
        self.steps.push(self.habits.crash.step(nodes));
    }

    /// Crashes a node of the new quorum while it starts, catches up or votes.
    fn interrupt_recovery(&mut self) {
        self.arm_crash(&OF_RECOVERY);
        self.restart_crashed();
        self.steps.push(Step::Sleep(Sleep::For(self.drawing.scenario.raft.election_timeout.1)));
        self.wait(Percent(50));
        self.steps.push(Step::Disarm(Nodes { nodes: named(VICTIM) }));
    }

    fn arm_crash(&mut self, bounds: &[u64]) {
        self.pick(VICTIM, 1, named(QUORUM));
        let step = self.drawing.armed_crash(self.habits.crash, named(VICTIM), bounds);
        self.steps.push(step);
    }

    fn end_crash(&mut self) {
        self.steps.push(Step::Disarm(Nodes { nodes: named(VICTIM) }));
        self.restart_crashed();
    }

    /// Writes a new key, with a value of about this many bytes if the client takes that.
    fn put(&mut self, to: Option<Target>, bytes: u32, within: Percent) {
        let server = self.drawing.server;
        let text = format!("chain{}", self.keys.len());
        let key = if server.is_queue() { ServerOffer::QUEUE } else { &text };
        let key: Key = key.parse().expect("that is a key");
        let width = bytes.min(server.value_max) as usize;

        self.keys.push(key.clone());
        self.call(Operation::Put(KeyValue { key, value: format!("{text:.<width$}") }), to, within);
    }

    fn call(&mut self, operation: Operation, to: Option<Target>, within: Percent) {
        if self.drawing.server.stores_values() {
            let within = self.drawing.of_timeout(within);
            self.steps.push(Step::Call(Call { to, within, ..Call::of(operation) }));
        }
    }

    /// Returns the node that gets the calls for the leader. There is none if voters may serve no clients.
    fn leader(&self) -> Option<Target> {
        self.drawing.server.voters_hold_all_data().then(|| named(LEADER))
    }

    fn has(&mut self, habit: Habit) -> bool {
        habit.applies(&mut self.drawing.stream)
    }

    fn wait(&mut self, share: Percent) {
        self.steps.push(Step::Sleep(Sleep::For(self.drawing.of_timeout(share))));
    }

    fn restart_crashed(&mut self) {
        self.steps.push(Step::Restart(Nodes { nodes: Target::Crashed }));
    }

    fn bind(&mut self, text: &str, to: Target) {
        self.steps.push(Step::Bind(Bind { name: name(text), to }));
    }

    fn pick(&mut self, text: &str, count: usize, from: Target) {
        let count = count.try_into().expect("a cluster has fewer nodes");
        self.steps.push(Step::Pick(Pick { name: name(text), count, from }));
    }
}

fn named(text: &str) -> Target {
    Target::Named(name(text))
}
