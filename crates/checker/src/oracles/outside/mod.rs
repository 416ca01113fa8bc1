//! The checks of opaque servers, which read only what clients saw and how processes ended.
//!
//! This module pairs each call with its result. The others have the rules.

#[cfg(test)]
mod agreement;
mod appends;
mod atomicity;
mod exits;
mod leases;
#[cfg(test)]
mod reference;
mod replicas;
mod stream;
#[cfg(test)]
mod tests;

use super::{Check, Violations};
use crate::record::wording::holding;
use crate::record::{
    Action, Answer, Bytes, ClientNote, Found, LeaseAction, Note, Outcome, ProgramNote, ReadKind, Request,
    Return, Stream, StreamEntry, Transaction,
};
use crate::small_map::SmallMap;
use crate::violation::{Facts, Property, Sighting};
use appends::Appends;
use atomicity::{Atomicity, Undecided};
use exits::LastLines;
use leases::Leases;
use replicas::Replicas;
use sim_core::{DeathKind, PanicReport, ProcessId, Stamp, VirtualTime};
use stream::{Content, Delivery, StreamState, Watch};

/// Checks [`Property::OUTSIDE`], the linearizability of calls to several keys, and the assertions of clients.
#[derive(Clone, Debug, Hash)]
pub(super) struct Outside {
    keys: StreamState,
    log: StreamState,
    appends: Appends,
    leases: Leases,
    atomicity: Atomicity,
    /// Whether the search for an order of the calls to several keys has given up.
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
    State,
    Unchecked,
}

impl OpenCall {
    const fn sighting(&self, at: VirtualTime, position: u64) -> Sighting {
        Sighting { record: self.record, at, node: self.node, position, content: None }
    }
}

impl Outside {
    pub(super) fn new() -> Self {
        Self {
            keys: StreamState::new(Stream::Keys),
            log: StreamState::new(Stream::Log),
            appends: Appends::default(),
            leases: Leases::default(),
            atomicity: Atomicity::default(),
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
                self.atomicity.call(stamp.number, &key, call);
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
                self.begin(stamp, process, Stream::Keys, purpose);
            }
            Note::Return(back) => self.end_call(stamp, process, back, violations),

            Note::Program(note) => match &**note {
                ProgramNote::Client(note) => self.client_note(stamp, process, note, violations),
                ProgramNote::Printed(line) => self.last_lines.get_or_default(process).add(stamp.at, line),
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
                let watch = Watch::new(stamp, self.asked.remove(&process), *stream, *from, delivery);
                self.watches.insert(self.watch_of(process), watch);
            }
            ClientNote::Watched(entry) => self.deliver(stamp, process, entry, violations),
            ClientNote::WatchReaches(position) => {
                let Some(mut watch) = self.watches.remove(&self.watch_of(process)) else { return };
                report(self.state_of(watch.stream).reached(stamp, &mut watch, *position), stamp, violations);
                self.watches.insert(self.watch_of(process), watch);
            }
            ClientNote::WatchEnds(_) => {
                self.watches.remove(&self.watch_of(process));
            }

            ClientNote::AssertionFailed { name, details } => {
                let facts =
                    || Facts::ClientAssertion { name: name.to_string(), details: details.to_string() };
                violations.add(Property::Expectation, stamp, None, facts);
            }
            ClientNote::Error(_) => {}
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
        self.atomicity.request(stamp.number, request);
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
                self.leases.begin(key, action);
                (Stream::Keys, Purpose::Lease(key.clone(), action.clone()))
            }

