//! Matches the answers of a node to its requests when time passes between them.

use crate::{
    Action, Change, Entry, EntryKind, Envelope, Event, LogIndex, LogWrite, Payload, Report, Term, Write,
};
use std::collections::VecDeque;

/// The number of unanswered requests from which those of clients are forgotten. A node may drop any number
/// without a word.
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
            Event::Change(request) => Some(Self::Change(request.changes.to_vec())),
            Event::Transfer { .. } | Event::HandOver { .. } | Event::SendSnapshot { .. } => Some(Self::Other),
            _ => None,
        }
    }

    fn may_be_in(&self, entry: &Entry) -> bool {
        match (self, &entry.kind) {
            (Self::Proposal(command), EntryKind::Command(appended)) => command == appended,
            (Self::Change(_), EntryKind::Change(_)) => true,
            _ => false,
        }
    }

    /// Returns whether an entry has a configuration as this change wants it.
    fn is_made_in(&self, entry: &Entry) -> bool {
        let (Self::Change(changes), EntryKind::Change(members)) = (self, &entry.kind) else { return false };
        let is_voter = |node| members.voters().contains(&node);
        changes.iter().all(|change| change.is_made(is_voter, |node| members.learners().contains(&node)))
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
        if !self.are_late || self.of_node == Some(Request::Other) {
            self.close(self.of_node.clone(), None);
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
        let mut accepted = Vec::new();
        match &action {
            Action::Accept(..) if self.has_inferred && self.of_node.is_some() => return,
            Action::Accept(..) if self.of_node == Some(Request::Other) => {}
            // Such an answer names no request, but only one can be meant.
            Action::Refuse(_) | Action::Forward(_) if self.of_node.is_none() && self.open.len() == 1 => {
                let number = self.open[0].number.take();
                self.reply(number, Some(&action));
            }
            Action::Accept(..) | Action::Refuse(_) | Action::Forward(_) => {
                self.close(self.of_node.clone(), Some(&action));
            }
            Action::RefuseProposal(command, _) => {
                self.close(Some(Request::Proposal(command.clone())), Some(&action));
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

    /// Accepts the request that a leader has put into this entry, if there is one.
    fn infer_acceptance(&mut self, index: LogIndex, entry: &Entry) -> Option<Action<Envelope>> {
        if (entry.term, index) <= self.last_accepted {
            return None;
        }

        // The latest one, because a step may repeat a request that the node has dropped.
        let candidates = self.open.iter().enumerate().filter(|(_, open)| open.request.may_be_in(entry));
        let (position, _) = candidates.max_by_key(|(_, open)| open.request.is_made_in(entry))?;
        let OpenRequest { request, number } = self.open.remove(position)?;
        self.has_inferred |= Some(request) == self.of_node;
        self.last_accepted = (entry.term, index);

        let acceptance = Action::Accept(index, entry.term);
        self.reply(number, Some(&acceptance));
        Some(acceptance)
    }

    fn close(&mut self, request: Option<Request>, answer: Option<&Action<Envelope>>) {
        let position = self.open.iter().rposition(|open| Some(&open.request) == request.as_ref());
        if let Some(open) = position.and_then(|position| self.open.remove(position)) {
            self.reply(open.number, answer);
        }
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
