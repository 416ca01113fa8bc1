//! A client as a process of the simulator.

use super::{Answered, AnyProcess, GIVE_UP, Handle, Message, Request, SharedModel, THINK, TIMEOUT, notes};
use seaworthy_kv::{
    Asked, Body, Client, ClientTimer, Decision, Draws, Input, Operation, Output, Response, Returned, Script,
    ScriptOptions, Value, Workload,
};
use seaworthy_record::record::{Action, Bytes, Call, Hash64, Note, Outcome, ReadKind, Return};
use sim_core::small_map::SmallMap;
use sim_core::{Effects, ProcessId, Span, TimerId};

/// The configuration of a client.
#[derive(Clone, Debug)]
pub enum ClientConfig {
    /// A client that executes a workload.
    Workload {
        /// The number of the client.
        id: u16,
        /// The number of nodes.
        servers: u16,
        /// The number of clients.
        clients: u16,
        /// The workload.
        workload: Workload,
    },
    /// A client that makes the calls that steps request.
    Scripted {
        /// The number of the client.
        id: u16,
        /// The number of nodes.
        servers: u16,
        /// Timeouts and the like.
        options: ScriptOptions,
    },
}

/// A client as a process of the simulator.
#[derive(Clone, Debug)]
pub struct ClientProcess {
    client: Client,
    outputs: Vec<Output>,
    /// The open call whose command is not recorded yet: process and number.
    unrecorded: Option<(u32, u64)>,
    /// Whether the open call is for the state machine of a test.
    calls_replica: bool,
    /// The names that scripts gave their keys.
    key_names: SmallMap<u64, Box<str>>,
}

/// What a client of any kind is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientStatus {
    /// Its number among the clients.
    pub id: u16,
    /// Whether it has a call open.
    pub is_pending: bool,
    /// Whether it has more to do. The open call need not count.
    pub has_next: bool,
}

impl ClientStatus {
    /// Returns whether it has a call open, or more to do.
    pub const fn is_busy(self) -> bool {
        self.is_pending || self.has_next
    }
}

/// Random draws of the simulator, keyed by what the client decides.
pub struct KeyedDraws<'a, 'w>(pub &'a Effects<'w, AnyProcess>);

impl Draws for KeyedDraws<'_, '_> {
    fn below(&mut self, which: Decision, bound: u64) -> u64 {
        self.0.draw(which.purpose_code(), which.which(), bound)
    }
}

const fn timer_id(timer: ClientTimer) -> TimerId {
    match timer {
        ClientTimer::Think => THINK,
        ClientTimer::Timeout => TIMEOUT,
        ClientTimer::GiveUp => GIVE_UP,
    }
}

impl ClientProcess {
    /// Returns the client.
    #[must_use]
    pub const fn client(&self) -> &Client {
        &self.client
    }

    pub(super) fn boot(config: &ClientConfig, fx: &mut Effects<'_, AnyProcess>) -> Self {
        let (client, starts) = match config {
            ClientConfig::Workload { id, servers, clients, workload } => {
                (Client::new(*id, *servers, workload.clone()).among(*clients), true)
            }
            ClientConfig::Scripted { id, servers, options } => {
                (Client::scripted(*id, *servers, *options), false)
            }
        };

        let mut booted = Self {
            client,
            outputs: Vec::new(),
            unrecorded: None,
            calls_replica: false,
            key_names: SmallMap::new(),
        };
        if starts {
            booted.step(Input::Start, fx);
        }
        booted
    }

    fn step(&mut self, input: Input, fx: &mut Effects<'_, AnyProcess>) {
        let mut outputs = core::mem::take(&mut self.outputs);
        let waited = self.client.awaits_session();
        self.client.step(input, &mut KeyedDraws(fx), &mut outputs);
        let waits = self.client.awaits_session();
        if waits != waited && !outputs.iter().any(|output| matches!(output, Output::Call { .. })) {
            notes::rare(fx, Note::AwaitsSession { waits });
        }

        for output in outputs.drain(..) {
            self.perform(output, fx);
        }
        self.outputs = outputs;
    }

    fn perform(&mut self, output: Output, fx: &mut Effects<'_, AnyProcess>) {
        match output {
            Output::Send { server, request } => {
                if let Body::Log(command) = &request.body
                    && let Some((client, number)) = self.unrecorded
                    && command.operation.is_call()
                {
                    if self.calls_replica
                        && let Some(replicas) = &mut fx.notebook::<SharedModel>().replicas
                    {
                        replicas.introduce(command.session.0, self.client.id());
                    }
                    let command = Hash64::of_command(&command.encode());
                    notes::rare(fx, Note::Submitted { client: u64::from(client), number, command });
                    self.unrecorded = None;
                }
                fx.send(ProcessId(server), Message::Asked(Box::new(request)));
            }
            Output::SetTimer { timer, min, max, epoch } => {
                fx.set_random_timer(timer_id(timer), at_least_1ns(min), at_least_1ns(max), epoch);
            }
            Output::CancelTimer(timer) => fx.cancel_timer(timer_id(timer)),

            Output::Call { process, number, asked } => {
                self.unrecorded = Some((process, number));
                let call = call(process, number, asked);
                self.calls_replica = matches!(call.action, Action::Execute(_) | Action::Query(_));
                let key_name = self.key_names.get(&call.key).cloned();
                notes::rare(fx, Note::Call(Box::new(Call { key_name, ..call })));
            }
            Output::Return { process, number, returned } => {
                self.unrecorded = None;
                let of_replica = self.answer_of_replica(&returned.response, fx);
                let back = returned_of(process, number, returned);
                let outcome = of_replica.unwrap_or(back.outcome);
                notes::rare(fx, Note::Return(Box::new(Return { outcome, ..back })));
            }
            Output::Unknown { process, number } => {
                self.unrecorded = None;
                let client = u64::from(process);
                let outcome = Outcome::Unknown;
                notes::rare(fx, Note::Return(Box::new(Return { client, number, outcome, index: None })));
            }
            Output::Refused { process, number, .. } => {
                self.unrecorded = None;
                let client = u64::from(process);
                let outcome = Outcome::Refused;
                notes::rare(fx, Note::Return(Box::new(Return { client, number, outcome, index: None })));
            }

            Output::Done => {}
        }
    }

