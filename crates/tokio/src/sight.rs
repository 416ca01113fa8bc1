//! Learns what an adapter shows of its Raft, from a short trial run.
//!
//! The checks and the scenarios that need more must be known before a run begins. The trial has three nodes,
//! no faults, and no delays. It is the same each time. If it goes wrong, the runs will say why.

use crate::lock;
use seaworthy_node::{
    Action, Actions, Configuration, Envelope, Event, Guest, GuestSettings, Implementation, LocalTime,
    LogIndex, MessageFacts, Node, NodeId, Options, Payload, PersistId, Role, Start, Timer,
};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

const NODES: u16 = 3;

/// The most events of the trial. A library that counts short ticks needs thousands before its first election.
const EVENTS_MAX: u32 = 20_000;

/// The trial proposes a command in one of this many rounds of timers.
const ROUNDS_PER_PROPOSAL: u32 = 8;

/// What an adapter has shown so far.
#[derive(Clone, Copy, Default)]
struct Seen {
    role: bool,
    applied_index: bool,
    command_alone: bool,
    message: bool,
    undescribed_message: bool,
    described_entries: bool,
    described_acknowledgement: bool,
    described_vote: bool,
    empty_entry: bool,
    /// The number of commands that the nodes have applied.
    commands: u16,
}

#[derive(Default)]
pub(crate) struct Sight(Mutex<Seen>);

/// What an adapter does not show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Hidden {
    pub(crate) roles: bool,
    /// Which of its requests append entries.
    pub(crate) entries: bool,
    /// Which of its replies acknowledge them.
    pub(crate) acknowledgements: bool,
    pub(crate) votes: bool,
    /// When an entry without a command is committed.
    pub(crate) empty_entries: bool,
}

impl Sight {
    pub(crate) fn note_status(&self, role: Role, applied: Option<LogIndex>) {
        let seen = &mut lock(&self.0);
        seen.role |= role != Role::Follower;
        seen.applied_index |= applied.is_some();
    }

    /// Notes that the adapter has handed over a command without its entry.
    pub(crate) fn note_command_alone(&self) {
        lock(&self.0).command_alone = true;
    }

    /// Notes that the adapter has handed over an entry without a command.
    pub(crate) fn note_empty_entry(&self) {
        lock(&self.0).empty_entry = true;
    }

    fn note_action(&self, action: &Action<Envelope>) {
        let seen = &mut lock(&self.0);
        match action {
            Action::Send(_, message) => {
                let facts = Guest::describe(message);
                seen.message = true;
                seen.undescribed_message |= matches!(facts, MessageFacts::Other { .. });
                seen.described_entries |= matches!(facts, MessageFacts::AppendEntries { .. });
                seen.described_acknowledgement |= matches!(facts, MessageFacts::AppendEntriesAccepted { .. });
                seen.described_vote |= matches!(facts, MessageFacts::RequestVoteResponse { .. });
            }
            Action::Apply(_, entry) => seen.commands += u16::from(!entry.payload().is_empty()),
            _ => {}
        }
    }

    /// Makes the trial with nodes that report to this sight.
    pub(crate) fn try_out(&self, implementation: &Implementation) -> Hidden {
        let is_complete = sim_core::catch_panic(|| Trial::start(implementation, self).run()).is_ok();
        let seen = *lock(&self.0);
        Hidden {
            roles: is_complete && seen.message && !seen.role,
            entries: seen.undescribed_message && !seen.described_entries,
            acknowledgements: seen.undescribed_message && !seen.described_acknowledgement,
            votes: seen.undescribed_message && !seen.described_vote,
            empty_entries: seen.command_alone && !seen.applied_index && !seen.empty_entry,
        }
    }
}

/// A node of the trial.
struct Machine {
    guest: Guest,
    host: Actions<Envelope>,
    last_write: PersistId,
    wake_up: Option<u64>,
}

struct Trial<'a> {
    sight: &'a Sight,
    machines: Vec<Machine>,
    queue: VecDeque<(NodeId, Event<Envelope>)>,
    now: u64,
}

impl<'a> Trial<'a> {
    fn start(implementation: &Implementation, sight: &'a Sight) -> Self {
        let ids = Vec::from_iter((0..NODES).map(NodeId));
        let voters = Configuration::of_voters(&ids).expect("they differ");
        let settings = GuestSettings {
            implementation: implementation.clone(),
            nodes: NODES,
            chosen: Arc::default(),
            tampering: None,
            may_be_cloned: false,
            life: 1,
            is_repairing: false,
        };

        let mut trial = Self { sight, machines: Vec::new(), queue: VecDeque::new(), now: 0 };
        for id in ids {
            let mut start = Start::new(id, voters.clone(), Options::default());
            start.seed = id.0.into();
            let mut host = Actions::default();
            let guest = Guest::start(&settings, &start, &mut host);
            trial.machines.push(Machine { guest, host, last_write: PersistId(0), wake_up: None });
            trial.perform(id);
        }
        trial
    }

    /// Runs the nodes until they have applied as many commands as there are nodes.
    fn run(mut self) {
        let mut rounds = 0_u32;
        for _ in 0..EVENTS_MAX {
            if self.queue.is_empty() {
                rounds += 1;
                self.fire_next_timer();
                if rounds.is_multiple_of(ROUNDS_PER_PROPOSAL) {
                    let proposals = (0..NODES).map(|id| (NodeId(id), Event::Propose(Payload::new(b"trial"))));
                    self.queue.extend(proposals);
                }
            }

            let Some((id, event)) = self.queue.pop_front() else { return };
            let Machine { guest, host, .. } = &mut self.machines[usize::from(id.0)];
            host.now = LocalTime(self.now);
            guest.handle(event, host);
            self.perform(id);
            if lock(&self.sight.0).commands >= NODES {
                return;
            }
        }
    }

    fn fire_next_timer(&mut self) {
        let timers = (0..NODES).zip(&self.machines).filter_map(|(id, machine)| Some((machine.wake_up?, id)));
        if let Some((due, id)) = timers.min() {
            self.now = due;
            self.machines[usize::from(id)].wake_up = None;
            self.queue.push_back((NodeId(id), Event::Timer(Timer::Batch)));
        }
    }

    fn perform(&mut self, id: NodeId) {
        let machine = &mut self.machines[usize::from(id.0)];
        for action in machine.host.list.drain(..) {
            self.sight.note_action(&action);
            match action {
                Action::Send(to, message) => self.queue.push_back((to, Event::Message { from: id, message })),
                Action::SetTimer(Timer::Batch, delay) => machine.wake_up = Some(self.now + delay.max_ns),
                Action::Persist(_) => {
                    machine.last_write = machine.last_write.next();
                    self.queue.push_back((id, Event::Durable(machine.last_write)));
                }
                _ => {}
            }
        }
    }
}
