//! Runs the state machine of a node and answers the clients that wait for it.
//!
//! A write is answered when an entry with its command is applied, at whatever index. A read is answered when
//! its read index is applied. A client waits for one thing at a time, so its next request replaces the last.
//!
//! Owns what is applied, what is committed but not applied, and which clients wait for it. Must not know
//! elections, logs or disks.

use super::hooks::{BugState, bug_hook};
use super::notes::{change_hash, command_hash, effect, members};
use super::{APPLY, Answered, AnyProcess, AppliedAt, Handle, Message, Occasion, Replicas, model, replicas};
use raft_node::{Durable, Entry, LogIndex, Snapshot};
use seaworthy_kv::{Answer, Applied, Command, Key, Machine, Mismatch, Operation, RequestId, Value};
use seaworthy_record::record::{Hash64, Note, SnapshotFacts};
use sim_core::{Effects, Latency, ProcessId};
use std::collections::VecDeque;
use std::sync::Arc;

/// The options of the state machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Hash)]
pub struct ServiceOptions {
    /// The limits of the state machine.
    pub machine: seaworthy_kv::Config,
    /// The number of applied entries after which to take a snapshot. `None`: never.
    pub snapshot_after: Option<u64>,
    /// The delay before a committed entry is applied. It starts when no other entry waits, and all entries
    /// that arrive meanwhile are applied together. `None`: apply at once.
    pub apply_delay: Option<Latency>,
    /// The injected bug.
    #[cfg(feature = "mutations")]
    pub mutation: Option<super::HostMutation>,
}

/// A client that waits for its command to be applied.
#[derive(Clone, Debug, Hash)]
struct WaitingClient {
    client: ProcessId,
    id: RequestId,
    command: Hash64,
    /// The index whose entry answers the client, whatever its command. Only for an injected bug.
    index: BugState<LogIndex>,
}

/// A pending read.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Reader {
    /// The client to answer, if there is one.
    pub client: Option<(ProcessId, RequestId)>,
    /// The key to read.
    pub key: Option<Key>,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Service {
    pub(super) options: ServiceOptions,
    machine: Machine,
    /// The hash of the log up to the last entry applied.
    log: Hash64,
    /// The committed entries that are not applied, oldest first.
    queue: VecDeque<(LogIndex, Entry)>,
    /// Whether the state machine is held.
    held: bool,
    /// The index of the latest snapshot.
    pub(super) snapshot: u64,
    waiting: Vec<WaitingClient>,
    /// Pending reads whose index is not applied yet.
    ready: Vec<(u64, Reader)>,
    /// The last query of each client for the state machine of a test. Its [`Reader`] has no key.
    queries: Vec<(ProcessId, Operation)>,
    /// The index of the command that the node accepted last. Only for an injected bug.
    pub(super) accepted: BugState<LogIndex>,
}

impl Service {
    pub(super) fn new(options: ServiceOptions) -> Self {
        let machine = Machine::new(options.machine);
        bug_hook!(options.mutation => let machine = new_machine(machine));
        Self {
            options,
            machine,
            log: Hash64::default(),
            queue: VecDeque::new(),
            held: false,
            snapshot: 0,
            waiting: Vec::new(),
            ready: Vec::new(),
            queries: Vec::new(),
            accepted: BugState::default(),
        }
    }

    pub(super) const fn machine(&self) -> &Machine {
        &self.machine
    }

    /// Returns the number of committed entries that are not applied.
    pub(super) fn behind(&self) -> usize {
        self.queue.len()
    }

    /// Returns everything that waits: entries, commands and reads.
    pub(super) fn queues(&self) -> impl core::hash::Hash {
        (&self.queue, &self.waiting, &self.ready)
    }

    /// Returns the number of reads that wait for their index to be applied.
    pub(super) fn ready_reads(&self) -> usize {
        self.ready.len()
    }

