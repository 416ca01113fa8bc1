//! The checks of opaque servers, which read what clients saw, how processes ended, and failed assertions.
//!
//! This module pairs each call with its result. The others have the rules.

#[cfg(test)]
mod agreement;
mod appends;
mod assertions;
mod conclusion;
mod exits;
mod leases;
mod queue;
#[cfg(test)]
mod reference;
mod replicas;
mod store;
mod stream;
#[cfg(test)]
mod tests;

use super::{Check, Violations};
use appends::Appends;
use conclusion::report_as;
use exits::LastLines;
use leases::Leases;
use queue::{Queue, QueueCall};
use replicas::Replicas;
use seaworthy_record::record::wording::holding;
use seaworthy_record::record::{
    Action, Answer, Bytes, ClientNote, Found, LeaseAction, Note, Outcome, ProgramNote, ReadKind, Request,
    Return, Stream, StreamEntry, Transaction,
};
use seaworthy_record::violation::{Facts, Property, RefusedWrite, Sighting};
use sim_core::small_map::SmallMap;
use sim_core::{PanicReport, ProcessId, Stamp, VirtualTime};
use std::collections::BTreeSet;
use store::Store;
use stream::{Content, Delivery, LastCrashes, StreamState, Watch};

/// Checks [`Property::OUTSIDE`], the linearizability of calls to keys, and assertions.
#[derive(Clone, Debug, Hash)]
pub(super) struct Outside {
    keys: StreamState,
    log: StreamState,
    appends: Appends,
    leases: Leases,
    pub(super) queue: Queue,
    store: Store,
    has_stale_reads: bool,
    /// Whether the nodes compare the commands that they apply.
    pub(super) compares_replicas: bool,
    /// The records at which nodes have stopped.
    crashes: BTreeSet<u64>,
    last_crashes: LastCrashes,
    /// Whether the search for an order of the calls to keys has given up.
    pub(super) is_undecided: bool,
    pub(super) replicas: Replicas,
    /// By process: the node that it asks next.
    asked: SmallMap<ProcessId, ProcessId>,
    open: SmallMap<ProcessId, OpenCall>,
    /// By process: the number of the watch that its notes mean.
    selected: SmallMap<ProcessId, u32>,
    watches: SmallMap<(ProcessId, u32), Watch>,
    last_lines: SmallMap<ProcessId, LastLines>,
}

/// A call or request that has not ended.
#[derive(Clone, Debug, Hash)]
struct OpenCall {
    record: u64,
    began: VirtualTime,
    node: Option<ProcessId>,
    purpose: Purpose,
    /// The call in words, and its last error.
    text: String,
    error: String,
    /// The highest position of its stream that a call had returned when it began.
    floor: Option<Sighting>,
}

#[derive(Clone, Debug, Hash)]
enum Purpose {
    Write(Content),
    Get,
    StaleGet(Bytes),
    /// The answer must reach every known entry up to the position `due`.
    ReadLog {
        from: u64,
        due: Option<u64>,
    },
    /// Reads the keys with a prefix, at a revision or now.
    Range(Bytes, Option<u64>),
    /// A transaction, and the write that stands for all of its writes.
    Transaction(Box<Transaction>, Option<Content>),
    Lease(Bytes, LeaseAction),
    Queue(QueueCall),
    State,
    Unchecked,
}

impl OpenCall {
    /// Returns it as a write without effect. If the server has answered, its comparison has failed.
    fn refused(&self, is_answered: bool) -> RefusedWrite {
        let error = (!is_answered).then(|| self.error.clone());
        RefusedWrite { record: self.record, call: self.text.clone(), error }
    }

    const fn sighting(&self, at: VirtualTime, position: u64) -> Sighting {
        Sighting { record: self.record, at, node: self.node, position, content: None }
    }
}

impl Outside {
    pub(super) fn new(has_stale_reads: bool) -> Self {
        Self {
            keys: StreamState::new(Stream::Keys),
            log: StreamState::new(Stream::Log),
            appends: Appends::default(),
            leases: Leases::default(),
            queue: Queue::default(),
            store: Store::default(),
            has_stale_reads,
            compares_replicas: false,
            crashes: BTreeSet::new(),
            last_crashes: LastCrashes::new(),
            is_undecided: false,
            replicas: Replicas::default(),
            asked: SmallMap::default(),
            open: SmallMap::default(),
            selected: SmallMap::default(),
            watches: SmallMap::default(),
            last_lines: SmallMap::default(),
        }
    }

