//! Linearizable reads without a log entry (thesis §6.4).
//!
//! The leader may serve a read at its commit index under two conditions. It must have committed an entry of
//! its own term, because before that it does not know which entries are committed. And a quorum must have
//! confirmed, after the read began, that it still leads. The read uses the commit index of the moment when it
//! is served, which is never lower than the one when it began.

use std::collections::VecDeque;

use super::RaftNode;
use super::replicate::Content;
use crate::entry::{Entries, Entry, EntryKind};
use crate::message::Message;
use crate::role::{Follower, Leader, Role, WaitingRead};
use crate::step::{Output, Outputs, ReadMode, ReadRefusal};
use crate::types::{LogIndex, NodeId, ReadId, Term};

/// How many reads may wait at one node.
const WAITING_MAX: usize = 1024;

impl RaftNode {
    pub(super) fn on_read(&mut self, id: ReadId, mode: ReadMode, out: &mut Outputs) {
        bug_hook!(self.on_read(id, out));

        match &self.role {
            Role::Leader(_) if mode == ReadMode::Lease && self.has_lease() && self.knows_commit_index() => {
                out.push(Output::ReadReady { id, index: self.commit_index });
            }
            Role::Leader(_) => {
                if !self.wait_for_quorum(id, None, out) {
                    out.push(Output::ReadRefused { id, reason: ReadRefusal::TooMany });
                }
            }
            Role::Follower(_) if self.is_behind() => {
                out.push(Output::ReadRefused { id, reason: ReadRefusal::Behind });
            }
            Role::Follower(Follower { leader: Some(leader) }) => self.forward_read(*leader, id, out),
            Role::Follower(Follower { leader: None }) | Role::PreCandidate(_) | Role::Candidate(_) => {
                out.push(Output::ReadRefused { id, reason: ReadRefusal::NoLeader });
            }
        }
    }

    /// Asks the leader for a read index.
    fn forward_read(&mut self, leader: NodeId, id: ReadId, out: &mut Outputs) {
        if self.forwarded_reads.len() == WAITING_MAX {
            let (oldest, _) = self.forwarded_reads.remove(0);
            out.push(Output::ReadRefused { id: oldest, reason: ReadRefusal::TooMany });
        }
        self.forwarded_reads.push((id, self.now));
        self.send_in_term(leader, Message::ReadIndex { term: self.hard_state.term, id }, out);
    }

    /// Asks again for the reads that have waited for an election timeout: a message was lost.
    #[cold]
    pub(super) fn repeat_forwarded_reads(&mut self, leader: NodeId, out: &mut Outputs) {
        for position in 0..self.forwarded_reads.len() {
            let (id, sent_at) = self.forwarded_reads[position];
            if self.now.since(sent_at) >= self.options.election_timeout_ns.0 {
                self.forwarded_reads[position].1 = self.now;
                self.send_in_term(leader, Message::ReadIndex { term: self.hard_state.term, id }, out);
            }
        }
    }

    pub(super) fn on_read_index(&mut self, from: NodeId, term: Term, id: ReadId, out: &mut Outputs) {
        let is_this = |read: &WaitingRead| (read.id, read.asker) == (id, Some(from));
        let waits = matches!(&self.role, Role::Leader(leader) if leader.reads.iter().any(is_this));
        if term != self.hard_state.term || !(waits || self.wait_for_quorum(id, Some(from), out)) {
            self.answer_read(Some(from), id, None, out);
        }
    }

    pub(crate) fn on_read_index_response(
        &mut self,
        term: Term,
        id: ReadId,
        index: Option<LogIndex>,
        out: &mut Outputs,
    ) {
        if term != self.hard_state.term {
            return;
        }
        let Some(position) = self.forwarded_reads.iter().position(|(read, _)| *read == id) else { return };
        self.forwarded_reads.remove(position);
        // The index is committed, and an entry of this term is the leader's. Without this, the read would
        // wait for the next heartbeat.
        if let Some(index) = index.filter(|index| self.log.term_at(*index) == Some(term)) {
            self.commit_to(index, out);
        }
        self.answer_read(None, id, index, out);
    }

