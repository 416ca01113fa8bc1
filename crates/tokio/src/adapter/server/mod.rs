//! The machine around a Raft: what its tasks call, and the actions that result.
//!
//! Tasks cannot borrow the simulator's host, so their actions wait here until the event ends. `roles` adds
//! the reports that the checks need.

mod calls;
mod roles;
mod storage;

pub use calls::NoReply;
pub(crate) use calls::Packet;
pub use roles::Status;
pub use storage::Written;

use crate::{Adapter, lock};
use calls::Calls;
use roles::Roles;
use seaworthy_node::watchdog;
use seaworthy_node::{
    Action, Entry, EntryKind, Host, LogIndex, MessageFacts, NodeId, Payload, ReadId, Refusal, Report,
    Snapshot, Start,
};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use storage::Storage;

/// The simulated server of one node: its network, its disk and its state machine. Clones share it.
///
/// Implement your library's traits for transport, storage and the state machine with these methods.
pub struct Server<A: Adapter>(Arc<Shared<A>>);

struct Shared<A: Adapter> {
    start: Start,
    state: Mutex<State<A>>,
}

struct State<A: Adapter> {
    /// The actions of the task that is running.
    of_poll: Vec<Action<Packet<A>>>,
    /// The earlier actions of this event, with their roles.
    of_event: Vec<Action<Packet<A>>>,
    event_number: u64,
    calls: Calls<A>,
    storage: Storage,
    /// The last index that the state machine has got.
    applied: LogIndex,
    roles: Roles,
}

impl<A: Adapter> Clone for Server<A> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<A: Adapter> core::fmt::Debug for Server<A> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Server").field("id", &self.id()).finish_non_exhaustive()
    }
}

/// # Configuration
impl<A: Adapter> Server<A> {
    /// Returns the id of this node.
    #[must_use]
    pub fn id(&self) -> NodeId {
        self.0.start.id
    }

    /// Returns what the node has started with, including the options of the scenario.
    #[must_use]
    pub fn start(&self) -> &Start {
        &self.0.start
    }

    /// Returns the scenario's time between two heartbeats.
    #[must_use]
    pub fn heartbeat(&self) -> Duration {
        Duration::from_nanos(self.0.start.options.heartbeat_ns)
    }

    /// Returns the scenario's shortest and longest election timeout.
    #[must_use]
    pub fn election_timeout(&self) -> RangeInclusive<Duration> {
        let (min, max) = self.0.start.options.election_timeout_ns;
        Duration::from_nanos(min)..=Duration::from_nanos(max)
    }
}

/// # State machine
///
/// A crash loses the state machine. After each start, apply the entries after the snapshot again.
impl<A: Adapter> Server<A> {
    /// Hands a committed entry to the state machine. Call it for every entry, in order.
    pub fn apply(&self, index: LogIndex, entry: Entry) {
        self.state().apply(index, entry);
    }

    /// Does the same for a Raft that shows only commands to its state machine. It takes the term from the
    /// log, and first applies the empty entries and configurations that precede the command. Also set
    /// [`Status::applied`], for those that no command follows.
    ///
    /// # Panics
    ///
    /// If the log has no entry at this index.
    #[track_caller]
    pub fn apply_command(&self, index: LogIndex, command: &[u8]) {
        let mut state = self.state();
        let Some(term) = state.storage.entry(index).map(|entry| entry.term) else {
            let was_written = (1..=state.storage.longest.0).contains(&index.0);
            assert!(was_written, "the node applies index {index}, which it has never written");
            panic!("the node applies index {index}, but has removed that entry from its log");
        };
        state.apply_hidden_entries(index.prev());
        state.apply(index, Entry { term, kind: EntryKind::Command(Payload::new(command)) });
    }

    /// Returns the index of the first command that is not applied, for a Raft that gives its state machine no
    /// indexes. Without such a command, returns the index after the log.
    #[must_use]
    pub fn next_command(&self) -> LogIndex {
        let state = self.state();
        let mut index = state.applied.next();
        while state.hidden_entry(index).is_some() {
            index = index.next();
        }
        index
    }

