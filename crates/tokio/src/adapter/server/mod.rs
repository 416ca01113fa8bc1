//! The machine around a Raft: what its tasks call, and the actions that result.
//!
//! Tasks cannot borrow the simulator's host, so their actions wait here until the event ends. `roles` adds
//! the reports that the checks need.

mod calls;
mod hidden_commits;
mod packet;
mod roles;
mod settings;
mod storage;

pub use calls::NoReply;
pub(crate) use packet::{Body, Packet};
pub use roles::Status;
pub(crate) use settings::Settings;
pub use storage::Written;

use crate::sight::Sight;
use crate::{Adapter, lock};
use calls::Calls;
use hidden_commits::HiddenCommits;
use packet::Sender;
use roles::Roles;
use seaworthy_node::watchdog;
use seaworthy_node::{
    Action, Entry, EntryKind, Host, LogIndex, MessageFacts, NodeId, Payload, ReadId, Refusal, Report,
    Snapshot, Start, Term,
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
    sight: Option<Arc<Sight>>,
    state: Mutex<State<A>>,
}

struct State<A: Adapter> {
    /// The actions of the task that is running.
    of_poll: Vec<Action<Packet<A>>>,
    /// The earlier actions of this event, with their roles.
    of_event: Vec<Action<Packet<A>>>,
    /// The actions that wait for a closure of `spawn_blocking`, which may write their entries.
    after_closure: Vec<Action<Packet<A>>>,
    event_number: u64,
    calls: Calls<A>,
    storage: Storage,
    /// The last index that the state machine has got.
    applied: LogIndex,
    roles: Roles,
    /// Only for an adapter that hides them.
    hidden_commits: Option<HiddenCommits>,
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
        if let Some(sight) = &self.0.sight
            && !matches!(entry.kind, EntryKind::Command(_))
        {
            sight.note_empty_entry();
        }
        self.state().apply(index, entry);
    }

    /// Does the same for a Raft that shows only commands to its state machine. It takes the term from the
    /// log, and first applies the empty entries and configurations that precede the command. If you can, also
    /// set [`Status::applied`], for those that no command follows.
    ///
    /// # Panics
    ///
    /// If the log has no entry at this index.
    #[track_caller]
    pub fn apply_command(&self, index: LogIndex, command: &[u8]) {
        if let Some(sight) = &self.0.sight {
            sight.note_command_alone();
        }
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
    pub(crate) fn new(start: &Start, settings: &Settings<A>) -> Self {
        let applied = start.durable.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.index);
        let state = State {
            of_poll: Vec::new(),
            of_event: Vec::new(),
            after_closure: Vec::new(),
            event_number: 0,
            calls: Calls::new(start.seed),
            storage: Storage::new(start, settings.has_blocking_storage),
            applied,
            roles: Roles::new(start),
            hidden_commits: HiddenCommits::of(settings.hidden),
        };
        Self(Arc::new(Shared {
            start: start.clone(),
            sight: settings.sight.clone(),
            state: Mutex::new(state),
        }))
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

    /// Notes a packet that has arrived.
    pub(crate) fn note_arrival(&self, from: NodeId, packet: &Packet<A>) {
        if let Some(commits) = &mut self.state().hidden_commits {
            commits.note_packet(from, packet.facts, packet.sender);
        }
    }

    /// Notes a request that the adapter is about to get, and the last term that its sender has led.
    pub(crate) fn note_request(&self, from: NodeId, facts: MessageFacts, led: Option<Term>) {
        self.state().roles.note_request(from, facts, led);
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

    /// Notes that a task has yielded, the status of the Raft afterwards, and whether a closure is put off.
    pub(crate) fn end_poll(&self, status: Option<Status>, has_late_closure: bool) {
        if let Some((sight, status)) = self.0.sight.as_ref().zip(status) {
            sight.note_status(status.role, status.applied);
        }

        let state = &mut *self.state();
        if let Some(applied) = status.and_then(|status| status.applied) {
            state.apply_hidden_entries(applied);
        }
        state.wait_for_closure(has_late_closure);
        state.roles.pass(&mut state.of_poll, status, &mut state.of_event);
    }

    /// Performs the actions of the event.
    pub(crate) fn end_event(&self, host: &mut impl Host<Packet<A>>) {
        let state = &mut *self.state();
        state.event_number += 1;
        state.apply_hidden_commits(self.id());

        let sender = state.as_sender();
        // Blocking storage holds back only what follows a write.
        let last_write = state.of_event.iter().rposition(|action| matches!(action, Action::Persist(_)));
        for (position, mut action) in state.of_event.drain(..).enumerate() {
            if let Action::Send(_, packet) = &mut action {
                let stored = if Some(position) > last_write { sender.stored } else { None };
                packet.sender = Sender { stored, ..sender };
            }
            action.perform(host);
        }
    }
}

impl<A: Adapter> State<A> {
    fn apply(&mut self, index: LogIndex, entry: Entry) {
        self.applied = index;
        self.record(Action::Apply(index, entry));
    }

    fn record(&mut self, mut action: Action<Packet<A>>) {
        watchdog::count_host_call();
        if let Action::Send(_, packet) = &mut action
            && let MessageFacts::AppendEntries { term, commit, .. } = &mut packet.facts
            && self.is_unseen_old_commit(LogIndex(*commit), *term)
        {
            *commit = self.applied.0;
        }
        self.of_poll.push(action);
    }

    /// Holds back the actions that use entries while a closure is put off, and releases them after it.
    ///
    /// A leader may send entries, and any node may apply them, while it still writes them. The checks must
    /// see that write first. Replies do overtake it, because they promise that it is durable.
    fn wait_for_closure(&mut self, has_late_closure: bool) {
        let uses_entries = |action: &mut Action<Packet<A>>| match action {
            Action::Send(_, packet) => matches!(packet.facts, MessageFacts::AppendEntries { .. }),
            other => matches!(other, Action::Apply(..)),
        };
        // The entries before a snapshot must be applied before it.
        let installs = self.of_poll.iter().any(|action| matches!(action, Action::Install(_)));
        if installs {
            self.of_poll.splice(..0, self.after_closure.drain(..));
        } else if has_late_closure {
            self.after_closure.extend(self.of_poll.extract_if(.., uses_entries));
        } else if !self.after_closure.is_empty() {
            let first_use = self.of_poll.iter_mut().position(uses_entries).unwrap_or(self.of_poll.len());
            self.of_poll.splice(first_use..first_use, self.after_closure.drain(..));
        }
    }

    fn as_sender(&self) -> Sender {
        let applied = self.storage.entry(self.applied).map(|entry| (self.applied, entry.term));
        Sender { led: self.roles.led(), stored: self.storage.stored_in_term(), applied }
    }

    /// Applies the entries that are known to be committed, if no command is among them.
    fn apply_hidden_commits(&mut self, id: NodeId) {
        let own = self.as_sender();
        let Some(commits) = &mut self.hidden_commits else { return };
        commits.note(id, own);
        if let Some(term) = self.roles.leads() {
            commits.count(term, &self.storage);
        }

        let Some(last) = commits.index_in(&self.storage) else { return };
        if (self.applied.next().0..=last.0).all(|index| self.hidden_entry(LogIndex(index)).is_some()) {
            self.apply_hidden_entries(last);
            self.of_event.append(&mut self.of_poll);
        }
    }

    /// Returns whether all entries that are committed but not applied are hidden, and of earlier terms.
    /// Their commit had an unknown time, so the checks must not take it for one in this term.
    fn is_unseen_old_commit(&self, commit: LogIndex, term: u64) -> bool {
        let is_old = |index| self.hidden_entry(LogIndex(index)).is_some_and(|entry| entry.term.0 < term);
        self.hidden_commits.is_some()
            && commit > self.applied
            && (self.applied.next().0..=commit.0).all(is_old)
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
