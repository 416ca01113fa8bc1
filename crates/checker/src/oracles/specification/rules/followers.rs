//! The rules for the receiver of AppendEntries (Raft Figure 2, §5.3) and InstallSnapshot (Raft §7).
//!
//! - A follower answers the entries of its leader.
//! - It accepts a request that continues its log.
//! - It follows the leader's commit index.
//! - It installs a snapshot that reaches beyond its log.
//!
//! A follower whose state machine is behind may refuse or ignore entries, and any follower may ignore a
//! leader that is not in its configuration.

use super::{NodeStep, end_of};
use crate::oracles::specification::clock::{Duty, Misses, Reading};
use seaworthy_record::record::{MessageFacts, Role};
use seaworthy_record::violation::{Facts, LogEnd};
use sim_core::ProcessId;

/// The requests that a peer has sent as a leader. Responses may come in any order, so the counts
/// are upper bounds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    arrived: Reading,
    unanswered: u32,
    /// The highest term of a request.
    term: u64,
    /// How many of the unanswered requests have a lower term.
    older: u32,
    /// How many of them may not continue the log.
    unfitting: u32,
    /// The record of the latest request that was a reminder.
    pub(crate) reminded_in: u64,
    pub(crate) answer: Duty,
}

impl Requests {
    pub(crate) const fn add_unknown(&mut self) {
        self.unanswered = self.unanswered.saturating_add(1);
        self.older = self.unanswered;
        self.unfitting = self.unanswered;
    }
}

/// What a follower has left undone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Following {
    refusals: Misses,
    /// Its commit index when the leader announced a higher one.
    commit: (u64, Duty),
    /// The end of its log when a snapshot arrived.
    snapshot: (u64, Duty),
}

impl NodeStep<'_> {
    #[inline(always)]
    fn count_request(&mut self, from: ProcessId, term: u64, fits: bool) {
        let now = self.now;
        let patience = self.own.timers.longest;
        let requests = &mut self.peer(from).as_leader;
        let earlier = if now.since(requests.arrived) > patience { 0 } else { requests.unanswered };
        requests.arrived = now;
        requests.unanswered = earlier.saturating_add(1);
        requests.unfitting = requests.unfitting.min(earlier) + u32::from(!fits);
        let older = if term > requests.term { earlier } else { requests.older.min(earlier) };
        requests.older = older + u32::from(term < requests.term);
        if term > requests.term {
            requests.term = term;
            requests.answer.discharge();
        }
    }

    /// Returns whether the node has the duties of a follower of this leader.
    fn must_follow(&self, leader: ProcessId) -> bool {
        self.has_duties() && !self.is_applying() && self.knows(leader)
    }

    #[inline(always)]
    pub(crate) fn receive_entries(&mut self, from: ProcessId, facts: &MessageFacts) {
        let MessageFacts::AppendEntries { term, prev_index, prev_term, entries, commit } = *facts else {
            return;
        };
        if term < self.node.term {
            self.count_request(from, term, false);
            return self.receive_old_term(from, term);
        }

        // Some designs refuse entries that they hold already, so only the end of the log counts.
        let fits = LogEnd { term: prev_term, index: prev_index } == end_of(&self.node.log);
        // A request that waits in a queue may find another log.
        self.count_request(from, term, fits && self.own.clock.is_idle(self.stamp.at));
        self.meet_leader();
        if entries > 0 {
            self.demand_answer(from, term);
        }
        if fits && commit > self.node.commit {
            self.demand_commit(from, term, commit);
        }
    }

    /// Duty: a follower answers entries.
    #[inline]
    pub(crate) fn demand_answer(&mut self, leader: ProcessId, term: u64) {
        if self.is_applying() {
            return self.peer(leader).as_leader.answer.discharge();
        }
        if let Some((count, within)) = self.remind(|own| &mut own.peers[leader.index()].as_leader.answer)
            && self.is_exact()
            && self.must_follow(leader)
        {
            self.report(Facts::LeaderUnanswered { leader, term, own: self.node.term, count, within });
        }
    }

    /// Duty: a follower commits what its leader has committed, as far as their logs match.
    #[inline]
    fn demand_commit(&mut self, leader: ProcessId, term: u64, announced: u64) {
        let commit = self.node.commit;
        if self.own.following.commit.0 != commit || self.is_applying() {
            self.own.following.commit = (commit, Duty::default());
        }

        // Some designs wait for an entry of the leader's term.
        let due = announced.min(self.node.durable.log.last_index());
        if due > commit
            && self.node.log.term_at(due) == Some(term)
            && let Some((count, within)) = self.remind(|own| &mut own.following.commit.1)
            && self.is_exact()
            && self.must_follow(leader)
        {
            self.report(Facts::CommitNotFollowed { leader, announced, commit, count, within });
        }
    }

    /// Duty: a follower installs a whole snapshot that reaches beyond its log, and has it as a member.
    pub(crate) fn receive_snapshot(&mut self, leader: ProcessId, facts: &MessageFacts) {
        let MessageFacts::InstallSnapshot { term, index, offset, done, .. } = *facts else { return };
        self.count_request(leader, term, false);
        if term < self.node.term {
            return;
        }
        self.meet_leader();

        let last = self.node.log.last_index();
        if self.own.following.snapshot.0 != last || !self.must_follow(leader) {
            self.own.following.snapshot = (last, Duty::default());
        }

        let snapshot = self.cluster.node(leader).and_then(|leader| leader.snapshot.as_deref());
        let is_member = snapshot.is_some_and(|it| it.index == index && it.members.contains(self.id));
        let is_due = offset == 0 && done && index > last && is_member && self.is_exact();
        if is_due && let Some((count, within)) = self.remind(|own| &mut own.following.snapshot.1) {
            self.report(Facts::SnapshotIgnored { leader, index, last, count, within });
        }
    }

    /// Checks the response to entries or to a snapshot.
    #[inline(always)]
    pub(crate) fn answer_leader(&mut self, leader: ProcessId, term: u64, accepts: bool) {
        let requests = &mut self.peer(leader).as_leader;
        let open = requests.unanswered;
        let is_of_term = requests.term == term && open > 0 && requests.older == 0;
        let is_fitting = is_of_term && requests.unfitting == 0;
        requests.unanswered = open.saturating_sub(1);
        requests.older = requests.older.min(requests.unanswered);
        requests.unfitting = requests.unfitting.min(requests.unanswered);
        requests.answer.discharge();

        if is_of_term && (self.node.role, self.node.term) == (Role::Candidate, term) {
            self.answer_as_candidate(leader, term);
        }
        if accepts {
            self.own.following.refusals.clear();
        } else if is_fitting {
            self.refuse_fitting_request(leader, term);
        }
    }

    /// Duty: a follower accepts a request that continues its log.
    #[cold]
    fn refuse_fitting_request(&mut self, leader: ProcessId, term: u64) {
        let is_stored = end_of(&self.node.log) == end_of(&self.node.durable.log);
        let is_due = self.is_exact() && is_stored && term == self.node.term && self.must_follow(leader);
        if is_due && self.own.following.refusals.add() {
            let end = end_of(&self.node.log);
            self.report(Facts::MatchingEntriesRefused { leader, term, end, count: Misses::LIMIT });
        }
    }
}
