//! What the tasks of a node share: the recording host, a copy of the disk, and what waits for an event.

mod log_store;
mod state_machine;
mod timers;

pub(crate) use timers::Timers;

use crate::message::{Message, Response};
use crate::settings::Settings;
use crate::types::Types;
use log_store::Metadata;
use openraft::storage::IOFlushed;
use seaworthy::node::{
    Actions, Configuration, Durable, Entry, EntryKind, Host, LogIndex, NodeId, PersistId, Report, Role,
    Start, Write,
};
use state_machine::Machine;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::oneshot;

pub(crate) type Raft = openraft::Raft<Types, Handle>;

/// Shared access to a server. This is openraft's log store, state machine and network factory.
#[derive(Clone)]
pub(crate) struct Handle(Arc<Mutex<Server>>);

pub(crate) struct Server {
    pub(crate) id: NodeId,
    pub(crate) settings: Settings,
    /// Records the calls of tasks. The node performs them at the end of each event.
    pub(crate) host: Actions<Message>,
    pub(crate) timers: Timers,
    pub(crate) role: Role,
    /// The disk after all writes so far, durable or not.
    pub(crate) disk: Durable,
    pub(crate) metadata: Metadata,
    /// The content of entry 0. Every node knows it from its start, so it is never written.
    pub(crate) founders: Arc<Configuration>,
    /// The last configuration in the log, and its index.
    pub(crate) configuration: (LogIndex, Arc<Configuration>),
    pub(crate) commit: LogIndex,
    /// Whether openraft's main task waits for the disk, and so reads no requests.
    pub(crate) is_blocked: bool,
    pub(crate) has_started: bool,
    pub(crate) machine: Machine,
    /// The RPCs that wait for a response, by id.
    pub(crate) calls: BTreeMap<u64, oneshot::Sender<Response>>,
    pub(crate) last_call: u64,
    pub(crate) writes: VecDeque<(PersistId, Waiter)>,
}

/// What waits for a write to be durable.
pub(crate) enum Waiter {
    Task(oneshot::Sender<()>),
    Callback(IOFlushed<Types>),
}

impl Handle {
    pub(crate) fn new(settings: Settings, start: &Start, timers: Timers) -> Self {
        Self(Arc::new(Mutex::new(Server {
            id: start.id,
            settings,
            host: Actions::default(),
            timers,
            role: Role::Follower,
            disk: start.durable.clone(),
            metadata: Metadata::decode(&start.metadata),
            founders: Arc::new(start.configuration.clone()),
            configuration: Default::default(),
            commit: LogIndex::ZERO,
            is_blocked: false,
            has_started: false,
            machine: Machine::default(),
            calls: BTreeMap::new(),
            // A response to a call from before a crash must not match a new call.
            last_call: start.seed,
            writes: VecDeque::new(),
        })))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Server> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Server {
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

    pub(crate) fn on_durable(&mut self, id: PersistId) {
        if self.writes.front().is_some_and(|(first, _)| *first == id)
            && let Some((_, waiter)) = self.writes.pop_front()
        {
            match waiter {
                Waiter::Task(task) => _ = task.send(()),
                Waiter::Callback(callback) => callback.io_completed(Ok(())),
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
        let before_log = self.disk.snapshot.as_ref().map_or(&self.founders, |snapshot| &snapshot.membership);
        let (index, configuration) = in_log.unwrap_or((covered, before_log));
        (index, Arc::clone(configuration))
    }

    pub(crate) fn report_configuration(&mut self) {
        self.configuration = self.configuration_at(self.disk.last_index());
        let (index, membership) = self.configuration.clone();
        self.host.report(&Report::Membership { index, membership });
    }

    pub(crate) fn report_commit(&mut self, index: u64) {
        self.commit = LogIndex(index);
        self.host.report(&Report::Committed(self.commit));
    }

    pub(crate) fn report_role(&mut self, role: Role) {
        self.role = role;
        self.host.report(&Report::Role { role, term: self.disk.hard.term });
    }
}
