//! Elections: campaigning, voting and counting votes (Raft §5.2, §5.4.1), and the protection of a live leader
//! (thesis §4.2.3).
//!
//! A voter whose election timer fires advances its term, and votes for itself. It asks the other voters once
//! that is durable, and leads when a quorum has granted its vote. With the option `pre_vote`, it first asks
//! whether they would vote for it, and keeps its term until a quorum would.
//!
//! A node grants one vote in a term, and only to a candidate whose log is at least as up to date as its own.
//! The last terms decide, then the lengths: a log that ends at index 3 in term 2 beats one that ends at index
//! 9 in term 1. Between equal logs, a node refuses a candidate with a lower priority than its own.

use super::RaftNode;
use crate::membership::quorum::VoteOutcome;
use crate::message::Message;
use crate::role::{Candidate, Poll, Role};
use crate::step::{Outputs, ReadRefusal};
use crate::types::{LocalTime, LogIndex, NodeId, Term};

impl RaftNode {
    pub(super) fn on_election_timeout(&mut self, out: &mut Outputs) {
        // The leader is silent, and with pre-votes its term may never end here.
        self.refuse_forwarded_reads(ReadRefusal::LeaderLost, out);
        // A new leader may still support the lease of its predecessor, but it has no election timer to rearm.
        if !matches!(self.role, Role::Leader(_)) && self.supports_lease() {
            self.timers.rearm_election = true;
        } else {
            self.campaign(out);
            // A node that may not campaign gets no further timeout, so new reads would wait forever.
            if let Role::Follower(follower) = &mut self.role {
                follower.leader = None;
            }
        }
    }

    /// Starts an election, or a pre-vote (Raft §5.2).
    ///
    /// Does nothing if the node leads, may not campaign, or is in the last term. Neither does a node that
    /// supports a lease campaign: its vote for itself would break the lease.
    pub(super) fn campaign(&mut self, out: &mut Outputs) {
        let leads = matches!(self.role, Role::Leader(_));
        let is_last_term = self.hard_state.term.next() == self.hard_state.term;
        if leads || !self.may_campaign() || is_last_term || self.supports_lease() {
            return;
        }
        if !self.options.lease_reads {
            // A node that campaigns no longer protects the leader.
            self.leader_heard_at = None;
        }
        // A node that believes it lost its vote runs a pre-vote first, to avoid disruption.
        if self.options.pre_vote || !self.is_voter() {
            self.start_pre_vote(out);
        } else {
            self.become_candidate(false, out);
        }
    }

    /// Returns whether the node is a voter, or was one before configuration changes that may not be
    /// committed.
    ///
    /// If the entry that removed its vote is not committed, the others may need this node: its log may be the
    /// only one that can win (thesis §4.2.2). Its own vote does not count then.
    pub(super) fn may_campaign(&self) -> bool {
        bug_hook!(self.may_campaign());
        self.is_voter()
            || (self.configurations.index() > self.commit_index
                && self
                    .configurations
                    .since(self.commit_index)
                    .any(|configuration| configuration.is_voter(self.id)))
    }

    /// Starts an election in the next term. `forced` if the leader asked for it.
    pub(crate) fn become_candidate(&mut self, forced: bool, out: &mut Outputs) {
        bug_hook!(self.become_candidate(forced, out));
        // A leader that chooses its successor does not know the priorities.
        let priority = if forced && self.health.offer.is_some() { i64::MAX } else { self.options.priority };

        let term = self.hard_state.term.next();
        self.enter_term(term, out);
        self.vote_for(self.id, out);
        let candidate =
            Candidate { own_vote: self.durability.latest_write(), poll: Poll::default(), predecessor: None };
        self.set_role(Role::Candidate(candidate), out);

        let request = Message::RequestVote {
            term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            forced,
            priority,
        };
        for voter in self.members.other_voters(self.id) {
            self.durability.send_when_durable(voter, request.clone(), out);
        }
    }

    pub(crate) fn on_request_vote(
        &mut self,
        from: NodeId,
        term: Term,
        last: (Term, LogIndex),
        priority: i64,
        out: &mut Outputs,
    ) {
        let granted = term == self.hard_state.term && self.grants_vote(from, last, priority);
        if granted {
            self.timers.rearm_election = true;
            if self.hard_state.vote.is_none() {
                self.vote_for(from, out);
            }
        }
        let response = Message::RequestVoteResponse { term: self.hard_state.term, granted };
        self.send_when_durable(from, response, out);
    }

    /// Returns whether the vote of this term is or may become the candidate's (Raft figure 2, "RequestVote
    /// RPC").
    fn grants_vote(&self, candidate: NodeId, last: (Term, LogIndex), priority: i64) -> bool {
        bug_hook!(self.grants_vote());
        self.hard_state.vote.is_none_or(|voted_for| voted_for == candidate) && self.may_lead(last, priority)
    }

