//! Matches the answers of a node to its requests when time passes between them.

use crate::{
    Action, Change, Entry, EntryKind, Envelope, Event, LogIndex, LogWrite, Payload, Report, Term, Write,
};
use std::collections::VecDeque;

/// The most unanswered requests to remember, except that those of steps are always kept. A node may drop any
/// number without a word.
const OPEN_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Request {
    Proposal(Payload),
    Change(Vec<Change>),
    /// Something that a node answers only to refuse it, such as a transfer.
    Other,
}

impl Request {
    fn of(event: &Event<Envelope>) -> Option<Self> {
        match event {
            Event::Propose(command) => Some(Self::Proposal(command.clone())),
            Event::Change(request) => Some(Self::Change(request.changes.clone())),
            Event::Transfer { .. } | Event::HandOver { .. } | Event::SendSnapshot { .. } => Some(Self::Other),
            _ => None,
        }
    }

    fn is_in(&self, entry: &Entry) -> bool {
        match (self, &entry.kind) {
            (Self::Proposal(command), EntryKind::Command(appended)) => command == appended,
            (Self::Change(changes), EntryKind::Change(members)) if changes.is_empty() => !members.is_joint(),
            (Self::Change(changes), EntryKind::Change(members)) => {
                let is_voter = |node| members.voters().contains(&node);
                let is_learner =
                    |node| members.learners().contains(&node) || members.learners_next().contains(&node);
                changes.iter().all(|change| change.is_made(is_voter, is_learner))
            }
            _ => false,
        }
    }
}

/// A request that the node has got, and not answered.
#[derive(Clone, Debug)]
struct OpenRequest {
    request: Request,
    /// Its number, if it is one of the scenario.
    number: Option<u64>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Answers {
    /// Whether acceptances are inferred from the log.
    are_late: bool,
    /// The request in the host's current event. The host takes a plain refusal as the answer to it.
    of_host: Option<Request>,
    /// The request in the node's current event.
    of_node: Option<Request>,
    /// Whether that request is the last of `open`.
    is_current_open: bool,
    /// Whether the node led at its last action.
    leads: bool,
    /// The number of each request in the inbox.
    queued: VecDeque<Option<u64>>,
    /// Oldest first. Only late answers leave one open after its event.
    open: VecDeque<OpenRequest>,
    /// Whether an acceptance was inferred during the node's current event.
    has_inferred: bool,
    /// The last entry that showed an acceptance. A node may both report and write it.
    last_accepted: (Term, LogIndex),
    /// The requests of the scenario that the node has handled, each with its answer if it has one.
    pub(super) replies: VecDeque<(u64, Option<Action<Envelope>>)>,
    /// The requests of the scenario that an answer has fitted together with another request.
    pub(super) ambiguous: Vec<u64>,
}

impl Answers {
    pub(super) fn new(are_late: bool) -> Self {
        Self { are_late, ..Self::default() }
    }

    /// Notes the event that the host hands over, with its number if the scenario has requested it.
    pub(super) fn arrive(&mut self, event: &Event<Envelope>, number: Option<u64>) {
        self.of_host = Request::of(event);
        if self.of_host.is_some() {
            self.queued.push_back(number);
        } else {
            self.reply(number, None);
        }
    }

    /// Notes the event that the node handles next.
    pub(super) fn begin(&mut self, event: &Event<Envelope>) {
        self.of_node = Request::of(event);
        self.is_current_open = self.of_node.is_some();
        self.has_inferred = false;
        let Some(request) = self.of_node.clone() else { return };

        if self.open.len() >= OPEN_MAX
            && let Some(oldest) = self.open.iter().position(|open| open.number.is_none())
        {
            self.open.remove(oldest);
        }
        self.open.push_back(OpenRequest { request, number: self.queued.pop_front().flatten() });
    }

    /// Notes that the node has handled its event.
    pub(super) fn end(&mut self) {
        if !self.are_late {
            self.close_current(None);
        } else if self.is_current_open && self.of_node == Some(Request::Other) {
            self.reply(self.open.back().and_then(|open| open.number), None);
        }
    }

