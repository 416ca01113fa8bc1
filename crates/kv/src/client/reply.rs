//! Handles the answers to a client's requests.
//!
//! Turns answers into outcomes. Must not know how the next server is chosen.

use crate::client::exchange::{Exchange, Phase, Stage};
use crate::client::{Client, HINTS_MAX, Source};
use crate::draws::Draws;
use crate::response::Response;
use crate::script::{Finished, Outcome};
use crate::wire::{Answer, Asked, ClientTimer, Output, RequestId, Returned, Script};
use sim_core::Span;

impl Client {
    pub(super) fn reply(
        &mut self,
        id: RequestId,
        answer: Answer,
        draws: &mut impl Draws,
        out: &mut Vec<Output>,
    ) {
        let only = self.phase.only();
        let Some(exchange) =
            self.phase.exchange_mut().copied().filter(|exchange| exchange.id.request == id.request)
        else {
            return;
        };

        let is_last = exchange.id.attempt == id.attempt && !exchange.is_waiting;
        match answer {
            Answer::NotLeader { hint } if only.is_some() => self.end_refused(exchange, hint, draws, out),
            // A refusal counts only for the last attempt, a result for any.
            Answer::NotLeader { hint } => {
                if is_last {
                    self.follow_hint(exchange, hint, out);
                }
            }
            Answer::Unavailable => {
                if is_last {
                    self.wait(out);
                }
            }
            Answer::SessionExpired => self.done(Response::SessionExpired, draws, out),
            Answer::Done(response) => {
                if is_last {
                    self.leader = Some(exchange.server);
                }
                self.done(response, draws, out);
            }
            Answer::Read { value, index } => {
                if let Phase::Asking { script, .. } = &self.phase
                    && !script.asked.is_logged()
                {
                    if is_last && !script.asked.by().is_by_any_server() {
                        self.leader = Some(exchange.server);
                    }
                    self.complete(Response::Value(value), Some(index), draws, out);
                }
            }
        }
    }

    /// Returns the hinted leader if it is another server that exists. Forgets the known leader if that is the
    /// server that refused.
    fn check_hint(&mut self, exchange: Exchange, hint: Option<u16>) -> Option<u16> {
        if self.leader == Some(exchange.server) {
            self.leader = None;
        }
        hint.filter(|hint| *hint < self.servers && *hint != exchange.server)
    }

    /// Sends the request to the hinted leader. Waits if the hint is useless or too many hints were followed.
    fn follow_hint(&mut self, exchange: Exchange, hint: Option<u16>, out: &mut Vec<Output>) {
        match self.check_hint(exchange, hint) {
            Some(hint) if exchange.hints_followed < HINTS_MAX => {
                self.leader = Some(hint);
                self.resend(hint, exchange.hints_followed + 1, out);
            }
            Some(_) | None => self.wait(out),
        }
    }

    /// Ends the operation, because the only server that the script names does not lead. The operation
    /// certainly has no effect if this refusal answers everything that was sent.
    fn end_refused(
        &mut self,
        exchange: Exchange,
        hint: Option<u16>,
        draws: &mut impl Draws,
        out: &mut Vec<Output>,
    ) {
        self.leader = self.check_hint(exchange, hint).or(self.leader);
        let is_certain = match &self.phase {
            Phase::Asking { script, exchange } => {
                let may_return = self.may_duplicate() && matches!(script.asked, Asked::Write(_));
                exchange.is_fresh() && !may_return
            }
            phase @ Phase::Opening { .. } => !phase.has_sent(),
            Phase::Idle | Phase::Thinking | Phase::Done => unreachable!("a refusal answers a request"),
        };
        let outcome = if is_certain { Outcome::Refused { leader: hint } } else { Outcome::Unknown };
        self.end(outcome, draws, out);
    }

    const fn may_duplicate(&self) -> bool {
        matches!(self.source, Source::Scripted { doubles: true, .. })
    }

    pub(super) fn lose_session(&mut self, draws: &mut impl Draws, out: &mut Vec<Output>) {
        self.session = None;
        if matches!(&self.phase, Phase::Asking { script, .. } if script.asked.is_logged()) {
            self.done(Response::SessionExpired, draws, out);
        }
    }

    /// Handles the response to an applied command.
    fn done(&mut self, response: Response, draws: &mut impl Draws, out: &mut Vec<Output>) {
        match (core::mem::replace(&mut self.phase, Phase::Idle), response) {
            (Phase::Opening { script, stage, .. }, Response::Opened { session }) => {
                self.session = Some(session);
                match stage {
                    Stage::Planned => self.call(script, draws, out),
                    Stage::Called | Stage::Sent => self.send_operation(script, draws, out),
                }
            }

            // Repeating a read is safe, so the call continues in a new session.
            (
                Phase::Asking { script: script @ Script { asked: Asked::Read { .. }, .. }, .. },
                Response::SessionExpired,
            ) => {
                self.session = None;
                self.open_session(script, Stage::Sent, draws, out);
            }
            (phase @ Phase::Asking { .. }, response) => {
                self.phase = phase;
                match response {
                    Response::SessionExpired | Response::Stale => self.end(Outcome::Unknown, draws, out),
                    Response::Value(_)
                    | Response::Written
                    | Response::Swapped
                    | Response::Unswapped(_)
                    | Response::Length(_)
                    | Response::Deleted { .. } => self.complete(response, None, draws, out),
                    Response::Opaque | Response::Opened { .. } | Response::Closed => {}
                }
            }
            (phase, _) => self.phase = phase,
        }
    }

    fn complete(
        &mut self,
        response: Response,
        served: Option<u64>,
        draws: &mut impl Draws,
        out: &mut Vec<Output>,
    ) {
        if let (Phase::Asking { script, .. }, Source::Drawn(drawn)) = (&self.phase, &mut self.source) {
            drawn.last_seen.learn(&script.asked, &response);
        }
        self.end(Outcome::Returned(Returned { response, served }), draws, out);
    }

    /// Ends the operation. If its outcome is unknown, the client continues as a new process.
    pub(super) fn end(&mut self, outcome: Outcome, draws: &mut impl Draws, out: &mut Vec<Output>) {
        let process = self.process;
        let number = self.number;
        out.push(match outcome.clone() {
            Outcome::Returned(returned) => Output::Return { process, number, returned },
            Outcome::Unknown => Output::Unknown { process, number },
            Outcome::Refused { leader } => Output::Refused { process, number, leader },
        });
        if outcome == Outcome::Unknown {
            self.process += u32::from(self.clients);
            self.session = None;
        }
        self.last = Some(Finished { number, outcome });
        self.phase = Phase::Idle;
        out.push(Output::CancelTimer(ClientTimer::Timeout));
        out.push(Output::CancelTimer(ClientTimer::GiveUp));
        self.next_operation(Span::ZERO, draws, out);
    }
}