    /// Checks a note of any process.
    #[cold]
    pub(super) fn note(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        note: &Note,
        violations: &mut Violations,
    ) {
        match note {
            Note::Call(call) => {
                let key = Bytes(call.key_text().into_bytes().into());
                self.store.call(stamp, process, &key, call);
                let purpose = match &call.action {
                    Action::Get if call.read != ReadKind::Local => Purpose::Get,
                    Action::Get => Purpose::StaleGet(key),
                    Action::Put(new) | Action::Cas(_, new) => {
                        Purpose::Write(Content::Value(key, new.clone()))
                    }
                    Action::Append(_) => Purpose::Write(Content::AnyValue(key)),
                    Action::Delete => Purpose::Write(Content::Deletion(key)),
                    Action::Execute(_) | Action::Query(_) => Purpose::Unchecked,
                };
                self.begin(stamp, process, Stream::Keys, purpose, call.describe(false));
            }
            Note::Return(back) => self.end_call(stamp, process, back, violations),

            Note::Program(note) => match &**note {
                ProgramNote::Client(note) => self.client_note(stamp, process, note, violations),
                ProgramNote::Printed(line) => self.last_lines.get_or_default(process).add(stamp.at, line),
                ProgramNote::Assertion(assertion) if assertion.is_violation() => {
                    assertions::report(assertion, self.compares_replicas, stamp, process, violations);
                }
                _ => {}
            },
            _ => {}
        }
    }

    fn client_note(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        note: &ClientNote,
        violations: &mut Violations,
    ) {
        match note {
            ClientNote::Asks(node) => {
                self.asked.insert(process, *node);
            }
            ClientNote::Request(request) => self.begin_request(stamp, process, request),
            ClientNote::Answer(answer) => self.end_request(stamp, process, answer, violations),

            ClientNote::SelectsWatch(number) => {
                self.selected.insert(process, *number);
            }
            ClientNote::WatchBegins { stream, from, is_dense, may_repeat } => {
                let delivery = match (may_repeat, is_dense) {
                    (true, _) => Delivery::AtLeastOnce,
                    (false, true) => Delivery::Consecutive,
                    (false, false) => Delivery::InOrder,
                };
                let node = self.asked.remove(&process);
                if *stream == Stream::Keys && !may_repeat {
                    self.store.begin_watch(stamp, node, *from);
                }
                let watch = Watch::new(stamp, node, *stream, *from, delivery);
                self.watches.insert(self.watch_of(process), watch);
            }
            ClientNote::Watched(entry) => self.deliver(stamp, process, entry, violations),
            ClientNote::WatchReaches(position) => {
                let Some(mut watch) = self.watches.remove(&self.watch_of(process)) else { return };
                self.store.reached(stamp, watch.began, *position);
                let check = self.state_of(watch.stream).reached(stamp, &mut watch, *position);
                self.report(watch.stream, check, stamp, violations);
                self.watches.insert(self.watch_of(process), watch);
            }
            ClientNote::WatchEnds(error) => {
                if let (Some(watch), None) = (self.watches.remove(&self.watch_of(process)), error) {
                    self.state_of(watch.stream).ended(&watch);
                }
            }

            ClientNote::AssertionFailed { name, details } => {
                let facts =
                    || Facts::ClientAssertion { name: name.to_string(), details: details.to_string() };
                violations.add(Property::Expectation, stamp, None, facts);
            }
            ClientNote::Error(error) => {
                if let Some(call) = self.open.get_mut(&process) {
                    call.error = error.to_string();
                }
            }
        }
    }

    const fn state_of(&mut self, stream: Stream) -> &mut StreamState {
        match stream {
            Stream::Keys => &mut self.keys,
            Stream::Log => &mut self.log,
        }
    }

    fn watch_of(&self, process: ProcessId) -> (ProcessId, u32) {
        (process, self.selected.get(&process).copied().unwrap_or(0))
    }

    fn begin_request(&mut self, stamp: Stamp, process: ProcessId, request: &Request) {
        self.store.request(stamp, process, request);
        let (stream, purpose) = match request {
            Request::Append(value) => {
                self.appends.begin(stamp.number, value);
                (Stream::Log, Purpose::Write(Content::Value(Bytes::default(), value.clone())))
            }
            &Request::ReadLog { from, is_complete } => {
                (Stream::Log, Purpose::ReadLog { from, due: is_complete.then_some(u64::MAX) })
            }
            &Request::ReadEntry(from) => (Stream::Log, Purpose::ReadLog { from, due: Some(from) }),

            Request::Range { prefix, revision } => (Stream::Keys, Purpose::Range(prefix.clone(), *revision)),
            Request::Transaction(transaction) => {
                let write = self.keys.allow_transaction(&transaction.writes);
                (Stream::Keys, Purpose::Transaction(transaction.clone(), write))
            }
            Request::Lease { key, action } => {
                self.leases.begin(stamp.at, key, action);
                (Stream::Keys, Purpose::Lease(key.clone(), action.clone()))
            }

            Request::Enqueue(value) => (Stream::Log, Purpose::Queue(self.queue.enqueue(stamp, value))),
            &Request::Dequeue { is_final } => {
                (Stream::Log, Purpose::Queue(self.queue.dequeue(stamp, is_final)))
            }
            Request::Acknowledge(sent) => (Stream::Log, Purpose::Queue(self.queue.acknowledge(stamp, sent))),
            Request::State => (Stream::Log, Purpose::State),
            Request::Administer(_) => (Stream::Log, Purpose::Unchecked),
        };
        self.begin(stamp, process, stream, purpose, request.describe(false));
    }

