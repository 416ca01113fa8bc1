//! A client: it performs one operation at a time, and retries until it has an answer or gives up.
//!
//! Must not know the time, randomness, the network or the state machine: it takes inputs and draws, and
//! returns outputs.
//!
//! A retry of a command keeps its session and number, so that the command takes effect at most once. If the
//! session expires or the time runs out, it is unknown whether a write took effect. The process that called
//! it then makes no more calls, and the client continues as a new process with a new session, as Jepsen's
//! clients do.

mod choice;
mod exchange;
mod last_seen;
mod reply;
mod request;
mod source;

pub use crate::client::choice::choose;
use crate::client::exchange::{Phase, Stage};
pub use crate::client::last_seen::LastSeen;
use crate::client::source::{Source, WorkloadShare};
use crate::command::{Command, Operation, SessionId};
use crate::draws::{Decision, Draws, Purpose};
use crate::script::{Finished, Outcome, ScriptOptions};
use crate::wire::{Asked, Body, ClientTimer, Input, Output, Request, Script};
use crate::workload::Workload;
use sim_core::Span;
use std::collections::{BTreeSet, VecDeque};

/// The number of leader hints that a client follows before it waits for an election.
const HINTS_MAX: u32 = 3;

/// A client as a pure state machine.
///
/// A client of a [workload](Self::new) draws its operations. It finishes by itself if the cluster answers,
/// but it never stops trying to open a session: if the cluster may be down, the host must [stop](Input::Stop)
/// the client. A client of [scripts](Self::scripted) performs the operations that it is given, until it is
/// stopped. Every script ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    id: u16,
    servers: u16,
    /// The total number of clients.
    clients: u16,
    timeout: Span,
    source: Source,
    phase: Phase,
    is_stopping: bool,
    /// The process that the client calls as: its id, plus the number of clients for each unknown outcome.
    process: u32,
    /// The number of the current operation; 0 before the first.
    number: u64,
    /// The number of requests so far, not counting retries.
    requests: u64,
    session: Option<SessionId>,
    leader: Option<u16>,
    last: Option<Finished>,
}

impl Client {
    /// Creates client `id` of a workload, for servers 0 to `servers` - 1.
    ///
    /// # Panics
    ///
    /// If `servers` is 0, if `id` is not below the workload's number of clients, or if [`Workload::check`]
    /// finds a problem.
    #[must_use]
    pub fn new(id: u16, servers: u16, workload: Workload) -> Self {
        assert_eq!(workload.check(), [], "the workload is valid");
        let clients = workload.clients;
        let timeout = workload.timeout;
        let source = Source::Drawn(WorkloadShare {
            workload,
            omitted: BTreeSet::new(),
            last_seen: LastSeen::default(),
        });
        Self::with(id, servers, clients, timeout, source)
    }

    /// Creates client `id`, which performs the scripts that it is [given](Input::Do) one at a time, on
    /// servers 0 to `servers` - 1.
    ///
    /// Unlike a client of a workload, it calls an operation before it opens a session for it, so that the
    /// time limit of a script includes both.
    ///
    /// # Panics
    ///
    /// If `servers` is 0, if `id` is not below `options.clients`, or if the timeout is 0.
    #[must_use]
    pub fn scripted(id: u16, servers: u16, options: ScriptOptions) -> Self {
        let ScriptOptions { clients, timeout, doubles } = options;
        assert!(timeout > Span::ZERO, "the timeout is more than 0");
        Self::with(id, servers, clients, timeout, Source::Scripted { queue: VecDeque::new(), doubles })
    }

    fn with(id: u16, servers: u16, clients: u16, timeout: Span, source: Source) -> Self {
        assert!(servers > 0, "there is at least one server");
        assert!(id < clients, "client {id} of {clients}");
        Self {
            id,
            servers,
            clients,
            timeout,
            source,
            phase: Phase::Idle,
            is_stopping: false,
            process: u32::from(id),
            number: 0,
            requests: 0,
            session: None,
            leader: None,
            last: None,
        }
    }

    /// Sets the total number of clients, for a cluster that has clients of workloads and of scripts. No two
    /// clients then ever call as the same process.
    ///
    /// # Panics
    ///
    /// If `clients` is below the current number.
    #[must_use]
    pub fn among(mut self, clients: u16) -> Self {
        assert!(clients >= self.clients, "{clients} clients in all: expected at least {}", self.clients);
        self.clients = clients;
        self
    }

