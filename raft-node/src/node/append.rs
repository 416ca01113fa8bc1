//! The follower's side of replication (Raft §5.3; figure 2, "AppendEntries RPC, Receiver implementation").
//!
//! A follower accepts entries only if its log has the entry before them, with the same term. Otherwise it
//! rejects them, and says where the logs may conflict. It removes entries only from the first one that
//! conflicts with a new one: if it has entries 1 to 5, a late message with entry 3 leaves 4 and 5 in place.
//!
//! It commits up to the leader's commit index, but not beyond the last index that the message has shown to
//! match. It acknowledges an entry only when that is durable.

use super::RaftNode;
use crate::entry::Entries;
use crate::message::{AppendResult, Conflict, FlaggedRound, Message};
use crate::role::Role;
use crate::step::{Output, Outputs, make_room};
use crate::types::{LogIndex, NodeId, Term};

/// An AppendEntries without its term. The rules borrow it, because each move would copy it.
#[derive(Clone)]
pub(crate) struct AppendRequest {
    pub(crate) from: NodeId,
    pub(crate) round: FlaggedRound,
    /// The index and term of the entry before `entries`.
    pub(crate) prev: (LogIndex, Term),
    pub(crate) entries: Entries,
    pub(crate) leader_commit: LogIndex,
}

impl RaftNode {
    #[inline]
    pub(super) fn on_append_entries(&mut self, term: Term, request: &mut AppendRequest, out: &mut Outputs) {
        bug_hook!(self.on_append_entries(term, request, out));
        if term < self.hard_state.term {
            self.reject_earlier_term(request.from, request.prev.0, FlaggedRound::NONE, out);
        } else if self.follow(request.from, &mut request.round, out) {
            if request.round.seeks_successor() {
                self.note_search(request);
            }
            if request.entries.is_empty() {
                self.watch_health(&mut request.round);
            }
            if self.is_backlogged() {
                self.stall(request.from, request.round, out);
            } else {
                self.append_if_consistent(request, out);
            }
            self.offer_if_ready(out);
        }
    }

    /// Answers the leader without taking what it sent. Unlike a rejection, this does not make the leader send
    /// it again: that happens when the node has room, and rejects a heartbeat.
    #[cold]
    pub(super) fn stall(&mut self, leader: NodeId, round: FlaggedRound, out: &mut Outputs) {
        // Every leader has the committed entries.
        let match_index = self.commit_index.min(self.durability.durable_index());
        self.respond(leader, round, AppendResult::Accepted { match_index }, out);
    }

    /// Tells the leader of an earlier term that its term is over.
    pub(crate) fn reject_earlier_term(
        &mut self,
        to: NodeId,
        prev: LogIndex,
        round: FlaggedRound,
        out: &mut Outputs,
    ) {
        // The logs were not compared, so there is no conflict to name but the end of this log.
        let conflict = Conflict { term: None, index: self.log.last_index().next() };
        self.respond(to, round, AppendResult::Rejected { prev_log_index: prev, conflict }, out);
    }

    /// Follows the sender as the leader of the current term (Raft §5.2). Returns false if this node is that
    /// leader itself: then the message is invalid. Removes [`crate::WITHOUT_QUORUM`] from the round.
    #[inline]
    pub(crate) fn follow(&mut self, leader: NodeId, round: &mut FlaggedRound, out: &mut Outputs) -> bool {
        if matches!(self.role, Role::Leader(_)) {
            return false;
        }
        let has_quorum = round.has_quorum();
        if has_quorum {
            self.leader_heard_at = Some(self.now);
        }
        round.clear_without_quorum();
        bug_hook!(self.follow(leader, out));
        self.become_follower(Some(leader), out);
        // This node may have the only log that can win against a leader without a quorum.
        self.timers.rearm_election |= has_quorum || !self.options.check_quorum || !self.is_voter();
        if !self.forwarded_reads.is_empty() {
            self.repeat_forwarded_reads(leader, out);
        }
        true
    }