    /// Starts a round to confirm a read. Returns false if the node does not lead, or too many reads wait.
    fn wait_for_quorum(&mut self, id: ReadId, asker: Option<NodeId>, out: &mut Outputs) -> bool {
        if !matches!(&self.role, Role::Leader(leader) if leader.reads.len() < WAITING_MAX) {
            return false;
        }
        bug_hook!(self.wait_for_quorum(id, asker, out));
        self.begin_round();
        self.join_round(id, asker, out);
        true
    }

    /// Makes a read wait for the current round, and asks all members to answer it.
    pub(crate) fn join_round(&mut self, id: ReadId, asker: Option<NodeId>, out: &mut Outputs) {
        let Role::Leader(leader) = &mut self.role else { return };
        leader.reads.push_back(WaitingRead { id, asker, round: leader.round });
        self.broadcast(out, |_| Some(Content::Confirmation));
        self.on_round_progress(out);
        self.append_noop_for_reads(out);
    }

    /// Appends an empty entry if reads wait for an entry of this term, and there is none. Not during a
    /// transfer: the successor would lose its election.
    pub(super) fn append_noop_for_reads(&mut self, out: &mut Outputs) {
        bug_hook!(self.append_noop_for_reads());
        let Role::Leader(leader) = &self.role else { return };
        if self.log.last_index() < leader.first_index && !leader.reads.is_empty() && leader.transfer.is_none()
        {
            self.append(Entries::One(Entry { term: self.hard_state.term, kind: EntryKind::Noop }), out);
            self.replicate(out);
        }
    }

    /// Returns whether the leader has committed an entry of its own term, and so knows everything that was
    /// committed before.
    fn knows_commit_index(&self) -> bool {
        bug_hook!(self.knows_commit_index());
        self.has_committed_in_term()
    }

    pub(crate) fn has_committed_in_term(&self) -> bool {
        matches!(&self.role, Role::Leader(leader) if self.commit_index >= leader.first_index)
    }

    /// Answers the reads whose rounds are confirmed.
    #[inline]
    pub(super) fn release_reads(&mut self, out: &mut Outputs) {
        if matches!(&self.role, Role::Leader(leader) if !leader.reads.is_empty()) {
            self.release_confirmed_reads(out);
        }
    }

    #[cold]
    fn release_confirmed_reads(&mut self, out: &mut Outputs) {
        let Role::Leader(Leader { reads, .. }) = &self.role else { return };
        let Some(oldest) = reads.front() else { return };
        if !self.knows_commit_index() {
            return;
        }

        let Some(confirmed) = self.confirmed_round(oldest.round) else { return };
        while let Role::Leader(Leader { reads, .. }) = &mut self.role
            && let Some(WaitingRead { id, asker, round }) = reads.front().copied()
            && round <= confirmed
        {
            reads.pop_front();
            self.answer_read(asker, id, Some(self.commit_index), out);
        }
    }

    /// Answers a read of another node, or of this node's host if `to` is none. Without an index the read is
    /// refused.
    fn answer_read(&mut self, to: Option<NodeId>, id: ReadId, index: Option<LogIndex>, out: &mut Outputs) {
        let term = self.hard_state.term;
        match (to, index) {
            (Some(to), _) => self.send_in_term(to, Message::ReadIndexResponse { term, id, index }, out),
            (None, Some(index)) => out.push(Output::ReadReady { id, index }),
            (None, None) => out.push(Output::ReadRefused { id, reason: ReadRefusal::LeaderLost }),
        }
    }

    /// Refuses the reads that wait for a round of a leader that no longer leads.
    pub(super) fn refuse_waiting_reads(&mut self, reads: VecDeque<WaitingRead>, out: &mut Outputs) {
        for WaitingRead { id, asker, .. } in reads {
            self.answer_read(asker, id, None, out);
        }
    }

    /// Refuses the reads that were forwarded to the leader.
    pub(super) fn refuse_forwarded_reads(&mut self, reason: ReadRefusal, out: &mut Outputs) {
        out.extend(self.forwarded_reads.drain(..).map(|(id, _)| Output::ReadRefused { id, reason }));
    }
}
