//! What clients and scenario steps ask of a program, and its answers.
//!
//! A program says when it refuses a request, but not when it accepts one. A request counts as accepted when
//! the leader's log shows its command or its change. If two open requests fit one entry, their steps learn
//! that the answer is ambiguous.

use super::{LibraryProcess, evidence, known};
use crate::host::frames::{ToProgram, command_text};
use crate::host::value::Value;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_kv::{self as kv, Answer, Body};
use seaworthy_record::record::{Hash64, Note, ReadKind, Refusal};
use seaworthy_runner::adapter::program::{self, Fx, Reader, answer_to, process, read_kind};
use seaworthy_runner::adapter::{Answered, Change, Reading, Request};
use seaworthy_server::Program;
use sim_core::{ProcessId, Reply, VirtualTime};
use std::collections::BTreeMap;

/// The number of requests of clients that are remembered. A program may never answer one.
const OPEN_MAX: usize = 256;

#[derive(Clone, Copy, Debug)]
enum OpenRequest {
    Command(Hash64),
    Change(Change),
    Transfer,
    Read(Reader),
}

impl OpenRequest {
    /// Returns the name of the program's function for it.
    const fn function(self) -> &'static str {
        match self {
            Self::Command(_) => "Propose",
            Self::Change(_) => "Change",
            Self::Transfer => "Transfer",
            Self::Read(_) => "Read",
        }
    }

    /// Returns whether a note shows this request in a log.
    fn is_in(&self, note: &Note) -> bool {
        match (self, note) {
            (Self::Command(own), Note::Append { command, .. }) => own == command,
            (Self::Change(change), Note::Members { members, .. }) => {
                let is_voter = |node| members.voters.contains(&process(node));
                change.is_made(is_voter, |node| members.learners.contains(&process(node)))
            }
            _ => false,
        }
    }
}

/// The latest administrative operation of a program.
#[derive(Clone, Debug, Default)]
enum Operation {
    #[default]
    None,
    /// It has this number.
    Running(u64),
    /// It has returned this error, or an empty text.
    Ended(String),
}

/// The requests that a program has not answered, by number.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenRequests {
    open: BTreeMap<u64, OpenRequest>,
    /// The simulator's number for each request that a step has made.
    of_steps: BTreeMap<u64, u64>,
    /// The function and the start of each request that has not returned, if the program ends all of them.
    running: BTreeMap<u64, (Box<str>, VirtualTime)>,
    operation: Operation,
    last: u64,
}

impl OpenRequests {
    /// Notes that the function for a request has returned.
    pub(super) fn end(&mut self, number: u64, error: String) {
        self.running.remove(&number);
        if matches!(self.operation, Operation::Running(latest) if latest == number) {
            self.operation = Operation::Ended(error);
        }
    }

    /// Returns the function and the start of the oldest request that must still return.
    pub(super) fn oldest_running(&self) -> Option<(&str, VirtualTime)> {
        self.running.values().next().map(|(function, began)| (&**function, *began))
    }

    /// Returns the result of the latest administrative operation, if it has ended.
    pub(super) fn operation_result(&self) -> Option<Result<(), &str>> {
        let Operation::Ended(error) = &self.operation else { return None };
        Some(if error.is_empty() { Ok(()) } else { Err(error) })
    }

    fn add(&mut self, open: OpenRequest) -> u64 {
        if self.open.len() - self.of_steps.len() >= OPEN_MAX
            && let Some(&oldest) = self.open.keys().find(|number| !self.of_steps.contains_key(number))
        {
            self.open.remove(&oldest);
        }

        self.last += 1;
        self.open.insert(self.last, open);
        self.last
    }

    /// Records the answer to a request, and passes it to the step that has made it.
    fn answer(&mut self, number: u64, note: Note, fx: Fx<'_, '_>) {
        self.open.remove(&number);
        if let Some(request) = self.of_steps.remove(&number) {
            fx.reply(request, Reply::Answer(&note));
        }
        fx.note(note);
    }

