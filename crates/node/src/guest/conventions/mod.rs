//! Adapts a node to the host, by the [`Convention`]s that it declares.
//!
//! From outside, an adapted node is an ordinary one: it waits for `Event::Durable`, sets timers, and counts
//! nodes from 0. So injected bugs, the contract and the checks need to know no convention.
//!
//! ```text
//! event → connections → inbox → ticks → numbering → node
//! node → numbering → ticks, answers → outbox → connections → action
//! ```
//!
//! This file owns the inbox and the outbox, which make storage block.

mod answers;
mod connections;
mod numbering;
#[cfg(test)]
mod tests;
mod ticks;

use super::GuestSettings;
use super::instance::Instance;
use crate::{
    Action, Actions, Convention, Envelope, Event, Feature, Host, LogIndex, NodeId, Report, Role, Start,
};
use answers::Answers;
use connections::Connections;
use numbering::Numbering;
use std::collections::VecDeque;
use ticks::Ticker;

/// A running node with its conventions.
#[derive(Clone, Debug)]
pub(super) struct AdaptedNode {
    instance: Instance,
    /// Whether it has no conventions, and needs none of the rest.
    is_plain: bool,
    blocks: bool,
    /// Whether a write is in progress, and the node blocks.
    is_blocked: bool,
    inbox: VecDeque<Event<Envelope>>,
    outbox: VecDeque<Action<Envelope>>,
    /// The node's own host. Empty between events.
    own: Actions<Envelope>,
    numbering: Numbering,
    ticker: Option<Ticker>,
    answers: Answers,
    connections: Option<Connections>,
    /// Whether the node leads, by its latest report. That may still be in the outbox.
    leads: bool,
    reads_as_follower: bool,
    /// The index of the latest snapshot that it installed.
    installed: LogIndex,
}

impl AdaptedNode {
    pub(super) fn start(settings: &GuestSettings, start: &Start, out: &mut Actions<Envelope>) -> Self {
        let GuestSettings { implementation, may_be_cloned, nodes, life, .. } = settings;
        let node = implementation.declaration();
        let numbering = Numbering::new(node, *nodes);

        let mut own = out.clone();
        let mut adapted = Self {
            instance: Instance::start(implementation, &numbering.start(start), *may_be_cloned, &mut own),
            is_plain: !Convention::ALL.iter().any(|convention| node.follows(*convention)),
            blocks: node.follows(Convention::BlockingStorage),
            is_blocked: false,
            inbox: VecDeque::new(),
            outbox: VecDeque::new(),
            own,
            numbering,
            ticker: node
                .follows(Convention::Ticks)
                .then(|| Ticker::new(start, node.differs(crate::Difference::StickyLeader))),
            answers: Answers::new(node.follows(Convention::LateAnswers)),
            connections: node.follows(Convention::OrderedTransport).then(|| Connections::new(*nodes, *life)),
            leads: false,
            reads_as_follower: node.has(Feature::FollowerReads),
            installed: LogIndex::ZERO,
        };

        if adapted.is_plain {
            core::mem::swap(out, &mut adapted.own);
        } else {
            adapted.collect();
            adapted.release(out);
        }
        adapted
    }

    pub(super) const fn is_blocked(&self) -> bool {
        self.is_blocked
    }

    /// Returns the leader that the node knows of.
    pub(super) fn leader(&self) -> Option<NodeId> {
        self.instance.leader().map(|leader| self.numbering.id_of_host(leader))
    }

    /// Takes an event. Call [`Self::advance`] afterwards.
    #[inline]
    pub(super) fn handle(
        &mut self,
        event: Event<Envelope>,
        host: &mut impl Host<Envelope>,
        out: &mut Actions<Envelope>,
    ) {
        if self.is_plain {
            return self.instance.handle(event, out);
        }

        self.answers.arrive(&event, host.take_request());
        match &event {
            Event::Durable(_) if self.blocks => {
                self.is_blocked = false;
                return self.release(out);
            }
            Event::Message { from, message } => {
                let has_broken = self.connections.as_mut().is_some_and(|all| all.receive(*from, message));
                self.inbox.extend(has_broken.then_some(Event::Reconnected(*from)));
            }
            _ => {}
        }
        self.inbox.push_back(event);
    }

    /// Tells the host which requests of the scenario the node has handled since the last call.
    #[inline]
    pub(super) fn pass_on_replies(&mut self, host: &mut impl Host<Envelope>) {
        while let Some(request) = self.answers.ambiguous.pop() {
            host.mark_step_ambiguous(request);
        }
        while let Some((request, answer)) = self.answers.replies.pop_front() {
            host.reply_to_step(request, answer.as_ref());
        }
    }

    /// Lets the node handle its next event. Returns false if there is none, or the node blocks.
    #[inline]
    pub(super) fn advance(&mut self, out: &mut Actions<Envelope>) -> bool {
        if self.is_plain || self.is_blocked {
            return false;
        }

        let event = match &mut self.ticker {
            Some(ticker) => ticker.next(&mut self.inbox, out.now, self.leads),
            None => self.inbox.pop_front(),
        };
        match event {
            None => return false,
            // The node has changed while these waited.
            Some(Event::Read { id, .. }) if !self.leads && !self.reads_as_follower => {
                self.outbox.push_back(Action::RefuseRead(id));
            }
            Some(Event::SnapshotTaken { index, .. }) if index <= self.installed => {}
            Some(event) => {
                self.answers.begin(&event);
                let leading = ticks::sender_if_leading(&event);
                self.own.now = out.now;
                self.instance.handle(self.numbering.event(event), &mut self.own);
                if leading.is_some_and(|from| self.leader() == Some(from))
                    && let Some(ticker) = &mut self.ticker
                {
                    ticker.restart();
                }
                self.collect();
            }
        }

        self.release(out);
        true
    }

    /// Moves the actions of one event into the empty outbox.
    fn collect(&mut self) {
        for action in self.own.list.drain(..).filter_map(|action| self.numbering.action(action)) {
            match &action {
                Action::Report(Report::Role { role, .. }) => self.leads = *role == Role::Leader,
                Action::Install(snapshot) => self.installed = snapshot.index,
                _ => {}
            }
            if let Some(ticker) = &mut self.ticker {
                ticker.observe(&action);
            }
            self.answers.pass(action, self.leads, &mut self.outbox);
        }
        self.answers.end();

        if let Some(ticker) = &mut self.ticker {
            ticker.set_timers(self.own.now, self.leads, &mut self.outbox);
        }
    }

    /// Passes on the actions in the outbox, up to a write that blocks.
    fn release(&mut self, out: &mut Actions<Envelope>) {
        while let Some(mut action) = self.outbox.pop_front() {
            match &mut action {
                Action::Persist(_) => self.is_blocked = self.blocks,
                Action::Send(to, message) => {
                    if let Some(connections) = &mut self.connections {
                        connections.send(*to, message);
                    }
                }
                // A timer that fired meanwhile was replaced before the node could see it.
                Action::SetTimer(timer, _) | Action::RearmTimer(timer) | Action::CancelTimer(timer) => {
                    self.inbox.retain(|event| !matches!(event, Event::Timer(fired) if fired == timer));
                }
                _ => {}
            }

            out.list.push(self.answers.release(action));
            if self.is_blocked {
                // No check reads an acceptance, and a scenario that holds the disk waits for it.
                out.list.extend(answers::take_acceptances(&mut self.outbox));
                return;
            }
        }
    }
}
