//! Matches the answers of one node to its requests, which the records of answers do not name.
//!
//! A node that answers at once does so while it handles the request. One with blocking storage answers later,
//! in order. One with late answers may skip requests, so only its log shows that it has taken a command.

use crate::adapter::Request;
use seaworthy_checker::record::{Hash64, Note, Refusal, StepRefusal};
use std::collections::VecDeque;

/// The number of open requests from which the oldest is given up, unless an answer must still come.
const OPEN_MAX: usize = 1024;

/// What a node is asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Subject {
    Command(Hash64),
    Change,
    /// Something that a node answers only to refuse it, such as a transfer.
    Other,
}

#[derive(Clone, Copy, Debug)]
struct OpenRequest {
    /// Counts the requests of the runner. A client's has none.
    number: Option<u64>,
    subject: Subject,
    /// The round of a step that waits for the answer.
    round: Option<u64>,
    /// Where the node has appended the command.
    index: Option<u64>,
    /// A later refusal that seems to be its answer. An acceptance still overrules that.
    refusal: Option<Refusal>,
}

impl OpenRequest {
    const fn new(number: Option<u64>, subject: Subject) -> Self {
        Self { number, subject, round: None, index: None, refusal: None }
    }

    fn why_not_taken(&self) -> StepRefusal {
        self.refusal.map_or(StepRefusal::Unanswered, StepRefusal::Answered)
    }
}

/// The requests that a node has not answered.
#[derive(Clone, Debug, Default)]
pub(super) struct Answers {
    /// Whether the node may answer in any order, or never.
    pub(super) is_late: bool,
    /// The number of the latest request.
    latest: u64,
    /// Why the node has not taken that one, once that is certain.
    latest_refusal: Option<StepRefusal>,
    /// The requests that it has not handled yet, in the order in which it will.
    queued: VecDeque<OpenRequest>,
    /// The requests that it has begun to handle, oldest first.
    open: VecDeque<OpenRequest>,
    /// The number of the request that it is handling.
    current: Option<u64>,
    /// The rounds that have got their answer, and why the node has not taken the request if it has not.
    pub(super) settled: Vec<(u64, Option<StepRefusal>)>,
}

impl Answers {
    pub(super) fn add(&mut self, request: &Request, is_paused: bool) {
        let subject = match request {
            Request::Propose { command, .. } => Subject::Command(Hash64::of_command(command.as_slice())),
            Request::Change(_) => Subject::Change,
            _ => Subject::Other,
        };

        self.latest += 1;
        self.latest_refusal = None;
        let place = if is_paused { self.queued.len() } else { 0 };
        self.queued.insert(place, OpenRequest::new(Some(self.latest), subject));
    }

    /// Lets a round wait for the answer to the latest request. Returns false if the node has taken it.
    pub(super) fn await_latest(&mut self, round: u64) -> bool {
        let mut requests = self.open.iter_mut().chain(self.queued.back_mut());
        match requests.rfind(|it| it.number == Some(self.latest)) {
            Some(request) => request.round = Some(round),
            None if self.latest_refusal.is_some() => self.settled.push((round, self.latest_refusal)),
            None => return false,
        }
        true
    }

    pub(super) fn begin_request(&mut self) {
        if let Some(request) = self.queued.pop_front() {
            self.current = request.number;
            self.push(request);
        }
    }

    pub(super) fn end_request(&mut self) {
        let needs_no_answer = self.current_position().filter(|at| self.open[*at].subject == Subject::Other);
        self.settle(needs_no_answer, None);
        self.current = None;
    }

    fn push(&mut self, request: OpenRequest) {
        if self.open.len() >= OPEN_MAX {
            let oldest = self.open[0];
            if self.is_late || oldest.refusal.is_some() || oldest.number.is_none() {
                self.settle(Some(0), Some(oldest.why_not_taken()));
            }
        }
        self.open.push_back(request);
    }

    fn current_position(&self) -> Option<usize> {
        (self.open.back()?.number? == self.current?).then(|| self.open.len() - 1)
    }

    /// Finds the request that a note is most likely about: the current one, or else the oldest that was not
    /// refused.
    fn position(&self, matches: impl Fn(&OpenRequest) -> bool) -> Option<usize> {
        self.current_position()
            .filter(|at| matches(&self.open[*at]))
            .or_else(|| self.open.iter().position(|it| matches(it) && it.refusal.is_none()))
            .or_else(|| self.open.iter().position(&matches))
    }

    fn settle(&mut self, position: Option<usize>, refusal: Option<StepRefusal>) {
        let Some(request) = position.and_then(|at| self.open.remove(at)) else { return };
        self.settled.extend(request.round.map(|round| (round, refusal)));
        if request.number == Some(self.latest) {
            self.latest_refusal = refusal;
        }
    }

    /// Returns whether a note is about requests.
    pub(super) const fn needs(note: &Note) -> bool {
        use Note::{Accepted, Append, Forwarded, Proposed, Refused};
        matches!(note, Proposed { .. } | Append { .. } | Accepted { .. } | Forwarded { .. } | Refused { .. })
    }

    pub(super) fn observe(&mut self, note: &Note) {
        match *note {
            Note::Proposed { command, .. } if self.current.is_none() => {
                self.push(OpenRequest::new(None, Subject::Command(command)));
            }
            Note::Append { index, command, .. } => {
                let subject = Subject::Command(command);
                if let Some(at) = self.position(|it| it.subject == subject && it.index.is_none()) {
                    self.open[at].index = Some(index);
                }
            }
            Note::Accepted { index, .. } => self.settle(self.accepted_position(index), None),
            Note::Forwarded { .. } => self.settle(self.position(|it| it.refusal.is_none()), None),
            Note::Refused { why, .. } => self.refuse(why),
            _ => {}
        }
    }

    fn accepted_position(&self, index: u64) -> Option<usize> {
        let may_be_meant = |it: &OpenRequest| {
            if self.is_late { it.subject == Subject::Change } else { it.refusal.is_none() }
        };
        self.position(|it| it.index == Some(index))
            .or_else(|| self.current_position())
            .or_else(|| self.position(may_be_meant))
    }

    fn refuse(&mut self, why: Refusal) {
        let Some(at) = self.position(|it| it.refusal.is_none()) else { return };
        if self.current_position() == Some(at) || self.open[at].number.is_none() {
            self.settle(Some(at), Some(StepRefusal::Answered(why)));
        } else {
            self.open[at].refusal = Some(why);
        }
    }

    /// Gives up all requests. If answers `may_come`, only a refusal counts against a request.
    pub(super) fn give_up(&mut self, may_come: bool) {
        self.open.append(&mut self.queued);
        while let Some(request) = self.open.front() {
            let refusal = (!may_come || request.refusal.is_some()).then(|| request.why_not_taken());
            self.settle(Some(0), refusal);
        }
    }
}