    pub(super) fn reads(&self) -> usize {
        self.open.values().filter(|open| matches!(open, OpenRequest::Read(_))).count()
    }

    /// Returns the acceptance that follows from a note about a leader's log, if it shows an open request.
    pub(super) fn accepted(&self, note: &Note, node: &NodeState) -> Option<Acceptance> {
        let index = match *note {
            Note::Append { index, term, .. } if term == node.term => index,
            Note::Members { index, .. } => index,
            _ => return None,
        };

        let shown = self.open.iter().filter(|(_, open)| node.leads() && open.is_in(note));
        let candidates: Vec<u64> = shown.map(|(number, _)| *number).collect();
        (!candidates.is_empty())
            .then_some(Acceptance { candidates, note: Note::Accepted { index, term: node.term } })
    }

    /// Answers one of the requests that an entry shows.
    pub(super) fn accept(&mut self, Acceptance { candidates, note }: Acceptance, fx: Fx<'_, '_>) {
        if candidates.len() > 1 {
            for request in candidates.iter().filter_map(|number| self.of_steps.get(number)) {
                fx.reply(*request, Reply::Ambiguous);
            }
        }

        // A step may repeat a request that the program has dropped.
        let of_step = candidates.iter().rfind(|number| self.of_steps.contains_key(number));
        self.answer(*of_step.unwrap_or(&candidates[0]), note, fx);
    }
}

/// An entry that a leader has made for a request.
pub(super) struct Acceptance {
    /// The open requests that fit it, oldest first. There is at least one.
    candidates: Vec<u64>,
    note: Note,
}

fn leader(fx: Fx<'_, '_>) -> Option<ProcessId> {
    let id = fx.id();
    evidence(fx).inference.leader_of(id)
}

impl LibraryProcess {
    pub(super) fn on_client(&mut self, from: ProcessId, request: &kv::Request, fx: Fx<'_, '_>) {
        if self.is_stopping() {
            return;
        }

        self.machine.forget(from);
        match &request.body {
            Body::Log(command) => {
                let bytes = command.encode();
                self.machine.wait(from, request.id, Hash64::of_command(&bytes));
                self.propose(&bytes, Some(command.to_string().into()), fx);
            }
            Body::Query { .. } => {
                unreachable!("a run refuses the state machine of a test for a whole program")
            }
            Body::Read { key, by } => {
                self.read(Reader { client: Some((from, request.id)), key: Some(*key) }, read_kind(*by), fx);
            }
        }
    }

    pub(super) fn serve_request(&mut self, request: Request, fx: Fx<'_, '_>) {
        match request {
            Request::EndStalls => {
                let had_stalls = self.program.release_stalled_threads();
                if had_stalls {
                    self.run(fx);
                }
            }
            Request::ShowThreads => self.program.show_threads(fx),

            Request::Propose { command, text } => self.propose(command.as_slice(), text, fx),
            Request::Read(Reading { key, kind }) => self.read(Reader { client: None, key }, kind, fx),
            Request::Campaign => self.campaign(fx),
            Request::Transfer { to } => self.ask(ToProgram::Transfer, OpenRequest::Transfer, [to.into()], fx),
            Request::Change(request) => {
                let (kind, node) = match request.changes[..] {
                    [Change::AddVoter(node)] => (0, node),
                    [Change::AddLearner(node)] => (1, node),
                    [Change::Remove(node)] => (2, node),
                    _ => return program::answer(fx, Note::Refused { leader: None, why: Refusal::BadChange }),
                };

                self.observe(fx, |node| node.begins_change());
                let fields = [Value::Number(kind), process(node).into()];
                self.ask(ToProgram::Change, OpenRequest::Change(request.changes[0]), fields, fx);
            }
            Request::Snapshot => {
                self.begin(ToProgram::Snapshot, "TakeSnapshot", [], fx);
            }
            Request::Administer(name) => {
                self.requests.operation = Operation::Running(self.requests.last + 1);
                self.begin(ToProgram::Administer, &name, [(&*name).into()], fx);
            }
            Request::Terminate => self.stop(fx),
            // A program compacts and applies by itself, and has none of the other features.
            _ => {}
        }
    }

