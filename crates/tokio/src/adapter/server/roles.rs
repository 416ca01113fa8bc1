//! Reports each role of a Raft before the first action in that role.
//!
//! A library publishes its role when it likes, often after it has acted. So the role also follows from the
//! actions:
//!
//! | action | role |
//! |---|---|
//! | writes a new vote for itself, or asks for votes in a new term | candidate |
//! | writes a new term without such a vote | follower |
//! | as a follower, asks for pre-votes | pre-candidate |
//! | as a candidate, sends entries or appends one of its term | leader |
//! | as a candidate, answers the leader of its term or writes its entries | follower |
//! | installs a snapshot | follower |
//! | as a leader that has never shown a status, asks for pre-votes | pre-candidate |
//!
//! Each packet names the last term that its sender has led. So a candidate that stores the winner's entries
//! is not taken for a leader, even if the adapter describes no message.
//!
//! No role is inferred in an earlier term, and no follower is taken for a leader. The checks then still see a
//! node that acts outside its role.

use super::Packet;
use crate::Adapter;
#[cfg(doc)]
use crate::Server;
use seaworthy_node::{
    Action, HardState, LogIndex, LogWrite, MessageFacts, NodeId, Report, Role, Start, Term,
};
use std::collections::BTreeMap;

/// What a Raft says about itself.
///
/// Take each field that your library does not publish from [`Status::UNKNOWN`]:
///
/// ```
/// # use seaworthy_node::LogIndex;
/// # use seaworthy_tokio::Status;
/// let status = Status { applied: Some(LogIndex(7)), ..Status::UNKNOWN };
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// Its role. A learner is a follower.
    pub role: Role,
    /// Its current term.
    pub term: Term,
    /// The leader that it knows of.
    pub leader: Option<NodeId>,
    /// Only with [`Server::apply_command`]: its last applied index, or else its commit index. The server
    /// applies the empty entries and configurations up to there.
    pub applied: Option<LogIndex>,
}

impl Status {
    /// The status that says nothing. It is that of a node before its first election.
    pub const UNKNOWN: Self = Self { role: Role::Follower, term: Term(0), leader: None, applied: None };
}

pub(super) struct Roles {
    id: NodeId,
    role: Role,
    term: Term,
    written: HardState,
    /// The other nodes that have acted as this one's leader, by their terms. The requests of several terms
    /// may wait for the Raft at once.
    leaders: BTreeMap<Term, NodeId>,
    status: Option<Status>,
    /// Whether a status has named a leader. If none does, the adapter does not know the leader.
    names_leaders: bool,
    /// The last term in which this node has led.
    led: Option<Term>,
}

impl Roles {
    pub(super) const fn new(start: &Start) -> Self {
        let written = start.durable.hard;
        Self {
            id: start.id,
            role: Role::Follower,
            term: written.term,
            written,
            leaders: BTreeMap::new(),
            status: None,
            names_leaders: false,
            led: None,
        }
    }

    pub(super) const fn led(&self) -> Option<Term> {
        self.led
    }

    /// Returns the current term if the node is its leader.
    pub(super) fn leads(&self) -> Option<Term> {
        (self.role == Role::Leader).then_some(self.term)
    }

    pub(super) fn leader(&self) -> Option<NodeId> {
        match self.status {
            _ if self.role == Role::Leader => Some(self.id),
            Some(status) if self.names_leaders && (status.role, status.term) == (self.role, self.term) => {
                status.leader
            }
            _ => self.other_leader(),
        }
    }

    /// Returns the node that has acted as the leader of the current term.
    fn other_leader(&self) -> Option<NodeId> {
        self.leaders.get(&self.term).copied()
    }

    pub(super) fn note_request(&mut self, from: NodeId, facts: MessageFacts, led: Option<Term>) {
        let term = match facts {
            MessageFacts::Other { .. } => led,
            _ => is_from_leader(facts).then(|| Term(facts.term())),
        };
        if let Some(term) = term
            && from != self.id
        {
            self.leaders.insert(term, from);
            self.leaders.retain(|term, _| *term >= self.term);
        }
    }

    /// Moves the actions of one poll to `out`, with the reports that they and the status afterwards call for.
    pub(super) fn pass<A: Adapter>(
        &mut self,
        actions: &mut Vec<Action<Packet<A>>>,
        status: Option<Status>,
        out: &mut Vec<Action<Packet<A>>>,
    ) {
        match status {
            Some(status) if status.term == Term(0) => {
                // Only the actions can show which term that role belongs to.
                self.pass_actions(actions, out);
                self.follow_without_term(status, out);
            }
            Some(status) if self.is_news(status) => {
                for action in actions.drain(..self.actions_before(status, actions)) {
                    self.pass_action(action, out);
                }
                self.follow(status, out);
            }
            _ => {}
        }
        self.status = status.or(self.status);
        self.names_leaders |= status.is_some_and(|status| status.leader.is_some());
        self.pass_actions(actions, out);
    }

    fn pass_actions<A: Adapter>(
        &mut self,
        actions: &mut Vec<Action<Packet<A>>>,
        out: &mut Vec<Action<Packet<A>>>,
    ) {
        for action in actions.drain(..) {
            self.pass_action(action, out);
        }
    }