    /// Returns the number of requests that wait for their command to be applied.
    pub(super) fn waiting_writes(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn hold(&mut self, held: bool) {
        self.held = held;
    }

    pub(super) const fn is_held(&self) -> bool {
        self.held
    }

    /// Applies a committed entry now, or queues it.
    #[inline]
    pub(super) fn take(&mut self, index: LogIndex, entry: &Entry, fx: &mut Effects<'_, AnyProcess>) {
        match self.options.apply_delay {
            None if !self.held && self.queue.is_empty() => self.apply(index, entry, fx),
            delay => {
                if self.queue.is_empty()
                    && let Some(delay) = delay
                {
                    arm(delay, index, fx);
                }
                self.queue.push_back((index, entry.clone()));
            }
        }
    }

    /// Applies up to `count` queued entries.
    pub(super) fn catch_up(&mut self, count: usize, fx: &mut Effects<'_, AnyProcess>) {
        for _ in 0..count {
            let Some((index, entry)) = self.queue.pop_front() else { break };
            self.apply(index, &entry, fx);
        }
        if let Some((index, _)) = self.queue.front()
            && let Some(delay) = self.options.apply_delay
        {
            arm(delay, *index, fx);
        }
    }

    #[inline]
    fn apply(&mut self, index: LogIndex, entry: &Entry, fx: &mut Effects<'_, AnyProcess>) {
        if Command::may_be(entry.payload()) {
            return self.apply_command(index, entry, fx);
        }
        let applied = self.machine.apply(index.0, entry.payload());
        self.finish(index, entry, &applied, None, fx);
    }

    #[inline(never)]
    fn apply_command(&mut self, index: LogIndex, entry: &Entry, fx: &mut Effects<'_, AnyProcess>) {
        let (applied, mismatch) = model::apply(&mut self.machine, index.0, entry.payload(), fx);
        self.finish(index, entry, &applied, mismatch, fx);
    }

    /// Reports an entry as applied, and answers those who wait for it.
    #[inline(always)]
    fn finish(
        &mut self,
        index: LogIndex,
        entry: &Entry,
        applied: &Applied,
        mismatch: Option<Mismatch>,
        fx: &mut Effects<'_, AnyProcess>,
    ) {
        let term = entry.term.0;
        let command = command_hash(entry);
        self.log = self.log.then(term, command);
        let state = Hash64(self.machine.hash());
        let effect = effect(applied.effect);
        fx.note(Note::Apply { index: index.0, term, command, state, effect });
        if let Some(mismatch) = mismatch {
            model::report(mismatch, index.0, fx);
        }

        if !self.waiting.is_empty() {
            self.waiting.retain(|waiting| {
                let is_due = waiting.command == command;
                bug_hook!(self.options.mutation => let is_due = is_due(is_due, waiting.index, index));
                if is_due {
                    let answer = Answer::Done(applied.response.clone());
                    answer_to(waiting.client, Answered { id: waiting.id, answer, index: index.0 }, fx);
                    bug_hook!(self.options.mutation => return keeps_answered());
                }
                !is_due
            });
        }
        self.serve_ready(fx);
    }

    /// Answers the reads whose index is now applied.
    #[inline]
    fn serve_ready(&mut self, fx: &mut Effects<'_, AnyProcess>) {
        if !self.ready.is_empty() {
            let ready = core::mem::take(&mut self.ready);
            for (due, reader) in ready {
                self.serve(due, reader, fx);
            }
        }
    }

    /// Answers the client that waits for a command which the node has refused.
    pub(super) fn refuse(&mut self, command: Hash64, answer: &Answer, fx: &mut Effects<'_, AnyProcess>) {
        for WaitingClient { client, id, .. } in
            self.waiting.extract_if(.., |waiting| waiting.command == command)
        {
            answer_to(client, Answered { id, answer: answer.clone(), index: 0 }, fx);
        }
    }

    /// Remembers to answer a client once `command` is applied. A client waits for one thing at a time:
    /// earlier ones were [forgotten](Self::forget) when the request arrived.
    pub(super) fn wait(&mut self, client: ProcessId, id: RequestId, command: Hash64) {
        let index = core::mem::take(&mut self.accepted);
        self.waiting.push(WaitingClient { client, id, command, index });
    }

    /// Forgets the earlier requests of a client.
    pub(super) fn forget(&mut self, client: ProcessId) {
        self.ready.retain(|(_, reader)| reader.client.is_none_or(|(other, _)| other != client));
        bug_hook!(self.options.mutation => return forget_writes());
        self.waiting.retain(|waiting| waiting.client != client);
    }

    /// Answers a read as soon as everything up to `due` is applied.
    pub(super) fn serve(&mut self, due: u64, reader: Reader, fx: &mut Effects<'_, AnyProcess>) {
        bug_hook!(self.options.mutation => let due = read_index(due));
        let index = self.machine.applied();
        if index < due {
            self.ready.push((due, reader));
        } else if let Some((client, id)) = reader.client {
            let value = match reader.key {
                Some(key) => self.machine.read(key).cloned(),
                None => self.answer_query(client, fx),
            };
            let answer = Answer::Read { value, index };
            answer_to(client, Answered { id, answer, index }, fx);
        }
    }

    /// Remembers the query that the next read of a client is for.
    pub(super) fn set_query(&mut self, client: ProcessId, query: Value) {
        self.queries.retain(|(other, _)| *other != client);
        self.queries.push((client, Operation::Query { query }));
    }

    fn answer_query(&self, client: ProcessId, fx: &mut Effects<'_, AnyProcess>) -> Option<Value> {
        let (_, query) = self.queries.iter().find(|(other, _)| *other == client)?;
        model::with_replicas(self.machine.applied(), fx, |replicas, at| replicas.answer(at, query))?
    }

    /// Takes a snapshot if one is due, or with `now` if anything is new. Returns its index and bytes.
    pub(super) fn snapshot(&mut self, now: bool) -> Option<(LogIndex, Arc<[u8]>)> {
        let applied = self.machine.applied();
        let fresh = applied.checked_sub(self.snapshot).filter(|fresh| *fresh > 0)?;
        if !now && self.options.snapshot_after.is_none_or(|after| fresh < after) {
            return None;
        }
        self.snapshot = applied;
        Some((LogIndex(applied), self.snapshot_bytes()))
    }

    fn snapshot_bytes(&self) -> Arc<[u8]> {
        bug_hook!(self.options.mutation => return snapshot_bytes(self.log, &self.machine));
        bytes(self.log, &self.machine)
    }

    /// Replaces the state machine by the one in a snapshot.
    pub(super) fn install(
        &mut self,
        contents: SnapshotContents,
        occasion: Occasion,
        fx: &mut Effects<'_, AnyProcess>,
    ) {
        let SnapshotContents { index, log, machine, replica } = contents;
        model::with_replicas(index.0, fx, |replicas, at| replicas.install(at, replica, occasion));
        bug_hook!(self.options.mutation => let machine = installed_machine(machine, &self.machine));
        self.log = log;
        self.machine = machine;
        self.snapshot = index.0;
        model::compare(&self.machine, fx);

        self.drop_queued(index);
        self.serve_ready(fx);
    }

    /// Drops the queued entries up to `index`.
    fn drop_queued(&mut self, index: LogIndex) {
        bug_hook!(self.options.mutation => return drop_queued());
        self.queue.retain(|(queued, _)| *queued > index);
    }
}

/// The contents of a snapshot.
#[derive(Debug)]
pub(super) struct SnapshotContents {
    index: LogIndex,
    log: Hash64,
    machine: Machine,
    /// The part for the state machine of a test.
    replica: Option<Handle>,
}

/// Sets the timer after which the entry at `index` is applied.
fn arm(delay: Latency, index: LogIndex, fx: &mut Effects<'_, AnyProcess>) {
    /// The purpose of the draw.
    const APPLYING: u32 = 16;
    let delay = fx.sample(APPLYING, index.0, delay);
    fx.set_timer(APPLY, delay);
}

/// Returns the bytes of a snapshot. `log` is the hash of the log that the state machine has applied.
#[must_use]
pub fn bytes(log: Hash64, machine: &Machine) -> Arc<[u8]> {
    [&log.0.to_le_bytes()[..], &machine.snapshot()].concat().into()
}

/// Returns the bytes of a snapshot of everything on a disk, as if its whole log were committed.
pub(crate) fn replayed(
    disk: &Durable,
    node: ProcessId,
    empty: Machine,
    mut replicas: Option<&mut dyn Replicas>,
) -> Option<Arc<[u8]>> {
    let SnapshotContents { index: covered, mut log, mut machine, replica } = match &disk.snapshot {
        Some(snapshot) => read(snapshot).ok()?.1,
        None => {
            SnapshotContents { index: LogIndex::ZERO, log: Hash64::default(), machine: empty, replica: None }
        }
    };
    let at = |index| AppliedAt { node, index };
    if let Some(replicas) = &mut replicas {
        replicas.install(at(covered.0), replica, Occasion::Start);
    }

    for (index, entry) in (disk.base.0.0 + 1..).zip(&disk.log).filter(|(index, _)| *index > covered.0) {
        log = log.then(entry.term.0, command_hash(entry));
        match &mut replicas {
            Some(replicas) => replicas.apply(at(index), &mut machine, entry.payload()),
            None => machine.apply(index, entry.payload()),
        };
    }

    let store = bytes(log, &machine);
    Some(match replicas {
        Some(replicas) => replicas::join(&store, replicas.snapshot(at(machine.applied()))).into(),
        None => store,
    })
}

/// Sends an answer to a client.
pub fn answer_to(client: ProcessId, answered: Answered, fx: &mut Effects<'_, AnyProcess>) {
    fx.send(client, Message::Answered(Box::new(answered)));
}

/// Reads the facts and the contents of a snapshot.
///
/// # Errors
///
/// If no state machine wrote these bytes.
pub(super) fn read(snapshot: &Snapshot) -> Result<(SnapshotFacts, SnapshotContents), String> {
    let Snapshot { index, term, membership, data } = snapshot;
    let (data, replica) = match replicas::split(data) {
        Some((store, replica)) => (store, Some(replica)),
        None => (&data[..], None),
    };
    let (log, machine) = data.split_first_chunk().ok_or("the snapshot is too short for its header")?;
    let log = Hash64(u64::from_le_bytes(*log));
    let machine = Machine::restore(machine).map_err(|error| error.to_string())?;

    let state = Hash64(machine.hash());
    let joint_entry = membership.is_joint().then(|| change_hash(membership));
    let facts =
        SnapshotFacts { index: index.0, term: term.0, log, state, members: members(membership), joint_entry };
    Ok((facts, SnapshotContents { index: *index, log, machine, replica }))
}

/// Returns the state machine in a snapshot, if one wrote it.
pub(crate) fn machine_in(snapshot: &Snapshot) -> Option<Machine> {
    read(snapshot).ok().map(|(_, contents)| contents.machine)
}

/// Reads the facts of a snapshot.
///
/// # Errors
///
/// If no state machine wrote these bytes.
pub fn facts(snapshot: &Snapshot) -> Result<SnapshotFacts, String> {
    read(snapshot).map(|(facts, _)| facts)
}
