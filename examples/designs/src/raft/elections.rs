//! Timeouts, votes and roles.

use super::design::{FirstEntry, Loyalty, PreVotes, WithoutQuorum};
use super::{Follower, Message, Raft};
use seaworthy::node::{EntryKind, Host, MessageFacts, NodeId, Report, Role, Term};
use std::collections::BTreeSet;
use std::sync::Arc;

impl Raft {
    pub(super) fn time_out(&mut self, host: &mut impl Host<Message>) {
        if !self.leads() {
            self.campaign(if self.asks_for_pre_votes { Role::PreCandidate } else { Role::Candidate }, host);
        } else if self.design.without_quorum == WithoutQuorum::StepsDown && self.has_lost_quorum() {
            self.take_role(Role::Follower, host);
        } else {
            self.clock.restart(true, host);
            self.broadcast(host);
        }
    }

    fn campaign(&mut self, role: Role, host: &mut impl Host<Message>) {
        if role == Role::Candidate {
            self.save(self.term + 1, Some(self.id), host);
        }
        self.take_role(role, host);
        self.votes = BTreeSet::from([self.id]);

        let term = self.term;
        let last_index = self.last_index();
        let last_term = self.term_at(last_index);
        let request = match role {
            Role::PreCandidate => MessageFacts::PreVote { term: term + 1, last_index, last_term },
            _ => MessageFacts::RequestVote { term, last_index, last_term, transfer: false },
        };
        for peer in self.peers() {
            self.send(peer, request, host);
        }
    }

    pub(super) fn count_votes(&mut self, host: &mut impl Host<Message>) {
        if self.role == Role::PreCandidate && self.votes.len() >= self.quorum() {
            self.campaign(Role::Candidate, host);
        }
        if self.role != Role::Candidate || self.votes.len() < self.quorum() || !self.writes.is_empty() {
            return;
        }

        self.take_role(Role::Leader, host);
        self.leader = Some(self.id);
        self.heard = self.clock.now;
        let follower = Follower { sent: self.last_index(), matched: 0, answered: None };
        self.followers = self.peers().into_iter().map(|peer| (peer, follower)).collect();
        match self.design.first_entry {
            FirstEntry::None => {}
            FirstEntry::Empty if !self.design.lacks_empty_entries => self.append(EntryKind::Noop, host),
            FirstEntry::Empty | FirstEntry::Configuration => {
                self.append(EntryKind::Change(Arc::clone(&self.configuration)), host);
            }
        }
        self.broadcast(host);
    }

    pub(super) fn take_role(&mut self, role: Role, host: &mut impl Host<Message>) {
        if self.leads() != (role == Role::Leader) {
            self.clock.stop(self.leads(), host);
        }
        if self.role != Role::Follower || role != Role::Follower {
            self.clock.restart(role == Role::Leader, host);
            self.waiting.clear();
        }
        self.role = role;
        self.leader = None;
        host.report(&Report::Role { role, term: Term(self.term) });
    }

    /// Answers a request for a vote or a pre-vote, by a candidate whose log ends with this term and index.
    pub(super) fn consider(
        &mut self,
        from: NodeId,
        term: u64,
        last: (u64, u64),
        is_pre: bool,
        host: &mut impl Host<Message>,
    ) {
        let loyalty = match self.design.pre_votes {
            PreVotes::Optional(loyalty) if is_pre && self.design.loyalty == Loyalty::None => loyalty,
            _ => self.design.loyalty,
        };
        let is_loyal = match loyalty {
            Loyalty::None => false,
            Loyalty::ShortestTimeout => {
                !self.leads()
                    && self.leader.is_some()
                    && self.clock.now - self.heard < self.clock.election.min_ns
            }
            Loyalty::OwnTimeout => self.leader.is_some(),
        };
        if is_loyal && loyalty == Loyalty::ShortestTimeout {
            return;
        }

        let is_fit = !is_loyal && last >= (self.term_at(self.last_index()), self.last_index());
        if is_pre {
            let granted = is_fit && term > self.term;
            let term = if granted { term } else { self.term };
            return self.send(from, MessageFacts::PreVoteResponse { term, granted }, host);
        }

        if !is_loyal {
            self.adopt(term, host);
        }
        let granted = is_fit && term == self.term && self.vote.is_none_or(|vote| vote == from);
        if granted {
            self.save(term, Some(from), host);
            self.clock.restart(false, host);
        }
        self.send(from, MessageFacts::RequestVoteResponse { term: self.term, granted }, host);
    }

    /// Follows a later term. Returns whether `term` is the current one.
    pub(super) fn adopt(&mut self, term: u64, host: &mut impl Host<Message>) -> bool {
        if term > self.term {
            self.save(term, None, host);
            self.take_role(Role::Follower, host);
        }
        term == self.term
    }

    pub(super) fn has_lost_quorum(&self) -> bool {
        let is_recent = |follower: &&Follower| {
            self.clock.now - follower.answered.unwrap_or(self.heard) <= self.clock.election.max_ns
        };
        1 + self.followers.values().filter(is_recent).count() < self.quorum()
    }
}