    /// Reports a change to or from the leader's role that a status without a term shows.
    fn follow_without_term<M>(&mut self, status: Status, out: &mut Vec<Action<M>>) {
        let has_led = self.status.is_some_and(|before| before.role == Role::Leader);
        match (has_led, status.role == Role::Leader, self.role) {
            (false, true, Role::Candidate) if self.other_leader().is_none() => {
                self.enter(Role::Leader, self.term, out);
            }
            (true, false, Role::Leader) => self.enter(Role::Follower, self.term, out),
            _ => {}
        }
    }

    /// Returns whether a status shows a new role. A new term alone does not: a leader may write a higher term
    /// before it steps down.
    fn is_news(&self, status: Status) -> bool {
        let has_won = status.role == Role::Leader && self.role == Role::Candidate;
        has_won || self.status.map_or(Role::Follower, |before| before.role) != status.role
    }

    /// Returns how many of the actions came before the change to this status.
    fn actions_before<A: Adapter>(&self, status: Status, actions: &[Action<Packet<A>>]) -> usize {
        if (self.role, self.term) == (Role::Leader, status.term) {
            return actions.len();
        }

        let is_earlier = |action: &Action<Packet<A>>| match action {
            Action::Persist(write) => write.hard.is_some(),
            Action::Send(_, packet) => {
                let facts = packet.facts;
                (1..status.term.0).contains(&facts.term())
                    || matches!(facts, MessageFacts::RequestVote { .. })
            }
            _ => false,
        };
        actions.iter().rposition(is_earlier).map_or(0, |position| position + 1)
    }

    /// Reports the role of a status, unless the actions have overtaken it.
    fn follow<M>(&mut self, Status { role, term, .. }: Status, out: &mut Vec<Action<M>>) {
        let is_decided = self.role == Role::Leader || self.other_leader().is_some();
        let is_outdated = term < self.term || (term == self.term && role == Role::Candidate && is_decided);
        if !is_outdated {
            self.enter(role, term, out);
        }
    }

    fn pass_action<A: Adapter>(&mut self, action: Action<Packet<A>>, out: &mut Vec<Action<Packet<A>>>) {
        let mut campaign = None;
        match &action {
            Action::Persist(write) => {
                if let Some(hard) = write.hard {
                    campaign = self.before_vote(hard, out);
                }
                if let Some(log) = &write.log {
                    self.before_entries(log, out);
                }
            }
            Action::Send(_, packet) => self.before_message(packet.facts, out),
            Action::Install(_) => self.enter(Role::Follower, self.term, out),
            Action::Report(Report::Role { role, term }) => {
                self.set(*role, *term);
            }
            _ => {}
        }

        out.push(action);
        if let Some(term) = campaign {
            self.enter(Role::Candidate, term, out);
        }
    }

    /// Follows a write of the term and the vote. Returns the term if the write begins an election.
    fn before_vote<M>(&mut self, hard: HardState, out: &mut Vec<Action<M>>) -> Option<Term> {
        let is_new = core::mem::replace(&mut self.written, hard) != hard;
        if hard.vote == Some(self.id) {
            let is_undecided = hard.term == self.term && self.role != Role::Leader;
            return (is_new && (hard.term > self.term || is_undecided)).then_some(hard.term);
        }

        if hard.term > self.term {
            self.enter(Role::Follower, hard.term, out);
        }
        None
    }

    fn before_entries<M>(&mut self, log: &LogWrite, out: &mut Vec<Action<M>>) {
        let is_own = log.entries.as_slice().last().is_some_and(|entry| entry.term == self.term);
        if self.other_leader().is_some() {
            self.end_campaign(out);
        } else if self.role == Role::Candidate && is_own {
            self.enter(Role::Leader, self.term, out);
        }
    }

    fn before_message<M>(&mut self, facts: MessageFacts, out: &mut Vec<Action<M>>) {
        // A message without a term has the sender's.
        let term = if facts.term() == 0 { self.term } else { Term(facts.term()) };
        let may_follow = self.role == Role::Follower || (self.role == Role::Leader && self.status.is_none());
        match facts {
            MessageFacts::RequestVote { .. } if term > self.term => self.enter(Role::Candidate, term, out),
            MessageFacts::PreVote { .. } if may_follow && term >= self.term => {
                self.leaders.remove(&self.term);
                self.enter(Role::PreCandidate, self.term, out);
            }
            _ if term != self.term => {}
            MessageFacts::AppendEntriesAccepted { .. } | MessageFacts::AppendEntriesRefused { .. }
                if self.other_leader().is_some() =>
            {
                self.end_campaign(out);
            }
            _ if is_from_leader(facts) && self.role == Role::Candidate => self.enter(Role::Leader, term, out),
            _ => {}
        }
    }

    fn end_campaign<M>(&mut self, out: &mut Vec<Action<M>>) {
        if self.role != Role::Leader {
            self.enter(Role::Follower, self.term, out);
        }
    }

    fn enter<M>(&mut self, role: Role, term: Term, out: &mut Vec<Action<M>>) {
        if (role, term) != (self.role, self.term) {
            self.set(role, term);
            out.push(Action::Report(Report::Role { role, term }));
        }
    }

    fn set(&mut self, role: Role, term: Term) {
        self.role = role;
        self.term = term;
        self.led = self.leads().or(self.led);
    }
}

const fn is_from_leader(facts: MessageFacts) -> bool {
    matches!(facts, MessageFacts::AppendEntries { .. } | MessageFacts::InstallSnapshot { .. })
}
