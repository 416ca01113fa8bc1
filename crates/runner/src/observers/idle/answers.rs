//! Follows the requests of steps until it is certain whether their nodes have taken them.

use crate::adapter::Request;
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::{Note, StepRefusal};
use sim_core::{ProcessId, Reply};
use std::collections::BTreeMap;

/// Why a node has not taken a request, or may not have. `None` if it has.
pub(crate) type Settled = Option<IdleReason>;

#[derive(Clone, Copy, Debug)]
struct OpenRequest {
    node: ProcessId,
    /// False if a node answers only to refuse it, as with a transfer.
    needs_answer: bool,
    /// Whether the node may still answer after it has handled the request.
    is_late: bool,
    is_handled: bool,
    /// Whether an answer has fitted both this request and another one.
    is_ambiguous: bool,
    /// The round of a step that waits for the answer.
    round: Option<u64>,
}

impl OpenRequest {
    /// Returns the result of the request if it is not taken.
    const fn refused(&self, why: StepRefusal) -> IdleReason {
        if self.is_ambiguous {
            IdleReason::AmbiguousAnswer(self.node)
        } else {
            IdleReason::Refused { node: self.node, why }
        }
    }

    /// Returns the result of the request if the node says no more.
    fn result_of_silence(&self) -> Settled {
        let is_refused = self.needs_answer || !self.is_handled || self.is_ambiguous;
        is_refused.then(|| self.refused(StepRefusal::Unanswered))
    }
}

/// The requests of steps that are not settled.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answers {
    /// By their numbers.
    open: BTreeMap<u64, OpenRequest>,
    latest: u64,
    /// The result of the latest request, if it came before a round waited for it.
    early: Option<Settled>,
    /// The rounds that have got a result.
    pub(crate) settled: Vec<(u64, Settled)>,
}

impl Answers {
    pub(crate) fn add(&mut self, number: u64, node: ProcessId, request: &Request, is_late: bool) {
        if self.open.get(&self.latest).is_some_and(|it| it.round.is_none()) {
            self.open.remove(&self.latest);
        }

        let needs_answer = matches!(request, Request::Propose { .. } | Request::Change(_));
        let request =
            OpenRequest { node, needs_answer, is_late, is_handled: false, is_ambiguous: false, round: None };
        self.open.insert(number, request);
        self.latest = number;
        self.early = None;
    }

    /// Lets a round wait for the result of the latest request. Returns false if the node has taken it.
    pub(crate) fn await_latest(&mut self, round: u64) -> bool {
        match (self.open.get_mut(&self.latest), &self.early) {
            (Some(request), _) => request.round = Some(round),
            (None, Some(early @ Some(_))) => self.settled.push((round, early.clone())),
            (None, _) => return false,
        }
        true
    }

    pub(crate) fn observe_reply(&mut self, number: u64, reply: Reply<'_, Note>) {
        let Some(request) = self.open.get_mut(&number) else { return };
        request.is_handled = true;

        let result = match reply {
            Reply::Answer(Note::Refused { why, .. }) => Some(request.refused(StepRefusal::Answered(*why))),
            Reply::Answer(_) => None,
            Reply::Ambiguous => {
                request.is_ambiguous = true;
                return;
            }
            Reply::Handled if request.is_late => return,
            Reply::Handled => request.result_of_silence(),
        };
        self.settle(number, result);
    }

    fn settle(&mut self, number: u64, result: Settled) {
        let Some(request) = self.open.remove(&number) else { return };
        match request.round {
            Some(round) => self.settled.push((round, result)),
            None => self.early = Some(result),
        }
    }

    /// Gives up the requests to a node, or to all. If answers `may_come`, they count as taken.
    pub(crate) fn give_up(&mut self, node: Option<ProcessId>, may_come: bool) {
        for (number, request) in self.open.clone() {
            if node.is_none_or(|node| node == request.node) {
                let result = if may_come { None } else { request.result_of_silence() };
                self.settle(number, result);
            }
        }
    }
}
