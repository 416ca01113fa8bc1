//! The rules for candidates (Raft Figure 2, §5.2).
//!
//! - A candidate asks for votes with the end of its log (§5.4.1).
//! - It becomes leader when it has received the votes of a quorum, and only then.
//! - It becomes a follower when it hears from the leader of its term.

use super::{NodeStep, Peer, end_of};
use crate::oracles::specification::clock::{Misses, Reading};
use seaworthy_record::record::Role;
use seaworthy_record::violation::{Facts, LogEnd};
use sim_core::{MessageId, ProcessId};

/// The election that a node runs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Candidacy {
    /// The end of its log when it last began a campaign, and the least that it could take for that.
    logs: Option<[LogEnd; 2]>,
    /// Since when it has the votes of a quorum.
    won: Option<Reading>,
    misses: Misses,
    /// The last term in which it has asked for votes.
    asked_in: u64,
}

impl Candidacy {
    pub(crate) const fn end(&mut self) {
        self.won = None;
    }
}

impl NodeStep<'_> {
    /// Follows the role of a candidate or a pre-candidate.
    pub(crate) fn begin_campaign(&mut self) {
        self.count_missed_victory();
        if self.is_exact() {
            self.time_out();
        }
        self.own.candidacy.logs = Some([end_of(&self.node.log), self.least_log()]);
    }

    pub(crate) fn ask_for_vote(&mut self, to: ProcessId, term: u64, claimed: LogEnd) {
        if term > self.own.candidacy.asked_in {
            self.own.candidacy.asked_in = term;
            if !self.is_exact() && self.own.timers.was_restarted_before(term) {
                self.time_out();
            }
        }
        self.own.timers.break_silence(self.now);
        if (self.node.role, self.node.term) == (Role::Candidate, term) {
            self.check_claim(to, claimed);
        }
    }

    pub(crate) fn ask_for_pre_vote(&mut self, to: ProcessId, claimed: LogEnd) {
        self.own.timers.break_silence(self.now);
        // A request that has waited for a write may be that of an earlier round.
        if self.node.role == Role::PreCandidate && self.own.clock.is_idle(self.stamp.at) {
            self.check_claim(to, claimed);
        }
    }

    /// Permission: a request for a vote names the last entry of the log, in memory or on disk.
    fn check_claim(&mut self, to: ProcessId, claimed: LogEnd) {
        let Some([memory, least]) = self.own.candidacy.logs else { return };
        let is_held = self.node.log.term_at(claimed.index) == Some(claimed.term);
        let is_between = is_held && claimed.index >= memory.index.min(least.index);
        if self.is_exact()
            && claimed != memory
            && claimed != least
            && claimed != end_of(&self.node.durable.log)
            && !is_between
        {
            self.report(Facts::ClaimedOtherLog { to, claimed, own: memory });
        }
    }

    pub(crate) fn receive_vote(&mut self, id: &MessageId, term: u64) {
        let is_timely = self.is_timely(id);
        let peer = self.peer(id.from);
        peer.granted = peer.granted.max(term);
        if is_timely {
            peer.granted_in_time = term;
        }

        let is_candidate = (self.node.role, self.node.term) == (Role::Candidate, term);
        if is_candidate && self.is_settled() && self.is_quorum(|peer| peer.granted_in_time == term) {
            self.own.candidacy.won.get_or_insert(self.now);
        }
    }

    /// Permission: a candidate leads only after it has received the votes of a quorum.
    pub(crate) fn win(&mut self, term: u64) {
        self.own.candidacy.misses.clear();
        let has_granted = |peer: &Peer| peer.granted >= term;
        let is_candidate = (self.node.role, self.node.term) == (Role::Candidate, term);
        if self.is_exact() && is_candidate && self.is_settled() && !self.is_quorum(has_granted) {
            self.suspect(Facts::LeadsWithoutGrants { term, granted: self.those(has_granted) });
        }
    }

    /// Duty: a candidate that has received the votes of a quorum becomes leader.
    fn count_missed_victory(&mut self) {
        let Some(won) = self.own.candidacy.won else { return };
        let is_missed = self.now.since(won) > self.own.protocol.heartbeat;
        let is_voter = self.node.members.is_voter(self.id);
        if is_missed && is_voter && self.is_exact() && self.has_duties() && self.own.candidacy.misses.add() {
            let term = self.own.candidacy.asked_in;
            let granted = self.those(|peer| peer.granted == term);
            self.report(Facts::VictoryIgnored { term, granted, count: Misses::LIMIT });
        }
    }

    /// Permission: a node that answers the leader of its term is no candidate any more.
    #[cold]
    pub(crate) fn answer_as_candidate(&mut self, leader: ProcessId, term: u64) {
        // A successor may ignore AppendEntries, so that its old leader cannot end the transfer.
        let may_be_successor = self.shared.transfers.are_allowed_in(term.saturating_sub(1));
        if self.is_exact() && self.knows(leader) && !may_be_successor {
            self.suspect(Facts::CandidateStays { leader, term });
        }
    }
}