    /// Accepts the entries if this log has the entry before them, and rejects them otherwise.
    #[inline]
    fn append_if_consistent(&mut self, request: &mut AppendRequest, out: &mut Outputs) {
        bug_hook!(self.append_if_consistent(request, out));
        let (prev, prev_term) = request.prev;
        if prev < self.log.base().0 {
            self.append_below_base(request, out);
        } else if self.log.term_at(prev) == Some(prev_term) {
            self.accept_entries(request, out);
        } else {
            let conflict = self.log.conflict(prev);
            let result = AppendResult::Rejected { prev_log_index: prev, conflict };
            self.respond(request.from, request.round, result, out);
        }
    }

    /// Skips the entries that were compacted here. They are committed, so every leader has the same ones.
    #[cold]
    fn append_below_base(&mut self, request: &mut AppendRequest, out: &mut Outputs) {
        let base = self.log.base();
        let prev = request.prev.0;
        let compacted = usize::try_from(base.0.0 - prev.0).unwrap_or(usize::MAX);
        if compacted > request.entries.len() {
            let match_index = prev.advanced_by(request.entries.len());
            return self.acknowledge_now(request.from, request.round, match_index, out);
        }
        request.prev = base;
        request.entries = core::mem::take(&mut request.entries).skip(compacted);
        self.append_if_consistent(request, out);
    }

    /// Stores the entries of a request, commits, and acknowledges them.
    #[inline]
    pub(crate) fn accept_entries(&mut self, request: &mut AppendRequest, out: &mut Outputs) {
        bug_hook!(self.accept_entries(request, out));
        let AppendRequest { from, round, prev: (prev, _), ref mut entries, leader_commit } = *request;
        // Beyond this index our log may differ from the leader's.
        let match_index = prev.advanced_by(entries.len());
        let is_heartbeat = entries.is_empty();
        if !is_heartbeat {
            self.merge(prev, core::mem::take(entries), out);
        }
        self.commit_to(leader_commit.min(match_index), out);
        if is_heartbeat && match_index > self.durability.durable_index() {
            self.acknowledge_now(from, round, match_index, out);
        } else {
            self.respond(from, round, AppendResult::Accepted { match_index }, out);
        }
    }

    /// Acknowledges what is durable now, and the rest up to `match_index` later. So a slow disk neither
    /// delays reads nor makes the leader think that it is cut off.
    #[cold]
    fn acknowledge_now(&mut self, to: NodeId, round: FlaggedRound, match_index: LogIndex, out: &mut Outputs) {
        let durable = self.durability.durable_index();
        if durable < match_index && self.is_term_durable() {
            self.respond(to, round, AppendResult::Accepted { match_index: durable }, out);
            // One waiting acknowledgement is enough, however long the disk takes.
            if let Some(Message::AppendEntriesResponse {
                term,
                result: AppendResult::Accepted { match_index: waiting },
                ..
            }) = self.durability.last_waiting()
                && *term == self.hard_state.term
                && *waiting >= match_index
            {
                return;
            }
        }
        self.respond(to, round, AppendResult::Accepted { match_index }, out);
    }

    /// Makes the log hold `entries` after `prev`. Removes entries only if one of them conflicts, because a
    /// short AppendEntries may just be an old one (Raft §5.3).
    pub(crate) fn merge(&mut self, prev: LogIndex, entries: Entries, out: &mut Outputs) {
        bug_hook!(self.merge(prev, &entries, out));
        let shared = self.log.shared(prev, entries.as_slice());
        if shared < entries.len() {
            self.truncate(prev.advanced_by(shared).next(), out);
            self.append(entries.skip(shared), out);
        }
    }

    // Inlined, so that the kind of result is known and the response is built in place.
    #[inline(always)]
    pub(crate) fn respond(
        &mut self,
        to: NodeId,
        round: FlaggedRound,
        result: AppendResult,
        out: &mut Outputs,
    ) {
        let term = self.hard_state.term;
        let holds = self.options.lease_reads && round != FlaggedRound::NONE;
        let response = || Message::AppendEntriesResponse { term, round: round.bits(), holds, result };

        let awaits_entries = match result {
            AppendResult::Accepted { match_index } => match_index > self.durability.durable_index(),
            AppendResult::Rejected { .. } => false,
        };
        if awaits_entries || !self.is_term_durable() {
            self.send_when_durable(to, response(), out);
        } else {
            make_room(out);
            out.push(Output::Send { to, message: response() });
        }
    }
}
