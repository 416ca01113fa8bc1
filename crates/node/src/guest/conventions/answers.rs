//! Matches the answers of a node to its proposals and changes when time passes between them.

use crate::{Action, Entry, EntryKind, Envelope, Event, LogIndex, LogWrite, Payload, Report, Write};
use std::collections::VecDeque;

/// The most unanswered requests to remember. A node may drop any number without a word.
const OPEN_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Request {
    Proposal(Payload),
    Change,
}

impl Request {
    fn of(event: &Event<Envelope>) -> Option<Self> {
        match event {
            Event::Propose(command) => Some(Self::Proposal(command.clone())),
            Event::Change(_) => Some(Self::Change),
            _ => None,
        }
    }

    fn is_in(&self, entry: &Entry) -> bool {
        match (self, &entry.kind) {
            (Self::Proposal(command), EntryKind::Command(appended)) => command == appended,
            (Self::Change, EntryKind::Change(_)) => true,
            _ => false,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Answers {
    /// Whether acceptances are inferred from the log.
    are_late: bool,
    /// The request in the host's current event. The host takes a plain refusal as the answer to it.
    of_host: Option<Request>,
    /// The request in the node's current event.
    of_node: Option<Request>,
    /// The requests that may still show up in the log, oldest first.
    open: VecDeque<Request>,
    /// Whether an acceptance was inferred during the node's current event.
    has_inferred: bool,
}

impl Answers {
    pub(super) const fn new(are_late: bool) -> Self {
        Self { are_late, of_host: None, of_node: None, open: VecDeque::new(), has_inferred: false }
    }

    /// Notes the event that the host hands over.
    pub(super) fn arrive(&mut self, event: &Event<Envelope>) {
        self.of_host = Request::of(event);
    }

    /// Notes the event that the node handles next.
    pub(super) fn begin(&mut self, event: &Event<Envelope>) {
        self.of_node = Request::of(event);
        self.has_inferred = false;
        if self.are_late {
            self.open.extend(self.of_node.clone());
            self.open.drain(..self.open.len().saturating_sub(OPEN_MAX));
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
            Action::Accept(..) | Action::Refuse(_) | Action::Forward(_) => self.close(self.of_node.clone()),
            Action::RefuseProposal(command, _) => self.close(Some(Request::Proposal(command.clone()))),
            Action::Persist(Write { log: Some(LogWrite { first, entries }), .. })
            | Action::Report(Report::Appended { first, entries })
                if leads =>
            {
                for (index, entry) in (first.0..).zip(entries.as_slice()) {
                    if let Some(position) = self.open.iter().position(|request| request.is_in(entry)) {
                        let answered = self.open.remove(position);
                        self.has_inferred |= answered == self.of_node;
                        accepted.push(Action::Accept(LogIndex(index), entry.term));
                    }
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

    fn close(&mut self, request: Option<Request>) {
        if let Some(position) = self.open.iter().rposition(|open| Some(open) == request.as_ref()) {
            self.open.remove(position);
        }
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
