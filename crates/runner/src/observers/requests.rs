//! Tracks the results of proposals, reads and client calls, for the steps.
//!
//! It observes the records next to the checks. Must not depend on steps, nor check anything. It keeps counts,
//! open requests and the requests of steps, so that its size does not grow with the run.

use crate::observers::replies::Replies;
use seaworthy_record::record::{
    Action, Answer, ClientNote, Hash64, MessageFacts, Note, Outcome, ProgramNote, ReadKind, Record, Request,
};
use seaworthy_scenario::{CallOutcome, OperationKind, ReadOutcome};
use sim_core::small_map::SmallMap;
use sim_core::{Interest, Observer, ProcessId, RecordKind, Span, Stamp, VirtualTime};
use std::collections::{BTreeMap, VecDeque};

/// The number of recently applied commands to remember.
const RECENT_MAX: usize = 4096;

/// The key by which reads are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ReadGroup {
    /// The number of marks that were set before.
    pub(crate) era: u32,
    pub(crate) node: ProcessId,
    pub(crate) kind: ReadKind,
    pub(crate) outcome: ReadOutcome,
}

/// The key by which client calls are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CallGroup {
    /// The number of marks that were set before.
    pub(crate) era: u32,
    pub(crate) client: ProcessId,
    pub(crate) kind: OperationKind,
    /// `None` for a call that certainly had no effect.
    pub(crate) outcome: Option<CallOutcome>,
}

/// The first and the last index at which a command was applied.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AppliedIndexes {
    pub(crate) first: u64,
    pub(crate) last: u64,
}

/// A read that a step requested.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TrackedRead {
    pub(crate) node: ProcessId,
    read: u64,
    pub(crate) end: Option<ReadResult>,
}

/// The result of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReadResult {
    /// Served from the state at this index.
    Served(u64),
    Refused,
}

/// A client call that a step requested.
#[derive(Clone, Debug)]
struct ScriptedCall {
    within: Span,
    called: Option<VirtualTime>,
    result: Option<CallResult>,
}

/// The result of a client call.
#[derive(Clone, Debug)]
pub(crate) struct CallResult {
    pub(crate) outcome: Outcome,
    /// Whether the client ran out of time.
    pub(crate) is_late: bool,
    /// The node that answered.
    pub(crate) by: Option<ProcessId>,
}

impl CallResult {
    /// Returns how the call counts: `None` if it certainly had no effect. A client that ran out of time gave
    /// up, whether or not it had sent anything.
    pub(crate) const fn counts_as(&self) -> Option<CallOutcome> {
        match &self.outcome {
            Outcome::Read(Some(_))
            | Outcome::Done
            | Outcome::Length(_)
            | Outcome::Deleted(true)
            | Outcome::Answer { .. } => Some(CallOutcome::Ok),
            Outcome::Read(None) | Outcome::Deleted(false) => Some(CallOutcome::NotFound),
            Outcome::Mismatch(_) => Some(CallOutcome::Mismatch),
            Outcome::Unknown => Some(CallOutcome::Unknown),
            Outcome::Refused if self.is_late => Some(CallOutcome::Unknown),
            Outcome::Refused => None,
        }
    }
}

/// Tracks proposals, reads and client calls.
#[derive(Clone, Debug)]
pub struct RequestTracker {
    pub(crate) replies: Replies,
    /// The applied index of each node since it started.
    applied: Vec<u64>,
    /// The indexes and hashes of recently applied commands, by the first node to apply each, in log order.
    /// They remain known after logs are compacted.
    recent: VecDeque<(u64, Hash64)>,
    /// The proposed commands that predicates may name. Their indexes remain known to the end of the run.
    watched: BTreeMap<Hash64, Option<AppliedIndexes>>,
    /// Whether each node stopped because its disk failed, since it started.
    halted: Vec<bool>,
    /// The number of marks set so far.
    era: u32,
    reads: SmallMap<ReadGroup, u64>,
    /// Open reads, with the index that each waits for if it is known.
    open_reads: BTreeMap<(ProcessId, u64), (ReadGroup, Option<u64>)>,
    /// The number of open reads whose index is known.
    ready: usize,
    tracks_reads: bool,
    tracked_reads: Vec<TrackedRead>,
    calls: SmallMap<CallGroup, u64>,
    open_calls: SmallMap<ProcessId, CallGroup>,
    requested_calls: BTreeMap<(ProcessId, u64), ScriptedCall>,
    /// The requested calls that returned since [`take_returned`](Self::take_returned).
    returned: Vec<(ProcessId, u64)>,
    /// Whether to track which node answers each client.
    tracks_servers: bool,
    servers: SmallMap<ProcessId, ProcessId>,
    /// The number of requests that each client has made to the log of a server.
    log_calls: SmallMap<ProcessId, u64>,
    /// The admin client of a server. Its calls are not part of the scenario.
    pub(crate) admin_client: Option<ProcessId>,
    /// The nodes that lost data which their disk had reported as durable.
    pub(crate) lost: Vec<ProcessId>,
}