    /// Omits the operations with these numbers. The others keep their draws. Scripts are never omitted.
    #[must_use]
    pub fn without(mut self, numbers: impl IntoIterator<Item = u64>) -> Self {
        if let Source::Drawn(drawn) = &mut self.source {
            drawn.omitted.extend(numbers);
        }
        self
    }

    /// Returns the client's id.
    #[must_use]
    pub const fn id(&self) -> u16 {
        self.id
    }

    /// Returns the process that the client currently calls as. No two clients ever call as the same process.
    #[must_use]
    pub const fn process(&self) -> u32 {
        self.process
    }

    /// Returns the number of the current or last operation; 0 before the first.
    #[must_use]
    pub const fn operation(&self) -> u64 {
        self.number
    }

    /// Returns whether an operation was called and has not ended.
    #[must_use]
    pub const fn is_pending(&self) -> bool {
        self.phase.has_called()
    }

    /// Returns whether the client waits for a session before it calls its next operation.
    #[must_use]
    pub const fn awaits_session(&self) -> bool {
        matches!(self.phase, Phase::Opening { stage: Stage::Planned, .. })
    }

    /// Returns whether the client has work left: for a client of a workload, until it is done; for a client
    /// of scripts, while a script is running, or waiting in a client that is not stopped.
    #[must_use]
    pub fn has_more_to_do(&self) -> bool {
        match &self.source {
            Source::Drawn(_) => !self.is_done(),
            Source::Scripted { queue, .. } => self.is_pending() || !self.is_done() && !queue.is_empty(),
        }
    }

    /// Returns the number of waiting scripts.
    #[must_use]
    pub fn queued(&self) -> usize {
        match &self.source {
            Source::Drawn(_) => 0,
            Source::Scripted { queue, .. } => queue.len(),
        }
    }

    /// Returns the operation that ended last; `None` before the first one ends.
    #[must_use]
    pub const fn last(&self) -> Option<&Finished> {
        self.last.as_ref()
    }

    /// Returns whether the client has finished. It does nothing more unless it is started again.
    #[must_use]
    pub const fn is_done(&self) -> bool {
        matches!(self.phase, Phase::Done)
    }

    /// Handles one input, and appends the outputs to `out`. Outdated inputs (late answers, cancelled timers)
    /// change nothing.
    ///
    /// # Panics
    ///
    /// If a client of a workload is given a script, or if a script names a server that does not exist or a
    /// write without a key.
    pub fn step(&mut self, input: Input, draws: &mut impl Draws, out: &mut Vec<Output>) {
        match input {
            Input::Start => self.start(draws, out),
            Input::Do(script) => self.take(script, draws, out),

            Input::Fired(ClientTimer::Think) => {
                if self.phase == Phase::Thinking {
                    self.begin(draws, out);
                }
            }
            Input::Fired(ClientTimer::Timeout) => self.retry(draws, out),
            Input::Fired(ClientTimer::GiveUp) => {
                if self.phase.has_sent() {
                    self.end(Outcome::Unknown, draws, out);
                } else if self.is_pending() {
                    self.end(Outcome::Refused { leader: None }, draws, out);
                }
            }

            Input::Reply { id, answer } => self.reply(id, answer, draws, out),
            Input::Stop => self.stop(draws, out),
            Input::SessionLost => self.lose_session(draws, out),
            Input::ShortenQueue(length) => {
                if let Source::Scripted { queue, .. } = &mut self.source {
                    queue.truncate(length);
                }
            }
        }
    }

    fn start(&mut self, draws: &mut impl Draws, out: &mut Vec<Output>) {
        self.is_stopping = false;
        match (&self.phase, &self.source) {
            (Phase::Idle, Source::Drawn(drawn)) => self.next_operation(drawn.workload.start, draws, out),
            (Phase::Done, Source::Drawn(drawn)) => {
                if drawn.after(self.number).is_some() {
                    self.next_operation(Span::ZERO, draws, out);
                }
            }
            (Phase::Idle | Phase::Done, Source::Scripted { .. }) => {
                self.next_operation(Span::ZERO, draws, out);
            }
            (Phase::Thinking | Phase::Opening { .. } | Phase::Asking { .. }, _) => {}
        }
    }