    fn begin(&mut self, stamp: Stamp, process: ProcessId, stream: Stream, purpose: Purpose, text: String) {
        let state = self.state_of(stream);
        if let Purpose::Write(content) | Purpose::Transaction(_, Some(content)) = &purpose {
            state.allow(content);
        }

        let floor = state.highest().cloned();
        let node = self.asked.remove(&process);
        let error = String::new();
        let call = OpenCall { record: stamp.number, began: stamp.at, node, purpose, text, error, floor };
        self.open.insert(process, call);
    }

    fn close(&mut self, process: ProcessId) -> Option<OpenCall> {
        let call = self.open.remove(&process)?;
        Some(OpenCall { node: self.asked.remove(&process).or(call.node), ..call })
    }

    fn end_call(&mut self, stamp: Stamp, process: ProcessId, back: &Return, violations: &mut Violations) {
        let Some(call) = self.close(process) else { return };
        let sighting = call.sighting(stamp.at, back.index.unwrap_or(0));
        match back.outcome {
            Outcome::Refused => self.withdraw(stamp, Stream::Keys, &call, false, violations),
            Outcome::Mismatch(_) => self.withdraw(stamp, Stream::Keys, &call, true, violations),
            _ => {}
        }
        self.leases.note_call(call.began, stamp.at, back.outcome == Outcome::Unknown);
        self.store.end_call(stamp, &sighting, back);

        let written = match (call.purpose, &back.outcome) {
            (Purpose::StaleGet(key), Outcome::Read(Some(value))) => {
                let check = self.keys.stale_read(sighting, &Content::Value(key, value.clone()));
                return self.report(Stream::Keys, check, stamp, violations);
            }
            _ if back.index.is_none() => return,
            (Purpose::Get, _) if self.has_stale_reads => return,

            (Purpose::Unchecked | Purpose::StaleGet(_), _) | (_, Outcome::Unknown | Outcome::Refused) => {
                return;
            }
            // To delete an absent key takes no revision.
            (Purpose::Write(Content::Deletion(_)), Outcome::Done) => None,
            (Purpose::Write(content), Outcome::Done | Outcome::Length(_) | Outcome::Deleted(true)) => {
                Some(content)
            }
            _ => None,
        };
        let check = self.keys.returned(stamp, sighting, written, call.floor);
        self.report(Stream::Keys, check, stamp, violations);
    }

    /// Notes that a call has written nothing, and checks that no client has seen its write.
    fn withdraw(
        &mut self,
        stamp: Stamp,
        stream: Stream,
        call: &OpenCall,
        is_answered: bool,
        violations: &mut Violations,
    ) {
        let refused = call.refused(is_answered);
        self.store.withdraw(&refused);
        if let Purpose::Write(content) | Purpose::Transaction(_, Some(content)) = &call.purpose
            && let failed @ Err(_) = self.state_of(stream).withdraw(content, refused)
        {
            self.report(stream, failed, stamp, violations);
        }
    }

