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
//! This file owns the inbox and the outbox, which make storage block. `conduct.rs` watches the node, and
//! `hurrying.rs` lets its time pass where its design would otherwise keep a step from working.

mod answers;
mod conduct;
mod connections;
mod hurrying;
mod numbering;
mod own_timers;
#[cfg(test)]
mod tests;
mod ticks;

use super::GuestSettings;
use super::instance::Instance;
use crate::{
    Action, Actions, Convention, Difference, Envelope, Event, Feature, Host, LocalTime, LogIndex, NodeId,
    Report, Role, Start,
};
use answers::Answers;
use conduct::Conduct;
use connections::Connections;
use hurrying::Lease;
use numbering::Numbering;
use own_timers::OwnTimers;
use std::collections::VecDeque;
use ticks::Ticker;

/// A running node with its conventions.
#[derive(Clone, Debug)]
pub(super) struct AdaptedNode {
    instance: Instance,
    /// Whether it needs none of the rest, except for `conduct`.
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
    own_timers: Option<OwnTimers>,
    conduct: Conduct,
    lease: Lease,
    answers: Answers,
    connections: Option<Connections>,
    /// Whether the node leads, by its latest report. That may still be in the outbox.
    leads: bool,
    reads_as_follower: bool,
    forgets_leader: bool,
    /// Whether its reads rest on a lease, so that its clock must not jump.
    has_lease_reads: bool,
    /// The index of the latest snapshot that it installed.
    installed: LogIndex,
}

impl AdaptedNode {
    pub(super) fn start(settings: &GuestSettings, start: &Start, out: &mut Actions<Envelope>) -> Self {
        let GuestSettings { implementation, may_be_cloned, nodes, life, .. } = settings;
        let node = implementation.declaration();
        let numbering = Numbering::new(node, *nodes);

        let has_ticks = node.follows(Convention::Ticks);
        let has_own_timers = node.keeps_own_timers();
        let is_hurried = has_own_timers || node.differs(Difference::StickyUntilTimeout);

        let mut own = out.clone();
        let mut adapted = Self {
            instance: Instance::start(
                implementation,
                start.id,
                &numbering.start(start),
                *may_be_cloned,
                &mut own,
            ),
            is_plain: !is_hurried && !Convention::ALL.iter().any(|convention| node.follows(*convention)),
            blocks: node.follows(Convention::BlockingStorage),
            is_blocked: false,
            inbox: VecDeque::new(),
            outbox: VecDeque::new(),
            own,
            numbering,
            ticker: has_ticks.then(|| Ticker::new(start, node.differs(Difference::StickyLeader))),
            own_timers: has_own_timers.then(OwnTimers::default),
            conduct: Conduct::new(node, start),
            lease: Lease::new(node, start, *nodes, out.now),
            answers: Answers::new(node.follows(Convention::LateAnswers)),
            connections: node.follows(Convention::OrderedTransport).then(|| Connections::new(*nodes, *life)),
            leads: false,
            reads_as_follower: node.has(Feature::FollowerReads),
            forgets_leader: node.has(Feature::ForgetLeader),
            has_lease_reads: start.options.lease_reads,
            installed: LogIndex::ZERO,
        };

        if adapted.is_plain {
            for action in &adapted.own.list {
                adapted.conduct.observe(action);
            }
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

    pub(super) const fn keeps_own_timers(&self) -> bool {
        self.own_timers.is_some()
    }

    /// Returns whether the node has acted as one with this difference does.
    pub(super) fn shows(&self, difference: Difference) -> bool {
        self.conduct.shows(difference)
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
            let earlier = out.list.len();
            self.conduct.begin(&event, self.instance.leader().is_some());
            self.instance.handle(event, out);
            for action in &out.list[earlier..] {
                self.conduct.observe(action);
            }
            return;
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
            Some(Event::ForgetLeader) if self.own_timers.is_some() => {
                if !self.has_lease_reads {
                    self.lease.revoke(out.now);
                }
                if self.forgets_leader {
                    self.step(Event::ForgetLeader, out.now);
                }
            }
            Some(Event::Campaign) => {
                self.step(Event::Campaign, out.now);
                if !self.has_lease_reads {
                    self.hurry_to_election(out.now);
                }
            }
            Some(event) if self.lease.is_over_for(&event, out.now) => {
                self.step(event.clone(), out.now);
                self.hurry_to_vote(&event, out.now);
            }
            Some(event) => self.step(event, out.now),
        }

        self.release(out);
        true
    }

    /// Returns what the node's clock shows when the host's shows `now`.
    fn clock(&self, now: LocalTime) -> LocalTime {
        self.own_timers.as_ref().map_or(now, |timers| timers.clock(now))
    }

    /// Lets the node handle an event, and puts its actions into the outbox.
    fn step(&mut self, event: Event<Envelope>, now: LocalTime) {
        self.answers.begin(&event);
        self.conduct.begin(&event, self.instance.leader().is_some());
        if let (Event::Timer(timer), Some(timers)) = (&event, &mut self.own_timers) {
            timers.stop(*timer);
        }

        let leading = ticks::sender_if_leading(&event);
        self.own.now = self.clock(now);
        self.instance.handle(self.numbering.event(event), &mut self.own);
        if leading.is_some_and(|from| self.leader() == Some(from)) {
            self.lease.renew(now);
            if let Some(ticker) = &mut self.ticker {
                ticker.restart();
            }
        }
        self.collect();
    }

    /// Moves the actions of one event into the outbox.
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
            if let Some(timers) = &mut self.own_timers {
                timers.observe(&action, self.own.now);
            }
            self.conduct.observe(&action);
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
            if let Action::Send(to, message) = &action
                && self.lease.loses(*to, message)
            {
                if let Some(connections) = &mut self.connections {
                    connections.lose(*to);
                    self.inbox.push_back(Event::Reconnected(*to));
                }
                continue;
            }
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
