//! What the calls and replies of a node show.
//!
//! A request for votes shows a candidate, and `AppendEntries` or `InstallSnapshot` shows a leader. A thread
//! may make its call long after it has read the term. So a call for term 3 from a node in term 5 shows only
//! that the node once led term 3, and its role stays as it is.

use super::entries::Position;
use super::{NodeInference, ObservedCall, remember};
use seaworthy_record::record::{MessageFacts, ProgramNote, Role};
use seaworthy_record::violation::{BrokenRule, Facts};
use sim_core::ProcessId;

impl NodeInference<'_> {
    /// The node is about to make a call.
    pub(crate) fn calls(&mut self, observed: &ObservedCall) {
        let observed = &*self.all.sent.with_recorded_terms(observed);
        match observed.facts {
            MessageFacts::RequestVote { term, last_index, last_term, .. } => {
                self.asks_for_votes(term, observed.has_position.then_some((last_index, last_term)));
            }
            MessageFacts::PreVote { term, .. } => {
                let is_late = term < self.node().term || (term == self.node().term && self.node().leads());
                if !is_late && self.may_campaign() {
                    self.set_role(Role::PreCandidate);
                }
            }

            MessageFacts::AppendEntries { term, prev_index, prev_term, .. } => {
                self.leads(term, !self.shows.status);
                if self.reads_entries() && observed.has_position {
                    self.sends_entries(term, (prev_index, prev_term), observed);
                }
            }
            MessageFacts::InstallSnapshot { term, .. } => self.leads(term, !self.shows.status),
            // It may be a heartbeat. The rules for leaders apply to a node with a quorum of votes.
            MessageFacts::Other { term, .. } if !self.shows.status && self.is_elected(term) => {
                self.leads(term, true)
            }
            _ => {}
        }
    }

    /// The node is about to reply to a call, without an error.
    pub(crate) fn replies(&mut self, caller: ProcessId, call: &ObservedCall, reply: MessageFacts) {
        let call = &*self.all.sent.with_recorded_terms(call);
        match (call.facts, reply) {
            (_, MessageFacts::RequestVoteResponse { term, granted }) => {
                self.uses_term(term);
                if granted {
                    self.votes(term, caller);
                    remember(&mut self.history().granted, term);
                    self.all.histories[caller.index()].supporters.insert(self.id, term);
                    if term == self.node().term && !self.shows.status && !self.node().leads() {
                        self.set_role(Role::Follower);
                    }
                }
            }
            (MessageFacts::AppendEntries { term, .. } | MessageFacts::InstallSnapshot { term, .. }, _) => {
                self.uses_term(reply.term());
                self.answers_leader(caller, term, reply.term());
            }
            (MessageFacts::Other { term, .. }, _) if self.all.node(caller).leader_of == Some(term) => {
                self.answers_leader(caller, term, reply.term());
            }
            _ => {}
        }

        // Some Rafts accept a heartbeat without a look at their logs.
        if let MessageFacts::AppendEntries { prev_index, prev_term, .. } = call.facts
            && let MessageFacts::AppendEntriesAccepted { term, match_index } = reply
            && let Some((last_term, _)) = call.entries.last()
            && self.reads_entries()
        {
            self.all.sent.add_first_entries(prev_index, prev_term);
            self.all.sent.accept(term, (match_index, *last_term));
            if term == self.node().term && self.follows_calls() {
                self.adopt_entries((prev_index, prev_term), &call.entries);
            }
        }
    }

    /// The node answers the leader of `term`. `own_term` is 0 if the reply has none.
    fn answers_leader(&mut self, leader: ProcessId, term: u64, own_term: u64) {
        self.follows(term);
        if term == self.node().term && own_term <= term {
            self.history().leader = Some((term, leader));
            if !self.shows.status {
                self.set_role(Role::Follower);
            }
        }
    }

    /// Returns whether the node is a candidate of `term`, and a quorum has voted for it.
    fn is_elected(&self, term: u64) -> bool {
        let has_voted = |voter| {
            let disk = &self.all.node(voter).durable;
            disk.term == term && disk.vote == Some(self.id)
        };
        let is_candidate = self.node().role == Role::Candidate && self.node().term == term;
        is_candidate && self.all.initial_members.is_quorum(has_voted)
    }

    /// Reports a new leader that has needed its own vote, and has also voted for another node.
    pub(super) fn check_own_vote(&mut self, term: u64) {
        let first = self.id;
        let node = self.node();
        let Some(second) = node.vote.filter(|vote| *vote != first && node.term == term) else { return };

        let history = &self.all.histories[first.index()];
        let supports = |voter| history.supporters.get(&voter) == Some(&term);
        let voters = &self.all.initial_members;
        let is_needed = !voters.is_quorum(supports) && voters.is_quorum(|it| it == first || supports(it));
        if self.shows.votes && history.asked_in == term && is_needed {
            self.note(ProgramNote::Broke(BrokenRule::of(Facts::VotedTwice { term, first, second })));
        }
    }

    /// Returns whether a request for votes may be a recent one.
    fn may_campaign(&mut self) -> bool {
        !self.shows.status || self.history().campaigns
    }

    /// The node asks for votes. `last` is the end of its log, if the request shows it.
    fn asks_for_votes(&mut self, term: u64, last: Option<Position>) {
        // A store shows the node's own vote, which it may write after it asks.
        if self.shows.stores {
            return;
        }
        self.uses_term(term);
        self.votes(term, self.id);

        self.all.sent.note_election(term);
        // With term 0, the node may only have counted the placeholder before its first entry.
        if let Some((last_index, last_term @ 1..)) = last {
            self.all.sent.add_first_entries(last_index, last_term);
        }

        // A request that has stalled says nothing about the node as it is now.
        let is_late = term != self.node().term || self.all.leader_of(self.id).is_some();
        if is_late || self.history().asked_in == term {
            return;
        }
        self.history().asked_in = term;

        if let Some((last_index, last_term)) = last
            && self.follows_calls()
            && self.adopt_last_entry((last_index, self.all.sent.recorded_term(last_index, last_term)))
        {
            self.history().log_shown_in = term;
        }
        if self.may_campaign() {
            self.set_role(Role::Candidate);
        }
    }

    /// Makes the log end with the entry at `last`. Returns false if that is not possible.
    fn adopt_last_entry(&mut self, last: Position) -> bool {
        if !self.adopt_entry(last) {
            return false;
        }
        self.end_log_at(last.0)
    }

    /// The node sends the entries after `before` as the leader of `term`.
    fn sends_entries(&mut self, term: u64, before: Position, call: &ObservedCall) {
        let (prev_index, prev_term) = before;
        self.all.sent.add(prev_index, prev_term, call);
        if !self.node().leads() || self.node().term != term {
            return;
        }
        if !self.follows_calls() {
            self.end_log_at(self.all.committed.last_index());
            return;
        }

        let is_known = self.adopt_entries(before, &call.entries);
        if !is_known && !call.entries.is_empty() {
            // The call has overtaken the one with the entries before it. The known entries after `prev_index`
            // may be wrong.
            self.end_log_at(prev_index);
        }
    }

    /// The node has started. If it is the only voter, it makes no calls, and counts as the leader at once.
    pub(crate) fn lead_if_alone(&mut self) {
        if !self.shows.status && self.all.initial_members.voters == [self.id] {
            let term = self.node().term + 1;
            self.uses_term(term);
            self.votes(term, self.id);
            self.leads(term, true);
        }
    }
}