impl RequestTracker {
    /// Creates a tracker for `nodes` nodes. `tracks_servers` tells whether to track which node answers each
    /// client. That costs a look at every delivered message, so it is on only if a step needs it.
    pub(crate) fn new(nodes: u16, tracks_servers: bool) -> Self {
        let nodes = usize::from(nodes);
        Self {
            replies: Replies::default(),
            applied: vec![0; nodes],
            recent: VecDeque::new(),
            watched: BTreeMap::new(),
            halted: vec![false; nodes],
            era: 0,
            reads: SmallMap::new(),
            open_reads: BTreeMap::new(),
            ready: 0,
            tracks_reads: false,
            tracked_reads: Vec::new(),
            calls: SmallMap::new(),
            open_calls: SmallMap::default(),
            requested_calls: BTreeMap::new(),
            returned: Vec::new(),
            tracks_servers,
            servers: SmallMap::default(),
            log_calls: SmallMap::default(),
            admin_client: None,
            lost: Vec::new(),
        }
    }

    /// Returns the command applied at `index`, if it was applied recently.
    pub(crate) fn command_at(&self, index: u64) -> Option<Hash64> {
        let position = self.recent.binary_search_by_key(&index, |(index, _)| *index).ok()?;
        self.recent.get(position).map(|(_, command)| *command)
    }

    /// Returns the first and the last index of the recently applied commands.
    pub(crate) fn recent_indexes(&self) -> (u64, u64) {
        let index = |entry: Option<&(u64, Hash64)>| entry.map_or(0, |(index, _)| *index);
        (index(self.recent.front()), index(self.recent.back()))
    }

    /// Returns the index after `after` at which `command` was last applied, if that was recent.
    pub(crate) fn index_after(&self, after: u64, command: Hash64) -> Option<u64> {
        let later = self.recent.iter().rev().take_while(|(index, _)| *index > after);
        later.filter(|(_, applied)| *applied == command).map(|(index, _)| *index).next()
    }

    /// Remembers from now on where a proposed command is applied.
    pub(crate) fn watch(&mut self, command: Hash64) {
        self.watched.entry(command).or_default();
    }

    pub(crate) fn is_watched(&self, command: Hash64) -> bool {
        self.watched.contains_key(&command)
    }

    /// Returns where a watched command was applied, if it was.
    pub(crate) fn watched_indexes(&self, command: Hash64) -> Option<AppliedIndexes> {
        *self.watched.get(&command)?
    }

    /// Whether a node stopped because its disk failed.
    pub(crate) fn is_halted(&self, node: ProcessId) -> bool {
        self.halted[node.index()]
    }

    /// Starts to count reads and calls separately from earlier ones. Returns the number of marks.
    pub(crate) fn mark(&mut self) -> u32 {
        self.era += 1;
        self.era
    }

    /// Returns the number of reads that match.
    pub(crate) fn reads(&self, matches: impl Fn(&ReadGroup) -> bool) -> u64 {
        self.reads.iter().filter(|(group, _)| matches(group)).map(|(_, count)| count).sum()
    }

    /// Returns the number of calls that match.
    pub(crate) fn calls(&self, matches: impl Fn(&CallGroup) -> bool) -> u64 {
        self.calls.iter().filter(|(group, _)| matches(group)).map(|(_, count)| count).sum()
    }

    /// With `true`, forgets the tracked reads and tracks the ones requested from now on. With `false`, stops
    /// adding to them.
    pub(crate) fn track_reads(&mut self, tracks_reads: bool) {
        self.tracks_reads = tracks_reads;
        if tracks_reads {
            self.tracked_reads.clear();
        }
    }

    /// Returns the tracked reads.
    pub(crate) fn tracked_reads(&self) -> &[TrackedRead] {
        &self.tracked_reads
    }

    /// Tracks a call that a step requests from a client.
    pub(crate) fn expect_call(&mut self, client: ProcessId, number: u64, within: Span) {
        self.requested_calls.insert((client, number), ScriptedCall { within, called: None, result: None });
    }

