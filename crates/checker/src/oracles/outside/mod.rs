//! The checks of opaque servers, which read only what clients saw and how processes ended.
//!
//! This module pairs each call with its result. `stream` and `replicas` have the rules.

#[cfg(test)]
mod agreement;
#[cfg(test)]
mod reference;
mod replicas;
mod stream;
#[cfg(test)]
mod tests;

use super::Violations;
use crate::record::{
    Action, Answer, Bytes, ClientNote, LogLine, Note, Outcome, ProgramNote, ReadKind, Request, Return,
    Stream, StreamEntry,
};
use crate::small_map::SmallMap;
use crate::violation::{Facts, Property, Sighting};
use replicas::Replicas;
use sim_core::{DeathKind, PanicReport, ProcessId, Stamp, VirtualTime};
use stream::{Content, StreamState, Watch};

/// Checks [`Property::OUTSIDE`] and the assertions of clients.
#[derive(Clone, Debug, Hash)]
pub(super) struct Outside {
    keys: StreamState,
    log: StreamState,
    pub(super) replicas: Replicas,
    /// By process: the node that it asks next.
    asked: SmallMap<ProcessId, ProcessId>,
    open: SmallMap<ProcessId, OpenCall>,
    watches: SmallMap<ProcessId, Watch>,
    last_lines: SmallMap<ProcessId, (VirtualTime, Box<str>)>,
}

/// A call or request that has not ended.
#[derive(Clone, Debug, Hash)]
struct OpenCall {
    record: u64,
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
            replicas: Replicas::default(),
            asked: SmallMap::default(),
            open: SmallMap::default(),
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
                // Go's package `flag` prints its usage after the reason, and a logger may print a stack.
                ProgramNote::Printed(line) if line.starts_with([' ', '\t']) || line.starts_with("Usage") => {}
                // An error of `anyhow` has these headings after its reason.
                ProgramNote::Printed(line) if ["", "Caused by:", "Stack backtrace:"].contains(&&**line) => {}
                ProgramNote::Printed(line) => {
                    self.last_lines.insert(process, (stamp.at, line.clone()));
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
            ClientNote::Request(request) => {
                let purpose = match *request {
                    Request::Append(ref value) => {
                        Purpose::Write(Content::Value(Bytes::default(), value.clone()))
                    }
                    Request::ReadLog { from, is_complete } => {
                        Purpose::ReadLog { from, due: is_complete.then_some(u64::MAX) }
                    }
                    Request::ReadEntry(from) => Purpose::ReadLog { from, due: Some(from) },
                    Request::State => Purpose::State,
                    Request::Administer(_) => Purpose::Unchecked,
                };
                self.begin(stamp, process, Stream::Log, purpose);
            }
            ClientNote::Answer(answer) => self.end_request(stamp, process, answer, violations),

            ClientNote::WatchBegins { stream, from, is_dense } => {
                let node = self.asked.remove(&process);
                self.watches.insert(process, Watch::new(stamp, node, *stream, *from, *is_dense));
            }
            ClientNote::Watched(entry) => self.deliver(stamp, process, entry, violations),
            ClientNote::WatchEnds(_) => {
                self.watches.remove(&process);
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

    fn begin(&mut self, stamp: Stamp, process: ProcessId, stream: Stream, purpose: Purpose) {
        let state = self.state_of(stream);
        if let Purpose::Write(content) = &purpose {
            state.allow(content);
        }

        let floor = state.highest().cloned();
        let node = self.asked.remove(&process);
        self.open.insert(process, OpenCall { record: stamp.number, node, purpose, floor });
    }

    fn close(&mut self, process: ProcessId) -> Option<OpenCall> {
        let call = self.open.remove(&process)?;
        Some(OpenCall { node: self.asked.remove(&process).or(call.node), ..call })
    }

    fn end_call(&mut self, stamp: Stamp, process: ProcessId, back: &Return, violations: &mut Violations) {
        let Some(call) = self.close(process) else { return };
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
            (Purpose::Write(content), Answer::Refused) => {
                report(self.log.withdraw(content), stamp, violations)
            }
            (Purpose::ReadLog { from, due }, Answer::Entries(entries)) => {
                let read = call.sighting(stamp.at, *from);
                report(self.log.read(stamp, read, entries, *due), stamp, violations);
            }
            (Purpose::State, _) => self.replicas.answered(call.node, call.record, answer),
            _ => {}
        }
    }

    fn deliver(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        entry: &StreamEntry,
        violations: &mut Violations,
    ) {
        let Some(mut watch) = self.watches.remove(&process) else { return };
        report(self.state_of(watch.stream).watched(stamp, &mut watch, entry), stamp, violations);
        self.watches.insert(process, watch);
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
        let last_line = self.last_lines.get(&process).filter(|(at, _)| *at == stamp.at);
        let Some((_, line)) = last_line else { return };

        // The message may quote a line in JSON, of which a signature would keep only the punctuation.
        let status = report.message.split(": ").next().unwrap_or_default();
        let message = format!("{status}: {}", LogLine::parse(line).reason());
        violations.add(Property::NoPanic, stamp, process, || {
            Facts::from(&PanicReport { message, ..report.clone() })
        });
    }

    /// Forgets all positions, because a recovery of the whole cluster may take them back.
    pub(super) fn forget_positions(&mut self) {
        self.keys.forget_positions();
        self.log.forget_positions();
        self.open.clear();
        self.watches.clear();
    }
}

fn report(check: super::Check, stamp: Stamp, violations: &mut Violations) {
    violations.count_check(Property::StreamConsistency);
    if let Err(facts) = check {
        let node = facts.sightings().last().and_then(|sighting| sighting.node);
        violations.add(Property::StreamConsistency, stamp, node, || *facts);
    }
}