            Request::State => (Stream::Log, Purpose::State),
            Request::Administer(_) => (Stream::Log, Purpose::Unchecked),
        };
        self.begin(stamp, process, stream, purpose);
    }

    fn begin(&mut self, stamp: Stamp, process: ProcessId, stream: Stream, purpose: Purpose) {
        let state = self.state_of(stream);
        if let Purpose::Write(content) | Purpose::Transaction(_, Some(content)) = &purpose {
            state.allow(content);
        }

        let floor = state.highest().cloned();
        let node = self.asked.remove(&process);
        self.open.insert(process, OpenCall { record: stamp.number, began: stamp.at, node, purpose, floor });
    }

    fn close(&mut self, process: ProcessId) -> Option<OpenCall> {
        let call = self.open.remove(&process)?;
        Some(OpenCall { node: self.asked.remove(&process).or(call.node), ..call })
    }

    fn end_call(&mut self, stamp: Stamp, process: ProcessId, back: &Return, violations: &mut Violations) {
        let Some(call) = self.close(process) else { return };
        self.atomicity.end_call(stamp, call.record, &back.outcome);

        let sighting = call.sighting(stamp.at, back.index.unwrap_or(0));
        if let Purpose::Write(content) = &call.purpose
            && matches!(back.outcome, Outcome::Refused | Outcome::Mismatch(_))
            && let failed @ Err(_) = self.keys.withdraw(content)
        {
            report(failed, stamp, violations);
        }

        let written = match (call.purpose, &back.outcome) {
            (Purpose::StaleGet(key), Outcome::Read(Some(value))) => {
                let check = self.keys.stale_read(sighting, &Content::Value(key, value.clone()));
                return report(check, stamp, violations);
            }
            _ if back.index.is_none() => return,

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
        report(self.keys.returned(stamp, sighting, written, call.floor), stamp, violations);
    }

    fn end_request(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        answer: &Answer,
        violations: &mut Violations,
    ) {
        let Some(call) = self.close(process) else { return };

        match (&call.purpose, answer) {
            (Purpose::Write(content), Answer::Appended(position)) => {
                let sighting = call.sighting(stamp.at, *position);
                report(
                    self.log.returned(stamp, sighting, Some(content.clone()), call.floor),
                    stamp,
                    violations,
                );
            }
            (Purpose::Write(content @ Content::Value(_, value)), Answer::Done) => {
                let sighting = Sighting { content: Some(content.text()), ..call.sighting(stamp.at, 0) };
                self.appends.acknowledge(stamp.number, value, sighting);
            }
            (Purpose::Write(content), Answer::Refused) => {
                report(self.log.withdraw(content), stamp, violations)
            }
            (Purpose::ReadLog { from, due }, Answer::Entries(entries)) => {
                let read = call.sighting(stamp.at, *from);
                let mut check = self.log.read(stamp, read.clone(), entries, *due);
                if *due == Some(u64::MAX) {
                    check = check.and_then(|()| self.appends.check(&read, entries));
                }
                report(check, stamp, violations);
            }

            (Purpose::Range(prefix, revision), _) => {
                self.atomicity.answer(stamp, call.record, None, answer);
                if let Answer::Found(found) = answer {
                    report(self.check_range(stamp, &call, prefix, *revision, found), stamp, violations);
                }
            }
            (Purpose::Transaction(transaction, write), _) => {
                self.atomicity.answer(stamp, call.record, Some(transaction), answer);
                let check = self.check_transaction(stamp, &call, transaction, write.as_ref(), answer);
                report(check, stamp, violations);
            }
            (Purpose::Lease(key, action), _) => {
                let check = self.leases.end(stamp, call.sighting(call.began, 0), key, action, answer);
                report_as(Property::LeaseConsistency, check, stamp, violations);
            }
            (Purpose::State, _) => self.replicas.answered(call.node, call.record, answer),
            _ => {}
        }
    }

    /// Checks a range against its prefix, and against the revision that it has asked for or else names.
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

        let Some(revision) = asked.or(found.revision) else { return Ok(()) };
        let read = call.sighting(stamp.at, revision);
        if asked.is_none() {
            self.keys.returned(stamp, read.clone(), None, call.floor.clone())?;
        }
        self.keys.read_revision(&read, prefix, found)
    }

    /// Checks the revision of a transaction, and that no client has seen its `write` unless it has committed.
    fn check_transaction(
        &mut self,
        stamp: Stamp,
        call: &OpenCall,
        transaction: &Transaction,
        write: Option<&Content>,
        answer: &Answer,
    ) -> Check {
        let (commits, revision) = match answer {
            Answer::Found(found) => (transaction.commits(found), found.revision),
            Answer::Refused => (false, None),
            _ => return Ok(()),
        };
        if !commits && let Some(write) = write {
            self.keys.withdraw(write)?;
        }

        let Some(revision) = revision else { return Ok(()) };
        let written = if commits { write.cloned() } else { None };
        self.keys.returned(stamp, call.sighting(stamp.at, revision), written, call.floor.clone())
    }

    fn deliver(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        entry: &StreamEntry,
        violations: &mut Violations,
    ) {
        let Some(mut watch) = self.watches.remove(&self.watch_of(process)) else { return };
        report(self.state_of(watch.stream).watched(stamp, &mut watch, entry), stamp, violations);

        if entry.value.is_none() && self.leases.has(&entry.key) {
            let deletion = watch.sighting(stamp, entry.position, "a watch".into());
            let check = self.leases.deleted(stamp, &entry.key, deletion);
            report_as(Property::LeaseConsistency, check, stamp, violations);
        }
        self.watches.insert(self.watch_of(process), watch);
    }

    /// Checks at the end of a history that ranges and transactions were atomic.
    pub(super) fn conclude(&mut self, stamp: Stamp, violations: &mut Violations) {
        if violations.is_closed(Property::Linearizability) {
            return;
        }
        match self.atomicity.violation() {
            Ok(None) => {}
            Ok(Some(facts)) => violations.add(Property::Linearizability, stamp, None, || facts),
            Err(Undecided) => self.is_undecided = true,
        }
    }

    /// Forgets what a process has printed before this start.
    pub(super) fn booted(&mut self, process: ProcessId) {
        self.last_lines.remove(&process);
    }

    /// Reports an exit with its reason, if the process has just logged one.
    pub(super) fn died(
        &self,
        stamp: Stamp,
        process: ProcessId,
        report: &PanicReport,
        violations: &mut Violations,
    ) {
        if report.kind != Some(DeathKind::Exit) {
            return;
        }
        let Some(lines) = self.last_lines.get(&process) else { return };
        let message = lines.explain(&report.message, stamp.at);
        if message == report.message {
            return;
        }

        violations.add(Property::NoPanic, stamp, process, || {
            Facts::from(&PanicReport { message, ..report.clone() })
        });
    }

    /// Forgets all positions, because a recovery of the whole cluster may take them back.
    pub(super) fn forget_positions(&mut self) {
        self.keys.forget_positions();
        self.log.forget_positions();
        self.appends = Appends::default();
        self.leases = Leases::default();
        self.atomicity = Atomicity::default();
        self.open.clear();
        self.watches.clear();
    }
}

fn report(check: Check, stamp: Stamp, violations: &mut Violations) {
    report_as(Property::StreamConsistency, check, stamp, violations);
}

fn report_as(property: Property, check: Check, stamp: Stamp, violations: &mut Violations) {
    violations.count_check(property);
    if let Err(facts) = check {
        let node = facts.sightings().last().and_then(|sighting| sighting.node);
        violations.add(facts.rule_id().property(), stamp, node, || *facts);
    }
}