    fn end_request(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        answer: &Answer,
        violations: &mut Violations,
    ) {
        let Some(call) = self.close(process) else { return };
        let transaction = if let Purpose::Transaction(own, _) = &call.purpose { Some(&**own) } else { None };
        let is_of_log = matches!(call.purpose, Purpose::Write(_) | Purpose::ReadLog { .. });
        let stream = if is_of_log { Stream::Log } else { Stream::Keys };

        match answer {
            Answer::Refused => self.withdraw(stamp, stream, &call, false, violations),
            Answer::Found(found) if transaction.is_some_and(|own| !own.commits(found)) => {
                self.withdraw(stamp, stream, &call, true, violations);
            }
            _ => {}
        }
        self.leases.note_call(call.began, stamp.at, *answer == Answer::Unknown);
        self.store.end_request(stamp, &call.sighting(stamp.at, 0), transaction, answer);

        let check = match (&call.purpose, answer) {
            (Purpose::Write(content), Answer::Appended(position)) => {
                let sighting = call.sighting(stamp.at, *position);
                self.log.returned(stamp, sighting, Some(content.clone()), call.floor)
            }
            (Purpose::Write(content @ Content::Value(_, value)), Answer::Done) => {
                let sighting = Sighting { content: Some(content.text()), ..call.sighting(stamp.at, 0) };
                return self.appends.acknowledge(stamp.number, value, sighting);
            }
            (Purpose::ReadLog { from, due }, Answer::Entries(entries)) => {
                let read = call.sighting(stamp.at, *from);
                let mut check = self.log.read(stamp, read.clone(), entries, *due);
                if *due == Some(u64::MAX) {
                    check = check.and_then(|()| self.appends.check(&read, entries));
                }
                check
            }

            (Purpose::Range(prefix, revision), Answer::Found(found)) => {
                self.check_range(stamp, &call, prefix, *revision, found)
            }
            (Purpose::Transaction(transaction, write), Answer::Found(found)) => {
                let written = if transaction.commits(found) { write.clone() } else { None };
                self.check_revision(stamp, &call, written, found)
            }
            (Purpose::Lease(key, action), _) => {
                let check = self.leases.end(stamp, call.sighting(call.began, 0), key, action, answer);
                return report_as(Property::LeaseConsistency, check, stamp, violations);
            }
            (Purpose::Queue(kind), _) => self.queue.end(stamp, &call, *kind, answer),
            (Purpose::State, _) => return self.replicas.answered(call.node, call.record, answer),
            _ => return,
        };
        self.report(stream, check, stamp, violations);
    }

    /// Checks a range against its prefix, and the revision that it names unless it has asked for one.
    fn check_range(
        &mut self,
        stamp: Stamp,
        call: &OpenCall,
        prefix: &Bytes,
        asked: Option<u64>,
        found: &Found,
    ) -> Check {
        if let Some((key, value)) = found.pairs.iter().find(|(key, _)| !key.0.starts_with(&prefix.0)) {
            let read =
                Sighting { content: Some(holding(key, Some(value), false)), ..call.sighting(stamp.at, 0) };
            return Err(Box::new(Facts::KeyOutsideRange { read }));
        }

        if asked.is_some() { Ok(()) } else { self.check_revision(stamp, call, None, found) }
    }

    /// Checks that the revision of a range or a transaction is current, unless it may be stale.
    fn check_revision(
        &mut self,
        stamp: Stamp,
        call: &OpenCall,
        written: Option<Content>,
        found: &Found,
    ) -> Check {
        match found.revision {
            Some(revision) if written.is_some() || !self.has_stale_reads => {
                self.keys.returned(stamp, call.sighting(stamp.at, revision), written, call.floor.clone())
            }
            _ => Ok(()),
        }
    }

    fn deliver(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        entry: &StreamEntry,
        violations: &mut Violations,
    ) {
        let Some(mut watch) = self.watches.remove(&self.watch_of(process)) else { return };
        self.store.watched(stamp, watch.began, entry);
        let check = self.state_of(watch.stream).watched(stamp, &mut watch, entry);
        self.report(watch.stream, check, stamp, violations);

        if self.leases.is_ended_by(entry) {
            let deletion = watch.sighting(stamp, entry.position, "a watch".into());
            let check = self.leases.deleted(stamp, &entry.key, deletion);
            report_as(Property::LeaseConsistency, check, stamp, violations);
        }
        self.watches.insert(self.watch_of(process), watch);
    }

    /// Notes that a node has stopped, and so may have lost data or its leadership.
    pub(super) fn crashed(&mut self, stamp: Stamp, node: ProcessId) {
        self.last_crashes.insert(node, stamp.number);
        self.crashes.insert(stamp.number);
        self.leases.note_crash(stamp.at, node);
    }

    /// Forgets what a process has printed before this start.
    pub(super) fn booted(&mut self, process: ProcessId) {
        self.last_lines.remove(&process);
    }

    /// Reports a death with its reason, if the process has just logged one.
    pub(super) fn died(
        &self,
        stamp: Stamp,
        process: ProcessId,
        report: &PanicReport,
        violations: &mut Violations,
    ) {
        if let Some(lines) = self.last_lines.get(&process) {
            lines.report_death(stamp, process, report, violations);
        }
    }

    /// Forgets all positions, because a recovery of the whole cluster may take them back.
    pub(super) fn forget_positions(&mut self) {
        self.keys.forget_positions();
        self.log.forget_positions();
        self.appends = Appends::default();
        self.leases = Leases::default();
        self.queue.forget();
        self.store.forget_answers();
        self.open.clear();
        self.watches.clear();
    }
}