    /// Returns the requested calls that returned since the last time.
    pub(crate) fn take_returned(&mut self) -> Vec<(ProcessId, u64)> {
        core::mem::take(&mut self.returned)
    }

    /// Forgets a call that a step requested. Values that were read can be large.
    pub(crate) fn forget_call(&mut self, client: ProcessId, number: u64) {
        self.requested_calls.remove(&(client, number));
    }

    /// Returns the result of a call that a step requested, once it is there.
    pub(crate) fn call_result(&self, client: ProcessId, number: u64) -> Option<&CallResult> {
        self.requested_calls.get(&(client, number))?.result.as_ref()
    }

    /// Handles the rare notes.
    #[cold]
    fn note(&mut self, stamp: Stamp, process: ProcessId, note: &Note) {
        let node = process.index();
        match note {
            _ if self.admin_client == Some(process) => {}
            Note::StorageFailed { .. } | Note::StorageCorrupt { .. } | Note::InvalidSnapshot { .. } => {
                self.halted[node] = true
            }
            Note::Recovered { snapshot: Some(facts), .. } | Note::Installed(facts) => {
                self.applied[node] = facts.index;
                self.serve(process);
            }

            Note::ReadAsked { read, kind } => self.begin_read(process, *read, *kind),
            Note::ReadReady { read, index } => {
                if let Some((_, due)) = self.open_reads.get_mut(&(process, *read)) {
                    *due = Some(*index);
                    self.ready += 1;
                    self.serve(process);
                }
            }
            Note::ReadRefused { read } => self.end_read(process, *read, ReadResult::Refused),

            Note::Call(call) => {
                let kind = match call.action {
                    Action::Get => OperationKind::Get,
                    Action::Put(_) => OperationKind::Put,
                    Action::Cas(..) => OperationKind::Cas,
                    Action::Append(_) => OperationKind::Append,
                    Action::Delete => OperationKind::Delete,
                    Action::Execute(_) => OperationKind::Execute,
                    Action::Query(_) => OperationKind::Query,
                };

                self.begin_call(stamp, process, call.number, kind);
            }
            Note::Return(returned) => {
                self.end_call(stamp, process, returned.number, returned.outcome.clone())
            }
            Note::Program(note) => {
                if let ProgramNote::Client(note) = &**note {
                    self.note_of_client(stamp, process, note);
                }
            }
            _ => {}
        }
    }

    fn begin_call(&mut self, stamp: Stamp, process: ProcessId, number: u64, kind: OperationKind) {
        let outcome = Some(CallOutcome::Pending);
        let group = CallGroup { era: self.era, client: process, kind, outcome };
        *self.calls.get_or_default(group) += 1;
        self.open_calls.insert(process, group);
        if let Some(requested) = self.requested_calls.get_mut(&(process, number)) {
            requested.called = Some(stamp.at);
        }
    }

    fn end_call(&mut self, stamp: Stamp, process: ProcessId, number: u64, outcome: Outcome) {
        let call = self.requested_calls.get_mut(&(process, number));
        let is_late = call
            .as_ref()
            .is_some_and(|call| call.called.is_some_and(|called| called.after(call.within) <= stamp.at));
        let by = if is_late { None } else { self.servers.get(&process).copied() };
        let result = CallResult { outcome, is_late, by };

        if let Some(group) = self.open_calls.remove(&process) {
            move_one(&mut self.calls, group, CallGroup { outcome: result.counts_as(), ..group });
        }
        if let Some(call) = call {
            call.result = Some(result);
            self.returned.push((process, number));
        }
    }

    /// Tracks the node that a server's client asks, and counts its requests to a log or a queue as calls.
    fn note_of_client(&mut self, stamp: Stamp, process: ProcessId, note: &ClientNote) {
        let number = self.log_calls.get_or_default(process);
        *number += u64::from(matches!(note, ClientNote::Request(_)));
        let number = *number;

        match note {
            ClientNote::Asks(node) => {
                self.servers.insert(process, *node);
            }
            ClientNote::Request(request) => {
                let kind = match request {
                    Request::Append(_) => OperationKind::Append,
                    Request::Enqueue(_) => OperationKind::Put,
                    Request::Acknowledge(_) => OperationKind::Delete,
                    _ => OperationKind::Get,
                };
                self.begin_call(stamp, process, number, kind);
            }
            ClientNote::Answer(answer) => {
                let outcome = match answer {
                    Answer::Entries(entries) => {
                        Outcome::Read(entries.first().and_then(|it| it.value.clone()))
                    }
                    Answer::Appended(_) | Answer::Done | Answer::Found(_) | Answer::Expired => Outcome::Done,
                    Answer::Message(message) => Outcome::Read(message.clone()),
                    Answer::Refused => Outcome::Refused,
                    Answer::Unknown | Answer::State(_) => Outcome::Unknown,
                };
                self.end_call(stamp, process, number, outcome);
            }
            _ => {}
        }
    }