    fn ask<'a>(
        &mut self,
        frame: ToProgram,
        open: OpenRequest,
        fields: impl IntoIterator<Item = Value<'a>>,
        fx: Fx<'_, '_>,
    ) {
        let number = self.requests.add(open);
        if !matches!(open, OpenRequest::Read(_))
            && let Some(request) = fx.take_request()
        {
            self.requests.of_steps.insert(number, request);
            fx.reply(request, Reply::Handled);
        }

        self.send(frame, number, open.function(), fields, fx);
    }

    /// Passes on a request that has no answer besides its end.
    fn begin<'a>(
        &mut self,
        frame: ToProgram,
        function: &str,
        fields: impl IntoIterator<Item = Value<'a>>,
        fx: Fx<'_, '_>,
    ) {
        self.requests.last += 1;
        self.send(frame, self.requests.last, function, fields, fx);
    }

    fn send<'a>(
        &mut self,
        frame: ToProgram,
        number: u64,
        function: &str,
        fields: impl IntoIterator<Item = Value<'a>>,
        fx: Fx<'_, '_>,
    ) {
        if self.config.declared().ends_requests() && self.requests.running.len() < OPEN_MAX {
            self.requests.running.insert(number, (function.into(), fx.now()));
        }
        frame.write(&mut self.program.frames, [number.into()].into_iter().chain(fields));
        self.run(fx);
    }

    fn propose(&mut self, command: &[u8], text: Option<Box<str>>, fx: Fx<'_, '_>) {
        let hash = Hash64::of_command(command);
        if let Some(text) = text {
            fx.note(Note::Proposed { command: hash, text });
        }
        self.ask(ToProgram::Propose, OpenRequest::Command(hash), [command_text(command).as_str().into()], fx);
    }

    fn read(&mut self, reader: Reader, kind: ReadKind, fx: Fx<'_, '_>) {
        fx.note(Note::ReadAsked { read: self.requests.last + 1, kind });
        if kind == ReadKind::Local {
            let number = self.requests.add(OpenRequest::Read(reader));
            let applied = known(fx).applied;
            self.on_read_ready(number, applied, fx);
            self.machine.serve(applied, fx);
        } else {
            self.ask(ToProgram::Read, OpenRequest::Read(reader), [], fx);
        }
    }

    pub(super) fn on_read_ready(&mut self, number: u64, index: u64, fx: Fx<'_, '_>) {
        if let Some(&OpenRequest::Read(reader)) = self.requests.open.get(&number) {
            self.requests.open.remove(&number);
            fx.note(Note::ReadReady { read: number, index });
            self.machine.read_at(index, reader);
        }
    }

    pub(super) fn on_refusal(&mut self, number: u64, is_not_leader: bool, fx: Fx<'_, '_>) {
        let Some(open) = self.requests.open.remove(&number) else { return };
        let leader = if is_not_leader { leader(fx) } else { None };
        let (why, answer) = match is_not_leader {
            true => (Refusal::NotLeader, Answer::NotLeader { hint: leader.map(|node| node.0) }),
            false => (Refusal::Busy, Answer::Unavailable),
        };

        if let OpenRequest::Read(Reader { client, .. }) = open {
            fx.note(Note::ReadRefused { read: number });
            if let Some((client, id)) = client {
                answer_to(client, Answered { id, answer, index: 0 }, fx);
            }
            return;
        }

        self.requests.answer(number, Note::Refused { leader, why }, fx);
        match open {
            OpenRequest::Command(command) => self.machine.answer(command, &answer, 0, fx),
            OpenRequest::Change(_) => self.observe(fx, |node| node.settles_change()),
            OpenRequest::Transfer | OpenRequest::Read(_) => {}
        }
    }
}