    /// Replaces the state machine with a snapshot from the leader, and then writes the snapshot.
    pub fn install(&self, snapshot: Arc<Snapshot>) -> Written {
        let mut state = self.state();
        state.applied = snapshot.index;
        state.record(Action::Install(Arc::clone(&snapshot)));
        drop(state);
        self.persist(seaworthy_node::Write { snapshot: Some(snapshot), ..Default::default() })
    }

    /// Asks the state machine for a snapshot, as [`Host::request_snapshot`] does.
    pub fn request_snapshot(&self) {
        self.push(Action::RequestSnapshot);
    }

    /// Serves a read as soon as the state machine has applied everything up to `index`.
    pub fn serve_read(&self, id: ReadId, index: LogIndex) {
        self.push(Action::ServeRead(id, index));
    }

    /// Refuses a read.
    pub fn refuse_read(&self, id: ReadId) {
        self.push(Action::RefuseRead(id));
    }

    /// Reports state that cannot be inferred, as [`Host::report`] does. Most adapters never need this.
    pub fn report(&self, report: Report) {
        self.push(Action::Report(report));
    }
}

/// What the node calls.
impl<A: Adapter> Server<A> {
    pub(crate) fn new(start: &Start, has_blocking_storage: bool) -> Self {
        let applied = start.durable.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.index);
        let state = State {
            of_poll: Vec::new(),
            of_event: Vec::new(),
            event_number: 0,
            calls: Calls::new(start.seed),
            storage: Storage::new(start, has_blocking_storage),
            applied,
            roles: Roles::new(start),
        };
        Self(Arc::new(Shared { start: start.clone(), state: Mutex::new(state) }))
    }

    /// Returns a function that returns the server while it exists.
    pub(crate) fn downgrade(&self) -> impl Fn() -> Option<Self> + Send + Sync + use<A> {
        let weak = Arc::downgrade(&self.0);
        move || weak.upgrade().map(Self)
    }

    fn state(&self) -> MutexGuard<'_, State<A>> {
        lock(&self.0.state)
    }

    fn push(&self, action: Action<Packet<A>>) {
        self.state().record(action);
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.state().roles.leader()
    }

    pub(crate) fn event_number(&self) -> u64 {
        self.state().event_number
    }

    /// Notes a request that the adapter is about to get.
    pub(crate) fn note_request(&self, from: NodeId, facts: MessageFacts) {
        self.state().roles.note_request(from, facts);
    }

    pub(crate) fn refuse_proposal(&self, command: Payload, reason: Refusal) {
        self.push(Action::RefuseProposal(command, reason));
    }

    /// Refuses an event unless it is over: the host would take the refusal for that of the current one.
    pub(crate) fn refuse_event(&self, number: u64, reason: Refusal) {
        if number == self.event_number() {
            self.push(Action::Refuse(reason));
        }
    }

    /// Notes that a task has yielded, and the status of the Raft afterwards.
    pub(crate) fn end_poll(&self, status: Option<Status>) {
        let state = &mut *self.state();
        if let Some(applied) = status.and_then(|status| status.applied) {
            state.apply_hidden_entries(applied);
        }
        state.roles.pass(&mut state.of_poll, status, &mut state.of_event);
    }

    /// Performs the actions of the event.
    pub(crate) fn end_event(&self, host: &mut impl Host<Packet<A>>) {
        let state = &mut *self.state();
        state.event_number += 1;
        for action in state.of_event.drain(..) {
            action.perform(host);
        }
    }
}

impl<A: Adapter> State<A> {
    fn apply(&mut self, index: LogIndex, entry: Entry) {
        self.applied = index;
        self.record(Action::Apply(index, entry));
    }

    fn record(&mut self, action: Action<Packet<A>>) {
        watchdog::count_host_call();
        self.of_poll.push(action);
    }

    /// Returns an entry of the log if it is no command.
    fn hidden_entry(&self, index: LogIndex) -> Option<&Entry> {
        self.storage.entry(index).filter(|entry| !matches!(entry.kind, EntryKind::Command(_)))
    }

    /// Applies the next entries up to `last`, but no command: the checks must notice if the Raft skips one.
    fn apply_hidden_entries(&mut self, last: LogIndex) {
        while self.applied < last
            && let Some(entry) = self.hidden_entry(self.applied.next()).cloned()
        {
            self.apply(self.applied.next(), entry);
        }
    }
}
