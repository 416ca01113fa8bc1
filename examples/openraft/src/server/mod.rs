//! What the tasks of a node share: the recording host, a copy of the disk, and what waits for an event.

mod commits;
mod guards;
mod log_store;
mod metadata;
mod state_machine;
mod timers;

use crate::choices::{Choices, LogWrites, SaveCommitted};
use crate::message::{Message, Response};
use crate::settings::{Settings, config};
use crate::types::{LogId, Types};
use commits::Acknowledgements;
use guards::Guards;
use metadata::Metadata;
use openraft::Config;
use openraft::storage::IOFlushed;
use seaworthy::node::{
    Actions, Configuration, Durable, Entry, EntryKind, Host, LogIndex, NodeId, Options, PersistId, Report,
    Role, Start, Write,
};
use seaworthy::sim_core::RandomStream;
use state_machine::Machine;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use timers::Timers;
use tokio::sync::oneshot;

/// How long the slow forms of storage take in addition to the disk.
const STORAGE_DELAY: Duration = Duration::from_micros(500);

pub(crate) type Raft = openraft::Raft<Types, Handle>;

/// Shared access to a server. This is openraft's log store, state machine and network factory.
#[derive(Clone)]
pub(crate) struct Handle(Arc<Mutex<Server>>);

pub(crate) struct Server {
    pub(crate) id: NodeId,
    pub(crate) settings: Settings,
    pub(crate) choices: Choices,
    pub(crate) options: Options,
    pub(crate) config: Config,
    pub(crate) guards: Guards,
    pub(crate) draws: RandomStream,
    /// The runtime's time.
    pub(crate) now: Duration,
    /// Records the calls of tasks. The node performs them at the end of each event.
    pub(crate) host: Actions<Message>,
    pub(crate) timers: Timers,
    pub(crate) role: Role,
    /// The disk after all writes so far, durable or not.
    pub(crate) disk: Durable,
    pub(crate) metadata: Metadata,
    /// The content of entry 0. It is never written: the host provides it at each start.
    pub(crate) initial: Arc<Configuration>,
    /// Whether openraft sees a log without entry 0 that was never purged.
    pub(crate) is_log_blank: bool,
    /// How many calls are in progress that leave their joint configuration themselves.
    pub(crate) changes: u32,
    /// The last configuration in the log, and its index.
    pub(crate) configuration: (LogIndex, Arc<Configuration>),
    pub(crate) commit: LogIndex,
    pub(crate) acknowledgements: Acknowledgements,
    /// The shortest lease of this node and of those that have answered it. openraft takes all to be equal.
    pub(crate) shortest_lease: Duration,
    pub(crate) has_started: bool,
    pub(crate) machine: Machine,
    /// The RPCs that wait for a response, by id.
    pub(crate) calls: BTreeMap<u64, oneshot::Sender<Response>>,
    last_call: u64,
    /// The nodes that were reported as unreachable, and have not answered since.
    pub(crate) unreachable: BTreeSet<NodeId>,
    /// The end of the operation `break_calls`.
    pub(crate) breaks_calls_until: Duration,
    pub(crate) writes: VecDeque<(PersistId, Waiter)>,
}

/// What waits for a write to be durable.
pub(crate) enum Waiter {
    Task(oneshot::Sender<()>),
    /// An append, with its last entry.
    Callback(IOFlushed<Types>, LogId),
}

impl Handle {
    pub(crate) fn new(settings: Settings, start: &Start) -> Self {
        let config = config(settings, start);
        let mut choices = Choices::of(start);
        if settings.restores_leader {
            choices.save_committed = SaveCommitted::Durable;
        }

        let disk = &start.durable;
        // `initialize` takes no learners.
        let is_new =
            choices.initializes && *disk == Durable::default() && start.configuration.learners().is_empty();
        let has_lost_purge = choices.loses_purge && disk.log.is_empty() && disk.snapshot.is_some();

        Self(Arc::new(Mutex::new(Server {
            id: start.id,
            settings,
            host: Actions::default(),
            acknowledgements: Acknowledgements::default(),
            shortest_lease: Duration::from_millis(config.election_timeout_max),
            timers: Timers::new(start, &config),
            choices,
            config,
            options: start.options.clone(),
            guards: Guards::default(),
            draws: RandomStream::new(start.seed, "adapter", 0),
            now: Duration::ZERO,
            is_log_blank: is_new || has_lost_purge,
            changes: 0,
            breaks_calls_until: Duration::ZERO,

            role: Role::Follower,
            disk: start.durable.clone(),
            metadata: Metadata::decode(&start.metadata),
            initial: Arc::new(start.configuration.clone()),
            configuration: Default::default(),
            commit: LogIndex::ZERO,

            has_started: false,
            machine: Machine::default(),
            calls: BTreeMap::new(),
            unreachable: BTreeSet::new(),
            // A response to a call from before a crash must not match a new call.
            last_call: start.seed,
            writes: VecDeque::new(),
        })))
    }

