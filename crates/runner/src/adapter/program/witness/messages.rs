//! What the calls and replies of a node show.

use super::{Hearing, TERMS_MAX};
use crate::adapter::program::methods::Said;
use seaworthy_checker::cluster_state::LogState;
use seaworthy_checker::record::{Hash64, MessageFacts, Note, Role};
use sim_core::ProcessId;

impl Hearing<'_> {
    /// The node is about to make a call.
    pub(in crate::adapter::program) fn calls(&mut self, said: &Said) {
        match said.facts {
            MessageFacts::RequestVote { term, last_index, last_term, .. } => {
                self.asks_for_votes(term, said.has_position.then_some((last_index, last_term)));
            }
            MessageFacts::PreVote { term, .. } if term >= self.node().term && self.may_campaign() => {
                self.set_role(Role::PreCandidate);
            }
            MessageFacts::AppendEntries { term, prev_index, prev_term, .. } => {
                self.leads(term, !self.shows.status);
                if !self.shows.stores && self.shows.entries && said.has_position {
                    self.sends_entries(term, (prev_index, prev_term), &said.entries);
                }
            }
            MessageFacts::InstallSnapshot { term, .. } => self.leads(term, !self.shows.status),
            _ => {}
        }
    }

    /// The node is about to reply to a call.
    pub(in crate::adapter::program) fn replies(
        &mut self,
        caller: ProcessId,
        call: MessageFacts,
        reply: MessageFacts,
    ) {
        // A pre-vote names a term that no node is in yet.
        if !matches!(reply, MessageFacts::PreVoteResponse { .. } | MessageFacts::Other { .. }) {
            self.uses_term(reply.term());
        }
        match (call, reply) {
            (_, MessageFacts::RequestVoteResponse { term, granted: true }) => {
                self.votes(term, caller);
                if term == self.node().term && !self.shows.status && !self.node().leads() {
                    self.set_role(Role::Follower);
                }
            }
            (MessageFacts::AppendEntries { term, .. } | MessageFacts::InstallSnapshot { term, .. }, _)
                if term == self.node().term && reply.term() == term =>
            {
                self.other().leader = Some((term, caller));
                if !self.shows.status {
                    self.set_role(Role::Follower);
                }
                // Some Rafts accept a heartbeat without a look at their logs.
                if let MessageFacts::AppendEntries { entries: 1.., .. } = call
                    && let MessageFacts::AppendEntriesAccepted { match_index, .. } = reply
                    && let Some(log) = self.all.leaders.get(&term).cloned()
                {
                    self.adopt(&log, match_index);
                }
            }
            _ => {}
        }
    }

    /// Returns whether a request for votes may be a recent one.
    fn may_campaign(&mut self) -> bool {
        !self.shows.status || self.other().campaigns
    }

    fn asks_for_votes(&mut self, term: u64, last: Option<(u64, u64)>) {
        // A store shows the node's own vote, which it may write after it asks.
        if self.shows.stores {
            return;
        }
        self.uses_term(term);
        let is_first = term == self.node().term && self.node().vote != Some(self.id);
        self.votes(term, self.id);
        if !is_first {
            return;
        }
        if let Some((index, its_term)) = last
            && let Some(log) = self.log_with(index, its_term)
            && self.adopt(&log, index)
            && index >= self.node().log.base()
        {
            if index < self.node().log.last_index() {
                self.note(Note::Truncate { from: index + 1 });
            }
            self.other().exact_in = term;
        }
        self.set_role(Role::Candidate);
    }

    /// Returns a log that has the entry of `term` at `index`.
    fn log_with(&self, index: u64, term: u64) -> Option<LogState> {
        let logs = [&self.node().log, &self.all.committed].into_iter().chain(self.all.leaders.get(&term));
        logs.into_iter()
            .find(|log| log.term_at(index) == Some(term) || (index, log.base()) == (0, 0))
            .cloned()
    }

    fn sends_entries(&mut self, term: u64, (index, its_term): (u64, u64), entries: &[(u64, Hash64)]) {
        if entries.is_empty() && (index == 0 || self.node().log.term_at(index) == Some(its_term)) {
            return;
        }
        let known = self.all.leaders.get(&term).filter(|log| log.term_at(index) == Some(its_term)).cloned();
        let Some(mut log) = known.or_else(|| self.log_with(index, its_term)) else { return };
        for (index, (term, command)) in (index + 1..).zip(entries) {
            if index > log.base()
                && log.get(index).is_none_or(|cell| (cell.term, cell.command) != (*term, *command))
            {
                log.truncate_from(index);
                log.push(*term, *command);
            }
        }
        if self.node().leader_of == Some(term) && self.node().leads() {
            self.adopt(&log, index + entries.len() as u64);
        }
        self.all.leaders.insert(term, log);
        if self.all.leaders.len() > TERMS_MAX {
            self.all.leaders.pop_first();
        }
    }

    /// The node has started. If it is the only voter, it makes no calls, and counts as the leader at once.
    pub(in crate::adapter::program) fn lead_if_alone(&mut self) {
        if !self.shows.status && self.all.founders.voters == [self.id] {
            let term = self.node().term + 1;
            self.uses_term(term);
            self.votes(term, self.id);
            self.leads(term, true);
        }
    }
}