    /// Puts an action of the node into the outbox, with the acceptances that follow from it. A refusal gets
    /// its command.
    pub(super) fn pass(
        &mut self,
        action: Action<Envelope>,
        leads: bool,
        outbox: &mut VecDeque<Action<Envelope>>,
    ) {
        if core::mem::replace(&mut self.leads, leads) && !leads {
            self.forget_transfers();
        }

        let mut accepted = Vec::new();
        match &action {
            Action::Accept(..) if self.has_inferred && self.of_node.is_some() => return,
            Action::Accept(..) if self.of_node == Some(Request::Other) => {}
            Action::Refuse(_) | Action::Forward(_) => {
                self.close(|_| true, Some(&action));
            }
            Action::Accept(..) => self.close_current(Some(&action)),
            Action::RefuseProposal(command, _) => {
                self.close(
                    |request| matches!(request, Request::Proposal(own) if own == command),
                    Some(&action),
                );
            }
            Action::Persist(Write { log: Some(LogWrite { first, entries }), .. })
            | Action::Report(Report::Appended { first, entries })
                if leads && self.are_late =>
            {
                for (index, entry) in (first.0..).zip(entries.as_slice()) {
                    accepted.extend(self.infer_acceptance(LogIndex(index), entry));
                }
            }
            _ => {}
        }

        outbox.push_back(match (action, &self.of_node) {
            (Action::Refuse(reason), Some(Request::Proposal(command))) => {
                Action::RefuseProposal(command.clone(), reason)
            }
            (action, _) => action,
        });
        outbox.extend(accepted);
    }

    /// Closes the earlier requests that only a refusal would answer, because their leader has stepped down.
    fn forget_transfers(&mut self) {
        let current = if self.is_current_open { self.open.pop_back() } else { None };
        self.open.retain(|open| open.request != Request::Other);
        self.open.extend(current);
    }

    /// Accepts the request that a leader has put into this entry, if there is one.
    fn infer_acceptance(&mut self, index: LogIndex, entry: &Entry) -> Option<Action<Envelope>> {
        if (entry.term, index) <= self.last_accepted {
            return None;
        }

        let acceptance = Action::Accept(index, entry.term);
        let request = self.close(|request| request.is_in(entry), Some(&acceptance))?;
        self.has_inferred |= Some(request) == self.of_node;
        self.last_accepted = (entry.term, index);
        Some(acceptance)
    }

    /// Answers the request of the node's current event, if that is still open.
    fn close_current(&mut self, answer: Option<&Action<Envelope>>) {
        if self.is_current_open {
            self.close(|_| true, answer);
        }
    }

    /// Gives an answer to the latest open request that it fits, and returns that request. The latest is the
    /// likeliest, because a step may repeat a request that the node has dropped.
    fn close(
        &mut self,
        fits: impl Fn(&Request) -> bool,
        answer: Option<&Action<Envelope>>,
    ) -> Option<Request> {
        let position = self.open.iter().rposition(|open| fits(&open.request))?;
        if self.is_current_open && position + 1 == self.open.len() {
            self.is_current_open = false;
        } else if self.open.range(..position).any(|open| fits(&open.request)) {
            let candidates = self.open.iter().filter(|open| fits(&open.request));
            self.ambiguous.extend(candidates.filter_map(|open| open.number));
        }

        let OpenRequest { request, number } = self.open.remove(position)?;
        self.reply(number, answer);
        Some(request)
    }

    fn reply(&mut self, number: Option<u64>, answer: Option<&Action<Envelope>>) {
        self.replies.extend(number.map(|number| (number, answer.cloned())));
    }

    /// Returns an action as the host gets it. A refusal of the host's current proposal needs no command.
    pub(super) fn release(&self, action: Action<Envelope>) -> Action<Envelope> {
        match (action, &self.of_host) {
            (Action::RefuseProposal(command, reason), Some(Request::Proposal(current)))
                if command == *current =>
            {
                Action::Refuse(reason)
            }
            (action, _) => action,
        }
    }
}

/// Removes the acceptances from an outbox, and returns them.
pub(super) fn take_acceptances(outbox: &mut VecDeque<Action<Envelope>>) -> VecDeque<Action<Envelope>> {
    let acceptances;
    (acceptances, *outbox) = outbox.drain(..).partition(|action| matches!(action, Action::Accept(..)));
    acceptances
}
