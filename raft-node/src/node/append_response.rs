//! The leader's reactions to the responses of its followers (Raft §5.3, §5.4.2).
//!
//! An entry is committed when a quorum has stored it and it is of the leader's own term. Entries of earlier
//! terms are committed only along with such an entry. With five voters that have stored up to 7, 7, 5, 4 and
//! 2, the leader commits index 5 if that entry is of its term.
//!
//! After a rejection, the leader goes back to the conflict that the follower names, and sends from there.
//! It ignores responses to another leader, and rejections from before its latest retry.

use super::RaftNode;
use super::replicate::Content;
use crate::log::Log;
use crate::message::{AppendResult, Conflict, FlaggedRound, NO_ROUND};
use crate::progress::Progress;
use crate::role::{Leader, Role, SuspectedLoss};
use crate::step::Outputs;
use crate::types::{LogIndex, NodeId, Term};

impl RaftNode {
    #[inline]
    pub(super) fn on_append_response(
        &mut self,
        from: NodeId,
        term: Term,
        round: u64,
        holds: bool,
        result: AppendResult,
        out: &mut Outputs,
    ) {
        let Some(position) = self.note_response(from, term, round) else {
            // A flag makes the round look later than any, so the common case needs no test for flags.
            let round = FlaggedRound::from_bits(round);
            if round.has_flags() {
                self.on_flagged_response(from, term, round, holds, result, out);
            }
            return;
        };
        self.count_response(from, position, round, holds, result, out);
    }

    /// Acts on a response that [`Self::note_response`] has accepted.
    #[inline(always)]
    pub(super) fn count_response(
        &mut self,
        from: NodeId,
        position: usize,
        round: u64,
        holds: bool,
        result: AppendResult,
        out: &mut Outputs,
    ) {
        if holds && let Some((_, followers)) = self.replication() {
            let follower = &mut followers[position];
            follower.lease_round = follower.lease_round.max(round);
        }
        match result {
            AppendResult::Accepted { match_index } => self.on_accepted(from, position, match_index, out),
            AppendResult::Rejected { prev_log_index, conflict } => {
                self.on_rejected(position, round, prev_log_index, conflict, out);
            }
        }
        self.on_round_progress(out);
    }

    /// Notes that a member answered a request of this leader. Returns its position, or none if the response
    /// is to another leader, or from a member that has since left and joined again.
    #[inline]
    pub(super) fn note_response(&mut self, from: NodeId, term: Term, round: u64) -> Option<usize> {
        if term != self.hard_state.term {
            bug_hook!(self.discard_response(from));
            return None;
        }
        let position = self.members.position(from)?;
        let Role::Leader(Leader { progress, round: latest, .. }) = &mut self.role else { return None };
        let progress = &mut progress[position];
        // `NO_ROUND` answers a request of an earlier term, which this node may have sent as well.
        if round == NO_ROUND || round < progress.first_round || round > *latest {
            return None;
        }
        progress.heard_at = self.now;
        if round > progress.round {
            progress.round = round;
            progress.is_stuck = false;
        }
        Some(position)
    }

    /// A member has stored everything up to `match_index`.
    #[inline]
    pub(super) fn on_accepted(
        &mut self,
        from: NodeId,
        position: usize,
        match_index: LogIndex,
        out: &mut Outputs,
    ) {
        // No follower can have more than the leader: the response is invalid.
        if match_index > self.log.last_index() {
            return;
        }

        let Some((_, followers)) = self.replication() else { return };
        if followers[position].accepted(match_index) {
            self.advance_commit(out);
        }

        // A commit can change the positions of the members, and end this node's leadership.
        let Some(position) = self.members.position(from) else { return };
        let batch = if let Role::Leader(leader) = &self.role { leader.batch } else { None };
        let Some((sender, followers)) = self.replication() else { return };
        let progress = &mut followers[position];
        sender.end_snapshot(position, progress, out);
        if batch.is_none_or(|first| progress.next < first) {
            sender.catch_up(position, progress, out);
        }

        self.hand_over_if_caught_up(from, out);
    }

    fn on_rejected(
        &mut self,
        position: usize,
        round: u64,
        prev: LogIndex,
        conflict: Conflict,
        out: &mut Outputs,
    ) {
        bug_hook!(self.on_rejected(position, conflict));

        let missing = if conflict.term.is_none() { conflict.index.min(prev) } else { prev };
        if self.has_lost(position, missing, round) {
            return self.refill(position, missing, out);
        }

        let Some((sender, followers)) = self.replication() else { return };
        let progress = &mut followers[position];
        if round < progress.retry_round {
            return;
        }
        if let Some(transfer) = &mut progress.snapshot {
            // The next heartbeat repeats the chunk, unless its answer was only overtaken.
            transfer.is_overdue = true;
        }
        if !progress.expects_rejection(prev) {
            return;
        }

        // If our log has the follower's term, the logs may agree up to the end of that term here. If not,
        // they disagree on all of that term (Raft §5.3, end).
        let after_term = conflict.term.and_then(|term| last_index_of(sender.log, term)).map(LogIndex::next);
        #[cfg(feature = "mutations")]
        let bytes = progress.bytes_in_flight().copied();
        progress.rejected(prev, after_term.unwrap_or(conflict.index));
        bug_hook!(self.after_rejection(position, bytes));

        let round = self.begin_round();
        let Some((sender, followers)) = self.replication() else { return };
        followers[position].retry_round = round;
        sender.send(position, &mut followers[position], Content::Entries, out);
    }