    fn begin_read(&mut self, node: ProcessId, read: u64, kind: ReadKind) {
        let group = ReadGroup { era: self.era, node, kind, outcome: ReadOutcome::Pending };
        *self.reads.get_or_default(group) += 1;
        self.open_reads.insert((node, read), (group, None));
        if self.tracks_reads {
            self.tracked_reads.push(TrackedRead { node, read, end: None });
        }
    }

    /// Ends the reads of a node whose index it has applied.
    fn serve(&mut self, node: ProcessId) {
        let applied = self.applied[node.index()];
        let covered = |due: &Option<u64>| due.is_some_and(|due| due <= applied);
        let of_node = self.open_reads.range((node, 0)..=(node, u64::MAX));
        let served: Vec<u64> =
            of_node.filter(|(_, (_, due))| covered(due)).map(|((_, read), _)| *read).collect();
        for read in served {
            self.end_read(node, read, ReadResult::Served(applied));
        }
    }

    fn end_read(&mut self, node: ProcessId, read: u64, end: ReadResult) {
        let Some((group, due)) = self.open_reads.remove(&(node, read)) else { return };
        self.ready -= usize::from(due.is_some());
        let outcome = match end {
            ReadResult::Served(_) => ReadOutcome::Served,
            ReadResult::Refused => ReadOutcome::Refused,
        };
        move_one(&mut self.reads, group, ReadGroup { outcome, ..group });
        let tracked = self.tracked_reads.iter_mut().find(|one| one.node == node && one.read == read);
        if let Some(read) = tracked {
            read.end = Some(end);
        }
    }

    /// Forgets the open requests of a node that restarts: they will not be answered.
    fn restart(&mut self, process: ProcessId) {
        let Some(halted) = self.halted.get_mut(process.index()) else { return };
        *halted = false;
        self.applied[process.index()] = 0;
        self.open_reads.retain(|(node, _), _| *node != process);
        self.ready = self.open_reads.values().filter(|(_, due)| due.is_some()).count();
        self.tracked_reads.retain(|read| read.node != process || read.end.is_some());
    }
}

/// Moves one count from a key to another.
fn move_one<K: Ord>(counts: &mut SmallMap<K, u64>, from: K, to: K) {
    if let Some(count) = counts.get_mut(&from) {
        *count -= 1;
    }
    *counts.get_or_default(to) += 1;
}

impl Observer<MessageFacts, Note> for RequestTracker {
    fn interest(&self) -> Interest {
        const BASE: Interest = Interest::of(&[RecordKind::Noted, RecordKind::Booted, RecordKind::Crashed]);
        const WITH_SERVERS: Interest = BASE.union(Interest::of(&[RecordKind::Delivered]));
        if self.tracks_servers { WITH_SERVERS } else { BASE }
    }

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Noted { process, note: Note::Apply { index, command, .. } } => {
                self.applied[process.index()] = *index;
                if self.recent.back().is_none_or(|(last, _)| index > last) {
                    self.recent.push_back((*index, *command));
                    if self.recent.len() > RECENT_MAX {
                        self.recent.pop_front();
                    }
                    if let Some(indexes) = self.watched.get_mut(command) {
                        let first = indexes.map_or(*index, |earlier| earlier.first);
                        *indexes = Some(AppliedIndexes { first, last: *index });
                    }
                }
                if self.ready > 0 {
                    self.serve(*process);
                }
            }

            Record::Noted {
                note:
                    Note::Append { .. }
                    | Note::Persist { .. }
                    | Note::Commit { .. }
                    | Note::Role { .. }
                    | Note::Term { .. }
                    | Note::Vote { .. }
                    | Note::Accepted { .. }
                    | Note::Proposed { .. },
                ..
            } => {}

            Record::Noted { process, note } => self.note(stamp, *process, note),
            Record::Booted { process, .. } => self.restart(*process),
            Record::Crashed { process, synced_lost, .. } if *synced_lost > 0 => {
                self.lost.push(*process);
            }
            Record::Delivered { id, facts: MessageFacts::ClientReply { .. } } => {
                self.servers.insert(id.to, id.from);
            }
            _ => {}
        }
    }
}