    /// Stops the client. An operation that was sent may have taken effect, so it is finished first. Any other
    /// ends here.
    fn stop(&mut self, draws: &mut impl Draws, out: &mut Vec<Output>) {
        self.is_stopping = true;
        if self.is_done() || self.phase.has_sent() {
            return;
        }
        if self.is_pending() {
            self.end(Outcome::Refused { leader: None }, draws, out);
        } else {
            self.finish(draws, out);
        }
    }

    fn take(&mut self, script: Script, draws: &mut impl Draws, out: &mut Vec<Output>) {
        let Source::Scripted { queue, .. } = &mut self.source else {
            panic!("client {} has a workload and takes no scripts: {script:?}", self.id);
        };
        assert!(
            script.to.is_none_or(|to| to < self.servers),
            "a script names one of {} servers: {script:?}",
            self.servers
        );
        if let Asked::Write(operation) = &script.asked {
            assert!(operation.is_call(), "a script writes to a key: {script:?}");
        }
        queue.push_back(script);
        if self.phase == Phase::Idle {
            self.next_operation(Span::ZERO, draws, out);
        }
    }

    /// Starts the next operation, if any. A drawn operation waits for `pause` and the think time first.
    fn next_operation(&mut self, pause: Span, draws: &mut impl Draws, out: &mut Vec<Output>) {
        if self.is_stopping {
            return self.finish(draws, out);
        }

        match &mut self.source {
            Source::Drawn(drawn) => {
                let Some(next) = drawn.after(self.number) else {
                    return self.finish(draws, out);
                };
                let (min, max) = drawn.workload.think;
                self.number = next;
                self.phase = Phase::Thinking;
                out.push(self.timer(ClientTimer::Think, pause.plus(min), pause.plus(max)));
            }
            Source::Scripted { queue, .. } => match queue.pop_front() {
                Some(script) => {
                    self.number += 1;
                    self.call(script, draws, out);
                }
                None => self.phase = Phase::Idle,
            },
        }
    }

    /// Draws an operation and calls it, after opening a session if it needs one.
    fn begin(&mut self, draws: &mut impl Draws, out: &mut Vec<Output>) {
        let Source::Drawn(WorkloadShare { workload, last_seen, .. }) = &self.source else {
            unreachable!("clients of scripts do not pause");
        };
        let asked = choose(workload, last_seen, self.decision(Purpose::Operation, 0), draws);
        let script = Script { asked, to: None, within: workload.give_up, key_name: None };
        if self.session.is_none() && script.asked.is_logged() {
            self.open_session(script, Stage::Planned, draws, out);
        } else {
            self.call(script, draws, out);
        }
    }

    /// Finishes, and closes the session. If that request is lost, the session expires in the state machine.
    /// An operation that was not called yet is left for the next start.
    fn finish(&mut self, draws: &mut impl Draws, out: &mut Vec<Output>) {
        let is_ahead = match self.phase {
            Phase::Thinking => {
                out.push(Output::CancelTimer(ClientTimer::Think));
                true
            }
            Phase::Opening { .. } => {
                out.push(Output::CancelTimer(ClientTimer::Timeout));
                true
            }
            Phase::Idle | Phase::Asking { .. } | Phase::Done => false,
        };
        self.phase = Phase::Done;

        if let Some(session) = self.session.take() {
            let exchange = self.first_attempt(self.leader, Purpose::CloseServer, draws);
            let command = Command { session, number: self.number + 1, operation: Operation::CloseSession };
            let request = Request { id: exchange.id, body: Body::Log(command) };
            out.push(Output::Send { server: exchange.server, request });
        }

        self.number -= u64::from(is_ahead);
        out.push(Output::Done);
    }

    const fn timer(&self, timer: ClientTimer, min: Span, max: Span) -> Output {
        Output::SetTimer { timer, min, max, epoch: self.number }
    }

    const fn decision(&self, purpose: Purpose, ordinal: u32) -> Decision {
        Decision { client: self.id, operation: self.number, purpose, ordinal }
    }
}

fn below(draws: &mut impl Draws, which: Decision, bound: u16) -> u16 {
    u16::try_from(draws.below(which, u64::from(bound))).expect("a draw is below its bound")
}
