//! Sends a client's requests, and retries them.
//!
//! Chooses the server and writes the request. Must not know what answers mean.

use crate::client::exchange::{Exchange, Phase, Stage};
use crate::client::{Client, below};
use crate::command::{Command, Operation, SessionId};
use crate::draws::{Draws, Purpose};
use crate::wire::{Asked, Body, ClientTimer, Output, ReadKind, Request, RequestId, Script};
use sim_core::Span;

impl Client {
    /// Records the call and sends the request, after opening a session if it needs one and has none.
    pub(super) fn call(&mut self, script: Script, draws: &mut impl Draws, out: &mut Vec<Output>) {
        out.push(Output::Call { process: self.process, number: self.number, asked: script.asked.clone() });
        out.push(self.timer(ClientTimer::GiveUp, script.within, script.within));
        if self.session.is_none() && script.asked.is_logged() {
            self.open_session(script, Stage::Called, draws, out);
        } else {
            self.send_operation(script, draws, out);
        }
    }

    pub(super) fn open_session(
        &mut self,
        script: Script,
        stage: Stage,
        draws: &mut impl Draws,
        out: &mut Vec<Output>,
    ) {
        let exchange = self.first_attempt(script.to.or(self.leader), Purpose::OpenServer, draws);
        self.phase = Phase::Opening { script, stage, exchange };
        self.send(out);
    }

    pub(super) fn send_operation(&mut self, script: Script, draws: &mut impl Draws, out: &mut Vec<Output>) {
        let anywhere = script.asked.by().is_by_any_server();
        let known = if anywhere { script.to } else { script.to.or(self.leader) };
        let exchange = self.first_attempt(known, Purpose::Server, draws);
        self.phase = Phase::Asking { script, exchange };
        self.send(out);
    }

    /// Creates the first attempt of a new request.
    pub(super) fn first_attempt(
        &mut self,
        known: Option<u16>,
        purpose: Purpose,
        draws: &mut impl Draws,
    ) -> Exchange {
        self.requests += 1;
        let server = known.unwrap_or_else(|| below(draws, self.decision(purpose, 0), self.servers));
        Exchange {
            id: RequestId { request: self.requests, attempt: 0 },
            server,
            hints_followed: 0,
            is_waiting: false,
        }
    }

    /// Sends the request of the current phase and sets the timeout.
    fn send(&self, out: &mut Vec<Output>) {
        let (body, exchange) = match &self.phase {
            Phase::Opening { exchange, .. } => (self.opening(exchange.id.request), exchange),
            Phase::Asking { script, exchange } => (self.body(&script.asked), exchange),
            Phase::Idle | Phase::Thinking | Phase::Done => unreachable!("no request is in progress"),
        };
        out.push(Output::Send { server: exchange.server, request: Request { id: exchange.id, body } });
        out.push(self.timer(ClientTimer::Timeout, self.timeout, self.timeout));
    }

    /// Returns a request that opens a session. Its bytes differ from those of every other client and every
    /// other opening: a server that waits for the entry to be applied would otherwise mistake one for the
    /// other, and give two clients the same session. Retries have the same bytes.
    fn opening(&self, request: u64) -> Body {
        assert!(request >> 32 == 0, "a client sends fewer than 2^32 requests");
        let number = u64::from(self.process) << 32 | request;
        Body::Log(Command { session: SessionId::NONE, number, operation: Operation::OpenSession })
    }

    fn body(&self, asked: &Asked) -> Body {
        let operation = match asked {
            Asked::Read { key, by: ReadKind::Log } => Operation::Get { key: *key },
            Asked::Read { key, by } => return Body::Read { key: *key, by: *by },
            Asked::Query { query, by } => return Body::Query { query: query.clone(), by: *by },
            Asked::Write(operation) => operation.clone(),
        };
        let session = self.session.expect("commands are sent only within a session");
        Body::Log(Command { session, number: self.number, operation })
    }

    /// Repeats the request after a timeout or a wait: at the server that the script names, else at the known
    /// leader, else at another server.
    pub(super) fn retry(&mut self, draws: &mut impl Draws, out: &mut Vec<Output>) {
        let purpose =
            if matches!(self.phase, Phase::Opening { .. }) { Purpose::OpenServer } else { Purpose::Server };
        let only = self.phase.only();
        let Some(exchange) = self.phase.exchange_mut() else {
            return;
        };

        let Exchange { id, server, .. } = *exchange;
        if self.leader == Some(server) {
            self.leader = None;
        }

        let attempt = id.attempt.saturating_add(1);
        let server = match only.or(self.leader) {
            Some(known) => known,
            None if self.servers == 1 => 0,
            None => {
                let step = below(draws, self.decision(purpose, attempt), self.servers - 1);
                (server + 1 + step) % self.servers
            }
        };
        self.resend(server, 0, out);
    }

    pub(super) fn resend(&mut self, server: u16, hints_followed: u32, out: &mut Vec<Output>) {
        if let Some(exchange) = self.phase.exchange_mut() {
            exchange.id.attempt = exchange.id.attempt.saturating_add(1);
            *exchange = Exchange { id: exchange.id, server, hints_followed, is_waiting: false };
            self.send(out);
        }
    }

    /// Waits for the cluster to elect a leader: an eighth to a quarter of the timeout.
    pub(super) fn wait(&mut self, out: &mut Vec<Output>) {
        if let Some(exchange) = self.phase.exchange_mut() {
            exchange.is_waiting = true;
            let share = |parts: u64| Span::from_nanos((self.timeout.nanos() / parts).max(1));
            out.push(self.timer(ClientTimer::Timeout, share(8), share(4)));
        }
    }
}
