//! The rules for leaders (Raft Figure 2, §5.2, §5.3). Only voters count for a quorum, but learners and new
//! members get the log too (Raft §6, thesis §4.2.1).
//!
//! - A leader keeps sending heartbeats to every member.
//! - It names the term of its own entry before the ones that it sends.
//! - It commits an entry of its term when a quorum has acknowledged it, and only then.
//! - If it declares that, it stops its heartbeats after it has stepped down, or has removed their receiver.

use super::{NodeStep, Peer};
use crate::oracles::specification::clock::{Duty, Reading};
use seaworthy_record::record::MessageFacts;
use seaworthy_record::violation::Facts;
use sim_core::small_map::SmallMap;
use sim_core::{MessageId, ProcessId};

/// The longest election timeouts for which a leader may send nothing to a member that answers.
const SILENT_TIMEOUTS: u64 = 3;

/// The heartbeats that may leave after their time has ended. Each may come from a thread that has slept.
/// Those of one instant count as one, because TCP retransmits all lost segments together.
const LATE_HEARTBEATS_MAX: u32 = 10;

/// What a leader has exchanged with a follower.
#[derive(Clone, Debug, Default)]
pub(crate) struct Progress {
    /// The latest term in which the follower has acknowledged entries, and the last of them.
    acknowledged: (u64, u64),
    sent: Reading,
    /// Whether the last message still lacks a timely response. The leader may then wait, or back off.
    is_waiting: bool,
    /// The timely responses that have acknowledged the entry which is due.
    commit: Duty,
    is_commit_overdue: bool,
}

impl Progress {
    #[inline(always)]
    pub(crate) const fn send(&mut self, now: Reading) {
        self.sent = now;
        self.is_waiting = true;
    }

    pub(crate) const fn acknowledge_all(&mut self, term: u64) {
        self.acknowledged = (term, u64::MAX);
    }

    /// Returns the last index that the follower has acknowledged in a term.
    #[inline]
    pub(crate) const fn acknowledged(&self, term: u64) -> u64 {
        if self.acknowledged.0 >= term { self.acknowledged.1 } else { 0 }
    }
}

/// What a leader has left undone, or does without a purpose.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leadership {
    /// The first entry of its term that a quorum has acknowledged, and that it has not committed.
    due: Option<u64>,
    /// By receiver and term.
    needless: SmallMap<(ProcessId, u64), NeedlessHeartbeats>,
}

/// The heartbeats of a deposed leader, or those to a removed node.
#[derive(Clone, Copy, Debug)]
struct NeedlessHeartbeats {
    first: Reading,
    last: Reading,
    late: u32,
}

impl Leadership {
    pub(crate) const fn end(&mut self) {
        self.due = None;
    }
}

