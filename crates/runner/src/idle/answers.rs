//! Follows the requests of steps until it is certain whether their nodes have taken them.

use crate::adapter::Request;
use seaworthy_checker::record::{Note, StepRefusal};
use sim_core::ProcessId;
use std::collections::BTreeMap;

/// Whether a node has taken a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Settled {
    pub(super) node: ProcessId,
    /// Why it has not.
    pub(super) refusal: Option<StepRefusal>,
}

#[derive(Clone, Copy, Debug)]
struct OpenRequest {
    node: ProcessId,
    /// False if a node answers only to refuse it, as with a transfer.
    needs_answer: bool,
    /// Whether the node may still answer after it has handled the request.
    is_late: bool,
    is_handled: bool,
    /// The round of a step that waits for the answer.
    round: Option<u64>,
}

impl OpenRequest {
    /// Returns why the request is not taken if the node says no more.
    fn refusal_by_silence(&self) -> Option<StepRefusal> {
        (self.needs_answer || !self.is_handled).then_some(StepRefusal::Unanswered)
    }
}

/// The requests of steps that are not settled.
#[derive(Clone, Debug, Default)]
pub(super) struct Answers {
    /// By their numbers.
    open: BTreeMap<u64, OpenRequest>,
    latest: u64,
    /// The result of the latest request, if it came before a round waited for it.
    early: Option<Settled>,
    /// The rounds that have got a result.
    pub(super) settled: Vec<(u64, Settled)>,
}

impl Answers {
    pub(super) fn add(&mut self, number: u64, node: ProcessId, request: &Request, is_late: bool) {
        if self.open.get(&self.latest).is_some_and(|it| it.round.is_none()) {
            self.open.remove(&self.latest);
        }

        let needs_answer = matches!(request, Request::Propose { .. } | Request::Change(_));
        self.open.insert(number, OpenRequest { node, needs_answer, is_late, is_handled: false, round: None });
        self.latest = number;
        self.early = None;
    }

    /// Lets a round wait for the result of the latest request. Returns false if the node has taken it.
    pub(super) fn await_latest(&mut self, round: u64) -> bool {
        match (self.open.get_mut(&self.latest), self.early) {
            (Some(request), _) => request.round = Some(round),
            (None, Some(early)) if early.refusal.is_some() => self.settled.push((round, early)),
            (None, _) => return false,
        }
        true
    }

    pub(super) fn observe_reply(&mut self, number: u64, answer: Option<&Note>) {
        let Some(request) = self.open.get_mut(&number) else { return };
        request.is_handled = true;

        let refusal = match answer {
            Some(Note::Refused { why, .. }) => Some(StepRefusal::Answered(*why)),
            Some(_) => None,
            None if request.is_late => return,
            None => request.refusal_by_silence(),
        };
        self.settle(number, refusal);
    }

    fn settle(&mut self, number: u64, refusal: Option<StepRefusal>) {
        let Some(OpenRequest { node, round, .. }) = self.open.remove(&number) else { return };
        match round {
            Some(round) => self.settled.push((round, Settled { node, refusal })),
            None => self.early = Some(Settled { node, refusal }),
        }
    }

    /// Gives up the requests to a node, or to all. If answers `may_come`, they count as taken.
    pub(super) fn give_up(&mut self, node: Option<ProcessId>, may_come: bool) {
        for (number, request) in self.open.clone() {
            if node.is_none_or(|node| node == request.node) {
                self.settle(number, request.refusal_by_silence().filter(|_| !may_come));
            }
        }
    }
}