    /// Looks up the answer that a response stands for, if the open call is for the state machine of a test.
    fn answer_of_replica(&self, response: &Response, fx: &mut Effects<'_, AnyProcess>) -> Option<Outcome> {
        match response {
            Response::Value(Some(value)) if self.calls_replica => {
                fx.notebook::<SharedModel>().replicas.as_mut()?.receive(Handle::of(value)?)
            }
            _ => None,
        }
    }

    pub(super) fn on_answer(&mut self, answered: Answered, fx: &mut Effects<'_, AnyProcess>) {
        let Answered { id, answer, .. } = answered;
        self.step(Input::Reply { id, answer }, fx);
    }

    pub(super) fn on_timer(&mut self, timer: TimerId, fx: &mut Effects<'_, AnyProcess>) {
        let timer = match timer {
            THINK => ClientTimer::Think,
            TIMEOUT => ClientTimer::Timeout,
            GIVE_UP => ClientTimer::GiveUp,
            _ => return,
        };
        self.step(Input::Fired(timer), fx);
    }

    pub(super) fn on_request(&mut self, request: &Request, fx: &mut Effects<'_, AnyProcess>) {
        match request {
            Request::Start => self.step(Input::Start, fx),
            Request::Stop => self.step(Input::Stop, fx),
            Request::ShortenQueue(length) => self.step(Input::ShortenQueue(*length), fx),
            Request::ForgetSession => self.step(Input::SessionLost, fx),
            Request::Call(script) => {
                let Call { key, key_name, .. } = scripted_call(script);
                self.key_names.extend(key_name.map(|name| (key, name)));
                self.step(Input::Do((**script).clone()), fx);
            }

            // These are for nodes.
            Request::Propose { .. }
            | Request::Campaign
            | Request::Change(_)
            | Request::Transfer { .. }
            | Request::HandOver { .. }
            | Request::ForgetLeader
            | Request::Read(_)
            | Request::Snapshot
            | Request::Compact { .. }
            | Request::SendSnapshot { .. }
            | Request::Unreachable { .. }
            | Request::EndStalls
            | Request::ShowThreads
            | Request::Terminate
            | Request::Administer(_)
            | Request::Operate(_)
            | Request::HoldApplies(_)
            | Request::ApplyOne => {}
        }
    }
}

/// Returns at least 1 ns: two clients that wait for no time could stop the clock.
fn at_least_1ns(span: Span) -> Span {
    span.max(Span::from_nanos(1))
}

fn bytes(value: &Value) -> Bytes {
    Bytes(value.as_slice().into())
}

fn text(json: &Value) -> Box<str> {
    String::from_utf8_lossy(json.as_slice()).into()
}

/// Returns the record of an operation that a client begins.
pub fn call(process: u32, number: u64, asked: Asked) -> Call {
    let client = u64::from(process);
    let log = ReadKind::Log;
    let (key, action, read) = match asked {
        Asked::Read { key, by } => (key.0, Action::Get, notes::read_kind(by)),
        Asked::Query { query, by } => (0, Action::Query(text(&query)), notes::read_kind(by)),
        Asked::Write(operation) => match operation {
            Operation::Put { key, value } => (key.0, Action::Put(bytes(&value)), log),
            Operation::Cas { key, expected, value } => {
                (key.0, Action::Cas(expected.as_ref().map(bytes), bytes(&value)), log)
            }
            Operation::Append { key, value } => (key.0, Action::Append(bytes(&value)), log),
            Operation::Delete { key } => (key.0, Action::Delete, log),
            Operation::Get { key } => (key.0, Action::Get, log),
            Operation::Execute { command } => (0, Action::Execute(text(&command)), log),
            Operation::Query { query } => (0, Action::Query(text(&query)), log),
            Operation::OpenSession | Operation::CloseSession => {
                unreachable!("sessions are not part of the client history")
            }
        },
    };

    Call { client, number, key: u64::from(key), key_name: None, action, read }
}

/// Returns the call that a script asks for, without the numbers that only its client knows.
pub fn scripted_call(script: &Script) -> Call {
    Call { key_name: script.key_name.clone(), ..call(0, 0, script.asked.clone()) }
}

fn returned_of(process: u32, number: u64, returned: Returned) -> Return {
    let outcome = match returned.response {
        Response::Value(value) => Outcome::Read(value.as_ref().map(bytes)),
        Response::Unswapped(saw) => Outcome::Mismatch(saw.as_ref().map(bytes)),
        Response::Length(length) => Outcome::Length(length),
        Response::Deleted { existed } => Outcome::Deleted(existed),
        Response::Written | Response::Swapped => Outcome::Done,
        Response::Opaque
        | Response::Opened { .. }
        | Response::Closed
        | Response::Stale
        | Response::SessionExpired => unreachable!("a client handles these itself"),
    };
    Return { client: u64::from(process), number, outcome, index: returned.served }
}