impl NodeStep<'_> {
    #[inline(always)]
    pub(crate) fn send_entries(&mut self, to: ProcessId, facts: &MessageFacts) {
        let MessageFacts::AppendEntries { term, prev_index, prev_term, entries, commit } = *facts else {
            return;
        };
        self.own.leadership.due.take_if(|due| *due <= commit);
        if prev_term > 0 {
            self.check_previous_term(to, term, prev_index, prev_term);
        }
        if let Some(max) = self.own.protocol.in_flight_messages
            && entries > 0
        {
            self.fill_window(to, prev_index, entries, max);
        }
        if self.own.protocol.heartbeats_end.is_some() {
            self.check_purpose(to, term, entries);
        }
    }

    /// Permission: the entry before the new ones is the leader's own.
    #[inline(always)]
    fn check_previous_term(&mut self, to: ProcessId, term: u64, index: u64, claimed: u64) {
        let log = &self.node.log;
        // Until it has an entry of its term, the recorded log may hold entries that the node has dropped.
        if let Some(own) = log.term_at(index)
            && own != claimed
            && self.is_exact()
            && self.node.leader_of == Some(term)
            && log.last_term() == term
        {
            self.report(Facts::WrongPreviousTerm { to, index, claimed, own });
        }
    }

    #[inline(always)]
    pub(crate) fn receive_acknowledgement(&mut self, id: &MessageId, term: u64, index: u64) {
        self.shared.links.acknowledge(id, self.stamp.at, self.own.protocol.election_timeout.0);
        let is_timely = self.is_timely(id);
        let is_current = term == self.node.term;
        let progress = &mut self.peer(id.from).as_follower;
        if is_current {
            progress.acknowledged = progress.acknowledged.max((term, index));
        }
        progress.is_waiting &= !is_timely;
        if is_timely && is_current && self.own.leadership.due.is_some_and(|due| due <= index) {
            self.demand_commit_of_leader(id.from);
        }
    }

    /// Permission: a leader commits an entry of its term only when a quorum has acknowledged it.
    #[inline(always)]
    pub(crate) fn commit(&mut self, index: u64) {
        let term = self.node.term;
        if !self.node.leads() {
            return;
        }
        self.own.leadership.due = None;

        let has_acknowledged = |peer: &Peer| peer.as_follower.acknowledged(term) >= index;
        if !self.is_quorum(has_acknowledged)
            && self.is_exact()
            && self.is_settled()
            && self.shared.shows_match_index
            && index > self.node.commit
            && self.node.log.term_at(index) == Some(term)
        {
            self.suspect(Facts::CommitWithoutResponses { index, acknowledged: self.those(has_acknowledged) });
        }
    }

    /// Finds an entry that the leader could commit.
    pub(crate) fn look_for_due_commit(&mut self) {
        let node = self.node;
        let is_plain = self.is_exact() && self.has_duties() && self.is_settled();
        if !is_plain || !node.members.is_voter(self.id) {
            self.own.leadership.due = None;
        } else if self.own.leadership.due.is_none() && node.durable.log.last_term() == node.term {
            let mut uncommitted = node.commit + 1..=node.durable.log.last_index();
            self.own.leadership.due = uncommitted.find(|index| node.log.term_at(*index) == Some(node.term));
            for peer in &mut self.own.peers {
                peer.as_follower.commit.discharge();
                peer.as_follower.is_commit_overdue = false;
            }
        }
    }

    /// Duty: a leader commits an entry of its term that a quorum has acknowledged.
    #[cold]
    fn demand_commit_of_leader(&mut self, from: ProcessId) {
        let Some(index) = self.own.leadership.due else { return };
        // A response may only name the end of a log that differs from the leader's.
        let log = &self.cluster.nodes[from.index()].durable.log;
        if log.term_at(index) != Some(self.node.term) {
            return;
        }
        let Some((_, within)) = self.remind(|own| &mut own.peers[from.index()].as_follower.commit) else {
            return;
        };

        self.peer(from).as_follower.is_commit_overdue = true;
        let is_overdue = |peer: &Peer| peer.as_follower.is_commit_overdue;
        if self.is_quorum(is_overdue) && self.has_duties() {
            self.report(Facts::CommitWithheld { index, acknowledged: self.those(is_overdue), within });
        }
    }

    /// Duty: a leader with a quorum sends heartbeats to each member from which it awaits no response.
    pub(crate) fn check_heartbeats(&mut self) {
        let within = self.own.timers.longest.times(SILENT_TIMEOUTS);
        let is_neglected = |peer: &Peer| {
            let Progress { sent, is_waiting, .. } = peer.as_follower;
            !is_waiting && self.now.since(sent.max(self.own.changed)) > within
        };
        let is_plain = self.is_exact() && self.has_duties() && self.node.members.is_voter(self.id);
        // A leader that hands over may fall silent, so that the leases of its followers end.
        let hands_over = self.shared.transfers.are_allowed_in(self.node.term);
        if is_plain
            && !hands_over
            && let Some(&to) = self.those(is_neglected).first()
            // A leader without a quorum may fall silent too.
            && self.has_steady_quorum(self.id, within)
        {
            self.report(Facts::HeartbeatsMissing { to, term: self.node.term, within });
        }
    }

    /// Duty, if declared: a node stops its heartbeats after a step-down, or the removal of their receiver.
    #[cold]
    fn check_purpose(&mut self, to: ProcessId, term: u64, entries: u32) {
        let leads = self.node.leads() && self.node.term == term;
        // A leader may try for long to tell a node of its removal.
        if leads && entries > 0 {
            return;
        }

        let is_removed = leads && !self.node.members.contains(to) && self.is_settled();
        let needless = &mut self.own.leadership.needless;
        if leads && !is_removed {
            needless.remove(&(to, term));
            return;
        }

        let now = self.now;
        let sent = needless.get_or_insert((to, term), NeedlessHeartbeats { first: now, last: now, late: 0 });
        let is_late = self.own.protocol.heartbeats_end.is_some_and(|end| now.since(sent.first) > end);
        sent.late += u32::from(is_late && now > sent.last);
        sent.last = now;
        if sent.late > LATE_HEARTBEATS_MAX {
            self.report(Facts::NeedlessHeartbeats { term, to, is_removed });
        }
    }
}