    /// Returns whether a rejection in `round` proves that a member has lost entries that it acknowledged.
    /// `missing` is an index that it lacked then.
    fn has_lost(&mut self, position: usize, missing: LogIndex, round: u64) -> bool {
        let Role::Leader(leader) = &mut self.role else { return false };
        let id = self.members.ids()[position];
        let progress = &leader.progress[position];
        let loss = leader
            .suspected_losses
            .iter()
            .position(|loss| loss.member == id)
            .map(|at| leader.suspected_losses.swap_remove(at));
        // A suspicion from before the member was added or refilled no longer counts.
        let loss = match loss.filter(|loss| loss.since > progress.first_round) {
            Some(loss) if round < loss.since => Some(loss),
            Some(loss) if missing <= loss.acknowledged => return true,
            _ => (missing <= progress.matched).then(|| SuspectedLoss {
                member: id,
                since: leader.round + 1,
                acknowledged: progress.matched,
            }),
        };
        leader.suspected_losses.extend(loss);
        false
    }

    /// Starts over with a member that came back with a wiped or an older disk, and lacks the entry at
    /// `missing`. Raft need not survive that, but until the member is refilled, the cluster tolerates one
    /// failure less.
    #[cold]
    fn refill(&mut self, position: usize, missing: LogIndex, out: &mut Outputs) {
        bug_hook!(self.refill());
        let round = self.begin_round();
        let now = self.now;
        let Some((sender, followers)) = self.replication() else { return };
        followers[position] = Progress::new(missing.prev().min(sender.log.last_index()), round, now);
        sender.send(position, &mut followers[position], Content::Entries, out);
    }

    /// Counts the leader's own log, which is stored up to `stored`.
    pub(crate) fn count_own_log(&mut self, stored: LogIndex, out: &mut Outputs) {
        bug_hook!(self.count_own_log(stored, out));
        let Some(own) = self.position else { return };
        let Some((_, progress)) = self.replication() else { return };
        if progress[own].matched < stored {
            progress[own].matched = stored;
            self.advance_commit(out);
        }
    }

    /// Commits what a quorum has stored.
    pub(super) fn advance_commit(&mut self, out: &mut Outputs) {
        let Role::Leader(Leader { progress, .. }) = &self.role else { return };
        let stored = progress.iter().map(|progress| progress.matched);
        let Some(index) = self.members.quorum_value(stored, self.commit_index) else { return };
        if self.may_commit_by_counting(index) {
            self.update_uncommitted_bytes(index);
            self.commit_to(index, out);
            self.release_reads(out);
            self.finish_configuration_change(out);
            self.continue_search(false, out);
        }
    }

    /// Returns whether an entry that a quorum has stored is committed: only if it is of the leader's own
    /// term. Entries of earlier terms may still be overwritten, and are committed along with a later one
    /// (Raft §5.4.2).
    #[inline]
    pub(crate) fn may_commit_by_counting(&self, index: LogIndex) -> bool {
        bug_hook!(self.may_commit_by_counting());
        self.log.term_at(index) == Some(self.hard_state.term)
    }
}

/// Returns the last index of a term; none for term zero, which has no entries.
fn last_index_of(log: &Log, term: Term) -> Option<LogIndex> {
    if term > Term::ZERO { log.last_index_of(term) } else { None }
}

#[cfg(test)]
mod tests {
    use super::{Leader, RaftNode, Role};
    use crate::config::{Config, Options};
    use crate::entry::{Entry, EntryKind};
    use crate::membership::Configuration;
    use crate::storage::{Durable, HardState};
    use crate::types::{LocalTime, LogIndex, NodeId, Term};

    /// etcd `TestCommit`. The columns: what each voter has stored, the leader first; the terms of the
    /// log; the current term; the expected commit index.
    #[test]
    fn a_leader_commits_what_a_majority_has_stored_if_it_ends_in_its_own_term() {
        let rows: [(&[u64], &[u64], u64, u64); 14] = [
            (&[1], &[1], 1, 1),
            (&[1], &[1], 2, 0),
            (&[2], &[1, 2], 2, 2),
            (&[1], &[2], 2, 1),
            (&[2, 1, 1], &[1, 2], 1, 1),
            (&[2, 1, 1], &[1, 1], 2, 0),
            (&[2, 1, 2], &[1, 2], 2, 2),
            (&[2, 1, 2], &[1, 1], 2, 0),
            (&[2, 1, 1, 1], &[1, 2], 1, 1),
            (&[2, 1, 1, 1], &[1, 1], 2, 0),
            (&[2, 1, 1, 2], &[1, 2], 1, 1),
            (&[2, 1, 1, 2], &[1, 1], 2, 0),
            (&[2, 1, 2, 2], &[1, 2], 2, 2),
            (&[2, 1, 2, 2], &[1, 1], 2, 0),
        ];

        for (stored, log, term, expected) in rows {
            let voters: Vec<NodeId> = (0..).map(NodeId).take(stored.len()).collect();
            let membership = Configuration::of_voters(&voters).unwrap();
            let config = Config { id: NodeId(0), membership, options: Options::default() };
            let hard = HardState { term: Term(term), vote: Some(NodeId(0)) };
            let log = log.iter().map(|term| Entry { term: Term(*term), kind: EntryKind::Noop });
            let mut out = Vec::new();
            let durable = Durable { hard, log: log.collect(), ..Durable::default() };
            let mut node = RaftNode::start(config, &durable, LocalTime(0), &mut out);

            let mut leader = Leader::new(stored.len(), node.log.last_index(), LocalTime(0));
            for (progress, index) in leader.progress.iter_mut().zip(stored) {
                progress.matched = LogIndex(*index);
            }
            node.role = Role::Leader(leader);

            node.advance_commit(&mut out);
            assert_eq!(node.commit_index, LogIndex(expected), "{stored:?} in term {term}");
        }
    }
}