    /// Returns whether a log with this last entry is at least as up to date as this node's (Raft §5.4.1), and
    /// its owner does not have a lower priority.
    ///
    /// A more up-to-date log wins over priority. tikv/raft-rs requires a longer log instead: then a long log
    /// of an early term and a short one of a late term can refuse each other forever.
    pub(crate) fn may_lead(&self, last: (Term, LogIndex), priority: i64) -> bool {
        bug_hook!(self.may_lead(last));
        let own = (self.log.last_term(), self.log.last_index());
        last > own || (last == own && priority >= self.options.priority)
    }

    pub(crate) fn on_vote_response(&mut self, from: NodeId, term: Term, granted: bool, out: &mut Outputs) {
        bug_hook!(self.on_vote_response(from, term, granted, out));
        if term != self.hard_state.term {
            return;
        }
        if let Some(position) = self.members.position(from) {
            self.count_vote(position, granted, out);
        }
        if let Role::Candidate(Candidate { poll, predecessor, .. }) = &mut self.role
            && predecessor.take_if(|predecessor| *predecessor == from).is_some()
            && poll.outcome(&self.members) == VoteOutcome::Won
        {
            self.become_leader(out);
        }
    }

    /// Counts the candidate's vote for itself, if it is durable.
    pub(super) fn count_own_vote(&mut self, out: &mut Outputs) {
        if let Some(position) = self.position {
            self.count_vote(position, true, out);
        }
    }

    fn count_vote(&mut self, position: usize, granted: bool, out: &mut Outputs) {
        bug_hook!(self.count_vote());
        let Role::Candidate(Candidate { own_vote, poll, predecessor }) = &mut self.role else { return };
        // The vote requests leave only when the candidacy is durable, so no answer can have come before. It
        // follows that a leader's term is durable, and that its messages need not wait.
        if !self.durability.is_durable(*own_vote) {
            return;
        }
        match poll.count(&self.members, position, granted) {
            VoteOutcome::Won if predecessor.is_none() => self.become_leader(out),
            VoteOutcome::Won | VoteOutcome::Pending => {}
            VoteOutcome::Lost => self.become_follower(None, out),
        }
    }

    /// Returns whether to drop a message: a vote request, while the node has a live leader that did not ask
    /// for a successor.
    ///
    /// No node is ignored forever. A leader that no quorum hears steps down, and a node in a later term
    /// rejects the AppendEntries of the leader with its own term (etcd #5468).
    #[cold]
    pub(super) fn ignores(&self, message: &Message) -> bool {
        bug_hook!(self.ignores());
        matches!(message, Message::RequestVote { forced: false, .. } | Message::PreVote { .. })
            && (matches!(self.role, Role::Leader(_)) || self.heard_leader_recently())
    }

    /// Returns whether a leader's lease may rest on this node.
    pub(super) fn supports_lease(&self) -> bool {
        self.options.lease_reads && self.heard_leader_recently()
    }

    /// Returns whether the node heard from a leader within the shortest election timeout.
    fn heard_leader_recently(&self) -> bool {
        self.leader_heard_at
            .is_some_and(|heard_at| self.now.since(heard_at) < self.options.election_timeout_ns.0)
    }

    /// Restarts everything that was measured by the host's clock, because the clock went backwards.
    #[cold]
    pub(crate) fn clock_went_back(&mut self, now: LocalTime) {
        bug_hook!(self.clock_went_back(now));
        let longest = self.options.election_timeout_ns.1;
        self.leader_heard_at = self.leader_heard_at.map(|heard_at| heard_at.min(now));
        for (_, sent_at) in &mut self.forwarded_reads {
            *sent_at = now.min(*sent_at);
        }

        if let Role::Leader(leader) = &mut self.role {
            leader.rounds.clear();
            leader.lease_start = None;
            for progress in &mut leader.progress {
                progress.heard_at = progress.heard_at.min(now);
            }
            if let Some(transfer) = &mut leader.transfer {
                transfer.deadline = transfer.deadline.min(now.after(longest));
            }
            if let Some(search) = &mut leader.search {
                search.deadline = search.deadline.min(now.after(longest));
            }
        }
    }

    /// Forgets the leader, so that the node may vote for another. A node with leases does not, because a
    /// lease may rest on it.
    pub(super) fn on_forget_leader(&mut self) {
        if let Role::Follower(follower) = &mut self.role
            && !self.options.lease_reads
        {
            follower.leader = None;
            self.leader_heard_at = None;
        }
    }
}