    /// Waits until a restored leader knows its commit index again, as openraft's documentation asks of reads.
    pub(crate) async fn recover(&self, raft: &Raft) -> Option<()> {
        if self.lock().is_restored() && !self.lock().guards.has_recovered {
            let lease = self.lock().lease();
            raft.wait_for_recovery(Some(lease)).await.ok()?;
            self.lock().guards.has_recovered = true;
        }
        Some(())
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Server> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Server {
    pub(crate) fn next_call(&mut self) -> u64 {
        self.last_call = self.last_call.wrapping_add(1);
        self.last_call
    }

    /// Draws whether the transport fails at once.
    pub(crate) fn breaks_call(&mut self) -> bool {
        self.now < self.breaks_calls_until && self.draws.one_in(3)
    }

    pub(crate) fn is_restored(&self) -> bool {
        self.guards.restored_term == Some(self.disk.hard.term)
    }

    pub(crate) fn is_storage_busy(&self) -> bool {
        !self.writes.is_empty() || self.machine.is_busy()
    }

    /// Sends the response to a call.
    pub(crate) fn respond(&mut self, to: NodeId, call: u64, response: Response) {
        self.host.send(to, Message::Response { call, response, lease: self.lease() });
    }

    /// Adds the metadata to the next write.
    fn save_metadata(&mut self) {
        self.host.set_metadata(&self.metadata.encode());
    }

    /// Begins a write.
    pub(crate) fn write(&mut self, write: Write) -> PersistId {
        let id = self.host.persist(&write);
        let changes_configuration = write.log.as_ref().is_some_and(|log| {
            log.first <= self.configuration.0
                || log.entries.as_slice().iter().any(|entry| matches!(entry.kind, EntryKind::Change(_)))
        });
        self.disk.apply(write);
        if changes_configuration {
            self.report_configuration();
        }
        id
    }

    /// Begins a write. The receiver is ready when it is durable.
    pub(crate) fn write_durably(&mut self, write: Write) -> oneshot::Receiver<()> {
        let (sender, receiver) = oneshot::channel();
        let id = self.write(write);
        self.writes.push_back((id, Waiter::Task(sender)));
        receiver
    }

    /// Returns a receiver that is ready when all votes, entries and snapshots so far are durable.
    pub(crate) fn await_writes(&mut self) -> oneshot::Receiver<()> {
        let (sender, receiver) = oneshot::channel();
        match self.writes.back() {
            Some((id, _)) => self.writes.push_back((*id, Waiter::Task(sender))),
            None => _ = sender.send(()),
        }
        receiver
    }

    pub(crate) fn on_durable(&mut self, id: PersistId, runtime: &seaworthy_runtime::Runtime) {
        while self.writes.front().is_some_and(|(first, _)| *first == id)
            && let Some((_, waiter)) = self.writes.pop_front()
        {
            if let Waiter::Callback(_, last) = &waiter {
                self.acknowledgements.add(self.id, Some(*last));
            }
            match waiter {
                Waiter::Task(task) => _ = task.send(()),
                Waiter::Callback(callback, _) if self.choices.log_writes == LogWrites::Late => {
                    runtime.spawn(async {
                        seaworthy_runtime::sleep(STORAGE_DELAY).await;
                        callback.io_completed(Ok(()));
                    });
                }
                Waiter::Callback(callback, _) => callback.io_completed(Ok(())),
            }
        }
    }

    pub(crate) fn entry(&self, index: u64) -> Option<&Entry> {
        self.disk.log.get(index.checked_sub(self.disk.base.0.0 + 1)? as usize)
    }

    pub(crate) fn snapshot_index(&self) -> LogIndex {
        self.disk.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.index)
    }

    /// Returns the configuration in force at an index at or after the snapshot, and its own index.
    pub(crate) fn configuration_at(&self, index: LogIndex) -> (LogIndex, Arc<Configuration>) {
        let covered = self.snapshot_index();
        let in_log = (covered.0 + 1..=index.0).rev().find_map(|index| match &self.entry(index)?.kind {
            EntryKind::Change(configuration) => Some((LogIndex(index), configuration)),
            _ => None,
        });
        let before_log = self.disk.snapshot.as_ref().map_or(&self.initial, |snapshot| &snapshot.membership);
        let (index, configuration) = in_log.unwrap_or((covered, before_log));
        (index, Arc::clone(configuration))
    }

    pub(crate) fn report_configuration(&mut self) {
        self.configuration = self.configuration_at(self.disk.last_index());
        let (index, membership) = self.configuration.clone();
        self.host.report(&Report::Membership { index, membership });
    }

    pub(crate) fn report_role(&mut self, role: Role) {
        self.role = role;
        self.guards.transfer = None;
        self.host.report(&Report::Role { role, term: self.disk.hard.term });
    }
}
